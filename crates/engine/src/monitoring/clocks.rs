//! Adjusts the deadlines of a detector in two cases: the clock of the observer drifts, or a
//! heartbeat exactly at the deadline counts as too late.
//!
//! Detectors calculate in true time, and their deadlines are adjusted afterwards. The alternative
//! is a local time for each node. Then every detector would have to convert times, although few
//! scenarios have a drifting clock.
//!
//! For example, a clock with the rate 1.25 takes only 8 s to measure a timeout of 10 s.

use hbsim_base::units::Time;

use super::policy::AtDeadline;
use crate::node_order::NodeIndex;
use crate::protocol::Detector;

/// The clocks of all nodes.
pub(super) struct Clocks {
    at_deadline: AtDeadline,
    /// The speed of each node's clock; 1 is exact. Empty until a clock drifts.
    rates: Vec<f64>,
    /// How many of the rates are not 1.
    drifting: u32,
    /// This follows from the other fields. It is stored, because each heartbeat needs it.
    need_no_adjustment: bool,
}

impl Clocks {
    pub(super) fn new(at_deadline: AtDeadline) -> Clocks {
        Clocks {
            at_deadline,
            rates: Vec::new(),
            drifting: 0,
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
        let mut deadline = detector.deadline(history);
        if self.need_no_adjustment || deadline >= Time::AFTER_ANY_RUN {
            return deadline;
        }

        // A fast clock shortens the tolerated silence, and a slow one lengthens it.
        if let Some(&rate) = self.rates.get(observer.as_usize())
            && rate != 1.0
        {
            let silent_since = detector.silent_since(history);
            if deadline > silent_since {
                deadline = silent_since.saturating_add((deadline - silent_since).at_rate(rate));
            }
        }
        self.at_deadline.deadline(deadline)
    }

    pub(super) fn set_rate(&mut self, node: NodeIndex, rate: f64, nodes: u32) {
        if self.rates.is_empty() {
            self.rates.resize(nodes as usize, 1.0);
        }
        let previous_rate = std::mem::replace(&mut self.rates[node], rate);
        if rate != 1.0 {
            self.drifting += 1;
        }
        if previous_rate != 1.0 {
            self.drifting -= 1;
        }
        self.need_no_adjustment = self.at_deadline == AtDeadline::InTime && self.drifting == 0;
    }
}
