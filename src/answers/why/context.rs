//! Narrows the events of a run down to those that explain an incident.
//!
//! A run records what [`event_filter`] selects: the faults, the opinions about the subject, and its
//! messages. The diagram draws on all of these. The text is only about the subject and one
//! observer, so [`IncidentContext`] leaves out the faults and most messages of third nodes.
//!
//! For example, if m0 has wrongly considered n3 dead, the context has a pause of m0 but no pause of
//! n4, and the heartbeats from n3 to m0 but not those to m1. It has the opinions of both monitors.
//! For a crash in a hierarchy, it also has what disturbs the *uplink*, over which the observer
//! reports to the global monitors.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use hbsim_base::units::{Time, TimeRange};
use hbsim_sim::events::{
    ActiveFault, Event, EventFilter, MessageInfo, MessageStep, OpinionChange, Period, ROLE_MESSAGE,
    RecordedEvents, Silence, TimedEvent,
};
use hbsim_sim::model::{
    DegradedLinks, FaultEffect, NodeId, NodeRole, Opinion, Partitions, TopologyConfig,
};
use hbsim_sim::results::{Cause, CrashOutcome, CrashRecord};
use hbsim_sim::scenario::Scenario;

use super::{Incident, IncidentKind, window};
use crate::answers::timeline::node_periods::is_among;

/// Selects the events that the text or the diagram needs.
pub(super) fn event_filter(incident: &Incident<'_>) -> EventFilter {
    let cluster = incident.scenario.cluster();
    let subject = incident.subject();
    let indirect_observer = indirect_observer(incident);
    let TimeRange { from, until } = window::of_text(incident);
    let end_of_messages = until.max(window::of_diagram(incident).until);
    let selects = move |event: &Event| match event {
        Event::Message { message, .. } if message.sent > end_of_messages => false,
        Event::Message { message, step, .. } => {
            let is_between_monitors =
                !cluster.is_member(message.from) && !cluster.is_member(message.to);
            let may_be_missed =
                step.is_failure() && indirect_observer.is_some_and(|node| involves(message, node));
            involves(message, subject) || is_between_monitors || may_be_missed
        }
        Event::DeadlineSet { .. } => false,
        _ => event.subject().is_none_or(|node| node == subject),
    };

    let until = end_of_messages.max(time_to_count_observers(incident));
    EventFilter { from, until, max_events: usize::MAX, selects: Arc::new(selects) }
}

/// When it matters which other nodes are down. An unobserved crash lacks observers for most of its
/// time, so its middle shows which ones, even if the listed events end long before.
fn time_to_count_observers(incident: &Incident<'_>) -> Time {
    if let IncidentKind::Crash(crash) = incident.kind
        && crash.outcome(incident.scenario.time_to_detect()) == CrashOutcome::Unobserved
    {
        return crash.at + crash.length(incident.outcome.end).fraction(0.5);
    }
    window::of_text(incident).until
}

/// The other nodes that are down at [`time_to_count_observers`], and since when.
fn other_nodes_down(incident: &Incident<'_>, log: &RecordedEvents) -> Vec<(NodeId, Time)> {
    let time = time_to_count_observers(incident);
    let mut down = Vec::new();
    for period in log.periods(Time::NEVER) {
        if let Event::FaultStarted(ActiveFault { node: Some(node), effect, .. }) = &period.event
            && effect.ends_process()
            && *node != incident.subject()
            && (period.from..period.until).contains(&time)
        {
            down.push((*node, period.from));
        }
    }
    down
}

/// The observer of a wrong opinion, if it has missed heartbeats that other nodes pass on. Then even
/// a failed message from or to a third node can be the cause.
fn indirect_observer(incident: &Incident<'_>) -> Option<NodeId> {
    let IncidentKind::WrongOpinion(opinion) = incident.kind else { return None };
    let are_relayed = incident.scenario.topology_properties().heartbeats.are_relayed;
    (are_relayed && opinion.cause != Cause::ReportedByOther).then_some(opinion.pair.observer)
}

/// What happened to the subject and the observer of an incident.
pub(super) struct IncidentContext<'a> {
    pub scenario: &'a Scenario,
    /// `None` for a crash whose events show no observer.
    pub observer: Option<NodeId>,
    pub subject: NodeId,
    /// All opinions and verdicts in here are about the subject, but can be those of any observer.
    pub events: Vec<TimedEvent>,
    /// How long faults, opinions and so on lasted; until [`Time::NEVER`] if their end is not
    /// recorded.
    pub periods: Vec<Period>,
    /// See [`other_nodes_down`].
    pub down: Vec<(NodeId, Time)>,
    /// When the observer suspected the subject before it declared it dead.
    pub suspected: Option<Time>,
    /// The silence that led to the suspicion.
    pub silence: Option<Silence>,
}

