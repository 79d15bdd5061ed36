//! A monitor that must itself hold a lease, or lead a quorum, loses its role in a long fault.
//!
//! Its verdicts then have no effect, and whoever takes the role starts all timeouts again. For the
//! nodes that is the same as a crash and a restart of the monitor. So the plan of the faults is
//! changed, and the engine needs no new rule.
//!
//! For example, if a monitor is replaced after 15 s, its pause of 60 s becomes a crash of 15 s. A
//! pause of 10 s stays as it is.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use crate::protocol::{
    Cluster, FaultEffect, FaultEvent, FaultTarget, MonitorLease, NodeId, NodeRole, PauseScope,
};

/// Turns each fault in which a monitor loses its lease into a crash. It lasts until a successor
/// takes over, if there is one.
pub fn apply_monitor_lease(
    plan: &mut Vec<(Time, FaultEvent)>,
    lease: MonitorLease,
    cluster: Cluster,
) {
    let ends = FaultEvent::end_times(plan);
    let silenced_at = silenced_nodes_by_start(plan);

    let mut takeovers = BTreeMap::new();
    for (start, event) in plan.iter_mut() {
        let FaultEvent::Begin { fault_id, target, effect } = event else { continue };
        let Some(node) = silenced_node(*target, effect) else { continue };
        if cluster.role(node) != NodeRole::Monitor {
            continue;
        }

        // What silences all nodes at once, as a fault of their switch does, silences the
        // successors, too.
        let has_successor = silenced_at[start].len() < cluster.nodes() as usize;
        let outlasts = |limit: Span| ends.get(fault_id).is_none_or(|end| *end > *start + limit);

        // A monitor loses its role in two ways: a successor replaces it, or it is cut off for so
        // long that it exits. Without a successor, the crash lasts as long as the fault.
        let exits =
            matches!(effect, FaultEffect::Partition(_)) && lease.exits_after.is_some_and(outlasts);
        let replaced_after = lease.replaced_after.filter(|limit| has_successor && outlasts(*limit));
        if let Some(delay) = replaced_after {
            takeovers.insert(*fault_id, *start + delay);
        }

        let loses_role = exits || replaced_after.is_some();
        if loses_role && !matches!(effect, FaultEffect::Crash { .. }) {
            *target = FaultTarget::Node(node);
            *effect = FaultEffect::Crash { refuses_connections: false };
        }
    }

    // A takeover replaces the planned end of its fault.
    plan.retain(|(_, event)| match event {
        FaultEvent::Begin { .. } => true,
        FaultEvent::End { fault_id } => !takeovers.contains_key(fault_id),
    });
    for (fault_id, time) in takeovers {
        plan.push((time, FaultEvent::End { fault_id }));
    }
    plan.sort_by_key(|(time, _)| *time);
}

/// For each time at which faults begin, the nodes that these faults silence.
fn silenced_nodes_by_start(plan: &[(Time, FaultEvent)]) -> BTreeMap<Time, BTreeSet<NodeId>> {
    let mut silenced: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (start, event) in plan {
        if let FaultEvent::Begin { target, effect, .. } = event {
            silenced.entry(*start).or_default().extend(silenced_node(*target, effect));
        }
    }
    silenced
}

/// The node that nobody hears from during this fault.
fn silenced_node(target: FaultTarget, effect: &FaultEffect) -> Option<NodeId> {
    match (target, effect) {
        // A fault of one channel leaves the others working.
        _ if effect.channel().is_some() => None,
        (FaultTarget::Node(node), FaultEffect::Partition(_)) => Some(node),
        (FaultTarget::Network, FaultEffect::Partition(partition)) => match &partition.sides[..] {
            // The only side has one range, which has one node.
            [isolated] if isolated.len() == 1 && isolated[0].len() == 1 => {
                Some(NodeId(isolated[0].start))
            }
            _ => None,
        },
        (FaultTarget::Node(node), FaultEffect::Crash { .. }) => Some(node),
        (FaultTarget::Node(node), FaultEffect::Pause(pause))
            if pause.scope != PauseScope::Application =>
        {
            Some(node)
        }
        _ => None,
    }
}
