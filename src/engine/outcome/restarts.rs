//! The verdicts that lead to a restart, and what the restarts cost.

use super::Scorer;
use super::run_outcome::Restarts;
use crate::base::units::time::Time;
use crate::engine::protocol::cluster::NodeId;

impl Scorer {
    /// From now on, it keeps new verdicts until they are taken.
    pub(crate) fn count_restarts(&mut self) {
        self.outcome.restarts = Some(Restarts::default());
    }

    pub(super) fn add_verdict(&mut self, node: NodeId) {
        if self.outcome.restarts.is_some() && !self.absent.contains(&node) {
            self.new_verdicts.push(node);
            if self.starting.contains(&node) {
                // The start may be over when the node is killed, but it is still the reason.
                self.too_slow.insert(node);
            }
        }
    }

    /// Whether a node has been marked down since the last call of [`Scorer::take_verdicts`].
    #[inline]
    pub(crate) fn has_new_verdicts(&self) -> bool {
        !self.new_verdicts.is_empty()
    }

    /// These nodes.
    pub(crate) fn take_verdicts(&mut self) -> Vec<NodeId> {
        std::mem::take(&mut self.new_verdicts)
    }

    /// An action is about to kill a node. That is no crash which observers have to detect.
    pub(crate) fn node_killed(&mut self, node: NodeId, is_repeated: bool, now: Time) {
        let is_repeated =
            self.too_slow.remove(&node) || is_repeated || self.starting.contains(&node);
        // The first restart of a loop decides what its reason is. A loop can also begin with a slow
        // start.
        if !is_repeated {
            self.false_verdicts.insert(node, !self.has_failed(node));
        }
        let is_unnecessary = !is_repeated && !self.has_failed(node);
        self.killed.entry(node).or_insert(now);
        if let Some(restarts) = self.outcome.restarts.as_mut().filter(|_| now >= self.count_from) {
            restarts.count += 1;
            restarts.unnecessary += u64::from(is_unnecessary);
            restarts.repeated += u64::from(is_repeated);
        }
    }

    /// Whether an action is killing a node because of a false positive.
    pub(crate) fn is_killed_by_mistake(&self, node: NodeId) -> bool {
        self.killed.contains_key(&node)
            && self.false_verdicts.get(&node).is_none_or(|is_false| *is_false)
    }

    /// A node runs again, or the run ends.
    pub(super) fn end_restart(&mut self, node: NodeId, now: Time) {
        let downtime = self.killed.remove(&node).map(|since| self.counted_span(since, now));
        if let Some((restarts, downtime)) = self.outcome.restarts.as_mut().zip(downtime) {
            restarts.downtime_nanos += u128::from(downtime.nanos());
        }
    }
}
