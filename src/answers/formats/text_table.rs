//! Formats a table as text. No column is ever left out: a table that is too wide for the screen
//! continues below, with its key columns repeated.

use anstyle::Style;

use super::screen::{BAD, FAINT, GOOD, NAME, PLAIN, STRONG, Screen};
use super::text::wrap_text;
use super::{ReportTable, TableColumn};

/// Between two columns.
const GAP: &str = "  ";
/// The name of a metric is broken into lines of about this length, unless its cells are wider.
const HEADING_WIDTH: usize = 14;
/// A sentence in a table has at least this much room, even if its line gets too long.
const MIN_SENTENCE_WIDTH: usize = 30;

/// A column with its measures.
struct TextColumn<'a> {
    /// Its position in the table.
    position: usize,
    column: &'a TableColumn,
    heading: Vec<String>,
    width: usize,
    /// Values end here, and their intervals follow.
    value_width: usize,
}

impl ReportTable {
    /// The table with aligned columns.
    pub(crate) fn to_text(&self, screen: Screen) -> String {
        let columns =
            Vec::from_iter((0..self.columns.len()).map(|position| self.measure(position)));
        let (keys, others) = columns.split_at(self.key_columns);
        // Without keys, the rows of a second table could not be told apart.
        let can_continue = !keys.is_empty() || self.rows.len() == 1;
        let room =
            if can_continue { screen.width.saturating_sub(width_of(keys)) } else { usize::MAX };

        let mut tables = Vec::new();
        for part in split(others, room) {
            let columns = Vec::from_iter(keys.iter().chain(part));
            let rows = self.rows.iter().filter(|row| tables.is_empty() || self.is_complete(row));
            let rows: String = rows.map(|row| self.row_text(row, &columns, screen)).collect();
            tables.push(screen.paint(STRONG, &heading_text(&columns)) + &rows);
        }
        tables.join("\n")
    }

    fn is_complete(&self, row: &[String]) -> bool {
        row.len() == self.columns.len()
    }

    /// The cells of a row, and the sentence that takes the place of the others.
    fn cells_and_sentence<'a>(&self, row: &'a [String]) -> (&'a [String], &'a str) {
        match row.split_last() {
            Some((last, cells)) if self.ends_in_sentences || !self.is_complete(row) => {
                (cells, last)
            }
            _ => (row, ""),
        }
    }

    fn measure(&self, position: usize) -> TextColumn<'_> {
        let column = &self.columns[position];
        let (mut value_width, mut interval_width) = (0, 0);
        for cell in self.rows.iter().filter_map(|row| self.cells_and_sentence(row).0.get(position))
        {
            let (value, interval) =
                if column.is_numeric { split_interval(cell) } else { (&**cell, "") };
            value_width = value_width.max(length(value));
            interval_width = interval_width.max(length(interval));
        }

        let cell_width = value_width + interval_width;
        let heading = heading_lines(&column.name, cell_width.max(HEADING_WIDTH));
        let width = heading.iter().map(|line| length(line)).fold(cell_width, usize::max);
        TextColumn { position, column, heading, width, value_width: width - interval_width }
    }

    fn row_text(&self, row: &[String], columns: &[&TextColumn<'_>], screen: Screen) -> String {
        let (cells, sentence) = self.cells_and_sentence(row);
        let (mut line, mut indent) = (String::new(), 0);
        for column in columns.iter().filter(|column| column.position < cells.len()) {
            let cell = &cells[column.position];
            let (value, interval) = split_interval(cell);
            let before =
                if column.column.is_numeric { column.value_width - length(value) } else { 0 };
            line += &" ".repeat(before);
            line += &screen.paint(self.style_of(value, column), value);
            line += &screen.paint(FAINT, interval);
            line += &" ".repeat(column.width - before - length(cell));
            line += GAP;
            indent += column.width + GAP.len();
        }

        let style = if self.is_complete(row) { PLAIN } else { BAD };
        let lines =
            wrap_text(sentence, screen.width.saturating_sub(indent).max(MIN_SENTENCE_WIDTH));
        let lines = Vec::from_iter(lines.iter().map(|line| screen.paint(style, line)));
        line += &lines.join(&format!("\n{:indent$}", ""));
        format!("{}\n", line.trim_end())
    }

    fn style_of(&self, cell: &str, column: &TextColumn<'_>) -> Style {
        let is_beside_keys = self.key_columns > 0 && !column.column.is_numeric;
        match cell {
            _ if column.position < self.key_columns => NAME,
            _ if is_beside_keys || cell.ends_with(": not met") => BAD,
            _ if cell.ends_with(": met") => GOOD,
            _ => PLAIN,
        }
    }
}

fn heading_text(columns: &[&TextColumn<'_>]) -> String {
    let height = columns.iter().map(|column| column.heading.len()).max().unwrap_or(0);
    let mut text = String::new();
    for from_below in (0..height).rev() {
        let mut line = String::new();
        for TextColumn { column, heading, width, value_width, .. } in columns {
            let name = heading.iter().nth_back(from_below).map_or("", String::as_str);
            // A heading stands above the values, and not above their intervals.
            let ends_with_values = column.is_numeric && value_width == width;
            line += &match ends_with_values {
                true => format!("{name:>width$}{GAP}"),
                false => format!("{name:<width$}{GAP}"),
            };
        }
        text.extend([line.trim_end(), "\n"]);
    }
    text
}

/// The lines of a heading. A name such as `busiest_node_bytes_per_s` is broken between its words.
fn heading_lines(heading: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for written in heading.lines() {
        let mut line = String::new();
        for word in written.split_inclusive('_') {
            if !line.is_empty() && length(&line) + length(word) > width {
                lines.push(std::mem::take(&mut line));
            }
            line += word;
        }
        lines.push(line);
    }
    lines
}

/// Divides columns among tables that have this much room. A part stays together if it can.
fn split<'a, 'b>(columns: &'a [TextColumn<'b>], room: usize) -> Vec<&'a [TextColumn<'b>]> {
    let fits = |columns: &[TextColumn<'_>]| width_of(columns).saturating_sub(GAP.len()) <= room;
    let (mut tables, mut rest) = (Vec::new(), columns);
    while !fits(rest) && rest.len() > 1 {
        let most = (1..rest.len()).rfind(|count| fits(&rest[..*count])).unwrap_or(1);
        let count = (1..=most).rfind(|count| rest[*count].column.starts_part).unwrap_or(most);
        tables.push(&rest[..count]);
        rest = &rest[count..];
    }
    tables.push(rest);
    tables
}

/// With the gap after each column.
fn width_of(columns: &[TextColumn<'_>]) -> usize {
    columns.iter().map(|column| column.width + GAP.len()).sum()
}

/// `12.6 s` and ` (12.5–12.7)`.
fn split_interval(cell: &str) -> (&str, &str) {
    let start = cell.rfind(" (").filter(|start| cell[*start..].contains('–'));
    cell.split_at(start.unwrap_or(cell.len()))
}

fn length(text: &str) -> usize {
    text.chars().count()
}
