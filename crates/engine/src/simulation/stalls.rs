//! What a stall of the application does to the heartbeats that a node sends.
//!
//! If the application sends them itself, the whole process is paused. Otherwise a node can leave
//! after a limit, as a Kafka consumer that does not poll. The thread that sends heartbeats then
//! tells the observers, and is silent until the application works again. That silence is a block of
//! input and output, so a topology needs no state for it.

use hbsim_base::units::Span;

use super::EventLoop;
use super::events::ScheduledEvent;
use crate::node_order::NodeIndex;
use crate::protocol::{
    Detector, FaultEffect, FaultId, FaultTarget, FullTopology, NodeId, PauseEffect, PauseScope,
    ResumeOrder,
};

/// After a long task, an event loop reads before it looks at its timers.
const PAUSE: &FaultEffect = &FaultEffect::Pause(PauseEffect {
    scope: PauseScope::Process,
    on_resume: Some(ResumeOrder::MessagesFirst),
});
const SILENCE: &FaultEffect = &FaultEffect::pause(PauseScope::Io);

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// The application of a node stops to work.
    pub(super) fn stall_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        if !state.setup.cluster.is_member(node) {
            return;
        }
        if state.properties.process.application_sends {
            self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), PAUSE);
        } else if let Some(limit) = state.properties.process.stall_limit {
            state.schedule(state.now + limit, ScheduledEvent::StallLimit(node_index));
        }
    }

    /// The node leaves, unless its application has worked in the meantime.
    #[cold]
    pub(super) fn stall_limit_reached(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let stalled =
            state.faults.paused_applications.since(node_index).map(|since| state.now - since);
        if stalled < state.properties.process.stall_limit
            || state.delay_io(node_index, ScheduledEvent::StallLimit(node_index))
        {
            return;
        }
        self.leave(node_index);
        let node = self.state.node_order.node_at(node_index);
        self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), SILENCE);
    }

    /// The application works again.
    pub(super) fn stall_ended(&mut self, node_index: NodeIndex) {
        self.end_fault(FaultId::Silence(self.state.node_order.node_at(node_index)));
    }

    /// A whole process continues. Its application has done no work either.
    pub(super) fn leave_if_paused_too_long(&mut self, node_index: NodeIndex, pause: Span) {
        let state = &self.state;
        let is_member = state.setup.cluster.is_member(state.node_order.node_at(node_index));
        if is_member && state.properties.process.stall_limit.is_some_and(|limit| pause >= limit) {
            self.leave(node_index);
        }
    }

    fn leave(&mut self, node_index: NodeIndex) {
        // The silence begins after this message, and the stall is its cause.
        let silent_from = self.state.now.just_after();
        for detector in &mut self.state.detectors {
            detector.action_delayed(node_index, silent_from);
        }
        self.act(node_index, |topology, node, context| topology.leave(node, context));
    }
}
