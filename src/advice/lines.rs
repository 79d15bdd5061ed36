//! Which settings `tune` tries: the limits of `--keep` and `--over`, and the ladder of intervals.
//!
//! A [`Line`] is a series of settings in which one value varies. The types come from
//! `analysis::settings`; this file has the functions that only `tune` needs.

use hbsim_base::config::formula::{FormulaValue, PathLookup};
use hbsim_base::config::{Assignment, parse_path};
use hbsim_base::error::{Error, printable};
use hbsim_base::units::{Span, precise_number, sort_by_number};
use hbsim_sim::scenario::Scenario;

use super::goals::Goals;
use super::node_fault::NodeFault;
use super::trials::TIMER_ERROR;
use crate::analysis::settings::axis::{Axis, leading_digits, rounded};
use crate::analysis::settings::{INTERVAL, Line, Setting, Settings, own_axes};

/// The first three digits of the intervals that people choose.
const USUAL_INTERVALS: [u32; 7] = [100, 150, 200, 250, 300, 400, 500];
/// A recommended timeout should cover this many heartbeats, so that one loss does no harm.
const ENOUGH_HEARTBEATS: f64 = 3.0;
const HEARTBEATS_BY: &str = "cluster.heartbeats_by";

/// Applies `--keep`: the search will not vary this key or parameter.
pub(super) fn keep(settings: &mut Settings, key: &str) -> Result<(), Error> {
    let parameters = &settings.current.parameters;
    let key = parameters.iter().find(|one| one.stands_for(key)).map_or(key, |one| &one.name);

    // What can be kept: the parameters of a real system, or else hbsim's own keys.
    let mut names = Vec::from_iter(parameters.iter().map(|one| one.name.clone()));
    if names.is_empty() {
        names.extend(
            own_axes(&settings.current)
                .into_iter()
                .chain(settings.other_axes())
                .map(|axis| axis.key),
        );
    }

    // Clearing the values of an axis keeps it from varying.
    if [&*settings.intervals.key, INTERVAL].contains(&key) {
        settings.intervals.values.clear();
    } else if settings.timeouts.key == key || settings.current.is_timeout_key(key) {
        settings.timeouts.values.clear();
    } else if names.iter().all(|name| name != key) {
        let reason = format!("--keep {}: this is not a setting that could change", printable(key));
        return Err(Error::invalid(reason).with_help(format!("name one of {}", names.join(", "))));
    }
    settings.kept.push(key.to_owned());
    Ok(())
}

/// Applies `--over`: the search will try only these values. Any other key than the interval is
/// varied in place of the timeout.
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

    let is_interval = [&*settings.intervals.key, INTERVAL].contains(&key);
    let axis = if is_interval { &mut settings.intervals } else { &mut settings.timeouts };
    choose_values(axis, key, &choice.value).map_err(|reason| error(&reason))?;
    parse_path(key).map_err(|reason| error(&reason))?;
    axis.current = axis.current.or(value_of(&settings.current, key).map(|(value, _)| value));

    // If no value is valid, the error of the first says why. The zeros stand for a search without
    // goals, which needs no longer timeouts or intervals.
    let first = axis.assignment(axis.values[0]);
    let has_setting =
        |interval| !settings.along(&settings.timeout_line(interval, &[]), 0.0).is_empty();
    if !interval_ladder(&settings.intervals, 0.0, 0.0, 0.0).into_iter().any(has_setting) {
        settings.with(&[first])?;
    }
    Ok(())
}

/// Whether the current values are among those that the user wants to try.
pub(super) fn allows_current(settings: &Settings) -> bool {
    [&settings.intervals, &settings.timeouts].iter().all(|axis| {
        !axis.is_chosen || axis.current.is_some_and(|value| axis.values.contains(&value))
    })
}

/// The line along which only the interval varies. It varies nothing if `--over` names timeouts.
pub(super) fn interval_line(settings: &Settings, fixed: &[String]) -> Line {
    let axis =
        if settings.timeouts.is_chosen { Axis::default() } else { settings.intervals.clone() };
    Line { axis, ..Line::only(fixed.to_vec()) }
}

