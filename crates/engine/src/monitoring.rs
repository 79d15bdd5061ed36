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
//! A *pair* is an observer and a *subject*, the node that it watches. The pair's *slot* is its
//! index in the vectors of this module. Every opinion goes on to `consequences`, where it can
//! lead to a verdict, and is compared with the truth.
//!
//! # How an opinion changes
//!
//! | opinion     | a heartbeat arrives       | the check is due                     |
//! |-------------|---------------------------|--------------------------------------|
//! | `Trusted`   | the deadline moves        | `Suspected`                          |
//! | `Suspected` | `Trusted`                 | the suspicion is confirmed: `Dead`   |
//! | `Dead`      | `Trusted`, or it recovers | a recovery or a new start has failed |
//!
//! A suspicion that needs no confirmation leads to `Dead` at once. Options can change these steps.
//! There can be millions of pairs, so each option keeps its own state, in its own module:
//!
//! - `pause_guard`: just after its own pause, an observer puts off suspicions and confirmations.
//! - `rate_limit`: a confirmed subject stays `Suspected` until `declare_deaths` permits its death.
//! - `recovery`: a dead subject needs several heartbeats in a row to be trusted again.
//! - `closed_connections`: a subject is suspected before its deadline if its connection closes.
//! - `leaves` and `rejoins`: a subject that leaves is `Dead` until its next process has started.

mod channels;
mod check_times;
mod closed_connections;
pub(crate) mod evidence;
pub(crate) mod leaves;
mod missing_messages;
mod observers;
mod pause_guard;
mod policy;
mod quiet_pair;
mod rate_limit;
mod recovery;
mod rejoins;
mod tables;
mod verdict_policy;
mod watched_pairs;
mod watched_subject;

use hbsim_base::units::{Span, Time};

