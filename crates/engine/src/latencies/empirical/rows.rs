//! Values one per line, or in a column of a table. Blank lines and lines that start with `#` are
//! skipped. Any other heading is an error, unless it names the column.

use csv::{ReaderBuilder, StringRecord, Trim};
use hbsim_base::config::{FileError, closest_match};
use hbsim_base::units::Span;

use super::durations::{in_line, parse_duration, quoted};
use super::{Column, Unit};

/// Reads one value per line.
pub(super) fn read_lines(
    file: &str,
    text: &str,
    unit: Option<Unit>,
) -> Result<Vec<Span>, FileError> {
    let mut durations = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let value =
            parse_duration(line, unit, "line").map_err(|error| in_line(error, file, index + 1))?;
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
) -> Result<Vec<Span>, FileError> {
    let reader = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .comment(Some(b'#'))
        .trim(Trim::All)
        .from_reader(text.as_bytes());
    let is_blank = |row: &StringRecord| row.len() == 1 && row[0].is_empty();
    // Reading cannot fail: the text is valid UTF-8 and in memory.
    let mut rows =
        reader.into_records().map_while(Result::ok).filter(|row| !is_blank(row)).peekable();

    let position = match column {
        Column::Numbered(number) => *number as usize - 1,
        Column::Named(name) => {
            let Some(heading) = rows.next() else { return Ok(Vec::new()) };
            find_column(file, &heading, name)
                .map_err(|error| error.at_line(line_of(text, &heading)))?
        }
    };

    let mut durations = Vec::new();
    while let Some(row) = rows.next() {
        if rows.peek().is_none() && has_open_quote(text, &row) {
            let reason = "a quote is never closed".to_owned();
            let error = FileError::new(reason, "close the quote, or delete it");
            return Err(in_line(error, file, line_of(text, &row)));
        }
        match parse_cell(&row, position, unit) {
            Ok(value) => durations.push(value),
            Err(mut error) => {
                let is_first_value = durations.is_empty();
                let may_be_heading = is_first_value && matches!(column, Column::Numbered(_));
                if may_be_heading && position < row.len() {
                    error.help =
                        "if this line is a heading, write the name of the column: column = \"…\""
                            .to_owned();
                }
                return Err(in_line(error, file, line_of(text, &row)));
            }
        }
    }
    Ok(durations)
}

/// Whether a quote in the last row has swallowed all further lines.
fn has_open_quote(text: &str, last_row: &StringRecord) -> bool {
    if !last_row.iter().any(|cell| cell.contains('\n')) {
        return false;
    }
    let lines = text.lines().skip(line_of(text, last_row) - 1);
    lines.flat_map(|line| line.matches('"')).count() % 2 == 1
}

/// The position of the only column with this name.
fn find_column(file: &str, heading: &StringRecord, name: &str) -> Result<usize, FileError> {
    let file = file.escape_debug();
    let positions = Vec::from_iter((0..heading.len()).filter(|&column| heading[column] == *name));
    let (reason, help) = match positions[..] {
        [position] => return Ok(position),
        [] => {
            let listed = Vec::from_iter(heading.iter().take(20).map(quoted));
            let mut help = format!("the columns are {}", listed.join(", "));
            if let Some(closest) = closest_match(name, heading) {
                help = format!("did you mean {}? {help}", quoted(closest));
            }
            (format!("{file} has no column {}", quoted(name)), help)
        }
        _ => {
            let help = "put # before the heading and write the number of the column: column = 3";
            (format!("{file} has more than one column {}", quoted(name)), help.to_owned())
        }
    };
    Err(FileError { key: "column", ..FileError::new(reason, help) })
}

fn parse_cell(row: &StringRecord, position: usize, unit: Option<Unit>) -> Result<Span, FileError> {
    let number = position + 1;
    let Some(cell) = row.get(position) else {
        let cells = if row.len() == 1 { "cell" } else { "cells" };
        let reason = format!("there is no column {number} in a row of {} {cells}", row.len());
        let help = "check the separator (comma for csv, tab for tsv) and the number of cells in \
            each row";
        return Err(FileError::new(reason, help));
    };
    if cell.is_empty() {
        let help = "delete the line, or write a duration into it";
        return Err(FileError::new(format!("column {number} is empty"), help));
    }
    parse_duration(cell, unit, "cell")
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
