//! Tables for people, and their layout as text.
//!
//! ```text
//! topology  timeout  detection time
//! gossip    5s        6.25 s (6.1–6.4)
//!           10s      11.3 s  (11–11.6)  *
//! ```
//!
//! The *key columns*, here `topology` and `timeout`, tell the rows apart. A cell has a *value*, and
//! can have a confidence *interval* in parentheses. The *fraction* of a value is all from its
//! decimal point on. The star is a *note*.
//!
//! A table has no line breaks of its own. [`fitting`] adapts it to the width of a screen.

mod fitting;

use anstyle::Style;
use serde::Serialize;

use super::screen::{BAD, FAINT, GOOD, NAME, PLAIN, STRONG, Screen};
use super::text::{length, wrap_text};
use super::{MET, MISSED, NOT_SHOWN};

/// The note below a table with confidence intervals. Text leaves it out if a narrow screen has none.
pub const NOTE_ON_INTERVALS: &str = "Parentheses show 95 % confidence intervals.";

/// Between two columns.
const GAP: &str = "  ";
/// A heading is broken into lines of about this length, unless its cells are wider.
const HEADING_WIDTH: usize = 9;
/// A longer heading widens its column instead.
const MAX_HEADING_LINES: usize = 4;
/// A sentence in a table has at least this much room, even if its line gets too long.
const MIN_SENTENCE_WIDTH: usize = 30;

/// A table for people.
#[derive(Clone, Debug, Serialize, Default)]
pub struct ReportTable {
    /// The columns.
    pub columns: Vec<TableColumn>,
    /// The rows. Each has one text for each column.
    pub rows: Vec<Vec<String>>,
    /// How many of the first columns tell the rows apart.
    pub key_columns: usize,
    /// Whether HTML hides the table until the reader opens it.
    pub collapsed: bool,
    /// Whether the last column has sentences, which are wrapped.
    pub ends_in_sentences: bool,
    /// Whether its first column has the names of metrics, as after [`Self::transposed`].
    #[serde(skip)]
    pub is_on_side: bool,
}

/// A column of a table.
#[derive(Clone, Debug, Serialize, Default)]
pub struct TableColumn {
    /// The heading.
    pub name: String,
    /// Whether it contains numbers, which are aligned to the right.
    pub(crate) is_numeric: bool,
    /// Whether it only explains another column in words, so that a narrow screen may leave it out.
    #[serde(skip)]
    pub is_optional: bool,
    /// Whether text shows a value only once if all rows with the same first key have it.
    pub omits_repeats: bool,
    /// Whether it has notes on some rows. In text, they stand at the end of their rows.
    pub(crate) has_notes: bool,
}

impl TableColumn {
    fn new(name: &str) -> TableColumn {
        TableColumn {
            name: name.trim_prefix('#').to_owned(),
            is_numeric: name.starts_with('#'),
            ..TableColumn::default()
        }
    }
}

impl ReportTable {
    /// A table with these columns. A leading `#` in a name marks a column of numbers.
    pub fn new(columns: &[impl AsRef<str>], rows: Vec<Vec<String>>) -> ReportTable {
        let columns = columns.iter().map(|name| TableColumn::new(name.as_ref())).collect();
        ReportTable { columns, rows, ..ReportTable::default() }
    }

    /// Adds a column with a cell for each row, unless all are empty.
    pub fn add_column(
        &mut self,
        name: &str,
        cells: impl Iterator<Item = String>,
    ) -> Option<&mut TableColumn> {
        let cells = Vec::from_iter(cells.take(self.rows.len()));
        if cells.iter().all(String::is_empty) {
            return None;
        }
        self.columns.push(TableColumn::new(name));
        for (row, cell) in self.rows.iter_mut().zip(cells) {
            row.push(cell);
        }
        self.columns.last_mut()
    }

    /// Adds a column with a note for each row, unless all are empty.
    pub fn add_notes(&mut self, notes: impl Iterator<Item = String>) {
        if let Some(column) = self.add_column("note", notes) {
            column.has_notes = true;
        }
    }

