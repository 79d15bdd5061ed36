//! Planned leaves and joins, and how soon the cluster knows of them.
//!
//! From its leave until its application works again, a node counts as failed. So an observer that
//! considers it dead is right. But the results of crashes leave it out.

use hbsim_base::units::Time;

use super::Scorer;
use super::crashes::FailureKind;
use super::history::Status;
use super::run_outcome::{CrashRecord, LeavesAndJoins};
use crate::protocol::NodeId;

impl Scorer {
    pub(crate) fn count_leaves_and_joins(&mut self) {
        self.outcome.leaves_and_joins = Some(LeavesAndJoins::default());
    }

    /// A node leaves, or the run begins without it.
    pub(crate) fn absence_started(&mut self, node: NodeId, has_left: bool, now: Time) {
        self.absent.insert(node);
        self.joining.remove(&node);
        self.restarts.set_too_slow(node, false);
        self.open_failure(
            node,
            if has_left { FailureKind::Leave } else { FailureKind::NotCounted },
            now,
        );
    }

    pub(crate) fn absence_ended(&mut self, node: NodeId, now: Time) {
        self.absent.remove(&node);
        if self.is_marked_down(node) && now >= self.count_from {
            self.joining.insert(node, now);
        }
    }

    /// A node is down when its absence ends. From now on that is a crash, and actions follow its
    /// verdict.
    pub(crate) fn join_failed(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        self.joining.remove(&node);
        if self.open_crashes.get(node).is_some_and(|open| open.kind != FailureKind::Crash) {
            self.start_failed(node, observers, now);
        } else if self.is_marked_down(node) {
            self.add_verdict(node);
        }
    }

    /// The process of a node is about to run. Its heartbeats withdraw no detection, although it
    /// does not work yet.
    pub(crate) fn startup_began(&mut self, node: NodeId, now: Time) {
        self.starting.insert(node);
        self.keep_detection(node, now);
    }

    pub(crate) fn startup_ended(&mut self, node: NodeId, now: Time) {
        self.starting.remove(&node);
        self.record(node, Status::Starting, false, now);
    }

    /// Whether a crash that begins now hits a node that is starting, and is neither planned nor an
    /// action.
    pub(crate) fn crashes_while_starting(&self, node: NodeId) -> bool {
        self.starting.contains(&node)
            && !self.absent.contains(&node)
            && !self.restarts.is_killed(node)
    }

    /// A node has crashed or begun to hang during its start. That is a failure of its own.
    pub(crate) fn start_failed(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        self.startup_ended(node, now);
        self.node_recovered(node, observers, now);
        self.node_failed(node, now);
    }

    /// An observer has waited in vain for a node that has started. That is no new verdict, but
    /// actions follow it.
    pub(crate) fn start_timed_out(&mut self, node: NodeId) {
        if self.is_marked_down(node) {
            self.restarts.set_too_slow(node, true);
            self.add_verdict(node);
        }
    }

    /// A node is marked down, so an action may restart it. One that is away as planned is spared.
    pub(super) fn add_verdict(&mut self, node: NodeId) {
        if !self.absent.contains(&node) {
            self.restarts.add_verdict(node, self.starting.contains(&node));
        }
    }

    /// An action is about to kill a node. Killing one that is still starting repeats a restart.
    pub(crate) fn node_killed(&mut self, node: NodeId, is_repeated: bool, now: Time) {
        let is_repeated = is_repeated || self.starting.contains(&node);
        self.restarts.node_killed(node, is_repeated, self.has_failed(node), now);
    }

    pub(super) fn count_leave(&mut self, leave: &CrashRecord) {
        let counts = self.outcome.leaves_and_joins.get_or_insert_default();
        counts.leaves += 1;
        counts.known.extend(leave.detection(leave.declared));
        counts.known_to_all.extend(leave.detection(leave.all_detected));
    }

    /// A node is marked up.
    pub(super) fn count_if_joined(&mut self, node: NodeId, now: Time) {
        if let Some(since) = self.joining.remove(&node) {
            self.outcome.leaves_and_joins.get_or_insert_default().joins.extend([now - since]);
        }
    }
}
