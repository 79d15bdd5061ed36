//! Explains a single wrong opinion or a single crash: what happened, and which setting prevented
//! the wrong opinion in a repeated run. Where hbsim cannot know the cause, [`Evidence`] only lists
//! the events.
//!
//! - An *incident* is the wrong opinion or the crash. Its *subject* is the node that was considered
//!   dead or has crashed, and its *observer* is the node that judged the subject.
//! - A wrong opinion is *relayed* if the observer only took it over from another node.
//!
//! The outcome of a run lists its incidents, but has no events. So there are three steps:
//!
//! 1. The caller repeats the run, and records what [`Incident::event_filter`] selects.
//! 2. [`Incident::explain`] narrows these events down to an [`IncidentContext`].
//! 3. The module `wrong_opinion` or `crash` turns that context into an [`IncidentReport`].
//!
//! The module `window` chooses the time of these events, and `context` their kinds.

mod context;
mod crash;
mod diagram;
mod event_lines;
mod evidence;
mod packets;
mod remedies;
mod repetitions;
mod report;
mod window;
mod wrong_opinion;

use hbsim_base::units::{Span, Time};
use hbsim_report::chart::Chart;
use hbsim_sim::events::{Event, EventFilter, RecordedEvents, TimedEvent};
use hbsim_sim::model::NodeId;
use hbsim_sim::results::{Cause, CrashRecord, History, MAX_WRONG_OPINIONS, Outcome, WrongOpinion};
use hbsim_sim::scenario::Scenario;

use super::setup::format_duration;
use context::{IncidentContext, concerns_pair};
use diagram::Diagram;
pub(crate) use evidence::{Case, Evidence};
use packets::packets_in;
use report::{IncidentEvent, IncidentReport};

/// The maximum number of lines of events.
const MAX_EVENT_LINES: usize = 60;

/// The wrong opinion or the crash to explain.
#[derive(Clone, Copy)]
pub(crate) struct Incident<'a> {
    /// The scenario in which it happened.
    pub scenario: &'a Scenario,
    /// The number of the run.
    pub run: u32,
    /// Its number among the wrong opinions or crashes of the run, from 1.
    pub number: usize,
    /// The wrong opinion or the crash itself.
    pub kind: IncidentKind<'a>,
    /// The outcome of the run.
    pub outcome: &'a Outcome,
    /// What happened to its nodes. Not needed for an opinion that is a verdict by itself.
    pub history: Option<&'a History>,
}

