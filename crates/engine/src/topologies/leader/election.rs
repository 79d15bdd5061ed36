//! Elections: the election timeout, pre-votes and votes.

use hbsim_base::units::{MinMax, Span, Time};

use super::state::MemberState;
use super::{CandidateRule, HeartbeatSenders, Leader, Message, Timer, majority, others, resign};
use crate::protocol::{Context, ElectionRole, NodeId, RandomPurpose, SuspicionReason};

impl Leader {
    /// Starts the election timeout again, with a new random duration.
    pub(super) fn reset_election_timer(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        state.election_deadline = self.election_deadline(context, context.now());
        self.schedule_election_check(state, context);
    }

    /// When an election timeout expires that starts at this time.
    pub(super) fn election_deadline(&self, context: &impl Context<Self>, start: Time) -> Time {
        let MinMax { min, max } = self.election_timeout;
        let random =
            context.random_at(RandomPurpose::ElectionDelay, context.me(), start).fraction();
        start + min + (max - min).fraction(random)
    }

    /// Sets a timer for the election timeout, unless one expires sooner. A heartbeat exactly at the
    /// timeout is in time.
    fn schedule_election_check(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        let check_at = state.election_deadline.just_after();
        if check_at < state.next_election_check {
            state.next_election_check = context.wake_at(check_at, Timer::ElectionTimeout);
        }
    }

    /// Starts an election if the election timeout has expired. The leader is then considered dead.
    pub(super) fn on_election_timeout(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        if context.now() < state.next_election_check {
            return; // This timer is outdated.
        }
        state.next_election_check = Time::NEVER;
        if state.role == ElectionRole::Leader {
            return;
        }
        if context.now() <= state.election_deadline {
            self.schedule_election_check(state, context);
            return;
        }
        self.look_for_leader(state, context);
    }

    /// Gives up the present leader, and tries to replace it.
    pub(super) fn look_for_leader(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        if let Some(leader) = state.leader.take() {
            state.dead.add(leader);
            context.consider_dead(leader, SuspicionReason::Silence(state.leader_sent_at));
        }
        if self.pre_vote {
            self.start_pre_vote(state, context);
        } else {
            self.start_election(state, context);
        }
    }

    /// Asks the others for a pre-vote. A new term starts only if a majority agrees.
    fn start_pre_vote(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        self.become_follower(state, context);
        state.in_pre_vote = true;
        self.reset_election_timer(state, context);
        if self.count_vote(state, context, None) {
            self.start_election(state, context);
        } else {
            others(context.cluster(), context.me())
                .for_each(|other| context.send(other, Message::PreVoteRequest(state.term + 1)));
        }
    }

    /// Starts a new term as candidate, and requests votes.
    fn start_election(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        state.store_vote(context.disk(), state.term + 1, true);
        state.in_pre_vote = false;
        state.role = ElectionRole::Candidate;
        context.set_election_role(ElectionRole::Candidate);
        self.reset_election_timer(state, context);
        if self.count_vote(state, context, None) {
            self.become_leader(state, context);
        } else if self.candidate == CandidateRule::First && self.election_delay > Span::ZERO {
            context.wake_at(context.now() + self.election_delay, Timer::ElectionDelay(state.term));
        } else {
            request_votes(state, context);
        }
    }

    pub(super) fn after_election_delay(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        term: u32,
    ) {
        let voters = state.votes_received.as_slice();
        let is_highest =
            voters.len() >= majority(context.cluster()) && voters.last() == Some(&context.me());
        match self.candidate {
            _ if term != state.term => (),
            CandidateRule::First if state.role == ElectionRole::Candidate => {
                request_votes(state, context)
            }
            CandidateRule::Highest if state.in_pre_vote && is_highest => {
                self.start_election(state, context)
            }
            CandidateRule::First | CandidateRule::Highest => (),
        }
    }

    /// Another member has no leader either.
    fn count_pre_vote(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        voter: NodeId,
    ) {
        if !self.count_vote(state, context, Some(voter)) {
            return;
        }
        match self.candidate {
            CandidateRule::First => self.start_election(state, context),
            CandidateRule::Highest => {
                context
                    .wake_at(context.now() + self.election_delay, Timer::ElectionDelay(state.term));
            }
        }
    }

