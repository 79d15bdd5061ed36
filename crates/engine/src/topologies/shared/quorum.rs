//! Quorums: observers exchange votes, and declare a node dead when enough of them agree.
//!
//! An observer votes as soon as its opinion changes. Votes are counted in one of two ways:
//!
//! - `count_expiring_vote` is for the votes of other monitors or peers, which repeat them every
//!   interval. A vote that is not repeated expires after three intervals. So neither a lost message
//!   nor a crashed voter has a lasting effect.
//! - `count_vote` is for an observer's own votes, and for all votes in the hierarchy. These never
//!   expire here. Instead, `hierarchical/global.rs` notices a silent voter itself, and calls
//!   `remove_votes_of`.
//!
//! Each observer counts the votes for itself. With a quorum of two, the monitor m0 might see:
//!
//! ```text
//! m0 considers n5 dead     votes: m0
//! m1 votes "n5 is dead"    votes: m0, m1    m0 declares n5 dead
//! m1 withdraws its vote    votes: m0        m0 declares n5 alive
//! ```
//!
//! If the vote of m1 had merely expired, n5 would have stayed dead. Silence is no sign of life, and
//! neither is a further vote for "dead".

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};
use serde::Serialize;

use crate::network::key_numbers::KeyNumbers;
use crate::protocol::{Authority, Context, NodeId, Topology};
use crate::topologies::TopologyReadContext;

/// How many observers must agree.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Quorum {
    /// A larger quorum causes fewer false positives, but detects later. If it needs all observers,
    /// one can block it.
    pub size: u32,
    /// How often votes are repeated.
    #[serde(skip)]
    pub repeat_interval: Span,
}

/// The opinion of one observer about one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Vote {
    /// The node that the vote is about.
    pub subject: NodeId,
    /// Whether the voter considers it dead.
    pub dead: bool,
}

/// The votes that one observer knows.
#[derive(Default)]
pub(crate) struct QuorumState {
    votes: VotesBySubject,
    /// The nodes that this observer has declared dead for the cluster.
    declared_dead: BTreeSet<NodeId>,
    /// By `[voter, subject]`: when the last withdrawal of that vote was sent.
    withdrawn_at: BTreeMap<[NodeId; 2], Time>,
    /// The nodes about which this observer has withdrawn its own vote, and not voted again.
    own_withdrawals: BTreeSet<NodeId>,
    /// Whether a timer for [`Quorum::refresh_votes`] is set.
    refresh_scheduled: bool,
}

/// A vote that a node is dead.
struct DeadVote {
    voter: NodeId,
    expires: Time,
}

/// How long a vote counts. Two repetitions can be lost.
pub(crate) const VOTE_LIFETIME_INTERVALS: u64 = 3;
/// How long a withdrawal is remembered, to reject older votes that are still on their way.
const WITHDRAWAL_LIFETIME_INTERVALS: u64 = 60;

impl Quorum {
    /// A quorum of `size`. Votes are repeated every heartbeat interval.
    pub(crate) fn of(size: u32, context: &TopologyReadContext<'_>) -> Quorum {
        Quorum { size, repeat_interval: context.heartbeat_schedule.interval }
    }

    /// Whether observers must exchange votes.
    pub(crate) fn needs_votes(self) -> bool {
        self.size > 1
    }

    /// Who declares nodes dead for the cluster.
    pub(crate) fn authority(self) -> Authority {
        if self.needs_votes() { Authority::Protocol } else { Authority::FirstObserver }
    }

