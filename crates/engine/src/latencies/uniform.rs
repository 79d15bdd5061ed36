//! Uniform latencies: jitter of which only the range is known.
//!
//! There is no tail: a timeout that allows for `max` is never exceeded because of latency.

use std::fmt;

use hbsim_base::config::{TableReader, required};
use hbsim_base::units::Span;

use super::DurationDistribution;
use crate::protocol::Random;

hbsim_base::table! {
    /// All durations between two limits are equally likely.
    pub struct Uniform {
        /// The shortest duration.
        min: Span = required("5ms"),
        /// The longest duration. Must exceed `min`.
        max: Span = required("15ms"),
        /// `max` − `min` in seconds.
        #[serde(skip)]
        width: f64 => max.seconds() - min.seconds(),
    }
    check Uniform::check;
}

impl Uniform {
    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        let Uniform { min, max, .. } = self;
        if max <= min {
            let reason = format!("max {max} must exceed min {min}");
            table.report(
                "max",
                reason,
                "raise max; for a constant latency write kind = \"constant\"",
            );
        }
    }
}

impl DurationDistribution for Uniform {
    fn draw(&self, stream: &mut Random) -> Span {
        self.min + Span::from_seconds(stream.fraction() * self.width)
    }

    fn cdf(&self, seconds: f64) -> f64 {
        ((seconds - self.min.seconds()) / self.width).clamp(0.0, 1.0)
    }

    fn tail(&self, seconds: f64) -> f64 {
        ((self.max.seconds() - seconds) / self.width).clamp(0.0, 1.0)
    }

    fn quantile(&self, level: f64) -> f64 {
        // This form is exact at both ends.
        self.min.seconds() * (1.0 - level) + self.max.seconds() * level
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        // Latencies below the limit are uniform between `min` and the limit.
        let upper = self.max.seconds().min(limit);
        let min = self.min.seconds();
        if upper <= min {
            return limit;
        }
        0.5 * (min + upper) * self.cdf(upper) + upper * (1.0 - self.cdf(upper))
    }
}

impl fmt::Display for Uniform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "uniform from {} to {}", self.min, self.max)
    }
}
