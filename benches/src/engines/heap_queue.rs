//! An event queue on the heap of the standard library.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

/// The pending events.
pub struct HeapQueue<E> {
    heap: BinaryHeap<Entry<E>>,
}

struct Entry<E> {
    at: u64,
    event: E,
}

impl<E> HeapQueue<E> {
    pub fn new() -> Self {
        Self { heap: BinaryHeap::new() }
    }

    pub fn push(&mut self, at: u64, event: E) {
        self.heap.push(Entry { at, event });
    }

    /// Removes the earliest event, if it is before the horizon.
    pub fn take_before(&mut self, horizon: u64) -> Option<(u64, E)> {
        let Entry { at, event } = self.heap.pop()?;
        (at < horizon).then_some((at, event))
    }
}

/// `BinaryHeap` returns the greatest entry first, so the order is reversed.
impl<E> Ord for Entry<E> {
    fn cmp(&self, other: &Self) -> Ordering {
        other.at.cmp(&self.at)
    }
}

impl<E> PartialOrd for Entry<E> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<E> PartialEq for Entry<E> {
    fn eq(&self, other: &Self) -> bool {
        self.at == other.at
    }
}

impl<E> Eq for Entry<E> {}
