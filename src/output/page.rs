//! Pages whose sections all have the same layout.

use crate::report::chart::Chart;
use crate::report::{self, Block, Report, ReportTable};

/// A report page. All texts are plain text, never HTML.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// The title.
    pub title: String,
    /// Describes the topic in a sentence or two.
    pub subtitle: String,
    /// The main result, in a sentence or two.
    pub headline: String,
    /// Names and values of the most important settings.
    pub facts: Vec<(String, String)>,
    /// The sections.
    pub sections: Vec<Section>,
    /// The footer: the command that reproduces the results, and the digest.
    pub footer: Vec<String>,
}

/// A section with text, charts and a table.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The heading.
    pub title: String,
    /// The paragraphs before the charts.
    pub text: Vec<String>,
    /// The charts.
    pub charts: Vec<Chart>,
    /// The data of the charts.
    pub table: Option<ReportTable>,
    /// Notes below the table.
    pub notes: Vec<String>,
}

impl From<Page> for Report {
    fn from(page: Page) -> Report {
        let section = |Section { title, text, charts, table, notes }| {
            let blocks = text.into_iter().map(Block::Paragraph).chain(charts.into_iter().map(Block::Chart));
            report::Section::new(
                title,
                blocks.chain(table.map(Block::Table)).chain(notes.into_iter().map(Block::Note)),
            )
        };
        Report {
            title: page.title,
            question: page.subtitle,
            answer: page.headline,
            overview: vec![Block::Facts(page.facts)],
            details: page.sections.into_iter().map(section).collect(),
            footer: page.footer,
            ..Report::default()
        }
    }
}
