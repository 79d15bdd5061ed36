//! Draws an incident as a sequence diagram: a lane for each node involved, and the messages between
//! them.

use std::collections::BTreeSet;

use hbsim_base::units::{Time, TimeRange, counted};
use hbsim_report::chart::{Arrow, Chart, Drawing, Fate, Lane};
use hbsim_sim::events::{Event, MessageStep, RecordedEvents};
use hbsim_sim::model::NodeId;
use hbsim_sim::results::History;
use hbsim_sim::scenario::Scenario;

use super::format_time;
use super::packets::Packet;
use crate::answers::Timeline;
use crate::answers::charts::time_axis;

/// If there would be more, the nodes that are not involved share one lane.
const MAX_LANES: usize = 5;
/// More arrows would only fill the picture with ink. It then begins later.
const MAX_ARROWS: usize = 300;

pub(super) struct Diagram<'a> {
    pub scenario: &'a Scenario,
    pub run: u32,
    /// The nodes involved, from top to bottom. The last one is the subject.
    pub nodes: &'a [NodeId],
    pub packets: &'a [Packet],
    pub event_log: &'a RecordedEvents,
    pub history: Option<&'a History>,
    pub window: TimeRange<Time>,
    /// The time 0 of the axis.
    pub origin: Time,
}

impl Diagram<'_> {
    pub(super) fn chart(&self, title: &str) -> Chart {
        let mut window =
            TimeRange { from: self.window.from.seconds(), until: self.window.until.seconds() };
        let (omitted, packets) =
            self.packets.split_at(self.packets.len().saturating_sub(MAX_ARROWS));
        if let Some(last) = omitted.last() {
            window.from = last.at.seconds();
        }

        // Further nodes stand above the subject, where they are between it and its observer.
        let ends = packets.iter().flat_map(|packet| [packet.message.from, packet.message.to]);
        let others = BTreeSet::from_iter(ends.filter(|node| !self.nodes.contains(node)));
        let place_of_others = self.nodes.len() - 1;
        let shares_lane = self.nodes.len() + others.len() > MAX_LANES;
        let mut nodes = self.nodes.to_vec();
        if !shares_lane {
            nodes.splice(place_of_others..place_of_others, others.iter().copied());
        }
        let mut lanes = self.lanes(nodes, window);
        if shares_lane {
            let name = format!("{} others", others.len());
            lanes.insert(place_of_others, Lane { name, ..Lane::default() });
        }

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
            Drawing::Lanes { x, lanes, from: window.from - origin, until: window.until - origin };
        Chart::new("sequence", title, summary, drawing)
    }

    /// The faults and roles of the nodes, and their opinions of the subject.
    fn lanes(&self, nodes: Vec<NodeId>, window: TimeRange) -> Vec<Lane> {
        let history = self.history.cloned();
        let timeline =
            Timeline::new(self.scenario, self.run, nodes.clone(), self.event_log, history);
        let mut lanes = timeline.lanes_among_nodes(window);

        let subject = nodes[nodes.len() - 1];
        for (lane, node) in lanes.iter_mut().zip(nodes) {
            if node != subject {
                lane.opinions.clear();
                lane.timeout = self.timeout(node, subject);
            }
        }
        lanes
    }

    /// The timeout of an observer that expired closest to the incident.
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
