//! Counts coincidences in plain runs of the whole scenario. Only the faults that do harm alone are
//! left out, because their trials have counted them.

use std::collections::{BTreeMap, BTreeSet};

use super::MOST_EFFORT;
use super::rate::{FREQUENT, Ladder, MINOR_SHARE};
use super::recurring::Occurrences;
use super::trials::{Run, Trials, longest_fixed_period, role_of};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, ENOUGH_RUNS};
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::FaultEvent;
use crate::engine::protocol::cluster::Cluster;
use crate::model::faults::{FaultConfig, position_of_fault};

/// No run is longer than this many reaction times, so that its faults fit into memory.
const LONGEST_RUN: f64 = 2000.0;
/// Runs get shorter if restarts take more than this share of the members' time. It is well within
/// the interval of a rate.
const MOST_IN_RESTARTS: f64 = 0.05;
/// Without a coincidence in 30 days, the runs end.
const LONGEST_SEARCH: f64 = 30.0 * 86_400.0;

/// What the long runs have shown.
pub(super) struct Count {
    /// If there was no false positive, nothing is known of the rate, and all three are zero.
    pub per_s: Bounds,
    pub seconds: f64,
    /// About how many false positives come together.
    pub at_once: f64,
}

impl Trials<'_> {
    /// `by_single_faults` is the rest of the rate. Nothing needs to be counted that is far below
    /// it.
    pub(super) fn count_in_long_runs(
        &mut self,
        ladders: &[Ladder],
        by_single_faults: f64,
        limit: Option<f64>,
    ) -> Result<Count, Error> {
        let (faults, by_fault): (Vec<_>, Vec<_>) = self.harmless_parts(ladders).into_iter().unzip();
        let period = longest_fixed_period(&faults).max(self.scale.gap);
        // A frequent fault has had no trials, so even a single monitor must have it several times.
        let has_frequent = ladders.iter().any(|one| self.is_frequent(&one.fault));
        let shortest_search =
            if has_frequent { MOST_EFFORT * FREQUENT * self.reaction } else { 0.0 };

        let (before, mut length, mut runs) = (self.heartbeats, self.longest_fault(), Vec::new());
        let (members, mut restarting) = (f64::from(self.scenario.cluster().members), 0.0);
        loop {
            let whole_periods = (length / period).ceil() * period;
            let mut run = self.next_run(whole_periods, &faults);
            leave_out_harmful(&mut run, &by_fault, self.scenario.cluster());
            if let Some(restart) = &mut run.restart {
                // In the long term, somebody replaces a fenced node.
                restart.takes = restart.takes.min(Span::from_seconds(self.reaction));
            }
            let outcome = self.simulate(&run)?.outcome;
            runs.push((outcome.false_positives, whole_periods));
            let rate = statistics::rate(&runs).expect("runs take time");

            // Long runs show trouble that builds up. But a cluster that loses its nodes for good
            // would seem the safer the longer it runs.
            restarting += outcome.restarts.map_or(0.0, |all| all.downtime_nanos as f64 / 1e9);
            if restarting > MOST_IN_RESTARTS * members * rate.exposure {
                length = (length / 2.0).max(self.longest_fault());
            } else if outcome.false_positives == 0 {
                length = (2.0 * length).min(LONGEST_RUN * self.reaction);
            }

            let per_s =
                Bounds { low: rate.interval.low, value: rate.value, high: rate.interval.high };
            let effort = (self.heartbeats - before) / self.effort.heartbeats;
            let is_done = if rate.count == 0 {
                effort >= 1.0
                    || rate.exposure >= LONGEST_SEARCH
                    || per_s.high < MINOR_SHARE * by_single_faults
            } else {
                let is_precise = per_s.high - per_s.value
                    < self.effort.precision * (per_s.value + by_single_faults);
                let misses_goal = limit.is_some_and(|limit| per_s.low > limit);
                let most = if misses_goal { 1.0 / MOST_EFFORT } else { MOST_EFFORT / 2.0 };
                runs.len() >= 2 * ENOUGH_RUNS && is_precise
                    || runs.len() >= ENOUGH_RUNS && effort >= most
            };
            if is_done && rate.exposure >= shortest_search {
                let per_s = if rate.count == 0 { per_s.times(0.0) } else { per_s };
                return Ok(Count { per_s, seconds: rate.exposure, at_once: rate.dispersion });
            }
        }
    }

    /// Each recurring fault with its ladders. A log only keeps the events that are harmless.
    fn harmless_parts<'l>(&self, ladders: &'l [Ladder]) -> Vec<(FaultConfig, &'l [Ladder])> {
        let mut parts = Vec::new();
        for of_fault in ladders.chunk_by(|one, other| one.fault.position == other.fault.position) {
            let mut fault = self.scenario.faults[of_fault[0].fault.position].in_first_period();
            // A run could not wait for the phase of a rare fault at fixed times.
            let period = fault.fixed_period().map_or(0.0, Span::seconds);
            if period > MOST_EFFORT * FREQUENT * self.reaction
                && !of_fault.iter().any(|one| self.is_frequent(&one.fault))
            {
                continue;
            }

            let FaultConfig::Replay(log) = &mut fault else {
                parts.push((fault, of_fault));
                continue;
            };
            for ladder in of_fault {
                let Occurrences::Logged(all) = &ladder.fault.occurrences else { continue };
                for series in all.iter().take_while(|one| one.size > ladder.harmful_above()) {
                    log.events.retain(|event| series.events.iter().all(|one| one.at != event.at));
                }
            }
            parts.push((fault, &[]));
        }
        parts
    }
}

/// Removes the occurrences that the ladder of their role has found harmful. Nobody knows in advance
/// who will lead, so there the lowest ladder counts.
fn leave_out_harmful(run: &mut Run<'_>, by_fault: &[&[Ladder]], cluster: Cluster) {
    let is_end = |(_, event): &&(Time, FaultEvent)| matches!(event, FaultEvent::End { .. });
    let ends = BTreeMap::from_iter(
        run.planned.iter().filter(is_end).map(|(time, event)| (event.fault_id(), *time)),
    );

    let mut harmful = BTreeSet::new();
    for (start, event) in &run.planned {
        let FaultEvent::Begin { fault_id, target, .. } = event else { continue };
        let length = *ends.get(fault_id).unwrap_or(&Time::AFTER_ANY_RUN) - *start;
        for ladder in by_fault.get(position_of_fault(*fault_id)).copied().unwrap_or_default() {
            let role = role_of(&ladder.fault.targets[0], cluster);
            if (role.is_none() || role == role_of(&[*target], cluster))
                && length.seconds() > ladder.harmful_above()
            {
                harmful.insert(*fault_id);
            }
        }
    }
    run.planned.retain(|(_, event)| !harmful.contains(&event.fault_id()));
}
