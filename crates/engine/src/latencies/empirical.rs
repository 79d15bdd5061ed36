//! Measured values from a file: latencies of a real network, or pauses of a real program.
//!
//! Each value in the file is equally likely. Values longer than the longest one never occur, so the
//! file needs far more values than the rarity of the events of interest. The order of the values,
//! such as bursts, is lost.
//!
//! The format of the file is never guessed. If a line of a list or table is wrong, the file is
//! refused.

mod durations;
mod rows;
#[cfg(test)]
mod tests;

use std::fmt;
use std::ops::Bound;
use std::sync::Arc;

use hbsim_base::config::{
    FileError, FileLoader, FromValue, Keyword, TableReader, Value, ValueKind, ValuePosition,
    ValueType, default, optional, required,
};
use hbsim_base::logs::PauseLog;
use hbsim_base::units::Span;
use serde::{Deserialize, Serialize};

use super::DurationDistribution;
use crate::protocol::Random;

hbsim_base::table! {
    /// Measured values from a file. Each value is equally likely.
    pub struct Empirical(loader: FileLoader) {
        /// The file of measured durations, relative to the folder of the scenario.
        file: String = required("durations.txt"),
        /// The format of the file of measured durations.
        format: Format = default(Format::Lines),
        /// The column that holds the durations: its name in the header, or its number if there is
        /// no header.
        column: Option<Column> = optional().or("required for `csv` and `tsv`"),
        /// The unit of plain numbers in the file. Without it, each value needs its own, such as
        /// `12.3ms`.
        unit: Option<Unit> = optional(),
        /// The values in ascending order; at least one.
        #[serde(skip)]
        durations: Arc<[Span]> => Arc::default(),
    }
    check Empirical::load;
}

impl DurationDistribution for Empirical {
    fn draw(&self, stream: &mut Random) -> Span {
        // The 64 random bits are a fraction of 2⁶⁴, and the index is that fraction of the count.
        // All values are equally likely, up to a relative error of count / 2⁶⁴.
        let index = (u128::from(stream.bits()) * self.durations.len() as u128) >> 64;
        self.durations[index as usize]
    }

    fn cdf(&self, seconds: f64) -> f64 {
        self.durations.partition_point(|duration| duration.seconds() <= seconds) as f64
            / self.durations.len() as f64
    }

    fn quantile(&self, level: f64) -> f64 {
        // Find the lowest rank whose share reaches the level. The share is computed as in `cdf`,
        // so that the two functions agree in spite of rounding.
        let count = self.durations.len();
        let mut rank = ((level * count as f64) as usize).clamp(1, count);
        if (rank as f64 / (count as f64)) < level {
            rank = (rank + 1).min(count);
        }
        self.durations[rank - 1].seconds()
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        let sum: f64 = self.durations.iter().map(|duration| duration.seconds().min(limit)).sum();
        sum / self.durations.len() as f64
    }
}

/// The format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Format {
    /// One value per line.
    Lines,
    /// A column of a table, separated by commas.
    Csv,
    /// A column of a table, separated by tabs.
    Tsv,
    /// A log of a Java virtual machine.
    JvmGc,
}

/// A column of a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
enum Column {
    /// Its name in the first line.
    Named(String),
    /// Its number, starting at 1. Then the first line is not a heading.
    Numbered(u32),
}

/// The highest number of a column.
const MAX_COLUMN: i64 = 1_000_000;
const COLUMN_NUMBER: ValueType =
    ValueType::Integer((Bound::Included(1.0), Bound::Included(MAX_COLUMN as f64)));

/// The unit of numbers without one.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Unit {
    Ns,
    Us,
    Ms,
    S,
}

impl Unit {
    fn seconds(self) -> f64 {
        match self {
            Unit::Ns => 1e-9,
            Unit::Us => 1e-6,
            Unit::Ms => 1e-3,
            Unit::S => 1.0,
        }
    }
}

impl Keyword for Format {}
impl Keyword for Unit {}

impl Empirical {
    /// Loads the values, unless a key is missing or has no meaning in this format.
    fn load(&mut self, table: &TableReader<'_>, loader: &FileLoader) {
        self.check_keys(table);
        if table.has_errors() {
            return;
        }

        let parse =
            |text: &str| self.format.read_values(&self.file, text, self.column.as_ref(), self.unit);
        match loader.durations(&self.file, &self.format_text(), &parse) {
            Ok(mut values) => {
                values.sort_unstable();
                self.durations = values.into();
            }
            Err(FileError { key, reason, help, .. }) => table.report(key, reason, help),
        }
    }

