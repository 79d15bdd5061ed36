//! Several results side by side: the settings of a sweep, or the rows of a comparison.
//!
//! Nothing is ranked or selected. `columns` says which metrics are shown, `keys` what tells the
//! rows apart, and `tables` and `charts` show them in the order in which they were asked for.

mod charts;
pub(super) mod columns;
mod keys;
mod tables;

pub(super) use keys::Key;
pub(super) use tables::Style;

use super::Summary;
use super::formats::{Block, Remark, Report};
use super::problem::{PROBLEMS, Problem};
use super::rare_faults::{RareFault, too_short_sentence};
use super::setup::{conditions_text, few_runs_note, few_runs_remark, range_text};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::{counted, sort_by_number};
use crate::model::metrics::{Metric, MetricFormula};
use crate::model::scenario::Scenario;
use columns::{Column, DETECTION, FAILED_REQUESTS, FALSE_POSITIVES};

/// A setting with the part of its summary that is shown. A sweep keeps thousands of them.
pub(crate) struct Alternative {
    /// Its value of each key.
    pub(super) labels: Vec<String>,
    topology: &'static str,
    /// Its network and faults in words.
    conditions: String,
    runs: u32,
    rare_faults: Box<[RareFault]>,
    problem: Option<&'static Problem>,
    estimates: Box<[(Metric, Estimate)]>,
}

impl Alternative {
    pub(crate) fn new(labels: Vec<String>, scenario: &Scenario, summary: &Summary) -> Alternative {
        let mut estimates = Vec::new();
        for metric in columns::shown_metrics() {
            // Sums are shown per run, because rows can have different numbers of runs.
            let runs = if matches!(metric.formula(), MetricFormula::Sum(_)) {
                summary.replications
            } else {
                1
            };
            estimates.extend(
                summary.estimate(metric).map(|all| (metric, all.scaled(1.0 / f64::from(runs)))),
            );
        }
        Alternative {
            labels,
            topology: scenario.topology.kind(),
            conditions: conditions_text(scenario),
            runs: summary.replications,
            rare_faults: summary.rare_faults.clone().into(),
            problem: summary.problem,
            estimates: estimates.into(),
        }
    }

    pub(super) fn estimate(&self, metric: Metric) -> Option<Estimate> {
        self.estimates.iter().find(|(kept, _)| *kept == metric).map(|(_, estimate)| *estimate)
    }

    /// The value of a metric, if it is above zero.
    pub(super) fn positive(&self, metric: Metric) -> Option<f64> {
        Some(self.estimate(metric)?.value).filter(|value| *value > 0.0)
    }
}

/// At least one alternative, and the keys that tell them apart.
pub(super) struct Alternatives {
    /// What a sentence calls a row.
    pub(super) noun: &'static str,
    pub(super) keys: Vec<Key>,
    pub(super) all: Vec<Alternative>,
}

impl Alternatives {
    /// The answer, the table and the charts.
    pub(super) fn report(&self) -> Report {
        let mut overview = self.main_tables();
        overview.extend(
            self.notes(&["± is half of the 95 % interval, and < its upper limit.".to_owned()]),
        );
        overview.extend(self.charts().into_iter().chain(self.grid()).map(Block::Chart));
        Report {
            question: "How fast, how often wrong, at what cost?".to_owned(),
            answer: Vec::from_iter([self.answer()].into_iter().chain(self.too_short_sentence()))
                .join(" "),
            overview,
            details: self.details(),
            remarks: self.remarks(),
            ..Report::default()
        }
    }

    /// Two sentences: what does not work, and the range of the other results.
    fn answer(&self) -> String {
        let detection = self
            .range(DETECTION)
            .map(|range| format!("a crash is detected after {range} on average"));
        let false_positives = self.false_positives();
        let wrong = match self.range(false_positives).as_deref() {
            None => return self.problems_sentence().unwrap_or_default(),
            Some("0") => "no false positives were seen".to_owned(),
            Some(range) => format!("there are {range} {}", false_positives.label()),
        };
        let results = Vec::from_iter(detection.into_iter().chain([wrong]));

        let failed = self
            .common(&FAILED_REQUESTS)
            .and_then(|failed| Some((self.range(failed)?, failed.label())));
        match (self.problems_sentence(), failed) {
            (Some(problems), _) => format!("{problems} Otherwise, {}.", results.join(", and ")),
            (None, Some((range, failed))) => {
                format!("Clients have {range} {failed}. {}.", capitalised(&results.join(", and ")))
            }
            (None, None) => {
                Vec::from_iter(results.iter().map(|result| capitalised(result) + ".")).join(" ")
            }
        }
    }

