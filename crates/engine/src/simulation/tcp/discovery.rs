//! How a client finds a monitor that has taken over with another address.
//!
//! This only concerns the heartbeats of clients that give up on late replies. Their packets go to
//! the old address, and so reach no process, until two things have happened:
//!
//! - The client has *discovered* the successor: it has heard of the new address.
//! - The client is *redirected*: it has stopped using the old address. A timeout only has that
//!   effect after the discovery; before, the client tries the old address once more. A refusal has
//!   that effect at any time, so the client turns to the successor as soon as it hears of one.

use hbsim_base::units::Time;

use crate::network::tcp::ConnectionKey;
use crate::protocol::{Detector, FullTopology, RandomPurpose};
use crate::simulation::state::SimulationState;

/// When a client hears of the present process of its server.
#[derive(PartialEq, Eq)]
enum Discovery {
    /// The client has always known the address.
    NotNeeded,
    /// The server is down, so there is nothing to discover yet.
    NoSuccessorYet,
    /// At this time, which may still be to come.
    At(Time),
}

/// Whether a client sends to the predecessor of its server.
pub(super) fn has_old_address(
    state: &SimulationState<'_, impl FullTopology, impl Detector>,
    key: ConnectionKey,
) -> bool {
    match discovery(state, key) {
        Discovery::NotNeeded => false,
        Discovery::NoSuccessorYet => true,
        Discovery::At(time) => state.now < time || !state.tcp_memory.redirected.contains(&key.ends),
    }
}

pub(super) fn redirect_after_timeout(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    key: ConnectionKey,
) {
    if matches!(discovery(state, key), Discovery::At(time) if time <= state.now) {
        state.tcp_memory.redirected.insert(key.ends);
    }
}

pub(super) fn redirect_after_refusal(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    key: ConnectionKey,
) {
    if discovery(state, key) != Discovery::NotNeeded {
        state.tcp_memory.redirected.insert(key.ends);
    }
}

fn discovery(
    state: &SimulationState<'_, impl FullTopology, impl Detector>,
    key: ConnectionKey,
) -> Discovery {
    let Some(mean) = state.properties.process.discovery_takes else { return Discovery::NotNeeded };
    if !key.carries_heartbeats || !state.setup.network.connections.gives_up_on_late_reply {
        return Discovery::NotNeeded;
    }

    let [client, server] = key.ends;
    if !state.node_states[server.node].is_up() {
        return Discovery::NoSuccessorYet;
    }

    // A client that has started after its server knows the right address.
    let truth = state.facts.truth();
    let takeover = truth.last_started(state.node_order.node_at(server.node));
    if takeover <= truth.last_started(state.node_order.node_at(client.node)) {
        return Discovery::NotNeeded;
    }

    // A client asks one server after the other, and each attempt can hit the old one. So the time
    // is about exponential.
    let streams = state.setup.random_streams.of(RandomPurpose::Discovery);
    let mut random =
        streams.at(state.link(client.node, server.node).stream_id(), server.generation.into());
    let standard_exponential = -libm::log1p(-random.fraction());
    Discovery::At(takeover + mean.scaled(standard_exponential))
}
