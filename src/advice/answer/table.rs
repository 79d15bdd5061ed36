//! The tables of `hbsim tune`: the chosen setting beside the goals, and what each fault does to it.

use hbsim_base::statistics::{Bounds, Estimate, Interval};
use hbsim_base::units::{byte_rate, format_seconds, percent, short_duration, short_number};
use hbsim_report::ReportTable;
use hbsim_sim::scenario::Scenario;

use super::changes::timeout_of_system;
use super::warnings::upper_limit_of_zero_count;
use super::{Advice, noun_with_article};
use crate::advice::goals::GoalKind;
use crate::advice::node_fault::NodeFault;
use crate::advice::recommendation::Tuning;
use crate::advice::review::Review;
use crate::answers::uncertainty::format_estimate;

/// A longer name of a parameter would make the table too wide.
const LONGEST_NAME: usize = 24;

/// A label, the figure of the chosen setting, the goal, and the figure of the current setting. For
/// example: `detection time (p99)`, `24 s`, `< 30 s: met`, `45 s`.
type Row = [String; 4];

pub(super) fn goals_table(advice: &Advice) -> ReportTable {
    let mut headings = vec!["", name_of_chosen(advice)];
    if advice.is_changed() {
        headings.extend(["goal", "before"]);
    } else if advice.tuning.goals.count() > 0 {
        headings.push("goal");
    }
    // Each row has four cells. Those without a heading are cut off.
    let rows = goal_rows(advice).into_iter().map(|row| row[..headings.len()].to_vec());
    ReportTable::new(&headings, rows.collect())
}

fn goal_rows(advice: &Advice) -> Vec<Row> {
    let Tuning { goals, chosen, current, .. } = &advice.tuning;
    // The headline and the lines to paste have named the changes already.
    let mut rows = if advice.has_lines_to_paste() { Vec::new() } else { setting_rows(advice) };

    // Without a goal or a change, the table of faults says enough about detection times.
    if advice.is_changed() || goals.detection.is_some() {
        let label = format!("detection time ({})", goals.detection_or_default().label());
        let limit =
            goals.detection.map(|goal| format!("< {}", format_seconds(goal.limit.seconds())));
        rows.push(row_with_limit(advice, GoalKind::Detection, label, limit));
    }

    for goal in goals.to_survive() {
        let subject = if advice.scenario.is_unmeasured_preset() { "the model " } else { "" };
        let is_missed = !chosen.cluster_works() || chosen.survival_shortfall(goal) > 1.0;
        rows.push([
            format!(
                "{subject}survives {} of",
                goal.fault.map_or("a silence".to_owned(), noun_with_article)
            ),
            length_text(chosen.longest_survived_for(goal)),
            goal_cell(advice, &format_seconds(goal.length.seconds()), is_missed),
            length_text(current.longest_survived_for(goal)),
        ]);
    }

    if let (Some(new), Some(old)) = (chosen.takeover, current.takeover) {
        let shares = [new.harmful, old.harmful].map(percent);
        rows.push(row_without_goal("a lost monitor evicts nodes in", shares));
    }

    let has_other_interval = chosen.setting.interval() != current.setting.interval();
    if !advice.is_changed() || has_other_interval || goals.messages.is_some() {
        let limit = goals.messages.map(|goal| goal.to_string());
        rows.push(row_with_limit(advice, GoalKind::Messages, "messages".to_owned(), limit));
    }

    let label = format!("false positives in {}", short_duration(advice.count.simulated_s));
    let count = match upper_limit_of_zero_count(advice) {
        Some(limit) => format!("0 (at most {limit})"),
        None => with_interval(advice.count.false_positives, short_number),
    };
    rows.push(row_without_goal(&label, [count, String::new()]));
    rows
}

fn row_with_limit(advice: &Advice, kind: GoalKind, label: String, limit: Option<String>) -> Row {
    let Tuning { goals, chosen, current, .. } = &advice.tuning;
    let is_missed = chosen.misses(goals).contains(&kind);
    let goal = limit.map_or(String::new(), |limit| goal_cell(advice, &limit, is_missed));
    [label, figure_for_goal(advice, kind, chosen), goal, figure_for_goal(advice, kind, current)]
}

