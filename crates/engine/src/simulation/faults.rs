//! Carries out the plan of the faults, one instant at a time.
//!
//! Crashes, hangs, pauses and absences go to the truth, which calculates the condition of their
//! node. The other faults change the *surroundings* of a process: its links, the speed of its
//! machine, or its clients. Each of these has its own list of active faults.

use super::fault_records::add_to_history;
use super::state::{SimulationState, all_consequences};
use super::{EventLoop, conditions, tcp};
use crate::event_log::{ActiveFault, Event};
use crate::protocol::{
    Detector, FaultEffect, FaultEvent, FaultId, FaultTarget, FullTopology, NodeId,
};

/// Begins and ends all faults that are due now. Only then do nodes notice anything, so the order
/// of these faults does not matter.
#[inline(never)]
pub(super) fn apply_due(run: &mut EventLoop<'_, impl FullTopology, impl Detector>) {
    let now = run.state.now;
    let events = run.state.agenda.take_faults(now);
    let mut changes_partitions = false;

    // Beginnings come first, so that two faults that touch leave no gap.
    for (_, event) in events {
        let FaultEvent::Begin { fault_id, target, effect } = event else { continue };
        let node = node_of(*target, &run.state);
        if node.is_none() && *target != FaultTarget::Network {
            continue;
        }

        let id = FaultId(*fault_id);
        run.state.faults.by_id.insert(id, (node, effect));
        let has_end = !run.state.faults.endless.contains(fault_id);
        for detector in &mut run.state.detectors {
            detector.observers.consequences.scorer.fault_started(effect, node, has_end);
        }
        if let Some(node) = node
            && changes_condition(effect)
        {
            run.state.facts.truth.borrow_mut().begin_fault(node, id, effect, has_end);
        } else {
            let fault = record(&mut run.state, id, node, effect, true);
            begin_in_surroundings(run, &fault);
            changes_partitions |= matches!(effect, FaultEffect::Partition(_));
        }
    }

    for (_, event) in events {
        let FaultEvent::End { fault_id } = event else { continue };
        let id = FaultId(*fault_id);
        let Some((node, effect)) = run.state.faults.by_id.remove(&id) else { continue };
        if let Some(node) = node
            && changes_condition(effect)
        {
            run.state.facts.truth.borrow_mut().end_fault(node, id);
        } else {
            let fault = record(&mut run.state, id, node, effect, false);
            end_in_surroundings(run, &fault);
            changes_partitions |= matches!(effect, FaultEffect::Partition(_));
        }
    }

    if changes_partitions {
        for consequences in all_consequences(&mut run.state.detectors) {
            consequences.scorer.partitions_changed(&consequences.verdicts, now);
        }
    }
    run.state.facts.truth.borrow_mut().pass_time(now);
    conditions::update(run);
}

/// The plan cannot know who leads, so that is looked up when the fault begins. Without a leader,
/// such a fault has no node, and does not begin.
fn node_of(
    target: FaultTarget,
    state: &SimulationState<'_, impl FullTopology, impl Detector>,
) -> Option<NodeId> {
    match target {
        FaultTarget::Node(node) => Some(node),
        FaultTarget::Leader => state.acting_leader(),
        FaultTarget::Follower(skipped_members) => {
            let NodeId(leader) = state.acting_leader()?;
            Some(NodeId((leader + skipped_members + 1) % state.setup.cluster.members))
        }
        FaultTarget::Network => None,
    }
}

fn changes_condition(effect: &FaultEffect) -> bool {
    matches!(effect, FaultEffect::Crash { .. } | FaultEffect::Hang | FaultEffect::Pause(_))
        || effect.is_planned_absence()
}

/// Records that a fault of the surroundings begins or ends. Returns it with its complete effect.
fn record(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    id: FaultId,
    node: Option<NodeId>,
    effect: &FaultEffect,
    begins: bool,
) -> ActiveFault {
    let cluster = state.setup.cluster;
    let effect = effect.with_node(node, cluster.members);
    let fault = ActiveFault { id, node, effect, by_action: false };

    let event = if begins { Event::FaultStarted } else { Event::FaultEnded };
    state.log(event(fault.clone()));
    for detector in &mut state.detectors {
        if let Some(history) = &mut detector.observers.consequences.history {
            add_to_history(history, &fault, begins, cluster, state.now);
        }
    }
    fault
}

fn begin_in_surroundings(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
) {
    let state = &mut run.state;
    match (&fault.effect, fault.node) {
        (FaultEffect::Partition(partition), node) => {
            let cluster = state.setup.cluster;
            state
                .facts
                .partitions
                .borrow_mut()
                .start(fault.id, partition, cluster, node, state.now);
            state.update_direct_delivery();
        }
        (FaultEffect::Degradation(degradation), node) => {
            state.network.start_degradation(fault.id, degradation, node)
        }
        (FaultEffect::SlowProcessing(distribution), Some(node)) => {
            let node_index = state.node_order.index_of(node);
            run.receive_queues.slow_down(state, node_index, fault.id, distribution)
        }
        // A surge only needs its record, from which the requests of clients follow. The clocks
        // know their drifts in advance.
        _ => (),
    }
}

fn end_in_surroundings(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
) {
    let state = &mut run.state;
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
        _ => (),
    }
}
