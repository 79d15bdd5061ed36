//! What all observers have in common, however they store their opinions.
//!
//! Usually, each pair of an observer and a subject has its own state, at an index called its
//! *slot*. In gossip, each observer has one *table* of all its subjects instead.
//!
//! Both decide by themselves when an opinion changes, and then report that here. For example, when
//! an observer declares a subject dead, `report_death` tells the verdicts, the event log, and the
//! topology if that reacts to opinions.
//!
//! With a rate limit, a death goes to `enqueue_death` first. A [`Notification`] then asks the event
//! loop to come back when the limit permits the next death.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::check_times::CheckTimes;
use super::missing_messages::MissingMessageLog;
use super::pause_guard::PauseGuards;
use super::policy::AtDeadline;
use super::policy::{HeartbeatTimestamp, MonitoringPolicy};
use super::rate_limit::VerdictQueue;
use super::rejoins::Rejoins;
use crate::consequences::Consequences;
use crate::event_log::{Event, OpinionChange, Silence};
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::{ScoreOptions, SilenceEvidence};
use crate::protocol::rng::RandomSource;
use crate::protocol::{
    Cluster, Detector, HeartbeatArrival, NodeId, Opinion, Pair, Properties, RandomPurpose,
    RandomStreams,
};
use crate::run_facts::RunFacts;

/// The rules and the outputs of all observers. What an observer knows of its subjects
/// is not here, but in its slots or in its table.
pub(crate) struct Observers<D: Detector> {
    pub(super) policy: MonitoringPolicy<D>,
    pub(super) cluster: Cluster,
    /// Shared with the event loop and the other detectors.
    pub(super) facts: RunFacts,
    /// The verdicts, and those who listen.
    pub consequences: Consequences,
    /// See [`Properties::time_to_spread`].
    time_to_spread: Span,
    /// What the simulation must do next.
    pub notifications: Vec<Notification>,
    /// Whether the topology reacts to opinions, so that observers must be notified of them.
    notifies_observers: bool,
    confirmation_jitter: RandomSource,

    // Options and faults that most runs do not have. Each keeps its own state.
    pub(super) check_times: CheckTimes,
    /// Whether all clocks are exact, and a heartbeat at the deadline is in time. This is stored,
    /// because each heartbeat needs it.
    pub(super) has_plain_deadlines: bool,
    /// Whether heartbeats are replies to the observers.
    pub(super) send_probes: bool,
    pub pause_guards: PauseGuards,
    pub rejoins: Rejoins,
    /// The deaths that wait for the rate limit, by observer. Empty if there is no limit.
    pub(super) verdict_queues: Vec<VerdictQueue>,
    pub(super) missing_messages: MissingMessageLog,
}

/// What the simulation must do after the detector has come to a conclusion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Notification {
    /// Notify the observer of its new opinion.
    OpinionChanged(Pair, Opinion),
    /// Call `FailureDetector::declare_deaths` at a given time.
    DeclareDeaths { observer: NodeIndex, time: Time },
    /// An observer has waited in vain for this node to start.
    StartTimedOut(NodeId),
}

impl<D: Detector> Observers<D> {
    pub(super) fn new(
        policy: &MonitoringPolicy<D>,
        properties: &Properties,
        pair_count: usize,
        facts: RunFacts,
        random_streams: RandomStreams,
        score_options: ScoreOptions,
    ) -> Observers<D> {
        let cluster = facts.node_order.cluster();
        let verdict = &policy.verdict;
        let queue_count = if verdict.limit.is_some() { cluster.nodes() } else { 0 };
        let consequences = Consequences::new(&facts, properties, score_options);

        Observers {
            policy: policy.clone(),
            cluster,
            consequences,
            has_plain_deadlines: facts.clocks.are_exact()
                && policy.at_deadline == AtDeadline::InTime,
            facts,
            time_to_spread: properties.time_to_spread(cluster),
            notifications: Vec::new(),
            send_probes: properties.heartbeats.are_replies,
            notifies_observers: properties.reacts_to_opinions,
            confirmation_jitter: random_streams.of(RandomPurpose::Confirmation),
            check_times: CheckTimes::new(policy.check, cluster.nodes(), random_streams),
            pause_guards: PauseGuards::new(verdict.local_pause_guard),
            rejoins: Rejoins::new(verdict.initial_delay),
            verdict_queues: vec![VerdictQueue::new(0); queue_count as usize],
            missing_messages: MissingMessageLog::new(
                &properties.heartbeats,
                cluster.nodes() as usize,
                pair_count,
            ),
        }
    }

    /// News from this time on may not have reached most members yet.
    pub(super) fn spreading_since(&self, now: Time) -> Time {
        Time::from_nanos(now.nanos().saturating_sub(self.time_to_spread.nanos()))
    }

    /// How many members have an entry in the gossip tables.
    pub(super) fn entries_per_table(&self) -> usize {
        self.facts.followed.count(self.cluster.members)
    }

