//! Lists what happened before an incident, without a diagnosis.
//!
//! The bugs of a protocol lie in what its packets say, often those of a third node. Only its author
//! knows what they mean, so any cause that hbsim named would be a guess.
//!
//! The nodes *involved* are the one or two that a [`Case`] names, such as both leaders. Their
//! *partners* are the nodes with which they exchange packets. Each event that concerns them becomes
//! a [`Line`]. If there are too many lines, the last ones of each kind are kept: of 200 heartbeats
//! and one early vote, the report shows the vote and the last 49 heartbeats.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use hbsim_base::error::truncated;
use hbsim_base::units::{Span, Time, TimeRange};
use hbsim_sim::events::{ActiveFault, Event, EventFilter, RecordedEvents, TimedEvent};
use hbsim_sim::model::{DegradedLinks, FaultEffect, NodeId, Opinion};
use hbsim_sim::own::ProtocolFailure;
use hbsim_sim::results::{CrashRecord, History, WrongOpinion};
use hbsim_sim::scenario::Scenario;

use super::crash::crash_text;
use super::diagram::Diagram;
use super::event_lines::{fault_text, role_text};
use super::packets::{Packet, SHOWN_CHARS, packets_in};
use super::{IncidentEvent, IncidentReport, concerns_pair, earlier, format_duration, format_time};
use crate::answers::setup::list_text;

/// The events begin this many timeouts before an incident: one for the silence or the lease that
/// has just ended, and one for what led to it.
const TIMEOUTS_BEFORE: f64 = 2.0;
/// The diagram goes on for this share of that time, so that it shows the verdict or the new leader.
const SHARE_AFTER: f64 = 0.1;
/// A reader can follow about this many events.
const MAX_LINES: usize = 50;
/// Printed lines get the room that the other lines leave, but at least this much.
const ROOM_FOR_PRINTED_LINES: usize = 15;

