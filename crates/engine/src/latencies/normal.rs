//! Normal latencies: a quiet network with symmetric jitter.
//!
//! The tail is very thin: ten standard deviations never occur. So this distribution makes every
//! timeout look good; the tail of real networks is at least that of the log-normal distribution.
//!
//! Negative values become zero: one in 741 if the mean is three standard deviations. `mean` and
//! `deviation` are the values before that.

use std::f64::consts::PI;
use std::fmt;

use hbsim_base::config::required;
use hbsim_base::statistics::special::{normal_cdf, normal_quantile};
use hbsim_base::units::Span;
use rand_distr::{Distribution, StandardNormal};

use super::DurationDistribution;
use crate::protocol::Random;

hbsim_base::table! {
    /// The normal distribution. Negative values become zero.
    pub struct Normal {
        /// The mean of the distribution.
        mean: Span = required("50ms"),
        /// The standard deviation. `stddev` means the same.
        deviation: Span = required("10ms").above(0).also_named("stddev"),
        #[serde(skip)]
        mean_seconds: f64 => mean.seconds(),
        #[serde(skip)]
        deviation_seconds: f64 => deviation.seconds(),
    }
}

impl Normal {
    /// The mean of max(latency − `from`, 0).
    fn mean_excess(&self, from: f64) -> f64 {
        let z = (self.mean_seconds - from) / self.deviation_seconds;
        let density = libm::exp(-0.5 * z * z) / (2.0 * PI).sqrt();
        self.deviation_seconds * (density + z * normal_cdf(z))
    }
}

impl DurationDistribution for Normal {
    fn draw(&self, stream: &mut Random) -> Span {
        let z: f64 = StandardNormal.sample(stream);
        // The conversion turns negative values into zero.
        Span::from_seconds(self.mean_seconds + self.deviation_seconds * z)
    }

    fn cdf(&self, seconds: f64) -> f64 {
        normal_cdf((seconds - self.mean_seconds) / self.deviation_seconds)
    }

    fn tail(&self, seconds: f64) -> f64 {
        normal_cdf((self.mean_seconds - seconds) / self.deviation_seconds)
    }

    fn quantile(&self, level: f64) -> f64 {
        (self.mean_seconds + self.deviation_seconds * normal_quantile(level)).max(0.0)
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        let above_limit = if limit < f64::INFINITY { self.mean_excess(limit) } else { 0.0 };
        self.mean_excess(0.0) - above_limit
    }
}

impl fmt::Display for Normal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "normal, mean {}, deviation {}", self.mean, self.deviation)
    }
}
