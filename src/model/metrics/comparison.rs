//! How much the metrics of two scenarios differ.

use super::{DETECTION, Estimates, Metric, MetricFormula, RunRecord, Statistic};
use crate::base::statistics::{
    self, ComparisonEstimate, Estimate, Interval, IntervalSource, SampleComparison,
};

/// What each run adds to each metric: all that a comparison needs.
pub(crate) struct RunContributions {
    runs: usize,
    /// In the order of [`Metric::ALL`]. Empty if a metric is not a ratio of sums.
    by_metric: Vec<Vec<(f64, f64)>>,
}

/// The metrics of one scenario.
#[derive(Clone, Copy)]
pub(crate) struct ScenarioMetrics<'a> {
    /// The values.
    pub estimates: &'a Estimates,
    /// What each run added to them.
    pub contributions: &'a RunContributions,
}

/// How much a metric of one scenario differs from that of the reference.
#[derive(Clone, Copy)]
pub struct MetricDifference {
    /// The metric.
    pub metric: Metric,
    /// Its value.
    pub value: Option<f64>,
    /// Its value in the reference.
    pub reference: Option<f64>,
    /// The value minus that of the reference.
    pub difference: Option<ComparisonEstimate>,
    /// The value divided by that of the reference.
    pub ratio: Option<ComparisonEstimate>,
    /// How the intervals were computed, if there are any.
    pub method: Option<IntervalMethod>,
    /// Why the difference has no interval, if it has none.
    pub no_interval_reason: Option<NoIntervalReason>,
}

/// How the interval of a difference was computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IntervalMethod {
    /// Run by run, from pairs of runs with the same random numbers.
    Paired,
    /// From the variance within each scenario.
    Unpaired,
    /// From the total numbers of events.
    Counts,
    /// From the intervals of both values.
    Intervals,
}

impl IntervalMethod {
    /// The name in tables.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            IntervalMethod::Paired => "paired",
            IntervalMethod::Unpaired => "welch",
            IntervalMethod::Counts => "counts",
            IntervalMethod::Intervals => "intervals",
        }
    }
}

/// Why a difference has no interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoIntervalReason {
    /// One of the scenarios has no value.
    MissingValue,
    /// A duration is infinite, because crashes were not detected.
    UndetectedCrashes,
    /// The metric is a total, and the numbers of runs differ.
    DifferentRunCounts,
    /// A single run has no variance.
    OneRun,
    /// Neither scenario has events.
    NoEvents,
    /// All events are from one run.
    EventsInOneRun,
    /// One of the values has an infinite limit.
    OpenInterval,
}

impl NoIntervalReason {
    /// The reason in words.
    pub(crate) const fn describe(self) -> &'static str {
        match self {
            NoIntervalReason::MissingValue => "missing in one of the two",
            NoIntervalReason::UndetectedCrashes => "some crashes were never detected",
            NoIntervalReason::DifferentRunCounts => "a total over different numbers of runs",
            NoIntervalReason::OneRun => "one run has no variance",
            NoIntervalReason::NoEvents => "no events in either",
            NoIntervalReason::EventsInOneRun => "all events are from one run",
            NoIntervalReason::OpenInterval => "too few events for an interval",
        }
    }
}

impl RunContributions {
    /// What these runs add.
    pub(crate) fn of(records: &[RunRecord]) -> RunContributions {
        let undetected =
            |times: &Vec<f64>| (times.iter().filter(|time| time.is_infinite()).count() as f64, 1.0);
        let of = |metric: &Metric| match metric.formula() {
            _ if metric.sampled(records).is_some() => Vec::new(),
            MetricFormula::Undetected => {
                DETECTION.samples(records).iter().map(undetected).collect()
            }
            formula => records.iter().map_while(|run| contribution(formula, run)).collect(),
        };
        RunContributions { runs: records.len(), by_metric: Metric::ALL.iter().map(of).collect() }
    }
}