    /// Counts a vote, and returns whether there is a majority. With `None`, a new count starts with
    /// its own vote.
    fn count_vote(
        &self,
        state: &mut MemberState,
        context: &impl Context<Self>,
        voter: Option<NodeId>,
    ) -> bool {
        if voter.is_none() {
            state.votes_received.clear();
        }
        state.votes_received.add(voter.unwrap_or(context.me()));
        state.votes_received.as_slice().len() >= majority(context.cluster())
    }

    pub(super) fn on_vote_request(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        term: u32,
    ) {
        if self.check_quorum && self.has_live_leader(state, context) {
            return;
        }
        self.observe_term(state, context, term);
        let granted = term == state.term && !state.has_voted;
        if granted {
            state.store_vote(context.disk(), term, true);
            self.reset_election_timer(state, context);
        }
        context.send(from, Message::Vote(state.term, granted));
    }

    pub(super) fn on_vote(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        (term, granted): (u32, bool),
    ) {
        self.observe_term(state, context, term);
        let counts = granted && term == state.term && state.role == ElectionRole::Candidate;
        if counts && self.count_vote(state, context, Some(from)) {
            self.become_leader(state, context);
        }
    }

    pub(super) fn on_pre_vote_request(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        term: u32,
    ) {
        let is_possible = term > state.term || term == state.term && !state.has_voted;
        let granted = is_possible && !self.has_live_leader(state, context);
        context.send(from, Message::PreVote(if granted { term } else { state.term }, granted));
        if granted && self.candidate == CandidateRule::Highest {
            if !state.in_pre_vote {
                self.look_for_leader(state, context);
            }
            self.count_pre_vote(state, context, from);
        }
    }

    pub(super) fn on_pre_vote(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        (term, granted): (u32, bool),
    ) {
        if !granted {
            // The others may be waiting for this node, so it asks again with their term.
            let asks_again =
                self.candidate == CandidateRule::Highest && state.in_pre_vote && term > state.term;
            self.observe_term(state, context, term);
            if asks_again {
                self.start_pre_vote(state, context);
            }
        } else if state.in_pre_vote && term == state.term + 1 {
            self.count_pre_vote(state, context, from);
        }
    }

    /// Becomes a follower if another member knows a newer term.
    pub(super) fn observe_term(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        term: u32,
    ) {
        if term > state.term {
            state.store_vote(context.disk(), term, false);
            self.become_follower(state, context);
        }
    }

    /// Whether it is the leader, or has recently received a message of its leader.
    fn has_live_leader(&self, state: &MemberState, context: &impl Context<Self>) -> bool {
        state.role == ElectionRole::Leader
            || state.leader.is_some() && context.now() <= self.leader_lease_end(state)
    }

    /// Until when a follower refuses to vote against its leader. That is about the minimum election
    /// timeout.
    fn leader_lease_end(&self, state: &MemberState) -> Time {
        let (received, min) = (state.leader_received_at, self.election_timeout.min);
        if self.heartbeats == HeartbeatSenders::All {
            // A candidate may have had its last reply an interval earlier, without having missed
            // anything.
            return received + (min - self.heartbeat_schedule.interval);
        }
        // It waits for its next tick. Its election timeout also ends with a tick, which gives their
        // phase.
        let beyond_min = state.election_deadline.nanos().saturating_sub((received + min).nanos());
        received
            + min
            + self.tick.map_or(Span::ZERO, |tick| Span::from_nanos(beyond_min % tick.nanos()))
    }

    pub(super) fn become_follower(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        state.in_pre_vote = false;
        let role = std::mem::replace(&mut state.role, ElectionRole::Follower);
        if role != ElectionRole::Follower {
            context.set_election_role(ElectionRole::Follower);
        }
        if role == ElectionRole::Leader {
            resign(context);
            self.stop_leading(state, context);
            self.reset_election_timer(state, context);
        }
    }
}

fn request_votes(state: &MemberState, context: &mut impl Context<Leader>) {
    others(context.cluster(), context.me())
        .for_each(|other| context.send(other, Message::VoteRequest(state.term)));
}
