//! The subjects that have missed a deadline without any heartbeat since the run began.
//!
//! This changes no opinion. But if the first heartbeats need 5 s to spread and the timeout is 3 s,
//! the wrong opinions at 3 s are effects of the start, and the scorer keeps them out of its rates.

use hbsim_base::units::Time;

use crate::event_log::Silence;
use crate::protocol::EntrySet;

/// The subjects of one observer. `None` stands for the empty set, which is the usual case.
#[derive(Default)]
pub(super) struct NeverHeard(Option<Box<EntrySet>>);

/// How many of some subjects were never heard.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Share {
    None,
    Mixed,
    All,
}

impl NeverHeard {
    /// These subjects have missed a deadline. `words` are the bits of their [`EntrySet`].
    #[inline(always)]
    pub(super) fn note_silence(&mut self, words: &[u64], silence: Silence) {
        // A silence that began with the run means that no heartbeat has come yet. Any later
        // silence began with a heartbeat.
        if silence.since == Time::ZERO {
            self.insert(words);
        } else if self.0.is_some() {
            self.remove(words);
        }
    }

    #[cold]
    fn insert(&mut self, words: &[u64]) {
        let set = self.0.get_or_insert_with(|| Box::new(EntrySet::with_words(words.len())));
        set.insert_words(words);
    }

    #[cold]
    fn remove(&mut self, words: &[u64]) {
        let Some(set) = &mut self.0 else { return };
        let mut heard = EntrySet::with_words(words.len());
        heard.insert_words(words);
        set.remove_all(&heard);
        if set.is_empty() {
            self.0 = None;
        }
    }

    #[inline(always)]
    pub(super) fn contains(&self, entry: usize) -> bool {
        self.0.as_ref().is_some_and(|set| set.contains(entry))
    }

    #[inline(always)]
    pub(super) fn share_of(&self, subjects: &EntrySet) -> Share {
        let Some(set) = &self.0 else { return Share::None };
        let heard = subjects.without(set);
        if heard == *subjects {
            Share::None
        } else if heard.is_empty() {
            Share::All
        } else {
            Share::Mixed
        }
    }
}
