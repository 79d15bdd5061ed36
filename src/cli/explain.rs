//! `hbsim explain`: shows theoretical predictions and compares them with the simulation.

use clap::Args;
use hbsim_base::error::Error;

use super::inputs::ScenarioArguments;
use super::printing::{ExplanationFormat, Status};
use super::session::{Resources, with_progress};
use crate::commands::{Request, Session};

#[derive(Args)]
pub(super) struct ExplainArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// Also simulate the scenario, and check each prediction against the runs
    #[arg(long)]
    run: bool,
    #[command(flatten)]
    resources: Resources,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    format: ExplanationFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    quiet: bool,
}

pub(super) fn explain(arguments: &ExplainArguments, session: &Session) -> Result<Status, Error> {
    let request =
        Request::Explain { scenario: arguments.scenario.read()?, simulate: arguments.run };
    let report =
        with_progress(arguments.resources.apply_to(session), arguments.quiet, |session, _| {
            session.answer(&request)
        })?;
    arguments.format.print(&report, arguments.quiet)
}
