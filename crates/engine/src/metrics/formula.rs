//! How a metric is computed from the records of runs, and its interval.
//!
//! An *exposure* is the denominator of a rate: 6 false positives in an exposure of 3 days are a
//! rate of 2 per day. A *burst* is a group of events with one cause, such as all false
//! positives of one partition. Bursts make an interval wider.

use hbsim_base::statistics;
use hbsim_base::statistics::{Bursts, Estimate, Interval, PooledSamples};
use hbsim_base::units::{Span, Time};

use self::MetricFormula::{
    Accuracy, DetectionTime, Maximum, Mean, RareCount, Rate, Ratio, Recurrence, Share, Sum, Total,
    Undetected,
};
use super::RunRecord;
use crate::outcome::run_outcome::{CrashOutcome, CrashRecord};

/// How a metric is computed. Each function reads one run. Where it returns two numbers, they are
/// the events and their exposure, or the numerator and the denominator.
#[derive(Clone, Copy)]
pub enum MetricFormula {
    /// A sum of counts that the scenario or the protocol determines. It needs no interval.
    Total(fn(&RunRecord) -> u64),
    /// A sum of rare events, with an interval that allows for bursts.
    RareCount(fn(&RunRecord) -> u64),
    /// Rare events per exposure, with the same interval.
    Rate(fn(&RunRecord) -> (u64, f64)),
    /// Exposure per rare event: the inverse of a rate.
    Recurrence(fn(&RunRecord) -> (u64, f64)),
    /// A ratio of sums, with a Student interval.
    Ratio(fn(&RunRecord) -> (f64, f64)),
    /// A ratio of sums for something that may not occur. If it is zero, it has no interval.
    Share(fn(&RunRecord) -> (f64, f64)),
    /// One minus a share.
    Accuracy(fn(&RunRecord) -> (f64, f64)),
    /// A mean over runs, with a Student interval.
    Mean(fn(&RunRecord) -> Option<f64>),
    /// A sum over runs. If it is zero, it has no interval.
    Sum(fn(&RunRecord) -> f64),
    /// The highest value of all runs. Further runs could only raise it, so it has no interval.
    Maximum(fn(&RunRecord) -> f64),
    /// A statistic of detection times, one per crash. The time of an undetected crash is infinite.
    DetectionTime(DetectedBy, Statistic),
    /// The number of crashes with an infinite detection time.
    Undetected,
}

/// A statistic of several values.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Statistic {
    /// The mean.
    Mean,
    /// The value that this share does not exceed.
    Quantile(f64),
}

impl MetricFormula {
    /// Whether the value is an estimate, which has an interval.
    pub fn is_estimate(self) -> bool {
        !matches!(self, Total(_) | Undetected) && !self.is_maximum()
    }

    /// Whether the value is the highest of all runs.
    pub fn is_maximum(self) -> bool {
        matches!(self, Maximum(_) | DetectionTime(_, Statistic::Quantile(1.0)))
    }

    /// Whether it adds up the runs.
    pub fn is_sum(self) -> bool {
        matches!(self, Total(_) | RareCount(_) | Sum(_) | Undetected)
    }

    /// Whether it counts events, and several runs all have the same number of them, above zero.
    pub fn counts_the_same_in(self, runs: &[RunRecord]) -> bool {
        let events_in = |run| match self {
            RareCount(count) => count(run),
            Rate(events) | Recurrence(events) => events(run).0,
            _ => 0,
        };
        let [first, _, ..] = runs else { return false };
        events_in(first) > 0 && runs.iter().all(|run| events_in(run) == events_in(first))
    }

