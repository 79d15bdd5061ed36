//! The row of a table: the histories of all subjects of one observer.

use std::collections::VecDeque;

use smallvec::smallvec;

use crate::base::units::time::Time;
use crate::engine::protocol::followed::Entries;
use crate::engine::protocol::{Detector, HeartbeatArrival};

/// The histories of all subjects of one observer, by their entry in the table.
///
/// If a deadline depends only on the last heartbeat, the row stores the number of the last arrival
/// in 2 bytes instead of a history. Memory bandwidth limits the speed for tables of 10,000 nodes.
#[expect(
    clippy::large_enum_variant,
    reason = "a box would be a further cache miss for each message"
)]
pub(super) enum HistoryRow<M> {
    /// The detector's history of each subject.
    Histories(Vec<M>),
    /// The number of the last arrival that included each subject.
    Arrivals(ArrivalLog),
}

/// The last arrivals, and which of them last included each subject.
pub(super) struct ArrivalLog {
    last: Entries,
    /// The time from which each arrival counts. A fixed timeout needs no more.
    log: VecDeque<Time>,
    /// The number of the first arrival in `log`. Earlier ones are not needed any more.
    first: u16,
    started: Time,
}

/// What the heartbeats of one message have changed.
pub(super) struct Received {
    /// The earliest of their deadlines, if a heartbeat can move a deadline to an earlier time.
    pub earliest_deadline: Option<Time>,
    /// Whether one of them may be from a subject that is not in the row.
    pub may_have_untrusted: bool,
}

/// No heartbeat was received yet.
const NO_ARRIVAL: u16 = 0;
/// The subject is suspected or dead, or is the observer itself.
const NOT_IN_ROW: u16 = u16::MAX;
/// Each subject can refer to another arrival. With more members, too few numbers would be left for
/// new arrivals.
const MAX_MEMBERS_FOR_LOG: usize = 60_000;

impl<M> HistoryRow<M> {
    /// Bytes for each subject.
    pub(super) fn bytes_per_entry(only_last_heartbeat: bool) -> usize {
        if only_last_heartbeat { size_of::<u16>() } else { size_of::<M>() }
    }

    /// An observer starts to watch all members but itself (`me`).
    pub(super) fn start<D: Detector<History = M>>(
        detector: &D,
        in_order: bool,
        (members, me): (usize, Option<usize>),
        now: Time,
    ) -> HistoryRow<M> {
        let mut row = if in_order && detector.has_fixed_timeout() && members <= MAX_MEMBERS_FOR_LOG
        {
            let last = smallvec![NO_ARRIVAL; members];
            HistoryRow::Arrivals(ArrivalLog { last, log: VecDeque::new(), first: 1, started: now })
        } else {
            HistoryRow::Histories((0..members).map(|_| detector.start(now)).collect())
        };
        if let Some(me) = me {
            row.take(detector, me);
        }
        row
    }

    /// No subject will have more heartbeats than this.
    pub(super) fn limit_heartbeats<D: Detector<History = M>>(&mut self, detector: &D, count: u64) {
        let HistoryRow::Histories(histories) = self else { return };
        histories.iter_mut().for_each(|history| detector.limit_heartbeats(history, count));
    }

    /// Resets the histories of marked subjects that have restarted since their last heartbeat.
    pub(super) fn reset_restarted<D: Detector<History = M>>(
        &mut self,
        detector: &D,
        restarted: impl Iterator<Item = (usize, Time)>,
        (first, marked): (usize, &[u16]),
        now: Time,
    ) {
        let HistoryRow::Histories(histories) = self else { return };
        for (entry, last_started) in restarted {
            let is_marked = entry
                .checked_sub(first)
                .and_then(|slot| marked.get(slot))
                .is_some_and(|mark| *mark != 0);
            let history = &mut histories[entry];
            if is_marked && detector.silent_since(history) < last_started {
                *history = detector.start(now);
            }
        }
    }

    /// Records heartbeats from the `marked` subjects; the first mark belongs to subject `first`.
    #[inline(always)]
    pub(super) fn heartbeats_received<D: Detector<History = M>>(
        &mut self,
        detector: &D,
        first: usize,
        marked: &[u16],
        arrival: HeartbeatArrival,
    ) -> Received {
        let (mut earliest, mut may_have_untrusted) = (None, true);
        match self {
            HistoryRow::Histories(histories) => {
                let subjects = histories[first..first + marked.len()].iter_mut().zip(marked);
                for (history, _) in subjects.filter(|(_, marked)| **marked != 0) {
                    detector.heartbeat_received(history, arrival);
                    if !detector.has_fixed_timeout() {
                        let deadline = detector.deadline(history);
                        earliest = Some(
                            earliest.map_or(deadline, |earliest: Time| earliest.min(deadline)),
                        );
                    }
                }
            }
            HistoryRow::Arrivals(arrivals) => {
                let number = arrivals.number_of(arrival.counts_from, first > 0);
                may_have_untrusted =
                    replace_marked(&mut arrivals.last.as_mut_slice()[first..], marked, number);
            }
        }
        Received { earliest_deadline: earliest, may_have_untrusted }
    }

