//! The heartbeats of an established leader, described for the fast path.

use hbsim_base::units::{MinMax, Time};

use super::state::MemberState;
use super::{DueTime, Leader, Message, Timer, majority, others};
use crate::protocol::exchange::{Reply, ReplyMeaning, RoundDeadline};
use crate::protocol::{ClusterView, Context, ElectionRole, Exchange, NodeId, RoundTimes, Traffic};

impl Leader {
    /// The exchange of a leader whom all living members follow, if they agree which members are
    /// dead.
    pub(super) fn heartbeat_exchange(
        &self,
        view: &ClusterView<'_, MemberState>,
        due_time: DueTime,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let (leader, MinMax { min, max }) = (view.state, self.election_timeout);
        if leader.role != ElectionRole::Leader || leader.next_heartbeat != Some(due_time) {
            return None;
        }
        let (mut first, mut living) = (Time::NEVER, 1);
        for node in others(view.cluster, view.me) {
            receivers.push(node);
            let Some(follower) = (view.state_of)(node) else { continue };
            let follows = follower.role == ElectionRole::Follower
                && (follower.term, follower.leader) == (leader.term, Some(view.me))
                && follower.has_voted
                && !follower.in_pre_vote
                && !follower.verdicts_stand;
            if !follows
                || follower.dead != leader.dead
                || leader.dead.contains(node)
                || leader.dead.contains(view.me)
            {
                return None;
            }
            living += 1;
            first = first.min(follower.election_deadline);
            if self.check_quorum {
                first = first.min(leader.last_replies[node.index()] + min);
            }
        }
        let kind = Self::message_kind(&Message::HeartbeatReply(leader.term));
        (living >= majority(view.cluster)).then(|| Exchange {
            extra_bytes: u64::from(self.entry_bytes) * leader.dead.as_slice().len() as u64,
            // An election timer starts when the heartbeat arrives, or when a restarted member may
            // vote again.
            reply: Some(Reply { kind, meaning: ReplyMeaning::Heartbeat, timeout: Some(max + max) }),
            protocol_timeout: Some(RoundDeadline { first, after_previous: min }),
            ..self.heartbeat_schedule.exchange(view.me, due_time)
        })
    }

    /// Leaves a follower in the state that these heartbeats and its election timer would cause.
    pub(super) fn apply_rounds_to_follower(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        let mine = &rounds.receivers
            [rounds.receivers.partition_point(|receiver| receiver.node < context.me())];
        let mut next_check = state.next_election_check;
        for (&sent, &arrived) in rounds.sent.iter().zip(&mine.arrived) {
            if next_check <= arrived {
                next_check = state.election_deadline.just_after();
            }
            state.election_deadline = self.election_deadline(context, arrived);
            next_check = next_check.min(state.election_deadline.just_after());
            (state.leader_received_at, state.leader_sent_at, state.dead_nodes_sent_at) =
                (arrived, sent, sent);
        }
        if next_check != state.next_election_check {
            state.next_election_check = context.wake_at(next_check, Timer::ElectionTimeout);
        }
    }

    /// Leaves the leader in the state that these replies and its quorum checks would cause.
    pub(super) fn apply_rounds_to_leader(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        if !self.check_quorum {
            return;
        }
        let mut next_check = state.next_quorum_check;
        loop {
            let mut are_all_recorded = true;
            for receiver in &rounds.receivers {
                let before_check =
                    receiver.replied.partition_point(|replied| *replied < next_check);
                are_all_recorded &= before_check == receiver.replied.len();
                if let Some(replied) = receiver.replied[..before_check].last() {
                    state.last_replies[receiver.node.index()] = *replied;
                }
            }
            if are_all_recorded {
                break;
            }
            next_check = self.next_quorum_check(
                state.majority_replied_since(majority(context.cluster())),
                next_check,
            );
        }
        if next_check != state.next_quorum_check {
            state.next_quorum_check = context.wake_at(next_check, Timer::CheckQuorum);
        }
    }
}
