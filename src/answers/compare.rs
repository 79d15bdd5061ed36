//! Compares several scenarios side by side.

mod report;

pub(crate) use report::comparison_report;

use super::Summary;
use crate::answers::formats::Block;
use crate::base::units::numbers::counted;
use crate::base::units::time::Time;
use crate::engine::protocol::cluster::NodeId;
use crate::model::metrics::RunRecord;
use crate::model::scenario::Scenario;

/// A scenario that is compared, with its results.
pub(crate) struct ComparedScenario {
    /// Its metrics over all runs.
    pub summary: Summary,
    /// The network and the faults in words.
    conditions: String,
    /// What its logs contain.
    notes: Vec<Block>,
    /// The crashes of each run.
    crashes: Vec<Vec<(NodeId, Time)>>,
}

impl ComparedScenario {
    /// Summarises the runs of a scenario.
    pub(crate) fn of(scenario: &Scenario, records: &[RunRecord]) -> ComparedScenario {
        let crashes_of = |record: &RunRecord| {
            record.outcome.crashes.iter().map(|crash| (crash.node, crash.at)).collect::<Vec<_>>()
        };
        ComparedScenario {
            summary: Summary::of(scenario, records),
            conditions: super::setup::conditions_text(scenario),
            notes: super::conditions_notes(scenario).collect(),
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
}
