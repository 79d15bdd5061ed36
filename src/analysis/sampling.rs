//! Fault sampling: what years of rare faults do to a cluster, from short simulations.
//!
//! Between rare faults nothing happens. So the faults are divided into `classes`, by kind, by role
//! of the node and by length. The engine simulates some `trials` of each class, and the results are
//! weighted by how often the class occurs. `survival` finds the lengths that are harmless, so that
//! no time is spent on them.
//!
//! The `ordinary_time` between harmful faults can have false positives, too: lost packets and
//! harmless faults can meet. They are counted if that is affordable, and found by `extrapolation`
//! from runs with `bad_luck` otherwise.
//!
//! Nothing here knows a protocol. Times are in seconds, and rates per second.

mod bad_luck;
mod classes;
mod cost;
mod exposure;
mod extrapolation;
mod log_series;
mod ordinary_time;
mod survival;
mod trials;

use std::collections::BTreeMap;

use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, WeightedSamples};
use crate::base::units::numbers::sort_by_number;
use crate::base::units::range::MinMax;
use crate::engine::control::RunControl;
use crate::model::faults::FaultConfig;
use crate::model::metrics::{Disturbance, LongTermRate, Metric, RateCause, RateSource};
use crate::model::scenario::Scenario;
use classes::{COINCIDING_FAULTS, FaultClass};
pub(crate) use cost::SamplingCost;
use exposure::Exposure;
use extrapolation::{Aim, Extrapolated, extrapolate};
use trials::{Spacing, Trials};

const ONCE_A_YEAR: f64 = 1.0 / (365.0 * 86_400.0);
/// Faults are not simulated if they could add less than this rate, or this share of what the
/// ordinary time has.
const NEGLIGIBLE: f64 = 1e-6 * ONCE_A_YEAR;
const NEGLIGIBLE_SHARE: f64 = 0.003;
/// Each step of a refinement adds one run for this many that a class has.
const RUNS_PER_ADDED_RUN: usize = 4;
/// Answers show no lower rate than this.
const ONCE_A_CENTURY: f64 = 0.01 * ONCE_A_YEAR;
/// A part of a rate that is smaller than this share is well within the interval of the rest.
const MINOR_SHARE: f64 = 0.03;
/// A cause with more than this share of the rate is a main one.
const MAIN_SHARE: f64 = 0.1;
/// A count is precise to a third from this many false positives on. An extrapolation hardly is.
const WORTH_COUNTING: f64 = 40.0;
/// For a detector that learns, an extrapolation can be far too high. Runs that expect this many can
/// refute it.
const WORTH_REFUTING: f64 = 4.0;
/// An extrapolation may take this share of the time that the classes took.
const SHARE_OF_EXTRAPOLATION: f64 = 0.5;
/// The runs of the first look at the ordinary time, and at a class of faults. A variance needs two.
const FIRST_ORDINARY_RUNS: usize = 8;
const FIRST_FAULT_RUNS: usize = 2;
/// A run should take this share of the usual effort, so that there are enough runs for an interval.
const SHARE_OF_RUN: f64 = 0.01;
/// The length of the longest trial, and that of a stretch of ordinary time, in reaction times. The
/// minimum lets every timeout expire. Beyond the maximum, a longer run saves no time.
const LONGEST_TRIAL: MinMax = MinMax { min: 16.0, max: 1024.0 };
const ORDINARY_LENGTH: MinMax = MinMax { min: 2.0, max: 4096.0 };
/// Runs in which the cluster is out of service for more of the time are repeated, shorter by the
/// factor below.
const SHARE_LOST_IF_TOO_LONG: f64 = 0.5;
const SHORTER_RUNS: f64 = 4.0;
/// In a large cluster, short runs with long faults gain little from the fast path. They take so
/// many times their estimate.
const UNDERESTIMATED: f64 = 4.0;
const LOSSES_IN_A_ROW: &str = "lost or late heartbeats in a row";

/// How much to simulate. The time is estimated from the scenario, so results do not depend on the
/// machine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effort {
    /// The seconds of CPU time that are spent for the usual precision.
    pub usual: f64,
    /// The most that are spent for the least precision.
    pub at_most: f64,
    /// A rate that should lie outside of the interval.
    pub limit: Option<f64>,
    /// The seconds that show that a length is harmless. Without any, it is guessed, and the upper
    /// limit stays wide.
    pub proof: f64,
}

impl Effort {
    /// The frequencies of faults are known far less precisely than this, so more would only cost
    /// time.
    const USUAL_PRECISION: f64 = 0.1;
    const LEAST_PRECISION: f64 = 0.15;
    /// A rate that needs more than the usual effort gets this many times as much.
    const EXTENSION: f64 = 3.0;

