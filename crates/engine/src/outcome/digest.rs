//! A 128-bit hash of the results of a run.
//!
//! It only covers what hbsim publishes, so a change inside the engine leaves it alone unless a
//! result changes.
//!
//! It covers integers in a fixed order, never formatted text or floating-point numbers. So it is
//! the same on all platforms.

use std::fmt;

use hbsim_base::units::{Span, Time};

use super::message_counts::MessageCounts;
use super::run_outcome::{Durations, Outcome};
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
    /// The digest of a run.
    pub(crate) fn of_run(outcome: &Outcome, traffic: &MessageCounts) -> Digest {
        let mut digest = Digest::default();
        digest.add_outcome(outcome);
        digest.add_traffic(traffic);
        digest
    }

    fn add_outcome(&mut self, outcome: &Outcome) {
        for crash in &outcome.crashes {
            self.add_all(&[
                crash.node.0.into(),
                crash.at.nanos(),
                crash.outcome(Span::ZERO) as u64,
            ]);
            self.add_time(crash.restarted);
            self.add_time(crash.declared);
            self.add_time(crash.first_detected);
            self.add_time(crash.majority_detected);
            self.add_time(crash.all_detected);
        }

        if let Some((time, node)) = outcome.first_false_positive {
            self.add_all(&[time.nanos(), node.0.into()]);
        }
        self.add_all(&outcome.false_positives_by_cause);
        self.add_all(&outcome.wrong_opinions_by_cause);
        self.add_all(&[
            outcome.false_positives_at_start,
            outcome.stuck_down,
            outcome.wrong_opinions_total(),
            outcome.wrong_opinions_ended,
            outcome.wrong_opinions_checksum,
            outcome.flaps,
        ]);
        for nanos in [
            outcome.undetected_downtime_nanos,
            outcome.false_downtime_nanos,
            outcome.wrong_opinion_nanos + outcome.outdated_opinion_nanos,
            outcome.pair_nanos,
            outcome.node_nanos - outcome.unwatched_node_nanos,
            outcome.unmonitored_nanos.unwrap_or(0),
            outcome.split_brain_nanos.unwrap_or(0),
        ] {
            self.add_wide(nanos);
        }

        if let Some(leadership) = outcome.leadership {
            self.add_all(&[leadership.elections, leadership.unnecessary_elections]);
            self.add_wide(leadership.leaderless_nanos);
            self.add_wide(leadership.two_leaders_nanos);
        }
        if let Some(restarts) = outcome.restarts {
            self.add_all(&[restarts.count, restarts.unnecessary, restarts.repeated]);
            self.add_wide(restarts.downtime_nanos);
        }
        if let Some(leaves_and_joins) = outcome.leaves_and_joins {
            self.add(leaves_and_joins.leaves);
            self.add_durations(leaves_and_joins.known);
            self.add_durations(leaves_and_joins.joins);
        }
        if let Some(silences) = outcome.silent_regions {
            self.add_durations(silences);
            self.add(outcome.out_of_sight.nanos());
        }
    }

    fn add_traffic(&mut self, traffic: &MessageCounts) {
        let MessageCounts { sent, delivered, lost, dropped, blocked, .. } = traffic;
        for by_kind in [sent, delivered, lost, dropped, blocked] {
            self.add_all(by_kind);
        }
        self.add_all(&[traffic.bytes, traffic.busiest_node_messages]);
        if let Some(wait_times) = traffic.wait_times {
            self.add_all(&[wait_times.handled, wait_times.waited, wait_times.longest.nanos()]);
            self.add_wide(wait_times.total_nanos);
        }
    }

    fn add_durations(&mut self, durations: Durations) {
        self.add(durations.count);
        self.add_wide(durations.nanos);
    }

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
    fn add(&mut self, word: u64) {
        self.lanes = [
            mix(self.lanes[0] ^ word),
            mix(self.lanes[1].rotate_left(32) ^ word).wrapping_add(self.lanes[0]),
        ];
    }

    /// Adds several numbers in order.
    fn add_all(&mut self, words: &[u64]) {
        for word in words {
            self.add(*word);
        }
    }

    /// Adds another digest.
    pub fn add_digest(&mut self, other: Digest) {
        self.add_all(&other.lanes);
    }

    /// Adds a 128-bit number.
    fn add_wide(&mut self, wide: u128) {
        self.add(wide as u64);
        self.add((wide >> 64) as u64);
    }

    /// Adds a time, or `None` for an event that did not happen.
    fn add_time(&mut self, time: Option<Time>) {
        self.add(time.unwrap_or(Time::NEVER).nanos());
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:016x}", self.lanes[0], self.lanes[1])
    }
}
