//! `hbsim explain`: shows theoretical predictions and compares them with the simulation.

use std::io;

use super::arguments::{ExplainArguments, ExplanationFormat};
use super::error::{CliError, print, print_to_stderr};
use super::progress::Progress;
use super::signals::stop_on_interrupt;
use crate::engine::simulation::RunControl;
use crate::metrics::RunRecord;
use crate::output::{Explanation, Summary};
use crate::report::to_text;
use crate::runner::{Journal, Plan, RunSink, Runner, Shard};
use crate::scenario::Scenario;

/// Returns success even if the simulation contradicts a prediction.
pub(super) fn explain(arguments: &ExplainArguments) -> Result<(), CliError> {
    let scenario = arguments.source.read()?;
    if !arguments.quiet {
        scenario.warnings().iter().for_each(|warning| print_to_stderr(format_args!("warning: {warning}")));
    }
    let explanation = match arguments.run {
        true => {
            let records = simulate(arguments, &scenario)?;
            Explanation::with_runs(&scenario, &Summary::of(&scenario, &records), &records)
        }
        false => Explanation::of(&scenario),
    };
    print(match arguments.format {
        ExplanationFormat::Text => to_text(&explanation.report(), true),
        ExplanationFormat::Json => explanation.json()?,
    })
}

/// Simulates all runs.
fn simulate(arguments: &ExplainArguments, scenario: &Scenario) -> Result<Vec<RunRecord>, CliError> {
    let plan = Plan::of_scenarios(vec![scenario.clone()], false);
    let threads = arguments.resources.threads(&plan, true)?;
    let control = RunControl::default();
    stop_on_interrupt(&control);
    let _progress = Progress::show(&control, !arguments.quiet);
    let mut runs = RunsWithPairs(Vec::new());
    let runner = Runner { plan: &plan, shard: Shard::ALL, precision: None, threads, by_run: false };
    runner.run(&mut Journal::in_memory(), &control, &mut [&mut runs])?;
    Ok(runs.0)
}

/// Keeps the statistics of pairs, which some predictions are compared with.
struct RunsWithPairs(Vec<RunRecord>);

impl RunSink for RunsWithPairs {
    fn add(&mut self, record: &RunRecord) -> io::Result<()> {
        let mut record = record.clone();
        record.drop_details();
        self.0.push(record);
        Ok(())
    }
}
