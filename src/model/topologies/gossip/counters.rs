//! A table with the heartbeat counters of all members.
//!
//! Gossip spends most of its time merging tables, so they are small. A table has the lower 16 bits
//! of each counter. The upper 16 bits follow only once a counter needs them, which is after 18
//! hours with an interval of a second.

use smallvec::smallvec;

use crate::engine::protocol::followed::Entries;

/// The table of a member.
#[derive(Clone, Debug)]
pub(super) struct Counters {
    members: usize,
    words: Entries,
}

/// The counter of a member in the words of a table.
#[inline]
pub(super) fn counter_in(words: &[u16], members: usize, member: usize) -> u32 {
    u32::from(words[member])
        | words.get(members + member).map_or(0, |upper| u32::from(*upper) << 16)
}

impl Counters {
    /// All counters are zero.
    pub(super) fn new(members: usize) -> Counters {
        Counters { members, words: smallvec![0; members] }
    }

    #[inline]
    pub(super) fn members(&self) -> usize {
        self.members
    }

    /// The table as the payload of a message.
    #[inline]
    pub(super) fn words(&self) -> &[u16] {
        &self.words
    }

    #[inline]
    pub(super) fn get(&self, member: usize) -> u32 {
        counter_in(&self.words, self.members, member)
    }

    #[inline]
    pub(super) fn set(&mut self, member: usize, counter: u32) {
        if counter > u32::from(u16::MAX) {
            self.words.resize(2 * self.members, 0);
        }
        self.words[member] = counter as u16;
        if let Some(upper) = self.words.get_mut(self.members + member) {
            *upper = (counter >> 16) as u16;
        }
    }

    /// Copies the higher counters of `newer.len()` members, starting at `first`. Sets `newer[i]` to
    /// zero unless the counter has increased.
    #[inline(never)]
    pub(super) fn merge(&mut self, theirs: &[u16], first: usize, newer: &mut [u16]) {
        if theirs.len() > self.words.len() {
            self.words.resize(theirs.len(), 0);
        }
        let (lower, upper) = self.words.split_at_mut(self.members);
        let (their_lower, their_upper) = theirs.split_at(self.members);
        let entries = first..first + newer.len();
        let (lower, their_lower) = (&mut lower[entries.clone()], &their_lower[entries]);
        if upper.is_empty() {
            // `zip` would not be inlined, and costs a third of a short table.
            for entry in 0..newer.len() {
                newer[entry] = their_lower[entry].saturating_sub(lower[entry]);
                lower[entry] = lower[entry].wrapping_add(newer[entry]);
            }
            return;
        }
        let entries = lower.iter_mut().zip(their_lower).zip(newer);
        let zeros = vec![0; self.members - their_upper.len()];
        let their_upper = if their_upper.is_empty() { &zeros } else { their_upper };
        let uppers = upper[first..].iter_mut().zip(&their_upper[first..]);
        for (((lower, their_lower), newer), (upper, their_upper)) in entries.zip(uppers) {
            // Without branches, the compiler can vectorize this loop.
            *newer = u16::from(
                (*their_upper > *upper) | (*their_upper == *upper) & (*their_lower > *lower),
            );
            *lower ^= (*lower ^ *their_lower) & newer.wrapping_neg();
            *upper = (*upper).max(*their_upper);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_higher_counter_wins_whether_or_not_it_fits_into_16_bits() {
        let values = [0, 1, 32_768, 65_535, 65_536, 65_537, 131_071, 131_072, u32::MAX];
        for (mine, theirs) in
            values.into_iter().flat_map(|mine| values.map(|theirs| (mine, theirs)))
        {
            let [mut my_table, their_table] = [mine, theirs].map(|counter| {
                let mut table = Counters::new(3);
                table.set(1, counter);
                table
            });
            let mut newer = [0; 2];
            my_table.merge(their_table.words(), 1, &mut newer);
            assert_eq!(
                (my_table.get(1), newer.map(|mark| mark != 0)),
                (mine.max(theirs), [theirs > mine, false]),
                "{mine}, {theirs}"
            );
        }
    }
}
