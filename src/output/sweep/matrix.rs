//! Text matrices for sweeps over two numeric keys: a row for each value of one key, a column for each of the other.

use std::fmt::Write as _;

use super::table::{CellTable, TableRow, format_tiny_rate, margin};
use crate::numbers::{format_number, format_ratio, round_to_two_digits};
use crate::report::WIDTH;
use crate::statistics::{Estimate, Interval};

/// With fewer cells than this, a plain table is easier to read.
const MIN_CELLS: usize = 9;

/// Formats a cell: the value, and its precision below.
type CellFormatter<'a> = dyn Fn(&TableRow) -> [String; 2] + 'a;

/// The cells of a table, arranged by two of the keys.
pub(super) struct Matrix<'a> {
    pub(super) table: &'a CellTable,
    pub(super) keys: [usize; 2],
    pub(super) rows: Vec<&'a str>,
    pub(super) columns: Vec<&'a str>,
    pub(super) cells: Vec<&'a TableRow>,
}

/// The matrices, if exactly two numeric keys with enough values were swept and the page is wide enough.
pub(super) fn matrices(table: &CellTable) -> Option<String> {
    let [slow, fast] = &table.keys[..] else { return None };
    let are_ordered = [slow, fast].iter().all(|key| key.ordered_values.len() > 2);
    if !are_ordered || table.rows.len() < MIN_CELLS {
        return None;
    }
    let grid = Matrix::of(table, table.rows.iter().collect(), [0, 1]);
    let mut page = String::new();
    if table.rows.iter().any(|row| row.detection_mean.is_some()) {
        let (factor, unit) = time_unit(table);
        grid.draw(&mut page, &format!("mean detection time in {unit}"), &|row| detection_cell(row, factor))?;
        page.push('\n');
    }
    grid.draw(&mut page, "false positives per node and day, with upper limits", &false_positive_cell)?;
    if table.common_messages().is_none() {
        page.push('\n');
        grid.draw_messages(&mut page)?;
    }
    Some(page)
}

impl<'a> Matrix<'a> {
    /// Arranges cells by two keys.
    pub(super) fn of(table: &'a CellTable, cells: Vec<&'a TableRow>, keys: [usize; 2]) -> Matrix<'a> {
        // Values without cells are left out.
        let values_with_cells = |key: usize| {
            let labels = table.keys[key].ordered_values.iter().map(String::as_str);
            labels.filter(|label| cells.iter().any(|row| row.labels[key] == *label)).collect()
        };
        let [rows, columns] = keys.map(values_with_cells);
        Matrix { table, keys, rows, columns, cells }
    }

    /// The cell with these values, if there is one.
    pub(super) fn cell(&self, values: [&str; 2]) -> Option<&'a TableRow> {
        let is_here =
            |row: &&TableRow| self.keys.iter().zip(values).all(|(key, value)| row.labels[*key] == value);
        self.cells.iter().copied().find(is_here)
    }

    /// Adds a matrix to the page; `None` if it does not fit.
    fn draw(&self, page: &mut String, title: &str, format: &CellFormatter<'_>) -> Option<()> {
        let mut lines = vec![self.heading(&self.columns)];
        for label in &self.rows {
            let mut both = [vec![(*label).to_owned()], vec![String::new()]];
            for column in &self.columns {
                let cell = self.cell([label, column]).map_or_else(|| ["", ""].map(str::to_owned), format);
                both.iter_mut().zip(cell).for_each(|(line, cell)| line.push(cell));
            }
            let [first, second] = both;
            lines.push(first);
            if second.iter().any(|cell| !cell.is_empty()) {
                lines.push(second);
            }
        }
        self.print(page, title, &lines)
    }

    /// Adds the messages per second. One column is enough if they depend only on the first key.
    fn draw_messages(&self, page: &mut String) -> Option<()> {
        let sent = |row: &TableRow| row.messages.map_or_else(|| "-".to_owned(), format_number);
        let of = |label: &str| {
            let rows = self.table.rows.iter().filter(move |row| row.labels[0] == label);
            rows.map(sent).collect::<Vec<_>>()
        };
        let is_same = |label: &&str| of(label).windows(2).all(|pair| pair[0] == pair[1]);
        if !self.rows.iter().all(is_same) {
            return self.draw(page, "messages per second", &|row| [sent(row), String::new()]);
        }
        let key = last_segment(&self.table.keys[0].path);
        let names = std::iter::once(key.to_owned()).chain(self.rows.iter().map(|label| (*label).to_owned()));
        let rates = std::iter::once("messages per second".to_owned());
        let rates = rates.chain(self.rows.iter().map(|label| of(label).swap_remove(0)));
        let lines: Vec<Vec<String>> = vec![names.collect(), rates.collect()];
        self.print(page, "", &lines)
    }

    fn heading(&self, columns: &[&str]) -> Vec<String> {
        let key = last_segment(&self.table.keys[0].path).to_owned();
        std::iter::once(key).chain(columns.iter().map(|column| (*column).to_owned())).collect()
    }

    fn print(&self, page: &mut String, title: &str, lines: &[Vec<String>]) -> Option<()> {
        let text = super::align_columns(lines.iter());
        if text.lines().any(|line| line.chars().count() > WIDTH) {
            return None;
        }
        if !title.is_empty() {
            let _ = writeln!(page, "{title}, by {}:", last_segment(&self.table.keys[1].path));
        }
        page.push_str(&text);
        Some(())
    }
}

pub(super) fn last_segment(path: &str) -> &str {
    path.rsplit_once('.').map_or(path, |(_, name)| name)
}

/// The unit for all durations: its number per second, and its name.
pub(super) fn time_unit(table: &CellTable) -> (f64, &'static str) {
    let longest = table
        .rows
        .iter()
        .filter_map(|row| row.detection_mean)
        .map(|detection| detection.value)
        .fold(0.0, f64::max);
    if longest < 1.0 { (1e3, "milliseconds") } else { (1.0, "seconds") }
}

/// The mean detection time and its margin of error.
fn detection_cell(row: &TableRow, factor: f64) -> [String; 2] {
    let Some(detection) = row.detection_mean else { return ["-".to_owned(), String::new()] };
    match margin(detection) {
        Some(half) => {
            let half = round_to_two_digits(half * factor);
            [format_ratio(detection.value * factor, half), format!("±{}", format_number(half))]
        }
        None => [format_number(detection.value * factor), String::new()],
    }
}

/// The rate of false positives and its upper limit.
fn false_positive_cell(row: &TableRow) -> [String; 2] {
    let Some(Estimate { value, interval, .. }) = row.false_positives else {
        return ["-".to_owned(), String::new()];
    };
    let limit =
        interval.map_or_else(String::new, |Interval { high, .. }| format!("<{}", format_three_digits(high)));
    match row.calculated.filter(|_| row.is_calculated()) {
        Some(calculated) => [limit, format!("{}*", format_tiny_rate(calculated))],
        None if value == 0.0 => [limit, String::new()],
        None => [format_three_digits(value), limit],
    }
}

/// Rounds to three significant digits, but never to less than whole numbers.
fn format_three_digits(value: f64) -> String {
    let rounded = if value < 100.0 { format!("{value:.2e}").parse().unwrap_or(value) } else { value.round() };
    format_number(rounded)
}
