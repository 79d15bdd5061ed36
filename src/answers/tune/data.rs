//! The result of a search for other programs.

use std::io;

use serde::Serialize;

use super::{answer, lines_to_paste};
use crate::analysis::tuning::{Advice, Candidate, CascadeRisk, GoalKind, Tuning};
use crate::answers::formats::{DataTable, Report, serialize_precisely};
use crate::answers::write_scenario;
use crate::base::files::ResultsFolder;
use crate::base::statistics::Bounds;
use crate::base::units::numbers::precise_number;
use crate::model::detectors::in_one_unit;

#[derive(Serialize)]
struct Answer<'a> {
    answer: String,
    scenario: &'a str,
    nodes: u32,
    conditions: String,
    estimated_fault_rates: bool,
    kept: bool,
    recommendation: Option<JsonSetting<'a>>,
    best: Option<JsonSetting<'a>>,
    for_stall: Option<JsonSetting<'a>>,
    slower: Option<JsonSetting<'a>>,
    excluded: Option<JsonSetting<'a>>,
    current: JsonSetting<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cascade: Option<CascadeRisk>,
    notes: &'a [String],
}

#[derive(Serialize)]
struct JsonSetting<'a> {
    interval: String,
    timeout: String,
    settings: Vec<String>,
    set: &'a [String],
    detection: Goal,
    false_positives: Goal,
    #[serde(skip_serializing_if = "Option::is_none")]
    failover_s_mean: Option<Number>,
    survives_stall_s: Number,
    survives_pause_s: Number,
    survives_outage_s: Number,
    misses: Vec<GoalKind>,
    causes: Vec<JsonCause<'a>>,
    messages_per_s: Number,
    bytes_per_s: Number,
    warnings: Vec<String>,
}

#[derive(Serialize)]
struct Goal {
    goal: Option<String>,
    met: Option<bool>,
    unit: String,
    value: Number,
    low: Number,
    high: Number,
}

#[derive(Serialize)]
struct JsonCause<'a> {
    name: &'a str,
    share: Number,
}

