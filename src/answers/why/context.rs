//! Narrows the events of a run down to those that explain an incident.
//!
//! The events pass four filters, in this order:
//!
//! 1. [`filter_of_recording`] selects what the run records: all that the text needs, and some more
//!    for the diagram, which is drawn from these events.
//! 2. After the run, [`events_of_text`] drops what only the diagram needs. It applies
//!    `filter_of_text`, which the first filter is built on.
//! 3. [`IncidentContext::new`] finds the observer, which for a crash only the events can tell. Its
//!    closure `concerns` keeps what concerns the subject and that observer.
//! 4. If the silence that led to the suspicion is known, `drop_events_before_watching` keeps only
//!    the faults from the time before the observer began to watch the subject.
//!
//! The sentences rely on the result. For example, they never check whom an opinion is about.
//!
//! | kind of event | recorded (filter 1) | in the context (after filter 3) |
//! |---|---|---|
//! | opinion, verdict, other event of a pair | about the subject, by any observer | the same |
//! | fault | all | if it affects the subject, the observer or their link |
//! | delayed action, role in an election | all | of the subject or the observer |
//! | message | of the subject, or between monitors | between the subject and the observer |
//! | role message that the subject receives | all | all, for a wrong opinion |
//! | failed message of either node | if `any_loss_matters` | the same |
//! | new deadline | none | none |
//!
//! A *role message* says which monitor is active ([`ROLE_MESSAGE`]).
//!
//! For a crash without an observer, the context has all messages of the subject.

use std::sync::Arc;

use hbsim_base::units::{Time, TimeRange};
use hbsim_sim::events::{
    ActiveFault, Event, EventFilter, MessageStep, Period, ROLE_MESSAGE, RecordedEvents, Silence,
    TimedEvent,
};
use hbsim_sim::model::{DegradedLinks, FaultEffect, NodeId, Opinion, Partitions};
use hbsim_sim::results::{Cause, WrongOpinion};
use hbsim_sim::scenario::Scenario;

use super::{Incident, IncidentKind, crash, window};

/// Selects the events of the text, and those that only the diagram shows: the other messages of
/// the subject, reports between monitors, and a little time after the verdict.
pub(super) fn filter_of_recording(incident: &Incident<'_>) -> EventFilter {
    let of_text = filter_of_text(incident);
    let cluster = incident.scenario.cluster();
    let subject = incident.subject();
    let selects = move |event: &Event| {
        if let Event::Message { message, .. } = event {
            let ends = [message.from, message.to];
            let is_between_monitors = !ends.iter().any(|node| cluster.is_member(*node));
            if ends.contains(&subject) || is_between_monitors {
                return true;
            }
        }
        (of_text.selects)(event)
    };
    let until = of_text.until.max(window::of_diagram(incident).until);
    EventFilter { from: of_text.from, until, max_events: usize::MAX, selects: Arc::new(selects) }
}

/// Selects the events that the text needs: all faults, the opinions about the subject,
/// and the messages between it and its observer.
fn filter_of_text(incident: &Incident<'_>) -> EventFilter {
    let relays_heartbeats = incident.scenario.topology_properties().heartbeats.are_relayed;
    let subject = incident.subject();
    // Where other nodes pass heartbeats on, the loss of a message to or from a third node can
    // cause a wrong opinion, too.
    let (observer, any_loss_matters) = match incident.kind {
        IncidentKind::WrongOpinion(WrongOpinion { pair, cause, .. }) => {
            (Some(pair.observer), relays_heartbeats && *cause != Cause::ReportedByOther)
        }
        // Only the events will show who detected the crash, so any node may be the observer.
        IncidentKind::Crash(_) => (None, false),
    };

    let selects = move |event: &Event| match event {
        Event::Message { message, step, .. } => {
            let involves = |node| message.from == node || message.to == node;
            let is_direct = involves(subject) && observer.is_none_or(involves);
            // The subject may send its heartbeats to another monitor after such a message.
            let is_role = message.kind == ROLE_MESSAGE
                && message.to == subject
                && *step == MessageStep::Received;
            // The lost message may have contained a heartbeat of the subject.
            let is_loss = any_loss_matters
                && step.is_failure()
                && (involves(subject) || observer.is_some_and(involves));
            is_direct || is_role || is_loss
        }
        Event::DeadlineSet { .. } => false,
        _ => event.subject().is_none_or(|node| node == subject),
    };
    let TimeRange { from, until } = window::of_text(incident);
    EventFilter { from, until, max_events: usize::MAX, selects: Arc::new(selects) }
}

