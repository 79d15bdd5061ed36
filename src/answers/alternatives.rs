//! Several results side by side: the scenarios of a comparison, or the settings of a sweep.

mod charts;
mod clients;
mod tables;

use super::Summary;
use super::charts::{differ, number_axis, plotted_value, time_axis};
use super::long_term::{ESTIMATED, RateBasis, shown_estimate};
use super::pareto::pareto_front;
use super::setup::{list_text, range_text};
use crate::answers::formats::chart::{AxisUnit, NumberAxis};
use crate::base::statistics::{Bounds, Estimate, Interval};
use crate::base::units::numbers::{
    byte_rate, counted, how_often, short_duration, short_number, sort_by_number,
};
use crate::model::metrics::Metric;

pub(super) use clients::FAILED_PER_MONTH;
pub(super) use tables::OVERVIEW_ROWS;

/// The metrics that are shown of each alternative.
const MAIN_METRICS: [Metric; 32] = [
    Metric::FollowedNodes,
    Metric::Detected,
    Metric::Undetected,
    DETECTION.metric,
    Metric::DetectionP99,
    Metric::DetectionAllMean,
    Metric::FalsePositives,
    RATE.metric,
    PER_MONTH.metric,
    PER_RUN.metric,
    Metric::FalseDowntime,
    Metric::StuckDown,
    MESSAGES.metric,
    BYTES.metric,
    BUSIEST_MESSAGES.metric,
    BUSIEST_BYTES.metric,
    Metric::MessagesBetweenRegionsPerSecond,
    Metric::QueueWaitMean,
    Metric::RepeatedRestarts,
    Metric::LeaveMean,
    Metric::JoinMean,
    Metric::CollapsedRuns,
    Metric::UnrecoveredRuns,
    Metric::Failovers,
    Metric::UnfinishedFailovers,
    Metric::FailoverMean,
    FAILED_PER_MONTH.metric,
    Metric::FailedRequestsPerMonthCrash,
    Metric::FailedRequestsPerMonthPause,
    Metric::FailedRequestsPerMonthFalsePositive,
    Metric::FailedRequestsPerMonthOverload,
    Metric::FailedRequestsPerMonthDeployment,
];

/// The sums that are shown per run.
const SUMS_PER_RUN: [Metric; 7] = [
    Metric::FailedRequests,
    Metric::FailedRequestsCrash,
    Metric::FailedRequestsPause,
    Metric::FailedRequestsFalsePositive,
    Metric::FailedRequestsOverload,
    Metric::FailedRequestsDeployment,
    Metric::ConflictingWrites,
];

/// The part of a summary that is shown. A sweep keeps it for thousands of cells.
#[derive(Clone)]
pub(super) struct MainMetrics {
    replications: u32,
    rate_basis: RateBasis,
    has_too_short_timeout: bool,
    pub(super) is_overloaded: bool,
    estimates: Vec<(Metric, Estimate)>,
}

impl MainMetrics {
    pub(super) fn of(summary: &Summary) -> MainMetrics {
        let shown = MAIN_METRICS.map(|metric| Some((metric, shown_estimate(summary, metric)?)));
        let per_run = |metric| {
            Some((metric, summary.estimate(metric)?.scaled(1.0 / f64::from(summary.replications))))
        };
        MainMetrics {
            replications: summary.replications,
            rate_basis: summary.rate_basis,
            has_too_short_timeout: summary.has_too_short_timeout,
            is_overloaded: summary.is_overloaded,
            estimates: shown.into_iter().chain(SUMS_PER_RUN.map(per_run)).flatten().collect(),
        }
    }

    fn estimate(&self, metric: Metric) -> Option<Estimate> {
        debug_assert!(
            MAIN_METRICS.contains(&metric) || SUMS_PER_RUN.contains(&metric),
            "{metric:?} is not kept"
        );
        self.estimates.iter().find(|(kept, _)| *kept == metric).map(|(_, estimate)| *estimate)
    }