/// A stall, a reply and a start can have limits of their own, which hardly delay the detection
/// of a crash. These changes raise those that are below the goals.
pub(super) fn raised_limits(settings: &Settings, goals: &Goals) -> Vec<String> {
    let stall = goals.length_of(NodeFault::Stall).max(goals.length_of(NodeFault::Pause));
    let slow = goals.length_of(NodeFault::Slow) + settings.current.usual_round_trip();
    let start = goals.length_of(NodeFault::Start).max(settings.current.members.startup);

    let mut changes = Vec::new();
    for (fault, length) in
        [(NodeFault::Stall, stall), (NodeFault::Slow, slow), (NodeFault::Start, start)]
    {
        let needed = length.scaled((1.0 + goals.margin) * (1.0 + TIMER_ERROR));
        if fault.own_limit_in(&settings.current).is_none_or(|limit| limit >= needed) {
            continue;
        }

        let lines = settings.other_lines(&[]);
        let mut candidates = lines.iter().flat_map(|line| settings.along(line, needed.seconds()));
        let raised = candidates.find(|setting| {
            setting.is_round
                && fault.own_limit_in(&setting.scenario).is_some_and(|limit| limit >= needed)
        });
        if let Some(setting) = raised {
            changes.extend(setting.assignments);
        }
    }
    changes
}

/// The round settings whose timeouts are nearest to these multiples of that of `setting`.
pub(super) fn timeouts_around(
    settings: &Settings,
    setting: &Setting,
    factors: &[f64],
) -> Vec<Setting> {
    let mut all = settings
        .along(&settings.timeout_line(None, &setting.assignments), setting.longest_timeout());
    all.retain(|one| one.is_round && one.longest_timeout() != setting.longest_timeout());

    let mut nearest = Vec::new();
    for factor in factors {
        sort_by_number(&mut all, |one| {
            (one.longest_timeout() - factor * setting.longest_timeout()).abs()
        });
        nearest.extend(all.first().cloned());
    }
    nearest.dedup_by_key(|one| one.value);
    nearest
}

/// The key of the timeout, with its value in a setting and twice that value, as an argument of
/// `--sweep`: `detector.timeout=9s,18s`. `None` if twice the value is not valid.
pub(super) fn timeout_and_twice_that(settings: &Settings, setting: &Setting) -> Option<Assignment> {
    // If a detector counts misses, its margin is only a part of the timeout. So double the misses.
    let key = settings.timeouts.key.replace("detector.margin", "detector.misses");
    let (value, unit) = match setting.scenario.parameters.iter().find(|one| one.name == key) {
        Some(parameter) => (parameter.value?, ""),
        None => value_of(&setting.scenario, &key)?,
    };

    let [once, twice] = [value, 2.0 * value].map(|value| precise_number(value) + unit);
    let longer = [&setting.assignments[..], &[format!("{key}={twice}")]].concat();
    let is_valid = value > 0.0 && settings.with(&longer).is_ok();
    is_valid.then(|| Assignment::new(&key, format!("{once},{twice}")))
}

/// Whether the scenario is the user's own, and does not say who sends or answers heartbeats.
pub(super) fn leaves_stalls_open(settings: &Settings) -> bool {
    settings.current.evidence.is_empty()
        && settings.current.stall_noticed_after().is_none()
        && settings.document.at(HEARTBEATS_BY).is_none()
}

/// The scenario in which a fault must be survived. If the user has not said whether heartbeats go
/// on during a stall, this assumes the worse case: they stop.
pub(super) fn worse_case(
    settings: &Settings,
    setting: &Setting,
    fault: NodeFault,
) -> Result<Scenario, Error> {
    let mut assignments = setting.assignments.clone();
    if fault == NodeFault::Stall && leaves_stalls_open(settings) {
        assignments.push(format!("{HEARTBEATS_BY}=application"));
    }
    settings.with(&assignments)
}

/// By which factors the parameters of two settings differ, as a sum of logarithms.
pub(super) fn distance(setting: &Setting, other: &Setting) -> f64 {
    setting
        .scenario
        .parameters_unlike(&other.scenario)
        .filter_map(|(one, before)| Some(libm::log(one.value? / before).abs()))
        .sum()
}

/// Whether the timeout of `setting` covers too few heartbeats, and fewer than that of `before`.
pub(super) fn has_few_heartbeats(setting: &Setting, before: &Setting) -> bool {
    // Single precision hides rounding errors.
    let [new, old] = [setting, before].map(|one| one.scenario.time_scale().heartbeats as f32);
    new < old.min(ENOUGH_HEARTBEATS as f32)
}

