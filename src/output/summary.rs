//! The rows of `summary.csv` and `runs.csv`.

use std::borrow::Borrow;
use std::io;

use super::numbers::precise_number;
use crate::engine::digest::Digest;
use crate::metrics::{METRICS, RunRecord, find_estimate, summarise};
use crate::report::DataTable;
use crate::scenario::Scenario;
use crate::statistics::{Estimate, Interval};
use crate::theory::wrong_opinions_per_pair_day;

/// The estimates of all measures of a scenario.
pub struct Summary {
    /// The name of the scenario.
    pub name: String,
    /// The seed of the scenario.
    pub seed: u64,
    /// The number of runs.
    pub replications: u32,
    /// The estimates, in the order of [`METRICS`].
    pub estimates: Vec<Option<Estimate>>,
    /// The calculated number of wrong opinions per pair and day, if there is a formula. It does not depend on the simulation.
    pub calculated: Option<f64>,
    /// The digest of all runs.
    pub digest: Digest,
}

impl Summary {
    /// The estimate of a measure, named as its column. `None` if there is nothing to measure.
    pub fn estimate(&self, name: &str) -> Option<Estimate> {
        find_estimate(&self.estimates, name)
    }

    /// The value of a measure; zero if there is nothing to measure.
    pub fn value(&self, name: &str) -> f64 {
        self.estimate(name).map_or(0.0, |estimate| estimate.value)
    }

    /// Summarises all runs of a scenario.
    pub fn of(scenario: &Scenario, records: &[RunRecord]) -> Summary {
        let mut digest = Digest::default();
        records.iter().for_each(|record| digest.add_digest(record.digest));
        Summary {
            name: scenario.name.clone(),
            seed: scenario.seed,
            replications: records.len() as u32,
            estimates: summarise(records),
            calculated: wrong_opinions_per_pair_day(scenario),
            digest,
        }
    }

    /// The names of the columns of `summary.csv`.
    pub fn columns() -> Vec<String> {
        let mut columns = vec!["scenario".to_owned(), "seed".to_owned(), "replications".to_owned()];
        for metric in METRICS {
            columns.push(metric.name.to_owned());
            if metric.formula.is_estimate() {
                columns.push(format!("{}_low", metric.name));
                columns.push(format!("{}_high", metric.name));
            }
        }
        columns.push("wrong_opinions_per_pair_day_calculated".to_owned());
        columns.push("digest".to_owned());
        columns
    }

    /// The row of `summary.csv`.
    pub fn cells(&self) -> Vec<String> {
        let mut cells = vec![self.name.clone(), self.seed.to_string(), self.replications.to_string()];
        for (metric, estimate) in METRICS.iter().zip(&self.estimates) {
            cells.push(value_cell(*estimate));
            if metric.formula.is_estimate() {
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
pub(super) fn run_columns() -> Vec<String> {
    let mut columns = vec!["scenario".to_owned(), "seed".to_owned(), "replication".to_owned()];
    columns.extend(METRICS.iter().map(|metric| metric.name.to_owned()));
    columns.push("digest".to_owned());
    columns
}

/// The row of one run in `runs.csv`.
pub(super) fn run_cells(scenario: &Scenario, record: &RunRecord) -> Vec<String> {
    let mut cells = vec![scenario.name.clone(), scenario.seed.to_string(), record.replication.to_string()];
    cells.extend(summarise(std::slice::from_ref(record)).into_iter().map(value_cell));
    cells.push(record.digest.to_string());
    cells
}

fn value_cell(estimate: Option<Estimate>) -> String {
    estimate.map_or(String::new(), |estimate| precise_number(estimate.value))
}

/// Writes summaries as CSV.
pub fn write_summaries_csv(summaries: &[impl Borrow<Summary>], to: impl io::Write) -> io::Result<()> {
    write_rows_csv(&Summary::columns(), summaries.iter().map(|summary| summary.borrow().cells()), to)
}

/// Writes rows as CSV.
pub fn write_rows_csv(
    columns: &[String],
    rows: impl IntoIterator<Item = Vec<String>>,
    to: impl io::Write,
) -> io::Result<()> {
    DataTable { columns: columns.to_vec(), rows: rows.into_iter().collect() }.write_csv(to)
}

/// Writes summaries as JSON.
pub fn write_summaries_json(summaries: &[impl Borrow<Summary>], to: impl io::Write) -> io::Result<()> {
    write_rows_json(&Summary::columns(), summaries.iter().map(|summary| summary.borrow().cells()), to)
}

/// Writes rows as JSON.
pub fn write_rows_json(
    columns: &[String],
    rows: impl IntoIterator<Item = Vec<String>>,
    to: impl io::Write,
) -> io::Result<()> {
    DataTable { columns: columns.to_vec(), rows: rows.into_iter().collect() }.write_json(to)
}