    /// The earliest deadline. Also forgets arrivals that no subject refers to any more.
    pub(super) fn earliest_deadline<D: Detector<History = M>>(
        &mut self,
        detector: &D,
    ) -> Option<Time> {
        match self {
            HistoryRow::Histories(histories) => {
                histories.iter().map(|history| detector.deadline(history)).min()
            }
            HistoryRow::Arrivals(arrivals) => {
                let earliest =
                    arrivals.last.iter().fold(NOT_IN_ROW, |earliest, last| earliest.min(*last));
                if earliest == NOT_IN_ROW {
                    return None;
                }
                arrivals.forget_before(earliest);
                Some(detector.deadline(&arrivals.history_of(detector, earliest)))
            }
        }
    }

    /// The subjects whose deadline has passed.
    pub(super) fn overdue<D: Detector<History = M>>(&self, detector: &D, now: Time) -> Vec<usize> {
        match self {
            HistoryRow::Histories(histories) => {
                positions(histories.iter().map(|history| detector.deadline(history) < now))
            }
            HistoryRow::Arrivals(arrivals) => {
                // Arrivals are ordered by time, and so are their deadlines.
                let is_overdue =
                    |number: u16| detector.deadline(&arrivals.history_of(detector, number)) < now;
                let logged = arrivals.log.len() as u16;
                let overdue =
                    (0..logged).find(|slot| !is_overdue(arrivals.first + slot)).unwrap_or(logged);
                let first_in_time =
                    if is_overdue(NO_ARRIVAL) { arrivals.first + overdue } else { NO_ARRIVAL };
                positions(arrivals.last.iter().map(|last| *last < first_in_time))
            }
        }
    }

    /// Removes a subject from the row and returns its history.
    pub(super) fn take<D: Detector<History = M>>(&mut self, detector: &D, subject: usize) -> M {
        match self {
            HistoryRow::Histories(histories) => {
                std::mem::replace(&mut histories[subject], detector.start(Time::AFTER_ANY_RUN))
            }
            HistoryRow::Arrivals(arrivals) => {
                let number =
                    std::mem::replace(&mut arrivals.last.as_mut_slice()[subject], NOT_IN_ROW);
                arrivals.history_of(detector, number)
            }
        }
    }

    /// Puts a subject back into the row. It must have been part of the last arrival.
    pub(super) fn put_back(&mut self, subject: usize, history: M) {
        match self {
            HistoryRow::Histories(histories) => histories[subject] = history,
            HistoryRow::Arrivals(arrivals) => {
                arrivals.last[subject] = arrivals.first + arrivals.log.len() as u16 - 1
            }
        }
    }
}

impl ArrivalLog {
    /// The number of the current arrival. Only a later part of a table needs the last arrival,
    /// which is a cache miss.
    #[inline]
    fn number_of(&mut self, arrival: Time, is_later_part: bool) -> u16 {
        if !is_later_part || self.log.back() != Some(&arrival) {
            if self.first + self.log.len() as u16 == NOT_IN_ROW {
                self.renumber();
            }
            self.log.push_back(arrival);
        }
        self.first + self.log.len() as u16 - 1
    }

    /// The numbers have run out. Keeps the arrivals that subjects refer to, and numbers them
    /// from 1.
    #[cold]
    fn renumber(&mut self) {
        let mut used = self.last.to_vec();
        used.retain(|number| ![NO_ARRIVAL, NOT_IN_ROW].contains(number));
        used.sort_unstable();
        used.dedup();
        self.log = used.iter().map(|number| self.log[usize::from(number - self.first)]).collect();
        self.first = 1;
        for number in &mut self.last {
            if let Ok(position) = used.binary_search(number) {
                *number = self.first + position as u16;
            }
        }
    }

    fn history_of<D: Detector>(&self, detector: &D, number: u16) -> D::History {
        if number == NOT_IN_ROW {
            return detector.start(Time::AFTER_ANY_RUN);
        }
        let mut history = detector.start(self.started);
        if let Some(&time) =
            number.checked_sub(self.first).and_then(|slot| self.log.get(slot as usize))
        {
            let arrival = HeartbeatArrival {
                sent: time,
                arrived: time,
                counts_from: time,
                exchange_started: time,
            };
            detector.heartbeat_received(&mut history, arrival);
        }
        history
    }

    fn forget_before(&mut self, number: u16) {
        let count = (number.saturating_sub(self.first) as usize).min(self.log.len());
        self.log.drain(..count);
        self.first += count as u16;
    }
}

/// Gives the marked subjects this number. Returns whether one of them was not in the row.
///
/// It has no branches, because half of the subjects are marked, and nobody can predict which.
fn replace_marked(last: &mut [u16], marked: &[u16], number: u16) -> bool {
    let (last, mut not_in_row) = (&mut last[..marked.len()], 0);
    for entry in 0..marked.len() {
        let mask = u16::from(marked[entry] != 0).wrapping_neg();
        not_in_row |= mask & u16::from(last[entry] == NOT_IN_ROW);
        last[entry] ^= mask & (last[entry] ^ number);
    }
    not_in_row != 0
}

fn positions(marks: impl Iterator<Item = bool>) -> Vec<usize> {
    let mut positions = Vec::new();
    for (position, is_marked) in marks.enumerate() {
        if is_marked {
            positions.push(position);
        }
    }
    positions
}
