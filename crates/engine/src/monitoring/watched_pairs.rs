//! Which node watches which, and the slot of each watched pair.
//!
//! A slot is an index into all vectors that store data per pair. Each observer has a block of
//! adjacent slots. For example, if four members each watch two neighbours, the first member has
//! slots 0 and 1, and the last has 6 and 7. If two monitors watch four members instead, the
//! monitors have slots 0 to 3 and 4 to 7.
//!
//! A node has two numbers: the [`NodeId`] that topologies use, and the [`NodeIndex`] of its place
//! in memory. [`NodeOrder`] converts between them.

use std::ops::Range;

use crate::node_order::{IndexPair, NodeIndex, NodeOrder};
use crate::protocol::{NodeId, Watches};

/// The slots of all pairs of an observer and a subject that it can watch.
pub(super) struct WatchedPairs {
    node_order: NodeOrder,
    members: u32,
    /// The blocks of all members are alike, and follow this one.
    first_member_block: Block,
    /// The blocks of the remaining nodes, such as monitors, which are numbered after the members.
    non_member_blocks: Vec<Block>,
    /// The subject in each slot, for [`Subjects::Chosen`].
    chosen_subjects: Vec<NodeId>,
    /// The number of slots.
    pub pair_count: usize,
}

/// The slots of one observer.
#[derive(Clone, Copy)]
struct Block {
    first_slot: usize,
    len: u32,
    subjects: Subjects,
}

/// Which subjects are in the slots of a block.
#[derive(Clone, Copy, PartialEq)]
enum Subjects {
    /// All members, in the order of [`NodeIndex`]. So members with successive heartbeats are close
    /// together in memory.
    AllMembers,
    /// The nodes from this id on.
    From(u32),
    /// Those that the observer chooses during the run.
    Chosen,
}

/// Marks a slot for which no subject has been chosen yet.
const NOT_CHOSEN: NodeId = NodeId(u32::MAX);

impl Block {
    #[inline(always)]
    fn slots(self) -> Range<usize> {
        self.first_slot..self.first_slot + self.len as usize
    }
}

impl WatchedPairs {
    pub(super) fn new(node_order: NodeOrder, watches: &Watches) -> WatchedPairs {
        let cluster = node_order.cluster();
        let members = cluster.members;

        let mut chosen_subjects = Vec::new();
        let first_member_block = if let Watches::Some(max_subjects) = *watches {
            chosen_subjects = vec![NOT_CHOSEN; members as usize * max_subjects as usize];
            Block { first_slot: 0, len: max_subjects, subjects: Subjects::Chosen }
        } else {
            // This is empty if members watch nobody, or keep their subjects in gossip tables.
            let ids = watches.subjects_in_group(NodeId(0));
            Block { first_slot: 0, len: ids.len() as u32, subjects: Subjects::From(ids.start) }
        };

        let mut pair_count = members as usize * first_member_block.len as usize;
        let mut non_member_blocks = Vec::new();
        for observer in members..cluster.nodes() {
            let ids = watches.subjects_in_group(NodeId(observer));
            let subjects =
                if ids == (0..members) { Subjects::AllMembers } else { Subjects::From(ids.start) };
            non_member_blocks.push(Block {
                first_slot: pair_count,
                len: ids.len() as u32,
                subjects,
            });
            pair_count += ids.len();
        }

        WatchedPairs {
            node_order,
            members,
            first_member_block,
            non_member_blocks,
            chosen_subjects,
            pair_count,
        }
    }

    /// All nodes that may have slots.
    pub(super) fn observers(&self) -> impl Iterator<Item = NodeIndex> {
        let members_have_slots = self.first_member_block.len > 0;
        let first = if members_have_slots { 0 } else { self.members };
        (first..self.node_order.cluster().nodes()).map(NodeIndex)
    }

    #[inline(always)]
    fn block_of(&self, observer: NodeIndex) -> Block {
        if observer.0 >= self.members {
            return self.non_member_blocks[(observer.0 - self.members) as usize];
        }
        Block {
            first_slot: observer.as_usize() * self.first_member_block.len as usize,
            ..self.first_member_block
        }
    }

