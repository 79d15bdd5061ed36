//! Gamma latencies: several exponential waits in a row, such as a path of `shape` busy hops.
//!
//! The standard deviation is mean / √shape. 1 is the exponential distribution, and 100 is almost
//! constant. Below 1, most messages are fast and a few very slow.

use std::fmt;

use hbsim_base::config::required;
use hbsim_base::statistics::special::{
    inverse_regularised_gamma, regularised_gamma, regularised_gamma_beyond,
};
use hbsim_base::units::Span;
use rand_distr::Distribution;

use super::{DurationDistribution, mean_part_above};
use crate::protocol::Random;

hbsim_base::table! {
    /// The gamma distribution: the sum of several exponential waiting times.
    pub struct Gamma {
        /// The mean of the distribution.
        mean: Span = required("20ms").above(0),
        /// The shape parameter k of the gamma distribution. 1 gives the exponential distribution,
        /// and a larger k gives less variance.
        shape: f64 = required("2.0").between(0.01, 1000),
        /// The mean of one wait, in seconds.
        #[serde(skip)]
        scale: f64 => mean.seconds() / shape,
        /// Prepared for this shape and scale (Marsaglia and Tsang, 2000).
        #[serde(skip)]
        sampler: rand_distr::Gamma<f64> => rand_distr::Gamma::new(shape, scale).ok()?,
    }
}

impl DurationDistribution for Gamma {
    fn draw(&self, stream: &mut Random) -> Span {
        Span::from_seconds(self.sampler.sample(stream))
    }

    fn cdf(&self, seconds: f64) -> f64 {
        regularised_gamma(self.shape, seconds / self.scale)
    }

    fn tail(&self, seconds: f64) -> f64 {
        regularised_gamma_beyond(self.shape, seconds / self.scale)
    }

    fn quantile(&self, level: f64) -> f64 {
        self.scale * inverse_regularised_gamma(self.shape, level)
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        // The share of the mean that comes from latencies below the limit is the `cdf` of a gamma
        // distribution with shape + 1.
        let below = self.mean.seconds() * regularised_gamma(self.shape + 1.0, limit / self.scale);
        below + mean_part_above(limit, 1.0 - self.cdf(limit))
    }
}

impl fmt::Display for Gamma {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "gamma, mean {}, shape {}", self.mean, self.shape)
    }
}