    /// The time from which the silence after a heartbeat is measured.
    #[inline]
    pub(super) fn counts_from(&self, observer: NodeIndex, sent: Time, now: Time) -> Time {
        match self.policy.timestamp {
            HeartbeatTimestamp::Arrival => now,
            HeartbeatTimestamp::Sent => sent,
            HeartbeatTimestamp::Noticed => self.check_times.scan_at_or_after(observer, now),
        }
    }

    /// The history of a subject that an observer watches from now on.
    #[inline(always)]
    pub(super) fn new_history(&self, observer: NodeIndex, now: Time) -> D::History {
        self.policy.detector.start(self.facts.clocks.local_time(observer, now))
    }

    /// The true time since which a subject with this history is silent.
    #[inline]
    pub(super) fn silent_since(&self, observer: NodeIndex, history: &D::History) -> Time {
        self.facts.clocks.true_time(observer, self.policy.detector.silent_since(history))
    }

    /// The last moment at which an observer trusts a subject with this history.
    #[inline(always)]
    pub(super) fn deadline(&self, observer: NodeIndex, history: &D::History) -> Time {
        let deadline = self.policy.detector.deadline(history);
        if self.has_plain_deadlines || deadline >= Time::AFTER_ANY_RUN {
            return deadline;
        }
        self.policy.at_deadline.deadline(self.facts.clocks.true_time(observer, deadline))
    }

    /// A heartbeat as this observer measures it. A detector calculates in the local time of its
    /// observer, so one that learns also learns the drift. `sent` stands for the number of the
    /// heartbeat, so it follows the clock of the node whose timer has caused it.
    #[inline(always)]
    pub(super) fn local_arrival(
        &self,
        observer: NodeIndex,
        pace_setter: NodeIndex,
        arrival: HeartbeatArrival,
    ) -> HeartbeatArrival {
        if self.facts.clocks.are_exact() {
            return arrival;
        }
        let local = |time| self.facts.clocks.local_time(observer, time);
        HeartbeatArrival {
            sent: self.facts.clocks.local_time(pace_setter, arrival.sent),
            arrived: local(arrival.arrived),
            counts_from: local(arrival.counts_from),
            exchange_started: local(arrival.exchange_started),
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
        let stream_of_pair = observer << 32 | subject;
        let mut random = self.confirmation_jitter.at(stream_of_pair, now.nanos());
        Some(now + verdict.confirm_after + verdict.confirm_jitter.fraction(random.fraction()))
    }

    /// Whether the pause guard of an observer is active, or its alarm is raised.
    pub(super) fn distrusts_itself(&self, observer: NodeIndex, now: Time) -> bool {
        self.pause_guards.active_until(observer, now).is_some()
            || self
                .policy
                .verdict
                .limit
                .is_some_and(|limit| self.verdict_queues[observer].has_alarm(&limit))
    }

    /// Whether the simulation may have to handle notifications.
    pub(crate) fn can_notify(&self) -> bool {
        self.notifies_observers || self.has_rate_limit()
    }

    /// Whether all subjects of a message can be handled at once. That requires that a missed
    /// deadline means "dead" at once, that one heartbeat restores trust, and that only the
    /// verdicts and the scorer need to know.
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
        self.consequences.scorer.wants_evidence() || self.facts.records_events()
    }

    /// An observer suspects a subject that it has trusted. Only the event log needs the `silence`
    /// that has caused this.
    #[inline(always)]
    pub(super) fn report_suspicion(
        &mut self,
        pair: Pair,
        evidence: &SilenceEvidence,
        silence: Option<Silence>,
        now: Time,
    ) {
        self.update_rate_limit(pair, Some(Opinion::Trusted), Some(Opinion::Suspected));
        self.consequences.scorer.suspected(pair, evidence, now);
        if self.facts.records_events() {
            let change = self.opinion_change(pair, Opinion::Suspected);
            self.facts.log(now, Event::OpinionChanged(OpinionChange { silence, ..change }));
        }
    }

    /// An observer declares a subject dead.
    #[inline(always)]
    pub(super) fn report_death(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        self.consequences.consider_dead(pair, evidence, now);
        self.log_opinion(pair, Opinion::Dead, None, now);
        self.notify(pair, Opinion::Dead);
    }

    /// A heartbeat from a suspected or dead subject has set this deadline. Returns whether it
    /// counts towards trusting the subject again.
    #[inline(always)]
    pub(super) fn accept_heartbeat(
        &mut self,
        pair: Pair,
        opinion: Opinion,
        sent: Time,
        deadline: Time,
        now: Time,
    ) -> bool {
        if opinion == Opinion::Dead {
            self.consequences.scorer.heartbeat_from_dead(pair, sent, now);
            if self.rejoins.is_awaited(self.facts.node_order.index_of(pair.subject), sent) {
                return false; // The subject is away as planned, or within its initial delay.
            }
        }
        if now > deadline {
            return false; // The heartbeat is so old that its deadline has passed.
        }
        self.facts.log(now, Event::HeartbeatReceived { pair, sent });
        true
    }

