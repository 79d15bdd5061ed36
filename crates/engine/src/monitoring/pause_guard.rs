//! Keeps an observer from accusing others just after its own pause, when their heartbeats are still
//! waiting to be read.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use super::verdict_policy::PauseGuard;
use crate::node_order::NodeIndex;

pub(crate) struct PauseGuards {
    guard: Option<PauseGuard>,
    /// Until when the guard of each observer is active.
    active_until: BTreeMap<NodeIndex, Time>,
}

impl PauseGuards {
    pub(super) fn new(guard: Option<PauseGuard>) -> PauseGuards {
        PauseGuards { guard, active_until: BTreeMap::new() }
    }

    /// An observer resumes after a pause that began at `since`.
    pub(crate) fn observer_resumed(&mut self, observer: NodeIndex, since: Time, now: Time) {
        if let Some(guard) = self.guard
            && now - since > guard.over
        {
            self.active_until.insert(observer, now + guard.hold);
        }
    }

    /// Until when the guard of an observer is active, if it is.
    pub(super) fn active_until(&self, observer: NodeIndex, now: Time) -> Option<Time> {
        self.active_until.get(&observer).copied().filter(|until| *until > now)
    }

    /// An observer has restarted, so its earlier pause does not matter any more.
    pub(super) fn clear(&mut self, observer: NodeIndex) {
        self.active_until.remove(&observer);
    }
}
