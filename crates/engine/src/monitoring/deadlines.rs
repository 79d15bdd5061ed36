//! Checks deadlines, and suspects or declares a subject dead when its deadline has passed.

use hbsim_base::units::Time;

use super::policy::CheckSchedule;
use super::{FailureDetector, WatchedSubject};
use crate::event_log::{Event, Silence};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{Detector, Opinion, Pair};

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
        let is_closed = opinion == Opinion::Trusted
            && self.closed_connections.is_closed(pair, subject.newest_sent);
        let is_overdue = match self.observers.policy.check {
            CheckSchedule::Grid(_) => {
                now >= self.observers.check_times.first_check_after(pair.observer, deadline)
            }
            CheckSchedule::Timer | CheckSchedule::Scan { .. } => now > deadline,
        };
        // The only check of a suspected subject is the one that confirms the suspicion.
        let is_due = opinion == Opinion::Suspected || is_overdue || is_closed;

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
            _ if !is_due => self.schedule_check(pair, slot, now),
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
    pub(super) fn suspect(&mut self, pair: IndexPair, slot: usize, now: Time) -> Option<Time> {
        let evidence = self.evidence_of_silence(pair, slot);
        self.observers.report_suspicion(pair.observer, pair.ids(&self.node_order), &evidence, now);
        self.log_reason_for_suspicion(pair, slot, now);
        self.subjects[slot].opinion = Opinion::Suspected;

        let Some(check) = self.observers.confirmed_at(pair.ids(&self.node_order), now) else {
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
    pub(super) fn log_deadline(&mut self, pair: IndexPair, slot: usize, now: Time) {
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
        let since = self
            .channels_silent_from(slot)
            .unwrap_or_else(|| self.observers.policy.detector.silent_since(history));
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
        if observer_restarted
            || !subject.is_watched
            || subject.opinion != Opinion::Trusted
            || subject_restarted
        {
            return None;
        }

        // Heartbeats from before the crash may still arrive. They do not count any more.
        let guarded_until = self.observers.pause_guards.active_until(pair.observer, now);
        (subject.newest_sent, subject.has_heartbeat) = (crashed, true);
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
    /// [`Notification`](super::Notification).
    pub(crate) fn declare_deaths(&mut self, observer: NodeIndex, now: Time) {
        if self
            .observers
            .verdict_queues
            .as_ref()
            .is_none_or(|queues| queues.next_verdict(observer) > now)
        {
            return; // Replaced by another call.
        }
        let is_guarded = self.observers.pause_guards.active_until(observer, now).is_some();
        while let Some(queues) = &mut self.observers.verdict_queues
            && let Some(subject) = queues.take_next(observer, is_guarded, now)
        {
            self.declare(IndexPair { observer, subject: self.node_order.index_of(subject) }, now);
        }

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
    pub(super) fn declare(&mut self, pair: IndexPair, now: Time) {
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
    pub(super) fn schedule_check(
        &mut self,
        pair: IndexPair,
        slot: usize,
        now: Time,
    ) -> Option<Time> {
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
}