    pub(crate) fn note_of<'a>(&self, row: &'a [String]) -> &'a str {
        self.columns.iter().position(|column| column.has_notes).map_or("", |notes| &row[notes])
    }

    /// The same table, hidden until the reader opens it.
    pub fn collapsed(self) -> ReportTable {
        ReportTable { collapsed: true, ..self }
    }

    /// Swaps rows and columns. The values of the first key become the headings.
    pub fn transposed(&self) -> ReportTable {
        let mut rows = Vec::new();
        for (position, column) in self.columns.iter().enumerate() {
            let mut row = vec![column.name.clone()];
            row.extend(self.rows.iter().map(|old| old[position].trim().to_owned()));
            rows.push(row);
        }

        let mut names = if self.key_columns > 0 {
            rows.remove(0)
        } else {
            vec![String::new(); 1 + self.rows.len()]
        };
        for name in &mut names[1..] {
            name.insert(0, '#');
        }
        ReportTable { key_columns: 1, is_on_side: true, ..ReportTable::new(&names, rows) }
    }

    /// Whether any cell has a confidence interval.
    pub fn has_intervals(&self) -> bool {
        self.rows.iter().flatten().any(|cell| !split_interval(cell).1.is_empty())
    }

    /// Whether the decimal points of a column are aligned. That needs results in a single unit,
    /// because otherwise 314 B would look larger than 1.6 kB.
    pub(crate) fn aligns_points(&self, position: usize) -> bool {
        let values = self.rows.iter().map(|row| split_interval(&row[position]).0);
        let mut units = Vec::from_iter(values.filter_map(unit_of));
        units.dedup();

        let is_result = !self.is_on_side && self.key_columns > 0 && position >= self.key_columns;
        is_result && self.columns[position].is_numeric && units.len() == 1
    }

    fn text_columns(&self) -> Vec<TextColumn> {
        let positions =
            (0..self.columns.len()).filter(|position| !self.columns[*position].has_notes);
        positions.map(|position| TextColumn::new(self, position)).collect()
    }

    /// The length of its lines, without notes.
    fn width(&self) -> usize {
        let with_gaps: usize =
            self.text_columns().iter().map(|column| column.width + GAP.len()).sum();
        with_gaps.saturating_sub(GAP.len())
    }

    /// The table with aligned columns, however wide that is.
    fn lines(&self, screen: Screen) -> String {
        // With several keys, some columns are only written when the first key changes.
        let mut written_once = Vec::new();
        if self.key_columns > 1 {
            for (position, column) in self.columns.iter().enumerate() {
                if column.omits_repeats && depends_only_on_first_key(&self.rows, position) {
                    written_once.push(position);
                }
            }
            // The first key is not repeated either, unless an empty one would look the same.
            if self.rows.iter().all(|row| !row[0].is_empty()) {
                written_once.push(0);
            }
        }

        let columns = self.text_columns();
        let mut text = screen.paint(STRONG, &heading_text(&columns));
        for (number, row) in self.rows.iter().enumerate() {
            let mut cells = row.clone();
            let repeats_first_key = number > 0 && self.rows[number - 1][0] == row[0];
            if repeats_first_key {
                for &position in &written_once {
                    cells[position].clear();
                }
            }
            text += &self.row_text(&cells, &columns, self.note_of(row), screen);
        }
        text
    }

    fn row_text(
        &self,
        row: &[String],
        columns: &[TextColumn],
        note: &str,
        screen: Screen,
    ) -> String {
        // Empty cells at the end are left out, so that the note can take their place. But after a
        // number, it would read as the value of the next column.
        let is_filled = |column: &TextColumn| !row[column.position].is_empty();
        let mut values = columns.iter().skip(self.key_columns);
        let count = if values.any(|one| is_filled(one) && self.columns[one.position].is_numeric) {
            columns.len()
        } else {
            let last_filled = columns.iter().rposition(is_filled);
            last_filled.map_or(0, |last| last + 1).max(self.key_columns).min(columns.len())
        };

        let mut text = String::new();
        let mut indent = 0;
        for column in &columns[..count] {
            let cell = &row[column.position];
            if self.ends_in_sentences && column.position + 1 == self.columns.len() {
                text += &hanging_text(cell, PLAIN, indent, screen);
            } else {
                text += &column.cell_text(cell, screen);
                text += GAP;
            }
            indent += column.width + GAP.len();
        }

        // A note without room beside its row goes below it, so that it stays with its numbers.
        let has_room = indent + length(note).min(MIN_SENTENCE_WIDTH) <= screen.width;
        if !note.is_empty() && !has_room {
            indent = columns[..self.key_columns].iter().map(|key| key.width + GAP.len()).sum();
            text = format!("{}\n{:indent$}", text.trim_end(), "");
            return text + &hanging_text(&format!("↑ {note}"), BAD, indent, screen) + "\n";
        }
        text += &hanging_text(note, BAD, indent, screen);
        format!("{}\n", text.trim_end())
    }
}

