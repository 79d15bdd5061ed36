//! Sends messages over [TCP connections](crate::network::tcp): packets, acknowledgements
//! and retransmissions.
//!
//! The *client* opens a connection to the *server*. Each direction is a *stream* of *segments*,
//! each of which is one message or one step of the handshake. A *packet* carries several segments.
//! A stream is *stalled* from a loss until the next acknowledgement. For example:
//!
//! ```text
//!   0 ms   send, transmit    the packet with a heartbeat is lost
//!          packet_lost       the stream stalls, and the retransmission timer is set
//! 208 ms   retransmit        the segment leaves in a new packet
//! 210 ms   packet_arrived    the acknowledgement ends the stall
//!          next_in_order     the event loop takes the heartbeat, and what waited behind it
//! ```
//!
//! An acknowledgement can be lost or blocked, but takes no time. So a retransmission timer is only
//! set when something is lost.
//!
//! # The phases of a connection
//!
//! A connection begins as `Open`. If a message is stuck for `reconnect_after`, the client *gives
//! up*: it closes the connection, and opens a new one. Some clients also give up on a late reply.
//! Only these reach the phases `Greeting` and `Abandoned`: see [`late_replies`].
//!
//! | from        | when                              | to          | in                   |
//! |-------------|-----------------------------------|-------------|----------------------|
//! | `Open`      | a message is stuck for too long   | `Closed`    | `give_up`            |
//! | `Open`      | a reply is late                   | `Abandoned` | `give_up`            |
//! | `Closed`    | the `reconnect_delay` is over     | `Handshake` | `reconnect`          |
//! | `Handshake` | it is complete                    | `Open`      | `continue_handshake` |
//! | `Handshake` | the same, after a late reply      | `Greeting`  | `continue_handshake` |
//! | `Handshake` | it takes too long                 | `Closed`    | `give_up`            |
//! | `Greeting`  | it is complete                    | `Open`      | `continue_handshake` |
//! | `Greeting`  | it takes too long                 | `Closed`    | `give_up`            |
//! | any ¹       | a request needs a new connection  | `Handshake` | `open_for_request`   |
//! | any ¹       | the same, if probes only connect  | `Open`      | `open_for_request`   |
//!
//! ¹ Except `Abandoned`: a request finds the successor instead.
//!
//! A new message only leaves on an `Open` connection. The kernels *have connected* in `Greeting`,
//! `Open` and `Abandoned`. So lost packets get the usual retransmission timeout there, and not the
//! one for handshakes, unless probes only connect. An `Abandoned` connection only finishes what it
//! has begun, while a successor takes its place as `Closed`.
//!
//! `open_for_request` and each step to `Closed` *renew* the connection: it gets a new
//! [`ConnectionId`], so the packets and timers of the old id do nothing any more. In any phase, the
//! event loop deletes a connection that has nothing left to deliver or to wait for.

mod added_delay;
mod closing;
mod discovery;
mod late_replies;

use hbsim_base::units::{MinMax, Span, Time};

use super::events::{InFlight, ScheduledEvent, TcpEvent};
use super::node_state::NodeFlag;
use super::reception::send_refusal;
use super::state::SimulationState;
use crate::event_log::MessageStep;
use crate::network::tcp::{
    CONTROL_KIND, ConnectionId, ConnectionKey, ConnectionPhase, Direction, Endpoint, Packet,
    Segment, SegmentState, Stall, TcpConnections, expiry, handshake_timeout,
    retransmission_timeout,
};
use crate::network::{Delivery, MessageKey, MissingReason, SendAttempt, Transport};
use crate::node_order::NodeIndex;
use crate::protocol::{
    ConnectionEvent, Detector, FullTopology, MessageRole, NodeId, RandomPurpose, Topology,
};
use late_replies::Awaited;

/// A message that is sent by TCP.
#[derive(Clone, Copy, Debug)]
pub(super) struct TcpMessage<M> {
    /// How many messages its sender had sent before while handling the same event.
    position: u32,
    in_flight: InFlight<M>,
}

/// Why a packet is sent, which decides what it contains.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SendTrigger {
    /// The packet contains what was never sent.
    NewMessage,
    /// The packet contains what was lost. If only an acknowledgement was lost, it has nothing new
    /// for the receiver.
    Timeout,
    /// The packet contains both, because the acknowledgement shows what is missing.
    Acknowledgement,
}

