//! Reads the CSV tables that hbsim writes.

use std::fs;
use std::path::Path;

/// A table with named columns.
pub(crate) struct CsvTable {
    pub(crate) columns: Vec<String>,
    rows: Vec<Vec<String>>,
}

/// A row of a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Row<'a> {
    columns: &'a [String],
    cells: &'a [String],
}

impl CsvTable {
    pub(crate) fn parse(text: &str) -> CsvTable {
        let mut reader = csv::Reader::from_reader(text.as_bytes());
        let cells = |record: &csv::StringRecord| record.iter().map(str::to_owned).collect();
        let columns = cells(reader.headers().expect("the table has a heading"));
        let rows = reader
            .records()
            .map(|record| cells(&record.expect("each row has a cell for each column")));
        CsvTable { columns, rows: rows.collect() }
    }

    /// Reads the table `name` of a results folder.
    pub(crate) fn read(folder: &Path, name: &str) -> CsvTable {
        let text = fs::read_to_string(folder.join(name));
        CsvTable::parse(&text.unwrap_or_else(|error| panic!("{name}: {error}")))
    }

    pub(crate) fn rows(&self) -> impl DoubleEndedIterator<Item = Row<'_>> + ExactSizeIterator {
        self.rows.iter().map(|cells| Row { columns: &self.columns, cells })
    }

    /// The first row; the only one in the summary of a single scenario.
    pub(crate) fn first(&self) -> Row<'_> {
        self.rows().next().expect("the table has a row")
    }

    /// The cells of a column.
    pub(crate) fn column<'a>(&'a self, name: &str) -> Vec<&'a str> {
        self.rows().map(|row| row.text(name)).collect()
    }

    /// The sum of a column. An empty cell counts as 0.
    pub(crate) fn sum(&self, column: &str) -> f64 {
        self.rows().filter_map(|row| row.number(column)).sum()
    }
}

impl<'a> Row<'a> {
    pub(crate) fn text(&self, column: &str) -> &'a str {
        let index = self.columns.iter().position(|name| name == column);
        &self.cells[index.unwrap_or_else(|| panic!("there is no column {column}"))]
    }

    /// The number in a cell; `None` if the cell is empty.
    pub(crate) fn number(&self, column: &str) -> Option<f64> {
        let text = self.text(column);
        (!text.is_empty())
            .then(|| text.parse().unwrap_or_else(|_| panic!("{column}: `{text}` is not a number")))
    }
}
