//! Timeouts near the chosen one, for the chart of the trade-off and for the follow-up sweep.

use hbsim_base::config::Assignment;
use hbsim_base::units::{precise_number, sort_by_number};

use crate::analysis::settings::{Setting, Settings, value_of};

/// The round settings whose timeouts are nearest to these multiples of the timeout of `setting`.
pub(super) fn around(settings: &Settings, setting: &Setting, factors: &[f64]) -> Vec<Setting> {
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
pub(super) fn once_and_twice(settings: &Settings, setting: &Setting) -> Option<Assignment> {
    // If a detector counts misses, its margin is only a part of the timeout. So double the misses.
    // Any other key stays as it is.
    let key = settings.timeouts.key.replace("detector.margin", "detector.misses");
    let scenario = &setting.scenario_without_conditions;
    let (value, unit) = match scenario.parameters.iter().find(|one| one.name == key) {
        Some(parameter) => (parameter.value?, ""),
        None => value_of(scenario, &key)?,
    };

    let [once, twice] = [value, 2.0 * value].map(|value| precise_number(value) + unit);
    let longer = [&setting.assignments[..], &[format!("{key}={twice}")]].concat();
    let is_valid = value > 0.0 && settings.with(&longer).is_ok();
    is_valid.then(|| Assignment::new(&key, format!("{once},{twice}")))
}
