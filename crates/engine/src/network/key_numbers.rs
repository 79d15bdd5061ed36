//! Assigns consecutive numbers to keys, such as links or nodes, in the order of their first use.
//!
//! Data per key can then be stored in vectors. The hash table is never iterated, so its order
//! cannot affect results.

use crate::protocol::rng::STEP;

/// Maps keys to consecutive numbers.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyNumbers {
    /// An open-addressing hash table of keys and numbers. Its size is a power of two.
    slots: Vec<Slot>,
    count: u32,
}

#[derive(Clone, Copy, Debug)]
struct Slot {
    key: u64,
    number: u32,
}

/// The number in a free slot.
const FREE: u32 = u32::MAX;

impl KeyNumbers {
    /// The number of `key`, and whether it is new. An unknown key gets the next number.
    pub(crate) fn number(&mut self, key: u64) -> (usize, bool) {
        // At most seven eighths of the slots are in use.
        if self.slots.len() * 7 <= self.count as usize * 8 {
            self.grow();
        }
        let position = self.position_for(key);
        let number = self.slots[position].number;
        if number != FREE {
            return (number as usize, false);
        }
        self.slots[position] = Slot { key, number: self.count };
        self.count += 1;
        (self.count as usize - 1, true)
    }

    /// The number of `key`, if it has one.
    #[inline]
    pub(crate) fn get(&self, key: u64) -> Option<usize> {
        if self.slots.is_empty() {
            return None;
        }
        let number = self.slots[self.position_for(key)].number;
        (number != FREE).then_some(number as usize)
    }

    /// The slot of `key`, or the free slot for it.
    #[inline]
    fn position_for(&self, key: u64) -> usize {
        let mask = self.slots.len() - 1;
        // Fibonacci hashing: `STEP` is 2^64 divided by the golden ratio, which spreads similar keys
        // evenly. The hash, as a fraction of 2^64, says how far into the table the search begins.
        let hash = key.wrapping_mul(STEP);
        let mut position = ((u128::from(hash) * self.slots.len() as u128) >> 64) as usize;
        while self.slots[position].number != FREE && self.slots[position].key != key {
            position = (position + 1) & mask;
        }
        position
    }

    fn grow(&mut self) {
        let size = (self.slots.len() * 2).max(16);
        let old_slots =
            std::mem::replace(&mut self.slots, vec![Slot { key: 0, number: FREE }; size]);
        for slot in old_slots.into_iter().filter(|slot| slot.number != FREE) {
            let position = self.position_for(slot.key);
            self.slots[position] = slot;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::KeyNumbers;

    #[test]
    fn a_key_keeps_its_number() {
        let mut numbers = KeyNumbers::default();
        let key = |link: u64| ((link % 7) << 32) + link / 7;
        for link in 0..10_000 {
            assert_eq!(numbers.get(key(link)), None);
            assert_eq!(numbers.number(key(link)), (link as usize, true));
            assert_eq!(numbers.get(key(link)), Some(link as usize));
            assert_eq!(numbers.number(key(link / 2)), (link as usize / 2, false));
        }
    }
}
