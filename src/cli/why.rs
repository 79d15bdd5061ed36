//! `hbsim why`: explains one wrong opinion, or how one crash was detected.

use std::path::PathBuf;

use clap::Args;
use hbsim_base::error::Error;

use super::inputs::ScenarioArguments;
use super::printing::{ExplanationFormat, Status};
use super::report_file::{ReportFormat, create_report};
use super::session::with_progress;
use crate::commands::{FirstFailure, Request, Session};

#[derive(Args)]
pub(super) struct WhyArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// Which run, counted from 0 as in the column `run` of the tables
    #[arg(long, value_name = "R", default_value_t = 0)]
    run: u32,
    /// The wrong opinion: the number of its row for that run in wrong_opinions.csv, from 1
    /// [default: the first]
    #[arg(long, value_name = "K")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..), conflicts_with = "crash")]
    wrong_opinion: Option<u32>,
    /// The crash: its number in that run, from 1 [default: the first, if there are no wrong
    /// opinions]
    #[arg(long, value_name = "K", value_parser = clap::value_parser!(u32).range(1..))]
    crash: Option<u32>,
    /// The first failure of this kind in that run
    #[arg(long, value_enum, value_name = "KIND", conflicts_with_all = ["wrong_opinion", "crash"])]
    first: Option<FirstFailure>,
    /// Also draw a sequence diagram to a file that ends in .svg, or write a page with it to any other
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    format: ExplanationFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    quiet: bool,
}

pub(super) fn why(arguments: &WhyArguments, session: &Session) -> Result<Status, Error> {
    let WhyArguments { run, wrong_opinion, crash, first, format, quiet, .. } = *arguments;
    let request =
        Request::Why { scenario: arguments.scenario.read()?, run, wrong_opinion, crash, first };
    let (file, report) = with_progress(session.clone(), quiet, |session, _| {
        // The file is opened first, so that a wrong path is found before the wait.
        let file = arguments.report.as_deref().map(create_report).transpose()?;
        Ok::<_, Error>((file, session.answer(&request)?))
    })?;

    let status = format.print(&report, quiet)?;
    match file {
        Some((file, ReportFormat::Chart)) => file.write(&report.to_svg())?,
        Some((file, ReportFormat::Page)) => file.write(&report.to_html())?,
        None => (),
    }
    Ok(status)
}
