//! Estimates and confidence intervals from independent runs.
//!
//! Every number that the simulator reports is an [`Estimate`]: a value with its 95 % confidence interval. The
//! interval is missing if the runs do not support one.
//!
//! | question                                   | answer                       |
//! |--------------------------------------------|------------------------------|
//! | How large is it on average?                | [`mean`]                     |
//! | What is the share, or the average per unit? | [`ratio`]                   |
//! | How often does a rare event happen?        | [`rate()`], [`count`], [`sum`] |
//! | What do 99 % of the cases not exceed?      | [`PooledSamples`], [`quantile`] |
//! | Do two designs differ?                     | [`paired_ratio`]             |
//!
//! Only runs are independent: events within one run are correlated, so a thousand events of one run
//! count for less than a thousand events of a thousand runs. [`ratio`] therefore compares runs.
//! [`rate()`] and [`PooledSamples`] estimate the correlation, and widen their exact intervals
//! accordingly.
//!
//! Results are identical on every platform: functions such as `exp` come from `libm`, and sums are
//! computed from left to right.

// Test tables contain more digits than a float has.
#![cfg_attr(test, allow(clippy::excessive_precision))]

mod means;
mod paired;
mod poisson;
mod quantiles;
pub mod special;

pub use means::{mean, ratio};
pub use paired::{Measured, RUNS_TO_COMPARE, paired_ratio};
pub use poisson::{Bursts, count, rate, share, sum};
pub use quantiles::{PooledSamples, observations_to_bound, quantile};

/// A value with its 95 % confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Estimate {
    /// The point estimate.
    pub value: f64,
    /// The 95 % confidence interval. `None` if it is unknown, for example after a single run. That is
    /// different from an interval of zero width, which means certainty.
    pub interval: Option<Interval>,
}

/// A confidence interval: it contains the true value in 95 of 100 repetitions of the study.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    /// The lower limit; `f64::NEG_INFINITY` if unknown.
    pub low: f64,
    /// The upper limit; `f64::INFINITY` if unknown.
    pub high: f64,
}

/// A value with the limits of its uncertainty. A goal is met only if `high` meets it.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Bounds {
    /// The lower limit.
    pub low: f64,
    /// The estimate.
    pub value: f64,
    /// The upper limit; infinite if there is none.
    pub high: f64,
}

impl Bounds {
    /// The larger of two unknown values.
    pub fn max(self, other: Bounds) -> Bounds {
        Bounds {
            low: self.low.max(other.low),
            value: self.value.max(other.value),
            high: self.high.max(other.high),
        }
    }
}

impl From<Option<Estimate>> for Bounds {
    /// What is unknown counts as the worst case: the limits are 0 and infinity, and a missing value
    /// is infinite.
    fn from(estimate: Option<Estimate>) -> Bounds {
        let interval = estimate.and_then(|estimate| estimate.interval);
        Bounds {
            low: interval.map_or(0.0, |interval| interval.low.max(0.0)),
            value: estimate.map_or(f64::INFINITY, |estimate| estimate.value),
            high: interval.map_or(f64::INFINITY, |interval| interval.high),
        }
    }
}

/// The probability that a two-sided 95 % confidence interval leaves out on each side.
pub const TAIL: f64 = 0.025;

/// With fewer runs, the variance between them is too uncertain to correct an exact interval.
pub const ENOUGH_RUNS: usize = 10;

impl Estimate {
    /// The estimate multiplied by `factor`.
    pub fn scaled(self, factor: f64) -> Estimate {
        let scale = |interval: Interval| Interval {
            low: interval.low * factor,
            high: interval.high * factor,
        };
        Estimate { value: self.value * factor, interval: self.interval.map(scale) }
    }
}
