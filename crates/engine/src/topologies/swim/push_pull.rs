//! Push-pull: two members exchange their *full states* over TCP. A full state is all that a
//! member believes about all members, so this repairs what gossip has missed.
//!
//! The member that starts it has two limits of `TCP_TIMEOUT`: one to send its request, and then one
//! to get the reply. It sets no timers for them. Instead, each message says when the wait began,
//! and its receiver drops it if `Message::waited_until` exceeds the limit.
//!
//! ```text
//! n0 starts             the request leaves n0          n0 reads the reply
//!     ├── at most 10 s ──────────┼──────── at most 10 s ────────┤
//!       checked by n1 in `on_request`    checked by n0 in `on_reply`
//! ```
//!
//! A suspicion in a full state counts as a confirmation by the receiver. So it matters that a late
//! exchange fails: otherwise members that were blocked together would confirm all their suspicions
//! of healthy members to each other.

use hbsim_base::units::{Span, Time};

use super::messages::{MemberStatus, MessageKind};
use super::state::MemberState;
use super::timing::push_pull_scaled;
use super::{FIRST_INCARNATION, Message, Swim, TCP_TIMEOUT, Timer, Update, pick_members};
use crate::protocol::{Context, NodeId, RandomPurpose, SuspicionReason};

fn is_enabled(config: &Swim) -> bool {
    config.push_pull_interval > Span::ZERO
}

/// Sets the timer for the push-pull that follows one interval after `previous`.
pub(super) fn schedule(
    config: &Swim,
    state: &mut MemberState,
    context: &mut impl Context<Swim>,
    previous: Time,
) {
    if is_enabled(config) {
        let wait = push_pull_scaled(config.push_pull_interval, state.remembered_members);
        context.wake_at(previous + wait, Timer::PushPull);
    }
}

/// Starts a push-pull with a random member that is alive.
pub(super) fn start(config: &Swim, state: &mut MemberState, context: &mut impl Context<Swim>) {
    if !is_enabled(config) {
        return;
    }
    let is_alive = |member| state.status(member) == MemberStatus::Alive;
    if let Some(member) = pick_members(context, RandomPurpose::FullExchange, 1, is_alive).first() {
        send_request(state, context, *member);
    }
}

pub(super) fn send_request(state: &MemberState, context: &mut impl Context<Swim>, to: NodeId) {
    let request = Message::push_pull(MessageKind::PushPullRequest, context.now());
    send_full_state(state, context, to, request);
}

pub(super) fn on_request(
    config: &Swim,
    state: &mut MemberState,
    context: &mut impl Context<Swim>,
    from: NodeId,
    sent: Time,
    request: Message,
) {
    if request.waited_until(sent) > TCP_TIMEOUT {
        return; // The output of the sender was blocked, and it has given up.
    }

    // Answers with the state from before the merge, as memberlist does. The sender has been waiting
    // for this reply since `sent`.
    let reply = Message::push_pull(MessageKind::PushPullReply, sent);
    send_full_state(state, context, from, reply);
    merge_full_state(config, state, context, request);
}

pub(super) fn on_reply(
    config: &Swim,
    state: &mut MemberState,
    context: &mut impl Context<Swim>,
    reply: Message,
) {
    if reply.waited_until(context.now()) <= TCP_TIMEOUT {
        merge_full_state(config, state, context, reply);
    }
}

/// Sends all records. Members without a record are alive with incarnation 0.
fn send_full_state(
    state: &MemberState,
    context: &mut impl Context<Swim>,
    to: NodeId,
    mut message: Message,
) {
    let me = context.me();
    let incarnation = state.incarnation;
    let status = if context.is_leaving() { MemberStatus::Dead } else { MemberStatus::Alive };
    let myself = Update::about_self(me, status, incarnation);
    let others = state.records.iter().map(|(member, record)| Update {
        member,
        reported_by: me,
        status: record.status(),
        incarnation: record.incarnation,
    });

    message.knows_cluster = state.knows_cluster;
    // If all members are alive with incarnation 0, there is nothing to list.
    if state.records.is_empty() && incarnation == FIRST_INCARNATION && status == MemberStatus::Alive
    {
        return context.send(to, message);
    }
    let all: Vec<Update> = std::iter::once(myself).chain(others).collect();
    let payload_id = context.store_payload(&all);
    context.send(to, message.with_updates(payload_id, all.len()));
}

/// Merges the full state of another member. A member that is dead in it is only suspected here,
/// so that it can refute: the state may be old.
///
/// ```text
/// in the full state   counts as   but only if
/// alive               alive
/// suspect or dead     suspect
/// forgotten           suspect     the receiver does not know the cluster yet
/// not listed          alive       the sender knows the cluster, and the receiver has forgotten it
/// ```
fn merge_full_state(
    config: &Swim,
    state: &mut MemberState,
    context: &mut impl Context<Swim>,
    message: Message,
) {
    let mut updates = message.payload_id().map_or_default(|id| context.payload(id).to_vec());
    for &update in &updates {
        match update.status {
            MemberStatus::Alive => config.on_alive(state, context, update),
            // A real full state leaves forgotten members out. Only a restarted member needs
            // them here, because it begins by taking all members for alive.
            MemberStatus::Forgotten if state.knows_cluster => (),
            MemberStatus::Suspect | MemberStatus::Dead | MemberStatus::Forgotten => {
                let suspect =
                    Update { reported_by: context.me(), status: MemberStatus::Suspect, ..update };
                config.on_suspect(state, context, suspect, SuspicionReason::ReportedByOther);
            }
        }
    }

    // A sender that has just restarted takes all members for alive, so it proves nothing if its
    // state has no update about a member.
    if !message.knows_cluster {
        return;
    }
    state.knows_cluster = true;

    // The members without an update are alive. That is news only about those that were
    // forgotten.
    updates.sort_by_key(|update| update.member);
    for member in state.members_with(|record| record.status() == MemberStatus::Forgotten) {
        if updates.binary_search_by_key(&member, |update| update.member).is_err() {
            let alive = Update::about_self(member, MemberStatus::Alive, FIRST_INCARNATION);
            config.on_alive(state, context, alive);
        }
    }
}
