//! The incomplete gamma function and its inverse.
//!
//! Confidence limits of counts are computed from them. For example, `P(1, 3) = 1 - exp(-3) = 0.95`:
//! if 3 events are expected, at least 1 occurs in 95 % of the cases. `a` is called the *shape*.
//!
//! Each method is used where it converges fast:
//!
//! | case         | method                                      |
//! |--------------|---------------------------------------------|
//! | `x < a + 1`  | a power series for `P`                      |
//! | `x >= a + 1` | a continued fraction for `Q = 1 - P`        |
//! | `a` is huge  | the normal approximation of Wilson–Hilferty |
//! | the inverse  | Newton's method on `ln x`                   |

use super::normal::{normal_cdf, normal_quantile};
use super::root::rising_root;
use super::saddle_point::poisson_mass;
use super::{ContinuedFraction, HUGE_SHAPE, LOG_BRACKET, MAX_TERMS, NEGLIGIBLE, TINY, nonzero};

/// The regularised lower incomplete gamma function `P(a, x)`: the probability
/// that a gamma variable of shape `a` is at most `x`, and also that a Poisson
/// variable of mean `x` is at least `a`.
pub fn regularised_gamma(a: f64, x: f64) -> f64 {
    if x <= 0.0 {
        return 0.0;
    }
    if a <= 0.0 || x == f64::INFINITY {
        return 1.0;
    }
    if a > HUGE_SHAPE {
        return wilson_hilferty(a, x);
    }
    let probability = if x < a + 1.0 { lower_series(a, x) } else { 1.0 - upper_fraction(a, x) };
    probability.clamp(0.0, 1.0)
}

/// `Q(a, x) = 1 - P(a, x)`, precise even where it is tiny.
pub fn regularised_gamma_beyond(a: f64, x: f64) -> f64 {
    // Only the continued fraction gives `Q` directly, and it does not apply in these cases.
    if x < a + 1.0 || a > HUGE_SHAPE || x == f64::INFINITY {
        return 1.0 - regularised_gamma(a, x);
    }
    if a <= 0.0 { 0.0 } else { upper_fraction(a, x).clamp(0.0, 1.0) }
}

/// The `x` at which `P(a, x)` reaches `probability`.
///
/// Solved for `ln x`, because for small shapes the answer may lie a hundred
/// orders of magnitude below 1.
pub fn inverse_regularised_gamma(a: f64, probability: f64) -> f64 {
    if a <= 0.0 || probability <= 0.0 {
        return 0.0;
    }
    if probability >= 1.0 {
        return f64::INFINITY;
    }
    if a > HUGE_SHAPE {
        return wilson_hilferty_quantile(a, probability);
    }

    let start = libm::log(starting_quantile(a, probability));
    let logarithm = rising_root(LOG_BRACKET, start, |ln_x| {
        let x = libm::exp(ln_x);
        // The derivative of `P` by `ln x`.
        let slope = a * poisson_mass(a, x);
        (regularised_gamma(a, x) - probability, slope)
    });
    libm::exp(logarithm)
}

/// `P(a, x)` by its power series (Abramowitz & Stegun 6.5.29), for `x < a + 1`.
///
/// `P = poisson_mass(a, x) · (1 + x / (a + 1) + x² / ((a + 1)(a + 2)) + …)`
fn lower_series(a: f64, x: f64) -> f64 {
    let mut term = 1.0;
    let mut sum = 1.0;
    let mut divisor = a;
    for _ in 0..MAX_TERMS {
        divisor += 1.0;
        term *= x / divisor;
        sum += term;
        if term < sum * NEGLIGIBLE {
            break;
        }
    }
    sum * poisson_mass(a, x)
}

/// `Q(a, x) = 1 - P(a, x)` by its continued fraction (Abramowitz & Stegun
/// 6.5.31, evaluated by Lentz's method), for `x >= a + 1`.
///
/// `Q = a · poisson_mass(a, x) / (D₀ + N₁ / (D₁ + N₂ / (D₂ + …)))`, with the numerators
/// `Nᵢ = -i (i - a)` and the denominators `Dᵢ = x + 1 - a + 2i`.
fn upper_fraction(a: f64, x: f64) -> f64 {
    let mut denominator = x + 1.0 - a;
    // The first approximation is `1 / D₀`. The one before it is `0 / 1`, with `TINY` for the 0.
    let first = 1.0 / nonzero(denominator);
    let start =
        ContinuedFraction { value: first, numerator_ratio: 1.0 / TINY, denominator_ratio: first };
    let fraction = start.evaluate(|i| {
        denominator += 2.0;
        (-i * (i - a), denominator)
    });
    a * poisson_mass(a, x) * fraction
}