    fn value(&self, metric: Metric) -> Option<f64> {
        self.estimate(metric).map(|estimate| estimate.value)
    }

    /// Whether neither the runs nor fault sampling have found any.
    fn has_no_false_positives(&self) -> bool {
        !self.has_any(Metric::FalsePositives) && !self.has_any(PER_MONTH.metric)
    }

    /// Whether some node needs time to handle a message.
    pub(super) fn has_queues(&self) -> bool {
        self.estimate(Metric::QueueWaitMean).is_some()
    }

    /// Whether a count is above zero.
    fn has_any(&self, metric: Metric) -> bool {
        self.value(metric).is_some_and(|count| count > 0.0)
    }
}

/// A scenario or a setting, with its results.
#[derive(Clone)]
pub(super) struct Alternative {
    /// Its name in a sentence.
    pub(super) name: String,
    /// Its cells in the first columns of a table.
    pub(super) labels: Vec<String>,
    pub(super) metrics: MainMetrics,
    /// Its network and faults in words.
    pub(super) conditions: String,
    /// The false positives per node and day according to theory.
    pub(super) calculated: Option<f64>,
}

/// The alternatives that are compared. Other functions refer to them by their index.
#[derive(Clone)]
pub(super) struct Alternatives {
    /// `scenario` or `setting`.
    pub(super) noun: &'static str,
    /// Whether they are settings to choose from. A setting is no better than another because its
    /// network is.
    pub(super) is_choice: bool,
    /// The headings above the labels.
    pub(super) columns: Vec<String>,
    pub(super) all: Vec<Alternative>,
}

/// A metric by which alternatives are compared. Lower values are better.
#[derive(Clone, Copy)]
pub(super) struct Criterion {
    pub(super) metric: Metric,
    pub(super) label: &'static str,
    /// Formats a value for a table.
    pub(super) format: fn(f64) -> String,
}

pub(super) const DETECTION: Criterion = Criterion {
    metric: Metric::DetectionMean,
    label: "mean detection time",
    format: short_duration,
};
const RATE: Criterion = Criterion {
    metric: Metric::FalsePositivesPerNodeDay,
    label: "false positives per node and day",
    format: short_number,
};
const PER_MONTH: Criterion = Criterion {
    metric: Metric::FalsePositivesPerMonth,
    label: "false positives per month",
    format: short_number,
};
const PER_RUN: Criterion = Criterion {
    metric: Metric::FalsePositivesPerRun,
    label: "false positives per run",
    format: short_number,
};
pub(super) const MESSAGES: Criterion = Criterion {
    metric: Metric::MessagesPerSecond,
    label: "messages per second",
    format: short_number,
};
pub(super) const BYTES: Criterion =
    Criterion { metric: Metric::BytesPerSecond, label: "bytes per second", format: byte_rate };
pub(super) const BUSIEST_MESSAGES: Criterion = Criterion {
    metric: Metric::BusiestNodeMessagesPerSecond,
    label: "messages per second of the busiest node",
    format: short_number,
};
pub(super) const BUSIEST_BYTES: Criterion = Criterion {
    metric: Metric::BusiestNodeBytesPerSecond,
    label: "traffic of the busiest node",
    format: byte_rate,
};

/// The lowest or highest value of a criterion, and the alternatives that do not differ measurably
/// from it.
struct Extreme {
    value: f64,
    members: Vec<usize>,
}

impl Alternatives {
    /// The same alternatives, but those that are overloaded have no results. Theirs would hide all
    /// other differences.
    pub(super) fn without_overload(&self) -> Self {
        let mut healthy = self.clone();
        for one in healthy.all.iter_mut().filter(|one| one.metrics.is_overloaded) {
            one.metrics.estimates.clear();
            one.metrics.is_overloaded = false;
        }
        healthy
    }

