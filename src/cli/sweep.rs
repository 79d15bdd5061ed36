//! `hbsim sweep`: simulates all cells of a sweep on all cores.

use super::arguments::SweepArguments;
use super::check::rough_duration;
use super::error::{CliError, print};
use super::execution::Execution;
use super::sweep_results::SweepResults;
use crate::config::InputFiles;
use crate::report::ReportTable;
use crate::runner::{Experiment, Plan, format_bytes};
use crate::sweep::Sweep;
use crate::units::numbers::format_number;

pub(super) fn sweep(arguments: &SweepArguments) -> Result<(), CliError> {
    let (source, options) = (&arguments.source, &arguments.options);
    let mut experiment = source.experiment("sweep", &source.text()?, arguments.sweep_options())?;
    let plan = plan(&mut experiment, source.files())?;
    if arguments.dry_run {
        return print_cost(&plan, arguments);
    }
    let mut execution =
        Execution::start(experiment, options, &source.input_paths(plan.files()), arguments.shard)?;
    execution.simulate(&plan, &mut [])?;
    if arguments.shard.is_some() {
        return Ok(());
    }
    SweepResults { plan: &plan, output: &options.output }.write(&mut execution)
}

impl SweepArguments {
    /// The options that describe the sweep.
    fn sweep_options(&self) -> Vec<(String, String)> {
        let option = |name: &str, value: &String| (name.to_owned(), value.clone());
        let sweeps = self.sweeps.iter().map(|sweep| option("--sweep", sweep));
        let conditions = self.filters.iter().map(|condition| option("--where", condition));
        let precision = self.precision.map(|precision| option("--precision", &precision.to_string()));
        sweeps.chain(conditions).chain(precision).collect()
    }
}

/// Plans a sweep, and adds the files that its cells name to the experiment.
pub(super) fn plan(experiment: &mut Experiment, input_files: InputFiles) -> Result<Plan, CliError> {
    let values = |option| experiment.values(option).map(str::to_owned).collect::<Vec<_>>();
    let mut document = experiment.document(&experiment.scenarios[0]).map_err(CliError::InvalidInput)?;
    let sweep = Sweep::extract(&mut document, &values("--sweep"), &values("--where"));
    let plan = Plan::of_sweep(document, input_files, sweep.map_err(CliError::InvalidInput)?);
    let plan = plan.map_err(CliError::InvalidInput)?;
    experiment.scenarios[0].files = plan.files().to_vec();
    Ok(plan)
}

/// Prints the cells and their estimated cost.
fn print_cost(plan: &Plan, arguments: &SweepArguments) -> Result<(), CliError> {
    let options = &arguments.options;
    let possible = options.resources.threads(plan, options.output.out.is_none());
    let threads = *possible.as_ref().unwrap_or(&1);
    let costs = ["runs", "events per run", "estimated time", "memory per run", "group"].map(str::to_owned);
    let names = ["cell".to_owned()].into_iter().chain(plan.columns()).chain(costs);
    let columns: Vec<String> = names.map(|name| format!("#{name}")).collect();
    let mut lines = Vec::new();
    let (mut events, mut seconds, mut memory) = (0.0, 0.0, 0.0_f64);
    for cell in 0..plan.cells() {
        let group = plan.group_of(cell);
        let (cost, runs) = (plan.cost(group), plan.replications(group));
        let mut line = Vec::with_capacity(columns.len());
        line.push(cell.to_string());
        line.extend(plan.labels(cell));
        line.push(runs.to_string());
        if plan.cells_in_group(group)[0] == cell {
            let time = cost.seconds(runs, 1);
            (events, seconds) = (events + cost.events * f64::from(runs), seconds + time);
            memory = memory.max(cost.memory_bytes);
            line.extend([format_number(cost.events), rough_duration(time), format_bytes(cost.memory_bytes)]);
        } else {
            // All cells of a group share the simulations of its first cell.
            line.extend(["shared", "shared", "shared"].map(str::to_owned));
        }
        line.push(group.to_string());
        lines.push(line);
    }
    print(ReportTable::new(&columns, lines).to_text())?;
    print(format!(
        "\n{} cells in {} groups with shared simulations: {} events, about {} on {threads} threads, up to {} of memory\n",
        format_number(f64::from(plan.cells())),
        format_number(f64::from(plan.groups())),
        format_number(events),
        rough_duration(seconds / threads as f64),
        format_bytes(memory * threads as f64),
    ))?;
    possible.map(drop)
}
