//! Failure detection: what each observer knows of each subject, and when it suspects or declares it
//! dead.
//!
//! The detector gives every subject a deadline, which each heartbeat may move. A pair has one
//! pending check, not one timer per heartbeat: if the deadline has moved later when the check runs,
//! the check is scheduled again. If a deadline moves earlier than the pending check, a second check
//! is scheduled and the first one does nothing. Cancelling a timer for each heartbeat would double
//! the work of the event queue.
//!
//! This is part of the engine, and not of each topology. So scans, probation and rate limits work
//! with all of them, and one simulation of the messages can serve several detectors.
//!
//! Where all members watch each other, a `WatchedSubject` per pair would need too much memory.
//! There, each observer has a table: see `tables`.
//!
//! To follow one subject through this file, read `watch`, `heartbeat_received`, `check_deadline`,
//! `suspect` and `declare_in_slot`. Methods that return an `Option<Time>` ask the event loop to
//! call `check_deadline` at that time.
//!
//! For example, with a timeout of 3 s, `watch` at 0 s asks for a check just after 3 s. A heartbeat
//! at 1 s only moves the deadline to 4 s. So the check finds nothing overdue, and asks for another
//! just after 4 s. That one suspects the subject.
//!
//! - A *pair* is an observer and a *subject*, the node that it watches. The pair's *slot* is its
//!   index in the vectors of this module.
//! - A *scan* checks all deadlines of an observer at a fixed interval, instead of with timers.
//! - A *pause guard* keeps an observer from suspecting others just after its own pause.
//! - In a *recovery*, a dead subject sends heartbeats again, but not yet enough to be trusted.
//! - The *scorer* compares opinions with the truth. *Evidence* tells it why a subject was silent.

mod channels;
mod check_times;
mod clocks;
mod closed_connections;
mod missing_messages;
mod observers;
mod pause_guard;
mod policy;
mod rate_limit;
mod recovery;
mod rejoins;
mod tables;
mod verdict_policy;
mod watched_pairs;

use std::collections::BTreeSet;

use hbsim_base::units::{Span, Time};

use super::event_log::{Event, Silence};
use super::network::DropReason;
use super::node_order::{IndexPair, NodeIndex, NodeOrder};
use super::outcome::{Scorer, SilenceEvidence};
use super::protocol::prefetch::prefetch;
use super::protocol::{
    Detector, HeartbeatArrival, MissedReply, NodeId, Opinion, Pair, Properties, RandomStreams,
    SuspicionReason,
};
use super::run_facts::RunFacts;
use channels::Channels;
use closed_connections::ClosedConnections;
use missing_messages::{AffectedLog, MissingMessage};
pub(crate) use observers::Notification;
use observers::Observers;
pub(crate) use policy::grid_at_or_after;
pub use policy::{AtDeadline, CheckSchedule, HeartbeatTimestamp, MonitoringPolicy};
pub use rate_limit::{BYTES_PER_QUEUED_VERDICT, BYTES_PER_VERDICT_QUEUE};
use recovery::{NOT_RECOVERING, Recovery};
pub(crate) use tables::Tables;
pub use verdict_policy::{PauseGuard, VerdictPolicy};
use watched_pairs::WatchedPairs;

/// The number of a detector in its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DetectorId(pub u16);

impl DetectorId {
    /// The number as an index.
    #[inline]
    pub(crate) const fn index(self) -> usize {
        self.0 as usize
    }
}

/// What an observer knows of a subject. `H` is what the detector remembers of its heartbeats.
struct WatchedSubject<H> {
    history: H,
    /// When the newest heartbeat was sent. Before the first one: when watching began.
    newest_sent: Time,
    /// The pending check. Any other scheduled check is outdated and does nothing.
    next_check: Time,
    opinion: Opinion,
    has_heartbeat: bool,
    /// Every pair that can be watched has a slot, also while its observer does not watch.
    is_watched: bool,
}

impl<H> WatchedSubject<H> {
    /// A trusted subject of which nothing has been heard since `start`.
    fn new(detector: &impl Detector<History = H>, start: Time) -> Self {
        WatchedSubject {
            history: detector.start(start),
            newest_sent: start,
            next_check: Time::NEVER,
            opinion: Opinion::Trusted,
            has_heartbeat: false,
            is_watched: true,
        }
    }

    fn unwatched(detector: &impl Detector<History = H>) -> Self {
        WatchedSubject { is_watched: false, ..WatchedSubject::new(detector, Time::ZERO) }
    }
}

/// What an observer must check.
pub(crate) enum Check {
    Pair(IndexPair),
    Table(NodeIndex),
}

/// All observers of a run: what they know, and whom they suspect. All follow the same
/// [`MonitoringPolicy`].
///
/// Several failure detectors can share a run if the topology does not react to their opinions. Each
/// comes to the same conclusions as in a run of its own.
pub(crate) struct FailureDetector<D: Detector> {
    /// Its number in the run.
    pub id: DetectorId,
    node_order: NodeOrder,
    /// The slot of each pair that can be watched, and what its observer knows.
    watched_pairs: WatchedPairs,
    subjects: Vec<WatchedSubject<D::History>>,
    /// Used instead of `watched_pairs` and `subjects` where all members watch each other.
    pub tables: Tables<D>,
    pub observers: Observers<D>,

