//! Formats a table as text. No column is ever left out: a table that is too wide for the screen
//! continues below, with its key columns repeated.

use anstyle::Style;

use super::screen::{BAD, FAINT, GOOD, NAME, PLAIN, STRONG, Screen};
use super::text::wrap_text;
use super::{MET, MISSED, NOT_SHOWN, ReportTable, TableColumn};

/// Between two columns.
const GAP: &str = "  ";
/// The name of a metric or a key is broken into lines of about this length, unless its cells are wider.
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
        let positions =
            (0..self.columns.len()).filter(|position| !self.columns[*position].has_notes);
        let columns = Vec::from_iter(positions.map(|position| self.measure(position)));
        let (keys, others) = columns.split_at(self.key_columns);
        // Without keys, the rows of a second table could not be told apart.
        let can_continue = !keys.is_empty() || self.rows.len() == 1;
        let room =
            if can_continue { screen.width.saturating_sub(width_of(keys)) } else { usize::MAX };

        let mut tables = Vec::new();
        for part in split(others, room) {
            let columns = Vec::from_iter(keys.iter().chain(part));
            let mut text = screen.paint(STRONG, &heading_text(&columns));
            for row in &self.rows {
                if tables.is_empty() {
                    text += &self.row_text(row, &columns, self.note_of(row), screen);
                } else if part.iter().any(|column| !row[column.position].is_empty()) {
                    text += &self.row_text(row, &columns, "", screen);
                }
            }
            tables.push(text);
        }
        tables.join("\n")
    }

    fn has_sentences(&self, position: usize) -> bool {
        self.ends_in_sentences && position + 1 == self.columns.len()
    }

    fn measure(&self, position: usize) -> TextColumn<'_> {
        let column = &self.columns[position];
        let (mut value_width, mut interval_width) = (0, 0);
        for cell in self.rows.iter().map(|row| row[position].as_str()) {
            let (value, interval) =
                if column.is_numeric { split_interval(cell) } else { (cell, "") };
            value_width = value_width.max(length(value));
            interval_width = interval_width.max(length(interval));
        }

        let cell_width = value_width + interval_width;
        let heading = heading_lines(&column.name, cell_width.max(HEADING_WIDTH));
        let width = heading.iter().map(|line| length(line)).fold(cell_width, usize::max);
        TextColumn { position, column, heading, width, value_width: width - interval_width }
    }

    fn row_text(
        &self,
        row: &[String],
        columns: &[&TextColumn<'_>],
        note: &str,
        screen: Screen,
    ) -> String {
        // The note of a row without results takes their place.
        let last_filled = columns.iter().rposition(|column| !row[column.position].is_empty());
        let count = last_filled.map_or(0, |last| last + 1).max(self.key_columns);

        let (mut text, mut indent) = (String::new(), 0);
        for column in &columns[..count] {
            text += &match self.has_sentences(column.position) {
                true => hanging_text(&row[column.position], PLAIN, indent, screen),
                false => self.cell_text(&row[column.position], column, screen) + GAP,
            };
            indent += column.width + GAP.len();
        }

        // A note without room beside its row goes below it, so that it stays with its numbers.
        if indent + length(note).min(MIN_SENTENCE_WIDTH) > screen.width && !note.is_empty() {
            indent = columns[..self.key_columns].iter().map(|key| key.width + GAP.len()).sum();
            text = format!("{}\n{:indent$}", text.trim_end(), "");
        }
        text += &hanging_text(note, BAD, indent, screen);
        format!("{}\n", text.trim_end())
    }

    /// A cell with the spaces that fill its column.
    fn cell_text(&self, cell: &str, column: &TextColumn<'_>, screen: Screen) -> String {
        let (value, interval) = split_interval(cell);
        let style = match value {
            MET => GOOD,
            MISSED | NOT_SHOWN => BAD,
            _ if column.position < self.key_columns => NAME,
            _ if value.ends_with(": not met") => BAD,
            _ if value.ends_with(": met") => GOOD,
            _ => PLAIN,
        };
        let before = if column.column.is_numeric { column.value_width - length(value) } else { 0 };
        let after = column.width - before - length(cell);
        let [value, interval] =
            [(style, value), (FAINT, interval)].map(|(style, text)| screen.paint(style, text));
        format!("{:before$}{value}{interval}{:after$}", "", "")
    }
}

/// A sentence that begins at `indent` in the current line, and goes on below that place.
fn hanging_text(sentence: &str, style: Style, indent: usize, screen: Screen) -> String {
    let lines = wrap_text(sentence, screen.width.saturating_sub(indent).max(MIN_SENTENCE_WIDTH));
    let lines = Vec::from_iter(lines.iter().map(|line| screen.paint(style, line)));
    lines.join(&format!("\n{:indent$}", ""))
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
        for word in written.split_inclusive(['_', '.']) {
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
