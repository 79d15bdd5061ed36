//! `hbsim list`: lists the built-in scenarios, and what theory predicts for real systems.

use clap::{Args, ValueEnum};

use super::printing::{OutputFormat, Status, print};
use crate::commands::{Request, Session, list_all, list_scenarios, list_sweeps};
use crate::error::Error;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
    /// What to list [default: everything, but systems without predictions]
    #[arg(value_enum)]
    what: Option<ListCategory>,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Table, requires = "what")]
    format: OutputFormat,
}

/// The groups of built-in scenarios.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ListCategory {
    /// Example scenarios
    Scenarios,
    /// Sweeps over many settings
    Sweeps,
    /// Real systems with their default settings, and what theory predicts for them
    Systems,
}

pub(super) fn list(arguments: &ListArguments) -> Result<Status, Error> {
    let report = match arguments.what {
        None => list_all()?,
        Some(ListCategory::Scenarios) => list_scenarios()?,
        Some(ListCategory::Sweeps) => list_sweeps()?,
        Some(ListCategory::Systems) => Session::new().answer(&Request::ListSystems)?,
    };
    match arguments.format {
        OutputFormat::Table => print(report),
        OutputFormat::Json => print(report.to_json()),
        OutputFormat::Csv => print(report.to_csv(true)),
    }
}