    // Options that only pairs have.
    /// Empty if one heartbeat is enough to trust a dead subject again.
    recovery_progress: Vec<Recovery>,
    /// `None` if heartbeats travel over one channel.
    channels: Option<Channels<D::History>>,
    closed_connections: ClosedConnections,
    /// Whether a heartbeat after the deadline is too late, even before the next check.
    expiry_is_final: bool,
}

impl<D: Detector> FailureDetector<D> {
    /// Bytes for each watched pair.
    pub(crate) const BYTES_PER_PAIR: usize = size_of::<WatchedSubject<D::History>>();

    /// Creates a detector in which no node watches any other yet.
    pub(crate) fn new(
        policy: &MonitoringPolicy<D>,
        facts: RunFacts,
        properties: &Properties,
        channel_count: u8,
        required_channels: u32,
        random_streams: RandomStreams,
        scorer: Scorer,
    ) -> FailureDetector<D> {
        let cluster = facts.node_order.cluster();
        let watched_pairs = WatchedPairs::new(cluster, &properties.watches);
        let pair_count = watched_pairs.pair_count();

        // A feature that is off gets empty vectors, because there can be millions of pairs.
        let table_count = if properties.has_tables() { cluster.members as usize } else { 0 };
        let recovery_count = if policy.verdict.requires_recovery() { pair_count } else { 0 };
        FailureDetector {
            id: DetectorId(0),
            node_order: facts.node_order.clone(),
            watched_pairs,
            subjects: (0..pair_count)
                .map(|_| WatchedSubject::unwatched(&policy.detector))
                .collect(),
            tables: Tables::new(policy, table_count),
            observers: Observers::new(
                policy,
                properties,
                pair_count,
                facts,
                random_streams,
                scorer,
            ),
            recovery_progress: vec![NOT_RECOVERING; recovery_count],
            channels: Channels::new(&policy.detector, channel_count, required_channels, pair_count),
            closed_connections: ClosedConnections::default(),
            expiry_is_final: properties.heartbeats.expiry_is_final,
        }
    }

    /// An observer has started. `generation` counts its restarts.
    pub(crate) fn observer_started(&mut self, observer: NodeIndex, generation: u32, now: Time) {
        self.observers.pause_guards.clear(observer);
        self.observers.check_times.observer_started(&self.node_order, observer, generation, now);
    }

    /// The nodes that watch a subject now.
    pub(crate) fn current_observers_of(&self, subject: NodeIndex) -> Vec<NodeId> {
        let mut observers = Vec::new();
        for observer in self.watched_pairs.observers() {
            if let Some(slot) = self.slot(IndexPair { observer, subject })
                && self.subjects[slot].is_watched
            {
                observers.push(self.node_order.node_at(observer));
            }
        }
        observers
    }

    /// An observer has crashed. It checks nothing any more; its last opinions remain.
    pub(crate) fn observer_crashed(&mut self, observer: NodeIndex, now: Time) {
        for (slot, subject) in self.watched_pairs.slots_of(&self.node_order, observer) {
            self.subjects[slot].next_check = Time::NEVER;
            if std::mem::take(&mut self.subjects[slot].is_watched) {
                self.observers.scorer.unwatched(self.node_order.node_at(subject), now);
            }
        }

        self.tables.cancel_checks(observer);
        if let Some(queues) = &mut self.observers.verdict_queues {
            queues.reset(observer, 0);
        }
    }

    /// How many pairs can be watched individually.
    pub(crate) fn pair_count(&self) -> usize {
        self.subjects.len()
    }

    /// Loads the state of a pair into the processor cache. With a million nodes, cache misses are
    /// most of the cost of an event, and loading the state of many pairs together is much faster.
    #[inline]
    pub(crate) fn prefetch(&self, pair: IndexPair) {
        if let Some(slot) = self.slot(pair) {
            prefetch(&self.subjects[slot]);
        }
    }

    /// Where the state of a pair is stored.
    #[inline(always)]
    fn slot(&self, pair: IndexPair) -> Option<usize> {
        self.watched_pairs.slot(&self.node_order, pair.observer, pair.subject)
    }

    /// An observer starts to watch a subject and trusts it at first. Returns when to check the
    /// deadline.
    pub(crate) fn watch(&mut self, pair: IndexPair, now: Time) -> Option<Time> {
        let is_watched = |slot: usize| self.subjects[slot].is_watched;
        let slot = self.watched_pairs.slot_or_insert(
            &self.node_order,
            pair.observer,
            pair.subject,
            is_watched,
        )?;
        let ids = pair.ids(&self.node_order);
        self.observers.scorer.reset_opinion(ids, now);
        self.observers.facts.log(now, Event::WatchingStarted(ids));

        // The rate limit needs the old state of the pair, so it is updated first.
        let was_watched = self.subjects[slot].is_watched;
        let will_watch = true;
        self.update_verdict_queue(pair.observer, ids.subject, slot, will_watch, now);
        self.subjects[slot] = WatchedSubject::new(&self.observers.policy.detector, now);
        if let Some(channels) = &mut self.channels {
            channels.start(&self.observers.policy.detector, slot, now);
        }

        if !was_watched {
            self.observers.scorer.watched(ids.subject, now);
        }
        self.reset_recovery(slot);
        self.schedule_check(pair, slot, now)
    }

