//! The rate of false positives: the harm of single faults, weighted by their frequencies, and the
//! coincidences of all that is harmless alone.

use std::collections::BTreeMap;
use std::ops::Range;

use super::recurring::{Occurrences, Recurring, series_at};
use super::trials::Trials;
use super::{Effort, MOST_EFFORT};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, WeightedSamples, weighted_sum};
use crate::base::units::numbers::sort_by_number;
use crate::base::units::time::Span;
use crate::model::faults::FaultConfig;
use crate::model::metrics::{LongTermRate, RateCause, RateSource};

/// Once in 200 years. Something that no conditions contain goes wrong first.
pub(super) const NEGLIGIBLE: f64 = 1.0 / (200.0 * 365.0 * 86_400.0);
/// Faults that return within this many reaction times often meet. Only long runs show their harm.
pub(super) const FREQUENT: f64 = 30.0;
/// A part of a rate below this share is well within the interval of the rest.
pub(super) const MINOR_SHARE: f64 = 0.03;
/// The multiples of this number spread evenly between 0 and 1, however many there are.
const GOLDEN_RATIO: f64 = 0.618_033_988_75;

/// A recurring fault on a ladder of sizes. Each rung has half of the remaining occurrences.
pub(super) struct Ladder {
    pub fault: Recurring,
    /// Without the frequent occurrences, which are the smallest.
    rungs: Vec<Rung>,
}

struct Rung {
    larger_than: f64,
    tails: Range<f64>,
    /// The false positives of each trial.
    harms: Vec<f64>,
}

impl Rung {
    fn largest_harm(&self) -> f64 {
        self.harms.iter().copied().fold(0.0, f64::max)
    }
}

impl Ladder {
    fn first_harmful(&self) -> Option<usize> {
        self.rungs.iter().position(|rung| rung.largest_harm() > 0.0)
    }

    /// The trials stand for all occurrences above this size, and the long runs for the others.
    pub(super) fn harmful_above(&self) -> f64 {
        self.first_harmful().map_or(f64::INFINITY, |first| self.rungs[first].larger_than)
    }

    /// What each rung adds to the rate. Harm can hide on the rung below the first harmful one, and
    /// on all above it, until they have had enough trials.
    fn parts(&self, enough_trials: usize) -> impl Iterator<Item = WeightedSamples<'_>> {
        let first_harmful = self.first_harmful().unwrap_or(self.rungs.len());
        self.rungs.iter().enumerate().map(move |(number, rung)| {
            let is_harmless = rung.largest_harm() == 0.0
                && (number + 1 < first_harmful || rung.harms.len() >= enough_trials);
            let possible =
                self.rungs[number..].iter().take(2).map(Rung::largest_harm).fold(1.0, f64::max);
            WeightedSamples {
                weight: self.fault.rate() * (rung.tails.end - rung.tails.start),
                values: &rung.harms,
                one_more: if is_harmless { 0.0 } else { possible / rung.harms.len() as f64 },
            }
        })
    }
}

