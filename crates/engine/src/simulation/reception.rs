//! What becomes of a message that has reached the host of its receiver.

use super::events::{InFlight, ScheduledEvent};
use super::node_state::NodeFlag;
use super::state::SimulationState;
use crate::event_log::MessageStep;
use crate::network::{Delivery, MessageKey, MissingReason, SendAttempt};
use crate::protocol::{Detector, DisconnectPolicy, FaultId, FullTopology, PauseScope};

pub(super) enum Reception {
    /// No process receives it. The host may answer "connection refused".
    Lost { is_refused: bool },
    /// It waits until this part of the receiver resumes.
    Waits(PauseScope),
    /// It goes into the receive queue.
    Queued,
    /// It is handled at once.
    Handled,
}

impl Reception {
    #[inline(always)]
    pub(super) fn of<T: FullTopology>(
        in_flight: &InFlight<T::Message>,
        state: &SimulationState<'_, T, impl Detector>,
    ) -> Reception {
        let receiver = &state.node_states[in_flight.to];
        if receiver.has(NodeFlag::Down) {
            return Reception::Lost { is_refused: receiver.has(NodeFlag::RefusesConnections) };
        }

        // The host itself answers one kind of message in some topologies, even during a pause.
        let is_for_host =
            state.properties.process.host_message == Some(T::message_kind(&in_flight.message));
        let is_for_application = state.needs_application(&in_flight.message);

        // An application only opens its port when it has started. Until then, new connections are
        // refused.
        let connects_to_port =
            state.setup.network.connections.is_per_request && (is_for_host || is_for_application);
        let startup = || FaultId::Startup(state.node_order.node_at(in_flight.to));
        if connects_to_port && state.faults.by_id.contains_key(&startup()) {
            return Reception::Lost { is_refused: true };
        }

        if !is_for_host && let Some(scope) = receiver.stops_io() {
            Reception::Waits(scope)
        } else if is_for_application && receiver.has(NodeFlag::ApplicationPaused) {
            Reception::Waits(PauseScope::Application)
        } else if !is_for_host && receiver.has(NodeFlag::QueuesMessages) {
            Reception::Queued
        } else {
            Reception::Handled
        }
    }
}

/// A message waits for a process, or for a part of it, to resume.
pub(super) fn wait_for_paused_receiver<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    channel: u8,
    in_flight: InFlight<T::Message>,
    scope: PauseScope,
) {
    state.delay(in_flight.to, scope, ScheduledEvent::Arrival { channel, in_flight });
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

    // The answer travels in the opposite direction.
    let [sender, refuser] = state.sender_and_receiver(&in_flight);
    if state.partitions().blocks(refuser, sender) {
        return;
    }

    let link = state.link(in_flight.to, in_flight.from);
    let message_key =
        MessageKey { time: state.now, kind: T::message_kind(&in_flight.message), position: 0 };
    let attempt = SendAttempt {
        ends: [refuser, sender],
        link,
        channel: 0,
        previous_attempts: 0,
        bytes: SendAttempt::ONE_PACKET,
    };
    if let Delivery::Arrives(delay) = state.network.attempt(attempt, message_key) {
        state.record_in_flight(in_flight.to, in_flight.from, state.now + delay);
        state.schedule(state.now + delay, ScheduledEvent::ConnectionRefused(in_flight));
    }
}
