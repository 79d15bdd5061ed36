//! `hbsim measure`: turns logs into a conditions file.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::arguments::LogFiles;
use super::error::{CliError, print, print_notes};
use crate::files::create_new;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("log").args(["ping", "gc"]).required(true).multiple(true))]
pub(super) struct MeasureArguments {
    #[command(flatten)]
    logs: LogFiles,
    /// The file to write; it must not exist yet [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
}

pub(super) fn measure(arguments: &MeasureArguments) -> Result<(), CliError> {
    let measurements = arguments.logs.read().map_err(CliError::InvalidInput)?;
    print_notes(&measurements.notes());
    match &arguments.out {
        Some(file) => Ok(create_new(file, &measurements.to_conditions())?),
        None => print(measurements.to_conditions()),
    }
}
