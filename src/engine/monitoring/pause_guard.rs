//! Keeps an observer from accusing others just after its own pause, when their heartbeats are still
//! waiting to be read.

use super::FailureDetector;
use crate::base::units::time::Time;
use crate::engine::node_order::NodeIndex;
use crate::engine::protocol::Detector;

/// Until when the guard of each observer is active. Empty until one is first needed.
#[derive(Default)]
pub(super) struct PauseGuards(Vec<Time>);

impl PauseGuards {
    /// Until when the guard of an observer is active, if it is.
    pub(super) fn active_until(&self, observer: NodeIndex, now: Time) -> Option<Time> {
        self.0.get(observer.as_usize()).copied().filter(|until| *until > now)
    }

    /// An observer has restarted, so its earlier pause does not matter any more.
    pub(super) fn clear(&mut self, observer: NodeIndex) {
        if let Some(until) = self.0.get_mut(observer.as_usize()) {
            *until = Time::ZERO;
        }
    }
}

impl<D: Detector> FailureDetector<D> {
    /// An observer resumes after a pause that began at `since`.
    pub(crate) fn observer_resumed(&mut self, observer: NodeIndex, since: Time, now: Time) {
        let Some(guard) =
            self.policy.verdict.local_pause_guard.filter(|guard| now - since > guard.over)
        else {
            return;
        };
        let PauseGuards(guarded_until) = &mut self.pause_guards;
        guarded_until.resize(self.cluster.nodes() as usize, Time::ZERO);
        guarded_until[observer.as_usize()] = now + guard.hold;
    }
}
