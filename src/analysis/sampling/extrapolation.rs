//! The rate of false positives by coincidences that are too rare to count.
//!
//! The engine simulates the ordinary time with so much [bad luck](super::bad_luck) that it can
//! count them, and then with less and less. The logarithm of the rate falls in a nearly straight
//! line with the power of the probabilities. That line is continued to the power 1, which is
//! reality. With much bad luck, false positives get in each other's way and the line is too flat,
//! which is the safe side. It can also be too steep: see `HIDDEN_FALL`.

use super::ORDINARY_LENGTH;
use super::bad_luck::BadLuck;
use super::ordinary_time::OrdinaryTime;
use super::trials::{RunKey, Trials};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, CountAt, Trend};
use crate::base::units::numbers::sort_by_number;
use crate::engine::control::RunControl;
use crate::model::detectors::{DetectorKind, timeout::Timeout};
use crate::model::metrics::Metric;
use crate::model::scenario::Scenario;

/// The first level turns a packet loss of 0.01 % into 10 %. Usual timeouts can count their false
/// positives there.
const FIRST_POWER: f64 = 0.25;
/// This power turns that loss into more than half. If even that causes no false positive, the
/// search ends.
const LOWEST_POWER: f64 = 1.0 / 16.0;
/// The first level gets this share of the effort. Each level at which the cluster works doubles
/// that, so that seven fit.
const FIRST_SHARE: f64 = 1.0 / 128.0;
/// A search for levels that can count gives up after this many.
const MAX_LEVELS: usize = 24;
/// A level has up to this many runs. They show how bursty the counts are, and each starts with a
/// healthy cluster.
const MAX_RUNS: u32 = 8;
/// It has fewer if their warm-up would take more than this share of the time.
const MAX_SHARE_UNMEASURED: f64 = 0.25;
/// A level is chosen for this many false positives. More would be more precise, but further from
/// reality.
const AIMED_COUNT: f64 = 60.0;
/// With fewer, a level only shows that the rate is low.
const ENOUGH_TO_COUNT: f64 = 5.0;
/// The line goes through the levels nearest to reality, until their rates differ by this factor.
const FITTED_RANGE: f64 = 30.0;
/// The second level aims at this share of the rate with the worst luck at most, and each further
/// one at half of that. So the levels differ, even where their time could count more than the
/// cluster has time to recover from.
const FIRST_SHARE_OF_WORST: f64 = 0.25;
/// Three short outages in a row are a false positive in about this share of their phases.
const SHARE_IN_PHASE: f64 = 0.1;
/// The upper limit lets the rest of the line fall this share less. Coincidences that need fewer
/// losses, but also a rare phase, are hardly seen with bad luck. Without it they can be the most
/// frequent ones.
const HIDDEN_FALL: f64 = 0.15;
/// A cluster that is out of service for more of the time has hardly a node left to lose.
const SHARE_LOST_IF_BROKEN: f64 = 0.8;
/// A run that is out of service for this share of its time, without a false positive, has lost
/// nodes in its warm-up.
const LOST_BEFORE: f64 = 0.1;
/// If a cluster is out of service even above this power, bad luck is not the reason.
const NEARLY_REAL: f64 = 0.9;

/// The false positives per second in reality.
#[derive(Clone, Copy)]
pub(super) struct Extrapolated {
    pub per_s: Bounds,
    /// The share of them in which a fault takes part.
    pub with_faults: f64,
}

/// When an extrapolation is good enough.
#[derive(Clone, Copy)]
pub(super) struct Aim {
    /// An upper limit below this rate changes nothing, and one above the next is worth more effort.
    pub negligible: f64,
    pub decisive: f64,
    /// A higher rate will be counted instead.
    pub countable: f64,
    /// The CPU time that is usually spent, and that for a decisive rate.
    pub usual: f64,
    pub at_most: f64,
}

impl Aim {
    fn cpu_time_for(&self, rate: Bounds) -> f64 {
        if rate.high >= self.decisive && rate.value < self.countable {
            self.at_most
        } else {
            self.usual
        }
    }
}

/// `None` if the rate must be counted instead. The CPU time is added to that of `trials`.
pub(super) fn extrapolate(
    scenario: &Scenario,
    ordinary: &OrdinaryTime,
    aim: Aim,
    trials: &mut Trials<'_>,
) -> Result<Option<Extrapolated>, Error> {
    let Some(scenario) = without_learning(scenario) else { return Ok(None) };
    let mut ladder = Ladder::new(&scenario, ordinary, trials.control());
    let extrapolated = ladder.climb(aim)?;
    trials.add_spent(ladder.trials.spent());
    let (Some(mut rate), Some(lossier)) = (extrapolated, with_highest_likely_loss(&scenario))
    else {
        return Ok(extrapolated);
    };
    let Some(cautious) = extrapolate(&lossier, ordinary, aim, trials)? else { return Ok(None) };
    rate.per_s.high = rate.per_s.high.max(cautious.per_s.high);
    Ok(Some(rate))
}

