//! Probes: ping, indirect probes through helpers, acks and nacks.

use hbsim_base::units::Span;
use smallvec::SmallVec;

use super::messages::{MemberStatus, Message, MessageKind, Update};
use super::state::{MemberState, Probe, ProbeCursor, RelayedProbe};
use super::{MAX_HEALTH_SCORE, ProbeOrder, Swim, TCP_FALLBACK_RTO, Timer};
use crate::protocol::{Context, NodeId, Random, RandomPurpose};
use crate::topologies::DueTime;

/// A few different members. memberlist picks three.
type PickedMembers = SmallVec<[NodeId; 4]>;

impl Swim {
    /// The next probe is due. It is skipped while one is running that takes longer than an
    /// interval.
    pub(super) fn on_probe_timer(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        due_time: DueTime,
    ) {
        let me = context.me();
        self.heartbeat_schedule.repeat_at_fixed_rate(context, me, due_time, Timer::Probe);
        if state.probe.in_progress {
            if context.now() < state.probe.deadline {
                return;
            }
            self.probe_failed(state, context);
        }
        match self.next_target(state, context) {
            Some(target) => self.start_probe(state, context, target),
            None => self.heartbeat_schedule.repeat_after_fixed_delay(context, me, Timer::Probe),
        }
    }

    fn start_probe(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        target: NodeId,
    ) {
        let (me, now) = (context.me(), context.now());
        let probe_number = state.probe.probe_number.wrapping_add(1);
        // Bad health extends the whole probe, but not the timeout of the direct ping.
        let deadline =
            now + self.heartbeat_schedule.interval.times(u64::from(state.health_score) + 1);
        let (status, incarnation) = (state.status(target), state.incarnation_of(target));
        state.probe = Probe {
            target,
            probe_number,
            started: now,
            deadline,
            incarnation,
            in_progress: true,
            helpers: 0,
            nacks: 0,
        };
        let ping = Message::new(MessageKind::Ping, target, probe_number);
        if self.lifeguard && status != MemberStatus::Alive {
            // Tells the suspect that it is suspected, so that it can refute that in its ack.
            let suspicion = Update {
                member: target,
                reported_by: me,
                status: MemberStatus::Suspect,
                incarnation,
            };
            let payload_id = context.store_payload(&[suspicion]);
            context.send(target, ping.with_updates(payload_id, 1));
        } else {
            self.send(state, context, target, ping);
        }
        // An ack exactly at the timeout is still in time.
        context
            .wake_at((now + self.probe_timeout).just_after(), Timer::IndirectProbe(probe_number));
    }

    /// The direct ping was not answered in time: asks helpers to ping the target.
    pub(super) fn send_indirect_probes(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        probe_number: u32,
    ) {
        if !state.probe.is_running(probe_number) {
            return;
        }
        let (target, deadline) = (state.probe.target, state.probe.deadline);
        let can_help = |state: &MemberState, member| {
            member != target && state.status(member) == MemberStatus::Alive
        };
        let stream = context.random_at_this_time(RandomPurpose::IndirectProbe, context.me());
        let helpers = self.pick_members(state, context, stream, self.indirect_probes, can_help);
        for helper in &helpers {
            self.send(
                state,
                context,
                *helper,
                Message::new(MessageKind::PingReq, target, probe_number),
            );
        }
        state.probe.helpers = helpers.len() as u16;
        if context.now() >= deadline {
            // memberlist asks its helpers even so. Their missing nacks tell a node that was paused
            // that it is the problem.
            return self.probe_failed(state, context);
        }
        context.wake_at(deadline, Timer::ProbeFailed(probe_number));
        if self.tcp_fallback {
            self.ping_over_tcp(state, context, probe_number, TCP_FALLBACK_RTO);
        }
    }

    /// Pings the target over TCP. The ping is repeated after `wait`, then after twice that time and
    /// so on, until the probe ends. Each ping is answered, which stands for the retransmissions of
    /// the ack.
    pub(super) fn ping_over_tcp(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        probe_number: u32,
        wait: Span,
    ) {
        if !state.probe.is_running(probe_number) {
            return;
        }
        let (target, retry_at) = (state.probe.target, context.now().saturating_add(wait));
        context.send(target, Message::new(MessageKind::TcpPing, target, probe_number));
        if retry_at < state.probe.deadline {
            context.wake_at(retry_at, Timer::RetryTcp(probe_number, wait.times(2)));
        }
    }

    /// As a helper: `origin` asks for a ping of `target`.
    pub(super) fn ping_for_other(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        origin: NodeId,
        target: NodeId,
        probe_number: u32,
    ) {
        self.send(
            state,
            context,
            target,
            Message::new(MessageKind::IndirectPing, origin, probe_number),
        );
        if self.lifeguard {
            state.relayed_probes.push(RelayedProbe { origin, probe_number });
            let timeout = (context.now() + self.probe_timeout).just_after();
            context.wake_at(timeout, Timer::HelperTimeout(origin, probe_number));
        }
    }

    /// As a helper: the target has answered.
    pub(super) fn relay_ack(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        origin: NodeId,
        probe_number: u32,
    ) {
        // Without Lifeguard there are no nacks, so a helper does not track its pings.
        if !self.lifeguard || state.end_relayed_probe(RelayedProbe { origin, probe_number }) {
            self.send(state, context, origin, Message::new(MessageKind::Ack, origin, probe_number));
        }
    }