    /// An observer trusts a subject again, of which it had the opinion `before`.
    #[inline(always)]
    pub(super) fn report_trust(&mut self, pair: Pair, before: Opinion, now: Time) {
        if !self.rejoins.is_empty() {
            self.rejoins.end_startup_timeout(self.indices_of(pair));
        }
        if self.has_rate_limit() {
            self.update_rate_limit(pair, Some(before), Some(Opinion::Trusted));
            self.schedule_verdicts(self.indices_of(pair).observer, now);
        }

        self.consequences.trust(pair, now);
        self.log_opinion(pair, Opinion::Trusted, None, now);
        if before == Opinion::Dead {
            self.notify(pair, Opinion::Trusted);
        }
    }

    /// The deadline of a dead subject has passed. That matters if the observer waited for its
    /// start.
    pub(super) fn dead_subject_expired(&mut self, pair: Pair) {
        if self.rejoins.end_startup_timeout(self.indices_of(pair)) {
            self.notifications.push(Notification::StartTimedOut(pair.subject));
        }
    }

    #[inline(always)]
    pub(super) fn indices_of(&self, pair: Pair) -> IndexPair {
        let order = &self.facts.node_order;
        IndexPair { observer: order.index_of(pair.observer), subject: order.index_of(pair.subject) }
    }

    /// The last heartbeat, and what has become of those that were due in the `silence`.
    pub(super) fn evidence_from(
        &self,
        pair: IndexPair,
        slot: Option<usize>,
        last_heartbeat: Option<Time>,
        silence: Range<Time>,
    ) -> SilenceEvidence {
        let subject = self.facts.node_order.node_at(pair.subject);
        let is_since_start = last_heartbeat.is_none()
            && silence.start == Time::ZERO
            && self.facts.truth().last_started(subject) == Time::ZERO;

        let mut due = self.consequences.scorer.causes.due_heartbeats(subject, silence.clone());
        let missing = self.missing_messages.since(pair, slot, silence.start, &self.facts, &mut due);
        let cause = due.main_cause();
        SilenceEvidence { last_heartbeat, is_since_start, missing, cause, reported_by_other: false }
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
        OpinionChange::new(pair, opinion, !self.facts.truth().of(pair.subject).is_live())
    }
}

/// The rate limit.
impl<D: Detector> Observers<D> {
    #[inline(always)]
    pub(super) fn has_rate_limit(&self) -> bool {
        !self.verdict_queues.is_empty()
    }

    /// An observer starts anew with this many subjects, which it all trusts.
    pub(super) fn reset_rate_limit(&mut self, observer: NodeIndex, watched: u32) {
        if self.has_rate_limit() {
            self.verdict_queues[observer] = VerdictQueue::new(watched);
        }
    }

    /// Tells the rate limit of a new opinion. That is `None` while the subject is not watched.
    #[inline(always)]
    pub(super) fn update_rate_limit(
        &mut self,
        pair: Pair,
        before: Option<Opinion>,
        after: Option<Opinion>,
    ) {
        if self.has_rate_limit() {
            let observer = self.indices_of(pair).observer;
            self.verdict_queues[observer].opinion_changed(pair.subject, before, after);
        }
    }

    /// A suspicion is confirmed, and the death waits for the rate limit, which must exist.
    pub(super) fn enqueue_death(&mut self, pair: Pair, now: Time) {
        let observer = self.indices_of(pair).observer;
        self.verdict_queues[observer].push(pair.subject, now);
        self.schedule_verdicts(observer, now);

        if self.verdict_queues[observer].must_wait(now) {
            self.facts.log(now, Event::VerdictDelayed(pair));
        }
    }

    /// Schedules the next verdict of an observer, if deaths wait for the rate limit.
    #[inline]
    pub(super) fn schedule_verdicts(&mut self, observer: NodeIndex, now: Time) {
        let Some(limit) = &self.policy.verdict.limit else { return };
        let earliest = self.pause_guards.active_until(observer, now).unwrap_or(now);
        if let Some(time) = self.verdict_queues[observer].plan_verdict(limit, earliest) {
            self.notifications.push(Notification::DeclareDeaths { observer, time });
        }
    }

    /// An observer has declared all deaths that the limit permits now.
    pub(super) fn postpone_remaining_deaths(&mut self, observer: NodeIndex, now: Time) {
        // Deaths that were queued before this moment are in the log already.
        if self.facts.records_events() {
            for subject in self.verdict_queues[observer].queued_since(now) {
                let pair = Pair { observer: self.facts.node_order.node_at(observer), subject };
                self.facts.log(now, Event::VerdictDelayed(pair));
            }
        }
        self.schedule_verdicts(observer, now);
    }
}
