//! Simulates a scenario for Rust code that wants numbers instead of a report.

use hbsim_base::error::Error;
use hbsim_sim::own::{AnyDetector, Detector, DynDetector};
use hbsim_sim::results::RunRecord;
use hbsim_sim::runner::{Plan, Runner};
use hbsim_sim::scenario::Scenario;

use super::{ScenarioInput, Session, Workspace};
use crate::answers::Summary;

/// Simulates all runs of a scenario, with its own detector or with yours.
///
/// ```
/// # use hbsim::*;
/// let scenario = ScenarioInput::built_in("first")?.set("cluster.nodes", 50);
///
/// let summary = Simulation::new(&scenario).run(&Session::new())?;
///
/// let detection_time = summary.estimate(Metric::DetectionMean).expect("there are crashes");
/// assert!((10.0..15.2).contains(&detection_time.value));
/// assert_eq!(summary.estimate(Metric::Elections), None);
/// # Ok::<(), Error>(())
/// ```
#[must_use]
pub struct Simulation<'a> {
    scenario: &'a ScenarioInput,
    detector: Option<AnyDetector<'a>>,
}

impl<'a> Simulation<'a> {
    /// A simulation of the scenario as it is.
    pub fn new(scenario: &'a ScenarioInput) -> Simulation<'a> {
        Simulation { scenario, detector: None }
    }

    /// Uses another detector. All other settings of the scenario still apply.
    /// `examples/own_detector.rs` shows how.
    pub fn with_detector(self, detector: &'a impl Detector) -> Simulation<'a> {
        Simulation { detector: Some(detector.as_any_detector()), ..self }
    }

    /// Simulates all runs. The summary is the same as that of `hbsim run`.
    pub fn run(&self, session: &Session) -> Result<Summary, Error> {
        let scenario = session.add_protocols_to(self.scenario.clone()).read()?;
        if self.detector.is_some() && scenario.detector.is_disabled() {
            let reason = format!(
                "topology kind \"{}\" has its own failure detector",
                scenario.topology.kind()
            );
            return Err(Error::invalid(reason).with_help("try your detector with another topology"));
        }
        Ok(Summary::of(&scenario, &simulate_all(&scenario, self.detector, session)?))
    }
}

/// All runs of a scenario, without their details.
pub(super) fn simulate_all(
    scenario: &Scenario,
    detector: Option<AnyDetector<'_>>,
    session: &Session,
) -> Result<Vec<RunRecord>, Error> {
    let plan = Plan::of_scenarios(vec![scenario.clone()]);
    let mut workspace = Workspace::new(session);
    workspace.finish_runs(Runner { detector, ..Runner::new(&plan) }, &mut [])?;
    Ok(workspace.only_result(&plan)?.records)
}
