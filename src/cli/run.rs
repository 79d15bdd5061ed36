//! `hbsim run`: simulates a scenario and reports the results.

use std::path::PathBuf;

use clap::Args;
use hbsim_base::error::Error;

use super::compare::{Purpose, side_by_side};
use super::experiment::ExperimentOptions;
use super::inputs::ScenarioArguments;
use super::printing::Status;
use super::trace::{OPTIONS_OF_RESULTS, TraceOptions, trace};
use crate::commands::{Job, Request, Session};

#[derive(Args)]
#[command(mut_arg("detections", |detections| {
    detections.help("Also write detections.csv for several scenarios; a single one always has it")
}))]
pub(super) struct RunArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// Further scenarios, to compare them with the first
    #[arg(value_name = "MORE", conflicts_with_all = ["trace", "traffic"])]
    more: Vec<String>,
    #[command(flatten)]
    options: ExperimentOptions,
    /// Also write traffic.csv: messages by kind for each simulated second
    #[arg(long, requires = "out")]
    traffic: bool,
    /// Instead of results, write the events of one run as JSON lines; - is standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = OPTIONS_OF_RESULTS)]
    trace: Option<PathBuf>,
    #[command(flatten)]
    trace_options: TraceOptions,
}

pub(super) fn run(arguments: &RunArguments, session: &Session) -> Result<Status, Error> {
    if !arguments.more.is_empty() {
        let ScenarioArguments { scenario, overrides } = &arguments.scenario;
        let sources = [std::slice::from_ref(scenario), &arguments.more].concat();
        return side_by_side(&sources, overrides, &arguments.options, Purpose::Run, session);
    }

    let scenario = arguments.scenario.read()?;
    if let Some(file) = &arguments.trace {
        return trace(file, scenario, &arguments.trace_options, &arguments.options, session);
    }
    let needs_one_scenario = arguments.traffic || arguments.options.output.chart.is_only_for_run();
    if needs_one_scenario && scenario.has_only_cases() && scenario.has_goals() {
        let reason = "--traffic and the charts of one run only take the first case, so the goals \
            of the others would not be checked";
        return Err(Error::invalid(reason)
            .with_help("leave that option out, or remove the cases with --set \"sweep={}\""));
    }
    let job = if scenario.has_only_cases() && !needs_one_scenario {
        Job::run_of_cases(scenario, session)?
    } else {
        Job::prepare(Request::Run { scenario, traffic: arguments.traffic }, session)?
    };
    arguments.options.execute(&job, session)
}
