//! Means and ratios over runs, with Student intervals.

use super::special::student_quantile;
use super::{Estimate, Interval, TAIL};

/// The mean over runs and its 95 % Student interval with `R - 1` degrees of freedom for `R` runs
/// (A. M. Law, "Simulation Modeling and Analysis").
///
/// `None` without values. A single value has no interval; equal values have an interval of zero
/// width.
pub fn mean(values: &[f64]) -> Option<Estimate> {
    let first = *values.first()?;
    let runs = values.len() as f64;
    // Adding the differences from the first value makes the mean of equal values exact.
    let value = first + sum(values.iter().map(|v| v - first)) / runs;
    let squares = sum(values.iter().map(|v| (v - value) * (v - value)));
    let variance_of_mean = squares / (runs * (runs - 1.0));
    Some(Estimate { value, interval: student_interval(value, variance_of_mean, values.len()) })
}

/// The ratio `Σx / Σn` over runs `(x, n)`, and its 95 % Student interval with `R - 1` degrees of
/// freedom.
///
/// Unlike a mean of ratios, it gives each unit of `n` the same weight. A run `(0, 0)` says
/// nothing about the ratio, so it does not count among the `R` runs. `None` if `Σn` is 0.
///
/// A ratio of exactly 0 or 1 has an interval of zero width, which is misleading. Use
/// [`rate`](super::rate()) for rare events.
pub fn ratio(pairs: &[(f64, f64)]) -> Option<Estimate> {
    let units = sum(pairs.iter().map(|&(_, n)| n));
    if units == 0.0 || units.is_nan() {
        return None;
    }
    let value = sum(pairs.iter().map(|&(x, _)| x)) / units;
    let informative = Vec::from_iter(pairs.iter().copied().filter(|&pair| pair != (0.0, 0.0)));
    let variance = ratio_variance(&informative, value);
    Some(Estimate { value, interval: student_interval(value, variance, informative.len()) })
}

/// The linearised variance of a ratio estimate, `1/(R(R-1)) Σ(x - r n)²` divided by the square of
/// the mean `n` (W. G. Cochran, "Sampling Techniques", on ratio estimators). Not finite for fewer
/// than two runs.
pub(super) fn ratio_variance(pairs: &[(f64, f64)], ratio: f64) -> f64 {
    let runs = pairs.len() as f64;
    let mean_units = sum(pairs.iter().map(|&(_, n)| n)) / runs;
    let residuals = pairs.iter().map(|&(x, n)| (x - ratio * n) / mean_units);
    sum(residuals.map(|residual| residual * residual)) / (runs * (runs - 1.0))
}

/// The interval of `value`, whose variance was estimated from this many runs. `None` if there are
/// too few, or if the variance is not finite.
fn student_interval(value: f64, variance: f64, runs: usize) -> Option<Interval> {
    if runs < 2 {
        return None;
    }
    let half_width = student_quantile(1.0 - TAIL, runs as f64 - 1.0) * variance.sqrt();
    half_width.is_finite().then_some(Interval { low: value - half_width, high: value + half_width })
}

/// Adds from left to right. Unlike [`Iterator::sum`], it starts at 0.0, so it never gives -0.0.
fn sum(terms: impl Iterator<Item = f64>) -> f64 {
    terms.fold(0.0, |total, term| total + term)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A value and its limits.
    type Known = (f64, Option<(f64, f64)>);

    fn known(value: f64, low: f64, high: f64) -> Known {
        (value, Some((low, high)))
    }

    fn assert_estimate(actual: Option<Estimate>, expected: Option<Known>) {
        let Some((value, interval)) = expected else {
            assert_eq!(actual, None);
            return;
        };
        let actual = actual.expect("an estimate");
        let near = |a: f64, b: f64| (a - b).abs() < 1e-12;
        assert!(near(actual.value, value), "{actual:?}");
        assert_eq!(actual.interval.is_some(), interval.is_some(), "{actual:?}");
        if let (Some(got), Some((low, high))) = (actual.interval, interval) {
            assert!(near(got.low, low) && near(got.high, high), "{got:?}");
        }
    }

    #[test]
    fn means() {
        let half = 12.706_204_736_174_7;
        let table: [(&[f64], _); 4] = [
            (&[], None),
            (&[7.0], Some((7.0, None))),
            (&[0.1, 0.1, 0.1], Some(known(0.1, 0.1, 0.1))),
            (&[1.0, 3.0], Some(known(2.0, 2.0 - half, 2.0 + half))),
        ];
        for (values, expected) in table {
            assert_estimate(mean(values), expected);
        }
        let infinite = mean(&[1.0, f64::INFINITY]).expect("an estimate");
        assert_eq!((infinite.value, infinite.interval), (f64::INFINITY, None));
    }

    #[test]
    fn equal_values_have_no_width_at_all() {
        let certain = mean(&[0.1; 7]).and_then(|estimate| estimate.interval);
        assert_eq!(certain, Some(Interval { low: 0.1, high: 0.1 }));
    }

    #[test]
    fn ratios() {
        // Residuals of (1, 2) and (4, 4) around 5/6: -2/3 and 2/3; variance (8/9) / 2 / 9 = (2/9)².
        let half = 12.706_204_736_174_7 * 2.0 / 9.0;
        let centre = 5.0 / 6.0;
        let table: [(&[(f64, f64)], _); 5] = [
            (&[], None),
            (&[(0.0, 0.0), (0.0, 0.0)], None),
            (&[(1.0, 4.0)], Some((0.25, None))),
            (&[(2.0, 4.0), (1.0, 2.0)], Some(known(0.5, 0.5, 0.5))),
            (
                &[(1.0, 2.0), (4.0, 4.0), (0.0, 0.0)],
                Some(known(centre, centre - half, centre + half)),
            ),
        ];
        for (pairs, expected) in table {
            assert_estimate(ratio(pairs), expected);
        }
    }

    #[test]
    fn runs_without_events_do_not_narrow_the_interval_of_a_ratio() {
        for values in [&[2.0][..], &[1.0, 3.0], &[1.0, 2.0, 6.0]] {
            let mut runs = vec![(0.0, 0.0); 20];
            runs.extend(values.iter().map(|&value| (value, 1.0)));
            assert_eq!(ratio(&runs), mean(values));
        }
    }
}
