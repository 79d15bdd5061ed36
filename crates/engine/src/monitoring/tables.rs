//! Failure detection for topologies in which all members watch each other.
//!
//! A [`WatchedSubject`](super::WatchedSubject) and a check for each pair would be far too slow: a
//! message brings news of hundreds of members, and a short timeout expires millions of times. So
//! each observer has a table with a few bits for each subject, and one check that runs at its
//! earliest deadline. Only a subject that waits for something, such as the end of its probation,
//! needs more than bits.
//!
//! The rules are the same as for single pairs, and a test compares the two. But a message that
//! was overtaken still counts here, because a counter that has risen is always news.
//!
//! # Terms
//!
//! - An *entry* is the place of a subject in a table. Its *number* is its position, and an
//!   [`EntrySet`] has a bit for each number. In a large cluster, only a sample of the members have
//!   entries: the *followed* members.
//! - A *deadline* is the last moment at which a subject is trusted without a further heartbeat.
//!   [`Deadlines`] stores them in one of two ways. With a fixed timeout from the arrival, all
//!   subjects of a message have the same deadline. Otherwise, each observer has a *row* with a
//!   history and a deadline for each subject.
//! - A *check* is the event in which an observer looks for passed deadlines. Methods that return an
//!   `Option<Time>` ask the event loop to call [`Tables::check`] at that time. No event is needed
//!   for `None`, or for a time after the end of the run, such as [`Time::NEVER`].
//!
//! # Example
//!
//! With a timeout of 3 s, and 2 s to confirm a suspicion:
//!
//! 1. At 0 s, `watch_all` trusts all subjects, and asks for a check just after 3 s.
//! 2. At 1 s, `heartbeats_received` gets news of n1, whose deadline moves to 4 s.
//! 3. Just after 3 s, `check_deadlines` finds n2 overdue. `suspect_all` moves n2 from `trusted` to
//!    `waiting`. The next check is just after 4 s, for n1.
//! 4. Just after 5 s, `confirm_suspicions` declares n2 dead, and removes it from `waiting`.
//! 5. If news of n2 comes later, `heartbeats_from_untrusted` puts it back into `trusted`.

mod deadlines;
mod last_messages;
mod never_heard;

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::FailureDetector;
use super::observers::{Observers, ResolvedPair};
use super::policy::MonitoringPolicy;
use super::recovery::{NOT_RECOVERING, Recovery};
use crate::event_log::{Event, Silence};
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::SilenceEvidence;
use crate::protocol::entry_set::SetBits;
use crate::protocol::prefetch::prefetch;
use crate::protocol::{Detector, EntrySet, HeartbeatArrival, NodeMap, Opinion, Pair};
use deadlines::Deadlines;
use last_messages::LastMessages;
use never_heard::{NeverHeard, Share};

/// The tables of all observers. There are none unless all members watch each other.
pub(crate) struct Tables<D: Detector> {
    by_observer: Vec<Table>,
    deadlines: Deadlines<D::History>,
    /// The most heartbeats that a subject can have in this run.
    pub max_heartbeats: Option<u64>,
}

/// What one observer thinks of all other members. Each followed member has an entry.
struct Table {
    /// A subject that is not in this set is dead, unless `waiting` says that it is only suspected.
    trusted: EntrySet,
    /// By the number of the entry.
    waiting: BTreeMap<usize, Waiting>,
    never_heard: NeverHeard,
    /// The last silence of each subject that has missed a deadline. It is only stored while the
    /// scorer or the event log needs it.
    silences: NodeMap<Silence>,
    /// When the observer began to watch.
    started: Time,
    /// When to check the deadlines, and when to confirm suspicions. A check at any other time is
    /// outdated and does nothing.
    next_check: Time,
    next_confirmation: Time,
}

/// What a subject that is not trusted waits for.
#[derive(Clone, Copy)]
enum Waiting {
    /// It is suspected, and will be declared dead at this time.
    Confirmation(Time),
    /// It is suspected, and will be declared dead when the rate limit allows that.
    RateLimit,
    /// It is dead, but its heartbeats have returned.
    Recovery(Recovery),
}

/// What a search does with the overdue deadlines that it finds.
#[derive(Clone, Copy)]
enum Overdue {
    /// They stay pending, so the next search finds them again.
    Keep,
    /// Their subjects have no deadline until the next heartbeat.
    Clear,
}

