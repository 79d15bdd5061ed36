//! Weibull latencies: retries, bursts, congestion.
//!
//! 63 % of the messages do not exceed `scale`. With `shape` 1 it is the exponential distribution.
//! Above 1, slow messages are rarer; 3.6 is almost symmetric. Below 1 the tail is longer, as
//! measured on congested wide-area paths.
//!
//! A latency is `scale` × wait^(1 / `shape`), where the *wait* is exponential with a mean of 1.

use std::fmt;

use hbsim_base::config::required;
use hbsim_base::statistics::special::regularised_gamma;
use hbsim_base::units::Span;
use rand_distr::{Distribution, Exp1};

use super::{DurationDistribution, mean_part_above};
use crate::protocol::Random;

hbsim_base::table! {
    /// The Weibull distribution.
    pub struct Weibull {
        /// The scale parameter λ of the Weibull distribution: 63 % of all durations are at most
        /// this long.
        scale: Span = required("20ms").above(0),
        /// The shape parameter k of the Weibull distribution. 1 gives the exponential distribution,
        /// and a smaller k gives a heavier tail.
        shape: f64 = required("2.0").between(0.01, 1000),
        #[serde(skip)]
        scale_seconds: f64 => scale.seconds(),
        /// 1 / `shape`.
        #[serde(skip)]
        power: f64 => 1.0 / shape,
    }
}

impl Weibull {
    /// The exponential random variable that gives a latency of `seconds`.
    fn exponential_wait(&self, seconds: f64) -> f64 {
        libm::pow(seconds / self.scale_seconds, self.shape)
    }
}

impl DurationDistribution for Weibull {
    fn draw(&self, stream: &mut Random) -> Span {
        let wait: f64 = Exp1.sample(stream);
        Span::from_seconds(self.scale_seconds * libm::pow(wait, self.power))
    }

    fn cdf(&self, seconds: f64) -> f64 {
        -libm::expm1(-self.exponential_wait(seconds))
    }

    fn tail(&self, seconds: f64) -> f64 {
        libm::exp(-self.exponential_wait(seconds))
    }

    fn quantile(&self, level: f64) -> f64 {
        self.scale_seconds * libm::pow(-libm::log1p(-level), self.power)
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        // The part of the mean from latencies below the limit is an incomplete gamma function.
        let gamma_shape = 1.0 + self.power;
        let wait = self.exponential_wait(limit);
        let below =
            self.scale_seconds * libm::tgamma(gamma_shape) * regularised_gamma(gamma_shape, wait);
        below + mean_part_above(limit, libm::exp(-wait))
    }
}

impl fmt::Display for Weibull {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "weibull, scale {}, shape {}", self.scale, self.shape)
    }
}
