//! When planned faults can interfere with an exchange.
//!
//! The fast path may only calculate heartbeats in advance up to the next such time. A pause of n3
//! from 10 s to 12 s stops it at both times, but only for the messages from and to n3. A partition
//! between groups of nodes stops it for all nodes.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::node_order::{NodeIndex, NodeOrder};
use crate::protocol::{DegradedLinks, FaultEffect, FaultEvent, FaultTarget, Properties};

/// The times at which faults start or end.
pub(super) struct FaultTimes {
    /// Faults that affect only one node and its links, sorted.
    of_nodes: Vec<(NodeIndex, Time)>,
    /// All other faults, sorted.
    of_cluster: Vec<Time>,
}

impl FaultTimes {
    /// Collects the times from the plan.
    ///
    /// A *stall* is a pause of only the application. Its start and end are left out if no message
    /// needs the application. But if it lasts until the `stall_limit`, the node leaves the cluster.
    pub(super) fn new(
        faults: &[(Time, FaultEvent)],
        node_order: &NodeOrder,
        properties: &Properties,
    ) -> FaultTimes {
        let needs_application = properties.process.needs_application();
        let mut times = FaultTimes { of_nodes: Vec::new(), of_cluster: Vec::new() };
        let mut active = BTreeMap::new();

        for (time, event) in faults {
            // An end only names its fault, so the target and the effect are kept from the start.
            let target_and_effect = match event {
                FaultEvent::Begin { fault_id, target, effect } => {
                    Some(*active.entry(fault_id).or_insert((target, effect)))
                }
                FaultEvent::End { fault_id } => active.remove(fault_id),
            };

            // A node leaves when its stall reaches the limit. A pause just before the stall counts, too.
            if let FaultEvent::Begin { target: FaultTarget::Node(node), effect, .. } = event
                && let Some(limit) = properties.process.stall_limit
                && matches!(effect, FaultEffect::Pause(_) | FaultEffect::Hang)
            {
                // A heartbeat at `leaves_at` is sent before the node leaves, and `next` only finds
                // later times. The second entry keeps the fast path from going on from there.
                let node = node_order.index_of(*node);
                let leaves_at = *time + limit;
                times.of_nodes.extend([(node, leaves_at), (node, leaves_at.just_after())]);
            }

            match target_and_effect {
                Some((_, FaultEffect::Pause(pause)))
                    if pause.scope.keeps_heartbeats() && !needs_application => {}
                Some((FaultTarget::Node(node), effect)) if !affects_other_nodes(effect) => {
                    times.of_nodes.push((node_order.index_of(*node), *time));
                }
                _ => times.of_cluster.push(*time),
            }
        }

        times.of_nodes.sort_unstable();
        times
    }

    /// The first time after `now` at which a fault can affect this node.
    pub(super) fn next(&self, node: NodeIndex, now: Time) -> Time {
        let sorts_before = |&(affected, time): &(NodeIndex, Time)| {
            affected < node || affected == node && time <= now
        };
        let of_node = match self.of_nodes.get(self.of_nodes.partition_point(sorts_before)) {
            Some(&(affected, time)) if affected == node => time,
            _ => Time::NEVER,
        };

        let past = self.of_cluster.partition_point(|time| *time <= now);
        let of_cluster = self.of_cluster.get(past).copied().unwrap_or(Time::NEVER);
        of_node.min(of_cluster)
    }
}

/// Whether a fault reaches beyond its target and the links of that node. A partition or a
/// degradation that lists no nodes applies only to its target.
fn affects_other_nodes(effect: &FaultEffect) -> bool {
    match effect {
        FaultEffect::Partition(partition) => !partition.sides.is_empty(),
        FaultEffect::Degradation(degradation) => degradation.links != DegradedLinks::AROUND_TARGET,
        _ => false,
    }
}