    /// An observer stops watching a subject and forgets its opinion.
    pub(crate) fn unwatch(&mut self, pair: IndexPair, now: Time) {
        let Some(slot) = self.slot(pair) else {
            return;
        };
        let ids = pair.ids(&self.node_order);
        self.observers.scorer.reset_opinion(ids, now);
        self.observers.facts.log(now, Event::WatchingEnded(ids));

        let will_watch = false;
        self.update_verdict_queue(pair.observer, ids.subject, slot, will_watch, now);
        if self.subjects[slot].is_watched {
            self.observers.scorer.unwatched(ids.subject, now);
        }
        self.subjects[slot] = WatchedSubject::unwatched(&self.observers.policy.detector);
    }

    /// Updates the counts of watched and untrusted subjects on which the rate limit depends. Call
    /// this just before the slot is overwritten, which forgets the opinion in it.
    fn update_verdict_queue(
        &mut self,
        observer: NodeIndex,
        subject: NodeId,
        slot: usize,
        will_watch: bool,
        now: Time,
    ) {
        let Some(queues) = &mut self.observers.verdict_queues else { return };
        let WatchedSubject { is_watched, opinion, .. } = self.subjects[slot];
        queues.watch_changed(observer, is_watched, will_watch);
        if is_watched && opinion != Opinion::Trusted {
            queues.trusted(observer, subject);
        }
        self.observers.schedule_verdicts(observer, now);
    }

    /// An observer has received a heartbeat. If that is a reply, `exchange_started` is when the
    /// request was sent. Returns the time of the next check if it is earlier than the pending one.
    #[inline(always)]
    pub(crate) fn heartbeat_received(
        &mut self,
        pair: IndexPair,
        channel: u8,
        exchange_started: Time,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        let slot = self.slot(pair)?;
        if !self.subjects[slot].is_watched
            || now > sent.saturating_add(self.observers.policy.max_latency)
        {
            return None;
        }
        if self.expiry_is_final && self.awaits_verdict(pair, slot, now) {
            // The heartbeat is too late, although no check has noticed that yet.
            return None;
        }

        if self.channels.is_some() {
            return self.heartbeat_received_on_channel(
                pair,
                slot,
                channel,
                exchange_started,
                sent,
                now,
            );
        }
        self.record_heartbeat(pair, slot, exchange_started, sent, now)
    }

    /// Whether the deadline of a subject has passed, but it was not declared dead yet.
    #[cold]
    fn awaits_verdict(&self, pair: IndexPair, slot: usize, now: Time) -> bool {
        let WatchedSubject { history, opinion, .. } = &self.subjects[slot];
        *opinion != Opinion::Dead && now > self.deadline(pair, slot, history)
    }

    /// Passes a heartbeat to the detector, unless it is outdated.
    #[inline(always)]
    fn record_heartbeat(
        &mut self,
        pair: IndexPair,
        slot: usize,
        exchange_started: Time,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        let counts_from = self.observers.counts_from(pair.observer, sent, now);
        let detector = &self.observers.policy.detector;
        // The lookup takes time, so it is only made for detectors that need it. For the others,
        // `Time::ZERO` says that the subject has never restarted.
        let last_started = if detector.resets_after_restart() {
            self.observers.scorer.last_started(self.node_order.node_at(pair.subject))
        } else {
            Time::ZERO
        };

        let subject = &mut self.subjects[slot];
        if subject.has_heartbeat && sent <= subject.newest_sent {
            // A newer heartbeat has overtaken this one.
            return None;
        }
        if subject.newest_sent < last_started && sent >= last_started {
            // The first heartbeat after a restart. The downtime must not count as an interval.
            subject.history = detector.start(counts_from);
        }

        subject.newest_sent = sent;
        subject.has_heartbeat = true;
        detector.heartbeat_received(
            &mut subject.history,
            HeartbeatArrival { sent, arrived: now, counts_from, exchange_started },
        );
        self.react_to_heartbeat(pair, slot, sent, now)
    }

    /// A heartbeat has arrived on one of several channels.
    #[cold]
    fn heartbeat_received_on_channel(
        &mut self,
        pair: IndexPair,
        slot: usize,
        channel: u8,
        exchange_started: Time,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        let counts_from = self.observers.counts_from(pair.observer, sent, now);
        let arrival = HeartbeatArrival { sent, arrived: now, counts_from, exchange_started };
        let policy = &self.observers.policy;
        let last_started =
            self.observers.scorer.last_started(self.node_order.node_at(pair.subject));
        let channels = self.channels.as_mut()?;
        if !channels.heartbeat_received(&policy.detector, slot, channel, last_started, arrival) {
            return None;
        }

        // Another channel may have delivered a newer heartbeat already.
        let subject = &mut self.subjects[slot];
        subject.newest_sent =
            if subject.has_heartbeat { subject.newest_sent.max(sent) } else { sent };
        subject.has_heartbeat = true;
        self.react_to_heartbeat(pair, slot, sent, now)
    }

    /// The detector has recorded a heartbeat, which may have moved the deadline or may restore
    /// trust. Returns the time of the next check if it is earlier than the pending one.
    #[inline(always)]
    fn react_to_heartbeat(
        &mut self,
        pair: IndexPair,
        slot: usize,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        self.log_deadline(pair, slot, now);
        match self.subjects[slot].opinion {
            Opinion::Trusted => self.schedule_check(pair, slot, now),
            Opinion::Suspected | Opinion::Dead => {
                self.heartbeat_from_untrusted(pair, slot, sent, now)
            }
        }
    }