impl<'a> IncidentContext<'a> {
    pub(super) fn new(incident: &Incident<'a>, mut log: RecordedEvents) -> Self {
        let scenario = incident.scenario;
        let down = other_nodes_down(incident, &log);
        let end = window::of_text(incident).until;
        log.events.retain(|logged| logged.at <= end);

        // Who declared the subject dead, and when.
        let (observer, declared) = match incident.kind {
            IncidentKind::WrongOpinion(opinion) => (Some(opinion.pair.observer), opinion.start),
            IncidentKind::Crash(crash) => {
                (observer_of(crash, scenario, &log), crash.first_detected.unwrap_or(Time::NEVER))
            }
        };
        let subject = incident.subject();
        let is_wrong_opinion = matches!(incident.kind, IncidentKind::WrongOpinion(_));
        let indirect_observer = indirect_observer(incident);

        let is_relevant = |event: &Event| match event {
            _ if !is_wrong_opinion && disturbs_uplink(event, observer, scenario) => true,
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                concerns_pair(fault, observer, subject, scenario)
            }
            Event::ActionDelayed(node)
            | Event::ActionQueued(node)
            | Event::ElectionRoleChanged { node, .. } => {
                *node == subject || Some(*node) == observer
            }
            Event::Message { message, .. } if is_between(message, subject, observer) => true,
            // A message from or to a third node only matters if it can have cost the observer a
            // heartbeat: by failing, or by sending the subject to another monitor.
            Event::Message { message, step, .. } if step.is_failure() => indirect_observer
                .is_some_and(|node| involves(message, node) || involves(message, subject)),
            Event::Message { message, step, .. } => {
                is_wrong_opinion && announces_monitor(message, *step, subject)
            }
            _ => true,
        };
        let events = log.all().filter(|logged| is_relevant(&logged.event)).cloned().collect();
        let mut periods = log.periods(Time::NEVER);
        periods.retain(|period| is_relevant(&period.event));
        let mut context = IncidentContext {
            scenario,
            observer,
            subject,
            events,
            periods,
            down,
            suspected: None,
            silence: None,
        };

        // The last suspicion before the verdict is the one that led to it.
        for (at, change) in context.opinions_until(declared) {
            if context.is_observer(change.pair.observer) && change.opinion == Opinion::Suspected {
                context.suspected = Some(at);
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
            |logged: &TimedEvent| logged.at <= time && self.starts_watching(&logged.event);
        let Some(start) = self.events.iter().rposition(is_start) else { return };

        let while_watching = self.events.split_off(start);
        self.events
            .retain(|logged| matches!(logged.event, Event::FaultStarted(_) | Event::FaultEnded(_)));
        self.events.extend(while_watching);
    }

    /// When any observer changed its opinion of the subject, up to and including `time`.
    pub(super) fn opinions_until(&self, time: Time) -> Vec<(Time, OpinionChange)> {
        let mut opinions = Vec::new();
        for logged in &self.events {
            if let Event::OpinionChanged(change) = logged.event
                && logged.at <= time
            {
                opinions.push((logged.at, change));
            }
        }
        opinions
    }

    /// Each step of each message, such as its sending or its loss, with the time of the step.
    pub(super) fn message_steps(&self) -> impl Iterator<Item = (Time, MessageInfo, MessageStep)> {
        self.events.iter().filter_map(|logged| match logged.event {
            Event::Message { message, step, .. } => Some((logged.at, message, step)),
            _ => None,
        })
    }

    /// Whether a node other than the observer tells the subject which monitor is active.
    pub(super) fn announces_other_monitor(&self, message: &MessageInfo, step: MessageStep) -> bool {
        announces_monitor(message, step, self.subject)
            && self.observer.is_some_and(|observer| observer != message.from)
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
            self.last_fault(self.subject, time, |effect| matches!(effect, FaultEffect::Hang));
        hang.is_some_and(|hang| time <= hang.until)
    }

    /// Whether the subject begins a planned leave at this time.
    pub(super) fn subject_leaves(&self, time: Time) -> bool {
        let is_leave = |effect: &FaultEffect| matches!(effect, FaultEffect::Leave { .. });
        self.last_fault(self.subject, time, is_leave).is_some_and(|leave| leave.from == time)
    }

    /// Whether an action kills the subject at this time.
    pub(super) fn subject_is_killed(&self, time: Time) -> bool {
        self.last_fault(self.subject, time, FaultEffect::ends_process).is_some_and(|crash| {
            crash.from == time
                && matches!(&crash.event, Event::FaultStarted(fault) if fault.by_action)
        })
    }

    /// The last fault with this effect on `node` that began up to `time`.
    pub(super) fn last_fault(
        &self,
        node: NodeId,
        time: Time,
        has_effect: fn(&FaultEffect) -> bool,
    ) -> Option<&Period> {
        self.faults_until(time, |fault| has_effect(&fault.effect) && fault.node == Some(node))
            .last()
    }

    /// The fault that has covered most of a period, or else the last one before it.
    pub(super) fn longest_fault(
        &self,
        during: Range<Time>,
        is_wanted: impl Fn(&ActiveFault) -> bool,
    ) -> Option<&Period> {
        self.faults_until(during.end, is_wanted).max_by_key(|period| {
            let start = period.from.max(during.start);
            period.until.min(during.end).max(start) - start
        })
    }

    /// Whether a fault keeps this node from sending and reading messages.
    pub(super) fn pauses(&self, fault: &ActiveFault, node: NodeId) -> bool {
        let is_paused = if fault.effect.stalls_application() {
            let process = self.scenario.topology_properties().process;
            process.application_sends || (node == self.subject && process.needs_application())
        } else {
            matches!(fault.effect, FaultEffect::Pause(_))
        };
        is_paused && fault.node == Some(node)
    }

    pub(super) fn faults_until(
        &self,
        time: Time,
        is_wanted: impl Fn(&ActiveFault) -> bool,
    ) -> impl Iterator<Item = &Period> {
        self.periods.iter().filter(move |period| {
            let Event::FaultStarted(fault) = &period.event else { return false };
            period.from <= time && is_wanted(fault)
        })
    }
}

/// The observer that first detected a crash, or else the one that most likely should have.
fn observer_of(crash: &CrashRecord, scenario: &Scenario, log: &RecordedEvents) -> Option<NodeId> {
    let mut received: BTreeMap<NodeId, usize> = BTreeMap::new();
    for logged in &log.events {
        match logged.event {
            Event::OpinionChanged(change)
                if change.opinion == Opinion::Dead && Some(logged.at) == crash.first_detected =>
            {
                return Some(change.pair.observer);
            }
            Event::Message { message, step: MessageStep::Received, .. }
                if message.from == crash.node =>
            {
                *received.entry(message.to).or_default() += 1;
            }
            _ => (),
        }
    }

    // Nobody has detected it, so take the node that received most messages from the crashed one.
    if let Some((node, _)) = received.into_iter().min_by_key(|(_, count)| Reverse(*count)) {
        return Some(node);
    }

    // Nobody has received any, perhaps because a monitor or a coordinator has crashed, too.
    let crashed = log.all().filter_map(|logged| match &logged.event {
        Event::FaultStarted(fault) if fault.effect.ends_process() => fault.node,
        _ => None,
    });
    let region = scenario.group_of(crash.node);
    let could_have_watched =
        |node: &NodeId| !scenario.cluster().is_member(*node) && scenario.group_of(*node) == region;
    crashed.filter(could_have_watched).last()
}

fn involves(message: &MessageInfo, node: NodeId) -> bool {
    message.from == node || message.to == node
}

/// Whether a message goes from one of the two to the other. An unknown observer can be any node.
pub(super) fn is_between(message: &MessageInfo, subject: NodeId, observer: Option<NodeId>) -> bool {
    involves(message, subject) && observer.is_none_or(|node| involves(message, node))
}

/// Whether the subject learns which monitor is active. Its heartbeats may go elsewhere after that.
fn announces_monitor(message: &MessageInfo, step: MessageStep, subject: NodeId) -> bool {
    message.kind == ROLE_MESSAGE && step == MessageStep::Received && message.to == subject
}

/// Whether this is a fault between the observer and a global monitor, or a report that has failed.
fn disturbs_uplink(event: &Event, observer: Option<NodeId>, scenario: &Scenario) -> bool {
    scenario.cluster().nodes_with_role(NodeRole::Global).any(|global| match event {
        Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
            concerns_pair(fault, observer, global, scenario)
        }
        Event::Message { message, step, .. } => {
            step.is_failure() && Some(message.from) == observer && message.to == global
        }
        _ => false,
    })
}

