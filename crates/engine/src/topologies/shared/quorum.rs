//! Quorums: observers exchange votes, and declare a node dead when enough of them agree.
//!
//! An observer votes as soon as its opinion changes, and repeats its vote every interval. A vote
//! that is not repeated expires after three intervals. So neither a lost message nor a crashed
//! voter has a lasting effect.
//!
//! Each observer counts the votes for itself. With a quorum of two, the monitor m0 might see:
//!
//! ```text
//! m0 considers n5 dead     votes: m0
//! m1 votes "n5 is dead"    votes: m0, m1    m0 declares n5 dead
//! m1 withdraws its vote    votes: m0        m0 declares n5 alive
//! ```
//!
//! If the vote of m1 had merely expired, n5 would have stayed dead: see `VoteChange::Lapsed`.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};
use serde::Serialize;

use crate::network::key_numbers::KeyNumbers;
use crate::protocol::{Authority, Context, NodeId, Opinion, Topology};
use crate::topologies::TopologyReadContext;

/// How many observers must agree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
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
#[derive(Clone, Debug, Default)]
pub(crate) struct QuorumState {
    /// One list for each node in `indices`: who considers it dead, and when that vote expires. Each
    /// list is sorted by voter.
    votes: Vec<Vec<DeadVote>>,
    /// The index in `votes` of each node that has ever received a vote, for quick lookups.
    indices: KeyNumbers,
    /// The nodes that have votes now, each with the same index, for visiting them in order.
    subjects: BTreeMap<NodeId, usize>,
    /// The nodes that this observer has declared dead for the cluster.
    declared_dead: BTreeSet<NodeId>,
    /// By `[voter, subject]`: when the last withdrawal of that vote was sent.
    withdrawn: BTreeMap<[NodeId; 2], Time>,
    /// Whether a timer for [`Quorum::refresh_votes`] is set.
    refresh_scheduled: bool,
}

/// A vote that a node is dead.
#[derive(Clone, Copy, Debug)]
struct DeadVote {
    voter: NodeId,
    expires: Time,
}

/// What happens to the vote of one observer about one subject.
#[derive(Clone, Copy, PartialEq)]
enum VoteChange {
    /// The voter considers the subject dead. The vote counts until this time.
    DeadUntil(Time),
    /// The voter no longer considers the subject dead.
    Withdrawn,
    /// The voter has fallen silent or restarted. That is no sign of life of the subject, so a
    /// verdict stands as long as this observer considers the subject dead itself.
    Lapsed,
}

impl VoteChange {
    #[inline]
    fn of(vote: Vote, expires: Time) -> VoteChange {
        if vote.dead { VoteChange::DeadUntil(expires) } else { VoteChange::Withdrawn }
    }
}

