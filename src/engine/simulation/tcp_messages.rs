//! TCP: lost messages are sent again, and messages are delivered in the order in which they were sent.

use super::state::SimulationState;
use super::{EventLoop, InFlight, ScheduledEvent};
use crate::engine::event_log::MessageStep;
use crate::engine::monitoring::DropReason;
use crate::engine::network::{Delivery, MessageKey, SegmentId, SendAttempt, Settled, Transport};
use crate::engine::node_order::NodeIndex;
use crate::engine::node_state::NodeFlag;
use crate::engine::traits::{Detector, Topology};

/// A message that is sent by TCP.
#[derive(Clone, Copy, Debug)]
pub(super) struct TcpMessage<M> {
    channel: u8,
    /// How many messages its sender had sent before while handling the same event.
    position: u32,
    in_flight: InFlight<M>,
}

impl<T: Topology, D: Detector> SimulationState<'_, T, D> {
    /// Sends a message by TCP.
    pub(super) fn send_by_tcp(&mut self, channel: u8, in_flight: InFlight<T::Message>, position: u32) {
        let generation = self.node_states[in_flight.from.as_usize()].generation();
        let (link, tcp_message) =
            (self.link(in_flight.from, in_flight.to), TcpMessage { channel, position, in_flight });
        let segment_id = self.tcp_connections.send(link, channel, generation, tcp_message);
        self.attempt(segment_id, tcp_message, 0);
    }

    /// Sends a message for the first time or again.
    fn attempt(&mut self, segment_id: SegmentId, tcp_message: TcpMessage<T::Message>, previous_attempts: u8) {
        let TcpMessage { channel, position, in_flight } = tcp_message;
        let nodes = self.sender_and_receiver(&in_flight);
        if self.partitions().blocks(nodes[0], nodes[1]) {
            return self.attempt_failed(segment_id, tcp_message, DropReason::Blocked);
        }
        let link = self.link(in_flight.from, in_flight.to);
        let message_key = MessageKey { time: self.now, kind: T::message_kind(&in_flight.message), position };
        match self.network.attempt(SendAttempt { ends: nodes, link, channel, previous_attempts }, message_key)
        {
            Delivery::Arrives(delay) | Delivery::ArrivesTwice(delay, _) => {
                if previous_attempts > 0 {
                    self.log_message(channel, &in_flight, MessageStep::SentAgain);
                }
                self.note_in_flight(in_flight.from, in_flight.to, self.now + delay);
                self.schedule(self.now + delay, ScheduledEvent::TcpArrival(segment_id));
            }
            Delivery::Lost => self.attempt_failed(segment_id, tcp_message, DropReason::Lost),
        }
    }

    /// A message does not arrive. The sender notices it when the retransmission timeout expires.
    fn attempt_failed(
        &mut self,
        segment_id: SegmentId,
        tcp_message: TcpMessage<T::Message>,
        reason: DropReason,
    ) {
        let TcpMessage { channel, in_flight, .. } = tcp_message;
        let is_blocked = reason == DropReason::Blocked;
        let step = if is_blocked { MessageStep::AttemptBlocked } else { MessageStep::AttemptLost };
        self.log_message(channel, &in_flight, step);
        if self.tcp_connections.record_drop(segment_id, reason as u8) {
            self.report_missing(&in_flight, reason); // Counts once, even if it is lost several times.
        }
        if let Transport::Tcp { rto } = self.network.transport(self.sender_and_receiver(&in_flight), channel)
        {
            let retransmit_at = in_flight.sent.0 + self.tcp_connections.retransmit_after(segment_id, rto);
            self.note_in_flight(in_flight.from, in_flight.to, retransmit_at.max(self.now));
            self.schedule(retransmit_at.max(self.now), ScheduledEvent::TcpRetransmit(segment_id));
        }
    }
}

impl<T: Topology, D: Detector> EventLoop<'_, T, D> {
    /// The retransmission timeout of a message expires.
    pub(super) fn retransmit(&mut self, segment_id: SegmentId) {
        let state = &mut self.state;
        let Some(TcpMessage { in_flight, .. }) = state.tcp_connections.message(segment_id) else { return };
        let sender = state.generation_if_up(in_flight.from);
        match state.tcp_connections.retransmit(segment_id, sender) {
            Some((tcp_message, previous_attempts)) => {
                state.attempt(segment_id, tcp_message, previous_attempts)
            }
            None => self.deliver_settled(segment_id, in_flight.to),
        }
    }

    /// A message arrives at the host of its receiver.
    pub(super) fn tcp_message_arrived(&mut self, segment_id: SegmentId) {
        let state = &mut self.state;
        let Some(tcp_message) = state.tcp_connections.message(segment_id) else { return };
        let in_flight = tcp_message.in_flight;
        let [from, to] = state.sender_and_receiver(&in_flight);
        if state.partitions().blocks(from, to) {
            return state.attempt_failed(segment_id, tcp_message, DropReason::Blocked);
        }
        match state.generation_if_up(in_flight.to) {
            Some(generation) => state.tcp_connections.arrived(segment_id, generation),
            None => {
                state.tcp_connections.refused(segment_id);
                state.log_message(tcp_message.channel, &in_flight, MessageStep::ReceiverDown);
                state.lose_message(&in_flight);
                if state.node_states[in_flight.to.as_usize()].has(NodeFlag::RefusesConnections) {
                    state.send_refusal(in_flight);
                }
            }
        }
        self.deliver_settled(segment_id, in_flight.to);
    }

    /// Delivers all messages that no longer wait for an earlier one, or gives them up.
    fn deliver_settled(&mut self, segment_id: SegmentId, to: NodeIndex) {
        while let Some(settled) =
            self.state.tcp_connections.next_settled(segment_id, self.state.generation_if_up(to))
        {
            match settled {
                Settled::Delivered(TcpMessage { channel, in_flight, .. }) => {
                    let now = self.state.now;
                    self.message_reached_host(channel, in_flight, now);
                }
                Settled::Lost(TcpMessage { channel, in_flight, .. }) => {
                    self.state.discard_unread(channel, &in_flight)
                }
            }
        }
    }
}
