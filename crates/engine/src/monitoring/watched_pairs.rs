//! Which node watches which, and the slot of each watched pair.
//!
//! A slot is an index into all vectors that store data per pair. The slots of a monitor are
//! adjacent and follow the order of [`NodeIndex`], so that members with successive heartbeats are
//! close together in memory.
//!
//! For example, if four members each watch two neighbours, the first member has slots 0 and 1, and
//! the last has 6 and 7. If two monitors watch four members instead, the monitors have slots 0 to 3
//! and 4 to 7. *Others* are the nodes that are no members, such as monitors. They are numbered
//! after the members.

use std::ops::Range;

use crate::node_order::{NodeIndex, NodeOrder};
use crate::protocol::{Cluster, NodeId, Watches};

/// The slots of all pairs of an observer and a subject that it can watch.
pub(crate) struct WatchedPairs {
    cluster: Cluster,
    by_members: MemberWatches,
    /// For each node that is not a member, in the order of their ids.
    by_others: Vec<SubjectRange>,
    /// By slot: the subjects that members have chosen, if each member watches only a few.
    chosen_subjects: Vec<NodeId>,
    pair_count: usize,
}

/// Which nodes each member watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MemberWatches {
    Nobody,
    /// All nodes in a range of ids.
    Range {
        first_id: u32,
        count: u32,
    },
    /// At most this many nodes.
    Chosen(u32),
    /// All other members, which need no slots because they are in a table.
    Table,
}

impl MemberWatches {
    fn slots_per_member(self) -> u32 {
        match self {
            MemberWatches::Nobody | MemberWatches::Table => 0,
            MemberWatches::Range { count, .. } | MemberWatches::Chosen(count) => count,
        }
    }
}

/// Which nodes a node that is not a member watches.
#[derive(Clone, Copy)]
struct SubjectRange {
    first_slot: usize,
    /// The id of the first subject.
    first_id: u32,
    count: u32,
    /// Whether the range is exactly all members. Their slots follow the order of [`NodeIndex`].
    all_members: bool,
}

/// Marks a slot for which no subject has been chosen yet.
const FREE: NodeId = NodeId(u32::MAX);

impl WatchedPairs {
    pub(crate) fn new(cluster: Cluster, watches: &Watches) -> WatchedPairs {
        let by_members = match watches {
            Watches::Nobody => MemberWatches::Nobody,
            Watches::Some(max) => MemberWatches::Chosen(*max),
            Watches::AllMembers => MemberWatches::Table,
            Watches::Groups(_) => {
                // All members watch the same nodes, so the first member stands for all.
                let Range { start, end } = watches.subjects_in_group(NodeId(0));
                if start < end {
                    MemberWatches::Range { first_id: start, count: end - start }
                } else {
                    MemberWatches::Nobody
                }
            }
        };

        // The slots of the members come first.
        let mut pair_count = cluster.members as usize * by_members.slots_per_member() as usize;
        let chosen_subjects = match by_members {
            MemberWatches::Chosen(_) => vec![FREE; pair_count],
            _ => Vec::new(),
        };

        let mut by_others = Vec::new();
        for other in cluster.members..cluster.nodes() {
            let range = watches.subjects_in_group(NodeId(other));
            by_others.push(SubjectRange {
                first_slot: pair_count,
                first_id: range.start,
                count: range.end - range.start,
                all_members: range == (0..cluster.members),
            });
            pair_count += range.len();
        }

        WatchedPairs { cluster, by_members, by_others, chosen_subjects, pair_count }
    }

    /// The number of slots.
    pub(crate) fn pair_count(&self) -> usize {
        self.pair_count
    }

    /// All nodes that may watch others.
    pub(crate) fn observers(&self) -> impl Iterator<Item = NodeIndex> {
        let first = if self.by_members == MemberWatches::Nobody { self.cluster.members } else { 0 };
        (first..self.cluster.nodes()).map(NodeIndex)
    }

    /// The subjects of an observer that is not a member; `None` for a member.
    #[inline(always)]
    fn range_of_other(&self, observer: NodeIndex) -> Option<SubjectRange> {
        let other = observer.0.checked_sub(self.cluster.members)?;
        Some(self.by_others[other as usize])
    }

    /// The slot of a pair, if it has one.
    #[inline(always)]
    pub(crate) fn slot(
        &self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        subject: NodeIndex,
    ) -> Option<usize> {
        if let Some(range) = self.range_of_other(observer) {
            if range.all_members {
                return (subject.0 < range.count).then(|| range.first_slot + subject.as_usize());
            }

            // An id below the range wraps around, so one comparison checks both ends.
            let number = node_order.node_at(subject).0.wrapping_sub(range.first_id);
            return (number < range.count).then(|| range.first_slot + number as usize);
        }

        match self.by_members {
            MemberWatches::Nobody | MemberWatches::Table => None,
            MemberWatches::Range { first_id, count } => {
                let number = node_order.node_at(subject).0.wrapping_sub(first_id);
                (number < count).then(|| observer.as_usize() * count as usize + number as usize)
            }
            MemberWatches::Chosen(max) => {
                let subject = node_order.node_at(subject);
                let first_slot = observer.as_usize() * max as usize;
                let chosen = &self.chosen_subjects[first_slot..first_slot + max as usize];
                chosen.iter().position(|node| *node == subject).map(|number| first_slot + number)
            }
        }
    }

