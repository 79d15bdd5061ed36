//! Until when each observer trusts each of the subjects in its table.
//!
//! With a fixed timeout of 3 s, all subjects in a message that arrives at 1 s are trusted until
//! 4 s, so it is enough to remember the message. A detector that learns, such as phi, needs a
//! *history* of the heartbeats of each subject (the type `H`), and gives each its own deadline.
//!
//! An *entry* is the position of a subject in the table. A deadline is *pending* until a check
//! finds it overdue and clears it.
//!
//! The detectors of a sweep can share the messages that they remember. Each then has a *view* of
//! them, a [`LastMessages`], but only the first view, the *writer*, stores a message. For the other
//! views, the methods that end in `_if_writer` do nothing.

use hbsim_base::units::Time;

use super::Overdue;
use super::last_messages::{BYTES_PER_ENTRY, LastMessages};
use crate::event_log::Silence;
use crate::monitoring::MonitoringPolicy;
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, EntrySet, HeartbeatArrival};

/// The deadlines of one detector, for the tables of all observers.
///
/// The methods take the `detector` as an argument, because it differs between observers: the caller
/// has adjusted it to the clock of `observer`, which may drift.
pub(super) enum Deadlines<H> {
    /// For a fixed timeout that counts from the arrival.
    ByMessage(LastMessages),
    /// For all others, such as a detector that learns: a row for each observer.
    BySubject(Vec<Row<H>>),
}

/// One observer's history of each subject, by entry. The deadlines are stored, too, because they
/// can take long to calculate. A cleared deadline is [`Time::NEVER`].
pub(super) struct Row<H> {
    histories: Vec<H>,
    deadlines: Vec<Time>,
}

impl<H> Deadlines<H> {
    /// Bytes for each entry of a table.
    pub(super) fn bytes_per_entry(is_by_message: bool) -> usize {
        if is_by_message { BYTES_PER_ENTRY } else { size_of::<(H, Time)>() }
    }

    pub(super) fn new<D: Detector>(policy: &MonitoringPolicy<D>, observers: usize) -> Self {
        if policy.has_fixed_timeout_from_arrival() {
            // `Tables::share_messages` may replace this view by a shared one.
            let only_view = LastMessages::shared_by(1, observers).remove(0);
            return Deadlines::ByMessage(only_view);
        }
        let empty_row = |_| Row { histories: Vec::new(), deadlines: Vec::new() };
        Deadlines::BySubject((0..observers).map(empty_row).collect())
    }

    /// An observer starts to watch these subjects, in a table with this many entries. No subject
    /// will have more than `max_heartbeats`. Returns their deadline.
    pub(super) fn start<D: Detector<History = H>>(
        &mut self,
        observer: NodeIndex,
        detector: &D,
        subjects: &EntrySet,
        entries: usize,
        max_heartbeats: Option<u64>,
        now: Time,
    ) -> Time {
        let deadline = deadline_after(detector, now);
        match self {
            Deadlines::ByMessage(messages) => messages.start_if_writer(observer, subjects, now),
            Deadlines::BySubject(rows) => {
                let mut histories = Vec::from_iter((0..entries).map(|_| detector.start(now)));
                if let Some(count) = max_heartbeats {
                    for history in &mut histories {
                        detector.limit_heartbeats(history, count);
                    }
                }

                let mut deadlines = vec![Time::NEVER; entries];
                for entry in subjects.iter() {
                    deadlines[entry] = deadline;
                }
                rows[observer] = Row { histories, deadlines };
            }
        }
        deadline
    }

    /// Records the heartbeats of one message. Returns the earliest of their deadlines.
    #[inline(always)]
    pub(super) fn heartbeats_received<D: Detector<History = H>>(
        &mut self,
        observer: NodeIndex,
        detector: &D,
        subjects: &EntrySet,
        arrival: HeartbeatArrival,
    ) -> Time {
        match self {
            Deadlines::ByMessage(messages) => {
                messages.add_if_writer(observer, subjects, arrival.arrived);
                deadline_after(detector, arrival.arrived)
            }
            Deadlines::BySubject(rows) => {
                rows[observer].update(detector, subjects.iter(), |history| {
                    detector.heartbeat_received(history, arrival)
                })
            }
        }
    }

    /// The histories of an observer; `None` if deadlines are stored by message.
    #[inline]
    pub(super) fn row(&mut self, observer: NodeIndex) -> Option<&mut Row<H>> {
        match self {
            Deadlines::ByMessage(_) => None,
            Deadlines::BySubject(rows) => Some(&mut rows[observer]),
        }
    }

    /// Finds the subjects whose deadline has passed, and returns the earliest deadline that has
    /// not.
    ///
    /// `found` is called for each group of subjects with the same silence. It gets the group as the
    /// words of an [`EntrySet`], in which bit `n % 64` of word `n / 64` stands for entry `n`.
    /// `afterwards` says whether the overdue deadlines are cleared, or stay pending.
    #[inline]
    pub(super) fn find_overdue<D: Detector<History = H>>(
        &mut self,
        observer: NodeIndex,
        detector: &D,
        now: Time,
        afterwards: Overdue,
        mut found: impl FnMut(&[u64], Silence),
    ) -> Time {
        match self {
            Deadlines::ByMessage(messages) => {
                let deadline_after = |arrived| deadline_after(detector, arrived);
                messages.find_overdue(observer, now, afterwards, deadline_after, found)
            }
            Deadlines::BySubject(rows) => {
                let Row { histories, deadlines } = &mut rows[observer];
                let mut earliest = Time::NEVER;
                for entry in 0..deadlines.len() {
                    let deadline = deadlines[entry];
                    if deadline >= now {
                        earliest = earliest.min(deadline);
                        continue;
                    }

                    let since = detector.silent_since(&histories[entry]);
                    let group_of_one = EntrySet::of(histories.len(), [entry]);
                    found(group_of_one.words(), Silence { since, deadline });
                    if let Overdue::Clear = afterwards {
                        deadlines[entry] = Time::NEVER;
                    }
                }
                earliest
            }
        }
    }
}

impl<H> Row<H> {
    /// Changes the histories of some subjects. Returns the earliest of their new deadlines.
    #[inline]
    pub(super) fn update<D: Detector<History = H>>(
        &mut self,
        detector: &D,
        entries: impl IntoIterator<Item = usize>,
        change: impl Fn(&mut H),
    ) -> Time {
        let mut earliest = Time::NEVER;
        for entry in entries {
            change(&mut self.histories[entry]);
            self.deadlines[entry] = detector.deadline(&self.histories[entry]);
            earliest = earliest.min(self.deadlines[entry]);
        }
        earliest
    }

    pub(super) fn deadline(&self, entry: usize) -> Time {
        self.deadlines[entry]
    }

    /// The entries whose deadline has not been cleared.
    pub(super) fn pending(&self) -> Vec<usize> {
        (0..self.deadlines.len()).filter(|entry| self.deadlines[*entry] != Time::NEVER).collect()
    }
}

/// The deadline of a subject that is watched from this time on. With a fixed timeout, that is also
/// the deadline after a heartbeat.
#[inline(always)]
fn deadline_after<D: Detector>(detector: &D, time: Time) -> Time {
    detector.deadline(&detector.start(time))
}
