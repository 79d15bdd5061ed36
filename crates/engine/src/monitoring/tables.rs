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
//! An *entry* is the position of a subject in a table, and an [`EntrySet`] has a bit for each
//! entry. In a large cluster, only a sample of the members have entries: the *followed* members.
//! Methods that return an `Option<Time>` ask the event loop to call [`Tables::check`] at that time.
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
use super::observers::Observers;
use super::policy::MonitoringPolicy;
use super::recovery::{NOT_RECOVERING, Recovery};
use crate::event_log::Silence;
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
    deadlines: Deadlines<D>,
    /// The most heartbeats that a subject can have in this run.
    pub max_heartbeats: Option<u64>,
}

/// What one observer thinks of all other members. Each followed member has an entry.
#[derive(Default)]
struct Table {
    /// A subject that is not in this set is dead, unless `waiting` says that it is only suspected.
    trusted: EntrySet,
    /// By entry.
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

impl<D: Detector> Tables<D> {
    pub(super) fn new(policy: &MonitoringPolicy<D>, observer_count: usize) -> Tables<D> {
        Tables {
            by_observer: (0..observer_count).map(|_| Table::empty()).collect(),
            deadlines: Deadlines::new(policy, observer_count),
            max_heartbeats: None,
        }
    }

    /// A member starts to watch all others. Returns when to check its table.
    pub(crate) fn watch_all(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        let entries = observers.entries_per_table();
        let own_entry =
            observers.facts.followed.entry_of(observers.facts.node_order.node_at(observer));
        let others = EntrySet::of(entries, (0..entries).filter(|entry| Some(*entry) != own_entry));

        let table = self.by_observer.get_mut(observer.as_usize())?;
        let earliest = self.deadlines.start(observers, observer, &others, self.max_heartbeats, now);
        *table = Table { trusted: others, started: now, ..Table::empty() };

        observers.reset_rate_limit(observer, observers.cluster.members - 1);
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

        let mut earliest = self.deadlines.heartbeats_received(
            observers,
            observer,
            subjects,
            self.max_heartbeats,
            arrival,
        );
        if !self.by_observer[observer].trusted.contains_all(subjects) {
            earliest =
                self.heartbeats_from_untrusted(observers, observer, subjects, arrival, earliest);
        }
        self.schedule_check(observers, observer, earliest, now)
    }

