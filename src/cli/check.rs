//! `hbsim check`: reads a scenario, and estimates its cost from a short piece of a run.

use clap::Args;
use hbsim_base::error::Error;

use super::inputs::ScenarioArguments;
use super::printing::{Status, print_cost};
use super::progress::clock;
use super::session::Resources;
use crate::commands;
use crate::commands::Session;

#[derive(Args)]
pub(super) struct CheckArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    #[command(flatten)]
    resources: Resources,
}

pub(super) fn check(arguments: &CheckArguments, session: &Session) -> Result<Status, Error> {
    print_cost(commands::check(
        &arguments.scenario.read()?,
        &arguments.resources.apply_to(session),
        Some(clock),
    )?)
}