    /// A heartbeat from a suspected or dead subject has arrived. Returns the time of the next
    /// check.
    fn heartbeat_from_untrusted(
        &mut self,
        pair: IndexPair,
        slot: usize,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        let opinion = self.subjects[slot].opinion;
        let ids = pair.ids(&self.node_order);
        if opinion == Opinion::Dead {
            self.observers.scorer.heartbeat_from_dead(ids, sent, now);
            if self.observers.rejoins.is_awaited(pair.subject, sent) {
                return None; // The subject is away as planned, or within its initial delay.
            }
        }
        if now > self.deadline(pair, slot, &self.subjects[slot].history) {
            return None; // The heartbeat is so old that its deadline has passed.
        }

        self.observers.facts.log(now, Event::HeartbeatReceived { pair: ids, sent });
        if opinion == Opinion::Dead
            && let Some(recovery) = self.recovery_progress.get_mut(slot)
        {
            recovery.count_heartbeat(now);
            if !recovery.is_complete(&self.observers.policy.verdict, now) {
                return self.schedule_check(pair, slot, now);
            }
        }

        let subject = &mut self.subjects[slot];
        subject.opinion = Opinion::Trusted;
        self.observers.policy.detector.trusted_again(&mut subject.history);
        // Cancels the check that would have confirmed the suspicion. `schedule_check` plans a
        // normal one.
        subject.next_check = Time::NEVER;
        self.reset_recovery(slot);
        self.observers.report_trust(pair, ids, opinion, now);
        self.schedule_check(pair, slot, now)
    }

    fn is_recovering(&self, slot: usize) -> bool {
        self.recovery_progress.get(slot).is_some_and(|recovery| recovery.successes > 0)
    }

    fn reset_recovery(&mut self, slot: usize) {
        if let Some(recovery) = self.recovery_progress.get_mut(slot) {
            *recovery = NOT_RECOVERING;
        }
    }

    /// Whether a reply counts even after it was reported as missed.
    pub(crate) fn counts_late_replies(&self) -> bool {
        self.observers.policy.detector.counts_late_replies()
    }

    /// A subject has not answered a request in time. Returns the time of the next check if it is
    /// earlier than the pending one.
    pub(crate) fn reply_missed(
        &mut self,
        pair: IndexPair,
        missed: MissedReply,
        now: Time,
    ) -> Option<Time> {
        let slot = self.slot(pair)?;
        if !self.subjects[slot].is_watched {
            return None;
        }

        self.observers.policy.detector.reply_missed(&mut self.subjects[slot].history, missed);
        match self.subjects[slot].opinion {
            Opinion::Trusted => self.schedule_check(pair, slot, now),
            // The check that confirms the suspicion is pending already.
            Opinion::Suspected => None,
            // The reply may still come, so only the deadline can end a recovery.
            Opinion::Dead if self.counts_late_replies() && self.is_recovering(slot) => {
                self.schedule_check(pair, slot, now)
            }
            Opinion::Dead => {
                // A recovery needs replies without a gap.
                self.reset_recovery(slot);
                // A dead subject only needs a check while the observer waits for its start.
                if self.observers.rejoins.has_startup_timeout(pair) {
                    self.schedule_check(pair, slot, now)
                } else {
                    None
                }
            }
        }
    }

    /// The heartbeat sent at `sent` has announced when the next one will follow. Returns the time
    /// of the next check if it is earlier than the pending one. Does nothing if that heartbeat was
    /// ignored.
    pub(crate) fn next_heartbeat_announced(
        &mut self,
        pair: IndexPair,
        sent: Time,
        period: Span,
        now: Time,
    ) -> Option<Time> {
        let slot = self.slot(pair)?;
        let counts_from = self.observers.counts_from(pair.observer, sent, now);
        let WatchedSubject { history, newest_sent, opinion, is_watched, .. } =
            &mut self.subjects[slot];
        let detector = &self.observers.policy.detector;
        let was_counted =
            *is_watched && *newest_sent == sent && detector.silent_since(history) == counts_from;
        if !was_counted {
            return None;
        }

        detector.next_heartbeat_announced(history, period);
        match opinion {
            // The check that confirms the suspicion is pending already.
            Opinion::Suspected => None,
            Opinion::Trusted | Opinion::Dead => self.schedule_check(pair, slot, now),
        }
    }

    /// The last moment at which the subject is still trusted if no further heartbeat arrives.
    #[inline(always)]
    fn deadline(&self, pair: IndexPair, slot: usize, history: &D::History) -> Time {
        if self.observers.clocks.are_plain() && self.channels.is_none() {
            return self.observers.policy.detector.deadline(history);
        }
        self.adjusted_deadline(pair.observer, slot, history)
    }

    /// The deadline by the clock of the observer. With several channels, their histories replace
    /// `history`.
    #[cold]
    fn adjusted_deadline(&self, observer: NodeIndex, slot: usize, history: &D::History) -> Time {
        let detector = self.observers.clocks.adjusted(&self.observers.policy.detector, observer);
        match &self.channels {
            Some(channels) => channels.deadline(&detector, slot),
            None => detector.deadline(history),
        }
    }

    /// Messages sent from this time on could have ended the silence of a subject.
    #[inline]
    fn silent_from(&self, slot: usize) -> Time {
        if let Some(channels) = &self.channels {
            return channels.silent_from(slot);
        }
        let subject = &self.subjects[slot];
        if subject.has_heartbeat { subject.newest_sent.just_after() } else { subject.newest_sent }
    }
}

