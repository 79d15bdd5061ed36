//! The verdicts that lead to a restart, and what the restarts cost.
//!
//! With the action `restart` or `fence`, a node that is marked down goes through `add_verdict`,
//! `take_verdicts` (the simulation schedules the kill), `node_killed` and `node_runs`.
//!
//! A restart is *unnecessary* if the node worked, and *repeated* if it continues a restart loop.
//! For example, a false positive kills a healthy node, which then starts so slowly that it is
//! killed twice more. Of these three restarts, one is unnecessary and two are repeated.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::gauge::Gauge;
use super::run_outcome::Restarts;
use crate::protocol::NodeId;

/// The verdicts and restarts of a run.
pub(crate) struct RestartLog {
    /// `None` if no action restarts nodes.
    counts: Option<Restarts>,
    /// The end of the warm-up.
    count_from: Time,
    /// The nodes that have been marked down and wait for their restart to be scheduled.
    new_verdicts: Vec<NodeId>,
    /// The nodes that an action has killed, while they are down.
    killed: BTreeSet<NodeId>,
    /// Their number, whose sum over time is the downtime.
    downtime: Gauge,
    /// The nodes that had really failed at their last restart, not counting repeated ones.
    killed_for_failure: BTreeSet<NodeId>,
    /// The nodes for whose start an observer has waited in vain, until an action kills them.
    too_slow: BTreeSet<NodeId>,
}

impl RestartLog {
    pub(super) fn new(count_from: Time) -> RestartLog {
        RestartLog {
            counts: None,
            count_from,
            new_verdicts: Vec::new(),
            killed: BTreeSet::new(),
            downtime: Gauge::new(0, count_from),
            killed_for_failure: BTreeSet::new(),
            too_slow: BTreeSet::new(),
        }
    }

    /// The scenario has an action that restarts nodes. Without this call, verdicts are ignored.
    pub(crate) fn enable(&mut self) {
        self.counts = Some(Restarts::default());
    }

    /// Queues a node that is marked down for its restart, if restarts are enabled.
    pub(super) fn add_verdict(&mut self, node: NodeId, is_starting: bool) {
        if self.counts.is_some() {
            self.new_verdicts.push(node);
            if is_starting {
                // The start may be over when the node is killed, but it is still the reason.
                self.too_slow.insert(node);
            }
        }
    }

    /// Says whether the next restart of this node is part of a loop of slow starts.
    pub(crate) fn set_too_slow(&mut self, node: NodeId, is_too_slow: bool) {
        if is_too_slow {
            self.too_slow.insert(node);
        } else {
            self.too_slow.remove(&node);
        }
    }

    /// Whether a node is down because an action has killed it.
    pub(super) fn is_killed(&self, node: NodeId) -> bool {
        self.killed.contains(&node)
    }

    /// Whether a node has been marked down since the last call of [`Self::take_verdicts`].
    #[inline]
    pub(crate) fn has_new_verdicts(&self) -> bool {
        !self.new_verdicts.is_empty()
    }

    /// Returns the nodes that have been marked down since the last call.
    pub(crate) fn take_verdicts(&mut self) -> Vec<NodeId> {
        std::mem::take(&mut self.new_verdicts)
    }

    /// An action is about to kill a node. That is no crash which observers have to detect.
    /// `follows_restart` says that the node has not returned from its previous restart.
    pub(super) fn node_killed(
        &mut self,
        node: NodeId,
        follows_restart: bool,
        has_failed: bool,
        now: Time,
    ) {
        let started_too_slowly = self.too_slow.remove(&node);
        let is_repeated = follows_restart || started_too_slowly;
        // A repeated restart keeps the reason of the restart that began its loop.
        if !is_repeated {
            if has_failed {
                self.killed_for_failure.insert(node);
            } else {
                self.killed_for_failure.remove(&node);
            }
        }

        if self.killed.insert(node) {
            self.downtime.add(1, now);
        }
        if let Some(restarts) = &mut self.counts
            && now >= self.count_from
        {
            restarts.count += 1;
            if is_repeated {
                restarts.repeated += 1;
            } else if !has_failed {
                restarts.unnecessary += 1;
            }
        }
    }

    /// Whether an action has killed a node because of a false positive. If the node was only ever
    /// killed for starting slowly, that is a mistake, too.
    pub(crate) fn is_killed_by_mistake(&self, node: NodeId) -> bool {
        self.is_killed(node) && !self.killed_for_failure.contains(&node)
    }

    /// A node runs again.
    pub(super) fn node_runs(&mut self, node: NodeId, now: Time) {
        if self.killed.remove(&node) {
            self.downtime.add(-1, now);
        }
    }

    /// The run ends.
    pub(super) fn finish(&self, end: Time) -> Option<Restarts> {
        Some(Restarts { downtime_nanos: self.downtime.nanos_until(end), ..self.counts? })
    }
}
