//! `hbsim show`: prints a scenario, optionally with all defaults.

use std::path::Path;

use clap::Args;

use super::inputs::ScenarioArguments;
use super::printing::{Status, print};
use crate::base::error::Error;
use crate::model::scenario::built_in;

#[derive(Debug, Args)]
pub(super) struct ShowArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// Include all defaults
    #[arg(long)]
    resolved: bool,
}

pub(super) fn show(arguments: &ShowArguments) -> Result<Status, Error> {
    let ScenarioArguments { scenario: name, overrides } = &arguments.scenario;
    if !Path::new(name).exists() {
        // The files of built-in scenarios can be printed, too, so that users can copy them together
        // with the scenario.
        if let Some(text) = built_in::find_file(name).filter(|_| !arguments.resolved) {
            return print(text);
        }
        if let Some(conditions) = built_in::find_conditions(name) {
            let reason =
                "conditions are not a scenario, so they can only be printed without options";
            let has_options = arguments.resolved || !overrides.is_empty();
            return if has_options { Err(Error::invalid(reason)) } else { print(conditions.text) };
        }
    }
    let input = arguments.scenario.read()?;
    if arguments.resolved {
        return print(input.resolved()?.text);
    }
    if !overrides.is_empty() {
        return Err(Error::invalid("show prints the original file")
            .with_help("add --resolved to apply --set, --nodes, --seed and --replications"));
    }
    input.read_first_cell()?;
    print(input.text)
}