/// Checks: a subject whose deadline has passed is suspected, and then declared dead.
impl<D: Detector> FailureDetector<D> {
    /// Runs a check that was scheduled for now. Returns the time of the next one.
    pub(crate) fn check_deadline(&mut self, pair: IndexPair, now: Time) -> Option<Time> {
        let slot = self.slot(pair)?;
        let subject = &mut self.subjects[slot];
        if subject.next_check > now {
            // Checks are never removed from the queue. This one is outdated.
            return None;
        }
        subject.next_check = Time::NEVER;

        let subject = &self.subjects[slot];
        let opinion = subject.opinion;
        let deadline = self.deadline(pair, slot, &subject.history);
        let has_lost_connection = opinion == Opinion::Trusted
            && self.closed_connections.is_closed(pair, subject.newest_sent);
        let is_overdue = match self.observers.policy.check {
            // On a grid, a deadline only counts as passed from the next grid point on.
            CheckSchedule::Grid(_) => {
                now >= self.observers.check_times.first_check_after(pair.observer, deadline)
            }
            CheckSchedule::Timer | CheckSchedule::Scan { .. } => now > deadline,
        };
        // The only check of a suspected subject is the one that confirms the suspicion.
        let is_due = opinion == Opinion::Suspected || is_overdue || has_lost_connection;

        // After its own pause, an observer cannot tell who was silent. So the guard makes it wait.
        if is_due
            && opinion != Opinion::Dead
            && let Some(until) = self.observers.pause_guards.active_until(pair.observer, now)
        {
            self.subjects[slot].next_check = until;
            return Some(until);
        }

        match opinion {
            Opinion::Suspected => {
                self.declare_or_enqueue(pair, slot, now);
                None
            }
            // A heartbeat has moved the deadline since this check was scheduled.
            Opinion::Trusted | Opinion::Dead if !is_due => self.schedule_check(pair, slot, now),
            Opinion::Trusted => self.suspect(pair, slot, now),
            Opinion::Dead => {
                // It has fallen silent during its recovery, or has not started in time.
                self.reset_recovery(slot);
                self.observers.dead_subject_expired(pair, pair.ids(&self.node_order));
                None
            }
        }
    }

    /// The subjects that an observer must check after a pause, in the order of their ids. If it has
    /// missed a scan, that scan runs now and finds all deadlines that have passed, also in its
    /// table.
    pub(crate) fn missed_checks(
        &mut self,
        observer: NodeIndex,
        paused_since: Time,
        now: Time,
    ) -> Vec<NodeIndex> {
        let missed_scan = matches!(self.observers.policy.check, CheckSchedule::Scan { .. })
            && self.observers.check_times.scan_at_or_after(observer, paused_since) <= now;
        if missed_scan {
            self.tables.make_check_due(observer, now);
        }

        let mut due = Vec::new();
        for (slot, subject) in self.watched_pairs.slots_of(&self.node_order, observer) {
            let pair = IndexPair { observer, subject };
            let watched = &self.subjects[slot];
            // A suspicion is confirmed by a timer, not by a scan.
            let is_scanned =
                missed_scan && watched.is_watched && watched.opinion != Opinion::Suspected;
            let is_overdue = is_scanned && now > self.deadline(pair, slot, &watched.history);
            let watched = &mut self.subjects[slot];
            if is_overdue {
                watched.next_check = now;
            }
            if watched.next_check <= now {
                due.push(subject);
            }
        }

        due.sort_by_key(|subject| self.node_order.node_at(*subject));
        due
    }

    /// An observer suspects a subject. Returns when to confirm that, unless it does so at once.
    fn suspect(&mut self, pair: IndexPair, slot: usize, now: Time) -> Option<Time> {
        let evidence = self.evidence_of_silence(pair, slot);
        let ids = pair.ids(&self.node_order);
        self.observers.report_suspicion(pair.observer, ids, &evidence, now);
        self.log_reason_for_suspicion(pair, slot, now);
        self.subjects[slot].opinion = Opinion::Suspected;

        let Some(check) = self.observers.confirmed_at(ids, now) else {
            self.declare_or_enqueue(pair, slot, now);
            return None;
        };
        self.subjects[slot].next_check = check;
        Some(check)
    }

    /// Records a suspicion and its reason, if this run records events: a long silence or a closed
    /// connection.
    #[inline]
    fn log_reason_for_suspicion(&mut self, pair: IndexPair, slot: usize, now: Time) {
        if !self.observers.facts.records_events() {
            return;
        }

        let ids = pair.ids(&self.node_order);
        let newest_sent = self.subjects[slot].newest_sent;
        let silence = if self.closed_connections.is_closed(pair, newest_sent) {
            self.observers.facts.log(now, Event::ConnectionClosed(ids));
            None
        } else {
            Some(self.silence(pair, slot))
        };
        self.observers.log_suspicion(ids, silence, now);
    }

    /// Records the deadline after a heartbeat, if this run records events.
    #[inline(always)]
    fn log_deadline(&mut self, pair: IndexPair, slot: usize, now: Time) {
        if self.observers.facts.records_events() {
            let silence = self.silence(pair, slot);
            self.observers
                .facts
                .log(now, Event::DeadlineSet { pair: pair.ids(&self.node_order), silence });
        }
    }

    /// The present silence of a subject.
    #[cold]
    fn silence(&self, pair: IndexPair, slot: usize) -> Silence {
        let WatchedSubject { history, .. } = &self.subjects[slot];
        let since = match &self.channels {
            Some(channels) => channels.silent_from(slot),
            None => self.observers.policy.detector.silent_since(history),
        };
        Silence { since, deadline: self.deadline(pair, slot, history) }
    }