/// A number with the same digits as in CSV; `null` if it is infinite.
#[derive(Serialize)]
struct Number(#[serde(serialize_with = "serialize_precisely")] Option<f64>);

impl Goal {
    fn of(goal: Option<impl ToString>, met: Option<bool>, unit: String, bounds: Bounds) -> Goal {
        let [value, low, high] =
            [bounds.value, bounds.low, bounds.high].map(|number| Number(Some(number)));
        Goal { met, goal: goal.map(|goal| goal.to_string()), unit, value, low, high }
    }
}

impl<'a> JsonSetting<'a> {
    fn of(tuning @ Tuning { goals, .. }: &Tuning, candidate: &'a Candidate) -> JsonSetting<'a> {
        let Candidate { setting, detection, risks, baseline } = candidate;
        let [is_fast, is_safe] = [GoalKind::Detection, GoalKind::FalsePositives]
            .map(|kind| candidate.meets(kind, goals));
        let rate_unit = format!("per {}", goals.rate_or_default().unit());
        let causes = risks.false_positives.causes.iter();
        JsonSetting {
            interval: in_one_unit(setting.interval()),
            timeout: in_one_unit(setting.timeout()),
            settings: lines_to_paste(tuning, candidate),
            set: &setting.assignments,
            detection: Goal::of(goals.detection, is_fast, "s".to_owned(), detection.time),
            false_positives: Goal::of(
                goals.false_positives,
                is_safe,
                rate_unit,
                candidate.false_positives(goals),
            ),
            failover_s_mean: detection.failover.map(|seconds| Number(Some(seconds))),
            survives_stall_s: Number(Some(risks.survival.stall)),
            survives_pause_s: Number(Some(risks.survival.pause)),
            survives_outage_s: Number(Some(risks.survival.outage)),
            misses: candidate.misses(goals),
            causes: causes
                .map(|cause| JsonCause { name: &cause.name, share: Number(Some(cause.share)) })
                .collect(),
            messages_per_s: Number(Some(baseline.messages_per_s)),
            bytes_per_s: Number(Some(baseline.bytes_per_s)),
            warnings: setting.warnings(),
        }
    }
}

/// The result as a JSON object.
pub(super) fn object(tuning: &Tuning) -> impl Serialize {
    let (scenario, is_met) = (&tuning.scenario, tuning.meets_goals());
    let setting = |candidate| JsonSetting::of(tuning, candidate);
    Answer {
        answer: answer(tuning),
        scenario: &scenario.name,
        nodes: scenario.cluster().members,
        conditions: scenario.conditions_text(),
        estimated_fault_rates: scenario.has_estimated_faults(),
        kept: tuning.advice == Advice::Keep,
        recommendation: is_met.then(|| setting(&tuning.chosen)),
        best: (!is_met).then(|| setting(&tuning.chosen)),
        for_stall: tuning.for_stall.as_ref().map(setting),
        slower: tuning.slower.as_ref().map(setting),
        excluded: tuning.excluded.as_ref().map(setting),
        current: setting(&tuning.current),
        cascade: tuning.cascade,
        notes: scenario.conditions.as_ref().map_or(&[], |conditions| &conditions.notes),
    }
}

/// The chosen setting, the current one, and the options.
pub(super) fn table(tuning: &Tuning) -> DataTable {
    let (detection, rate) = (tuning.goals.detection_or_default(), tuning.goals.rate_or_default());
    let mut columns = [
        "setting",
        "interval_s",
        "timeout_s",
        "messages_per_s",
        "survives_stall_s",
        "survives_pause_s",
        "survives_outage_s",
    ]
    .map(str::to_owned)
    .to_vec();
    for name in [
        format!("detection_s_{}", detection.label()),
        format!("false_positives_per_{}", rate.unit()),
    ] {
        columns.extend(["", "_low", "_high"].map(|suffix| name.replace([' ', '-'], "_") + suffix));
    }
    columns.extend(tuning.current.detection.failover.map(|_| "failover_s_mean".to_owned()));
    let number =
        |value: f64| if value.is_finite() { precise_number(value) } else { "inf".to_owned() };
    let row = |name: &str, candidate: &Candidate| {
        let Candidate { setting, risks, baseline, .. } = candidate;
        let setting = [
            setting.interval().seconds(),
            setting.timeout().seconds(),
            baseline.messages_per_s,
            risks.survival.stall,
            risks.survival.pause,
            risks.survival.outage,
        ];
        let results = [candidate.detection.time, candidate.false_positives(&tuning.goals)]
            .map(|bounds| [bounds.value, bounds.low, bounds.high]);
        let numbers =
            setting.into_iter().chain(results.concat()).chain(candidate.detection.failover);
        [name.to_owned()].into_iter().chain(numbers.map(number)).collect()
    };
    let mut rows =
        vec![row(if tuning.meets_goals() { "recommendation" } else { "best" }, &tuning.chosen)];
    rows.push(row("current", &tuning.current));
    rows.extend(tuning.for_stall.iter().map(|for_stall| row("for_stall", for_stall)));
    rows.extend(tuning.slower.iter().map(|slower| row("slower", slower)));
    rows.extend(tuning.excluded.iter().map(|excluded| row("excluded", excluded)));
    DataTable::new(&columns, rows)
}

/// Writes the result to a folder, with the recommended scenario if there is one.
pub(crate) fn write_tuning(
    folder: &ResultsFolder,
    tuning: &Tuning,
    report: &Report,
) -> io::Result<()> {
    folder.write("result.json", &report.to_json())?;
    folder.write("settings.csv", &report.to_csv(true))?;
    if !tuning.meets_goals() {
        return Ok(());
    }
    let mut scenario = tuning.scenario.clone();
    (scenario.about, scenario.notice, scenario.suggestion) =
        (answer(tuning), String::new(), String::new());
    write_scenario(
        folder,
        "recommended.toml",
        &scenario.to_resolved_toml().map_err(io::Error::other)?,
        &scenario.files,
    )
}
