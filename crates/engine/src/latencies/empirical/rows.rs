//! Values one per line, or in a column of a table. Blank lines and lines that start with `#` are
//! skipped. Any other heading is an error, unless it names the column.

use csv::{ReaderBuilder, StringRecord, Trim};
use hbsim_base::config::closest_match;
use hbsim_base::units::Span;

use super::durations::{DurationFileError, parse_duration, quoted};
use super::{Column, Unit};

/// Reads one value per line.
pub(super) fn read_lines(
    file: &str,
    text: &str,
    unit: Option<Unit>,
) -> Result<Vec<Span>, DurationFileError> {
    let mut durations = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let value = parse_duration(line, unit, "line")
            .map_err(|(reason, help)| DurationFileError::line(file, index + 1, &reason, help))?;
        durations.push(value);
    }
    Ok(durations)
}

/// Reads a column of a table.
pub(super) fn read_column(
    file: &str,
    text: &str,
    separator: u8,
    column: &Column,
    unit: Option<Unit>,
) -> Result<Vec<Span>, DurationFileError> {
    let mut rows = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .comment(Some(b'#'))
        .trim(Trim::All)
        .from_reader(text.as_bytes());
    let mut durations = Vec::new();

    // The position of a named column is only known after the first row, which is the heading.
    let mut position = match column {
        Column::Numbered(number) => Some(*number as usize - 1),
        Column::Named(_) => None,
    };
    let mut row = StringRecord::new();
    // Reading cannot fail: the text is valid UTF-8 and in memory.
    while rows.read_record(&mut row).unwrap_or(false) {
        let is_blank_line = row.len() == 1 && row[0].is_empty();
        if is_blank_line {
            continue;
        }
        let Some(position) = position else {
            position = Some(column_index(file, &row, column)?);
            continue;
        };

        let cell = cell_of(&row, position).and_then(|cell| parse_duration(cell, unit, "cell"));
        match cell {
            Ok(value) => durations.push(value),
            Err((reason, mut help)) => {
                let may_be_heading = durations.is_empty()
                    && matches!(column, Column::Numbered(_))
                    && row.get(position).is_some();
                if may_be_heading {
                    help =
                        "if this line is a heading, write the name of the column: column = \"…\""
                            .to_owned();
                }
                return Err(DurationFileError::line(file, line_of(text, &row), &reason, help));
            }
        }
    }
    Ok(durations)
}

/// The index of a column in `heading`. It is only called for a column with a name.
fn column_index(
    file: &str,
    heading: &StringRecord,
    column: &Column,
) -> Result<usize, DurationFileError> {
    let Column::Named(name) = column else { return Ok(0) };
    let file_name = file.escape_debug();
    let error =
        |reason: String, help: String| Err(DurationFileError { key: "column", reason, help });
    let mut positions = (0..heading.len()).filter(|&position| heading[position] == *name);
    match (positions.next(), positions.next()) {
        (Some(position), None) => Ok(position),
        (Some(_), Some(_)) => {
            let help = "put # before the heading and write the number of the column: column = 3";
            error(format!("{file_name} has more than one column {}", quoted(name)), help.to_owned())
        }
        (None, _) => {
            let listed: Vec<String> = heading.iter().take(20).map(quoted).collect();
            let closest = closest_match(name, heading.iter());
            let closest = closest
                .map_or(String::new(), |closest| format!("did you mean {}? ", quoted(closest)));
            let help = format!("{closest}the columns are {}", listed.join(", "));
            error(format!("{file_name} has no column {}", quoted(name)), help)
        }
    }
}

/// The cell at `position`; or what is wrong with it, and a suggestion.
fn cell_of(row: &StringRecord, position: usize) -> Result<&str, (String, String)> {
    let number = position + 1;
    match row.get(position) {
        Some("") => Err((
            format!("column {number} is empty"),
            "delete the line, or write a duration into it".to_owned(),
        )),
        Some(cell) => Ok(cell),
        None => {
            let cells = match row.len() {
                1 => "1 cell".to_owned(),
                count => format!("{count} cells"),
            };
            let help = "check the separator (comma for csv, tab for tsv) and the number of cells \
                in each row";
            Err((format!("there is no column {number} in a row of {cells}"), help.to_owned()))
        }
    }
}

/// The line of `text` in which `row` starts, counted from 1. The position given by the CSV reader
/// may be before skipped lines.
fn line_of(text: &str, row: &StringRecord) -> usize {
    let start = row.position().map_or(0, |position| position.byte() as usize).min(text.len());
    let mut row_start = start;
    for line in text.get(start..).unwrap_or_default().split_inclusive('\n') {
        if !line.trim().is_empty() && !line.starts_with('#') {
            break;
        }
        row_start += line.len();
    }
    text.as_bytes()[..row_start].iter().filter(|byte| **byte == b'\n').count() + 1
}