    /// The connection to a subject that crashed at `crashed` was closed: the subject is suspected
    /// before its deadline. Returns when to check it again.
    pub(crate) fn connection_closed(
        &mut self,
        pair: IndexPair,
        crashed: Time,
        now: Time,
    ) -> Option<Time> {
        let slot = self.slot(pair)?;
        // After a restart, the closed connection belongs to an earlier process of the observer.
        let observer_restarted =
            self.observers.scorer.last_started(self.node_order.node_at(pair.observer)) > crashed;
        let subject = &mut self.subjects[slot];
        // Also true if watching began after the crash.
        let subject_restarted = subject.newest_sent >= crashed;
        let is_trusted = subject.is_watched && subject.opinion == Opinion::Trusted;
        if observer_restarted || subject_restarted || !is_trusted {
            return None;
        }

        let guarded_until = self.observers.pause_guards.active_until(pair.observer, now);
        // Heartbeats from before the crash may still arrive. The crash takes the place of the
        // newest heartbeat, so that `record_heartbeat` ignores them as overtaken.
        subject.newest_sent = crashed;
        subject.has_heartbeat = true;
        subject.next_check = guarded_until.unwrap_or(Time::NEVER);
        self.closed_connections.insert(pair, crashed);

        if guarded_until.is_some() {
            // The check at the end of the guard will find the closed connection.
            return guarded_until;
        }
        self.suspect(pair, slot, now)
    }

    /// A suspicion is confirmed: declares the subject dead, or queues it if there is a limit.
    fn declare_or_enqueue(&mut self, pair: IndexPair, slot: usize, now: Time) {
        if self.observers.verdict_queues.is_some() {
            self.observers.enqueue_death(pair.observer, pair.ids(&self.node_order), now);
        } else {
            self.declare_in_slot(pair, slot, now);
        }
    }

    /// Declares as many queued deaths as the rate limit permits now. The call was requested by a
    /// [`Notification`].
    pub(crate) fn declare_deaths(&mut self, observer: NodeIndex, now: Time) {
        let Some(queues) = &self.observers.verdict_queues else { return };
        if queues.next_verdict(observer) > now {
            return; // Replaced by another call.
        }

        let is_guarded = self.observers.pause_guards.active_until(observer, now).is_some();
        while let Some(queues) = &mut self.observers.verdict_queues
            && let Some(subject) = queues.take_next(observer, is_guarded, now)
        {
            self.declare(IndexPair { observer, subject: self.node_order.index_of(subject) }, now);
        }

        // Deaths that were queued just now and still wait have been delayed by the limit.
        if let Some(queues) = &self.observers.verdict_queues
            && self.observers.facts.records_events()
        {
            for subject in queues.queued_since(observer, now) {
                let pair = Pair { observer: self.node_order.node_at(observer), subject };
                self.observers.facts.log(now, Event::VerdictDelayed(pair));
            }
        }
        self.observers.schedule_verdicts(observer, now);
    }

    /// An observer declares a subject dead, whether that has a slot or is in a table.
    fn declare(&mut self, pair: IndexPair, now: Time) {
        if let Some(slot) = self.slot(pair) {
            self.declare_in_slot(pair, slot, now);
        } else if let Some(entry) = self.tables.entry_of(&self.observers, pair) {
            self.tables.declare(&mut self.observers, entry, now);
        }
    }

    fn declare_in_slot(&mut self, pair: IndexPair, slot: usize, now: Time) {
        self.subjects[slot].opinion = Opinion::Dead;
        self.reset_recovery(slot);
        let evidence = self.evidence_of_silence(pair, slot);
        self.observers.report_death(pair.ids(&self.node_order), &evidence, now);
    }

    /// Schedules a check for when the deadline has passed. Returns its time if it is earlier than
    /// the pending one.
    #[inline(always)]
    fn schedule_check(&mut self, pair: IndexPair, slot: usize, now: Time) -> Option<Time> {
        let subject = &self.subjects[slot];
        let deadline = self.deadline(pair, slot, &subject.history);
        if deadline.just_after() >= subject.next_check {
            return None; // The usual case after a heartbeat.
        }
        self.schedule_check_after(deadline, pair, slot, now)
    }

    /// Schedules a check for when `deadline` has passed, which is before the pending check.
    fn schedule_check_after(
        &mut self,
        deadline: Time,
        pair: IndexPair,
        slot: usize,
        now: Time,
    ) -> Option<Time> {
        let check = self.observers.check_times.first_check_after(pair.observer, deadline).max(now);
        let subject = &mut self.subjects[slot];
        if check >= subject.next_check {
            // With scans, an earlier deadline can still fall on the pending check.
            return None;
        }
        subject.next_check = check;
        Some(check)
    }

    /// Changes the speed of an observer's clock. Returns new check times for its subjects.
    pub(crate) fn set_clock_rate(
        &mut self,
        observer: NodeIndex,
        rate: f64,
        now: Time,
    ) -> Vec<(IndexPair, Time)> {
        self.observers.clocks.set_rate(observer, rate, self.observers.cluster.nodes());

        let slots: Vec<(usize, NodeIndex)> =
            self.watched_pairs.slots_of(&self.node_order, observer).collect();
        let mut checks = Vec::new();
        for (slot, subject) in slots {
            let pair = IndexPair { observer, subject };
            // The confirmation time of a suspicion does not depend on the clock.
            if !self.subjects[slot].is_watched || self.subjects[slot].opinion == Opinion::Suspected
            {
                continue;
            }
            if let Some(check) = self.schedule_check(pair, slot, now) {
                checks.push((pair, check));
            }
        }
        checks
    }
}

