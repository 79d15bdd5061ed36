//! The result of `tune` as JSON and CSV.
//!
//! Both describe up to six [`named_settings`], such as `recommendation` and `current`. JSON has an
//! object for each of them, and CSV a row.

use std::collections::BTreeMap;

use hbsim_base::units::precise_number;
use hbsim_report::{DataTable, serialize_precisely};
use hbsim_sim::model::in_one_unit;
use serde::Serialize;

use super::Advice;
use super::changes::{lines_to_paste, timeout_of_system};
use super::options::offered_detection_goal;
use super::warnings::objections_to;
use crate::advice::cascade::CascadeRisk;
use crate::advice::goals::GoalKind;
use crate::advice::node_fault::NodeFault;
use crate::advice::recommendation::Tuning;
use crate::advice::review::Review;

/// The JSON object of `tune`.
#[derive(Serialize)]
struct JsonAnswer<'a> {
    answer: String,
    scenario: &'a str,
    nodes: u32,
    conditions: String,
    /// Whether the current setting meets the goals, and so stays.
    kept: bool,
    #[serde(flatten)]
    settings: BTreeMap<&'a str, Option<JsonSetting<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cascade: Option<CascadeRisk>,
    findings: Vec<&'static str>,
    sweep: &'a str,
    notes: &'a [String],
}

#[derive(Serialize)]
struct JsonSetting<'a> {
    interval: String,
    timeout: String,
    /// The lines to paste into the user's configuration.
    settings: Vec<String>,
    /// The changes as arguments of `--set`.
    set: &'a [String],
    detection: JsonDetection,
    #[serde(flatten)]
    figures: BTreeMap<&'a str, Number>,
    misses: Vec<GoalKind>,
    problem: Option<String>,
    warnings: Vec<String>,
}

/// The detection time in seconds with its interval, and the goal for it.
#[derive(Serialize)]
struct JsonDetection {
    goal: Option<String>,
    met: Option<bool>,
    value: Number,
    low: Number,
    high: Number,
    /// A goal that the setting would meet: `high`, rounded up as in the text.
    offer: Number,
}

