//! The attempts that fail in the network even without a fault.
//!
//! They are a constant share of all attempts, so they need no steps. A request is taken to reach a
//! node at once, but may have used up some of its retries on the way.

use super::queue::Attempts;

pub(super) struct UsualNetwork {
    /// The share of attempts that fail.
    pub failing: f64,
    /// The shares of the requests that get through after 0, 1, 2 … failures. If a tenth of the
    /// attempts fail, these are 0.9, 0.09, 0.009.
    getting_through: Attempts,
}

impl UsualNetwork {
    /// Each request has this many `attempts`.
    pub(super) fn new(failing: f64, attempts: usize) -> UsualNetwork {
        let getting_through = (0..attempts)
            .map(|failures| libm::pow(failing, failures as f64) * (1.0 - failing))
            .collect();
        UsualNetwork { failing, getting_through }
    }

    /// How many attempts each request has.
    pub(super) fn attempts(&self) -> usize {
        self.getting_through.len()
    }

    /// How many of these requests get through after 0, 1, 2 … failures. A rate gives rates.
    pub(super) fn arrivals(&self, requests: f64) -> impl Iterator<Item = f64> {
        self.getting_through.iter().map(move |share| share * requests)
    }

    /// The chance that this many attempts all fail.
    pub(super) fn fails_all(&self, attempts: usize) -> f64 {
        libm::pow(self.failing, attempts as f64)
    }
}
