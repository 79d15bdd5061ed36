//! Starts and ends faults.
//!
//! Faults can overlap. If a node has one crash from 10 s to 30 s and another from 20 s to 40 s, it
//! goes down at 10 s and restarts at 40 s, and nothing happens in between. Pauses, hangs and
//! absences hide each other in the same way: see `pauses` and `membership`. All other faults, such
//! as partitions, are *independent*: each takes effect by itself.
//!
//! Most faults come from the plan of the run. The engine also starts some of its own, which
//! [`FaultId`] lists. For example, it restarts a node by starting a crash and ending it later.

use hbsim_base::units::Span;

use super::clocks::DriftChange;
use super::events::ConnectionClose;
use super::fault_records::{active_fault, record_end, record_start};
use super::node_state::NodeFlag;
use super::state::{SimulationState, scorers};
use super::{EventLoop, membership, pauses, tcp};
use crate::event_log::ActiveFault;
use crate::outcome::Leaders;
use crate::protocol::{
    Detector, DisconnectPolicy, FaultEffect, FaultEvent, FaultId, FaultTarget, FullTopology, NodeId,
};

/// A fault of the plan starts or ends.
pub(super) fn apply_event<'a>(
    run: &mut EventLoop<'a, impl FullTopology, impl Detector>,
    event: &'a FaultEvent,
) {
    let (fault_id, target, effect) = match event {
        FaultEvent::Begin { fault_id, target, effect } => (*fault_id, *target, effect),
        FaultEvent::End { fault_id } => return end_fault(run, FaultId::Planned(*fault_id)),
    };

    // The plan cannot know who leads, so such a target is looked up now. Without a leader, the
    // fault does not start.
    let leader = run.state.leaders.as_ref().and_then(Leaders::leader);
    let node = match (target, leader) {
        (FaultTarget::Node(node), _) | (FaultTarget::Leader, Some(node)) => Some(node),
        (FaultTarget::Follower(skipped_members), Some(leader)) => {
            Some(NodeId((leader.0 + skipped_members + 1) % run.state.setup.cluster.members))
        }
        (FaultTarget::Network, _) => None,
        (FaultTarget::Leader | FaultTarget::Follower(_), None) => return,
    };
    start_fault(run, FaultId::Planned(fault_id), node, effect);
}

/// Starts a fault at a node, or in the network if `node` is `None`.
pub(super) fn start_fault<'a>(
    run: &mut EventLoop<'a, impl FullTopology, impl Detector>,
    id: FaultId,
    node: Option<NodeId>,
    effect: &'a FaultEffect,
) {
    // Even a fault that changes nothing now is kept, because it may outlast the others.
    run.state.faults.by_id.insert(id, (node, effect));
    let fault = &active_fault(id, node, effect, run.state.setup.cluster);
    let has_effect = match (effect, node) {
        (&FaultEffect::Crash { refuses_connections }, Some(node)) => {
            start_crash(run, fault, node, refuses_connections)
        }
        (&FaultEffect::Pause(pause), Some(node)) => pauses::start_pause(run, fault, node, pause),
        (FaultEffect::Hang, Some(node)) => pauses::start_hang(run, fault, node),
        (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some(node)) => {
            membership::start_absence(run, fault, node)
        }
        _ => {
            start_independent(run, fault);
            true
        }
    };
    if !has_effect {
        return;
    }

    if let FaultId::Planned(_) = id {
        for scorer in scorers(&mut run.state.detectors) {
            scorer.fault_started(effect, node, run.state.now);
        }
    }

    // A node that fails while it is marked down gets no new verdict, which would trigger its
    // restart. So look for restarts now.
    if let Some(restarts) = &mut run.restarts {
        restarts.follow_verdicts(&mut run.state);
    }
}

pub(super) fn end_fault(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, id: FaultId) {
    // A restart may have ended the fault already, or it may never have started.
    let Some((node, effect)) = run.state.faults.by_id.remove(&id) else { return };
    let fault = &active_fault(id, node, effect, run.state.setup.cluster);
    match (effect, node) {
        (FaultEffect::Crash { .. }, Some(node)) => end_crash(run, fault, node),
        (FaultEffect::Pause(pause), Some(node)) => pauses::end_pause(run, fault, node, pause.scope),
        (FaultEffect::Hang, Some(node)) => pauses::end_hang(run, fault, node),
        (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some(node)) => {
            membership::end_absence(run, fault, node)
        }
        _ => end_independent(run, fault),
    }
}

/// Starts a fault that is not in the plan, unless it is active already.
pub(super) fn start_once<'a>(
    run: &mut EventLoop<'a, impl FullTopology, impl Detector>,
    id: FaultId,
    node: NodeId,
    effect: &'a FaultEffect,
) {
    if !run.state.faults.by_id.contains_key(&id) {
        start_fault(run, id, Some(node), effect);
    }
}

