//! The uncertainty of counts that are estimated from a sample of the members.
//!
//! In a large gossip cluster, only the heartbeats of a sample are simulated: the *followed* members
//! (see `protocol::followed`). Each stands for a group of similar members, and the size of that
//! group is its *weight*. One false positive of a member with weight 30 counts as 30. Another
//! sample would have given another count, so the interval must be wider than usual.
//!
//! For example, a count of 300 has the interval 270 to 330, an error of 30 to each side.
//!
//! 1. The choice of the sample adds a variance of 400, so its error is 2 × √400 = 40.
//! 2. Independent errors add as squares: √(30² + 40²) = 50. That gives 250 to 350.
//! 3. The sample can miss rare events altogether. If the largest weight is 10, the upper limit
//!    rises by 3 events for each of the 9 members that were not followed, to 377.

use hbsim_base::statistics;
use hbsim_base::statistics::{Bounds, Estimate, Interval};

use super::formula::inverse;
use super::{Metric, MetricFormula, RunRecord};

/// A 95 % confidence interval reaches about this many standard deviations to each side.
const DEVIATIONS: f64 = 2.0;
/// If an event was never seen, its mean count is below this with 95 % confidence.
const RULE_OF_THREE: f64 = 3.0;

/// Widens the interval of a count, a rate or its inverse by what another sample could have shown.
/// Other metrics, and runs that have followed all members, keep their estimate.
pub(super) fn with_unfollowed_members(
    estimate: Estimate,
    metric: Metric,
    runs: &[RunRecord],
) -> Estimate {
    let Some(interval) = estimate.interval else { return estimate };
    let samples = runs.iter().filter_map(|run| run.outcome.sample);
    let Some(largest_weight) = samples.clone().map(|sample| sample.largest_weight).max() else {
        return estimate;
    };

    // The number of events behind the metric, with its usual interval.
    let counts: Vec<u64> = match metric.formula() {
        MetricFormula::RareCount(count) => runs.iter().map(count).collect(),
        MetricFormula::Rate(events) | MetricFormula::Recurrence(events) => {
            runs.iter().map(|run| events(run).0).collect()
        }
        _ => return estimate,
    };
    let count = Bounds::from(Some(statistics::count(&counts, metric.bursts_in(&runs[0]))));

    // Only two variances are recorded. The false positives of one cause vary at most about as much
    // as all false positives, and flaps at most about as much as wrong opinions.
    let variance: f64 = if metric.counts_false_positives() {
        samples.map(|sample| sample.false_positive_variance).sum()
    } else {
        samples.map(|sample| sample.wrong_opinion_variance).sum()
    };
    let sampling_error = DEVIATIONS * variance.sqrt();

    // Steps 2 and 3 of the example above.
    let error_below = libm::hypot(count.value - count.low, sampling_error);
    let error_above = libm::hypot(count.high - count.value, sampling_error);
    let unseen_events = RULE_OF_THREE * (f64::from(largest_weight) - 1.0);
    let wider_low = (count.value - error_below).max(0.0);
    let wider_high = count.value + error_above + unseen_events;

    // The metric may be a rate, so its limits are scaled like the limits of the count.
    let widened = |Interval { low, high }| Interval {
        low: if count.low > 0.0 { low * wider_low / count.low } else { 0.0 },
        high: high * wider_high / count.high,
    };
    let interval = match metric.formula() {
        MetricFormula::Recurrence(_) => inverse(widened(inverse(interval))),
        _ => widened(interval),
    };
    Estimate { interval: Some(interval), ..estimate }
}
