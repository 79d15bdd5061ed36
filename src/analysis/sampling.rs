//! What single faults do to a cluster.
//!
//! A trial is a short plain run with one fault. `table` has the faults of a review: how soon each
//! is detected, and up to which length it does no harm. Times are in seconds.

mod table;
mod trials;

pub(crate) use table::{Baseline, Detection, TIMER_ERROR};
pub(crate) use trials::Trials;

use crate::base::statistics::Bounds;

/// How much is simulated. Each effort has seeds of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Effort {
    /// A fault that does no harm in this many trials counts as harmless.
    pub trials: usize,
}

impl Effort {
    /// For the steps of a search. Its result is confirmed.
    pub(crate) const ROUGH: Effort = Effort { trials: 50 };
    /// For a promise. Harm in 1 % of the cases shows in these trials with a probability of 95 %.
    pub(crate) const FULL: Effort = Effort { trials: 300 };

    /// What is compared with a goal. A few trials only give an estimate.
    pub(crate) fn decisive(self, result: Bounds) -> f64 {
        if self == Effort::ROUGH { result.value } else { result.high }
    }
}
