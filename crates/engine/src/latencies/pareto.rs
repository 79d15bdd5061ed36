//! Pareto latencies: a heavy tail. Most messages are fast, and a few are extremely slow.
//!
//! `scale` is the lowest latency, and the typical one. Twice the latency is exceeded 2^shape times
//! less often. If `shape` is at most 2 the standard deviation is infinite, and at most 1 the mean,
//! too. No timeout is long enough to be safe; add a `cap` for a realistic limit.

use std::f64::consts::LOG2_E;
use std::fmt;

use hbsim_base::config::required;
use hbsim_base::units::Span;
use rand_distr::{Distribution, Exp1};

use super::DurationDistribution;
use crate::protocol::Random;

hbsim_base::table! {
    /// The Pareto distribution, which has a heavy tail: a few durations are very long.
    pub struct Pareto {
        /// The scale parameter of the Pareto distribution, which is its minimum.
        scale: Span = required("20ms").above(0),
        /// The shape parameter α of the Pareto distribution. A smaller α gives a heavier tail: at 2
        /// or less the variance is infinite, and at 1 or less the mean is, too.
        shape: f64 = required("2.0").between(0.01, 1000),
        #[serde(skip)]
        scale_seconds: f64 => scale.seconds(),
        /// Doublings of the latency for each unit of an exponential random variable.
        #[serde(skip)]
        doublings: f64 => LOG2_E / shape,
    }
}

impl DurationDistribution for Pareto {
    fn draw(&self, stream: &mut Random) -> Span {
        // A latency is scale × e^(wait / shape). It is computed in base 2, which is faster.
        let wait: f64 = Exp1.sample(stream);
        Span::from_seconds(self.scale_seconds * libm::exp2(wait * self.doublings))
    }

    fn cdf(&self, seconds: f64) -> f64 {
        if seconds <= self.scale_seconds {
            return 0.0;
        }
        -libm::expm1(-self.shape * libm::log(seconds / self.scale_seconds))
    }

    fn tail(&self, seconds: f64) -> f64 {
        if seconds <= self.scale_seconds {
            return 1.0;
        }
        libm::exp(-self.shape * libm::log(seconds / self.scale_seconds))
    }

    fn quantile(&self, level: f64) -> f64 {
        self.scale_seconds * libm::exp(-libm::log1p(-level) / self.shape)
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        if limit <= self.scale_seconds {
            return limit;
        }

        // The mean is `scale` plus the integral of the tail from `scale` to the limit. In units of
        // `scale`, that integral is (1 − (scale / limit)^exponent) / exponent.
        let logarithm = libm::log(limit / self.scale_seconds);
        let exponent = self.shape - 1.0;
        let integral = if exponent == 0.0 {
            logarithm
        } else {
            -libm::expm1(-exponent * logarithm) / exponent
        };
        self.scale_seconds * (1.0 + integral)
    }
}

impl fmt::Display for Pareto {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "pareto, scale {}, shape {}", self.scale, self.shape)
    }
}
