//! Messages of the centralized topology, packed into four bytes.

use std::fmt;

use crate::engine::protocol::cluster::NodeId;
use crate::model::topologies::shared::monitors::MonitorMessage;
use crate::model::topologies::shared::quorum::Vote;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Message {
    /// A heartbeat. It has a number if the monitor replies, otherwise 0.
    Heartbeat(u32),
    /// The monitor has received the heartbeat with this number.
    Reply(u32),
    /// The sender gives up its membership.
    Leave,
    /// About votes and roles of monitors.
    Monitor(MonitorMessage),
}

/// A message in four bytes. Large runs need most of their memory for heartbeats in flight.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct PackedMessage(u32);

/// The names of the kinds of messages. Packed messages contain the index.
pub(super) const MESSAGE_KINDS: &[&str] =
    &["heartbeat", "reply", "vote", "role", "role_request", "leave"];

/// The upper three bits are the kind. The rest is the content: a number, or a node and one more
/// bit.
const CONTENT_BITS: u32 = 29;
const CONTENT_MASK: u32 = (1 << CONTENT_BITS) - 1;

/// The number of the heartbeat that comes `count` later. It wraps around to fit into a message.
#[inline]
pub(super) fn number_after(number: u32, count: u32) -> u32 {
    (number + count) & CONTENT_MASK
}

impl PackedMessage {
    pub(super) fn pack(message: Message) -> PackedMessage {
        let (kind, content) = match message {
            Message::Heartbeat(number) => (0, number & CONTENT_MASK),
            Message::Reply(number) => (1, number & CONTENT_MASK),
            Message::Monitor(MonitorMessage::Vote(Vote { subject, dead })) => {
                // The lowest bit is the vote, and the others are the node.
                (2, subject.0 << 1 | u32::from(dead))
            }
            Message::Monitor(MonitorMessage::ActiveMonitor(active_node)) => (3, active_node.0),
            Message::Monitor(MonitorMessage::RoleRequest) => (4, 0),
            Message::Leave => (5, 0),
        };
        PackedMessage(kind << CONTENT_BITS | content)
    }

    #[inline]
    pub(super) fn unpack(self) -> Message {
        let content = self.0 & CONTENT_MASK;
        match self.kind() {
            0 => Message::Heartbeat(content),
            1 => Message::Reply(content),
            2 => {
                let (subject, dead) = (NodeId(content >> 1), content & 1 == 1);
                Message::Monitor(MonitorMessage::Vote(Vote { subject, dead }))
            }
            3 => Message::Monitor(MonitorMessage::ActiveMonitor(NodeId(content))),
            4 => Message::Monitor(MonitorMessage::RoleRequest),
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

#[cfg(test)]
mod tests {
    use super::*;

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
            assert_eq!(
                (PackedMessage::pack(message).unpack(), PackedMessage::pack(message).kind()),
                (message, kind)
            );
        }
        assert_eq!(
            PackedMessage::pack(Message::Heartbeat(CONTENT_MASK + 1)).unpack(),
            Message::Heartbeat(0)
        );
    }
}