    /// All keys that decide which values are read: `csv, column 3, in ms`.
    fn format_text(&self) -> String {
        let mut text = self.format.name().to_owned();
        match &self.column {
            Some(Column::Named(name)) => text += &format!(", column {name:?}"),
            Some(Column::Numbered(number)) => text += &format!(", column {number}"),
            None => {}
        }
        if let Some(unit) = self.unit {
            text += &format!(", in {unit:?}").to_lowercase();
        }
        text
    }

    fn check_keys(&self, table: &TableReader<'_>) {
        let name = self.format.name();
        let is_table = matches!(self.format, Format::Csv | Format::Tsv);
        if is_table && self.column.is_none() {
            let help = "write column = \"pause_ms\", or column = 3 if there is no heading";
            table.report("format", format!("format \"{name}\" needs `column`"), help);
        }
        if self.column.is_some() && !is_table {
            let help = match self.format {
                Format::Lines => "write format = \"csv\" or format = \"tsv\" beside it",
                _ => "leave it out",
            };
            table.report("column", format!("format \"{name}\" has no columns"), help);
        }
        if self.unit.is_some() && self.format == Format::JvmGc {
            table.report("unit", format!("format \"{name}\" contains units"), "leave unit out");
        }
    }
}

impl Format {
    /// The format as a scenario spells it.
    fn name(self) -> &'static str {
        match self {
            Format::Lines => "lines",
            Format::Csv => "csv",
            Format::Tsv => "tsv",
            Format::JvmGc => "jvm-gc",
        }
    }

    /// Reads the values in `text`, the content of `file`.
    fn read_values(
        self,
        file: &str,
        text: &str,
        column: Option<&Column>,
        unit: Option<Unit>,
    ) -> Result<Vec<Span>, FileError> {
        // Skip a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        let durations = match (self, column) {
            (Format::Csv, Some(column)) => rows::read_column(file, text, b',', column, unit)?,
            (Format::Tsv, Some(column)) => rows::read_column(file, text, b'\t', column, unit)?,
            (Format::JvmGc, _) => {
                let pauses = PauseLog::read(file, text)?.entries;
                pauses.iter().map(|pause| Span::from_seconds(pause.length)).collect()
            }
            // This is `Format::Lines`, because `check_keys` refuses a table without a column.
            _ => rows::read_lines(file, text, unit)?,
        };
        if !durations.is_empty() {
            return Ok(durations);
        }

        let (what, help) = match column {
            None => ("durations", "write one duration per line, such as 12.3ms"),
            Some(_) => ("rows", "write one row per duration"),
        };
        Err(FileError::new(format!("{} holds no {what}", file.escape_debug()), help))
    }
}

impl<C> FromValue<C> for Column {
    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![
            ValueType::Text { noun: "name", pattern: Some(r"\S") },
            COLUMN_NUMBER,
        ])
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Column> {
        match &value.kind {
            ValueKind::Text(name) if !name.trim().is_empty() => {
                let name: String = position.read(value, context)?;
                Some(Column::Named(name.trim().to_owned()))
            }
            ValueKind::Integer(Some(number)) if (1..=MAX_COLUMN).contains(number) => {
                Some(Column::Numbered(*number as u32))
            }
            other => {
                let reason =
                    format!("expected the name or number of a column, found {}", other.describe());
                position.report_with_help(
                    value,
                    reason,
                    "write column = \"pause_ms\", or column = 3",
                )
            }
        }
    }
}

impl fmt::Display for Empirical {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.durations.len();
        let plural = if count == 1 { "" } else { "s" };
        let noun = if self.format == Format::JvmGc { "pause" } else { "duration" };
        write!(f, "empirical, {count} {noun}{plural} from ")?;
        match &self.column {
            Some(Column::Named(name)) => write!(f, "column {} of ", name.escape_debug())?,
            Some(Column::Numbered(number)) => write!(f, "column {number} of ")?,
            None => {}
        }
        write!(f, "{}", self.file.escape_debug())
    }
}
