//! Push-pull: two members exchange their full states over TCP.
//!
//! A suspicion in a full state counts as a confirmation by the receiver. So it matters that a late
//! exchange fails: otherwise members that were blocked together would confirm all their suspicions
//! of healthy members to each other.

use hbsim_base::units::{Span, Time};

use super::messages::{MemberStatus, Message, MessageKind, Update};
use super::state::MemberState;
use super::timing::push_pull_scaled;
use super::{Swim, TCP_TIMEOUT, Timer};
use crate::protocol::{Context, NodeId, RandomPurpose};

impl Swim {
    pub(super) fn schedule_push_pull(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: Time,
    ) {
        if self.push_pull_interval > Span::ZERO {
            let wait = push_pull_scaled(self.push_pull_interval, state.members);
            context.wake_at(from + wait, Timer::PushPull);
        }
    }

    /// Starts a push-pull with a random member that is alive.
    pub(super) fn push_pull(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        if self.push_pull_interval == Span::ZERO {
            return;
        }
        let is_alive = |state: &MemberState, member| state.status(member) == MemberStatus::Alive;
        let stream = context.random_at_this_time(RandomPurpose::FullExchange, context.me());
        if let Some(member) = self.pick_members(state, context, stream, 1, is_alive).first() {
            self.request_full_state(state, context, *member);
        }
    }

    pub(super) fn request_full_state(
        &self,
        state: &MemberState,
        context: &mut impl Context<Self>,
        of: NodeId,
    ) {
        let request = Message::push_pull(MessageKind::PushPullRequest, context.me(), context.now());
        self.send_full_state(state, context, of, request);
    }

    pub(super) fn on_push_pull_request(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        request: Message,
    ) {
        if request.waited_until(sent) > TCP_TIMEOUT {
            return; // The output of the sender was blocked, and it has given up.
        }
        // Answers with the state from before the merge, as memberlist does.
        let reply = Message::push_pull(MessageKind::PushPullReply, context.me(), sent);
        self.send_full_state(state, context, from, reply);
        self.merge_full_state(state, context, request);
    }

    pub(super) fn on_push_pull_reply(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        reply: Message,
    ) {
        if reply.waited_until(context.now()) <= TCP_TIMEOUT {
            self.merge_full_state(state, context, reply);
        }
    }

    /// Sends all records. Members without a record are alive with incarnation 0.
    fn send_full_state(
        &self,
        state: &MemberState,
        context: &mut impl Context<Self>,
        to: NodeId,
        mut message: Message,
    ) {
        let (me, incarnation) = (context.me(), state.incarnation);
        let status = if context.is_leaving() { MemberStatus::Dead } else { MemberStatus::Alive };
        let myself = Update { member: me, reported_by: me, status, incarnation };
        let others = state.records.iter().map(|(member, record)| Update {
            member,
            reported_by: me,
            status: record.status(),
            incarnation: record.incarnation,
        });
        message.has_joined = state.has_joined;
        if state.records.is_empty() && incarnation == 0 && status == MemberStatus::Alive {
            return context.send(to, message);
        }
        let all: Vec<Update> = std::iter::once(myself).chain(others).collect();
        let payload_id = context.store_payload(&all);
        context.send(to, message.with_updates(payload_id, all.len()));
    }

    /// Merges the full state of another member. A member that is dead in it is only suspected here,
    /// so that it can refute: the state may be old.
    fn merge_full_state(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        message: Message,
    ) {
        let mut updates =
            message.payload_id().map_or_else(Vec::new, |id| context.payload(id).to_vec());
        for &update in &updates {
            match update.status {
                MemberStatus::Alive => self.on_alive(state, context, update),
                // After a restart, it takes all members for alive. A real one would never hear of
                // this one.
                MemberStatus::Forgotten if state.has_joined => (),
                MemberStatus::Suspect | MemberStatus::Dead | MemberStatus::Forgotten => {
                    let suspect = Update {
                        reported_by: context.me(),
                        status: MemberStatus::Suspect,
                        ..update
                    };
                    self.on_suspect(state, context, suspect, None);
                }
            }
        }
        if !message.has_joined {
            return;
        }
        state.has_joined = true;
        // The members without an update are alive. That is news only about those that were
        // forgotten.
        updates.sort_by_key(|update| update.member);
        for member in state.members_with(|record| record.status() == MemberStatus::Forgotten) {
            if updates.binary_search_by_key(&member, |update| update.member).is_err() {
                let alive = Update {
                    member,
                    reported_by: member,
                    status: MemberStatus::Alive,
                    incarnation: 0,
                };
                self.on_alive(state, context, alive);
            }
        }
    }
}