/// The recorded events without those that only the diagram shows.
pub(super) fn events_of_text(incident: &Incident<'_>, recorded: &RecordedEvents) -> RecordedEvents {
    let EventFilter { until, selects, .. } = filter_of_text(incident);
    let mut of_text = recorded.clone();
    of_text.events.retain(|logged| logged.at <= until && selects(&logged.event));
    of_text
}

/// What happened to the subject and the observer of an incident.
pub(super) struct IncidentContext<'a> {
    pub scenario: &'a Scenario,
    /// `None` for a crash whose events show no observer.
    pub observer: Option<NodeId>,
    pub subject: NodeId,
    /// The events in the table above. If `silence` is known, only faults are kept from the time
    /// before the observer began to watch the subject.
    pub events: Vec<&'a TimedEvent>,
    /// How long faults, opinions and so on lasted; until [`Time::NEVER`] if their end is not
    /// recorded.
    pub periods: Vec<Period>,
    /// When the observer suspected the subject before it declared it dead.
    pub suspected: Option<Time>,
    /// The silence that led to the suspicion.
    pub silence: Option<Silence>,
}

impl<'a> IncidentContext<'a> {
    /// `event_log` is the result of [`events_of_text`].
    pub(super) fn new(
        incident: &Incident<'a>,
        event_log: &'a RecordedEvents,
    ) -> IncidentContext<'a> {
        let scenario = incident.scenario;
        let subject = incident.subject();

        // Who declared the subject dead, and when.
        let (observer, declared) = match incident.kind {
            IncidentKind::WrongOpinion(opinion) => (Some(opinion.pair.observer), opinion.start),
            IncidentKind::Crash(crash) => {
                let observer = crash::detecting_observer(crash, event_log)
                    .or_else(|| crash::crashed_observer(scenario, event_log));
                (observer, crash.first_detected.unwrap_or(Time::NEVER))
            }
        };

