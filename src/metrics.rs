//! Metrics: the numbers that a simulation reports.
//!
//! To add a metric, add a line to [`METRICS`]. Its column, interval, JSON field and `[[expect]]` key follow
//! from this line.
//!
//! A metric is a formula over the records of runs. Over one record it gives a cell of `runs.csv`; over all
//! records of a scenario it gives an estimate with its interval in `summary.csv`.

mod comparison;
mod formula;
mod run_record;

pub use comparison::{
    IntervalMethod, MetricDifference, NoIntervalReason, RunContributions, ScenarioMetrics, metric_differences,
};
pub use formula::{CrashDuration, CrashDurations, DetectedBy, MetricFormula, Statistic};
pub use run_record::{PossibleEvents, RunRecord};

use crate::engine::outcome::run_outcome::Cause;
use crate::statistics::Estimate;

/// A measured quantity: a column of the tables and a line of the output.
#[derive(Clone, Copy)]
pub struct Metric {
    /// The name of its column in every table.
    pub name: &'static str,
    /// How it is computed.
    pub formula: MetricFormula,
    /// Whether it has a meaning in this run. If not, its cell is empty.
    pub applies: fn(&RunRecord) -> bool,
}

const fn metric(name: &'static str, formula: MetricFormula) -> Metric {
    Metric { name, formula, applies: |_| true }
}

impl Metric {
    /// Whether the interval is unknown if the value is zero.
    pub fn is_unknown_at_zero(&self) -> bool {
        self.formula.is_unknown_at_zero()
    }

    /// Whether it is a duration, according to its name.
    pub fn is_duration(&self) -> bool {
        !self.name.ends_with("_per_s") && (self.name.ends_with("_s") || self.name.contains("_s_"))
    }

    /// Leaves the metric empty unless it has a meaning in a run.
    const fn only_if(self, applies: fn(&RunRecord) -> bool) -> Metric {
        Metric { applies, ..self }
    }
}

/// A metric for clusters where messages wait in a queue.
const fn queue_metric(name: &'static str, formula: MetricFormula) -> Metric {
    metric(name, formula).only_if(|run| run.traffic.wait_times.is_some())
}

/// A metric for events that recur, so that a longer run has more of them.
const fn rate_metric(name: &'static str, formula: MetricFormula) -> Metric {
    metric(name, formula).only_if(|run| !run.possible.one_off_fault)
}

/// A metric for topologies with a leader.
const fn leader_metric(name: &'static str, formula: MetricFormula) -> Metric {
    metric(name, formula).only_if(|run| run.outcome.leadership.is_some())
}

/// The time from a crash until these observers declare the node dead.
const fn detection_metric(name: &'static str, class: DetectedBy, statistic: Statistic) -> Metric {
    metric(name, MetricFormula::CrashDuration(CrashDuration::Detection(class), statistic))
}

/// The time from the first observer that declares a node dead to the last.
const fn dissemination_metric(name: &'static str, statistic: Statistic) -> Metric {
    let formula = MetricFormula::CrashDuration(CrashDuration::Dissemination, statistic);
    metric(name, formula).only_if(|run| run.possible.dissemination)
}

/// The number of wrong opinions with this cause.
const fn wrong_opinions_metric<const CAUSE: usize>(name: &'static str) -> Metric {
    let formula = MetricFormula::RareCount(|run| run.outcome.wrong_opinions_by_cause[CAUSE]);
    metric(name, formula).only_if(|run| run.has_cause(Cause::ALL[CAUSE]))
}

/// The number of false suspicions with this cause.
const fn false_suspicions_metric<const CAUSE: usize>(name: &'static str) -> Metric {
    let formula = MetricFormula::RareCount(|run| run.outcome.false_suspicions_by_cause[CAUSE]);
    metric(name, formula).only_if(|run| run.has_cause(Cause::ALL[CAUSE]))
}

const DETECTION: CrashDuration = CrashDuration::Detection(DetectedBy::Authority);
const NANOS_PER_S: f64 = 1e9;
const SECONDS_PER_DAY: f64 = 86_400.0;

