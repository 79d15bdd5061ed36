//! A monitor that must itself hold a lease, or lead a quorum, loses its role in a long fault.
//!
//! Its verdicts then have no effect, and whoever takes the role starts all timeouts again. For the
//! nodes that is the same as a crash and a restart of the monitor. So the plan of the faults is
//! changed, and the engine needs no new rule.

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
    let end_of = |(time, event): &(Time, FaultEvent)| match event {
        FaultEvent::End { fault_id } => Some((*fault_id, *time)),
        FaultEvent::Begin { .. } => None,
    };
    let ends: BTreeMap<u64, Time> = plan.iter().filter_map(end_of).collect();
    let mut takeovers = BTreeMap::new();
    let mut silenced_at: BTreeMap<Time, BTreeSet<NodeId>> = BTreeMap::new();
    for (start, event) in plan.iter() {
        if let FaultEvent::Begin { target, effect, .. } = event {
            silenced_at.entry(*start).or_default().extend(silenced_node(*target, effect));
        }
    }
    for (start, event) in plan.iter_mut() {
        let FaultEvent::Begin { fault_id, target, effect } = event else { continue };
        let Some(node) =
            silenced_node(*target, effect).filter(|node| cluster.role(*node) == NodeRole::Monitor)
        else {
            continue;
        };
        let expiry = |duration: Option<Span>| {
            Some(*start + duration?)
                .filter(|expiry| ends.get(fault_id).is_none_or(|end| end > expiry))
        };
        // What silences all nodes at once, as a fault of their switch does, silences the
        // successors, too.
        let has_successor = silenced_at[start].len() < cluster.nodes() as usize;
        let takeover = expiry(lease.replaced_after).filter(|_| has_successor);
        let exits =
            matches!(effect, FaultEffect::Partition(_)) && expiry(lease.exits_after).is_some();
        if takeover.is_none() && !exits {
            continue;
        }
        if !matches!(effect, FaultEffect::Crash { .. }) {
            (*target, *effect) =
                (FaultTarget::Node(node), FaultEffect::Crash { refuses_connections: false });
        }
        takeovers.extend(takeover.map(|time| (*fault_id, time)));
    }
    plan.retain(|event| {
        end_of(event).is_none_or(|(fault_id, _)| !takeovers.contains_key(&fault_id))
    });
    plan.extend(takeovers.into_iter().map(|(fault_id, time)| (time, FaultEvent::End { fault_id })));
    plan.sort_by_key(|(time, _)| *time);
}

/// The node that nobody hears from during this fault.
fn silenced_node(target: FaultTarget, effect: &FaultEffect) -> Option<NodeId> {
    match (target, effect) {
        _ if effect.channel().is_some() => None,
        (FaultTarget::Node(node), FaultEffect::Partition(_)) => Some(node),
        (FaultTarget::Network, FaultEffect::Partition(partition)) => match &partition.sides[..] {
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
