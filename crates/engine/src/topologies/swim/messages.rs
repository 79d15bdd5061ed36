//! Messages, timers, and the updates that gossip spreads.
//!
//! The *origin* of a probe is the member that has started it, and the *target* is the member that
//! it tests. A *helper* pings the target on behalf of the origin.
//!
//! ```text
//! direct probe    origin ──Ping──▶ target ──Ack──▶ origin       or TcpPing and TcpAck
//! indirect probe  origin ──PingReq──▶ helper ──IndirectPing──▶ target
//!                 origin ◀──Ack────── helper ◀──IndirectAck─── target
//!                 origin ◀──Nack───── helper                    with Lifeguard, if that is late
//! push-pull       a ──PushPullRequest──▶ b ──PushPullReply──▶ a
//! reconnecting    a ──Connect──▶ b ──Accept──▶ a                and then a push-pull from a
//! ```

use std::fmt;

use hbsim_base::units::{Span, Time};

use crate::protocol::{NodeId, PayloadId};
use crate::topologies::DueTime;

/// A message, which can carry updates in a payload. All kinds share this struct of 16 bytes.
#[derive(Clone, Copy)]
pub(crate) struct Message {
    pub(super) kind: MessageKind,
    /// In a push-pull: whether the sender knows all members. Only then can the receiver conclude
    /// that a member without an update is alive.
    pub(super) knows_cluster: bool,
    /// How many updates the payload contains. Without updates there is no payload.
    pub(super) update_count: u16,
    /// In an indirect probe, the third member besides sender and receiver. That is the target in a
    /// `PingReq`, and the origin in an `IndirectPing` and its ack.
    pub(super) third_member: NodeId,
    /// The number of the probe at the member that started it. A push-pull has no probe, and stores
    /// here when the member that started it began to wait, as [`wrapping_millis`].
    pub(super) probe_number: u32,
    payload_id: PayloadId,
}

/// The kinds of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MessageKind {
    /// A direct probe.
    Ping,
    /// A probe by a helper, on behalf of `third_member`.
    IndirectPing,
    /// The answer to a direct probe, or an answer that a helper passes on.
    Ack,
    /// The answer to a helper, which passes it on to `third_member`.
    IndirectAck,
    /// Asks a helper to ping `third_member`.
    PingReq,
    /// The helper got no answer, either.
    Nack,
    /// Carries nothing but updates.
    Gossip,
    /// The full state of the sender. Asks for that of the receiver.
    PushPullRequest,
    /// The full state of the sender, as an answer.
    PushPullReply,
    /// Opens a TCP connection to a member that is considered dead.
    Connect,
    /// The connection is open, and a push-pull can follow.
    Accept,
    /// A direct probe over TCP.
    TcpPing,
    /// The answer to a probe over TCP.
    TcpAck,
}

/// What one member reports to others about a member. Millions can wait in queues, so it is packed
/// into 20 bytes instead of 24.
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(Rust, packed(4))]
pub(crate) struct Update {
    pub(super) member: NodeId,
    /// The member that found it out.
    pub(super) reported_by: NodeId,
    pub(super) status: MemberStatus,
    /// The incarnation that the status is about.
    pub(super) incarnation: u64,
}

/// What a member believes about another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MemberStatus {
    Alive,
    Suspect,
    Dead,
    /// Dead for so long that it was removed. A real push-pull leaves such a member out. Here it
    /// needs an update, because a member without one counts as alive.
    Forgotten,
}

/// What a member sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next probe is due.
    Probe(DueTime),
    /// The probe timeout has expired: other members are asked to ping the target. Like the next
    /// timer, it contains the number of the probe.
    IndirectProbe(u32),
    /// The time for this probe has expired, including its indirect probes: the target is suspected.
    ProbeFailed(u32),
    /// A ping over TCP was not answered: it is sent again, and once more after `next_wait`.
    RetryTcp { probe_number: u32, next_wait: Span },
    /// As a helper: the target has not answered in time.
    HelperTimeout { origin: NodeId, probe_number: u32 },
    /// The suspicion of this member has expired: it is declared dead, unless it refuted the
    /// suspicion.
    SuspicionTimeout(NodeId),
    /// Updates are sent to a few random members.
    Gossip,
    /// The full state is exchanged with a random member.
    PushPull,
    /// A member that has just started exchanges its full state for the first time.
    Join,
    /// A connection to a random dead member may be opened.
    Reconnect,
    /// That connection may still not be open, after this many retransmissions.
    RetryConnect(u8),
}

impl Update {
    /// What a member says about itself.
    #[inline]
    pub(super) fn about_self(member: NodeId, status: MemberStatus, incarnation: u64) -> Update {
        Update { member, reported_by: member, status, incarnation }
    }
}

impl Message {
    /// A message without updates. `third_member` and `payload_id` are placeholders, which
    /// `indirect` and `with_updates` replace.
    pub(super) fn new(kind: MessageKind, probe_number: u32) -> Message {
        Message {
            kind,
            knows_cluster: true,
            update_count: 0,
            third_member: NodeId(0),
            probe_number,
            payload_id: PayloadId(0),
        }
    }

    /// A part of an indirect probe.
    #[inline]
    pub(super) fn indirect(kind: MessageKind, third_member: NodeId, probe_number: u32) -> Message {
        Message { third_member, ..Message::new(kind, probe_number) }
    }

    /// A part of a push-pull. The member that has started it waits `since` this time.
    pub(super) fn push_pull(kind: MessageKind, since: Time) -> Message {
        Message::new(kind, wrapping_millis(since))
    }

    /// How long the member that has started this push-pull has waited at `time`.
    pub(super) fn waited_until(&self, time: Time) -> Span {
        let since_millis = self.probe_number;
        Span::from_millis(wrapping_millis(time).wrapping_sub(since_millis).into())
    }

    /// Attaches a payload with at least one update.
    pub(super) fn with_updates(self, payload_id: PayloadId, update_count: usize) -> Message {
        Message { update_count: update_count.min(usize::from(u16::MAX)) as u16, payload_id, ..self }
    }

    /// The payload, if there is one.
    #[inline]
    pub(super) fn payload_id(&self) -> Option<PayloadId> {
        (self.update_count > 0).then_some(self.payload_id)
    }
}

/// A time in 32 bits, because a `Time` would make all events larger. It wraps after 49 days, and no
/// message waits for so long.
fn wrapping_millis(time: Time) -> u32 {
    (time.nanos() / Span::from_millis(1).nanos()) as u32
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { kind, third_member, probe_number, .. } = self;
        match kind {
            MessageKind::Ping
            | MessageKind::Ack
            | MessageKind::Nack
            | MessageKind::TcpPing
            | MessageKind::TcpAck => {
                write!(f, "{kind:?} {probe_number}")
            }
            MessageKind::IndirectPing | MessageKind::IndirectAck | MessageKind::PingReq => {
                write!(f, "{kind:?} n{} {probe_number}", third_member.0)
            }
            _ => write!(f, "{kind:?}"),
        }
    }
}

impl fmt::Debug for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Update { member, reported_by, status, incarnation } = *self;
        write!(f, "n{} {status:?} {incarnation} from n{}", member.0, reported_by.0)
    }
}
