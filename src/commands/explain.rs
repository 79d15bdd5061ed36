//! `explain`: shows what theory predicts, and compares it with the simulation.

use hbsim_base::error::Error;
use hbsim_report::Report;

use super::simulation::simulate_all;
use super::{ScenarioInput, Session};
use crate::answers::{Explanation, Summary};

pub(super) fn explain(
    input: &ScenarioInput,
    simulate: bool,
    session: &Session,
) -> Result<Report, Error> {
    let scenario = input.read()?;
    if let Some(error) = scenario.too_large_message() {
        return Err(error);
    }

    let explanation = if simulate {
        let records = simulate_all(&scenario, None, session)?;
        Explanation::with_runs(&scenario, &Summary::of(&scenario, &records), &records)
    } else {
        Explanation::of(&scenario)
    };
    Ok(Report { warnings: scenario.warnings(), ..explanation.report() })
}