/// What a run adds to the sum, and to its divisor.
fn contribution(formula: MetricFormula, run: &RunRecord) -> Option<(f64, f64)> {
    let swapped = |(events, exposure): (u64, f64)| (exposure, events as f64);
    match formula {
        MetricFormula::Total(count) | MetricFormula::RareCount(count) => {
            Some((count(run) as f64, 1.0))
        }
        MetricFormula::Rate(events) => {
            let (count, exposure) = events(run);
            Some((count as f64, exposure))
        }
        MetricFormula::Recurrence(events) => Some(swapped(events(run))),
        MetricFormula::Ratio(parts) | MetricFormula::Share(parts) => Some(parts(run)),
        MetricFormula::Accuracy(parts) => {
            let (wrong, all) = parts(run);
            Some((all - wrong, all))
        }
        MetricFormula::Mean(value) => Some(value(run).map_or((0.0, 0.0), |value| (value, 1.0))),
        MetricFormula::Sum(value) => Some((value(run), 1.0)),
        MetricFormula::CrashDuration(stretch, Statistic::Mean) => {
            let times = stretch.seconds(run);
            Some((times.iter().sum(), times.len() as f64))
        }
        MetricFormula::Maximum(_)
        | MetricFormula::CrashDuration(_, Statistic::Quantile(_))
        | MetricFormula::Undetected => None,
    }
}

/// How much each metric differs from that of the reference, in the order of [`Metric::ALL`].
/// `are_paired` means that runs with the same number used the same random numbers.
pub(crate) fn metric_differences(
    reference: ScenarioMetrics<'_>,
    other: ScenarioMetrics<'_>,
    are_paired: bool,
) -> Vec<MetricDifference> {
    let of = |metric: Metric| MetricPair {
        metric,
        estimates: [reference, other].map(|metrics| metrics.estimates.get(metric)),
        parts: [reference, other]
            .map(|metrics| metrics.contributions.by_metric[metric as usize].as_slice()),
        runs: [reference, other].map(|metrics| metrics.contributions.runs),
        are_paired,
    };
    Metric::ALL.iter().map(|metric| of(*metric).difference()).collect()
}

/// A metric in the reference and in the other scenario.
struct MetricPair<'a> {
    metric: Metric,
    estimates: [Option<Estimate>; 2],
    parts: [&'a [(f64, f64)]; 2],
    runs: [usize; 2],
    are_paired: bool,
}

/// The difference, the ratio, and how their intervals were computed.
type IntervalResult = (Option<ComparisonEstimate>, Option<ComparisonEstimate>, IntervalMethod);

