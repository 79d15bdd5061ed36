//! What happened to each node in a run, as periods of time. It has no messages, so it works with the fast path.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use super::cluster::NodeId;
use super::fault_effect::PauseScope;
use crate::units::time::Time;

/// Something that is true of a node for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// A partition separates it from the rest of the cluster.
    CutOff,
    /// The process or its application is paused.
    Paused(PauseScope),
    /// It does no work.
    Hung,
    /// The process is gone.
    Crashed {
        /// Whether the host answers "connection refused".
        refuses_connections: bool,
        /// Whether an action has ended it although it worked.
        by_mistake: bool,
    },
    /// The cluster has marked it down.
    MarkedDown,
    /// It considers itself the leader.
    Leading,
}

/// The periods of all nodes. One that has not ended lasts until [`Time::AFTER_ANY_RUN`].
#[derive(Clone, Debug, Default)]
pub struct History {
    /// By node, in the order in which they began.
    periods: BTreeMap<NodeId, Vec<(Status, Range<Time>)>>,
    /// The periods that have not ended: their position, and the number of partitions that cause them.
    open: BTreeMap<(NodeId, Status), (usize, u32)>,
}

impl History {
    /// The nodes to which something happened, each with its periods.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &[(Status, Range<Time>)])> {
        self.periods.iter().map(|(node, periods)| (*node, &periods[..]))
    }

    /// A status begins, unless the node has it already.
    pub(super) fn begin(&mut self, node: NodeId, status: Status, now: Time) {
        let periods = self.periods.entry(node).or_default();
        let (_, partitions) = self.open.entry((node, status)).or_insert_with(|| {
            periods.push((status, now..Time::AFTER_ANY_RUN));
            (periods.len() - 1, 0)
        });
        *partitions += u32::from(status == Status::CutOff);
    }

    /// A status ends, unless another partition still cuts the node off.
    pub(super) fn end(&mut self, node: NodeId, status: Status, now: Time) {
        match self.open.get_mut(&(node, status)) {
            Some((_, partitions @ 2..)) => *partitions -= 1,
            _ => self.end_all(node, status..=status, now),
        }
    }

    /// The process of a node ends or starts. That ends whatever was true of the process before.
    pub(super) fn end_process(&mut self, node: NodeId, now: Time) {
        let last_crash = Status::Crashed { refuses_connections: true, by_mistake: true };
        self.end_all(node, Status::Paused(PauseScope::Process)..=last_crash, now);
        self.end(node, Status::Leading, now);
    }

    fn end_all(&mut self, node: NodeId, statuses: RangeInclusive<Status>, now: Time) {
        let keys = (node, *statuses.start())..=(node, *statuses.end());
        while let Some((&key, &(position, _))) = self.open.range(keys.clone()).next() {
            self.open.remove(&key);
            self.periods.entry(node).or_default()[position].1.end = now;
        }
    }
}
