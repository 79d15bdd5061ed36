//! The text report of a run: a table, a histogram, a summary in sentences, and the digest.

pub(super) mod chart_data;
mod detection;
mod distribution;
pub(super) mod files;
mod measures;
pub(super) mod over_time;
pub(super) mod page;
mod pairs;
mod parameters;
mod sentence;
mod theory;
mod traffic;
mod wrong_opinions;

use std::fmt::Write;

use super::histogram::histogram;
use super::numbers::{format_number, format_seconds};
use super::run::over_time::EventsOverTime;
use super::summary::Summary;
use crate::engine::cluster::{Cluster, NodeRole};
use crate::engine::outcome::run_outcome::Cause;
use crate::metrics::{CrashDuration, DetectedBy, RunRecord};
use crate::report::{WIDTH, push_wrapped};
use crate::scenario::Scenario;
use crate::statistics::Estimate;
use crate::theory::{PredictedValue, Prediction};
pub(super) use measures::{MeasureRow, confidence_text, observers_text};

/// Whether the notes of the scenario's author still apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotesStatus {
    /// The scenario was not changed.
    Current,
    /// The scenario was changed, so the figures in the notes may be wrong.
    Outdated,
}

/// The report of all runs of a scenario, at most 80 columns wide.
pub fn run_report(
    scenario: &Scenario,
    (summary, records): (&Summary, &[RunRecord]),
    over_time: &EventsOverTime,
    notes_status: NotesStatus,
) -> String {
    let mut page = String::new();
    let report = RunReport { scenario, summary, records };
    report.heading(&mut page);
    report.table(&mut page);
    report.histogram(&mut page);
    page.push_str(&over_time.lines());
    page.push('\n');
    push_wrapped(&mut page, "", &report.summary_sentence());
    page.push_str(&author_notes_text(scenario, notes_status));
    let _ = writeln!(page, "\ndigest {}", summary.digest);
    page
}

/// The notes of the scenario's author, or a remark that they are left out.
pub fn author_notes(scenario: &Scenario, notes_status: NotesStatus) -> Vec<String> {
    let notes = [("Notice", &scenario.notice), ("Try", &scenario.suggestion)];
    let notes: Vec<_> = notes.into_iter().filter(|(_, text)| !text.is_empty()).collect();
    let titles: Vec<&str> = notes.iter().map(|(title, _)| *title).collect();
    match (notes_status, &titles[..]) {
        (NotesStatus::Outdated, []) => Vec::new(),
        (NotesStatus::Outdated, [title]) => {
            vec![format!("{title} is left out because the scenario was changed.")]
        }
        (NotesStatus::Outdated, titles) => {
            vec![format!("{} are left out because the scenario was changed.", titles.join(" and "))]
        }
        (NotesStatus::Current, _) => notes.iter().map(|(title, text)| format!("{title}: {text}")).collect(),
    }
}

/// The author's notes as lines, with an empty line before each paragraph.
pub fn author_notes_text(scenario: &Scenario, notes_status: NotesStatus) -> String {
    let mut page = String::new();
    for paragraph in author_notes(scenario, notes_status) {
        page.push('\n');
        push_wrapped(&mut page, "", &paragraph);
    }
    page
}

/// The data of a report.
#[derive(Clone, Copy)]
pub(super) struct RunReport<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) summary: &'a Summary,
    pub(super) records: &'a [RunRecord],
}

/// The causes of wrong opinions in words, and the measures that count them.
pub(super) const WRONG_OPINION_CAUSES: [(&str, &str); Cause::ALL.len()] = [
    ("reported by another node", "wrong_opinions_relay"),
    ("because of a partition", "wrong_opinions_partition"),
    ("because the node was paused", "wrong_opinions_pause"),
    ("because the observer was paused", "wrong_opinions_observer_pause"),
    ("because of full or long queues", "wrong_opinions_overload"),
    ("because heartbeats were lost", "wrong_opinions_loss"),
    ("before the first heartbeat", "wrong_opinions_start_up"),
    ("because heartbeats were late", "wrong_opinions_latency"),
];

