//! A node sends a message: the network delivers it after a latency, or loses it.
//!
//! A message can have a *payload*, such as a list of members. That is stored once, and counts its
//! references: each copy of the message holds one until it is handled or lost.

use hbsim_base::units::Span;

use super::events::{InFlight, PackedTime, ScheduledEvent};
use super::state::SimulationState;
use super::tcp::{self, Connections};
use crate::event_log::MessageStep;
use crate::network::packets::exceeds_datagram;
use crate::network::{Delivery, FIRST_CHANNEL, MessageKey, MissingReason, SendAttempt, Transport};
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, FullTopology, ProcessPart};

/// Sends a message in the usual case: one UDP channel, no partition, no event log.
///
/// `position` counts the messages of one event, so that each has its own random numbers.
#[inline(always)]
pub(super) fn send_plain<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    in_flight: InFlight<T::Message>,
    position: u32,
) {
    let message_key =
        MessageKey { time: state.now, kind: T::message_kind(&in_flight.message), position };
    count_sent(state, &in_flight);
    add_payload_reference(state, &in_flight);

    let link = state.link(in_flight.from, in_flight.to);
    match state.network.deliver(link, message_key, state.bytes_on_link(&in_flight.message)) {
        Delivery::Arrives(latency) => schedule_arrival(state, FIRST_CHANNEL, in_flight, latency),
        Delivery::Lost => lose_in_network(state, FIRST_CHANNEL, in_flight),
    }
}

/// Sends a message in all other cases, on each channel.
#[cold]
pub(super) fn send_with_extras<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    connections: &mut Connections<T>,
    in_flight: InFlight<T::Message>,
    position: u32,
) {
    let link = state.link(in_flight.from, in_flight.to);
    let kind = T::message_kind(&in_flight.message);
    let message_key = MessageKey { time: state.now, kind, position };

    for channel in 0..state.network.channel_count() {
        count_sent(state, &in_flight);
        let counted_bytes = state.bytes_of(&in_flight.message);
        state.count_between_regions([in_flight.from, in_flight.to], 1, counted_bytes);
        state.log_message(channel, &in_flight, MessageStep::Sent);
        add_payload_reference(state, &in_flight);

        // TCP sends again what is lost or blocked, so it handles partitions itself.
        let [from, to] = state.sender_and_receiver(&in_flight);
        if state.network.transport([from, to], channel) != Transport::Udp {
            tcp::send(state, connections, channel, in_flight, position);
            continue;
        }

        if state.partitions().blocks_channel(channel, from, to) {
            state.drop_at_partition(channel, &in_flight);
            continue;
        }

        let bytes = state.bytes_on_link(&in_flight.message);
        let attempt = SendAttempt { ends: [from, to], link, channel, previous_attempts: 0, bytes };
        match state.network.attempt(attempt, message_key) {
            Delivery::Arrives(latency) => schedule_arrival(state, channel, in_flight, latency),
            Delivery::Lost => lose_in_network(state, channel, in_flight),
        }
    }
}

/// A message waits in its sender, whose output is blocked.
#[cold]
pub(super) fn hold_back<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    in_flight: InFlight<T::Message>,
) {
    add_payload_reference(state, &in_flight);
    state.action_delayed(in_flight.from);
    state.delay(in_flight.from, ProcessPart::Io, ScheduledEvent::Departure(in_flight));
}

/// Sends a message that was held back, unless its sender has another pause.
#[cold]
pub(super) fn depart<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    connections: &mut Connections<T>,
    in_flight: InFlight<T::Message>,
) {
    if !state.delay_if_io_stopped(in_flight.from, ScheduledEvent::Departure(in_flight)) {
        // All messages that were held back leave at the same time, but need different random
        // numbers. So the time at which each was held back serves as its position.
        let PackedTime(held_back_at) = in_flight.sent;
        let position = held_back_at.nanos() as u32;
        let sent = PackedTime(state.now);
        send_with_extras(state, connections, InFlight { sent, ..in_flight }, position);
        // Sending has added its own references. This ends the one of `hold_back`.
        state.release_payload(&in_flight);
    }
}

/// What happens to a packet that a host sends by itself, such as "connection refused". It is not
/// counted as a message.
pub(super) fn packet_from_host(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    from: NodeIndex,
    to: NodeIndex,
    kind: usize,
    previous_attempts: u8,
) -> Delivery {
    let ends = state.node_order.nodes_at([from, to]);
    if state.partitions().blocks(ends[0], ends[1]) {
        return Delivery::Lost;
    }

    let link = state.link(from, to);
    let attempt = SendAttempt {
        ends,
        link,
        channel: FIRST_CHANNEL,
        previous_attempts,
        bytes: SendAttempt::ONE_PACKET,
    };
    state.network.attempt(attempt, MessageKey { time: state.now, kind, position: 0 })
}

#[inline(always)]
fn schedule_arrival<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    channel: u8,
    in_flight: InFlight<T::Message>,
    latency: Span,
) {
    let arrival = state.now + latency;
    // The fast path must know which messages are still on their way.
    state.record_in_flight(in_flight.from, in_flight.to, arrival);
    if arrival < state.setup.end {
        state.agenda.queue.push(arrival, ScheduledEvent::Arrival { channel, in_flight });
    } else {
        state.release_payload(&in_flight);
    }
}

#[cold]
fn lose_in_network<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    channel: u8,
    in_flight: InFlight<T::Message>,
) {
    let bytes = state.bytes_on_link(&in_flight.message);
    if exceeds_datagram(bytes) {
        state.counters.traffic.too_large.get_or_insert(bytes);
    }
    state.report_missing(&in_flight, MissingReason::Lost);
    state.lose_message(channel, &in_flight, MessageStep::Lost);
}

#[inline(always)]
fn add_payload_reference<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    in_flight: &InFlight<T::Message>,
) {
    if let Some(payload_id) = T::payload_of(&in_flight.message) {
        state.payloads.add_reference(payload_id);
    }
}

#[inline(always)]
fn count_sent<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    in_flight: &InFlight<T::Message>,
) {
    let now = state.now;
    if state.is_measuring() {
        let extra_bytes = state.topology.extra_bytes(&in_flight.message);
        state.count_load(in_flight.from, 1, extra_bytes);
        state.counters.traffic.count_sent(
            T::message_kind(&in_flight.message),
            state.properties.heartbeats.bytes + extra_bytes,
            &[now],
        );
    }
}
