//! Results for single pairs of an observer and a subject.

use crate::engine::cluster::Pair;
use crate::units::time::Span;

/// The maximum number of pairs that a run records separately. All pairs count in the sums.
pub const MAX_PAIRS: usize = 100_000;

/// Results for a pair with at least one wrong opinion or crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct PairStats {
    /// The observer and the subject.
    pub pair: Pair,
    /// How long both were up while the observer watched the subject; `None` if it started or stopped watching
    /// while it was up, because only the sum over all pairs is known then.
    pub watched: Option<Span>,
    /// Wrong opinions that began after the warm-up.
    pub wrong_opinions: u64,
    /// How many of them have an unknown duration.
    pub censored: u64,
    /// Wrong opinions whose end is known, including those from the warm-up.
    pub wrong_opinion_ends: u64,
    /// How long the observer had a wrong opinion, including those from the warm-up.
    pub wrong_opinion_time: Span,
    /// Crashes of the subject that the observer should have detected.
    pub crashes: u64,
    /// How many of them it detected.
    pub detected: u64,
    /// How many of them ended before it detected them.
    pub missed: u64,
    /// The sum of the detection times.
    pub detection: Span,
}

impl PairStats {
    /// A pair without results.
    pub const fn empty(pair: Pair) -> PairStats {
        PairStats {
            pair,
            watched: None,
            wrong_opinions: 0,
            censored: 0,
            wrong_opinion_ends: 0,
            wrong_opinion_time: Span::ZERO,
            crashes: 0,
            detected: 0,
            missed: 0,
            detection: Span::ZERO,
        }
    }

    /// Crashes that were not detected when the run ended.
    pub const fn pending(&self) -> u64 {
        self.crashes - self.detected - self.missed
    }
}
