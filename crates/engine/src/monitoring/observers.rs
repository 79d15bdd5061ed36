//! The part of a failure detector that single pairs and tables share.
//!
//! Both decide by themselves when an opinion changes. They then call `report_suspicion`,
//! `report_death` or `report_trust`, which pass the opinion on to the scorer, the event log, the
//! rate limit and the topology.
//!
//! Some methods get the same two nodes twice, because their callers have both forms at hand: an
//! [`IndexPair`] for the engine's own vectors, and a [`Pair`] of ids for the scorer and the log.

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

/// The rules, the clocks and the outputs of all observers.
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
    pub(super) verdict_queues: Option<Box<VerdictQueues>>,
    pub(super) missing_messages: MissingMessageLog,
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
        self.notifies_observers || self.verdict_queues.is_some()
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

    /// An observer suspects a subject that it has trusted.
    #[inline(always)]
    pub(super) fn report_suspicion(
        &mut self,
        observer: NodeIndex,
        pair: Pair,
        evidence: &SilenceEvidence,
        now: Time,
    ) {
        self.scorer.suspect(pair, now, evidence);
        if let Some(queues) = &mut self.verdict_queues {
            queues.suspected(observer);
        }
    }

    /// An observer declares a subject dead.
    #[inline(always)]
    pub(super) fn report_death(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        self.scorer.declare(pair, now, evidence);
        self.log_opinion(pair, Opinion::Dead, None, now);
        self.notify(pair, Opinion::Dead);
    }

    /// An observer trusts a subject again, of which it had the opinion `before`.
    #[inline(always)]
    pub(super) fn report_trust(
        &mut self,
        indices: IndexPair,
        pair: Pair,
        before: Opinion,
        now: Time,
    ) {
        self.rejoins.end_startup_timeout(indices);
        if let Some(queues) = &mut self.verdict_queues {
            queues.trusted(indices.observer, pair.subject);
            self.schedule_verdicts(indices.observer, now);
        }

        self.scorer.trust(pair, now);
        self.log_opinion(pair, Opinion::Trusted, None, now);
        if before == Opinion::Dead {
            self.notify(pair, Opinion::Trusted);
        }
    }

    /// A suspicion is confirmed, and the death waits for the rate limit.
    pub(super) fn enqueue_death(&mut self, observer: NodeIndex, pair: Pair, now: Time) {
        let Some(queues) = &mut self.verdict_queues else { return };
        queues.enqueue(observer, pair.subject, now);
        self.schedule_verdicts(observer, now);

        // If verdicts are due now, `declare_deaths` finds out whether this one is delayed.
        if let Some(queues) = &self.verdict_queues
            && queues.next_verdict(observer) > now
        {
            self.facts.log(now, Event::VerdictDelayed(pair));
        }
    }

    /// Schedules the next verdict of an observer, if deaths wait for the rate limit.
    pub(super) fn schedule_verdicts(&mut self, observer: NodeIndex, now: Time) {
        let earliest = self.pause_guards.active_until(observer, now).unwrap_or(now);
        if let Some(queues) = &mut self.verdict_queues
            && let Some(time) = queues.plan_verdict(observer, earliest)
        {
            self.notifications.push(Notification::DeclareDeaths { observer, time });
        }
    }

    /// The deadline of a dead subject has passed. That matters if the observer waited for its
    /// start.
    pub(super) fn dead_subject_expired(&mut self, indices: IndexPair, pair: Pair) {
        if self.rejoins.end_startup_timeout(indices) {
            self.scorer.start_timed_out(pair.subject);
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

    /// Records a suspicion, and the silence that has caused it.
    pub(super) fn log_suspicion(&self, pair: Pair, silence: Option<Silence>, now: Time) {
        let change = self.opinion_change(pair, Opinion::Suspected);
        self.facts.log(now, Event::OpinionChanged(OpinionChange { silence, ..change }));
    }

    fn opinion_change(&self, pair: Pair, opinion: Opinion) -> OpinionChange {
        OpinionChange::new(pair, opinion, self.scorer.has_failed(pair.subject))
    }
}
