//! Divides the faults of a scenario into classes whose members have similar effects.

use super::exposure::Exposure;
use super::log_series::LogSeries;
use super::ordinary_time::{HarmlessFaults, OrdinaryTime};
use super::trials::{RunKey, Trial};
use super::{FIRST_FAULT_RUNS, FaultSampler, NEGLIGIBLE};
use crate::analysis::theory::is_overloaded;
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, WeightedSamples};
use crate::base::units::range::MinMax;
use crate::base::units::time::Span;
use crate::engine::protocol::Latency;
use crate::engine::protocol::cluster::NodeRole;
use crate::engine::rng::Random;
use crate::model::faults::{FaultConfig, FaultTiming, Recurrence};
use crate::model::latencies::LatencyDistribution;

/// A fault is frequent if the cluster needs more than this share of the time to get over it.
const FREQUENT_SHARE: f64 = 0.1;
/// What sentences call harmless faults that cause a false positive together.
pub(super) const COINCIDING_FAULTS: &str = "short faults that meet each other or lost heartbeats";
/// The mean of a class is calculated from this many of its lengths.
const LENGTHS_FOR_MEAN: u32 = 16;
/// Lengths up to this share of the longest harmless one have their own class. They rarely matter,
/// even in coincidences.
const CLEARLY_HARMLESS: f64 = 0.7;
/// Up to this many times the longest harmless length, the effect changes fast.
const NEARLY_HARMLESS: f64 = 3.0;
/// No class ends below this share of an interval. Shorter faults hit at most one heartbeat, and
/// rarely.
const SHORTEST_CLASS: f64 = 0.25;
/// After this many reaction times, all silent nodes have been declared dead. A longer fault adds
/// only work.
const REACTIONS_TO_LOSE_ALL: f64 = 3.0;

/// How finely harmful lengths are divided. Coarse classes give the same rate with fewer runs, but a
/// wider interval.
#[derive(Clone, Copy)]
struct Resolution {
    /// The ends of the first classes are powers of 2, with exponents that are multiples of this.
    exponent_step: f64,
    /// The last class begins where this share of the harmful faults is longer.
    share_in_tail: f64,
}

const FINE: Resolution = Resolution { exponent_step: 0.5, share_in_tail: 0.001 };
const COARSE: Resolution = Resolution { exponent_step: 1.0, share_in_tail: 0.1 };

/// Similar faults, and what their trials have shown.
pub(super) struct FaultClass {
    /// What sentences call its faults.
    pub name: String,
    /// How often one of them occurs in the cluster.
    pub rate: f64,
    pub content: Content,
    pub key: RunKey,
    /// Whether its faults are shorter than one that was survived. Otherwise the next trial may
    /// always be harmful.
    pub is_survived: bool,
    pub results: Results,
}

/// What a class consists of.
pub(super) enum Content {
    /// Stretches of this length without harmful faults. A frequent one may cause `unseen` false
    /// positives at once.
    OrdinaryTime { time: OrdinaryTime, length: f64, unseen: f64 },
    /// Occurrences of the fault at this position in the scenario.
    Faults { fault: usize, members: Members },
}

/// The faults of a class.
#[derive(Clone)]
pub(super) enum Members {
    /// Those with a length from a part of a distribution. Longer ones than `longest` are cut short.
    Drawn { exposure: Exposure, lengths: LatencyDistribution, range: MinMax, longest: f64 },
    /// Events of a log.
    Logged(LogSeries),
}

impl Members {
    /// The number of their targets.
    pub(super) fn targets(&self) -> usize {
        match self {
            Members::Drawn { exposure, .. } => exposure.count(),
            Members::Logged(series) => series.nodes(),
        }
    }

    /// The fault at this level between 0 and 1, at one of the targets.
    pub(super) fn trial(&self, target: usize, level: f64) -> Trial {
        match self {
            Members::Drawn { exposure, lengths, range, longest } => {
                exposure.trial(target, length_within(lengths, *range, level).min(*longest))
            }
            Members::Logged(series) => series.trial(target, level),
        }
    }
}

