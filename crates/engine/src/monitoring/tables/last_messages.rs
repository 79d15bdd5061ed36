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
//! A message is *pending* for a detector until that detector has found it overdue and cleared it. A
//! second detector with a timeout of 5 s would keep the first message pending until 6 s. A message
//! is *outdated*, and can be removed, if it is pending for no detector, or if newer messages have
//! all of its subjects.

use std::cell::RefCell;
use std::rc::Rc;

use hbsim_base::units::Time;

use super::Overdue;
use crate::node_order::NodeIndex;
use crate::protocol::entry_set::{EntrySet, for_each_word};
use crate::protocol::prefetch::prefetch;

/// Outdated messages are removed after this many new ones. About 25 are not outdated, so this
/// takes little memory and little time.
const MESSAGES_BETWEEN_CLEANUPS: usize = 16;
/// The memory for each subject: a bit in each of these messages.
pub(super) const BYTES_PER_ENTRY: usize = 6;

/// One detector's view of the last messages of all observers.
pub(super) struct LastMessages {
    by_observer: Rc<RefCell<Vec<Messages>>>,
    /// The bit of the detector that owns this view.
    own_bit: DetectorMask,
    /// The bits of all detectors that share the messages.
    all: DetectorMask,
}

/// A bit for each of the detectors that share the messages.
type DetectorMask = u64;
/// All detectors are told of each message, but it must be stored only once. So only the first
/// detector writes, and the others read.
const FIRST_DETECTOR: DetectorMask = 1;

/// The last messages of one observer, the oldest first. A subject belongs to the newest one that
/// has its bit.
#[derive(Clone, Default)]
struct Messages {
    headers: Vec<Header>,
    /// The subjects of all messages, as the 64-bit words of one [`EntrySet`] after the other.
    /// Message `n` begins at `n * words_per_message`.
    words: Vec<u64>,
    words_per_message: usize,
    /// How many have been added since outdated ones were removed.
    added: usize,
}

#[derive(Clone, Copy)]
struct Header {
    /// When it arrived.
    time: Time,
    /// The detectors that have not cleared this message yet.
    pending_for: DetectorMask,
    /// False once all of its subjects have been found in newer messages.
    has_subjects: bool,
}

impl LastMessages {
    /// The most detectors that can share them.
    pub(super) const MAX_DETECTORS: usize = DetectorMask::BITS as usize;

    /// The views of this many detectors, which must learn of each message in this order.
    pub(super) fn shared_by(detectors: usize, observers: usize) -> Vec<LastMessages> {
        let by_observer = Rc::new(RefCell::new(vec![Messages::default(); observers]));
        let bits = (0..detectors).map(|number| FIRST_DETECTOR << number);
        let all = bits.clone().sum();
        bits.map(|own_bit| LastMessages { by_observer: Rc::clone(&by_observer), own_bit, all })
            .collect()
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, observer: NodeIndex) {
        if self.own_bit == FIRST_DETECTOR {
            prefetch(&self.by_observer.borrow()[observer]);
        }
    }

    /// Loads the memory into which the next message of an observer will go.
    #[inline(always)]
    pub(super) fn prefetch_next(&self, observer: NodeIndex) {
        if self.own_bit == FIRST_DETECTOR {
            let Messages { headers, words, .. } = &self.by_observer.borrow()[observer];
            if let Some(header) = headers.last()
                && let Some(word) = words.last()
            {
                prefetch(header);
                prefetch(word);
            }
        }
    }

    /// An observer starts to watch these subjects, and forgets all earlier messages.
    pub(super) fn start(&mut self, observer: NodeIndex, subjects: &EntrySet, now: Time) {
        if self.own_bit == FIRST_DETECTOR {
            self.by_observer.borrow_mut()[observer] =
                Messages { words_per_message: subjects.words().len(), ..Messages::default() };
        }
        self.add(observer, subjects, now);
    }

    /// An observer has received heartbeats of these subjects.
    #[inline]
    pub(super) fn add(&mut self, observer: NodeIndex, subjects: &EntrySet, now: Time) {
        if self.own_bit != FIRST_DETECTOR {
            return;
        }
        let messages = &mut self.by_observer.borrow_mut()[observer];
        messages.headers.push(Header { time: now, pending_for: self.all, has_subjects: true });
        // For the two words of a sample, this is faster than a call of `extend_from_slice`.
        for word in subjects.words() {
            messages.words.push(*word);
        }

        messages.added += 1;
        if messages.added == MESSAGES_BETWEEN_CLEANUPS {
            messages.remove_outdated();
        }
    }

    /// Calls `visit` with the arrival time and the subjects of each pending message, the oldest
    /// first. `visit` returns whether the message is overdue. The first that is not ends the
    /// search, because all later messages have later deadlines.
    #[inline(always)]
    pub(super) fn visit_overdue(
        &mut self,
        observer: NodeIndex,
        afterwards: Overdue,
        mut visit: impl FnMut(Time, &[u64]) -> bool,
    ) {
        let messages = &mut self.by_observer.borrow_mut()[observer];
        let length = messages.words_per_message;
        let oldest = messages.keep_newest_of_each_subject(self.own_bit);
        for number in oldest..messages.headers.len() {
            let header = &mut messages.headers[number];
            let words = &messages.words[number * length..][..length];
            if header.has_subjects && !visit(header.time, words) {
                return;
            }
            if let Overdue::Clear = afterwards {
                header.pending_for &= !self.own_bit;
            }
        }
    }
}

impl Messages {
    /// Removes each subject from all but its newest message, as far back as one of these detectors
    /// waits for them. Returns the number of the oldest such message.
    #[inline]
    fn keep_newest_of_each_subject(&mut self, detectors: DetectorMask) -> usize {
        let length = self.words_per_message;
        let mut in_newer = EntrySet::with_words(length);
        let in_newer = &mut in_newer.words_mut()[..length];

        // Go from the newest message back, and collect the subjects seen so far in `in_newer`. Old
        // messages are cleared first, so nothing is pending before the first cleared one.
        let mut oldest = self.headers.len();
        while oldest > 0 && self.headers[oldest - 1].pending_for & detectors != 0 {
            oldest -= 1;
            let words = &mut self.words[oldest * length..][..length];
            let mut any_left = 0;
            for_each_word(length, |word| {
                words[word] &= !in_newer[word];
                in_newer[word] |= words[word];
                any_left |= words[word];
            });
            self.headers[oldest].has_subjects = any_left != 0;
        }
        oldest
    }

    /// Removes the messages for which no detector waits, or whose subjects are all in newer ones.
    #[inline(never)]
    fn remove_outdated(&mut self) {
        let length = self.words_per_message;
        let mut kept = 0;
        let oldest = self.keep_newest_of_each_subject(DetectorMask::MAX);
        for number in oldest..self.headers.len() {
            if !self.headers[number].has_subjects {
                continue;
            }
            self.headers[kept] = self.headers[number];
            for_each_word(length, |word| {
                self.words[kept * length + word] = self.words[number * length + word]
            });
            kept += 1;
        }

        self.headers.truncate(kept);
        self.words.truncate(kept * length);
        self.added = 0;
    }
}
