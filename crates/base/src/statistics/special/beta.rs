//! The incomplete beta function and its inverse.
//!
//! Confidence limits of shares, ranks and means are computed from them. For example,
//! `I_0.5(2, 2) = 0.5` is the probability of at least 2 heads in 3 tosses of a coin.
//!
//! Throughout, `a` and `b` are the *shapes* of the distribution, whose mean is `a / (a + b)`. `y`
//! is `1 - x`, and is passed separately because the subtraction would lose the digits of a tiny
//! `y`.
//!
//! | case                    | method                                               |
//! |-------------------------|------------------------------------------------------|
//! | `x` up to the mean      | a leading factor divided by a continued fraction     |
//! | `x` above the mean      | the symmetry `I_x(a, b) = 1 - I_y(b, a)`             |
//! | both shapes are huge    | a normal approximation                               |
//! | the inverse             | Newton's method on the *log odds* `ln(x / y)`        |

use super::normal::{normal_cdf, normal_quantile};
use super::root::rising_root;
use super::saddle_point::binomial_mass;
use super::{ContinuedFraction, HUGE_SHAPE, LOG_BRACKET, nonzero};

/// The regularised incomplete beta function `I_x(a, b)`: the probability that a
/// beta variable is at most `x`, and also that at least `a` of `a + b - 1`
/// trials of success probability `x` succeed.
pub(crate) fn regularised_beta(a: f64, b: f64, x: f64) -> f64 {
    beta_cdf(a, b, x, 1.0 - x)
}

/// The `x` at which `I_x(a, b)` reaches `probability`.
pub(crate) fn inverse_regularised_beta(a: f64, b: f64, probability: f64) -> f64 {
    logistic(inverse_log_odds(a, b, probability))
}

/// The `ln(x / (1 - x))` at which `I_x(a, b)` reaches `probability`.
///
/// Log odds are precise at both ends, near 0 and near 1, which Student's t with few degrees of
/// freedom needs.
pub(super) fn inverse_log_odds(a: f64, b: f64, probability: f64) -> f64 {
    if probability <= 0.0 || a <= 0.0 {
        return f64::NEG_INFINITY;
    }
    if probability >= 1.0 || b <= 0.0 {
        return f64::INFINITY;
    }

    let start = starting_log_odds(a, b, probability);
    if a.min(b) > HUGE_SHAPE {
        // For such shapes, the normal approximation needs no refinement.
        return start;
    }
    rising_root(LOG_BRACKET, start, |log_odds| {
        let x = logistic(log_odds);
        let y = logistic(-log_odds);
        let excess = beta_cdf(a, b, x, y) - probability;
        (excess, leading_factor(a, b, x, y))
    })
}

/// `I_x(a, b)` given both `x` and `y = 1 - x`.
fn beta_cdf(a: f64, b: f64, x: f64, y: f64) -> f64 {
    if x <= 0.0 || b <= 0.0 {
        return 0.0;
    }
    if y <= 0.0 || a <= 0.0 {
        return 1.0;
    }
    if a.min(b) > HUGE_SHAPE {
        return cube_root_cdf(a, b, x, y);
    }

    let factor = leading_factor(a, b, x, y);
    // The fraction converges fast only below the mean. Above it, the complement is used.
    let is_below_mean = a * y >= b * x;
    let probability = if is_below_mean {
        factor / fraction_below_mean(a, b, x, y)
    } else {
        1.0 - factor / fraction_below_mean(b, a, y, x)
    };
    probability.clamp(0.0, 1.0)
}

/// The probability with these log odds.
fn logistic(log_odds: f64) -> f64 {
    1.0 / (1.0 + libm::exp(-log_odds))
}

/// `x^a y^b / B(a, b)`, which is also the derivative of `I_x(a, b)` by the log
/// odds of `x`.
fn leading_factor(a: f64, b: f64, x: f64, y: f64) -> f64 {
    binomial_mass(a, b, x, y) * (a / (a + b)) * b
}

/// The continued fraction that divides the leading factor to give `I_x(a, b)`,
/// for `x` up to the mean (A. R. DiDonato and A. H. Morris, "Algorithm 708",
/// ACM TOMS 18 (1992), evaluated by Lentz's method).
///
/// It needs `a - (a + b) x` only in the form `a y - b x`, which keeps its
/// digits when `a` and `b` are of very different size.
///
/// The fraction is `D₀ + N₁ / (D₁ + N₂ / (D₂ + …))`. With `λ = a y - b x` and `k = a + 2m - 1`:
///
/// ```text
/// D₀ = a (λ + 1) / (a + 1)
/// Nₘ = (a + m - 1) (a + b + m - 1) m (b - m) x² / k²
/// Dₘ = m + m (b - m) x / k + (a + m) (λ + 1 + m (1 + y)) / (k + 2)
/// ```
fn fraction_below_mean(a: f64, b: f64, x: f64, y: f64) -> f64 {
    let lambda = a * y - b * x;
    let first = nonzero(a * (lambda + 1.0) / (a + 1.0));
    let start = ContinuedFraction { value: first, numerator_ratio: first, denominator_ratio: 0.0 };
    start.evaluate(|m| {
        let k = a + 2.0 * m - 1.0;
        let common_term = m * (b - m) * x / k;
        let numerator = (a + m - 1.0) / k * (a + b + m - 1.0) * x * common_term;
        let lambda_term = lambda + 1.0 + m * (1.0 + y);
        let denominator = m + common_term + (a + m) / (k + 2.0) * lambda_term;
        (numerator, denominator)
    })
}