/// The runs of a class.
#[derive(Default)]
pub(super) struct Results {
    /// The mean effect of a trial in each run.
    means: Vec<f64>,
    trials: usize,
    /// The sum of the shares of their time in which the cluster was out of service, if they are
    /// ordinary time.
    shares_lost: f64,
    /// Their estimated CPU time.
    cost: f64,
}

impl Results {
    /// Harmless trials that were simulated for another purpose.
    fn without_effect(trials: usize) -> Results {
        Results { means: vec![0.0; FIRST_FAULT_RUNS], trials, ..Results::default() }
    }
}

impl FaultClass {
    pub(super) fn runs(&self) -> usize {
        self.results.means.len()
    }

    /// The estimated CPU time of its runs.
    pub(super) fn cost(&self) -> f64 {
        self.results.cost
    }

    pub(super) fn has_effect(&self) -> bool {
        self.results.means.iter().any(|mean| *mean != 0.0)
    }

    /// The share of the ordinary time in which the cluster was out of service.
    pub(super) fn share_lost(&self) -> f64 {
        self.results.shares_lost / self.runs() as f64
    }

    /// The longest period of its frequent faults. No stretch of ordinary time is shorter.
    pub(super) fn period(&self) -> f64 {
        if let Content::OrdinaryTime { time, .. } = &self.content { time.period() } else { 0.0 }
    }

    fn is_harmless(&self) -> bool {
        self.is_survived && !self.has_effect()
    }

    /// About the most that one of its faults adds.
    pub(super) fn largest_effect(&self) -> f64 {
        match self.content {
            // Counts in bursts vary by this factor more than independent ones.
            Content::OrdinaryTime { .. } => {
                let (counts, runs) = (&self.results.means, self.runs() as f64);
                let mean = counts.iter().sum::<f64>() / runs;
                (counts.iter().map(|count| (count - mean) * (count - mean)).sum::<f64>()
                    / (runs * mean))
                    .max(1.0)
            }
            Content::Faults { .. } => self.results.means.iter().copied().fold(1.0, f64::max),
        }
    }

    pub(super) fn samples(&self) -> WeightedSamples<'_> {
        let effect = match self.content {
            Content::OrdinaryTime { unseen, .. } => unseen.max(self.largest_effect()),
            Content::Faults { .. } if self.is_harmless() => 0.0,
            Content::Faults { .. } => self.largest_effect(),
        };
        let one_more = effect / self.results.trials as f64;
        WeightedSamples { weight: self.rate, values: &self.results.means, one_more }
    }

    /// How much further runs narrow the interval, relative to their cost.
    pub(super) fn gain(&self) -> f64 {
        if self.results.cost > 0.0 { self.samples().doubt() / self.results.cost } else { 0.0 }
    }

    /// How much higher its part of the rate can be, because a log shows only a few of its events.
    pub(super) fn uncertainty_of_log(&self) -> f64 {
        let Content::Faults { members: Members::Logged(series), .. } = &self.content else {
            return 0.0;
        };
        let count = Bounds::from(Some(statistics::count(&[series.count() as u64])));
        self.samples().value() * (count.high / count.value - 1.0)
    }
}

