//! The result of `tune` as JSON and CSV.
//!
//! Both describe the [`named_settings`], such as `recommendation` and `current`. JSON has an
//! object for each of them, and CSV a row.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::precise_number;
use hbsim_report::{DataTable, serialize_precisely};
use hbsim_sim::model::in_one_unit;
use serde::Serialize;

use super::Advice;
use super::changes::lines_to_paste;
use super::figure::Figure;
use super::headline::{breakdown_text, headline};
use super::table::lacks_samples;
use crate::search::settings::stated_timeout;
use crate::tune::evidence::unmeasured_goals;
use crate::tune::node_fault::NodeFault;
use crate::tune::recommendation::{Conclusion, Tuning};
use crate::tune::review::Review;

/// The JSON object of `tune`.
#[derive(Serialize)]
struct JsonAnswer<'a> {
    answer: String,
    scenario: &'a str,
    nodes: u32,
    conditions: String,
    verdict: Option<&'static str>,
    /// The faults that the real system never got.
    unmeasured: BTreeSet<&'static str>,
    /// Whether the current setting meets the goals, and so stays.
    kept: bool,
    #[serde(flatten)]
    settings: BTreeMap<&'a str, Option<JsonSetting<'a>>>,
    findings: Vec<&'static str>,
    sweep: &'a str,
    notes: &'a [String],
}

#[derive(Serialize)]
struct JsonSetting<'a> {
    interval: String,
    timeout: String,
    /// The lines to paste into the user's configuration. Only a recommendation has any.
    settings: Vec<String>,
    /// The changes as arguments of `--set`.
    set: &'a [String],
    detection: JsonDetection,
    #[serde(flatten)]
    figures: BTreeMap<&'a str, Number>,
    misses: Option<Vec<&'static str>>,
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
fn figures(advice: &Advice, review: &Review) -> [(&'static str, Option<f64>); 15] {
    let survived = |fault| review.longest_survived.get(&fault).copied();
    let detected = |fault| review.detection_by_fault.get(&fault).map(|one| one.time.value);
    let count = if review.setting.is_current() {
        advice.count_before.as_ref().or(Some(&advice.count))
    } else {
        is_recommended(advice, review).then_some(&advice.count)
    };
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
    ]
}

fn is_recommended(advice: &Advice, review: &Review) -> bool {
    advice.tuning.recommendation().is_some_and(|one| one.has_same_setting_as(review))
}

/// The settings of the answer, under their names in CSV and JSON. One can have several names.
fn named_settings(advice: &Advice) -> Vec<(&'static str, Option<&Review>)> {
    let tuning @ Tuning { current, defaults, .. } = &advice.tuning;
    let mut settings = vec![
        ("recommendation", tuning.recommendation()),
        ("current", Some(current)),
        ("defaults", defaults.as_ref()),
    ];
    for name in ["quick", "tolerant", "risky"] {
        let candidate = tuning.candidates().into_iter().find(|(own, _)| *own == name);
        settings.push((name, candidate.map(|(_, review)| review)));
    }
    settings
}

fn verdict(Advice { goals, tuning, scenario, .. }: &Advice) -> Option<&'static str> {
    Some(match tuning.conclusion {
        Conclusion::NoGoals => return None,
        Conclusion::Unknown(_) => "unknown",
        _ if tuning.recommendation().is_none() => "not_met",
        _ if unmeasured_goals(scenario, goals).is_empty() => "met",
        _ => "met_in_model",
    })
}

pub(super) fn object(advice: &Advice) -> impl Serialize {
    let scenario = &advice.scenario;
    let settings = named_settings(advice)
        .into_iter()
        .map(|(name, review)| (name, review.map(|review| json_setting(advice, review))));
    let unmeasured = Figure::ALL.into_iter().filter(|figure| lacks_samples(advice, *figure));
    JsonAnswer {
        answer: headline(advice),
        scenario: &scenario.name,
        nodes: scenario.cluster().members,
        conditions: scenario.conditions_text(),
        verdict: verdict(advice),
        unmeasured: unmeasured.filter_map(Figure::fault).map(NodeFault::noun).collect(),
        kept: is_recommended(advice, &advice.tuning.current),
        settings: settings.collect(),
        findings: advice.count.findings.iter().map(|finding| finding.mark()).collect(),
        sweep: &advice.sweep_command,
        notes: scenario.conditions.as_ref().map_or(&[], |conditions| &conditions.notes),
    }
}

fn json_setting<'a>(advice: &Advice, review: &'a Review) -> JsonSetting<'a> {
    let goals = &advice.goals;
    let setting = &review.setting;
    let time = review.detection;
    let [value, low, high] = [time.value, time.low, time.high].map(|one| Number(Some(one)));
    let has_verdict =
        !matches!(advice.tuning.conclusion, Conclusion::NoGoals | Conclusion::Unknown(_));
    let mut misses = Vec::new();
    misses.extend((!review.is_fast_enough(goals)).then_some("detection"));
    misses.extend((!review.survives(goals)).then_some("survival"));

    let mut lines = Vec::new();
    if is_recommended(advice, review) {
        lines = lines_to_paste(&advice.tuning.current, review);
    }

    let mut numbers = BTreeMap::new();
    for (name, figure) in figures(advice, review) {
        if figure.is_some() {
            numbers.insert(name, Number(figure));
        }
    }

    JsonSetting {
        interval: in_one_unit(setting.interval()),
        timeout: in_one_unit(stated_timeout(&setting.scenario_without_conditions)),
        settings: lines,
        set: &setting.assignments,
        detection: JsonDetection {
            goal: goals.detection.map(|goal| goal.to_string()),
            met: (has_verdict && goals.detection.is_some())
                .then(|| review.breakdown.is_none() && review.is_fast_enough(goals)),
            value,
            low,
            high,
            offer: Number(Figure::Detection.of(review)),
        },
        figures: numbers,
        misses: has_verdict.then_some(misses),
        problem: review.breakdown.map(breakdown_text),
        warnings: setting.warnings(),
    }
}

pub(super) fn data_table(advice: &Advice) -> DataTable {
    let goals = &advice.goals;
    let mut columns = ["setting", "interval_s", "timeout_s"].map(str::to_owned).to_vec();
    let detection_column = format!("detection_s_{}", goals.detection_or_default().label());
    columns.extend(["", "_low", "_high"].map(|suffix| detection_column.replace(' ', "_") + suffix));
    columns.extend(figures(advice, &advice.tuning.current).map(|(name, _)| name.to_owned()));

    let mut rows = Vec::new();
    for (name, review) in named_settings(advice) {
        let Some(review) = review else { continue };
        let Review { setting, detection, .. } = review;
        let interval = setting.interval().seconds();
        let timeout = stated_timeout(&setting.scenario_without_conditions).seconds();

        let mut row = vec![name.to_owned()];
        row.extend([interval, timeout, detection.value, detection.low, detection.high].map(cell));
        row.extend(figures(advice, review).map(|(_, figure)| figure.map_or_default(cell)));
        rows.push(row);
    }
    DataTable::new(&columns, rows)
}

fn cell(number: f64) -> String {
    if number == f64::INFINITY { "inf".to_owned() } else { precise_number(number) }
}