/// A detector that learns would get used to bad luck, and seem safer than it is. So it keeps its
/// shortest timeout.
fn without_learning(scenario: &Scenario) -> Option<Scenario> {
    let (mut fixed, detector) = (scenario.clone(), scenario.detector.kind.implementation());
    if detector.learns() {
        let timeout =
            detector.shortest_time_to_suspicion(scenario.heartbeat_timing().interval)?.min;
        fixed.detector.kind = DetectorKind::Timeout(Timeout { timeout });
    }
    Some(fixed)
}

/// If the packet loss is calculated from a few lost pings: the scenario with its upper limit.
fn with_highest_likely_loss(scenario: &Scenario) -> Option<Scenario> {
    let mut lossier = scenario.clone();
    let (conditions, loss) = (lossier.conditions.as_mut()?, &mut lossier.network.default.loss);
    let losses = conditions.single_losses.take().filter(|_| conditions.loss == *loss)?;
    // The packet loss stands for one loss more than the log has.
    let factor =
        Bounds::from(Some(statistics::count(&[losses.into()]))).high / f64::from(losses + 1);
    *loss = (*loss * factor).min(1.0);
    Some(lossier)
}

/// The levels of bad luck that were simulated.
struct Ladder<'a> {
    trials: Trials<'a>,
    ordinary: &'a OrdinaryTime,
    luck: BadLuck,
    /// Those at which the cluster works, the nearest to reality first.
    levels: Vec<Level>,
    /// The highest power at which it does not.
    broken_at: f64,
    /// How many runs there were.
    runs: u64,
    /// By which factor the last level took longer than it should have.
    slowdown: f64,
}

/// The runs with one power.
struct Level {
    power: f64,
    /// Each counts for the time in which the cluster was in service.
    runs: Vec<CountAt>,
    /// The false positives in which a fault took part.
    with_faults: f64,
}

impl Level {
    fn count(&self) -> f64 {
        self.runs.iter().map(|run| run.count).sum()
    }

    fn rate(&self) -> f64 {
        self.count() / self.runs.iter().map(|run| run.time).sum::<f64>()
    }
}

