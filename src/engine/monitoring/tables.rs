//! Compact tables for topologies in which all members watch each other.
//!
//! A table has one row with the histories of all subjects, so that a message about many nodes is
//! processed in one linear pass. One check serves the whole table: it runs at the earliest
//! deadline. A subject that is suspected leaves the row and has a [`WatchedSubject`] until it is
//! trusted again.

mod row;

use std::cell::Cell;

use row::{HistoryRow, Received};

use super::{
    FailureDetector, HeartbeatTimestamp, IndexPair, NOT_RECOVERING, Recovery, WatchedSubject,
};
use crate::base::units::time::Time;
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::protocol::prefetch::prefetch;
use crate::engine::protocol::{Detector, HeartbeatArrival, Opinion};

/// The tables of all members, by [`NodeIndex`].
pub(super) struct HeartbeatTables<M> {
    tables: Vec<HeartbeatTable<M>>,
}

/// The table of one observer.
struct HeartbeatTable<M> {
    row: HistoryRow<M>,
    started: Time,
    /// The pending check. Any other scheduled check is outdated and does nothing.
    next_check: Time,
    /// The suspected and dead subjects.
    untrusted: Vec<NodeIndex>,
    /// Their entries in the row.
    untrusted_entries: Vec<u32>,
    /// What it knows of them.
    untrusted_states: Vec<(WatchedSubject<M>, Recovery)>,
    /// The position of the subject that is being handled. One change of opinion asks for it a dozen
    /// times.
    recent: Cell<usize>,
}

impl<M> HeartbeatTable<M> {
    /// The position of a subject among the untrusted ones.
    #[inline]
    fn position_of(&self, subject: NodeIndex) -> Option<usize> {
        if self.untrusted.get(self.recent.get()) != Some(&subject) {
            self.recent.set(self.untrusted.iter().position(|other| *other == subject)?);
        }
        Some(self.recent.get())
    }
}

impl<M> HeartbeatTables<M> {
    pub(super) fn new(members: u32) -> HeartbeatTables<M> {
        let table = |_| HeartbeatTable {
            row: HistoryRow::Histories(Vec::new()),
            started: Time::ZERO,
            next_check: Time::NEVER,
            untrusted: Vec::new(),
            untrusted_entries: Vec::new(),
            untrusted_states: Vec::new(),
            recent: Cell::new(0),
        };
        HeartbeatTables { tables: (0..members).map(table).collect() }
    }

    /// Whether a subject is suspected or dead.
    pub(super) fn is_untrusted(&self, pair: IndexPair) -> bool {
        self.tables
            .get(pair.observer.as_usize())
            .is_some_and(|table| table.position_of(pair.subject).is_some())
    }

    /// The state of a suspected or dead subject.
    #[inline]
    pub(super) fn untrusted_subject(&self, pair: IndexPair) -> &WatchedSubject<M> {
        let table = &self.tables[pair.observer.as_usize()];
        &table.untrusted_states
            [table.position_of(pair.subject).expect("the subject is suspected or dead")]
        .0
    }

    /// The same, to change it.
    #[inline]
    pub(super) fn untrusted_subject_mut(&mut self, pair: IndexPair) -> &mut WatchedSubject<M> {
        &mut self.untrusted_entry(pair).0
    }

    /// The recovery of a suspected or dead subject.
    #[inline]
    pub(super) fn recovery(&mut self, pair: IndexPair) -> &mut Recovery {
        &mut self.untrusted_entry(pair).1
    }

    #[inline]
    fn untrusted_entry(&mut self, pair: IndexPair) -> &mut (WatchedSubject<M>, Recovery) {
        let table = &mut self.tables[pair.observer.as_usize()];
        let position = table.position_of(pair.subject).expect("the subject is suspected or dead");
        &mut table.untrusted_states[position]
    }

    /// The suspected and dead subjects of an observer.
    pub(super) fn untrusted_of(&self, observer: NodeIndex) -> &[NodeIndex] {
        self.tables.get(observer.as_usize()).map_or(&[], |table| &table.untrusted)
    }

    /// Makes the check of a table due.
    pub(super) fn check_now(&mut self, observer: NodeIndex, now: Time) {
        if let Some(table) = self.tables.get_mut(observer.as_usize()) {
            table.next_check = now;
        }
    }

    /// Cancels all checks of an observer that crashed.
    pub(super) fn observer_crashed(&mut self, observer: NodeIndex) {
        if let Some(table) = self.tables.get_mut(observer.as_usize()) {
            table.next_check = Time::NEVER;
            table
                .untrusted_states
                .iter_mut()
                .for_each(|(subject, _)| subject.next_check = Time::NEVER);
        }
    }
}