/// A subject in the table of an observer.
#[derive(Clone, Copy)]
pub(super) struct TableEntry {
    pair: ResolvedPair,
    /// The subject's position in the table.
    number: usize,
}

impl Table {
    /// The table of an observer that has not started yet.
    fn empty() -> Table {
        Table {
            trusted: EntrySet::default(),
            waiting: BTreeMap::new(),
            never_heard: NeverHeard::default(),
            silences: NodeMap::default(),
            started: Time::ZERO,
            next_check: Time::NEVER,
            next_confirmation: Time::NEVER,
        }
    }

    #[inline]
    fn opinion(&self, number: usize) -> Opinion {
        if self.trusted.contains(number) {
            return Opinion::Trusted;
        }
        match self.waiting.get(&number) {
            Some(Waiting::Confirmation(_) | Waiting::RateLimit) => Opinion::Suspected,
            Some(Waiting::Recovery(_)) | None => Opinion::Dead,
        }
    }
}

impl<D: Detector> Tables<D> {
    pub(super) fn new(policy: &MonitoringPolicy<D>, observers: usize) -> Tables<D> {
        Tables {
            by_observer: (0..observers).map(|_| Table::empty()).collect(),
            deadlines: Deadlines::new(policy, observers),
            max_heartbeats: None,
        }
    }

    #[inline(always)]
    fn has_table(&self, observer: NodeIndex) -> bool {
        observer.as_usize() < self.by_observer.len()
    }

    /// An observer has missed a scan, which runs now.
    pub(super) fn make_check_due(&mut self, observer: NodeIndex, now: Time) {
        if let Some(table) = self.by_observer.get_mut(observer.as_usize()) {
            table.next_check = now;
        }
    }

    /// An observer has crashed.
    pub(super) fn cancel_checks(&mut self, observer: NodeIndex) {
        if let Some(table) = self.by_observer.get_mut(observer.as_usize()) {
            table.next_check = Time::NEVER;
            table.next_confirmation = Time::NEVER;
        }
    }

    /// Bytes for each entry of a table.
    pub(crate) fn bytes_per_entry(policy: &MonitoringPolicy<D>) -> usize {
        Deadlines::<D::History>::bytes_per_entry(policy.has_fixed_timeout_from_arrival())
    }

    /// Lets the detectors of a sweep share one copy of [`LastMessages`]. That requires a fixed
    /// timeout and no `max_latency`, so that all accept the same messages. Call this before any
    /// observer starts. From then on, each message must reach the detectors in this order, because
    /// only the first of a group stores it.
    pub(crate) fn share_messages(detectors: &mut [FailureDetector<D>]) {
        let can_share = |one: &&mut FailureDetector<D>| {
            matches!(one.tables.deadlines, Deadlines::ByMessage(_))
                && one.observers.policy.max_latency == Span::LONGEST
        };
        let mut sharing = Vec::from_iter(detectors.iter_mut().filter(can_share));
        for group in sharing.chunks_mut(LastMessages::MAX_DETECTORS) {
            let views = LastMessages::shared_by(group.len(), group[0].tables.by_observer.len());
            for (detector, view) in group.iter_mut().zip(views) {
                detector.tables.deadlines = Deadlines::ByMessage(view);
            }
        }
    }

    /// Loads the table of an observer into the processor's cache.
    #[inline(always)]
    pub(crate) fn prefetch(&self, observer: NodeIndex) {
        if let Some(table) = self.by_observer.get(observer.as_usize()) {
            prefetch(&table.trusted);
            prefetch(&table.next_check);
            if let Deadlines::ByMessage(messages) = &self.deadlines {
                messages.prefetch(observer);
            }
        }
    }

    /// Loads the memory that the table points to. Call this a while after [`Self::prefetch`].
    #[inline(always)]
    pub(crate) fn prefetch_deadlines(&self, observer: NodeIndex) {
        if let Deadlines::ByMessage(messages) = &self.deadlines
            && self.has_table(observer)
        {
            messages.prefetch_next(observer);
        }
    }