impl RunReport<'_> {
    fn heading(&self, page: &mut String) {
        let scenario = self.scenario;
        push_wrapped(page, "", &scenario.name);
        let facts = format!(
            "{}, {}, {}; {}",
            nodes_text(scenario.cluster()),
            scenario.topology.kind(),
            detector_text(scenario),
            runs_text(scenario)
        );
        push_wrapped(page, "  ", &scenario.about);
        push_wrapped(page, "  ", &facts);
        page.push('\n');
    }

    fn table(&self, page: &mut String) {
        let _ = writeln!(page, "{:<32}{:>14}   95 % interval", "", "estimate");
        for MeasureRow { label, value, note } in self.measures() {
            row(page, &label, &value, &note);
        }
    }

    fn histogram(&self, page: &mut String) {
        let times: Vec<f64> = self
            .records
            .iter()
            .flat_map(|run| CrashDuration::Detection(DetectedBy::Authority).seconds(run))
            .collect();
        let picture = histogram(&times);
        if !picture.is_empty() {
            let _ =
                write!(page, "\ndetection times of {} crashes\n{picture}", format_number(times.len() as f64));
        }
    }

    pub(super) fn estimate(&self, name: &str) -> Option<Estimate> {
        self.summary.estimate(name)
    }

    pub(super) fn value(&self, name: &str) -> Option<f64> {
        self.estimate(name).map(|estimate| estimate.value)
    }
}

fn row(page: &mut String, label: &str, value: &str, note: &str) {
    if value.is_empty() {
        let _ = writeln!(page, "{label}");
        return;
    }
    // A long label takes space from the next column.
    let space = 46usize.saturating_sub(label.chars().count().max(32));
    let mut line = format!("{label:<32}{value:>space$}   {note}");
    if line.chars().count() > WIDTH {
        line = format!("{label:<32}{value:>space$}\n{note:>WIDTH$}");
    }
    let _ = writeln!(page, "{}", line.trim_end());
}

/// The predicted detection time, if theory knows its limits.
pub fn predicted_detection(scenario: &Scenario) -> Option<String> {
    let Prediction { detected_by, earliest, mean, latest, .. } = Prediction::of(scenario);
    let earliest = format_seconds(earliest.number()?);
    let limits = match latest.number() {
        Some(latest) => format!("{earliest} to {}", format_seconds(latest)),
        None => format!("at least {earliest}"),
    };
    let mean = match mean {
        PredictedValue::Exactly(mean) => format!(", mean {}", format_seconds(mean)),
        PredictedValue::AtLeast(mean) => format!(", mean at least {}", format_seconds(mean)),
        PredictedValue::AtMost(mean) => format!(", mean at most {}", format_seconds(mean)),
        PredictedValue::Unknown(_) => String::new(),
    };
    let observer = if detected_by == DetectedBy::First { " by the first observer" } else { "" };
    Some(format!("{limits}{mean}{observer}"))
}

/// The interval and the detector.
pub(super) fn detector_text(scenario: &Scenario) -> String {
    let interval = scenario.heartbeat_timing().interval;
    match scenario.detector.is_disabled() {
        true => format!("a probe round every {interval}, detection by the protocol itself"),
        false => format!("a heartbeat every {interval}, detector {}", scenario.detector.kind.kind()),
    }
}

/// The number of runs and their duration.
pub(super) fn runs_text(scenario: &Scenario) -> String {
    let runs = if scenario.replications == 1 { "run" } else { "runs" };
    format!("{} {runs} of {}", format_number(f64::from(scenario.replications)), scenario.duration)
}

/// The number of nodes, and of other roles that several nodes have.
pub(super) fn nodes_text(cluster: Cluster) -> String {
    let number = |role| f64::from(cluster.range(role).len() as u32);
    let mut text = format!("{} nodes", format_number(number(NodeRole::Member)));
    let roles = [
        (NodeRole::Monitor, "monitors"),
        (NodeRole::Coordinator, "coordinators"),
        (NodeRole::Global, "globals"),
    ];
    for (role, word) in roles.into_iter().filter(|(role, _)| number(*role) > 1.0) {
        let _ = write!(text, ", {} {word}", format_number(number(role)));
    }
    text
}

/// Formats a share as a percentage.
pub(super) fn percent(value: f64) -> String {
    format!("{} %", format_number(value * 100.0))
}

#[cfg(test)]
mod tests;
