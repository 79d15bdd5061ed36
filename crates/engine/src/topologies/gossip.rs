//! Gossip: in every interval, each member tells a few random others all that it knows.
//!
//! Each member has a table with a heartbeat counter for every member. It raises its own counter,
//! and keeps the highest counter that it has seen of each other one. A counter that rises is a
//! heartbeat, whoever has brought it (van Renesse, Minsky and Hayden, "A gossip-style failure
//! detection service", 1998).
//!
//! ```text
//! n0 [8 3 5] ──Table──▶ n1 [7 4 5]    n1 learns that n0 is alive, and now has [8 4 5]
//! n1 [8 5 5] ──Table──▶ n2 [7 4 6]    n2 learns that n0 and n1 are alive
//! ```
//!
//! Each member has its own opinions, and by default the majority of them is the verdict.
//!
//! There is no special node, and packet loss hardly matters. But each message contains the table of
//! all members, or a digest of it.
//!
//! With thousands of members, tables would take too long to simulate. They then only have entries
//! for the *followed* members: all that crash, and a random sample of the rest, each of which
//! stands for a group of similar ones. In a smaller cluster, all members are followed.

mod counters;
mod digests;
mod exchanges;
mod keys;
mod leaves;
mod partners;
mod predictions;
#[cfg(test)]
mod tests;
mod traffic;

use hbsim_base::units::Time;

use super::DueTime;
use crate::protocol::{
    Cluster, Context, NodeId, Opinion, PayloadId, Properties, RandomPurpose, Topology,
};
use counters::Counters;
use digests::EntryCount;
pub use keys::Gossip;
use keys::{ExchangeMode, ExcludedPartners};
use partners::Partners;

/// Plain gossip only sends `Table`. The others belong to the variants in `exchanges`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// The table of the sender.
    Table(PayloadId),
    /// The table of the sender, with a request for that of the receiver.
    TableExchange(PayloadId),
    /// A request for the table of the receiver.
    TableRequest,
    /// Confirms a table. It only adds traffic.
    Ack,
    /// The counters of the sender, for a comparison.
    Digest(PayloadId),
    /// The newer entries of the sender, and which entries it wants.
    DigestReply(EntryCount, PayloadId),
    /// The wanted entries.
    Delta(EntryCount, PayloadId),
}

/// The next round is due.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoundTimer(DueTime);

/// What a member remembers.
#[derive(Debug)]
pub(crate) struct Member {
    /// The highest known counter of each followed member.
    counters: Counters,
    /// The partners of this round, and the members that are never chosen.
    partners: Partners,
}

impl Topology for Gossip {
    type Node = Member;
    type Message = Message;
    type Timer = RoundTimer;
    /// Counters have 32 bits, but tables carry them in halves: see `counters`.
    type PayloadItem = u16;

    fn start(&self, context: &mut impl Context<Self>) -> Member {
        let (me, members) = (context.me(), context.cluster().members);
        context.watch_all();
        self.heartbeat_schedule.start(context, me, RoundTimer);

        let mut counters = Counters::new(context.followed().count(members), self.has_leaves);
        // After a restart, the counter continues from the clock, so that it is higher than before.
        if let Some(entry) = my_entry(context) {
            let rounds = (context.now().nanos() / self.heartbeat_schedule.interval.nanos()) as u32;
            counters.start_at(entry, rounds.wrapping_mul(self.most_counts_per_round()));
        }
        Member { counters, partners: Partners::new(me) }
    }

    fn on_timer(&self, state: &mut Member, context: &mut impl Context<Self>, timer: RoundTimer) {
        let (me, Member { counters, partners }) = (context.me(), state);
        self.heartbeat_schedule.repeat_at_fixed_rate(context, me, timer.0, RoundTimer);

        if let Some(entry) = my_entry(context) {
            if self.has_leaves && context.is_leaving() {
                // A further heartbeat would overrule the news that this member has left.
                counters.mark_left(entry);
            } else {
                counters.count_heartbeat(entry);
            }
        }

        // In plain gossip, that is the table.
        let message = self.first_message(context, counters.words());
        self.send_to_partners(partners, context, message);

        // Seeds are a few members that all others contact now and then. They and the dead members
        // get extra messages, so that the parts of a split cluster meet again.
        if self.seeds > 0 || self.avoid == ExcludedPartners::Dead {
            let mut random = context.random_at_this_time(RandomPurpose::FullExchange, me);
            for other in partners.select_extra(self.seeds(), me, &mut random).into_iter().flatten()
            {
                context.send(other, message);
            }
        }

        self.heartbeat_schedule.repeat_after_fixed_delay(context, me, RoundTimer);
    }

    #[inline]
    fn on_message(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        // Some systems also raise their counter with each message, unless they are leaving.
        if self.counts_messages
            && !context.is_leaving()
            && let Some(entry) = my_entry(context)
        {
            state.counters.count_heartbeat(entry);
        }

        match message {
            Message::Table(table) => {
                self.merge_table(state, context, (table, 0), sent);
                if self.exchange == ExchangeMode::PushPullAck {
                    context.send(from, Message::Ack);
                }
            }
            _ => self.continue_exchange(state, context, (from, sent), message),
        }
    }

    fn on_opinion(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        if self.avoid == ExcludedPartners::Dead {
            // Members without an entry are avoided together with the one that stands for them.
            for member in
                context.followed().group_of(subject).filter(|member| *member != context.me())
            {
                state.partners.set_excluded(member, opinion == Opinion::Dead);
            }
        }
    }

    // The rest is about planned leaves, and what the engine must know before the run.

    /// It does not wait for its next round, because it may stop before.
    fn leave(&self, state: &mut Member, context: &mut impl Context<Self>) {
        let Member { counters, partners } = state;
        if let Some(entry) = my_entry(context) {
            counters.mark_left(entry);
        }
        let table = Message::Table(context.store_payload(counters.words()));
        self.send_to_partners(partners, context, table);
    }

    fn on_planned_absence(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        self.set_away(state, member);
        context.subject_left(member, Time::ZERO);
    }

    fn properties(&self, _: Cluster) -> Properties {
        self.properties_of_keys()
    }
}

impl Gossip {
    /// Takes over all higher counters, and reports their members as alive. The table begins at
    /// `offset` in the payload.
    fn merge_table(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        (payload_id, offset): (PayloadId, usize),
        sent: Time,
    ) {
        let mut risen = state.counters.merge(&context.payload(payload_id)[offset..]);

        // After a restart, the others know a higher counter of this member. It continues from
        // there, but that is no heartbeat.
        if let Some(me) = my_entry(context) {
            risen.remove(me);
        }
        if self.has_leaves {
            risen = self.follow_leaves(state, context, &risen, sent);
        }

        context.heartbeats_received(&risen, sent);
    }

    #[inline]
    fn send_to_partners(
        &self,
        partners: &mut Partners,
        context: &mut impl Context<Self>,
        message: Message,
    ) {
        let mut random = context.random_at_this_time(RandomPurpose::PeerChoice, context.me());
        partners.select(self.fanout, self.members, |bound| random.below(bound));
        for partner in partners.drawn() {
            context.send(partner, message);
        }
    }
}

/// The entry of this member in the tables, if it is followed.
fn my_entry(context: &impl Context<Gossip>) -> Option<usize> {
    context.followed().entry_of(context.me())
}
