//! Contacts dead members again, as Serf does on top of memberlist (hashicorp/serf, `serf/serf.go`).
//!
//! SWIM sends nothing to a member that has been dead for long. So without this, a long partition
//! splits a cluster for good.
//!
//! A member sends `Connect`, and repeats it like the first packet of a TCP handshake. If `Accept`
//! arrives within `TCP_TIMEOUT`, a push-pull follows. The member always has one timer for this:
//! `RetryConnect` after each `Connect`, and otherwise `Reconnect`.

use hbsim_base::units::Span;

use super::messages::{MemberStatus, MessageKind};
use super::state::MemberState;
use super::{Message, NO_PROBE, Swim, TCP_TIMEOUT, Timer, push_pull};
use crate::network::tcp::handshake_timeout;
use crate::protocol::{Context, NodeId, RandomPurpose};

/// May try a random dead member. The live ones share this work, so that each dead one is tried
/// about once in an interval.
pub(super) fn start(config: &Swim, state: &mut MemberState, context: &mut impl Context<Swim>) {
    let dead = state.members_with(|record| {
        matches!(record.status(), MemberStatus::Dead | MemberStatus::Forgotten)
    });
    let dead_count = dead.len() as u32;
    let alive_count = context.cluster().members - dead_count;
    let mut random = context.random_at_this_time(RandomPurpose::Reconnect, context.me());

    // The probability is dead / alive. With 2 dead and 10 live members, each live one tries in
    // every fifth interval, which makes 2 attempts per interval in all.
    if random.below(alive_count) < dead_count {
        let member = dead[random.below(dead_count) as usize];
        state.connecting_to = Some(member);
        let retransmissions = 0;
        send_connect(context, member, retransmissions);
    } else {
        schedule_next(config, context);
    }
}

/// Sends `Connect` again, unless the member has accepted or the time is over.
pub(super) fn retry(
    config: &Swim,
    state: &mut MemberState,
    context: &mut impl Context<Swim>,
    retransmissions: u8,
) {
    if let Some(member) = state.connecting_to
        && waited_before(retransmissions) < TCP_TIMEOUT
    {
        send_connect(context, member, retransmissions);
    } else {
        state.connecting_to = None;
        schedule_next(config, context);
    }
}

pub(super) fn on_accepted(state: &mut MemberState, context: &mut impl Context<Swim>, by: NodeId) {
    if state.connecting_to == Some(by) {
        state.connecting_to = None;
        push_pull::send_request(state, context, by);
    }
}

fn schedule_next(config: &Swim, context: &mut impl Context<Swim>) {
    context.wake_at(context.now() + config.reconnect_interval, Timer::Reconnect);
}

fn send_connect(context: &mut impl Context<Swim>, member: NodeId, retransmissions: u8) {
    context.send(member, Message::new(MessageKind::Connect, NO_PROBE));
    let time_left = TCP_TIMEOUT - waited_before(retransmissions);
    let wait = handshake_timeout(retransmissions).min(time_left);
    context.wake_at(context.now() + wait, Timer::RetryConnect(retransmissions + 1));
}

/// The time from the first `Connect` until this retransmission.
fn waited_before(retransmissions: u8) -> Span {
    (0..retransmissions).map(handshake_timeout).fold(Span::ZERO, |sum, wait| sum + wait)
}
