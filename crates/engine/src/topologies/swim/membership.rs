//! The status of members: alive, suspect or dead. When a suspicion times out, the member is
//! considered dead.
//!
//! Updates can contradict each other. A higher incarnation wins, and only the member itself can
//! raise its own. For the same incarnation, dead overrides suspect, and suspect overrides alive
//! (Das, Gupta and Motivala 2002, section 4.2).

use hbsim_base::units::Time;

use super::broadcasts::Updates;
use super::messages::{MemberStatus, Update};
use super::state::{Belief, MemberRecord, MemberState, Suspicion};
use super::timing::SuspicionTimeoutRange;
use super::{Swim, Timer};
use crate::protocol::{Context, NodeId, PayloadId, SuspicionReason};

impl Swim {
    /// Applies the updates that came with a message.
    pub(super) fn apply_updates(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        payload_id: Option<PayloadId>,
    ) {
        let Some(payload_id) = payload_id else { return };
        let mut news = Updates::new();
        for update in context.payload(payload_id) {
            if !state.records.is_old_news(update) {
                state.records.prefetch_record(update.member);
                news.push(*update);
            }
        }
        for &update in &news {
            match update.status {
                MemberStatus::Alive => self.on_alive(state, context, update),
                MemberStatus::Suspect => self.on_suspect(state, context, update, None),
                MemberStatus::Dead => {
                    self.on_dead(state, context, update, SuspicionReason::ReportedByOther)
                }
                MemberStatus::Forgotten => unreachable!("only a full state has forgotten members"),
            }
        }
    }

    /// A member is alive with a new incarnation. If it was forgotten, every incarnation is new.
    pub(super) fn on_alive(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
    ) {
        let Update { member, incarnation, .. } = update;
        let is_forgotten = state.status(member) == MemberStatus::Forgotten;
        if member == context.me() || incarnation <= state.incarnation_of(member) && !is_forgotten {
            return;
        }
        state.members += u32::from(is_forgotten);
        let before = state.status(member);
        state.records.insert(member, MemberRecord { incarnation, belief: Belief::Alive });
        self.broadcast(state, context, update);
        if before != MemberStatus::Alive {
            context.trust(member);
        }
    }

    /// A member is suspected. `silent_since` is set if it did not answer my own probe.
    pub(super) fn on_suspect(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
        silent_since: Option<Time>,
    ) {
        let Update { member, incarnation, .. } = update;
        if member == context.me() {
            return self.refute(state, context, incarnation);
        }
        if incarnation < state.incarnation_of(member) {
            return;
        }
        match state.status(member) {
            MemberStatus::Dead | MemberStatus::Forgotten => (),
            MemberStatus::Suspect => self.confirm_suspicion(state, context, update, silent_since),
            MemberStatus::Alive if self.suspicion_mult == 0 && self.timeout.is_none() => {
                let reason =
                    silent_since.map_or(SuspicionReason::ReportedByOther, SuspicionReason::Silence);
                self.on_dead(
                    state,
                    context,
                    Update { status: MemberStatus::Dead, ..update },
                    reason,
                );
            }
            MemberStatus::Alive => self.start_suspicion(state, context, update, silent_since),
        }
    }

    /// The timeout of a suspicion in a cluster of this size.
    pub(super) fn suspicion_timeout(&self, members: u32) -> SuspicionTimeoutRange {
        let (mult, interval) = (self.suspicion_mult, self.heartbeat_schedule.interval);
        let fixed = match self.timeout {
            Some(timeout) => SuspicionTimeoutRange { min: timeout, max: timeout, confirmations: 0 },
            None => SuspicionTimeoutRange::fixed(mult, members, interval),
        };
        if self.lifeguard { fixed.shrinking(mult, self.suspicion_max_mult, members) } else { fixed }
    }

    fn start_suspicion(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
        silent_since: Option<Time>,
    ) {
        let timeout = self.suspicion_timeout(state.members);
        let suspicion = Suspicion::start(timeout, update.reported_by, silent_since, context.now());
        let deadline = suspicion.deadline;
        let belief = Belief::Suspect(Box::new(suspicion));
        state
            .records
            .insert(update.member, MemberRecord { incarnation: update.incarnation, belief });
        self.broadcast(state, context, update);
        context.suspect(
            update.member,
            silent_since.map_or(SuspicionReason::ReportedByOther, SuspicionReason::Silence),
        );
        self.schedule_suspicion_timeout(state, context, update.member, deadline);
    }

    /// Sets the timer for the end of a suspicion. With a fast clock, it expires before `deadline`.
    fn schedule_suspicion_timeout(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        member: NodeId,
        deadline: Time,
    ) {
        let wakes_at = context.wake_at(deadline, Timer::SuspicionTimeout(member));
        state.records.with_suspicion(member, |suspicion| {
            suspicion.deadline = suspicion.deadline.min(wakes_at)
        });
    }

    /// Another member suspects a member that is already suspected here. This can shorten the
    /// timeout.
    fn confirm_suspicion(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
        silent_since: Option<Time>,
    ) {
        let confirm = |suspicion: &mut Suspicion| {
            suspicion.silent_since = suspicion.silent_since.or(silent_since);
            suspicion.confirm(update.reported_by).then_some(suspicion.deadline)
        };
        let Some(deadline) = state.records.with_suspicion(update.member, confirm).flatten() else {
            return;
        };
        // Confirmations spread, too.
        self.broadcast(state, context, update);
        if deadline <= context.now() {
            self.on_suspicion_timeout(state, context, update.member);
        } else {
            self.schedule_suspicion_timeout(state, context, update.member, deadline);
        }
    }

    /// Considers a suspect dead, unless it refuted the suspicion or a newer suspicion has a later
    /// deadline.
    pub(super) fn on_suspicion_timeout(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        // Most suspicions were refuted, and the status is faster to read than the record.
        let record =
            (state.status(member) == MemberStatus::Suspect).then(|| state.records.get(member));
        let Some(&MemberRecord { incarnation, belief: Belief::Suspect(ref suspicion) }) =
            record.flatten()
        else {
            return;
        };
        if suspicion.deadline > context.now() {
            return;
        }
        let reason = suspicion
            .silent_since
            .map_or(SuspicionReason::ReportedByOther, SuspicionReason::Silence);
        let dead =
            Update { member, reported_by: context.me(), status: MemberStatus::Dead, incarnation };
        self.on_dead(state, context, dead, reason);
    }

    fn on_dead(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        update: Update,
        reason: SuspicionReason,
    ) {
        let Update { member, incarnation, .. } = update;
        if member == context.me() {
            return self.refute(state, context, incarnation);
        }
        if incarnation < state.incarnation_of(member) || state.is_gone(member) {
            return;
        }
        state.records.insert(
            member,
            MemberRecord { incarnation, belief: Belief::Dead { since: context.now() } },
        );
        self.broadcast(state, context, update);
        context.consider_dead(member, reason);
    }

    /// Refutes my own suspicion or death with an incarnation that is higher than the suspected one.
    fn refute(&self, state: &mut MemberState, context: &mut impl Context<Self>, suspected: u64) {
        if suspected < state.incarnation || context.is_leaving() {
            return; // Refuted already, or true.
        }
        let (me, incarnation) = (context.me(), suspected + 1);
        state.incarnation = incarnation;
        if self.lifeguard {
            // Being suspected is a sign of bad health.
            state.health_score = state.worse_health_score(1);
        }
        self.broadcast(
            state,
            context,
            Update { member: me, reported_by: me, status: MemberStatus::Alive, incarnation },
        );
    }
}
