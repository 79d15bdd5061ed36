//! What single faults do to a cluster, and what years of them add up to.
//!
//! A trial is a short plain run with one fault. `table` has the faults of a review: how soon each
//! is detected, and up to which length it does no harm. `rate` tries the `recurring` faults of the
//! scenario in the same way, and weights the harm by their frequencies. Faults that meet are
//! counted in `long_runs`, or found by `likelihood` ratios where one link decides.
//!
//! Nothing here knows a protocol. Times are in seconds, and rates per second.
//! `docs/internals/tuning.md` explains the method.

mod likelihood;
mod long_runs;
mod rate;
mod recurring;
mod table;
mod trials;

pub(crate) use table::{Baseline, Detection, TIMER_ERROR};
pub(crate) use trials::Trials;

use super::cost::RunCost;
use crate::base::error::Error;
use crate::base::statistics::Bounds;
use crate::base::units::time::Span;
use crate::engine::control::RunControl;
use crate::model::metrics::LongTermRate;
use crate::model::scenario::Scenario;

/// A result that is not precise enough after the usual effort gets up to this many times as much.
const MOST_EFFORT: f64 = 10.0;

/// How much is simulated. Each effort has seeds of its own.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Effort {
    /// A fault that does no harm in this many trials counts as harmless.
    pub trials: usize,
    /// The share of a rate by which the ends of its interval should differ from it.
    precision: f64,
    /// The heartbeats of the long runs, and those of the trials that refine a rate.
    pub heartbeats: f64,
}

impl Effort {
    /// For the steps of a search. Its result is confirmed.
    pub(crate) const ROUGH: Effort = Effort { trials: 50, precision: 0.25, heartbeats: 3e5 };
    /// For a promise. Harm in 1 % of the cases shows in these trials with a probability of 95 %.
    /// Frequencies of faults are known less precisely than the rate.
    pub(crate) const FULL: Effort = Effort { trials: 300, precision: 0.1, heartbeats: 1e7 };
    /// For a rate that decides no goal. A sweep needs it for each setting.
    pub(crate) const USUAL: Effort = Effort { heartbeats: 2e6, ..Effort::FULL };

    /// What is compared with a goal. A few trials only give an estimate.
    pub(crate) fn decisive(self, result: Bounds) -> f64 {
        if self == Effort::ROUGH { result.value } else { result.high }
    }
}

/// The false positives of a cluster in the long term.
pub fn sample_rate(scenario: &Scenario, control: &RunControl) -> Result<LongTermRate, Error> {
    Trials::new(scenario, Effort::USUAL, control).rate(None)
}

/// About what [`sample_rate`] adds to the runs of a scenario. No result depends on it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SamplingCost {
    /// CPU time on one thread.
    pub seconds: f64,
    pub memory_bytes: f64,
}

impl SamplingCost {
    pub(crate) fn of(scenario: &Scenario) -> SamplingCost {
        if !scenario.has_rare_faults() {
            return SamplingCost::default();
        }

        let (effort, control) = (Effort::USUAL, RunControl::default());
        let trials = Trials::new(scenario, effort, &control);
        let duration = Span::from_seconds(trials.warmup + trials.longest_fault());
        let of_trial = RunCost::of(&Scenario { duration, ..scenario.clone() });
        let runs =
            effort.trials as f64 + effort.heartbeats / of_trial.messages.max(effort.trials as f64);
        SamplingCost { seconds: runs * of_trial.seconds(1, 1), memory_bytes: of_trial.memory_bytes }
    }
}
