//! Spreads updates: piggybacked on other messages, and by gossip.

use hbsim_base::units::Span;

use super::broadcasts::Updates;
use super::messages::{MemberStatus, Message, MessageKind, Update};
use super::state::{MemberRecord, MemberState};
use super::timing::retransmit_limit;
use super::{Swim, Timer};
use crate::monitoring::grid_at_or_after;
use crate::protocol::{Context, NodeId, RandomPurpose};
use crate::topologies::shared::heartbeat_schedule::Phase;

impl Swim {
    /// Sets the first timers for gossip, push-pull and reconnecting.
    pub(super) fn start_gossip_timers(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) {
        let now = context.now();
        let mut phases = context.random(RandomPurpose::Phase, context.me());
        phases.bits(); // The first number is the phase of the probes.
        let mut phase = || match self.heartbeat_schedule.phase {
            Phase::Random => phases.fraction(),
            Phase::Aligned => 0.0,
        };
        state.gossip_phase = (now + self.gossip_interval.fraction(phase())).since_start();
        let first_push_pull = now + self.push_pull_interval.fraction(phase());
        self.schedule_push_pull(state, context, first_push_pull);
        if self.reconnect_interval > Span::ZERO {
            context.wake_at(now + self.reconnect_interval.fraction(phase()), Timer::Reconnect);
        }
    }

    /// The longest time in which a member sends an update as often as it should. Without gossip,
    /// only its pings are sure.
    pub(super) fn time_to_broadcast(&self) -> Span {
        let transmissions = retransmit_limit(self.retransmit_mult, self.members);
        let time = match self.gossip_interval {
            Span::ZERO => self.heartbeat_schedule.interval.times(transmissions.into()),
            interval => interval.times(transmissions.div_ceil(self.gossip_fanout).into()),
        };
        // The last message leaves before the process stops.
        time + Span::NANOSECOND
    }

    /// Sends a message with piggybacked updates, if there are any.
    #[inline]
    pub(super) fn send(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        to: NodeId,
        message: Message,
    ) {
        if state.broadcasts.is_empty() {
            context.send(to, message);
        } else {
            self.send_with_updates(state, context, to, message);
        }
    }

    #[inline(never)]
    fn send_with_updates(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        to: NodeId,
        message: Message,
    ) {
        let mut piggybacked = Updates::new();
        let limit = retransmit_limit(self.retransmit_mult, state.members);
        state.broadcasts.take_updates(limit, self.updates_per_message, &mut piggybacked);
        let payload_id = context.store_payload(&piggybacked);
        context.send(to, message.with_updates(payload_id, piggybacked.len()));
    }

    /// Spreads an update with the next messages, and with the next gossip.
    pub(super) fn broadcast(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
    ) {
        state.broadcasts.add(update);
        self.schedule_gossip(state, context);
    }

    fn schedule_gossip(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        if self.gossip_interval > Span::ZERO
            && !state.gossip_scheduled
            && !state.broadcasts.is_empty()
        {
            state.gossip_scheduled = true;
            let after = context.now().just_after();
            context.wake_at(
                grid_at_or_after(state.gossip_phase, self.gossip_interval, after),
                Timer::Gossip,
            );
        }
    }

    /// Sends updates to a few random members. Suspected and recently dead members receive them,
    /// too, so that they can refute.
    pub(super) fn gossip(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        state.gossip_scheduled = false;
        let (me, now) = (context.me(), context.now());
        let accepts = |state: &MemberState, member| {
            let is_recent = |record: &MemberRecord| !record.is_long_dead(self.gossip_to_dead, now);
            matches!(state.status(member), MemberStatus::Alive | MemberStatus::Suspect)
                || state.records.get(member).is_some_and(is_recent)
        };
        if !state.broadcasts.is_empty() {
            let stream = context.random_at_this_time(RandomPurpose::Gossip, me);
            let picked = self.pick_members(state, context, stream, self.gossip_fanout, accepts);
            for member in &picked {
                if !state.broadcasts.is_empty() {
                    self.send(state, context, *member, Message::new(MessageKind::Gossip, me, 0));
                }
            }
        }
        self.schedule_gossip(state, context);
    }
}
