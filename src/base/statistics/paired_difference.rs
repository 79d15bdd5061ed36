//! How much a metric differs between two lists of runs.
//!
//! A metric is a ratio of sums `Σx / Σn` over its runs `(x, n)`. If both lists used the same random
//! numbers in run `r`, they are *paired*: common random effects cancel out in the difference. The
//! variance comes from the jackknife, which leaves out one run at a time (B. Efron, "The Jackknife,
//! the Bootstrap and Other Resampling Plans", 1982). For means this is exactly the paired t-test;
//! for ratios it becomes exact with many runs.

use super::difference::rare_event_comparison;
use super::means::student_interval_of;
use super::{ENOUGH_EVENTS, Estimate, Interval};

/// How one list of runs differs from its reference.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct SampleComparison {
    /// The value minus that of the reference.
    pub difference: ComparisonEstimate,
    /// The value divided by that of the reference. The interval is computed on logarithms. `None`
    /// unless both are positive, or one of two counts is.
    pub ratio: Option<ComparisonEstimate>,
}

/// A difference or a ratio.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ComparisonEstimate {
    /// The value and its interval.
    pub estimate: Estimate,
    /// How many times larger the variance would be without pairing. `None` if nothing is paired, or
    /// if there is no variance.
    pub variance_ratio: Option<f64>,
}

impl ComparisonEstimate {
    /// A difference or ratio without pairing.
    pub(super) fn unpaired(estimate: Estimate) -> ComparisonEstimate {
        ComparisonEstimate { estimate, variance_ratio: None }
    }

    /// Whether the interval has zero width.
    #[must_use]
    pub(crate) fn has_no_variance(&self) -> bool {
        self.estimate.interval.is_some_and(|limits| limits.low == limits.high)
    }
}

/// How `other` differs from `reference`, run by run.
///
/// `None` if a metric has no value, or if the lists differ in length. Intervals are Student's with
/// `R - 1` degrees of freedom. They need at least two runs with events.
#[must_use]
pub(crate) fn compare_paired(
    reference: &[(f64, f64)],
    other: &[(f64, f64)],
) -> Option<SampleComparison> {
    if reference.len() != other.len() {
        return None;
    }
    compare_samples(reference, other, JackknifeEstimate::paired_difference)
}

/// How `other` differs from `reference`, if all runs are independent.
///
/// Each list has its own variance, and the degrees of freedom are Welch's (B. L. Welch, Biometrika
/// 34, 1947).
#[must_use]
pub(crate) fn compare_unpaired(
    reference: &[(f64, f64)],
    other: &[(f64, f64)],
) -> Option<SampleComparison> {
    compare_samples(reference, other, JackknifeEstimate::unpaired_difference)
}

fn compare_samples(
    reference: &[(f64, f64)],
    other: &[(f64, f64)],
    difference_of: fn(&JackknifeEstimate, &JackknifeEstimate) -> ComparisonEstimate,
) -> Option<SampleComparison> {
    let (reference, other) =
        (JackknifeEstimate::of_ratio(reference)?, JackknifeEstimate::of_ratio(other)?);
    let difference = difference_of(&reference, &other);
    let ratio = (reference.value > 0.0 && other.value > 0.0).then(|| {
        let logarithm = difference_of(&reference.logarithm(), &other.logarithm());
        // Divides the values themselves, so that exactly three times is exactly 3.
        let value = other.value / reference.value;
        let interval = logarithm
            .estimate
            .interval
            .map(|limits| Interval { low: libm::exp(limits.low), high: libm::exp(limits.high) })
            .map(|limits| {
                if logarithm.has_no_variance() {
                    Interval { low: value, high: value }
                } else {
                    limits
                }
            });
        ComparisonEstimate { estimate: Estimate { value, interval }, ..logarithm }
    });
    Some(SampleComparison { difference, ratio })
}

/// A metric over all runs, and over all but one.
struct JackknifeEstimate {
    value: f64,
    leave_one_out: Vec<f64>,
    /// The size of the numbers that are subtracted. Much smaller differences are rounding errors.
    magnitude: f64,
}

/// Relative differences below this are rounding errors.
const ROUNDING_TOLERANCE: f64 = 1e-12;

impl JackknifeEstimate {
    fn of_ratio(parts: &[(f64, f64)]) -> Option<JackknifeEstimate> {
        let (sum, units) =
            parts.iter().fold((0.0, 0.0), |(sum, units), (x, n)| (sum + x, units + n));
        let value = sum / units;
        if units <= 0.0 || !value.is_finite() {
            return None;
        }
        let leave_one_out = parts.iter().map(|(x, n)| (sum - x) / (units - n)).collect();
        Some(JackknifeEstimate { value, leave_one_out, magnitude: value.abs() })
    }