    /// How fast, how often wrong, at what cost.
    pub(super) fn answer(&self) -> String {
        let warning = |metric: Metric, text: &str| {
            let affected = self.matching(|metrics| metrics.has_any(metric));
            (!affected.is_empty()).then(|| format!("{text} ({}).", self.names(&affected)))
        };
        let undetected = self.undetected_sentence();
        // Their detection times only look good, because the nodes are mostly marked down already.
        let too_short = self.matching(|metrics| metrics.has_too_short_timeout);
        let usable =
            self.matching(|metrics| !metrics.has_too_short_timeout && !metrics.is_overloaded);
        let start = if undetected.is_some() || usable.len() < self.all.len() {
            "In the other cases, a"
        } else {
            "A"
        };
        let overloaded = self.matching(|metrics| metrics.is_overloaded);
        let overloaded = (!overloaded.is_empty())
            .then(|| format!("A node is overloaded ({}).", self.names(&overloaded)));
        let stuck = warning(Metric::StuckDown, "Living nodes stay marked down");
        let collapsed = warning(Metric::CollapsedRuns, "The cluster collapses");
        let unrecovered =
            warning(Metric::UnrecoveredRuns, "That can last until the end of the run");
        let problems = [collapsed, unrecovered, overloaded, stuck]
            .into_iter()
            .flatten()
            .reduce(|first, second| format!("{first} {second}"));
        if self.is_about_failed_requests() {
            return self
                .fewest_failed_sentences()
                .into_iter()
                .chain(problems)
                .collect::<Vec<_>>()
                .join(" ");
        }
        let too_short = (!too_short.is_empty()).then(|| {
            format!("The timeout is too short for the interval ({}).", self.names(&too_short))
        });
        let estimated = self
            .all
            .iter()
            .any(|one| one.metrics.rate_basis == RateBasis::Estimated)
            .then(|| ESTIMATED.to_owned());
        if let Some(trade_off) =
            self.trade_off_sentences(&usable).filter(|_| self.noun == "setting")
        {
            let sentences =
                [Some(trade_off), problems, undetected, too_short, estimated].into_iter().flatten();
            return sentences.chain(self.client_sentences()).collect::<Vec<_>>().join(" ");
        }
        let sentences = [
            problems,
            undetected,
            too_short,
            self.range_among(&usable, DETECTION, short_duration)
                .map(|range| format!("{start} crash is detected on average after {range}.")),
            self.false_positive_sentence(),
            estimated,
        ];
        let cost = self.range(BYTES, byte_rate).map(|range| format!("The cluster sends {range}."));
        let mut sentences: Vec<String> = sentences.into_iter().flatten().collect();
        // What differs comes first.
        let position = if self.varies(DETECTION) { sentences.len() } else { 0 };
        sentences.splice(position..position, self.client_sentences());
        sentences.extend(cost);
        sentences.join(" ")
    }

    /// Which alternatives miss crashes is often the point of a comparison, so a few are named even
    /// if their names are long.
    fn undetected_sentence(&self) -> Option<String> {
        const MOST_NAMED: usize = 3;
        let affected = self.matching(|metrics| metrics.has_any(Metric::Undetected));
        let names = Vec::from_iter(affected.iter().map(|index| self.all[*index].name.as_str()));
        let names = match names.len() {
            0 => return None,
            count @ ..=MOST_NAMED if count < self.all.len() && names[0].contains(',') => {
                names.join("; ")
            }
            _ => self.names(&affected),
        };
        Some(format!("Some crashes are never detected ({names})."))
    }

    /// Whether these are settings to choose from, and none is both the fastest and the least often
    /// wrong.
    pub(super) fn has_trade_off(&self) -> bool {
        self.is_choice
            && self.varies(DETECTION)
            && self.varies(self.false_positives())
            && self.best_trade_offs().len() > 1
    }