/// What is known to be wrong with the interval and the timeout of a setting.
pub(super) fn warnings(setting: &Setting) -> Vec<String> {
    [setting.scenario.traps(), setting.timing_problems()].concat()
}

/// Takes the values of `--over`: a range such as `1s..5s`, or a list such as `2,3,5`.
fn choose_values(axis: &mut Axis, key: &str, values: &str) -> Result<(), String> {
    if axis.is_chosen {
        return Err(format!(
            "{} is varied already, and a search has one interval and one timeout",
            axis.key
        ));
    }

    let range = values.split_once("..");
    let words: Vec<&str> = match range {
        Some((low, high)) => vec![low, high],
        None => values.split(',').collect(),
    };
    // For a new key, the first value shows whether it takes integers (steps of 1), decimals (steps
    // of 0.1) or durations.
    if axis.key != key || axis.values.is_empty() {
        *axis = match words[0].trim() {
            word if word.parse::<u32>().is_ok() => Axis::new(key, None, 1.0),
            word if word.parse::<f64>().is_ok() => Axis::new(key, None, 0.1),
            _ => Axis::of_durations(key, None),
        };
    }

    let mut numbers = Vec::new();
    for word in words {
        if let Ok(number @ 0.0..1e9) = word.trim().parse::<f64>() {
            numbers.push(rounded(number * axis.unit.unwrap_or(1.0)));
        } else if axis.unit.is_some()
            && let Ok(duration) = word.trim().parse::<Span>()
        {
            numbers.push(rounded(duration.seconds()));
        } else {
            return Err(format!("`{}` is not a value of {}", printable(word), printable(key)));
        }
    }
    numbers.sort_unstable_by(f64::total_cmp);

    // A range stands for its two ends, and for all values of the axis between them.
    if range.is_some() {
        let within = numbers[0]..numbers[1];
        numbers.splice(1..1, axis.values.iter().copied().filter(|value| within.contains(value)));
    }
    numbers.dedup();

    axis.values = numbers;
    axis.is_chosen = true;
    Ok(())
}

/// The intervals to try; `None` is the current one. `cheap_enough` is the shortest interval that
/// meets the goal for messages, and the first interval is as near to the current one as that
/// allows. From there, the intervals are halved down to `shortest`, and doubled up to `longest`.
pub(super) fn interval_ladder(
    axis: &Axis,
    shortest: f64,
    longest: f64,
    cheap_enough: f64,
) -> Vec<Option<f64>> {
    let (Some(current), Some(&smallest)) = (axis.current, axis.values.first()) else {
        return vec![None];
    };
    let values = || axis.values.iter().copied();
    let first = if cheap_enough > current {
        values().find(|&value| value >= cheap_enough && axis.is_round(value)).unwrap_or(smallest)
    } else if axis.is_chosen {
        values().rfind(|&value| value <= current).unwrap_or(smallest)
    } else {
        current
    };

    // The limits do not apply to values that the user has chosen.
    let shorter =
        values().rev().filter(|&value| value < first && (axis.is_chosen || value >= shortest));
    let longer = values().filter(|&value| value > first && (axis.is_chosen || value <= longest));

    // Thin them out to usual values that are at least a factor of 2 apart. From 1 s, that gives
    // 500 ms, 250 ms, 100 ms and so on, and then 2 s, 4 s, 10 s.
    let mut ladder = vec![first];
    for value in shorter.chain(longer) {
        let is_apart = ladder.iter().all(|&other| value.max(other) >= 2.0 * value.min(other));
        let is_usual = USUAL_INTERVALS.contains(&leading_digits(value));
        if axis.is_list() || value == smallest || (is_apart && is_usual) {
            ladder.push(value);
        }
    }
    ladder.into_iter().map(|value| (value != current).then_some(value)).collect()
}

/// The value of a key with its unit, if it is a number or a duration.
fn value_of(scenario: &Scenario, key: &str) -> Option<(f64, &'static str)> {
    match scenario.to_document().ok()?.root().lookup(&parse_path(key).ok()?)? {
        FormulaValue::Number(number) => Some((number, "")),
        FormulaValue::Duration(nanos) => Some((nanos / 1e9, "s")),
        _ => None,
    }
}
