//! `hbsim measure`: turns logs into a conditions file.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::inputs::{LogFiles, read_conditions};
use super::printing::{Status, print, print_to_stderr};
use crate::base::error::Error;
use crate::base::files::create_new;
use crate::commands::{Request, Session};

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("log").args(["ping", "gc"]).required(true).multiple(true))]
pub(super) struct MeasureArguments {
    #[command(flatten)]
    logs: LogFiles,
    /// The conditions whose rare faults are added: rack, zone, busy, wan, a file, or quiet for none
    /// [default: zone]
    #[arg(long = "in", value_name = "CONDITIONS")]
    base: Option<String>,
    /// The file to write; it must not exist yet [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
}

pub(super) fn measure(arguments: &MeasureArguments) -> Result<Status, Error> {
    let (ping, gc) = arguments.logs.read()?;
    let base = arguments.base.as_deref().map(read_conditions).transpose()?;
    let report = Session::new().answer(&Request::Measure { ping, gc, base })?;
    report.remarks.iter().for_each(|remark| print_to_stderr(&remark.text));
    let Some(file) = &arguments.out else { return print(report) };
    create_new(file, &report.to_text(false))?;
    Ok(Status::Success)
}