    /// The two ends of the trade-off among some alternatives.
    fn trade_off_sentences(&self, among: &[usize]) -> Option<String> {
        let mut best = self.best_trade_offs();
        best.retain(|index| self.has_trade_off() && among.contains(index));
        let [fastest, .., safest] = best[..] else { return None };
        let criterion = self.false_positives();
        let end = |index: usize, start: &str| {
            let wrong = self.estimate(index, criterion)?;
            let how_often = match criterion.metric {
                Metric::FalsePositivesPerMonth => {
                    format!(
                        "the cluster has one {}",
                        self.all[index]
                            .metrics
                            .rate_basis
                            .how_often(Bounds::from(Some(wrong)).times(1.0 / 30.0))
                    )
                }
                _ if wrong.value == 0.0 => "none was seen".to_owned(),
                Metric::FalsePositivesPerNodeDay => {
                    format!("each node has one {}", how_often(wrong.value))
                }
                _ => format!("a run has {}", short_number(wrong.value)),
            };
            Some(format!(
                "{start} {}, {how_often}.",
                short_duration(self.estimate(index, DETECTION)?.value)
            ))
        };
        let (fastest, safest) = (end(fastest, "At a mean detection time of")?, end(safest, "At")?);
        Some(format!("Faster detection costs more false positives. {fastest} {safest}"))
    }

    fn false_positive_sentence(&self) -> Option<String> {
        let without = self.matching(MainMetrics::has_no_false_positives);
        let criterion = self.false_positives();
        if criterion.metric == PER_MONTH.metric {
            self.long_term_sentence()
        } else if without.len() == self.all.len() {
            Some("No false positives.".to_owned())
        } else if !without.is_empty()
            || self.all.iter().any(|one| one.metrics.estimate(criterion.metric).is_none())
        {
            let others = self.matching(|metrics| !metrics.has_no_false_positives());
            let fastest = self
                .extremes(DETECTION, &without)
                .filter(|_| self.is_choice && self.varies(DETECTION))
                .map(|[low, _]| {
                    format!(
                        " Of the others, the fastest detects a crash after {} ({}).",
                        short_duration(low.value),
                        self.names(&low.members)
                    )
                });
            let worst = self
                .extremes(RATE, &others)
                .map(|[_, high]| format!(", up to {} per node", how_often(high.value)));
            Some(format!(
                "False positives were seen with {}{}.{}",
                self.names(&others),
                worst.unwrap_or_default(),
                fastest.unwrap_or_default()
            ))
        } else if criterion.metric == RATE.metric {
            Some(format!(
                "Per node, a false positive occurs {}.",
                self.range(criterion, how_often)?
            ))
        } else {
            Some(format!(
                "The number of false positives per run is {}.",
                self.range(criterion, short_number)?
            ))
        }
    }

    /// The lowest and the highest rate from fault sampling.
    fn long_term_sentence(&self) -> Option<String> {
        let [low, high] =
            self.extremes(PER_MONTH, &self.indices())?.map(|Extreme { value, members }| {
                let rates =
                    members.iter().map(|index| Bounds::from(self.estimate(*index, PER_MONTH)));
                let rate = rates
                    .filter(|rate| rate.value == value)
                    .max_by(|one, other| one.high.total_cmp(&other.high));
                let basis = self.all[*members.first()?].metrics.rate_basis;
                rate.map(|rate| (basis.how_often(rate.times(1.0 / 30.0)), members))
            });
        let ((low, lowest), (high, highest)) = (low?, high?);
        Some(match lowest == highest {
            true => format!("The cluster has a false positive {high} ({}).", self.names(&highest)),
            false => format!(
                "The cluster has a false positive from {low} ({}) to {high} ({}).",
                self.names(&lowest),
                self.names(&highest)
            ),
        })
    }