use super::event_log::{Event, Silence};
use super::node_order::{IndexPair, NodeIndex, NodeOrder};
use super::outcome::{ScoreOptions, SilenceEvidence};
use super::protocol::prefetch::prefetch;
use super::protocol::{
    Detector, HeartbeatArrival, MissedReply, NodeId, Opinion, ProcessPart, Properties,
    RandomStreams, SuspicionReason,
};
use super::run_facts::RunFacts;
use super::truth::{Change, Condition};
use channels::Channels;
use closed_connections::ClosedConnections;
pub(crate) use observers::Notification;
use observers::Observers;
pub(crate) use policy::grid_at_or_after;
pub use policy::{AtDeadline, CheckSchedule, HeartbeatTimestamp, MonitoringPolicy};
pub(crate) use quiet_pair::QuietPair;
pub use rate_limit::{BYTES_PER_QUEUED_VERDICT, BYTES_PER_VERDICT_QUEUE};
use recovery::{NOT_RECOVERING, Recovery};
pub(crate) use tables::Tables;
pub use verdict_policy::{PauseGuard, VerdictPolicy};
use watched_pairs::WatchedPairs;
use watched_subject::WatchedSubject;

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
        score_options: ScoreOptions,
    ) -> FailureDetector<D> {
        let cluster = facts.node_order.cluster();
        let watched_pairs = WatchedPairs::new(facts.node_order.clone(), &properties.watches);
        let pair_count = watched_pairs.pair_count;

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
                score_options,
            ),
            recovery_progress: vec![NOT_RECOVERING; recovery_count],
            channels: Channels::new(&policy.detector, channel_count, required_channels, pair_count),
            closed_connections: ClosedConnections::default(),
            expiry_is_final: properties.heartbeats.expiry_is_final,
        }
    }

    /// Where the state of a pair is stored.
    #[inline(always)]
    fn slot(&self, pair: IndexPair) -> Option<usize> {
        self.watched_pairs.slot(pair)
    }

    /// An observer starts to watch a subject and trusts it at first. Returns when to check the
    /// deadline.
    pub(crate) fn watch(&mut self, pair: IndexPair, now: Time) -> Option<Time> {
        let slot =
            self.watched_pairs.slot_or_insert(pair, |slot| self.subjects[slot].is_watched)?;
        let ids = pair.ids(&self.node_order);
        self.observers.facts.log(now, Event::WatchingStarted(ids));

        let before = self.subjects[slot].opinion_if_watched();
        self.observers.update_rate_limit(ids, before, Some(Opinion::Trusted));
        self.observers.schedule_verdicts(pair.observer, now);
        let new_history = || self.observers.new_history(pair.observer, now);
        self.subjects[slot] = WatchedSubject::new(new_history(), now);
        if let Some(channels) = &mut self.channels {
            channels.start(new_history, slot, now);
        }

        self.observers.consequences.watching_changed(ids, before.is_some(), true, now);
        self.reset_recovery(slot);
        self.schedule_check(pair, slot, now)
    }

    /// An observer stops watching a subject and forgets its opinion.
    pub(crate) fn unwatch(&mut self, pair: IndexPair, now: Time) {
        let Some(slot) = self.slot(pair) else {
            return;
        };
        let ids = pair.ids(&self.node_order);
        self.observers.facts.log(now, Event::WatchingEnded(ids));

        let before = self.subjects[slot].opinion_if_watched();
        self.observers.update_rate_limit(ids, before, None);
        self.observers.schedule_verdicts(pair.observer, now);
        self.observers.consequences.watching_changed(ids, before.is_some(), false, now);
        self.subjects[slot] = WatchedSubject::unwatched(&self.observers.policy.detector);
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

        let counts_from = self.observers.counts_from(pair.observer, sent, now);
        let arrival = HeartbeatArrival { sent, arrived: now, counts_from, exchange_started };
        let pace_setter = if self.observers.send_probes { pair.observer } else { pair.subject };
        let arrival = self.observers.local_arrival(pair.observer, pace_setter, arrival);
        if !self.record_heartbeat(pair, slot, channel, sent, arrival) {
            return None;
        }

        if self.observers.facts.records_events() {
            let silence = self.silence(pair, slot);
            let pair = pair.ids(&self.node_order);
            self.observers.facts.log(now, Event::DeadlineSet { pair, silence });
        }

        // The heartbeat may have moved the deadline, or may restore trust.
        match self.subjects[slot].opinion {
            Opinion::Trusted => self.schedule_check(pair, slot, now),
            Opinion::Suspected | Opinion::Dead => {
                self.heartbeat_from_untrusted(pair, slot, sent, now)
            }
        }
    }

    /// Whether the deadline of a subject has passed, but it was not declared dead yet. An observer
    /// that distrusts itself holds back its verdicts to wait for heartbeats, so it refuses none.
    #[cold]
    fn awaits_verdict(&self, pair: IndexPair, slot: usize, now: Time) -> bool {
        self.subjects[slot].opinion != Opinion::Dead
            && now > self.deadline(pair, slot)
            && !self.observers.distrusts_itself(pair.observer, now)
    }

    /// Passes a heartbeat to the detector. Returns false instead if a newer heartbeat, or the close
    /// of the connection, has overtaken it. `sent` is the true time, and `arrival` has local times.
    #[inline(always)]
    fn record_heartbeat(
        &mut self,
        pair: IndexPair,
        slot: usize,
        channel: u8,
        sent: Time,
        arrival: HeartbeatArrival,
    ) -> bool {
        let detector = &self.observers.policy.detector;
        // The lookup takes time, so it is only made for detectors that need it. For the others,
        // `Time::ZERO` says that the subject has never restarted.
        let last_started = if detector.resets_after_restart() {
            self.observers.facts.truth().last_started(self.node_order.node_at(pair.subject))
        } else {
            Time::ZERO
        };

        let subject = &mut self.subjects[slot];
        if let Some(channels) = &mut self.channels {
            if subject.is_overtaken(sent)
                && self.closed_connections.is_closed(pair, subject.newest_sent)
            {
                return false;
            }
            // A newer heartbeat only makes this one useless if it came on the same channel.
            let counts =
                channels.heartbeat_received(detector, slot, channel, last_started, sent, arrival);
            if counts && !subject.is_overtaken(sent) {
                subject.hear(sent);
            }
            return counts;
        }

        if subject.is_overtaken(sent) {
            return false;
        }
        if subject.newest_sent < last_started && sent >= last_started {
            // The first heartbeat after a restart. The downtime must not count as an interval.
            subject.history = detector.start(arrival.counts_from);
        }

        subject.hear(sent);
        detector.heartbeat_received(&mut subject.history, arrival);
        true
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
        if !self.observers.accept_heartbeat(ids, opinion, sent, self.deadline(pair, slot), now) {
            return None;
        }

        // A dead subject may need several heartbeats, or a time of probation.
        if opinion == Opinion::Dead
            && let Some(recovery) = self.recovery_progress.get_mut(slot)
        {
            if self.channels.as_mut().is_none_or(|channels| channels.note_success(slot, sent)) {
                recovery.count_heartbeat(now);
            }
            if !recovery.is_complete(&self.observers.policy.verdict, now) {
                return self.schedule_check(pair, slot, now);
            }
        }

        let subject = &mut self.subjects[slot];
        subject.opinion = Opinion::Trusted;
        self.observers.policy.detector.trusted_again(&mut subject.history);
        // Cancels the check that would have confirmed the suspicion. `schedule_check` plans a
        // normal one.
        subject.cancel_check();
        self.reset_recovery(slot);
        self.observers.report_trust(ids, opinion, now);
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

    /// The last moment at which the subject is still trusted if no further heartbeat arrives.
    #[inline(always)]
    fn deadline(&self, pair: IndexPair, slot: usize) -> Time {
        if self.observers.has_plain_deadlines && self.channels.is_none() {
            return self.observers.policy.detector.deadline(&self.subjects[slot].history);
        }
        self.deadline_with_clock_and_channels(pair.observer, slot)
    }

    /// The deadline by the clock of the observer. With several channels, their histories replace
    /// the history of the subject.
    #[cold]
    fn deadline_with_clock_and_channels(&self, observer: NodeIndex, slot: usize) -> Time {
        match &self.channels {
            Some(channels) => {
                channels.deadline(slot, |history| self.observers.deadline(observer, history))
            }
            None => self.observers.deadline(observer, &self.subjects[slot].history),
        }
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
        subject.cancel_check();

        let opinion = subject.opinion;
        let is_due = match opinion {
            Opinion::Trusted => {
                self.is_overdue(pair, slot, now) || self.has_closed_connection(pair, slot)
            }
            // The only check of a suspected subject is the one that confirms the suspicion.
            Opinion::Suspected => true,
            Opinion::Dead => self.is_overdue(pair, slot, now),
        };
        if !is_due {
            // A heartbeat has moved the deadline since this check was scheduled.
            return self.schedule_check(pair, slot, now);
        }

        match (opinion, self.observers.pause_guards.active_until(pair.observer, now)) {
            (Opinion::Dead, _) => {
                // It has fallen silent during its recovery, or has not started in time.
                self.reset_recovery(slot);
                self.observers.dead_subject_expired(pair.ids(&self.node_order));
                None
            }
            // After its own pause, an observer cannot tell who was silent. So it waits.
            (_, Some(guard_ends)) => self.subjects[slot].plan_check(guard_ends),
            (Opinion::Trusted, None) => self.suspect(pair, slot, now),
            (Opinion::Suspected, None) => {
                self.declare_or_enqueue(pair, slot, now);
                None
            }
        }
    }

    /// Whether a check that runs now finds the deadline passed.
    #[inline(always)]
    fn is_overdue(&self, pair: IndexPair, slot: usize, now: Time) -> bool {
        let deadline = self.deadline(pair, slot);
        match self.observers.policy.check {
            // A deadline only counts as passed from the end of its bucket on.
            CheckSchedule::Bucket(_) => {
                now >= self.observers.check_times.first_check_after(pair.observer, deadline)
            }
            CheckSchedule::Timer | CheckSchedule::Scan { .. } => now > deadline,
        }
    }

    /// Whether the close of its connection is the last that the observer has heard of a subject.
    #[inline(always)]
    fn has_closed_connection(&self, pair: IndexPair, slot: usize) -> bool {
        self.closed_connections.is_closed(pair, self.subjects[slot].newest_sent)
    }

    /// An observer suspects a subject. Returns when to confirm that, unless it does so at once.
    fn suspect(&mut self, pair: IndexPair, slot: usize, now: Time) -> Option<Time> {
        let ids = pair.ids(&self.node_order);
        let evidence = evidence::of_silence(self, pair, slot, now);

        // The event log shows the reason: a closed connection, or a long silence.
        let mut silence = None;
        if self.observers.facts.records_events() {
            if self.has_closed_connection(pair, slot) {
                self.observers.facts.log(now, Event::ConnectionClosed(ids));
            } else {
                silence = Some(self.silence(pair, slot));
            }
        }
        self.observers.report_suspicion(ids, &evidence, silence, now);
        self.subjects[slot].opinion = Opinion::Suspected;

        let Some(confirmed_at) = self.observers.confirmed_at(ids, now) else {
            self.declare_or_enqueue(pair, slot, now);
            return None;
        };
        self.subjects[slot].plan_check(confirmed_at)
    }

    /// The present silence of a subject.
    #[cold]
    fn silence(&self, pair: IndexPair, slot: usize) -> Silence {
        let since = match &self.channels {
            Some(channels) => channels.silent_from(slot),
            None => self.observers.silent_since(pair.observer, &self.subjects[slot].history),
        };
        Silence { since, deadline: self.deadline(pair, slot) }
    }

    /// A suspicion is confirmed: declares the subject dead, or queues it if there is a limit.
    fn declare_or_enqueue(&mut self, pair: IndexPair, slot: usize, now: Time) {
        if self.observers.has_rate_limit() {
            self.observers.enqueue_death(pair.ids(&self.node_order), now);
        } else {
            self.declare_in_slot(pair, slot, now);
        }
    }

    /// Declares as many queued deaths as the rate limit permits now. The call was requested by a
    /// [`Notification`].
    pub(crate) fn declare_deaths(&mut self, observer: NodeIndex, now: Time) {
        let Some(limit) = self.observers.policy.verdict.limit else { return };
        let queue = &mut self.observers.verdict_queues[observer];
        if queue.must_wait(now) {
            return; // Replaced by another call.
        }
        queue.clear_plan();

        let is_guarded = self.observers.pause_guards.active_until(observer, now).is_some();
        while !is_guarded
            && let Some(subject) = self.observers.verdict_queues[observer].take_next(&limit, now)
        {
            self.declare(IndexPair { observer, subject: self.node_order.index_of(subject) }, now);
        }
        self.observers.postpone_remaining_deaths(observer, now);
    }

    /// An observer declares a subject dead, whether that has a slot or is in a table.
    fn declare(&mut self, pair: IndexPair, now: Time) {
        if let Some(slot) = self.slot(pair) {
            self.declare_in_slot(pair, slot, now);
        } else if let Some(entry) = self.tables.entry_of(&self.observers, pair) {
            self.tables.declare(&mut self.observers, pair.observer, entry, now);
        }
    }

    fn declare_in_slot(&mut self, pair: IndexPair, slot: usize, now: Time) {
        self.subjects[slot].opinion = Opinion::Dead;
        self.reset_recovery(slot);
        let evidence = evidence::of_silence(self, pair, slot, now);
        self.observers.report_death(pair.ids(&self.node_order), &evidence, now);
    }

    /// Schedules a check for when the deadline has passed. Returns its time if it is earlier than
    /// the pending one.
    #[inline(always)]
    fn schedule_check(&mut self, pair: IndexPair, slot: usize, now: Time) -> Option<Time> {
        let pending = self.subjects[slot].next_check;
        let deadline = self.deadline(pair, slot);
        if deadline.just_after() >= pending {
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
        subject.plan_check(check)
    }
}

/// Events that only some protocols and faults cause.
impl<D: Detector> FailureDetector<D> {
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

        let local = |time| self.observers.facts.clocks.local_time(pair.observer, time);
        let missed =
            MissedReply { requested_at: local(missed.requested_at), since: local(missed.since) };
        self.observers.policy.detector.reply_missed(&mut self.subjects[slot].history, missed);
        match self.subjects[slot].opinion {
            Opinion::Trusted => self.schedule_check(pair, slot, now),
            // It waits for its confirmation or for the rate limit, and not for a deadline.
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
        let subject = &mut self.subjects[slot];
        let detector = &self.observers.policy.detector;
        let was_counted = subject.is_watched
            && subject.newest_sent == sent
            && detector.silent_since(&subject.history)
                == self.observers.facts.clocks.local_time(pair.observer, counts_from);
        if !was_counted {
            return None;
        }

        detector.next_heartbeat_announced(&mut subject.history, period);
        match subject.opinion {
            // It waits for its confirmation or for the rate limit, and not for a deadline.
            Opinion::Suspected => None,
            Opinion::Trusted | Opinion::Dead => self.schedule_check(pair, slot, now),
        }
    }

    /// The connection to a subject that crashed at `crashed` was closed: the subject is suspected
    /// before its deadline, or its recovery has failed. Returns when to check it again.
    pub(crate) fn connection_closed(
        &mut self,
        pair: IndexPair,
        crashed: Time,
        now: Time,
    ) -> Option<Time> {
        let slot = self.slot(pair)?;
        // After a restart, the closed connection belongs to an earlier process of the observer.
        let observer_restarted =
            self.observers.facts.truth().last_started(self.node_order.node_at(pair.observer))
                > crashed;
        let subject = &self.subjects[slot];
        // Also true if watching began after the crash. A node that leaves at its stall limit sends
        // nothing more, so a heartbeat of the same instant came first.
        let condition = self.observers.facts.truth().of(self.node_order.node_at(pair.subject));
        let subject_restarted = if condition.halted.contains(ProcessPart::Io) {
            subject.newest_sent > crashed
        } else {
            subject.newest_sent >= crashed
        };
        let is_trusted = subject.opinion_if_watched() == Some(Opinion::Trusted);
        if observer_restarted || subject_restarted || !(is_trusted || self.is_recovering(slot)) {
            return None;
        }

        // A process that still runs has closed the connection because of the silence until now.
        let last_started =
            self.observers.facts.truth().last_started(self.node_order.node_at(pair.subject));
        let has_given_up = condition.is_live() && last_started < crashed;
        let evidence = has_given_up.then(|| evidence::of_silence(self, pair, slot, now));

        // Heartbeats from before the crash may still arrive. From now on, they count as overtaken.
        let subject = &mut self.subjects[slot];
        subject.hear(crashed);
        self.closed_connections.insert(pair, crashed, evidence);
        if !is_trusted {
            self.reset_recovery(slot);
            return None;
        }

        if let Some(guard_ends) = self.observers.pause_guards.active_until(pair.observer, now) {
            // The check at the end of the guard will find the closed connection.
            return subject.plan_check(guard_ends);
        }
        subject.cancel_check();
        self.suspect(pair, slot, now)
    }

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
                self.observers.evidence_from(pair, self.slot(pair), Some(since), since..now)
            }
            SuspicionReason::ReportedByOther => SilenceEvidence::reported_by_other(),
        };
        let consequences = &mut self.observers.consequences;
        let pair = pair.ids(&self.node_order);
        if opinion == Opinion::Dead {
            consequences.consider_dead(pair, &evidence, now);
        } else {
            consequences.scorer.suspected(pair, &evidence, now);
        }
    }

    /// An observer has started. `generation` counts its restarts.
    pub(crate) fn observer_started(&mut self, observer: NodeIndex, generation: u32, now: Time) {
        self.observers.pause_guards.clear(observer);
        self.observers.check_times.observer_started(&self.node_order, observer, generation, now);
    }

    /// A node has a new condition.
    pub(crate) fn condition_changed(&mut self, change: Change, now: Time) {
        if change.is_only_about_pauses() {
            return self.observers.consequences.condition_changed(change, &[], now);
        }

        let node_index = self.node_order.index_of(change.node);
        let mut watched = Vec::new();
        for (slot, subject) in self.watched_pairs.slots_of(node_index) {
            if self.subjects[slot].is_watched {
                watched.push(self.node_order.node_at(subject));
            }
        }
        self.observers.consequences.condition_changed(change, &watched, now);

        if change.begins(Condition::is_down) {
            self.observer_crashed(node_index);
        }
        if self.node_order.is_member(node_index) {
            self.observers.rejoins.condition_changed(node_index, change, now);
        }
    }

    /// An observer has crashed, and checks nothing any more.
    fn observer_crashed(&mut self, observer: NodeIndex) {
        for (slot, _) in self.watched_pairs.slots_of(observer) {
            self.subjects[slot].cancel_check();
            self.subjects[slot].is_watched = false;
        }

        self.tables.cancel_checks(observer);
        self.observers.reset_rate_limit(observer, 0);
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
        for (slot, subject) in self.watched_pairs.slots_of(observer) {
            let pair = IndexPair { observer, subject };
            let watched = &self.subjects[slot];
            // A suspicion is confirmed by a timer, not by a scan.
            let is_scanned =
                missed_scan && watched.is_watched && watched.opinion != Opinion::Suspected;
            if is_scanned && now > self.deadline(pair, slot) {
                self.subjects[slot].next_check = now;
            }
            if self.subjects[slot].next_check <= now {
                due.push(subject);
            }
        }

        due.sort_by_key(|subject| self.node_order.node_at(*subject));
        due
    }
}

/// What the event loop and the fast path ask of a detector.
impl<D: Detector> FailureDetector<D> {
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

    /// How many pairs can be watched individually.
    pub(crate) fn pair_count(&self) -> usize {
        self.subjects.len()
    }

    /// Whether a reply counts even after it was reported as missed.
    pub(crate) fn counts_late_replies(&self) -> bool {
        let policy = &self.observers.policy;
        policy.accepts_late_replies || policy.detector.counts_late_replies()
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

    /// Loads the state of a pair into the processor cache. With a million nodes, cache misses are
    /// most of the cost of an event, and loading the state of many pairs together is much faster.
    #[inline]
    pub(crate) fn prefetch(&self, pair: IndexPair) {
        if let Some(slot) = self.slot(pair) {
            prefetch(&self.subjects[slot]);
        }
    }
}

#[cfg(test)]
mod tests;
