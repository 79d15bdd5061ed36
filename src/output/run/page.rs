//! The report page of the runs of a scenario.

use super::{detection, parameters, theory, traffic, wrong_opinions};
use crate::engine::time::Span;
use crate::metrics::RunRecord;
use crate::numbers::format_number;
use crate::output::charts::{left_out_note, round_for_chart, section, table, version};
use crate::output::run::chart_data::ChartData;
use crate::output::run::{NotesStatus, RunReport, author_notes, detector_text, nodes_text, runs_text};
use crate::output::{Page, Section};
use crate::output::{Summary, Timeline};
use crate::scenario::Scenario;

/// The data of a report page.
pub struct RunPage<'a> {
    pub(in crate::output) report: RunReport<'a>,
    pub(in crate::output) chart_data: &'a ChartData,
    notes_status: NotesStatus,
    command: String,
    example_run: ExampleRun,
}

/// A single run that the page shows in detail.
pub enum ExampleRun {
    /// The number of the run, and its timeline.
    Shown(u32, Box<Timeline>),
    /// Simulating one run again would take too long.
    TooLong,
}

impl ExampleRun {
    /// Chooses the first run with a wrong opinion, or else the first with a crash.
    pub fn choose(records: &[RunRecord]) -> u32 {
        let is_wrong = |run: &&RunRecord| run.outcome.wrong_opinions_total() > 0;
        let crashes = |run: &&RunRecord| !run.outcome.crashes.is_empty();
        let chosen = records.iter().find(is_wrong).or_else(|| records.iter().find(crashes));
        chosen.map_or(0, |run| run.replication)
    }

    fn section(&self) -> Section {
        match self {
            ExampleRun::Shown(replication, timeline) => {
                let Timeline { chart, table, notes } = timeline.as_ref();
                let text = format!(
                    "This is the timeline of replication {replication}, the first with a wrong opinion or else the first \
                    with a crash. hbsim why explains each wrong opinion, and hbsim trace lists all events."
                );
                Section {
                    charts: vec![chart.clone()],
                    table: Some(table.clone()),
                    notes: notes.clone(),
                    ..section("One run", vec![text])
                }
            }
            ExampleRun::TooLong => {
                let text = "No single run is shown, because simulating one again would take too long. hbsim trace lists the \
                events of a part of it.";
                section("One run", vec![text.to_owned()])
            }
        }
    }
}

impl<'a> RunPage<'a> {
    /// Collects the data: the scenario, its results, and the command that repeats the runs.
    pub fn new(
        scenario: &'a Scenario,
        (summary, records): (&'a Summary, &'a [RunRecord]),
        chart_data: &'a ChartData,
        (notes_status, command): (NotesStatus, String),
        example_run: ExampleRun,
    ) -> RunPage<'a> {
        RunPage {
            report: RunReport { scenario, summary, records },
            chart_data,
            notes_status,
            command,
            example_run,
        }
    }

    /// The page.
    pub fn page(&self) -> Page {
        let scenario = self.report.scenario;
        let parameters = parameters::parameters(scenario);
        let mut sections: Vec<Section> = Vec::new();
        let texts = author_notes(scenario, self.notes_status);
        if !texts.is_empty() {
            sections.push(section("Notes of the author", texts));
        }
        sections.push(self.measures());
        sections.extend(detection::detection(self));
        sections.push(wrong_opinions::wrong_opinions(self));
        sections.push(self.example_run.section());
        sections.push(traffic::traffic_section(self));
        sections.push(theory::theory_section(self));
        sections.push(parameters_section(&parameters));
        Page {
            title: scenario.name.clone(),
            subtitle: scenario.about.clone(),
            headline: self.report.summary_sentence(),
            facts: self.facts(&parameters),
            sections,
            footer: vec![self.command.clone(), format!("digest {}", self.report.summary.digest), version()],
        }
    }

    fn facts(&self, parameters: &[parameters::Parameter]) -> Vec<(String, String)> {
        let scenario = self.report.scenario;
        let mut facts = vec![
            ("Cluster", nodes_text(scenario.cluster())),
            ("Topology", parameters::summary_of(parameters, "topology")),
            ("Heartbeats", detector_text(scenario)),
        ];
        if !scenario.detector.is_disabled() {
            facts.push(("Detector", parameters::summary_of(parameters, "detector")));
        }
        for (name, path) in [("Verdict", "verdict"), ("Network", "network")] {
            let text = parameters::summary_of(parameters, path);
            facts.extend((!text.is_empty()).then_some((name, text)));
        }
        for number in 1..=scenario.faults.len().min(MAX_FAULTS) {
            facts.push(("Fault", parameters::summary_of(parameters, &format!("faults.{number}"))));
        }
        if scenario.faults.len() > MAX_FAULTS {
            facts.push((
                "Faults",
                left_out_note(scenario.faults.len() - MAX_FAULTS, "faults are in the table of all values"),
            ));
        }
        facts.push(("Runs", runs_text(scenario)));
        if scenario.warmup > Span::ZERO {
            facts.push(("Warm-up", format!("the first {} of each run, not counted", scenario.warmup)));
        }
        facts.push(("Seed", scenario.seed.to_string()));
        facts.into_iter().map(|(name, fact)| (name.to_owned(), fact)).collect()
    }

    fn measures(&self) -> Section {
        let rows = self.report.measures().into_iter().map(|row| {
            // An em space, since HTML removes leading spaces.
            let indentation = if row.label.starts_with(' ') { "\u{2003}" } else { "" };
            vec![format!("{indentation}{}", row.label.trim_start()), row.value, row.note]
        });
        let text = "Each estimate has a 95 % confidence interval. Where no event was seen, the table gives the upper limit.";
        Section {
            table: Some(table(&["", "#estimate", "95 % interval"], rows.collect())),
            ..section("Measures", vec![text.to_owned()])
        }
    }

    /// Says how many crashes were not detected, and why.
    pub(in crate::output) fn undetected_crashes_note(&self) -> Option<String> {
        let count = |name| self.report.value(name).unwrap_or(0.0);
        let [missed, pending] = [count("missed"), count("pending")];
        (missed + pending > 0.0).then(|| {
            format!(
                "{} of {} crashes are not included: {} ended before they were detected, and {} happened too late in a run.",
                format_number(round_for_chart(missed + pending)),
                format_number(count("crashes")),
                format_number(missed),
                format_number(pending)
            )
        })
    }
}

/// The maximum number of faults among the facts.
const MAX_FAULTS: usize = 6;

fn parameters_section(parameters: &[parameters::Parameter]) -> Section {
    let row = |one: &parameters::Parameter| {
        let default = if one.is_default { "default" } else { "" };
        vec![one.path.clone(), one.value.clone(), default.to_owned()]
    };
    let rows = parameters.iter().map(row).collect();
    let text = "These are all values of the scenario, including the defaults.";
    section("All values", vec![text.to_owned()])
        .with_table(table(&["key", "value", ""], rows).collapsed(), "values are in scenario.toml")
}
