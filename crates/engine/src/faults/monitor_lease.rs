//! A monitor that must itself hold a lease, or lead a quorum, loses its role in a long fault.
//!
//! Its verdicts then have no effect, and whoever takes the role starts all timeouts again. For the
//! nodes that is the same as a crash and a restart of the monitor. So the plan of the faults is
//! changed, and the engine needs no new rule.
//!
//! For example, if a monitor is replaced after 15 s, its pause of 60 s becomes a crash of 15 s. A
//! pause of 10 s stays as it is. Faults that overlap or touch are one *silence*, and only the
//! length of that counts.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::{FaultConfig, Target};
use crate::protocol::{
    Cluster, FaultContext, FaultEffect, FaultEvent, FaultTarget, MonitorLease, NodeId, NodeRole,
};

/// A fault that silences a monitor.
#[derive(Clone, Copy)]
struct Silencing {
    fault_id: u64,
    start: Time,
    end: Option<Time>,
}

/// Turns each fault in which a monitor loses its lease into a crash. It lasts until a successor
/// takes over, if there is one. `faults` are the sources of the plan, with their numbers.
pub fn apply_monitor_lease(
    plan: &mut Vec<(Time, FaultEvent)>,
    faults: &[(usize, &FaultConfig)],
    lease: MonitorLease,
    cluster: Cluster,
) {
    let ends = FaultEvent::end_times(plan);
    // A fault of the switch or of a shared host silences the successors, too.
    let mut hitting_successors = Vec::new();
    for (number, fault) in faults {
        if fault.target().is_some_and(Target::is_all_at_once) {
            hitting_successors.push(*number as u64);
        }
    }

    // A monitor loses its role in two ways: it is cut off for so long that it exits, or a successor
    // replaces it.
    let mut outages: BTreeMap<NodeId, Vec<Silencing>> = BTreeMap::new();
    let mut with_successor: BTreeMap<NodeId, Vec<Silencing>> = BTreeMap::new();
    for &(start, ref event) in plan.iter() {
        let &FaultEvent::Begin { fault_id, target, ref effect } = event else { continue };
        let Some(node) = silenced_node(target, effect) else { continue };
        if cluster.role(node) != NodeRole::Monitor {
            continue;
        }

        let fault = Silencing { fault_id, start, end: ends.get(&fault_id).copied() };
        if matches!(effect, FaultEffect::Partition(_)) {
            outages.entry(node).or_default().push(fault);
        }
        if !hitting_successors.contains(&FaultContext::fault_number_of(fault_id)) {
            with_successor.entry(node).or_default().push(fault);
        }
    }
    let exits = faults_in_long_silences(&outages, lease.exits_after);
    let takeovers = faults_in_long_silences(&with_successor, lease.replaced_after);

    for (time, event) in plan.iter_mut() {
        let (FaultEvent::Begin { fault_id, .. } | FaultEvent::End { fault_id }) = *event;
        // No fault of the old monitor lasts beyond the takeover.
        if let Some(&takeover) = takeovers.get(&fault_id) {
            *time = takeover.min(*time);
        }
        if let FaultEvent::Begin { target, effect, .. } = event
            && (exits.contains_key(&fault_id) || takeovers.contains_key(&fault_id))
            && !effect.ends_process()
            && let Some(monitor) = silenced_node(*target, effect)
        {
            *target = FaultTarget::Node(monitor);
            *effect = FaultEffect::Crash { refuses_connections: false };
        }
    }
    for (fault_id, takeover) in takeovers {
        if !ends.contains_key(&fault_id) {
            plan.push((takeover, FaultEvent::End { fault_id }));
        }
    }
    plan.sort_by_key(|(time, _)| *time);
}

/// The faults that are part of a silence of more than `limit`, each with the time at which that
/// silence reaches the limit.
fn faults_in_long_silences(
    by_monitor: &BTreeMap<NodeId, Vec<Silencing>>,
    limit: Option<Span>,
) -> BTreeMap<u64, Time> {
    let mut found = BTreeMap::new();
    let Some(limit) = limit else { return found };

    for faults in by_monitor.values() {
        let mut faults = faults.iter().peekable();
        while let Some(first) = faults.peek() {
            let limit_reached = first.start + limit;
            let mut end = first.start;
            let mut silence = Vec::new();
            while let Some(fault) = faults.next_if(|fault| fault.start <= end) {
                // A fault without an end must not hide all later faults of the successors.
                end = end.max(fault.end.unwrap_or(limit_reached.just_after()));
                silence.push((fault.fault_id, limit_reached));
            }
            if end > limit_reached {
                found.extend(silence);
            }
        }
    }
    found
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
        (FaultTarget::Node(node), FaultEffect::Pause(pause)) if !pause.scope.keeps_heartbeats() => {
            Some(node)
        }
        _ => None,
    }
}
