//! Fault sampling: what years of rare faults do to a cluster, from short simulations.
//!
//! Between rare faults nothing happens. So the faults are divided into `classes`, by kind, by role of the node and by
//! length. The engine simulates some `trials` of each class, and the results are weighted by how often the class
//! occurs. `survival` finds the lengths that are harmless, so that no time is spent on them. Nothing here knows a
//! protocol. Times are in seconds, and rates per second.

mod classes;
mod exposure;
mod higher_loss;
mod log_series;
mod survival;
mod trials;

use std::collections::BTreeMap;

use crate::analysis::theory::{ChanceSilences, Disturbance};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, WeightedSamples};
use crate::base::units::numbers::sort_by_number;
use crate::engine::control::RunControl;
use crate::model::faults::FaultConfig;
use crate::model::metrics::{LongTermRate, Metric, RateCause};
use crate::model::scenario::Scenario;
use classes::FaultClass;
use exposure::Exposure;
use trials::{Spacing, Trials};

const ONCE_A_YEAR: f64 = 1.0 / (365.0 * 86_400.0);
/// Faults are not simulated if they could add less than this, even with a false positive for each node.
const NEGLIGIBLE: f64 = 1e-6 * ONCE_A_YEAR;
const LOSSES_IN_A_ROW: &str = "lost or late heartbeats in a row";

/// How much to simulate. The time is estimated from the scenario, so results do not depend on the machine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effort {
    /// The seconds of CPU time that are spent for a precision of 10 %.
    pub usual: f64,
    /// Those that are spent for 15 %.
    pub at_most: f64,
    /// A rate that should lie outside of the interval.
    pub limit: Option<f64>,
    /// The seconds that show that a length is harmless. Without any, it is guessed, and the upper limit stays wide.
    pub proof: f64,
}

impl Effort {
    /// For an answer.
    pub(crate) const FULL: Effort = Effort { usual: 0.5, at_most: 5.0, limit: None, proof: 0.5 };
    /// For a step of a search.
    pub(crate) const ROUGH: Effort = Effort { usual: 0.1, at_most: 0.1, limit: None, proof: 0.1 };
    /// For a remark that shows no interval.
    pub(crate) const VALUE_ONLY: Effort = Effort { proof: 0.0, ..Effort::ROUGH };

    fn is_enough(&self, rate: Bounds, spent: f64) -> bool {
        let is_within =
            |share: f64| (rate.high - rate.value).max(rate.value - rate.low) <= share * rate.value;
        let is_decided = self.limit.is_none_or(|limit| !(rate.low..=rate.high).contains(&limit));
        if spent < self.usual {
            is_decided && (is_within(0.1) || rate.high < 0.01 * ONCE_A_YEAR)
        } else {
            is_within(0.15) || rate.high < ONCE_A_YEAR || spent >= self.at_most
        }
    }
}

/// The long-term rate of a count or a sum, for scenarios that share their traffic. Each has the same result as alone.
///
/// Faults of many timeouts are cut short. So a metric that grows with their length, such as a downtime, is too low if
/// such faults matter.
pub fn sample_together(
    scenarios: &[&Scenario],
    metric: Metric,
    control: &RunControl,
) -> Result<Vec<LongTermRate>, Error> {
    let mut rates = Vec::new();
    for similar in scenarios.chunk_by(|one, other| Spacing::of(one) == Spacing::of(other)) {
        let mut trials = Some(Trials::new(similar.to_vec(), metric, control));
        while let Some(of_scenario) = trials {
            let mut sampler = FaultSampler::with_trials(of_scenario, Effort::FULL);
            rates.push(sampler.rate()?);
            trials = sampler.trials.for_next_scenario();
        }
    }
    Ok(rates)
}

/// Samples the faults of one scenario.
pub(crate) struct FaultSampler<'a> {
    scenario: &'a Scenario,
    effort: Effort,
    trials: Trials<'a>,
    /// Pauses and outages of each role, and then what other faults do.
    exposures: Vec<Exposure>,
    /// The longest harmless length of the exposures that were searched, by their position.
    survived: BTreeMap<usize, f64>,
}