    /// The number of runs and the conditions.
    pub(super) fn setup(&self) -> String {
        let runs = || self.all.iter().map(|one| one.metrics.replications);
        let [min, max] =
            [runs().min(), runs().max()].map(|runs| counted(runs.unwrap_or(0).into(), "run"));
        let conditions = match self.all.split_first() {
            Some((first, others))
                if others.iter().all(|other| other.conditions == first.conditions) =>
            {
                first.conditions.as_str()
            }
            _ => "under different conditions",
        };
        let sampled = self.matching(|metrics| metrics.has_any(Metric::FollowedNodes));
        let sample = match sampled.len() {
            0 => String::new(),
            count => {
                format!(
                    " In {count} of them, false positives are estimated from a sample of the nodes."
                )
            }
        };
        format!(
            "{}, {} each, {conditions}.{sample}",
            counted(self.all.len() as f64, self.noun),
            range_text([min, max])
        )
    }

    /// The rate of false positives, or their number if a fault that happens only once gives no
    /// rate.
    pub(super) fn false_positives(&self) -> Criterion {
        if self.all.iter().all(|one| one.metrics.estimate(PER_MONTH.metric).is_some()) {
            PER_MONTH
        } else if self.all.iter().any(|one| one.metrics.estimate(RATE.metric).is_some()) {
            RATE
        } else {
            PER_RUN
        }
    }

    /// The estimate of an alternative, if it has a finite one.
    pub(super) fn estimate(&self, index: usize, criterion: Criterion) -> Option<Estimate> {
        self.all[index]
            .metrics
            .estimate(criterion.metric)
            .filter(|estimate| estimate.value.is_finite())
    }

    pub(super) fn indices(&self) -> Vec<usize> {
        (0..self.all.len()).collect()
    }

    fn matching(&self, matches: impl Fn(&MainMetrics) -> bool) -> Vec<usize> {
        (0..self.all.len()).filter(|index| matches(&self.all[*index].metrics)).collect()
    }

    /// The names of a few alternatives, or the number of many.
    fn names(&self, indices: &[usize]) -> String {
        let names: Vec<&str> = indices.iter().map(|index| self.all[*index].name.as_str()).collect();
        match names.len() {
            1 => names.concat(),
            2 if self.all.len() == 2 => format!("both {}s", self.noun),
            count if count == self.all.len() => format!("all {count} {}s", self.noun),
            2 if !names[0].contains(',') => list_text(&names),
            count => format!("{count} of {} {}s", self.all.len(), self.noun),
        }
    }

    /// The lowest and the highest value among some alternatives.
    fn extremes(&self, criterion: Criterion, among: &[usize]) -> Option<[Extreme; 2]> {
        let known: Vec<(usize, Estimate)> = among
            .iter()
            .filter_map(|index| Some((*index, self.estimate(*index, criterion)?)))
            .collect();
        let extreme = |&(_, estimate): &(usize, Estimate)| {
            let is_tied = |(_, other): &&(usize, Estimate)| {
                // A sum that is zero in all runs has no interval.
                let interval = |of: Estimate| {
                    of.interval.or((of.value == 0.0).then_some(Interval { low: 0.0, high: 0.0 }))
                };
                let are_apart = interval(estimate)
                    .zip(interval(*other))
                    .is_some_and(|(one, other)| one.high < other.low || other.high < one.low);
                !(differ(estimate.value, other.value) && are_apart)
            };
            Extreme {
                value: estimate.value,
                members: known.iter().filter(is_tied).map(|(index, _)| *index).collect(),
            }
        };
        let by_value = |one: &&(usize, Estimate), other: &&(usize, Estimate)| {
            one.1.value.total_cmp(&other.1.value)
        };
        Some([known.iter().min_by(by_value)?, known.iter().max_by(by_value)?].map(extreme))
    }

    /// Whether some alternatives differ by more than their uncertainty.
    pub(super) fn varies(&self, criterion: Criterion) -> bool {
        self.extremes(criterion, &self.indices())
            .is_some_and(|[low, high]| low.members != high.members)
    }

    /// The lowest and the highest value. It names alternatives only if they differ measurably.
    fn range(&self, criterion: Criterion, format: fn(f64) -> String) -> Option<String> {
        self.range_among(&self.indices(), criterion, format)
    }