fn row_without_goal(label: &str, [chosen, current]: [String; 2]) -> Row {
    [label.to_owned(), chosen, String::new(), current]
}

/// A goal, and whether the chosen setting meets it: `< 30 s: met`.
fn goal_cell(advice: &Advice, goal: &str, is_missed: bool) -> String {
    let verdict = if is_missed {
        "not met"
    } else if advice.is_in_doubt() {
        "not shown"
    } else {
        "met"
    };
    format!("{goal}: {verdict}")
}

/// What tables and charts call the chosen setting.
pub(super) fn name_of_chosen(advice: &Advice) -> &'static str {
    match (advice.is_changed(), advice.tuning.meets_goals) {
        (false, _) => "your settings",
        (true, true) => "recommended",
        (true, false) => "nearest",
    }
}

/// The values that make up the chosen setting: the parameters of a real system, and the keys of a
/// protocol of the user's own. If there are neither, the rows are the interval and the timeout.
fn setting_rows(advice: &Advice) -> Vec<Row> {
    let Tuning { chosen, current, .. } = &advice.tuning;
    let scenarios = [chosen, current].map(|one| &one.setting.scenario_without_conditions);

    let mut rows = parameter_rows(scenarios, advice.is_changed());
    rows.extend(own_protocol_rows(scenarios));
    if !rows.is_empty() {
        return rows;
    }

    let intervals = scenarios.map(|one| format_seconds(one.heartbeat_timing().interval.seconds()));
    let timeouts = scenarios.map(|one| format_seconds(timeout_of_system(one).seconds()));
    vec![row_without_goal("interval", intervals), row_without_goal("timeout", timeouts)]
}

/// The parameters that change. Without a change, those that are the interval and the timeout.
fn parameter_rows([chosen, current]: [&Scenario; 2], is_changed: bool) -> Vec<Row> {
    let mut rows = Vec::new();
    for (new, old) in chosen.parameters.iter().zip(&current.parameters) {
        let is_shown = if is_changed { new.value != old.value } else { new.role.is_some() };
        if is_shown && new.value.is_some() {
            let values =
                [new, old].map(|one| one.value.map_or("-".to_owned(), |value| one.format(value)));
            rows.push(row_without_goal(short_name(&new.name, chosen), values));
        }
    }
    rows
}

/// All keys of a protocol that has its own timeout, whether they change or not.
fn own_protocol_rows([chosen, current]: [&Scenario; 2]) -> Vec<Row> {
    let mut rows = Vec::new();
    if let Some(new) = chosen.topology.own()
        && let Some(old) = current.topology.own()
        && new.own_timeout().is_some()
    {
        for key in new.settings.keys() {
            let text = |value: &toml::Value| value.to_string().replace('"', "");
            let values = [new, old].map(|own| own.settings.get(key).map_or("-".into(), text));
            rows.push(row_without_goal(key, values));
        }
    }
    rows
}

/// What each fault does to the chosen setting.
pub(super) fn faults_table(advice: &Advice) -> ReportTable {
    // Many systems do not notice that a host closes the connections of a killed process. Then both
    // kinds of crash have the same detection time, and share a row.
    let merges_crashes =
        detection_cell(advice, NodeFault::Kill) == detection_cell(advice, NodeFault::DeadMachine);

    let mut rows = Vec::new();
    for fault in NodeFault::ALL {
        let name = match fault {
            NodeFault::Kill if merges_crashes => continue,
            NodeFault::DeadMachine if merges_crashes => "killed or switched off",
            // Without `actions.restart`, nothing interrupts a start.
            NodeFault::Start if advice.scenario.restart_policy().is_none() => continue,
            _ => row_name(fault),
        };
        rows.push(vec![
            name.to_owned(),
            detection_cell(advice, fault),
            survival_cell(advice, fault),
        ]);
    }

    let detected =
        format!("detected within ({})", advice.tuning.goals.detection_or_default().label());
    ReportTable::new(&["a node is", &detected, "survived up to"], rows)
}