/// All metrics, in the order of their columns.
pub const METRICS: &[Metric] = &[
    metric("crashes", MetricFormula::Total(|run| run.outcome.crashes.len() as u64)),
    metric("detected", MetricFormula::Total(|run| run.detected())),
    metric("undetected", MetricFormula::Undetected),
    metric("missed", MetricFormula::Total(|run| run.missed())),
    metric("pending", MetricFormula::Total(|run| run.pending())),
    metric("already_dead", MetricFormula::Total(|run| run.already_declared())),
    detection_metric("detection_s_mean", DetectedBy::Authority, Statistic::Mean),
    detection_metric("detection_s_p50", DetectedBy::Authority, Statistic::Quantile(0.5)),
    detection_metric("detection_s_p90", DetectedBy::Authority, Statistic::Quantile(0.9)),
    detection_metric("detection_s_p99", DetectedBy::Authority, Statistic::Quantile(0.99)),
    detection_metric("detection_s_p999", DetectedBy::Authority, Statistic::Quantile(0.999)),
    detection_metric("detection_s_max", DetectedBy::Authority, Statistic::Quantile(1.0)),
    metric(
        "detected_s_mean",
        MetricFormula::Ratio(|run| (DETECTION.seconds(run).iter().sum(), run.detected() as f64)),
    ),
    metric(
        "detected_s_max",
        MetricFormula::Maximum(|run| DETECTION.seconds(run).into_iter().fold(0.0, f64::max)),
    )
    .only_if(|run| run.detected() > 0),
    detection_metric("detection_first_s_mean", DetectedBy::First, Statistic::Mean),
    detection_metric("detection_first_s_p50", DetectedBy::First, Statistic::Quantile(0.5)),
    detection_metric("detection_first_s_p90", DetectedBy::First, Statistic::Quantile(0.9)),
    detection_metric("detection_first_s_p99", DetectedBy::First, Statistic::Quantile(0.99)),
    detection_metric("detection_first_s_max", DetectedBy::First, Statistic::Quantile(1.0)),
    detection_metric("detection_majority_s_mean", DetectedBy::Majority, Statistic::Mean),
    detection_metric("detection_majority_s_p50", DetectedBy::Majority, Statistic::Quantile(0.5)),
    detection_metric("detection_majority_s_p90", DetectedBy::Majority, Statistic::Quantile(0.9)),
    detection_metric("detection_majority_s_p99", DetectedBy::Majority, Statistic::Quantile(0.99)),
    detection_metric("detection_majority_s_max", DetectedBy::Majority, Statistic::Quantile(1.0)),
    detection_metric("detection_all_s_mean", DetectedBy::All, Statistic::Mean),
    detection_metric("detection_all_s_p50", DetectedBy::All, Statistic::Quantile(0.5)),
    detection_metric("detection_all_s_p90", DetectedBy::All, Statistic::Quantile(0.9)),
    detection_metric("detection_all_s_p99", DetectedBy::All, Statistic::Quantile(0.99)),
    detection_metric("detection_all_s_max", DetectedBy::All, Statistic::Quantile(1.0)),
    dissemination_metric("dissemination_s_mean", Statistic::Mean),
    dissemination_metric("dissemination_s_p50", Statistic::Quantile(0.5)),
    dissemination_metric("dissemination_s_p99", Statistic::Quantile(0.99)),
    dissemination_metric("dissemination_s_max", Statistic::Quantile(1.0)),
    metric("false_positives", MetricFormula::RareCount(|run| run.outcome.false_positives)),
    rate_metric(
        "false_positives_per_node_day",
        MetricFormula::Rate(|run| (run.outcome.false_positives, run.watched_node_s() / SECONDS_PER_DAY)),
    ),
    metric("false_positives_per_run", MetricFormula::Rate(|run| (run.outcome.false_positives, 1.0))),
    metric("stuck_down", MetricFormula::Total(|run| run.outcome.stuck_down)),
    metric("wrong_opinions", MetricFormula::RareCount(|run| run.outcome.wrong_opinions_total())),
    rate_metric(
        "wrong_opinions_per_pair_day",
        MetricFormula::Rate(|run| (run.outcome.wrong_opinions_total(), run.pair_s() / SECONDS_PER_DAY)),
    ),
    wrong_opinions_metric::<{ Cause::ReportedByOther as usize }>("wrong_opinions_relay"),
    wrong_opinions_metric::<{ Cause::Partition as usize }>("wrong_opinions_partition"),
    wrong_opinions_metric::<{ Cause::Pause as usize }>("wrong_opinions_pause"),
    wrong_opinions_metric::<{ Cause::ObserverPause as usize }>("wrong_opinions_observer_pause"),
    wrong_opinions_metric::<{ Cause::Overload as usize }>("wrong_opinions_overload"),
    wrong_opinions_metric::<{ Cause::Loss as usize }>("wrong_opinions_loss"),
    wrong_opinions_metric::<{ Cause::StartUp as usize }>("wrong_opinions_start_up"),
    wrong_opinions_metric::<{ Cause::Latency as usize }>("wrong_opinions_latency"),
    metric("wrong_opinions_censored", MetricFormula::Total(|run| run.wrong_opinions_censored())),
    // Total time divided by number of events. The mean of the complete periods would be too short, because the run
    // ends during the long ones.
    metric(
        "wrong_opinion_s_mean",
        MetricFormula::Ratio(|run| (run.wrong_s(), run.outcome.wrong_opinion_ends as f64)),
    ),
    rate_metric(
        "wrong_opinion_recurrence_s_mean",
        MetricFormula::Recurrence(|run| (run.outcome.wrong_opinions_total(), run.pair_s())),
    ),
    rate_metric(
        "good_period_s_mean",
        MetricFormula::Recurrence(|run| (run.outcome.wrong_opinions_total(), run.right_s())),
    ),
    metric("query_accuracy", MetricFormula::Accuracy(|run| (run.wrong_s(), run.pair_s()))),
    metric("false_suspicions", MetricFormula::RareCount(|run| run.outcome.false_suspicions_total())),
    false_suspicions_metric::<{ Cause::ReportedByOther as usize }>("false_suspicions_relay"),
    false_suspicions_metric::<{ Cause::Partition as usize }>("false_suspicions_partition"),
    false_suspicions_metric::<{ Cause::Pause as usize }>("false_suspicions_pause"),
    false_suspicions_metric::<{ Cause::ObserverPause as usize }>("false_suspicions_observer_pause"),
    false_suspicions_metric::<{ Cause::Overload as usize }>("false_suspicions_overload"),
    false_suspicions_metric::<{ Cause::Loss as usize }>("false_suspicions_loss"),
    false_suspicions_metric::<{ Cause::StartUp as usize }>("false_suspicions_start_up"),
    false_suspicions_metric::<{ Cause::Latency as usize }>("false_suspicions_latency"),
    metric(
        "undetected_downtime_s",
        MetricFormula::Sum(|run| run.outcome.undetected_downtime_nanos as f64 / NANOS_PER_S),
    ),
    metric(
        "false_downtime_s",
        MetricFormula::Sum(|run| run.outcome.false_downtime_nanos as f64 / NANOS_PER_S),
    ),
    metric("flaps", MetricFormula::RareCount(|run| run.outcome.flaps)),
    // Without a leader, no member is monitored. `leaderless_s` already counts this time.
    metric("unmonitored_s", MetricFormula::Sum(|run| run.unmonitored_s()))
        .only_if(|run| run.outcome.unmonitored_nanos.is_some() && run.outcome.leadership.is_none()),
    leader_metric(
        "leaderless_s",
        MetricFormula::Sum(|run| run.leadership().leaderless_nanos as f64 / NANOS_PER_S),
    ),
    leader_metric(
        "two_leaders_s",
        MetricFormula::Sum(|run| run.leadership().two_leaders_nanos as f64 / NANOS_PER_S),
    ),
    metric("split_brain_s", MetricFormula::Sum(|run| run.split_brain_s()))
        .only_if(|run| run.outcome.split_brain_nanos.is_some()),
    leader_metric("elections", MetricFormula::RareCount(|run| run.leadership().elections)),
    leader_metric(
        "unnecessary_elections",
        MetricFormula::RareCount(|run| run.leadership().unnecessary_elections),
    ),
    metric("messages_sent", MetricFormula::Total(|run| run.sent())),
    metric("messages_delivered", MetricFormula::Total(|run| run.traffic.delivered.iter().sum())),
    metric("messages_lost", MetricFormula::Total(|run| run.traffic.lost.iter().sum())),
    metric("messages_blocked", MetricFormula::Total(|run| run.traffic.blocked.iter().sum()))
        .only_if(|run| run.can_block_messages()),
    metric("messages_dropped", MetricFormula::Total(|run| run.traffic.dropped.iter().sum()))
        .only_if(|run| run.can_drop_messages()),
    metric("messages_per_s", MetricFormula::Ratio(|run| (run.sent() as f64, run.counted_s))),
    metric(
        "messages_per_node_per_s",
        MetricFormula::Ratio(|run| (run.sent() as f64, run.counted_s * run.nodes)),
    ),
    metric(
        "messages_peak_per_s",
        MetricFormula::Mean(|run| Some(run.traffic.busiest_second_messages as f64)),
    ),
    metric("bytes_per_s", MetricFormula::Ratio(|run| (run.traffic.bytes as f64, run.counted_s))),
    metric("load_imbalance", MetricFormula::Mean(|run| run.load_imbalance())),
    queue_metric(
        "queue_wait_s_mean",
        MetricFormula::Share(|run| {
            (run.waiting().total_nanos as f64 / NANOS_PER_S, run.waiting().handled as f64)
        }),
    ),
    queue_metric("queue_wait_s_max", MetricFormula::Maximum(|run| run.waiting().longest.seconds())),
    queue_metric(
        "queued_share",
        MetricFormula::Share(|run| (run.waiting().waited as f64, run.waiting().handled as f64)),
    ),
];

/// The names of all metrics.
pub fn metric_names() -> impl Iterator<Item = &'static str> + Clone {
    METRICS.iter().map(|metric| metric.name)
}

/// All metrics of these runs, in the order of [`METRICS`]; `None` without a value.
pub fn summarise(records: &[RunRecord]) -> Vec<Option<Estimate>> {
    let samples = CrashDurations::of(records);
    let estimate = |metric: &Metric| {
        let applies = records.iter().any(metric.applies);
        applies.then(|| metric.formula.estimate(records, &samples)).flatten()
    };
    METRICS.iter().map(estimate).collect()
}

/// The metric with this name.
pub fn find_metric(name: &str) -> Option<&'static Metric> {
    METRICS.iter().find(|metric| metric.name == name)
}

/// The estimate of the metric `name` in `estimates`, the result of [`summarise`].
pub fn find_estimate(estimates: &[Option<Estimate>], name: &str) -> Option<Estimate> {
    let position = metric_names().position(|candidate| candidate == name)?;
    estimates.get(position).copied().flatten()
}

#[cfg(test)]
mod tests;
