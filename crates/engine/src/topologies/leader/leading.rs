//! Heartbeats of the leader, replies of the followers, and lists of dead nodes.

use hbsim_base::units::{Span, Time};

use super::state::MemberState;
use super::{DeadNodes, DueTime, HeartbeatSenders, Leader, Message, Timer, majority, others};
use crate::protocol::{Context, ElectionRole, NodeId, SuspicionReason};

impl Leader {
    /// Every message shows that its sender is alive.
    pub(super) fn on_any_message(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
    ) {
        if state.role != ElectionRole::Leader {
            if state.dead.remove(from) {
                self.trust_again(state, context, from);
            }
            return;
        }
        if state.dead.contains(from) && !state.detected_dead.contains(from) {
            state.dead.remove(from);
            context.trust(from);
            context.declare_alive(from);
            context.watch(from);
        }
        context.heartbeat_received(from, sent);
    }

    /// As follower: trusts a node that it considered dead.
    fn trust_again(&self, state: &mut MemberState, context: &mut impl Context<Self>, node: NodeId) {
        context.trust(node);
        if state.verdicts_stand {
            context.declare_alive(node);
        }
        if state.detected_dead.remove(node) {
            context.unwatch(node);
        }
    }

    /// Becomes leader. The nodes that it considers dead are now declared dead for the cluster, and
    /// it watches all others. It watches a dead node again as soon as a message arrives from it,
    /// unless its own detector has declared it dead.
    pub(super) fn become_leader(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        state.role = ElectionRole::Leader;
        state.leader = None;
        state.verdicts_stand = true;

        // The leader that it replaces is dead for the cluster, even if this node has never missed
        // it. It may have restarted since, or have won before its own timeout had expired.
        let me = context.me();
        context.succession().take_over(me);
        for replaced in context.succession().dead.clone() {
            if !state.dead.contains(replaced) {
                state.dead.add(replaced);
                context.consider_dead(replaced, SuspicionReason::Silence(state.leader_sent_at));
            }
        }

        for other in others(context.cluster(), context.me()) {
            if state.dead.contains(other) {
                context.declare_dead(other);
            } else {
                context.watch(other);
            }
        }
        context.set_election_role(ElectionRole::Leader);
        if self.check_quorum {
            state.last_replies.clear();
            state.last_replies.resize(context.cluster().members as usize, context.now());
            state.last_replies[context.me().index()] = Time::NEVER;
            self.schedule_quorum_check(state, context, context.now());
        }
        self.broadcast_leadership(state, context);
        if self.heartbeats == HeartbeatSenders::Leader {
            self.schedule_next_heartbeat(state, context, DueTime(context.now()));
        }
    }

    /// Stops watching the followers. Declared deaths stay in force until there is another leader.
    pub(super) fn stop_leading(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        others(context.cluster(), context.me())
            .filter(|other| !state.dead.contains(*other))
            .for_each(|other| context.unwatch(other));
    }

    /// Sends a heartbeat to all followers, and schedules the next one.
    pub(super) fn send_leader_heartbeat(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        due_time: DueTime,
    ) {
        self.broadcast_leadership(state, context);
        self.schedule_next_heartbeat(state, context, due_time);
    }

    fn schedule_next_heartbeat(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        due_time: DueTime,
    ) {
        let me = context.me();
        state.next_heartbeat =
            Some(self.heartbeat_schedule.schedule_next(context, me, due_time, Timer::Heartbeat));
    }

    /// Sends a heartbeat with the list of dead nodes to all followers.
    fn broadcast_leadership(&self, state: &MemberState, context: &mut impl Context<Self>) {
        let dead = state.dead.as_slice();
        let count = dead.len() as u32;
        let dead_nodes =
            if count == 0 { None } else { Some(DeadNodes(context.store_payload(dead), count)) };
        others(context.cluster(), context.me())
            .for_each(|other| context.send(other, Message::Heartbeat(state.term, dead_nodes)));
    }

    /// Sends a heartbeat to all others, if all members do that.
    pub(super) fn send_member_heartbeat(
        &self,
        state: &MemberState,
        context: &mut impl Context<Self>,
        due_time: DueTime,
    ) {
        let me = context.me();
        self.heartbeat_schedule.repeat_at_fixed_rate(context, me, due_time, Timer::Heartbeat);
        if state.role == ElectionRole::Leader {
            self.broadcast_leadership(state, context);
        } else {
            others(context.cluster(), me)
                .for_each(|other| context.send(other, Message::MemberHeartbeat(state.term)));
        }
        self.heartbeat_schedule.repeat_after_fixed_delay(context, me, Timer::Heartbeat);
    }

    /// Whether a message is no reason to trust its sender. If all members send heartbeats, a
    /// follower may receive those of a node that the leader considers dead. Then the opinion of the
    /// leader counts.
    pub(super) fn defers_to_leader(&self, state: &MemberState, message: Message) -> bool {
        self.heartbeats == HeartbeatSenders::All
            && state.leader.is_some()
            && matches!(
                message,
                Message::MemberHeartbeat(_) | Message::HeartbeatReply(_) | Message::LeaderReply(_)
            )
    }

