//! Finds the longest fault that causes no false positive.

use super::exposure::{Exposure, NODES_FOR_ALL_PHASES};
use super::trials::{RunKey, Spacing};
use super::{FaultSampler, LONGEST_TRIAL};
use crate::base::error::Error;
use crate::base::units::numbers::round_to_two_digits;
use crate::base::units::time::Span;
use crate::engine::protocol::cluster::NodeRole;
use crate::model::metrics::{Disturbance, Survival};
use crate::model::topologies::DetectionModel;

/// The lengths that are tried double after this many steps. Each step adds about 4 %.
const STEPS_TO_DOUBLE: i32 = 16;

/// Even a first look at a length has this many trials, if one run can hold them.
const MIN_TRIALS: usize = 4;

/// Phases that trials should hit this often are missed by all of them in only 2 % of the cases.
const EXPECTED_HITS: f64 = 4.0;

/// The search begins at this share of the length that the timeout should survive, but not below
/// this share of an interval.
const FIRST_SHARE: f64 = 0.7;
const SHORTEST_SHARE: f64 = 0.125;
/// A longer fault of a member is worse, so the search can skip steps.
const STRIDE_FOR_MEMBERS: i32 = 4;
/// The proof of a length gets this share of the effort: there are about 4 exposures, and 8 lengths
/// for each.
const SHARE_OF_PROOF: f64 = 1.0 / 32.0;
/// A proof has at least this many trials for each second of effort. With more than the maximum, the
/// margin is below a step.
const MIN_TRIALS_PER_SECOND: f64 = 64.0;
const MAX_TRIALS: f64 = 256.0;
/// A detector can need this many reaction times to learn, before every trial. Then a proof has few,
/// and a wide margin.
const SLOW_LEARNING: f64 = 64.0;
const TRIALS_AFTER_SLOW_LEARNING: usize = 8;
/// In SWIM, outages of three quarters of the survived length were still harmful in 1 % of the
/// trials.
const SURE_SHARE_WITH_REFUTATION: f64 = 0.5;

fn length_at(step: i32) -> f64 {
    libm::exp2(f64::from(step) / f64::from(STEPS_TO_DOUBLE))
}

fn step_below(length: f64) -> i32 {
    (libm::log2(length) * f64::from(STEPS_TO_DOUBLE)).floor() as i32
}

/// The search shows no more than two digits.
fn rounded_down(length: f64) -> f64 {
    let unit = libm::exp10(libm::log10(length).floor() - 1.0);
    if length.is_normal() { round_to_two_digits((length / unit).floor() * unit) } else { length }
}