    /// For an answer.
    pub(crate) const FULL: Effort = Effort { usual: 0.5, at_most: 5.0, limit: None, proof: 0.5 };
    /// For a step of a search.
    pub(crate) const ROUGH: Effort = Effort { usual: 0.1, at_most: 0.1, limit: None, proof: 0.1 };
    /// For a remark that shows no interval.
    pub(crate) const VALUE_ONLY: Effort = Effort { proof: 0.0, ..Effort::ROUGH };

    /// The seconds for the least precision, if the first runs took `first_look`. Cheap runs that
    /// are not precise by then count something rare, and ten times as many would only be worth the
    /// wait for a goal.
    fn extended(&self, first_look: f64) -> f64 {
        (Effort::EXTENSION * self.usual.max(first_look)).min(self.at_most)
    }

    /// The usual seconds of an extrapolation. In a large cluster, the `first_look` alone takes
    /// longer than the usual effort.
    fn for_extrapolation(&self, first_look: f64) -> f64 {
        self.usual.max(SHARE_OF_EXTRAPOLATION * first_look)
    }

    fn is_enough(&self, rate: Bounds, spent: f64, first_look: f64) -> bool {
        let is_within =
            |share: f64| (rate.high - rate.value).max(rate.value - rate.low) <= share * rate.value;
        let is_decided = self.limit.is_none_or(|limit| !(rate.low..=rate.high).contains(&limit));
        if spent < self.usual {
            is_decided && (is_within(Effort::USUAL_PRECISION) || rate.high < ONCE_A_CENTURY)
        } else {
            let most = if is_decided { self.extended(first_look) } else { self.at_most };
            is_within(Effort::LEAST_PRECISION) || rate.high < ONCE_A_YEAR || spent >= most
        }
    }
}

/// The long-term rate of a count or a sum, for scenarios that share their traffic. Each has the
/// same result as alone.
///
/// Faults of many timeouts are cut short. So a metric that grows with their length, such as a
/// downtime, is too low if such faults matter.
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
    /// The disturbances of each role, and then what other faults do.
    exposures: Vec<Exposure>,
    /// The longest harmless length of the exposures that were searched, by their position.
    survived: BTreeMap<usize, f64>,
    /// The estimated CPU time until each class had its first runs.
    pub first_look: f64,
}

