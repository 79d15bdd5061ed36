//! What else can go wrong, besides slow detection and false positives. If it is notable, `run` has a
//! sentence about it, and a sweep a column and a chart.

use hbsim_sim::results::{Estimates, Metric, RunRecord};
use hbsim_sim::scenario::Scenario;

/// The worst comes first.
pub(super) const HARMS: [Metric; 5] = [
    Metric::ConflictingWrites,
    Metric::TwoLeaders,
    Metric::SplitBrain,
    Metric::Unmonitored,
    Metric::RestartDowntime,
];

/// When a partition ends, two nodes can mark each other down for a moment, even with a quorum. A
/// split brain lasts for more than this share of a wrong opinion.
const LASTING_SPLIT: f64 = 0.1;
/// Beyond this share of the time, detections and false positives are only a small part of the story.
pub(super) const MOST_OF_THE_TIME: f64 = 0.5;

pub(super) fn notable_harms(
    scenario: &Scenario,
    records: &[RunRecord],
    estimates: &Estimates,
) -> Vec<Metric> {
    let is_notable = |metric: &Metric| {
        let total = estimates.total(*metric);
        match metric {
            // With elections, two leaders are the split brain.
            Metric::SplitBrain if estimates.value(Metric::TwoLeaders).is_some() => false,
            Metric::SplitBrain => {
                // The metric has no value in a sample of the nodes, so this asks the runs.
                let seconds: f64 = records.iter().map(RunRecord::split_brain_s).sum();
                let count: f64 = records.iter().map(|run| run.outcome.split_brains as f64).sum();
                let wrong_opinion_s = estimates.value(Metric::WrongOpinionMean).unwrap_or(0.0);
                seconds > LASTING_SPLIT * count * wrong_opinion_s
            }
            // The nodes that a monitor watches are then old leaders, which are meant to stay down.
            Metric::RestartDowntime
                if fails_over(scenario) && scenario.cluster().non_members() > 0 =>
            {
                false
            }
            Metric::Unmonitored | Metric::RestartDowntime => {
                total > MOST_OF_THE_TIME * node_seconds(scenario, records)
            }
            _ => total > 0.0,
        }
    };
    HARMS.into_iter().filter(is_notable).collect()
}

/// The measured time of all watched nodes in all runs.
pub(super) fn node_seconds(scenario: &Scenario, records: &[RunRecord]) -> f64 {
    f64::from(scenario.watched_nodes()) * records.iter().map(|run| run.counted_s).sum::<f64>()
}

pub(super) fn fails_over(scenario: &Scenario) -> bool {
    scenario.actions.is_some_and(|actions| actions.fail_over.is_some())
}