    /// The slot of a pair. If members choose their subjects, a pair without a slot gets one of its
    /// observer's: one that was never used, or else one whose subject is no longer watched.
    pub(crate) fn slot_or_insert(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        subject: NodeIndex,
        is_watched: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        let existing = self.slot(node_order, observer, subject);
        let MemberWatches::Chosen(max) = self.by_members else { return existing };
        if existing.is_some() || !node_order.is_member(observer) {
            return existing;
        }

        let first_slot = observer.as_usize() * max as usize;
        let mut slots = first_slot..first_slot + max as usize;
        let unused = slots.clone().find(|slot| self.chosen_subjects[*slot] == FREE);
        let slot = unused.or_else(|| slots.find(|slot| !is_watched(*slot)))?;
        self.chosen_subjects[slot] = node_order.node_at(subject);
        Some(slot)
    }

    /// The slots of an observer, each with its subject.
    pub(crate) fn slots_of<'a>(
        &'a self,
        node_order: &'a NodeOrder,
        observer: NodeIndex,
    ) -> impl Iterator<Item = (usize, NodeIndex)> + 'a {
        let (first_slot, count) = match self.range_of_other(observer) {
            Some(range) => (range.first_slot, range.count),
            None => {
                let count = self.by_members.slots_per_member();
                (observer.as_usize() * count as usize, count)
            }
        };

        (0..count).filter_map(move |number| {
            let slot = first_slot + number as usize;
            Some((slot, self.subject_at(node_order, observer, number, slot)?))
        })
    }

    /// The subject in `slot`, which is at position `number` among the observer's slots.
    fn subject_at(
        &self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        number: u32,
        slot: usize,
    ) -> Option<NodeIndex> {
        if let Some(range) = self.range_of_other(observer) {
            if range.all_members {
                return Some(NodeIndex(number));
            }
            return Some(node_order.index_of(NodeId(range.first_id + number)));
        }

        let subject = match self.by_members {
            MemberWatches::Range { first_id, .. } => NodeId(first_id + number),
            MemberWatches::Chosen(_) if self.chosen_subjects[slot] != FREE => {
                self.chosen_subjects[slot]
            }
            _ => return None,
        };
        Some(node_order.index_of(subject))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::ObserverGroup;

    const CLUSTER: Cluster = Cluster { members: 4, monitors: 2, coordinators: 2, globals: 1 };

    fn node_order() -> NodeOrder {
        NodeOrder::new(CLUSTER, |node| [7, 3, 7, 0][node.index()])
    }

    #[test]
    fn every_pair_has_its_own_slot() {
        let node_order = node_order();
        let group = |observers, subjects| ObserverGroup { observers, subjects };
        let groups = vec![
            group(0..4, 4..6),
            group(4..6, 0..4),
            group(6..7, 0..1),
            group(7..8, 1..4),
            group(8..9, 6..8),
        ];
        for (watches, expected) in
            [(Watches::Some(2), 3), (Watches::Groups(groups), 4 * 2 + 2 * 4 + 1 + 3 + 2)]
        {
            let mut watched_pairs = WatchedPairs::new(CLUSTER, &watches);
            if let Watches::Some(_) = watches {
                for (observer, subject) in [(0, 1), (0, 2), (3, 0)] {
                    let [observer, subject] =
                        [observer, subject].map(|node| node_order.index_of(NodeId(node)));
                    assert!(
                        watched_pairs
                            .slot_or_insert(&node_order, observer, subject, |_| true)
                            .is_some()
                    );
                }
            }
            let mut seen = Vec::new();
            for observer in (0..CLUSTER.nodes()).map(NodeIndex) {
                for (slot, subject) in watched_pairs.slots_of(&node_order, observer) {
                    assert_eq!(watched_pairs.slot(&node_order, observer, subject), Some(slot));
                    seen.push(slot);
                }
            }
            let count = seen.len();
            seen.sort_unstable();
            seen.dedup();
            assert_eq!((seen.len(), count), (expected, expected), "{watches:?}");
            assert!(seen.iter().all(|slot| *slot < watched_pairs.pair_count()));
        }
    }

    #[test]
    fn unwatched_pairs_have_no_slot() {
        let node_order = node_order();
        let watched_pairs = WatchedPairs::new(CLUSTER, &Watches::group(4..5, 0..4));
        let node_index = |node| node_order.index_of(NodeId(node));
        assert_eq!(
            watched_pairs.slot(&node_order, node_index(0), node_index(1)),
            None,
            "members do not watch"
        );
        assert_eq!(
            watched_pairs.slot(&node_order, node_index(5), node_index(1)),
            None,
            "the other monitor does not watch"
        );
        assert_eq!(
            watched_pairs.slot(&node_order, node_index(4), node_index(5)),
            None,
            "monitors are not watched"
        );
        assert_eq!(watched_pairs.slots_of(&node_order, node_index(0)).count(), 0);
    }
}
