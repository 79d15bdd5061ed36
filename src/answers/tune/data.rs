//! The result of a search for other programs.

use std::collections::BTreeMap;
use std::io;

use serde::Serialize;

use super::TuningReport;
use crate::analysis::tuning::{CascadeRisk, GoalKind, Review, Tuning};
use crate::answers::formats::{DataTable, Report, serialize_precisely};
use crate::answers::write_scenario;
use crate::base::files::ResultsFolder;
use crate::base::statistics::Bounds;
use crate::base::units::numbers::precise_number;
use crate::model::detectors::in_one_unit;
use crate::model::metrics::NodeFault;

#[derive(Serialize)]
struct Answer<'a> {
    answer: String,
    scenario: &'a str,
    nodes: u32,
    conditions: String,
    estimated_fault_rates: bool,
    kept: bool,
    #[serde(flatten)]
    settings: BTreeMap<&'a str, Option<JsonSetting<'a>>>,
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
    false_positives: Option<Goal>,
    #[serde(flatten)]
    figures: BTreeMap<&'a str, Number>,
    misses: Vec<GoalKind>,
    problem: Option<String>,
    causes: Vec<JsonCause<'a>>,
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
    /// The upper end, rounded up as in the text.
    offer: Number,
}

#[derive(Serialize)]
struct JsonCause<'a> {
    name: &'a str,
    share: Number,
}

