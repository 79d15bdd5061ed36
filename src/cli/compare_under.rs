//! `hbsim compare --under`: compares scenarios under the same conditions, case by case.

use std::path::PathBuf;

use super::arguments::{CompareArguments, ComparisonInput, OutputFormat, ScenarioSource};
use super::compare::{compared_scenarios, digests, print_warnings, start};
use super::error::{CliError, print, print_to_stderr, stdout};
use crate::config::{Document, printable};
use crate::output::Page;
use crate::output::{
    CaseComparison, ComparedScenario, ComparisonPageTexts, ScenarioCases, cases_page, write_cases,
    write_rows_csv, write_rows_json,
};
use crate::runner::{Experiment, Plan};
use crate::scenario::{ComparisonConditions, Scenario};

pub(super) fn compare_under_conditions(
    arguments: &CompareArguments,
    conditions: &ComparisonConditions,
) -> Result<(), CliError> {
    if arguments.differences {
        let reason = "error: --differences cannot be used with conditions (--under)";
        return Err(CliError::InvalidInput(reason.to_owned()));
    }
    let (scenarios, inputs) = prepare(arguments, conditions)?;
    let mut execution = start(arguments, Some(conditions), &scenarios, &inputs)?;
    let plan = Plan::of_scenarios(scenarios, false);
    execution.simulate(&plan, &mut [])?;
    let scenario_cases = group_by_scenario(conditions, &plan, compared_scenarios(&plan, &mut execution)?)?;
    let cases = CaseComparison { names: conditions.cases().collect(), scenarios: &scenario_cases };
    if let Some(folder) = execution.folder() {
        write_cases(folder, &cases, conditions.text())?;
        execution
            .finish_folder([("digests", digests(cases.all())), ("conditions", conditions.name().into())])?;
    }
    let reported = execution.write_report(|execution| Ok(page(&cases, conditions, &execution.experiment)));
    // The result is printed even if the report could not be written.
    reported.and(print_cases(&cases, arguments.options.output.format))
}

/// Groups the cases of each scenario.
pub(super) fn group_by_scenario(
    conditions: &ComparisonConditions,
    plan: &Plan,
    compared: Vec<ComparedScenario>,
) -> Result<Vec<ScenarioCases>, CliError> {
    let count = conditions.cases().len();
    let mut compared = compared.into_iter();
    let mut scenarios = Vec::new();
    for first in (0..plan.cells()).step_by(count) {
        let scenario = plan.scenario(first).map_err(CliError::InvalidInput)?;
        let elects_leader = conditions.depend_on_elections() && scenario.topology_properties().elects_leader;
        scenarios.push(ScenarioCases { cases: compared.by_ref().take(count).collect(), elects_leader });
    }
    Ok(scenarios)
}

/// The HTML report.
pub(super) fn page(
    cases: &CaseComparison<'_>,
    conditions: &ComparisonConditions,
    experiment: &Experiment,
) -> Page {
    let (command, name) = (experiment.command.clone(), conditions.name().to_owned());
    cases_page(cases, ComparisonPageTexts { command, conditions: Some([name, conditions.about.clone()]) })
}

fn print_cases(cases: &CaseComparison<'_>, format: OutputFormat) -> Result<(), CliError> {
    let (columns, rows) = cases.rows();
    match format {
        OutputFormat::Table => print(cases.table()),
        OutputFormat::Json => Ok(write_rows_json(&columns, rows, stdout())?),
        OutputFormat::Csv => Ok(write_rows_csv(&columns, rows, stdout())?),
    }
}

/// Reads all scenarios in all cases, with the files and folders that were read. A scenario that is invalid under these
/// conditions is skipped with a note. If all are skipped, that is an error.
fn prepare(
    arguments: &CompareArguments,
    conditions: &ComparisonConditions,
) -> Result<(Vec<Scenario>, Vec<PathBuf>), CliError> {
    let (mut scenarios, mut skipped) = (Vec::new(), Vec::new());
    let mut inputs = vec![PathBuf::from(conditions.name())];
    for input in arguments.inputs()? {
        let source = match input {
            ComparisonInput::Scenario(source) => source,
            ComparisonInput::Results(folder) => {
                let folder = printable(&folder.to_string_lossy());
                return Err(CliError::InvalidInput(format!(
                    "error: conditions cannot change the results in {folder}\n  = to simulate the scenario again, use \
                     {folder}/scenario.toml"
                )));
            }
        };
        let text = source.text()?;
        let unchanged = Scenario::read(&source.parse_without_overrides(&text)?, source.files())
            .map_err(CliError::InvalidInput)?;
        match read_cases(&source, &text, conditions) {
            Ok(cases) => scenarios.push(cases),
            Err(message) => skipped.push((unchanged.name, message)),
        }
        inputs.extend(source.input_paths(&[]));
    }
    match skipped.first() {
        Some((_, message)) if scenarios.is_empty() => return Err(CliError::InvalidInput(message.clone())),
        // A missing scenario is important enough to ignore --quiet.
        _ => skipped.iter().for_each(|(name, message)| {
            print_to_stderr(format_args!("note: {name} is skipped: {}", first_error(message)));
        }),
    }
    print_warnings(scenarios.iter().filter_map(|cases| cases.first()), arguments.options.output.quiet);
    Ok((scenarios.concat(), inputs))
}

/// The first line of an error message.
fn first_error(message: &str) -> &str {
    let line = message.lines().next().unwrap_or_default();
    line.strip_prefix("error: ").unwrap_or(line)
}

/// Reads the scenario for each case. Settings are applied in this order: those for all scenarios, those of the command
/// line, those of the case.
fn read_cases(
    source: &ScenarioSource,
    text: &str,
    conditions: &ComparisonConditions,
) -> Result<Vec<Scenario>, String> {
    let changed_document = |elects_leader| -> Result<Document, String> {
        let mut document = source.parse_without_overrides(text).map_err(CliError::into_text)?;
        conditions.apply_common(&mut document, elects_leader)?;
        source.overrides.apply(&mut document)?;
        Ok(document)
    };
    let mut base = changed_document(false)?;
    if conditions.depend_on_elections() && Scenario::elects_leader(&base) {
        base = changed_document(true)?;
    }
    let in_case = |(index, name): (usize, &str)| {
        let mut document = base.clone();
        let applied = conditions.apply_case(index, &mut document);
        let read = applied.and_then(|()| Scenario::read(&document, source.files()));
        let (scenario, name) = (printable(source.name()), printable(name));
        read.map_err(|message| format!("{message}\nthe error is in {scenario} with the case {name}"))
    };
    conditions.cases().enumerate().map(in_case).collect()
}
