//! Estimates the time and the memory of fault sampling before it starts.

use super::{Effort, FIRST_ORDINARY_RUNS, FaultSampler};
use crate::analysis::cost::RunCost;
use crate::base::units::time::Span;
use crate::engine::control::RunControl;
use crate::model::scenario::Scenario;

/// The fewest runs and reaction times that the search for harmless lengths and the first trials
/// take, for each fault that is rare. These are rough: a search and a proof for each role, and two
/// runs for each of about six classes.
const RUNS_PER_FAULT: f64 = 25.0;
const REACTIONS_PER_FAULT: f64 = 150.0;

/// What fault sampling adds to the runs of a scenario.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SamplingCost {
    /// CPU time on one thread.
    pub seconds: f64,
    /// The memory of its longest run.
    pub memory_bytes: f64,
}

impl SamplingCost {
    /// Nothing, unless the scenario has rare faults.
    pub(crate) fn of(scenario: &Scenario) -> SamplingCost {
        if !scenario.has_rare_faults() {
            return SamplingCost::default();
        }
        let control = RunControl::default();
        let sampler = FaultSampler::new(scenario, Effort::FULL, &control);
        let (spacing, frequent) = (sampler.trials.spacing, sampler.frequent_faults());
        let ordinary = sampler.ordinary_time(&frequent, &[]);
        // A stretch begins within a period of the frequent faults, and its length is rounded up to
        // one.
        let stretch =
            spacing.warmup + spacing.reaction + sampler.ordinary_length() + 2.0 * ordinary.period();
        let recurring = scenario.faults.iter().filter(|fault| fault.period().is_some()).count();
        let per_fault = RUNS_PER_FAULT * spacing.warmup + REACTIONS_PER_FAULT * spacing.reaction;
        let trials = (recurring - frequent.len()) as f64 * per_fault;

        let with = |faults, seconds| {
            RunCost::of(&Scenario {
                faults,
                duration: Span::from_seconds(seconds),
                ..scenario.clone()
            })
        };
        let (of_stretch, of_trials) =
            (with(ordinary.frequent, stretch), with(Vec::new(), trials.max(stretch)));
        let first_look =
            FIRST_ORDINARY_RUNS as f64 * of_stretch.seconds(1, 1) + of_trials.seconds(1, 1);
        let extrapolation = Effort::FULL.for_extrapolation(first_look);
        // Most rates need the extension, because the faults that matter are long and rare.
        let seconds = first_look + extrapolation + Effort::FULL.extended(first_look);
        SamplingCost { seconds, memory_bytes: of_stretch.memory_bytes }
    }
}