/// Returns false if the node is down already.
fn start_crash(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
    refuses_connections: bool,
) -> bool {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let was_up = state.node_states[node_index].start_crash(refuses_connections);
    if !was_up {
        return false;
    }
    record_start(state, fault);

    if let Some(leaders) = &mut state.leaders {
        leaders.stop_leading(node, state.now);
    }
    let pair_count = state.counted_pairs_of(node);
    // A crash during a start is a new failure, so the one from which the node was recovering ends.
    for number in 0..state.detectors.len() {
        if state.detectors[number].observers.scorer.crashes_while_starting(node) {
            let observers = state.counted_observers_of(node);
            let scorer = &mut state.detectors[number].observers.scorer;
            scorer.replace_open_failure(node, &observers, state.now);
        }
    }
    for detector in &mut state.detectors {
        detector.observers.scorer.node_crashed(node, pair_count, state.now);
        detector.observer_crashed(node_index, state.now);
    }

    // Whatever waited in the process is lost with it, and its pauses and hangs are over. They stay
    // in the list of active faults, but their end will change nothing.
    run.receive_queues.clear(state, node_index);
    if let Some(busy_nodes) = &mut run.busy_nodes {
        busy_nodes.clear(state, node_index);
    }
    pauses::clear(run, node_index);
    run.state.faults.hangs.remove(&node);

    // Only a host that is still up can close the connections of the process.
    if refuses_connections
        && run.state.setup.network.connections.on_disconnect != DisconnectPolicy::Ignore
    {
        ConnectionClose::send_all(&mut run.state, node_index);
    }
    true
}

/// The node restarts, unless another crash keeps it down.
fn end_crash(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let is_up = state.node_states[node_index].end_crash();
    if !is_up {
        return;
    }
    record_end(state, fault);

    let observers = state.counted_observers_of(node);
    let pair_count = state.counted_pairs_of(node);
    let is_member = state.setup.cluster.is_member(node);
    for scorer in scorers(&mut state.detectors) {
        if is_member && state.setup.startup > Span::ZERO {
            scorer.startup_began(node, state.now);
        }
        scorer.node_restarted(node, pair_count, &observers, state.now);
    }

    // The new process remembers nothing of the old one.
    run.nodes[node_index] = run.start_node(node_index);
    membership::tell_new_process_of_absences(run, node_index);
    if is_member {
        membership::member_started(run, node, node_index);
    }
    run.notify_observers();
}

/// Starts a fault that takes effect whatever other faults are active.
fn start_independent(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
) {
    let state = &mut run.state;
    record_start(state, fault);
    match (&fault.effect, fault.node) {
        (FaultEffect::Partition(partition), node) => {
            let cluster = state.setup.cluster;
            state.facts.partitions.borrow_mut().start(fault.id, partition, cluster, node);
            state.update_direct_delivery();
        }
        (FaultEffect::Degradation(degradation), node) => {
            state.network.start_degradation(fault.id, degradation, node)
        }
        (FaultEffect::SlowProcessing(distribution), Some(node)) => {
            let node_index = state.node_order.index_of(node);
            run.receive_queues.slow_down(state, node_index, fault.id, distribution)
        }
        (FaultEffect::ClockDrift { ppm }, Some(node)) => {
            change_drift(state, node, fault.id, DriftChange::Starts { ppm: *ppm })
        }
        // A surge only needs its record, from which the requests of clients follow.
        _ => (),
    }
}

fn end_independent(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, fault: &ActiveFault) {
    let state = &mut run.state;
    record_end(state, fault);
    match (&fault.effect, fault.node) {
        (FaultEffect::Partition(_), _) => {
            state.facts.partitions.borrow_mut().end(fault.id, state.now);
            state.update_direct_delivery();
        }
        (FaultEffect::Degradation(_), node) => {
            state.network.end_degradation(fault.id, node);
            tcp::added_delay::forget_ended(state);
        }
        (FaultEffect::SlowProcessing(_), Some(node)) => {
            let node_index = state.node_order.index_of(node);
            run.receive_queues.end_slow_down(state, node_index, fault.id)
        }
        (FaultEffect::ClockDrift { .. }, Some(node)) => {
            change_drift(state, node, fault.id, DriftChange::Ends)
        }
        _ => (),
    }
}

/// Changes the rate of a clock. Timers that are already set do not move.
fn change_drift(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    id: FaultId,
    change: DriftChange,
) {
    let node_index = state.node_order.index_of(node);
    let is_drifting = state.faults.clocks.change_drift(node_index, id, change);
    state.node_states[node_index].set(NodeFlag::ClockDrifts, is_drifting);
    let rate = state.faults.clocks.rate(node_index);

    // Deadlines follow the clock of their observer, so a check can be due earlier now.
    let now = state.now;
    let is_up = state.node_states[node_index].is_up();
    for detector in &mut state.detectors {
        for (indices, time) in detector.set_clock_rate(node_index, rate, now) {
            state.agenda.schedule_check(detector.id, indices, Some(time));
        }
        // A node that is down keeps its table of heartbeats, but must not check it.
        if is_up {
            let check = detector.tables.reschedule_check(&detector.observers, node_index, now);
            state.agenda.schedule_table_check(detector.id, node_index, check);
        }
    }
}
