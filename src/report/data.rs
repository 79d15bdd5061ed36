//! Tables for other programs, as CSV and JSON.

use std::io::{self, Write};

use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use crate::numbers::precise_number;

/// A table for other programs.
#[derive(Clone, Debug, Default)]
pub struct DataTable {
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The rows. A cell without a value is empty.
    pub rows: Vec<Vec<String>>,
}

impl DataTable {
    /// Writes the table as CSV.
    pub fn write_csv(&self, to: impl Write) -> io::Result<()> {
        let mut table = csv::Writer::from_writer(to);
        table.write_record(&self.columns)?;
        self.rows.iter().try_for_each(|row| table.write_record(row))?;
        table.flush()
    }

    /// Writes the table as an array of objects with the column names as keys.
    pub fn write_json(&self, mut to: impl Write) -> io::Result<()> {
        let rows: Vec<Row<'_>> =
            self.rows.iter().map(|cells| Row { columns: &self.columns, cells }).collect();
        serde_json::to_writer_pretty(&mut to, &rows)?;
        writeln!(to)?;
        to.flush()
    }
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

/// A cell as a number, a truth value, a text, or null if it is empty.
struct Cell<'a> {
    column: &'a str,
    text: &'a str,
}

/// Columns that hold text even if it looks like a number.
const TEXT_COLUMNS: [&str; 6] = ["scenario", "digest", "reference", "measure", "method", "note"];

impl Serialize for Cell<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Cell { column, text } = *self;
        let can_be_plain =
            text.starts_with(|c: char| c.is_ascii_digit() || c == '-') || ["true", "false"].contains(&text);
        match serde_json::from_str::<&RawValue>(text) {
            _ if text.is_empty() => serializer.serialize_none(),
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
