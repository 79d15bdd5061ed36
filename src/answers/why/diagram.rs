//! Draws an incident as a sequence diagram: a lane for each node involved, and the messages between
//! them.
//!
//! A *lane* is a horizontal strip that shows one node over time, and a message is an arrow from one
//! lane to another. The *subject*, which the incident is about, has the bottom lane. Nodes that are
//! not involved, but send or receive one of the messages, go directly above it. For example, the
//! lanes can be `n1`, `n4`, `n7`, or with many such nodes `n1`, `12 others`, `n7`.

use std::collections::BTreeSet;

use hbsim_base::units::{Time, TimeRange, counted};
use hbsim_report::chart::{Arrow, Chart, Drawing, Fate, Lane};
use hbsim_sim::events::{Event, MessageStep, RecordedEvents};
use hbsim_sim::model::NodeId;
use hbsim_sim::results::History;
use hbsim_sim::scenario::Scenario;

use super::format_time;
use super::packets::Packet;
use crate::answers::charts::time_axis;
use crate::answers::timeline::node_periods::{DeadFor, MAJORITY, NodePeriods, Seconds, in_seconds};

/// If there would be more lanes, the nodes that are not involved share one lane.
const MAX_LANES: usize = 5;
/// More arrows could not be told apart, so the diagram leaves out the earliest ones.
const MAX_ARROWS: usize = 300;

pub(super) struct Diagram<'a> {
    pub scenario: &'a Scenario,
    pub run: u32,
    /// The nodes involved, from top to bottom. The last one is the subject.
    pub nodes: &'a [NodeId],
    pub packets: &'a [Packet],
    pub event_log: &'a RecordedEvents,
    /// The source of the verdicts, if the majority decides.
    pub history: Option<&'a History>,
    pub window: TimeRange<Time>,
    /// The time 0 of the axis.
    pub origin: Time,
}

impl Diagram<'_> {
    pub(super) fn chart(&self, title: &str) -> Chart {
        // If there are too many packets, the diagram begins after those that are left out.
        let mut drawn_s = in_seconds(self.window.from, self.window.until);
        let (omitted, packets) =
            self.packets.split_at(self.packets.len().saturating_sub(MAX_ARROWS));
        if let Some(last) = omitted.last() {
            drawn_s.from = last.at.seconds();
        }

        // The nodes that are not involved go between the subject and its observer.
        let ends = packets.iter().flat_map(|packet| [packet.message.from, packet.message.to]);
        let others = BTreeSet::from_iter(ends.filter(|node| !self.nodes.contains(node)));
        let place_of_others = self.nodes.len() - 1;
        let mut nodes = self.nodes.to_vec();
        let mut lanes;
        if nodes.len() + others.len() <= MAX_LANES {
            nodes.splice(place_of_others..place_of_others, others);
            lanes = self.lanes(nodes, drawn_s);
        } else {
            lanes = self.lanes(nodes, drawn_s);
            let name = format!("{} others", others.len());
            lanes.insert(place_of_others, Lane { name, ..Lane::default() });
        }

        // An arrow belongs to the lane of its sender. A node without a lane uses the shared one.
        for packet in packets {
            let [from, to] = [packet.message.from, packet.message.to].map(|node| {
                let name = self.scenario.node_name(node);
                lanes.iter().position(|lane| lane.name == name).unwrap_or(place_of_others)
            });
            lanes[from].messages.push(self.arrow(packet, to));
        }

        let origin = self.origin.seconds();
        for lane in &mut lanes {
            lane.count_time_from(origin);
        }
        let x = time_axis(format!("time since {} in run {}", format_time(self.origin), self.run));
        let summary =
            format!("A sequence diagram of {}.", counted(packets.len() as f64, "message"));
        let drawing =
            Drawing::Lanes { x, lanes, from: drawn_s.from - origin, until: drawn_s.until - origin };
        Chart::new("sequence", title, summary, drawing)
    }

    /// The faults and roles of the nodes, and their opinions of the subject.
    fn lanes(&self, nodes: Vec<NodeId>, drawn_s: TimeRange<Seconds>) -> Vec<Lane> {
        let scenario = self.scenario;
        let whole_run = TimeRange { from: Time::ZERO, until: Time::ZERO + scenario.duration };
        let shown = BTreeSet::from_iter(nodes.clone());
        let periods = NodePeriods::new(scenario, self.event_log, &shown, whole_run)
            .with_verdicts(self.history.cloned());
        let has_lane = |name: &str| nodes.iter().any(|node| scenario.node_name(*node) == name);

        let subject = nodes[nodes.len() - 1];
        let mut lanes = Vec::new();
        for &node in &nodes {
            let states = periods.states(node, drawn_s);
            let mut lane = Lane { name: scenario.node_name(node), states, ..Lane::default() };
            if node == subject {
                // The text says "declares dead" even of a single observer, so the diagram does too.
                lane.opinions = periods.opinions(node, drawn_s, DeadFor::AnyObserver);
                lane.opinions.retain(|one| one.observer == MAJORITY || has_lane(&one.observer));
                // What is drawn as dead comes last, so that it covers the suspicions.
                lane.opinions.sort_by_key(|one| one.dead);
            } else {
                lane.timeout = self.timeout(node, subject);
            }
            lanes.push(lane);
        }
        lanes
    }

    /// The start and the end, in seconds, of the observer's timeout that expired closest to the
    /// incident. Timeouts that have no length or end before the diagram begins do not count.
    fn timeout(&self, observer: NodeId, subject: NodeId) -> Option<[f64; 2]> {
        let mut silences = Vec::new();
        for logged in &self.event_log.events {
            if let Event::OpinionChanged(change) = logged.event
                && let Some(silence) = change.silence
                && change.pair.observer == observer
                && change.pair.subject == subject
                && silence.since.max(self.window.from) < silence.deadline
            {
                silences.push(silence);
            }
        }
        let closest =
            silences.iter().min_by_key(|one| one.deadline.nanos().abs_diff(self.origin.nanos()))?;
        Some([closest.since, closest.deadline].map(Time::seconds))
    }

    /// The arrow of a packet. `to` is the position of the lane of its receiver.
    fn arrow(&self, packet: &Packet, to: usize) -> Arrow {
        let (fate, until) = match packet.step {
            MessageStep::Received => (Fate::Received, packet.at),
            step if step.is_loss() => (Fate::Lost, packet.at),
            _ => (Fate::Pending, self.window.until),
        };
        Arrow {
            to,
            sent: packet.message.sent.seconds(),
            until: until.seconds(),
            fate,
            label: packet.label(),
            note: format!("{}: {}", format_time(packet.at), packet.text(self.scenario)),
        }
    }
}
