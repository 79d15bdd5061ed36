//! Simulates a scenario from Rust code.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::detectors::{AnyDetector, DynDetector};
use crate::engine::simulation::RunControl;
use crate::engine::traits::Detector;
use crate::metrics::RunRecord;
use crate::output::Summary;
use crate::runner::{ScenarioRunner, on_threads};
use crate::scenario::Scenario;

/// Simulates all runs of a scenario, with its own detector or with yours.
///
/// `examples/own_detector.rs` shows how to use it.
pub struct Simulation<'a> {
    scenario: &'a Scenario,
    detector: AnyDetector<'a>,
}

impl<'a> Simulation<'a> {
    /// Uses the detector of the scenario.
    pub fn new(scenario: &'a Scenario) -> Simulation<'a> {
        Simulation { scenario, detector: scenario.detector.kind.detector() }
    }

    /// Uses another detector. All other settings of the scenario still apply.
    pub fn with_detector(self, detector: &'a impl Detector) -> Simulation<'a> {
        Simulation { detector: detector.as_any_detector(), ..self }
    }

    /// Simulates all runs on all cores. The summary is the same as that of `hbsim run`.
    pub fn run(&self) -> Summary {
        let runner = ScenarioRunner { scenario: self.scenario, by_second: false };
        let (next, records) = (AtomicU32::new(0), Mutex::new(Vec::new()));
        on_threads(std::thread::available_parallelism().map_or(1, usize::from), || {
            loop {
                let run = next.fetch_add(1, Ordering::Relaxed);
                if run >= self.scenario.replications {
                    return;
                }
                let record = runner.run_with_detector(self.detector, run, &RunControl::default());
                records.lock().expect("no thread has failed").push(record.expect("nothing stops the run"));
            }
        });
        let mut records: Vec<RunRecord> = records.into_inner().expect("no thread has failed");
        records.sort_by_cached_key(|record| record.number);
        Summary::of(self.scenario, &records)
    }
}
