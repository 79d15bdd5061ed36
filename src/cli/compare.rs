//! `hbsim compare`: simulates several scenarios and compares each with the first.

use std::path::{Path, PathBuf};

use super::arguments::{CompareArguments, ComparisonInput, OutputFormat};
use super::error::{CliError, print_to_stderr};
use super::execution::Execution;
use crate::config::printable;
use crate::metrics::RunRecord;
use crate::output::{ComparedScenario, Summary, comparison_report, write_comparison};
use crate::report::Report;
use crate::runner::{CellResult, Experiment, Plan, ScenarioText};
use crate::scenario::Scenario;

pub(super) fn compare(arguments: &CompareArguments) -> Result<(), CliError> {
    let output = &arguments.options.output;
    let inputs = ComparisonInputs::read(arguments)?;
    print_warnings(&inputs.scenarios, output.quiet);
    let mut execution = start(arguments, &inputs.scenarios, &inputs.paths)?;
    let compared = inputs.simulate(&mut execution)?;
    print_notes(arguments, &compared);
    if let Some(folder) = execution.folder() {
        write_comparison(folder, &compared, output.all_columns)?;
        execution.finish_folder([("digests", digests(&compared))])?;
    }
    let data = Summary::table(compared.iter().map(|one| &one.summary));
    let report = Report { data, ..comparison_report(&compared, execution.experiment.command.clone()) };
    let reported = execution.write_report(&report);
    // The result is printed even if the report could not be written.
    reported.and(output.print(&report))
}

/// The scenarios to compare.
#[derive(Default)]
struct ComparisonInputs {
    scenarios: Vec<Scenario>,
    /// The runs of scenarios that are already simulated, with their numbers.
    finished: Vec<(u32, Vec<RunRecord>)>,
    /// The files and folders that were read.
    paths: Vec<PathBuf>,
}

impl ComparisonInputs {
    fn read(arguments: &CompareArguments) -> Result<ComparisonInputs, CliError> {
        let mut inputs = ComparisonInputs::default();
        for input in arguments.inputs()? {
            match input {
                ComparisonInput::Scenario(source) => {
                    inputs.scenarios.push(source.read()?);
                    inputs.paths.extend(source.input_paths(&[]));
                }
                ComparisonInput::Results(folder) => {
                    let (scenario, records) = read_results(&folder)?;
                    inputs.finished.push((inputs.scenarios.len() as u32, records));
                    inputs.scenarios.push(scenario);
                    inputs.paths.push(folder);
                }
            }
        }
        Ok(inputs)
    }

    /// Simulates all scenarios that have no results yet.
    fn simulate(self, execution: &mut Execution<'_>) -> Result<Vec<ComparedScenario>, CliError> {
        let plan = Plan::of_scenarios(self.scenarios, false);
        for (cell, records) in self.finished {
            for record in records {
                execution.journal().add(plan.run_id(cell, record.number), &record)?;
            }
        }
        execution.simulate(&plan, &mut [])?;
        compared_scenarios(&plan, execution)
    }
}

/// Starts a comparison of these scenarios, which include all changes.
pub(super) fn start<'a>(
    arguments: &'a CompareArguments,
    scenarios: &[Scenario],
    inputs: &[PathBuf],
) -> Result<Execution<'a>, CliError> {
    let text = |scenario: &Scenario| {
        let text = scenario.to_resolved_toml().map_err(|error| CliError::System(error.to_string()))?;
        Ok(ScenarioText { name: scenario.name.clone(), text, files: scenario.files.clone() })
    };
    let texts = scenarios.iter().map(text).collect::<Result<_, CliError>>()?;
    Execution::start(
        Experiment::new(arguments.command(), Vec::new(), texts),
        &arguments.options,
        inputs,
        None,
    )
}

/// Summarises the runs of each scenario.
pub(super) fn compared_scenarios(
    plan: &Plan,
    execution: &mut Execution<'_>,
) -> Result<Vec<ComparedScenario>, CliError> {
    let results = (0..plan.cells()).map(|cell| execution.result(plan, cell));
    let results = results.collect::<Result<Vec<CellResult>, CliError>>()?;
    // After a budget has ended, only runs that all scenarios have are compared.
    let common = results.iter().map(|result| result.records.len()).min().unwrap_or(0);
    let is_partial = results.iter().any(|result| result.needs_more_runs);
    let planned = results.iter().map(|result| result.scenario.replications).min().unwrap_or(0);
    execution.report_budget(common as u64, planned.into(), "runs of each scenario")?;
    let compared = |CellResult { scenario, records, .. }: &CellResult| {
        ComparedScenario::of(scenario, if is_partial { &records[..common] } else { records })
    };
    Ok(results.iter().map(compared).collect())
}

/// The digest of each scenario, for the manifest.
pub(super) fn digests<'a>(compared: impl IntoIterator<Item = &'a ComparedScenario>) -> toml::Value {
    let digests = compared.into_iter().map(|one| toml::Value::from(one.summary.digest.to_string()));
    digests.collect::<Vec<_>>().into()
}

/// The scenario in a folder of results, and the records of its runs.
pub(super) fn read_results(folder: &Path) -> Result<(Scenario, Vec<RunRecord>), CliError> {
    let mut execution = Execution::of_results(folder)?;
    let scenarios = execution.experiment.read_scenarios().map_err(CliError::InvalidInput)?;
    if !execution.experiment.command.starts_with("hbsim run ") {
        let folder = printable(&folder.to_string_lossy());
        return Err(CliError::InvalidInput(format!(
            "error: {folder} contains the results of several scenarios; only results of hbsim run can be compared\n  = to \
             see them, use hbsim report {folder}"
        )));
    }
    let CellResult { scenario, records, .. } = execution.result(&Plan::of_scenarios(scenarios, false), 0)?;
    Ok((scenario, records))
}

pub(super) fn print_warnings<'a>(scenarios: impl IntoIterator<Item = &'a Scenario>, quiet: bool) {
    for scenario in scenarios.into_iter().filter(|_| !quiet) {
        let warnings = scenario.warnings().into_iter();
        warnings.for_each(|warning| print_to_stderr(format_args!("warning: {}: {warning}", scenario.name)));
    }
}

/// Prints notes to standard error that CSV and JSON cannot contain.
fn print_notes(arguments: &CompareArguments, compared: &[ComparedScenario]) {
    let output = &arguments.options.output;
    if output.format == OutputFormat::Table {
        return;
    }
    // That the scenarios have different crashes is important enough to ignore --quiet.
    if !output.quiet || ComparedScenario::first_with_other_crashes(compared).is_some() {
        print_to_stderr(ComparedScenario::crashes_text(compared));
    }
    let too_few = compared.iter().any(|one| one.summary.replications < 10);
    if too_few && !output.quiet {
        print_to_stderr("warning: 95 % intervals are unreliable with fewer than 10 runs");
    }
}
