//! Divides the faults of a scenario into classes whose members have similar effects.

use super::FaultSampler;
use super::exposure::Exposure;
use super::log_series::LogSeries;
use super::trials::{RunKey, Trial};
use crate::analysis::theory::{Disturbance, Watch, is_overloaded};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, WeightedSamples};
use crate::base::units::range::MinMax;
use crate::base::units::time::Span;
use crate::engine::protocol::Latency;
use crate::engine::rng::{Random, RandomStreams};
use crate::model::faults::replay::ReplayEvent;
use crate::model::faults::{FaultConfig, Recurrence};
use crate::model::latencies::LatencyDistribution;
use crate::model::logs::ReplayKind;

/// Similar faults, and what their trials have shown.
pub(super) struct FaultClass {
    /// What sentences call its faults.
    pub name: String,
    /// The position of its fault in the scenario.
    pub fault: usize,
    /// How often one of them occurs in the cluster.
    pub rate: f64,
    pub members: Members,
    pub key: RunKey,
    /// Whether its faults are shorter than one that was survived. Otherwise the next trial may always be harmful.
    pub is_survived: bool,
    /// Its faults as one link experiences them.
    pub disturbances: Vec<Disturbance>,
    pub results: Results,
}

/// What a class consists of.
pub(super) enum Members {
    /// Periods of this length without rare faults. They begin at a random time within `start`.
    OrdinaryTime { frequent: Vec<FaultConfig>, start: MinMax, length: f64 },
    /// Faults with a length from a part of a distribution.
    Faults { exposure: usize, lengths: LatencyDistribution, range: MinMax },
    /// Events of a log.
    Logged(LogSeries),
}

/// The runs of a class.
#[derive(Default)]
pub(super) struct Results {
    /// The mean effect of a trial in each run.
    means: Vec<f64>,
    trials: usize,
    /// Their estimated CPU time.
    cost: f64,
}

impl FaultClass {
    pub(super) fn runs(&self) -> usize {
        self.results.means.len()
    }

    pub(super) fn has_effect(&self) -> bool {
        self.results.means.iter().any(|mean| *mean != 0.0)
    }

    /// About the most that one of its faults adds.
    pub(super) fn largest_effect(&self) -> f64 {
        match self.members {
            Members::OrdinaryTime { .. } => 1.0,
            _ => self.results.means.iter().copied().fold(1.0, f64::max),
        }
    }

    pub(super) fn samples(&self) -> WeightedSamples<'_> {
        let is_harmless = self.is_survived && !self.has_effect();
        let one_more = if is_harmless { 0.0 } else { self.largest_effect() / self.results.trials as f64 };
        WeightedSamples { weight: self.rate, values: &self.results.means, one_more }
    }

    /// How much further runs narrow the interval, relative to their cost.
    pub(super) fn gain(&self) -> f64 {
        self.samples().doubt() / self.results.cost
    }

    /// How much higher its part of the rate can be, because a log shows only a few of its events.
    pub(super) fn uncertainty_of_log(&self) -> f64 {
        let Members::Logged(series) = &self.members else { return 0.0 };
        let count = Bounds::from(Some(statistics::count(&[series.count() as u64])));
        self.samples().value() * (count.high / count.value - 1.0)
    }
}