/// What has gone wrong.
#[derive(Clone, Copy)]
pub(crate) enum Case<'a> {
    Exception(&'a ProtocolFailure),
    /// The older leader comes first.
    TwoLeaders {
        at: Time,
        leaders: [NodeId; 2],
    },
    /// The observer is the first one that held this opinion, if any did.
    FalsePositive {
        at: Time,
        node: NodeId,
        observer: Option<NodeId>,
    },
    WrongOpinion(&'a WrongOpinion),
    Crash(&'a CrashRecord),
}

/// The nodes and the time whose events show how a case came about.
pub(crate) struct Evidence<'a> {
    scenario: &'a Scenario,
    run: u32,
    case: Case<'a>,
    /// The nodes involved. The one that the case is about comes last.
    nodes: Vec<NodeId>,
    /// When the case happened.
    at: Time,
    /// The time whose events are listed.
    window: TimeRange<Time>,
    /// The diagram goes on a little longer than the list.
    end_of_diagram: Time,
}

/// An event that could be shown.
struct Line {
    /// Its position among all events.
    position: usize,
    at: Time,
    text: String,
    /// The nodes of its event: two for a packet or an opinion, and otherwise at most one. Nodes
    /// that are not involved are `None`, so that they all count as the same.
    nodes: Vec<Option<NodeId>>,
    /// Whether it is something that the protocol has printed.
    is_printed: bool,
}

impl<'a> Evidence<'a> {
    pub(crate) fn new(scenario: &'a Scenario, run: u32, case: Case<'a>) -> Evidence<'a> {
        let (at, nodes) = match case {
            Case::Exception(failure) => (failure.time, vec![failure.node]),
            Case::TwoLeaders { at, leaders } => (at, leaders.to_vec()),
            Case::FalsePositive { at, node, observer: Some(observer) } => {
                (at, vec![observer, node])
            }
            Case::FalsePositive { at, node, observer: None } => (at, vec![node]),
            Case::WrongOpinion(one) => (one.start, vec![one.pair.observer, one.pair.subject]),
            Case::Crash(crash) => (crash.at, vec![crash.node]),
        };

        let interval = scenario.heartbeat_timing().interval;
        let timeout = Span::from_seconds(scenario.time_scale().longest_timeout).max(interval);
        let window_length = timeout.scaled(TIMEOUTS_BEFORE);
        let end_of_run = Time::ZERO + scenario.duration;
        let (from, until) = match case {
            // What matters about a crash happens afterwards.
            Case::Crash(crash) => {
                (earlier(at, timeout), crash.declared.unwrap_or(at + window_length).min(end_of_run))
            }
            _ => (earlier(at, window_length), at),
        };
        let end_of_diagram = match case {
            Case::Exception(_) => until,
            _ => end_of_run.min(until + (until - from).scaled(SHARE_AFTER)),
        };
        Evidence {
            scenario,
            run,
            case,
            nodes,
            at,
            window: TimeRange { from, until },
            end_of_diagram,
        }
    }

    /// Selects the packets of the nodes involved, the opinions about them, and all that concerns a
    /// single node or the network.
    pub(crate) fn event_filter(&self) -> EventFilter {
        let nodes = self.nodes.clone();
        let selects = move |event: &Event| match event {
            Event::Message { .. } => event.nodes().any(|(_, node)| nodes.contains(&node)),
            _ => event.subject().is_none_or(|subject| nodes.contains(&subject)),
        };
        EventFilter {
            from: self.window.from,
            until: self.end_of_diagram,
            max_events: usize::MAX,
            selects: Arc::new(selects),
        }
    }

    /// Lists and draws the events. `trace_command` writes all events of the run.
    pub(crate) fn report(
        &self,
        event_log: &RecordedEvents,
        history: Option<&History>,
        trace_command: &str,
    ) -> IncidentReport {
        let TimeRange { from, until } = self.window;
        let events = Vec::from_iter(event_log.all().filter(|one| one.at <= until));
        let packets = packets_in(events.iter().copied());

        let all_lines = self.lines(&events, &packets);
        let total = all_lines.len();
        let lines = last_of_each_kind(limit_printed_lines(all_lines));

        let names = Vec::from_iter(self.nodes.iter().map(|node| self.scenario.node_name(*node)));
        let mut description = format!(
            "These are the packets from and to {} between {} and {}, and the events around them.",
            list_text(&names),
            format_time(from),
            format_time(until),
        );
        if lines.len() < total {
            description += &format!(
                " Only {} of {total} events are shown: the last of each kind.",
                lines.len()
            );
        }

        let answer = self.answer(&events);
        let diagram = Diagram {
            scenario: self.scenario,
            run: self.run,
            nodes: &self.nodes,
            packets: &packets_to_draw(packets, &lines, event_log),
            event_log,
            history,
            window: TimeRange { from, until: self.end_of_diagram },
            origin: self.at,
        };
        let mut chart = diagram.chart(&answer);
        chart.subtitle.clone_from(&description);

        // Only the list has lines from before the window.
        let mut title = description;
        if lines.first().is_some_and(|line| line.at < from) {
            title += " Earlier lines say what was already in effect.";
        }

        IncidentReport {
            answer,
            error: self.error().to_owned(),
            title,
            events: lines
                .into_iter()
                .map(|line| IncidentEvent { at: Some(line.at), text: line.text })
                .collect(),
            trace_command: format!(
                "{trace_command} --from {}s --until {}s",
                from.seconds().floor(),
                until.seconds().ceil()
            ),
            diagram: Some(chart),
            ..IncidentReport::default()
        }
    }

    /// A line for each packet, and for each other event that concerns the case.
    fn lines(&self, events: &[&TimedEvent], packets: &[Packet]) -> Vec<Line> {
        let mut partners = BTreeSet::from_iter(self.nodes.iter().copied());
        let mut packet_texts = BTreeMap::new();
        for packet in packets {
            partners.extend([packet.message.from, packet.message.to]);
            packet_texts.insert(packet.position, packet.text(self.scenario));
        }

        let mut lines = Vec::new();
        for (position, logged) in events.iter().enumerate() {
            let text =
                packet_texts.remove(&position).or_else(|| self.event_text(logged, &partners));
            let Some(text) = text else { continue };

            let if_involved = |(_, node)| self.nodes.contains(&node).then_some(node);
            let nodes = logged.event.nodes().map(if_involved).collect();
            let is_printed = matches!(logged.event, Event::Printed { .. });
            lines.push(Line { position, at: logged.at, text, nodes, is_printed });
        }
        lines
    }

    /// The first sentence, which says what has gone wrong.
    fn answer(&self, events: &[&TimedEvent]) -> String {
        let name = |node| self.scenario.node_name(node);
        let when = format!("At {} in run {}", format_time(self.at), self.run);
        match self.case {
            Case::Exception(failure) => {
                format!("{when}, the protocol failed on {}:", name(failure.node))
            }
            Case::TwoLeaders { leaders: [older, newer], .. } => {
                format!("{when}, both {} and {} were the leader.", name(older), name(newer))
            }
            Case::FalsePositive { node, .. } => {
                format!("{when}, {} was declared dead although it was alive.", name(node))
            }
            Case::WrongOpinion(opinion) => format!(
                "{when}, {} wrongly considered {} dead, for {}.",
                name(opinion.pair.observer),
                name(opinion.pair.subject),
                format_duration(opinion.end - opinion.start)
            ),
            Case::Crash(crash) => {
                // A hang also has a crash record, so only the events tell the two apart.
                let hangs = !events.iter().any(|TimedEvent { at, event }| {
                    *at == crash.at
                        && event.ends_process()
                        && event.nodes().any(|(_, node)| node == crash.node)
                });
                crash_text(crash, &name(crash.node), hangs, Time::ZERO + self.scenario.duration)
            }
        }
    }

    /// The message of the exception; empty in other cases.
    fn error(&self) -> &str {
        if let Case::Exception(failure) = self.case { failure.reason.trim() } else { "" }
    }

    /// Describes an event other than a packet, if it concerns the nodes involved or their partners.
    fn event_text(&self, logged: &TimedEvent, partners: &BTreeSet<NodeId>) -> Option<String> {
        let name = |node| self.scenario.node_name(node);
        let event = &logged.event;
        match *event {
            Event::FaultStarted(ref fault) | Event::FaultEnded(ref fault) => {
                let concerns = |node: &NodeId| {
                    partners
                        .iter()
                        .any(|other| concerns_pair(fault, Some(*other), *node, self.scenario))
                };
                if !self.nodes.iter().any(concerns) {
                    return None;
                }
                Some(fault_text(self.scenario, fault, event, self.links_of(fault)))
            }
            Event::ElectionRoleChanged { node, role, .. } if partners.contains(&node) => {
                Some(format!("{} {}", name(node), role_text(role)))
            }
            // The error already quotes what the program printed when it failed.
            Event::Printed { ref text, .. }
                if logged.at == self.at
                    && self.error().lines().any(|quoted| quoted.trim() == text.trim()) =>
            {
                None
            }
            Event::Printed { node, ref text } if partners.contains(&node) => {
                Some(format!("{} prints: {}", name(node), truncated(text, SHOWN_CHARS)))
            }
            // A takeover counts as a verdict, which would only repeat the roles.
            _ if matches!(self.case, Case::TwoLeaders { .. }) => None,
            _ => self.opinion_text(event),
        }
    }

    fn opinion_text(&self, event: &Event) -> Option<String> {
        let subject = self.scenario.node_name(event.subject()?);
        let (pair, action) = match *event {
            Event::WatchingStarted(pair) => (pair, format!("starts to watch {subject}")),
            Event::WatchingEnded(pair) => (pair, format!("stops watching {subject}")),
            Event::DeclaredDead { pair, .. } => {
                (pair, format!("declares {subject} dead for the cluster"))
            }
            Event::DeclaredAlive(pair) => {
                (pair, format!("declares {subject} alive for the cluster"))
            }
            Event::OpinionChanged(change) => match change.opinion {
                Opinion::Trusted => (change.pair, format!("trusts {subject} again")),
                Opinion::Suspected => (change.pair, format!("suspects {subject}")),
                Opinion::Dead => (change.pair, format!("declares {subject} dead")),
            },
            _ => return None,
        };
        Some(format!("{} {action}", self.scenario.node_name(pair.observer)))
    }

    /// Where a fault of the network is: `between n0 and n2`.
    fn links_of(&self, fault: &ActiveFault) -> String {
        let names = |ranges: &Vec<Range<u32>>| {
            Vec::from_iter(ranges.iter().map(|range| self.scenario.range_name(range))).join(",")
        };
        let mut sides = match &fault.effect {
            FaultEffect::Partition(partition) => partition.sides.iter().map(names).collect(),
            FaultEffect::Degradation(degradation) => match &degradation.links {
                DegradedLinks::Between(from, to) => {
                    return format!("from {} to {}", names(from), names(to));
                }
                DegradedLinks::ToAndFrom(nodes) => vec![names(nodes)],
            },
            _ => Vec::new(),
        };
        // A fault of each node, or of the leader, only gets its node when it starts.
        if sides.iter().all(String::is_empty) {
            sides = Vec::from_iter(fault.node.map(|node| self.scenario.node_name(node)));
        }
        if sides.len() == 1 {
            sides.push("the others".to_owned());
        }
        format!("between {}", list_text(&sides))
    }
}