/// Whether a fault affects the observer, the subject, or the link between them.
pub(super) fn concerns_pair(
    fault: &ActiveFault,
    observer: Option<NodeId>,
    subject: NodeId,
    scenario: &Scenario,
) -> bool {
    let pair = [Some(subject), observer];
    let has_observer = |nodes| observer.is_some_and(|node| is_among(node, nodes));
    match &fault.effect {
        FaultEffect::Partition(partition) => {
            // Ask the model of the network whether this partition alone separates the two.
            let mut partitions = Partitions::default();
            partitions.start(fault.id, partition, scenario.cluster(), fault.node, Time::ZERO);
            // A partition without a channel blocks all of them, so it is enough to test the first.
            let blocks =
                |from, to| partitions.blocks_channel(partition.channel.unwrap_or(0), from, to);
            observer.is_some_and(|node| blocks(node, subject) || blocks(subject, node))
        }
        FaultEffect::Degradation(degradation) => match &degradation.links {
            // Without a list of nodes, the fault got its node when it started.
            DegradedLinks::ToAndFrom(nodes) if nodes.is_empty() => pair.contains(&fault.node),
            DegradedLinks::ToAndFrom(nodes) => is_among(subject, nodes) || has_observer(nodes),
            DegradedLinks::Between(from, to) => {
                (is_among(subject, from) && has_observer(to))
                    || (has_observer(from) && is_among(subject, to))
            }
        },
        FaultEffect::Surge { .. } => scenario.load().is_some(),
        _ => pair.contains(&fault.node) || hits_store(fault, scenario),
    }
}

/// Whether a fault hits the store of a lease, through which all heartbeats pass.
pub(super) fn hits_store(fault: &ActiveFault, scenario: &Scenario) -> bool {
    matches!(scenario.topology, TopologyConfig::Lease(_))
        && fault.node.is_some_and(|node| !scenario.cluster().is_member(node))
}
