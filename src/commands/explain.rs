//! `explain`: shows what theory predicts, and compares it with the simulation.

use hbsim_base::error::Error;
use hbsim_report::Report;

use super::simulation::simulate_all;
use super::{ScenarioInput, Session};
use crate::answers::theory_report;

pub(super) fn explain(
    input: &ScenarioInput,
    simulate: bool,
    session: &Session,
) -> Result<Report, Error> {
    let scenario = input.read()?;
    if let Some(error) = scenario.too_large_message() {
        return Err(error);
    }

    let records = if simulate { Some(simulate_all(&scenario, session)?) } else { None };
    Ok(Report { warnings: scenario.warnings(), ..theory_report(&scenario, records.as_deref()) })
}
