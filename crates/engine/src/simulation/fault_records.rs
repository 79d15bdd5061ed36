//! Records that a fault starts or ends, in up to three places:
//!
//! - The event log is for traces.
//! - The `History` is for timelines, and for the results of clients.
//! - In `RecentFaults`, gossip looks up whether a pause has caused a false positive.

use super::state::{SimulationState, scorers};
use crate::event_log::{ActiveFault, Event};
use crate::outcome::history::{Status, StopReason};
use crate::protocol::{Cluster, Detector, FaultEffect, FaultId, FullTopology, NodeId, PauseScope};

/// A fault whose target is known to be `node`.
pub(super) fn active_fault(
    id: FaultId,
    node: Option<NodeId>,
    effect: &FaultEffect,
    cluster: Cluster,
) -> ActiveFault {
    let effect = effect.with_node(node, cluster.members);
    let by_action = matches!(id, FaultId::Action(_));
    let as_planned = matches!(id, FaultId::Stop(_) | FaultId::Startup(_));
    ActiveFault { id, node, effect, by_action, as_planned }
}

pub(super) fn record_start(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
) {
    state.log(Event::FaultStarted(fault.clone()));
    add_to_history(state, fault, true);
    add_to_recent_faults(state, fault, true);
}

pub(super) fn record_end(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
) {
    state.log(Event::FaultEnded(fault.clone()));
    add_to_history(state, fault, false);
    add_to_recent_faults(state, fault, false);
}

/// Only pauses are added, and a pause of the application only if heartbeats need the application.
fn add_to_recent_faults(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    begins: bool,
) {
    let (FaultEffect::Pause(pause), Some(node)) = (&fault.effect, fault.node) else { return };
    if pause.scope == PauseScope::Application && !state.properties.process.needs_application() {
        return;
    }
    for scorer in scorers(&mut state.detectors) {
        if let Some(recent_faults) = &mut scorer.recent_faults {
            recent_faults.set_paused(node, begins, state.now);
        }
    }
}

/// Slow processing and clock drift do not affect clients, and are left out.
///
/// Surges, partitions and degradations are noted by `id`, once at the start and once at the end.
fn add_to_history(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    begins: bool,
) {
    if !state.setup.needs_history() {
        return;
    }

    let ActiveFault { id, node, ref effect, .. } = *fault;
    for scorer in scorers(&mut state.detectors) {
        match (effect, node) {
            (&FaultEffect::Crash { refuses_connections }, Some(node)) => {
                let reason = match state.faults.absences.of(node) {
                    Some(absence) if absence.has_left => StopReason::Left,
                    Some(_) => StopReason::NotJoined,
                    None if scorer.restarts.is_killed_by_mistake(node) => StopReason::FalsePositive,
                    None => StopReason::Failure,
                };
                let status = Status::Crashed { refuses_connections, reason };
                scorer.record(node, status, begins, state.now);
            }
            (FaultEffect::Hang, Some(node)) => scorer.record(node, Status::Hung, begins, state.now),
            (FaultEffect::Pause(pause), Some(node)) => {
                scorer.record(node, Status::Paused(pause.scope), begins, state.now)
            }
            (&FaultEffect::Surge { factor }, _) => {
                let Some(history) = &mut scorer.history else { continue };
                if begins {
                    history.begin_surge(id, factor, state.now);
                } else {
                    history.end_surge(id, state.now);
                }
            }
            // A fault of one redundant channel only affects heartbeats, and no clients.
            _ if effect.channel().is_some() => (),
            (FaultEffect::Partition(partition), _) => {
                let Some(history) = &mut scorer.history else { continue };
                if begins {
                    history.begin_partition(id, partition, node, state.now);
                } else {
                    history.end_partition(id, state.now);
                }
                // In a partial partition, some nodes still reach all others. Clients are taken to
                // do so, too, so no node is cut off from them.
                if !partition.is_partial(state.setup.cluster.nodes()) {
                    for affected in partition.cut_off(node) {
                        scorer.record(affected, Status::CutOff, begins, state.now);
                    }
                }
            }
            (FaultEffect::Degradation(degradation), _) => {
                let Some(history) = &mut scorer.history else { continue };
                if begins {
                    history.begin_degradation(id, degradation, node, state.now);
                } else {
                    history.end_degradation(id, state.now);
                }
                for affected in degradation.nodes(node) {
                    scorer.record(affected, Status::Degraded(id), begins, state.now);
                }
            }
            _ => (),
        }
    }
}