/// All connections, with the messages that they have not delivered yet.
pub(super) type Connections<T> = TcpConnections<TcpMessage<<T as Topology>::Message>>;

/// Borrows the connections together with the run, whose network and timers they need.
pub(super) struct Tcp<'s, 'a, T: FullTopology, D: Detector> {
    connections: &'s mut Connections<T>,
    state: &'s mut SimulationState<'a, T, D>,
}

/// What a segment means to the nodes when it is delivered.
pub(super) enum Delivered<M> {
    /// A message, and its channel.
    Message(u8, InFlight<M>),
    /// The connection can carry messages.
    Connected { client: NodeIndex, server: NodeId, event: ConnectionEvent<M> },
    /// A step of the handshake of which no application hears.
    Nothing,
}

impl<'s, 'a, T: FullTopology, D: Detector> Tcp<'s, 'a, T, D> {
    pub(super) fn new(
        connections: &'s mut Connections<T>,
        state: &'s mut SimulationState<'a, T, D>,
    ) -> Self {
        Tcp { connections, state }
    }

    /// Sends a message by TCP.
    pub(super) fn send(&mut self, channel: u8, in_flight: InFlight<T::Message>, position: u32) {
        let role = self.state.topology.message_role(&in_flight.message);
        let direction =
            if role == MessageRole::Reply { Direction::ToClient } else { Direction::ToServer };
        let ends = direction
            .order([endpoint(self.state, in_flight.from), endpoint(self.state, in_flight.to)]);
        let carries_heartbeats = role != MessageRole::Other;
        let mut id =
            self.connections.find_or_create(ConnectionKey { ends, channel, carries_heartbeats });

        if role == MessageRole::Request && self.state.setup.network.connections.is_per_request {
            id = self.open_for_request(id);
        }

        if self.state.setup.network.connections.gives_up_on_late_reply && carries_heartbeats {
            if self.connections.get(id).phase != ConnectionPhase::Open {
                // The application knows that it has no connection, and drops the message.
                return self.discard(id, &[TcpMessage { position, in_flight }]);
            }
            if role == MessageRole::Request {
                late_replies::await_reply(self, id);
            }
        }

        // The message joins a packet that leaves right now, gets its own packet, or waits.
        let connection = self.connections.get(id);
        let is_open = connection.phase == ConnectionPhase::Open;
        let stream = connection.stream(direction);
        let segment_state = stream.push(TcpMessage { position, in_flight }, self.state.now);
        if let SegmentState::InTransit(_) = segment_state {
            return;
        }
        if is_open && stream.has_room() {
            self.transmit(id, direction, SendTrigger::NewMessage);
        } else if let Some(Stall { reason, .. }) = stream.stall {
            self.report_waiting(id, direction, reason);
        }
    }

    /// Handles an event. Returns the direction in which a packet has arrived, if one has.
    pub(super) fn handle_event(&mut self, id: ConnectionId, event: TcpEvent) -> Option<Direction> {
        if !self.connections.exists(id) {
            return None;
        }

        let [client, server] = self.connections.get(id).key.ends;
        match event {
            TcpEvent::Arrival { direction, packet, loses_acknowledgement } => {
                self.packet_arrived(id, direction, packet, loses_acknowledgement);
                return Some(direction);
            }
            // Any timer ends a connection of which one process has crashed.
            _ if self.has_crashed(client) || self.has_crashed(server) => self.discard_all(id),
            // The kernel does this even while the process is paused.
            TcpEvent::Retransmit(direction) => self.retransmit(id, direction),
            // The remaining events are up to the client, so they wait while it is paused.
            TcpEvent::GiveUp | TcpEvent::Connect => {
                let is_delayed = self.state.delay_io(client.node, ScheduledEvent::Tcp(id, event));
                if is_delayed {
                    return None;
                }
                if let TcpEvent::GiveUp = event {
                    self.give_up_if_due(id);
                } else {
                    self.reconnect(id);
                }
            }
        }
        None
    }

