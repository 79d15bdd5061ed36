//! The order of events that are due at the same time.
//!
//! Checks and timers are ordered by rank, because the order in which they are scheduled depends on
//! earlier checks and on the fast path. Events without a rank follow in the order in which they
//! were scheduled.

use std::collections::VecDeque;

use super::state::SimulationState;
use super::{EventOf, ScheduledEvent};
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::{Detector, FullTopology};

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
    ranked: VecDeque<(Rank, E)>,
    unranked: VecDeque<E>,
}

impl<E> SimultaneousEvents<E> {
    pub(super) fn new() -> Self {
        SimultaneousEvents { ranked: VecDeque::new(), unranked: VecDeque::new() }
    }

    fn sort(&mut self) {
        // Unlike `sort_by_key`, this shares most of its code between topologies, which shortens the
        // build.
        self.ranked.make_contiguous().sort_by_cached_key(|(rank, _)| *rank);
    }
}

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// Takes all events from the queue that are due now, together with `first`.
    pub(super) fn collect_simultaneous(&mut self, first: EventOf<T>) {
        let mut next = Some(first);
        while let Some(event) = next {
            match self.rank(&event) {
                Some(rank) => self.agenda.simultaneous.ranked.push_back((rank, event)),
                None => self.agenda.simultaneous.unranked.push_back(event),
            }
            next = self.pop_due();
        }
        self.agenda.simultaneous.sort();
    }

    /// Removes the first of all events that are due now, including those that were just scheduled.
    pub(super) fn next_simultaneous(&mut self) -> Option<EventOf<T>> {
        while let Some(event) = self.pop_due() {
            let rank = self.rank(&event);
            let SimultaneousEvents { ranked, unranked } = &mut self.agenda.simultaneous;
            match rank {
                Some(rank) => ranked
                    .insert(ranked.partition_point(|(other, _)| *other <= rank), (rank, event)),
                None => unranked.push_back(event),
            }
        }
        let SimultaneousEvents { ranked, unranked } = &mut self.agenda.simultaneous;
        ranked.pop_front().map(|(_, event)| event).or_else(|| unranked.pop_front())
    }

    fn pop_due(&mut self) -> Option<EventOf<T>> {
        self.agenda.queue.pop_before(self.now.just_after(), |_| ()).map(|(_, event)| event)
    }

    fn rank(&self, event: &EventOf<T>) -> Option<Rank> {
        let id = |node_index| self.node_order.node_at(node_index);
        match *event {
            ScheduledEvent::CheckTable(_, observer) => {
                Some(Rank::TableCheck { observer: id(observer) })
            }
            ScheduledEvent::CheckDeadline(_, pair) => {
                Some(Rank::Check { observer: id(pair.observer), subject: id(pair.subject) })
            }
            ScheduledEvent::PeriodicTimer(number) if self.properties.speed.has_exchanges => {
                Some(Rank::PeriodicTimer(number))
            }
            ScheduledEvent::Timer { node_index, timer, .. }
                if self.properties.speed.has_exchanges =>
            {
                Some(Rank::Timer { node: id(node_index), rank: T::timer_rank(&timer) })
            }
            _ => None,
        }
    }
}
