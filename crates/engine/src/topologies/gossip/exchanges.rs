//! The variants of gossip in which a member also asks for the table of its partner, or compares
//! digests first.

use hbsim_base::units::Time;

use super::keys::ExchangeMode;
use super::{Gossip, Member, Message, digests};
use crate::protocol::{Context, NodeId};

impl Gossip {
    /// The message that a member sends to the partners of a round.
    #[inline]
    pub(super) fn first_message(
        &self,
        context: &mut impl Context<Self>,
        counters: &[u16],
    ) -> Message {
        match self.exchange {
            ExchangeMode::Push => Message::Table(context.store_payload(counters)),
            ExchangeMode::PushPull | ExchangeMode::PushPullAck => {
                Message::TableExchange(context.store_payload(counters))
            }
            ExchangeMode::Pull => Message::TableRequest,
            ExchangeMode::Digests => Message::Digest(context.store_payload(counters)),
        }
    }

    /// Learns from a message of such an exchange, and answers it if it asks for that.
    #[inline]
    pub(super) fn continue_exchange(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        message: Message,
    ) {
        match message {
            Message::TableExchange(table) | Message::Delta(_, table) => {
                self.merge_table(state, context, (table, 0), sent)
            }
            Message::Digest(theirs) => {
                digests::reply_to_digest(&mut state.counters, context, from, theirs)
            }
            Message::DigestReply(_, payload_id) => {
                // The table follows the marks that say which entries are wanted.
                let offset = state.counters.members();
                self.merge_table(state, context, (payload_id, offset), sent);
                digests::send_wanted_entries(&state.counters, context, from, payload_id);
            }
            Message::Table(_) | Message::TableRequest | Message::Ack => (),
        }

        if let Message::TableExchange(_) | Message::TableRequest = message {
            let table = Message::Table(context.store_payload(state.counters.words()));
            context.send(from, table);
        }
    }
}
