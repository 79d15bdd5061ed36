//! `hbsim report`: creates an HTML report from results.

use std::path::{Path, PathBuf};

use clap::Args;

use super::arguments::command_line;
use super::compare::{compared_scenarios, read_results};
use super::error::{CliError, print};
use super::execution::{Execution, REPORT_HELP, REPORT_SIGNATURE};
use super::run::RunResults;
use super::{sweep, sweep_results, tune};
use crate::config::{InputFiles, printable};
use crate::files::{OutputFile, ResultsFolder};
use crate::output::{ComparedScenario, comparison_report};
use crate::report::{Report, to_html};
use crate::runner::Plan;

#[derive(Debug, Args)]
pub(super) struct ReportArguments {
    /// Folders that run, sweep, merge, compare or tune wrote with --out; several folders of run are compared
    #[arg(value_name = "RESULTS", required = true)]
    results: Vec<PathBuf>,
    /// The file to write, or - for standard output; an earlier report is replaced
    #[arg(long, short, value_name = "FILE", default_value = "report.html")]
    out: PathBuf,
}

pub(super) fn report(arguments: &ReportArguments) -> Result<(), CliError> {
    let write = output_target(&arguments.out, REPORT_SIGNATURE, REPORT_HELP)?;
    let report = match &arguments.results[..] {
        [folder] => report_of_results(folder)?,
        folders => report_of_several_runs(folders)?,
    };
    write(&to_html(&report))
}

/// Writes a complete text.
type WriteText = Box<dyn FnOnce(&str) -> Result<(), CliError>>;

/// Prepares to write to a file, or to standard output if the path is `-`.
pub(super) fn output_target(path: &Path, signature: &str, help: &str) -> Result<WriteText, CliError> {
    if path == Path::new("-") {
        return Ok(Box::new(|text| print(text)));
    }
    let file = OutputFile::create(path, signature, help)?;
    Ok(Box::new(|text| Ok(file.write(text)?)))
}

/// Creates the report for a folder of results: as the command that made them does, but without simulating.
fn report_of_results(folder: &Path) -> Result<Report, CliError> {
    check_is_results(folder)?;
    let mut execution = Execution::of_results(folder)?;
    let experiment = &mut execution.experiment;
    match experiment.command.split(' ').nth(1) {
        Some("sweep") => {
            let files = InputFiles::from_files(experiment.scenarios[0].files.clone());
            let plan = sweep::plan(experiment, files)?;
            sweep_results::report(&plan, &mut execution)
        }
        Some("tune") => tune::report(&mut execution),
        Some("compare") => report_of_comparison(&mut execution),
        _ => {
            let mut scenarios = experiment.read_scenarios().map_err(CliError::InvalidInput)?;
            RunResults::simulate(&mut execution, scenarios.remove(0))?.report(&execution, true)
        }
    }
}

fn report_of_comparison(execution: &mut Execution<'_>) -> Result<Report, CliError> {
    let plan =
        Plan::of_scenarios(execution.experiment.read_scenarios().map_err(CliError::InvalidInput)?, false);
    let compared = compared_scenarios(&plan, execution)?;
    Ok(comparison_report(&compared, execution.experiment.command.clone()))
}

/// Creates the report for several folders of runs, compared with the first.
fn report_of_several_runs(folders: &[PathBuf]) -> Result<Report, CliError> {
    let compared = |folder: &PathBuf| {
        check_is_results(folder)?;
        let (scenario, records) = read_results(folder)?;
        Ok(ComparedScenario::of(&scenario, &records))
    };
    let compared = folders.iter().map(compared).collect::<Result<Vec<_>, CliError>>()?;
    let names: Vec<_> = folders.iter().map(|folder| folder.to_string_lossy()).collect();
    let words: Vec<&str> = ["hbsim", "report"].into_iter().chain(names.iter().map(AsRef::as_ref)).collect();
    let command = command_line(&words, &[]);
    Ok(comparison_report(&compared, command))
}

/// Returns an error if a folder contains no results.
fn check_is_results(folder: &Path) -> Result<(), CliError> {
    if ResultsFolder::contains_results(folder) {
        return Ok(());
    }
    let name = printable(&folder.to_string_lossy());
    let reason = if folder.exists() { "contains no results" } else { "does not exist" };
    Err(CliError::InvalidInput(format!(
        "error: {name} {reason}\n  = use a folder that hbsim run, sweep, merge, compare or tune wrote with --out"
    )))
}
