//! Several results side by side: the settings of a sweep, or the rows of a comparison.
//!
//! Nothing is ranked or judged. `columns` says which metrics are shown, `keys` what tells the rows
//! apart, and `tables` and `charts` show them in the order in which they were asked for.

mod charts;
pub(super) mod columns;
mod keys;
mod tables;

use hbsim_base::statistics::Estimate;
use hbsim_base::units::{Span, counted};
use hbsim_report::{Block, Remark, Report};
use hbsim_sim::model::Authority;
use hbsim_sim::results::Metric;
use hbsim_sim::scenario::Scenario;

use super::Summary;
use super::findings::Finding;
use super::rare_faults::{RareFault, too_short_sentence};
use super::setup::{conditions_text, few_runs_note, few_runs_remark, range_text};
use columns::Column;
pub(super) use keys::Key;

/// A setting with its results.
#[derive(Default)]
pub(crate) struct Alternative {
    /// Its value of each key; empty for a key that does not apply.
    pub(super) labels: Vec<String>,
    /// Why it could not be simulated.
    impossible: Option<String>,
    topology: &'static str,
    /// The silence that its detector tolerates, unless the detector learns that.
    timeout: Option<Span>,
    is_by_majority: bool,
    /// Its network and faults in words.
    conditions: String,
    runs: u32,
    /// The measured time of one run, added up over the nodes.
    node_seconds: f64,
    rare_faults: Box<[RareFault]>,
    /// The first of its findings.
    finding: Option<Finding>,
    burst: Option<String>,
    note: Option<String>,
    estimates: Vec<(Metric, Estimate)>,
}

impl Alternative {
    pub(crate) fn new(labels: Vec<String>, scenario: &Scenario, summary: &Summary) -> Alternative {
        let mut estimates = Vec::new();
        for metric in Metric::ALL.iter().copied() {
            // Totals are shown per run, because rows can have different numbers of runs.
            let runs = if metric.formula().is_total() { summary.replications } else { 1 };
            let estimate = summary.shown(metric).map(|all| all.scaled(1.0 / f64::from(runs)));
            estimates.extend(estimate.map(|estimate| (metric, estimate)));
        }
        let measured = scenario.duration - scenario.warmup;
        Alternative {
            labels,
            impossible: None,
            topology: scenario.topology.kind(),
            timeout: scenario.timeout().shortest(),
            is_by_majority: scenario.topology_properties().authority == Authority::Majority,
            conditions: conditions_text(scenario),
            runs: summary.replications,
            node_seconds: f64::from(scenario.watched_nodes()) * measured.seconds(),
            rare_faults: summary.rare_faults.clone().into(),
            finding: summary.findings.first().copied(),
            burst: summary.burst.clone(),
            note: summary.note.clone(),
            estimates,
        }
    }

    /// A combination whose values contradict each other.
    pub(crate) fn impossible(labels: Vec<String>, reason: &str) -> Alternative {
        Alternative { labels, impossible: Some(reason.to_owned()), ..Alternative::default() }
    }

    /// A sweep keeps thousands of alternatives. Those that no table has only need what charts draw.
    pub(crate) fn keep_what_is_shown(&mut self, row: usize, chosen: &[Metric]) {
        if row >= tables::MAX_ROWS {
            let is_drawn = |metric| charts::COLUMNS.iter().any(|column| column.metric == metric);
            self.estimates.retain(|(metric, _)| chosen.contains(metric) || is_drawn(*metric));
            self.estimates.shrink_to_fit();
        }
    }

    /// A table of these metrics with this one row, and a chart for each.
    pub(super) fn alone(self, chosen: &[Metric]) -> Vec<Block> {
        let table = Alternatives { noun: "scenario", keys: Vec::new(), all: vec![self], chosen };
        let notes = table.reading_aids(&table.main_columns()).join(" ");
        let charts = table.bar_charts().into_iter().map(Block::Chart);
        table.main_tables().into_iter().chain([Block::Note(notes)]).chain(charts).collect()
    }

    pub(super) fn estimate(&self, metric: Metric) -> Option<Estimate> {
        self.estimates.iter().find(|(kept, _)| *kept == metric).map(|(_, estimate)| *estimate)
    }

    fn value(&self, metric: Metric) -> Option<f64> {
        self.estimate(metric).map(|estimate| estimate.value)
    }

    fn has(&self, metric: Metric) -> bool {
        self.value(metric).is_some_and(|value| value > 0.0)
    }
}

/// At least one alternative, and the keys that tell them apart.
pub(super) struct Alternatives<'a> {
    /// What a sentence calls a row.
    pub(super) noun: &'static str,
    pub(super) keys: Vec<Key>,
    pub(super) all: Vec<Alternative>,
    /// The metrics that the user has asked for. They replace the usual columns and charts.
    pub(super) chosen: &'a [Metric],
}