impl FaultSampler<'_> {
    /// Whether the fault at this position returns so soon that the cluster may not recover in
    /// between.
    ///
    /// A log of the conditions never is: its events are a sample of what can happen, and need not
    /// keep their order.
    fn is_frequent(&self, position: usize) -> bool {
        let fault = &self.scenario.faults[position];
        let length = match fault.recurring_timing() {
            Some(timing) => {
                timing.duration().map_or(0.0, |lengths| lengths.quantile(1.0 - FREQUENT_SHARE))
            }
            None if position < self.scenario.own_faults().len() => f64::INFINITY,
            None => return false,
        };
        let busy = length.min(self.longest_trial()) + self.trials.spacing.reaction;
        fault.period().is_some_and(|period| FREQUENT_SHARE * period.seconds() < busy)
    }

    /// The positions of the frequent faults.
    pub(super) fn frequent_faults(&self) -> Vec<usize> {
        (0..self.scenario.faults.len()).filter(|position| self.is_frequent(*position)).collect()
    }

    /// Those of the frequent faults that have fixed times, and only harmless classes.
    pub(super) fn harmless_periodic_faults(&self, classes: &[FaultClass]) -> Vec<usize> {
        let mut faults = self.frequent_faults();
        faults.retain(|position| {
            let is_its = |class: &&FaultClass| match class.content {
                Content::Faults { fault, .. } => fault == *position,
                _ => false,
            };
            self.has_fixed_times(*position)
                && classes.iter().filter(is_its).all(FaultClass::is_harmless)
        });
        faults
    }

    fn has_fixed_times(&self, position: usize) -> bool {
        let is_own = position < self.scenario.own_faults().len();
        self.scenario.faults[position]
            .recurring_timing()
            .map_or(is_own, |timing| !timing.is_random())
    }

    /// The time with the faults at these positions, and with the harmless classes of all others.
    pub(super) fn ordinary_time(&self, frequent: &[usize], classes: &[FaultClass]) -> OrdinaryTime {
        let harmless = |class: &FaultClass| match &class.content {
            Content::Faults { fault, members }
                if class.is_harmless() && !frequent.contains(fault) =>
            {
                let rest =
                    if self.has_fixed_times(*fault) { self.trials.spacing.reaction } else { 0.0 };
                Some(HarmlessFaults {
                    fault: *fault,
                    rate: class.rate,
                    members: members.clone(),
                    rest,
                })
            }
            _ => None,
        };
        OrdinaryTime {
            frequent: frequent
                .iter()
                .map(|position| self.scenario.faults[*position].in_first_period())
                .collect(),
            harmless: classes.iter().filter_map(harmless).collect(),
        }
    }

    /// The same as a class, so that its false positives can be counted.
    pub(super) fn ordinary_class(
        &self,
        frequent: &[usize],
        classes: &[FaultClass],
        length: f64,
    ) -> FaultClass {
        let time = self.ordinary_time(frequent, classes);
        let mut names: Vec<String> =
            frequent.iter().map(|position| self.scenario.fault_name(*position)).collect();
        names.extend((!time.harmless.is_empty()).then(|| COINCIDING_FAULTS.to_owned()));
        names.push(
            if is_overloaded(self.scenario) {
                "an overloaded monitor"
            } else {
                "lost or late heartbeats"
            }
            .to_owned(),
        );
        // Faults that return at fixed times must be in it as often as in the long term.
        let period = time.period();
        let length = if period > 0.0 { (length / period).ceil() * period } else { length };
        let mut key =
            frequent.iter().fold(RunKey::COMMON.with(length.to_bits()), |key, position| {
                key.with(*position as u64)
            });
        // The runs may lack the rare long fault of a monitor that makes it declare all members
        // dead.
        let cluster = self.scenario.cluster();
        let can_surprise = |fault: &FaultConfig| {
            let lengths = fault.recurring_timing().and_then(FaultTiming::duration);
            fault.implementation().affects_observers(&cluster)
                && lengths.is_some_and(|lengths| lengths.quantile(1.0) > lengths.quantile(0.0))
        };
        let unseen =
            if time.frequent.iter().any(can_surprise) { f64::from(cluster.members) } else { 1.0 };
        // Which faults are harmless depends on the timeout.
        if !classes.is_empty() {
            key = key.with(1);
            key.is_common = false;
        }
        FaultClass {
            name: names.join(" or "),
            rate: 1.0 / length,
            content: Content::OrdinaryTime { time, length, unseen },
            key,
            is_survived: false,
            results: Results::default(),
        }
    }

    /// The classes of all faults that recur, except those at the positions `counted`.
    ///
    /// Faults are left out if they would add less than `negligible`, even with a false positive for
    /// each node. The second result is that rate for all of them.
    pub(super) fn fault_classes(
        &mut self,
        counted: &[usize],
        negligible: f64,
    ) -> Result<(Vec<FaultClass>, f64), Error> {
        let (scenario, mut classes, mut left_out) = (self.scenario, Vec::new(), 0.0);
        let nodes = f64::from(scenario.cluster().nodes());
        for (position, fault) in scenario.faults.iter().enumerate() {
            let is_counted = counted.contains(&position);
            if let FaultConfig::Replay(log) = fault
                && !is_counted
            {
                classes.extend(self.log_classes(position, log)?);
            }
            let Some(recurrence) = fault.recurrence(scenario.cluster(), scenario.seed) else {
                continue;
            };
            for exposure in Exposure::by_role(&recurrence.effect, &recurrence.targets, scenario) {
                let at_most = nodes * exposure.count() as f64 / recurrence.period.seconds();
                let is_negligible = at_most < negligible && !exposure.harms_repeatedly();
                // Runs are shared by the position of their exposure, so it must not depend on what
                // is left out.
                let exposure = self.position_of(exposure);
                match (is_counted, is_negligible) {
                    (true, _) => (),
                    (false, true) => left_out += at_most,
                    (false, false) => {
                        classes.extend(self.length_classes(position, &recurrence, exposure)?)
                    }
                }
            }
        }
        let too_rare = classes.extract_if(.., |class| nodes * class.rate < NEGLIGIBLE);
        left_out += too_rare.map(|class| nodes * class.rate).sum::<f64>();
        Ok((classes, left_out))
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
        let (lengths, silences_many) =
            (&recurrence.lengths, self.exposures[exposure].silences_many());
        let longest = self.stall_limit(exposure).unwrap_or(0.0)
            + if silences_many {
                REACTIONS_TO_LOSE_ALL * self.trials.spacing.reaction
            } else {
                self.longest_trial()
            };
        // A long failure is rightly detected, but a short one may only be when it is over. So no
        // length of these is sure.
        let is_short_failure = self.scenario.faults[fault].stops_nodes()
            && lengths.quantile(0.5) < self.trials.spacing.reaction;
        let survived =
            if is_short_failure { 0.0 } else { self.sure_share() * self.survived(exposure)? };
        let rate = self.exposures[exposure].count() as f64 / recurrence.period.seconds();
        let edges = edges(
            lengths,
            survived,
            MinMax { min: self.scenario.time_scale().gap * SHORTEST_CLASS, max: longest },
            if self.is_slow() || silences_many || self.effort.proof == 0.0 { COARSE } else { FINE },
        );
        // A shorter fault of a member does no more harm, so the trials that found what is survived
        // can stand for it.
        let is_proven = self.is_slow()
            && self.effort.proof > 0.0
            && self.exposures[exposure].role == Some(NodeRole::Member);
        let class = |ends: &[f64]| {
            let range = MinMax { min: ends[0], max: ends[1] };
            let parts = [
                fault as u64,
                exposure as u64,
                range.min.to_bits(),
                range.max.to_bits(),
                longest.to_bits(),
            ];
            let mut key = parts.into_iter().fold(RunKey::COMMON, RunKey::with);
            key.is_common = range.min > survived;
            let exposure = self.exposures[exposure].clone();
            let pieces = if exposure.harms_repeatedly() {
                pieces_within(lengths, range, longest)
            } else {
                1.0
            };
            FaultClass {
                name: self.scenario.fault_name(fault),
                rate: rate * share_within(lengths, range) * pieces,
                content: Content::Faults {
                    fault,
                    members: Members::Drawn { exposure, lengths: lengths.clone(), range, longest },
                },
                key,
                is_survived: range.max <= survived,
                results: match is_proven && range.max <= survived {
                    true => Results::without_effect(self.trials_of_proof()),
                    false => Results::default(),
                },
            }
        };
        Ok(edges.windows(2).map(class).filter(|class| class.rate > 0.0).collect())
    }

    /// Simulates further runs of a class. The metric `has_background` if it grows without rare
    /// faults, too.
    pub(super) fn add_runs(
        &mut self,
        class: &mut FaultClass,
        runs: usize,
        has_background: bool,
    ) -> Result<(), Error> {
        for _ in 0..runs {
            let (key, spent) = (class.key.with(class.runs() as u64), self.trials.spent());
            let (mean, trials) = match &class.content {
                Content::OrdinaryTime { time, length, .. } => {
                    let run = time.simulate(&mut self.trials, key, *length, None)?;
                    class.results.shares_lost += run.share_lost;
                    (run.value, 1)
                }
                Content::Faults { members, .. } => {
                    let trials = self.draw(members, self.trials.random(key));
                    (
                        self.trials.mean_effect(
                            key,
                            &trials,
                            has_background || class.is_survived,
                        )?,
                        trials.len(),
                    )
                }
            };
            class.results.means.push(mean);
            class.results.trials += trials;
            class.results.cost += self.trials.spent() - spent;
        }
        Ok(())
    }

    /// The trials of one run. They have different targets, and are spread evenly over the class.
    fn draw(&self, members: &Members, mut random: Random) -> Vec<Trial> {
        let is_one_enough =
            matches!(members, Members::Drawn { exposure, .. } if exposure.silences_many());
        let count = if is_one_enough { 1 } else { self.trials.per_run(members.targets()) };
        let first = random.below(members.targets() as u32) as usize;
        (0..count)
            .map(|number| {
                members.trial(first + number, (number as f64 + random.fraction()) / count as f64)
            })
            .collect()
    }
}

