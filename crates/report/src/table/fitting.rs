//! Fits a table to a screen that is too narrow for it.
//!
//! A few rows with names, such as the cases of a lesson, are turned on their side. Any other table
//! loses its confidence intervals first, and then its columns of words, and says so. It never loses
//! a number. If that is not enough, few rows are turned after all, and many continue in a further
//! table below.

use super::{NOTE_ON_INTERVALS, ReportTable, split_interval};
use crate::screen::{FAINT, Screen};
use crate::text::{length, sentence_lines, wrap_text};

/// More rows would not fit beside each other.
const MAX_ROWS_TO_TURN: usize = 6;
/// Names of metrics are hard to read in shorter lines.
const MIN_NAME_WIDTH: usize = 16;

impl ReportTable {
    /// The table, and the `note` below it. With `with_details`, nothing is left out.
    pub(crate) fn to_text(&self, note: &str, screen: Screen, with_details: bool) -> String {
        let (shown, left_out) = self.fitted_to(screen, with_details);
        let text = if shown.width() <= screen.width || self.is_indivisible() {
            shown.lines(screen)
        } else {
            in_parts(&shown, screen)
        };

        let mut note = note.to_owned();
        if !shown.has_intervals() {
            note = note.replace(NOTE_ON_INTERVALS, "");
        }
        if !left_out.is_empty() {
            note += &format!(" --all or a wider window shows {}.", left_out.join(" and "));
        }
        match note.trim() {
            "" => text,
            note => text + "\n" + &screen.paint(FAINT, &sentence_lines(note)),
        }
    }

    /// Without keys, the rows of a second table could not be told apart.
    fn is_indivisible(&self) -> bool {
        self.key_columns == 0 && self.rows.len() > 1
    }

    /// The form that suits the screen best, and what it leaves out. It can still be too wide.
    fn fitted_to(&self, screen: Screen, with_details: bool) -> (ReportTable, Vec<String>) {
        let mut narrower = self.clone();
        if self.width() <= screen.width || self.is_indivisible() {
            return (narrower, Vec::new());
        }
        if self.is_on_side {
            return (with_wrapped_rows(self, screen), Vec::new());
        }

        let left_out =
            if with_details { Vec::new() } else { leave_out_until_it_fits(&mut narrower, screen) };
        let has_named_rows = matches!(&self.columns[..self.key_columns], [key] if !key.is_numeric);
        if (has_named_rows || narrower.width() > screen.width)
            && let Some(turned) = on_its_side(self, screen)
        {
            return (turned, Vec::new());
        }
        (narrower, left_out)
    }
}

fn on_its_side(table: &ReportTable, screen: Screen) -> Option<ReportTable> {
    if table.rows.len() > MAX_ROWS_TO_TURN || !table.columns.iter().any(|one| one.is_numeric) {
        return None;
    }
    let turned = with_wrapped_rows(&table.transposed(), screen);
    (turned.width() <= screen.width).then_some(turned)
}

/// Removes intervals column by column, and then optional columns. Returns what it has removed.
fn leave_out_until_it_fits(table: &mut ReportTable, screen: Screen) -> Vec<String> {
    let had_intervals = table.has_intervals();
    for position in table.key_columns..table.columns.len() {
        if table.width() > screen.width && table.columns[position].is_numeric {
            for row in &mut table.rows {
                row[position] = split_interval(&row[position]).0.to_owned();
            }
        }
    }

    let mut left_out = Vec::new();
    if had_intervals {
        let which = if table.has_intervals() { "the other" } else { "the" };
        left_out.push(format!("{which} confidence intervals"));
    }
    while table.width() > screen.width
        && let Some(position) = table.columns.iter().position(|column| column.is_optional)
    {
        left_out.push(format!("the {}", table.columns.remove(position).name));
        for row in &mut table.rows {
            row.remove(position);
        }
    }
    left_out
}

/// If a table on its side is too wide, confidence intervals move below their values, and long names
/// go on in the next line.
fn with_wrapped_rows(table: &ReportTable, screen: Screen) -> ReportTable {
    if table.width() <= screen.width {
        return table.clone();
    }

    let wrap = |name_width| {
        let mut rows = Vec::new();
        for row in &table.rows {
            let mut name = wrap_text(&row[0], name_width).into_iter();
            let mut values = vec![name.next().unwrap_or_default()];
            let mut rest_of_name = name.map(|line| format!("  {line}"));
            let mut intervals = vec![rest_of_name.next().unwrap_or_default()];
            for (value, interval) in row[1..].iter().map(|cell| split_interval(cell)) {
                values.push(value.to_owned());
                intervals.push(interval.trim().to_owned());
            }
            rows.extend([values, intervals]);
            rows.extend(
                rest_of_name.map(|line| [vec![line], vec![String::new(); row.len() - 1]].concat()),
            );
        }
        rows.retain(|row| row.iter().any(|cell| !cell.is_empty()));
        ReportTable { rows, ..table.clone() }
    };
    let longest = table.rows.iter().map(|row| length(&row[0])).fold(MIN_NAME_WIDTH, usize::max);
    let fitting =
        (MIN_NAME_WIDTH..=longest).rev().map(wrap).find(|one| one.width() <= screen.width);
    fitting.unwrap_or_else(|| wrap(longest))
}

/// As many tables as are needed, each with the keys. The first has the notes.
fn in_parts(table: &ReportTable, screen: Screen) -> String {
    /// Detection time, false positives and messages belong together, even in too long a line.
    const RESULTS: usize = 3;

    let (notes, values): (Vec<usize>, Vec<usize>) = (table.key_columns..table.columns.len())
        .partition(|position| table.columns[*position].has_notes);
    // Long keys would otherwise leave room for only one column in each part.
    let has_long_keys = with_columns(table, &[]).width() > screen.width / 2;
    let fewest_columns = if has_long_keys || values.len() <= RESULTS { RESULTS } else { 1 };

    let mut parts = vec![Vec::new()];
    for &position in &values {
        let part = parts.last_mut().expect("there is a part");
        part.push(position);
        if part.len() > fewest_columns && with_columns(table, part).width() > screen.width {
            part.pop();
            parts.push(vec![position]);
        }
    }
    parts[0].extend(notes);
    Vec::from_iter(parts.iter().map(|part| with_columns(table, part).lines(screen))).join("\n")
}

/// The keys, and the columns at these positions.
fn with_columns(table: &ReportTable, positions: &[usize]) -> ReportTable {
    let kept = || (0..table.key_columns).chain(positions.iter().copied());
    ReportTable {
        columns: kept().map(|position| table.columns[position].clone()).collect(),
        rows: table
            .rows
            .iter()
            .map(|row| kept().map(|position| row[position].clone()).collect())
            .collect(),
        ..*table
    }
}
