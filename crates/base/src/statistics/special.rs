//! Special functions for confidence intervals.
//!
//! Two functions are the basis: the regularised incomplete gamma function (Poisson counts) and the
//! regularised incomplete beta function (binomial shares, Student's t, ranks of order statistics).
//! Both use a series or a continued fraction, with Loader's saddle-point form of the leading
//! factor. This keeps about 12 digits where `exp(ln Γ ...)` would lose half of them. Inverses keep
//! the root in a bracket, so they terminate for every input.
//!
//! The crate statrs has both functions, but its incomplete beta function fails for the counts of a
//! long simulation. In version 0.19, `beta_reg(1e7, 1e7, 0.5)` gives 0.213 instead of 0.5, and
//! the inverse can take seconds.
//!
//! Arguments outside the domain of a function count as the nearest limit (a probability below 0
//! counts as 0) and never panic.

mod beta;
mod gamma;
mod limits;
mod normal;
mod root;
mod saddle_point;
mod student;

pub use gamma::{inverse_regularised_gamma, regularised_gamma, regularised_gamma_beyond};
pub use limits::clopper_pearson;
pub(crate) use limits::{order_ranks, poisson_limits};
pub use normal::{log_normal_tail, normal_cdf, normal_quantile, normal_quantile_of_depth};
pub use student::student_quantile;

/// Above this shape, the Wilson–Hilferty cube root is as precise as a sum of terms, about 10
/// digits, and faster.
const HUGE_SHAPE: f64 = 1e7;

/// The limit for any series or continued fraction. They need a small multiple of the square root of
/// the shape.
const MAX_TERMS: u32 = 200_000;

/// Inverses search for a logarithm between these limits, within which `exp` does not overflow.
const LOG_BRACKET: (f64, f64) = (-700.0, 700.0);

/// Lentz's method for continued fractions divides by this instead of by zero.
const TINY: f64 = 1e-300;

/// A series stops when a term is this small relative to the sum.
const NEGLIGIBLE: f64 = 1e-16;

/// The first levels of a continued fraction `D₀ + N₁ / (D₁ + N₂ / (D₂ + …))`, which is evaluated
/// from the front by Lentz's method (Press et al., "Numerical Recipes", section 5.2).
struct ContinuedFraction {
    /// The approximation so far.
    value: f64,
    /// The numerator of this approximation, divided by that of the one before.
    numerator_ratio: f64,
    /// The denominator of the approximation before, divided by that of this one.
    denominator_ratio: f64,
}

impl ContinuedFraction {
    /// Adds levels until the value no longer changes. `level(i)` is `(Nᵢ, Dᵢ)`, from `i = 1` on.
    #[inline]
    fn evaluate(self, mut level: impl FnMut(f64) -> (f64, f64)) -> f64 {
        let ContinuedFraction { mut value, mut numerator_ratio, mut denominator_ratio } = self;
        for i in 1..MAX_TERMS {
            let (numerator, denominator) = level(f64::from(i));
            denominator_ratio = 1.0 / nonzero(denominator + numerator * denominator_ratio);
            numerator_ratio = nonzero(denominator + numerator / numerator_ratio);
            let factor = numerator_ratio * denominator_ratio;
            value *= factor;
            // The factor may never become exactly 1.
            if (factor - 1.0).abs() <= 2.0 * f64::EPSILON {
                break;
            }
        }
        value
    }
}

#[inline]
fn nonzero(value: f64) -> f64 {
    if value.abs() < TINY { TINY } else { value }
}

#[cfg(test)]
fn assert_close(actual: f64, expected: f64, relative: f64, what: &str) {
    let scale = expected.abs().max(f64::MIN_POSITIVE);
    assert!(
        actual == expected || (actual - expected).abs() <= relative * scale,
        "{what}: {actual:e} is not {expected:e}"
    );
}
