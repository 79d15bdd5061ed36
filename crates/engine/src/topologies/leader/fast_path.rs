//! Support for the fast path, which skips the events of uneventful *rounds*: a heartbeat to all
//! followers, and their replies. See `protocol/exchange.rs`.
//!
//! `exchange` says whether rounds may be skipped. No handler runs for a skipped round, so the two
//! `replay` functions afterwards update the state and the timers as the handlers would have done.
//! The test `exact_shortcuts_change_no_result` in the crate `sim` checks that both ways agree.

use hbsim_base::units::Time;

use super::state::MemberState;
use super::{Leader, Message, Timer, majority, others};
use crate::protocol::exchange::{Reply, ReplyMeaning, RoundDeadline};
use crate::protocol::{ClusterView, Context, Exchange, NodeId, RoundTimes, Shortcuts, Traffic};
use crate::topologies::DueTime;

impl Shortcuts for Leader {
    /// Rounds can be skipped if all live members follow this leader, are a majority, and agree
    /// which members are dead.
    fn exchange(
        &self,
        view: &ClusterView<'_, MemberState>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let Timer::Heartbeat(due_time) = timer else { return None };
        let leader = view.state;
        if !leader.is_leader() || leader.next_heartbeat != Some(due_time) {
            return None;
        }

        // The earliest timeout that expires unless the next heartbeat or its reply arrives.
        let mut first_deadline = Time::NEVER;
        let mut live = 1; // The leader itself.
        for node in others(view.cluster, view.me) {
            receivers.push(node);
            let Some(follower) = (view.state_if_up)(node) else { continue };
            let is_either_considered_dead =
                leader.deaths.contains(node) || leader.deaths.contains(view.me);
            if is_either_considered_dead || !follower.is_in_step_with(view.me, leader) {
                return None;
            }

            live += 1;
            first_deadline = first_deadline.min(follower.election_deadline);
            if self.check_quorum {
                let reply_deadline = leader.last_replies[node.index()] + self.election_timeout.min;
                first_deadline = first_deadline.min(reply_deadline);
            }
        }
        if live < majority(view.cluster) {
            return None;
        }

        // The leader has no timeout for a reply. But the fast path also takes this as the time by
        // which all timers of a round have expired. A heartbeat that is in time arrives within
        // one election timeout, and starts another.
        let timeout = Some(self.election_timeout.max + self.election_timeout.max);
        let kind = Self::message_kind(&Message::HeartbeatReply(leader.term));
        Some(Exchange {
            extra_bytes: u64::from(self.entry_bytes) * leader.deaths.nodes().len() as u64,
            reply: Some(Reply { kind, meaning: ReplyMeaning::Heartbeat, timeout }),
            protocol_timeout: Some(RoundDeadline {
                first: first_deadline,
                after_previous: self.election_timeout.min,
            }),
            ..self.heartbeat_schedule.exchange(view.me, due_time)
        })
    }

    fn postpone(&self, state: &mut MemberState, _: Timer, due: Time) -> Timer {
        state.next_heartbeat = Some(DueTime(due));
        Timer::Heartbeat(DueTime(due))
    }

    fn on_rounds_counted(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        if !state.is_leader() {
            replay_at_follower(self, state, context, rounds);
        } else if self.check_quorum {
            replay_at_leader(self, state, context, rounds);
        }
    }

    fn timer_rank(timer: &Timer) -> u64 {
        match timer {
            Timer::ElectionTimeout => 0,
            Timer::CheckQuorum => 1,
            Timer::Heartbeat(_) => 2,
            Timer::VoteStored(_) | Timer::HighestMayStand(_) => 3,
        }
    }
}

/// Replays skipped heartbeats at a follower. This must agree with `on_heartbeat` and
/// `on_election_timeout`.
///
/// Each heartbeat moves the election deadline, but timers cannot be cancelled. For example, a
/// timer is set for 200 ms, and heartbeats move the deadline to 380 ms. The timer still expires
/// at 200 ms, and is then set for 380 ms. The replay tracks that timer in `next_check`, and
/// only sets the last one.
#[inline]
fn replay_at_follower(
    config: &Leader,
    state: &mut MemberState,
    context: &mut impl Context<Leader>,
    rounds: &RoundTimes,
) {
    let my_position = rounds.receivers.partition_point(|receiver| receiver.node < context.me());
    let arrivals = &rounds.receivers[my_position].arrived;

    let mut next_check = state.next_election_check;
    for (&sent, &arrived) in rounds.sent.iter().zip(arrivals) {
        // The timer expired before this heartbeat, and was set for the deadline of that time.
        if next_check <= arrived {
            next_check = state.election_deadline.just_after();
        }

        // The new timeout is random, so it can end before the timer that is set.
        state.election_deadline = config.draw_election_deadline(context, arrived);
        next_check = next_check.min(state.election_deadline.just_after());
        state.leader_received_at = arrived;
        state.leader_sent_at = sent;
        state.dead_nodes_sent_at = sent;
    }

    if next_check != state.next_election_check {
        state.next_election_check = context.wake_at_true_time(next_check, Timer::ElectionTimeout);
    }
}

/// Replays skipped replies at the leader. This must agree with `record_reply` and
/// `on_quorum_check`.
///
/// All quorum checks between these replies succeed, because only rounds that are in time are
/// skipped. But each check determines the time of the next, so they are replayed one by one.
#[inline]
fn replay_at_leader(
    config: &Leader,
    state: &mut MemberState,
    context: &mut impl Context<Leader>,
    rounds: &RoundTimes,
) {
    // Each pass records the replies that arrived before `next_check`, and then moves that check
    // forward. The loop ends with the first check that comes after all replies.
    let mut next_check = state.next_quorum_check;
    loop {
        let mut are_all_recorded = true;
        for receiver in &rounds.receivers {
            let before_check = receiver.replied.partition_point(|replied| *replied < next_check);
            are_all_recorded &= before_check == receiver.replied.len();
            if let Some(replied) = receiver.replied[..before_check].last() {
                state.last_replies[receiver.node.index()] = *replied;
            }
        }
        if are_all_recorded {
            break;
        }
        let replied_at = state.majority_replied_since(majority(context.cluster()));
        next_check = config.quorum_check_time(context, replied_at, next_check);
    }

    if next_check != state.next_quorum_check {
        state.next_quorum_check = context.wake_at_true_time(next_check, Timer::CheckQuorum);
    }
}
