//! Quorums: observers exchange votes, and declare a node dead when enough of them agree.
//!
//! An observer votes as soon as its opinion changes, and repeats its vote every interval. A vote
//! that is not repeated expires after three intervals. So neither a lost message nor a crashed
//! voter has a lasting effect.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};
use serde::Serialize;

use crate::network::key_numbers::KeyNumbers;
use crate::protocol::{Authority, Context, NodeId, Opinion, Topology};
use crate::topologies::TopologyReadContext;

/// How many observers must agree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(in crate::topologies) struct Quorum {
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
pub(in crate::topologies) struct QuorumState {
    /// For each node, who considers it dead, and when that vote expires. Sorted by voter.
    votes: Vec<Vec<(NodeId, Time)>>,
    /// The index in `votes` of each node that has ever received a vote.
    indices: KeyNumbers,
    /// The nodes that have votes now, each with its index.
    subjects: BTreeMap<NodeId, usize>,
    /// The nodes that this observer has declared dead for the cluster.
    declared_dead: BTreeSet<NodeId>,
    /// When each voter has last withdrawn its vote about each node.
    withdrawn: BTreeMap<[NodeId; 2], Time>,
    /// Whether a timer for [`Quorum::refresh_votes`] is set.
    refresh_scheduled: bool,
}

/// How long a vote counts. Two repetitions can be lost.
const VOTE_LIFETIME_INTERVALS: u64 = 3;
/// How long a withdrawal is remembered.
const WITHDRAWAL_LIFETIME_INTERVALS: u64 = 60;

impl Quorum {
    /// A quorum of `size`. Votes are repeated every heartbeat interval.
    pub(in crate::topologies) fn of(size: u32, context: &TopologyReadContext<'_>) -> Quorum {
        Quorum { size, repeat_interval: context.heartbeat_schedule.interval }
    }

    /// Whether observers must exchange votes.
    pub(in crate::topologies) fn needs_votes(self) -> bool {
        self.size > 1
    }

    /// Who declares nodes dead for the cluster.
    pub(in crate::topologies) fn authority(self) -> Authority {
        if self.needs_votes() { Authority::Protocol } else { Authority::FirstObserver }
    }

