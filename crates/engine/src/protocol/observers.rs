//! Who watches whom, and whose opinions count in the results.

use std::ops::Range;

use super::cluster::{NodeId, NodeRole};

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
    /// All members watch each other. Their heartbeats mostly arrive many at a time, as in gossip.
    AllMembers,
}

/// Observers that watch the same subjects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObserverGroup {
    /// The ids of the observers.
    pub observers: Range<u32>,
    /// The ids of the nodes that they watch.
    pub subjects: Range<u32>,
}

/// Who can declare a node dead for the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Authority {
    /// The first observer that considers it dead.
    #[default]
    FirstObserver,
    /// More than half of the other live members. The members send no votes: the simulator counts
    /// their opinions.
    Majority,
    /// The node that the protocol appoints; it calls `Context::declare_dead`.
    Protocol,
    /// The same, but only the word of the present leader counts.
    Leader,
}

/// Who must be alive, so that the cluster can decide about a member.
#[derive(Clone, Copy, Debug)]
pub struct NeededToDecide {
    /// So many of the observers of that member.
    pub observers: u32,
    /// Also so many nodes with this role, such as a quorum of the global monitors.
    pub of_role: Option<(u32, NodeRole)>,
}

impl Default for NeededToDecide {
    fn default() -> Self {
        NeededToDecide { observers: 1, of_role: None }
    }
}

impl NeededToDecide {
    /// It does not matter who watches the member at present, as during an election.
    pub(crate) fn only(count: u32, role: NodeRole) -> NeededToDecide {
        NeededToDecide { observers: 0, of_role: Some((count, role)) }
    }
}

impl Authority {
    /// Whether each opinion that a node is dead counts, without a step of the protocol.
    pub fn counts_opinions(self) -> bool {
        matches!(self, Authority::FirstObserver | Authority::Majority)
    }
}

impl Watches {
    /// Whether observers say for each subject when they begin and cease to watch it.
    pub fn are_individual(&self) -> bool {
        matches!(self, Watches::Groups(_) | Watches::Some(_))
    }

    /// One group of observers.
    pub(crate) fn group(observers: Range<u32>, subjects: Range<u32>) -> Watches {
        Watches::Groups(vec![ObserverGroup { observers, subjects }])
    }

    /// The nodes that `observer` can watch. The range is empty if it belongs to no group.
    pub(crate) fn subjects_in_group(&self, observer: NodeId) -> Range<u32> {
        let Watches::Groups(groups) = self else { return 0..0 };
        groups
            .iter()
            .find(|group| group.observers.contains(&observer.0))
            .map_or(0..0, |group| group.subjects.clone())
    }
}