/// A number with the same digits as in CSV; `null` if it is infinite.
#[derive(Serialize)]
struct Number(#[serde(serialize_with = "serialize_precisely")] Option<f64>);

/// The figures of a setting with their names in CSV and JSON; `None` if one was not simulated.
fn figures(advice: &Advice, review: &Review) -> [(&'static str, Option<f64>); 16] {
    let survived = |fault| review.longest_survived.get(&fault).copied();
    let detected = |fault| review.detection_by_fault.get(&fault).map(|one| one.time.value);
    // False positives are only counted for the chosen setting.
    let count = review.has_same_setting_as(&advice.tuning.chosen).then_some(&advice.count);
    [
        ("false_positives", count.map(|count| count.false_positives.value)),
        ("false_positives_high", count.map(|count| count.false_positives.high)),
        ("simulated_s", count.map(|count| count.simulated_s)),
        ("messages_per_s", Some(review.baseline.messages_per_s)),
        ("bytes_per_s", Some(review.baseline.bytes_per_s)),
        ("survives_stall_s", survived(NodeFault::Stall)),
        ("survives_pause_s", survived(NodeFault::Pause)),
        ("survives_outage_s", survived(NodeFault::Outage)),
        ("survives_slow_s", survived(NodeFault::Slow)),
        ("survives_start_s", survived(NodeFault::Start)),
        ("harmful_takeovers", review.takeover.map(|takeover| takeover.harmful)),
        ("detects_kill_s", detected(NodeFault::Kill)),
        ("detects_dead_machine_s", detected(NodeFault::DeadMachine)),
        ("detects_stall_s", detected(NodeFault::Stall)),
        ("detects_pause_s", detected(NodeFault::Pause)),
        ("detects_outage_s", detected(NodeFault::Outage)),
    ]
}

/// The settings of the answer, under their names in CSV and JSON. The chosen one is either the
/// `recommendation`, or only the `best` if it misses a goal or is in doubt.
fn named_settings(advice: &Advice) -> [(&'static str, Option<&Review>); 6] {
    let Tuning { chosen, current, compromises, .. } = &advice.tuning;
    let is_recommended = advice.is_recommendation();
    [
        ("recommendation", is_recommended.then_some(chosen)),
        ("best", (!is_recommended).then_some(chosen)),
        ("current", Some(current)),
        ("faster", compromises.faster.as_ref()),
        ("slower", compromises.slower.as_ref()),
        ("excluded", compromises.excluded.as_ref()),
    ]
}

pub(super) fn object(advice: &Advice) -> impl Serialize {
    let scenario = &advice.scenario;
    let settings = named_settings(advice)
        .map(|(name, review)| (name, review.map(|review| json_setting(advice, review))));
    JsonAnswer {
        answer: advice.answer(),
        scenario: &scenario.name,
        nodes: scenario.cluster().members,
        conditions: scenario.conditions_text(),
        kept: advice.is_recommendation() && !advice.is_changed(),
        settings: settings.into(),
        cascade: advice.cascade,
        findings: advice.count.findings.iter().map(|finding| finding.mark()).collect(),
        sweep: &advice.sweep_command,
        notes: scenario.conditions.as_ref().map_or(&[], |conditions| &conditions.notes),
    }
}

fn json_setting<'a>(advice: &Advice, review: &'a Review) -> JsonSetting<'a> {
    let goals = &advice.tuning.goals;
    let setting = &review.setting;
    let time = review.detection;
    let [value, low, high, offer] =
        [time.value, time.low, time.high, offered_detection_goal(review)]
            .map(|one| Number(Some(one)));

    let mut numbers = BTreeMap::new();
    for (name, figure) in figures(advice, review) {
        if figure.is_some() {
            numbers.insert(name, Number(figure));
        }
    }

    JsonSetting {
        interval: in_one_unit(setting.interval()),
        timeout: in_one_unit(timeout_of_system(&setting.scenario_without_conditions)),
        settings: lines_to_paste(advice, review),
        set: &setting.assignments,
        detection: JsonDetection {
            goal: goals.detection.map(|goal| goal.to_string()),
            met: review
                .shortfall(GoalKind::Detection, goals)
                .map(|shortfall| shortfall <= 1.0 && !advice.is_in_doubt()),
            value,
            low,
            high,
            offer,
        },
        figures: numbers,
        misses: review.misses(goals),
        problem: review.breakdown.map(|breakdown| advice.breakdown_text(breakdown)),
        warnings: objections_to(advice, review),
    }
}

pub(super) fn data_table(advice: &Advice) -> DataTable {
    let goals = &advice.tuning.goals;
    let mut columns = ["setting", "interval_s", "timeout_s"].map(str::to_owned).to_vec();
    let detection_column = format!("detection_s_{}", goals.detection_or_default().label());
    columns.extend(["", "_low", "_high"].map(|suffix| detection_column.replace(' ', "_") + suffix));
    columns.extend(figures(advice, &advice.tuning.chosen).map(|(name, _)| name.to_owned()));

    let mut rows = Vec::new();
    for (name, review) in named_settings(advice) {
        let Some(review) = review else { continue };
        let Review { setting, detection, .. } = review;
        let interval = setting.interval().seconds();
        let timeout = timeout_of_system(&setting.scenario_without_conditions).seconds();

        let mut row = vec![name.to_owned()];
        row.extend([interval, timeout, detection.value, detection.low, detection.high].map(cell));
        row.extend(figures(advice, review).map(|(_, figure)| figure.map(cell).unwrap_or_default()));
        rows.push(row);
    }
    DataTable::new(&columns, rows)
}

fn cell(number: f64) -> String {
    if number == f64::INFINITY { "inf".to_owned() } else { precise_number(number) }
}
