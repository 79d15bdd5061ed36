//! The results of a sweep: a row for each cell, with a column for each swept key.

mod charts;
mod keys;
mod report;
mod size;

pub(crate) use report::SweepReport;

use super::Summary;
use crate::answers::formats::column_name;
use crate::base::units::numbers::exact_seconds;
use crate::model::metrics::RunRecord;
use crate::model::scenario::Scenario;

/// The core columns of the same name have the values of these keys.
const CORE_KEYS: [&str; 4] = ["cluster.nodes", "topology.interval", "detector.timeout", "seed"];

/// The results of a cell.
pub(crate) struct CellRow {
    /// The number of the cell, from 0.
    pub cell: u32,
    /// The values of the swept keys.
    pub labels: Vec<String>,
    /// The estimates of all metrics.
    pub summary: Summary,
    /// The network and the faults in words.
    conditions: String,
    /// The calculated rate of false positives per node and day, if theory knows it.
    pub calculated_false_positives: Option<f64>,
}

impl CellRow {
    /// Summarises the runs of a cell.
    pub(crate) fn of(
        cell: u32,
        labels: Vec<String>,
        scenario: &Scenario,
        records: &[RunRecord],
    ) -> CellRow {
        let summary = Summary::of(scenario, records);
        // With a single observer, the rate of a pair is also the rate of the node.
        let has_single_observer = scenario.topology_model().has_single_observer;
        let calculated_false_positives = summary.calculated.filter(|_| has_single_observer);
        CellRow {
            cell,
            labels,
            summary,
            conditions: super::setup::conditions_text(scenario),
            calculated_false_positives,
        }
    }
}

/// The columns of the swept keys, with which all tables of a sweep begin.
pub(crate) struct CellColumns {
    swept: Vec<SweptColumn>,
}

struct SweptColumn {
    name: String,
    /// The position of its key.
    key: usize,
    /// Whether it has durations as numbers of seconds, instead of values as they were written.
    in_seconds: bool,
}

impl CellColumns {
    /// The columns for a sweep over `keys`. `labels` has their values in each cell.
    pub(crate) fn new(keys: &[String], labels: impl Iterator<Item = Vec<String>>) -> CellColumns {
        let mut has_duration = vec![false; keys.len()];
        for (key, label) in labels.flat_map(|labels| labels.into_iter().enumerate()) {
            has_duration[key] |= seconds(&label).is_some();
        }

        let taken = Summary::empty_table(&[]).names();
        let mut swept = Vec::new();
        for (key, path) in keys.iter().enumerate() {
            let is_unique =
                keys.iter().filter(|other| short_name(other) == short_name(path)).count() == 1;
            let mut name = column_name(if is_unique { short_name(path) } else { path });
            // A real system can mean something else by `timeout`.
            if !CORE_KEYS.contains(&path.as_str())
                && (taken.contains(&name) || taken.contains(&format!("{name}_s")))
            {
                name.insert_str(0, "swept_");
            }
            swept.push(SweptColumn { name: name.clone(), key, in_seconds: false });
            if has_duration[key] {
                swept.push(SweptColumn { name: name + "_s", key, in_seconds: true });
            }
        }
        swept.retain(|column| !taken.contains(&column.name));
        CellColumns { swept }
    }

    /// The names of the columns.
    pub(crate) fn names(&self) -> Vec<String> {
        self.swept.iter().map(|column| column.name.clone()).collect()
    }

    /// The cells of a row.
    pub(crate) fn cells(&self, labels: &[String]) -> Vec<String> {
        let swept = self.swept.iter().map(|column| match column.in_seconds {
            true => seconds(&labels[column.key]).unwrap_or_default(),
            false => labels[column.key].clone(),
        });
        swept.collect()
    }
}

/// A key without its table, where it is clear without it: `timeout` for `detector.timeout`.
fn short_name(path: &str) -> &str {
    match path.split_once('.') {
        Some(("cluster" | "topology" | "detector" | "verdict" | "network", key))
            if key != "kind" =>
        {
            key
        }
        _ => path,
    }
}

/// The number of seconds, if the label is a duration with a unit.
fn seconds(label: &str) -> Option<String> {
    label.parse().ok().filter(|_| label.ends_with(char::is_alphabetic)).map(exact_seconds)
}
