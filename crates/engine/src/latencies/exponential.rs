//! Exponential latencies: the time that a message waits for one busy server.
//!
//! The standard deviation equals `mean`. With a `floor` for the travel time it is a simple model of
//! queueing. Messages often overtake each other. Each `mean` added to a timeout makes false
//! suspicions e times rarer.

use std::fmt;

use hbsim_base::config::required;
use hbsim_base::units::Span;
use rand_distr::{Distribution, Exp1};

use super::DurationDistribution;
use crate::protocol::Random;

hbsim_base::table! {
    /// The exponential distribution: the waiting time in a busy queue.
    pub struct Exponential {
        /// The mean of the distribution.
        mean: Span = required("20ms").above(0),
        #[serde(skip)]
        mean_seconds: f64 => mean.seconds(),
    }
}

impl DurationDistribution for Exponential {
    fn draw(&self, stream: &mut Random) -> Span {
        let wait: f64 = Exp1.sample(stream);
        Span::from_seconds(self.mean_seconds * wait)
    }

    fn cdf(&self, seconds: f64) -> f64 {
        -libm::expm1(-seconds / self.mean_seconds)
    }

    fn tail(&self, seconds: f64) -> f64 {
        libm::exp(-seconds / self.mean_seconds)
    }

    fn quantile(&self, level: f64) -> f64 {
        -self.mean_seconds * libm::log1p(-level)
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        // This is the integral of the tail from 0 to the limit.
        self.mean_seconds * self.cdf(limit)
    }
}

impl fmt::Display for Exponential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "exponential, mean {}", self.mean)
    }
}
