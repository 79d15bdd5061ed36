//! Every message has the same latency: a network without jitter.
//!
//! Messages never overtake each other, and a timeout is never exceeded because of jitter.

use std::fmt;

use hbsim_base::config::required;
use hbsim_base::units::Span;

use super::DurationDistribution;
use crate::protocol::{Random, Sampler};

hbsim_base::table! {
    /// Always the same duration.
    pub struct Constant {
        /// The constant duration.
        value: Span = required("10ms"),
    }
}

impl Constant {
    /// Every message has the latency `value`.
    pub(crate) const fn of(value: Span) -> Constant {
        Constant { value }
    }
}

impl DurationDistribution for Constant {
    #[inline]
    fn draw(&self, _stream: &mut Random) -> Span {
        self.value
    }

    fn cdf(&self, seconds: f64) -> f64 {
        if seconds >= self.value.seconds() { 1.0 } else { 0.0 }
    }

    fn quantile(&self, _level: f64) -> f64 {
        self.value.seconds()
    }

    fn capped_mean(&self, limit: f64) -> f64 {
        self.value.seconds().min(limit)
    }
}

impl Sampler for Constant {
    fn latency(&self, _: Random) -> Span {
        self.value
    }
}

impl fmt::Display for Constant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "constant {}", self.value)
    }
}
