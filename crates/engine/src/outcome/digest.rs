//! A 128-bit hash of the results of a run.
//!
//! It covers integers in a fixed order, never formatted text or floating-point numbers. So it is
//! the same on all platforms.

use std::fmt;

use hbsim_base::units::Time;

use crate::protocol::rng::mix;

/// A 128-bit hash in two 64-bit halves.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
pub struct Digest {
    lanes: [u64; 2],
}

impl Default for Digest {
    fn default() -> Self {
        // The fractional parts of the square roots of 2 and 3.
        Digest { lanes: [0x6a09_e667_f3bc_c908, 0xbb67_ae85_84ca_a73b] }
    }
}

impl Digest {
    /// The digest of a text.
    pub fn from_text(text: &str) -> Digest {
        let mut digest = Digest::default();
        digest.add(text.len() as u64);
        for bytes in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..bytes.len()].copy_from_slice(bytes);
            digest.add(u64::from_le_bytes(word));
        }
        digest
    }

    /// Adds a number. The second half also takes in the first, so the two do not hash alike.
    pub(crate) fn add(&mut self, word: u64) {
        self.lanes = [
            mix(self.lanes[0] ^ word),
            mix(self.lanes[1].rotate_left(32) ^ word).wrapping_add(self.lanes[0]),
        ];
    }

    /// Adds several numbers in order.
    pub(crate) fn add_all(&mut self, words: &[u64]) {
        for word in words {
            self.add(*word);
        }
    }

    /// Adds another digest.
    pub fn add_digest(&mut self, other: Digest) {
        self.add_all(&other.lanes);
    }

    /// Adds a 128-bit number.
    pub(crate) fn add_wide(&mut self, wide: u128) {
        self.add(wide as u64);
        self.add((wide >> 64) as u64);
    }

    /// Adds a time, or `None` for an event that did not happen.
    pub(crate) fn add_time(&mut self, time: Option<Time>) {
        self.add(time.unwrap_or(Time::NEVER).nanos());
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:016x}", self.lanes[0], self.lanes[1])
    }
}
