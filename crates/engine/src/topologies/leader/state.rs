//! What a member remembers of elections, and of its leader or its followers.
//!
//! Timers cannot be cancelled. So the fields `next_…` say which timer of each kind counts.
//! `Time::NEVER` there means that none is set.

use hbsim_base::units::{Span, Time};

use super::Term;
use super::deaths::Deaths;
use crate::protocol::{ElectionRole, NodeId};
use crate::topologies::DueTime;

/// The entry of the leader itself in `last_replies`. It is later than any reply, so the leader
/// always counts towards its own majority.
pub(super) const ALWAYS_RECENT: Time = Time::NEVER;

/// The state of a member. Only its term and its vote survive a restart.
pub(crate) struct MemberState {
    pub(super) role: ElectionRole,
    /// The newest known term.
    pub(super) term: Term,
    /// Whether it has voted in this term.
    pub(super) has_voted: bool,
    /// Whether it is waiting for pre-votes.
    pub(super) in_pre_vote: bool,
    /// Who voted for it in the current election or pre-vote, including itself.
    pub(super) votes_received: SortedNodes,
    /// The leader that it follows. `None` if it knows no leader, or leads itself.
    pub(super) leader: Option<NodeId>,
    /// When the last message of the leader arrived.
    pub(super) leader_received_at: Time,
    /// When the newest message of the leader was sent.
    pub(super) leader_sent_at: Time,
    /// When the newest list of dead nodes was sent.
    pub(super) dead_nodes_sent_at: Time,
    /// When the election timeout expires.
    pub(super) election_deadline: Time,
    /// When the next timer for the election timeout expires. That can be before the deadline.
    pub(super) next_election_check: Time,
    pub(super) deaths: Deaths,
    /// As leader: the next heartbeat. Other heartbeat timers are outdated.
    pub(super) next_heartbeat: Option<DueTime>,
    /// As leader with `check_quorum`: when the last reply of each member arrived.
    pub(super) last_replies: Vec<Time>,
    /// A buffer to sort `last_replies`.
    sorted_replies: Vec<Time>,
    /// As leader with `check_quorum`: when to check again whether a majority still replies.
    pub(super) next_quorum_check: Time,
}

impl MemberState {
    /// A member that starts. If it forgot its vote, it could vote twice in a term.
    pub(super) fn from_disk(disk: &[u8]) -> MemberState {
        // At the first start, the disk is empty: that gives term 0 and no vote.
        let (term, has_voted) = postcard::from_bytes(disk).unwrap_or_default();
        MemberState {
            role: ElectionRole::Follower,
            term,
            has_voted,
            in_pre_vote: false,
            votes_received: SortedNodes::default(),
            leader: None,
            leader_received_at: Time::ZERO,
            leader_sent_at: Time::ZERO,
            dead_nodes_sent_at: Time::ZERO,
            election_deadline: Time::ZERO,
            next_election_check: Time::NEVER,
            deaths: Deaths::default(),
            next_heartbeat: None,
            last_replies: Vec::new(),
            sorted_replies: Vec::new(),
            next_quorum_check: Time::NEVER,
        }
    }

    /// Enters a newer term, in which it has not voted yet.
    pub(super) fn store_new_term(&mut self, disk: &mut Vec<u8>, term: Term) {
        self.term = term;
        self.has_voted = false;
        self.write_to(disk);
    }

    /// Uses up its vote in this term, which can be a newer one.
    pub(super) fn store_vote(&mut self, disk: &mut Vec<u8>, term: Term) {
        self.term = term;
        self.has_voted = true;
        self.write_to(disk);
    }

    fn write_to(&self, disk: &mut Vec<u8>) {
        *disk = postcard::to_vec(&(self.term, self.has_voted)).expect("numbers can be written");
    }

    #[inline]
    pub(super) fn is_leader(&self) -> bool {
        self.role == ElectionRole::Leader
    }

    /// Whether this member follows the leader and agrees with it, so that a further heartbeat would
    /// only restart its election timeout.
    #[inline]
    pub(super) fn is_in_step_with(&self, leader_id: NodeId, leader: &MemberState) -> bool {
        self.role == ElectionRole::Follower
            && self.term == leader.term
            && self.leader == Some(leader_id)
            && self.has_voted
            && !self.in_pre_vote
            && self.deaths.agrees_with(&leader.deaths)
    }

    /// Moves all timeouts by the time for which the process was paused.
    pub(super) fn postpone_timeouts(&mut self, delay: Span) {
        let times = [
            &mut self.election_deadline,
            &mut self.leader_received_at,
            &mut self.next_quorum_check,
        ];
        for time in times.into_iter().chain(&mut self.last_replies) {
            if *time != Time::NEVER {
                *time += delay;
            }
        }
    }

    /// As a new leader: acts as if all members had just replied.
    pub(super) fn reset_replies(&mut self, me: NodeId, members: u32, now: Time) {
        self.last_replies = vec![now; members as usize];
        self.last_replies[me.index()] = ALWAYS_RECENT;
    }

    /// As leader: the latest time since which a majority has replied. With the replies
    /// `[ALWAYS_RECENT, 9 s, 7 s, 4 s, 2 s]` and a majority of three, the result is 7 s.
    pub(super) fn majority_replied_since(&mut self, majority: usize) -> Time {
        self.sorted_replies.clone_from(&self.last_replies);
        let (_, replied_at, _) =
            self.sorted_replies.select_nth_unstable_by(majority - 1, |one, other| other.cmp(one));
        *replied_at
    }
}

/// A set of nodes, sorted by id.
#[derive(Default, PartialEq)]
pub(super) struct SortedNodes(Vec<NodeId>);

impl SortedNodes {
    #[inline]
    pub(super) fn add(&mut self, node: NodeId) {
        if let Err(position) = self.0.binary_search(&node) {
            self.0.insert(position, node);
        }
    }

    /// Removes a node. Returns false if the set did not contain it.
    #[inline]
    pub(super) fn remove(&mut self, node: NodeId) -> bool {
        let Ok(position) = self.0.binary_search(&node) else { return false };
        self.0.remove(position);
        true
    }

    #[inline]
    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.0.binary_search(&node).is_ok()
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn as_slice(&self) -> &[NodeId] {
        &self.0
    }
}
