//! The time between harmful faults: with latency, packet loss, frequent faults, and faults that are
//! harmless by themselves.

use std::collections::BTreeMap;

use super::bad_luck::BadLuck;
use super::classes::Members;
use super::trials::{Observation, RunKey, Schedule, Trial, TrialEvent, Trials, length_of};
use crate::base::error::Error;
use crate::base::units::numbers::sort_by_number;
use crate::base::units::time::Span;
use crate::engine::rng::Random;
use crate::model::faults::FaultConfig;

/// What happens in it, besides lost and late packets.
#[derive(Clone, Default)]
pub(super) struct OrdinaryTime {
    /// They occur at their own times.
    pub frequent: Vec<FaultConfig>,
    /// They occur at random times, and can meet each other.
    pub harmless: Vec<HarmlessFaults>,
}

/// A class of faults of which a single one causes no false positive.
#[derive(Clone)]
pub(super) struct HarmlessFaults {
    /// The position of its fault in the scenario.
    pub fault: usize,
    /// How often one of them occurs in the cluster.
    pub rate: f64,
    pub members: Members,
    /// The shortest time from the end of one to the next one at the same target.
    pub rest: f64,
}

/// The quantiles of the lengths of faults that count as usual, and as long.
const USUAL: f64 = 0.5;
const LONG: f64 = 0.95;

impl OrdinaryTime {
    /// The longest period of the frequent faults.
    pub(super) fn period(&self) -> f64 {
        self.frequent.iter().filter_map(FaultConfig::period).max().map_or(0.0, Span::seconds)
    }

    /// How many harmless faults begin per second.
    pub(super) fn fault_rate(&self, luck: Option<&BadLuck>, gap: f64) -> f64 {
        self.harmless.iter().map(|faults| faults.rate_with(luck, gap)).sum()
    }

    /// Simulates a stretch of this length. It begins in a random phase of the frequent faults.
    pub(super) fn simulate(
        &self,
        trials: &mut Trials<'_>,
        key: RunKey,
        length: f64,
        luck: Option<&BadLuck>,
    ) -> Result<Observation, Error> {
        let mut random = trials.random(key);
        let first_starts =
            self.frequent.iter().filter_map(|fault| Some(fault.recurring_timing()?.latest_start()));
        let start =
            first_starts.max().map_or(0.0, Span::seconds) + random.fraction() * self.period();
        let disturbed_from = start + trials.spacing.warmup;
        // The silences that end in the measured time begin before it.
        let warmup = disturbed_from + trials.spacing.reaction;
        let gap = trials.scenario().time_scale().gap;
        let mut background =
            self.harmless_events(trials.spacing.reaction + length, luck, gap, &mut random);
        background.iter_mut().for_each(|event| event.start += disturbed_from);
        let (frequent, background, end) = (&self.frequent[..], &background[..], warmup + length);
        trials.observe(key, 0, &Schedule { trials: &[], frequent, background, luck, warmup, end })
    }

    /// What harmless faults do from time zero to `end`. Some have begun before.
    fn harmless_events(
        &self,
        end: f64,
        luck: Option<&BadLuck>,
        gap: f64,
        random: &mut Random,
    ) -> Vec<TrialEvent> {
        let mut occurrences: Vec<(f64, &HarmlessFaults, usize, Trial)> = Vec::new();
        for faults in &self.harmless {
            let (rate, mut time) = (faults.rate_with(luck, gap), -faults.length_at(LONG));
            loop {
                time -= libm::log1p(-random.fraction()) / rate;
                if time >= end {
                    break;
                }
                let target = random.below(faults.members.targets() as u32) as usize;
                occurrences.push((
                    time,
                    faults,
                    target,
                    faults.members.trial(target, random.fraction()),
                ));
            }
        }
        sort_by_number(&mut occurrences, |(time, ..)| *time);
        let (mut events, mut busy_until) = (Vec::new(), BTreeMap::new());
        for (time, faults, target, trial) in occurrences {
            let busy_until = busy_until.entry((faults.fault, target)).or_insert(f64::NEG_INFINITY);
            if time >= *busy_until {
                *busy_until = time + length_of(&trial) + faults.rest;
                events.extend(trial.into_iter().filter_map(|event| event.delayed_by(time)));
            }
        }
        events
    }
}

impl HarmlessFaults {
    fn length_at(&self, quantile: f64) -> f64 {
        length_of(&self.members.trial(0, quantile))
    }

    /// Bad luck raises the probability that a heartbeat of a target meets one of these faults.
    fn rate_with(&self, luck: Option<&BadLuck>, gap: f64) -> f64 {
        let probability =
            (self.rate / self.members.targets() as f64 * (self.length_at(USUAL) + gap)).min(1.0);
        luck.map_or(self.rate, |luck| self.rate * luck.raised(probability) / probability)
    }
}
