//! The uncertainty of detection times if an observer can be away.
//!
//! Suppose that the monitor restarts about every 15 minutes, which delays detections by up to 67 s.
//! Ten runs with three crashes each often contain no crash at such a time. So the upper limits allow
//! for one more restart at the worst moment, which delays 3 of the 30 crashes. But they allow for no
//! more than the 67 s / 15 min = 7 % of the crashes that such restarts can delay on average.

use hbsim_base::statistics::{Bounds, Estimate, Interval, PooledSamples, TAIL};
use hbsim_base::units::Span;

use super::{Metric, MetricFormula, RunRecord, Statistic};

/// The faults of observers that can delay a detection, whether or not they did so in the runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct PossibleDelays {
    longest_s: f64,
    /// At most this share of the crashes is delayed.
    share: f64,
    /// The mean detection time grows by at most this much.
    mean_s: f64,
}

impl PossibleDelays {
    /// Adds a kind of incident that occurs `per_s` times a second, and can delay by `delay_s`.
    pub fn add(&mut self, delay_s: f64, per_s: f64) {
        let share = (per_s * delay_s).min(1.0);
        self.longest_s = self.longest_s.max(delay_s);
        self.share += share;
        self.mean_s += share * delay_s;
    }

    /// Whether as many other runs may well contain a crash that is over before its observer is back.
    /// One such crash would make the mean of all detection times infinite.
    fn may_hide_a_crash(self, runs: &[RunRecord]) -> bool {
        let usual_delay_s = self.mean_s / self.share;
        let mut expected = 0.0;
        for run in runs {
            for crash in run.crashes_to_detect() {
                let length = crash.length(run.outcome.end);
                if length > run.possible.time_to_detect {
                    expected += self.share * (1.0 - length.seconds() / usual_delay_s).max(0.0);
                }
            }
        }
        expected > TAIL
    }
}

/// Widens the interval of a detection time. Other metrics keep their estimate.
pub(super) fn with_one_more_delay(
    estimate: Estimate,
    metric: Metric,
    runs: &[RunRecord],
    detection_times: &[PooledSamples],
) -> Estimate {
    let Some(Interval { mut low, mut high }) = estimate.interval else { return estimate };
    let delays = runs[0].possible.bursts.delays;
    let is_detection_time = metric == Metric::DetectedMean
        || matches!(metric.formula(), MetricFormula::DetectionTime(..));
    if !is_detection_time || delays.share == 0.0 {
        return estimate;
    }

    let share = largest_share_within(Span::from_seconds(delays.longest_s), runs);
    match metric.formula() {
        MetricFormula::DetectionTime(observers, Statistic::Quantile(level)) => {
            // The delayed crashes push the others down in the order.
            let later =
                detection_times[observers as usize].quantile(level + share.min(delays.share));
            high = Bounds::from(later).high.clamp(high, high + delays.longest_s);
        }
        MetricFormula::DetectionTime(..) if delays.may_hide_a_crash(runs) => {
            high = f64::INFINITY;
            low *= 1.0 - share.min(delays.share);
        }
        _ => {
            high += (share * delays.longest_s).min(delays.mean_s);
            // An observer that gives up on all its nodes detects a crash early.
            low *= 1.0 - share.min(delays.share);
        }
    }
    Estimate { interval: Some(Interval { low, high }), ..estimate }
}

/// The largest share of all crashes that one period of this length contains.
fn largest_share_within(length: Span, runs: &[RunRecord]) -> f64 {
    let mut most = 0;
    let mut all = 0;
    for run in runs {
        let times = Vec::from_iter(run.crashes_to_detect().map(|crash| crash.at));
        for (first, &start) in times.iter().enumerate() {
            most = most.max(times[first..].partition_point(|time| *time - start <= length));
        }
        all += times.len();
    }
    most as f64 / all as f64
}
