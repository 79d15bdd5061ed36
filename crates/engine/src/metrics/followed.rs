//! The uncertainty of counts that are estimated from a sample of the members.

use hbsim_base::statistics;
use hbsim_base::statistics::{Bounds, Estimate, Interval};

use super::{Metric, MetricFormula, RunRecord};

/// A 95 % interval reaches about this many standard deviations to each side.
const DEVIATIONS: f64 = 2.0;
/// If an event was never seen, its mean count is below this with 95 % confidence.
const RULE_OF_THREE: f64 = 3.0;

/// Widens the interval of a count or a rate by what another sample could have shown.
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

    let counts: Vec<u64> = match metric.formula() {
        MetricFormula::RareCount(count) => runs.iter().map(count).collect(),
        MetricFormula::Rate(events) => runs.iter().map(|run| events(run).0).collect(),
        _ => return estimate,
    };
    let count = Bounds::from(Some(statistics::count(&counts, metric.bursts_in(&runs[0]))));

    // Only two variances are recorded. The false positives of one cause vary at most about as much
    // as all false positives, and flaps at most about as much as wrong opinions.
    let variance: f64 = if metric.name().starts_with(Metric::FalsePositives.name()) {
        samples.map(|sample| sample.false_positive_variance).sum()
    } else {
        samples.map(|sample| sample.wrong_opinion_variance).sum()
    };
    let sampling_error = DEVIATIONS * variance.sqrt();

    // The errors of counting and of sampling add as squares. The sample can also miss what a few
    // of the largest groups would have had once.
    let unseen = RULE_OF_THREE * (f64::from(largest_weight) - 1.0);
    let wider_low = (count.value - libm::hypot(count.value - count.low, sampling_error)).max(0.0);
    let wider_high = count.value + libm::hypot(count.high - count.value, sampling_error) + unseen;

    // The metric may be a rate, so its limits are scaled like the limits of the count.
    let low = if count.low > 0.0 { interval.low * wider_low / count.low } else { 0.0 };
    let high = interval.high * wider_high / count.high;
    Estimate { interval: Some(Interval { low, high }), ..estimate }
}
