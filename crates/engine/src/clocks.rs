//! Converts between the true time and the *local* time that the clock of a node shows.
//!
//! For example, a clock that runs twice as fast from 10 s to 12 s shows 14 s then, and stays 2 s
//! ahead. Drifts add up: with faults of +300 and -100 parts per million (ppm), the rate is 1.0002.
//!
//! The clocks are calculated from the plan of the faults before the run. So a timer allows for every
//! change of the rate until it expires, and never has to be moved.

use std::collections::BTreeMap;
use std::rc::Rc;

use hbsim_base::units::{Span, Time};

use crate::node_order::{NodeIndex, NodeOrder};
use crate::protocol::{FaultEffect, FaultEvent, FaultTarget};

/// A clock never stops, however many faults slow it down.
const SLOWEST_CLOCK_PPM: f64 = -990_000.0;

/// The clocks of all nodes. By default, they are exact.
#[derive(Clone, Default)]
pub(crate) struct Clocks {
    /// It ends with the last node whose clock drifts.
    by_node: Rc<[Clock]>,
}

impl Clocks {
    pub(crate) fn of(plan: &[(Time, FaultEvent)], node_order: &NodeOrder) -> Clocks {
        let mut by_node = Vec::new();
        let mut node_by_fault = BTreeMap::new();
        let mut drifts_by_node: BTreeMap<_, BTreeMap<u64, f64>> = BTreeMap::new();
        for (time, event) in plan {
            let node = match *event {
                FaultEvent::Begin {
                    fault_id,
                    target: FaultTarget::Node(node),
                    effect: FaultEffect::ClockDrift { ppm },
                } => {
                    node_by_fault.insert(fault_id, node);
                    drifts_by_node.entry(node).or_default().insert(fault_id, ppm);
                    node
                }
                FaultEvent::Begin { .. } => continue,
                FaultEvent::End { fault_id } => {
                    let Some(node) = node_by_fault.remove(&fault_id) else { continue };
                    drifts_by_node.entry(node).or_default().remove(&fault_id);
                    node
                }
            };

            let ppm: f64 = drifts_by_node[&node].values().sum();
            let position = node_order.index_of(node).as_usize();
            by_node.resize(by_node.len().max(position + 1), Clock::default());
            by_node[position].set_rate(1.0 + ppm.max(SLOWEST_CLOCK_PPM) / 1e6, *time);
        }
        Clocks { by_node: by_node.into() }
    }

    #[inline]
    pub(crate) fn are_exact(&self) -> bool {
        self.by_node.is_empty()
    }

    /// Whether the clock of this node drifts at any time of the run.
    pub(crate) fn drifts(&self, node: NodeIndex) -> bool {
        self.by_node.get(node.as_usize()).is_some_and(|clock| !clock.changes.is_empty())
    }

    /// What the clock of a node shows at a true time.
    #[inline(always)]
    pub(crate) fn local_time(&self, node: NodeIndex, time: Time) -> Time {
        self.by_node.get(node.as_usize()).map_or(time, |clock| clock.local_time(time))
    }

    /// When the clock of a node shows a local time.
    #[inline(always)]
    pub(crate) fn true_time(&self, node: NodeIndex, local: Time) -> Time {
        self.by_node.get(node.as_usize()).map_or(local, |clock| clock.true_time(local))
    }

    /// The true time at which a node has waited since `start` for so long by its own clock.
    #[inline]
    pub(crate) fn end_of_wait(&self, node: NodeIndex, start: Time, wait: Span) -> Time {
        match self.by_node.get(node.as_usize()) {
            // Rounding must not swallow a short wait, or time would stand still.
            Some(clock) if wait > Span::ZERO => {
                clock.end_of_wait(start, wait).max(start.just_after())
            }
            _ => start.saturating_add(wait),
        }
    }
}

#[derive(Clone, Default)]
struct Clock {
    changes: Vec<RateChange>,
}

#[derive(Clone, Copy)]
struct RateChange {
    at: Time,
    local: Time,
    /// The speed of the clock from then on; 1 is exact.
    rate: f64,
}

impl Clock {
    fn set_rate(&mut self, rate: f64, at: Time) {
        // Only the last rate of an instant counts, so that two faults that touch act as one.
        self.changes.pop_if(|change| change.at == at);
        if rate != self.changes.last().map_or(1.0, |change| change.rate) {
            self.changes.push(RateChange { at, local: self.local_time(at), rate });
        }
    }

    fn end_of_wait(&self, start: Time, wait: Span) -> Time {
        // While the rate stays, equal waits take equally long. Converting back and forth would round
        // each of them differently.
        let (earlier, later) =
            self.changes.split_at(self.changes.partition_point(|change| change.at <= start));
        let end =
            start.saturating_add(earlier.last().map_or(wait, |change| wait.at_rate(change.rate)));
        if later.first().is_none_or(|change| end <= change.at) {
            return end;
        }
        self.true_time(self.local_time(start).saturating_add(wait))
    }

    fn local_time(&self, time: Time) -> Time {
        let earlier = self.changes.partition_point(|change| change.at <= time);
        let Some(change) = self.changes[..earlier].last() else { return time };
        change.local.saturating_add((time - change.at).at_rate(1.0 / change.rate))
    }

    fn true_time(&self, local: Time) -> Time {
        let earlier = self.changes.partition_point(|change| change.local <= local);
        let Some(change) = self.changes[..earlier].last() else { return local };
        change.at.saturating_add((local - change.local).at_rate(change.rate))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_only_applies_while_it_lasts() {
        let at = |seconds| Time::ZERO + Span::from_secs(seconds);
        let mut clock = Clock::default();
        clock.set_rate(2.0, at(10));
        clock.set_rate(1.0, at(12));
        for (time, local) in [(5, 5), (11, 12), (12, 14), (20, 22)] {
            assert_eq!(clock.local_time(at(time)), at(local));
            assert_eq!(clock.true_time(at(local)), at(time));
        }
    }
}