    /// Replies to the heartbeat of a member that is not the leader.
    pub(super) fn on_member_heartbeat(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        term: u32,
    ) {
        self.observe_term(state, context, term);
        self.record_reply(state, context, from, term);
        let reply = match state.role {
            ElectionRole::Leader => Message::LeaderReply(state.term),
            ElectionRole::Follower | ElectionRole::Candidate => Message::HeartbeatReply(state.term),
        };
        context.send(from, reply);
    }

    /// A reply of the leader restarts the election timeout. Only a heartbeat can establish a new
    /// leader.
    pub(super) fn on_leader_reply(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        term: u32,
    ) {
        self.observe_term(state, context, term);
        if term == state.term && state.leader == Some(from) {
            state.leader_received_at = context.now();
            state.leader_sent_at = state.leader_sent_at.max(sent);
            self.reset_election_timer(state, context);
        }
    }

    /// Follows the sender of a heartbeat, unless its term is over.
    pub(super) fn on_heartbeat(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        term: u32,
        dead_nodes: Option<DeadNodes>,
    ) {
        self.observe_term(state, context, term);
        if term == state.term && state.role != ElectionRole::Leader {
            self.become_follower(state, context);
            // It follows this leader now, so it does not vote in this term any more.
            if !state.has_voted {
                state.store_vote(context.disk(), term, true);
            }
            let is_new_leader = state.leader != Some(from);
            let is_newest = is_new_leader || sent >= state.dead_nodes_sent_at;
            state.leader = Some(from);
            // If all members send heartbeats, only the replies of a known leader count, as in
            // MongoDB.
            if is_new_leader || self.heartbeats == HeartbeatSenders::Leader {
                state.leader_received_at = context.now();
                state.leader_sent_at =
                    if is_new_leader { sent } else { state.leader_sent_at.max(sent) };
                self.reset_election_timer(state, context);
            }
            if std::mem::take(&mut state.verdicts_stand) {
                state.dead.as_slice().iter().for_each(|node| context.declare_alive(*node));
            }
            if is_newest {
                state.dead_nodes_sent_at = sent;
                self.adopt_dead_nodes(state, context, dead_nodes);
            }
        }
        context.send(from, Message::HeartbeatReply(state.term));
    }

    /// Takes over the list of dead nodes from the leader.
    fn adopt_dead_nodes(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        dead_nodes: Option<DeadNodes>,
    ) {
        state.received_dead.clear();
        if let Some(DeadNodes(payload_id, _)) = dead_nodes {
            let me = context.me();
            context.payload(payload_id).iter().filter(|node| **node != me).for_each(|node| {
                state.received_dead.add(*node);
            });
        }
        if state.received_dead == state.dead {
            return;
        }
        for node in
            state.received_dead.as_slice().iter().filter(|node| !state.dead.contains(**node))
        {
            context.consider_dead(*node, SuspicionReason::ReportedByOther);
        }
        std::mem::swap(&mut state.received_dead, &mut state.dead);
        let previous = std::mem::take(&mut state.received_dead);
        for node in previous.as_slice() {
            if !state.dead.contains(*node) {
                self.trust_again(state, context, *node);
            }
        }
        state.received_dead = previous;
    }

    pub(super) fn on_heartbeat_reply(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        term: u32,
    ) {
        self.observe_term(state, context, term);
        self.record_reply(state, context, from, term);
    }

    /// As leader: remembers that a member has replied in this term.
    fn record_reply(
        &self,
        state: &mut MemberState,
        context: &impl Context<Self>,
        from: NodeId,
        term: u32,
    ) {
        if self.check_quorum && state.role == ElectionRole::Leader && term == state.term {
            state.last_replies[from.index()] = context.now();
        }
    }

    /// Sets the timer for the next quorum check. `replied_at` is the last time at which a majority
    /// had replied. A reply exactly at the timeout is in time.
    fn schedule_quorum_check(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        replied_at: Time,
    ) {
        state.next_quorum_check =
            context.wake_at(self.next_quorum_check(replied_at, context.now()), Timer::CheckQuorum);
    }

    /// A leader that counts ticks checks once in each period. Others check as soon as the replies
    /// are too old.
    pub(super) fn next_quorum_check(&self, replied_at: Time, now: Time) -> Time {
        let start = if self.tick.is_some() { now } else { replied_at };
        (start + self.quorum_period()).just_after()
    }

    /// The minimum election timeout. That of a follower begins between two ticks, so it is up to a
    /// tick shorter.
    fn quorum_period(&self) -> Span {
        self.election_timeout.min + self.tick.unwrap_or_default()
    }

    /// Steps down if no majority has replied within the minimum election timeout.
    pub(super) fn on_quorum_check(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        if state.role != ElectionRole::Leader || context.now() < state.next_quorum_check {
            return; // This timer is outdated.
        }
        let replied_at = state.majority_replied_since(majority(context.cluster()));
        if replied_at == Time::NEVER {
            return; // The leader is the only member.
        }
        if context.now() > replied_at + self.quorum_period() {
            self.become_follower(state, context);
        } else {
            self.schedule_quorum_check(state, context, replied_at);
        }
    }
}