/// How long a vote counts. Two repetitions can be lost.
const VOTE_LIFETIME_INTERVALS: u64 = 3;
/// How long a withdrawal is remembered.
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

    /// This observer has changed its opinion. Returns its vote for the others, if they need it.
    pub(crate) fn own_opinion_changed<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        subject: NodeId,
        opinion: Opinion,
    ) -> Option<Vote> {
        if !self.needs_votes() {
            return None;
        }
        let vote = Vote { subject, dead: opinion == Opinion::Dead };
        self.count_vote(state, context, context.me(), vote);
        Some(vote)
    }

    /// Counts a vote until the voter changes it.
    pub(crate) fn count_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        vote: Vote,
    ) {
        self.record_vote(state, context, voter, vote.subject, VoteChange::of(vote, Time::NEVER));
    }

    /// Counts a vote that the voter will repeat. A late copy of a vote that was withdrawn does not
    /// count.
    #[inline]
    pub(crate) fn count_expiring_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        sent: Time,
        vote: Vote,
    ) {
        let expires = context.now() + self.repeat_interval.times(VOTE_LIFETIME_INTERVALS);

        // A shortcut for the usual case: the voter repeats its vote, and the quorum is reached
        // already. Then only the expiry changes.
        if vote.dead
            && let Some(index) = state.indices.get(vote.subject.0.into())
            && let Some(votes) = state.votes.get_mut(index)
            && votes.len() >= self.size as usize
            && let Ok(position) = position_of(votes, voter)
        {
            votes[position].expires = expires;
            return;
        }

        let key = [voter, vote.subject];
        if !vote.dead {
            let withdrawn = state.withdrawn.entry(key).or_insert(sent);
            *withdrawn = sent.max(*withdrawn);
        } else if state.withdrawn.get(&key).is_some_and(|withdrawn| sent <= *withdrawn) {
            return; // The withdrawal has overtaken this vote.
        }
        self.record_vote(state, context, voter, vote.subject, VoteChange::of(vote, expires));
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
        state.withdrawn.retain(|_, sent| {
            now - *sent < self.repeat_interval.times(WITHDRAWAL_LIFETIME_INTERVALS)
        });

        let mut own = Vec::with_capacity(state.subjects.len());
        let mut expired = Vec::new();
        for (&subject, &index) in &state.subjects {
            for &DeadVote { voter, expires } in &state.votes[index] {
                if expires < now {
                    expired.push((subject, voter));
                } else if voter == me {
                    own.push(Vote { subject, dead: true });
                }
            }
        }
        for (subject, voter) in expired {
            self.record_vote(state, context, voter, subject, VoteChange::Lapsed);
        }

        self.schedule_refresh(state, context, timer);
        own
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
            self.record_vote(state, context, voter, subject, VoteChange::Lapsed);
        }
    }

    /// Stores or removes a vote, and declares the subject dead or alive if that makes or breaks the
    /// quorum.
    #[inline(never)]
    fn record_vote<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        subject: NodeId,
        change: VoteChange,
    ) {
        if !matches!(change, VoteChange::DeadUntil(_)) && !state.subjects.contains_key(&subject) {
            return; // There is no vote to remove.
        }

        let index = state.add_subject(subject);
        let votes = &mut state.votes[index];
        match (position_of(votes, voter), change) {
            (Ok(position), VoteChange::DeadUntil(expires)) => votes[position].expires = expires,
            (Err(position), VoteChange::DeadUntil(expires)) => {
                votes.insert(position, DeadVote { voter, expires })
            }
            (Ok(position), _) => _ = votes.remove(position),
            (Err(_), _) => (),
        }

        let quorum_reached = votes.len() >= self.size as usize;
        // A vote that has only lapsed ends no verdict that this observer agrees with.
        let verdict_stands =
            change == VoteChange::Lapsed && position_of(votes, context.me()).is_ok();
        if votes.is_empty() {
            votes.shrink_to_fit();
            state.subjects.remove(&subject);
        }

        if quorum_reached && state.declared_dead.insert(subject) {
            context.declare_dead(subject);
        } else if !quorum_reached && !verdict_stands && state.declared_dead.remove(&subject) {
            context.declare_alive(subject);
        }
    }

    /// Sets the timer for [`Quorum::refresh_votes`], if there are votes and it is not set yet.
    #[inline]
    pub(crate) fn schedule_refresh<T: Topology>(
        self,
        state: &mut QuorumState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) {
        if !state.refresh_scheduled && !state.subjects.is_empty() {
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
    /// Returns the index of the votes about this node.
    fn add_subject(&mut self, subject: NodeId) -> usize {
        let (index, is_new) = self.indices.number(subject.0.into());
        if is_new {
            self.votes.push(Vec::new());
        }
        self.subjects.insert(subject, index);
        index
    }

    /// The nodes that `voter` considers dead.
    pub(crate) fn considered_dead_by(&self, voter: NodeId) -> impl Iterator<Item = NodeId> {
        self.subjects
            .iter()
            .filter(move |(_, index)| position_of(&self.votes[**index], voter).is_ok())
            .map(|(subject, _)| *subject)
    }
}