    /// Trusts the suspected or dead subjects of a message again, if their heartbeats are enough for
    /// that. Takes the earliest deadline that the message has set, and returns it as it is
    /// afterwards, because a detector may shorten the deadline of a subject that it trusts again.
    #[inline(never)]
    fn heartbeats_from_untrusted(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        subjects: &EntrySet,
        HeartbeatArrival { sent, arrived: now, .. }: HeartbeatArrival,
        earliest: Time,
    ) -> Time {
        let table = &mut self.by_observer[observer];
        let mut trusted_again = subjects.without(&table.trusted);

        // If none of the new deadlines has passed already, all subjects can be trusted at once.
        if observers.can_report_in_bulk() && earliest >= now {
            let observer = observers.facts.node_order.node_at(observer);
            observers.consequences.trust_all(observer, &trusted_again, now);
        } else {
            for entry in Vec::from_iter(trusted_again.iter()) {
                let pair = pair_at(observers, observer, entry);
                let opinion = table.opinion(entry);
                let deadline = self.deadlines.of_subject(observer, entry).unwrap_or(earliest);
                if !observers.accept_heartbeat(pair, opinion, sent, deadline, now) {
                    trusted_again.remove(entry);
                    continue;
                }

                // A dead subject may need several heartbeats, or a time of probation.
                if opinion == Opinion::Dead
                    && observers.policy.verdict.requires_recovery()
                    && let Waiting::Recovery(recovery) =
                        table.waiting.entry(entry).or_insert(Waiting::Recovery(NOT_RECOVERING))
                {
                    recovery.count_heartbeat(now);
                    if !recovery.is_complete(&observers.policy.verdict, now) {
                        trusted_again.remove(entry);
                        continue;
                    }
                }

                table.waiting.remove(&entry);
                observers.report_trust(pair, opinion, now);
            }
        }

        table.trusted.insert_all(&trusted_again);
        earliest.min(self.deadlines.trusted_again(observers, observer, &trusted_again))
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

        // Find the overdue subjects, and note their silences as evidence.
        let wants_silences = observers.wants_silences();
        let table = &mut self.by_observer[observer];
        let mut overdue = EntrySet::with_words(table.trusted.words().len());
        let mut waited = Span::LONGEST;
        let next_deadline =
            self.deadlines.find_overdue(observers, observer, now, afterwards, |words, silence| {
                overdue.insert_words(words);
                // The deadline can lie before the last heartbeat, if the detector predicts arrivals.
                waited = waited.min(silence.deadline.max(silence.since) - silence.since);
                table.never_heard.note_silence(words, silence);
                if wants_silences {
                    for entry in SetBits::of(words) {
                        table.silences.insert(observers.facts.followed.member_at(entry), silence);
                    }
                }
            });

        // This check is done. `check` passes the time of the next one on to the event loop.
        table.next_check = Time::NEVER;
        self.schedule_check(observers, observer, next_deadline, now);
        if overdue.is_empty() {
            return;
        }

        // Only trusted subjects can become suspected. A dead subject that is overdue has fallen
        // silent during its recovery, or has not started in time.
        let table = &mut self.by_observer[observer];
        if !table.trusted.contains_all(&overdue) {
            let untrusted = overdue.without(&table.trusted);
            overdue.remove_all(&untrusted);
            for entry in untrusted.iter() {
                if table.opinion(entry) == Opinion::Dead {
                    table.waiting.remove(&entry);
                    observers.dead_subject_expired(pair_at(observers, observer, entry));
                }
            }
        }

        if let Some(guard_ends) = guarded_until {
            table.next_check = table.next_check.min(guard_ends);
        } else if !overdue.is_empty() {
            observers.consequences.scorer.causes.waited_in_vain(waited);
            self.suspect_all(observers, observer, &overdue, now);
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
        let table = &mut self.by_observer[observer];
        table.trusted.remove_all(silent);

        // The scorer can take all subjects at once, unless only some of them have been silent since
        // the start. That only happens if the detector learns, or the observer was paused.
        if observers.can_report_in_bulk() {
            let never_heard = table.never_heard.share_of(silent);
            if never_heard != Share::Mixed {
                let observer = observers.facts.node_order.node_at(observer);
                let is_since_start = never_heard == Share::All;
                return observers.consequences.consider_all_dead(
                    observer,
                    silent,
                    is_since_start,
                    now,
                );
            }
        }

        for entry in silent.iter() {
            let pair = pair_at(observers, observer, entry);
            let evidence = table.evidence(observers, pair, entry, now);
            let silence = if observers.facts.records_events() {
                table.silences.get(pair.subject).copied()
            } else {
                None
            };
            observers.report_suspicion(pair, &evidence, silence, now);

            if let Some(confirmed_at) = observers.confirmed_at(pair, now) {
                table.waiting.insert(entry, Waiting::Confirmation(confirmed_at));
                table.next_confirmation = table.next_confirmation.min(confirmed_at);
            } else {
                table.confirm_suspicion(observers, pair, entry, &evidence, now);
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
        table.waiting.retain(|entry, waiting| match *waiting {
            Waiting::Confirmation(time) if time <= now => {
                due.push(*entry);
                false
            }
            Waiting::Confirmation(time) => {
                table.next_confirmation = table.next_confirmation.min(time);
                true
            }
            Waiting::RateLimit | Waiting::Recovery(_) => true,
        });

        for entry in due {
            let pair = pair_at(observers, observer, entry);
            let evidence = table.evidence(observers, pair, entry, now);
            table.confirm_suspicion(observers, pair, entry, &evidence, now);
        }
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

impl Table {
    /// The table of an observer that has not started yet.
    fn empty() -> Table {
        Table { next_check: Time::NEVER, next_confirmation: Time::NEVER, ..Table::default() }
    }

    #[inline]
    fn opinion(&self, entry: usize) -> Opinion {
        if self.trusted.contains(entry) {
            return Opinion::Trusted;
        }
        match self.waiting.get(&entry) {
            Some(Waiting::Confirmation(_) | Waiting::RateLimit) => Opinion::Suspected,
            Some(Waiting::Recovery(_)) | None => Opinion::Dead,
        }
    }

    /// Declares a suspected subject dead, or queues it if there is a rate limit.
    #[inline(always)]
    fn confirm_suspicion(
        &mut self,
        observers: &mut Observers<impl Detector>,
        pair: Pair,
        entry: usize,
        evidence: &SilenceEvidence,
        now: Time,
    ) {
        if observers.has_rate_limit() {
            self.waiting.insert(entry, Waiting::RateLimit);
            observers.enqueue_death(pair, now);
        } else {
            observers.report_death(pair, evidence, now);
        }
    }

    /// What an observer knows of a subject's silence. Unless the scorer wants evidence, that is
    /// only whether the subject has been silent since the run began.
    #[inline(always)]
    fn evidence(
        &self,
        observers: &Observers<impl Detector>,
        pair: Pair,
        entry: usize,
        now: Time,
    ) -> SilenceEvidence {
        let is_since_start = self.never_heard.contains(entry);
        let since = match self.silences.get(pair.subject) {
            Some(silence) if observers.consequences.scorer.wants_evidence() => silence.since,
            _ => return SilenceEvidence { is_since_start, ..SilenceEvidence::default() },
        };

        // Heartbeats take time to spread, so earlier messages could have ended the silence, too.
        let matters_from = since.min(observers.spreading_since(now));
        // A silence begins with a heartbeat, unless it has lasted since the observer started.
        let last_heartbeat = (since > self.started).then_some(since);
        let slot = None; // Pairs in tables have none.
        let evidence = observers.evidence_from(
            observers.indices_of(pair),
            slot,
            last_heartbeat,
            matters_from..now,
        );
        SilenceEvidence { is_since_start, ..evidence }
    }
}

/// An observer, and the subject at this entry of its table.
#[inline(always)]
fn pair_at(observers: &Observers<impl Detector>, observer: NodeIndex, entry: usize) -> Pair {
    Pair {
        observer: observers.facts.node_order.node_at(observer),
        subject: observers.facts.followed.member_at(entry),
    }
}

/// What faults, planned leaves and the rate limit do to a table.
impl<D: Detector> Tables<D> {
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

    /// The entry of the subject, if the observer has a table and the subject is in it.
    pub(super) fn entry_of(&self, observers: &Observers<D>, pair: IndexPair) -> Option<usize> {
        if !self.has_table(pair.observer) || pair.observer == pair.subject {
            return None;
        }
        observers.facts.followed.entry_of(observers.facts.node_order.node_at(pair.subject))
    }

    pub(super) fn opinion(&self, observer: NodeIndex, entry: usize) -> Opinion {
        self.by_observer[observer].opinion(entry)
    }

    /// An observer declares a subject dead, whatever it has thought of it so far.
    pub(super) fn declare(
        &mut self,
        observers: &mut Observers<D>,
        observer: NodeIndex,
        entry: usize,
        now: Time,
    ) {
        let table = &mut self.by_observer[observer];
        table.trusted.remove(entry);
        table.waiting.remove(&entry);

        let pair = pair_at(observers, observer, entry);
        let evidence = table.evidence(observers, pair, entry, now);
        observers.report_death(pair, &evidence, now);
    }

    /// An observer gives a dead subject one timeout from now on. Returns the time of the next check
    /// if it is earlier than the pending one.
    pub(super) fn restart_timeout(
        &mut self,
        observers: &Observers<D>,
        observer: NodeIndex,
        entry: usize,
        now: Time,
    ) -> Option<Time> {
        let deadline = self.deadlines.restart(observers, observer, entry, self.max_heartbeats, now);
        self.schedule_check(observers, observer, deadline, now)
    }
}

/// Memory and speed. Nothing here changes a result.
impl<D: Detector> Tables<D> {
    /// Bytes for each entry of a table.
    pub(crate) fn bytes_per_entry(policy: &MonitoringPolicy<D>) -> usize {
        if policy.has_fixed_timeout_from_arrival() {
            last_messages::BYTES_PER_ENTRY
        } else {
            size_of::<(D::History, Time)>()
        }
    }

    /// The memory of a table without its entries.
    pub(crate) fn bytes_per_table(policy: &MonitoringPolicy<D>) -> usize {
        if policy.has_fixed_timeout_from_arrival() {
            size_of::<Table>() + last_messages::BYTES_PER_OBSERVER
        } else {
            size_of::<Table>()
        }
    }

    /// Lets the detectors of a sweep share one copy of [`LastMessages`]. That requires a fixed
    /// timeout and no `max_latency`, so that all accept the same messages. Call this before any
    /// observer starts. From then on, each message must reach the detectors in this order, because
    /// only the first of a group stores it.
    pub(crate) fn share_messages(detectors: &mut [FailureDetector<D>]) {
        let can_share = |detector: &&mut FailureDetector<D>| {
            matches!(detector.tables.deadlines, Deadlines::ByMessage(_))
                && detector.observers.policy.max_latency == Span::LONGEST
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
}

#[cfg(test)]
mod tests;
