//! Compares several scenarios with the first one.

mod report;
mod rows;

pub(crate) use report::comparison_report;
pub(crate) use rows::differences_table;

use std::fmt;

use super::Summary;
use crate::answers::formats::Block;
use crate::base::units::numbers::counted;
use crate::base::units::time::Time;
use crate::engine::protocol::cluster::NodeId;
use crate::model::metrics;
use crate::model::metrics::{MetricDifference, RunContributions, RunRecord, ScenarioMetrics};
use crate::model::scenario::Scenario;

/// A scenario that is compared, with its results.
pub struct ComparedScenario {
    /// Its metrics over all runs.
    pub summary: Summary,
    /// The network and the faults in words.
    conditions: String,
    /// What its logs contain.
    notes: Vec<Block>,
    /// What each run contributes to the metrics.
    parts: RunContributions,
    /// The crashes of each run.
    crashes: Vec<Vec<(NodeId, Time)>>,
}

/// Why the runs of two scenarios cannot be compared pair by pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnpairedReason {
    /// They used different random numbers.
    Seeds,
    /// They have different numbers of runs.
    Runs,
    /// Different nodes crashed, or at different times.
    Crashes,
}

impl fmt::Display for UnpairedReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            UnpairedReason::Seeds => "the seeds differ",
            UnpairedReason::Runs => "the numbers of runs differ",
            UnpairedReason::Crashes => "the crashes differ",
        })
    }
}

impl ComparedScenario {
    /// Summarises the runs of a scenario.
    pub fn of(scenario: &Scenario, records: &[RunRecord]) -> ComparedScenario {
        let crashes_of = |record: &RunRecord| {
            record.outcome.crashes.iter().map(|crash| (crash.node, crash.at)).collect::<Vec<_>>()
        };
        ComparedScenario {
            summary: Summary::of(scenario, records),
            conditions: super::setup::conditions_text(scenario),
            notes: super::conditions_notes(scenario).collect(),
            parts: RunContributions::of(records),
            crashes: records.iter().map(crashes_of).collect(),
        }
    }

    /// Says whether the same nodes crash at the same times in all scenarios. Only then is the whole
    /// difference due to the scenarios.
    pub(crate) fn crashes_text(compared: &[ComparedScenario]) -> String {
        let Some((first, others)) = compared.split_first() else { return String::new() };
        let count: usize = first.crashes.iter().map(Vec::len).sum();
        match ComparedScenario::first_with_other_crashes(compared) {
            None if others.is_empty() => {
                "There is only one scenario, so there is nothing to compare.".to_owned()
            }
            None if count == 0 => "There are no crashes to detect.".to_owned(),
            None => format!("All scenarios have the same {}.", counted(count as f64, "crash")),
            Some(other) => format!(
                "The crashes of {} and {} differ, so part of the difference is random.",
                other.summary.name, first.summary.name
            ),
        }
    }

    /// The first scenario whose crashes differ from those of `compared[0]`.
    pub(crate) fn first_with_other_crashes(
        compared: &[ComparedScenario],
    ) -> Option<&ComparedScenario> {
        let first = compared.first()?;
        compared.iter().find(|other| other.crashes != first.crashes)
    }

    /// Why the runs cannot be paired with those of `reference`; `None` if they can.
    pub(crate) fn unpaired_reason(&self, reference: &ComparedScenario) -> Option<UnpairedReason> {
        if self.summary.seed != reference.summary.seed {
            Some(UnpairedReason::Seeds)
        } else if self.summary.replications != reference.summary.replications {
            Some(UnpairedReason::Runs)
        } else {
            (self.crashes != reference.crashes).then_some(UnpairedReason::Crashes)
        }
    }

    /// The difference of each metric from that of `reference`.
    pub fn differences(&self, reference: &ComparedScenario) -> Vec<MetricDifference> {
        metrics::metric_differences(
            reference.metrics(),
            self.metrics(),
            self.unpaired_reason(reference).is_none(),
        )
    }

    fn metrics(&self) -> ScenarioMetrics<'_> {
        ScenarioMetrics { estimates: &self.summary.estimates, contributions: &self.parts }
    }
}

#[cfg(test)]
mod tests;