impl<'a> FaultSampler<'a> {
    /// A sampler of false positives.
    pub(crate) fn new(
        scenario: &'a Scenario,
        effort: Effort,
        control: &'a RunControl,
    ) -> FaultSampler<'a> {
        FaultSampler::with_trials(
            Trials::new(vec![scenario], Metric::FalsePositives, control),
            effort,
        )
    }

    fn with_trials(trials: Trials<'a>, effort: Effort) -> FaultSampler<'a> {
        let scenario = trials.scenario();
        let exposures = Exposure::disturbances(scenario);
        FaultSampler {
            scenario,
            effort,
            trials,
            exposures,
            survived: BTreeMap::new(),
            first_look: 0.0,
        }
    }

    /// The rate in the whole cluster. Faults that occur only once are left out, and so are crashes
    /// at fixed times.
    pub(crate) fn rate(&mut self) -> Result<LongTermRate, Error> {
        let frequent = self.frequent_faults();
        let ordinary = self.count_ordinary_time(&frequent, &[])?;
        let is_counted = ordinary.has_effect();
        let negligible = NEGLIGIBLE.max(NEGLIGIBLE_SHARE * ordinary.samples().value());
        let (mut classes, left_out) =
            self.fault_classes(if is_counted { &frequent } else { &[] }, negligible)?;
        for class in &mut classes {
            self.add_runs(class, FIRST_FAULT_RUNS - class.runs(), is_counted)?;
        }
        self.first_look = self.trials.spent();
        if self.trials.expects_fast_path() && self.first_look > Effort::FULL.usual {
            self.effort.at_most = self.effort.at_most.min(Effort::FULL.at_most / UNDERESTIMATED);
        }

        let mut extrapolated = None;
        if is_counted {
            classes.push(self.with_harmless_faults(ordinary, &frequent, &classes)?);
        } else if self.trials.metric() == Metric::FalsePositives {
            let periodic = self.harmless_periodic_faults(&classes);
            extrapolated = self.extrapolate_coincidences(&periodic, &classes)?;
            if extrapolated.is_none() {
                classes.push(self.count_ordinary_time(&periodic, &classes)?);
            }
        }
        let mut rate = self.refine(&mut classes, is_counted)?;
        rate.high +=
            left_out + classes.iter().map(FaultClass::uncertainty_of_log).fold(0.0, libm::hypot);
        Ok(self.long_term_rate(rate, &classes, extrapolated))
    }

    /// Adds the harmless classes to the ordinary time that was counted, unless they are too rare to
    /// change its rate.
    fn with_harmless_faults(
        &mut self,
        ordinary: FaultClass,
        frequent: &[usize],
        classes: &[FaultClass],
    ) -> Result<FaultClass, Error> {
        let harmless: f64 =
            self.ordinary_time(frequent, classes).harmless.iter().map(|faults| faults.rate).sum();
        match harmless < MINOR_SHARE * ordinary.samples().value() {
            true => Ok(ordinary),
            false => self.count_ordinary_time(frequent, classes),
        }
    }

    /// A first look at the ordinary time with the faults at the positions `frequent`, and the
    /// harmless classes of the others.
    ///
    /// A cluster that loses its nodes for good would seem the safer the longer it runs. So its runs
    /// are shortened.
    fn count_ordinary_time(
        &mut self,
        frequent: &[usize],
        classes: &[FaultClass],
    ) -> Result<FaultClass, Error> {
        let mut length = self.ordinary_length();
        loop {
            let mut ordinary = self.ordinary_class(frequent, classes, length);
            self.add_runs(&mut ordinary, FIRST_ORDINARY_RUNS, false)?;
            length /= SHORTER_RUNS;
            let is_shortest =
                length < ordinary.period().max(ORDINARY_LENGTH.min * self.trials.spacing.reaction);
            if is_shortest || ordinary.share_lost() < SHARE_LOST_IF_TOO_LONG {
                return Ok(ordinary);
            }
        }
    }

    /// The false positives of the ordinary time; `None` if counting them says more.
    fn extrapolate_coincidences(
        &mut self,
        frequent: &[usize],
        classes: &[FaultClass],
    ) -> Result<Option<Extrapolated>, Error> {
        let by_faults: f64 = classes.iter().map(|class| class.samples().value()).sum();
        let learns = self.scenario.detector.kind.implementation().learns();
        let countable = if learns { WORTH_REFUTING } else { WORTH_COUNTING }
            / self.trials.affordable(self.effort.extended(0.0));
        let negligible = (MINOR_SHARE * by_faults).max(self.lowest_limit());
        let usual = self.effort.for_extrapolation(self.first_look);
        let at_most = Effort::EXTENSION * usual;
        let aim = Aim { negligible, decisive: by_faults, countable, usual, at_most };
        let time = self.ordinary_time(frequent, classes);
        let extrapolated = extrapolate(self.scenario, &time, aim, &mut self.trials)?;
        Ok(extrapolated.filter(|rate| rate.per_s.high < negligible || rate.per_s.value < countable))
    }

    fn long_term_rate(
        &self,
        simulated: Bounds,
        classes: &[FaultClass],
        extrapolated: Option<Extrapolated>,
    ) -> LongTermRate {
        let mut parts: Vec<(&str, f64)> =
            classes.iter().map(|class| (&*class.name, class.samples().value())).collect();
        let mut per_s = simulated;
        if let Some(Extrapolated { per_s: rate, with_faults, .. }) = extrapolated {
            let value = if rate.value < NEGLIGIBLE { 0.0 } else { rate.value };
            // The line may be too flat, so it adds nothing to the lower limit.
            (per_s.value, per_s.high) = (per_s.value + value, per_s.high + rate.high);
            parts.extend([
                (COINCIDING_FAULTS, with_faults * value),
                (LOSSES_IN_A_ROW, (1.0 - with_faults) * value),
            ]);
        }
        per_s.high = per_s.high.max(self.lowest_limit());
        let is_main = |class: &&FaultClass| class.samples().value() > MAIN_SHARE * per_s.value;
        LongTermRate {
            per_s,
            extrapolated_per_s: per_s.value - simulated.value,
            causes: largest_causes(&parts),
            at_once: classes
                .iter()
                .filter(is_main)
                .map(FaultClass::largest_effect)
                .fold(0.0, f64::max),
            source: self.source(),
            members: self.scenario.cluster().members,
        }
    }

    /// How the rate was found, and whether the scenario's own runs can refute it.
    fn source(&self) -> RateSource {
        let (scenario, spacing) = (self.scenario, self.trials.spacing);
        // Failures of members at fixed times are only examples, and cause no false positives.
        let is_example = |fault: &FaultConfig| {
            fault.stops_nodes() && !fault.implementation().affects_observers(&scenario.cluster())
        };
        let is_typical = |fault: &FaultConfig| {
            is_example(fault) || fault.is_typical_in(scenario.warmup..scenario.duration)
        };
        let are_typical = scenario.faults.iter().all(is_typical);
        let is_long = (scenario.duration - scenario.warmup).seconds()
            >= spacing.warmup + LONGEST_TRIAL.min * spacing.reaction;
        // A log is replayed as it was, but sampled as if its events could meet.
        let has_log = scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Replay(_)));
        RateSource::Sampled {
            faults: self.trials.faults(),
            covers_runs: are_typical && scenario.faults_without_rate().next().is_none(),
            is_covered_by_runs: are_typical && is_long && !has_log,
        }
    }

    /// An upper limit below this rate would only seem to say more.
    fn lowest_limit(&self) -> f64 {
        self.effort.limit.map_or(ONCE_A_CENTURY, |limit| limit.min(ONCE_A_CENTURY)) / 2.0
    }

    /// The longest fault that is simulated.
    fn longest_trial(&self) -> f64 {
        self.within(
            LONGEST_TRIAL,
            self.trials.affordable_in_fault(SHARE_OF_RUN * self.effort.usual),
        )
    }

    /// The length from which a node leaves, if the exposure is a stall and there is such a limit.
    fn stall_limit(&self, exposure: usize) -> Option<f64> {
        let is_stall = self.exposures[exposure].disturbance() == Some(Disturbance::Stall);
        Some(self.scenario.topology_properties().stall_limit.filter(|_| is_stall)?.seconds())
    }

    /// Whether a first look at the usual classes would take several times the usual effort.
    fn is_slow(&self) -> bool {
        /// About so many runs fit into that effort otherwise.
        const FEW_RUNS: f64 = 32.0;
        self.trials.affordable(Effort::FULL.usual)
            < FEW_RUNS * (self.trials.spacing.warmup + self.trials.spacing.reaction)
    }

    /// The length of a stretch of ordinary time.
    fn ordinary_length(&self) -> f64 {
        self.within(ORDINARY_LENGTH, self.trials.affordable(SHARE_OF_RUN * self.effort.usual))
    }

    fn within(&self, reactions: MinMax, time: f64) -> f64 {
        time.clamp(
            reactions.min * self.trials.spacing.reaction,
            reactions.max * self.trials.spacing.reaction,
        )
    }

    /// The estimated CPU time so far, in seconds, for comparing it with that of other scenarios.
    pub(crate) fn spent(&self) -> f64 {
        let missing =
            if self.trials.expects_fast_path() { UNDERESTIMATED * self.first_look } else { 0.0 };
        self.trials.spent() + missing
    }

    /// Adds runs where they narrow the interval most for their cost, until it is narrow enough.
    fn refine(
        &mut self,
        classes: &mut [FaultClass],
        has_background: bool,
    ) -> Result<Bounds, Error> {
        let (start, first_look) = (self.trials.spent(), classes.iter().map(FaultClass::cost).sum());
        loop {
            let samples: Vec<WeightedSamples<'_>> =
                classes.iter().map(FaultClass::samples).collect();
            let rate = statistics::weighted_sum(&samples);
            let best = classes.iter_mut().max_by(|one, other| one.gain().total_cmp(&other.gain()));
            match best.filter(|class| class.gain() > 0.0) {
                Some(class)
                    if !self.effort.is_enough(rate, self.trials.spent() - start, first_look) =>
                {
                    self.add_runs(
                        class,
                        class.runs().div_ceil(RUNS_PER_ADDED_RUN),
                        has_background,
                    )?;
                }
                _ => return Ok(rate),
            }
        }
    }
}

/// The causes that answers can name, the largest first.
fn largest_causes(parts: &[(&str, f64)]) -> Vec<RateCause> {
    /// Shares are shown in whole percent.
    const SMALLEST_SHARE: f64 = 0.01;
    let total: f64 = parts.iter().map(|(_, rate)| rate.max(0.0)).sum();
    let mut shares: BTreeMap<String, f64> = BTreeMap::new();
    for (name, rate) in parts {
        *shares.entry((*name).to_owned()).or_default() += rate / total;
    }
    let mut causes: Vec<RateCause> =
        shares.into_iter().map(|(name, share)| RateCause { name, share }).collect();
    causes.retain(|cause| cause.share >= SMALLEST_SHARE);
    sort_by_number(&mut causes, |cause| -cause.share);
    causes
}
