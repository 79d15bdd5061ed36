//! What the search of `tune` decides without any trial.
//!
//! It searches along *lines*: series of settings in which one value varies, such as all timeouts
//! with an interval of 1 s. `analysis::settings` makes such lines, and this file adds:
//!
//! - the intervals for which there is a line of timeouts: [`interval_ladder`]
//! - the changes that all lines have: [`raised_limits`]
//! - how settings are judged without trials: [`distance`], [`has_few_heartbeats`], [`warnings`]

use super::goals::Goals;
use super::node_fault::NodeFault;
use super::trials::TIMER_ERROR;
use crate::analysis::settings::axis::{Axis, leading_digits};
use crate::analysis::settings::{Setting, Settings};

/// The first three digits of the intervals that people choose.
const USUAL_INTERVALS: [u32; 7] = [100, 150, 200, 250, 300, 400, 500];
/// A recommended timeout should cover this many heartbeats, so that one loss does no harm.
const ENOUGH_HEARTBEATS: f64 = 3.0;

/// The intervals to try, in seconds; `None` is the current one. `cheap_enough` is the shortest
/// interval that meets the goal for messages, and the first interval is as near to the current one
/// as that allows. From there, the intervals are halved down to `shortest`, and doubled up to
/// `longest`. With a current interval of 1 s:
///
/// | values               | `shortest` | `longest` | `cheap_enough` | ladder             |
/// |----------------------|------------|-----------|----------------|--------------------|
/// | the usual ones       | 0.2        | 4         | 0              | 1, 0.5, 0.25, 2, 4 |
/// | the usual ones       | 2.7        | 12        | 2.7            | 2.8, 10            |
/// | `--over` 0.3, 0.8, 2 | any        | any       | 0              | 0.8, 0.3, 2        |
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

    let nearest = if cheap_enough > current {
        values().find(|&value| value >= cheap_enough && axis.is_round(value))
    } else if axis.is_from_user {
        values().rfind(|&value| value <= current)
    } else {
        Some(current)
    };
    // If no value is cheap enough, or all chosen ones are longer than the current interval, the
    // ladder begins at the lower end of the axis.
    let first = nearest.unwrap_or(smallest);

    // The limits do not apply to values that the user has chosen.
    let shorter =
        values().rev().filter(|&value| value < first && (axis.is_from_user || value >= shortest));
    let longer = values().filter(|&value| value > first && (axis.is_from_user || value <= longest));

    // Thin them out to usual values that are at least a factor of 2 apart. The lower end of the
    // axis stays even if it is unusual, and so do all values of a short list of `--over`.
    let mut ladder = vec![first];
    for value in shorter.chain(longer) {
        let is_apart = ladder.iter().all(|&other| value.max(other) >= 2.0 * value.min(other));
        let is_usual = USUAL_INTERVALS.contains(&leading_digits(value));
        if axis.is_short_list_from_user() || value == smallest || (is_apart && is_usual) {
            ladder.push(value);
        }
    }
    ladder.into_iter().map(|value| (value != current).then_some(value)).collect()
}

/// A stall, a reply and a start can have limits of their own, which hardly delay the detection
/// of a crash. These changes raise those that are below the goals.
pub(super) fn raised_limits(settings: &Settings, goals: &Goals) -> Vec<String> {
    // A pause stops the application, too, so it counts against the limit for stalls.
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
        let is_enough = |setting: &Setting| {
            setting.is_round
                && fault.own_limit_in(&setting.scenario_without_conditions) >= Some(needed)
        };
        if let Some(setting) = candidates.find(is_enough) {
            changes.extend(setting.assignments);
        }
    }
    changes
}

/// By which factors the parameters of two settings differ, as a sum of logarithms. If one
/// parameter is doubled and another is halved, the distance is 2 · ln 2.
pub(super) fn distance(setting: &Setting, other: &Setting) -> f64 {
    setting
        .scenario_without_conditions
        .parameters_unlike(&other.scenario_without_conditions)
        .filter_map(|(one, before)| Some(libm::log(one.value? / before).abs()))
        .sum()
}

/// Whether the timeout of `setting` covers too few heartbeats, and fewer than that of `before`.
pub(super) fn has_few_heartbeats(setting: &Setting, before: &Setting) -> bool {
    // Single precision hides rounding errors.
    let [new, old] =
        [setting, before].map(|one| one.scenario_without_conditions.time_scale().heartbeats as f32);
    new < old.min(ENOUGH_HEARTBEATS as f32)
}

/// What is known to be wrong with the interval and the timeout of a setting.
pub(super) fn warnings(setting: &Setting) -> Vec<String> {
    [setting.scenario_without_conditions.traps(), setting.timing_problems()].concat()
}
