//! What a result says, as data, and its formats: text, HTML, JSON and CSV. This module knows nothing about the simulation.

mod assets;
pub mod chart;
mod data;
mod html;
mod json;
#[cfg(test)]
mod tests;
mod text;
mod text_chart;

pub use data::{DataTable, DataWriter, column_name, serialize_precisely};
pub use html::to_html;
pub use text::{WIDTH, push_wrapped, to_text, wrap_text};

use chart::Chart;

/// A result. All texts are plain text, never HTML. Empty ones are left out.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The name of the scenario. Only HTML shows it.
    pub title: String,
    /// The question. Only HTML shows it.
    pub question: String,
    /// The answer, in a few short sentences.
    pub answer: String,
    /// What was simulated.
    pub setup: String,
    /// The main figures, and the chart that answers the question.
    pub overview: Vec<Block>,
    /// Everything else. Text shows it only on request.
    pub details: Vec<Section>,
    /// The last lines: the number of runs and the digest.
    pub footer: Vec<String>,
    /// The command that reproduces the result. Only HTML shows it.
    pub command: String,
    /// The numbers for other programs: the content of JSON and CSV.
    pub data: DataTable,
}

/// A part of a report with a heading.
#[derive(Clone, Debug)]
pub struct Section {
    /// The heading.
    pub title: String,
    /// The content. A section without any is left out.
    pub blocks: Vec<Block>,
}

impl Section {
    /// A section with this heading and content.
    pub fn new(title: impl Into<String>, blocks: impl IntoIterator<Item = Block>) -> Section {
        Section { title: title.into(), blocks: blocks.into_iter().collect() }
    }
}

/// A piece of content.
#[derive(Clone, Debug)]
pub enum Block {
    /// Sentences.
    Paragraph(String),
    /// Sentences in small print.
    Note(String),
    /// Lines to copy, which are never wrapped.
    Code(String),
    /// Names with a value each.
    Facts(Vec<(String, String)>),
    /// A table.
    Table(ReportTable),
    /// A chart.
    Chart(Chart),
}

/// A table for people.
#[derive(Clone, Debug, Default)]
pub struct ReportTable {
    /// The columns.
    pub columns: Vec<TableColumn>,
    /// The rows. Each has one text for each column.
    pub rows: Vec<Vec<String>>,
    /// Whether HTML hides the table until the reader opens it.
    pub collapsed: bool,
}

/// A column of a table.
#[derive(Clone, Debug)]
pub struct TableColumn {
    /// The heading. It can have several lines.
    pub name: String,
    /// Whether it contains numbers, which are aligned to the right.
    pub is_numeric: bool,
}

impl ReportTable {
    /// A table with these columns. A leading `#` in a name marks a column of numbers.
    pub fn new(columns: &[impl AsRef<str>], rows: Vec<Vec<String>>) -> ReportTable {
        let column = |name: &str| TableColumn {
            name: name.strip_prefix('#').unwrap_or(name).to_owned(),
            is_numeric: name.starts_with('#'),
        };
        ReportTable {
            columns: columns.iter().map(|name| column(name.as_ref())).collect(),
            rows,
            collapsed: false,
        }
    }

    /// The same table, hidden until the reader opens it.
    pub fn collapsed(self) -> ReportTable {
        ReportTable { collapsed: true, ..self }
    }
}
