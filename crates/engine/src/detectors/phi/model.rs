//! Converts the threshold of the phi accrual detector into the length of a silence.
//!
//! A silence has φ = −log₁₀ p, where p is the probability that an interval between two heartbeats
//! is at least that long. So a threshold of 8 asks for the silence with p = 10⁻⁸:
//!
//! ```text
//! normal         p = the tail beyond y standard deviations    y = 5.6
//! logistic       p = 1 / (1 + exp(logistic_exponent(y)))      y = 5.2
//! exponential    p = exp(−y), after y mean intervals          y = 18.4
//! ```
//!
//! [`Model::factor`] solves these equations for y. It works with the *depth* −ln p, because p
//! itself underflows for high thresholds.

use core::f64::consts::LN_10;

use hbsim_base::config::Keyword;
use hbsim_base::statistics::special::normal_quantile_of_depth;
use serde::{Deserialize, Serialize};

/// How the intervals between heartbeats are assumed to be distributed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Model {
    /// Normal, with the learned mean and standard deviation.
    Normal,
    /// Akka's approximation of the normal distribution by a logistic function. It differs from 3
    /// standard deviations on: where the normal distribution gives φ = 8, Akka gives 9.3, and for
    /// 10 it gives 12.3.
    ///
    /// Akka computes exp(−y(1.5976 + 0.070566 y²)), which underflows at y = 21.6, where its φ jumps
    /// from 323.6 to infinity. Here φ is exact everywhere. So results differ for thresholds above
    /// 323.6 only.
    Logistic,
    /// Exponential, with the learned mean, as in Cassandra.
    Exponential,
}

impl Keyword for Model {}

impl Model {
    /// Whether it uses the standard deviation of the intervals.
    pub(crate) fn has_deviation(self) -> bool {
        self != Model::Exponential
    }

    /// How many standard deviations after the mean φ reaches `threshold`; for `exponential`, how
    /// many means after the last heartbeat. Always finite.
    pub(crate) fn factor(self, threshold: f64) -> f64 {
        /// The cube of the result must fit into a double.
        const MAX_DEPTH: f64 = 1e300;

        let depth = (threshold * LN_10).min(MAX_DEPTH);
        match self {
            Model::Normal => normal_quantile_of_depth(depth),
            // The exponent must be ln(exp(depth) − 1). The first form is precise for a small depth,
            // and the second cannot overflow for a large one.
            Model::Logistic if depth < 1.0 => {
                inverse_of_logistic_exponent(libm::log(libm::expm1(depth)))
            }
            Model::Logistic => {
                inverse_of_logistic_exponent(depth + libm::log1p(-libm::exp(-depth)))
            }
            Model::Exponential => depth,
        }
    }
}

// The coefficients of Akka's approximation.
const LINEAR: f64 = 1.5976;
const CUBIC: f64 = 0.070_566;

/// Akka's y(1.5976 + 0.070566 y²), and its derivative.
fn logistic_exponent(y: f64) -> (f64, f64) {
    (y * (LINEAR + CUBIC * y * y), LINEAR + 3.0 * CUBIC * y * y)
}

/// The inverse of [`logistic_exponent`], by Newton's method. The curve is odd and gets steeper away
/// from zero, so the steps approach the root from one side.
fn inverse_of_logistic_exponent(exponent: f64) -> f64 {
    /// A safe limit; a few steps are enough.
    const MAX_STEPS: u32 = 100;
    let target = exponent.abs();

    // Either term alone reaches the target later than their sum, so this is above the root.
    let mut y = libm::cbrt(target / CUBIC).min(target / LINEAR);
    for _ in 0..MAX_STEPS {
        let (found, slope) = logistic_exponent(y);
        let next = y - (found - target) / slope;
        // Exact steps would only go down and stay positive, so the precision is exhausted.
        if next >= y || next <= 0.0 {
            break;
        }
        y = next;
    }
    y.copysign(exponent)
}

#[cfg(test)]
mod tests;
