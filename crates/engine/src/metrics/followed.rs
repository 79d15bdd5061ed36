//! The uncertainty of counts that are estimated from a sample of the members.

use hbsim_base::statistics;
use hbsim_base::statistics::{Bounds, Estimate, Interval};

use super::{Metric, MetricFormula, RunRecord};

/// Widens the interval of a count or a rate by what another sample could have shown.
pub(super) fn with_unfollowed_members(
    estimate: Estimate,
    metric: Metric,
    runs: &[RunRecord],
) -> Estimate {
    let samples = || runs.iter().filter_map(|run| run.outcome.sample);
    let (Some(weight), Some(interval)) =
        (samples().map(|sample| sample.largest_weight).max(), estimate.interval)
    else {
        return estimate;
    };
    let counts: Vec<u64> = match metric.formula() {
        MetricFormula::RareCount(count) => runs.iter().map(count).collect(),
        MetricFormula::Rate(events) => runs.iter().map(|run| events(run).0).collect(),
        _ => return estimate,
    };
    let Bounds { low, value, high } =
        Some(statistics::count(&counts, metric.bursts_in(&runs[0]))).into();
    let deviation = if metric.name().starts_with(Metric::FalsePositives.name()) {
        // Those with one cause vary at most about as much as all.
        samples().map(|sample| sample.false_positive_variance).sum::<f64>().sqrt()
    } else {
        // The same holds for flaps, compared with the wrong opinions.
        samples().map(|sample| sample.wrong_opinion_variance).sum::<f64>().sqrt()
    };
    // The sample can miss what three of the largest groups would have had once (the rule of three).
    let unseen = 3.0 * (f64::from(weight) - 1.0);
    let wider_low = (value - libm::hypot(value - low, 2.0 * deviation)).max(0.0);
    let wider_high = value + libm::hypot(high - value, 2.0 * deviation) + unseen;
    let low = if low > 0.0 { interval.low * wider_low / low } else { 0.0 };
    Estimate {
        interval: Some(Interval { low, high: interval.high * wider_high / high }),
        ..estimate
    }
}
