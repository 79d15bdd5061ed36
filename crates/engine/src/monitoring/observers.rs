//! The part of a failure detector that single pairs and tables share.
//!
//! Both decide by themselves when an opinion changes, and then report that here:
//!
//! | method             | scorer | event log | rate limit | topology, if it reacts to opinions |
//! |--------------------|--------|-----------|------------|------------------------------------|
//! | `report_suspicion` | yes    | yes       | yes        | no                                 |
//! | `report_death`     | yes    | yes       | no         | yes                                |
//! | `report_trust`     | yes    | yes       | yes        | if the subject was dead            |
//!
//! If only the scorer needs to know (`can_report_in_bulk`), tables bypass these methods, and pass
//! whole sets of subjects to the scorer.
//!
//! # The rate limit
//!
//! With a rate limit, a confirmed suspicion takes these steps before `report_death`:
//!
//! 1. `enqueue_death` queues it, and `schedule_verdicts` pushes a [`Notification::DeclareDeaths`]
//!    for the time at which the limit permits the next death. If that is later than now,
//!    `enqueue_death` logs `VerdictDelayed`.
//! 2. At that time, the event loop calls `FailureDetector::declare_deaths`, which declares each
//!    subject that `take_permitted_death` returns.
//! 3. `postpone_remaining_deaths` logs `VerdictDelayed` for the deaths that were queued at this
//!    very moment and still wait, and schedules step 2 again.

use hbsim_base::units::{Span, Time};

use super::check_times::CheckTimes;
use super::clocks::Clocks;
use super::missing_messages::MissingMessageLog;
use super::pause_guard::PauseGuards;
use super::policy::{HeartbeatTimestamp, MonitoringPolicy};
use super::rate_limit::VerdictQueues;
use super::rejoins::Rejoins;
use crate::event_log::{Event, OpinionChange, Silence};
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::{Scorer, SilenceEvidence};
use crate::protocol::rng::RandomSource;
use crate::protocol::{
    Cluster, Detector, NodeId, Opinion, Pair, Properties, RandomPurpose, RandomStreams,
};
use crate::run_facts::RunFacts;

/// The rules, the clocks and the outputs of all observers. What an observer knows of its subjects
/// is not here, but in its slots or in its table.
pub(crate) struct Observers<D: Detector> {
    pub(super) policy: MonitoringPolicy<D>,
    pub(super) cluster: Cluster,
    /// Shared with the event loop and the other detectors.
    pub(super) facts: RunFacts,
    /// Compares the opinions with the truth.
    pub scorer: Scorer,
    /// What the simulation must do next.
    pub notifications: Vec<Notification>,
    /// Whether the topology reacts to opinions, so that observers must be notified of them.
    notifies_observers: bool,
    confirmation_jitter: RandomSource,

    // Options and faults that most runs do not have. Each keeps its own state.
    pub(super) check_times: CheckTimes,
    pub(super) clocks: Clocks,
    pub pause_guards: PauseGuards,
    pub rejoins: Rejoins,
    /// Deaths that wait because of the rate limit, if there is one.
    verdict_queues: Option<Box<VerdictQueues>>,
    pub(super) missing_messages: MissingMessageLog,
}

/// An observer and a subject, in both forms.
#[derive(Clone, Copy)]
pub(super) struct ResolvedPair {
    /// For the engine's own vectors.
    pub indices: IndexPair,
    /// For the scorer and the event log.
    pub ids: Pair,
}

/// What the simulation must do after the detector has come to a conclusion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Notification {
    /// Notify the observer of its new opinion.
    OpinionChanged(Pair, Opinion),
    /// Call `FailureDetector::declare_deaths` at a given time.
    DeclareDeaths {
        /// The observer that declares.
        observer: NodeIndex,
        /// When to call it.
        time: Time,
    },
}

impl<D: Detector> Observers<D> {
    pub(super) fn new(
        policy: &MonitoringPolicy<D>,
        properties: &Properties,
        pair_count: usize,
        facts: RunFacts,
        random_streams: RandomStreams,
        scorer: Scorer,
    ) -> Observers<D> {
        let cluster = facts.node_order.cluster();
        let verdict = &policy.verdict;
        Observers {
            policy: policy.clone(),
            cluster,
            facts,
            scorer,
            notifications: Vec::new(),
            notifies_observers: properties.reacts_to_opinions,
            confirmation_jitter: random_streams.of(RandomPurpose::Confirmation),
            check_times: CheckTimes::new(policy.check, cluster.nodes(), random_streams),
            clocks: Clocks::new(policy.at_deadline),
            pause_guards: PauseGuards::new(verdict.local_pause_guard),
            rejoins: Rejoins::new(verdict.initial_delay),
            verdict_queues: verdict
                .limit
                .map(|limit| Box::new(VerdictQueues::new(limit, cluster.nodes()))),
            missing_messages: MissingMessageLog::new(
                properties.heartbeats.are_relayed,
                properties.heartbeats.are_replies,
                cluster.nodes() as usize,
                pair_count,
            ),
        }
    }

