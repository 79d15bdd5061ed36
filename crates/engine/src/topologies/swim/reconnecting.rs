//! Contacts dead members again, as Serf does on top of memberlist (hashicorp/serf, `serf/serf.go`).
//!
//! SWIM sends nothing to a member that has been dead for long. So without this, a long partition
//! splits a cluster for good.

use hbsim_base::units::Span;

use super::messages::{MemberStatus, Message, MessageKind};
use super::state::MemberState;
use super::{Swim, TCP_TIMEOUT, Timer};
use crate::network::tcp::handshake_timeout;
use crate::protocol::{Context, NodeId, RandomPurpose};

impl Swim {
    /// Tries a random dead member. The living ones share this work, so that each dead one is tried
    /// about once in an interval.
    pub(super) fn reconnect(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        let dead = state.members_with(|record| {
            matches!(record.status(), MemberStatus::Dead | MemberStatus::Forgotten)
        });
        let alive = context.cluster().members - dead.len() as u32;
        let mut random = context.random_at_this_time(RandomPurpose::Reconnect, context.me());
        if random.below(alive) < dead.len() as u32 {
            state.connecting_to = Some(dead[random.below(dead.len() as u32) as usize]);
        }
        self.connect(state, context, 0);
    }

    /// Sends the first packet of a handshake, or sends it again. The next interval begins when the
    /// attempt has ended.
    pub(super) fn connect(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        retransmissions: u8,
    ) {
        let waited =
            (0..retransmissions).map(handshake_timeout).fold(Span::ZERO, |sum, wait| sum + wait);
        state.connecting_to.take_if(|_| waited >= TCP_TIMEOUT);
        let Some(member) = state.connecting_to else {
            context.wake_at(context.now() + self.reconnect_interval, Timer::Reconnect);
            return;
        };
        context.send(member, Message::new(MessageKind::Connect, member, 0));
        let wait = handshake_timeout(retransmissions).min(TCP_TIMEOUT - waited);
        context.wake_at(context.now() + wait, Timer::RetryConnect(retransmissions + 1));
    }

    pub(super) fn on_accepted(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        by: NodeId,
    ) {
        if state.connecting_to.take_if(|member| *member == by).is_some() {
            self.request_full_state(state, context, by);
        }
    }
}
