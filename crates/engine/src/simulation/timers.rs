//! Timers that are periodic, or that expire at a node which is paused or busy, has crashed, or has
//! a clock that drifts.
//!
//! A periodic timer is either in the *ring*, a sorted list of the timers that began with the run,
//! or *separate*, in the event queue: see `periodic_timers`. The *generation* of a node counts its
//! crashes. A timer remembers the generation that set it, and so ends with its process.
//!
//! Suppose that a timer expires each second, and its node is paused from 0.5 s to 3.5 s. Of the
//! three expiries, none, one or all are handled at 3.5 s, as [`MissedTimers`] says. The next one is
//! at 4 s in any case.

use super::EventLoop;
use super::events::ScheduledEvent;
use super::node_state::NodeFlag;
use super::paused_nodes::TimerPosition;
use super::periodic_timers::PeriodicTimer;
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, FullTopology, MissedTimers, PauseScope};

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A timer in the ring expires.
    #[inline]
    pub(super) fn ring_timer_expired(&mut self, node_index: NodeIndex, timer: T::Timer) {
        // Timers in the ring started with the run, so they belong to generation 0.
        if self.state.node_states[node_index].is_unimpaired_in(0) {
            self.timer_expired(node_index, timer);
        } else {
            self.ring_timer_expired_with_faults(node_index);
        }
    }

    /// A periodic timer expires that is not in the ring.
    #[inline]
    pub(super) fn periodic_timer_expired(&mut self, number: u32) {
        let state = &mut self.state;
        let periodic_timer = state.agenda.periodic_timers.separate_timer(number);
        let node_state = &state.node_states[periodic_timer.node_index];

        if node_state.is_unimpaired_in(periodic_timer.generation) {
            state.schedule(
                state.now + periodic_timer.interval,
                ScheduledEvent::PeriodicTimer(number),
            );
            self.timer_expired(periodic_timer.node_index, periodic_timer.timer);
        } else if node_state.generation() == periodic_timer.generation {
            // It is the same process, but it may be paused, or its clock may drift.
            let interval = state.real_duration(periodic_timer.node_index, periodic_timer.interval);
            state.schedule(state.now + interval, ScheduledEvent::PeriodicTimer(number));
            self.expire_or_delay_periodic_timer(periodic_timer, TimerPosition::Separate(number));
        } else {
            // The node has crashed. Its next process sets its own timers.
            state.agenda.periodic_timers.remove_separate(number);
        }
    }

    /// A timer expires at a node that does not act as usual or has crashed since it set the timer.
    #[cold]
    pub(super) fn timer_expired_with_faults(
        &mut self,
        node_index: NodeIndex,
        generation: u32,
        timer: T::Timer,
    ) {
        if self.state.node_states[node_index].generation() != generation {
            // The timer belongs to a process that has crashed.
            return;
        }
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.expire_unless_busy(node_index, timer, None);
        };

        let state = &mut self.state;
        state.delay(node_index, scope, ScheduledEvent::Timer { node_index, generation, timer });
        if self.topology.sends_on_timer(&timer) {
            // The pause explains the silence that others will notice.
            state.action_delayed(node_index);
        }
    }

    /// A timer expires at a node that runs. It may still have to wait behind requests.
    fn expire_unless_busy(
        &mut self,
        node_index: NodeIndex,
        timer: T::Timer,
        periodic: Option<TimerPosition>,
    ) {
        if let Some(busy_nodes) = &mut self.busy_nodes
            && busy_nodes.delay_timer(&mut self.state, node_index, timer, periodic)
        {
            return;
        }
        self.timer_expired(node_index, timer);
    }

    /// The pause for which a timer must wait, if there is one.
    fn pause_that_delays(&self, node_index: NodeIndex, timer: &T::Timer) -> Option<PauseScope> {
        let node = &self.nodes[node_index];
        let scope = self.state.node_states[node_index].stops_io()?;
        let must_wait = scope == PauseScope::Process || self.topology.waits_for_io(node, timer);
        must_wait.then_some(scope)
    }

    /// A timer in the ring expires at a node that does not act as usual or has crashed since the
    /// start of the run.
    #[cold]
    fn ring_timer_expired_with_faults(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let node_state = &state.node_states[node_index];
        let periodic_timer = match state.agenda.periodic_timers.last_timer() {
            Some(timer) if node_state.generation() == 0 => timer,
            // The ring only has timers of the first process, which has crashed.
            _ => return state.agenda.periodic_timers.remove_last(node_index),
        };

        let mut position = TimerPosition::Ring(state.agenda.periodic_timers.last_position());
        if node_state.has(NodeFlag::ClockDrifts) {
            // The clock runs at another rate, so the timer can no longer share the ring.
            state.agenda.periodic_timers.remove_last(node_index);
            let next = state.now + state.real_duration(node_index, periodic_timer.interval);
            if let Some(number) = state.agenda.periodic_timers.add(next, periodic_timer) {
                position = TimerPosition::Separate(number);
                state.schedule(next, ScheduledEvent::PeriodicTimer(number));
            }
        }

        self.expire_or_delay_periodic_timer(periodic_timer, position);
    }

    /// A periodic timer expires at a node that may be paused.
    fn expire_or_delay_periodic_timer(
        &mut self,
        periodic_timer: PeriodicTimer<T::Timer>,
        position: TimerPosition,
    ) {
        let PeriodicTimer { node_index, generation, missed, timer, .. } = periodic_timer;
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.expire_unless_busy(node_index, timer, Some(position));
        };

        let state = &mut self.state;
        state.action_delayed(node_index);
        if self.busy_nodes.as_ref().is_some_and(|busy| busy.has_timer(node_index, position)) {
            // An earlier expiry still waits in the backlog.
            return;
        }

        let expires_later = match missed {
            MissedTimers::One => {
                // The process can be paused while its input and output are blocked. Both pauses
                // note the expiry, because either can end last.
                let is_first_in_pause =
                    state.faults.paused_processes.delay_first_timer(node_index, position);
                let is_first_in_block =
                    state.faults.blocked_processes.delay_first_timer(node_index, position);
                is_first_in_pause && is_first_in_block
            }
            MissedTimers::None => false,
            MissedTimers::All => true,
        };
        if expires_later {
            state.delay(node_index, scope, ScheduledEvent::Timer { node_index, generation, timer });
        }
    }
}