    /// As a helper: the target has not answered in time. The nack shows `origin` that its own
    /// network works.
    pub(super) fn on_helper_timeout(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        origin: NodeId,
        probe_number: u32,
    ) {
        if state.end_relayed_probe(RelayedProbe { origin, probe_number }) {
            self.send(
                state,
                context,
                origin,
                Message::new(MessageKind::Nack, origin, probe_number),
            );
        }
    }

    /// The target of the probe answered, directly or through a helper.
    pub(super) fn probe_succeeded(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        probe_number: u32,
    ) {
        if state.probe.is_running(probe_number) {
            state.probe.in_progress = false;
            state.health_score = state.health_score.saturating_sub(1);
            self.heartbeat_schedule.repeat_after_fixed_delay(context, context.me(), Timer::Probe);
        }
    }

    /// The probe has ended without an answer: the target is suspected.
    pub(super) fn probe_failed(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        state.probe.in_progress = false;
        let Probe { target, started, incarnation, helpers, nacks, .. } = state.probe;
        let suspicion = Update {
            member: target,
            reported_by: context.me(),
            status: MemberStatus::Suspect,
            incarnation,
        };
        self.on_suspect(state, context, suspicion, Some(started));
        if self.lifeguard {
            // Each missing nack makes it more likely that the problem is on this side.
            let points = if helpers > 0 { helpers - nacks } else { 1 };
            state.health_score = state.worse_health_score(points);
        }
        self.heartbeat_schedule.repeat_after_fixed_delay(context, context.me(), Timer::Probe);
    }

    /// A random position in a shuffled list of the other members. If all members started at the
    /// beginning of their lists, all would finish them at the same time.
    pub(super) fn random_cursor(&self, context: &impl Context<Self>) -> ProbeCursor {
        let mut stream = context.random_at_this_time(RandomPurpose::PeerChoice, context.me());
        let others = context.cluster().members - 1;
        ProbeCursor { order_key: stream.bits(), position: stream.below(others.max(1)) }
    }

    /// The next member to probe. Dead members are skipped.
    fn next_target(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
    ) -> Option<NodeId> {
        let (me, members) = (context.me(), context.cluster().members);
        let others = members - 1;
        if others == 0 {
            return None;
        }
        if self.order == ProbeOrder::Random {
            state.cursor.position += 1;
            if state.cursor.position >= others {
                state.cursor.position = 0;
                state.forget_long_dead(members, self.gossip_to_dead, context.now());
            }
            let stream = context.random_at_this_time(RandomPurpose::PeerChoice, me);
            return candidates(me, members, stream).find(|member| !state.is_gone(*member));
        }
        for _ in 0..others {
            if state.cursor.position == others {
                state.cursor = ProbeCursor {
                    order_key: context.random_at_this_time(RandomPurpose::PeerChoice, me).bits(),
                    position: 0,
                };
                state.forget_long_dead(members, self.gossip_to_dead, context.now());
            }
            let target =
                other_member(me, self.shuffle.item(state.cursor.order_key, state.cursor.position));
            state.cursor.position += 1;
            if !state.is_gone(target) {
                return Some(target);
            }
        }
        None
    }

    /// Picks up to `count` other members that fulfil `accepts`. Finds fewer if hardly any does.
    pub(super) fn pick_members(
        &self,
        state: &MemberState,
        context: &impl Context<Self>,
        stream: Random,
        count: u32,
        accepts: impl Fn(&MemberState, NodeId) -> bool,
    ) -> PickedMembers {
        let (me, members) = (context.me(), context.cluster().members);
        let others = members - 1;
        let mut picked = PickedMembers::new();
        let count = count.min(others) as usize;
        let mut candidates = candidates(me, members, stream);
        while picked.len() < count
            && let Some(member) = candidates.next()
        {
            if !picked.contains(&member) && accepts(state, member) {
                picked.push(member);
            }
        }
        picked
    }
}

/// Random members other than `me`, as many as memberlist tries.
#[inline]
fn candidates(me: NodeId, members: u32, mut stream: Random) -> impl Iterator<Item = NodeId> {
    (0..3 * u64::from(members)).map(move |_| other_member(me, stream.below(members - 1)))
}

/// The member at this position in the list of all members without `me`.
#[inline]
fn other_member(me: NodeId, position: u32) -> NodeId {
    NodeId(position + u32::from(position >= me.0))
}

impl MemberState {
    /// The health score after so many more points.
    pub(super) fn worse_health_score(&self, points: u16) -> u8 {
        (u16::from(self.health_score) + points).min(u16::from(MAX_HEALTH_SCORE)) as u8
    }

    /// Returns false if the target had answered already, or the helper had sent a nack.
    fn end_relayed_probe(&mut self, relayed_probe: RelayedProbe) -> bool {
        let position = self.relayed_probes.iter().position(|open| *open == relayed_probe);
        position.map(|position| self.relayed_probes.swap_remove(position)).is_some()
    }
}

impl Probe {
    /// A helper has got no answer from the target.
    pub(super) fn count_nack(&mut self, probe_number: u32) {
        if self.is_running(probe_number) && self.nacks < self.helpers {
            self.nacks += 1;
        }
    }
}