/// A first guess at the quantile: Wilson–Hilferty, or the leading term of the series where that is
/// too imprecise.
fn starting_quantile(a: f64, probability: f64) -> f64 {
    let guess = wilson_hilferty_quantile(a, probability);
    if a >= 1.0 && guess > 0.1 * a {
        return guess;
    }
    // For a small `x`, `P ≈ x^a / Γ(a + 1)`. This is solved for `x`.
    libm::exp((libm::log(probability) + libm::lgamma(a + 1.0)) / a)
}

/// `P(a, x)` for huge `a`: the cube root of a gamma variable is nearly normal
/// (Wilson & Hilferty 1931; Abramowitz & Stegun 26.4.14).
fn wilson_hilferty(a: f64, x: f64) -> f64 {
    // The cube root of `x / a` has the mean `1 - 1 / (9a)` and the variance `1 / (9a)`.
    let centred = libm::cbrt(x / a) - (1.0 - 1.0 / (9.0 * a));
    normal_cdf(centred * 3.0 * a.sqrt())
}

/// The inverse of [`wilson_hilferty`] (Abramowitz & Stegun 26.4.17).
fn wilson_hilferty_quantile(a: f64, probability: f64) -> f64 {
    let z = normal_quantile(probability);
    let root = 1.0 - 1.0 / (9.0 * a) + z / (3.0 * a.sqrt());
    (a * root * root * root).max(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::statistics::special::assert_close;

    #[test]
    fn agrees_with_mpmath() {
        let table = [
            (0.01, 0.001, 0.938_570_652_526_128_99),
            (0.5, 0.5, 0.682_689_492_137_085_9),
            (1.0, 2.0, 0.864_664_716_763_387_31),
            (3.7, 10.0, 0.992_803_772_006_079_03),
            (100.0, 80.0, 0.017_108_313_035_133_114),
            (1e4, 10_100.0, 0.841_348_750_447_179_62),
        ];
        for (a, x, expected) in table {
            assert_close(regularised_gamma(a, x), expected, 1e-12, "P");
        }
    }

    #[test]
    fn inverse_agrees_with_mpmath() {
        let table = [
            (0.1, 0.025, 5.791_710_245_521_448_8e-17),
            (0.5, 0.975, 2.511_943_093_657_444_3),
            (1.0, 0.95, 2.995_732_273_553_991),
            (11.0, 0.975, 18.390_356_042_017_777),
            (3.7, 0.025, 0.940_872_464_377_505_29),
            (1e3, 0.025, 938.973_018_407_695_22),
            (1e4, 0.975, 10_196.941_824_999_883),
            (1.1e7, 0.025, 10_993_500.482_065_45),
            (1e12, 0.975, 1.000_001_959_964_931_7e12),
        ];
        for (a, probability, expected) in table {
            let actual = inverse_regularised_gamma(a, probability);
            assert_close(actual, expected, 1e-11, "inverse of P");
        }
    }

    #[test]
    fn inverse_undoes_the_function() {
        for a in [0.02, 0.3, 1.0, 4.5, 60.0, 1e3, 1e5, 9.9e6, 1.1e7, 1e10] {
            for probability in [1e-4, 0.025, 0.5, 0.9, 0.975, 0.9999] {
                let back = regularised_gamma(a, inverse_regularised_gamma(a, probability));
                assert_close(back, probability, 1e-8, "P after its inverse");
            }
        }
    }

    #[test]
    fn limits_of_the_domain() {
        let table = [
            (regularised_gamma(0.0, 1.0), 1.0),
            (regularised_gamma(2.0, -1.0), 0.0),
            (regularised_gamma(2.0, f64::INFINITY), 1.0),
            (inverse_regularised_gamma(0.0, 0.5), 0.0),
            (inverse_regularised_gamma(2.0, 0.0), 0.0),
            (inverse_regularised_gamma(2.0, 1.0), f64::INFINITY),
        ];
        for (actual, expected) in table {
            assert_eq!(actual, expected);
        }
    }
}