        let concerns = |event: &Event| match event {
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                concerns_pair(fault, observer, subject, scenario)
            }
            Event::ActionDelayed(node)
            | Event::ActionQueued(node)
            | Event::ElectionRoleChanged { node, .. } => {
                *node == subject || Some(*node) == observer
            }
            // For a crash, `filter_of_text` did not know the observer, and kept the messages
            // between the subject and any node. So only the observer is left to check. For a wrong
            // opinion, that filter has already chosen the right messages.
            Event::Message { message, .. } if matches!(incident.kind, IncidentKind::Crash(_)) => {
                observer.is_none_or(|node| message.from == node || message.to == node)
            }
            _ => true,
        };
        let events = event_log.all().filter(|logged| concerns(&logged.event)).collect();
        let mut periods = event_log.periods(Time::NEVER);
        periods.retain(|period| concerns(&period.event));

        let mut context = IncidentContext {
            scenario,
            observer,
            subject,
            events,
            periods,
            suspected: None,
            silence: None,
        };

        // The last suspicion before the verdict is the one that led to it.
        for logged in &context.events {
            if let Event::OpinionChanged(change) = logged.event
                && Some(change.pair.observer) == observer
                && change.opinion == Opinion::Suspected
                && logged.at <= declared
            {
                context.suspected = Some(logged.at);
                context.silence = change.silence;
            }
        }

        if let Some(silence) = context.silence {
            context.drop_events_before_watching(silence.since);
        }
        context
    }

    /// An observer can start to watch the subject several times, for example after a restart.
    /// Drops the events before the last such start up to `time`, except for the faults.
    fn drop_events_before_watching(&mut self, time: Time) {
        let is_start =
            |logged: &&TimedEvent| logged.at <= time && self.starts_watching(&logged.event);
        let Some(start) = self.events.iter().rposition(is_start) else { return };

        let while_watching = self.events.split_off(start);
        self.events
            .retain(|logged| matches!(logged.event, Event::FaultStarted(_) | Event::FaultEnded(_)));
        self.events.extend(while_watching);
    }

    pub(super) fn name(&self, node: NodeId) -> String {
        self.scenario.node_name(node)
    }

    pub(super) fn subject_name(&self) -> String {
        self.name(self.subject)
    }

    pub(super) fn is_observer(&self, node: NodeId) -> bool {
        Some(node) == self.observer
    }

    /// Whether the observer starts to watch the subject with this event.
    pub(super) fn starts_watching(&self, event: &Event) -> bool {
        matches!(event, Event::WatchingStarted(pair) if self.is_observer(pair.observer))
    }

    /// Whether the subject hangs at this time.
    pub(super) fn subject_hangs(&self, time: Time) -> bool {
        let hang =
            self.last_fault(Some(self.subject), time, |effect| matches!(effect, FaultEffect::Hang));
        hang.is_some_and(|hang| time <= hang.until)
    }

    /// Whether an action kills the subject at this time.
    pub(super) fn subject_is_killed(&self, time: Time) -> bool {
        self.last_fault(Some(self.subject), time, is_crash).is_some_and(|crash| {
            crash.from == time
                && matches!(&crash.event, Event::FaultStarted(fault) if fault.by_action)
        })
    }

    /// The last fault that began before `time`, with this effect on `node`. Without a node, any
    /// fault with the effect counts, such as a partition.
    pub(super) fn last_fault(
        &self,
        node: Option<NodeId>,
        time: Time,
        has_effect: fn(&FaultEffect) -> bool,
    ) -> Option<&Period> {
        self.periods.iter().rfind(|period| {
            let Event::FaultStarted(fault) = &period.event else { return false };
            period.from <= time
                && has_effect(&fault.effect)
                && (node.is_none() || fault.node == node)
        })
    }
}

pub(super) fn is_crash(effect: &FaultEffect) -> bool {
    matches!(effect, FaultEffect::Crash { .. })
}

/// Whether a fault affects the observer, the subject, or the link between them.
pub(super) fn concerns_pair(
    fault: &ActiveFault,
    observer: Option<NodeId>,
    subject: NodeId,
    scenario: &Scenario,
) -> bool {
    let pair = [Some(subject), observer];
    let contains = |ranges: &[std::ops::Range<u32>], node: Option<NodeId>| {
        node.is_some_and(|node| ranges.iter().any(|range| range.contains(&node.0)))
    };
    match &fault.effect {
        FaultEffect::Partition(partition) => {
            // Ask the model of the network whether this partition alone separates the two.
            let mut partitions = Partitions::default();
            partitions.start(fault.id, partition, scenario.cluster(), fault.node);
            let blocks =
                |from, to| partitions.blocks_channel(partition.channel.unwrap_or(0), from, to);
            observer.is_some_and(|node| blocks(node, subject) || blocks(subject, node))
        }
        FaultEffect::Degradation(degradation) => match &degradation.links {
            // Without a list of nodes, the fault got its node when it started.
            DegradedLinks::ToAndFrom(nodes) if nodes.is_empty() => pair.contains(&fault.node),
            DegradedLinks::ToAndFrom(nodes) => pair.into_iter().any(|node| contains(nodes, node)),
            DegradedLinks::Between(from, to) => {
                contains(from, Some(subject)) && contains(to, observer)
                    || contains(from, observer) && contains(to, Some(subject))
            }
        },
        FaultEffect::Surge { .. } => scenario.load().is_some(),
        _ => pair.contains(&fault.node),
    }
}
