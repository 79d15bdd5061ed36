//! What a node does when a pause ends, and when its application stalls.
//!
//! A pause stops the whole process, only the application, or only input and output: see
//! [`PauseScope`]. The events that it holds up wait until the node resumes, and are then handled in
//! the order of [`ResumeStep`].
//!
//! A pause of only the application is a *stall*. Its effect on heartbeats depends on the process:
//!
//! - If the application sends the heartbeats itself, the whole process is paused with it.
//! - Otherwise, with a `stall_limit`, the node leaves at that limit, like a Kafka consumer that
//!   does not poll. Take a limit of 30 s and a stall from 10 s to 60 s: at 40 s the node tells its
//!   observers that it leaves, and its input and output are blocked until 60 s.
//! - Otherwise the heartbeats go on.
//!
//! In the first two cases, the engine starts a second pause, [`FaultId::Silence`], which ends with
//! the stall. So no topology needs a state for stalls.

use hbsim_base::units::{Span, Time};

use super::EventLoop;
use super::events::{EventOf, ScheduledEvent};
use super::paused_nodes::PausedNode;
use super::state::SimulationState;
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{
    Detector, FaultEffect, FaultId, FaultTarget, FullTopology, NodeId, PauseEffect, PauseScope,
    ResumeOrder,
};

/// The pause of a process whose stalled application sends the heartbeats. Messages come first,
/// because after a long task an event loop reads before it looks at its timers.
const STALLED_PROCESS: &FaultEffect = &FaultEffect::Pause(PauseEffect {
    scope: PauseScope::Process,
    on_resume: Some(ResumeOrder::MessagesFirst),
});
/// The pause of a node that has left at its stall limit.
const BLOCKED_IO: &FaultEffect = &FaultEffect::pause(PauseScope::Io);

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
            // The node's timers went on while it could not read, so they are ahead of the messages.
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
            // The stall is over, so the node sends heartbeats again.
            self.end_fault(FaultId::Silence(self.state.node_order.node_at(node_index)));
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
                // This may have been the connection's last timer, so nothing else would end it.
                ScheduledEvent::Tcp(id, _) => self.tcp().discard_all(id),
                _ => (),
            }
        }
        self.state.update_optimizations();
    }

    /// The application of a node stops working.
    pub(super) fn stall_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        if !state.setup.cluster.is_member(node) {
            return;
        }
        if state.properties.process.application_sends {
            self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), STALLED_PROCESS);
        } else if let Some(limit) = state.properties.process.stall_limit {
            state.schedule(state.now + limit, ScheduledEvent::StallLimit(node_index));
        }
    }

    /// The node leaves, unless its application has worked in the meantime.
    #[cold]
    pub(super) fn stall_limit_reached(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let Some(limit) = state.properties.process.stall_limit else { return };
        let Some(since) = state.faults.paused_applications.since(node_index) else { return };
        if state.now - since < limit {
            // This event is left over from an earlier stall.
            return;
        }

        // A node that cannot send now gets this event again when it resumes.
        let is_delayed = state.delay_io(node_index, ScheduledEvent::StallLimit(node_index));
        if is_delayed {
            return;
        }

        self.leave(node_index);
        let node = self.state.node_order.node_at(node_index);
        self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), BLOCKED_IO);
    }

    /// A pause of the whole process also stops the application, so the stall limit applies. But the
    /// node can only leave now that it runs again.
    fn leave_if_paused_too_long(&mut self, node_index: NodeIndex, pause: Span) {
        let state = &self.state;
        let is_member = state.setup.cluster.is_member(state.node_order.node_at(node_index));
        if is_member && state.properties.process.stall_limit.is_some_and(|limit| pause >= limit) {
            self.leave(node_index);
        }
    }

    /// A node tells its observers that it leaves because of the stall limit.
    fn leave(&mut self, node_index: NodeIndex) {
        // The silence begins after this message, and the stall is its cause.
        let silent_from = self.state.now.just_after();
        for detector in &mut self.state.detectors {
            detector.action_delayed(node_index, silent_from);
        }
        self.act(node_index, |topology, node, context| topology.leave(node, context));
    }
}

/// The order in which a node handles what has waited. Within a step, it keeps the order in which
/// the events were due.
#[derive(Clone, Copy, PartialEq)]
enum ResumeStep {
    /// Outgoing messages, and with `MessagesFirst` also incoming ones. The missed checks of
    /// deadlines follow this step.
    BeforeChecks,
    /// Verdicts that a rate limit has delayed.
    Verdicts,
    /// The timers, with `TimersFirst`.
    Timers,
    /// Everything else, including whichever of messages and timers did not come first.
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