impl Trials<'_> {
    /// The rate in the whole cluster. `limit` should lie outside of its interval.
    pub(crate) fn rate(&mut self, limit: Option<f64>) -> Result<LongTermRate, Error> {
        let mut ladders = Vec::new();
        for fault in self.recurring_faults() {
            ladders.push(self.first_trials(fault)?);
        }
        let single = self.refine(&mut ladders, limit)?;
        let source = self.source();
        if limit.is_some_and(|limit| single.low > limit) {
            // No coincidence could change that answer.
            self.effort.heartbeats = Effort::ROUGH.heartbeats;
        }

        let counted = self.count_in_long_runs(&ladders, single.value, limit)?;
        let weighted = self.weigh_coincidences(&ladders, single.value, &counted)?;
        // A plain run overrules every shortcut.
        let weighted = weighted.filter(|weighted| weighted.high >= counted.per_s.low);
        let mut together = weighted.unwrap_or(counted.per_s);
        together.high = together.high.max(counted.per_s.high);

        let mut per_s = single.plus(together);
        let mut causes = BTreeMap::from([(self.name_of_coincidences(&ladders), together.value)]);
        let mut at_once = counted.at_once;
        for ladder in &ladders {
            for (rung, part) in ladder.rungs.iter().zip(ladder.parts(0)) {
                *causes.entry(self.name_of(ladder)).or_default() += part.value();
                if part.value() > MINOR_SHARE * per_s.value {
                    at_once = rung.largest_harm().max(at_once);
                }
            }
            per_s.high += doubt_of_log(ladder);
        }
        per_s.high = per_s.high.max(negligible(limit));

        let mut causes = Vec::from_iter(
            causes.into_iter().map(|(name, rate)| RateCause { name, share: rate / per_s.value }),
        );
        causes.retain(|cause| cause.share >= MINOR_SHARE);
        sort_by_number(&mut causes, |cause| -cause.share);
        Ok(LongTermRate {
            per_s,
            no_coincidence_in_s: (counted.per_s.value == 0.0).then_some(counted.seconds),
            has_weighted_losses: weighted.is_some(),
            causes,
            at_once,
            source,
            members: self.scenario.cluster().members,
        })
    }

    /// Builds the ladder of a fault, with the two trials on each rung that a variance needs.
    fn first_trials(&mut self, fault: Recurring) -> Result<Ladder, Error> {
        let infrequent = fault.period / (FREQUENT * self.reaction);
        let mut larger_than = if infrequent < 1.0 { fault.size_at(infrequent) } else { 0.0 };
        let mut tail = fault.tail_of(larger_than);

        // A single occurrence can cause a false positive for every member.
        let too_rare = NEGLIGIBLE / f64::from(self.scenario.cluster().members);

        let mut ladder = Ladder { fault, rungs: Vec::new() };
        while tail > 0.0 {
            let fault = &ladder.fault;
            let next_size = fault.size_at(tail / 2.0);
            let next_tail = fault.tail_of(next_size);

            // The last rung has all that are left: they are alike, or they hardly matter.
            let are_alike = larger_than
                >= self.longest_simulated().min((1.0 - MINOR_SHARE) * fault.size_at(0.0))
                || next_tail >= tail;
            let so_far: f64 = ladder.parts(0).map(|part| part.value()).sum();
            let is_last = are_alike || fault.rate() * tail < too_rare.max(MINOR_SHARE * so_far);

            let mut rung = Rung {
                larger_than,
                tails: if is_last { 0.0 } else { next_tail }..tail,
                harms: Vec::new(),
            };
            self.add_trial(fault, &mut rung)?;
            self.add_trial(fault, &mut rung)?;
            (larger_than, tail) = (next_size, rung.tails.start);
            ladder.rungs.push(rung);
        }
        Ok(ladder)
    }

    /// Adds trials where they narrow the interval most, until it is narrow enough.
    fn refine(&mut self, ladders: &mut [Ladder], limit: Option<f64>) -> Result<Bounds, Error> {
        let (first_runs, enough_trials) = (self.runs, self.effort.trials);
        loop {
            let parts = Vec::from_iter(ladders.iter().flat_map(|one| one.parts(enough_trials)));
            let rate = weighted_sum(&parts);

            // A large cluster has used its heartbeats after a few trials.
            let is_large = self.heartbeats > MOST_EFFORT * self.effort.heartbeats;
            let precision = self.effort.precision * if is_large { 2.0 } else { 1.0 };
            let is_decided = limit.is_none_or(|limit| !(rate.value..=rate.high).contains(&limit));
            let is_spent = (self.runs - first_runs) as f64 >= MOST_EFFORT * enough_trials as f64;
            if rate.is_within(precision) && is_decided || rate.high <= negligible(limit) || is_spent
            {
                return Ok(rate);
            }

            let gains =
                Vec::from_iter(parts.iter().map(|part| part.doubt() / part.values.len() as f64));
            let rungs = ladders.iter_mut().flat_map(|Ladder { fault, rungs }| {
                rungs.iter_mut().zip(std::iter::repeat(&*fault))
            });
            let best = rungs.zip(gains).max_by(|one, other| one.1.total_cmp(&other.1));
            let ((rung, fault), _) = best.expect("a rate above zero has a rung");
            for _ in 0..rung.harms.len().isqrt() {
                self.add_trial(fault, rung)?;
            }
        }
    }

    fn add_trial(&mut self, fault: &Recurring, rung: &mut Rung) -> Result<(), Error> {
        let mut run = self.next_run(0.0, &[]);
        let level = ((rung.harms.len() + 1) as f64 * GOLDEN_RATIO).fract();
        let tail = rung.tails.start + level * (rung.tails.end - rung.tails.start);
        let targets = &fault.targets[run.random.below(fault.targets.len() as u32) as usize];

        let mut repetitions = 1.0;
        let injections = fault.injections(tail, targets, self.scenario.cluster());
        let is_alone = injections.len() == targets.len();
        for mut one in injections {
            // A silent node is declared dead once, but each second of packet loss is another
            // chance.
            let length = one.during.end - one.during.start;
            let harms_repeatedly = !one.effect.silences() && length < Span::LONGEST.seconds();
            if length > self.longest_simulated() && (is_alone || !harms_repeatedly) {
                one.during.end = one.during.start + self.longest_simulated();
                repetitions =
                    if harms_repeatedly { length / self.longest_simulated() } else { 1.0 };
            }
            self.inject(&mut run, one);
        }
        rung.harms.push(repetitions * self.added_harm(run, |outcome| outcome.false_positives)?);
        Ok(())
    }

    fn longest_simulated(&self) -> f64 {
        self.longest_fault() + self.scenario.stall_noticed_after().map_or(0.0, Span::seconds)
    }

    /// What sentences call the harmful occurrences of a fault.
    fn name_of(&self, ladder: &Ladder) -> String {
        match &ladder.fault.occurrences {
            Occurrences::Drawn { .. } => self.scenario.fault_name(ladder.fault.position),
            Occurrences::Logged(all) => {
                let example = series_at(all, 0.0).largest().describe();
                let has_more =
                    all.get(1).is_some_and(|second| second.size > ladder.harmful_above());
                if has_more { format!("events such as {example}") } else { example }
            }
        }
    }

    fn name_of_coincidences(&self, ladders: &[Ladder]) -> String {
        let frequent = ladders.iter().filter(|one| self.is_frequent(&one.fault));
        let mut names =
            Vec::from_iter(frequent.map(|one| self.scenario.fault_name(one.fault.position)));
        names.dedup();
        names.extend(
            (names.is_empty() && !ladders.is_empty()).then(|| "short faults that meet".to_owned()),
        );
        names.push("lost or late heartbeats".to_owned());
        names.join(" or ")
    }

    pub(super) fn is_frequent(&self, fault: &Recurring) -> bool {
        fault.period < FREQUENT * self.reaction
    }

    /// How the rate was found, and whether the scenario's own runs can refute it.
    fn source(&self) -> RateSource {
        let scenario = self.scenario;
        // Failures of members at fixed times are only examples, and cause no false positives.
        let is_example = |fault: &FaultConfig| {
            fault.stops_nodes() && !fault.implementation().affects_observers(&scenario.cluster())
        };
        let are_typical = scenario.faults.iter().all(|fault| {
            is_example(fault) || fault.is_typical_in(scenario.warmup..scenario.duration)
        });
        let is_long = (scenario.duration - scenario.warmup).seconds()
            >= self.warmup + FREQUENT * self.reaction;
        RateSource::Sampled {
            faults: self.runs,
            covers_runs: are_typical && scenario.faults_without_rate().next().is_none(),
            is_covered_by_runs: are_typical && is_long,
        }
    }
}

/// A lower upper limit would only seem to say more, unless a goal asks for it.
fn negligible(limit: Option<f64>) -> f64 {
    limit.map_or(NEGLIGIBLE, |limit| NEGLIGIBLE.min(limit / 2.0))
}

/// How much higher a part of the rate can be, because a log shows only a few harmful events.
fn doubt_of_log(ladder: &Ladder) -> f64 {
    let Occurrences::Logged(all) = &ladder.fault.occurrences else { return 0.0 };
    let harmful = all.partition_point(|series| series.size > ladder.harmful_above()).max(1);
    let count = Bounds::from(Some(statistics::count(&[harmful as u64])));
    ladder.parts(0).map(|part| part.value()).sum::<f64>() * (count.high / count.value - 1.0)
}
