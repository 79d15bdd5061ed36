//! `why`: explains one wrong opinion, or how one crash was detected.

use std::sync::Arc;

use hbsim_base::error::Error;
use hbsim_base::units::{Span, Time};
use hbsim_report::Report;
use hbsim_sim::events::EventFilter;
use hbsim_sim::model::Authority;
use hbsim_sim::results::{Cause, History, Outcome};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_in_detail;

use super::{ScenarioInput, Session};
use crate::analysis::settings::{Setting, Settings};
use crate::answers::{Incident, IncidentKind};

/// What to explain. Numbers start at 1.
#[derive(Clone, Copy)]
pub(super) enum Subject {
    WrongOpinion(usize),
    Crash(usize),
    /// The first wrong opinion, or else the first crash.
    First,
}

pub(super) fn why(
    input: &ScenarioInput,
    run: u32,
    subject: Subject,
    session: &Session,
) -> Result<Report, Error> {
    let scenario = &input.read()?;
    check_run(run, scenario)?;
    // The first simulation finds the incident, the second records the events around it.
    let control = session.control_single_runs(scenario, 2)?;
    let simulate = |filter| {
        run_in_detail(scenario, run, filter, &control).ok_or_else(|| control.reason_to_stop())
    };
    // Only the history has the verdicts of a majority. A run keeps it if it has an event log.
    let no_events = EventFilter {
        from: Time::ZERO,
        until: Time::ZERO,
        max_events: 0,
        selects: Arc::new(|_| false),
    };
    let is_by_majority = scenario.topology_properties().authority == Authority::Majority;
    let output = simulate(is_by_majority.then_some(no_events))?;
    let (outcome, history) =
        (&output.outcome, if is_by_majority { output.history.as_ref() } else { None });
    let (number, kind) = subject.preferring_verdicts(outcome, history).find(outcome, run)?;
    let incident = Incident { scenario, run, number, kind, outcome, history };
    let events = simulate(Some(incident.event_filter()))?.event_log;

    // A suggestion is tried until the incident is over, however long the run is.
    let until = match kind {
        IncidentKind::WrongOpinion(opinion) => {
            opinion.end.just_after().since_start().min(scenario.duration)
        }
        IncidentKind::Crash(_) => scenario.duration,
    };
    let mut settings = Settings::of(input.document()?, input.input_files())?;
    settings.allows_warnings = true;
    let outcome_with = |changes: &[String]| {
        let mut changed = settings.with(changes).ok()?;
        // A change could just delay the harm.
        let wait = Span::from_seconds(changed.time_scale().longest_timeout);
        changed.duration = changed.duration.min(until + wait);
        Some(run_in_detail(&changed, run, None, &control)?.outcome)
    };

    // Users of a real system can only change its parameters.
    let has_parameters =
        scenario.parameters.iter().any(|one| one.role.is_some() && one.value.is_some());
    // A student is to find the cure without help.
    let may_advise = !scenario.is_exercise();
    let helps = |setting: &str, is_better: &dyn Fn(&Outcome, &Outcome) -> bool| {
        may_advise
            && !has_parameters
            && outcome_with(&[setting.to_owned()])
                .zip(outcome_with(&[]))
                .is_some_and(|(after, before)| is_better(&before, &after))
    };
    let mut explanation = incident.explain(&events, &helps);
    match kind {
        IncidentKind::WrongOpinion(opinion) if may_advise => {
            let prevents = |setting: &Setting| {
                outcome_with(&setting.assignments)
                    .is_some_and(|other| incident.is_prevented_in(&other))
            };
            let remedy =
                settings.first_that_helps((opinion.end - opinion.start).seconds(), prevents)?;
            explanation.add_remedy(scenario, remedy.as_ref());
        }
        IncidentKind::Crash(_) if has_parameters => explanation.add_names_of_timing(scenario),
        _ => (),
    }

    if control.must_stop() {
        Err(control.reason_to_stop())
    } else {
        Ok(Report { warnings: scenario.replaced.clone(), ..explanation.to_report() })
    }
}

/// Returns an error if there is no run with this number.
pub(super) fn check_run(requested: u32, scenario: &Scenario) -> Result<(), Error> {
    let existing = match scenario.replications {
        runs if requested < runs => return Ok(()),
        1 => "the only one is 0".to_owned(),
        runs => format!("they are numbered from 0 to {}", runs - 1),
    };
    Err(Error::invalid(format!("there is no run {requested}: {existing}"))
        .with_help("use --replications to simulate more"))
}

impl Subject {
    pub(super) fn new(wrong_opinion: Option<u32>, crash: Option<u32>) -> Result<Subject, Error> {
        match (wrong_opinion, crash) {
            (Some(number), None) => Ok(Subject::WrongOpinion(number as usize)),
            (None, Some(number)) => Ok(Subject::Crash(number as usize)),
            (None, None) => Ok(Subject::First),
            (Some(_), Some(_)) => Err(Error::invalid("only one event can be explained at a time")
                .with_help("give either `wrong_opinion` or `crash`")),
        }
    }

    /// Most wrong opinions of single nodes do no harm, so one that the majority shared comes first.
    /// The longest is taken, because a short one may only have coincided with the verdict.
    fn preferring_verdicts(self, outcome: &Outcome, history: Option<&History>) -> Subject {
        let (Subject::First, Some(history)) = (self, history) else { return self };
        let shared = outcome.wrong_opinions.iter().zip(1..).filter(|(opinion, _)| {
            opinion.cause != Cause::ReportedByOther && history.agrees_with(opinion)
        });
        let longest = shared.max_by_key(|(opinion, _)| opinion.end - opinion.start);
        longest.map_or(self, |(_, number)| Subject::WrongOpinion(number))
    }

    /// The incident and its number.
    fn find(self, outcome: &Outcome, run: u32) -> Result<(usize, IncidentKind<'_>), Error> {
        let Outcome { wrong_opinions, crashes, .. } = outcome;
        let wrong_opinion = |number: usize| {
            Some((number, IncidentKind::WrongOpinion(wrong_opinions.get(number.checked_sub(1)?)?)))
        };
        let crash = |number: usize| {
            Some((number, IncidentKind::Crash(crashes.get(number.checked_sub(1)?)?)))
        };
        match self {
            Subject::WrongOpinion(number) => {
                wrong_opinion(number).ok_or_else(|| no_such_wrong_opinion(outcome, number, run))
            }
            Subject::Crash(number) => crash(number)
                .ok_or_else(|| no_such_incident(crashes.len() as u64, "crash", number, run)),
            Subject::First => wrong_opinion(1).or_else(|| crash(1)).ok_or_else(|| {
                let help = "try a longer run with --set duration=1d; with --out, hbsim run lists \
                    the runs that have any in runs.csv";
                Error::invalid(format!("run {run} has no wrong opinions and no crashes"))
                    .with_help(help)
            }),
        }
    }
}

fn no_such_wrong_opinion(outcome: &Outcome, requested: usize, run: u32) -> Error {
    let (total, listed) = (outcome.wrong_opinions_total(), outcome.wrong_opinions.len());
    if total == listed as u64 {
        return no_such_incident(total, "wrong opinion", requested, run);
    }
    let reason = format!(
        "run {run} has {total} wrong opinions, but only the first {listed} can be explained"
    );
    Error::invalid(reason).with_help("use one of those; the others usually have the same causes")
}

fn no_such_incident(total: u64, what: &str, requested: usize, run: u32) -> Error {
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
    Error::invalid(reason).with_help(help)
}
