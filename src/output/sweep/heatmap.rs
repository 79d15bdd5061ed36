//! Text heat maps for sweeps over two numeric keys: a row and a column for each value, and darker cells for larger
//! measures.

use std::fmt::Write as _;

use super::matrix::{Matrix, last_segment, time_unit};
use super::shades::{Shades, UNKNOWN, ZERO};
use super::table::{CellTable, TableRow};
use crate::report::{WIDTH, push_wrapped};

/// With fewer cells than this, numbers are easy enough to read.
const MIN_CELLS: usize = 25;
/// The maximum number of maps, one for each combination of the other keys.
const MAX_MAPS: usize = 4;
/// The width of a cell, if there is enough space.
const CELL_WIDTH: usize = 3;
/// The space between two maps side by side.
const GAP: usize = 4;

/// A measure to draw.
struct MapMeasure<'a> {
    title: String,
    value: Box<dyn Fn(&TableRow) -> f64 + 'a>,
    /// The legend for the value zero.
    zero_label: &'static str,
}

/// The maps, if two numeric keys were swept and there are enough cells. If the table already shows numbers in the same
/// places, only false positives get a map, because they differ by orders of magnitude.
pub(super) fn maps(table: &CellTable, has_matrices: bool) -> Option<String> {
    let sizes: Vec<usize> =
        (0..table.keys.len()).filter(|key| table.keys[*key].ordered_values.len() > 2).collect();
    let [.., slow, fast] = sizes[..] else { return None };
    let mut others: Vec<Vec<&str>> = Vec::new();
    for row in &table.rows {
        let other = other_labels(row, [slow, fast]);
        if !others.contains(&other) {
            others.push(other);
        }
    }
    let mut page = String::new();
    let measures: Vec<MapMeasure<'_>> = measures_to_map(table, has_matrices);
    if measures.is_empty() {
        return None;
    }
    for other in others.iter().take(MAX_MAPS) {
        let rows: Vec<&TableRow> =
            table.rows.iter().filter(|row| other_labels(row, [slow, fast]) == *other).collect();
        if rows.len() < MIN_CELLS {
            return None;
        }
        let grid = Matrix::of(table, rows, [slow, fast]);
        if !page.is_empty() {
            page.push('\n');
        }
        let keys = (0..table.keys.len()).filter(|key| ![slow, fast].contains(key));
        let fixed: Vec<String> =
            keys.zip(other).map(|(key, label)| format!("{} = {label}", table.keys[key].path)).collect();
        if !fixed.is_empty() {
            push_wrapped(&mut page, "", &fixed.join(", "));
        }
        page.push_str(&side_by_side(&grid, &measures)?);
    }
    if others.len() > MAX_MAPS {
        let _ = writeln!(page, "\n{} more maps are not shown", others.len() - MAX_MAPS);
    }
    Some(page)
}

/// The values of the keys that are neither rows nor columns.
fn other_labels(row: &TableRow, [slow, fast]: [usize; 2]) -> Vec<&str> {
    let labels = row.labels.iter().enumerate().filter(|(key, _)| *key != slow && *key != fast);
    labels.map(|(_, label)| label.as_str()).collect()
}

/// The measures that differ between cells.
fn measures_to_map(table: &CellTable, has_matrices: bool) -> Vec<MapMeasure<'_>> {
    let (factor, unit) = time_unit(table);
    let detection =
        move |row: &TableRow| row.detection_mean.map_or(f64::NAN, |detection| detection.value * factor);
    let false_positives = |row: &TableRow| row.false_positives.map_or(f64::NAN, |rate| rate.value);
    let varies = |value: &dyn Fn(&TableRow) -> f64| {
        table.rows.windows(2).any(|pair| value(&pair[0]) != value(&pair[1]))
    };
    let mut measures = Vec::new();
    if varies(&detection) && !has_matrices {
        measures.push(MapMeasure {
            title: format!("mean detection, {unit}"),
            value: Box::new(detection),
            zero_label: "immediately",
        });
    }
    if varies(&false_positives) {
        measures.push(MapMeasure {
            title: "FP per node-day".to_owned(),
            value: Box::new(false_positives),
            zero_label: "none seen",
        });
    }
    measures
}

