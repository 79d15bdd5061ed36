//! A table with the heartbeat counters of all members.
//!
//! Gossip spends most of its time merging tables, so they are small. A table has the lower 16 bits
//! of each counter. The upper 16 bits follow only once a counter needs them, which is after 18
//! hours with an interval of a second.
//!
//! Where nodes leave as planned, heartbeats have even counters. An odd one says that its member has
//! left. So this news spreads like any heartbeat, and the counters of the next process replace it.

use smallvec::smallvec;

use crate::engine::protocol::followed::Entries;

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
    u32::from(words[member])
        | words.get(members + member).map_or(0, |upper| u32::from(*upper) << 16)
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

    #[inline]
    pub(super) fn has_left(&self, member: usize) -> bool {
        self.get(member) & LEFT != 0
    }

    /// Copies the higher counters of `newer.len()` members, starting at `first`. Sets `newer[i]` to
    /// zero unless the counter has increased.
    #[inline(never)]
    pub(super) fn merge(&mut self, theirs: &[u16], first: usize, newer: &mut [u16]) {
        if theirs.len() > self.words.len() {
            self.words.resize(theirs.len(), 0);
        }
        let members = self.members();
        let (lower, upper) = self.words.split_at_mut(members);
        let (their_lower, their_upper) = theirs.split_at(members);
        let entries = first..first + newer.len();
        let (lower, their_lower) = (&mut lower[entries.clone()], &their_lower[entries]);

        if upper.is_empty() {
            // `zip` would not be inlined, and costs a third of a short table.
            for entry in 0..newer.len() {
                // This is how far they are ahead, or zero. Adding it gives the higher counter.
                newer[entry] = their_lower[entry].saturating_sub(lower[entry]);
                lower[entry] = lower[entry].wrapping_add(newer[entry]);
            }
            return;
        }

        // This table has upper halves. Theirs may have none yet.
        let entries = lower.iter_mut().zip(their_lower).zip(newer);
        let zeros = vec![0; members - their_upper.len()];
        let their_upper = if their_upper.is_empty() { &zeros } else { their_upper };
        let uppers = upper[first..].iter_mut().zip(&their_upper[first..]);
        for (((lower, their_lower), newer), (upper, their_upper)) in entries.zip(uppers) {
            // Without branches, the compiler can vectorize this loop.
            *newer = u16::from(
                (*their_upper > *upper) | (*their_upper == *upper) & (*their_lower > *lower),
            );
            let all_bits_if_newer = newer.wrapping_neg();
            *lower = (*their_lower & all_bits_if_newer) | (*lower & !all_bits_if_newer);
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
                let mut table = Counters::new(3, false);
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