    /// Takes the next segment, unless it must wait for an earlier one.
    pub(super) fn next_in_order(
        &mut self,
        id: ConnectionId,
        direction: Direction,
    ) -> Option<Delivered<T::Message>> {
        // The receiver of the last message may have replaced the connection.
        if !self.connections.exists(id) {
            return None;
        }
        let connection = self.connections.get(id);
        if let Some(message) = connection.stream(direction).next_in_order()?.message {
            if direction == Direction::ToClient {
                // The reply that the client may have awaited has come.
                connection.unanswered_since = None;
            }
            return Some(Delivered::Message(connection.key.channel, message.in_flight));
        }

        // A segment without a message is a step of the handshake.
        let [client, server] = self.indices_of(id, Direction::ToServer);
        let server = self.state.node_order.node_at(server);
        match self.continue_handshake(id, direction) {
            Some(event) if self.state.node_states[client].is_up() => {
                Some(Delivered::Connected { client, server, event })
            }
            _ => Some(Delivered::Nothing),
        }
    }

    /// The sender and the receiver, as indices into the lists of the engine.
    #[inline(always)]
    fn indices_of(&mut self, id: ConnectionId, direction: Direction) -> [NodeIndex; 2] {
        let [from, to] = direction.order(self.connections.get(id).key.ends);
        [from.node, to.node]
    }

    /// The sender and the receiver, as the network and the partitions know them.
    fn nodes_of(&mut self, id: ConnectionId, direction: Direction) -> [NodeId; 2] {
        let [from, to] = self.indices_of(id, direction);
        [self.state.node_order.node_at(from), self.state.node_order.node_at(to)]
    }

    /// Whether a process has crashed since the connection was opened.
    fn has_crashed(&self, end: Endpoint) -> bool {
        self.state.node_states[end.node].generation() != end.generation
    }

    /// Sends a packet, if there is something to send.
    fn transmit(&mut self, id: ConnectionId, direction: Direction, trigger: SendTrigger) {
        let connection = self.connections.get(id);
        let channel = connection.key.channel;
        let has_connected = connection.phase.has_connected();
        let stream = connection.stream(direction);
        let Packet { number: packet, first } = stream.pack(|segment| match trigger {
            // Messages wait until the handshake is complete.
            _ if !has_connected && segment.message.is_some() => false,
            SendTrigger::NewMessage => segment.state == SegmentState::Unsent,
            SendTrigger::Timeout => segment.state == SegmentState::Lost,
            SendTrigger::Acknowledgement => segment.needs_sending(),
        });
        if first.is_none() && trigger != SendTrigger::Timeout {
            return;
        }

        let [from, to] = self.nodes_of(id, direction);
        if self.state.partitions().blocks_channel(channel, from, to) {
            return self.packet_lost(id, direction, packet, MissingReason::Blocked);
        }

        let (attempt, message_key) = self.describe_packet(id, direction, first);
        let Delivery::Arrives(latency) = self.state.network.attempt(attempt, message_key) else {
            return self.packet_lost(id, direction, packet, MissingReason::Lost);
        };

        if attempt.previous_attempts > 0 {
            self.log_packet(id, direction, packet, MessageStep::SentAgain);
        }
        let loses_acknowledgement = self.state.network.loses_acknowledgement(attempt, message_key);
        let departure = if self.state.network.is_degraded(channel) {
            added_delay::departure(self, id, direction, latency)
        } else {
            self.state.now
        };
        self.continue_at(
            departure + latency,
            id,
            TcpEvent::Arrival { direction, packet, loses_acknowledgement },
        );
    }

    /// What the network needs to know of a packet to draw its loss and its latency. All of that
    /// follows from the `first` segment in the packet.
    #[inline(always)]
    fn describe_packet(
        &mut self,
        id: ConnectionId,
        direction: Direction,
        first: Option<Segment<TcpMessage<T::Message>>>,
    ) -> (SendAttempt, MessageKey) {
        let previous_attempts = match first {
            Some(segment) => segment.attempts,
            // The packet repeats one that has arrived, but whose acknowledgement was lost. It
            // always counts as the second attempt.
            None => 1,
        };

        // Packets without a message have a kind of their own, and are told apart by their direction
        // instead of a position. The fast path uses the same keys for a handshake.
        let mut message_key =
            MessageKey { time: self.state.now, kind: CONTROL_KIND, position: direction as u32 };
        let mut bytes = SendAttempt::ONE_PACKET;
        if let Some(Segment { message: Some(TcpMessage { position, in_flight }), .. }) = first {
            message_key.kind = T::message_kind(&in_flight.message);
            message_key.position = position;
            // A long message needs several packets. A later attempt only repeats the missing one.
            if previous_attempts == 0 {
                bytes = self.state.bytes_on_link(&in_flight.message);
            }
        }

        let [from, to] = self.indices_of(id, direction);
        let attempt = SendAttempt {
            ends: self.nodes_of(id, direction),
            link: self.state.link(from, to),
            channel: self.connections.get(id).key.channel,
            previous_attempts,
            bytes,
        };
        (attempt, message_key)
    }

