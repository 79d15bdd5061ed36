//! Adjusts the deadlines of a detector in two cases: the clock of the observer drifts, or a
//! heartbeat exactly at the deadline counts as too late.
//!
//! A detector calculates in the local time of its observer, so one that learns also learns the
//! drift. All times are converted on their way into a history, and deadlines on their way out.
//!
//! For example, a clock with the rate 1.25 takes only 8 s to measure a timeout of 10 s.

use hbsim_base::units::Time;

use super::policy::AtDeadline;
use crate::local_clock::LocalClock;
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, HeartbeatArrival};

/// The clocks of all nodes.
pub(super) struct Clocks {
    at_deadline: AtDeadline,
    /// Empty until a clock drifts.
    by_node: Vec<LocalClock>,
    /// This follows from the other fields. It is stored, because each heartbeat needs it.
    need_no_adjustment: bool,
}

impl Clocks {
    pub(super) fn new(at_deadline: AtDeadline) -> Clocks {
        Clocks {
            at_deadline,
            by_node: Vec::new(),
            need_no_adjustment: at_deadline == AtDeadline::InTime,
        }
    }

    /// Whether all clocks are exact, and a heartbeat at the deadline is in time.
    #[inline]
    pub(super) fn need_no_adjustment(&self) -> bool {
        self.need_no_adjustment
    }

    /// The deadline that a detector sets for this history, by the clock of this observer.
    #[inline(always)]
    pub(super) fn deadline<D: Detector>(
        &self,
        observer: NodeIndex,
        detector: &D,
        history: &D::History,
    ) -> Time {
        let deadline = detector.deadline(history);
        if self.need_no_adjustment || deadline >= Time::AFTER_ANY_RUN {
            return deadline;
        }

        self.at_deadline.deadline(self.true_time(observer, deadline))
    }

    #[inline]
    pub(super) fn has_drifted(&self, node: NodeIndex) -> bool {
        self.by_node.get(node.as_usize()).is_some_and(LocalClock::has_drifted)
    }

    #[inline(always)]
    pub(super) fn local_time(&self, node: NodeIndex, time: Time) -> Time {
        self.by_node.get(node.as_usize()).map_or(time, |clock| clock.local_time(time))
    }

    #[inline(always)]
    pub(super) fn true_time(&self, node: NodeIndex, local: Time) -> Time {
        self.by_node.get(node.as_usize()).map_or(local, |clock| clock.true_time(local))
    }

    /// A heartbeat as this observer measures it. `sent` only identifies it, and so stays the same.
    #[inline(always)]
    pub(super) fn local_arrival(
        &self,
        observer: NodeIndex,
        arrival: HeartbeatArrival,
    ) -> HeartbeatArrival {
        let Some(clock) = self.by_node.get(observer.as_usize()) else { return arrival };
        HeartbeatArrival {
            sent: arrival.sent,
            arrived: clock.local_time(arrival.arrived),
            counts_from: clock.local_time(arrival.counts_from),
            exchange_started: clock.local_time(arrival.exchange_started),
        }
    }

    pub(super) fn set_rate(&mut self, node: NodeIndex, rate: f64, nodes: u32, now: Time) {
        self.by_node.resize(nodes as usize, LocalClock::default());
        self.by_node[node].set_rate(rate, now);
        self.need_no_adjustment = false;
    }
}
