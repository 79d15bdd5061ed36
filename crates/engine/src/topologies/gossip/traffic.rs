//! The kinds and the sizes of the messages of gossip.

use super::keys::ExchangeMode;
use super::{Gossip, Member, Message};
use crate::protocol::{PayloadId, Shortcuts, Traffic};

impl Traffic for Gossip {
    fn message_kinds(&self) -> &'static [&'static str] {
        match self.exchange {
            ExchangeMode::Digests => &["table", "offer", "request", "digest", "answer", "delta"],
            ExchangeMode::PushPullAck => &["table", "offer", "request", "ack"],
            _ => &["table", "offer", "request"],
        }
    }

    fn message_kind(message: &Message) -> usize {
        match message {
            Message::Table(_) => 0,
            Message::TableExchange(_) => 1,
            Message::TableRequest => 2,
            // No exchange has both.
            Message::Digest(_) | Message::Ack => 3,
            Message::DigestReply(..) => 4,
            Message::Delta(..) => 5,
        }
    }

    fn extra_bytes(&self, message: &Message) -> u64 {
        let entries = match message {
            Message::TableRequest | Message::Ack => 0,
            Message::Table(_) | Message::TableExchange(_) | Message::Digest(_) => {
                u64::from(self.members)
            }
            Message::DigestReply(entries, _) | Message::Delta(entries, _) => entries.get(),
        };
        u64::from(self.entry_bytes) * entries
    }

    fn payload_of(message: &Message) -> Option<PayloadId> {
        match *message {
            Message::TableRequest | Message::Ack => None,
            Message::Table(payload_id)
            | Message::TableExchange(payload_id)
            | Message::Digest(payload_id) => Some(payload_id),
            Message::DigestReply(_, payload_id) | Message::Delta(_, payload_id) => Some(payload_id),
        }
    }
}

impl Shortcuts for Gossip {
    #[inline]
    fn prefetch(state: &Member, _: &[u16]) {
        state.counters.prefetch();
    }
}