    /// Schedules an event that can lead to messages in both directions.
    fn continue_at(&mut self, time: Time, id: ConnectionId, event: TcpEvent) {
        let [client, server] = self.indices_of(id, Direction::ToServer);
        self.state.record_in_flight(client, server, time);
        self.state.record_in_flight(server, client, time);
        self.state.schedule(time, ScheduledEvent::Tcp(id, event));
    }

    fn log_packet(
        &mut self,
        id: ConnectionId,
        direction: Direction,
        packet: u16,
        step: MessageStep,
    ) {
        if self.state.setup.event_filter.is_some() {
            let connection = self.connections.get(id);
            let channel = connection.key.channel;
            for segment in connection.stream(direction).in_packet(packet) {
                if let Some(message) = &segment.message {
                    self.state.log_message(channel, &message.in_flight, step);
                }
            }
        }
    }

    /// Marks the segments of a packet as lost, and stalls their stream.
    fn packet_lost(
        &mut self,
        id: ConnectionId,
        direction: Direction,
        packet: u16,
        reason: MissingReason,
    ) {
        let step = if reason == MissingReason::Blocked {
            MessageStep::AttemptBlocked
        } else {
            MessageStep::AttemptLost
        };
        self.log_packet(id, direction, packet, step);

        for segment in self.connections.get(id).stream(direction).in_packet(packet) {
            segment.state = SegmentState::Lost;
        }
        self.miss_acknowledgement(id, direction, reason);
    }

    /// A packet will not be acknowledged. The sender notices that when its retransmission timeout
    /// expires.
    fn miss_acknowledgement(
        &mut self,
        id: ConnectionId,
        direction: Direction,
        reason: MissingReason,
    ) {
        let [sender, _] = self.indices_of(id, direction);
        let ends = self.nodes_of(id, direction);
        let only_connects = probes_only_connect(self.state);
        let connection = self.connections.get(id);
        let key = connection.key;
        let has_connected = connection.phase.has_connected();

        let new_stall = Stall { reason, failures: 0, retransmissions: 0, retransmit_at: None };
        let stall = connection.stream(direction).stall.get_or_insert(new_stall);
        stall.reason = reason;
        stall.failures = stall.failures.saturating_add(1);

        // A stream has one retransmission timer, which further losses do not restart.
        if stall.retransmit_at.is_none() {
            let is_handshake = !has_connected || (only_connects && key.carries_heartbeats);
            let timeout = match self.state.network.transport(ends, key.channel) {
                Transport::Tcp { rto } if !is_handshake => {
                    retransmission_timeout(rto, stall.retransmissions)
                }
                _ => handshake_timeout(stall.retransmissions),
            };
            let retransmit_at = kernel_timer(self.state, sender, timeout);
            stall.retransmit_at = Some(retransmit_at);
            self.continue_at(retransmit_at, id, TcpEvent::Retransmit(direction));
        }

        // A stuck handshake holds up the messages of both directions.
        for affected in Direction::BOTH {
            if affected == direction || !has_connected {
                self.report_waiting(id, affected, reason);
            }
        }
    }

    /// Tells the detectors why messages are late, and lets the client notice if they stay stuck.
    fn report_waiting(&mut self, id: ConnectionId, direction: Direction, reason: MissingReason) {
        let connection = self.connections.get(id);
        let channel = connection.key.channel;

        // Searches from the newest segment back to the first one that was already reported.
        let mut unreported = Vec::new();
        let newest_first = connection.stream(direction).segments.iter_mut().rev();
        for segment in newest_first.filter(|segment| segment.needs_sending()) {
            let is_first_report = segment.mark_reported(reason);
            if !is_first_report {
                break;
            }
            unreported.push(*segment);
        }

        for Segment { message, state, .. } in unreported.into_iter().rev() {
            let Some(TcpMessage { in_flight, .. }) = message else { continue };
            if state == SegmentState::Unsent {
                self.state.log_message(channel, &in_flight, MessageStep::ConnectionStalled);
            }
            self.state.report_missing(&in_flight, reason);
        }
        self.plan_to_give_up(id);
    }

