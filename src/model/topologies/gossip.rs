//! Gossip: every interval, each member sends a table with the heartbeat counters of all members to
//! a few random others.
//!
//! Each member increments its own counter, and keeps the highest known counter of every other. A
//! counter that grows is a heartbeat (van Renesse, Minsky and Hayden, "A gossip-style failure
//! detection service", 1998). There is no special node, and packet loss hardly matters. But each
//! message contains the table of all members, or a digest of it.

mod counters;
mod digests;
mod partners;

use serde::{Deserialize, Serialize};

use counters::Counters;
use digests::EntryCount;
use partners::{Partners, Seeds};

use super::shared::verdict_by::VerdictBy;
use super::{
    Cost, DetectionModel, DueTime, EventTraffic, HeartbeatSchedule, MAX_ENTRY_BYTES, Predictable,
    TopologyModel, TopologyReadContext, TrafficPattern, WaitsFor,
};
use crate::base::config::{Keyword, TableReader, default, optional};
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::cluster::{Cluster, NodeId};
use crate::engine::protocol::{
    Context, EntrySet, Opinion, PayloadId, Properties, Topology, Watches,
};
use crate::engine::rng::RandomPurpose;

crate::table! {
    /// In every interval, each node exchanges what it knows about all nodes with a few random ones.
    pub struct Gossip(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// How many nodes a node contacts in each interval. More nodes spread changes faster, but
        /// each costs a table.
        fanout: u32 = optional::<u32>().at_least(1).or("`3`, fewer in a small cluster")
            => fanout.unwrap_or(context.up_to_three_others()),
        /// Sends the own table, requests the other one, does both without or with a last
        /// acknowledgement, or compares digests first.
        exchange: ExchangeMode = default(ExchangeMode::Push),
        /// Whether a node also raises its counter with each message that it receives, as chitchat
        /// does. Others then get news of it more often.
        counts_messages: bool = default(false),
        /// The size of one node in a table or a digest: its name, its counter, and whatever else
        /// the system sends about it.
        entry_bytes: u32 = default(8).between(1, MAX_ENTRY_BYTES),
        /// How many nodes are seeds, which all others contact now and then.
        seeds: u32 = default(0),
        /// Which nodes are no longer contacted.
        avoid: ExcludedPartners = default(ExcludedPartners::Nobody),
        /// When a node counts as dead for the cluster: when any node considers it dead, or when
        /// most living ones do. It changes no message.
        verdict_by: VerdictBy = default(VerdictBy::Majority),
        /// Whose heartbeat counters are simulated: those of all nodes, or of those that crash and a
        /// sample of the others.
        follow: Follow = optional::<Follow>().or("`\"all\"` up to 1000 nodes, otherwise \
            `\"sample\"`")
            => follow.unwrap_or(Follow::default_for(context.members)),
        #[serde(skip)]
        members: u32 => context.members?,
        #[serde(skip)]
        has_leaves: bool => context.has_leaves,
    }
    check Gossip::check;
}

/// In which direction tables are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ExchangeMode {
    /// A member sends its table.
    Push,
    /// A member requests the table of the other.
    Pull,
    /// Both. Updates spread in both directions, for twice the messages.
    PushPull,
    /// The same with a third message. It has the changed values of the application, and so no
    /// counters.
    PushPullAck,
    /// A member sends a digest. Then both send each other only what is newer.
    Digests,
}

/// Whom members do not choose as a random partner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ExcludedPartners {
    Nobody,
    /// Members that they consider dead. They still contact one of them now and then.
    Dead,
}

/// Which members have an entry in the tables of the simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Follow {
    All,
    Sample,
}

impl Follow {
    fn default_for(members: Option<u32>) -> Follow {
        if members > Some(1000) { Follow::Sample } else { Follow::All }
    }
}

impl Keyword for Follow {}
impl Keyword for ExchangeMode {}
impl Keyword for ExcludedPartners {}

/// The state of a member.
#[derive(Debug)]
pub(crate) struct MemberState {
    /// The highest known counter of each followed member. My own is the number of rounds.
    counters: Counters,
    /// The partners of this round, and the members that are never chosen.
    partners: Partners,
}

/// The messages.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// The table of the sender.
    Table(PayloadId),
    /// The table of the sender, with a request for that of the receiver.
    TableExchange(PayloadId),
    /// A request for the table of the receiver.
    TableRequest,
    /// The table of the receiver has arrived.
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

/// The entry of this member in the tables, if it is followed.
fn my_entry(context: &impl Context<Gossip>) -> Option<usize> {
    context.followed().entry_of(context.me())
}

