//! Tests the formula for chance losses against the engine, with so much packet loss that false positives can be counted.
//!
//! The formula knows one timeout. A leader has more: it also gives up if it cannot renew its lease, or hears too little
//! from its followers. Where the engine refutes the formula, its counts are extrapolated to the true packet loss.

use super::FaultSampler;
use crate::analysis::theory::ChanceSilences;
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds};
use crate::model::scenario::Scenario;

/// With more packet loss than this, a cluster spends most of its time in recovering, and the counts stop growing.
const HIGHEST_LOSS: f64 = 0.35;
/// Such a count is precise to 20 %. Each halving of the packet loss multiplies that error.
const ENOUGH_TO_COUNT: u64 = 100;
/// The largest share of the usual effort for one packet loss. Up to five of them together stay near the usual effort.
const EFFORT_PER_LOSS: f64 = 0.25;
/// That effort is divided into so many runs that a first one without false positives shows that the rest is in vain.
const MAX_RUNS: u32 = 16;
/// The formula is only meant to be right within this factor.
const TOLERATED_FACTOR: f64 = 2.0;

/// The false positives per second with a higher packet loss.
struct CountedRate {
    loss: f64,
    per_s: Bounds,
    refutes_formula: bool,
}

impl FaultSampler<'_> {
    /// The rate by chance losses alone; `None` unless the engine shows that the formula is too low.
    pub(super) fn extrapolated_losses(&mut self) -> Result<Option<Bounds>, Error> {
        let true_loss = self.scenario.network.default.loss;
        if true_loss == 0.0 || !self.scenario.topology_properties().elects_leader {
            return Ok(None);
        }
        let mut counted = Vec::new();
        let mut loss = HIGHEST_LOSS;
        while loss > true_loss
            && let Some(rate) = self.count_with_loss(loss)?
        {
            counted.push(rate);
            loss /= 2.0;
        }
        Ok(match &counted[..] {
            [.., higher, lower] if lower.refutes_formula => Some(extrapolate(higher, lower, true_loss)),
            _ => None,
        })
    }

    /// `None` if there are too few false positives.
    fn count_with_loss(&mut self, loss: f64) -> Result<Option<CountedRate>, Error> {
        let mut lossier: Scenario = self.scenario.clone();
        lossier.network.default.loss = loss;
        let length = self.trials.affordable(EFFORT_PER_LOSS * self.effort.usual / f64::from(MAX_RUNS));
        let tolerated = TOLERATED_FACTOR * ChanceSilences::expected(&lossier).rate();
        let (mut count, mut rate) = (0, None);
        for runs in 1..=MAX_RUNS {
            count += self.trials.ordinary_in(&lossier, runs, length)? as u64;
            let per_run = Bounds::from(Some(statistics::count(&[count]))).times(1.0 / f64::from(runs));
            let per_s = per_run.times(1.0 / length);
            let refutes_formula = per_s.low > tolerated;
            rate = (count >= ENOUGH_TO_COUNT).then_some(CountedRate { loss, per_s, refutes_formula });
            // More runs are only worth their time for a rate that may be extrapolated.
            let is_in_vain = per_run.high * f64::from(MAX_RUNS) < ENOUGH_TO_COUNT as f64;
            if is_in_vain || rate.is_some() && !refutes_formula {
                break;
            }
        }
        Ok(rate)
    }
}

/// Continues the power law through two rates. The true rate falls ever faster with less loss, so that is on the safe side.
fn extrapolate(higher: &CountedRate, lower: &CountedRate, loss: f64) -> Bounds {
    let steps = libm::log(loss / lower.loss) / libm::log(lower.loss / higher.loss);
    let continued = |higher: f64, lower: f64| lower * libm::pow((lower / higher).min(1.0), steps);
    Bounds {
        low: continued(higher.per_s.high, lower.per_s.low),
        value: continued(higher.per_s.value, lower.per_s.value),
        high: continued(higher.per_s.low, lower.per_s.high),
    }
}