    /// The retransmission timer expires. It is ignored if its stall has ended in the meantime.
    fn retransmit(&mut self, id: ConnectionId, direction: Direction) {
        if let Some(stall) = &mut self.connections.get(id).stream(direction).stall
            && stall.retransmit_at == Some(self.state.now)
        {
            stall.retransmit_at = None;
            stall.retransmissions = stall.retransmissions.saturating_add(1);
            self.transmit(id, direction, SendTrigger::Timeout);
        }
    }

    /// A packet ends its journey. A partition or a crash may have begun since it was sent.
    fn packet_arrived(
        &mut self,
        id: ConnectionId,
        direction: Direction,
        packet: u16,
        loses_acknowledgement: bool,
    ) {
        let [from, to] = self.nodes_of(id, direction);
        let channel = self.connections.get(id).key.channel;
        if self.state.partitions().blocks_channel(channel, from, to) {
            return self.packet_lost(id, direction, packet, MissingReason::Blocked);
        }

        let key = self.connections.get(id).key;
        let [sender, receiver] = direction.order(key.ends);
        let is_misdirected = direction == Direction::ToServer
            && discovery::has_old_address(self.connections, self.state, key);
        let has_process = self.state.generation_if_up(receiver.node) == Some(receiver.generation);
        if !has_process || is_misdirected {
            return self.packet_reached_no_process(id, direction, packet);
        }

        for segment in self.connections.get(id).stream(direction).in_packet(packet) {
            segment.state = SegmentState::Arrived;
        }

        // The acknowledgement travels back. If it reaches the sender, it ends a stall.
        if self.has_crashed(sender) {
            self.end_if_stalled(id, direction);
        } else if self.state.partitions().blocks_channel(channel, to, from) {
            self.miss_acknowledgement(id, direction, MissingReason::Blocked);
        } else if loses_acknowledgement {
            self.miss_acknowledgement(id, direction, MissingReason::Lost);
        } else if self.connections.get(id).stream(direction).stall.take().is_some() {
            self.transmit(id, direction, SendTrigger::Acknowledgement);
        }
    }

    /// A sender that has crashed sends nothing again, so a stalled stream cannot recover. Its
    /// connection ends, but only after the event loop has delivered what has arrived.
    fn end_if_stalled(&mut self, id: ConnectionId, direction: Direction) {
        if self.connections.get(id).stream(direction).stall.is_some() {
            // After a crash, `handle_event` discards the connection on any timer.
            let any_timer = TcpEvent::GiveUp;
            self.state.schedule(self.state.now, ScheduledEvent::Tcp(id, any_timer));
        }
    }

    /// Messages to a crashed process are lost. They do not delay those to its next process.
    fn packet_reached_no_process(&mut self, id: ConnectionId, direction: Direction, packet: u16) {
        let [_, receiver] = self.indices_of(id, direction);
        let refuses = self.state.node_states[receiver].has(NodeFlag::RefusesConnections);
        if refuses {
            late_replies::stop_waiting_after_refusal(self, id);
        }

        let connection = self.connections.get(id);
        if Awaited::on(connection) == Awaited::Reconnection {
            // The client keeps trying to connect until its own deadline.
            return self.packet_lost(id, direction, packet, MissingReason::Lost);
        }

        // An open connection only loses the messages of this direction. Any other loses all.
        let is_open = connection.phase == ConnectionPhase::Open;
        let channel = connection.key.channel;
        for TcpMessage { in_flight, .. } in connection.stream(direction).reset() {
            self.state.log_message(channel, &in_flight, MessageStep::ReceiverDown);
            self.state.lose_message(&in_flight);
            if refuses {
                send_refusal(self.state, in_flight);
            }
        }
        if !is_open {
            self.discard_all(id);
        }
    }

    // Opening connections, and replacing those that are stuck.

    /// A new request ends the connection of the previous one.
    fn open_for_request(&mut self, previous: ConnectionId) -> ConnectionId {
        self.discard_all(previous);
        if !requests_need_handshake(self.state) {
            return self.connections.renew(previous, ConnectionPhase::Open);
        }
        let id = self.connections.renew(previous, ConnectionPhase::Handshake);
        self.send_handshake(id, Direction::ToServer);
        id
    }