    /// The time from which the silence after a heartbeat is measured.
    #[inline]
    pub(super) fn counts_from(&self, observer: NodeIndex, sent: Time, now: Time) -> Time {
        match self.policy.timestamp {
            HeartbeatTimestamp::Arrival => now,
            HeartbeatTimestamp::Sent => sent,
            HeartbeatTimestamp::NextScan => self.check_times.scan_at_or_after(observer, now),
        }
    }

    /// When a suspicion that begins now is confirmed; `None` if it needs no confirmation.
    pub(super) fn confirmed_at(&self, pair: Pair, now: Time) -> Option<Time> {
        let verdict = &self.policy.verdict;
        if verdict.longest_confirmation() == Span::ZERO {
            return None;
        }

        // The jitter depends only on the pair and the time, and not on the order of events.
        let observer = self.cluster.random_stream_id(pair.observer);
        let subject = self.cluster.random_stream_id(pair.subject);
        let mut random = self.confirmation_jitter.at(observer << 32 | subject, now.nanos());
        Some(now + verdict.confirm_after + verdict.confirm_jitter.fraction(random.fraction()))
    }

    /// Whether the simulation may have to handle notifications.
    pub(crate) fn can_notify(&self) -> bool {
        self.notifies_observers || self.has_rate_limit()
    }

    /// Whether all subjects of a message can be handled at once. That requires that a missed
    /// deadline means "dead" at once, that one heartbeat restores trust, and that only the scorer
    /// needs to know.
    #[inline]
    pub(super) fn can_report_in_bulk(&self) -> bool {
        self.policy.verdict.longest_confirmation() == Span::ZERO
            && !self.policy.verdict.requires_recovery()
            && self.rejoins.is_empty()
            && !self.can_notify()
            && !self.wants_silences()
    }

    /// Whether the scorer or the event log needs to know how long each suspected subject was
    /// silent.
    #[inline]
    pub(super) fn wants_silences(&self) -> bool {
        self.scorer.wants_evidence() || self.facts.records_events()
    }

    /// An observer suspects a subject that it has trusted. Only the event log needs the `silence`
    /// that has caused this.
    #[inline(always)]
    pub(super) fn report_suspicion(
        &mut self,
        pair: ResolvedPair,
        evidence: &SilenceEvidence,
        silence: Option<Silence>,
        now: Time,
    ) {
        self.update_rate_limit(pair, Some(Opinion::Trusted), Some(Opinion::Suspected));
        self.scorer.suspect(pair.ids, now, evidence);
        if self.facts.records_events() {
            let change = self.opinion_change(pair.ids, Opinion::Suspected);
            self.facts.log(now, Event::OpinionChanged(OpinionChange { silence, ..change }));
        }
    }

    /// An observer declares a subject dead.
    #[inline(always)]
    pub(super) fn report_death(
        &mut self,
        pair: ResolvedPair,
        evidence: &SilenceEvidence,
        now: Time,
    ) {
        self.scorer.declare(pair.ids, now, evidence);
        self.log_opinion(pair.ids, Opinion::Dead, None, now);
        self.notify(pair.ids, Opinion::Dead);
    }

    /// An observer trusts a subject again, of which it had the opinion `before`.
    #[inline(always)]
    pub(super) fn report_trust(&mut self, pair: ResolvedPair, before: Opinion, now: Time) {
        self.rejoins.end_startup_timeout(pair.indices);
        if self.has_rate_limit() {
            self.update_rate_limit(pair, Some(before), Some(Opinion::Trusted));
            self.schedule_verdicts(pair.indices.observer, now);
        }

        self.scorer.trust(pair.ids, now);
        self.log_opinion(pair.ids, Opinion::Trusted, None, now);
        if before == Opinion::Dead {
            self.notify(pair.ids, Opinion::Trusted);
        }
    }

    /// The deadline of a dead subject has passed. That matters if the observer waited for its
    /// start.
    pub(super) fn dead_subject_expired(&mut self, pair: ResolvedPair) {
        if self.rejoins.end_startup_timeout(pair.indices) {
            self.scorer.start_timed_out(pair.ids.subject);
        }
    }

    /// The last heartbeat, and the messages sent since `silent_from` that went missing. Messages
    /// from before the subject's last restart do not count.
    pub(super) fn evidence_from(
        &self,
        pair: IndexPair,
        slot: Option<usize>,
        last_heartbeat: Option<Time>,
        silent_from: Time,
    ) -> SilenceEvidence {
        let Pair { observer, subject } = pair.ids(&self.facts.node_order);
        let silent_from = silent_from.max(self.scorer.last_started(subject));
        let mut missing = self.missing_messages.since(pair, slot, silent_from);

        // Where other nodes relay heartbeats, the log has the blocked messages of both nodes to and
        // from anybody. They only count if a partition has separated this pair.
        if self.missing_messages.is_by_node()
            && !self.facts.partitions.borrow().blocked_since(observer, subject, silent_from)
        {
            missing.blocked = 0;
        }

        let is_since_start = last_heartbeat.is_none() && silent_from == Time::ZERO;
        SilenceEvidence { last_heartbeat, is_since_start, missing, reported_by_other: false }
    }

