//! The deadlines of a fixed timeout that counts from the arrival of a heartbeat.
//!
//! All subjects whose last heartbeat came in the same message have the same deadline. So an
//! observer only remembers its last messages, each with a bit for every subject that it had news
//! of. These are the same for all timeouts, and the detectors of a sweep share them.
//!
//! For example, a message at 1 s has news of n0 and n1, and one at 2 s has news of n1. With a
//! timeout of 3 s, the first message expires at 4 s. Only n0 is overdue then, because n1 belongs to
//! the newer message.
//!
//! A message is *pending* for a detector until that detector has found it overdue. A second
//! detector with a timeout of 5 s would keep the first message pending until 6 s. A message can be
//! removed once it is pending for no detector, or newer messages have all of its subjects.
//!
//! The event loop tells all detectors of a message, one after the other, but the message must be
//! stored only once. So only the first detector, the *writer*, stores it.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use hbsim_base::units::Time;

use super::Overdue;
use crate::event_log::Silence;
use crate::node_order::NodeIndex;
use crate::protocol::entry_set::{EntrySet, for_each_word};
use crate::protocol::prefetch::prefetch;

/// Outdated messages are removed after this many new ones.
const MESSAGES_BETWEEN_CLEANUPS: usize = 16;
/// Roughly how many messages a cleanup leaves. This is no limit, and only serves to estimate
/// memory.
const USUAL_MESSAGES_AFTER_CLEANUP: usize = 25;
/// The memory for each subject: one bit in each message that is stored just before a cleanup.
pub(super) const BYTES_PER_ENTRY: usize =
    (USUAL_MESSAGES_AFTER_CLEANUP + MESSAGES_BETWEEN_CLEANUPS).div_ceil(8);
/// The memory for each observer, however few subjects it has: the headers of these messages.
pub(super) const BYTES_PER_OBSERVER: usize = size_of::<Messages>()
    + (USUAL_MESSAGES_AFTER_CLEANUP + MESSAGES_BETWEEN_CLEANUPS) * size_of::<Header>();

/// One detector's view of the last messages of all observers.
pub(super) struct LastMessages {
    by_observer: Rc<RefCell<Vec<Messages>>>,
    /// The bit of the detector that owns this view.
    own_bit: DetectorMask,
    /// The bits of all detectors that share the messages.
    all_bits: DetectorMask,
}

/// A bit for each of the detectors that share the messages.
type DetectorMask = u64;
/// The bit of the first detector, whose view stores the messages for all.
const WRITER: DetectorMask = 1;

/// The last messages of one observer, the oldest first. A subject belongs to the newest one that
/// has its bit.
///
/// A detector clears messages in this order, so those that are pending for it are always the last
/// ones of the list. The same holds for the messages that are pending for any of several detectors.
#[derive(Clone, Default)]
struct Messages {
    headers: Vec<Header>,
    /// The subjects of all messages, as the 64-bit words of one [`EntrySet`] after the other.
    /// [`words_of`] says where those of a message are.
    words: Vec<u64>,
    words_per_message: usize,
    added_since_cleanup: usize,
}

#[derive(Clone, Copy)]
struct Header {
    arrived: Time,
    /// The detectors that have not cleared this message yet.
    pending_for: DetectorMask,
    /// False once all of its subjects have been found in newer messages.
    has_subjects: bool,
}

impl LastMessages {
    /// The most detectors that can share the messages.
    pub(super) const MAX_DETECTORS: usize = DetectorMask::BITS as usize;

    /// The views of this many detectors. The first is the writer, so its detector must learn of
    /// each message before the others.
    pub(super) fn shared_by(detector_count: usize, observer_count: usize) -> Vec<LastMessages> {
        let by_observer = Rc::new(RefCell::new(vec![Messages::default(); observer_count]));
        let bits = (0..detector_count).map(|number| WRITER << number);
        let all_bits = bits.clone().sum();
        bits.map(|own_bit| LastMessages { by_observer: Rc::clone(&by_observer), own_bit, all_bits })
            .collect()
    }

    #[inline(always)]
    fn is_writer(&self) -> bool {
        self.own_bit == WRITER
    }

    /// An observer starts to watch these subjects, and forgets all earlier messages. The start
    /// counts as a message with news of all of them.
    pub(super) fn start(&mut self, observer: NodeIndex, subjects: &EntrySet, now: Time) {
        if self.is_writer() {
            self.by_observer.borrow_mut()[observer] =
                Messages { words_per_message: subjects.words().len(), ..Messages::default() };
            self.add(observer, subjects, now);
        }
    }