    /// The value over these runs; `None` if there is none. `detection_times` has the samples of
    /// each of [`DetectedBy::ALL`], so that all quantiles need only one sort.
    pub(crate) fn estimate(
        self,
        runs: &[RunRecord],
        detection_times: &[PooledSamples],
        bursts: Bursts,
    ) -> Option<Estimate> {
        match self {
            Total(count) => without_interval(runs.iter().map(count).sum::<u64>() as f64),
            RareCount(count) => Some(statistics::count(&per_run(runs, count), bursts)),
            Rate(events) => statistics::rate(&per_run(runs, events), bursts),
            Recurrence(events) => {
                let rate = statistics::rate(&per_run(runs, events), bursts)?;
                Some(Estimate { value: 1.0 / rate.value, interval: Some(inverse(rate.interval?)) })
            }
            Ratio(parts) => ratio(&per_run(runs, parts)),
            Share(parts) => share(&per_run(runs, parts), bursts),
            Accuracy(parts) => accuracy(&per_run(runs, parts), bursts),
            Mean(value) => {
                statistics::mean(&Vec::from_iter(runs.iter().filter_map(value))).map(not_negative)
            }
            Sum(value) => statistics::sum(&per_run(runs, value), bursts),
            Maximum(value) => without_interval(runs.iter().map(value).reduce(f64::max)?),
            Undetected => {
                let times = &detection_times[DetectedBy::Authority as usize];
                without_interval(times.count_infinite() as f64)
            }
            DetectionTime(observers, Statistic::Mean) => {
                if detection_times[observers as usize].count_infinite() > 0 {
                    return without_interval(f64::INFINITY);
                }
                let mut sums = Vec::new();
                for run in runs {
                    let times = observers.seconds(run);
                    sums.push((times.iter().sum(), times.len() as f64));
                }
                ratio(&sums)
            }
            DetectionTime(observers, Statistic::Quantile(level)) => {
                let quantile = detection_times[observers as usize].quantile(level)?;
                if self.is_maximum() { without_interval(quantile.value) } else { Some(quantile) }
            }
        }
    }
}

/// Turns the interval of a rate into that of the time between its events, or back.
pub(super) fn inverse(Interval { low, high }: Interval) -> Interval {
    Interval { low: 1.0 / high, high: 1.0 / low }
}

fn per_run<T>(runs: &[RunRecord], value: fn(&RunRecord) -> T) -> Vec<T> {
    runs.iter().map(value).collect()
}

/// A ratio of sums. It has no interval if only one run contributes.
fn ratio(parts: &[(f64, f64)]) -> Option<Estimate> {
    let estimate = statistics::ratio(parts).map(not_negative)?;
    let contributing = parts.iter().filter(|(_, denominator)| *denominator > 0.0).count();
    if contributing > 1 { Some(estimate) } else { without_interval(estimate.value) }
}

/// Cuts off the part of the interval that is below zero.
fn not_negative(estimate: Estimate) -> Estimate {
    let interval =
        estimate.interval.map(|interval| Interval { low: interval.low.max(0.0), ..interval });
    Estimate { interval, ..estimate }
}

fn without_interval(value: f64) -> Option<Estimate> {
    Some(Estimate { value, interval: None })
}

/// A ratio of sums for something that may not occur.
fn share(parts: &[(f64, f64)], bursts: Bursts) -> Option<Estimate> {
    statistics::share(parts, bursts).map(not_negative).map(without_interval_at_zero)
}

/// Removes an interval of zero width at zero. It would claim certainty, although nothing is known
/// about the size of the events.
fn without_interval_at_zero(estimate: Estimate) -> Estimate {
    if estimate.value > 0.0 { estimate } else { Estimate { interval: None, ..estimate } }
}

/// One minus a share.
fn accuracy(parts: &[(f64, f64)], bursts: Bursts) -> Option<Estimate> {
    let Estimate { value, interval } = share(parts, bursts)?;
    let interval = interval.map(|interval| Interval {
        low: (1.0 - interval.high).max(0.0),
        high: (1.0 - interval.low).clamp(0.0, 1.0),
    });
    // If everything fails, rounding can make the share a little larger than 1.
    Some(Estimate { value: (1.0 - value).max(0.0), interval })
}

/// Which observers must declare a node dead for the crash to count as detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DetectedBy {
    /// The observer that decides for the cluster.
    Authority,
    /// The first observer.
    First,
    /// The majority of the observers that are up.
    Majority,
    /// All observers that are up.
    All,
}

