//! `hbsim list`: lists the built-in scenarios, and what theory predicts for real systems.

use clap::{Args, ValueEnum};

use super::arguments::OutputFormat;
use super::error::{CliError, print, stdout};
use crate::config::Document;
use crate::output::{SystemPrediction, prediction_rows, predictions_table};
use crate::report::DataTable;
use crate::report::push_wrapped;
use crate::scenario::Scenario;
use crate::scenario::built_in::{BuiltIn, CONDITIONS, EXAMPLES, SWEEPS, SYSTEMS};
use crate::sweep::Sweep;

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

pub(super) fn list(arguments: &ListArguments) -> Result<(), CliError> {
    let ListArguments { what, format } = arguments;
    match what {
        None => print(overview()?),
        Some(ListCategory::Scenarios) => {
            print_names(&names_with_descriptions(EXAMPLES, |built_in| built_in.name)?, *format)
        }
        Some(ListCategory::Sweeps) => print_names(&names_with_descriptions(SWEEPS, BuiltIn::stem)?, *format),
        Some(ListCategory::Systems) => print_systems(*format),
    }
}

/// The list of everything that is built in.
fn overview() -> Result<String, CliError> {
    let (scenarios, sweeps) = (
        names_with_descriptions(EXAMPLES, |built_in| built_in.name)?,
        names_with_descriptions(SWEEPS, BuiltIn::stem)?,
    );
    let width = scenarios.iter().chain(&sweeps).map(|[name, _]| name.len()).max().unwrap_or(0);
    let mut page = two_columns(&scenarios, width);
    page.push_str("\nSweeps over many settings (hbsim sweep NAME):\n");
    page.push_str(&two_columns(&sweeps, width));
    page.push_str("\nReal systems with their default settings (hbsim list systems shows predictions):\n");
    let names: Vec<&str> = SYSTEMS.iter().map(BuiltIn::stem).collect();
    push_wrapped(&mut page, "", &names.join(" "));
    let conditions: Vec<&str> = CONDITIONS.iter().map(BuiltIn::stem).collect();
    page.push_str(&format!("\nConditions (--in NAME): {}\n", conditions.join(" ")));
    page.push_str("\nhbsim run NAME simulates a scenario, and hbsim show NAME prints it.\nhbsim compare same-crashes \
         compares six topologies, hbsim compare same-heartbeats eight\ndetectors, and hbsim compare systems all real \
         systems.\n",
    );
    Ok(page)
}

/// The names of scenarios, each with its description.
fn names_with_descriptions(
    list: &[BuiltIn],
    name: fn(&BuiltIn) -> &'static str,
) -> Result<Vec<[String; 2]>, CliError> {
    list.iter().map(|built_in| Ok([name(built_in).to_owned(), description_of(built_in)?])).collect()
}

/// The description of a scenario, or of the first cell of a sweep.
fn description_of(built_in: &BuiltIn) -> Result<String, CliError> {
    let mut document = Document::parse(built_in.name, built_in.text).map_err(CliError::System)?;
    let sweep = Sweep::extract(&mut document, &[], &[]).map_err(CliError::System)?;
    let first =
        sweep.cells(&document, &built_in.input_files()).next().transpose().map_err(CliError::System)?;
    Ok(first.map_or_else(String::new, |(_, scenario)| scenario.about))
}

/// One line for each name and description.
fn two_columns(list: &[[String; 2]], width: usize) -> String {
    list.iter().map(|[name, about]| format!("{name:<width$}  {about}\n")).collect()
}

/// Prints names and descriptions.
fn print_names(list: &[[String; 2]], format: OutputFormat) -> Result<(), CliError> {
    let width = list.iter().map(|[name, _]| name.len()).max().unwrap_or(0);
    let rows = || list.iter().map(|row| row.to_vec()).collect();
    print_table(
        format,
        || two_columns(list, width),
        || (["name", "about"].map(str::to_owned).to_vec(), rows()),
    )
}

/// Prints the real systems and what theory predicts for each.
fn print_systems(format: OutputFormat) -> Result<(), CliError> {
    let read = |system: &BuiltIn| {
        let document = Document::parse(system.name, system.text).map_err(CliError::System)?;
        let scenario = Scenario::read(&document, system.input_files()).map_err(CliError::System)?;
        Ok(SystemPrediction::of(system.stem(), &scenario))
    };
    let all: Vec<SystemPrediction> = SYSTEMS.iter().map(read).collect::<Result<_, CliError>>()?;
    print_table(format, || predictions_table(&all) + LEGEND, || prediction_rows(&all))
}

/// Prints a readable page, or columns and rows as CSV or JSON.
fn print_table(
    format: OutputFormat,
    page: impl FnOnce() -> String,
    rows: impl FnOnce() -> (Vec<String>, Vec<Vec<String>>),
) -> Result<(), CliError> {
    if format == OutputFormat::Table {
        return print(page());
    }
    let (columns, rows) = rows();
    let table = DataTable { columns, rows };
    match format {
        OutputFormat::Json => table.write_json(stdout())?,
        OutputFormat::Csv | OutputFormat::Table => table.write_csv(stdout())?,
    }
    Ok(())
}

/// The explanation below the table of predictions.
const LEGEND: &str = "
These values are predicted, not simulated, for the faults in each scenario.
Best and worst are limits of the detection time. ≥ and ≤ mark bounds, – means unknown.
hbsim explain NAME shows the formulas, hbsim run NAME simulates the system.
";
