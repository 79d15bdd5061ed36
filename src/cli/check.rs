//! `hbsim check`: reads a scenario, and estimates its messages and its memory.

use clap::Args;
use hbsim_base::error::Error;

use super::inputs::ScenarioArguments;
use super::printing::{Status, print_cost};
use super::session::Resources;
use crate::commands;
use crate::commands::{Job, Session};

#[derive(Args)]
pub(super) struct CheckArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    #[command(flatten)]
    resources: Resources,
}

pub(super) fn check(arguments: &CheckArguments, session: &Session) -> Result<Status, Error> {
    let scenario = arguments.scenario.read()?;
    let session = &arguments.resources.apply_to(session);
    if scenario.has_only_cases() {
        let keeps_runs = true;
        return print_cost(Job::run_of_cases(scenario, session)?.cost(session, keeps_runs)?);
    }
    print_cost(commands::check(&scenario, session)?)
}