/// A wrong opinion or a crash.
#[derive(Clone, Copy)]
pub(crate) enum IncidentKind<'a> {
    /// An observer considered a subject dead that was up.
    WrongOpinion(&'a WrongOpinion),
    /// A node crashed.
    Crash(&'a CrashRecord),
}

/// Repeats the run with a setting in the syntax of `--set`, and without it. Returns `None` if the
/// setting is invalid, or must not be suggested to this user.
type TrySetting<'a> = &'a dyn Fn(&str) -> Option<Outcomes>;

/// The outcomes of the same run before and after a setting was changed.
pub(crate) struct Outcomes {
    pub before: Outcome,
    pub after: Outcome,
}

impl<'a> Incident<'a> {
    fn subject(&self) -> NodeId {
        match self.kind {
            IncidentKind::WrongOpinion(opinion) => opinion.pair.subject,
            IncidentKind::Crash(crash) => crash.node,
        }
    }

    /// The length of this many heartbeat intervals.
    fn intervals(&self, count: u64) -> Span {
        self.scenario.heartbeat_timing().interval.times(count)
    }

    /// Selects the events that [`Self::explain`] needs.
    pub(crate) fn event_filter(&self) -> EventFilter {
        context::event_filter(self)
    }

    /// The wrong opinion from which a relayed one comes, and its number. Of the earlier ones that were
    /// not relayed themselves, it is the first that still lasts, or else the last. `None` if the
    /// incident is no relayed opinion.
    fn original_opinion(&self) -> Option<(usize, &'a WrongOpinion)> {
        let IncidentKind::WrongOpinion(wrong_opinion) = self.kind else { return None };
        if wrong_opinion.cause != Cause::ReportedByOther {
            return None;
        }
        let others = (1..).zip(&self.outcome.wrong_opinions);
        let originals = others.filter(|(_, other)| {
            other.pair.subject == wrong_opinion.pair.subject
                && other.cause != Cause::ReportedByOther
                && other.start <= wrong_opinion.start
        });
        let lasting = originals.clone().filter(|(_, other)| other.end >= wrong_opinion.start);
        lasting
            .min_by_key(|(_, other)| other.start)
            .or_else(|| originals.max_by_key(|(_, other)| other.start))
    }

    /// Whether the wrong opinion did not happen in another run with this outcome. For a crash,
    /// there is nothing to prevent, so any outcome will do.
    pub(crate) fn is_prevented_in(&self, outcome: &Outcome) -> bool {
        let IncidentKind::WrongOpinion(wrong_opinion) = self.kind else { return true };

        // A run only lists its first wrong opinions. A list that ends too early proves nothing.
        let is_list_long_enough = outcome.wrong_opinions.len() < MAX_WRONG_OPINIONS
            || outcome.wrong_opinions.last().is_some_and(|last| last.start > wrong_opinion.end);

        let elects_leader = self.scenario.topology_properties().elects_leader;
        let is_same_incident = |other: &WrongOpinion| {
            // With a longer timeout, the same silence can cause the wrong opinion at a later time.
            let is_same_silence = other.last_heartbeat.is_some()
                && other.last_heartbeat == wrong_opinion.last_heartbeat;
            let hits_same_nodes = other.pair == wrong_opinion.pair
                && (other.start <= wrong_opinion.end || is_same_silence);
            // With other settings, another node may have won the election, and is hit instead.
            let hits_other_leader = elects_leader && other.cause == wrong_opinion.cause;
            other.end >= wrong_opinion.start && (hits_same_nodes || hits_other_leader)
        };
        is_list_long_enough && !outcome.wrong_opinions.iter().any(is_same_incident)
    }

    /// Whether the wrong opinion does not happen when the run is repeated with this setting.
    fn is_prevented_by(&self, setting: &str, try_setting: TrySetting<'_>) -> bool {
        try_setting(setting).is_some_and(|outcomes| self.is_prevented_in(&outcomes.after))
    }

    /// Explains the incident with the recorded events. A setting is suggested only if `try_setting`
    /// shows that it helps.
    pub(crate) fn explain(
        &self,
        event_log: &RecordedEvents,
        try_setting: TrySetting<'_>,
    ) -> IncidentReport {
        let context = IncidentContext::new(self, event_log.clone());
        let mut report = match self.kind {
            IncidentKind::WrongOpinion(opinion) => {
                wrong_opinion::explain_wrong_opinion(self, opinion, &context, try_setting)
            }
            IncidentKind::Crash(crash) => crash::explain_crash(self, crash, &context),
        };
        report.explanation.retain(|paragraph| !paragraph.is_empty());
        IncidentReport {
            events: repetitions::collapse(&event_lines::event_lines(&context), MAX_EVENT_LINES),
            diagram: Some(self.diagram(&context, event_log, &report.answer)),
            ..report
        }
    }

    fn diagram(
        &self,
        context: &IncidentContext<'_>,
        event_log: &RecordedEvents,
        title: &str,
    ) -> Chart {
        let window = window::of_diagram(self);
        let is_drawn = |logged: &&TimedEvent| (window.from..=window.until).contains(&logged.at);
        let events = event_log.events.iter().filter(is_drawn);

        // From top to bottom, the lanes are: the node that decides for the cluster, the observer,
        // the node whose opinion was relayed, and the subject. No node gets two lanes.
        let decider = events.clone().find_map(|logged| match logged.event {
            Event::DeclaredDead { pair, .. } => Some(pair.observer),
            _ => None,
        });
        let original_observer = self.original_opinion().map(|(_, opinion)| opinion.pair.observer);
        let mut nodes = vec![context.subject];
        for node in [original_observer, context.observer, decider].into_iter().flatten() {
            if !nodes.contains(&node) {
                nodes.insert(0, node);
            }
        }

        // Where nodes forward heartbeats, any message of the subject can bring one to the observer.
        let heartbeats_are_forwarded = self.scenario.topology_properties().heartbeats.are_relayed;
        let mut packets = packets_in(events);
        packets.retain(|packet| {
            let ends = [packet.message.from, packet.message.to];
            let is_among_nodes = ends.iter().all(|node| nodes.contains(node));
            is_among_nodes || (heartbeats_are_forwarded && packet.message.from == context.subject)
        });

        let diagram = Diagram {
            scenario: self.scenario,
            run: self.run,
            nodes: &nodes,
            packets: &packets,
            event_log,
            history: self.history,
            window,
            origin: match self.kind {
                IncidentKind::WrongOpinion(opinion) => opinion.start,
                IncidentKind::Crash(crash) => crash.at,
            },
        };
        let mut chart = diagram.chart(title);
        if heartbeats_are_forwarded {
            chart.subtitle = format!(
                "News about {} also travels between other nodes. Those messages are not drawn.",
                context.subject_name()
            );
        }
        chart
    }

    /// Names the scenario and the run.
    fn run_label(&self) -> String {
        let name = &self.scenario.name;
        match self.scenario.replications {
            1 => name.clone(),
            _ => format!("{name}, run {}", self.run),
        }
    }
}

/// `time - span`, but not before the start of the run.
fn earlier(time: Time, span: Span) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(span.nanos()))
}

/// `12.345 s`.
pub(super) fn format_time(time: Time) -> String {
    format!("{:.3} s", time.seconds())
}
