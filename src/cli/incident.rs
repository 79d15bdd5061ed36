//! `hbsim incident`: explains a real false positive with the logs of the node.

use clap::{ArgGroup, Args};

use super::arguments::{ExplanationFormat, ScenarioSource};
use super::error::{CliError, print};
use super::signals::stop_on_interrupt;
use super::why::check_run_fits;
use crate::engine::simulation::RunControl;
use crate::logs::{Measurements, Timestamp};
use crate::output::{Clock, Incident, IncidentKind, IncidentReport};
use crate::runner::{RunnerError, ScenarioRunner};
use crate::tuning::{Reconstruction, Reproduction};

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("log").args(["ping", "gc"]).required(true).multiple(true))]
#[command(mut_arg("conditions", |option| option.hide(true)))]
pub(super) struct IncidentArguments {
    #[command(flatten)]
    source: ScenarioSource,
    /// The time of the alarm: 03:02, or '2024-05-17 03:02:10 +02:00' [default time zone: that of the logs]
    #[arg(long, value_name = "TIME")]
    at: String,
    /// The date and time of the first ping, if its log has none
    #[arg(long, value_name = "TIME", requires = "ping")]
    ping_start: Option<String>,
    /// The date and time of the first line of the garbage collection log, if it has none
    #[arg(long, value_name = "TIME", requires = "gc")]
    gc_start: Option<String>,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    format: ExplanationFormat,
}

pub(super) fn incident(arguments: &IncidentArguments) -> Result<(), CliError> {
    let source = &arguments.source;
    let logs = read_logs(arguments).map_err(CliError::InvalidInput)?;
    let reconstruction =
        Reconstruction::new(source.read()?, &logs, &arguments.at).map_err(CliError::InvalidInput)?;
    check_run_fits(reconstruction.scenario())?;
    let control = RunControl::default();
    stop_on_interrupt(&control);
    let runs = source.overrides.replications.unwrap_or_else(|| reconstruction.affordable_runs());
    let found = reconstruction.reproduce(runs, &control)?;
    let report = match &found {
        Some(found) => {
            explain(&reconstruction, found, &control)?.for_alarm(&reconstruction.excerpt, found, runs)
        }
        None => IncidentReport::of_unexplained_alarm(&reconstruction.excerpt, runs),
    };
    print(match arguments.format {
        ExplanationFormat::Text => report.text(),
        ExplanationFormat::Json => report.json()?,
    })?;
    found.map(drop).ok_or(CliError::GoalNotMet)
}

fn read_logs(arguments: &IncidentArguments) -> Result<Measurements, String> {
    let mut logs = arguments.source.overrides.logs.read()?.clone();
    let offset = logs.offset();
    let time = |text: &Option<String>| text.as_ref().map(|text| Timestamp::parse(text, offset)).transpose();
    logs.set_starts(time(&arguments.ping_start)?, time(&arguments.gc_start)?);
    Ok(logs)
}

/// Simulates the run again and explains it as `why` does. Settings that help only in this run are not suggested.
fn explain(
    reconstruction: &Reconstruction,
    found: &Reproduction,
    control: &RunControl,
) -> Result<IncidentReport, RunnerError> {
    let (scenario, run) = (reconstruction.scenario(), found.run);
    let (kind, clock) =
        (IncidentKind::WrongOpinion(&found.wrong_opinion), Clock(Some(reconstruction.excerpt.start)));
    let incident = Incident { scenario, run, number: 1, kind, outcome: &found.outcome, clock };
    let runner = ScenarioRunner { scenario, by_second: false };
    let recorded =
        runner.simulate(run, Some(incident.event_filter()), control).ok_or(RunnerError::Interrupted)?;
    Ok(incident.explain(&recorded.event_log, &|_, _| false))
}
