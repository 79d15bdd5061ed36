//! A process stops, and handles what has waited when it resumes.

use hbsim_base::units::Time;

use super::EventLoop;
use super::events::{EventOf, ScheduledEvent};
use super::node_state::NodeFlag;
use super::paused_nodes::PausedNode;
use super::state::SimulationState;
use crate::event_log::Event;
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{
    Detector, FaultId, FullTopology, NodeId, PauseEffect, PauseScope, ResumeOrder,
};

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// A pause fault starts. Returns true if it pauses a node that was running.
    pub(super) fn pause(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        pause: PauseEffect,
    ) -> bool {
        let node_state = &mut self.node_states[node_index];
        if node_state.has(NodeFlag::Down) {
            return false;
        }

        let was_running = !node_state.has(pause.scope.into());
        node_state.set(pause.scope.into(), true);
        self.faults.paused(pause.scope).pause(node_index, fault_id, pause, self.now);
        self.update_savings();
        was_running
    }

    /// A pause fault ends. Returns the delayed events if the node resumes, because no other pause
    /// is active.
    pub(super) fn end_pause(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        scope: PauseScope,
    ) -> Option<PausedNode<EventOf<T>>> {
        let mut paused_node = self.faults.paused(scope).resume(node_index, fault_id)?;
        if scope == PauseScope::Io {
            self.faults.paused_processes.take_over(node_index, &mut paused_node);
        }

        self.node_states[node_index].set(scope.into(), false);
        self.update_savings();
        if scope == PauseScope::Process {
            for detector in &mut self.detectors {
                detector.observers.pause_guards.observer_resumed(
                    node_index,
                    paused_node.since,
                    self.now,
                );
            }
        }
        Some(paused_node)
    }

    /// A pause begins or ends. If it stops the heartbeats, it can be the cause of a false positive.
    pub(super) fn set_paused(&mut self, node: NodeId, scope: PauseScope, is_paused: bool) {
        if scope == PauseScope::Application && !self.properties.process.needs_application() {
            return;
        }
        for detector in &mut self.detectors {
            if let Some(recent_faults) = &mut detector.observers.scorer.recent_faults {
                recent_faults.set_paused(node, is_paused, self.now);
            }
        }
    }

    /// A paused node delays or skips something that it should do now.
    pub(super) fn action_delayed(&mut self, node_index: NodeIndex) {
        for detector in &mut self.detectors {
            detector.action_delayed(node_index, self.now);
        }
        self.log(Event::ActionDelayed(self.node_order.node_at(node_index)));
    }
}

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A node handles what was due during its pause.
    pub(super) fn resume(
        &mut self,
        node_index: NodeIndex,
        scope: PauseScope,
        paused_node: PausedNode<EventOf<T>>,
    ) {
        let PausedNode { since, resume_order, delayed_events, .. } = paused_node;
        let resume_order = match scope {
            // Its timeouts have expired while it could not read.
            PauseScope::Io => ResumeOrder::TimersFirst,
            _ => resume_order.unwrap_or(self.state.properties.process.on_resume),
        };

        if scope == PauseScope::Process {
            let pause = self.state.now - since;
            self.act(node_index, |topology, node, context| {
                topology.on_resumed(node, context, pause, resume_order)
            });
            self.leave_if_paused_too_long(node_index, pause);
        } else if scope == PauseScope::Application {
            self.stall_ended(node_index);
        }

        // The order matters. An observer that checks its deadlines before it reads the waiting
        // heartbeats can suspect healthy nodes.
        self.handle_delayed_events(&delayed_events, resume_order, ResumeStep::BeforeChecks);
        if scope == PauseScope::Process {
            self.run_missed_checks(node_index, since);
        }
        for step in [ResumeStep::Verdicts, ResumeStep::Timers, ResumeStep::Rest] {
            self.handle_delayed_events(&delayed_events, resume_order, step);
        }
    }

    /// An observer runs the checks that it has missed while it was paused.
    fn run_missed_checks(&mut self, observer: NodeIndex, paused_since: Time) {
        for number in 0..self.state.detectors.len() {
            let SimulationState { detectors, now, .. } = &mut self.state;
            let detector_id = detectors[number].id;
            let subjects = detectors[number].missed_checks(observer, paused_since, *now);
            self.handle_event_out_of_line(ScheduledEvent::CheckTable(detector_id, observer));
            for subject in subjects {
                let pair = IndexPair { observer, subject };
                self.handle_event_out_of_line(ScheduledEvent::CheckDeadline(detector_id, pair));
            }
        }
    }

    /// Handles those of the events that belong to this step.
    fn handle_delayed_events(
        &mut self,
        events: &[(Time, EventOf<T>)],
        order: ResumeOrder,
        step: ResumeStep,
    ) {
        for &(due_at, event) in events {
            if resume_step(&event, order) != step {
                continue;
            }
            match event {
                // It arrived at the host during the pause, so partitions no longer matter.
                ScheduledEvent::Arrival { channel, in_flight } => {
                    self.message_reached_host(channel, in_flight, due_at)
                }
                ScheduledEvent::ConnectionRefused(in_flight) => self.connection_refused(in_flight),
                event => self.handle_event_out_of_line(event),
            }
        }
    }

    /// Handles an event outside the main loop. All callers share one copy of the code.
    #[inline(never)]
    fn handle_event_out_of_line(&mut self, event: EventOf<T>) {
        self.handle_event(event);
    }

    /// A paused process crashes: the messages that waited for it are lost.
    pub(super) fn clear_pauses(&mut self, node_index: NodeIndex) {
        let mut waiting = Vec::new();
        for scope in [PauseScope::Process, PauseScope::Application, PauseScope::Io] {
            self.state.node_states[node_index].set(scope.into(), false);
            waiting.extend(self.state.faults.paused(scope).clear(node_index));
        }

        for event in waiting {
            match event {
                ScheduledEvent::Arrival { channel, in_flight } => {
                    self.state.discard_unread(channel, &in_flight)
                }
                ScheduledEvent::Departure(in_flight) => self.state.release_payload(&in_flight),
                // No other timer of this connection may be left to end it.
                ScheduledEvent::Tcp(id, _) => self.tcp().discard_all(id),
                _ => (),
            }
        }
        self.state.update_savings();
    }
}

/// The order in which a node handles what has waited. Within a step, it keeps the order in which
/// the events were due.
#[derive(Clone, Copy, PartialEq)]
enum ResumeStep {
    BeforeChecks,
    /// Those that a rate limit has delayed.
    Verdicts,
    Timers,
    Rest,
}

fn resume_step<M, T>(event: &ScheduledEvent<M, T>, order: ResumeOrder) -> ResumeStep {
    use ScheduledEvent::{
        Arrival, ConnectionRefused, DeclareDeaths, Departure, MessageHandled, Timer,
    };
    match (event, order) {
        (
            Arrival { .. } | ConnectionRefused(_) | MessageHandled { .. },
            ResumeOrder::MessagesFirst,
        ) => ResumeStep::BeforeChecks,
        (Departure(_), _) => ResumeStep::BeforeChecks,
        (DeclareDeaths(..), _) => ResumeStep::Verdicts,
        (Timer { .. }, ResumeOrder::TimersFirst) => ResumeStep::Timers,
        _ => ResumeStep::Rest,
    }
}
