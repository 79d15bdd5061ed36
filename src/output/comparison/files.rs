//! Writes the tables of a comparison.

use std::io;

use super::ComparedScenario;
use super::rows::differences_table;
use crate::files::ResultsFolder;
use crate::output::summary::{Summary, write_csv};

/// Writes the metrics and the differences.
pub fn write_comparison(
    folder: &ResultsFolder,
    compared: &[ComparedScenario],
    all_columns: bool,
) -> io::Result<()> {
    let summaries = Summary::table(compared.iter().map(|one| &one.summary));
    write_csv(&summaries, all_columns, folder.file("summary.csv")?)?;
    differences_table(compared).write_csv(folder.file("differences.csv")?)
}
