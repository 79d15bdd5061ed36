//! The false positives of a setting are counted in a plain run, and never estimated. Estimates of
//! rare ones have blind spots, and a search for the shortest timeout finds exactly those.

use crate::analysis::cell::CellResult;
use crate::analysis::cost::RunCost;
use crate::analysis::settings::{Setting, Settings};
use crate::base::config::Assignment;
use crate::base::statistics::{Bounds, ENOUGH_RUNS};
use crate::model::metrics::{Estimates, Metric};
use crate::model::scenario::Scenario;

/// The durations that a longer count can have.
const LONG_DURATIONS: [&str; 6] = ["1h", "6h", "1d", "7d", "30d", "90d"];
/// People wait for about this many seconds of processor time, and have this much memory for a run.
const PATIENCE_S: f64 = 30.0;
const SPARE_BYTES: f64 = 5e8;

/// What plain runs of a setting have counted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Count {
    pub false_positives: Bounds,
    pub runs: u32,
    /// The measured time of all runs together.
    pub simulated_s: f64,
}

impl Count {
    pub(crate) fn of(CellResult { records, .. }: &CellResult) -> Count {
        Count {
            false_positives: Estimates::of(records).get(Metric::FalsePositives).into(),
            runs: records.len() as u32,
            simulated_s: records.iter().map(|run| run.counted_s).sum(),
        }
    }
}

/// A sweep that counts the false positives of a setting over a longer time.
pub(crate) struct LongerCount {
    /// The changes to the scenario, as for `--set`.
    pub set: Vec<Assignment>,
    pub axis: Assignment,
    pub runs: u32,
}

impl LongerCount {
    /// It compares the timeout with twice that, if one number states the timeout. `scenario` is
    /// that of the setting, with its conditions.
    pub(crate) fn of(
        settings: &Settings,
        setting: &Setting,
        scenario: &Scenario,
        count: Count,
    ) -> LongerCount {
        // Fewer runs give no reliable interval.
        let runs = (2 * count.runs).max(ENOUGH_RUNS as u32);
        let mut duration = Assignment::new("duration", scenario.duration);
        for text in LONG_DURATIONS {
            let longer = text.parse().expect("a duration");
            let cost = RunCost::of(&Scenario { duration: longer, ..scenario.clone() });
            let is_affordable =
                cost.seconds(runs, 1) < PATIENCE_S && cost.memory_bytes < SPARE_BYTES;
            if longer > scenario.duration && is_affordable {
                duration = Assignment::new("duration", text);
            }
        }

        let mut set = Vec::new();
        for assignment in &setting.assignments {
            set.push(Assignment::parse("--set", assignment).expect("it has been applied"));
        }
        let axis = match settings.timeout_and_twice_that(setting) {
            Some(timeouts) => {
                set.push(duration);
                timeouts
            }
            None => duration,
        };
        LongerCount { set, axis, runs }
    }
}