    fn problems_sentence(&self) -> Option<String> {
        let count = self.all.iter().filter(|one| one.problem.is_some()).count();
        let marks = Vec::from_iter(self.problems().map(|problem| problem.mark)).join(", ");
        let verb = if count == 1 { "does" } else { "do" };
        (count > 0).then(|| {
            format!(
                "{count} of {} {verb} not work ({marks}).",
                counted(self.all.len() as f64, self.noun)
            )
        })
    }

    fn problems(&self) -> impl Iterator<Item = &'static Problem> {
        PROBLEMS.iter().filter(|problem| self.all.iter().any(|one| one.mark() == problem.mark))
    }

    /// All except those whose messages are too large.
    fn simulated(&self) -> impl Iterator<Item = &Alternative> {
        self.all.iter().filter(|one| one.runs > 0)
    }

    fn working(&self) -> impl Iterator<Item = &Alternative> {
        self.all.iter().filter(|one| one.problem.is_none())
    }

    /// The lowest and the highest value of the alternatives that work.
    fn range(&self, column: Column) -> Option<String> {
        let estimates = self.working().filter_map(|one| one.estimate(column.metric));
        let mut values = Vec::from_iter(estimates.map(|estimate| estimate.value));
        sort_by_number(&mut values, |value| *value);
        Some(range_text([*values.first()?, *values.last()?].map(column.format)))
    }

    /// What was simulated, and how to read the table.
    pub(super) fn notes(&self, further: &[String]) -> Vec<Block> {
        let runs = || self.simulated().map(|one| one.runs);
        let [fewest, most] = [runs().min(), runs().max()].map(Option::unwrap_or_default);
        let conditions = match self.all.iter().all(|one| one.conditions == self.all[0].conditions) {
            true => &self.all[0].conditions,
            false => "under different conditions",
        };
        let each = range_text([fewest, most].map(|runs| counted(runs.into(), "run")));
        let mut notes = Vec::from_iter((most > 0).then(|| format!("{each} each, {conditions}.")));

        notes.extend_from_slice(further);
        notes.extend(
            self.problems()
                .map(|problem| format!("{}: {}.", capitalised(problem.mark), problem.meaning)),
        );
        if self.has_any(Metric::FollowedNodes) {
            notes.push(
                "In large clusters, false positives are counted in a sample of the nodes, and \
                 scaled up."
                    .to_owned(),
            );
        }
        [Block::Note(notes.join(" "))]
            .into_iter()
            .chain(runs().min().and_then(few_runs_note))
            .collect()
    }

    /// Names the faults for which the runs of any alternative are too short.
    pub(super) fn too_short_sentence(&self) -> Option<String> {
        too_short_sentence(self.all.iter().flat_map(|one| &one.rare_faults))
    }

    /// What readers of CSV and JSON should know about the numbers.
    pub(super) fn remarks(&self) -> Vec<Remark> {
        let few_runs = self.simulated().find_map(|one| few_runs_remark(one.runs));
        few_runs.into_iter().chain(self.too_short_sentence().map(Remark::for_data)).collect()
    }

    pub(super) fn has_any(&self, metric: Metric) -> bool {
        self.all.iter().any(|one| one.positive(metric).is_some())
    }

    /// The false positives in the best unit that all alternatives have.
    pub(super) fn false_positives(&self) -> Column {
        self.common(&FALSE_POSITIVES).expect("every run has a number of false positives")
    }

    /// The first of these columns that all alternatives have.
    fn common(&self, columns: &[Column]) -> Option<Column> {
        columns
            .iter()
            .copied()
            .find(|column| self.simulated().all(|one| one.estimate(column.metric).is_some()))
    }
}

fn capitalised(text: &str) -> String {
    let (first, rest) = text.split_at(1);
    first.to_uppercase() + rest
}