impl Gossip {
    /// A counter grows by less than this in an average round.
    fn most_counts_per_round(&self) -> u32 {
        /// An exchange has up to three messages. One more leaves room for chance.
        const COUNTS_PER_PARTNER: u32 = 4;
        /// A seed and a dead member.
        const EXTRA_PARTNERS: u32 = 2;
        if self.counts_messages { COUNTS_PER_PARTNER * (self.fanout + EXTRA_PARTNERS) } else { 1 }
    }

    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        let Gossip { fanout, seeds, members, .. } = *self;
        if fanout >= members {
            let reason =
                format!("a fanout of {fanout} needs more than the {} other nodes", members - 1);
            table.report(
                "fanout",
                reason,
                "make fanout smaller than the number of nodes, or add nodes",
            );
        }
        if seeds > members {
            let reason = format!("there are {seeds} seeds, but only {members} nodes");
            let help = "make seeds at most the number of nodes: seeds are the first of them";
            table.report("seeds", reason, help);
        }
    }

    fn seeds(&self) -> Seeds {
        Seeds { seeds: self.seeds, members: self.members }
    }

    /// How many members a member contacts in each round, on average.
    fn partners_per_round(&self) -> f64 {
        f64::from(self.fanout) + self.seeds().extra_contact_probability(self.fanout)
    }

    /// How many replies follow a first message, without packet loss and if both sides have newer
    /// entries.
    fn replies_per_message(&self) -> f64 {
        match self.exchange {
            ExchangeMode::Push => 0.0,
            ExchangeMode::Pull | ExchangeMode::PushPull => 1.0,
            ExchangeMode::PushPullAck | ExchangeMode::Digests => 2.0,
        }
    }

    /// The message that a member sends to the partners of a round.
    fn first_message(&self, context: &mut impl Context<Self>, counters: &[u16]) -> Message {
        match self.exchange {
            ExchangeMode::Push => Message::Table(context.store_payload(counters)),
            ExchangeMode::PushPull | ExchangeMode::PushPullAck => {
                Message::TableExchange(context.store_payload(counters))
            }
            ExchangeMode::Pull => Message::TableRequest,
            ExchangeMode::Digests => Message::Digest(context.store_payload(counters)),
        }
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

    /// Takes over all higher counters, and reports their members as alive. The table begins at
    /// `offset` in the payload.
    fn merge_table(
        &self,
        state: &mut MemberState,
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

    /// Reports the members whose counter has risen to say that they have left. Returns the others.
    fn follow_leaves(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        risen: &EntrySet,
        sent: Time,
    ) -> EntrySet {
        let mut alive = risen.clone();
        for entry in risen.iter() {
            let member = context.followed().member_at(entry);
            let has_left = state.counters.has_left(entry);
            self.set_away(state, member, has_left);
            if has_left {
                alive.remove(entry);
                context.subject_left(member, sent);
            }
        }
        alive
    }

    /// Members that are away as planned are no partners. If all dead ones are avoided, their
    /// verdicts see to that.
    fn set_away(&self, state: &mut MemberState, member: NodeId, is_away: bool) {
        if self.avoid == ExcludedPartners::Nobody {
            state.partners.set_excluded(member, is_away);
        }
    }
}

impl Topology for Gossip {
    type Node = MemberState;
    type Message = Message;
    type Timer = RoundTimer;
    type PayloadItem = u16;

    fn properties(&self, _: Cluster) -> Properties {
        Properties {
            watches: Watches::AllMembers,
            reacts_to_verdicts: self.avoid == ExcludedPartners::Dead,
            polls_subjects: self.exchange == ExchangeMode::Pull,
            authority: self.verdict_by.authority(),
            relays_heartbeats: true,
            leave_takes: Some(Span::ZERO),
            follows_sample: self.follow == Follow::Sample,
            // At a fixed rate, jitter only shifts the rounds.
            shortest_interval: (!self.counts_messages).then_some(
                self.heartbeat_schedule.interval_range().min.min(self.heartbeat_schedule.interval),
            ),
            ..self.heartbeat_schedule.properties()
        }
    }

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

    #[inline]
    fn prefetch(state: &MemberState, _: &[u16]) {
        state.counters.prefetch();
    }

    fn start(&self, context: &mut impl Context<Self>) -> MemberState {
        let (me, members) = (context.me(), context.cluster().members);
        context.watch_all();
        self.heartbeat_schedule.start(context, me, RoundTimer);

        let mut counters = Counters::new(context.followed().count(members), self.has_leaves);
        // After a restart, the counter continues from the clock, so that it is higher than before.
        if let Some(entry) = my_entry(context) {
            let rounds = (context.now().nanos() / self.heartbeat_schedule.interval.nanos()) as u32;
            counters.start_at(entry, rounds.wrapping_mul(self.most_counts_per_round()));
        }
        MemberState { counters, partners: Partners::new(me) }
    }

    fn on_timer(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        RoundTimer(due_time): RoundTimer,
    ) {
        let me = context.me();
        self.heartbeat_schedule.on_timer(context, me, due_time, RoundTimer);

        let MemberState { counters, partners } = state;
        if let Some(entry) = my_entry(context) {
            if self.has_leaves && context.is_leaving() {
                // A further heartbeat would overrule the news that this member has left.
                counters.mark_left(entry);
            } else {
                counters.count_heartbeat(entry);
            }
        }

        let message = self.first_message(context, counters.words());
        self.send_to_partners(partners, context, message);

        // Seeds and dead members get extra messages, so that the parts of a split cluster meet.
        if self.seeds > 0 || self.avoid == ExcludedPartners::Dead {
            let mut random = context.random_at_this_time(RandomPurpose::FullExchange, me);
            for other in partners.select_extra(self.seeds(), me, &mut random).into_iter().flatten()
            {
                context.send(other, message);
            }
        }

        self.heartbeat_schedule.on_completed(context, me, RoundTimer);
    }

    #[inline]
    fn on_message(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        // A further heartbeat would overrule the news that this member has left.
        if self.counts_messages
            && !context.is_leaving()
            && let Some(entry) = my_entry(context)
        {
            state.counters.count_heartbeat(entry);
        }

        match message {
            Message::Digest(theirs) => {
                digests::reply_to_digest(&mut state.counters, context, from, theirs)
            }
            Message::DigestReply(_, payload_id) => {
                // The table follows the marks that say which entries are wanted.
                let offset = state.counters.members();
                self.merge_table(state, context, (payload_id, offset), sent);
                digests::send_wanted_entries(&state.counters, context, from, payload_id);
            }
            Message::Table(payload_id)
            | Message::TableExchange(payload_id)
            | Message::Delta(_, payload_id) => {
                self.merge_table(state, context, (payload_id, 0), sent)
            }
            Message::TableRequest | Message::Ack => {}
        }

        match message {
            Message::TableExchange(_) | Message::TableRequest => {
                let table = Message::Table(context.store_payload(state.counters.words()));
                context.send(from, table);
            }
            Message::Table(_) if self.exchange == ExchangeMode::PushPullAck => {
                context.send(from, Message::Ack)
            }
            _ => (),
        }
    }

    fn begin_without(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        self.set_away(state, member, true);
        context.subject_left(member, Time::ZERO);
    }

    /// It does not wait for its next round, because it may stop before.
    fn leave(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        let MemberState { counters, partners } = state;
        if let Some(entry) = my_entry(context) {
            counters.mark_left(entry);
        }
        let table = Message::Table(context.store_payload(counters.words()));
        self.send_to_partners(partners, context, table);
    }

    fn on_verdict(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        if self.avoid == ExcludedPartners::Dead {
            // In a partition, a followed member must also stand for the others on its side.
            for member in
                context.followed().group_of(subject).filter(|member| *member != context.me())
            {
                state.partners.set_excluded(member, opinion == Opinion::Dead);
            }
        }
    }
}

impl Predictable for Gossip {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let on_events = match (self.avoid, self.exchange) {
            (ExcludedPartners::Dead, _) => {
                EventTraffic::Other("opinions change how many partners a member contacts")
            }
            (ExcludedPartners::Nobody, ExchangeMode::PushPullAck | ExchangeMode::Digests) => {
                EventTraffic::Fewer(
                    "an exchange ends early if a reply is lost, or contains no request",
                )
            }
            _ => EventTraffic::Nothing,
        };
        TopologyModel {
            table_bytes: u64::from(cluster.members) * u64::from(self.entry_bytes),
            next_heartbeat_waits_for: WaitsFor::Nothing,
            traffic: Some(TrafficPattern {
                replies: self.partners_per_round() * self.replies_per_message(),
                on_events,
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection: DetectionModel::Unknown("the time that gossip needs to spread is random"),
            no_false_positive_formula: "other members pass heartbeats on",
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Gossip {
    fn cost(&self, cluster: Cluster) -> Cost {
        let partners = self.partners_per_round();
        let messages = partners * (1.0 + self.replies_per_message());
        let entries = f64::from(cluster.members);
        let bytes = entries * size_of::<u16>() as f64;
        // Replies also say which entries are wanted.
        let payload_bytes =
            if self.exchange == ExchangeMode::Digests { 2.0 * bytes } else { bytes };
        let directions = match self.exchange {
            ExchangeMode::Push | ExchangeMode::Pull => 1.0,
            ExchangeMode::PushPull | ExchangeMode::PushPullAck | ExchangeMode::Digests => 2.0,
        };

        // The half event is for timeouts of the table, which are checked every few intervals.
        Cost {
            messages,
            events: 1.5 + messages,
            timers: 1.0,
            tables: partners * directions,
            table_entries: entries,
            bytes,
            payload_bytes,
            ..Cost::default()
        }
    }
}

#[cfg(test)]
mod tests;