/// The diagram draws those of `packets` that have a line. It ends a little later than the list, so
/// they are read again from the whole log, which may know what became of a packet on its way.
fn packets_to_draw(
    mut packets: Vec<Packet>,
    lines: &[Line],
    event_log: &RecordedEvents,
) -> Vec<Packet> {
    packets.retain(|packet| lines.iter().any(|line| line.position == packet.position));

    let mut drawn = packets_in(event_log.events.iter());
    drawn.retain(|packet| packets.iter().any(|one| one.message == packet.message));
    drawn
}

/// Drops the printed lines for which there is no room. Each can be a kind of its own, so
/// [`last_of_each_kind`] alone would let them push out the packets.
fn limit_printed_lines(lines: Vec<Line>) -> Vec<Line> {
    let (mut printed, mut kept): (Vec<_>, Vec<_>) =
        lines.into_iter().partition(|line| line.is_printed);
    let room = MAX_LINES.saturating_sub(kept.len()).max(ROOM_FOR_PRINTED_LINES);

    // The lines of the nodes involved move to the end, from which lines are taken. The sort is
    // stable, so later lines are taken before earlier ones. A printed line has exactly one node.
    let is_by_involved_node = |line: &Line| line.nodes[0].is_some();
    printed.sort_by_key(is_by_involved_node);
    kept.extend(printed.into_iter().rev().take(room));
    kept.sort_by_key(|line| line.position);
    kept
}

