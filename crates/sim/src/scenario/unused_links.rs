//! Warns of links and faults that no message of the topology meets.
//!
//! It only knows which roles talk to each other. In doubt, it assumes that they do.

use std::ops::Range;

use hbsim_engine::faults::FaultConfig;
use hbsim_engine::protocol::{NodeRole, Watches};

use super::Scenario;

/// The senders and the receivers of some messages.
type Route = [Range<u32>; 2];

impl Scenario {
    pub(super) fn unused_link_warnings(&self) -> Vec<String> {
        let (routes, kind) = (self.routes(), self.topology.kind());
        let is_used = |[from, to]: [Vec<Range<u32>>; 2]| {
            routes.iter().any(|route| leads_from_to(route, &from, &to))
        };
        let unused = |what: String| {
            format!("{what} has no effect, because {kind} sends no message that way")
        };

        let mut warnings = Vec::new();
        if self.network.between_regions.is_some() && self.network.regions.len() < 2 {
            warnings.push(
                "`between_regions` has no effect without several regions in [cluster]".to_owned(),
            );
        }
        for (position, link) in self.network.links.iter().enumerate() {
            if !is_used([link.from.ranges(), link.to.ranges()]) {
                warnings.push(unused(format!("network.links.{position}")));
            }
        }
        for (position, fault) in self.own_faults().iter().enumerate() {
            let links = match fault {
                // It can also keep clients from their nodes.
                FaultConfig::Partition(_) if self.clients.is_some() => None,
                _ => fault.affected_links(self.cluster()),
            };
            if links.is_some_and(|links| !links.into_iter().any(is_used)) {
                warnings.push(unused(self.fault_name(position)));
            }
        }
        warnings
    }

    fn routes(&self) -> Vec<Route> {
        let (cluster, properties) = (self.cluster(), self.topology_properties());
        let (members, others) = (cluster.range(NodeRole::Member), cluster.members..cluster.nodes());
        let mut routes = match properties.watches {
            _ if others.is_empty() => return vec![[members.clone(), members]],
            Watches::Groups(groups) if !properties.elects_leader => {
                groups.into_iter().map(|group| [group.subjects, group.observers]).collect()
            }
            // All talk to the store of the lease, whoever watches its holder.
            _ => vec![[members, others.clone()]],
        };
        // Replies go the other way, and so do the acknowledgements of TCP.
        if !properties.heartbeats.are_one_way || self.network.has_tcp() {
            routes.extend(routes.clone().into_iter().map(|[from, to]| [to, from]));
        }
        routes.push([others.clone(), others]);
        routes
    }
}

/// Whether a route leads from one of these nodes to another one of those.
fn leads_from_to([senders, receivers]: &Route, from: &[Range<u32>], to: &[Range<u32>]) -> bool {
    // Two nodes of each side are enough to find a pair of different ones.
    let first_two = |nodes: &[Range<u32>], within: &Range<u32>| -> Vec<u32> {
        nodes
            .iter()
            .flat_map(|range| range.start.max(within.start)..range.end.min(within.end))
            .take(2)
            .collect()
    };
    let (from, to) = (first_two(from, senders), first_two(to, receivers));
    from.iter().any(|sender| to.iter().any(|receiver| sender != receiver))
}
