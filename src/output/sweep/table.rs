//! The results of a sweep as text: a table with a row for each cell, or matrices for two numeric keys.

use super::heatmap::maps;
use super::matrix::matrices;
use super::{CellRow, align_columns};
use crate::numbers::{format_number, format_seconds, round_to_two_digits};
use crate::report::WIDTH;
use crate::statistics::{Estimate, Interval};
use crate::sweep::SweepAxis;

/// The text output of a sweep.
pub struct CellTable {
    pub(super) keys: Vec<TableKey>,
    pub(super) rows: Vec<TableRow>,
}

/// A swept key. A swept table counts as one key.
pub(super) struct TableKey {
    pub(super) path: String,
    /// How many columns its value takes in the table of cells.
    columns: usize,
    /// Its values, if they are numeric and not too many for a matrix.
    pub(super) ordered_values: Vec<String>,
}

/// The results of a cell.
pub(super) struct TableRow {
    /// The values of the keys.
    pub(super) labels: Vec<String>,
    pub(super) crashes: Option<f64>,
    pub(super) detected: Option<f64>,
    pub(super) detection_mean: Option<Estimate>,
    pub(super) detection_p99: Option<f64>,
    pub(super) false_positives: Option<Estimate>,
    pub(super) calculated: Option<f64>,
    pub(super) messages: Option<f64>,
}

/// The columns after the swept keys, with two lines of heading each.
const HEADINGS: [[&str; 2]; 5] = [
    ["crashes", "detected"],
    ["detect", "mean"],
    ["detect", "p99"],
    ["FP per", "node-day"],
    ["messages", "per s"],
];

impl CellTable {
    /// A table without rows.
    pub fn new(axes: &[SweepAxis]) -> CellTable {
        let key = |axis: &SweepAxis| TableKey {
            path: axis.path.clone(),
            columns: axis.column_count(),
            ordered_values: match axis.is_ordered() && axis.values.len() < WIDTH {
                true => (0..axis.values.len()).map(|index| axis.label(index)).collect(),
                false => Vec::new(),
            },
        };
        CellTable { keys: axes.iter().map(key).collect(), rows: Vec::new() }
    }

    /// Adds a cell.
    pub fn add(&mut self, row: &CellRow) {
        let mut labels = row.labels.iter().map(String::as_str);
        let mut label = |key: &TableKey| {
            // A swept table has several columns, which become one label: `phi 8 normal`.
            let values = labels.by_ref().take(key.columns).filter(|value| !value.is_empty());
            values.collect::<Vec<_>>().join(" ")
        };
        let estimate = |name: &str| row.summary.estimate(name);
        let value = |name: &str| estimate(name).map(|estimate| estimate.value);
        self.rows.push(TableRow {
            labels: self.keys.iter().map(&mut label).collect(),
            crashes: value("crashes"),
            detected: value("detected"),
            detection_mean: estimate("detection_s_mean"),
            detection_p99: value("detection_s_p99"),
            false_positives: estimate("false_positives_per_node_day"),
            calculated: row.calculated_false_positives,
            messages: value("messages_per_s"),
        });
    }

    /// The table or the matrices, notes, and heat maps.
    pub fn text(&self) -> String {
        let matrices = matrices(self);
        let has_matrices = matrices.is_some();
        let (mut page, mark) = match matrices {
            Some(page) => (page, "*"),
            None => (self.table(), "calc."),
        };
        let messages = self.common_messages();
        let messages = messages.map(|rate| {
            format!("The cluster sends {} messages per second in all cells.", format_number(rate))
        });
        let calculated = self.rows.iter().any(TableRow::is_calculated);
        let theory = calculated
            .then(|| format!("Rates with {mark} are calculated, because no false positive was seen."));
        let notes: Vec<String> = self.detected_crashes().into_iter().chain(messages).chain(theory).collect();
        if !notes.is_empty() {
            page.push('\n');
        }
        for line in notes {
            page.push_str(&line);
            page.push('\n');
        }
        if let Some(maps) = maps(self, has_matrices) {
            page.push('\n');
            page.push_str(&maps);
        }
        page
    }

    /// Says how many crashes were detected, if all cells have the same number of crashes.
    fn detected_crashes(&self) -> Option<String> {
        let counts = |row: &TableRow| Some((row.detected?, row.crashes?));
        let all = self.rows.iter().map(counts).collect::<Option<Vec<(f64, f64)>>>()?;
        let (_, crashes) = *all.first().filter(|(_, crashes)| *crashes > 0.0)?;
        let min = all.iter().map(|(detected, _)| *detected).fold(f64::INFINITY, f64::min);
        if all.len() < 2 || all.iter().any(|(_, other)| *other != crashes) {
            return None;
        }
        let detected = match min == crashes {
            true => format!("all {}", format_number(crashes)),
            false => format!("at least {} of {}", format_number(min), format_number(crashes)),
        };
        Some(format!("The cluster detected {detected} crashes in each cell."))
    }

