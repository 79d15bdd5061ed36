//! Explains a real alarm with the logs around it.

use super::{Clock, IncidentReport};
use crate::analysis::tuning::Setting;
use crate::base::units::numbers::{counted, short_duration};
use crate::engine::outcome::run_outcome::{Outcome, WrongOpinion};
use crate::model::logs::{Excerpt, LogEvent, ReplayKind};

/// How far the time of an alarm may be from the moment at which the node was declared dead.
pub(crate) const ALARM_MARGIN_SECONDS: f64 = 300.0;
/// How many events of the logs are named.
const NAMED_EVENTS: usize = 3;
/// A larger difference between the alarm and the simulation is pointed out.
const NOTABLE_SECONDS: f64 = 60.0;

/// The false positive that is nearest to the alarm.
pub(crate) struct Reproduction {
    /// The run that contains it.
    pub run: u32,
    /// The outcome of this run.
    pub outcome: Outcome,
    /// The first wrong opinion about the node.
    pub wrong_opinion: WrongOpinion,
    /// How many runs have a false positive at about this time.
    pub affected_runs: usize,
    /// The shortest timeout with which no run has it; `None` if the system allows none.
    pub remedy: Option<Setting>,
}

impl IncidentReport {
    /// Turns the explanation of a simulated wrong opinion into that of the alarm that it
    /// reproduces.
    pub(crate) fn for_alarm(
        mut self,
        excerpt: &Excerpt,
        found: &Reproduction,
        runs: u32,
    ) -> IncidentReport {
        let opinion = &found.wrong_opinion;
        let declared = opinion.start.seconds();
        let silent_since = opinion.last_heartbeat.map_or(0.0, |time| time.seconds());
        let causes = excerpt
            .events
            .iter()
            .filter(|event| event.start.at <= declared && event.end() >= silent_since);
        let causes = events_text(causes)
            .unwrap_or_else(|| "no event: the settings are too tight even without one".to_owned());
        let remedy = match &found.remedy {
            Some(setting) => {
                format!(
                    "{} would have tolerated it in all runs.",
                    setting.assignments.join(" with ")
                )
            }
            None => "No timeout that the system allows would have tolerated it.".to_owned(),
        };
        let mut paragraphs = vec![format!(
            "The logs do not show when heartbeats were sent, so they were replayed with different \
             times. The node (n0) was declared dead in {} of {}. In the one nearest to the alarm, \
             {}",
            found.affected_runs,
            counted(runs.into(), "run"),
            self.answer
        )];
        let distance = (excerpt.start.unix + declared - excerpt.alarm.unix).abs();
        if distance > NOTABLE_SECONDS {
            paragraphs[0] += &format!(
                " That was {} away from the alarm: check the clocks.",
                short_duration(distance)
            );
        }
        paragraphs.push(self.explanation.join(" "));
        paragraphs.push(excerpt.notes.join(" "));
        if let Some(setting) = &found.remedy {
            paragraphs
                .extend(setting.scenario.traps().iter().map(|trap| format!("Warning: {trap}.")));
            self.settings = vec![setting.assignments.join(" --set ")];
            self.lines_to_paste = setting.scenario.lines_to_paste();
        }
        IncidentReport {
            answer: format!("For the alarm of {}, the logs show {causes}. {remedy}", excerpt.alarm),
            explanation: paragraphs,
            title: format!("The simulated events, with times in {}:", excerpt.alarm.zone()),
            ..self
        }
    }

    /// Says that the logs do not explain an alarm.
    pub(crate) fn of_unexplained_alarm(excerpt: &Excerpt, runs: u32) -> IncidentReport {
        let events = events_text(excerpt.events.iter());
        let events = events.map_or("no loss, delay or pause".to_owned(), |text| {
            format!("nothing worse than {text}")
        });
        let others = "Logs of this kind cannot show a frozen machine, a broken connection, or a \
            monitor that was paused or overloaded. Also check the settings and the time zone.";
        IncidentReport {
            answer: format!(
                "The logs do not explain the alarm of {}. Within {} of it, they show {events}. The \
                 node was declared dead in none of {}.",
                excerpt.alarm,
                short_duration(ALARM_MARGIN_SECONDS),
                counted(runs.into(), "run")
            ),
            explanation: vec![others.to_owned(), excerpt.notes.join(" ")],
            clock: Clock(Some(excerpt.start)),
            ..IncidentReport::default()
        }
    }
}

/// The first events, without those that are negligible beside the first one.
fn events_text<'a>(events: impl Iterator<Item = &'a LogEvent>) -> Option<String> {
    let events: Vec<&LogEvent> = events.take(NAMED_EVENTS).collect();
    let limit = events.first()?.severity() / 10.0;
    let text = |event: &LogEvent| {
        let what = match event.kind {
            ReplayKind::Outage | ReplayKind::Loss => "an outage of up to",
            ReplayKind::Pause => "a pause of",
            ReplayKind::Latency => "a delay of",
        };
        format!("{what} {} {}", short_duration(event.severity()), event.source)
    };
    Some(
        events
            .into_iter()
            .filter(|event| event.severity() >= limit)
            .map(text)
            .collect::<Vec<_>>()
            .join(" and "),
    )
}