    fn logarithm(&self) -> JackknifeEstimate {
        let leave_one_out = self.leave_one_out.iter().map(|value| libm::log(*value)).collect();
        JackknifeEstimate { value: libm::log(self.value), leave_one_out, magnitude: 1.0 }
    }

    fn variance(&self) -> f64 {
        jackknife_variance(&self.leave_one_out, self.magnitude)
    }

    fn paired_difference(
        reference: &JackknifeEstimate,
        other: &JackknifeEstimate,
    ) -> ComparisonEstimate {
        let leave_one_out: Vec<f64> = reference
            .leave_one_out
            .iter()
            .zip(&other.leave_one_out)
            .map(|(first, second)| second - first)
            .collect();
        let variance = jackknife_variance(&leave_one_out, reference.magnitude + other.magnitude);
        let value = other.value - reference.value;
        let degrees = leave_one_out.len() as f64 - 1.0;
        let variance_ratio = (reference.variance() + other.variance()) / variance;
        let interval = student_interval_of(value, variance, degrees);
        ComparisonEstimate {
            estimate: Estimate { value, interval },
            variance_ratio: Some(variance_ratio).filter(|variance_ratio| {
                interval.is_some() && variance_ratio.is_finite() && *variance_ratio > 0.0
            }),
        }
    }

    fn unpaired_difference(
        reference: &JackknifeEstimate,
        other: &JackknifeEstimate,
    ) -> ComparisonEstimate {
        let variances = [reference.variance(), other.variance()];
        let degrees = [reference, other].map(|estimate| estimate.leave_one_out.len() as f64 - 1.0);
        let variance = variances[0] + variances[1];
        let squares =
            |position: usize| variances[position] * variances[position] / degrees[position];
        // Without variance on either side, the smaller number of degrees counts.
        let welch = variance * variance / (squares(0) + squares(1));
        let welch = if variance > 0.0 { welch } else { degrees[0].min(degrees[1]) };
        let value = other.value - reference.value;
        let has_enough_runs = degrees.iter().all(|degrees| *degrees >= 1.0);
        let interval = student_interval_of(value, variance, welch).filter(|_| has_enough_runs);
        ComparisonEstimate::unpaired(Estimate { value, interval })
    }
}

/// The jackknife variance: `(R-1)/R Σ(θ_r - θ̄)²`. NaN if one of the values is NaN.
fn jackknife_variance(leave_one_out: &[f64], size: f64) -> f64 {
    let count = leave_one_out.len() as f64;
    let mean = leave_one_out.iter().fold(0.0, |sum, value| sum + value) / count;
    let squares =
        leave_one_out.iter().fold(0.0, |sum, value| sum + (value - mean) * (value - mean));
    let variance = (count - 1.0) / count * squares;
    if variance.sqrt() <= ROUNDING_TOLERANCE * size { 0.0 } else { variance }
}

/// How the rate of events in `other` differs from that in `reference`. Each run is given as
/// `(count, exposure)`.
///
/// With ten events or more on each side it uses [`compare_paired`] or [`compare_unpaired`]. With
/// fewer, the variance between runs is too uncertain, and it uses the totals:
/// [`rare_event_comparison`].
#[must_use]
pub(crate) fn compare_rates(
    reference: &[(u64, f64)],
    other: &[(u64, f64)],
    are_paired: bool,
) -> Option<(SampleComparison, IntervalSource)> {
    let parts =
        |events: &[(u64, f64)]| events.iter().map(|&(count, time)| (count as f64, time)).collect();
    let (first, second): (Vec<_>, Vec<_>) = (parts(reference), parts(other));
    let is_enough =
        |events: &[(u64, f64)]| events.iter().map(|(count, _)| count).sum::<u64>() >= ENOUGH_EVENTS;
    let comparison = if are_paired {
        compare_paired(&first, &second)
    } else {
        compare_unpaired(&first, &second)
    };
    let comparison = comparison.filter(|_| is_enough(reference) && is_enough(other));
    let has_interval = |comparison: &SampleComparison| {
        comparison.ratio.is_some_and(|ratio| ratio.estimate.interval.is_some())
    };
    match comparison.filter(has_interval) {
        Some(comparison) => Some((comparison, IntervalSource::Runs)),
        None => Some((rare_event_comparison(reference, other)?, IntervalSource::Totals)),
    }
}

/// What an interval was computed from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IntervalSource {
    /// The variance between runs.
    Runs,
    /// The total numbers of events.
    Totals,
}

#[cfg(test)]
mod tests;
