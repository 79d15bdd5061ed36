//! A table with a 32-bit heartbeat counter for each member.
//!
//! Merging a received table keeps the higher counter of each member, and tells which counters have
//! risen. Merging `[8 3 5]` into `[7 4 5]` gives `[8 4 5]`, and only entry 0 has risen.
//!
//! A counter is addressed by its *entry*, which is its position in the table. That differs from the
//! id of its member if only a sample of the members is followed.
//!
//! # Layout
//!
//! Gossip spends most of its time merging, so tables are kept small. A *narrow* table stores only
//! the lower 16 bits of each counter. When a counter outgrows them, which takes 18 hours with an
//! interval of a second, the table becomes *wide*: the upper halves of all counters are appended.
//!
//! ```text
//!          counters       stored 16-bit words
//! narrow   7, 65535, 5    [7, 65535, 5]
//! wide     7, 65536, 5    [7, 0, 5,  0, 1, 0]
//! ```
//!
//! Tables are processed in *blocks* of 64 entries, because an [`EntrySet`] has one `u64` for each
//! block. A loop first writes one byte, 0 or 1, for each entry, which the compiler can vectorize.
//! [`pack_flags`] then turns these 64 *flags* into the bits of the set.
//!
//! # Planned leaves
//!
//! If the scenario has planned leaves, a member counts 2, 4, 6, and announces its leave with the
//! next odd number, 7. So a leave spreads like any heartbeat, and a higher even counter overrides
//! it when the member returns.

use std::borrow::Cow;

use crate::protocol::entry_set::{ENTRIES_PER_WORD, EntrySet};
use crate::protocol::followed::WordPerEntry;
use crate::protocol::prefetch::prefetch_all;

/// The bit of a counter that says that its member has left.
const HAS_LEFT: u32 = 1;

/// The table of a member.
#[derive(Clone, Debug)]
pub(super) struct Counters {
    /// The number of entries.
    len: u32,
    /// Whether the counters have the bit [`HAS_LEFT`].
    has_leaves: bool,
    /// The lower halves of all counters, followed in a wide table by their upper halves.
    words: WordPerEntry,
}

/// Reads a counter from the words of a narrow or a wide table with `len` entries.
#[inline]
pub(super) fn counter_in(words: &[u16], len: usize, entry: usize) -> u32 {
    let lower = words[entry];
    let upper = words.get(len + entry).copied().unwrap_or(0);
    u32::from(upper) << 16 | u32::from(lower)
}