    /// The slot of a pair, if it has one.
    #[inline(always)]
    pub(super) fn slot(&self, pair: IndexPair) -> Option<usize> {
        let block = self.block_of(pair.observer);
        let position = match block.subjects {
            Subjects::AllMembers => pair.subject.0,
            // A lower id wraps around, and so is beyond the block, too.
            Subjects::From(first) => self.node_order.node_at(pair.subject).0.wrapping_sub(first),
            Subjects::Chosen => {
                let subject = self.node_order.node_at(pair.subject);
                let chosen = &self.chosen_subjects[block.slots()];
                return Some(block.first_slot + chosen.iter().position(|node| *node == subject)?);
            }
        };
        (position < block.len).then(|| block.first_slot + position as usize)
    }

    /// The slot of a pair. If the observer chooses its subjects, a new subject gets a slot that was
    /// never used, or else one whose subject is no longer watched.
    pub(super) fn slot_or_insert(
        &mut self,
        pair: IndexPair,
        is_watched: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        let existing = self.slot(pair);
        let block = self.block_of(pair.observer);
        if existing.is_some() || block.subjects != Subjects::Chosen {
            return existing;
        }

        let unused = block.slots().find(|slot| self.chosen_subjects[*slot] == NOT_CHOSEN);
        let slot = unused.or_else(|| block.slots().find(|slot| !is_watched(*slot)))?;
        self.chosen_subjects[slot] = self.node_order.node_at(pair.subject);
        Some(slot)
    }

    /// The slots of an observer, each with its subject.
    pub(super) fn slots_of(&self, observer: NodeIndex) -> impl Iterator<Item = (usize, NodeIndex)> {
        let block = self.block_of(observer);
        (0..block.len).filter_map(move |position| {
            let slot = block.first_slot + position as usize;
            let subject = match block.subjects {
                Subjects::AllMembers => NodeIndex(position),
                Subjects::From(first) => self.node_order.index_of(NodeId(first + position)),
                Subjects::Chosen if self.chosen_subjects[slot] == NOT_CHOSEN => return None,
                Subjects::Chosen => self.node_order.index_of(self.chosen_subjects[slot]),
            };
            Some((slot, subject))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{Cluster, ObserverGroup};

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
            let mut watched_pairs = WatchedPairs::new(node_order.clone(), &watches);
            if let Watches::Some(_) = watches {
                for (observer, subject) in [(0, 1), (0, 2), (3, 0)] {
                    let [observer, subject] =
                        [observer, subject].map(|node| node_order.index_of(NodeId(node)));
                    assert!(
                        watched_pairs
                            .slot_or_insert(IndexPair { observer, subject }, |_| true)
                            .is_some()
                    );
                }
            }
            let mut seen = Vec::new();
            for observer in (0..CLUSTER.nodes()).map(NodeIndex) {
                for (slot, subject) in watched_pairs.slots_of(observer) {
                    assert_eq!(watched_pairs.slot(IndexPair { observer, subject }), Some(slot));
                    seen.push(slot);
                }
            }
            let count = seen.len();
            seen.sort_unstable();
            seen.dedup();
            assert_eq!((seen.len(), count), (expected, expected), "{watches:?}");
            assert!(seen.iter().all(|slot| *slot < watched_pairs.pair_count));
        }
    }

    #[test]
    fn unwatched_pairs_have_no_slot() {
        let node_order = node_order();
        let watched_pairs = WatchedPairs::new(node_order.clone(), &Watches::group(4..5, 0..4));
        let node_index = |node| node_order.index_of(NodeId(node));
        assert_eq!(
            watched_pairs.slot(IndexPair { observer: node_index(0), subject: node_index(1) }),
            None,
            "members do not watch"
        );
        assert_eq!(
            watched_pairs.slot(IndexPair { observer: node_index(5), subject: node_index(1) }),
            None,
            "the other monitor does not watch"
        );
        assert_eq!(
            watched_pairs.slot(IndexPair { observer: node_index(4), subject: node_index(5) }),
            None,
            "monitors are not watched"
        );
        assert_eq!(watched_pairs.slots_of(node_index(0)).count(), 0);
    }
}