impl FaultSampler<'_> {
    /// Whether a fault returns so soon that the cluster may not recover in between, or it is unknown when.
    fn is_frequent(&self, fault: &FaultConfig) -> bool {
        let Some(timing) = fault.disturbance_timing() else {
            return !fault.is_failure() && !matches!(fault, FaultConfig::Replay(_));
        };
        let length = timing.duration().map_or(0.0, |lengths| lengths.quantile(0.9));
        timing
            .period()
            .is_some_and(|period| period.seconds() < 10.0 * (length + self.trials.spacing.reaction))
    }

    /// The time between rare faults: with latency, packet loss and frequent faults.
    pub(super) fn ordinary_time(&self) -> FaultClass {
        let scenario = self.scenario;
        let (mut names, mut frequent, mut start) = (Vec::new(), Vec::new(), Span::ZERO);
        for (position, fault) in
            scenario.faults.iter().enumerate().filter(|(_, fault)| self.is_frequent(fault))
        {
            names.push(scenario.fault_name(position));
            frequent.push(fault.clone());
            start = start.max(fault.disturbance_timing().map_or(Span::ZERO, |timing| timing.latest_start()));
        }
        names.push(
            if is_overloaded(scenario) { "an overloaded monitor" } else { "lost or late heartbeats" }
                .to_owned(),
        );
        let reaction = self.trials.spacing.reaction;
        let length =
            self.trials.affordable(self.effort.usual / 100.0).clamp(2.0 * reaction, 4096.0 * reaction);
        // Faults that return at fixed times must be in it as often as in the long term.
        let periods = frequent.iter().filter_map(|fault| fault.disturbance_timing()?.period());
        let period = periods.max().map_or(0.0, Span::seconds);
        let length = if period > 0.0 { (length / period).ceil() * period } else { length };
        let start = MinMax { min: start.seconds(), max: start.seconds() + period };
        FaultClass {
            name: names.join(" or "),
            fault: usize::MAX,
            rate: 1.0 / length,
            members: Members::OrdinaryTime { frequent, start, length },
            key: RunKey::COMMON.with(length.to_bits()),
            is_survived: false,
            disturbances: Vec::new(),
            results: Results::default(),
        }
    }

    /// The classes of all faults that recur. If the ordinary time `is_counted`, it stands for the frequent ones.
    pub(super) fn fault_classes(&mut self, is_counted: bool) -> Result<Vec<FaultClass>, Error> {
        let (scenario, mut classes) = (self.scenario, Vec::new());
        for (position, fault) in scenario.faults.iter().enumerate() {
            if let FaultConfig::Replay(log) = fault {
                classes.extend(self.log_classes(position, log)?);
            }
            let streams = RandomStreams::new(scenario.seed, 0);
            let Some(recurrence) = fault.recurrence(scenario.cluster(), streams) else { continue };
            for exposure in Exposure::by_role(&recurrence.effect, &recurrence.targets, scenario) {
                let exposure = self.position_of(exposure);
                if !(is_counted && self.is_frequent(fault)) {
                    classes.extend(self.length_classes(position, &recurrence, exposure)?);
                }
            }
        }
        Ok(classes)
    }

    fn position_of(&mut self, exposure: Exposure) -> usize {
        self.exposures.iter().position(|known| known.is_same(&exposure)).unwrap_or_else(|| {
            self.exposures.push(exposure);
            self.exposures.len() - 1
        })
    }

    fn length_classes(
        &mut self,
        fault: usize,
        recurrence: &Recurrence,
        exposure: usize,
    ) -> Result<Vec<FaultClass>, Error> {
        let (survived, longest) = (self.survived(exposure)?, self.longest_trial());
        let lengths = &recurrence.lengths;
        let rate = self.exposures[exposure].count() as f64 / recurrence.period.seconds();
        let edges =
            edges(lengths, survived, MinMax { min: Watch::of(self.scenario).gap / 4.0, max: longest });
        let class = |ends: &[f64]| {
            let range = MinMax { min: ends[0], max: ends[1] };
            let parts =
                [fault as u64, exposure as u64, range.min.to_bits(), range.max.to_bits(), longest.to_bits()];
            let mut key = parts.into_iter().fold(RunKey::COMMON, RunKey::with);
            key.is_common = range.min > survived;
            FaultClass {
                name: self.scenario.fault_name(fault),
                fault,
                rate: rate * share_within(lengths, range),
                members: Members::Faults { exposure, lengths: lengths.clone(), range },
                key,
                is_survived: range.max <= survived,
                disturbances: self.disturbances(exposure, rate, lengths, range),
                results: Results::default(),
            }
        };
        Ok(edges.windows(2).map(class).filter(|class| class.rate > 0.0).collect())
    }

    /// How one link experiences the faults in a range of lengths. `rate` is that of all lengths in the cluster.
    fn disturbances(
        &self,
        position: usize,
        rate: f64,
        lengths: &LatencyDistribution,
        range: MinMax,
    ) -> Vec<Disturbance> {
        const PARTS: u32 = 4;
        let exposure = &self.exposures[position];
        let silence = exposure.kind().filter(|_| self.survived[&position].is_finite());
        let Some(kind) = silence.or(exposure.loss().map(|_| ReplayKind::Loss)) else { return Vec::new() };
        let nodes = exposure.role.map_or(1, |role| self.scenario.cluster().range(role).len());
        let longest = range.max.min(lengths.quantile(1.0 - 1e-9) + 1e-6).min(Span::LONGEST.seconds());
        let edge = |part: u32| range.min + (longest - range.min) * f64::from(part) / f64::from(PARTS);
        let part = |part: u32| {
            let range = MinMax { min: edge(part), max: edge(part + 1) };
            let length = Span::from_seconds(length_within(lengths, range, 0.75));
            let event = ReplayEvent { loss: exposure.loss(), ..ReplayEvent::new(kind, length) };
            Disturbance { rate: rate * share_within(lengths, range) / nodes as f64, events: vec![event] }
        };
        (0..PARTS).map(part).filter(|disturbance| disturbance.rate > 0.0).collect()
    }

    /// Simulates further runs of a class. The metric `has_background` if it grows without rare faults, too.
    pub(super) fn add_runs(
        &mut self,
        class: &mut FaultClass,
        runs: usize,
        has_background: bool,
    ) -> Result<(), Error> {
        for _ in 0..runs {
            let (key, spent) = (class.key.with(class.runs() as u64), self.trials.spent());
            let trials = self.draw(&class.members, self.trials.random(key));
            class.results.means.push(match &class.members {
                Members::OrdinaryTime { frequent, start, length } => {
                    let start = start.min + self.trials.random(key).fraction() * (start.max - start.min);
                    self.trials.ordinary(key, frequent, start, *length)?
                }
                _ => self.trials.mean_effect(key, &trials, has_background || class.is_survived)?,
            });
            class.results.trials += trials.len().max(1);
            class.results.cost += self.trials.spent() - spent;
        }
        Ok(())
    }

    /// The trials of one run. They have different targets, and are spread evenly over the class.
    fn draw(&self, members: &Members, mut random: Random) -> Vec<Trial> {
        let mut spread = |targets: usize, trial: &dyn Fn(usize, f64) -> Trial| {
            let (count, first) = (self.trials.per_run(targets), random.below(targets as u32) as usize);
            (0..count)
                .map(|number| trial(first + number, (number as f64 + random.fraction()) / count as f64))
                .collect()
        };
        match members {
            Members::OrdinaryTime { .. } => Vec::new(),
            Members::Faults { exposure, lengths, range } => {
                let exposure = &self.exposures[*exposure];
                spread(exposure.count(), &|target, level| {
                    exposure.trial(target, length_within(lengths, *range, level).min(self.longest_trial()))
                })
            }
            Members::Logged(series) => spread(series.nodes(), &|node, level| {
                series.trial(node, level, self.scenario.cluster(), self.longest_trial())
            }),
        }
    }
}