/// A first guess at the quantile: Carter's normal approximation (Abramowitz &
/// Stegun 26.5.22), or the leading term at the nearer end for shapes below 1.
fn starting_log_odds(a: f64, b: f64, probability: f64) -> f64 {
    if a > 1.0 && b > 1.0 {
        // The quantile is `x = a / (a + b exp(2w))`. `lambda`, `h` and `w` are named as in the
        // book.
        let z = normal_quantile(probability);
        let p = 1.0 / (2.0 * a - 1.0);
        let q = 1.0 / (2.0 * b - 1.0);
        let lambda = (z * z - 3.0) / 6.0;
        let h = 2.0 / (p + q);
        let w = -z * (h + lambda).max(0.0).sqrt() / h
            - (q - p) * (lambda + 5.0 / 6.0 - 2.0 / (3.0 * h));
        return libm::log(a / b) - 2.0 * w;
    }

    // Near 0, `I ≈ x^a / (a B(a, b))`, which is solved for `ln x`. Near 1, the same holds for
    // `1 - I` with `y` and `b`. The log odds are then about `ln x` or `-ln y`.
    let ln_beta = libm::lgamma(a) + libm::lgamma(b) - libm::lgamma(a + b);
    let ln_x = (libm::log(probability * a) + ln_beta) / a;
    let ln_y = (libm::log((1.0 - probability) * b) + ln_beta) / b;
    if ln_x < ln_y { ln_x } else { -ln_y }
}

/// `I_x(a, b)` for huge `a` and `b`: the ratio of two nearly normal cube roots
/// (Abramowitz & Stegun 26.5.21).
fn cube_root_cdf(a: f64, b: f64, x: f64, y: f64) -> f64 {
    let success = libm::cbrt(b * x);
    let failure = libm::cbrt(a * y);
    let difference = success * (1.0 - 1.0 / (9.0 * b)) - failure * (1.0 - 1.0 / (9.0 * a));
    let spread = (success * success / b + failure * failure / a).sqrt();
    normal_cdf(3.0 * difference / spread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::statistics::special::assert_close;

    #[test]
    fn agrees_with_mpmath() {
        let table = [
            (0.01, 0.5, 0.001, 0.920_559_706_320_951_98),
            (0.5, 0.5, 0.3, 0.369_010_119_565_545_38),
            (2.0, 3.0, 0.4, 0.5248),
            (50.0, 0.5, 0.99, 0.317_304_397_874_197_37),
            (100.0, 200.0, 0.3, 0.108_843_065_644_909_76),
            (1e4, 3.0, 0.9998, 0.676_568_138_031_765_96),
            (3.0, 1e8, 3.615_567_564_005_96e-8, 0.699_999_999_939_74),
        ];
        for (a, b, x, expected) in table {
            assert_close(regularised_beta(a, b, x), expected, 1e-11, "I");
        }
    }

    #[test]
    fn inverse_agrees_with_mpmath() {
        let table = [
            (0.1, 3.0, 0.025, 2.257_253_028_817_092_2e-17),
            (0.5, 0.5, 0.975, 0.998_458_666_866_563_99),
            (2.0, 3.0, 0.5, 0.385_727_568_132_389_55),
            (950.0, 51.0, 0.975, 0.961_794_763_225_313_84),
            (5.0, 6.0, 0.025, 0.187_086_028_447_398_53),
            (3.0, 1e6, 0.025, 6.186_713_128_471_595_9e-7),
        ];
        for (a, b, probability, expected) in table {
            let actual = inverse_regularised_beta(a, b, probability);
            assert_close(actual, expected, 1e-11, "inverse of I");
        }
    }

    #[test]
    fn inverse_undoes_the_function() {
        let shapes: [f64; 9] = [0.02, 0.5, 1.0, 3.3, 70.0, 1e4, 1e6, 1e9, 1e12];
        for a in shapes {
            for b in shapes.into_iter().filter(|&b| a.min(b) >= 0.5) {
                for probability in [1e-3, 0.025, 0.5, 0.975] {
                    let log_odds = inverse_log_odds(a, b, probability);
                    let back = beta_cdf(a, b, logistic(log_odds), logistic(-log_odds));
                    // At 1e12, a float has too few digits for more precision.
                    assert!((back - probability).abs() < 3e-4, "{a} {b} {back}");
                    let near = a.max(b) > 1e7 || (back - probability).abs() < 1e-10;
                    assert!(near, "{a} {b} {back}");
                }
            }
        }
    }

    #[test]
    fn limits_of_the_domain() {
        let table = [
            (regularised_beta(2.0, 3.0, -0.5), 0.0),
            (regularised_beta(2.0, 3.0, 1.5), 1.0),
            (regularised_beta(0.0, 3.0, 0.5), 1.0),
            (regularised_beta(2.0, 0.0, 0.5), 0.0),
            (inverse_regularised_beta(2.0, 3.0, 0.0), 0.0),
            (inverse_regularised_beta(2.0, 3.0, 1.0), 1.0),
            (inverse_regularised_beta(0.0, 3.0, 0.5), 0.0),
            (inverse_regularised_beta(2.0, 0.0, 0.5), 1.0),
        ];
        for (actual, expected) in table {
            assert_eq!(actual, expected);
        }
    }
}