    /// My own opinion has changed. Returns the vote for the other observers, if they need it.
    pub(in crate::topologies) fn own_opinion_changed<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        subject: NodeId,
        opinion: Opinion,
    ) -> Option<Vote> {
        if !self.needs_votes() {
            return None;
        }
        let vote = Vote { subject, dead: opinion == Opinion::Dead };
        self.count_vote(quorum_state, context, context.me(), vote);
        Some(vote)
    }

    /// Counts a vote until the voter changes it.
    pub(in crate::topologies) fn count_vote<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
        vote: Vote,
    ) {
        self.record_vote(quorum_state, context, (voter, Some(Time::NEVER)), vote);
    }

    /// Counts a vote that the voter will repeat. A late copy of a vote that was withdrawn does not
    /// count.
    #[inline]
    pub(in crate::topologies) fn count_expiring_vote<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        (voter, sent): (NodeId, Time),
        vote: Vote,
    ) {
        let expires = context.now() + self.repeat_interval.times(VOTE_LIFETIME_INTERVALS);
        // The usual case: the vote is repeated, and the node is declared dead already.
        if vote.dead
            && let Some(index) = quorum_state.indices.get(vote.subject.0.into())
            && let Some(votes) = quorum_state.votes.get_mut(index)
            && votes.len() >= self.size as usize
            && let Ok(position) = position_of(votes, voter)
        {
            votes[position].1 = expires;
        } else if !vote.dead
            || quorum_state
                .withdrawn
                .get(&[voter, vote.subject])
                .is_none_or(|withdrawn| sent > *withdrawn)
        {
            if !vote.dead {
                let withdrawn = quorum_state.withdrawn.entry([voter, vote.subject]).or_insert(sent);
                *withdrawn = sent.max(*withdrawn);
            }
            self.record_vote(quorum_state, context, (voter, Some(expires)), vote);
        }
    }

    /// Removes expired votes. Returns my own votes, which must be repeated.
    pub(in crate::topologies) fn refresh_votes<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) -> Vec<Vote> {
        quorum_state.refresh_scheduled = false;
        let (me, now) = (context.me(), context.now());
        quorum_state.withdrawn.retain(|_, sent| {
            now - *sent < self.repeat_interval.times(WITHDRAWAL_LIFETIME_INTERVALS)
        });
        let (mut own, mut expired) = (Vec::with_capacity(quorum_state.subjects.len()), Vec::new());
        for (&subject, &index) in &quorum_state.subjects {
            for &(voter, expires) in &quorum_state.votes[index] {
                if expires < now {
                    expired.push((subject, voter));
                } else if voter == me {
                    own.push(Vote { subject, dead: true });
                }
            }
        }
        for (subject, voter) in expired {
            self.record_vote(quorum_state, context, (voter, None), Vote { subject, dead: false });
        }
        self.schedule_refresh(quorum_state, context, timer);
        own
    }

    /// Removes all votes of an observer that has restarted or fallen silent.
    pub(in crate::topologies) fn remove_votes_of<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        voter: NodeId,
    ) {
        let subjects: Vec<NodeId> = quorum_state.considered_dead_by(voter).collect();
        for subject in subjects {
            self.record_vote(quorum_state, context, (voter, None), Vote { subject, dead: false });
        }
    }

    /// Stores a vote until it expires, and acts if that changes the majority. Without an expiry
    /// time, the vote has only lapsed. Then a declared death remains as long as I consider the node
    /// dead myself.
    #[inline(never)]
    fn record_vote<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        (voter, expires): (NodeId, Option<Time>),
        Vote { subject, dead }: Vote,
    ) {
        if !dead && !quorum_state.subjects.contains_key(&subject) {
            return;
        }
        let index = quorum_state.add_subject(subject);
        let votes = &mut quorum_state.votes[index];
        let counts_until = if dead { expires } else { None };
        match (position_of(votes, voter), counts_until) {
            (Ok(position), Some(expires)) => votes[position].1 = expires,
            (Err(position), Some(expires)) => votes.insert(position, (voter, expires)),
            (Ok(position), None) => _ = votes.remove(position),
            (Err(_), None) => (),
        }
        let quorum_reached = votes.len() >= self.size as usize;
        let only_lapsed = expires.is_none() && position_of(votes, context.me()).is_ok();
        if votes.is_empty() {
            votes.shrink_to_fit();
            quorum_state.subjects.remove(&subject);
        }
        if quorum_reached && quorum_state.declared_dead.insert(subject) {
            context.declare_dead(subject);
        } else if !quorum_reached && !only_lapsed && quorum_state.declared_dead.remove(&subject) {
            context.declare_alive(subject);
        }
    }

    /// Sets the timer for [`Quorum::refresh_votes`], if there are votes and it is not set yet.
    #[inline]
    pub(in crate::topologies) fn schedule_refresh<T: Topology>(
        self,
        quorum_state: &mut QuorumState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) {
        if !quorum_state.refresh_scheduled && !quorum_state.subjects.is_empty() {
            quorum_state.refresh_scheduled = true;
            context.wake_at(context.now() + self.repeat_interval, timer);
        }
    }
}

#[inline]
fn position_of(votes: &[(NodeId, Time)], voter: NodeId) -> Result<usize, usize> {
    votes.binary_search_by_key(&voter, |(other, _)| *other)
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
    pub(in crate::topologies) fn considered_dead_by(
        &self,
        voter: NodeId,
    ) -> impl Iterator<Item = NodeId> {
        self.subjects
            .iter()
            .filter(move |(_, index)| position_of(&self.votes[**index], voter).is_ok())
            .map(|(subject, _)| *subject)
    }
}