impl<'a> FaultSampler<'a> {
    /// A sampler of false positives.
    pub(crate) fn new(scenario: &'a Scenario, effort: Effort, control: &'a RunControl) -> FaultSampler<'a> {
        FaultSampler::with_trials(Trials::new(vec![scenario], Metric::FalsePositives, control), effort)
    }

    fn with_trials(trials: Trials<'a>, effort: Effort) -> FaultSampler<'a> {
        let scenario = trials.scenario();
        let exposures = Exposure::pauses_and_outages(scenario);
        FaultSampler { scenario, effort, trials, exposures, survived: BTreeMap::new() }
    }

    /// The rate in the whole cluster. Crashes and faults that occur only once are left out.
    pub(crate) fn rate(&mut self) -> Result<LongTermRate, Error> {
        let mut ordinary = self.ordinary_time();
        self.add_runs(&mut ordinary, 8, false)?;
        let is_counted = ordinary.has_effect();
        let mut classes = self.fault_classes(is_counted)?;
        let nodes = f64::from(self.scenario.cluster().nodes());
        let negligible = classes.extract_if(.., |class| nodes * class.rate < NEGLIGIBLE);
        let left_out: f64 = negligible.map(|class| nodes * class.rate).sum();
        for class in &mut classes {
            self.add_runs(class, 2, is_counted)?;
        }
        let ordinary_limit = statistics::weighted_sum(&[ordinary.samples()]).high;
        classes.extend(is_counted.then_some(ordinary));
        let simulated = self.refine(&mut classes, is_counted)?;

        let mut parts: Vec<(String, f64)> =
            classes.iter().map(|class| (class.name.clone(), class.samples().value())).collect();
        let mut per_s = simulated;
        per_s.high += left_out + classes.iter().map(FaultClass::uncertainty_of_log).fold(0.0, libm::hypot);
        if self.trials.metric() == Metric::FalsePositives {
            let limit = if is_counted { 0.0 } else { ordinary_limit };
            let extrapolated = if is_counted { None } else { self.extrapolated_losses()? };
            let [value, high] = extrapolated.map_or([0.0; 2], |rate| [rate.value, rate.high]);
            let parts_with = |link: &ChanceSilences<'_>, at_least: f64| {
                coincidences(self.scenario, link, &classes, link.rate().max(at_least).min(limit))
            };
            let link = ChanceSilences::expected(self.scenario);
            let mut calculated = parts_with(&link, value);
            let cautious = ChanceSilences::cautious(self.scenario).map(|link| parts_with(&link, high));
            let expected_high = total(&extrapolated.map_or(calculated.clone(), |_| parts_with(&link, high)));
            per_s.high += expected_high.max(cautious.as_deref().map_or(0.0, total));
            // The simulation overrules the formula. If it has refuted it, only its own upper limit remains.
            calculated.retain(|(name, rate)| name != LOSSES_IN_A_ROW || *rate < limit);
            per_s.value += total(&calculated);
            parts.extend(calculated);
        }
        let is_major = |class: &&FaultClass| class.samples().value() > 0.1 * per_s.value;
        Ok(LongTermRate {
            per_s,
            calculated_per_s: per_s.value - simulated.value,
            causes: largest_causes(parts),
            at_once: classes.iter().filter(is_major).map(FaultClass::largest_effect).fold(0.0, f64::max),
            faults: self.trials.faults(),
            members: self.scenario.cluster().members,
        })
    }

    /// The estimated CPU time so far, in seconds.
    pub(crate) fn spent(&self) -> f64 {
        self.trials.spent()
    }

    /// Adds runs where they narrow the interval most for their cost, until it is narrow enough.
    fn refine(&mut self, classes: &mut [FaultClass], has_background: bool) -> Result<Bounds, Error> {
        let start = self.trials.spent();
        loop {
            let samples: Vec<WeightedSamples<'_>> = classes.iter().map(FaultClass::samples).collect();
            let rate = statistics::weighted_sum(&samples);
            let best = classes.iter_mut().max_by(|one, other| one.gain().total_cmp(&other.gain()));
            match best.filter(|class| class.gain() > 0.0) {
                Some(class) if !self.effort.is_enough(rate, self.trials.spent() - start) => {
                    self.add_runs(class, class.runs().div_ceil(4), has_background)?;
                }
                _ => return Ok(rate),
            }
        }
    }
}

/// What is too rare even for fault sampling: chance losses in a row, alone or next to a fault that is harmless by itself,
/// and two such faults in a row. `losses_alone` is the rate of the first.
fn coincidences(
    scenario: &Scenario,
    link: &ChanceSilences<'_>,
    classes: &[FaultClass],
    losses_alone: f64,
) -> Vec<(String, f64)> {
    let mut parts = vec![(LOSSES_IN_A_ROW.to_owned(), losses_alone)];
    let is_harmless = |class: &&FaultClass| !class.has_effect() && !class.disturbances.is_empty();
    let harmless: Vec<&FaultClass> = classes.iter().filter(is_harmless).collect();
    for class in &harmless {
        let rate = class.disturbances.iter().map(|disturbance| link.rate_around(disturbance)).sum();
        parts.push((format!("lost heartbeats around {}", class.name), rate));
        for next in harmless
            .iter()
            .filter(|next| next.fault != class.fault || can_meet_itself(&scenario.faults[class.fault]))
        {
            let [first, second] = [class, next].map(|class| Disturbance::few_of(&class.disturbances));
            parts.push(("faults that follow each other".to_owned(), link.rate_of_pairs(&first, &second)));
        }
    }
    parts
}

/// A fault at random times can return at once. A log is replayed at both ends of a link, each time from another point.
fn can_meet_itself(fault: &FaultConfig) -> bool {
    fault.disturbance_timing().is_none_or(|timing| timing.is_random())
}

fn total(parts: &[(String, f64)]) -> f64 {
    parts.iter().map(|(_, rate)| rate.max(0.0)).sum()
}

/// The causes of at least 1 % of a rate, the largest first.
fn largest_causes(parts: Vec<(String, f64)>) -> Vec<RateCause> {
    let total = total(&parts);
    let mut shares: BTreeMap<String, f64> = BTreeMap::new();
    for (name, rate) in parts {
        *shares.entry(name).or_default() += rate / total;
    }
    let mut causes: Vec<RateCause> =
        shares.into_iter().map(|(name, share)| RateCause { name, share }).collect();
    causes.retain(|cause| cause.share >= 0.01);
    sort_by_number(&mut causes, |cause| -cause.share);
    causes
}