/// A number with the same digits as in CSV; `null` if it is infinite.
#[derive(Serialize)]
struct Number(#[serde(serialize_with = "serialize_precisely")] Option<f64>);

/// The figures of a setting with their names in CSV and JSON; `None` if one was not simulated.
fn figures(review: &Review) -> [(&'static str, Option<f64>); 12] {
    let survived = |fault| review.survived.get(&fault).copied();
    let detected = |fault| review.detections.get(&fault).map(|one| one.time.value);
    [
        ("messages_per_s", Some(review.baseline.messages_per_s)),
        ("bytes_per_s", Some(review.baseline.bytes_per_s)),
        ("survives_stall_s", survived(NodeFault::Stall)),
        ("survives_pause_s", survived(NodeFault::Pause)),
        ("survives_outage_s", survived(NodeFault::Outage)),
        ("survives_start_s", survived(NodeFault::Start)),
        ("detects_kill_s", detected(NodeFault::Kill)),
        ("detects_dead_machine_s", detected(NodeFault::DeadMachine)),
        ("detects_stall_s", detected(NodeFault::Stall)),
        ("detects_pause_s", detected(NodeFault::Pause)),
        ("detects_outage_s", detected(NodeFault::Outage)),
        ("no_coincidence_in_s", review.rate.as_ref().and_then(|rate| rate.no_coincidence_in_s)),
    ]
}

impl TuningReport<'_> {
    fn named_settings(&self) -> [(&'static str, Option<&Review>); 6] {
        let Tuning { meets_goals, chosen, current, faster, slower, excluded, .. } = self.tuning;
        [
            ("recommendation", meets_goals.then_some(chosen)),
            ("best", (!meets_goals).then_some(chosen)),
            ("current", Some(current)),
            ("faster", faster.as_ref()),
            ("slower", slower.as_ref()),
            ("excluded", excluded.as_ref()),
        ]
    }

    pub(super) fn object(&self) -> impl Serialize {
        let scenario = self.scenario;
        Answer {
            answer: self.answer(),
            scenario: &scenario.name,
            nodes: scenario.cluster().members,
            conditions: scenario.conditions_text(),
            estimated_fault_rates: scenario.has_estimated_faults(),
            kept: self.tuning.meets_goals && !self.is_changed(),
            settings: self
                .named_settings()
                .map(|(name, review)| (name, review.map(|one| self.json_setting(one))))
                .into(),
            cascade: self.cascade,
            notes: scenario.conditions.as_ref().map_or(&[], |conditions| &conditions.notes),
        }
    }

    fn json_setting<'a>(&self, review: &'a Review) -> JsonSetting<'a> {
        let (goals, setting) = (&self.tuning.goals, &review.setting);
        let judged = |kind, goal: Option<String>, unit, bounds: Bounds| {
            let [value, low, high] =
                [bounds.value, bounds.low, bounds.high].map(|one| Number(Some(one)));
            Goal {
                met: review.shortfall(kind, goals).map(|factor| factor <= 1.0),
                goal,
                unit,
                value,
                low,
                high,
                offer: Number(Some(self.offer(kind, bounds))),
            }
        };
        let rate_unit = format!("per {}", goals.rate_or_default().unit());
        let causes = review.rate.iter().flat_map(|rate| &rate.causes);
        JsonSetting {
            interval: in_one_unit(setting.interval()),
            timeout: in_one_unit(setting.scenario.stated_timeout()),
            settings: self.lines_to_paste(review),
            set: &setting.assignments,
            detection: judged(
                GoalKind::Detection,
                goals.detection.map(|goal| goal.to_string()),
                "s".to_owned(),
                review.detection,
            ),
            false_positives: review.false_positives(goals).map(|rate| {
                judged(
                    GoalKind::FalsePositives,
                    goals.false_positives.map(|goal| goal.to_string()),
                    rate_unit,
                    rate,
                )
            }),
            figures: figures(review)
                .into_iter()
                .filter(|(_, value)| value.is_some())
                .map(|(name, value)| (name, Number(value)))
                .collect(),
            misses: review.misses(goals),
            problem: review.breakdown.map(|breakdown| self.breakdown_text(breakdown)),
            causes: causes
                .map(|cause| JsonCause { name: &cause.name, share: Number(Some(cause.share)) })
                .collect(),
            warnings: self.warnings_of(review),
        }
    }

    pub(super) fn data_table(&self) -> DataTable {
        let goals = &self.tuning.goals;
        let mut columns = ["setting", "interval_s", "timeout_s"].map(str::to_owned).to_vec();
        for name in [
            format!("detection_s_{}", goals.detection_or_default().label()),
            format!("false_positives_per_{}", goals.rate_or_default().unit()),
        ] {
            columns
                .extend(["", "_low", "_high"].map(|suffix| name.replace([' ', '-'], "_") + suffix));
        }
        columns.extend(figures(&self.tuning.chosen).map(|(name, _)| name.to_owned()));

        let mut rows = Vec::new();
        for (name, review) in self.named_settings() {
            let Some(review) = review else { continue };
            let times = [review.setting.interval(), review.setting.scenario.stated_timeout()];
            let mut numbers = times.map(|time| Some(time.seconds())).to_vec();
            for bounds in [Some(review.detection), review.false_positives(goals)] {
                numbers.extend(
                    bounds.map_or([None; 3], |one| [one.value, one.low, one.high].map(Some)),
                );
            }
            numbers.extend(figures(review).map(|(_, value)| value));

            let cells = numbers.into_iter().map(|number| match number {
                Some(f64::INFINITY) => "inf".to_owned(),
                _ => number.map_or(String::new(), precise_number),
            });
            rows.push([name.to_owned()].into_iter().chain(cells).collect());
        }
        DataTable::new(&columns, rows)
    }

    /// Writes the result to a folder, with the recommended scenario if there is one.
    pub(crate) fn write(&self, folder: &ResultsFolder, report: &Report) -> io::Result<()> {
        folder.write("result.json", &report.to_json())?;
        folder.write("settings.csv", &report.to_csv(true))?;
        if !self.tuning.meets_goals {
            return Ok(());
        }

        let mut scenario = self.scenario.clone();
        (scenario.about, scenario.notice, scenario.suggestion) =
            (self.answer(), String::new(), String::new());
        write_scenario(
            folder,
            "recommended.toml",
            &scenario.to_resolved_toml().map_err(io::Error::other)?,
            &scenario.files,
        )
    }
}
