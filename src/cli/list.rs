//! `hbsim list`: lists the built-in scenarios and the presets of real systems.

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser};
use hbsim_base::error::Error;

use super::printing::{OutputFormat, Status};
use crate::built_in::{BuiltIn, SYSTEMS};
use crate::commands::{
    Request, Session, list_all, list_first_steps, list_presets, list_scenarios, list_sweeps,
};

#[derive(Args)]
pub(super) struct ListArguments {
    /// A group, or a product such as kafka [default: the scenarios to begin with]
    #[arg(value_parser = groups_and_products())]
    what: Option<String>,
    /// List everything that is built in
    #[arg(long, conflicts_with = "what")]
    all: bool,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Table, requires = "what")]
    format: OutputFormat,
}

fn groups_and_products() -> PossibleValuesParser {
    let groups = [
        PossibleValue::new("scenarios").help("Example scenarios"),
        PossibleValue::new("sweeps").help("Sweeps over many settings"),
        PossibleValue::new("systems").help("Real systems with their default settings"),
    ];
    let products =
        SYSTEMS.iter().flat_map(BuiltIn::products).map(|name| PossibleValue::new(name).hide(true));
    PossibleValuesParser::new(groups.into_iter().chain(products))
}

pub(super) fn list(arguments: &ListArguments) -> Result<Status, Error> {
    let report = match arguments.what.as_deref() {
        None if arguments.all => list_all()?,
        None => list_first_steps()?,
        Some("scenarios") => list_scenarios()?,
        Some("sweeps") => list_sweeps()?,
        Some("systems") => Session::new().answer(&Request::ListSystems)?,
        Some(product) => list_presets(product)?,
    };
    arguments.format.print(&report, /* with_details */ false, /* all_columns */ true)
}