    /// Counts a vote until the voter changes it.
    pub(crate) fn count_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        vote: Vote,
    ) {
        if voter == context.me() {
            if vote.dead {
                state.own_withdrawals.remove(&vote.subject);
            } else {
                state.own_withdrawals.insert(vote.subject);
            }
        }
        self.record_vote(state, context, voter, vote, Time::NEVER);
    }

    /// Counts a vote that the voter will repeat. A late copy of a vote that was withdrawn does not
    /// count.
    ///
    /// Returns the answer for the voter, if one is needed. A voter that insists without a quorum
    /// may have missed the withdrawal of this observer, and would then keep its verdict for ever.
    #[inline]
    pub(crate) fn count_expiring_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        sent: Time,
        vote: Vote,
    ) -> Option<Vote> {
        let expires = context.now() + self.repeat_interval.times(VOTE_LIFETIME_INTERVALS);

        // A shortcut for the usual case: the voter repeats its vote, and the quorum is reached
        // already. Then only the expiry changes.
        if vote.dead
            && let Some(votes) = state.votes.get_mut(vote.subject)
            && self.is_reached_by(votes)
            && let Ok(position) = position_of(votes, voter)
        {
            votes[position].expires = expires;
            return None;
        }

        let key = [voter, vote.subject];
        if !vote.dead {
            let newest = state.withdrawn_at.entry(key).or_insert(sent);
            *newest = sent.max(*newest);
        } else if state.withdrawn_at.get(&key).is_some_and(|newest| sent <= *newest) {
            return None; // The withdrawal has overtaken this vote.
        }

        let subject = vote.subject;
        let needs_answer = vote.dead
            && state.own_withdrawals.contains(&subject)
            && state.votes.get_mut(subject).is_some_and(|votes| position_of(votes, voter).is_ok());
        self.record_vote(state, context, voter, vote, expires);
        needs_answer.then_some(Vote { subject, dead: false })
    }

    /// Removes expired votes. Returns the votes of this observer, which must be repeated.
    pub(crate) fn refresh_votes<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) -> Vec<Vote> {
        state.refresh_scheduled = false;
        let me = context.me();
        let now = context.now();
        state.withdrawn_at.retain(|_, sent| {
            now - *sent < self.repeat_interval.times(WITHDRAWAL_LIFETIME_INTERVALS)
        });

        let mut own_votes = Vec::with_capacity(state.votes.subjects.len());
        let mut expired = Vec::new();
        for (subject, votes) in state.votes.iter() {
            for &DeadVote { voter, expires } in votes {
                if expires < now {
                    expired.push((subject, voter));
                } else if voter == me {
                    own_votes.push(Vote { subject, dead: true });
                }
            }
        }
        for (subject, voter) in expired {
            self.expire_vote(state, context, voter, subject);
        }

        self.schedule_refresh(state, context, timer);
        own_votes
    }

    /// Removes all votes of an observer that has restarted or fallen silent.
    pub(crate) fn remove_votes_of<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
    ) {
        let subjects: Vec<NodeId> = state.considered_dead_by(voter).collect();
        for subject in subjects {
            self.expire_vote(state, context, voter, subject);
        }
    }

    /// Stores or withdraws a vote, and then declares the subject dead or alive.
    #[inline(never)]
    fn record_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        Vote { subject, dead }: Vote,
        expires: Time,
    ) {
        // Expired votes stay until the next refresh, but must not complete a quorum.
        if let Some(votes) = state.votes.get_mut(subject)
            && votes.len() + 1 == self.size as usize
            && !state.declared_dead.contains(&subject)
        {
            votes.retain(|vote| vote.expires >= context.now());
        }

        let votes = if dead {
            state.votes.insert(subject, DeadVote { voter, expires })
        } else {
            state.votes.remove(subject, voter)
        };

        if self.is_reached_by(votes) {
            if state.declared_dead.insert(subject) {
                context.declare_dead(subject);
            }
        } else if !dead && state.declared_dead.remove(&subject) {
            context.declare_alive(subject);
        }
    }

    /// Removes the vote of an observer that has fallen silent or restarted. That is no sign of life
    /// of the subject, so it stays dead if this observer considers it dead itself.
    fn expire_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        subject: NodeId,
    ) {
        let votes = state.votes.remove(subject, voter);
        let has_own_vote = position_of(votes, context.me()).is_ok();
        let stays_dead = self.is_reached_by(votes) || has_own_vote;
        if !stays_dead && state.declared_dead.remove(&subject) {
            context.declare_alive(subject);
        }
    }

    #[inline]
    fn is_reached_by(self, votes: &[DeadVote]) -> bool {
        votes.len() >= self.size as usize
    }

    /// Sets the timer for [`Quorum::refresh_votes`], if there are votes and it is not set yet.
    #[inline]
    pub(crate) fn schedule_refresh<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) {
        if !state.refresh_scheduled && !state.votes.subjects.is_empty() {
            state.refresh_scheduled = true;
            context.wake_at(context.now() + self.repeat_interval, timer);
        }
    }
}

/// Where the vote of `voter` is, or else where it would be inserted.
#[inline]
fn position_of(votes: &[DeadVote], voter: NodeId) -> Result<usize, usize> {
    votes.binary_search_by_key(&voter, |vote| vote.voter)
}

impl QuorumState {
    /// The nodes that `voter` considers dead.
    pub(crate) fn considered_dead_by(&self, voter: NodeId) -> impl Iterator<Item = NodeId> {
        self.votes
            .iter()
            .filter(move |(_, votes)| position_of(votes, voter).is_ok())
            .map(|(subject, _)| subject)
    }
}

/// For each subject, the votes that it is dead, sorted by voter. This is one map with two indices:
/// one for quick lookups, and one for visiting the subjects in order.
#[derive(Default)]
struct VotesBySubject {
    lists: Vec<Vec<DeadVote>>,
    /// The index in `lists` of each node that has ever received a vote.
    indices: KeyNumbers,
    /// The same index, but only of the nodes that have votes now.
    subjects: BTreeMap<NodeId, usize>,
}

impl VotesBySubject {
    /// The nodes that have votes, in the order of their ids.
    #[inline]
    fn iter(&self) -> impl Iterator<Item = (NodeId, &[DeadVote])> {
        self.subjects.iter().map(|(subject, index)| (*subject, self.lists[*index].as_slice()))
    }

    #[inline]
    fn get_mut(&mut self, subject: NodeId) -> Option<&mut Vec<DeadVote>> {
        self.lists.get_mut(self.indices.get(subject.0.into())?)
    }

    /// Stores or renews a vote. Returns all votes about the subject.
    #[inline]
    fn insert(&mut self, subject: NodeId, vote: DeadVote) -> &[DeadVote] {
        let (index, is_new) = self.indices.number(subject.0.into());
        if is_new {
            self.lists.push(Vec::new());
        }
        self.subjects.insert(subject, index);

        let votes = &mut self.lists[index];
        match position_of(votes, vote.voter) {
            Ok(position) => votes[position] = vote,
            Err(position) => votes.insert(position, vote),
        }
        votes
    }

    /// Removes a vote, if it exists. Returns the remaining votes about the subject.
    fn remove(&mut self, subject: NodeId, voter: NodeId) -> &[DeadVote] {
        let Some(&index) = self.subjects.get(&subject) else { return &[] };
        let votes = &mut self.lists[index];
        if let Ok(position) = position_of(votes, voter) {
            votes.remove(position);
        }
        if votes.is_empty() {
            votes.shrink_to_fit();
            self.subjects.remove(&subject);
        }
        votes
    }
}
