//! Messages and timers of a central monitor, packed into as few bytes as possible.
//!
//! The rest of the topology works with the enums [`Message`] and [`Timer`], and only packs them for
//! the engine. For example, the vote "n5 is dead" has the kind 2 in its upper three bits, and the
//! content 5 × 2 + 1 in the other 29.

use std::fmt;

use hbsim_base::units::Time;

use super::{Message, Timer};
use crate::protocol::NodeId;
use crate::topologies::DueTime;
use crate::topologies::shared::monitors::MonitorMessage;
use crate::topologies::shared::quorum::Vote;

/// A message in four bytes. Large runs need most of their memory for heartbeats in flight.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct PackedMessage(u32);

/// The names of the kinds of messages. Packed messages contain the index.
pub(super) const MESSAGE_KINDS: &[&str] =
    &["heartbeat", "reply", "vote", "role", "role_request", "leave"];
const HEARTBEAT: u32 = 0;
const REPLY: u32 = 1;
const VOTE: u32 = 2;
const ROLE: u32 = 3;
const ROLE_REQUEST: u32 = 4;
const LEAVE: u32 = 5;

/// The upper three bits are the kind. The rest is the content: a number, or a node and one more
/// bit.
const CONTENT_BITS: u32 = 29;
const CONTENT_MASK: u32 = (1 << CONTENT_BITS) - 1;

/// The number of the heartbeat that comes `count` later. It wraps around to fit into a message.
#[inline]
pub(super) fn number_after(number: u32, count: u32) -> u32 {
    (number + count) & CONTENT_MASK
}

impl Message {
    #[inline]
    pub(super) fn packed(self) -> PackedMessage {
        let (kind, content) = match self {
            Message::Heartbeat(number) => (HEARTBEAT, number & CONTENT_MASK),
            Message::Reply(number) => (REPLY, number & CONTENT_MASK),
            Message::Monitor(MonitorMessage::Vote(Vote { subject, dead })) => {
                // The lowest bit is the vote, and the others are the node.
                (VOTE, subject.0 << 1 | u32::from(dead))
            }
            Message::Monitor(MonitorMessage::ActiveMonitor(active_node)) => (ROLE, active_node.0),
            Message::Monitor(MonitorMessage::RoleRequest) => (ROLE_REQUEST, 0),
            Message::Leave => (LEAVE, 0),
        };
        PackedMessage(kind << CONTENT_BITS | content)
    }
}

impl PackedMessage {
    #[inline]
    pub(super) fn unpack(self) -> Message {
        let content = self.0 & CONTENT_MASK;
        match self.0 >> CONTENT_BITS {
            HEARTBEAT => Message::Heartbeat(content),
            REPLY => Message::Reply(content),
            VOTE => {
                let subject = NodeId(content >> 1);
                let dead = content & 1 == 1;
                Message::Monitor(MonitorMessage::Vote(Vote { subject, dead }))
            }
            ROLE => Message::Monitor(MonitorMessage::ActiveMonitor(NodeId(content))),
            ROLE_REQUEST => Message::Monitor(MonitorMessage::RoleRequest),
            _ => Message::Leave,
        }
    }

    /// The index in [`MESSAGE_KINDS`].
    #[inline]
    pub(super) fn kind(self) -> usize {
        (self.0 >> CONTENT_BITS) as usize
    }
}

impl fmt::Debug for PackedMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.unpack().fmt(f)
    }
}

/// A timer in eight bytes. `Heartbeat` is its due time in nanoseconds, `AckTimeout` is the same
/// with the highest bit set, and `Monitor` has all bits set.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct PackedTimer(u64);

/// No run is long enough to need this bit for a time.
const ACK_TIMEOUT_BIT: u64 = 1 << 63;
const MONITOR_TIMER: u64 = u64::MAX;

impl Timer {
    #[inline]
    pub(super) const fn packed(self) -> PackedTimer {
        PackedTimer(match self {
            Timer::Heartbeat(DueTime(time)) => time.nanos(),
            Timer::AckTimeout(DueTime(time)) => ACK_TIMEOUT_BIT | time.nanos(),
            Timer::Monitor => MONITOR_TIMER,
        })
    }
}

impl PackedTimer {
    #[inline]
    pub(super) fn unpack(self) -> Timer {
        match self.0 {
            nanos @ ..ACK_TIMEOUT_BIT => Timer::Heartbeat(DueTime(Time::from_nanos(nanos))),
            MONITOR_TIMER => Timer::Monitor,
            bits => Timer::AckTimeout(DueTime(Time::from_nanos(bits & !ACK_TIMEOUT_BIT))),
        }
    }
}

impl fmt::Debug for PackedTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.unpack().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_timers_can_be_unpacked() {
        for time in [Time::ZERO, Time::AFTER_ANY_RUN.just_before()].map(DueTime) {
            for timer in [Timer::Heartbeat(time), Timer::AckTimeout(time), Timer::Monitor] {
                assert_eq!(timer.packed().unpack(), timer);
            }
        }
    }

    #[test]
    fn packed_messages_can_be_unpacked() {
        const LAST: NodeId = NodeId((1 << 28) - 1);
        for (kind, message) in [
            (0, Message::Heartbeat(0)),
            (0, Message::Heartbeat(CONTENT_MASK)),
            (1, Message::Reply(7)),
            (2, Message::Monitor(MonitorMessage::Vote(Vote { subject: LAST, dead: true }))),
            (2, Message::Monitor(MonitorMessage::Vote(Vote { subject: NodeId(0), dead: false }))),
            (3, Message::Monitor(MonitorMessage::ActiveMonitor(LAST))),
            (4, Message::Monitor(MonitorMessage::RoleRequest)),
            (5, Message::Leave),
        ] {
            assert_eq!((message.packed().unpack(), message.packed().kind()), (message, kind));
        }
        assert_eq!(Message::Heartbeat(CONTENT_MASK + 1).packed().unpack(), Message::Heartbeat(0));
    }
}