    fn range_among(
        &self,
        among: &[usize],
        criterion: Criterion,
        format: fn(f64) -> String,
    ) -> Option<String> {
        let [low, high] = self.extremes(criterion, among)?;
        let values = [low.value, high.value].map(format);
        Some(if low.members != high.members {
            range_text([low, high].map(|Extreme { value, members }| match members.len() {
                1 => format!("{} ({})", format(value), self.names(&members)),
                count
                    if 2 * count > self.all.len()
                        && members.iter().all(|index| {
                            self.estimate(*index, criterion)
                                .is_some_and(|other| !differ(value, other.value))
                        }) =>
                {
                    format!("about {} ({})", format(value), self.names(&members))
                }
                _ => format(value),
            }))
        } else if differ(low.value, high.value) {
            let has_intervals = self.all.iter().all(|one| one.metrics.replications > 1);
            format!(
                "{} ({})",
                range_text(values),
                if has_intervals { "no clear winner" } else { "too few runs for a ranking" }
            )
        } else {
            format!("{} ({})", range_text(values), self.names(&low.members))
        })
    }

    /// The title of a chart of a criterion; `None` if there is no difference to draw.
    pub(super) fn finding(&self, criterion: Criterion) -> Option<String> {
        let [low, high] =
            self.extremes(criterion, &self.indices()).filter(|_| self.varies(criterion))?;
        let (first, rest) = criterion.label.split_at(1);
        let without = self.matching(MainMetrics::has_no_false_positives);
        Some(match low.value {
            0.0 if criterion.metric == self.false_positives().metric => {
                format!("No false positive was seen with {}", self.names(&without))
            }
            0.0 => format!(
                "{}{rest}: from zero to {}",
                first.to_uppercase(),
                (criterion.format)(high.value)
            ),
            lowest => format!(
                "{}{rest}: the highest is {} times the lowest",
                first.to_uppercase(),
                short_number(high.value / lowest)
            ),
        })
    }

    /// The axis of a criterion. It is logarithmic if the values span a wide range.
    pub(super) fn axis(&self, criterion: Criterion) -> NumberAxis {
        let axis = match criterion.metric {
            Metric::DetectionMean => time_axis(criterion.label),
            Metric::BytesPerSecond => {
                NumberAxis { unit: AxisUnit::ByteRate, ..number_axis("traffic") }
            }
            Metric::BusiestNodeBytesPerSecond => {
                NumberAxis { unit: AxisUnit::ByteRate, ..number_axis(criterion.label) }
            }
            _ => number_axis(criterion.label),
        };
        axis.fitted_to(
            (0..self.all.len())
                .filter_map(|index| self.estimate(index, criterion))
                .map(plotted_value),
        )
    }

    /// The alternatives that no other beats in both detection time and false positives, the fastest
    /// first.
    pub(super) fn best_trade_offs(&self) -> Vec<usize> {
        let criteria = [DETECTION, self.false_positives()];
        let point = |index: usize| match self.all[index].metrics.has_any(Metric::StuckDown) {
            false => criteria.map(|criterion| {
                self.estimate(index, criterion).map_or(f64::NAN, |estimate| estimate.value)
            }),
            true => [f64::NAN; 2],
        };
        let points: Vec<[f64; 2]> = (0..self.all.len()).map(point).collect();
        let is_best = pareto_front(&points);
        let mut best: Vec<usize> = (0..points.len()).filter(|index| is_best[*index]).collect();
        sort_by_number(&mut best, |position| points[*position][0]);
        best
    }
}

/// At most `max` items at even distances, including the first and the last.
pub(super) fn evenly_spaced<T: Clone>(items: &[T], max: usize) -> Vec<T> {
    if items.len() <= max {
        return items.to_vec();
    }
    (0..max).map(|number| items[number * (items.len() - 1) / (max - 1)].clone()).collect()
}