fn detection_cell(advice: &Advice, fault: NodeFault) -> String {
    if fault.unsimulated_in(&advice.scenario).is_some() {
        return "not simulated".to_owned();
    }
    let chosen = &advice.tuning.chosen;
    let Some(detection) = chosen.detection_by_fault.get(&fault) else { return String::new() };
    // Whether a stall is detected depends on who sends the heartbeats, which the scenario may not
    // say. But if a failure goes undetected, such as a hang, the measured result is shown.
    let detects_failures = chosen.detection.value.is_finite();
    if fault == NodeFault::Stall && advice.assumes_worse_stall && detects_failures {
        return "unknown".to_owned();
    }
    match detection.undetected {
        0.0 => with_interval(detection.time, in_seconds),
        1.0 => "never".to_owned(),
        share => format!("never in {}", percent(share)),
    }
}

fn survival_cell(advice: &Advice, fault: NodeFault) -> String {
    let Tuning { chosen, current, .. } = &advice.tuning;
    // A fault has no length if it cannot be survived, or is not simulated.
    let Some(&length) = chosen.longest_survived.get(&fault) else { return String::new() };
    if length == f64::INFINITY {
        return "any length tried".to_owned();
    }

    let mut text = length_text(length);
    if fault == NodeFault::Slow {
        text += " round trip";
        // A shorter interval can leave less time for a reply. Then the old value is shown, too.
        let old = current.longest_survived[&fault];
        if length < old && chosen.setting.interval() < current.setting.interval() {
            text += &format!(" (was {})", length_text(old));
        }
    }
    text
}

/// The figure of a setting that is compared with a goal. If several faults must be survived,
/// it is the shortest survived length among those that miss their goal.
pub(super) fn figure_for_goal(advice: &Advice, kind: GoalKind, review: &Review) -> String {
    let goals = &advice.tuning.goals;
    match kind {
        GoalKind::Detection => {
            // If only the upper end of the interval misses the goal, the reader must see that end.
            let time = review.detection;
            let limit = goals.detection_or_default().limit.seconds();
            if (time.value..time.high).contains(&limit) {
                with_interval(time, in_seconds)
            } else {
                in_seconds(time.value)
            }
        }
        GoalKind::Survival => {
            let missed = goals.to_survive().filter(|goal| review.survival_shortfall(*goal) > 1.0);
            length_text(
                missed.map(|goal| review.longest_survived_for(goal)).fold(f64::INFINITY, f64::min),
            )
        }
        // Two settings are compared by their messages, which is what the goal limits. The review of
        // a single setting states its whole cost, with the bytes.
        GoalKind::Messages => {
            let mut text = short_number(review.baseline.messages_per_s) + "/s";
            if !advice.is_changed() {
                text += &format!(", {}", byte_rate(review.baseline.bytes_per_s));
            }
            text
        }
    }
}

pub(super) fn row_name(fault: NodeFault) -> &'static str {
    match fault {
        NodeFault::Kill => "killed",
        NodeFault::DeadMachine => "dead with its machine",
        NodeFault::Pause => "frozen (pause)",
        NodeFault::Stall => "stalled (stall)",
        NodeFault::Outage => "cut off (outage)",
        NodeFault::Slow => "answering late (slow)",
        NodeFault::Start => "starting (start)",
    }
}

/// Shortens a long name of a parameter to the part after its last dot, if that is unambiguous.
fn short_name<'a>(name: &'a str, scenario: &Scenario) -> &'a str {
    let last_part = name.rsplit('.').next().unwrap_or(name);
    // Kafka's names end in their unit, as `session.timeout.ms` does.
    let is_clear =
        last_part != "ms" && scenario.parameters.iter().all(|other| other.name != last_part);
    if name.len() > LONGEST_NAME && is_clear { last_part } else { name }
}

fn length_text(seconds: f64) -> String {
    if seconds.is_finite() { format_seconds(seconds) } else { "any length".to_owned() }
}

/// Even long times are written in seconds and not in minutes, because the goal beside them is, too.
fn in_seconds(time: f64) -> String {
    match time {
        100.0..f64::INFINITY => format!("{} s", short_number(time)),
        _ => short_duration(time),
    }
}

fn with_interval(Bounds { low, value, high }: Bounds, format: fn(f64) -> String) -> String {
    format_estimate(Estimate { value, interval: Some(Interval { low, high }) }, format)
}
