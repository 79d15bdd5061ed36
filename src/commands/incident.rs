//! `incident`: explains a real false positive with the logs of the node.

mod reconstruction;

use super::{ScenarioInput, Session};
use crate::analysis::single_run::run_in_detail;
use crate::answers::formats::Report;
use crate::answers::{Clock, Incident, IncidentKind, IncidentReport, Reproduction};
use crate::base::error::Error;
use crate::engine::control::RunControl;
use crate::model::logs::{BaseConditions, Measurements, Timestamp};
use crate::model::scenario::{Scenario, use_conditions_file};
use reconstruction::Reconstruction;

pub(super) fn incident(
    input: &ScenarioInput,
    logs: &Measurements,
    at: &str,
    session: &Session,
) -> Result<Report, Error> {
    // Links and channels without a latency of their own get that of the logs.
    let mut document = input.document()?;
    use_conditions_file(
        &mut document,
        "measured",
        &logs.to_conditions(&BaseConditions::default()),
    )?;
    let reconstruction =
        Reconstruction::new(Scenario::read(&document, input.input_files())?, logs, at)?;
    let runs = input.replications.unwrap_or_else(|| reconstruction.affordable_runs());
    // Each run is simulated with the current timeout, and at least once with a longer one.
    let control = session.control_single_runs(reconstruction.scenario(), 2 * runs)?;
    let found = reconstruction.reproduce(runs, &control)?;
    let explanation = match &found {
        Some(found) => explain(&reconstruction, found, &control)?.for_alarm(
            &reconstruction.excerpt,
            found,
            runs,
        ),
        None => IncidentReport::of_unexplained_alarm(&reconstruction.excerpt, runs),
    };
    Ok(Report { missed_goal: found.is_none(), ..explanation.to_report() })
}

/// Gives the logs the times of their first lines, where the user has named them.
pub(super) fn with_starts(
    mut logs: Measurements,
    ping: &Option<String>,
    gc: &Option<String>,
) -> Result<Measurements, Error> {
    let offset = logs.offset();
    let time = |text: &Option<String>| {
        text.as_ref().map(|text| Timestamp::parse(text, offset)).transpose()
    };
    logs.set_starts(time(ping)?, time(gc)?);
    Ok(logs)
}

/// Simulates the run again and explains it as `why` does. Settings that help only in this run are
/// not suggested.
fn explain(
    reconstruction: &Reconstruction,
    found: &Reproduction,
    control: &RunControl,
) -> Result<IncidentReport, Error> {
    let (scenario, run) = (reconstruction.scenario(), found.run);
    let (kind, clock) = (
        IncidentKind::WrongOpinion(&found.wrong_opinion),
        Clock(Some(reconstruction.excerpt.start)),
    );
    let incident = Incident { scenario, run, number: 1, kind, outcome: &found.outcome, clock };
    let recorded = run_in_detail(scenario, run, Some(incident.event_filter()), control)
        .ok_or_else(Error::interrupted)?;
    Ok(incident.explain(&recorded.event_log, &|_, _| false))
}
