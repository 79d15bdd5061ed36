//! How a client opens a connection, and replaces one that is stuck.
//!
//! A connection begins as `Open`, and new messages only leave in that phase. If a message is stuck
//! for `reconnect_after`, the client *gives up*: it closes the connection and connects again. It
//! also gives up on a handshake that takes longer than `connect_timeout`.
//!
//! ```text
//! Open ──gives up──▶ Closed ──reconnect_delay──▶ Handshake ──round trip──▶ Open
//! ```
//!
//! Some clients, such as those of ZooKeeper, even give up if a reply is late
//! (`gives_up_on_late_reply`). Their old connection becomes `Abandoned`, and still delivers the
//! requests that it has. The new connection needs a further phase:
//!
//! ```text
//! Closed ──reconnect_delay──▶ Handshake ──round trip──▶ Greeting ──round trip──▶ Open
//! ```
//!
//! The *greeting* is an exchange between the applications. Like the handshake, it may take
//! `connect_timeout`. So if replies are late but the greeting is not, each new connection gets one
//! heartbeat through.

use hbsim_base::units::{MinMax, Span, Time};

use super::{SendTrigger, Tcp, discovery, requests_need_handshake};
use crate::network::tcp::{ConnectionId, ConnectionPhase, Direction, Segment};
use crate::node_order::NodeIndex;
use crate::protocol::{ConnectionEvent, Detector, FullTopology, RandomPurpose};
use crate::simulation::EventLoop;
use crate::simulation::events::{ScheduledEvent, TcpEvent};
use crate::simulation::state::SimulationState;

/// Where each request has its own connection, a new request ends that of the previous one.
#[inline]
pub(super) fn open_for_request(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>) {
    tcp.discard_all();
    if requests_need_handshake(tcp.state) {
        tcp.connection.renew(ConnectionPhase::Handshake);
        tcp.send_handshake(Direction::ToServer);
    } else {
        tcp.connection.renew(ConnectionPhase::Open);
    }
}

/// A step of the handshake or of the greeting has arrived. Returns what the client learns.
#[inline]
pub(super) fn continue_handshake<T: FullTopology>(
    tcp: &mut Tcp<'_, '_, T, impl Detector>,
    step_direction: Direction,
) -> Option<ConnectionEvent<T::Message>> {
    if step_direction == Direction::ToServer {
        // The kernel answers, even if the process is paused.
        tcp.send_handshake(Direction::ToClient);
        return None;
    }

    let has_greeted = tcp.connection.phase == ConnectionPhase::Greeting;
    if has_greeted && let Some(time) = next_attempt(tcp) {
        set_give_up_timer(tcp, time + tcp.policy().connect_timeout);
        tcp.schedule_traffic(time, TcpEvent::NextAttempt);
        return None;
    }

    let waiting_since = tcp.connection.unanswered_since;
    let must_greet = waiting_since.is_some() && !has_greeted;
    tcp.connection.establish(tcp.state.now);
    if must_greet {
        tcp.connection.unanswered_since = waiting_since;
        set_give_up_timer(tcp, tcp.state.now + tcp.policy().connect_timeout);
        tcp.connection.phase = ConnectionPhase::Greeting;
        tcp.send_handshake(Direction::ToServer);
        return None;
    }

    for direction in Direction::BOTH {
        tcp.transmit(direction, SendTrigger::NewMessage);
    }

    let [client, _] = tcp.indices(Direction::ToServer);
    let client_state = &tcp.state.node_states[client];
    if !client_state.is_up() {
        return None;
    }
    if !has_greeted {
        return Some(ConnectionEvent::Opened);
    }
    // A paused client is not told, because it sends its next heartbeat anyway when it resumes.
    client_state.pause_that_stops_io().is_none().then_some(ConnectionEvent::Reopened)
}

/// A heartbeat that waits for its connection has its deadline, too, and the client pauses after each
/// that fails. This is the end of such a pause, or `None` if a heartbeat is waiting now.
fn next_attempt(tcp: &Tcp<'_, '_, impl FullTopology, impl Detector>) -> Option<Time> {
    let now = tcp.state.now;
    let deadline = tcp.policy().reconnect_after;
    let cycle = deadline + tcp.policy().reconnect_delay.min;
    let waited = now - tcp.connection.unanswered_since?;
    let in_cycle = Span::from_nanos(waited.nanos() % cycle.nanos());
    (in_cycle >= deadline).then(|| now + (cycle - in_cycle))
}