    /// The `reconnect_delay` is over. The client has `connect_timeout` for its new handshake.
    fn reconnect(&mut self, id: ConnectionId) {
        let timeout = self.state.setup.network.connections.connect_timeout;
        self.set_give_up_timer(id, self.state.now + timeout);
        self.begin_round_trip(id, ConnectionPhase::Handshake);
    }

    /// The handshake and the greeting each take one round trip.
    fn begin_round_trip(&mut self, id: ConnectionId, phase: ConnectionPhase) {
        self.connections.get(id).phase = phase;
        self.send_handshake(id, Direction::ToServer);
    }

    /// Sends a segment without a message, ahead of the messages that wait for the connection.
    fn send_handshake(&mut self, id: ConnectionId, direction: Direction) {
        let connection = self.connections.get(id);
        connection.stream(direction).segments.push_front(Segment::new(None, self.state.now));
        self.transmit(id, direction, SendTrigger::NewMessage);
    }

    /// A step of the handshake has arrived. The kernel answers, even if the process is paused.
    /// Returns what the client learns.
    fn continue_handshake(
        &mut self,
        id: ConnectionId,
        arrived: Direction,
    ) -> Option<ConnectionEvent<T::Message>> {
        if arrived == Direction::ToServer {
            self.send_handshake(id, Direction::ToClient);
            return None;
        }

        let connection = self.connections.get(id);
        // A client that has given up on a late reply exchanges a greeting after the handshake.
        let has_greeted = connection.phase == ConnectionPhase::Greeting;
        let must_greet = Awaited::on(connection) != Awaited::Nothing && !has_greeted;
        connection.establish(self.state.now);
        if must_greet {
            late_replies::await_reply(self, id);
            self.begin_round_trip(id, ConnectionPhase::Greeting);
            return None;
        }

        for direction in Direction::BOTH {
            self.transmit(id, direction, SendTrigger::NewMessage);
        }
        Some(if has_greeted { ConnectionEvent::Reopened } else { ConnectionEvent::Opened })
    }

    /// Sets the timer of the client for the awaited reply, or else for the oldest message, unless
    /// the timer is set. A client does not give up twice, so an abandoned connection gets none.
    fn plan_to_give_up(&mut self, id: ConnectionId) {
        let connection = self.connections.get(id);
        if connection.give_up_at.is_none()
            && let Some(since) = connection.stuck_since()
            && connection.phase != ConnectionPhase::Abandoned
        {
            let deadline = since + self.state.setup.network.connections.reconnect_after;
            self.set_give_up_timer(id, deadline.max(self.state.now));
        }
    }

    fn set_give_up_timer(&mut self, id: ConnectionId, time: Time) {
        self.connections.get(id).give_up_at = Some(time);
        self.state.schedule(time, ScheduledEvent::Tcp(id, TcpEvent::GiveUp));
    }

    /// The timer of the client expires. It replaces a connection that is still stuck, and otherwise
    /// sets the timer for what is now the oldest message.
    fn give_up_if_due(&mut self, id: ConnectionId) {
        let connection = self.connections.get(id);
        if connection.give_up_at.is_none_or(|time| time > self.state.now) {
            return; // This timer is outdated.
        }
        connection.give_up_at = None;

        let is_overdue =
            |since| since + self.state.setup.network.connections.reconnect_after <= self.state.now;
        if connection.phase == ConnectionPhase::Handshake
            || connection.stuck_since().is_some_and(is_overdue)
        {
            self.give_up(id);
        } else {
            self.plan_to_give_up(id);
        }
    }

    /// The client closes a connection that is stuck.
    fn give_up(&mut self, id: ConnectionId) {
        let connection = self.connections.get(id);
        let key = connection.key;
        let awaited = Awaited::on(connection);
        if awaited != Awaited::Nothing {
            discovery::redirect_after_timeout(self.connections, self.state, key);
        }

        if awaited == Awaited::Reply {
            // The replies are lost. The requests stay on the abandoned connection, with its packets
            // and retransmission timers, and can still arrive. The successor begins empty.
            let replies = self.connections.get(id).stream(Direction::ToClient).reset();
            self.discard(id, &replies);
            let successor = self.connections.abandon(id);
            self.reconnect_later(successor);
        } else {
            self.reconnect_later(id);
        }
    }

