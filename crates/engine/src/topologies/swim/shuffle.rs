//! Random permutations that need no memory: the item at each position is computed from a key.
//!
//! Every member probes all others in its own random order. Stored lists would need N² entries.
//! Instead, this is a generalised Feistel cipher with cycle walking (Black and Rogaway, "Ciphers
//! with Arbitrary Finite Domains", 2002). It encrypts pairs (left, right) on a grid with room for
//! all items, and adds modulo the sides of the grid instead of using exclusive or.
//!
//! For example, 10 items lie on a grid of 3 × 4, where position 7 is the pair (1, 3). Each round
//! shifts one coordinate by a hash of the other. That can be undone, so no two pairs get the same
//! result. A result of 10 or 11 is no item, so it is encrypted again ("cycle walking").

use crate::protocol::rng::mix;

/// Permutations of the numbers below `len`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shuffle {
    len: u32,
    /// The sides of the grid. An item is `left * right_size + right`.
    left_size: u32,
    right_size: u32,
    /// A pair of rounds changes each coordinate once.
    round_pairs: u64,
}

/// The maximum length of a short list.
const SHORT_LIST: u32 = 64;
/// Rounds for a short list. With fewer rounds, some permutations would be measurably more frequent
/// than others.
const ROUNDS_OF_SHORT_LIST: u64 = 20;
/// Rounds for a long list, where frequencies of permutations cannot be measured.
const ROUNDS_OF_LONG_LIST: u64 = 10;

impl Shuffle {
    /// Permutations of `len` items, at least one.
    pub(super) fn of(len: u32) -> Shuffle {
        // The grid is about square, and `right_size` is even. If both sides were odd, each round
        // would be an even permutation, so half of all permutations could never occur.
        let mut right_size = 2;
        while u64::from(right_size) * u64::from(right_size) < u64::from(len) {
            right_size += 2;
        }
        let rounds = if len <= SHORT_LIST { ROUNDS_OF_SHORT_LIST } else { ROUNDS_OF_LONG_LIST };
        Shuffle { len, left_size: len.div_ceil(right_size), right_size, round_pairs: rounds / 2 }
    }

    /// The item at `position` in the permutation that `key` determines. `position` must be below
    /// the length.
    #[inline]
    pub(super) fn item(self, key: u64, position: u32) -> u32 {
        let mut item = position;
        // This ends, because repeating a permutation leads back to `position` at the latest.
        loop {
            item = self.encipher(key, item);
            if item < self.len {
                return item;
            }
        }
    }

    #[inline]
    fn encipher(self, key: u64, item: u32) -> u32 {
        let mut left = item / self.right_size;
        let mut right = item % self.right_size;
        for round in 0..self.round_pairs {
            // Each coordinate is moved by a hash of the other. The input of the hash has the other
            // in its lower 32 bits, then a bit that says which one it is, and then the round.
            let hash = mix(key ^ (round << 33 | u64::from(right)));
            left = rotated(left, self.left_size, hash);
            let hash = mix(key ^ (round << 33 | 1 << 32 | u64::from(left)));
            right = rotated(right, self.right_size, hash);
        }
        left * self.right_size + right
    }
}

/// Adds a random number below `size` to `value`, modulo `size`.
#[inline]
fn rotated(value: u32, size: u32, bits: u64) -> u32 {
    // Multiplying and shifting scales 32 random bits to `0..size` without a division.
    let moved = value + (((bits >> 32) * u64::from(size)) >> 32) as u32;
    if moved < size { moved } else { moved - size }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};

    fn chi2<'a>(counts: impl Iterator<Item = &'a u32>, expected: f64) -> f64 {
        let differences = counts.map(|count| f64::from(*count) - expected);
        differences.map(|difference| difference * difference / expected).sum()
    }

    fn order(len: u32, key: u64) -> Vec<u32> {
        (0..len).map(|position| Shuffle::of(len).item(key, position)).collect()
    }

    #[test]
    fn every_permutation_contains_every_item_once() {
        for len in (1..200).chain([255, 256, 257, 999, 1000, 4095, 9_999, 65_537]) {
            for key in [0, 1, mix(u64::from(len))] {
                let mut items = order(len, key);
                items.sort_unstable();
                assert!(items.into_iter().eq(0..len), "{len} items with key {key}");
            }
        }
    }

    /// The chi² statistic over all permutations must be within five standard deviations.
    #[test]
    fn all_orders_of_a_short_list_are_equally_likely() {
        for (len, orders) in [(2, 2), (3, 6), (4, 24), (5, 120), (6, 720)] {
            let mut keys =
                RandomStreams::new(7, 0).of(RandomPurpose::PeerChoice).at(u64::from(len), 0);
            let mut seen: BTreeMap<Vec<u32>, u32> = BTreeMap::new();
            let each = 300;
            for _ in 0..each * orders {
                *seen.entry(order(len, keys.bits())).or_default() += 1;
            }
            assert_eq!(seen.len(), orders as usize, "different permutations of {len} items");
            let chi2 = chi2(seen.values(), f64::from(each));
            let freedom = f64::from(orders - 1);
            let deviations = (chi2 - freedom) / f64::sqrt(2.0 * freedom);
            assert!(
                deviations.abs() < 5.0,
                "{len} items: chi² {chi2} with {freedom} degrees of freedom"
            );
        }
    }

    /// A long list has too many permutations to count, so only the positions are checked.
    #[test]
    fn each_item_is_equally_likely_at_each_position() {
        const LEN: u32 = SHORT_LIST + 7;
        let mut cells = vec![0_u32; (LEN * LEN) as usize];
        let mut keys = RandomStreams::new(8, 0).of(RandomPurpose::PeerChoice).at(0, 0);
        let each = 400;
        for _ in 0..each * LEN {
            for (position, item) in (0..).zip(order(LEN, keys.bits())) {
                cells[(position * LEN + item) as usize] += 1;
            }
        }
        let expected = f64::from(each);
        let chi2 = chi2(cells.iter(), expected);
        let freedom = f64::from((LEN - 1) * (LEN - 1));
        assert!(
            (chi2 - freedom).abs() < 5.0 * f64::sqrt(2.0 * freedom),
            "chi² {chi2} of {freedom}"
        );
    }
}
