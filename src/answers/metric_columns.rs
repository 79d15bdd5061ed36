//! The rows of `summary.csv` and `runs.csv`.

use super::long_term::RateBasis;
use std::io;

use crate::analysis::theory::{self, wrong_opinions_per_pair_day};
use crate::answers::formats::{DataColumn, DataFormat, DataTable};
use crate::base::statistics::{Estimate, Interval};
use crate::base::units::numbers::precise_number;
use crate::engine::outcome::digest::Digest;
use crate::model::faults::FaultConfig;
use crate::model::metrics::{Estimates, Metric, RunRecord};
use crate::model::scenario::Scenario;

/// The estimates of all metrics of a scenario.
#[derive(Clone, Debug)]
pub struct Summary {
    /// The name of the scenario.
    pub(crate) name: String,
    /// The seed of the scenario.
    pub(crate) seed: u64,
    /// The number of runs.
    pub(crate) replications: u32,
    /// The estimates.
    pub(crate) estimates: Estimates,
    /// The calculated number of wrong opinions per pair and day, if there is a formula. It does not
    /// depend on the simulation.
    pub(crate) calculated: Option<f64>,
    /// Whether the rates of its faults are estimates.
    pub(crate) rate_basis: RateBasis,
    /// Whether living nodes are declared dead between two heartbeats.
    pub(crate) has_too_short_timeout: bool,
    /// Whether some node gets more messages than it can handle.
    pub(crate) is_overloaded: bool,
    /// The digest of all runs.
    pub(crate) digest: Digest,
}

impl Summary {
    /// The estimate of a metric. `None` if there is nothing to measure.
    pub fn estimate(&self, metric: Metric) -> Option<Estimate> {
        self.estimates.get(metric)
    }

    /// A hash of all results. It is the same on every machine.
    pub fn digest(&self) -> String {
        self.digest.to_string()
    }

    /// Summarises all runs of a scenario.
    pub(crate) fn of(scenario: &Scenario, records: &[RunRecord]) -> Summary {
        let mut digest = Digest::default();
        records.iter().for_each(|record| digest.add_digest(record.digest));
        let estimates = Estimates::of(records);
        Summary {
            name: scenario.name.clone(),
            seed: scenario.seed,
            replications: records.len() as u32,
            is_overloaded: is_overloaded(scenario, &estimates),
            estimates,
            calculated: wrong_opinions_per_pair_day(scenario),
            rate_basis: RateBasis::of(scenario),
            has_too_short_timeout: scenario.has_too_short_timeout(),
            digest,
        }
    }

    /// A table with all columns and a row for each summary.
    pub(crate) fn table<'a>(summaries: impl IntoIterator<Item = &'a Summary>) -> DataTable {
        let rows: Vec<Vec<String>> = summaries.into_iter().map(Summary::cells).collect();
        let mut columns = CsvColumns::new(Summary::columns());
        rows.iter().for_each(|row| columns.inspect(row));
        DataTable { rows, ..columns.into_table() }
    }

    /// The names of the columns of `summary.csv`.
    pub(crate) fn columns() -> Vec<String> {
        let mut columns = vec!["scenario".to_owned(), "seed".to_owned(), "replications".to_owned()];
        for metric in Metric::ALL {
            columns.push(metric.name().to_owned());
            if metric.formula().is_estimate() {
                columns.push(format!("{}_low", metric.name()));
                columns.push(format!("{}_high", metric.name()));
            }
        }
        columns.push("wrong_opinions_per_pair_day_calculated".to_owned());
        columns.push("digest".to_owned());
        columns
    }

    /// The row of `summary.csv`.
    pub(crate) fn cells(&self) -> Vec<String> {
        let mut cells =
            vec![self.name.clone(), self.seed.to_string(), self.replications.to_string()];
        for metric in Metric::ALL {
            let estimate = self.estimate(*metric);
            cells.push(value_cell(estimate));
            if metric.formula().is_estimate() {
                let interval = estimate.and_then(|estimate| estimate.interval);
                let Interval { low, high } =
                    interval.unwrap_or(Interval { low: f64::NAN, high: f64::NAN });
                cells.push(precise_number(low));
                cells.push(precise_number(high));
            }
        }
        cells.push(self.calculated.map_or(String::new(), precise_number));
        cells.push(self.digest.to_string());
        cells
    }
}

/// Just above the limit, a queue may take longer than a run to fill, so the calculated load counts.
/// It leaves out slow nodes, which show in the runs: most messages wait, and for long. But a
/// pause has that effect, too.
fn is_overloaded(scenario: &Scenario, estimates: &Estimates) -> bool {
    let is_above = |metric, limit: f64| estimates.value(metric).is_some_and(|value| value > limit);
    let interval = scenario.heartbeat_timing().interval.seconds();
    let has_backlog = is_above(Metric::QueuedShare, 0.5)
        && (is_above(Metric::QueueWaitMean, interval) || is_above(Metric::MessagesDropped, 0.0));
    let has_pauses = scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Pause(_)));
    theory::is_overloaded(scenario) || has_backlog && !has_pauses
}

/// The names of the columns of `runs.csv`.
fn run_columns() -> Vec<String> {
    let mut columns = vec!["scenario".to_owned(), "seed".to_owned(), "run".to_owned()];
    columns.extend(Metric::ALL.iter().map(|metric| metric.name().to_owned()));
    columns.push("digest".to_owned());
    columns
}

