//! The order in which the engine stores nodes.
//!
//! A [`NodeId`] is the identity of a node, and all that protocols, faults and results use. A
//! [`NodeIndex`] is the position at which the engine stores the data of the node.
//!
//! The two differ for speed. In a cluster with a million nodes, most of the cost of an event is
//! loading the data of its node from memory. Members are therefore stored in the order in which
//! they send their heartbeats, so that the next event finds its data next to that of the last one.
//!
//! If n2 sends first in each interval, then n0, then n1, the index of n2 is 0, and that of n0 is 1.

use std::ops::{Index, IndexMut};
use std::rc::Rc;

use super::protocol::{Cluster, NodeId, Pair};

/// The position of a node in the engine's arrays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct NodeIndex(pub u32);

impl NodeIndex {
    /// The position as an index.
    #[inline]
    pub(crate) const fn as_usize(self) -> usize {
        self.0 as usize
    }
}

impl<T> Index<NodeIndex> for Vec<T> {
    type Output = T;

    #[inline(always)]
    fn index(&self, node_index: NodeIndex) -> &T {
        &self[node_index.as_usize()]
    }
}

impl<T> IndexMut<NodeIndex> for Vec<T> {
    #[inline(always)]
    fn index_mut(&mut self, node_index: NodeIndex) -> &mut T {
        &mut self[node_index.as_usize()]
    }
}

/// An observer and a subject, by [`NodeIndex`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct IndexPair {
    /// The node that watches.
    pub observer: NodeIndex,
    /// The node that is watched.
    pub subject: NodeIndex,
}

impl IndexPair {
    #[inline]
    pub(crate) fn ids(self, node_order: &NodeOrder) -> Pair {
        Pair {
            observer: node_order.node_at(self.observer),
            subject: node_order.node_at(self.subject),
        }
    }
}

/// Translates between [`NodeId`] and [`NodeIndex`]. Members are stored before all other nodes, as
/// in the numbering. Clones share their lists.
#[derive(Clone, Debug)]
pub(crate) struct NodeOrder {
    cluster: Cluster,
    indices: Rc<[NodeIndex]>,
    nodes: Rc<[NodeId]>,
    /// Random stream numbers of the nodes that are not members, such as monitors.
    non_member_stream_ids: Rc<[u64]>,
}

impl NodeOrder {
    /// Sorts members by `rank`, then by number. All other nodes follow in the order of their
    /// numbers.
    pub(crate) fn new(cluster: Cluster, rank: impl Fn(NodeId) -> u64) -> NodeOrder {
        let mut ranked: Vec<(u64, NodeId)> =
            cluster.all_members().map(|node| (rank(node), node)).collect();
        ranked.sort_unstable();
        let mut nodes: Vec<NodeId> = ranked.into_iter().map(|(_, node)| node).collect();
        nodes.extend((cluster.members..cluster.nodes()).map(NodeId));

        let mut indices = vec![NodeIndex(0); nodes.len()];
        for (node_index, node) in nodes.iter().enumerate() {
            indices[node.index()] = NodeIndex(node_index as u32);
        }

        let non_member_stream_ids = (cluster.members..cluster.nodes())
            .map(|node| cluster.random_stream_id(NodeId(node)))
            .collect();
        NodeOrder { cluster, indices: indices.into(), nodes: nodes.into(), non_member_stream_ids }
    }

    pub(crate) fn cluster(&self) -> Cluster {
        self.cluster
    }

    /// The position of `node`.
    #[inline]
    pub(crate) fn index_of(&self, node: NodeId) -> NodeIndex {
        self.indices[node.index()]
    }

    /// The node at this position.
    #[inline]
    pub(crate) fn node_at(&self, node_index: NodeIndex) -> NodeId {
        self.nodes[node_index.as_usize()]
    }

    /// The nodes at two positions, such as a sender and a receiver.
    #[inline]
    pub(crate) fn nodes_at(&self, [one, other]: [NodeIndex; 2]) -> [NodeId; 2] {
        [self.node_at(one), self.node_at(other)]
    }

    /// The number that selects the random streams of the node; see [`Cluster::random_stream_id`].
    #[inline]
    pub(crate) fn random_stream_id(&self, node_index: NodeIndex) -> u64 {
        match node_index.0.checked_sub(self.cluster.members) {
            Some(non_member) => self.non_member_stream_ids[non_member as usize],
            // A member uses its own number.
            None => u64::from(self.node_at(node_index).0),
        }
    }

    /// Whether the node at this position is a member.
    #[inline]
    pub(crate) fn is_member(&self, node_index: NodeIndex) -> bool {
        node_index.0 < self.cluster.members
    }

    /// Memory needed per node.
    pub(crate) const BYTES_PER_NODE: usize = size_of::<NodeIndex>() + size_of::<NodeId>();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_sorted_by_rank_and_stored_before_all_other_nodes() {
        let cluster = Cluster::monitored(4, 2);
        let node_order = NodeOrder::new(cluster, |node| [7, 3, 7, 0][node.index()]);
        let stored: Vec<u32> =
            (0..6).map(|node_index| node_order.node_at(NodeIndex(node_index)).0).collect();
        assert_eq!(stored, [3, 1, 0, 2, 4, 5]);
        for node in (0..6).map(NodeId) {
            assert_eq!(node_order.node_at(node_order.index_of(node)), node);
        }
    }
}