/// The maps side by side if they fit, otherwise below each other. `None` if not even one fits.
fn side_by_side(grid: &Matrix<'_>, measures: &[MapMeasure<'_>]) -> Option<String> {
    let half = (WIDTH - GAP) / 2;
    if let [first, second] = measures
        && let (Some(first), Some(second)) = (draw_map(grid, first, half), draw_map(grid, second, half))
    {
        let left = first.iter().map(|line| line.chars().count()).max().unwrap_or(0) + GAP;
        let mut page = String::new();
        for at in 0..first.len().max(second.len()) {
            let line = |lines: &[String]| lines.get(at).cloned().unwrap_or_default();
            let _ = writeln!(page, "{}", format!("{:<left$}{}", line(&first), line(&second)).trim_end());
        }
        return Some(page);
    }
    let maps = measures.iter().map(|one| draw_map(grid, one, WIDTH)).collect::<Option<Vec<_>>>()?;
    Some(maps.iter().map(|lines| lines.join("\n") + "\n").collect::<Vec<_>>().join("\n"))
}

/// The lines of a map, if it fits into `width`.
fn draw_map(grid: &Matrix<'_>, measure: &MapMeasure<'_>, width: usize) -> Option<Vec<String>> {
    let [slow, fast] = grid.keys.map(|key| last_segment(&grid.table.keys[key].path));
    let longest = |labels: &[&str]| labels.iter().map(|label| label.chars().count()).max().unwrap_or(0);
    let margin = longest(&grid.rows).max(slow.chars().count());
    let room = width.checked_sub(margin + 1)? / grid.columns.len();
    // Columns are separated if each has room for its label. Otherwise they touch.
    let is_apart = room > longest(&grid.columns);
    let cell = if is_apart {
        longest(&grid.columns).max(CELL_WIDTH).min(room - 1) + 1
    } else {
        room.min(CELL_WIDTH)
    };
    if cell == 0 {
        return None;
    }
    let shades = Shades::of(grid.cells.iter().map(|row| (measure.value)(row)));
    let mut lines = vec![format!("{}, by {fast}", measure.title)];
    lines.push(format!("{slow:>margin$}{}", heading(&grid.columns, cell)));
    let mut drawn = Vec::new();
    for label in &grid.rows {
        let mut line = format!("{label:>margin$} ");
        for column in &grid.columns {
            let shade = grid.cell([label, column]).map_or(' ', |row| shades.shade((measure.value)(row)));
            drawn.push(shade);
            let gap = usize::from(is_apart);
            line.extend(std::iter::repeat_n(shade, cell - gap).chain(std::iter::repeat_n(' ', gap)));
        }
        lines.push(line.trim_end().to_owned());
    }
    let special = [(ZERO, measure.zero_label), (UNKNOWN, "unknown")];
    let special = special.iter().filter(|(shade, _)| drawn.contains(shade));
    let legend: Vec<String> =
        special.map(|(shade, what)| format!("{shade} {what}")).chain(shades.legend()).collect();
    lines.extend(wrap_parts(&legend, width));
    Some(lines)
}

/// The labels of the columns. A label is left out if it would overlap the previous one or the end of the line.
fn heading(labels: &[&str], cell: usize) -> String {
    let mut line = String::new();
    let mut length = 0;
    for (at, label) in labels.iter().enumerate() {
        let from = at * cell + 1;
        let has_room = from + label.chars().count() <= labels.len() * cell + 1;
        if (from > length || at == 0) && has_room {
            let _ = write!(line, "{:>1$}{label}", "", from - length);
            length = from + label.chars().count();
        }
    }
    line
}

/// Puts the parts of a legend into lines of at most `width` characters, without breaking a part.
fn wrap_parts(parts: &[String], width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for part in parts {
        match lines.last_mut() {
            Some(line) if line.chars().count() + 3 + part.chars().count() <= width => {
                line.push_str("   ");
                line.push_str(part);
            }
            _ => lines.push(part.clone()),
        }
    }
    lines
}