/// The row of one run in `runs.csv`.
fn run_cells(scenario: &Scenario, record: &RunRecord) -> Vec<String> {
    let mut cells =
        vec![scenario.name.clone(), scenario.seed.to_string(), record.number.to_string()];
    let estimates = Estimates::of(&[RunRecord { long_term: None, ..record.clone() }]);
    cells.extend(Metric::ALL.iter().map(|metric| value_cell(estimates.get(*metric))));
    cells.push(record.digest.to_string());
    cells
}

fn value_cell(estimate: Option<Estimate>) -> String {
    match estimate {
        Some(estimate) if estimate.value == f64::INFINITY => "inf".to_owned(),
        Some(estimate) => precise_number(estimate.value),
        None => String::new(),
    }
}

/// The metrics that are written without `--all-columns`.
const MAIN_METRICS: [Metric; 26] = [
    Metric::Crashes,
    Metric::Undetected,
    Metric::DetectionMean,
    Metric::DetectionP99,
    Metric::FalsePositives,
    Metric::FalsePositivesPerNodeDay,
    Metric::FalsePositivesPerMonth,
    Metric::MessagesPerSecond,
    Metric::BytesPerSecond,
    Metric::MessagesBetweenRegionsPerSecond,
    Metric::BytesBetweenRegionsPerSecond,
    Metric::FollowedNodes,
    Metric::Restarts,
    Metric::Leaves,
    Metric::LeaveMean,
    Metric::JoinMean,
    Metric::FailoverMean,
    Metric::FailedRequests,
    Metric::Availability,
    Metric::CollapsedRuns,
    Metric::UnrecoveredRuns,
    Metric::FailedRequestsPerMonth,
    Metric::FailedRequestsPerMonthCrash,
    Metric::FailedRequestsPerMonthPause,
    Metric::FailedRequestsPerMonthFalsePositive,
    Metric::FailedRequestsPerMonthOverload,
];

/// Columns that are added if a count is not zero, with this count. The main columns alone would
/// mislead then.
const CONDITIONAL_COLUMNS: [(Metric, Metric); 12] = [
    (Metric::DetectedMean, Metric::Undetected),
    (Metric::StuckDown, Metric::StuckDown),
    (Metric::Leaderless, Metric::Leaderless),
    (Metric::TwoLeaders, Metric::TwoLeaders),
    (Metric::SplitBrain, Metric::SplitBrain),
    (Metric::SilentRegions, Metric::SilentRegions),
    (Metric::UnfinishedFailovers, Metric::UnfinishedFailovers),
    (Metric::UnnoticedLeaves, Metric::UnnoticedLeaves),
    (Metric::FailedRequestsPerMonthDeployment, Metric::FailedRequestsPerMonthDeployment),
    (Metric::ConflictingWrites, Metric::ConflictingWrites),
    (Metric::ConflictingWrites, Metric::RejectedWrites),
    (Metric::RejectedWrites, Metric::RejectedWrites),
];

/// Chooses the columns that CSV has of a table of metrics. It must see all rows.
pub(crate) struct CsvColumns(Vec<DataColumn>);

impl CsvColumns {
    /// The main columns are the main metrics, and those that name a row.
    pub(crate) fn new(names: Vec<String>) -> CsvColumns {
        let of_summary = Summary::columns();
        let upper_limit = format!("{}_high", Metric::FalsePositivesPerNodeDay.name());
        let [low, high] =
            ["low", "high"].map(|end| format!("{}_{end}", Metric::FalsePositivesPerMonth.name()));
        let main = [
            &MAIN_METRICS.map(Metric::name)[..],
            &["scenario", "replications", &upper_limit, &low, &high],
        ]
        .concat();
        let column = |name: String| DataColumn {
            is_main: main.contains(&name.as_str()) || !of_summary.contains(&name),
            has_value: false,
            name,
        };
        CsvColumns(names.into_iter().map(column).collect())
    }

    /// Makes this a main column, if it exists.
    pub(crate) fn include(&mut self, name: &str) {
        if let Some(position) = self.position(name) {
            self.0[position].is_main = true;
        }
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|column| column.name == name)
    }

    /// Notes which columns a row needs.
    pub(crate) fn inspect(&mut self, row: &[String]) {
        for (column, cell) in self.0.iter_mut().zip(row) {
            column.has_value |= !cell.is_empty();
        }
        // Without a rate, tables show the false positives per run. In the row of a single run, that
        // is their number.
        let rate = self.position(Metric::FalsePositivesPerNodeDay.name());
        if rate.is_some_and(|rate| row[rate].is_empty()) && self.position("replications").is_some()
        {
            self.include(Metric::FalsePositivesPerRun.name());
        }
        for (column, count) in CONDITIONAL_COLUMNS {
            if self.position(count.name()).is_some_and(|position| row[position] != "0") {
                self.include(column.name());
            }
        }
    }

    /// A table with these columns and no rows.
    pub(crate) fn into_table(self) -> DataTable {
        DataTable { columns: self.0, rows: Vec::new() }
    }
}

/// Writes `runs.csv`.
pub(crate) fn write_runs_csv(
    scenario: &Scenario,
    records: &[RunRecord],
    format: DataFormat,
    to: impl io::Write,
) -> io::Result<()> {
    let rows = || records.iter().map(|record| run_cells(scenario, record));
    let mut columns = CsvColumns::new(run_columns());
    columns.include(Metric::WrongOpinions.name()); // Shows the runs that `hbsim why` can explain.
    rows().for_each(|row| columns.inspect(&row));
    columns.into_table().writer(format, to)?.write_all(rows())
}