impl<D: Detector> FailureDetector<D> {
    /// Bytes for each entry of a table.
    pub(crate) fn bytes_per_entry(detector: &D) -> usize {
        HistoryRow::<D::History>::bytes_per_entry(detector.has_fixed_timeout())
    }

    #[inline(always)]
    pub(crate) fn prefetch_table(&self, observer: NodeIndex) {
        if let Some(table) = self.tables.tables.get(observer.as_usize()) {
            prefetch(table);
        }
    }

    /// A member starts to watch all others. Returns when to check its table.
    pub(crate) fn watch_all(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        let (members, followed) = (self.cluster.members, &self.facts.followed);
        let entries = (followed.count(members), followed.entry_of(node_order.node_at(observer)));
        let table = self.tables.tables.get_mut(observer.as_usize())?;
        table.untrusted.clear();
        table.untrusted_states.clear();
        table.untrusted_entries.clear();
        // If silence is measured from the send time, a later arrival can have an earlier deadline.
        let in_order = self.policy.timestamp != HeartbeatTimestamp::Sent;
        table.row = HistoryRow::start(&self.policy.detector, in_order, entries, now);
        if let Some(count) = self.max_heartbeats {
            table.row.limit_heartbeats(&self.policy.detector, count);
        }
        table.started = now;
        if let Some(queues) = &mut self.verdict_queues {
            queues.reset(observer, members - 1);
        }
        table.next_check = Time::NEVER;
        self.schedule_earliest_table_check(observer, now)
    }

    /// An observer has received heartbeats from the `marked` members; the first mark belongs to the
    /// entry `first`. Returns the time of the next table check if it is earlier than the pending
    /// one. Calls `schedule_check` for suspected and dead subjects that need a check.
    #[inline]
    pub(crate) fn heartbeats_received(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        (first, marked): (u32, &[u16]),
        (sent, now): (Time, Time),
        schedule_check: impl FnMut(IndexPair, Time),
    ) -> Option<Time> {
        if now > sent.saturating_add(self.policy.max_latency) {
            return None;
        }
        let counts_from = self.counts_from(observer, sent, now);
        let arrival = HeartbeatArrival { sent, arrived: now, counts_from, exchange_started: sent };
        let adjusted_detector = self.clocks.adjusted(&self.policy.detector, observer);
        let table = self.tables.tables.get_mut(observer.as_usize())?;
        if adjusted_detector.resets_after_restart() {
            let followed = &self.facts.followed;
            table.row.reset_restarted(
                &adjusted_detector,
                self.scorer
                    .restarted_nodes()
                    .filter_map(|(node, time)| Some((followed.entry_of(node)?, time))),
                (first as usize, marked),
                counts_from,
            );
        }
        // If deadlines only move to later times, the pending check is early enough.
        let Received { earliest_deadline, may_have_untrusted } =
            table.row.heartbeats_received(&adjusted_detector, first as usize, marked, arrival);
        let any_trusted_again = may_have_untrusted
            && self.heartbeats_received_from_untrusted(
                node_order,
                observer,
                (first, marked),
                arrival,
                schedule_check,
            );
        if any_trusted_again {
            return self.schedule_earliest_table_check(observer, now);
        }
        self.schedule_table_check(observer, earliest_deadline?, now)
    }

    /// Processes the heartbeats of suspected and dead subjects. Returns whether any of them is
    /// trusted again.
    fn heartbeats_received_from_untrusted(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        (first, marked): (u32, &[u16]),
        arrival: HeartbeatArrival,
        mut schedule_check: impl FnMut(IndexPair, Time),
    ) -> bool {
        // The subjects that stay untrusted move to the front, in their order.
        let (count, mut kept) = (self.tables.tables[observer.as_usize()].untrusted.len(), 0);
        for position in 0..count {
            let table = &mut self.tables.tables[observer.as_usize()];
            let (subject, entry) = (table.untrusted[position], table.untrusted_entries[position]);
            if is_marked((first, marked), entry) {
                table.recent.set(position);
                // Only the `WatchedSubject` counts for now.
                table.row.take(&self.policy.detector, entry as usize);
                let (pair, sent) = (IndexPair { observer, subject }, (arrival.sent, arrival.sent));
                if let Some(time) =
                    self.record_heartbeat(node_order, pair, None, sent, arrival.arrived)
                {
                    schedule_check(pair, time);
                }
                if self.tables.untrusted_subject(pair).opinion == Opinion::Trusted {
                    continue;
                }
            }
            let table = &mut self.tables.tables[observer.as_usize()];
            if kept < position {
                table.untrusted.swap(kept, position);
                table.untrusted_entries.swap(kept, position);
                table.untrusted_states.swap(kept, position);
            }
            kept += 1;
        }
        let table = &mut self.tables.tables[observer.as_usize()];
        table.untrusted.truncate(kept);
        for (entry, (trusted, _)) in
            table.untrusted_entries.drain(kept..).zip(table.untrusted_states.drain(kept..))
        {
            table.row.put_back(entry as usize, trusted.history);
        }
        kept < count
    }

