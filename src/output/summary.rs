//! The rows of `summary.csv` and `runs.csv`.

use std::io;

use crate::engine::digest::Digest;
use crate::metrics::Metric;
use crate::metrics::{Estimates, RunRecord};
use crate::report::{DataTable, DataWriter};
use crate::scenario::Scenario;
use crate::statistics::{Estimate, Interval};
use crate::theory::wrong_opinions_per_pair_day;
use crate::units::numbers::precise_number;

/// The estimates of all metrics of a scenario.
pub struct Summary {
    /// The name of the scenario.
    pub name: String,
    /// The seed of the scenario.
    pub seed: u64,
    /// The number of runs.
    pub replications: u32,
    /// The estimates.
    pub estimates: Estimates,
    /// The calculated number of wrong opinions per pair and day, if there is a formula. It does not depend on the simulation.
    pub calculated: Option<f64>,
    /// The digest of all runs.
    pub digest: Digest,
}

impl Summary {
    /// The estimate of a metric. `None` if there is nothing to measure.
    pub fn estimate(&self, metric: Metric) -> Option<Estimate> {
        self.estimates.get(metric)
    }

    /// Summarises all runs of a scenario.
    pub fn of(scenario: &Scenario, records: &[RunRecord]) -> Summary {
        let mut digest = Digest::default();
        records.iter().for_each(|record| digest.add_digest(record.digest));
        Summary {
            name: scenario.name.clone(),
            seed: scenario.seed,
            replications: records.len() as u32,
            estimates: Estimates::of(records),
            calculated: wrong_opinions_per_pair_day(scenario),
            digest,
        }
    }

    /// A table with all columns and a row for each summary.
    pub fn table<'a>(summaries: impl IntoIterator<Item = &'a Summary>) -> DataTable {
        DataTable { columns: Summary::columns(), rows: summaries.into_iter().map(Summary::cells).collect() }
    }

    /// The names of the columns of `summary.csv`.
    pub fn columns() -> Vec<String> {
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
    pub fn cells(&self) -> Vec<String> {
        let mut cells = vec![self.name.clone(), self.seed.to_string(), self.replications.to_string()];
        for metric in Metric::ALL {
            let estimate = self.estimate(*metric);
            cells.push(value_cell(estimate));
            if metric.formula().is_estimate() {
                let interval = estimate.and_then(|estimate| estimate.interval);
                let Interval { low, high } = interval.unwrap_or(Interval { low: f64::NAN, high: f64::NAN });
                cells.push(precise_number(low));
                cells.push(precise_number(high));
            }
        }
        cells.push(self.calculated.map_or(String::new(), precise_number));
        cells.push(self.digest.to_string());
        cells
    }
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
    let mut cells = vec![scenario.name.clone(), scenario.seed.to_string(), record.number.to_string()];
    let estimates = Estimates::of(std::slice::from_ref(record));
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
const MAIN_METRICS: [Metric; 8] = [
    Metric::Crashes,
    Metric::Undetected,
    Metric::DetectionMean,
    Metric::DetectionP99,
    Metric::FalsePositives,
    Metric::FalsePositivesPerNodeDay,
    Metric::MessagesPerSecond,
    Metric::BytesPerSecond,
];

/// Columns that are added if a count is not zero, with this count. The main columns alone would mislead then.
const CONDITIONAL_COLUMNS: [(Metric, Metric); 5] = [
    (Metric::DetectedMean, Metric::Undetected),
    (Metric::StuckDown, Metric::StuckDown),
    (Metric::Leaderless, Metric::Leaderless),
    (Metric::TwoLeaders, Metric::TwoLeaders),
    (Metric::SplitBrain, Metric::SplitBrain),
];

/// Chooses the columns of a CSV table of metrics. It must see all rows first, because it omits empty columns.
pub struct CsvColumns {
    names: Vec<String>,
    is_wanted: Vec<bool>,
    has_value: Vec<bool>,
}

impl CsvColumns {
    /// Chooses all of these columns, or only the main metrics and the columns that name a row.
    pub fn new(names: Vec<String>, all_columns: bool) -> CsvColumns {
        let of_summary = Summary::columns();
        let upper_limit = format!("{}_high", Metric::FalsePositivesPerNodeDay.name());
        let main =
            [&MAIN_METRICS.map(Metric::name)[..], &["scenario", "replications", &upper_limit]].concat();
        let is_wanted =
            |name: &String| all_columns || main.contains(&name.as_str()) || !of_summary.contains(name);
        CsvColumns {
            is_wanted: names.iter().map(is_wanted).collect(),
            has_value: vec![false; names.len()],
            names,
        }
    }

    /// Also chooses this column, if it exists.
    pub fn include(&mut self, name: &str) {
        if let Some(position) = self.position(name) {
            self.is_wanted[position] = true;
        }
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|candidate| candidate == name)
    }

    /// Notes which columns a row needs.
    pub fn inspect(&mut self, row: &[String]) {
        for (has_value, cell) in self.has_value.iter_mut().zip(row) {
            *has_value |= !cell.is_empty();
        }
        for (column, count) in CONDITIONAL_COLUMNS {
            if self.position(count.name()).is_some_and(|position| row[position] != "0") {
                self.include(column.name());
            }
        }
    }

    /// Begins a table with the chosen columns.
    pub fn writer<'a>(&self, to: impl io::Write + 'a) -> io::Result<DataWriter<'a>> {
        let kept =
            self.is_wanted.iter().zip(&self.has_value).map(|(is_wanted, has_value)| *is_wanted && *has_value);
        DataWriter::csv(&self.names, kept.collect(), to)
    }
}

/// Writes a table as CSV. Of a table of summaries, only the main columns are written unless `all_columns` is set.
pub fn write_csv(table: &DataTable, all_columns: bool, to: impl io::Write) -> io::Result<()> {
    if table.columns != Summary::columns() {
        return table.write_csv(to);
    }
    let mut columns = CsvColumns::new(Summary::columns(), all_columns);
    table.rows.iter().for_each(|row| columns.inspect(row));
    columns.writer(to)?.write_all(&table.rows)
}

/// Writes `runs.csv`.
pub fn write_runs_csv(
    scenario: &Scenario,
    records: &[RunRecord],
    all_columns: bool,
    to: impl io::Write,
) -> io::Result<()> {
    let rows = || records.iter().map(|record| run_cells(scenario, record));
    let mut columns = CsvColumns::new(run_columns(), all_columns);
    columns.include(Metric::WrongOpinions.name()); // Shows the runs that `hbsim why` can explain.
    rows().for_each(|row| columns.inspect(&row));
    columns.writer(to)?.write_all(rows())
}
