//! How TCP reacts when a fault suddenly adds latency: it mistakes the delay for a loss.
//!
//! The retransmission timeout follows the round trip. If that jumps, the timeout expires before the
//! first acknowledgement is back, and the sender sends nothing new until it is. That period is the
//! *silence*. From then on, the sender *expects* the longer round trip.
//!
//! For example, a fault adds 1 s in each direction, and `rto` is 0.2 s:
//!
//! ```text
//! 10.0 s   a packet leaves, and is the first to meet the delay; further packets leave at once
//! 10.2 s   its timeout expires, and the silence begins; further packets wait
//! 12.0 s   its acknowledgement is back; the packets that have waited leave
//! ```

use hbsim_base::units::{Span, Time};

use super::Tcp;
use crate::network::Transport;
use crate::network::tcp::{Direction, default_rto};
use crate::protocol::{Detector, FullTopology};
use crate::simulation::state::SimulationState;

/// When a packet leaves that is ready now, and will travel for `latency`. Also updates what its
/// sender knows of the delay.
#[cold]
pub(super) fn plan_departure(
    tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>,
    direction: Direction,
    latency: Span,
) -> Time {
    let now = tcp.state.now;
    let ends = tcp.nodes(direction);
    let key = tcp.connection.key;
    let [added_there, added_back] = tcp.state.network.added_latencies(ends, key.channel);
    let added_round_trip = added_there + added_back;
    let Transport::Tcp { rto, usual_latency } = tcp.state.network.transport(ends, key.channel)
    else {
        return now;
    };
    let is_new_connection = tcp.policy().is_per_request && key.carries_heartbeats;
    if is_new_connection || added_round_trip.is_zero() {
        return now;
    }

    let is_handshake = !tcp.connection.phase.has_connected();
    let learned = &mut tcp.state.tcp_memory.delays.entry(key).or_default()[direction as usize];
    if is_handshake {
        // The handshake measures the round trip, so the delay is no surprise.
        learned.silence = now..now; // Empty.
        learned.expected = added_round_trip;
        return now;
    }

    // Until the late acknowledgement is back, the sender learns nothing from further packets.
    let awaits_late_acknowledgement = now < learned.silence.end;
    if awaits_late_acknowledgement {
        return if learned.silence.contains(&now) { learned.silence.end } else { now };
    }

    // The default timeout leaves room for the round trip without the fault.
    let timeout = learned.expected + rto.unwrap_or(default_rto(usual_latency.times(2)));
    if added_round_trip > learned.expected + rto.unwrap_or(default_rto(Span::ZERO)) {
        // The acknowledgement is taken to have the same latency as the packet, but for the fault.
        let latency_without_fault = latency - added_there;
        let acknowledged_at = now + latency + latency_without_fault + added_back;
        learned.silence = (now + timeout)..acknowledged_at;
    }
    learned.expected = added_round_trip;
    now
}

/// A fault has ended. A connection that is fast again can be surprised by the next fault.
pub(in crate::simulation) fn forget_ended(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
) {
    state.tcp_memory.delays.retain(|key, _| {
        let ends = key.ends.map(|end| state.node_order.node_at(end.node));
        state.network.added_latencies(ends, key.channel) != [Span::ZERO; 2]
    });
}
