//! What becomes of a message that has reached the host of its receiver.
//!
//! A healthy node handles the message at once. If the node is paused, busy or slow, the message
//! waits. If the node is down, the message is lost, and the host may answer "connection refused".

use hbsim_base::units::Time;

use super::EventLoop;
use super::events::{InFlight, PackedTime, ScheduledEvent};
use super::node_state::NodeFlag;
use super::sending::packet_from_host;
use super::state::SimulationState;
use crate::event_log::MessageStep;
use crate::network::{Delivery, FIRST_CHANNEL, MissingReason};
use crate::protocol::{ConnectionEvent, Detector, DisconnectPolicy, FullTopology, ProcessPart};

/// A message is at the host of its receiver. It `arrived` there now, or earlier if it has waited
/// behind the requests of clients or for the end of a pause.
pub(super) fn message_reached_host<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    channel: u8,
    in_flight: InFlight<T::Message>,
    arrived: Time,
) {
    let state = &mut run.state;
    let has_waited = arrived != state.now;
    if !has_waited
        && let Some(busy_nodes) = &mut run.busy_nodes
        && busy_nodes.delay_message(state, channel, in_flight)
    {
        return;
    }

    let receiver = state.node_states[in_flight.to];
    if !receiver.is_up() {
        state.lose_message(channel, &in_flight, MessageStep::ReceiverDown);
        if receiver.has(NodeFlag::RefusesConnections) {
            send_refusal(state, in_flight);
        }
        return;
    }

    // The kernel of the host answers a TCP health check by itself, even during a pause.
    let is_for_host =
        state.properties.process.host_message == Some(T::message_kind(&in_flight.message));
    let is_for_application = state.needs_application(&in_flight.message);

    // An application only opens its port when it has started. Until then, new connections are
    // refused.
    let connects_to_port =
        state.setup.network.connections.is_per_request && (is_for_host || is_for_application);
    if connects_to_port
        && state.facts.truth().of(state.node_order.node_at(in_flight.to)).is_starting()
    {
        state.lose_message(channel, &in_flight, MessageStep::ReceiverDown);
        return send_refusal(state, in_flight);
    }

    if !is_for_host && let Some(part) = receiver.pause_that_stops_io() {
        wait_for_paused_receiver(state, channel, in_flight, part);
    } else if is_for_application && receiver.has(NodeFlag::ApplicationPaused) {
        wait_for_paused_receiver(state, channel, in_flight, ProcessPart::Application);
    } else if !is_for_host && receiver.has(NodeFlag::QueuesMessages) {
        run.receive_queues.enqueue(state, channel, in_flight, arrived);
    } else {
        state.log_message(channel, &in_flight, MessageStep::Received);
        run.process_message(channel, in_flight);
    }
}

/// A message waits for a process, or for a part of it, to resume.
pub(super) fn wait_for_paused_receiver<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    channel: u8,
    in_flight: InFlight<T::Message>,
    part: ProcessPart,
) {
    state.delay(in_flight.to, part, ScheduledEvent::Arrival { channel, in_flight });
    state.report_missing(&in_flight, MissingReason::ReceiverPaused);
    state.log_message(channel, &in_flight, MessageStep::ReceiverPaused);
}

/// The host of a crashed process answers "connection refused".
pub(super) fn send_refusal<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    in_flight: InFlight<T::Message>,
) {
    if state.setup.network.connections.on_disconnect == DisconnectPolicy::Probe {
        return; // The sender keeps trying to connect.
    }

    let InFlight { from: sender, to: refuser, message, .. } = in_flight;
    let kind = T::message_kind(&message);
    let previous_attempts = 0;
    if let Delivery::Arrives(latency) =
        packet_from_host(state, refuser, sender, kind, previous_attempts)
    {
        state.record_in_flight(refuser, sender, state.now + latency);
        state.schedule(state.now + latency, ScheduledEvent::ConnectionRefused(in_flight));
    }
}

/// The refusal of a message reaches the host of its sender, unless a partition has begun since.
pub(super) fn refusal_arrived<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    in_flight: InFlight<T::Message>,
) {
    let [sender, refuser] = run.state.sender_and_receiver(&in_flight);
    if !run.state.partitions().blocks(refuser, sender) {
        process_refusal(run, in_flight);
    }
}

/// The sender of a message reads its refusal. If it is paused, it does so when it resumes.
pub(super) fn process_refusal<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    in_flight: InFlight<T::Message>,
) {
    let state = &mut run.state;
    let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
    let is_up = state.node_states[from].is_up();
    if !is_up || state.delay_if_io_stopped(from, ScheduledEvent::ConnectionRefused(in_flight)) {
        return;
    }

    state.log_message(FIRST_CHANNEL, &in_flight, MessageStep::ConnectionRefused);
    let refuser = state.node_order.node_at(to);
    run.act(from, |topology, node, context| {
        topology.on_connection(node, context, refuser, ConnectionEvent::Refused { sent, message })
    });
    run.notify_observers();
}