/// Subjects that leave as planned, or start again.
impl<D: Detector> FailureDetector<D> {
    /// An observer learns of a planned leave. It needs no confirmation, and no limit delays it.
    pub(crate) fn subject_left(&mut self, pair: IndexPair, now: Time) {
        let Some(opinion) = self.opinion(pair) else { return };
        if opinion == Opinion::Dead {
            return;
        }

        if let Some(slot) = self.slot(pair) {
            self.subjects[slot].next_check = Time::NEVER;
        }

        // For the rate limit, the subject must count as untrusted exactly once, and must not wait
        // in the queue. So an earlier suspicion is withdrawn first.
        if let Some(queues) = &mut self.observers.verdict_queues {
            if opinion == Opinion::Suspected {
                queues.trusted(pair.observer, self.node_order.node_at(pair.subject));
            }
            queues.suspected(pair.observer);
        }

        self.declare(pair, now);
    }

    /// What an observer thinks of a subject, if it watches it.
    fn opinion(&self, pair: IndexPair) -> Option<Opinion> {
        if let Some(slot) = self.slot(pair) {
            let subject = &self.subjects[slot];
            return subject.is_watched.then_some(subject.opinion);
        }
        let entry = self.tables.entry_of(&self.observers, pair)?;
        Some(self.tables.opinion(entry))
    }

    /// The `initial_delay` after the start of a subject is over. Observers that consider it dead
    /// give it one timeout to answer. Returns their checks.
    pub(crate) fn restart_timeouts(&mut self, subject: NodeIndex, now: Time) -> Vec<(Check, Time)> {
        if self.observers.rejoins.is_awaited(subject, now) {
            return Vec::new(); // It has left or started again in the meantime.
        }

        let mut waiting_observers = BTreeSet::new();
        let mut checks = Vec::new();
        for observer in (0..self.observers.cluster.nodes()).map(NodeIndex) {
            let pair = IndexPair { observer, subject };
            if self.opinion(pair) != Some(Opinion::Dead)
                || self.observers.scorer.uptime.is_down(self.node_order.node_at(observer))
            {
                continue;
            }
            waiting_observers.insert(observer);

            if let Some(slot) = self.slot(pair) {
                // With an empty history, the deadline is one timeout from now.
                let detector = &self.observers.policy.detector;
                self.subjects[slot].history = detector.start(now);
                if let Some(channels) = &mut self.channels {
                    channels.start(detector, slot, now);
                }
                if let Some(time) = self.schedule_check(pair, slot, now) {
                    checks.push((Check::Pair(pair), time));
                }
            } else if let Some(entry) = self.tables.entry_of(&self.observers, pair)
                && let Some(time) = self.tables.restart_timeout(&self.observers, entry, now)
            {
                checks.push((Check::Table(observer), time));
            }
        }

        self.observers.rejoins.begin_startup_timeouts(subject, waiting_observers);
        checks
    }
}

/// Evidence: the last heartbeat, and the messages that have gone missing since. The scorer derives
/// the cause of a wrong opinion from it.
impl<D: Detector> FailureDetector<D> {
    /// The topology's protocol suspects a subject or considers it dead, instead of the detector.
    pub(crate) fn opinion_of_protocol(
        &mut self,
        pair: IndexPair,
        opinion: Opinion,
        reason: SuspicionReason,
        now: Time,
    ) {
        let evidence = match reason {
            // Includes the request sent at `since`, which may be the message that went missing.
            SuspicionReason::Silence(since) => {
                self.observers.evidence_from(pair, self.slot(pair), Some(since), since)
            }
            SuspicionReason::ReportedByOther => SilenceEvidence::REPORTED_BY_OTHER,
        };
        let scorer = &mut self.observers.scorer;
        let pair = pair.ids(&self.node_order);
        if opinion == Opinion::Dead {
            scorer.declare(pair, now, &evidence);
        } else {
            scorer.suspect(pair, now, &evidence);
        }
    }

    /// A message was lost, blocked, dropped or delayed. It may explain why an observer suspects a
    /// subject.
    pub(crate) fn message_missing(
        &mut self,
        from: NodeIndex,
        to: NodeIndex,
        reason: DropReason,
        sent: Time,
    ) {
        if let Some(recent_faults) = &mut self.observers.scorer.recent_faults {
            let [from, to] = [from, to].map(|node| self.node_order.node_at(node));
            match reason {
                DropReason::Lost => recent_faults.message_lost([from, to], sent),
                DropReason::Queued => recent_faults.message_queued(to, sent),
                // Pauses and partitions are known as such.
                DropReason::ReceiverPaused | DropReason::Blocked => (),
            }
        }
        if !self.observers.scorer.wants_evidence() {
            return;
        }

        let log_of = |observer, subject| {
            let slot = self.slot(IndexPair { observer, subject })?;
            Some(AffectedLog { index: slot, relevant_from: self.silent_from(slot) })
        };
        // The receiver may have waited for the message as a heartbeat. The sender only misses it
        // if it was a request, whose reply would have been the heartbeat.
        let of_sender =
            if self.observers.missing_messages.polls_subjects() { log_of(from, to) } else { None };
        let of_receiver = log_of(to, from);

        let message = MissingMessage { sent, from, to };
        self.observers.missing_messages.record(message, reason, [of_receiver, of_sender]);
    }

