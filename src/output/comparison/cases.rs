//! Compares scenarios under the same conditions: each scenario is simulated in each case.

use std::fmt::Write as _;

use super::ComparedScenario;
use crate::engine::digest::Digest;
use crate::numbers::{format_number, format_seconds};
use crate::output::summary::Summary;
use crate::output::sweep::align_columns_by_name;
use crate::report::push_wrapped;

/// One scenario in all cases.
pub struct ScenarioCases {
    /// The results in each case.
    pub cases: Vec<ComparedScenario>,
    /// Whether its nodes elect a leader. Then the leader crashes instead of a fixed node.
    pub elects_leader: bool,
}

/// Several scenarios, each in the same cases.
pub struct CaseComparison<'a> {
    /// The names of the cases, in the order of [`ScenarioCases::cases`].
    pub names: Vec<&'a str>,
    /// The scenarios.
    pub scenarios: &'a [ScenarioCases],
}

impl CaseComparison<'_> {
    /// The names of the columns, and a row for each scenario and case.
    pub fn rows(&self) -> (Vec<String>, Vec<Vec<String>>) {
        let mut columns = Summary::columns();
        columns.insert(1, "case".to_owned());
        let row = |(name, one): (&&str, &ComparedScenario)| {
            let mut cells = one.summary.cells();
            cells.insert(1, (*name).to_owned());
            cells
        };
        let rows = self
            .scenarios
            .iter()
            .flat_map(|scenario_cases| self.names.iter().zip(&scenario_cases.cases).map(row));
        (columns, rows.collect())
    }

    /// A table with a row for each scenario.
    pub fn table(&self) -> String {
        let detection = [["crashes", "detected"], ["detect", "first"], ["detect", "mean"], ["", "95 %"]];
        let usual = detection.into_iter().chain([["detect", "by all"], ["messages", "per s"]]);
        let false_positives = self.names.iter().map(|name| ["FP,", name]);
        let headings: Vec<[&str; 2]> =
            [["", "scenario"]].into_iter().chain(usual).chain(false_positives).collect();
        let heading = |line: usize| headings.iter().map(|heading| heading[line].to_owned()).collect();
        let rows = self.scenarios.iter().filter_map(ScenarioCases::cells);
        let lines: Vec<Vec<String>> = [heading(0), heading(1)].into_iter().chain(rows).collect();
        let mut page = align_columns_by_name(lines.iter());
        page.push_str(&self.legend());
        page
    }

    /// Explains the columns, and says how many runs the table is based on.
    fn legend(&self) -> String {
        let first = self.names.first().copied().unwrap_or_default();
        let [detection, false_positives] = COLUMN_EXPLANATIONS;
        let mut text = "\n".to_owned();
        let columns = format!("All columns but FP are for the case {first}. {detection}");
        for sentences in [&columns, false_positives, &self.crashes()] {
            push_wrapped(&mut text, "", sentences);
        }
        let (mut runs, mut digest) = (0, Digest::default());
        for one in self.all() {
            runs += u64::from(one.summary.replications);
            digest.add_digest(one.summary.digest);
        }
        if self.all().any(|one| one.summary.replications < 10) {
            text.push_str("Use --replications 10 or more for reliable intervals.\n");
        }
        let (scenarios, cases, runs) = (
            count_text(self.scenarios.len(), "scenario"),
            count_text(self.names.len(), "case"),
            format_number(runs as f64),
        );
        let _ = writeln!(
            text,
            "{scenarios}, {cases}, {runs} runs; --format csv shows all measures. digest {digest}"
        );
        text
    }

    /// Says whether the same nodes crash at the same times in all scenarios.
    pub(in crate::output) fn crashes(&self) -> String {
        let any_election = self.scenarios.iter().any(|scenario_cases| scenario_cases.elects_leader);
        let note = if any_election { " * The leader of this scenario crashes instead." } else { "" };
        let others = || {
            self.scenarios
                .iter()
                .filter(|scenario_cases| !scenario_cases.elects_leader)
                .flat_map(|scenario_cases| &scenario_cases.cases)
        };
        let Some(first) = others().next() else { return note.trim_start().to_owned() };
        match others().find(|other| other.crashes != first.crashes) {
            None => {
                let count: usize = first.crashes.iter().map(Vec::len).sum();
                format!(
                    "All scenarios have the same {} crashes: the same nodes crash at the same times.{note}",
                    format_number(count as f64)
                )
            }
            Some(other) => format!(
                "The crashes of {} and {} differ, so part of the difference is random.{note}",
                other.summary.name, first.summary.name
            ),
        }
    }

    /// All scenarios in all cases.
    pub fn all(&self) -> impl Iterator<Item = &ComparedScenario> + Clone {
        self.scenarios.iter().flat_map(|scenario_cases| &scenario_cases.cases)
    }
}

/// Explains the columns about detection and about false positives.
pub(in crate::output) const COLUMN_EXPLANATIONS: [&str; 2] = [
    "Detection: time from a crash until the cluster declares the node dead; first, by all: until one or all observers do.",
    "FP: false positives per node and day; <: none was seen, the number is the upper limit at 95 % confidence.",
];

/// `1 case`, `3 cases`.
fn count_text(count: usize, what: &str) -> String {
    if count == 1 { format!("1 {what}") } else { format!("{} {what}s", format_number(count as f64)) }
}

impl ScenarioCases {
    /// The row of the table, if there is at least one case.
    fn cells(&self) -> Option<Vec<String>> {
        let first = self.cases.first()?;
        let of = |count: &str| first.format_measure(count, format_number);
        let mark = if self.elects_leader { " *" } else { "" };
        let mut cells = vec![
            format!("{}{mark}", first.summary.name),
            format!("{}/{}", of("detected"), of("crashes")),
            first.format_measure("detection_first_s_mean", format_seconds),
            first.format_measure("detection_s_mean", format_seconds),
            first.margin("detection_s_mean", format_seconds),
            first.format_measure("detection_all_s_mean", format_seconds),
            of("messages_per_s"),
        ];
        cells.extend(self.cases.iter().map(ComparedScenario::false_positive_rate));
        Some(cells)
    }
}