impl Alternatives<'_> {
    /// The table and the charts. The answer begins with `subject`, which says what the rows are.
    pub(super) fn report(&self, subject: String) -> Report {
        let mut overview = self.main_tables();
        overview.extend(self.notes(&[]));
        overview.extend(self.charts().into_iter().chain(self.grid()).map(Block::Chart));

        let sentences =
            [self.impossible_sentence(), self.marks_sentence(), self.too_short_sentence()];
        Report {
            question: "How fast, how often wrong, at what cost?".to_owned(),
            answer: Vec::from_iter([subject].into_iter().chain(sentences.into_iter().flatten()))
                .join(" "),
            overview,
            chosen_charts: self.chosen.len(),
            details: vec![self.details()],
            remarks: self.remarks(),
            ..Report::default()
        }
    }

    fn impossible_sentence(&self) -> Option<String> {
        let count = self.all.iter().filter(|one| one.impossible.is_some()).count();
        (count > 0).then(|| format!("{} impossible.", count_with_verb(count)))
    }

    fn marks_sentence(&self) -> Option<String> {
        let count = self.all.iter().filter(|one| one.finding.is_some()).count();
        let marks = Vec::from_iter(self.findings().into_iter().map(Finding::mark)).join(", ");
        (count > 0).then(|| format!("{} marked: {marks}.", count_with_verb(count)))
    }

    /// One finding for each mark that occurs, in their fixed order.
    fn findings(&self) -> Vec<Finding> {
        let mut findings: Vec<Finding> = Vec::new();
        for finding in self.all.iter().filter_map(|one| one.finding) {
            if findings.iter().all(|known| known.mark() != finding.mark()) {
                findings.insert(findings.partition_point(|known| *known < finding), finding);
            }
        }
        findings
    }

    /// All except those that are impossible, or whose messages are too large.
    fn simulated(&self) -> impl Iterator<Item = &Alternative> + Clone {
        self.all.iter().filter(|one| one.runs > 0)
    }

    /// What was simulated, and how to read the table.
    pub(super) fn notes(&self, further: &[String]) -> Vec<Block> {
        let mut notes = Vec::from_iter(self.runs_sentence());
        notes.extend_from_slice(further);
        notes.extend(self.reading_aids(&self.main_columns()));
        notes.extend(self.burst_sentence());
        for finding in self.findings() {
            notes.push(format!("{}: {}.", capitalised(finding.mark()), finding.meaning()));
        }
        if self.has_any(Metric::FollowedNodes) {
            notes.push(
                "In large clusters, false positives are counted in a sample of the nodes, and \
                 scaled up."
                    .to_owned(),
            );
        }
        let fewest_runs = self.simulated().map(|one| one.runs).min();
        [Block::Note(notes.join(" "))]
            .into_iter()
            .chain(fewest_runs.and_then(few_runs_note))
            .collect()
    }

    fn runs_sentence(&self) -> Option<String> {
        let runs = self.simulated().map(|one| one.runs);
        let each = [runs.clone().min()?, runs.max()?].map(|runs| counted(runs.into(), "run"));
        let conditions = &self.simulated().next()?.conditions;
        Some(match self.simulated().all(|one| one.conditions == *conditions) {
            true => format!("{} each, {conditions}.", range_text(each)),
            false => {
                format!("{} each; the rows differ in faults or in packet loss.", range_text(each))
            }
        })
    }

    /// Names the faults for which the runs of any alternative are too short.
    pub(super) fn too_short_sentence(&self) -> Option<String> {
        too_short_sentence(self.all.iter().flat_map(|one| &one.rare_faults))
    }

    /// Why an interval of false positives is wide, for the first row in which it is.
    fn burst_sentence(&self) -> Option<String> {
        self.all.iter().find_map(|one| one.burst.clone())
    }

    /// What readers of CSV and JSON should know about the numbers.
    pub(super) fn remarks(&self) -> Vec<Remark> {
        let few_runs = self.simulated().find_map(|one| few_runs_remark(one.runs));
        let sentences = self.too_short_sentence().into_iter().chain(self.burst_sentence());
        few_runs.into_iter().chain(sentences.map(Remark::for_data)).collect()
    }

    pub(super) fn has_any(&self, metric: Metric) -> bool {
        self.all.iter().any(|one| one.has(metric))
    }

    /// The first of these columns that all alternatives have.
    fn common(&self, columns: &[Column]) -> Option<Column> {
        columns
            .iter()
            .copied()
            .find(|column| self.simulated().all(|one| one.estimate(column.metric).is_some()))
    }
}

fn count_with_verb(count: usize) -> String {
    format!("{count} of them {}", if count == 1 { "is" } else { "are" })
}

fn capitalised(text: &str) -> String {
    let (first, rest) = text.split_at(1);
    first.to_uppercase() + rest
}