/// The client sends a request. Its deadline counts from the first without a reply.
pub(super) fn await_reply(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>, since: Time) {
    tcp.connection.unanswered_since.get_or_insert(since);
    plan_to_give_up(tcp);
}

/// Sets the timer of the client for the awaited reply, or else for the oldest message, unless the
/// timer is set. A client does not give up twice, so an abandoned connection gets no timer.
pub(super) fn plan_to_give_up(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>) {
    if tcp.connection.give_up_at.is_none()
        && let Some(since) = tcp.connection.stuck_since()
        && tcp.connection.phase != ConnectionPhase::Abandoned
    {
        let deadline = since + tcp.policy().reconnect_after;
        set_give_up_timer(tcp, deadline.max(tcp.state.now));
    }
}

fn set_give_up_timer(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>, time: Time) {
    tcp.connection.give_up_at = Some(time);
    tcp.state.schedule(time, ScheduledEvent::Tcp(tcp.connection.id, TcpEvent::GiveUp));
}

/// The timer of the client expires. It closes the connection if that is still stuck.
pub(super) fn give_up_if_stuck(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    id: ConnectionId,
) {
    let Some(mut tcp) = Tcp::find(run, id) else { return };
    let now = tcp.state.now;
    if tcp.connection.give_up_at.is_none_or(|time| time > now) {
        return; // This timer is outdated.
    }
    tcp.connection.give_up_at = None;

    let phase = tcp.connection.phase;
    let is_overdue = |since| since + tcp.policy().reconnect_after <= now;
    let is_connecting = matches!(phase, ConnectionPhase::Handshake | ConnectionPhase::Greeting);
    let is_stuck = is_connecting || tcp.connection.stuck_since().is_some_and(is_overdue);
    if !is_stuck {
        return plan_to_give_up(&mut tcp);
    }

    let awaits_reply = tcp.connection.unanswered_since.is_some();
    if awaits_reply {
        discovery::redirect_after_timeout(tcp.state, tcp.connection.key);
        if phase == ConnectionPhase::Open {
            // A reply is late. The replies are lost, but the requests stay on the abandoned
            // connection and can still arrive. The client goes on with an empty successor.
            let replies = tcp.connection.stream(Direction::ToClient).reset();
            tcp.discard(&replies);
            let successor = run.tcp.abandon(id);
            tcp = Tcp { connection: successor, state: &mut run.state };
        }
    }
    close_and_plan_reconnect(&mut tcp);
}

/// The newest message in each direction waits for the next handshake, and the others are lost.
fn close_and_plan_reconnect(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>) {
    let now = tcp.state.now;
    tcp.connection.renew(ConnectionPhase::Closed);
    for direction in Direction::BOTH {
        let stream = tcp.connection.stream(direction);
        let mut messages = stream.reset();
        if let Some(newest) = messages.pop() {
            stream.segments.push_back(Segment::new(Some(newest), now));
        }
        tcp.discard(&messages);
    }

    let [client, server] = tcp.indices(Direction::ToServer);
    let delay = reconnect_delay(tcp.state, client, server);
    tcp.schedule_traffic(now + delay, TcpEvent::Connect);
}

/// How long a client waits now before it connects again.
pub(super) fn reconnect_delay(
    state: &SimulationState<'_, impl FullTopology, impl Detector>,
    client: NodeIndex,
    server: NodeIndex,
) -> Span {
    let MinMax { min, max } = state.setup.network.connections.reconnect_delay;
    let source = state.setup.random_streams.of(RandomPurpose::Reconnect);
    let mut random = source.at(state.link(client, server).stream_id(), state.now.nanos());
    min + (max - min).fraction(random.fraction())
}

/// The [`reconnect_delay`] is over, and the client begins a new handshake.
pub(super) fn reconnect(tcp: &mut Tcp<'_, '_, impl FullTopology, impl Detector>) {
    let mut timeout = tcp.policy().connect_timeout;
    if discovery::has_old_address(tcp.state, tcp.connection.key) {
        // The client looks up the address whenever a heartbeat has failed, also while it connects.
        timeout = timeout.min(tcp.policy().reconnect_after);
    }
    set_give_up_timer(tcp, tcp.state.now + timeout);
    if let Some(since) = &mut tcp.connection.unanswered_since {
        *since = tcp.state.now;
    }
    tcp.connection.phase = ConnectionPhase::Handshake;
    tcp.send_handshake(Direction::ToServer);
}
