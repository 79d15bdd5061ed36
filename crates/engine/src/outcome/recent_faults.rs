//! Why the heartbeats of a member have not spread, where members pass them on by gossip.
//!
//! Elsewhere, the cause of a silence follows from the messages that went missing between two nodes.
//! In gossip, a heartbeat takes many paths, and some message is always missing on one of them. So
//! the cause is a fault that was serious enough to hold up all paths, and so recent that news from
//! after it may not have spread yet. Without such a fault, the timeout is too short for gossip.
//!
//! A *round* is one heartbeat interval. Suppose that news needs 6 rounds to reach most members.
//! Then packet loss is the cause if the subject or the observer has lost messages in at least 4 of
//! the last 7 rounds, and no partition, pause or overload explains the silence.

use std::cell::RefCell;
use std::rc::Rc;

use hbsim_base::units::{Span, Time};

use super::measurement::Measurement;
use super::run_outcome::Cause;
use crate::network::partitions::Partitions;
use crate::protocol::{NodeId, Pair, ProcessPart};
use crate::truth::Change;

/// A pause counts from this share of an interval. Shorter ones happen all the time, and delay a
/// heartbeat less than the choice of partners does.
const SHORTEST_PAUSE_IN_INTERVALS: f64 = 0.5;

/// What has happened to each member lately.
pub(crate) struct RecentFaults {
    /// Shared with the event loop.
    partitions: Rc<RefCell<Partitions>>,
    members: Vec<FaultsOfMember>,
    /// The losses of each member. Large messages are lost very often, so this list is kept compact.
    losses: Vec<LossyRounds>,
    interval: Span,
    rounds_to_spread: u32,
}

#[derive(Clone, Default)]
struct FaultsOfMember {
    paused_since: Option<Time>,
    /// The end of the last pause that counts.
    resumed: Option<Time>,
    /// When the last message was sent that had to wait there, behind messages or client requests.
    last_queued: Option<Time>,
}

/// The rounds in which a message from or to a member was lost. For example, losses in rounds 7, 9
/// and 10 are stored as `last: 10, bits: 0b1011`.
#[derive(Clone, Copy, Default)]
struct LossyRounds {
    /// The number of the last such round.
    last: u64,
    /// The lowest bit stands for that round, the next for the one before, and so on.
    bits: u64,
}

impl LossyRounds {
    /// The bits, shifted so that the lowest stands for `round`, which is not before `last`.
    #[inline]
    fn bits_at(self, round: u64) -> u64 {
        self.bits.unbounded_shl((round - self.last).min(u64::BITS.into()) as u32)
    }
}

impl RecentFaults {
    pub(super) fn new(measurement: &Measurement) -> RecentFaults {
        let Measurement { facts, properties, cluster, .. } = measurement;
        RecentFaults {
            partitions: Rc::clone(&facts.partitions),
            members: vec![FaultsOfMember::default(); cluster.nodes() as usize],
            losses: vec![LossyRounds::default(); cluster.nodes() as usize],
            interval: properties.heartbeats.interval,
            rounds_to_spread: cluster.rounds_to_spread(),
        }
    }

    pub(super) fn condition_changed(&mut self, change: Change, now: Time) {
        let shortest_pause = self.interval.fraction(SHORTEST_PAUSE_IN_INTERVALS);
        let member = &mut self.members[change.node.index()];
        // If the application gossips itself, its stall halts the whole process, too.
        if change.after.halted.iter().any(|part| part != ProcessPart::Application) {
            member.paused_since.get_or_insert(now);
        } else if member.paused_since.take().is_some_and(|since| now - since >= shortest_pause) {
            member.resumed = Some(now);
        }
    }

    pub(crate) fn message_queued(&mut self, receiver: NodeId, sent: Time) {
        self.members[receiver.index()].last_queued = Some(sent);
    }

    /// The network has lost a message between these nodes. Marks the round in which it was sent.
    ///
    /// This assumes that losses are reported in the order in which the messages were sent. TCP can
    /// report a message later, for example when its acknowledgement is lost. If a later round of
    /// a node is marked already, such a loss is not counted for that node.
    pub(crate) fn message_lost(&mut self, ends: [NodeId; 2], sent: Time) {
        let round = self.round_at(sent);
        for node in ends {
            let losses = &mut self.losses[node.index()];
            let last = round.max(losses.last);
            *losses = LossyRounds { last, bits: losses.bits_at(last) | 1 };
        }
    }

    fn round_at(&self, time: Time) -> u64 {
        time.nanos() / self.interval.nanos().max(1)
    }

    /// Whether a member has lost messages in most of the rounds that are still spreading.
    fn has_lost_many(&self, node: NodeId, now: Time) -> bool {
        // A mask with one bit for each of these rounds, and one for the round that has just begun.
        let recent_rounds = !u64::MAX.unbounded_shl(self.rounds_to_spread + 1);
        let lossy = self.losses[node.index()].bits_at(self.round_at(now)) & recent_rounds;
        2 * lossy.count_ones() > self.rounds_to_spread
    }

    /// The fault since `from` that has kept the heartbeats of a subject from an observer, if any.
    pub(super) fn cause(&self, pair: Pair, from: Time, now: Time) -> Option<Cause> {
        let observer = &self.members[pair.observer.index()];
        let subject = &self.members[pair.subject.index()];
        let shortest_pause = self.interval.fraction(SHORTEST_PAUSE_IN_INTERVALS);
        let was_paused = |member: &FaultsOfMember| {
            member.resumed.is_some_and(|resumed| resumed >= from)
                || member.paused_since.is_some_and(|since| now - since >= shortest_pause)
        };
        let was_overloaded =
            |member: &FaultsOfMember| member.last_queued.is_some_and(|sent| sent >= from);

        if self.partitions.borrow().blocked_since(pair.observer, pair.subject, from) {
            Some(Cause::Partition)
        } else if was_paused(subject) {
            Some(Cause::Pause)
        } else if was_paused(observer) {
            Some(Cause::ObserverPause)
        } else if was_overloaded(observer) || was_overloaded(subject) {
            Some(Cause::Overload)
        } else if self.has_lost_many(pair.subject, now) || self.has_lost_many(pair.observer, now) {
            Some(Cause::Loss)
        } else {
            None
        }
    }
}
