//! Reads the history of a run in the order of time, as clients experience it.
//!
//! Changes of a node's status and of the load take effect at once. Clients learn of a verdict only
//! after a delay. During a run the history still grows, so each call is given the history anew.

use std::collections::VecDeque;

use hbsim_base::units::{Span, Time};

use crate::clients::FailureCause;
use crate::history::{History, StatusChange};
use crate::protocol::NodeId;

/// How far a history has been read. Each `take_…` method gives the next item if it is due `now`.
pub(super) struct HistoryCursor {
    /// How long clients need to follow a verdict; `None` if they never do.
    removal_delay: Option<Span>,
    taken_changes: usize,
    taken_load_factors: usize,
    pending_verdicts: VecDeque<PendingVerdict>,
}

/// A verdict, or its withdrawal, of which clients learn at `time`.
pub(super) struct PendingVerdict {
    time: Time,
    pub node: NodeId,
    /// `None` for a withdrawal.
    pub cause: Option<FailureCause>,
}

impl HistoryCursor {
    pub(super) fn new(removal_delay: Option<Span>) -> HistoryCursor {
        HistoryCursor {
            removal_delay,
            taken_changes: 0,
            taken_load_factors: 0,
            pending_verdicts: VecDeque::new(),
        }
    }

    /// When the next change, verdict or load factor is due; `Time::NEVER` if there is none.
    pub(super) fn next_time(&self, history: &History) -> Time {
        let mut next = Time::NEVER;
        if let Some(change) = history.changes().get(self.taken_changes) {
            next = next.min(change.time);
        }
        if let Some(verdict) = self.pending_verdicts.front() {
            next = next.min(verdict.time);
        }
        if let Some(&(time, _)) = history.load_factors.get(self.taken_load_factors) {
            next = next.min(time);
        }
        next
    }

    pub(super) fn take_load_factor(&mut self, history: &History, now: Time) -> Option<f64> {
        let &(time, factor) = history.load_factors.get(self.taken_load_factors)?;
        if time != now {
            return None;
        }
        self.taken_load_factors += 1;
        Some(factor)
    }

    pub(super) fn take_change<'h>(
        &mut self,
        history: &'h History,
        now: Time,
    ) -> Option<&'h StatusChange> {
        let change = history.changes().get(self.taken_changes)?;
        if change.time != now {
            return None;
        }
        self.taken_changes += 1;
        Some(change)
    }

    pub(super) fn take_verdict(&mut self, now: Time) -> Option<PendingVerdict> {
        if self.pending_verdicts.front()?.time != now {
            return None;
        }
        self.pending_verdicts.pop_front()
    }

    /// Lets clients learn later whether the node of this change is marked down. Most changes leave
    /// that as it was, but repeating the old value does no harm.
    pub(super) fn pass_on_verdict(&mut self, change: &StatusChange, cause: Option<FailureCause>) {
        if let Some(delay) = self.removal_delay {
            self.pending_verdicts.push_back(PendingVerdict {
                time: change.time + delay,
                node: change.node,
                cause,
            });
        }
    }
}
