//! Which members of gossip have lately lost messages, or let them wait in a queue.
//!
//! A *round* is one heartbeat interval. A member exchanges several messages in each, and large ones
//! are lost very often. So only losses in most of the recent rounds can have silenced it.

use hbsim_base::units::{Span, Time};

use super::measurement::Measurement;
use crate::protocol::NodeId;

/// What has happened to the messages of each member.
pub(crate) struct RecentFaults {
    losses: Vec<Rounds>,
    waits: Vec<Rounds>,
    blocks: Vec<Rounds>,
    interval: Span,
    rounds_to_spread: u32,
}

/// A set of recent rounds. For example, rounds 7, 9 and 10 are `last: 10, bits: 0b1011`.
#[derive(Clone, Copy, Default)]
struct Rounds {
    last: u64,
    /// The lowest bit stands for the last round, the next for the one before, and so on.
    bits: u64,
}

impl Rounds {
    /// TCP can report a message late. If a later round is in the set already, this does nothing.
    #[inline]
    fn insert(&mut self, round: u64) {
        let last = round.max(self.last);
        *self = Rounds { last, bits: self.bits_at(last) | 1 };
    }

    /// The bits, shifted so that the lowest stands for `round`, which is not before `last`.
    #[inline]
    fn bits_at(self, round: u64) -> u64 {
        self.bits.unbounded_shl((round - self.last).min(u64::BITS.into()) as u32)
    }
}

impl RecentFaults {
    pub(super) fn new(Measurement { properties, cluster, .. }: &Measurement) -> RecentFaults {
        RecentFaults {
            losses: vec![Rounds::default(); cluster.nodes() as usize],
            waits: vec![Rounds::default(); cluster.nodes() as usize],
            blocks: vec![Rounds::default(); cluster.nodes() as usize],
            interval: properties.heartbeats.interval,
            rounds_to_spread: cluster.rounds_to_spread(),
        }
    }

    pub(crate) fn message_queued(&mut self, receiver: NodeId, sent: Time) {
        let round = self.round_at(sent);
        self.waits[receiver.index()].insert(round);
    }

    pub(crate) fn message_lost(&mut self, ends: [NodeId; 2], sent: Time) {
        let round = self.round_at(sent);
        for node in ends {
            self.losses[node.index()].insert(round);
        }
    }

    /// A message has met a partition, or waits for the backoff of TCP after one.
    pub(crate) fn message_blocked(&mut self, ends: [NodeId; 2], sent: Time) {
        let round = self.round_at(sent);
        for node in ends {
            self.blocks[node.index()].insert(round);
        }
    }

    pub(super) fn was_blocked(&self, node: NodeId, now: Time) -> bool {
        self.count_recent(self.blocks[node.index()], now) > 0
    }

    /// About how long losses have silenced a member: its lossy rounds beyond half of all.
    pub(super) fn silenced_by_loss(&self, node: NodeId, now: Time) -> Span {
        let lossy = self.count_recent(self.losses[node.index()], now);
        self.half_intervals((2 * lossy).saturating_sub(self.rounds_to_spread))
    }

    /// The same for queues. A message that waits still arrives, so its round counts half.
    pub(super) fn silenced_by_queues(&self, node: NodeId, now: Time) -> Span {
        self.half_intervals(self.count_recent(self.waits[node.index()], now))
    }

    pub(super) fn half_intervals(&self, count: u32) -> Span {
        self.interval.fraction(0.5).times(count.into())
    }

    /// How many of these rounds are still spreading, or have just begun.
    fn count_recent(&self, rounds: Rounds, now: Time) -> u32 {
        let recent = !u64::MAX.unbounded_shl(self.rounds_to_spread + 1);
        (rounds.bits_at(self.round_at(now)) & recent).count_ones()
    }

    fn round_at(&self, time: Time) -> u64 {
        time.nanos() / self.interval.nanos().max(1)
    }
}
