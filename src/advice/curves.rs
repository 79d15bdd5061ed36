//! The trials for the two charts of `tune`: what longer faults would do to the chosen setting, and
//! what other timeouts would detect and survive. A few trials for each point are enough.

use hbsim_base::error::Error;
use hbsim_base::units::sort_by_number;
use hbsim_sim::scenario::Scenario;

use super::node_fault::NodeFault;
use super::review::{Review, Reviewer};
use super::trials::survival::{self, KnownLengths};
use super::trials::{Effort, Trials};
use super::{Question, Steps, stalls};
use crate::analysis::settings::{Setting, Settings};
use crate::analysis::workers::Workers;

/// The chart of the trade-off has these multiples of the timeout. People rarely change it by more.
const TIMEOUT_FACTORS: [f64; 4] = [0.5, 0.75, 1.5, 2.0];

/// How the harm that a fault does grows with its length.
pub(crate) struct HarmCurve {
    pub fault: NodeFault,
    /// Each is a length in seconds, and the share of the trials in which that length did harm.
    pub points: Vec<[f64; 2]>,
}

/// A shorter or longer timeout than the chosen one, with what it detects and survives, in seconds.
pub(crate) struct OtherTimeout {
    pub setting: Setting,
    /// The detection time of a dead machine.
    pub detection: f64,
    /// The longest harmless length for each of [`Self::FAULTS`].
    pub survived: Vec<f64>,
}

impl OtherTimeout {
    /// The faults in the chart. Stalls and starts are left out, because they often have limits of
    /// their own, which no timeout changes.
    pub(crate) const FAULTS: [NodeFault; 2] = [NodeFault::Pause, NodeFault::Outage];
}

/// Tries faults that are longer than the survived ones.
pub(crate) fn harm_curves(
    settings: &Settings,
    chosen: &Review,
    workers: Workers<'_>,
) -> Result<Vec<HarmCurve>, Error> {
    let mut curves = Vec::new();
    for (&fault, &survived) in &chosen.longest_survived {
        if survived.is_finite() {
            let scenario = stalls::worse_case(settings, &chosen.setting, fault)?;
            let trials = Trials::new(&scenario, Effort::ROUGH, workers);
            let points = survival::harm_by_length(&trials, fault, survived)?;
            curves.push(HarmCurve { fault, points });
        }
    }
    Ok(curves)
}

/// Tries shorter and longer timeouts than the chosen one.
pub(crate) fn other_timeouts(
    Question { settings, goals, .. }: &Question,
    chosen: &Setting,
    workers: Workers<'_>,
) -> Result<Vec<OtherTimeout>, Error> {
    let mut steps = UnstoredSteps(workers);
    let mut reviewer = Reviewer::new(settings, goals, &mut steps);
    let mut others = Vec::new();
    for setting in settings_around(chosen, settings) {
        // A cluster that does not work can seem fast, and safe from further harm.
        if reviewer.breakdown(&setting, Effort::ROUGH)?.is_some() {
            continue;
        }
        let detection = reviewer.detection(&setting, Effort::ROUGH, NodeFault::DeadMachine)?;

        let scenario = settings.scenario_with(&setting.assignments)?;
        let trials = Trials::new(&scenario, Effort::ROUGH, workers);
        let mut survived = Vec::new();
        for fault in OtherTimeout::FAULTS {
            survived.push(survival::longest_survived(&trials, fault, KnownLengths::default())?);
        }
        others.push(OtherTimeout { setting, detection: detection.time.value, survived });
    }
    Ok(others)
}

/// The round setting that is nearest to each multiple of the chosen timeout.
fn settings_around(chosen: &Setting, settings: &Settings) -> Vec<Setting> {
    let timeout = chosen.longest_timeout();
    let mut all = settings.along(&settings.timeout_line(None, &chosen.assignments), timeout);
    all.retain(|one| one.is_round && one.longest_timeout() != timeout);

    let mut nearest = Vec::new();
    for factor in TIMEOUT_FACTORS {
        sort_by_number(&mut all, |one| (one.longest_timeout() - factor * timeout).abs());
        nearest.extend(all.first().cloned());
    }
    nearest.dedup_by_key(|one| one.value);
    nearest
}

/// Stores nothing, because a report can add charts to finished results, which are read-only.
struct UnstoredSteps<'a>(Workers<'a>);

impl Steps for UnstoredSteps<'_> {
    fn step<T>(
        &mut self,
        _: &Scenario,
        simulate: impl FnOnce(Workers<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        simulate(self.0)
    }
}
