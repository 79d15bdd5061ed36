//! The order of events that are due at the same time.
//!
//! When a check was scheduled depends on earlier checks, which must not affect the results. So checks have a rank.
//! So do timers, because the fast path sets them earlier than a topology would.
//! Events without a rank follow in the order in which they were scheduled.

use std::collections::{BTreeMap, VecDeque};

use super::state::SimulationState;
use super::{EventOf, ScheduledEvent};
use crate::engine::cluster::NodeId;
use crate::engine::traits::{Detector, Topology};

/// Events with a lower rank come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    PeriodicTimer(u32),
    TableCheck { observer: NodeId },
    Check { observer: NodeId, subject: NodeId },
    Timer { node: NodeId, rank: u64 },
}

/// Events that are due now and have left the queue.
pub(super) struct SimultaneousEvents<E> {
    /// By rank, and then in the order in which they were added.
    ranked: BTreeMap<(Rank, u64), E>,
    added: u64,
    unranked: VecDeque<E>,
}

impl<E> SimultaneousEvents<E> {
    pub(super) fn new() -> Self {
        SimultaneousEvents { ranked: BTreeMap::new(), added: 0, unranked: VecDeque::new() }
    }
}

impl<T: Topology, D: Detector> SimulationState<'_, T, D> {
    /// Adds an event that is due at the same time as others.
    pub(super) fn add_simultaneous(&mut self, event: EventOf<T>) {
        let Some(rank) = self.rank(&event) else { return self.simultaneous.unranked.push_back(event) };
        self.simultaneous.added += 1;
        self.simultaneous.ranked.insert((rank, self.simultaneous.added), event);
    }

    /// Removes the first of all events that are due now.
    pub(super) fn next_simultaneous(&mut self) -> Option<EventOf<T>> {
        while let Some((_, event)) = self.queue.pop_before(self.now.just_after(), |_| ()) {
            self.add_simultaneous(event);
        }
        let SimultaneousEvents { ranked, unranked, .. } = &mut self.simultaneous;
        if ranked.is_empty() { unranked.pop_front() } else { ranked.pop_first().map(|(_, event)| event) }
    }

    fn rank(&self, event: &EventOf<T>) -> Option<Rank> {
        let id = |node_index| self.node_order.node_at(node_index);
        match *event {
            ScheduledEvent::CheckTable(_, observer) => Some(Rank::TableCheck { observer: id(observer) }),
            ScheduledEvent::CheckDeadline(_, pair) => {
                Some(Rank::Check { observer: id(pair.observer), subject: id(pair.subject) })
            }
            ScheduledEvent::PeriodicTimer(number) if self.properties.has_exchanges => {
                Some(Rank::PeriodicTimer(number))
            }
            ScheduledEvent::Timer { node_index, timer, .. } if self.properties.has_exchanges => {
                Some(Rank::Timer { node: id(node_index), rank: T::timer_rank(&timer) })
            }
            _ => None,
        }
    }
}