/// The layout of a column in text. For a column of numbers with a long heading:
///
/// ```text
/// mean detection time
///    6.25 s (6.1–6.4)
///   11.3 s  (11–11.6)
///     ├───┤            fraction_width
/// ├───────┤            value_end
/// ├─────────────────┤  width
/// ```
struct TextColumn {
    /// Its position in the table.
    position: usize,
    is_key: bool,
    is_numeric: bool,
    /// The lines of its heading.
    heading: Vec<String>,
    width: usize,
    /// Numbers end here, and their intervals follow.
    value_end: usize,
    /// The room for the decimal point of a value and what follows it, or 0 without alignment.
    fraction_width: usize,
}

impl TextColumn {
    /// Finds the widths that the heading and all cells of a column need.
    fn new(table: &ReportTable, position: usize) -> TextColumn {
        let TableColumn { ref name, is_numeric, .. } = table.columns[position];
        let cells = table.rows.iter().map(|row| row[position].as_str());

        let mut fraction_width = 0;
        if table.aligns_points(position) {
            for (value, _) in cells.clone().map(split_interval) {
                let (_, fraction) = split_at_point(value);
                fraction_width = fraction_width.max(length(fraction));
            }
        }

        let mut value_width = 0;
        let mut interval_width = 0;
        for cell in cells {
            let (value, interval) = if is_numeric { split_interval(cell) } else { (cell, "") };
            value_width = value_width.max(length(&padded(value, fraction_width)));
            interval_width = interval_width.max(length(interval));
        }

        let cell_width = value_width + interval_width;
        let heading = heading_lines(name, cell_width.max(HEADING_WIDTH));
        let width = heading.iter().map(|line| length(line)).fold(cell_width, usize::max);
        let value_end = width - interval_width;
        let is_key = position < table.key_columns;
        TextColumn { position, is_key, is_numeric, heading, width, value_end, fraction_width }
    }

    /// A cell with the spaces that fill the column. Its colour shows whether a goal is met.
    fn cell_text(&self, cell: &str, screen: Screen) -> String {
        let (value, interval) = split_interval(cell);
        let style = match value {
            MET => GOOD,
            MISSED | NOT_SHOWN => BAD,
            _ if self.is_key => NAME,
            _ => PLAIN,
        };

        let value = &padded(value, self.fraction_width);
        let spaces_before = if self.is_numeric { self.value_end - length(value) } else { 0 };
        let spaces_after = self.width - spaces_before - length(value) - length(interval);
        let value = screen.paint(style, value);
        let interval = screen.paint(FAINT, interval);
        format!("{:spaces_before$}{value}{interval}{:spaces_after$}", "", "")
    }
}

/// Whether neighbouring rows with the same first key always agree in this column.
fn depends_only_on_first_key(rows: &[Vec<String>], position: usize) -> bool {
    let mut neighbours = rows.iter().zip(rows.iter().skip(1));
    neighbours.all(|(row, next)| row[0] != next[0] || row[position] == next[position])
}

