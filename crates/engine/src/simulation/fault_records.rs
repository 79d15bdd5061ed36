//! Tells the event log and the history what faults do. The log is for traces, and the history for
//! timelines and the results of clients.

use hbsim_base::units::Time;

use crate::event_log::{ActiveFault, Event};
use crate::history::{History, Status};
use crate::protocol::{Cluster, FaultEffect, FaultId};
use crate::run_facts::RunFacts;
use crate::truth::{Absence, Change, Condition, ProcessState, StopReason};

/// Logs what ends with a change, and then what begins.
pub(super) fn log_change(facts: &RunFacts, change: Change, now: Time) {
    let fault = |effect: &FaultEffect, condition: Condition| ActiveFault {
        id: FaultId::default(),
        node: Some(change.node),
        effect: effect.clone(),
        by_action: condition.is_killed && effect.ends_process(),
    };
    let before = effects_in(change.before);
    let after = effects_in(change.after);

    for effect in &before {
        // A pause that ends with its process must not look as if the node had resumed.
        let has_own_end = !change.after.is_down() || effect.is_planned_absence();
        if has_own_end && !after.iter().any(|other| other.is_like(effect)) {
            facts.log(now, Event::FaultEnded(fault(effect, change.before)));
        }
    }
    for effect in &after {
        if !before.iter().any(|other| other.is_like(effect)) {
            facts.log(now, Event::FaultStarted(fault(effect, change.after)));
        }
    }
}

/// A condition in the words of a trace.
fn effects_in(condition: Condition) -> Vec<FaultEffect> {
    let mut effects = Vec::new();
    match condition.absence {
        Some(Absence::Left) => effects.push(FaultEffect::Leave { drain: Default::default() }),
        Some(Absence::NotJoined) => effects.push(FaultEffect::NotJoined),
        None => (),
    }
    match condition.process {
        ProcessState::Running if condition.hangs => effects.push(FaultEffect::Hang),
        ProcessState::Running => (),
        ProcessState::Starting => effects.push(FaultEffect::Starting),
        ProcessState::Down { reason: StopReason::Left | StopReason::NotJoined, .. } => {
            effects.push(FaultEffect::Stopped)
        }
        ProcessState::Down { refuses_connections, .. } => {
            effects.push(FaultEffect::Crash { refuses_connections })
        }
    }
    effects.extend(condition.paused.iter().map(FaultEffect::pause));
    effects
}

/// A fault of the surroundings begins or ends. Slow processing and clock drift do not affect
/// clients, and are left out.
pub(super) fn add_to_history(
    history: &mut History,
    fault: &ActiveFault,
    begins: bool,
    cluster: Cluster,
    now: Time,
) {
    let ActiveFault { id, node, ref effect, .. } = *fault;
    match effect {
        &FaultEffect::Surge { factor } if begins => history.begin_surge(id, factor, now),
        FaultEffect::Surge { .. } => history.end_surge(id, now),
        // A fault of one redundant channel only affects heartbeats, and no clients.
        _ if effect.channel().is_some() => (),
        FaultEffect::Partition(partition) => {
            if begins {
                history.begin_partition(id, partition, node, now);
            } else {
                history.end_partition(id, now);
            }
            // In a partial partition, some nodes still reach all others. Clients are taken to do
            // so, too, so no node is cut off from them.
            if !partition.is_partial(cluster.nodes()) {
                for affected in partition.cut_off(node, cluster) {
                    history.set(affected, Status::CutOff, begins, now);
                }
            }
        }
        FaultEffect::Degradation(degradation) => {
            if begins {
                history.begin_degradation(id, degradation, node, now);
            } else {
                history.end_degradation(id, now);
            }
            for affected in degradation.nodes(node) {
                history.set(affected, Status::Degraded(id), begins, now);
            }
        }
        _ => (),
    }
}
