//! Coincidences that are too rare to count, where one link decides about a node.
//!
//! For about one timeout, each member loses most packets and has many harmless faults. A false
//! positive counts with the likelihood ratio of what has happened to its node until then: the real
//! probability, divided by the raised one. It only counts if the trouble began within the first
//! interval, so that the sum is a rate per interval.

use super::long_runs::Count;
use super::rate::{Ladder, MINOR_SHARE, NEGLIGIBLE};
use super::trials::{Injection, Run, Trials};
use crate::base::error::Error;
use crate::base::statistics::{Bounds, ENOUGH_RUNS, WeightedSamples, weighted_sum};
use crate::engine::network::raised_loss::{Draw, RaisedLoss};
use crate::engine::protocol::FaultTarget;
use crate::engine::protocol::cluster::NodeId;
use crate::engine::rng::Random;

/// The raised probability that a fault begins within an interval. The other intervals are for lost
/// packets alone.
const RAISED_FAULTS: f64 = 0.3;
/// The longest harmless faults matter most. So a tail is a random fraction to this power.
const BIAS_TO_LONG_FAULTS: f64 = 4.0;
/// The first look has this share of the heartbeats of the long runs, which use the fast path.
const SHARE_OF_FIRST_LOOK: f64 = 0.02;
/// A rate that matters gets up to this share.
const LARGEST_SHARE: f64 = 0.5;

impl Trials<'_> {
    /// `None` if the rate is unknown: several links decide, or there was no false positive. It is
    /// also `None` if the count says enough.
    pub(super) fn weigh_coincidences(
        &mut self,
        ladders: &[Ladder],
        by_single_faults: f64,
        counted: &Count,
    ) -> Result<Option<Bounds>, Error> {
        let is_counted = counted.per_s.value > 0.0 && counted.per_s.is_within(1.0);
        if is_counted || !self.scenario.one_link_decides() {
            return Ok(None);
        }

        let harmless = Vec::from_iter(self.scenario.cluster().all_members().map(|member| {
            let alone = vec![FaultTarget::Node(member)];
            Vec::from_iter(
                ladders
                    .iter()
                    .filter(|one| one.harmful_above() > 0.0 && one.fault.targets.contains(&alone)),
            )
        }));

        let (before, mut sums) = (self.heartbeats, Vec::new());
        loop {
            for _ in 0..ENOUGH_RUNS.max(sums.len() / 2) {
                sums.push(self.weighted_false_positives(&harmless)?);
            }

            let one_more = sums.iter().copied().fold(0.0, f64::max) / sums.len() as f64;
            let rate = weighted_sum(&[WeightedSamples {
                weight: 1.0 / self.scale.gap,
                values: &sums,
                one_more,
            }]);
            let is_enough = rate.is_within(self.effort.precision)
                || rate.high < MINOR_SHARE * by_single_faults.max(NEGLIGIBLE);
            let share = if is_enough { SHARE_OF_FIRST_LOOK } else { LARGEST_SHARE };
            if self.heartbeats - before >= share * self.effort.heartbeats {
                return Ok((rate.value > 0.0).then_some(rate));
            }
        }
    }

    /// One run, in which each member has its `harmless` faults.
    fn weighted_false_positives(&mut self, harmless: &[Vec<&Ladder>]) -> Result<f64, Error> {
        let (cluster, window) =
            (self.scenario.cluster(), self.scale.longest_timeout + 2.0 * self.scale.gap);
        let mut run = self.next_run(window + self.scale.gap, &[]);
        run.network.raised_loss =
            Some(RaisedLoss { during: run.time(0.0)..run.time(window), members: cluster.members });

        let mut draws = Vec::new();
        for (member, faults) in cluster.all_members().zip(harmless) {
            draws.push(self.add_raised_faults(&mut run, member, faults.clone(), window));
        }
        let output = self.simulate(&run)?;
        for draw in &output.raised_draws {
            for member in draw.ends.into_iter().filter(|node| cluster.is_member(*node)) {
                draws[member.index()].push(*draw);
            }
        }

        let (history, mut sum) = (output.history.unwrap_or_default(), 0.0);
        for (member, mut draws) in cluster.all_members().zip(draws) {
            let Some(verdict) =
                history.marked_down(member).find(|period| period.start >= run.time(0.0))
            else {
                continue;
            };
            draws.retain(|draw| draw.time <= verdict.start);
            if draws.iter().any(|draw| draw.is_bad && draw.time < run.time(self.scale.gap)) {
                sum += draws.iter().map(|draw| draw.likelihood_ratio).product::<f64>();
            }
        }
        Ok(sum)
    }

    /// Draws for each interval of the window whether a fault of the member begins in it.
    fn add_raised_faults(
        &self,
        run: &mut Run<'_>,
        member: NodeId,
        mut faults: Vec<&Ladder>,
        window: f64,
    ) -> Vec<Draw> {
        let (mut draws, mut now, gap) = (Vec::new(), 0.0, self.scale.gap);
        while now < window && !faults.is_empty() {
            let mut draw = Draw {
                time: run.time(now),
                ends: [member; 2],
                is_bad: false,
                likelihood_ratio: 1.0 / (1.0 - RAISED_FAULTS),
            };
            if !run.random.chance(RAISED_FAULTS) {
                draws.push(draw);
                now += gap;
                continue;
            }

            let chosen = run.random.below(faults.len() as u32) as usize;
            let fault = &faults[chosen].fault;
            let (tail, ratio_of_tail) = harmless_tail(faults[chosen], &mut run.random);
            let injections =
                fault.injections(tail, &[FaultTarget::Node(member)], self.scenario.cluster());
            let length = injections.iter().map(|one| one.during.end).fold(0.0, f64::max);

            // A fault that outlasts the window, such as a lossy minute, can have begun before it.
            let lead = if now == 0.0 && length > window { length } else { 0.0 };
            let start = now + gap - run.random.fraction() * (gap + lead);
            draw.is_bad = start >= 0.0;
            draw.likelihood_ratio =
                (gap + lead) / fault.period * ratio_of_tail * faults.len() as f64 / RAISED_FAULTS;
            // The verdict on a node that has really failed is no false positive.
            let config = &self.scenario.faults[fault.position];
            draw.likelihood_ratio *= f64::from(!config.stops_nodes());
            draws.push(draw);

            for one in injections.into_iter().filter(|one| start + one.during.end > 0.0) {
                let during = (start + one.during.start).max(0.0)..start + one.during.end;
                run.injected.push(Injection { during, ..one });
            }
            now = start + length;

            // Events of a log and faults at fixed times never follow themselves by chance.
            if !config.recurring_timing().is_some_and(|timing| timing.is_random()) {
                faults.retain(|other| other.fault.position != fault.position);
            }
        }
        draws
    }
}

/// The tail of a harmless occurrence, and its likelihood ratio.
fn harmless_tail(ladder: &Ladder, random: &mut Random) -> (f64, f64) {
    let harmful = Some(ladder.harmful_above())
        .filter(|size| size.is_finite())
        .map_or(0.0, |size| ladder.fault.tail_of(size));
    let fraction = random.fraction();
    let slope = (1.0 - harmful) * libm::pow(fraction, BIAS_TO_LONG_FAULTS - 1.0);
    (harmful + slope * fraction, BIAS_TO_LONG_FAULTS * slope)
}
