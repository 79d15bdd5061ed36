//! A map whose keys are nodes.

use std::collections::BTreeMap;

use crate::engine::protocol::cluster::NodeId;

/// A tree becomes a table when it has this many entries, and they fill this part of the table.
const MIN_ENTRIES: usize = 32;
const SLOTS_PER_ENTRY: usize = 8;

/// A tree while few nodes have a value, and then a table. Searching a tree of thousands of observers would be half of the
/// cost of a wrong opinion.
#[derive(Clone, Debug)]
pub(super) enum NodeMap<V> {
    Tree(BTreeMap<NodeId, V>),
    Table { slots: Vec<Option<V>>, entries: usize },
}

impl<V> Default for NodeMap<V> {
    fn default() -> NodeMap<V> {
        NodeMap::Tree(BTreeMap::new())
    }
}

impl<V> NodeMap<V> {
    pub(super) fn is_empty(&self) -> bool {
        match self {
            NodeMap::Tree(tree) => tree.is_empty(),
            NodeMap::Table { entries, .. } => *entries == 0,
        }
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.get(node).is_some()
    }

    pub(super) fn get(&self, node: NodeId) -> Option<&V> {
        match self {
            NodeMap::Tree(tree) => tree.get(&node),
            NodeMap::Table { slots, .. } => slots.get(node.index())?.as_ref(),
        }
    }

    pub(super) fn get_mut(&mut self, node: NodeId) -> Option<&mut V> {
        match self {
            NodeMap::Tree(tree) => tree.get_mut(&node),
            NodeMap::Table { slots, .. } => slots.get_mut(node.index())?.as_mut(),
        }
    }

    /// Returns the previous value.
    pub(super) fn insert(&mut self, node: NodeId, value: V) -> Option<V> {
        match self {
            NodeMap::Tree(tree) => {
                let previous = tree.insert(node, value);
                let fills_table = |(last, _): (&NodeId, _)| last.index() < SLOTS_PER_ENTRY * tree.len();
                if tree.len() >= MIN_ENTRIES && tree.last_key_value().is_some_and(fills_table) {
                    let tree = std::mem::take(tree);
                    *self = NodeMap::Table { slots: Vec::new(), entries: 0 };
                    // The last one first, so that the table is allocated once.
                    tree.into_iter().rev().for_each(|(node, value)| drop(self.insert(node, value)));
                }
                previous
            }
            NodeMap::Table { slots, entries } => {
                if slots.len() <= node.index() {
                    slots.reserve_exact(node.index() + 1 - slots.len() + slots.len() / SLOTS_PER_ENTRY);
                    slots.resize_with(slots.capacity(), || None);
                }
                let previous = slots[node.index()].replace(value);
                *entries += usize::from(previous.is_none());
                previous
            }
        }
    }

    pub(super) fn remove(&mut self, node: NodeId) -> Option<V> {
        match self {
            NodeMap::Tree(tree) => tree.remove(&node),
            NodeMap::Table { slots, entries } => {
                slots.get_mut(node.index())?.take().inspect(|_| *entries -= 1)
            }
        }
    }

    /// The nodes that have a value, in order.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        match self {
            NodeMap::Tree(tree) => tree.keys().copied().collect(),
            NodeMap::Table { entries: 0, .. } => Vec::new(),
            NodeMap::Table { slots, .. } => {
                (0..).zip(slots).filter(|(_, slot)| slot.is_some()).map(|(node, _)| NodeId(node)).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_behaves_like_a_tree_before_and_after_it_becomes_a_table() {
        let (mut map, mut tree) = (NodeMap::default(), BTreeMap::new());
        for step in 0..2000_u32 {
            let node = NodeId(step * 37 % (100 + step / 4));
            match step % 3 {
                0 => assert_eq!(map.remove(node), tree.remove(&node)),
                _ => assert_eq!(map.insert(node, step), tree.insert(node, step)),
            }
            assert_eq!((map.get(node), map.is_empty()), (tree.get(&node), tree.is_empty()));
            assert_eq!(map.nodes(), Vec::from_iter(tree.keys().copied()));
        }
        assert!(matches!(map, NodeMap::Table { .. }));
    }
}
