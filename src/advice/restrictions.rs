//! Applies `--keep` and `--over` to the two axes of a search, `intervals` and `timeouts`.
//!
//! | option   | state of the [`Axis`] | what the search tries                  |
//! |----------|-----------------------|----------------------------------------|
//! | none     |                       | the usual values, as far as they help  |
//! | `--keep` | [`Axis::is_fixed`]    | only the current value                 |
//! | `--over` | [`Axis::is_from_user`]| only the user's values                 |
//!
//! `--over` can name any key. Unless that is the interval, it takes the place of the timeout. So
//! after `--over topology.fanout=2,3`, the axis `timeouts` has fanouts.

use hbsim_base::config::{Assignment, ValueKind, parse_path};
use hbsim_base::error::{Error, SourceLocation, printable};
use hbsim_base::units::Span;
use hbsim_sim::sweep::values_of_argument;

use super::lines::interval_ladder;
use crate::analysis::settings::axis::{Axis, without_float_error};
use crate::analysis::settings::{INTERVAL, Settings, own_axes, value_of};

/// Applies `--keep`: the search will not vary this key or parameter.
pub(super) fn keep(settings: &mut Settings, key: &str) -> Result<(), Error> {
    let parameters = &settings.current.parameters;
    let key = parameters.iter().find(|one| one.stands_for(key)).map_or(key, |one| &one.name);

    // What can be kept: the parameters of a real system, or else hbsim's own keys.
    let mut keepable_keys = Vec::from_iter(parameters.iter().map(|one| one.name.clone()));
    if keepable_keys.is_empty() {
        keepable_keys.extend(own_axes(&settings.current).map(|axis| axis.key));
        keepable_keys.extend(settings.other_axes().into_iter().map(|axis| axis.key));
    }

    if is_interval_key(settings, key) {
        settings.intervals.fix();
    } else if settings.timeouts.key == key || settings.current.is_timeout_key(key) {
        settings.timeouts.fix();
    } else if keepable_keys.iter().all(|name| name != key) {
        let reason = format!("--keep {}: this is not a setting that could change", printable(key));
        return Err(
            Error::invalid(reason).with_help(format!("name one of {}", keepable_keys.join(", ")))
        );
    }
    settings.kept.push(key.to_owned());
    Ok(())
}

/// Applies `--over`: the search will try only these values.
pub(super) fn restrict(settings: &mut Settings, choice: &Assignment) -> Result<(), Error> {
    let error = |reason: &str| {
        let help = "write a range such as topology.interval=1s..5s, or a list such as 2,3,5";
        Error::invalid(format!("--over {}: {reason}", printable(&choice.to_string())))
            .with_help(help)
    };
    let key = choice.key.trim();
    if settings.is_kept(key) {
        return Err(error("--keep says that it must not change"));
    }

    let is_interval = is_interval_key(settings, key);
    let axis = if is_interval { &mut settings.intervals } else { &mut settings.timeouts };
    choose_values(axis, key, &choice.value).map_err(|reason| error(&reason))?;
    parse_path(key).map_err(|reason| error(&reason))?;
    axis.current = axis.current.or(value_of(&settings.current, key).map(|(value, _)| value));

    let first = axis.assignment(axis.values[0]);
    if !has_any_setting(settings) {
        // If the values are invalid, reading the scenario with the first one reports why.
        settings.scenario_with(&[first])?;
    }
    Ok(())
}

/// Whether the current values are among the values of `--over`, if that is given.
pub(super) fn allows_current(settings: &Settings) -> bool {
    [&settings.intervals, &settings.timeouts].iter().all(|axis| {
        !axis.is_from_user || axis.current.is_some_and(|value| axis.values.contains(&value))
    })
}

/// Whether a search without goals would find a setting to try.
fn has_any_setting(settings: &Settings) -> bool {
    /// Without goals, no limit asks for a certain interval or timeout.
    const NO_REQUIRED_TIME: f64 = 0.0;

    let intervals =
        interval_ladder(&settings.intervals, NO_REQUIRED_TIME, NO_REQUIRED_TIME, NO_REQUIRED_TIME);
    let mut lines = intervals.into_iter().map(|interval| settings.timeout_line(interval, &[]));
    lines.any(|line| !settings.along(&line, NO_REQUIRED_TIME).is_empty())
}

fn is_interval_key(settings: &Settings, key: &str) -> bool {
    key == settings.intervals.key || key == INTERVAL
}

/// Takes the values of `--over`: a range such as `1s..5s`, or a list such as `2,3,5`.
fn choose_values(axis: &mut Axis, key: &str, values: &str) -> Result<(), String> {
    if axis.is_from_user {
        return Err(format!(
            "{} is varied already, and a search has one interval and one timeout",
            axis.key
        ));
    }

    let values = values_of_argument(values, &SourceLocation::Document)?.kind;
    let is_range = !matches!(values, ValueKind::List(_));
    let words: Vec<String> = match values {
        ValueKind::List(items) => items.iter().map(|item| item.kind.without_quotes()).collect(),
        range => range.without_quotes().splitn(2, "..").map(str::to_owned).collect(),
    };
    if words.is_empty() {
        return Err("the list of values is empty".to_owned());
    }

    // For a new key, the first value shows whether it takes integers (steps of 1), decimals (steps
    // of 0.1) or durations.
    if axis.key != key || axis.is_fixed() {
        *axis = match words[0].trim() {
            word if word.parse::<u32>().is_ok() => Axis::new(key, None, 1.0),
            word if word.parse::<f64>().is_ok() => Axis::new(key, None, 0.1),
            _ => Axis::of_durations(key, None),
        };
    }

    let mut numbers = Vec::new();
    for word in words {
        if let Ok(number @ 0.0..1e9) = word.trim().parse::<f64>() {
            numbers.push(without_float_error(number * axis.unit.unwrap_or(1.0)));
        } else if axis.unit.is_some()
            && let Ok(duration) = word.trim().parse::<Span>()
        {
            numbers.push(without_float_error(duration.seconds()));
        } else {
            return Err(format!("`{}` is not a value of {}", printable(&word), printable(key)));
        }
    }
    numbers.sort_unstable_by(f64::total_cmp);

    // A range stands for its two ends, and for all values of the axis between them.
    if is_range {
        let within = numbers[0]..numbers[1];
        numbers.splice(1..1, axis.values.iter().copied().filter(|value| within.contains(value)));
    }
    numbers.dedup();

    axis.values = numbers;
    axis.is_from_user = true;
    Ok(())
}
