//! The bookkeeping for messages: counts them, records what happens to them, and tells the detectors
//! of those that go missing.

use hbsim_base::units::Time;

use super::events::{InFlight, ScheduledEvent};
use super::state::SimulationState;
use crate::event_log::{Event, MessageInfo, MessageStep};
use crate::network::{Delivery, DropReason, Link, MessageKey, SendAttempt};
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, DisconnectPolicy, FullTopology, NodeId, PauseScope};

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// Whether the warm-up is over.
    #[inline]
    pub(super) fn is_measuring(&self) -> bool {
        self.now >= self.setup.count_from
    }

    #[inline(always)]
    pub(super) fn bytes_of(&self, message: &T::Message) -> u64 {
        self.properties.heartbeats.bytes + self.topology.extra_bytes(message)
    }

    /// The size that decides whether a message arrives.
    #[inline(always)]
    pub(super) fn bytes_on_link(&self, message: &T::Message) -> u64 {
        if T::has_own_connection(message) { 0 } else { self.bytes_of(message) }
    }

    /// Counts so many messages of one size, if they are sent to another region.
    #[inline]
    pub(super) fn count_between_regions(&mut self, ends: [NodeIndex; 2], count: u64, bytes: u64) {
        if !self.setup.network.regions.is_empty()
            && self.is_measuring()
            && self.network.is_between_regions(ends.map(|end| self.node_order.node_at(end)))
        {
            self.counters.traffic.between_regions += count;
            self.counters.traffic.bytes_between_regions += count * bytes;
        }
    }

    /// A node sends or receives this many messages at each of these times. Together, those of one
    /// time have `extra_bytes` beyond the usual size.
    #[inline(always)]
    pub(super) fn count_load(
        &mut self,
        node: NodeIndex,
        times: &[Time],
        messages: u32,
        extra_bytes: u64,
    ) {
        let state = &mut self.node_states[node];
        state.message_count += times.len() as u64 * u64::from(messages);
        state.extra_bytes += times.len() as u64 * extra_bytes;
        self.counters.peak_load.count(node, times, messages);
    }

    /// Records what happens to a message, if this run records events.
    #[inline(always)]
    pub(super) fn log_message(
        &mut self,
        channel: u8,
        in_flight: &InFlight<T::Message>,
        step: MessageStep,
    ) {
        if self.facts.records_events() {
            self.record_message(channel, in_flight, step);
        }
    }

    #[cold]
    fn record_message(&mut self, channel: u8, in_flight: &InFlight<T::Message>, step: MessageStep) {
        let [from, to] = self.sender_and_receiver(in_flight);
        let kind = self
            .counters
            .traffic
            .kinds
            .get(T::message_kind(&in_flight.message))
            .copied()
            .unwrap_or_default();
        let number = T::number_of(&in_flight.message);
        let message = MessageInfo { from, to, kind, sent: in_flight.sent.0, channel, number };

        // When a refusal has come back, another message may have taken the place of the payload.
        let packet = match T::payload_of(&in_flight.message) {
            Some(id) if step != MessageStep::ConnectionRefused => T::text_of(self.payloads.get(id)),
            _ => None,
        };
        self.log(Event::Message { message, step, packet });
    }

    pub(super) fn drop_at_partition(&mut self, in_flight: &InFlight<T::Message>) {
        if self.is_measuring() {
            self.counters.traffic.blocked[T::message_kind(&in_flight.message)] += 1;
        }
        self.report_missing(in_flight, DropReason::Blocked);
        self.release_payload(in_flight);
    }

    /// A message waits for a process, or for a part of it, to resume.
    pub(super) fn wait_for_paused_receiver(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
        scope: PauseScope,
    ) {
        self.faults.paused(scope).delay(
            in_flight.to,
            ScheduledEvent::Arrival { channel, in_flight },
            self.now,
        );
        self.report_missing(&in_flight, DropReason::ReceiverPaused);
        self.log_message(channel, &in_flight, MessageStep::ReceiverPaused);
    }

    /// Tells the detectors why a message is lost or late. That can explain a wrong opinion.
    pub(super) fn report_missing(&mut self, in_flight: &InFlight<T::Message>, reason: DropReason) {
        let InFlight { from, to, sent, .. } = *in_flight;
        for detector in &mut self.detectors {
            detector.message_missing(from, to, reason, sent.0);
        }
    }

    /// A message is lost, or no process receives it.
    pub(super) fn lose_message(&mut self, in_flight: &InFlight<T::Message>) {
        if self.is_measuring() {
            self.counters.traffic.lost[T::message_kind(&in_flight.message)] += 1;
        }
        self.release_payload(in_flight);
    }

    /// A message that had arrived is lost before the node reads it.
    pub(super) fn discard_unread(&mut self, channel: u8, in_flight: &InFlight<T::Message>) {
        self.log_message(channel, in_flight, MessageStep::DiscardedUnread);
        self.lose_message(in_flight);
    }

    #[inline]
    pub(super) fn release_payload(&mut self, in_flight: &InFlight<T::Message>) {
        if let Some(payload_id) = T::payload_of(&in_flight.message) {
            self.payloads.release(payload_id);
        }
    }

    /// The host of a crashed process answers "connection refused".
    pub(super) fn send_refusal(&mut self, in_flight: InFlight<T::Message>) {
        if self.setup.network.connections.on_disconnect == DisconnectPolicy::Probe {
            return; // The sender keeps trying to connect.
        }

        // The answer travels in the opposite direction.
        let [to, from] = self.sender_and_receiver(&in_flight);
        if self.partitions().blocks(from, to) {
            return;
        }

        let link = self.link(in_flight.to, in_flight.from);
        let message_key =
            MessageKey { time: self.now, kind: T::message_kind(&in_flight.message), position: 0 };
        let attempt =
            SendAttempt { ends: [from, to], link, channel: 0, previous_attempts: 0, bytes: 0 };
        if let Delivery::Arrives(delay) = self.network.attempt(attempt, message_key) {
            self.note_in_flight(in_flight.to, in_flight.from, self.now + delay);
            self.schedule(self.now + delay, ScheduledEvent::ConnectionRefused(in_flight));
        }
    }

    #[inline]
    pub(super) fn sender_and_receiver(&self, in_flight: &InFlight<T::Message>) -> [NodeId; 2] {
        [self.node_order.node_at(in_flight.from), self.node_order.node_at(in_flight.to)]
    }

    #[inline]
    pub(super) fn link(&self, from: NodeIndex, to: NodeIndex) -> Link {
        Link {
            from: self.node_order.random_stream_id(from),
            to: self.node_order.random_stream_id(to),
        }
    }
}
