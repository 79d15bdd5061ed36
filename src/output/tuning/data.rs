//! The result of a search for other programs.

use std::io;

use serde::Serialize;

use super::{answer, goals_of, lines_to_paste};
use crate::detectors::in_one_unit;
use crate::files::ResultsFolder;
use crate::output::write_scenario;
use crate::report::{DataTable, Report, serialize_precisely};
use crate::tuning::{Bounds, Candidate, Tuning};
use crate::units::numbers::precise_number;

#[derive(Serialize)]
struct Answer<'a> {
    answer: String,
    scenario: &'a str,
    nodes: u32,
    conditions: String,
    recommendation: Option<JsonSetting<'a>>,
    best: Option<JsonSetting<'a>>,
    slower: Option<JsonSetting<'a>>,
    without_cause: Option<JsonSetting<'a>>,
    current: Option<JsonSetting<'a>>,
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
    misses: Vec<&'static str>,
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
    fn of(goal: Option<impl ToString>, is_met: bool, unit: String, bounds: Bounds) -> Goal {
        let [value, low, high] = [bounds.value, bounds.low, bounds.high].map(|number| Number(Some(number)));
        Goal {
            met: goal.is_some().then_some(is_met),
            goal: goal.map(|goal| goal.to_string()),
            unit,
            value,
            low,
            high,
        }
    }
}

impl<'a> JsonSetting<'a> {
    fn of(tuning: &Tuning, candidate: &'a Candidate) -> JsonSetting<'a> {
        let goals = &tuning.goals;
        let (is_fast, is_safe) = (candidate.meets_detection(goals), candidate.meets_false_positives(goals));
        let rate_unit = format!("per {}", goals_of(tuning).1.unit());
        let missed = [(!is_fast).then_some("detection"), (!is_safe).then_some("false_positives")];
        JsonSetting {
            interval: in_one_unit(candidate.interval),
            timeout: in_one_unit(candidate.timeout),
            settings: lines_to_paste(candidate),
            set: &candidate.setting.assignments,
            detection: Goal::of(goals.detection, is_fast, "s".to_owned(), candidate.detection),
            false_positives: Goal::of(goals.false_positives, is_safe, rate_unit, candidate.false_positives),
            misses: missed.into_iter().flatten().collect(),
            causes: candidate
                .causes
                .iter()
                .map(|cause| JsonCause { name: &cause.name, share: Number(Some(cause.share)) })
                .collect(),
            messages_per_s: Number(Some(candidate.messages_per_s)),
            bytes_per_s: Number(Some(candidate.bytes_per_s)),
            warnings: candidate.setting.scenario.traps(),
        }
    }
}

/// The result as a JSON object.
pub(super) fn object(tuning: &Tuning) -> impl Serialize {
    let (scenario, is_met) = (&tuning.scenario, tuning.chosen.meets(&tuning.goals));
    let setting = |candidate| JsonSetting::of(tuning, candidate);
    Answer {
        answer: answer(tuning),
        scenario: &scenario.name,
        nodes: scenario.cluster().members,
        conditions: scenario.conditions_text(),
        recommendation: is_met.then(|| setting(&tuning.chosen)),
        best: (!is_met).then(|| setting(&tuning.chosen)),
        slower: tuning.slower.as_ref().map(setting),
        without_cause: tuning.without_cause.as_ref().map(setting),
        current: tuning.current.as_ref().map(setting),
        notes: scenario.conditions.as_ref().map_or(&[], |conditions| &conditions.notes),
    }
}

/// The chosen setting, the current one, and those of other intervals.
pub(super) fn table(tuning: &Tuning) -> DataTable {
    let (detection, rate) = goals_of(tuning);
    let mut columns = ["setting", "interval_s", "timeout_s", "messages_per_s"].map(str::to_owned).to_vec();
    for name in [format!("detection_s_{}", detection.label()), format!("false_positives_per_{}", rate.unit())]
    {
        columns.extend(["", "_low", "_high"].map(|suffix| name.replace([' ', '-'], "_") + suffix));
    }
    let row = |name: &str, candidate: &Candidate| {
        let setting = [candidate.interval.seconds(), candidate.timeout.seconds(), candidate.messages_per_s];
        let results = [candidate.detection, candidate.false_positives]
            .map(|bounds| [bounds.value, bounds.low, bounds.high]);
        [name.to_owned()]
            .into_iter()
            .chain(setting.into_iter().chain(results.concat()).map(precise_number))
            .collect()
    };
    let mut rows =
        vec![row(if tuning.chosen.meets(&tuning.goals) { "recommendation" } else { "best" }, &tuning.chosen)];
    rows.extend(tuning.current.iter().map(|current| row("current", current)));
    rows.extend(tuning.by_interval.iter().map(|other| row("other", other)));
    DataTable::new(&columns, rows)
}

/// Writes the result to a folder, with the recommended scenario if there is one.
pub(crate) fn write_tuning(folder: &ResultsFolder, tuning: &Tuning, report: &Report) -> io::Result<()> {
    folder.write("result.json", &report.to_json())?;
    folder.write("settings.csv", &report.to_csv(true))?;
    if !tuning.chosen.meets(&tuning.goals) {
        return Ok(());
    }
    let mut scenario = tuning.scenario.clone();
    (scenario.about, scenario.notice, scenario.suggestion) = (answer(tuning), String::new(), String::new());
    write_scenario(
        folder,
        "recommended.toml",
        &scenario.to_resolved_toml().map_err(io::Error::other)?,
        &scenario.files,
    )
}
