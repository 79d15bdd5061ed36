//! A map whose keys are nodes.

use rustc_hash::FxHashMap;

use super::cluster::NodeId;
use super::prefetch::prefetch;

/// A hash map only becomes a table when it has at least this many entries.
const MIN_ENTRIES: usize = 32;
/// The table must also need no more than this many slots for each entry.
const SLOTS_PER_ENTRY: usize = 8;
/// A table that must grow reserves one spare slot for this many that it has. Doubling, as `Vec`
/// does, would waste too much memory in thousands of tables.
const SLOTS_PER_SPARE_SLOT: usize = 8;

/// A hash map while few nodes have a value, and then a table with a slot for each node.
///
/// With thousands of nodes, the cache misses of a tree would be half of the cost of a wrong
/// opinion, or of an update in SWIM. If all maps were tables from the start, they would need
/// gigabytes.
///
/// Iteration is always in the order of the nodes, so the hash function cannot affect results.
#[derive(Clone, Debug)]
pub(crate) enum NodeMap<V> {
    /// `highest` is the highest node that was ever inserted. It gives the size of a table.
    Sparse { map: FxHashMap<NodeId, V>, highest: NodeId },
    /// `entries` counts the slots that have a value.
    Table { slots: Vec<Option<V>>, entries: usize },
}

impl<V> Default for NodeMap<V> {
    fn default() -> NodeMap<V> {
        NodeMap::Sparse { map: FxHashMap::default(), highest: NodeId(0) }
    }
}

impl<V> NodeMap<V> {
    /// A table from the start, for a map that exists only once.
    pub(crate) fn table() -> NodeMap<V> {
        NodeMap::Table { slots: Vec::new(), entries: 0 }
    }

    #[inline]
    pub(crate) fn len(&self) -> usize {
        match self {
            NodeMap::Sparse { map, .. } => map.len(),
            NodeMap::Table { entries, .. } => *entries,
        }
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[inline(always)]
    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.get(node).is_some()
    }

    #[inline(always)]
    pub(crate) fn get(&self, node: NodeId) -> Option<&V> {
        match self {
            NodeMap::Sparse { map, .. } => map.get(&node),
            NodeMap::Table { slots, .. } => slots.get(node.index())?.as_ref(),
        }
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, node: NodeId) {
        if let NodeMap::Table { slots, .. } = self
            && let Some(slot) = slots.get(node.index())
        {
            prefetch(slot);
        }
    }

    #[inline(always)]
    pub(crate) fn get_mut(&mut self, node: NodeId) -> Option<&mut V> {
        match self {
            NodeMap::Sparse { map, .. } => map.get_mut(&node),
            NodeMap::Table { slots, .. } => slots.get_mut(node.index())?.as_mut(),
        }
    }

    #[inline(always)]
    pub(crate) fn get_or_default(&mut self, node: NodeId) -> &mut V
    where
        V: Default,
    {
        if !self.contains(node) {
            self.insert(node, V::default());
        }
        self.get_mut(node).expect("it has a value now")
    }

    /// Returns the previous value.
    pub(crate) fn insert(&mut self, node: NodeId, value: V) -> Option<V> {
        match self {
            NodeMap::Sparse { map, highest } => {
                let previous = map.insert(node, value);
                *highest = node.max(*highest);
                let is_dense =
                    map.len() >= MIN_ENTRIES && highest.index() < SLOTS_PER_ENTRY * map.len();
                if is_dense {
                    let entries = map.len();
                    let mut slots = Vec::new();
                    slots.resize_with(highest.index() + 1, || None);
                    for (node, value) in map.drain() {
                        slots[node.index()] = Some(value);
                    }
                    *self = NodeMap::Table { slots, entries };
                }
                previous
            }
            NodeMap::Table { slots, entries } => {
                if slots.capacity() <= node.index() {
                    let missing = node.index() + 1 - slots.len();
                    slots.reserve_exact(missing + slots.len() / SLOTS_PER_SPARE_SLOT);
                }
                if slots.len() <= node.index() {
                    slots.resize_with(node.index() + 1, || None);
                }
                let previous = slots[node.index()].replace(value);
                if previous.is_none() {
                    *entries += 1;
                }
                previous
            }
        }
    }

    pub(crate) fn remove(&mut self, node: NodeId) -> Option<V> {
        match self {
            NodeMap::Sparse { map, .. } => map.remove(&node),
            NodeMap::Table { slots, entries } => {
                let value = slots.get_mut(node.index())?.take()?;
                *entries -= 1;
                Some(value)
            }
        }
    }

    /// The values in the order of their nodes.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (NodeId, &V)> {
        // Both variants must return the same type of iterator, so one of its two parts is empty.
        let mut sparse = Vec::new();
        let mut table: &[Option<V>] = &[];
        match self {
            NodeMap::Sparse { map, .. } => {
                sparse = map.iter().map(|(node, value)| (*node, value)).collect();
                sparse.sort_unstable_by_key(|(node, _)| *node);
            }
            NodeMap::Table { entries: 0, .. } => (), // Saves a search of all slots.
            NodeMap::Table { slots, .. } => table = slots,
        }
        let in_table =
            (0..).zip(table).filter_map(|(node, slot)| Some((NodeId(node), slot.as_ref()?)));
        sparse.into_iter().chain(in_table)
    }

    /// The nodes that have a value, in order.
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.iter().map(|(node, _)| node).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn it_behaves_like_a_tree_before_and_after_it_becomes_a_table() {
        let mut map = NodeMap::default();
        let mut tree = BTreeMap::new();
        for step in 0..2000_u32 {
            let node = NodeId(step * 37 % (100 + step / 4));
            match step % 3 {
                0 => assert_eq!(map.remove(node), tree.remove(&node)),
                _ => assert_eq!(map.insert(node, step), tree.insert(node, step)),
            }
            assert_eq!((map.get(node), map.is_empty()), (tree.get(&node), tree.is_empty()));
            assert_eq!(map.nodes(), Vec::from_iter(tree.keys().copied()));
        }
        assert_matches!(map, NodeMap::Table { .. });
    }
}
