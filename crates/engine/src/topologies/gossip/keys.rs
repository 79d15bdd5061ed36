//! The keys of `[topology]` for gossip, and what follows from them.

use hbsim_base::config::{Keyword, TableReader, default, optional};
use hbsim_base::units::Span;
use serde::{Deserialize, Serialize};

use super::partners::Seeds;
use crate::protocol::{Properties, Watches};
use crate::topologies::shared::verdict_by::VerdictBy;
use crate::topologies::{HeartbeatSchedule, MAX_ENTRY_BYTES, TopologyReadContext};

hbsim_base::table! {
    /// In every interval, each node exchanges what it knows about all nodes with a few random ones.
    pub struct Gossip(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        pub(super) heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// How many nodes a node contacts in each interval. More nodes spread changes faster, but
        /// each costs a table.
        pub(super) fanout: u32 = optional::<u32>().at_least(1).or("`3`, fewer in a small cluster")
            => fanout.unwrap_or(context.up_to_three_others()),
        /// Sends the own table, requests the other one, does both without or with a last
        /// acknowledgement, or compares digests first.
        pub(super) exchange: ExchangeMode = default(ExchangeMode::Push),
        /// Whether a node also raises its counter with each message that it receives, as chitchat
        /// does. Others then get news of it more often.
        pub(super) counts_messages: bool = default(false),
        /// The size of one node in a table or a digest: its name, its counter, and whatever else
        /// the system sends about it.
        pub(super) entry_bytes: u32 = default(8).between(1, MAX_ENTRY_BYTES),
        /// How many nodes are seeds, which all others contact now and then.
        pub(super) seeds: u32 = default(0),
        /// Which nodes are no longer contacted.
        pub(super) avoid: ExcludedPartners = default(ExcludedPartners::Nobody),
        /// When a node counts as dead for the cluster: when any node considers it dead, or when
        /// most living ones do. It changes no message.
        pub(super) verdict_by: VerdictBy = default(VerdictBy::Majority),
        /// Whose heartbeat counters are simulated: those of all nodes, or of those that crash and a
        /// sample of the others.
        pub(super) follow: Follow = optional::<Follow>().or("`\"all\"` up to 1000 nodes, and with \
            clients, actions or a `limit`; otherwise `\"sample\"`")
            => follow.unwrap_or(Follow::default_for(context)),
        #[serde(skip)]
        pub(super) members: u32 => context.members?,
        #[serde(skip)]
        pub(super) has_leaves: bool => context.has_leaves,
    }
    check Gossip::check;
}

/// In which direction tables are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ExchangeMode {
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
pub(super) enum ExcludedPartners {
    Nobody,
    /// Members that they consider dead. They still contact one of them now and then.
    Dead,
}

/// Which members have an entry in the tables of the simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Follow {
    All,
    Sample,
}

impl Follow {
    fn default_for(context: &TopologyReadContext<'_>) -> Follow {
        if context.members > Some(1000) && !context.needs_all_verdicts {
            Follow::Sample
        } else {
            Follow::All
        }
    }
}

impl Keyword for Follow {}
impl Keyword for ExchangeMode {}
impl Keyword for ExcludedPartners {}

impl Gossip {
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

    /// What the engine needs to know before the run.
    pub(super) fn properties_of_keys(&self) -> Properties {
        let mut properties = self.heartbeat_schedule.properties();
        properties.watches = Watches::AllMembers;
        properties.reacts_to_opinions = self.avoid == ExcludedPartners::Dead;
        properties.heartbeats.are_replies = self.exchange == ExchangeMode::Pull;
        properties.authority = self.verdict_by.authority();
        properties.heartbeats.are_relayed = true;
        properties.process.leave_takes = Some(Span::ZERO);
        properties.speed.follows_sample = self.follow == Follow::Sample;
        // At a fixed rate, jitter only shifts the rounds.
        properties.speed.shortest_interval = (!self.counts_messages).then_some(
            self.heartbeat_schedule.interval_range().min.min(self.heartbeat_schedule.interval),
        );
        properties
    }

    pub(super) fn seeds(&self) -> Seeds {
        Seeds { seeds: self.seeds, members: self.members }
    }

    /// A counter grows by less than this in an average round.
    pub(super) fn most_counts_per_round(&self) -> u32 {
        /// An exchange has up to three messages. One more leaves room for chance.
        const COUNTS_PER_PARTNER: u32 = 4;
        /// A seed and a dead member.
        const EXTRA_PARTNERS: u32 = 2;
        if self.counts_messages { COUNTS_PER_PARTNER * (self.fanout + EXTRA_PARTNERS) } else { 1 }
    }
}
