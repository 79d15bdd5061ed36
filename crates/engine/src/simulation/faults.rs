//! Starts and ends faults.
//!
//! [`FaultEffect`] says what happens if several faults affect the same node.

use hbsim_base::units::Span;

use super::EventLoop;
use super::events::{ConnectionClose, RestartStep};
use super::restarts::RestartAction;
use super::state::scorers;
use crate::event_log::{ActiveFault, Event};
use crate::node_order::NodeIndex;
use crate::outcome::Leaders;
use crate::outcome::history::Status;
use crate::protocol::{
    Detector, DisconnectPolicy, FaultEffect, FaultEvent, FaultId, FaultTarget, FullTopology,
    NodeId, PauseScope,
};

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    pub(super) fn apply_fault_event(&mut self, fault_event: &'a FaultEvent) {
        match fault_event {
            FaultEvent::Begin { fault_id, target, effect } => {
                self.start_fault(FaultId::Planned(*fault_id), *target, effect)
            }
            FaultEvent::End { fault_id } => self.end_fault(FaultId::Planned(*fault_id)),
        }
    }

    /// Starts a fault in three steps: it changes the state of its node, is recorded, and then has
    /// its consequences for the scorers, the network and the other nodes.
    pub(super) fn start_fault(
        &mut self,
        fault_id: FaultId,
        target: FaultTarget,
        effect: &'a FaultEffect,
    ) {
        let state = &mut self.state;

        // The plan cannot know who leads, so such a target is looked up now.
        let leader = state.leaders.as_ref().and_then(Leaders::leader);
        let node = match (target, leader) {
            (FaultTarget::Node(node), _) | (FaultTarget::Leader, Some(node)) => Some(node),
            (FaultTarget::Follower(others), Some(leader)) => {
                Some(NodeId((leader.0 + others + 1) % state.setup.cluster.members))
            }
            (FaultTarget::Network, _) => None,
            (_, None) => return, // There is no leader.
        };
        let affected = node.map(|node| (node, state.node_order.index_of(node)));

        // Even a fault that changes nothing now is kept, because it may outlast the others.
        state.faults.by_id.insert(fault_id, (node, effect));
        let effect_at_node = effect.with_node(node, state.setup.cluster.members);
        if let FaultEffect::Partition(partition) = &*effect_at_node {
            state.facts.partitions.borrow_mut().start(
                fault_id,
                partition,
                state.setup.cluster,
                node,
            );
            state.update_optimizations();
        }

        // Another crash or pause of the same node changes nothing.
        let has_effect = match (effect, affected) {
            (FaultEffect::Crash { refuses_connections }, Some((_, node_index))) => {
                state.node_states[node_index].crash(*refuses_connections)
            }
            (FaultEffect::Pause(pause), Some((_, node_index))) => {
                state.pause(node_index, fault_id, *pause)
            }
            (FaultEffect::Hang, Some((_, node_index))) => state.hang(node_index, fault_id),
            (_, Some((node, _))) if effect.is_planned_absence() => {
                state.faults.absences.add_fault(node, effect, &state.properties.process, state.now)
            }
            _ => true,
        };
        if !has_effect {
            return;
        }

        state.log(Event::FaultStarted(active_fault(fault_id, node, &effect_at_node)));
        state.add_to_history(fault_id, node, &effect_at_node, true);
        if let FaultId::Planned(_) = fault_id {
            for scorer in scorers(&mut state.detectors) {
                scorer.fault_started(effect, node, state.now);
            }
        }

        match (effect, affected) {
            (FaultEffect::Crash { refuses_connections }, Some((node, node_index))) => {
                self.node_crashed(node, node_index, *refuses_connections)
            }
            (FaultEffect::Hang, Some((node, _))) => {
                for scorer in scorers(&mut state.detectors) {
                    scorer.node_failed(node, state.now);
                }
                state.set_frozen(node, true);
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, node_index))) => {
                self.absence_started(node, node_index)
            }
            (FaultEffect::SlowProcessing(distribution), Some((_, node_index))) => {
                self.receive_queues.slow_down(state, node_index, fault_id, distribution)
            }
            (FaultEffect::ClockDrift { ppm }, Some((_, node_index))) => {
                state.set_drift(node_index, fault_id, Some(*ppm))
            }
            (FaultEffect::Degradation(degradation), _) => {
                state.network.start_degradation(fault_id, degradation, node)
            }
            // Pauses and partitions have taken effect above.
            (FaultEffect::Pause(pause), Some((node, _))) => {
                state.set_paused(node, pause.scope, true)
            }
            (FaultEffect::Partition(_) | FaultEffect::Surge { .. }, _) | (_, None) => (),
        }

        if effect.stalls_application()
            && let Some((node, node_index)) = affected
        {
            self.stall_started(node, node_index);
        }

        // A node that fails while it is marked down gets no new verdict.
        if let Some(restarts) = &mut self.restarts {
            restarts.follow_verdicts(&mut self.state);
        }
    }

    /// Ends a fault, in the same three steps in which it was started.
    pub(super) fn end_fault(&mut self, fault_id: FaultId) {
        let state = &mut self.state;
        // A restart may have ended the fault already, or it may never have started.
        let Some((node, effect)) = state.faults.by_id.remove(&fault_id) else { return };
        let affected = node.map(|node| (node, state.node_order.index_of(node)));

        // A node stays down or paused while another crash or pause is active.
        let mut paused_node = None;
        let has_ended = match (effect, affected) {
            (FaultEffect::Crash { .. }, Some((_, node_index))) => {
                state.node_states[node_index].restart()
            }
            (FaultEffect::Pause(pause), Some((_, node_index))) => {
                paused_node = state.end_pause(node_index, fault_id, pause.scope);
                paused_node.is_some()
            }
            (FaultEffect::Hang, Some((node, node_index))) => {
                paused_node = state.end_pause(node_index, fault_id, PauseScope::Application);
                let hangs = state.faults.hangs.entry(node).or_default();
                hangs.remove(&fault_id) && hangs.is_empty()
            }
            (_, Some((node, _))) if effect.is_planned_absence() => {
                state.faults.absences.remove_fault(node)
            }
            _ => true,
        };
        if !has_ended {
            return;
        }

        let effect_at_node = effect.with_node(node, state.setup.cluster.members);
        state.log(Event::FaultEnded(active_fault(fault_id, node, &effect_at_node)));
        state.add_to_history(fault_id, node, &effect_at_node, false);

        match (effect, affected) {
            (FaultEffect::Crash { .. }, Some((node, node_index))) => {
                self.node_restarted(node, node_index)
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, _))) => {
                self.absence_ended(node)
            }
            (FaultEffect::Hang, Some((node, node_index))) => {
                let observers = state.observers_of(node);
                for scorer in scorers(&mut state.detectors) {
                    scorer.node_recovered(node, &observers, state.now);
                    // During the hang, a pause of the application may have begun or ended without
                    // any effect.
                    let stall = Status::Paused(PauseScope::Application);
                    scorer.record(node, stall, paused_node.is_none(), state.now);
                }
                state.set_frozen(node, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, PauseScope::Application, paused_node);
                }
            }
            (FaultEffect::Pause(pause), Some((node, node_index))) => {
                state.set_paused(node, pause.scope, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, pause.scope, paused_node);
                }
            }
            (FaultEffect::SlowProcessing(_), Some((_, node_index))) => {
                self.receive_queues.end_slow_down(state, node_index, fault_id)
            }
            (FaultEffect::ClockDrift { .. }, Some((_, node_index))) => {
                state.set_drift(node_index, fault_id, None)
            }
            (FaultEffect::Partition(_), _) => {
                state.facts.partitions.borrow_mut().end(fault_id, state.now);
                state.update_optimizations();
            }
            (FaultEffect::Degradation(_), _) => {
                state.network.end_degradation(fault_id, node);
                self.tcp().forget_ended_delays();
            }
            (FaultEffect::Surge { .. }, _) | (_, None) => (),
        }
    }

    /// An action kills a node, or starts it again.
    #[cold]
    pub(super) fn handle_restart_step(&mut self, node: NodeId, step: RestartStep) {
        let Some(restarts) = &mut self.restarts else { return };
        match restarts.take_step(&mut self.state, node, step) {
            Some(RestartAction::Kill(crash)) => self.start_once(FaultId::Action(node), node, crash),
            Some(RestartAction::Start) => self.end_crashes(node),
            None => (),
        }
    }

    /// Starts a fault that is not in the plan, unless it is active already.
    pub(super) fn start_once(&mut self, fault_id: FaultId, node: NodeId, effect: &'a FaultEffect) {
        if !self.state.faults.by_id.contains_key(&fault_id) {
            self.start_fault(fault_id, FaultTarget::Node(node), effect);
        }
    }

    /// A restart ends all crashes of the node, such as the one that was its reason.
    fn end_crashes(&mut self, node: NodeId) {
        let mut crashes = Vec::new();
        for (&fault_id, &(affected, effect)) in &self.state.faults.by_id {
            if affected == Some(node) && matches!(effect, FaultEffect::Crash { .. }) {
                crashes.push(fault_id);
            }
        }
        for fault_id in crashes {
            self.end_fault(fault_id);
        }
    }

    fn node_crashed(&mut self, node: NodeId, node_index: NodeIndex, refuses_connections: bool) {
        let state = &mut self.state;
        if let Some(leaders) = &mut state.leaders {
            leaders.node_crashed(node, state.now);
        }

        let pairs = state.counted_pairs_of(node);
        for number in 0..state.detectors.len() {
            if state.detectors[number].observers.scorer.crashes_while_starting(node) {
                let observers = state.observers_of(node);
                state.detectors[number].observers.scorer.start_failed(node, &observers, state.now);
            }
        }
        for detector in &mut state.detectors {
            detector.observers.scorer.node_crashed(node, pairs, state.now);
            detector.observer_crashed(node_index, state.now);
        }

        // Whatever waited in the process is lost with it, and its pauses and hangs are over.
        self.receive_queues.clear(state, node_index);
        if let Some(busy_nodes) = &mut self.busy_nodes {
            busy_nodes.clear(state, node_index);
        }
        self.clear_pauses(node_index);
        let state = &mut self.state;
        state.faults.hangs.remove(&node);

        // Only a host that is still up can close the connections of the process.
        if refuses_connections
            && state.setup.network.connections.on_disconnect != DisconnectPolicy::Ignore
        {
            ConnectionClose::send_all(state, node_index);
        }
    }

    fn node_restarted(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let observers = state.observers_of(node);
        let pairs = state.counted_pairs_of(node);
        let is_member = state.setup.cluster.is_member(node);
        for detector in &mut state.detectors {
            if is_member && state.setup.startup > Span::ZERO {
                detector.observers.scorer.startup_began(node, state.now);
            }
            detector.observers.scorer.node_restarted(node, pairs, &observers, state.now);
        }

        // The new process remembers nothing of the old one.
        self.nodes[node_index] = self.start_node(node_index);
        self.tell_of_absences(node_index);
        if is_member {
            self.member_started(node, node_index);
        }
        self.notify_observers();
    }
}

fn active_fault(id: FaultId, node: Option<NodeId>, effect: &FaultEffect) -> ActiveFault {
    let by_action = matches!(id, FaultId::Action(_));
    let as_planned = matches!(id, FaultId::Stop(_) | FaultId::Startup(_));
    ActiveFault { id, node, effect: effect.clone(), by_action, as_planned }
}
