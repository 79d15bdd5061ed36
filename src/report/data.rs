//! Tables for other programs, as CSV and JSON.

use std::io::{self, Write};

use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use crate::units::numbers::precise_number;

/// A table for other programs.
#[derive(Clone, Debug, Default)]
pub struct DataTable {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The rows. A cell without a value is empty.
    pub rows: Vec<Vec<String>>,
}

impl DataTable {
    /// Writes the table as CSV, without empty columns.
    pub fn write_csv(&self, to: impl Write) -> io::Result<()> {
        let is_kept =
            |column: usize| self.rows.is_empty() || self.rows.iter().any(|row| !row[column].is_empty());
        let kept = (0..self.columns.len()).map(is_kept).collect();
        DataWriter::csv(&self.columns, kept, to)?.write_all(&self.rows)
    }

    /// Writes the table as an array of objects with the column names as keys.
    pub fn write_json(&self, to: impl Write) -> io::Result<()> {
        DataWriter::json(self.columns.clone(), to)?.write_all(&self.rows)
    }
}

/// Writes a table row by row, so that it need not fit into memory.
pub struct DataWriter<'a>(DataFormat<'a>);

enum DataFormat<'a> {
    Csv { kept: Vec<bool>, to: Box<csv::Writer<Box<dyn Write + 'a>>> },
    Json { columns: Vec<String>, has_rows: bool, to: Box<dyn Write + 'a> },
}

impl<'a> DataWriter<'a> {
    /// Begins a CSV table. `kept` says for each column whether it is written.
    pub fn csv(columns: &[String], kept: Vec<bool>, to: impl Write + 'a) -> io::Result<DataWriter<'a>> {
        let to: Box<dyn Write> = Box::new(to);
        let mut writer = DataWriter(DataFormat::Csv { kept, to: Box::new(csv::Writer::from_writer(to)) });
        writer.add(&columns.iter().map(|name| column_name(name)).collect::<Vec<_>>())?;
        Ok(writer)
    }

    /// Begins a JSON array of objects.
    pub fn json(columns: Vec<String>, mut to: impl Write + 'a) -> io::Result<DataWriter<'a>> {
        write!(to, "[")?;
        Ok(DataWriter(DataFormat::Json { columns, has_rows: false, to: Box::new(to) }))
    }

    /// Writes a row.
    pub fn add(&mut self, cells: &[String]) -> io::Result<()> {
        match &mut self.0 {
            DataFormat::Csv { kept, to } => {
                let cells = cells.iter().zip(kept.iter()).filter(|(_, is_kept)| **is_kept);
                Ok(to.write_record(cells.map(|(cell, _)| escape_formula(cell)))?)
            }
            DataFormat::Json { columns, has_rows, to } => {
                let row = serde_json::to_string_pretty(&Row { columns, cells })?;
                let separator = if std::mem::replace(has_rows, true) { "," } else { "" };
                write!(to, "{separator}\n  {}", row.replace('\n', "\n  "))
            }
        }
    }

    /// Ends the table.
    pub fn finish(self) -> io::Result<()> {
        match self.0 {
            DataFormat::Csv { mut to, .. } => to.flush(),
            DataFormat::Json { has_rows, mut to, .. } => {
                writeln!(to, "{}]", if has_rows { "\n" } else { "" })?;
                to.flush()
            }
        }
    }

    /// Writes these rows and ends the table.
    pub fn write_all(mut self, rows: impl IntoIterator<Item = impl AsRef<[String]>>) -> io::Result<()> {
        rows.into_iter().try_for_each(|row| self.add(row.as_ref()))?;
        self.finish()
    }
}

/// A name that Python, R and SQL accept without quotes.
pub fn column_name(text: &str) -> String {
    text.replace(|c: char| !c.is_alphanumeric(), "_")
}

/// Puts an apostrophe before a text that a spreadsheet would execute as a formula.
fn escape_formula(cell: &str) -> String {
    let is_formula =
        cell.trim_start().starts_with(['=', '+', '-', '@']) && !cell.parse().is_ok_and(f64::is_finite);
    if is_formula { format!("'{cell}") } else { cell.to_owned() }
}

/// A row as an object.
struct Row<'a> {
    columns: &'a [String],
    cells: &'a [String],
}

impl Serialize for Row<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let cells = self.columns.iter().zip(self.cells);
        serializer.collect_map(cells.map(|(column, cell)| (column, Cell { column, text: cell })))
    }
}

/// A cell as a number, a truth value, a text, or null if it is empty or infinite.
struct Cell<'a> {
    column: &'a str,
    text: &'a str,
}

/// Columns that hold text even if it looks like a number.
const TEXT_COLUMNS: [&str; 6] = ["scenario", "digest", "reference", "metric", "method", "note"];

impl Serialize for Cell<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Cell { column, text } = *self;
        let can_be_plain =
            text.starts_with(|c: char| c.is_ascii_digit() || c == '-') || ["true", "false"].contains(&text);
        match serde_json::from_str::<&RawValue>(text) {
            _ if text.is_empty() => serializer.serialize_none(),
            _ if text == "inf" && !TEXT_COLUMNS.contains(&column) => serializer.serialize_none(),
            Ok(plain) if can_be_plain && !TEXT_COLUMNS.contains(&column) => plain.serialize(serializer),
            _ => serializer.serialize_str(text),
        }
    }
}

/// Writes a number with the digits of [`precise_number`], or null. For `#[serde(serialize_with)]`.
pub fn serialize_precisely<S: Serializer>(value: &Option<f64>, serializer: S) -> Result<S::Ok, S::Error> {
    Cell { column: "", text: &value.map(precise_number).unwrap_or_default() }.serialize(serializer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_cells_that_are_json_numbers_become_numbers() {
        for (column, cell, json) in [
            ("crashes", "12", "12"),
            ("crashes", "0.000000000001", "0.000000000001"),
            ("crashes", "-2.5E-7", "-2.5E-7"),
            ("crashes", "", "null"),
            ("detection_s_mean", "inf", "null"),
            ("chosen", "true", "true"),
            ("scenario", "12", "\"12\""),
            ("note", "", "null"),
        ] {
            let written = serde_json::to_string(&Cell { column, text: cell }).expect("a text");
            assert_eq!(written, json, "{column} {cell}");
        }
        for text in ["-", "nan", "007", "1.", ".5", "+3", "1e", "5s", "0x1", "1_000", "null", "a\"b\\c\nd"] {
            let written = serde_json::to_string(&Cell { column: "swept", text }).expect("a text");
            assert_eq!(written, serde_json::to_string(text).expect("a text"));
        }
    }
}
