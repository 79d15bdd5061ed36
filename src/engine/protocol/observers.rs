//! Who watches whom, and whose opinions count in the results.

use std::ops::Range;

use super::cluster::{Cluster, NodeId, NodeRole};
use crate::base::units::time::Span;
use crate::engine::protocol::Properties;

/// Which nodes can watch which others.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Watches {
    /// No node watches another. The protocol detects failures itself, without a detector.
    #[default]
    Nobody,
    /// Each member watches at most this many others, which the protocol chooses.
    Some(u32),
    /// In each group, all observers watch all subjects. A node is observer in one group at most.
    /// The groups are in the order of their subjects.
    Groups(Vec<ObserverGroup>),
    /// All members watch each other. Their heartbeats mostly arrive many at a time, in tables.
    AllMembers,
}

/// Observers that watch the same subjects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObserverGroup {
    /// The numbers of the observers.
    pub observers: Range<u32>,
    /// The numbers of the nodes that they watch.
    pub subjects: Range<u32>,
}

/// Who can declare a node dead for the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Authority {
    /// The first observer that considers it dead.
    #[default]
    FirstObserver,
    /// More than half of the other living members. Only the results know that: the members send no
    /// votes.
    Majority,
    /// The node that the protocol appoints; it calls `Context::declare_dead`.
    Protocol,
}

impl Authority {
    /// Whether each opinion that a node is dead counts, without a step of the protocol.
    pub(crate) fn counts_opinions(self) -> bool {
        self != Authority::Protocol
    }
}

impl Watches {
    /// One group of observers.
    pub(crate) fn group(observers: Range<u32>, subjects: Range<u32>) -> Watches {
        Watches::Groups(vec![ObserverGroup { observers, subjects }])
    }

    /// The nodes that `observer` can watch, if it belongs to a group.
    pub(crate) fn subjects_in_group(&self, observer: NodeId) -> Range<u32> {
        let Watches::Groups(groups) = self else { return 0..0 };
        groups
            .iter()
            .find(|group| group.observers.contains(&observer.0))
            .map_or(0..0, |group| group.subjects.clone())
    }
}

impl Properties {
    /// Whether the protocol detects failures itself, without a detector.
    pub(crate) fn detects_failures_itself(&self) -> bool {
        self.watches == Watches::Nobody
    }

    /// Whether all members watch each other, and get the heartbeats of many in one message.
    pub(crate) fn has_tables(&self) -> bool {
        self.watches == Watches::AllMembers
    }

    /// Within this time, news that members pass on has reached most of them.
    pub(crate) fn time_to_spread(&self, cluster: Cluster) -> Span {
        self.heartbeat_interval.times(cluster.rounds_to_spread().into())
    }

    /// How many nodes can be watched, counted from node 0. Results count only the crashes of these
    /// nodes.
    pub(crate) fn subjects(&self, cluster: Cluster) -> u32 {
        match &self.watches {
            Watches::Groups(groups) => {
                groups.iter().map(|group| group.subjects.end).fold(cluster.members, u32::max)
            }
            Watches::Nobody | Watches::Some(_) | Watches::AllMembers => cluster.members,
        }
    }

    /// Whether the opinions of all nodes count that can have one. Otherwise only those of the
    /// present observers count.
    fn counts_all_opinions(&self) -> bool {
        self.relays_heartbeats || self.relays_opinions
    }

    /// The nodes whose opinions of `subject` count in the results, including `subject` itself.
    /// `None` if these are the nodes that watch it at the time.
    pub(crate) fn counted_observers(
        &self,
        cluster: Cluster,
        subject: NodeId,
    ) -> Option<[Range<u32>; 2]> {
        let observers = match &self.watches {
            _ if !self.counts_all_opinions() => return None,
            Watches::Groups(groups) => {
                let position = groups.partition_point(|group| group.subjects.end <= subject.0);
                groups.get(position).map_or(0..0, |group| group.observers.clone())
            }
            Watches::Nobody | Watches::Some(_) | Watches::AllMembers => {
                cluster.range(NodeRole::Member)
            }
        };
        Some([observers, cluster.range(NodeRole::Global)])
    }

    /// The members of which the opinions of `observer` count, including `observer` itself. Empty if
    /// only those of the present observers count.
    pub(crate) fn counted_subjects(&self, cluster: Cluster, observer: NodeId) -> Range<u32> {
        match (&self.watches, cluster.role(observer)) {
            _ if !self.counts_all_opinions() => 0..0,
            (_, NodeRole::Global) => cluster.range(NodeRole::Member),
            (Watches::Groups(_), _) => self.watches.subjects_in_group(observer),
            (_, NodeRole::Member) => cluster.range(NodeRole::Member),
            (_, NodeRole::Monitor | NodeRole::Coordinator) => 0..0,
        }
    }

    /// The number of pairs whose opinions count; `None` if these are the pairs in which one watches
    /// the other.
    pub(crate) fn counted_pairs(&self, cluster: Cluster) -> Option<u64> {
        let observers = |subject: NodeId| {
            let ranges = self.counted_observers(cluster, subject)?;
            let others =
                ranges.iter().map(|range| range.len() - usize::from(range.contains(&subject.0)));
            Some(others.sum::<usize>() as u64)
        };
        cluster.all_members().map(observers).sum()
    }
}
