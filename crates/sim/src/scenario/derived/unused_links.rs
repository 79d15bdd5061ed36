//! Warns of links and faults that affect no message of the topology. For example, a lossy link
//! between two members has no effect if members only talk to the monitor.
//!
//! The check only knows which roles talk to each other. In doubt, it assumes that they do.

use std::ops::Range;

use hbsim_engine::faults::FaultConfig;
use hbsim_engine::protocol::{NodeRole, Watches};

use crate::scenario::Scenario;

/// The senders and the receivers of some messages.
type Route = [Range<u32>; 2];

pub(super) fn unused_link_warnings(scenario: &Scenario) -> Vec<String> {
    let mut warnings = Vec::new();
    if scenario.network.between_regions.is_some() && scenario.network.regions.len() < 2 {
        warnings.push(
            "`between_regions` has no effect without several regions in [cluster]".to_owned(),
        );
    }
    let kind = scenario.topology.kind();
    for name in scenario.parts_without_effect() {
        warnings.push(format!("{name} has no effect, because {kind} sends no message that way"));
    }
    warnings
}

impl Scenario {
    /// The names of the links and faults that affect no message of the topology.
    pub fn parts_without_effect(&self) -> Vec<String> {
        let routes = routes(self);
        let is_used = |from: &[Range<u32>], to: &[Range<u32>]| {
            routes.iter().any(|route| leads_from_to(route, from, to))
        };

        let mut names = Vec::new();
        for (position, link) in self.network.links.iter().enumerate() {
            if !is_used(&link.from.ranges(), &link.to.ranges()) {
                names.push(format!("network.links.{position}"));
            }
        }
        for (position, fault) in self.own_faults().iter().enumerate() {
            // A partition can also keep clients from their nodes.
            if let FaultConfig::Partition(partition) = fault
                && !partition.leaves_members_out(self.cluster())
                && self.clients.is_some()
            {
                continue;
            }
            // It can also keep a monitor from renewing its own lease.
            if matches!(fault, FaultConfig::Partition(_))
                && self.topology_properties().process.monitor_lease.is_some()
                && fault.implementation().affects_observers(&self.cluster())
            {
                continue;
            }
            if let Some(affected) = fault.affected_links(self.cluster())
                && !affected.iter().any(|links| is_used(&links.senders, &links.receivers))
            {
                names.push(self.fault_name(position));
            }
        }
        names
    }
}

/// The ways on which the topology may send messages.
fn routes(scenario: &Scenario) -> Vec<Route> {
    let cluster = scenario.cluster();
    let properties = scenario.topology_properties();
    let members = cluster.range(NodeRole::Member);
    let non_members = cluster.members..cluster.nodes();
    if non_members.is_empty() {
        return vec![[members.clone(), members]];
    }

    let mut routes = match properties.watches {
        Watches::Groups(groups) if !properties.elects_leader => {
            groups.into_iter().map(|group| [group.subjects, group.observers]).collect()
        }
        // With a lease, for example, all members talk to its store, whoever holds the lease.
        _ => vec![[members, non_members.clone()]],
    };
    // Replies go the other way, and so do the acknowledgements of TCP.
    if !properties.heartbeats.are_one_way || scenario.network.has_tcp() {
        routes.extend(routes.clone().into_iter().map(|[from, to]| [to, from]));
    }
    // Monitors and coordinators may talk to each other.
    routes.push([non_members.clone(), non_members]);
    routes
}

/// Whether a route leads from a node in `from` to a different node in `to`.
fn leads_from_to([senders, receivers]: &Route, from: &[Range<u32>], to: &[Range<u32>]) -> bool {
    // Two nodes of each side are enough to find a pair of different ones.
    let first_two = |nodes: &[Range<u32>], within: &Range<u32>| -> Vec<u32> {
        nodes
            .iter()
            .flat_map(|range| range.start.max(within.start)..range.end.min(within.end))
            .take(2)
            .collect()
    };
    let some_senders = first_two(from, senders);
    let some_receivers = first_two(to, receivers);
    some_senders.iter().any(|sender| some_receivers.iter().any(|receiver| sender != receiver))
}
