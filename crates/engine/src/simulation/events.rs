//! Everything that can wait in the event queue.
//!
//! Events cannot be cancelled. So some have a `generation`, which says how often their node had
//! crashed when they were scheduled. They are ignored after a further crash.

use hbsim_base::units::Time;

use crate::monitoring::DetectorId;
use crate::network::tcp::{ConnectionId, Direction};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{NodeId, Topology};

/// An event in the queue. `M` is a message, `T` a timer of the topology.
#[derive(Clone, Copy)]
pub(super) enum ScheduledEvent<M, T> {
    /// A message arrives. `channel` says on which of several parallel channels it was sent.
    Arrival { channel: u8, in_flight: InFlight<M> },
    /// A message leaves a process whose output was blocked.
    Departure(InFlight<M>),
    /// Something happens on a TCP connection.
    Tcp(ConnectionId, TcpEvent),
    /// The answer "connection refused" arrives at the sender of this message.
    ConnectionRefused(InFlight<M>),
    /// The host of a crashed process sends, or sends again, that a connection is closed.
    CloseConnection(ConnectionClose),
    /// The observer at the other end learns that the connection is closed.
    ConnectionClosed(ConnectionClose),
    /// A node has handled the first message in its receive queue.
    MessageHandled { node_index: NodeIndex, generation: u32 },
    /// A timer of a node expires.
    Timer { node_index: NodeIndex, generation: u32, timer: T },
    /// The periodic timer with this number expires. Others bypass the queue: see `periodic_timers`.
    PeriodicTimer(u32),
    /// A detector checks the deadline of one pair.
    CheckDeadline(DetectorId, IndexPair),
    /// A detector checks the deadlines of all subjects in an observer's table of heartbeats.
    CheckTable(DetectorId, NodeIndex),
    /// A detector declares deaths that it had to delay because of its rate limit.
    DeclareDeaths(DetectorId, NodeIndex),
    /// An action restarts a node.
    Restart(NodeId, RestartStep),
    /// A node leaves if its application is still stalled.
    StallLimit(NodeIndex),
    /// A node leaves or starts.
    Membership(NodeId, MembershipStep),
    /// A busy node may now have served the requests of clients behind which a message or a timer
    /// waits.
    BacklogServed(NodeIndex),
}

/// A message on its way, with its sender and receiver.
#[derive(Clone, Copy)]
pub(super) struct InFlight<M> {
    pub sent: PackedTime,
    pub from: NodeIndex,
    pub to: NodeIndex,
    pub message: M,
}

/// A `Time` that is aligned to 4 bytes, which makes [`InFlight`] smaller. Messages are most of what
/// the queue holds.
#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
pub(super) struct PackedTime(pub Time);

pub(super) type EventOf<T> = ScheduledEvent<<T as Topology>::Message, <T as Topology>::Timer>;

/// What can happen on a connection.
#[derive(Clone, Copy)]
pub(super) enum TcpEvent {
    /// A packet reaches the host of its receiver.
    Arrival { direction: Direction, packet: u16, loses_acknowledgement: bool },
    /// A retransmission timeout expires.
    Retransmit(Direction),
    /// The client checks whether it has waited too long.
    GiveUp,
    /// The client connects again.
    Connect,
    /// The new connection is ready, and the client tries its heartbeat again.
    NextAttempt,
}

/// The message that a connection was closed, on its way from the host of a crashed process to an
/// observer.
#[derive(Clone, Copy)]
pub(super) struct ConnectionClose {
    pub pair: IndexPair,
    /// When the process crashed.
    pub crashed_at: PackedTime,
    /// How often it was sent before.
    pub previous_attempts: u8,
}

/// A step of a restart.
#[derive(Clone, Copy)]
pub(super) enum RestartStep {
    /// The process is killed.
    Kill,
    /// The new process starts.
    Start,
    /// The new process is killed, too, if the node is still marked down.
    KillAgain,
}

/// A step of a leave or of a start.
#[derive(Clone, Copy)]
pub(super) enum MembershipStep {
    /// The node tells its observers that it leaves.
    Announce,
    /// This detector begins to check the new process, because its initial delay is over.
    FirstCheck(DetectorId),
    /// The application has not started within `RestartPolicy::start_within`.
    TooSlow { started: Time },
}