impl MetricPair<'_> {
    fn difference(&self) -> MetricDifference {
        let [reference, value] =
            self.estimates.map(|estimate| estimate.map(|estimate| estimate.value));
        let unknown = |reason| MetricDifference {
            metric: self.metric,
            value,
            reference,
            difference: None,
            ratio: None,
            method: None,
            no_interval_reason: Some(reason),
        };
        if value.is_none() || reference.is_none() {
            return unknown(NoIntervalReason::MissingValue);
        }
        if matches!(self.metric.formula(), MetricFormula::CrashDuration(..))
            && [value, reference].contains(&Some(f64::INFINITY))
        {
            return unknown(NoIntervalReason::UndetectedCrashes);
        }
        if self.is_total() && self.runs[0] != self.runs[1] {
            return unknown(NoIntervalReason::DifferentRunCounts);
        }
        let Some((difference, ratio, method)) = self.difference_and_ratio() else {
            return unknown(NoIntervalReason::MissingValue);
        };
        let has_no_events = method != IntervalMethod::Counts && self.has_no_events();
        let without_interval = |gap: ComparisonEstimate| match has_no_events {
            true => {
                ComparisonEstimate { estimate: Estimate { interval: None, ..gap.estimate }, ..gap }
            }
            false => gap,
        };
        let (difference, ratio) = (difference.map(without_interval), ratio.map(without_interval));
        let has_interval = |gap: Option<ComparisonEstimate>| {
            gap.is_some_and(|gap| gap.estimate.interval.is_some())
        };
        let reason =
            (!has_interval(difference)).then(|| self.no_interval_reason(method, has_no_events));
        let method = Some(method).filter(|_| has_interval(difference) || has_interval(ratio));
        MetricDifference {
            difference,
            ratio,
            method,
            no_interval_reason: reason,
            ..unknown(NoIntervalReason::OneRun)
        }
    }

    /// Whether the metric grows with the number of runs.
    fn is_total(&self) -> bool {
        matches!(
            self.metric.formula(),
            MetricFormula::Total(_)
                | MetricFormula::Undetected
                | MetricFormula::RareCount(_)
                | MetricFormula::Sum(_)
        )
    }

    /// Whether neither scenario has events, so that nothing is known about their size.
    fn has_no_events(&self) -> bool {
        match self.metric.formula() {
            MetricFormula::Total(_)
            | MetricFormula::Undetected
            | MetricFormula::Sum(_)
            | MetricFormula::Share(_) => {
                self.estimates.iter().flatten().all(|estimate| estimate.value == 0.0)
            }
            MetricFormula::Accuracy(_) => {
                self.parts.iter().copied().flatten().all(|(right, all)| right == all)
            }
            _ => false,
        }
    }

    fn no_interval_reason(&self, method: IntervalMethod, has_no_events: bool) -> NoIntervalReason {
        match method {
            _ if has_no_events => NoIntervalReason::NoEvents,
            IntervalMethod::Counts | IntervalMethod::Intervals => NoIntervalReason::OpenInterval,
            _ if self.runs.iter().any(|runs| *runs < 2) => NoIntervalReason::OneRun,
            _ => NoIntervalReason::EventsInOneRun,
        }
    }

    fn difference_and_ratio(&self) -> Option<IntervalResult> {
        match self.metric.formula() {
            _ if self.parts.iter().any(|parts| parts.is_empty()) => self.by_intervals(),
            MetricFormula::RareCount(_) | MetricFormula::Rate(_) => {
                let (comparison, method) = self.rates(|part| part)?;
                Some((Some(comparison.difference), comparison.ratio, method))
            }
            MetricFormula::Recurrence(_) => {
                let (rates, method) = self.rates(|(exposure, count)| (count, exposure))?;
                let by_runs = self.by_runs().filter(|_| method != IntervalMethod::Counts);
                Some((
                    by_runs.map(|comparison| comparison.difference),
                    rates.ratio.map(ComparisonEstimate::inverse),
                    method,
                ))
            }
            _ => {
                let comparison = self.by_runs()?;
                let method =
                    if self.are_paired { IntervalMethod::Paired } else { IntervalMethod::Unpaired };
                Some((Some(comparison.difference), comparison.ratio, method))
            }
        }
        .map(|(difference, ratio, method)| {
            let scale = if self.is_total() { self.runs[0] as f64 } else { 1.0 };
            (difference.map(|gap| gap.scaled(scale)), ratio, method)
        })
    }

    fn by_intervals(&self) -> Option<IntervalResult> {
        let (reference, other) = (self.estimates[0]?, self.estimates[1]?);
        let gap = |estimate| ComparisonEstimate { estimate, variance_ratio: None };
        let difference = gap(statistics::interval_difference(reference, other));
        Some((
            Some(difference),
            statistics::interval_ratio(reference, other).map(gap),
            IntervalMethod::Intervals,
        ))
    }

    fn by_runs(&self) -> Option<SampleComparison> {
        let [reference, other] = self.parts;
        if self.are_paired {
            statistics::compare_paired(reference, other)
        } else {
            statistics::compare_unpaired(reference, other)
        }
    }

    fn rates(
        &self,
        events: fn((f64, f64)) -> (f64, f64),
    ) -> Option<(SampleComparison, IntervalMethod)> {
        let [reference, other] = self.parts.map(|parts| {
            let event = |part: &(f64, f64)| {
                let (count, exposure) = events(*part);
                (count as u64, exposure)
            };
            parts.iter().map(event).collect::<Vec<_>>()
        });
        let (comparison, evidence) =
            statistics::compare_rates(&reference, &other, self.are_paired)?;
        let method = match evidence {
            IntervalSource::Totals => IntervalMethod::Counts,
            IntervalSource::Runs if self.are_paired => IntervalMethod::Paired,
            IntervalSource::Runs => IntervalMethod::Unpaired,
        };
        Some((comparison, method))
    }
}

impl ComparisonEstimate {
    /// The difference if both values are multiplied by `factor`.
    fn scaled(self, factor: f64) -> ComparisonEstimate {
        ComparisonEstimate { estimate: self.estimate.scaled(factor), ..self }
    }

    /// The ratio of the inverse values.
    fn inverse(self) -> ComparisonEstimate {
        let interval = self.estimate.interval;
        let interval = interval.map(|ends| Interval { low: 1.0 / ends.high, high: 1.0 / ends.low });
        ComparisonEstimate {
            estimate: Estimate { value: 1.0 / self.estimate.value, interval },
            ..self
        }
    }
}
