//! `hbsim report`: creates an HTML report or a chart from results.

use std::path::PathBuf;

use clap::Args;
use hbsim_base::error::Error;
use hbsim_base::files::{self, check_own_name, file_error};

use super::experiment::{ShownMetrics, note_written};
use super::printing::{Output, Status, print_warnings};
use super::report_file::{ChartChoice, REPORT_HELP, ReportFormat};
use super::session::with_progress;
use crate::cli::storage::StoredResults;
use crate::commands::Session;

const DEFAULT_FILE: &str = "report.html";

#[derive(Args)]
pub(super) struct ReportArguments {
    /// Folders that run, sweep, merge, compare or tune wrote with --out; several folders of run are
    /// compared
    #[arg(value_name = "RESULTS", required = true)]
    results: Vec<PathBuf>,
    /// The file to write, or - for standard output; a name that ends in .svg gets one chart;
    /// an earlier report is replaced
    #[arg(long, value_name = "FILE", default_value = DEFAULT_FILE)]
    report: PathBuf,
    #[command(flatten)]
    shown: ShownMetrics,
    #[command(flatten)]
    chart: ChartChoice,
}

pub(super) fn report(arguments: &ReportArguments, session: &Session) -> Result<Status, Error> {
    let quiet = true;
    with_progress(session.clone(), quiet, |session, _| {
        let shown = arguments.shown.read()?;
        let format = ReportFormat::of(&arguments.report)?;
        arguments.chart.check_files(std::slice::from_ref(&arguments.report))?;
        if arguments.report.as_os_str() == DEFAULT_FILE {
            check_own_name(&arguments.report)
                .map_err(|error| file_error("write", &arguments.report, &error))?;
        }
        let output = Output::open(&arguments.report, format.signature(), REPORT_HELP)?;

        let mut results = Vec::new();
        for folder in &arguments.results {
            let stored = StoredResults::open(folder, session)?;
            if arguments.results.len() > 1 {
                print_warnings(&stored.note_on_first_case()?, /* quiet */ false);
            }
            results.push(stored);
        }
        let report = StoredResults::report_on(results, shown, session)?;
        let status = output.write(&arguments.chart.text_of(&report, format)?)?;
        if arguments.report.as_os_str() != "-" {
            note_written(&[files::shown(&arguments.report)]);
        }
        Ok(status)
    })
}