impl Counters {
    /// All counters are zero.
    pub(super) fn new(len: usize, has_leaves: bool) -> Counters {
        Counters { len: len as u32, has_leaves, words: std::iter::repeat_n(0, len).collect() }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len as usize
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
    pub(super) fn get(&self, entry: usize) -> u32 {
        counter_in(&self.words, self.len(), entry)
    }

    #[inline]
    pub(super) fn set(&mut self, entry: usize, counter: u32) {
        if counter > u32::from(u16::MAX) {
            self.widen();
        }
        let words = self.words.as_mut_slice();
        words[entry] = counter as u16;
        if let Some(upper) = words.get_mut(self.len as usize + entry) {
            *upper = (counter >> 16) as u16;
        }
    }

    /// Appends upper halves of zero, unless the table is wide already.
    #[inline]
    fn widen(&mut self) {
        self.words.resize(2 * self.len(), 0);
    }

    /// Sets the counter of a member that has had this many heartbeats.
    pub(super) fn start_at(&mut self, entry: usize, heartbeats: u32) {
        self.set(entry, if self.has_leaves { heartbeats.wrapping_mul(2) } else { heartbeats });
    }

    /// Raises the counter of a member. Where nodes leave, that is to the next even number.
    #[inline(always)]
    pub(super) fn count_heartbeat(&mut self, entry: usize) {
        // Setting the bit first makes both 6 and 7 continue with 8.
        let leave_bit = if self.has_leaves { HAS_LEFT } else { 0 };
        self.set(entry, (self.get(entry) | leave_bit) + 1);
    }

    pub(super) fn mark_left(&mut self, entry: usize) {
        self.set(entry, self.get(entry) | HAS_LEFT);
    }

    /// The entries whose counter has the bit [`HAS_LEFT`].
    pub(super) fn entries_that_left(&self) -> EntrySet {
        let mut left = EntrySet::none_of(self.len());
        let blocks = self.words[..self.len()].chunks(ENTRIES_PER_WORD);
        for (bits, block) in left.words_mut().iter_mut().zip(blocks) {
            let mut flags = [0; ENTRIES_PER_WORD];
            for (flag, counter) in flags.iter_mut().zip(block) {
                *flag = u8::from(u32::from(*counter) & HAS_LEFT != 0);
            }
            *bits = pack_flags(&flags);
        }
        left
    }

    /// Takes over all counters that are higher in `theirs`. Returns the entries that have risen.
    #[inline(never)]
    pub(super) fn merge(&mut self, theirs: &[u16]) -> EntrySet {
        let len = self.len();
        let mut risen = EntrySet::none_of(len);
        let is_either_wide = self.words.len().max(theirs.len()) > len;
        if is_either_wide {
            self.merge_wide(theirs, risen.words_mut());
            return risen;
        }

        // The compiler makes the fastest code for blocks whose length it knows.
        let (blocks, rest) = self.words.as_chunks_mut::<ENTRIES_PER_WORD>();
        let (their_blocks, their_rest) = theirs.as_chunks::<ENTRIES_PER_WORD>();
        let bits = risen.words_mut();
        for block in 0..blocks.len() {
            bits[block] = merge_narrow_block(&mut blocks[block], &their_blocks[block]);
        }
        if !rest.is_empty() {
            bits[blocks.len()] = merge_narrow_block(rest, their_rest);
        }
        risen
    }

    /// Merges two tables of which at least one is wide. Writes one bit mask per block to `risen`.
    fn merge_wide(&mut self, theirs: &[u16], risen: &mut [u64]) {
        let len = self.len();
        self.widen();
        // The received table is only copied if it must be widened, too.
        let mut theirs = Cow::Borrowed(theirs);
        if theirs.len() == len {
            theirs.to_mut().resize(2 * len, 0);
        }
        let (lower_halves, upper_halves) = self.words.split_at_mut(len);
        let (their_lower_halves, their_upper_halves) = theirs.split_at(len);

        for (first, bits) in (0..len).step_by(ENTRIES_PER_WORD).zip(risen) {
            let block = first..len.min(first + ENTRIES_PER_WORD);
            let my_block =
                lower_halves[block.clone()].iter_mut().zip(&mut upper_halves[block.clone()]);
            let their_block =
                their_lower_halves[block.clone()].iter().zip(&their_upper_halves[block]);
            let mut flags = [0; ENTRIES_PER_WORD];
            for ((my_counter, their_counter), flag) in my_block.zip(their_block).zip(&mut flags) {
                let (lower, upper) = my_counter;
                let (their_lower, their_upper) = their_counter;

                // The upper halves decide, and the lower ones break a tie. Unlike `||` and `&&`,
                // `|` and `&` do not branch, so the compiler can vectorize this loop.
                let has_risen =
                    (*their_upper > *upper) | ((*their_upper == *upper) & (*their_lower > *lower));
                *flag = u8::from(has_risen);
                *lower = if has_risen { *their_lower } else { *lower };
                *upper = (*upper).max(*their_upper);
            }
            *bits = pack_flags(&flags);
        }
    }
}

/// Takes over the higher ones of up to 64 counters. Returns a bit for each that has risen.
#[inline(always)]
fn merge_narrow_block(mine: &mut [u16], theirs: &[u16]) -> u64 {
    let mut all_flags = [0; ENTRIES_PER_WORD];
    let flags = &mut all_flags[..mine.len()];
    let theirs = &theirs[..mine.len()];
    // This loop uses indices because `zip` would not be inlined, which costs a third of the time
    // for a short table.
    for entry in 0..mine.len() {
        // `ahead` is 0 unless their counter is higher, so adding it gives the maximum of the two.
        let ahead = theirs[entry].saturating_sub(mine[entry]);
        flags[entry] = u8::from(ahead != 0);
        mine[entry] = mine[entry].wrapping_add(ahead);
    }
    pack_flags(&all_flags)
}

/// Sets bit `i` of the result to `flags[i]`: `[1, 0, 1, 1, 0, …]` becomes `0b1101`.
///
/// One multiplication packs eight flags. Packing them one by one would take five times as long as
/// the merge itself.
#[inline(always)]
fn pack_flags(flags: &[u8; ENTRIES_PER_WORD]) -> u64 {
    /// In eight bytes that are read as a `u64`, flag `i` is bit `8 * i`. This factor has the bits
    /// `56 - 7 * i`, so multiplying copies flag `i` to bit `56 + i`, in the highest byte. All other
    /// copies land outside that byte, and never on the same bit, so nothing carries.
    const GATHER: u64 = 0x0102_0408_1020_4080;
    let (groups, _) = flags.as_chunks::<8>();
    let mut bytes = [0; 8];
    for group in 0..bytes.len() {
        let product = u64::from_le_bytes(groups[group]).wrapping_mul(GATHER);
        bytes[group] = (product >> 56) as u8;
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
