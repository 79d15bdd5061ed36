//! Says how a setting differs from the current one: in words, and as lines to paste.
//!
//! A setting has its changes as *assignments*, which are texts for `--set` such as
//! `detector.timeout=9s`. Where a real system has a *parameter* for a change, such as
//! `session.timeout.ms`, the answer names that. A *deadline* is a time limit besides the timeout,
//! such as `topology.probe_timeout`.

use hbsim_base::units::{Span, format_seconds};
use hbsim_sim::model::{DetectorKind, in_one_unit, rounded_up};
use hbsim_sim::scenario::{ParameterRole, Scenario};

use super::Advice;
use crate::advice::review::Review;
use crate::analysis::settings::Setting;
use crate::answers::setup::list_text;

/// The values in which a setting differs from the current one: `session.timeout.ms=38000`,
/// `a timeout of 9 s`. If neither a parameter nor a time differs, the assignments are quoted.
pub(super) fn changes_text(advice: &Advice, Review { setting, .. }: &Review) -> String {
    let current = &advice.tuning.current.setting;
    let changed =
        setting.scenario_without_conditions.parameters_unlike(&current.scenario_without_conditions);
    let changed_parameters =
        Vec::from_iter(changed.filter_map(|(parameter, _)| parameter.assignment()));
    if !changed_parameters.is_empty() {
        return list_text(&changed_parameters);
    }

    let mut changed_times = times_in_words(setting);
    changed_times.retain(|text| !times_in_words(current).contains(text));
    if !changed_times.is_empty() {
        return list_text(&changed_times);
    }

    if setting.is_current() {
        "your settings".to_owned()
    } else {
        setting.assignments.join(" and ")
    }
}

/// The lines that change in the configuration of the real system, or else the options for
/// hbsim. For the current setting, in which nothing changes, these are all lines.
pub(super) fn lines_to_paste(advice: &Advice, Review { setting, .. }: &Review) -> Vec<String> {
    let scenario = &setting.scenario_without_conditions;
    let changed =
        scenario.parameters_unlike(&advice.tuning.current.setting.scenario_without_conditions);
    let mut lines = if setting.is_current() {
        scenario.lines_to_paste()
    } else {
        scenario.lines_of(changed.map(|(parameter, _)| parameter))
    };

    // A change for which the real system has no parameter becomes an option for hbsim.
    for assignment in &setting.assignments {
        if !scenario.parameters.iter().any(|one| assigns_to(assignment, &one.name)) {
            lines.push(if assignment.contains('"') {
                format!("--set '{assignment}'")
            } else {
                format!("--set {assignment}")
            });
        }
    }
    lines
}

/// Describes a setting in hbsim's own terms: `an interval of 1 s`, `a timeout of 9 s`, and each
/// other deadline that it changes, such as `topology.probe_timeout=2s`.
fn times_in_words(setting: &Setting) -> Vec<String> {
    let Setting { scenario_without_conditions: scenario, assignments, .. } = setting;
    let mut changed_deadlines = Vec::new();
    for (key, value) in scenario.other_deadlines() {
        if assignments.iter().any(|assignment| assigns_to(assignment, key)) {
            changed_deadlines.push(format!("{key}={}", in_one_unit(value)));
        }
    }

    let interval = format_seconds(setting.interval().seconds());
    let mut texts = vec![format!("an interval of {interval}")];

    // The time until a verdict can include those deadlines. If nothing else changes, a new timeout
    // would look like a second change that the user has to make.
    let is_deadline = |assignment: &String| {
        scenario.other_deadlines().any(|(key, _)| assigns_to(assignment, key))
    };
    let changes_only_deadlines = !setting.is_current() && assignments.iter().all(is_deadline);
    if !changes_only_deadlines {
        let timeout = format_seconds(timeout_of_system(scenario).seconds());
        texts.push(format!("a timeout of {timeout}"));
    }
    [texts, changed_deadlines].concat()
}

/// Whether an assignment sets `key`, or a longer key that begins with `key`.
fn assigns_to(assignment: &str, key: &str) -> bool {
    assignment.starts_with(key)
}

/// Whether it is a real system in which users can change nothing.
pub(super) fn is_unconfigurable_system(scenario: &Scenario) -> bool {
    // Only the preset of a real system states the evidence on which it is based.
    let is_real_system = !scenario.evidence.is_empty();
    is_real_system && scenario.parameters.is_empty()
}

/// The time that users would call the timeout. That is the timeout parameter of a real system if it
/// makes up more than half of the silence until a verdict, and otherwise that whole silence.
pub(super) fn timeout_of_system(scenario: &Scenario) -> Span {
    // This detector states its timeout itself, counted from the first probe without a reply.
    if let DetectorKind::Unanswered(detector) = &scenario.detector.kind {
        return detector.timeout;
    }
    let silence = rounded_up(Span::from_seconds(scenario.time_scale().timeout));
    let parameter = scenario.parameters.iter().find(|one| one.role == Some(ParameterRole::Timeout));
    let stated =
        parameter.and_then(|one| Some(Span::from_seconds(one.unit?.seconds() * one.value?)));
    match stated {
        Some(stated) if stated.times(2) > silence => stated,
        _ => silence,
    }
}