impl DetectedBy {
    /// All variants.
    pub const ALL: [DetectedBy; 4] =
        [DetectedBy::Authority, DetectedBy::First, DetectedBy::Majority, DetectedBy::All];

    /// When these observers declared the node dead.
    pub fn detection_time(self, crash: &CrashRecord) -> Option<Time> {
        match self {
            DetectedBy::Authority => crash.declared,
            DetectedBy::First => crash.first_detected,
            DetectedBy::Majority => crash.majority_detected,
            DetectedBy::All => crash.all_detected,
        }
    }

    /// The detection time in seconds for each crash of a run that was detected.
    pub fn seconds(self, run: &RunRecord) -> Vec<f64> {
        run.crashes_to_detect()
            .filter_map(|crash| Some(self.time_to_detect(crash)?.seconds()))
            .collect()
    }

    /// The detection times in seconds of each run, with infinity for undetected crashes.
    pub fn samples(self, runs: &[RunRecord]) -> Vec<Vec<f64>> {
        let slowest_detection = self.slowest_detection(runs);
        let mut samples = Vec::new();
        for run in runs {
            let mut seconds = Vec::new();
            for crash in run.crashes_to_detect() {
                if let Some(duration) = self.time_to_detect(crash) {
                    seconds.push(duration.seconds());
                } else if is_missed(crash, run, slowest_detection) {
                    seconds.push(f64::INFINITY);
                }
            }
            samples.push(seconds);
        }
        samples
    }

    /// The crashes that these observers have missed, each with its run.
    pub fn missed(self, runs: &[RunRecord]) -> Vec<(&RunRecord, &CrashRecord)> {
        let slowest_detection = self.slowest_detection(runs);
        let mut missed = Vec::new();
        for run in runs {
            for crash in run.crashes_to_detect() {
                if self.time_to_detect(crash).is_none() && is_missed(crash, run, slowest_detection)
                {
                    missed.push((run, crash));
                }
            }
        }
        missed
    }

    /// The lengths of the crashes that were over before these observers could detect them.
    pub fn too_short(self, runs: &[RunRecord]) -> Vec<Span> {
        let slowest_detection = self.slowest_detection(runs);
        let mut lengths = Vec::new();
        for run in runs {
            for crash in run.crashes_to_detect() {
                if self.time_to_detect(crash).is_none() && !is_missed(crash, run, slowest_detection)
                {
                    lengths.extend(crash.restarted.map(|back| back - crash.at));
                }
            }
        }
        lengths
    }

    fn slowest_detection(self, runs: &[RunRecord]) -> Span {
        runs.iter()
            .flat_map(RunRecord::crashes_to_detect)
            .filter_map(|crash| self.time_to_detect(crash))
            .max()
            .unwrap_or_default()
    }

    /// The time from the crash until its detection, if it was detected.
    fn time_to_detect(self, crash: &CrashRecord) -> Option<Span> {
        crash.detection(self.detection_time(crash))
    }
}

/// Whether a crash that was not detected has lasted long enough to be detected. Then its detection
/// time is infinite. Otherwise it has none.
fn is_missed(crash: &CrashRecord, run: &RunRecord, slowest_detection: Span) -> bool {
    /// The settings only give a rough time, so observers that are at work get this many times as long.
    const MARGIN: u64 = 2;
    /// A detection that is slower still excuses no other crash.
    const LARGEST_MARGIN: u64 = 10;

    let by_settings = run.possible.time_to_detect;
    let long_enough = if run.outcome_of(crash) == CrashOutcome::Unobserved {
        by_settings
    } else if crash.restarted.is_some() {
        by_settings.times(MARGIN)
    } else {
        // The end of the run may have cut off a detection as slow as any other. This is no `clamp`,
        // because `times` stops at the longest span, and `by_settings` can be longer than that.
        slowest_detection.min(by_settings.times(LARGEST_MARGIN)).max(by_settings)
    };
    crash.length(run.outcome.end) > long_enough
}