    /// Runs a table check that was scheduled for now. Returns the time of the next one. Calls
    /// `schedule_check` for subjects that are now suspected.
    pub(crate) fn check_table(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        now: Time,
        mut schedule_check: impl FnMut(IndexPair, Time),
    ) -> Option<Time> {
        let table = self.tables.tables.get_mut(observer.as_usize())?;
        if table.next_check > now {
            return None;
        }
        table.next_check = Time::NEVER;
        let adjusted_detector = self.clocks.adjusted(&self.policy.detector, observer);
        let earliest = table.row.earliest_deadline(&adjusted_detector)?;
        if earliest >= now {
            // No deadline has passed yet.
            return self.schedule_table_check(observer, earliest, now);
        }
        if let Some(until) = self.pause_guards.active_until(observer, now) {
            table.next_check = until;
            return Some(until);
        }
        for number in table.row.overdue(&adjusted_detector, now) {
            let pair = IndexPair {
                observer,
                subject: node_order.index_of(self.facts.followed.member_at(number)),
            };
            self.move_to_untrusted(pair, number);
            if let Some(time) = self.suspect(node_order, pair, None, now) {
                schedule_check(pair, time);
            }
        }
        self.schedule_earliest_table_check(observer, now)
    }

    /// Gives a subject a state of its own, unless it has one. Returns false if it is in no table.
    pub(super) fn take_from_table(&mut self, node_order: &NodeOrder, pair: IndexPair) -> bool {
        let entry = self.facts.followed.entry_of(node_order.node_at(pair.subject));
        let Some(entry) = entry else { return false };
        if !self.watched_pairs.has_tables() {
            return false;
        }
        if !self.tables.is_untrusted(pair) {
            self.move_to_untrusted(pair, entry);
        }
        true
    }

    fn move_to_untrusted(&mut self, pair: IndexPair, number: usize) {
        let detector = &self.policy.detector;
        let table = &mut self.tables.tables[pair.observer.as_usize()];
        let history = table.row.take(detector, number);
        let newest_sent = detector.silent_since(&history);
        let has_heartbeat = newest_sent > table.started;
        let watched = WatchedSubject {
            newest_sent,
            has_heartbeat,
            is_watched: true,
            ..WatchedSubject::with_history(history)
        };
        table.recent.set(table.untrusted.len());
        table.untrusted.push(pair.subject);
        table.untrusted_entries.push(number as u32);
        table.untrusted_states.push((watched, NOT_RECOVERING));
    }

    /// The speed of an observer's clock has changed. Returns when to check its table, if it has
    /// one.
    pub(crate) fn reschedule_table_check(
        &mut self,
        observer: NodeIndex,
        now: Time,
    ) -> Option<Time> {
        self.tables.tables.get(observer.as_usize())?;
        self.schedule_earliest_table_check(observer, now)
    }

    /// Schedules a table check for when the earliest deadline has passed.
    fn schedule_earliest_table_check(&mut self, observer: NodeIndex, now: Time) -> Option<Time> {
        let adjusted_detector = self.clocks.adjusted(&self.policy.detector, observer);
        let earliest =
            self.tables.tables[observer.as_usize()].row.earliest_deadline(&adjusted_detector)?;
        self.schedule_table_check(observer, earliest, now)
    }

    /// Schedules a table check for when `earliest` has passed.
    fn schedule_table_check(
        &mut self,
        observer: NodeIndex,
        earliest: Time,
        now: Time,
    ) -> Option<Time> {
        let next_check = self.tables.tables[observer.as_usize()].next_check;
        if earliest >= Time::AFTER_ANY_RUN || earliest.just_after() >= next_check {
            return None;
        }
        let check = self.first_check_after(observer, earliest).max(now);
        let table = &mut self.tables.tables[observer.as_usize()];
        if check >= table.next_check {
            return None;
        }
        table.next_check = check;
        Some(check)
    }
}

/// Whether a part of a table, which begins with the entry `first`, has a heartbeat for an entry.
#[inline]
fn is_marked((first, marked): (u32, &[u16]), entry: u32) -> bool {
    marked.get(entry.wrapping_sub(first) as usize).is_some_and(|mark| *mark != 0)
}

#[cfg(test)]
mod tests;
