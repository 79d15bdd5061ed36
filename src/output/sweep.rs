//! The results of a sweep: a row for each cell, with a column for each swept key.

mod report;

pub use report::SweepReport;

use std::fmt::Write as _;

use super::summary::Summary;
use crate::metrics::RunRecord;
use crate::scenario::Scenario;

/// The results of a cell.
pub struct CellRow {
    /// The number of the cell, from 0.
    pub cell: u32,
    /// The values of the swept keys.
    pub labels: Vec<String>,
    /// The estimates of all measures.
    pub summary: Summary,
    /// The network and the faults in words.
    conditions: String,
    /// The calculated rate of false positives per node and day, if theory knows it.
    pub calculated_false_positives: Option<f64>,
}

impl CellRow {
    /// Summarises the runs of a cell.
    pub fn of(cell: u32, labels: Vec<String>, scenario: &Scenario, records: &[RunRecord]) -> CellRow {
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

/// The columns of the table of cells.
pub struct CellColumns {
    swept: Vec<String>,
    /// For each swept key, whether it needs a column. `seed`, for example, is a column of every summary.
    is_extra: Vec<bool>,
}

impl CellColumns {
    /// The columns for a sweep over these keys.
    pub fn new(swept: Vec<String>) -> CellColumns {
        let summary_columns = Summary::columns();
        let is_extra = swept.iter().map(|key| !summary_columns.contains(key)).collect();
        CellColumns { swept, is_extra }
    }

    /// The names of the columns.
    pub fn names(&self) -> Vec<String> {
        let extra =
            self.swept.iter().zip(&self.is_extra).filter(|(_, extra)| **extra).map(|(key, _)| key.clone());
        std::iter::once("cell".to_owned()).chain(extra).chain(Summary::columns()).collect()
    }

    /// The cells of a row.
    pub fn cells(&self, row: &CellRow) -> Vec<String> {
        let extra = row
            .labels
            .iter()
            .zip(&self.is_extra)
            .filter(|(_, extra)| **extra)
            .map(|(label, _)| label.clone());
        std::iter::once(row.cell.to_string()).chain(extra).chain(row.summary.cells()).collect()
    }
}

/// Aligns the cells of a table to the right.
pub fn align_columns<'a>(lines: impl Iterator<Item = &'a Vec<String>> + Clone) -> String {
    format_columns(lines, 0)
}

/// Aligns a table. The first `names` columns are aligned to the left.
fn format_columns<'a>(lines: impl Iterator<Item = &'a Vec<String>> + Clone, names: usize) -> String {
    let mut widths: Vec<usize> = Vec::new();
    for line in lines.clone() {
        widths.resize(widths.len().max(line.len()), 0);
        for (width, cell) in widths.iter_mut().zip(line) {
            *width = (*width).max(cell.chars().count());
        }
    }
    let mut page = String::new();
    for line in lines {
        let mut text = String::new();
        for (position, (cell, width)) in line.iter().zip(&widths).enumerate() {
            let _ = match position < names {
                true => write!(text, "{cell:<width$}  "),
                false => write!(text, "{cell:>width$}  "),
            };
        }
        page.push_str(text.trim_end());
        page.push('\n');
    }
    page
}
