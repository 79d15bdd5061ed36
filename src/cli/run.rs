//! `hbsim run`: simulates a scenario and reports the results.

use clap::Args;

use super::experiment::ExperimentOptions;
use super::inputs::ScenarioArguments;
use super::printing::Status;
use crate::base::error::Error;
use crate::commands::{Job, Request};

#[derive(Debug, Args)]
pub(super) struct RunArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    #[command(flatten)]
    options: ExperimentOptions,
    /// Also write traffic.csv: messages by kind for each simulated second
    #[arg(long, requires = "out")]
    traffic: bool,
}

pub(super) fn run(arguments: &RunArguments) -> Result<Status, Error> {
    let job = Job::prepare(Request::Run {
        scenario: arguments.scenario.read()?,
        traffic: arguments.traffic,
    })?;
    arguments.options.execute(&job)
}