    /// Notifies an observer of its new opinion, if the topology reacts to it.
    #[inline]
    fn notify(&mut self, pair: Pair, opinion: Opinion) {
        if self.notifies_observers {
            self.notifications.push(Notification::OpinionChanged(pair, opinion));
        }
    }

    /// Records a new opinion of an observer, if this run records events.
    #[inline]
    pub(crate) fn log_opinion(
        &self,
        pair: Pair,
        opinion: Opinion,
        reported_by: Option<NodeId>,
        now: Time,
    ) {
        if self.facts.records_events() {
            let change = OpinionChange { reported_by, ..self.opinion_change(pair, opinion) };
            self.facts.log(now, Event::OpinionChanged(change));
        }
    }

    fn opinion_change(&self, pair: Pair, opinion: Opinion) -> OpinionChange {
        OpinionChange::new(pair, opinion, self.scorer.has_failed(pair.subject))
    }
}

/// The rate limit. Without one, these methods do nothing.
impl<D: Detector> Observers<D> {
    #[inline(always)]
    pub(super) fn has_rate_limit(&self) -> bool {
        self.verdict_queues.is_some()
    }

    /// An observer starts anew with this many subjects, which it all trusts.
    pub(super) fn reset_rate_limit(&mut self, observer: NodeIndex, watched: u32) {
        if let Some(queues) = &mut self.verdict_queues {
            queues.reset(observer, watched);
        }
    }

    /// Updates the counts of watched and of untrusted subjects, on which the limit depends, and
    /// takes the subject out of the queue. An opinion is `None` while the subject is not watched.
    #[inline(always)]
    pub(super) fn update_rate_limit(
        &mut self,
        ResolvedPair { indices, ids }: ResolvedPair,
        before: Option<Opinion>,
        after: Option<Opinion>,
    ) {
        let Some(queues) = &mut self.verdict_queues else { return };
        queues.watch_changed(indices.observer, before.is_some(), after.is_some());
        if let Some(Opinion::Suspected | Opinion::Dead) = before {
            queues.trusted(indices.observer, ids.subject);
        }
        if let Some(Opinion::Suspected | Opinion::Dead) = after {
            queues.suspected(indices.observer);
        }
    }

    /// A suspicion is confirmed, and the death waits for the rate limit.
    pub(super) fn enqueue_death(&mut self, ResolvedPair { indices, ids }: ResolvedPair, now: Time) {
        let Some(queues) = &mut self.verdict_queues else { return };
        queues.enqueue(indices.observer, ids.subject, now);
        self.schedule_verdicts(indices.observer, now);

        if !self.are_verdicts_due(indices.observer, now) {
            self.facts.log(now, Event::VerdictDelayed(ids));
        }
    }

    /// Schedules the next verdict of an observer, if deaths wait for the rate limit.
    #[inline]
    pub(super) fn schedule_verdicts(&mut self, observer: NodeIndex, now: Time) {
        let Some(queues) = &mut self.verdict_queues else { return };
        let earliest = self.pause_guards.active_until(observer, now).unwrap_or(now);
        if let Some(time) = queues.plan_verdict(observer, earliest) {
            self.notifications.push(Notification::DeclareDeaths { observer, time });
        }
    }

    /// Whether the time that `schedule_verdicts` has planned has come.
    pub(super) fn are_verdicts_due(&self, observer: NodeIndex, now: Time) -> bool {
        self.verdict_queues.as_ref().is_some_and(|queues| queues.next_verdict(observer) <= now)
    }

    /// Takes the next subject out of the queue, if the limit and the pause guard permit that now.
    pub(super) fn take_permitted_death(
        &mut self,
        observer: NodeIndex,
        now: Time,
    ) -> Option<NodeId> {
        let is_guarded = self.pause_guards.active_until(observer, now).is_some();
        self.verdict_queues.as_mut()?.take_next(observer, is_guarded, now)
    }

    /// An observer has declared all deaths that are permitted now.
    pub(super) fn postpone_remaining_deaths(&mut self, observer: NodeIndex, now: Time) {
        if let Some(queues) = &self.verdict_queues
            && self.facts.records_events()
        {
            for subject in queues.queued_since(observer, now) {
                let pair = Pair { observer: self.facts.node_order.node_at(observer), subject };
                self.facts.log(now, Event::VerdictDelayed(pair));
            }
        }
        self.schedule_verdicts(observer, now);
    }
}