    /// Renews a connection as `Closed`, which ends its packets and timers. The newest message in
    /// each direction waits for the next handshake, and the others are lost.
    fn reconnect_later(&mut self, previous: ConnectionId) {
        let id = self.connections.renew(previous, ConnectionPhase::Closed);
        for direction in Direction::BOTH {
            let stream = self.connections.get(id).stream(direction);
            let mut messages = stream.reset();
            if let Some(newest) = messages.pop() {
                stream.segments.push_back(Segment::new(Some(newest), self.state.now));
            }
            self.discard(id, &messages);
        }

        let [client, server] = self.indices_of(id, Direction::ToServer);
        let delay = reconnect_delay(self.state, client, server);
        self.continue_at(self.state.now + delay, id, TcpEvent::Connect);
    }

    /// Loses all messages of a connection, if it still exists.
    pub(super) fn discard_all(&mut self, id: ConnectionId) {
        if !self.connections.exists(id) {
            return;
        }
        self.connections.get(id).unanswered_since = None;
        for direction in Direction::BOTH {
            let messages = self.connections.get(id).stream(direction).reset();
            self.discard(id, &messages);
        }
    }

    fn discard(&mut self, id: ConnectionId, messages: &[TcpMessage<T::Message>]) {
        let channel = self.connections.get(id).key.channel;
        for TcpMessage { in_flight, .. } in messages {
            self.state.log_message(channel, in_flight, MessageStep::ConnectionClosed);
            self.state.lose_message(in_flight);
        }
    }

    /// A fault has ended. A connection that is fast again can be surprised by the next one: see
    /// [`added_delay`].
    pub(super) fn forget_ended_delays(&mut self) {
        self.connections.delays.retain(|key, _| {
            let ends = key.ends.map(|end| self.state.node_order.node_at(end.node));
            self.state.network.added_latencies(ends, key.channel) != [Span::ZERO; 2]
        });
    }
}

/// The present process of a node.
#[inline(always)]
fn endpoint<T: FullTopology>(
    state: &SimulationState<'_, T, impl Detector>,
    node: NodeIndex,
) -> Endpoint {
    Endpoint { node, generation: state.node_states[node].generation() }
}

/// When a timer expires that the kernel of this node sets now.
fn kernel_timer<T: FullTopology>(
    state: &SimulationState<'_, T, impl Detector>,
    node: NodeIndex,
    timeout: Span,
) -> Time {
    expiry(state.now, timeout, state.node_order.random_stream_id(node), state.setup.random_streams)
}

/// Whether a probe and its reply are themselves the handshake, as in a TCP health check.
fn probes_only_connect<T: FullTopology>(state: &SimulationState<'_, T, impl Detector>) -> bool {
    state.setup.network.connections.is_per_request
        && state.properties.process.host_message.is_some()
}

/// Whether each heartbeat or probe over TCP waits for a handshake.
pub(super) fn requests_need_handshake<T: FullTopology>(
    state: &SimulationState<'_, T, impl Detector>,
) -> bool {
    state.setup.network.connections.is_per_request && !probes_only_connect(state)
}

/// How long a client waits now before it connects again.
fn reconnect_delay<T: FullTopology>(
    state: &SimulationState<'_, T, impl Detector>,
    client: NodeIndex,
    server: NodeIndex,
) -> Span {
    let MinMax { min, max } = state.setup.network.connections.reconnect_delay;
    let source = state.setup.random_streams.of(RandomPurpose::Reconnect);
    let mut random = source.at(state.link(client, server).stream_id(), state.now.nanos());
    min + (max - min).fraction(random.fraction())
}

/// Whether a client waits for no reply, and its next request will reach a server that runs.
pub(super) fn is_ready_for_request<T: FullTopology>(
    connections: &Connections<T>,
    state: &SimulationState<'_, T, impl Detector>,
    client: NodeIndex,
    server: NodeIndex,
) -> bool {
    let ends = [endpoint(state, client), endpoint(state, server)];
    let key = ConnectionKey { ends, channel: 0, carries_heartbeats: true };
    state.node_states[server].is_up()
        && connections.is_idle(key)
        && !discovery::has_old_address(connections, state, key)
}