impl FaultSampler<'_> {
    /// The longest stall, pause and outage that any single node may have, if no packet is lost by
    /// chance.
    pub(crate) fn survival(&mut self) -> Result<Survival, Error> {
        let [stall, pause, outage] =
            Disturbance::ALL.map(|kind| self.survived_by(kind, |_| true).map(rounded_down));
        Ok(Survival { stall: stall?, pause: pause?, outage: outage? })
    }

    /// Whether every node survives one kind of disturbance, or else all, for this long. That is
    /// much faster to find out.
    pub(crate) fn survives(
        &mut self,
        kind: Option<Disturbance>,
        length: f64,
    ) -> Result<bool, Error> {
        let mut exposures = Vec::from_iter(0..Exposure::disturbances(self.scenario).len());
        exposures
            .retain(|exposure| kind.is_none() || self.exposures[*exposure].disturbance() == kind);
        for trials in [1, self.trials_of_proof()] {
            for &exposure in &exposures {
                let is_harmful = match self.stall_limit(exposure) {
                    Some(limit) => length >= limit,
                    None => self.is_harmful(exposure, length * length_at(1), trials)?,
                };
                if is_harmful {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// The longest harmless length of one kind of fault, for some roles.
    pub(super) fn survived_by(
        &mut self,
        kind: Disturbance,
        counts: fn(NodeRole) -> bool,
    ) -> Result<f64, Error> {
        let mut shortest = f64::INFINITY;
        for (position, exposure) in Exposure::disturbances(self.scenario).iter().enumerate() {
            if exposure.disturbance() == Some(kind) && exposure.role.is_some_and(counts) {
                shortest = shortest.min(self.survived(position)?);
            }
        }
        Ok(shortest)
    }

    /// The longest harmless length of an exposure; infinite if none was harmful.
    pub(super) fn survived(&mut self, exposure: usize) -> Result<f64, Error> {
        if let Some(limit) = self.stall_limit(exposure) {
            // Nothing in the engine notices a shorter stall, and trials of minutes would take long.
            self.survived
                .insert(exposure, (Span::from_seconds(limit) - Span::NANOSECOND).seconds());
        } else if self.effort.proof == 0.0 {
            let scale = self.scenario.time_scale();
            self.survived.insert(exposure, (scale.timeout - scale.gap).max(0.0));
        } else if !self.survived.contains_key(&exposure) {
            let length = match self.first_harmful_step(exposure)? {
                Some(step) => self.harmless_below(exposure, step)?,
                None => f64::INFINITY,
            };
            self.survived.insert(exposure, length);
        }
        Ok(self.survived[&exposure])
    }

    /// The share of a survived length below which a fault needs no further trials.
    ///
    /// If a refutation spreads by chance, harm begins gradually. A fault that dozens of trials have
    /// survived can still cause a false positive in one of a hundred, and that matters if it is
    /// frequent.
    pub(super) fn sure_share(&self) -> f64 {
        match self.scenario.topology_model().detection {
            DetectionModel::Probes { .. } => SURE_SHARE_WITH_REFUTATION,
            _ => 1.0,
        }
    }

    /// How many trials must show that a length is harmless.
    pub(super) fn trials_of_proof(&self) -> usize {
        let Spacing { warmup, reaction, .. } = self.trials.spacing;
        if warmup > SLOW_LEARNING * reaction {
            return TRIALS_AFTER_SLOW_LEARNING;
        }
        let affordable = self.trials.affordable(SHARE_OF_PROOF * self.effort.proof) / reaction;
        affordable.clamp(MIN_TRIALS_PER_SECOND * self.effort.proof, MAX_TRIALS) as usize
    }

    /// Tries longer and longer faults. A bisection would not do: a monitor that is replaced in a
    /// long pause may do harm only after a shorter one.
    fn first_harmful_step(&mut self, exposure: usize) -> Result<Option<i32>, Error> {
        let (scale, reaction) = (self.scenario.time_scale(), self.trials.spacing.reaction);
        let is_member = self.exposures[exposure].role == Some(NodeRole::Member);
        let stride = if is_member { STRIDE_FOR_MEMBERS } else { 1 };
        let mut step =
            step_below(FIRST_SHARE * (scale.timeout - scale.gap).max(SHORTEST_SHARE * scale.gap));
        step -= step.rem_euclid(stride);
        while length_at(step) <= LONGEST_TRIAL.min * reaction {
            if self.is_harmful(exposure, length_at(step), 1)? {
                return Ok(Some(step));
            }
            step += if length_at(step) < reaction { stride } else { STEPS_TO_DOUBLE };
        }
        Ok(None)
    }

    /// Shortens a harmful fault until it is harmless in many trials.
    fn harmless_below(&mut self, exposure: usize, harmful: i32) -> Result<f64, Error> {
        let trials = self.trials_of_proof();
        let margin = self.margin(trials);
        let mut length = length_at(harmful - 1);
        while length > margin && self.is_harmful(exposure, length, trials)? {
            length = (length * length_at(-1)).min(length - margin / 2.0);
        }
        Ok((length - margin).max(0.0))
    }

    /// A fault that is this much shorter than a harmless one can still be harmful, in phases that
    /// no trial had.
    ///
    /// Just above the longest harmless length, the share of harmful phases grows in proportion to
    /// the excess. If both the heartbeat and a periodic check must be in the wrong phase, it grows
    /// with its square at first.
    fn margin(&self, trials: usize) -> f64 {
        let (scale, check) =
            (self.scenario.time_scale(), self.scenario.detector.check.period().seconds());
        let unseen_share = EXPECTED_HITS / trials as f64;
        (unseen_share * scale.cycle).max((2.0 * unseen_share * scale.gap * check).sqrt())
    }

    /// Whether one of at least this many trials causes a false positive.
    fn is_harmful(&mut self, position: usize, length: f64, trials: usize) -> Result<bool, Error> {
        let exposure = &self.exposures[position];
        let at_once = exposure.independent_targets();
        let turns = trials.max(MIN_TRIALS).div_ceil(at_once);
        let mut per_run = self.trials.per_run(exposure.count() / at_once).min(turns);
        let runs = if trials == 1 { 1 } else { turns.div_ceil(per_run) };
        // A fault of a monitor tries the phases of all its members at once.
        if exposure.role.is_some_and(|role| role != NodeRole::Member)
            && self.scenario.cluster().members >= NODES_FOR_ALL_PHASES
            || exposure.silences_many()
        {
            per_run = 1;
        }
        let mut key = RunKey::COMMON.with(position as u64).with(length.to_bits());
        (key.is_common, key.is_lossless) = (trials == 1, true);
        let cycle = self.scenario.time_scale().cycle;
        for run in 0..runs {
            let key = key.with(run as u64);
            let first = self.trials.random(key).below(exposure.count() as u32) as usize;
            let trial = |number| exposure.simultaneous_trials(first + number, length, cycle);
            let trials: Vec<_> = (0..per_run).map(trial).collect();
            if self.trials.is_harmful(key, &trials)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
