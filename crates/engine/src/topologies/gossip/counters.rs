//! A table with the heartbeat counters of all members.
//!
//! Gossip spends most of its time merging tables, so they are small. A table has the lower 16 bits
//! of each counter. The upper 16 bits follow only once a counter needs them, which is after 18
//! hours with an interval of a second.
//!
//! Where nodes leave as planned, heartbeats have even counters. An odd one says that its member has
//! left. So this news spreads like any heartbeat, and the counters of the next process replace it.

use std::borrow::Cow;

use smallvec::smallvec;

use crate::protocol::entry_set::{ENTRIES_PER_WORD, EntrySet};
use crate::protocol::followed::Entries;
use crate::protocol::prefetch::prefetch_all;

/// The bit of a counter that says that its member has left.
const LEFT: u32 = 1;

/// The table of a member.
#[derive(Clone, Debug)]
pub(super) struct Counters {
    members: u32,
    /// Whether the counters have the bit [`LEFT`].
    has_leaves: bool,
    words: Entries,
}

/// The counter of a member in the words of a table.
#[inline]
pub(super) fn counter_in(words: &[u16], members: usize, member: usize) -> u32 {
    let lower = words[member];
    let upper = words.get(members + member).copied().unwrap_or(0);
    u32::from(upper) << 16 | u32::from(lower)
}

impl Counters {
    /// All counters are zero.
    pub(super) fn new(members: usize, has_leaves: bool) -> Counters {
        Counters { members: members as u32, has_leaves, words: smallvec![0; members] }
    }

    #[inline]
    pub(super) fn members(&self) -> usize {
        self.members as usize
    }

    /// Loads the table into the cache. A short table is stored inside its node, and needs nothing.
    #[inline]
    pub(super) fn prefetch(&self) {
        if self.words.spilled() {
            prefetch_all(&self.words);
        }
    }

    /// The table as the payload of a message.
    #[inline]
    pub(super) fn words(&self) -> &[u16] {
        &self.words
    }

    #[inline]
    pub(super) fn get(&self, member: usize) -> u32 {
        counter_in(&self.words, self.members(), member)
    }

    #[inline]
    pub(super) fn set(&mut self, member: usize, counter: u32) {
        if counter > u32::from(u16::MAX) {
            self.words.resize(2 * self.members as usize, 0);
        }
        let words = self.words.as_mut_slice();
        words[member] = counter as u16;
        if let Some(upper) = words.get_mut(self.members as usize + member) {
            *upper = (counter >> 16) as u16;
        }
    }

    /// Sets the counter of a member that has had this many heartbeats.
    pub(super) fn start_at(&mut self, member: usize, heartbeats: u32) {
        self.set(member, if self.has_leaves { heartbeats.wrapping_mul(2) } else { heartbeats });
    }

    /// Raises the counter of a member. Where nodes leave, that is to the next even number.
    #[inline(always)]
    pub(super) fn count_heartbeat(&mut self, member: usize) {
        let skipped = if self.has_leaves { LEFT } else { 0 };
        self.set(member, (self.get(member) | skipped) + 1);
    }

    pub(super) fn mark_left(&mut self, member: usize) {
        self.set(member, self.get(member) | LEFT);
    }

    /// The entries of the members that have left.
    pub(super) fn left(&self) -> EntrySet {
        let mut left = EntrySet::none_of(self.members());
        let blocks = self.words[..self.members()].chunks(ENTRIES_PER_WORD);
        for (bits, block) in left.words_mut().iter_mut().zip(blocks) {
            let mut flags = [0; ENTRIES_PER_WORD];
            for (flag, counter) in flags.iter_mut().zip(block) {
                *flag = u8::from(u32::from(*counter) & LEFT != 0);
            }
            *bits = as_bits(&flags);
        }
        left
    }

