//! Finds the next event, and loads what the events after it will need into the processor's cache.
//!
//! *Planned* events are the faults and the ring of periodic timers. They bypass the queue, and are
//! merged with its events here: see `agenda`. Prefetching only affects speed, never results.

use hbsim_base::units::Time;

use super::EventLoop;
use super::agenda::{NextEvent, Rank};
use super::events::{EventOf, InFlight, ScheduledEvent};
use super::state::SimulationState;
use crate::node_order::IndexPair;
use crate::protocol::prefetch::prefetch;
use crate::protocol::{Detector, FullTopology};

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// The next event and its time, or `None` at the end of the run.
    #[inline(always)]
    pub(super) fn next_event(&mut self) -> Option<(Time, NextEvent<'a, T>)> {
        if self.state.agenda.has_simultaneous {
            return Some(self.next_simultaneous(self.state.now, None));
        }

        // The loop only repeats to skip a periodic timer whose node has crashed.
        loop {
            // An event in the queue must wait if a fault or a periodic timer is due at the same
            // time.
            let next_planned = self.state.agenda.next_planned;
            if let Some((time, event)) = self.pop_before(next_planned) {
                if self.state.optimizations.prefetches_nodes {
                    self.prefetch_receivers();
                }
                if self.state.agenda.queue.has_more_at(time) {
                    return Some(self.next_simultaneous(time, Some(event)));
                }
                return Some((time, NextEvent::Scheduled(event)));
            }

            if next_planned > self.state.setup.end {
                return None;
            }
            if let Some(event) = self.state.agenda.take_planned() {
                return Some((next_planned, event));
            }
        }
    }

    /// The first of several events that are due `now`. In the first call for this time, `popped`
    /// is the event that was already taken from the queue.
    #[inline(always)]
    fn next_simultaneous(
        &mut self,
        now: Time,
        popped: Option<EventOf<T>>,
    ) -> (Time, NextEvent<'a, T>) {
        let SimulationState { agenda, node_order, properties, .. } = &mut self.state;
        let rank_of = |event: &_| Rank::of::<T>(event, node_order, properties.speed.has_exchanges);
        if let Some(event) = popped {
            agenda.collect_simultaneous(now, event, rank_of);
        }
        (now, NextEvent::Scheduled(agenda.next_simultaneous(now, rank_of)))
    }

    /// The next event in the queue, if it is due before `limit`. The queue shows its events some
    /// time before, so that their pairs can be loaded.
    #[inline(always)]
    fn pop_before(&mut self, limit: Time) -> Option<(Time, EventOf<T>)> {
        let SimulationState { agenda, detectors, optimizations, .. } = &mut self.state;
        agenda.queue.pop_before(limit, |event| {
            if !optimizations.prefetches_pairs {
                return;
            }
            match *event {
                ScheduledEvent::Arrival { in_flight: InFlight { from, to, .. }, .. } => {
                    for detector in &*detectors {
                        detector.prefetch(IndexPair { observer: to, subject: from });
                    }
                }
                ScheduledEvent::CheckDeadline(detector_id, indices) => {
                    detectors[detector_id.index()].prefetch(indices)
                }
                _ => (),
            }
        })
    }

    /// Loads the receivers of the next two events into the cache, in two steps.
    #[inline(always)]
    fn prefetch_receivers(&self) {
        let SimulationState { agenda, node_states, detectors, payloads, .. } = &self.state;

        // For the event after the next, only the node itself is loaded.
        match agenda.queue.upcoming(1) {
            Some(ScheduledEvent::Arrival { in_flight: InFlight { to, .. }, .. }) => {
                prefetch(&node_states[*to]);
                prefetch(&self.nodes[*to]);
                for detector in detectors {
                    detector.tables.prefetch(*to);
                }
            }
            Some(ScheduledEvent::CheckTable(id, observer)) => {
                detectors[id.index()].tables.prefetch(*observer)
            }
            _ => (),
        }

        // The node of the next event is in the cache by now, so what it points to can follow.
        // Of the detectors that share their messages, the first one stores them.
        match agenda.queue.upcoming(0) {
            Some(ScheduledEvent::Arrival { in_flight, .. }) => {
                if let Some(payload_id) = T::payload_of(&in_flight.message) {
                    let payload = payloads.get(payload_id);
                    T::prefetch(&self.nodes[in_flight.to], payload);
                    detectors[0].tables.prefetch_deadlines(in_flight.to);
                }
            }
            Some(ScheduledEvent::CheckTable(_, observer)) => {
                detectors[0].tables.prefetch_deadlines(*observer)
            }
            _ => (),
        }
    }
}