    /// A node is paused and could not act at `due`.
    pub(crate) fn action_delayed(&mut self, node: NodeIndex, due: Time) {
        if self.observers.scorer.wants_evidence() {
            self.observers.missing_messages.action_delayed(node, due);
        }
    }

    /// A node is busy with requests, and could not send at `due`.
    pub(crate) fn action_queued(&mut self, node: NodeIndex, due: Time) {
        if let Some(recent_faults) = &mut self.observers.scorer.recent_faults {
            recent_faults.message_queued(self.node_order.node_at(node), due);
        }
        self.observers.missing_messages.action_queued(node, due);
    }

    /// The evidence for a decision of the detector.
    fn evidence_of_silence(&self, pair: IndexPair, slot: usize) -> SilenceEvidence {
        let subject = &self.subjects[slot];
        let last_heartbeat = subject.has_heartbeat.then_some(subject.newest_sent);
        self.observers.evidence_from(pair, Some(slot), last_heartbeat, self.silent_from(slot))
    }
}

/// A pair whose opinion is settled, so that the fast path may count its heartbeats in advance. The
/// slot is the same for all detectors.
#[derive(Clone, Copy)]
pub(crate) struct QuietPair {
    /// The observer and the subject.
    pub pair: IndexPair,
    slot: usize,
}

/// The fast path reports heartbeats before they are due, as long as they cannot change an opinion.
impl<D: Detector> FailureDetector<D> {
    /// The pair, if the opinion of the observer is settled. Either the subject is up and trusted,
    /// and a heartbeat only moves its deadline. Or it is down, and the observer no longer waits for
    /// it.
    pub(crate) fn quiet_pair(&self, pair: IndexPair, is_up: bool, now: Time) -> Option<QuietPair> {
        let slot = self.slot(pair)?;
        let subject = &self.subjects[slot];
        let last_started =
            self.observers.scorer.last_started(self.node_order.node_at(pair.subject));

        let is_settled = match subject.opinion {
            _ if !subject.is_watched => !is_up,
            Opinion::Dead => !is_up,
            Opinion::Suspected => false,
            Opinion::Trusted => {
                let was_heard_since_start =
                    subject.has_heartbeat && (last_started..now).contains(&subject.newest_sent);
                is_up
                    && was_heard_since_start
                    && !self.closed_connections.is_closed(pair, subject.newest_sent)
                    && self.observers.pause_guards.active_until(pair.observer, now).is_none()
            }
        };
        is_settled.then_some(QuietPair { pair, slot })
    }

    /// The silence that is tolerated after every heartbeat, if earlier heartbeats do not matter.
    pub(crate) fn fixed_timeout(&self) -> Option<Span> {
        let MonitoringPolicy { detector, at_deadline, .. } = &self.observers.policy;
        if !detector.has_fixed_timeout() {
            return None;
        }
        let deadline = at_deadline.deadline(detector.deadline(&detector.start(Time::ZERO)));
        Some(deadline.since_start().min(Span::LONGEST))
    }

    /// Heartbeats that travel longer than this are ignored.
    pub(crate) fn max_latency(&self) -> Span {
        self.observers.policy.max_latency
    }

    /// The last moment at which the next heartbeat is in time.
    #[inline]
    pub(crate) fn deadline_of(&self, QuietPair { slot, .. }: QuietPair) -> Time {
        let policy = &self.observers.policy;
        policy.at_deadline.deadline(policy.detector.deadline(&self.subjects[slot].history))
    }

    /// A heartbeat will arrive in time. It may announce when the next one follows.
    #[inline]
    pub(crate) fn heartbeat_counted(
        &mut self,
        QuietPair { pair, slot }: QuietPair,
        arrival: HeartbeatArrival,
        announced: Option<Span>,
    ) {
        let counts_from = self.observers.counts_from(pair.observer, arrival.sent, arrival.arrived);
        let detector = &self.observers.policy.detector;
        let subject = &mut self.subjects[slot];
        subject.newest_sent = arrival.sent;
        detector
            .heartbeat_received(&mut subject.history, HeartbeatArrival { counts_from, ..arrival });
        if let Some(period) = announced
            && detector.silent_since(&subject.history) == counts_from
        {
            detector.next_heartbeat_announced(&mut subject.history, period);
        }
    }

    /// A dead subject will not reply to these probes.
    pub(crate) fn misses_counted(
        &mut self,
        QuietPair { slot, .. }: QuietPair,
        probes: impl Iterator<Item = MissedReply>,
    ) {
        let history = &mut self.subjects[slot].history;
        for missed in probes {
            self.observers.policy.detector.reply_missed(history, missed);
        }
        self.reset_recovery(slot);
    }

    /// The fast path has counted heartbeats, of which the last arrives at `arrived`. All are in
    /// time, so a check until then is cancelled. Returns the time of a new check, if one is needed.
    pub(crate) fn check_after_counting(
        &mut self,
        QuietPair { pair, slot }: QuietPair,
        arrived: Time,
    ) -> Option<Time> {
        if self.subjects[slot].next_check <= arrived {
            self.subjects[slot].next_check = Time::NEVER;
        }
        self.schedule_check(pair, slot, arrived)
    }
}

#[cfg(test)]
mod tests;
