//! The tables of `hbsim tune`: the chosen setting beside the goals, and what each fault does to it.

use hbsim_base::statistics::{Bounds, Estimate, Interval};
use hbsim_base::units::{byte_rate, format_seconds, percent, short_duration, short_number};
use hbsim_report::ReportTable;
use hbsim_sim::scenario::Scenario;

use super::{Advice, noun};
use crate::advice::goals::GoalKind;
use crate::advice::node_fault::NodeFault;
use crate::advice::recommendation::Tuning;
use crate::advice::review::Review;
use crate::answers::uncertainty::format_estimate;

/// A longer name of a parameter would make the table too wide.
const LONGEST_NAME: usize = 24;

/// Each row has four cells: a label, the figure of the chosen setting, the goal, and the figure of
/// the current setting. For example: `detection time (p99)`, `24 s`, `< 30 s: met`, `45 s`.
pub(super) fn goals_table(advice: &Advice) -> ReportTable {
    let Tuning { goals, chosen, current, .. } = &advice.tuning;
    // The headline and the lines to paste have named the changes already.
    let mut rows = if advice.has_lines_to_paste() { Vec::new() } else { setting_rows(advice) };
    let row = |label: String, kind: GoalKind, goal: Option<String>| {
        let is_missed = chosen.misses(goals).contains(&kind);
        let goal = goal.map_or(String::new(), |goal| goal_cell(advice, &goal, is_missed));
        [label, figure_for_goal(advice, kind, chosen), goal, figure_for_goal(advice, kind, current)]
    };

    // Without a goal or a change, the table of faults says enough about detection times.
    if advice.is_changed() || goals.detection.is_some() {
        let label = format!("detection time ({})", goals.detection_or_default().label());
        let limit = goals.detection.map(|goal| format_seconds(goal.limit.seconds()));
        rows.push(row(label, GoalKind::Detection, limit.map(|limit| format!("< {limit}"))));
    }

    for goal in goals.to_survive() {
        let subject = if advice.scenario.is_unmeasured_preset() { "the model " } else { "" };
        let label = format!("{subject}survives {} of", goal.fault.map_or("a silence", noun));
        let is_missed = !chosen.cluster_works() || chosen.survival_shortfall(goal) > 1.0;
        rows.push([
            label,
            length_text(chosen.longest_survived_for(goal)),
            goal_cell(advice, &format_seconds(goal.length.seconds()), is_missed),
            length_text(current.longest_survived_for(goal)),
        ]);
    }

    if let (Some(new), Some(old)) = (chosen.takeover, current.takeover) {
        rows.push([
            "a lost monitor evicts nodes in".to_owned(),
            percent(new.harmful),
            String::new(),
            percent(old.harmful),
        ]);
    }

    let has_other_interval = chosen.setting.interval() != current.setting.interval();
    if !advice.is_changed() || has_other_interval || goals.messages.is_some() {
        let limit = goals.messages.map(|goal| goal.to_string());
        rows.push(row("messages".to_owned(), GoalKind::Messages, limit));
    }

    let label = format!("false positives in {}", short_duration(advice.count.simulated_s));
    let count = match advice.upper_limit_of_zero_count() {
        Some(limit) => format!("0 (at most {limit})"),
        None => with_interval(advice.count.false_positives, short_number),
    };
    rows.push([label, count, String::new(), String::new()]);

    // Without a change, the column "before" is dropped. If there are no goals either, so is "goal".
    let columns = if advice.is_changed() {
        4
    } else if goals.count() > 0 {
        3
    } else {
        2
    };
    ReportTable::new(
        &["", name_of_chosen(advice), "goal", "before"][..columns],
        rows.iter().map(|row| row[..columns].to_vec()).collect(),
    )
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

/// The parameters that change, the settings of a protocol with its own timeout, or else the
/// interval and the timeout.
fn setting_rows(advice: &Advice) -> Vec<[String; 4]> {
    let chosen = &advice.tuning.chosen.setting.scenario;
    let current = &advice.tuning.current.setting.scenario;
    let row = |name: &str, [new, old]: [String; 2]| [name.to_owned(), new, String::new(), old];

    let mut rows = Vec::new();
    for (new, old) in chosen.parameters.iter().zip(&current.parameters) {
        // Without a change, list the parameters that are the interval and the timeout.
        let is_shown =
            if advice.is_changed() { new.value != old.value } else { new.role.is_some() };
        if is_shown && new.value.is_some() {
            let values =
                [new, old].map(|one| one.value.map_or("-".to_owned(), |value| one.format(value)));
            rows.push(row(short_name(&new.name, chosen), values));
        }
    }

    if let Some(new) = chosen.topology.own()
        && let Some(old) = current.topology.own()
        && new.own_timeout().is_some()
    {
        for key in new.settings.keys() {
            let text = |value: &toml::Value| value.to_string().replace('"', "");
            let values = [new, old].map(|own| own.settings.get(key).map_or("-".into(), text));
            rows.push(row(key, values));
        }
    }

    if rows.is_empty() {
        rows.push(row(
            "interval",
            [chosen, current].map(|one| format_seconds(one.heartbeat_timing().interval.seconds())),
        ));
        rows.push(row(
            "timeout",
            [chosen, current].map(|one| format_seconds(super::timeout_of_system(one).seconds())),
        ));
    }
    rows
}

/// What each fault does to the chosen setting.
pub(super) fn faults_table(advice: &Advice) -> ReportTable {
    let mut rows = Vec::new();
    for fault in NodeFault::ALL {
        // Without an action, nothing interrupts a start.
        if fault == NodeFault::Start && advice.scenario.restart_policy().is_none() {
            continue;
        }
        let name = row_name(fault).to_owned();
        if fault.unsimulated_in(&advice.scenario).is_some() {
            rows.push(vec![name, "not simulated".to_owned(), String::new()]);
        } else {
            rows.push(vec![name, detection_cell(advice, fault), survival_cell(advice, fault)]);
        }
    }

    // Many systems do not notice that a host closes the connections of a killed process. Then the
    // first two rows have the same detection time, and become one.
    if let [killed, dead_machine, ..] = &mut rows[..]
        && killed[1] == dead_machine[1]
    {
        dead_machine[0] = "killed or switched off".to_owned();
        rows.remove(0);
    }

    let detected =
        format!("detected within ({})", advice.tuning.goals.detection_or_default().label());
    ReportTable::new(&["a node is", &detected, "survived up to"], rows)
}

fn detection_cell(advice: &Advice, fault: NodeFault) -> String {
    let chosen = &advice.tuning.chosen;
    let Some(detection) = chosen.detections.get(&fault) else { return String::new() };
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
    match advice.tuning.chosen.longest_survived.get(&fault) {
        None => String::new(),
        Some(&f64::INFINITY) => "any length tried".to_owned(),
        Some(_) if fault == NodeFault::Slow => survived_delay(advice),
        Some(&length) => length_text(length),
    }
}

/// A shorter interval can leave less time for a reply. Then the old value is shown, too.
fn survived_delay(advice: &Advice) -> String {
    let Tuning { chosen, current, .. } = &advice.tuning;
    let new = chosen.longest_survived[&NodeFault::Slow];
    let old = current.longest_survived[&NodeFault::Slow];
    if new < old && chosen.setting.interval() < current.setting.interval() {
        format!("{} round trip (was {})", length_text(new), length_text(old))
    } else {
        format!("{} round trip", length_text(new))
    }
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
        GoalKind::Messages if advice.is_changed() => {
            format!("{}/s", short_number(review.baseline.messages_per_s))
        }
        GoalKind::Messages => format!(
            "{}/s, {}",
            short_number(review.baseline.messages_per_s),
            byte_rate(review.baseline.bytes_per_s)
        ),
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

/// Shortens a long name of a parameter to its last part, if that is clear enough.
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
