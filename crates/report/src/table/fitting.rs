//! Keeps a table in one piece on a screen that is too narrow for it.
//!
//! A table with few rows is turned on its side. Any other loses its least important columns, and
//! says so. Only columns that the user has asked for continue in a further table below.

use super::{Importance, ReportTable, split_interval};
use crate::screen::{FAINT, Screen};
use crate::text::{length, wrap_text, wrapped};

/// More rows would not fit beside each other.
const MAX_ROWS_TO_TURN: usize = 6;
/// Names of metrics are hard to read in shorter lines.
const MIN_NAME_WIDTH: usize = 16;

impl ReportTable {
    /// `with_details` asks for all columns.
    pub(crate) fn to_text(&self, screen: Screen, with_details: bool) -> String {
        // Without keys, the rows of a second table could not be told apart.
        let is_indivisible = self.key_columns == 0 && self.rows.len() > 1;
        if self.width() <= screen.width || is_indivisible {
            return self.lines(screen);
        }
        if self.is_on_side {
            return in_parts(&with_wrapped_rows(self, screen), screen);
        }
        if let Some(text) = on_its_side(self, screen) {
            return text;
        }

        let (shown, left_out) = most_important_that_fit(self, screen);
        if left_out.is_empty() {
            return in_parts(self, screen);
        }
        if with_details {
            let text = with_columns(self, &shown).lines(screen);
            return text + "\n" + &in_parts(&with_columns(self, &left_out), screen);
        }

        // A column that can change the conclusion is worth more than its confidence intervals.
        let mut table = with_columns(self, &shown);
        let mut names = Vec::new();
        for position in left_out {
            let column = &self.columns[position];
            if column.importance == Importance::High
                && table.columns.len() == self.key_columns + shown.len()
                && let wider = with_bare_column(self, &shown, position)
                && wider.width() <= screen.width
                && self.rows.iter().any(|row| !split_interval(&row[position]).1.is_empty())
            {
                table = wider;
                names.push(format!("the confidence intervals of {}", column.name));
            } else {
                names.push(column.name.clone());
            }
        }
        let text = table.lines(screen);
        let hint = format!("--all or a wider window also shows: {}.", names.join("; "));
        text + "\n" + &screen.paint(FAINT, &wrapped(&hint))
    }
}

fn on_its_side(table: &ReportTable, screen: Screen) -> Option<String> {
    if table.rows.len() > MAX_ROWS_TO_TURN || !table.columns.iter().any(|one| one.is_numeric) {
        return None;
    }
    let turned = with_wrapped_rows(&table.transposed(), screen);
    if turned.width() > screen.width {
        return None;
    }

    let mut notes = String::new();
    for row in table.rows.iter().filter(|row| !table.note_of(row).is_empty()) {
        let keys = table.columns[..table.key_columns].iter().zip(row);
        let keys =
            Vec::from_iter(keys.map(|(key, value)| format!(" {} \"{}\"", key.name, value.trim())));
        let on = if keys.is_empty() { "" } else { " on" };
        notes += &wrapped(&format!("Note{on}{}: {}.", keys.join(","), table.note_of(row)));
    }
    let gap = if notes.is_empty() { "" } else { "\n" };
    Some(turned.lines(screen) + gap + &notes)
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

/// The positions of the columns to show besides the keys, and those of the others. Of equally
/// important columns, the earlier one wins.
fn most_important_that_fit(table: &ReportTable, screen: Screen) -> (Vec<usize>, Vec<usize>) {
    let importance = |position: &usize| table.columns[*position].importance;
    let mut shown = Vec::from_iter(table.key_columns..table.columns.len());
    let mut left_out = Vec::new();
    while with_columns(table, &shown).width() > screen.width
        && let Some(least) = shown.iter().copied().rev().min_by_key(importance)
        && importance(&least) < Importance::Essential
    {
        shown.retain(|position| *position != least);
        left_out.push(least);
    }
    left_out.sort_unstable();
    (shown, left_out)
}

/// The columns that are `shown`, and one more without its confidence intervals.
fn with_bare_column(table: &ReportTable, shown: &[usize], added: usize) -> ReportTable {
    let mut table = table.clone();
    for row in &mut table.rows {
        row[added] = split_interval(&row[added]).0.to_owned();
    }
    let mut positions = [shown, &[added]].concat();
    positions.sort_unstable();
    with_columns(&table, &positions)
}

/// As many tables as are needed, each with the keys. The first has the notes.
fn in_parts(table: &ReportTable, screen: Screen) -> String {
    /// Detection time, false positives and messages belong together, even in too long a line.
    const FEWEST_TO_DIVIDE: usize = 4;

    let (notes, values): (Vec<usize>, Vec<usize>) = (table.key_columns..table.columns.len())
        .partition(|position| table.columns[*position].has_notes);
    let mut parts = vec![Vec::new()];
    for &position in &values {
        let part = parts.last_mut().expect("there is a part");
        part.push(position);
        let can_divide = part.len() > 1 && values.len() >= FEWEST_TO_DIVIDE;
        if can_divide && with_columns(table, part).width() > screen.width {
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
