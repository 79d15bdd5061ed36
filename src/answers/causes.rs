//! The causes of false positives in words.

use hbsim_base::units::sort_by_number;
use hbsim_sim::results::{Cause, Metric};

/// A cause in words, and the metrics that count its false positives and its wrong opinions.
pub(super) const CAUSES: [(&str, Metric, Metric); Cause::ALL.len()] = [
    ("reports of others", Metric::FalsePositivesRelay, Metric::WrongOpinionsRelay),
    ("partitions", Metric::FalsePositivesPartition, Metric::WrongOpinionsPartition),
    ("pauses", Metric::FalsePositivesPause, Metric::WrongOpinionsPause),
    ("paused observers", Metric::FalsePositivesObserverPause, Metric::WrongOpinionsObserverPause),
    ("overload", Metric::FalsePositivesOverload, Metric::WrongOpinionsOverload),
    ("packet loss", Metric::FalsePositivesLoss, Metric::WrongOpinionsLoss),
    ("slow starts", Metric::FalsePositivesStartUp, Metric::WrongOpinionsStartUp),
    ("late heartbeats", Metric::FalsePositivesLatency, Metric::WrongOpinionsLatency),
];

/// The fewest causes that make up more than half of all cases, the most frequent first.
pub(super) fn main_causes<'a>(counts: impl IntoIterator<Item = (&'a str, f64)>) -> Vec<&'a str> {
    let mut counts = Vec::from_iter(counts);
    sort_by_number(&mut counts, |(_, count)| -count);
    let all: f64 = counts.iter().map(|(_, count)| count).sum();

    let mut causes = Vec::new();
    let mut explained = 0.0;
    for (cause, count) in counts {
        if count > 0.0 && 2.0 * explained <= all {
            causes.push(cause);
            explained += count;
        }
    }
    causes
}