impl<'a> Ladder<'a> {
    fn new(
        scenario: &'a Scenario,
        ordinary: &'a OrdinaryTime,
        control: &'a RunControl,
    ) -> Ladder<'a> {
        let trials = Trials::new(vec![scenario], Metric::FalsePositives, control);
        Ladder {
            trials,
            ordinary,
            luck: BadLuck::none(scenario),
            levels: Vec::new(),
            broken_at: 0.0,
            runs: 0,
            slowdown: 1.0,
        }
    }

    /// Adds levels with less and less bad luck until the aim is reached.
    fn climb(&mut self, aim: Aim) -> Result<Option<Extrapolated>, Error> {
        let (mut power, mut cpu_time, mut highest_share) =
            (FIRST_POWER, FIRST_SHARE * aim.usual, FIRST_SHARE_OF_WORST);
        for _ in 0..MAX_LEVELS {
            let count = self.add_level(power, cpu_time)?;
            if count.is_some() {
                cpu_time *= 2.0;
            }
            let can_count_reality = power == 1.0 && count.is_some_and(|count| count > 0.0);
            if can_count_reality || self.broken_at > NEARLY_REAL {
                return Ok(None);
            } else if self.rate().is_some_and(|rate| {
                let is_negligible = rate.high < aim.negligible && self.has_found_limit();
                is_negligible || self.trials.spent() + cpu_time > aim.cpu_time_for(rate)
            }) {
                break;
            }
            // A few false positives would leave the line at the worst luck, which can be far too
            // flat. More are cheap here.
            let is_repeated =
                count.is_some_and(|count| count > 0.0) && self.count() < ENOUGH_TO_COUNT;
            if !is_repeated {
                power = self.next_power(cpu_time, highest_share);
                highest_share /= 2.0;
            }
        }
        let nearest = self.levels.iter().find(|level| level.count() > 0.0);
        let with_faults = nearest.map_or(0.0, |level| level.with_faults / level.count());
        Ok(self.rate().map(|per_s| Extrapolated { per_s, with_faults }))
    }

    /// The false positives of all levels.
    fn count(&self) -> f64 {
        self.levels.iter().map(Level::count).sum()
    }

    /// Whether it is known how much bad luck causes false positives. A run without any says too
    /// little about the slope.
    fn has_found_limit(&self) -> bool {
        self.broken_at > 0.0
            || self
                .levels
                .iter()
                .any(|level| level.count() >= ENOUGH_TO_COUNT || level.power <= LOWEST_POWER)
    }

    /// The CPU time of a simulated second with the current luck.
    fn expected_cost(&self) -> f64 {
        let gap = self.trials.scenario().time_scale().gap;
        self.trials.cost_with_bad_luck(self.ordinary.fault_rate(Some(&self.luck), gap))
    }

    /// The time of a run that is not measured.
    fn unmeasured(&self) -> f64 {
        self.trials.spacing.warmup + self.trials.spacing.reaction + self.ordinary.period()
    }

    /// The number and the length of the runs that take about this CPU time.
    fn runs_within(&self, cpu_time: f64) -> (u32, f64) {
        let time = cpu_time / (self.slowdown * self.expected_cost());
        let unmeasured = self.unmeasured();
        let runs = ((time / unmeasured * MAX_SHARE_UNMEASURED) as u32).clamp(1, MAX_RUNS);
        (
            runs,
            (time / f64::from(runs) - unmeasured)
                .max(ORDINARY_LENGTH.min * self.trials.spacing.reaction),
        )
    }

    /// Returns its false positives; `None` if the cluster does not work with so much bad luck.
    fn add_level(&mut self, power: f64, cpu_time: f64) -> Result<Option<f64>, Error> {
        self.luck.set_power(power);
        let ((runs, length), spent) = (self.runs_within(cpu_time), self.trials.spent());
        let mut level = Level { power, runs: Vec::new(), with_faults: 0.0 };
        for _ in 0..runs {
            self.runs += 1;
            let run = self.ordinary.simulate(
                &mut self.trials,
                RunKey::COMMON.with(self.runs),
                length,
                Some(&self.luck),
            )?;
            level.with_faults += run.value * run.share_with_faults;
            // What was lost in the warm-up can be all that could be lost.
            let says_nothing = run.value == 0.0 && run.share_lost > LOST_BEFORE;
            let time = if says_nothing { 0.0 } else { length * (1.0 - run.share_lost) };
            level.runs.push(CountAt { position: power, count: run.value, time });
        }
        let expected = f64::from(runs) * (self.unmeasured() + length) * self.expected_cost();
        self.slowdown = (self.trials.spent() - spent) / expected;
        let in_service =
            level.runs.iter().map(|run| run.time).sum::<f64>() / (f64::from(runs) * length);
        if in_service < 1.0 - SHARE_LOST_IF_BROKEN {
            self.broken_at = self.broken_at.max(power);
            return Ok(None);
        }
        let count = level.count();
        self.levels.push(level);
        sort_by_number(&mut self.levels, |level| -level.power);
        Ok(Some(count))
    }

    /// The line through the levels nearest to reality. As long as they show no slope, it begins at
    /// the worst luck.
    fn trend(&self) -> Trend {
        let (mut counts, mut lowest_rate, mut spans_range) = (Vec::new(), None, false);
        for level in &self.levels {
            counts.extend(&level.runs);
            spans_range = level.count() >= ENOUGH_TO_COUNT
                && level.rate() >= FITTED_RANGE * *lowest_rate.get_or_insert(level.rate());
            if spans_range {
                break;
            }
        }
        let of_levels = Trend::of(&counts).filter(|_| self.count() >= ENOUGH_TO_COUNT);
        counts.push(self.with_worst_luck());
        let from_worst = Trend::of(&counts).expect("the worst luck has events");
        of_levels
            .filter(|trend| spans_range || trend.rate_at(1.0).high < from_worst.rate_at(1.0).high)
            .unwrap_or(from_worst)
    }

    /// The nodes that can be lost. A leader may be the only one that is watched.
    fn watched_nodes(&self) -> f64 {
        let scenario = self.trials.scenario();
        if scenario.topology_properties().elects_leader {
            1.0
        } else {
            scenario.cluster().members.into()
        }
    }

    /// If everything goes wrong that can, each node is lost in the time that the cluster needs to
    /// react. But the line may begin lower, because its coincidences must also happen in the right
    /// phase.
    fn with_worst_luck(&self) -> CountAt {
        let (count, nodes) =
            (2.0 * ENOUGH_TO_COUNT, (SHARE_IN_PHASE * self.watched_nodes()).max(1.0));
        CountAt { position: 0.0, count, time: count * self.trials.spacing.reaction / nodes }
    }

    /// `None` unless the cluster works at some level.
    fn rate(&self) -> Option<Bounds> {
        let (nearest, trend) = (self.levels.first()?, self.trend());
        let rate = trend.rate_at(1.0);
        Some(Bounds {
            high: rate.high * libm::exp(HIDDEN_FALL * trend.least_fall() * (1.0 - nearest.power)),
            ..rate
        })
    }

    /// The power at which this CPU time is expected to count enough. It is never far from those
    /// that were tried.
    fn next_power(&self, cpu_time: f64, highest_share: f64) -> f64 {
        let (Some(highest), Some(lowest)) = (self.levels.first(), self.levels.last()) else {
            return (2.0 * self.broken_at).min(self.broken_at.midpoint(1.0));
        };
        let (runs, length) = self.runs_within(cpu_time);
        let worst = self.watched_nodes() / self.trials.spacing.reaction;
        let rate = (AIMED_COUNT / (f64::from(runs) * length)).min(highest_share * worst);
        let power = self.trend().position_of(rate);
        power.min(2.0 * highest.power).min(1.0).max(lowest.power.midpoint(self.broken_at))
    }
}