/// The lengths between the classes. Just above what is `survived`, the effect changes most, so the classes are narrow.
/// The last class has the whole tail.
fn edges(lengths: &LatencyDistribution, survived: f64, simulated: MinMax) -> Vec<f64> {
    let first = survived.clamp(simulated.min, simulated.max);
    let mut edges = vec![0.0, 0.7 * first.min(survived), first.min(survived)];
    let mut exponent = (2.0 * libm::log2(first)).floor() / 2.0;
    loop {
        exponent = if libm::exp2(exponent) < 3.0 * first { exponent + 0.5 } else { exponent.floor() + 2.0 };
        let edge = libm::exp2(exponent);
        if edge > simulated.max || lengths.tail(edge) <= 0.001 * lengths.tail(first) {
            edges.push(f64::INFINITY);
            return edges;
        }
        edges.push(edge);
    }
}

fn share_within(lengths: &LatencyDistribution, range: MinMax) -> f64 {
    lengths.tail(range.min) - if range.max.is_finite() { lengths.tail(range.max) } else { 0.0 }
}

/// The quantile at this level of the lengths within a range.
fn length_within(lengths: &LatencyDistribution, range: MinMax, level: f64) -> f64 {
    let tail = lengths.tail(range.min) - level * share_within(lengths, range);
    lengths.quantile(1.0 - tail.max(1e-15)).min(range.max).max(range.min)
}