    /// Takes over all counters that are higher in `theirs`. Returns the entries that have risen.
    #[inline(never)]
    pub(super) fn merge(&mut self, theirs: &[u16]) -> EntrySet {
        let members = self.members();
        let mut risen = EntrySet::none_of(members);
        if self.words.len().max(theirs.len()) > members {
            self.merge_with_upper_halves(theirs, risen.words_mut());
            return risen;
        }

        // The compiler makes the fastest code for blocks whose length it knows.
        let (blocks, rest) = self.words.as_chunks_mut::<ENTRIES_PER_WORD>();
        let (their_blocks, their_rest) = theirs.as_chunks::<ENTRIES_PER_WORD>();
        let bits = risen.words_mut();
        for number in 0..blocks.len() {
            bits[number] = merge_block(&mut blocks[number], &their_blocks[number]);
        }
        if !rest.is_empty() {
            bits[blocks.len()] = merge_block(rest, their_rest);
        }
        risen
    }

    /// Does the work of `merge` if one of the tables has counters of more than 16 bits.
    fn merge_with_upper_halves(&mut self, theirs: &[u16], risen: &mut [u64]) {
        let members = self.members();
        self.words.resize(2 * members, 0);
        let mut theirs = Cow::Borrowed(theirs);
        if theirs.len() == members {
            theirs.to_mut().resize(2 * members, 0);
        }
        let (lower, upper) = self.words.split_at_mut(members);
        let (their_lower, their_upper) = theirs.split_at(members);

        for (first, bits) in (0..members).step_by(ENTRIES_PER_WORD).zip(risen) {
            let block = first..members.min(first + ENTRIES_PER_WORD);
            let mine = lower[block.clone()].iter_mut().zip(&mut upper[block.clone()]);
            let theirs = their_lower[block.clone()].iter().zip(&their_upper[block]);
            let mut flags = [0; ENTRIES_PER_WORD];
            for (((lower, upper), (their_lower, their_upper)), flag) in
                mine.zip(theirs).zip(&mut flags)
            {
                // Without branches, the compiler can vectorize this loop.
                let has_risen =
                    (*their_upper > *upper) | ((*their_upper == *upper) & (*their_lower > *lower));
                *flag = u8::from(has_risen);
                *lower = if has_risen { *their_lower } else { *lower };
                *upper = (*upper).max(*their_upper);
            }
            *bits = as_bits(&flags);
        }
    }
}

/// Takes over the higher ones of up to 64 counters. Returns a bit for each that has risen.
#[inline(always)]
fn merge_block(mine: &mut [u16], theirs: &[u16]) -> u64 {
    let mut all_flags = [0; ENTRIES_PER_WORD];
    let flags = &mut all_flags[..mine.len()];
    let theirs = &theirs[..mine.len()];
    // `zip` would not be inlined, and costs a third of a short table.
    for entry in 0..mine.len() {
        let ahead = theirs[entry].saturating_sub(mine[entry]);
        flags[entry] = u8::from(ahead != 0);
        mine[entry] = mine[entry].wrapping_add(ahead);
    }
    as_bits(&all_flags)
}

/// Packs flags that are 0 or 1 into the bits of a word. One by one, that would take five times as
/// long as the merge.
#[inline(always)]
fn as_bits(flags: &[u8; ENTRIES_PER_WORD]) -> u64 {
    /// A product with this number has the lowest bits of all eight bytes in its highest byte.
    const GATHER: u64 = 0x0102_0408_1020_4080;
    let (groups, _) = flags.as_chunks::<8>();
    let mut bytes = [0; 8];
    for group in 0..bytes.len() {
        [.., bytes[group]] = u64::from_le_bytes(groups[group]).wrapping_mul(GATHER).to_le_bytes();
    }
    u64::from_le_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_higher_counter_wins_whether_or_not_it_fits_into_16_bits() {
        let values = [0, 1, 32_768, 65_535, 65_536, 65_537, 131_071, 131_072, u32::MAX];
        let pairs = values.into_iter().flat_map(|mine| values.map(|theirs| (mine, theirs)));
        // The entries are in whole blocks, and in the rest after them.
        for ((mine, theirs), entry) in pairs.flat_map(|pair| [1, 63, 64, 130].map(|at| (pair, at)))
        {
            let [mut my_table, their_table] = [mine, theirs].map(|counter| {
                let mut table = Counters::new(133, false);
                table.set(entry, counter);
                table
            });
            let risen = my_table.merge(their_table.words());
            assert_eq!(
                (my_table.get(entry), risen),
                (mine.max(theirs), EntrySet::of(133, (theirs > mine).then_some(entry))),
                "{mine}, {theirs}"
            );
        }
    }
}