    /// Stores a message with heartbeats of these subjects, as pending for all detectors. For any
    /// other view than the writer, the message is there already.
    #[inline]
    pub(super) fn add(&mut self, observer: NodeIndex, subjects: &EntrySet, now: Time) {
        if !self.is_writer() {
            // A cleanup may have removed a message without subjects at once.
            debug_assert!(
                subjects.is_empty()
                    || self.by_observer.borrow()[observer]
                        .headers
                        .last()
                        .is_some_and(|header| header.arrived == now),
                "the writer must learn of each message first"
            );
            return;
        }

        let messages = &mut self.by_observer.borrow_mut()[observer];
        messages.headers.push(Header {
            arrived: now,
            pending_for: self.all_bits,
            has_subjects: true,
        });
        // A set usually has two words, for which this loop is faster than `extend_from_slice`.
        for word in subjects.words() {
            messages.words.push(*word);
        }

        messages.added_since_cleanup += 1;
        if messages.added_since_cleanup == MESSAGES_BETWEEN_CLEANUPS {
            messages.remove_outdated();
        }
    }

    /// Calls `found` with the subjects of each pending message whose deadline has passed, the
    /// oldest first. Returns the earliest deadline that has not passed, or [`Time::NEVER`].
    ///
    /// `deadline_after` gives the deadline for an arrival time. `afterwards` says whether the
    /// overdue messages stay pending for this detector.
    #[inline(always)]
    pub(super) fn find_overdue(
        &mut self,
        observer: NodeIndex,
        now: Time,
        afterwards: Overdue,
        deadline_after: impl Fn(Time) -> Time,
        mut found: impl FnMut(&[u64], Silence),
    ) -> Time {
        let messages = &mut self.by_observer.borrow_mut()[observer];
        let words_per_message = messages.words_per_message;

        // An old message must not make a subject overdue of which there is newer news. That holds
        // for every timeout, so it does no harm that the other detectors see the compacted bits.
        let pending = messages.compact_pending(self.own_bit);

        for number in pending {
            let header = &mut messages.headers[number];
            if header.has_subjects {
                let since = header.arrived;
                let deadline = deadline_after(since);
                if deadline >= now {
                    return deadline; // Newer messages have no earlier deadlines.
                }
                found(
                    &messages.words[words_of(number, words_per_message)],
                    Silence { since, deadline },
                );
            }
            if let Overdue::Clear = afterwards {
                header.pending_for &= !self.own_bit;
            }
        }
        Time::NEVER
    }

    /// Loads the [`Messages`] of an observer into the processor's cache, without their contents.
    #[inline(always)]
    pub(super) fn prefetch(&self, observer: NodeIndex) {
        if self.is_writer() {
            prefetch(&self.by_observer.borrow()[observer]);
        }
    }

    /// Loads the memory into which the next message of an observer will go.
    #[inline(always)]
    pub(super) fn prefetch_next(&self, observer: NodeIndex) {
        if self.is_writer() {
            let Messages { headers, words, .. } = &self.by_observer.borrow()[observer];
            if let Some(header) = headers.last()
                && let Some(word) = words.last()
            {
                prefetch(header);
                prefetch(word);
            }
        }
    }
}

impl Messages {
    /// Compacts the messages that are pending for any of `detectors`, and returns their numbers.
    ///
    /// To *compact* is to leave each subject only in its newest message. For example, the messages
    /// `{n0, n1}`, `{n2}`, `{n1, n2}` become `{n0}`, `{}`, `{n1, n2}`.
    #[inline]
    fn compact_pending(&mut self, detectors: DetectorMask) -> Range<usize> {
        let words_per_message = self.words_per_message;
        let mut in_newer = EntrySet::with_words(words_per_message);
        let in_newer = &mut in_newer.words_mut()[..words_per_message];

        // Go from the newest message back, and collect the subjects seen so far in `in_newer`.
        // The loop ends at the first message that is not pending, so it also finds the range.
        let mut pending = self.headers.len()..self.headers.len();
        while pending.start > 0 && self.headers[pending.start - 1].pending_for & detectors != 0 {
            pending.start -= 1;
            let words = &mut self.words[words_of(pending.start, words_per_message)];
            let mut remaining_bits = 0;
            for_each_word(words_per_message, |index| {
                words[index] &= !in_newer[index];
                in_newer[index] |= words[index];
                remaining_bits |= words[index];
            });
            self.headers[pending.start].has_subjects = remaining_bits != 0;
        }
        pending
    }

    /// Keeps only the messages that are pending for some detector and still have subjects, and
    /// moves them to the front.
    #[inline(never)]
    fn remove_outdated(&mut self) {
        let words_per_message = self.words_per_message;

        // The messages before this range are pending for nobody, and are overwritten or cut off.
        let pending_for_any = self.compact_pending(DetectorMask::MAX);
        let mut kept = 0;
        for number in pending_for_any {
            if !self.headers[number].has_subjects {
                continue;
            }
            self.headers[kept] = self.headers[number];
            let from = words_of(number, words_per_message).start;
            let to = words_of(kept, words_per_message).start;
            for_each_word(words_per_message, |index| {
                self.words[to + index] = self.words[from + index]
            });
            kept += 1;
        }

        self.headers.truncate(kept);
        self.words.truncate(kept * words_per_message);
        self.added_since_cleanup = 0;
    }
}

/// Where the subjects of the message with this number are in [`Messages::words`].
#[inline(always)]
fn words_of(number: usize, words_per_message: usize) -> Range<usize> {
    let start = number * words_per_message;
    start..start + words_per_message
}