/// A sentence that begins at `indent` in the current line, and goes on below that place.
fn hanging_text(sentence: &str, style: Style, indent: usize, screen: Screen) -> String {
    let lines = wrap_text(sentence, screen.width.saturating_sub(indent).max(MIN_SENTENCE_WIDTH));
    let lines = Vec::from_iter(lines.iter().map(|line| screen.paint(style, line)));
    lines.join(&format!("\n{:indent$}", ""))
}

/// The headings of all columns. Those with fewer lines than others begin further down.
fn heading_text(columns: &[TextColumn]) -> String {
    let height = columns.iter().map(|column| column.heading.len()).max().unwrap_or(0);
    let mut text = String::new();
    for from_below in (0..height).rev() {
        let mut line = String::new();
        for TextColumn { is_numeric, heading, width, value_end, .. } in columns {
            let name = heading.iter().nth_back(from_below).map_or("", String::as_str);
            // Headings of numbers are aligned to the right. If intervals follow the numbers, the
            // heading would then stand above the intervals, so it ends with the numbers if it can.
            let has_intervals = value_end != width;
            if *is_numeric && !has_intervals {
                line += &format!("{name:>width$}{GAP}");
            } else if *is_numeric && heading.iter().all(|line| length(line) <= *value_end) {
                line += &format!("{:<width$}{GAP}", format!("{name:>value_end$}"));
            } else {
                line += &format!("{name:<width$}{GAP}");
            }
        }
        text.extend([line.trim_end(), "\n"]);
    }
    text
}

/// The lines of a heading. Names such as `probe_timeout` and `periodSeconds` have words, too.
fn heading_lines(heading: &str, width: usize) -> Vec<String> {
    let letters = Vec::from_iter(heading.chars());
    let is_one_word = |before: &char, after: &char| match before {
        ' ' | '_' => false,
        '.' | '-' => !after.is_alphabetic(),
        _ => !(before.is_lowercase() && after.is_uppercase()),
    };
    let mut words: Vec<String> = Vec::new();
    for word in letters.chunk_by(is_one_word) {
        match words.last_mut() {
            Some(last) if ["per ", "▸ "].contains(&last.as_str()) => last.extend(word),
            // The end of `heartbeats_by` is too short for a line of its own.
            Some(last) if last.ends_with('_') && word.len() <= 2 => last.extend(word),
            _ => words.push(String::from_iter(word)),
        }
    }

    let width = words.iter().map(|word| length(word.trim_end())).fold(width, usize::max);
    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if length(line) + length(word.trim_end()) <= width => *line += &word,
            _ => lines.push(word),
        }
    }
    if lines.len() > MAX_HEADING_LINES {
        return heading_lines(heading, width + width / HEADING_WIDTH);
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}

/// Splits a cell into its value and its interval: `12.6 s` and ` (12.5–12.7)`.
fn split_interval(cell: &str) -> (&str, &str) {
    let start = cell.rfind(" (").filter(|start| cell[*start..].contains('–'));
    cell.split_at(start.unwrap_or(cell.len()))
}

/// What follows the number in a value: ` kB` in `1.6 kB`. A word such as `never` has no unit.
fn unit_of(value: &str) -> Option<&str> {
    if !value.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    Some(value.trim_start_matches(|c: char| c.is_ascii_digit() || ".,".contains(c)))
}

/// Splits a value before its decimal point: `1,200` and `.5 s`. A word such as `never` counts as a
/// whole number.
pub(crate) fn split_at_point(value: &str) -> (&str, &str) {
    value.split_at(value.find(['.', ' ']).unwrap_or(value.len()))
}

/// A value with the spaces after it that bring its decimal point to its place.
fn padded(value: &str, fraction_width: usize) -> String {
    let (whole, fraction) = split_at_point(value);
    format!("{whole}{fraction:fraction_width$}")
}
