//! `hbsim why`: explains one wrong opinion, or how one crash was detected.

use std::cell::Cell;
use std::sync::atomic::Ordering;

use super::arguments::{ExplanationFormat, Resources, WhyArguments};
use super::error::{CliError, print};
use super::progress::Progress;
use super::signals::stop_on_interrupt;
use crate::engine::outcome::run_outcome::{MAX_WRONG_OPINIONS, Outcome};
use crate::engine::simulation::RunControl;
use crate::output::{Clock, Incident, IncidentKind};
use crate::runner::{Plan, RunCost, RunnerError, ScenarioRunner};
use crate::scenario::Scenario;

pub(super) fn why(arguments: &WhyArguments) -> Result<(), CliError> {
    let text = arguments.source.text()?;
    let scenario = arguments.source.read_with(&text, None)?;
    let simulation = ScenarioRunner { scenario: &scenario, by_second: false };
    check_run(arguments.run, &scenario)?;
    check_run_fits(&scenario)?;
    let control = RunControl { work: 1_000, ..RunControl::default() };
    stop_on_interrupt(&control);
    // The first simulation finds the incident, the second records the events around it.
    control.planned_work.store(2_000, Ordering::Relaxed);
    let progress = Progress::show(&control, !arguments.quiet);
    let run = arguments.run;
    let outcome = simulation.simulate(run, None, &control).ok_or(RunnerError::Interrupted)?;
    let (number, what) = choose_incident(arguments, &outcome.outcome)?;
    let incident = Incident {
        scenario: &scenario,
        run,
        number,
        kind: what,
        outcome: &outcome.outcome,
        clock: Clock(None),
    };
    let event_filter = Some(incident.event_filter());
    let recorded = simulation.simulate(run, event_filter, &control).ok_or(RunnerError::Interrupted)?;
    let is_cheap = RunCost::of(&simulation).events <= MAX_EVENTS_TO_TRY;
    let interrupted = Cell::new(false);
    let helps = |setting: &str, is_better: &dyn Fn(&Outcome) -> bool| {
        // Settings that are invalid for this scenario are not suggested.
        let Ok(scenario) = arguments.source.read_with(&text, Some(setting)) else { return false };
        if !is_cheap {
            return true;
        }
        let outcome = ScenarioRunner { scenario: &scenario, by_second: false }.simulate(run, None, &control);
        interrupted.set(interrupted.get() || outcome.is_none());
        outcome.is_some_and(|outcome| is_better(&outcome.outcome))
    };
    let report = incident.explain(&recorded.event_log, &helps);
    if interrupted.get() {
        return Err(RunnerError::Interrupted.into());
    }
    drop(progress);
    print(match arguments.format {
        ExplanationFormat::Text => report.text(),
        ExplanationFormat::Json => report.json()?,
    })
}

/// In runs with more events, suggestions are not tested, because that would take too long.
const MAX_EVENTS_TO_TRY: f64 = 2e7;

/// Returns an error if a run of the scenario needs too much time or memory.
pub(super) fn check_run_fits(scenario: &Scenario) -> Result<(), CliError> {
    let plan = Plan::of_scenarios(vec![Scenario { replications: 1, ..scenario.clone() }], false);
    Resources::default().threads(&plan, false).map(drop)
}

/// Returns an error if there is no run with this number.
pub(super) fn check_run(requested: u32, scenario: &Scenario) -> Result<(), CliError> {
    let runs = scenario.replications;
    if requested < runs {
        return Ok(());
    }
    let existing = match runs {
        1 => "the only one is 0".to_owned(),
        _ => format!("they are numbered from 0 to {}", runs - 1),
    };
    Err(input_error(
        format!("there is no run {requested}: {existing}"),
        "use --replications to simulate more",
    ))
}

/// The requested incident and its number.
fn choose_incident<'f>(
    arguments: &WhyArguments,
    outcome: &'f Outcome,
) -> Result<(usize, IncidentKind<'f>), CliError> {
    let Outcome { wrong_opinions, crashes, .. } = outcome;
    let run = arguments.run;
    let number = arguments.wrong_opinion.or(arguments.crash).unwrap_or(1) as usize;
    let wrong_opinion = || {
        wrong_opinions
            .get(number - 1)
            .map(|wrong_opinion| (number, IncidentKind::WrongOpinion(wrong_opinion)))
    };
    let crash = || crashes.get(number - 1).map(|crash| (number, IncidentKind::Crash(crash)));
    match (arguments.wrong_opinion, arguments.crash) {
        (Some(_), _) => wrong_opinion().ok_or_else(|| {
            let total = outcome.wrong_opinions_total();
            if wrong_opinions.len() == MAX_WRONG_OPINIONS && total > wrong_opinions.len() as u64 {
                let kept = wrong_opinions.len();
                return input_error(
                    format!(
                        "run {run} has {total} wrong opinions, but only the first {kept} can be explained"
                    ),
                    "use one of those; the others usually have the same causes",
                );
            }
            no_such_incident(total, "wrong opinion", number, run)
        }),
        (None, Some(_)) => {
            crash().ok_or_else(|| no_such_incident(crashes.len() as u64, "crash", number, run))
        }
        (None, None) => wrong_opinion().or_else(crash).ok_or_else(|| {
            input_error(
                format!("run {run} has no wrong opinions and no crashes"),
                "the columns `wrong_opinions` and `crashes` of runs.csv show which runs have any",
            )
        }),
    }
}

fn no_such_incident(total: u64, what: &str, requested: usize, run: u32) -> CliError {
    let plural = if what == "crash" { "crashes" } else { "wrong opinions" };
    let reason = match total {
        0 => format!("run {run} has no {plural}"),
        1 => format!("there is no {what} {requested}: run {run} has only one"),
        _ => format!("there is no {what} {requested}: run {run} has {total} {plural}"),
    };
    let help = match total {
        0 => "try another run; the table runs.csv shows which have any",
        _ => "they are numbered from 1",
    };
    input_error(reason, help)
}

fn input_error(reason: String, help: &str) -> CliError {
    CliError::InvalidInput(format!("error: {reason}\n  = {help}"))
}
