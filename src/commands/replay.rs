//! A part of one run, for a program that animates it.

use hbsim_base::error::Error;
use hbsim_base::units::TimeRange;
use hbsim_report::Report;
use hbsim_sim::single_run::{run_alone, run_in_detail};

use super::command_line::command_about;
use super::{ScenarioInput, Session};
use crate::answers::Replay;

pub(super) fn replay(
    input: &ScenarioInput,
    window: Option<[f64; 2]>,
    session: &Session,
) -> Result<Report, Error> {
    let scenario = &input.read()?;
    let duration = scenario.duration.seconds();
    if let Some([from, until]) = window
        && !(0.0..until.min(duration)).contains(&from)
    {
        return Err(Error::invalid(format!(
            "the time from {from} s to {until} s is not a part of the run"
        ))
        .with_help(format!("use a start and a later end between 0 and {duration}")));
    }
    let window = window.map(|[from, until]| TimeRange { from, until: until.min(duration) });

    // The first simulation finds the nodes and the time to show, the second records their events.
    let repetitions = 2;
    let first_run = 0;
    let control = session.admit_single_runs(scenario, repetitions)?;
    let record =
        run_alone(scenario, first_run, &control).ok_or_else(|| control.reason_to_stop())?;
    let replay = Replay::new(scenario, record, window);
    let output = run_in_detail(scenario, first_run, Some(replay.event_filter()), &control)
        .ok_or_else(|| control.reason_to_stop())?;
    let history = output.history.expect("a run that records events keeps its history");

    let one_run = ScenarioInput { replications: Some(1), ..input.first_case()? };
    Ok(Report {
        command: command_about("run", &one_run),
        warnings: scenario.warnings(),
        ..replay.report(&output.event_log, &history)
    })
}