/// At most [`MAX_LINES`] of the lines. To keep only the very last ones would let routine heartbeats
/// push out the one packet that matters. So the last of each kind comes first, then the last but
/// one, and so on. Lines are of one kind if they differ only in numbers, and in nodes that are not
/// involved.
fn last_of_each_kind(lines: Vec<Line>) -> Vec<Line> {
    let mut counts = BTreeMap::new();
    let mut ranked = Vec::new();
    for line in lines.into_iter().rev() {
        let letters = line.text.replace(|c: char| !c.is_alphabetic(), "");
        let kind = (line.nodes.clone(), letters);
        let later_of_same_kind: &mut usize = counts.entry(kind).or_default();

        // Binary packets are all different, so each is the last of its kind. Then faults and roles
        // come first, which have at most one node, and packets of third nodes come last.
        let is_with_third_node = line.nodes.len() > 1 && line.nodes.contains(&None);
        let rank = (*later_of_same_kind, is_with_third_node, line.nodes.len());
        ranked.push((rank, line));
        *later_of_same_kind += 1;
    }
    // The sort is stable, so the later line wins a tie.
    ranked.sort_by_key(|(rank, _)| *rank);

    let mut lines = Vec::from_iter(ranked.into_iter().take(MAX_LINES).map(|(_, line)| line));
    lines.sort_by_key(|line| line.position);
    lines
}