    /// A member starts to watch all others. Returns when to check its table.
    pub(crate) fn watch_all(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        let members = observers.cluster.members;
        let followed = &observers.facts.followed;
        let entries = followed.count(members);
        let me = followed.entry_of(observers.facts.node_order.node_at(observer));
        let others = EntrySet::of(entries, (0..entries).filter(|number| Some(*number) != me));

        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);
        let table = self.by_observer.get_mut(observer.as_usize())?;
        let earliest =
            self.deadlines.start(observer, &detector, &others, entries, self.max_heartbeats, now);
        *table = Table { trusted: others, started: now, ..Table::empty() };

        observers.reset_rate_limit(observer, members - 1);
        self.schedule_check(observers, observer, earliest, now)
    }

    /// An observer has received the heartbeats of several subjects in one message. Returns the time
    /// of the next check if it is earlier than the pending one.
    #[inline]
    pub(crate) fn heartbeats_received(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        subjects: &EntrySet,
        sent: Time,
        now: Time,
    ) -> Option<Time> {
        if now > sent.saturating_add(observers.policy.max_latency) {
            return None; // The message has travelled too long to count.
        }

        let counts_from = observers.counts_from(observer, sent, now);
        let arrival = HeartbeatArrival { sent, arrived: now, counts_from, exchange_started: sent };
        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);

        if detector.resets_after_restart()
            && let Some(row) = self.deadlines.row(observer)
        {
            // The first heartbeat of a subject's new process begins a new history. Otherwise, a
            // detector that learns would take the downtime for an interval between heartbeats.
            for (node, restarted) in observers.scorer.restarted_nodes() {
                let Some(number) = observers.facts.followed.entry_of(node) else { continue };
                if !subjects.contains(number) {
                    continue;
                }
                row.update(&detector, [number], |history| {
                    if detector.silent_since(history) < restarted {
                        *history = detector.start(counts_from);
                    }
                });
            }
        }

        let mut earliest =
            self.deadlines.heartbeats_received(observer, &detector, subjects, arrival);
        if !self.by_observer[observer].trusted.contains_all(subjects) {
            let earliest_of_trusted =
                self.heartbeats_from_untrusted(observers, observer, subjects, arrival, earliest);
            earliest = earliest.min(earliest_of_trusted);
        }
        self.schedule_check(observers, observer, earliest, now)
    }

    /// Trusts the suspected or dead subjects of a message again, if their heartbeats are enough for
    /// that. `earliest_of_message` is the earliest deadline that the message has set.
    ///
    /// A detector may shorten the deadline of a subject that it trusts again. Returns the earliest
    /// deadline that may have changed in this way, or [`Time::NEVER`].
    #[inline(never)]
    fn heartbeats_from_untrusted(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        subjects: &EntrySet,
        HeartbeatArrival { sent, arrived: now, .. }: HeartbeatArrival,
        earliest_of_message: Time,
    ) -> Time {
        let mut returning = subjects.without(&self.by_observer[observer].trusted);

        // If none of the new deadlines has passed already, all subjects can be trusted at once.
        if observers.can_report_in_bulk() && earliest_of_message >= now {
            let observer = observers.facts.node_order.node_at(observer);
            observers.scorer.trust_all(observer, &returning, now);
        } else {
            for number in Vec::from_iter(returning.iter()) {
                let entry = self.entry(observers, observer, number);
                let deadline = match self.deadlines.row(observer) {
                    Some(row) => row.deadline(number),
                    // Without a row, all subjects of a message have the same deadline.
                    None => earliest_of_message,
                };
                if !self.trust_if_recovered(observers, entry, sent, now, deadline) {
                    returning.remove(number);
                }
            }
        }
        self.by_observer[observer].trusted.insert_all(&returning);

        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);
        let Some(row) = self.deadlines.row(observer) else { return Time::NEVER };
        row.update(&detector, returning.iter(), |history| detector.trusted_again(history))
    }

    /// A heartbeat with this deadline has come from a subject that is not trusted. Returns whether
    /// the subject is trusted again.
    fn trust_if_recovered(
        &mut self,
        observers: &mut Observers<D>,
        TableEntry { pair, number }: TableEntry,
        sent: Time,
        now: Time,
        deadline: Time,
    ) -> bool {
        let ResolvedPair { indices, ids } = pair;
        let opinion = self.by_observer[indices.observer].opinion(number);
        if opinion == Opinion::Dead {
            observers.scorer.heartbeat_from_dead(ids, sent, now);
            if observers.rejoins.is_awaited(indices.subject, sent) {
                return false; // The subject is away as planned, or within its initial delay.
            }
        }
        if now > deadline {
            return false; // The heartbeat is too old.
        }
        observers.facts.log(now, Event::HeartbeatReceived { pair: ids, sent });

        let table = &mut self.by_observer[indices.observer];
        // A dead subject may need several heartbeats, or a time of probation.
        if opinion == Opinion::Dead
            && observers.policy.verdict.requires_recovery()
            && let Waiting::Recovery(recovery) =
                table.waiting.entry(number).or_insert(Waiting::Recovery(NOT_RECOVERING))
        {
            recovery.count_heartbeat(now);
            if !recovery.is_complete(&observers.policy.verdict, now) {
                return false;
            }
        }

        table.waiting.remove(&number);
        observers.report_trust(pair, opinion, now);
        true
    }

    /// Runs a check of a table that was scheduled for now. Returns the time of the next one, which
    /// is [`Time::NEVER`] if nothing is pending.
    pub(crate) fn check(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        let Table { next_check, next_confirmation, .. } =
            *self.by_observer.get(observer.as_usize())?;
        if next_check.min(next_confirmation) > now {
            return None; // Checks are never removed from the queue. This one is outdated.
        }

        if next_check <= now {
            self.check_deadlines(observers, observer, now);
        }
        if next_confirmation <= now {
            self.confirm_suspicions(observers, observer, now);
        }

        let table = &self.by_observer[observer];
        Some(table.next_check.min(table.next_confirmation))
    }

    /// Acts on the deadlines that have passed, and plans the next check.
    fn check_deadlines(&mut self, observers: &mut Observers<D>, observer: NodeIndex, now: Time) {
        // After its own pause, an observer cannot tell who was silent. So under a guard, it
        // suspects nobody, and the deadlines stay pending for a check at the end of the guard.
        let guarded_until = observers.pause_guards.active_until(observer, now);
        let afterwards = if guarded_until.is_some() { Overdue::Keep } else { Overdue::Clear };

        let mut overdue = EntrySet::with_words(self.by_observer[observer].trusted.words().len());
        let next_deadline =
            self.collect_overdue(observers, observer, now, afterwards, &mut overdue);

        // This check is done. `check` passes the time of the next one on to the event loop.
        self.by_observer[observer].next_check = Time::NEVER;
        self.schedule_check(observers, observer, next_deadline, now);
        if overdue.is_empty() {
            return;
        }

        // Only trusted subjects can become suspected, so the others are handled separately.
        let trusted = &self.by_observer[observer].trusted;
        if !trusted.contains_all(&overdue) {
            let untrusted = overdue.without(trusted);
            overdue.remove_all(&untrusted);
            self.untrusted_subjects_expired(observers, observer, &untrusted);
        }

        if let Some(guard_ends) = guarded_until {
            let table = &mut self.by_observer[observer];
            table.next_check = table.next_check.min(guard_ends);
        } else if !overdue.is_empty() {
            self.suspect_all(observers, observer, &overdue, now);
        }
    }

    /// Adds the subjects whose deadline has passed to `overdue`, and notes their silences as
    /// evidence. Returns the earliest deadline that has not passed.
    #[inline(always)]
    fn collect_overdue(
        &mut self,
        observers: &Observers<D>,
        observer: NodeIndex,
        now: Time,
        afterwards: Overdue,
        overdue: &mut EntrySet,
    ) -> Time {
        let wants_silences = observers.wants_silences();
        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);
        let table = &mut self.by_observer[observer];

        self.deadlines.find_overdue(observer, &detector, now, afterwards, |words, silence| {
            overdue.insert_words(words);
            table.never_heard.note_silence(words, silence);
            if wants_silences {
                for number in SetBits::of(words) {
                    table.silences.insert(observers.facts.followed.member_at(number), silence);
                }
            }
        })
    }

    /// Dead subjects have fallen silent during their recovery, or have not started in time.
    fn untrusted_subjects_expired(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        subjects: &EntrySet,
    ) {
        for number in subjects.iter() {
            let entry = self.entry(observers, observer, number);
            let table = &mut self.by_observer[observer];
            if table.opinion(number) == Opinion::Dead {
                table.waiting.remove(&number);
                observers.dead_subject_expired(entry.pair);
            }
        }
    }

    /// Suspects subjects that were trusted so far.
    fn suspect_all(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        silent: &EntrySet,
        now: Time,
    ) {
        let can_report_in_bulk = observers.can_report_in_bulk();
        let table = &mut self.by_observer[observer];
        table.trusted.remove_all(silent);

        // `declare_all` takes one `is_since_start` for all subjects, so a mixed set must be taken
        // one by one. That only happens if the detector learns, or the observer was paused.
        if can_report_in_bulk {
            let never_heard = table.never_heard.share_of(silent);
            if never_heard != Share::Mixed {
                let observer = observers.facts.node_order.node_at(observer);
                let is_since_start = never_heard == Share::All;
                return observers.scorer.declare_all(observer, silent, is_since_start, now);
            }
        }

        for number in silent.iter() {
            let entry = self.entry(observers, observer, number);
            let evidence = self.evidence(observers, entry, now);
            let silence = if observers.facts.records_events() {
                self.by_observer[observer].silences.get(entry.pair.ids.subject).copied()
            } else {
                None
            };
            observers.report_suspicion(entry.pair, &evidence, silence, now);

            if let Some(confirmed_at) = observers.confirmed_at(entry.pair.ids, now) {
                let table = &mut self.by_observer[observer];
                table.waiting.insert(number, Waiting::Confirmation(confirmed_at));
                table.next_confirmation = table.next_confirmation.min(confirmed_at);
            } else {
                self.confirm_suspicion(observers, entry, &evidence, now);
            }
        }
    }

    /// Confirms the suspicions that have lasted long enough, and plans the next confirmation.
    fn confirm_suspicions(&mut self, observers: &mut Observers<D>, observer: NodeIndex, now: Time) {
        let table = &mut self.by_observer[observer];
        if let Some(until) = observers.pause_guards.active_until(observer, now) {
            table.next_confirmation = until;
            return;
        }

        // One pass moves the due suspicions from `waiting` to `due`, and finds the next of the
        // rest.
        let mut due = Vec::new();
        table.next_confirmation = Time::NEVER;
        table.waiting.retain(|number, waiting| match *waiting {
            Waiting::Confirmation(time) if time <= now => {
                due.push(*number);
                false
            }
            Waiting::Confirmation(time) => {
                table.next_confirmation = table.next_confirmation.min(time);
                true
            }
            Waiting::RateLimit | Waiting::Recovery(_) => true,
        });

        for number in due {
            let entry = self.entry(observers, observer, number);
            let evidence = self.evidence(observers, entry, now);
            self.confirm_suspicion(observers, entry, &evidence, now);
        }
    }

    /// Declares a suspected subject dead, or queues it if there is a rate limit.
    #[inline(always)]
    fn confirm_suspicion(
        &mut self,
        observers: &mut Observers<D>,
        entry: TableEntry,
        evidence: &SilenceEvidence,
        now: Time,
    ) {
        let observer = entry.pair.indices.observer;
        if observers.has_rate_limit() {
            self.by_observer[observer].waiting.insert(entry.number, Waiting::RateLimit);
            observers.enqueue_death(entry.pair, now);
        } else {
            observers.report_death(entry.pair, evidence, now);
        }
    }

    /// An observer declares a subject dead, whatever it has thought of it so far.
    pub(super) fn declare(&mut self, observers: &mut Observers<D>, entry: TableEntry, now: Time) {
        let table = &mut self.by_observer[entry.pair.indices.observer];
        table.trusted.remove(entry.number);
        table.waiting.remove(&entry.number);
        let evidence = self.evidence(observers, entry, now);
        observers.report_death(entry.pair, &evidence, now);
    }

    /// An observer gives a dead subject one timeout from now on. Returns the time of the next check
    /// if it is earlier than the pending one.
    pub(super) fn restart_timeout(
        &mut self,
        observers: &Observers<D>,
        entry: TableEntry,
        now: Time,
    ) -> Option<Time> {
        let observer = entry.pair.indices.observer;
        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);
        let deadline = match self.deadlines.row(observer) {
            Some(row) => {
                row.update(&detector, [entry.number], |history| *history = detector.start(now))
            }
            // For a fixed timeout, a new start is the same as a heartbeat. Shared messages would
            // pass that heartbeat on to other detectors. But this is only called if an action
            // restarts nodes, and `Scenario::traffic_key` gives such a run a single detector.
            None => {
                let entries = observers.facts.followed.count(observers.cluster.members);
                let subject = EntrySet::of(entries, [entry.number]);
                let arrival = HeartbeatArrival {
                    sent: now,
                    arrived: now,
                    counts_from: now,
                    exchange_started: now,
                };
                self.deadlines.heartbeats_received(observer, &detector, &subject, arrival)
            }
        };
        self.schedule_check(observers, observer, deadline, now)
    }

    pub(super) fn opinion(&self, entry: TableEntry) -> Opinion {
        self.by_observer[entry.pair.indices.observer].opinion(entry.number)
    }

    /// The entry of a pair, if the observer has a table and the subject is in it.
    pub(super) fn entry_of(&self, observers: &Observers<D>, pair: IndexPair) -> Option<TableEntry> {
        if !self.has_table(pair.observer) || pair.observer == pair.subject {
            return None;
        }
        let number =
            observers.facts.followed.entry_of(observers.facts.node_order.node_at(pair.subject))?;
        Some(self.entry(observers, pair.observer, number))
    }

    #[inline(always)]
    fn entry(&self, observers: &Observers<D>, observer: NodeIndex, number: usize) -> TableEntry {
        let subject = observers.facts.followed.member_at(number);
        let indices = IndexPair { observer, subject: observers.facts.node_order.index_of(subject) };
        let ids = Pair { observer: observers.facts.node_order.node_at(observer), subject };
        TableEntry { pair: ResolvedPair { indices, ids }, number }
    }

    /// What an observer knows of a subject's silence. Unless the scorer wants evidence, that is
    /// only whether the subject has been silent since the run began.
    #[inline(always)]
    fn evidence(
        &self,
        observers: &Observers<D>,
        TableEntry { pair: ResolvedPair { indices, ids }, number }: TableEntry,
        now: Time,
    ) -> SilenceEvidence {
        let table = &self.by_observer[indices.observer];
        let is_since_start = table.never_heard.contains(number);
        let since = match table.silences.get(ids.subject) {
            Some(silence) if observers.scorer.wants_evidence() => silence.since,
            _ => return SilenceEvidence { is_since_start, ..SilenceEvidence::default() },
        };

        // Heartbeats take time to spread, so earlier messages could have ended the silence, too.
        let matters_from = since.min(observers.scorer.spreading_since(now));
        // A silence begins with a heartbeat, unless it has lasted since the observer started.
        let last_heartbeat = (since > table.started).then_some(since);
        let slot = None; // Pairs in tables have none.
        let evidence = observers.evidence_from(indices, slot, last_heartbeat, matters_from);
        SilenceEvidence { is_since_start, ..evidence }
    }

    /// The speed of an observer's clock has changed. Returns when to check its table, if it has
    /// one.
    pub(crate) fn reschedule_check(
        &mut self,
        observers: &Observers<D>,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        let detector = observers.clocks.adjusted(&observers.policy.detector, observer);
        if !self.has_table(observer) {
            return None;
        }

        // Stored deadlines must be calculated again with the new speed.
        if let Some(row) = self.deadlines.row(observer) {
            row.update(&detector, row.pending(), |_| ());
        }

        // Nothing is overdue at the start of the run, so this only finds the earliest deadline.
        let earliest =
            self.deadlines.find_overdue(observer, &detector, Time::ZERO, Overdue::Keep, |_, _| ());
        self.schedule_check(observers, observer, earliest, now)
    }

    /// Schedules a check for when `deadline` has passed. Returns its time if it is earlier than the
    /// pending one.
    #[inline]
    fn schedule_check(
        &mut self,
        observers: &Observers<D>,
        observer: NodeIndex,
        deadline: Time,
        now: Time,
    ) -> Option<Time> {
        let pending = self.by_observer[observer].next_check;
        if deadline >= Time::AFTER_ANY_RUN || deadline.just_after() >= pending {
            return None;
        }
        let check = observers.check_times.first_check_after(observer, deadline).max(now);
        // With scans, an earlier deadline can still fall on the pending check.
        if check >= pending {
            return None;
        }
        self.by_observer[observer].next_check = check;
        Some(check)
    }
}

#[cfg(test)]
mod tests;
