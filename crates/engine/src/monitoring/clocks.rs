//! Adjusts the deadlines of a detector in two cases: the clock of the observer drifts, or a
//! heartbeat exactly at the deadline counts as too late.
//!
//! Detectors calculate in true time, and their deadlines are adjusted afterwards. The alternative
//! is a local time for each node. Then every detector would have to convert times, although few
//! scenarios have a drifting clock.

use hbsim_base::units::{Span, Time};

use super::policy::AtDeadline;
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, HeartbeatArrival, MissedReply};

/// The clocks of all nodes.
pub(super) struct Clocks {
    at_deadline: AtDeadline,
    /// The speed of each node's clock; 1 is exact. Empty until a clock drifts.
    rates: Vec<f64>,
    /// How many of the rates are not 1.
    drifting: u32,
    /// Whether no deadline needs an adjustment. It is stored, because each heartbeat needs it.
    are_plain: bool,
}

impl Clocks {
    pub(super) fn new(at_deadline: AtDeadline) -> Clocks {
        Clocks {
            at_deadline,
            rates: Vec::new(),
            drifting: 0,
            are_plain: at_deadline == AtDeadline::InTime,
        }
    }

    /// Whether all clocks are exact, and a heartbeat at the deadline is in time.
    #[inline]
    pub(super) fn are_plain(&self) -> bool {
        self.are_plain
    }

    /// The detector as it works with the clock of this observer.
    #[inline]
    pub(super) fn adjusted<'d, D>(
        &self,
        detector: &'d D,
        observer: NodeIndex,
    ) -> AdjustedDetector<'d, D> {
        let rate = self.rate(observer);
        AdjustedDetector {
            detector,
            clock_rate: rate,
            at_deadline: self.at_deadline,
            is_plain: rate == 1.0 && self.at_deadline == AtDeadline::InTime,
        }
    }

    /// The speed of a node's clock; 1 is exact.
    #[inline]
    fn rate(&self, node: NodeIndex) -> f64 {
        self.rates.get(node.as_usize()).copied().unwrap_or(1.0)
    }

    pub(super) fn set_rate(&mut self, node: NodeIndex, rate: f64, nodes: u32) {
        if self.rates.is_empty() {
            self.rates.resize(nodes as usize, 1.0);
        }
        let previous_rate = std::mem::replace(&mut self.rates[node], rate);
        self.drifting += u32::from(rate != 1.0);
        self.drifting -= u32::from(previous_rate != 1.0);
        self.are_plain = self.at_deadline == AtDeadline::InTime && self.drifting == 0;
    }
}

/// A detector adjusted to clock drift and to exclusive deadlines.
#[derive(Clone)]
pub(super) struct AdjustedDetector<'a, D> {
    detector: &'a D,
    clock_rate: f64,
    at_deadline: AtDeadline,
    /// Whether the deadline needs no adjustment.
    is_plain: bool,
}

#[deny(clippy::missing_trait_methods)] // Every method must be delegated.
impl<D: Detector> Detector for AdjustedDetector<'_, D> {
    type History = D::History;

    #[inline]
    fn start(&self, now: Time) -> D::History {
        self.detector.start(now)
    }

    #[inline]
    fn heartbeat_received(&self, history: &mut D::History, arrival: HeartbeatArrival) {
        self.detector.heartbeat_received(history, arrival);
    }

    fn next_heartbeat_announced(&self, history: &mut D::History, period: Span) {
        self.detector.next_heartbeat_announced(history, period);
    }

    fn limit_heartbeats(&self, history: &mut D::History, count: u64) {
        self.detector.limit_heartbeats(history, count);
    }

    fn has_fixed_timeout(&self) -> bool {
        self.detector.has_fixed_timeout()
    }

    fn counts_late_replies(&self) -> bool {
        self.detector.counts_late_replies()
    }

    fn resets_after_restart(&self) -> bool {
        self.detector.resets_after_restart()
    }

    fn silent_since(&self, history: &D::History) -> Time {
        self.detector.silent_since(history)
    }

    fn reply_missed(&self, history: &mut D::History, missed: MissedReply) {
        self.detector.reply_missed(history, missed);
    }

    fn trusted_again(&self, history: &mut D::History) {
        self.detector.trusted_again(history);
    }

    #[inline(always)]
    fn deadline(&self, history: &D::History) -> Time {
        let deadline = self.detector.deadline(history);
        if self.is_plain || deadline >= Time::AFTER_ANY_RUN {
            return deadline;
        }

        // A fast clock shortens the tolerated silence, and a slow one lengthens it.
        let silent_since = self.detector.silent_since(history);
        let deadline = if deadline <= silent_since {
            deadline
        } else {
            silent_since.saturating_add((deadline - silent_since).at_rate(self.clock_rate))
        };
        self.at_deadline.deadline(deadline)
    }
}
