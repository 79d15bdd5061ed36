//! What happens to a message between the node that sends it and the node that handles it.

use super::state::SimulationState;
use super::{DeliveredOf, InFlight, PackedTime, ScheduledEvent};
use crate::base::units::time::{Span, Time};
use crate::engine::event_log::{Event, MessageInfo, MessageStep};
use crate::engine::network::packets::exceeds_datagram;
use crate::engine::network::receive_queue::Admission;
use crate::engine::network::{Delivery, DropReason, Link, MessageKey, SendAttempt, Transport};
use crate::engine::node_order::NodeIndex;
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::rng::RandomPurpose;
use crate::engine::protocol::{Detector, DisconnectPolicy, FaultId, FullTopology, PauseScope};

/// The lower half of the number of a planned fault counts its occurrences. The upper half
/// identifies the fault in the scenario.
const OCCURRENCE_BITS: u64 = 0xFFFF_FFFF;

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// Whether the warm-up is over.
    #[inline]
    pub(super) fn is_measuring(&self) -> bool {
        self.now >= self.setup.count_from
    }

    #[inline(always)]
    fn bytes_of(&self, message: &T::Message) -> u64 {
        self.properties.heartbeats.bytes + self.topology.extra_bytes(message)
    }

    /// The size that decides whether a message arrives.
    #[inline(always)]
    pub(super) fn bytes_on_link(&self, message: &T::Message) -> u64 {
        if T::has_own_connection(message) { 0 } else { self.bytes_of(message) }
    }

    #[inline(always)]
    pub(super) fn count_sent(&mut self, in_flight: &InFlight<T::Message>) {
        let now = self.now;
        if self.is_measuring() {
            let extra_bytes = self.topology.extra_bytes(&in_flight.message);
            self.count_load(in_flight.from, &[now], 1, extra_bytes);
            self.counters.traffic.count_sent(
                T::message_kind(&in_flight.message),
                self.properties.heartbeats.bytes + extra_bytes,
                &[now],
            );
        }
    }

    /// Counts so many messages of one size, if they are sent to another region.
    #[inline]
    pub(super) fn count_between_regions(&mut self, ends: [NodeIndex; 2], count: u64, bytes: u64) {
        if !self.setup.network.regions.is_empty()
            && self.is_measuring()
            && self.transit.network.is_between_regions(ends.map(|end| self.node_order.node_at(end)))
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
        let state = &mut self.node_states[node.as_usize()];
        state.message_count += times.len() as u64 * u64::from(messages);
        state.extra_bytes += times.len() as u64 * extra_bytes;
        self.counters.peak_load.count(node, times, messages);
    }

    /// Sends a message in the usual case: one UDP channel, no partition, no event log.
    ///
    /// `position` counts the messages of one event, so that each has its own random numbers.
    #[inline(always)]
    pub(super) fn send_plain(&mut self, in_flight: InFlight<T::Message>, position: u32) {
        let message_key =
            MessageKey { time: self.now, kind: T::message_kind(&in_flight.message), position };
        self.count_sent(&in_flight);
        self.add_payload_reference(&in_flight);

        let link = self.link(in_flight.from, in_flight.to);
        match self.transit.network.deliver(
            link,
            message_key,
            self.bytes_on_link(&in_flight.message),
        ) {
            Delivery::Arrives(delay) => self.schedule_arrival(0, in_flight, delay),
            Delivery::Lost => self.lose_in_network(in_flight),
        }
    }

    /// Sends a message in all other cases, on each channel.
    #[cold]
    pub(super) fn send_with_extras(&mut self, in_flight: InFlight<T::Message>, position: u32) {
        let link = self.link(in_flight.from, in_flight.to);
        let kind = T::message_kind(&in_flight.message);
        let message_key = MessageKey { time: self.now, kind, position };

        for channel in 0..self.transit.network.channels() {
            self.count_sent(&in_flight);
            let bytes = self.bytes_of(&in_flight.message);
            self.count_between_regions([in_flight.from, in_flight.to], 1, bytes);
            self.log_message(channel, &in_flight, MessageStep::Sent);
            self.add_payload_reference(&in_flight);

            // TCP sends again what is lost or blocked, so it handles partitions itself.
            let [from, to] = self.sender_and_receiver(&in_flight);
            if self.transit.network.transport([from, to], channel) != Transport::Udp {
                self.send_by_tcp(channel, in_flight, position);
                continue;
            }

            if self.partitions().blocks_channel(channel, from, to) {
                self.log_message(channel, &in_flight, MessageStep::Blocked);
                self.drop_at_partition(&in_flight);
                continue;
            }

            let bytes = self.bytes_on_link(&in_flight.message);
            let attempt =
                SendAttempt { ends: [from, to], link, channel, previous_attempts: 0, bytes };
            match self.transit.network.attempt(attempt, message_key) {
                Delivery::Arrives(delay) => {
                    self.schedule_arrival(channel, in_flight, delay);
                }
                Delivery::Lost => {
                    self.log_message(channel, &in_flight, MessageStep::Lost);
                    self.lose_in_network(in_flight);
                }
            }
        }
    }

    /// A message waits in its sender, whose output is blocked.
    #[cold]
    pub(super) fn hold_back(&mut self, in_flight: InFlight<T::Message>) {
        self.add_payload_reference(&in_flight);
        self.action_delayed(in_flight.from);
        self.faults.blocked_processes.delay(
            in_flight.from,
            ScheduledEvent::Departure(in_flight),
            self.now,
        );
    }

    /// Sends a message that was held back, unless its sender has another pause.
    #[cold]
    pub(super) fn depart(&mut self, in_flight: InFlight<T::Message>) {
        if !self.delay_io(in_flight.from, ScheduledEvent::Departure(in_flight)) {
            // Messages that leave together need different random numbers.
            let position = in_flight.sent.0.nanos() as u32;
            self.send_with_extras(InFlight { sent: PackedTime(self.now), ..in_flight }, position);
            // Sending has added its own references. This ends the one of `hold_back`.
            self.release_payload(&in_flight);
        }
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
        let message = MessageInfo { from, to, kind, sent: in_flight.sent.0, channel };
        self.log(Event::Message { message, step });
    }

    #[inline(always)]
    fn add_payload_reference(&mut self, in_flight: &InFlight<T::Message>) {
        if let Some(payload_id) = T::payload_of(&in_flight.message) {
            self.transit.payloads.add_reference(payload_id);
        }
    }

    #[inline(always)]
    fn schedule_arrival(&mut self, channel: u8, in_flight: InFlight<T::Message>, delay: Span) {
        let arrival = self.now + delay;
        // The fast path must know which messages are still on their way.
        self.note_in_flight(in_flight.from, in_flight.to, arrival);
        if arrival <= self.setup.end {
            self.agenda.queue.push(arrival, ScheduledEvent::Arrival { channel, in_flight });
        } else {
            self.release_payload(&in_flight);
        }
    }

    #[cold]
    fn lose_in_network(&mut self, in_flight: InFlight<T::Message>) {
        let bytes = self.bytes_on_link(&in_flight.message);
        if exceeds_datagram(bytes) {
            self.counters.traffic.too_large.get_or_insert(bytes);
        }
        self.report_missing(&in_flight, DropReason::Lost);
        self.lose_message(&in_flight);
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

    fn drop_for_full_queue(&mut self, in_flight: &InFlight<T::Message>) {
        if self.is_measuring() {
            self.counters.traffic.dropped[T::message_kind(&in_flight.message)] += 1;
        }
        self.release_payload(in_flight);
    }

    /// Tells the detectors why a message is lost or late. That can explain a wrong opinion.
    pub(super) fn report_missing(&mut self, in_flight: &InFlight<T::Message>, reason: DropReason) {
        let InFlight { from, to, sent, .. } = *in_flight;
        for detector in &mut self.detectors {
            detector.message_missing(&self.node_order, from, to, reason, sent.0);
        }
    }

    /// Adds a message to the receive queue of a node.
    pub(super) fn enqueue(&mut self, channel: u8, in_flight: InFlight<T::Message>, arrived: Time) {
        let (now, node_index, count_from) = (self.now, in_flight.to, self.setup.count_from);
        let generation = self.node_states[node_index.as_usize()].generation();
        let extra_delay = self.processing_delay(node_index);
        let Some(receive_queue) = self.transit.receive_queues.get_mut(&node_index) else { return };

        match receive_queue.admit((arrived, now), count_from, extra_delay, (channel, in_flight)) {
            Admission::Queued => {
                self.log_message(channel, &in_flight, MessageStep::Queued);
                self.report_missing(&in_flight, DropReason::Queued);
            }
            Admission::Handling(done) => {
                // Even without a queue, a slow node can handle a heartbeat too late.
                if extra_delay > Span::ZERO {
                    self.report_missing(&in_flight, DropReason::Queued);
                }
                self.schedule(done, ScheduledEvent::MessageHandled { node_index, generation });
            }
            Admission::Dropped => {
                self.log_message(channel, &in_flight, MessageStep::QueueFull);
                self.report_missing(&in_flight, DropReason::Queued);
                self.drop_for_full_queue(&in_flight);
            }
        }
    }

    /// Takes the message that a node has just handled. The node begins with the next one.
    pub(super) fn next_handled(&mut self, node_index: NodeIndex) -> Option<DeliveredOf<T>> {
        let (now, count_from) = (self.now, self.setup.count_from);
        let extra_delay = self.processing_delay(node_index);
        let receive_queue = self.transit.receive_queues.get_mut(&node_index)?;
        let (handled, next) = receive_queue.finish(now, count_from, extra_delay)?;

        if let Some(done) = next {
            let generation = self.node_states[node_index.as_usize()].generation();
            self.schedule(done, ScheduledEvent::MessageHandled { node_index, generation });
        }
        self.remove_queue_if_unused(node_index);
        Some(handled)
    }

    /// How much longer faults make a node need for the message that it handles now.
    fn processing_delay(&self, node_index: NodeIndex) -> Span {
        let Some(distributions) = self.faults.slow_nodes.get(&node_index) else {
            return Span::ZERO;
        };
        let node_stream = self.node_order.random_stream_id(node_index);
        let streams = self.setup.random_streams.of(RandomPurpose::ProcessingDelay);

        let mut sum = Span::ZERO;
        for (fault_id, distribution) in distributions {
            let FaultId::Planned(number) = fault_id else {
                unreachable!("only the plan slows nodes down")
            };
            // Each occurrence of each fault needs its own random numbers. The occurrence goes into
            // the highest bits of the time, which rarely change.
            let (fault, occurrence) = (number & !OCCURRENCE_BITS, number & OCCURRENCE_BITS);
            let index = self.now.nanos() ^ occurrence.reverse_bits();
            let delay = distribution.sample(&mut streams.at(fault | node_stream, index));
            sum = Span::from_nanos(sum.nanos().saturating_add(delay.nanos())).min(Span::LONGEST);
        }
        sum
    }

    /// The messages in the receive queue of a crashed node are lost.
    pub(super) fn clear_receive_queue(&mut self, node_index: NodeIndex) {
        let Some(receive_queue) = self.transit.receive_queues.get_mut(&node_index) else { return };
        let waiting: Vec<DeliveredOf<T>> = receive_queue.clear().collect();
        for (channel, in_flight) in &waiting {
            self.discard_unread(*channel, in_flight);
        }
        self.remove_queue_if_unused(node_index);
    }

    pub(super) fn sum_wait_times(&mut self) {
        let cluster = self.setup.cluster;
        // The idle queues of members would hide an overloaded monitor in the mean.
        let may_be_left_out = |index| {
            self.properties.process.capacity.is_some()
                && cluster.members < cluster.nodes()
                && cluster.is_member(self.node_order.node_at(index))
        };
        let wait_times = self
            .transit
            .receive_queues
            .iter()
            .filter(|(index, queue)| queue.wait_times.waited > 0 || !may_be_left_out(**index))
            .map(|(_, queue)| queue.wait_times)
            .chain(self.counters.past_wait_times);
        for of_queue in wait_times {
            self.counters.traffic.wait_times.get_or_insert_default().add(of_queue);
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
            self.transit.payloads.release(payload_id);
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
        if let Delivery::Arrives(delay) = self.transit.network.attempt(attempt, message_key) {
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
