//! A set of entries of a table, with one bit for each.
//!
//! In gossip, a *table* has an *entry* with the heartbeat counter of each member, and one message
//! can raise hundreds of these counters. As bits of a `u64` *word*, 64 entries are handled in one
//! step. For example, the entries 0, 2 and 65 are the two words `[0b101, 0b10]`.

use smallvec::SmallVec;

/// How many entries a word has.
pub(crate) const ENTRIES_PER_WORD: usize = u64::BITS as usize;
/// Sets for up to 1024 entries need no allocation. The tables of larger clusters usually have only
/// a sample of the members: see `followed.rs`.
const INLINE_WORDS: usize = 16;

/// Some of the entries of a table. Sets that are combined must belong to tables of the same size.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct EntrySet(SmallVec<u64, INLINE_WORDS>);

impl EntrySet {
    /// An empty set for a table of this size.
    #[inline]
    pub(crate) fn none_of(table_len: usize) -> EntrySet {
        EntrySet::with_words(table_len.div_ceil(ENTRIES_PER_WORD))
    }

    /// An empty set with this many words.
    #[inline(always)]
    pub(crate) fn with_words(word_count: usize) -> EntrySet {
        if word_count > INLINE_WORDS {
            return EntrySet(SmallVec::from(vec![0; word_count]));
        }

        // A buffer of a known size is cleared without a call of a function. `inline_with_length`
        // would copy it word by word, which costs gossip a tenth more instructions.
        let mut words = SmallVec::inline([0; INLINE_WORDS]);
        words.truncate(word_count);
        EntrySet(words)
    }

    /// The set of the `chosen` entries of a table of this size.
    pub(crate) fn of(table_len: usize, chosen: impl IntoIterator<Item = usize>) -> EntrySet {
        let mut set = EntrySet::none_of(table_len);
        for entry in chosen {
            set.insert(entry);
        }
        set
    }

    /// The lowest bit of the first word is entry 0.
    #[inline]
    pub(crate) fn words(&self) -> &[u64] {
        &self.0
    }

    #[inline]
    pub(crate) fn words_mut(&mut self) -> &mut [u64] {
        &mut self.0
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.iter().next().is_none()
    }

    #[inline]
    pub(crate) fn contains(&self, entry: usize) -> bool {
        self.0[entry / ENTRIES_PER_WORD] & bit_of(entry) != 0
    }

    #[inline(always)]
    pub(crate) fn contains_all(&self, other: &EntrySet) -> bool {
        // Without an early exit, the compiler handles several words at once.
        let mine = self.words();
        let theirs = &other.words()[..mine.len()];
        let mut missing = 0;
        for_each_word(mine.len(), |word| missing |= theirs[word] & !mine[word]);
        missing == 0
    }

    #[inline]
    pub(crate) fn insert(&mut self, entry: usize) {
        self.0[entry / ENTRIES_PER_WORD] |= bit_of(entry);
    }

    #[inline]
    pub(crate) fn remove(&mut self, entry: usize) {
        self.0[entry / ENTRIES_PER_WORD] &= !bit_of(entry);
    }

    #[inline]
    pub(crate) fn insert_all(&mut self, other: &EntrySet) {
        self.insert_words(other.words());
    }

    /// Inserts all entries of another set, which is given by its words.
    #[inline]
    pub(crate) fn insert_words(&mut self, words: &[u64]) {
        self.combine(words, |mine, theirs| mine | theirs);
    }

    #[inline]
    pub(crate) fn remove_all(&mut self, other: &EntrySet) {
        self.combine(other.words(), |mine, theirs| mine & !theirs);
    }

    /// The entries that are not in `other`.
    #[inline(always)]
    pub(crate) fn without(&self, other: &EntrySet) -> EntrySet {
        let mut rest = EntrySet::with_words(self.0.len());
        rest.insert_all(self);
        rest.remove_all(other);
        rest
    }

    #[inline(always)]
    fn combine(&mut self, theirs: &[u64], combined: impl Fn(u64, u64) -> u64) {
        let mine = self.words_mut();
        let theirs = &theirs[..mine.len()];
        for_each_word(mine.len(), |word| mine[word] = combined(mine[word], theirs[word]));
    }

    /// The entries in ascending order.
    #[inline]
    pub(crate) fn iter(&self) -> SetBits<'_> {
        SetBits::of(self.words())
    }
}

/// The positions of the bits that are set in some words.
pub(crate) struct SetBits<'a> {
    words: &'a [u64],
    next_word: usize,
    /// The bits of the word before `next_word` that have not been returned yet.
    bits: u64,
}

impl SetBits<'_> {
    #[inline]
    pub(crate) fn of(words: &[u64]) -> SetBits<'_> {
        SetBits { words, next_word: 0, bits: 0 }
    }
}

impl Iterator for SetBits<'_> {
    type Item = usize;

    #[inline(always)]
    fn next(&mut self) -> Option<usize> {
        while self.bits == 0 {
            self.bits = *self.words.get(self.next_word)?;
            self.next_word += 1;
        }
        let entry = (self.next_word - 1) * ENTRIES_PER_WORD + self.bits.trailing_zeros() as usize;
        // This clears the lowest bit that is set.
        self.bits &= self.bits - 1;
        Some(entry)
    }
}

/// Calls `step` with the position of each word of a set.
#[inline(always)]
pub(crate) fn for_each_word(word_count: usize, mut step: impl FnMut(usize)) {
    // The sample of a large cluster usually has about 100 entries, which are two words. Preparing
    // a loop for them takes longer than the work.
    if word_count == 2 {
        step(0);
        step(1);
        return;
    }
    for word in 0..word_count {
        step(word);
    }
}

/// The bit of an entry in its word.
#[inline]
pub(crate) fn bit_of(entry: usize) -> u64 {
    1 << (entry % ENTRIES_PER_WORD)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn it_behaves_like_a_tree_at_every_size() {
        for size in [1, 63, 64, 65, 1024, 1025] {
            let [one, other] = [2, 3].map(|step| BTreeSet::from_iter((0..size).step_by(step)));
            let set = |tree: &BTreeSet<usize>| EntrySet::of(size, tree.iter().copied());
            let mut union = set(&one);
            union.insert_all(&set(&other));

            assert_eq!(BTreeSet::from_iter(union.iter()), &one | &other);
            assert_eq!(set(&one).without(&set(&other)), set(&(&one - &other)));
            assert_eq!(set(&one).contains_all(&set(&other)), one.is_superset(&other));
            assert!(union.contains_all(&set(&other)) && union.without(&union).is_empty());
        }
    }
}
