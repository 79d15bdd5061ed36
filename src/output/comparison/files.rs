//! Writes the tables of a comparison.

use std::io;

use super::ComparedScenario;
use super::rows::differences_table;
use crate::files::ResultsFolder;
use crate::output::summary::{Summary, write_summaries_csv};

/// Writes the measures and the differences.
pub fn write_comparison(folder: &ResultsFolder, compared: &[ComparedScenario]) -> io::Result<()> {
    let summaries: Vec<&Summary> = compared.iter().map(|one| &one.summary).collect();
    write_summaries_csv(&summaries, folder.file("summary.csv")?)?;
    differences_table(compared).write_csv(folder.file("differences.csv")?)
}