    /// Whether the table needs the column of detected crashes.
    fn shows_crashes(&self) -> bool {
        self.detected_crashes().is_none_or(|_| self.rows.iter().any(|row| row.detected != row.crashes))
    }

    /// The messages per second, if they are the same in several cells.
    pub(super) fn common_messages(&self) -> Option<f64> {
        let (first, others) = self.rows.split_first()?;
        let same = |row: &TableRow| row.messages.map(format_number) == first.messages.map(format_number);
        first.messages.filter(|_| !others.is_empty() && others.iter().all(same))
    }

    fn table(&self) -> String {
        let mut lines = vec![Vec::new(), Vec::new()];
        for key in &self.keys {
            let (table, name) = key.path.rsplit_once('.').unwrap_or(("", &key.path));
            lines[0].push(table.to_owned());
            lines[1].push(name.to_owned());
        }
        let shows = [self.shows_crashes(), true, true, true, self.common_messages().is_none()];
        for [first, second] in visible_cells(shows, HEADINGS.map(|heading| heading.map(str::to_owned))) {
            lines[0].push(first);
            lines[1].push(second);
        }
        let mut previous: &[String] = &[];
        for row in &self.rows {
            let mut both = [row.labels_unlike_previous(previous), vec![String::new(); row.labels.len()]];
            for [value, margin] in visible_cells(shows, row.cells()) {
                both[0].push(value);
                both[1].push(margin);
            }
            let [values, margins] = both;
            lines.push(values);
            if margins.iter().any(|margin| !margin.is_empty()) {
                lines.push(margins);
            }
            previous = &row.labels;
        }
        align_columns(lines.iter())
    }
}

/// The cells of the columns that are shown.
fn visible_cells<T>(shows: [bool; HEADINGS.len()], cells: [T; HEADINGS.len()]) -> impl Iterator<Item = T> {
    cells.into_iter().zip(shows).filter(|(_, shows)| *shows).map(|(cell, _)| cell)
}

impl TableRow {
    /// The labels, without those that are the same as in the previous row.
    fn labels_unlike_previous(&self, previous: &[String]) -> Vec<String> {
        let same = self.labels.iter().zip(previous).take_while(|(label, previous)| label == previous).count();
        let labels = self.labels.iter().enumerate();
        labels.map(|(position, label)| if position < same { String::new() } else { label.clone() }).collect()
    }

    /// The value and the precision for each column.
    fn cells(&self) -> [[String; 2]; HEADINGS.len()] {
        let plain =
            |value: Option<f64>, format: fn(f64) -> String| value.map_or_else(|| "-".to_owned(), format);
        let empty = String::new;
        let margin = self
            .detection_mean
            .and_then(margin)
            .map_or_else(empty, |half| format!("± {}", format_seconds(round_to_two_digits(half))));
        let mut false_positives =
            self.false_positives.map_or_else(|| ["-".to_owned(), empty()], false_positive_cells);
        if let Some(calculated) = self.calculated.filter(|_| self.is_calculated()) {
            false_positives[1] = format!("{} calc.", format_tiny_rate(calculated));
        }
        [
            [
                format!("{}/{}", plain(self.detected, format_number), plain(self.crashes, format_number)),
                empty(),
            ],
            [plain(self.detection_mean.map(|detection| detection.value), format_seconds), margin],
            [plain(self.detection_p99, format_seconds), empty()],
            false_positives,
            [plain(self.messages, format_number), empty()],
        ]
    }

    /// Whether the calculated rate is shown, because no false positive was seen.
    pub(super) fn is_calculated(&self) -> bool {
        self.false_positives.is_some_and(|false_positives| false_positives.value == 0.0)
            && self.calculated.is_some()
    }
}

/// Formats a rate that may be very small, with two digits.
pub(super) fn format_tiny_rate(rate: f64) -> String {
    if rate == 0.0 || rate >= 0.01 { format_number(round_to_two_digits(rate)) } else { format!("{rate:.1e}") }
}

/// Half the width of the 95 % interval, if it is finite.
pub(super) fn margin(estimate: Estimate) -> Option<f64> {
    let half = |Interval { low, high }: Interval| (high - low) / 2.0;
    estimate.interval.map(half).filter(|half| half.is_finite())
}

/// The rate of false positives and its upper limit; only the limit if none was seen.
fn false_positive_cells(rate: Estimate) -> [String; 2] {
    match rate.interval {
        Some(Interval { high, .. }) if rate.value == 0.0 => {
            [format!("< {}", format_number(high)), String::new()]
        }
        Some(Interval { high, .. }) => [format_number(rate.value), format!("< {}", format_number(high))],
        None => [format_number(rate.value), String::new()],
    }
}