/// The lengths between the classes. Just above what is `survived`, the effect changes most, so the
/// classes are narrow. Later their ends grow fourfold. The last class has the whole tail.
fn edges(
    lengths: &LatencyDistribution,
    survived: f64,
    simulated: MinMax,
    resolution: Resolution,
) -> Vec<f64> {
    let Resolution { exponent_step, share_in_tail } = resolution;
    let first = survived.clamp(simulated.min, simulated.max);
    let mut edges = vec![0.0, CLEARLY_HARMLESS * first.min(survived), first.min(survived)];
    let mut exponent = (libm::log2(first) / exponent_step).floor() * exponent_step;
    loop {
        exponent = if libm::exp2(exponent) < NEARLY_HARMLESS * first {
            exponent + exponent_step
        } else {
            exponent.floor() + 2.0
        };
        let edge = libm::exp2(exponent);
        if edge > simulated.max || lengths.tail(edge) <= share_in_tail * lengths.tail(first) {
            edges.push(f64::INFINITY);
            return edges;
        }
        edges.push(edge);
    }
}

fn share_within(lengths: &LatencyDistribution, range: MinMax) -> f64 {
    lengths.tail(range.min) - if range.max.is_finite() { lengths.tail(range.max) } else { 0.0 }
}

/// How many faults of at most the length `longest` last as long as one within a range, on average.
/// One that never ends counts as one, because somebody repairs it.
fn pieces_within(lengths: &LatencyDistribution, range: MinMax, longest: f64) -> f64 {
    let levels =
        (0..LENGTHS_FOR_MEAN).map(|part| (f64::from(part) + 0.5) / f64::from(LENGTHS_FOR_MEAN));
    let drawn = levels.map(|level| length_within(lengths, range, level));
    let (whole, cut) =
        drawn.fold((0.0, 0.0), |(whole, cut), length| (whole + length, cut + length.min(longest)));
    if whole > cut && lengths.quantile(0.0) < Span::LONGEST.seconds() { whole / cut } else { 1.0 }
}

/// The quantile at this level of the lengths within a range.
fn length_within(lengths: &LatencyDistribution, range: MinMax, level: f64) -> f64 {
    /// A smaller tail cannot be subtracted from 1.
    const SMALLEST_TAIL: f64 = 1e-15;
    let tail = lengths.tail(range.min) - level * share_within(lengths, range);
    lengths.quantile(1.0 - tail.max(SMALLEST_TAIL)).min(range.max).max(range.min)
}
