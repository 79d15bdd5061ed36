//! The `[cluster]` table: the machines, and where they are. It holds for every topology.
//!
//! Machines have consecutive numbers, so a set of them is a range. For example,
//! `regions = { eu = 100, us = 200 }` gives eu the members `0..100` and us `100..300`. The topology
//! may add machines in other roles, such as monitors.

use std::ops::Range;

use hbsim_base::config::{TableReader, default, optional};
use hbsim_base::error::printable;
use hbsim_base::units::Span;
use hbsim_engine::protocol::{Capacity, Cluster, NodeRole, Region};
use hbsim_engine::topologies::{NodePart, TopologyReadContext};

use super::regions;
use super::regions::{RegionNames, Regions};

// `table!` declares the struct together with its reader. A field has one of three forms:
//
//     name: Type = rules             a key of the file, such as `default(false)`
//     name: Type = rules => value    a key that is converted; in `value`, `name` is what was read
//     name: Type => value            no key, but a field that starts with this value
//
// `such_as` and `or` are for messages and the reference. They give an example, and say what holds
// without the key. `needs` names another key, without which this one has no effect.
//
// After the struct, `one_of` demands exactly one of the sets of keys in brackets. `check` names a
// function that runs if all keys are valid. It reports further errors, and can complete the value.
hbsim_base::table! {
    /// The nodes.
    pub struct ClusterConfig {
        /// The number of nodes. They are named `n0`, `n1` and so on.
        nodes: Option<u32> = optional().at_least(1).such_as("1000"),

        /// The number of nodes in each region.
        #[serde(serialize_with = "regions::serialize_regions",
            skip_serializing_if = "Vec::is_empty")]
        pub regions: Vec<(String, Range<u32>)> = optional::<Regions>().at_least(1)
            .such_as("{ eu = 100, us = 200 }")
            => regions.map_or_default(|regions| regions.0),

        /// The regions in which the monitors, global monitors or stores are placed, round-robin.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        monitors_in: Vec<String> = optional::<RegionNames>().needs("regions")
            .or("all regions, as they are written")
            => monitors_in.map_or_default(|names| names.0),

        /// Whether the nodes and their monitors run on the same machine. They then share its
        /// faults, and the network of the conditions does not affect them.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        pub(crate) one_host: bool = default(false),

        /// How long the application of a node needs after a join or a restart until it works. Its
        /// process runs already.
        #[serde(skip_serializing_if = "Span::is_zero")]
        pub startup: Span = default(Span::ZERO),

        /// Which part of a node sends heartbeats and answers probes. If the application does, a
        /// stall or a hang stops them.
        pub heartbeats_by: Option<NodePart> = optional().or("`\"process\"`"),

        /// How fast each machine processes messages.
        pub capacity: Option<Capacity> = optional(),

        /// The members that share their coordinators. Only a hierarchy has any.
        // `read_scenario` copies them from the topology.
        #[serde(skip)]
        pub groups: Vec<(String, Range<u32>)> => Vec::new(),
    }
    one_of [nodes] or [regions];
    check ClusterConfig::complete_monitor_regions;
}

impl ClusterConfig {
    /// Reports unknown regions in `monitors_in`, and fills in all regions if it names none.
    fn complete_monitor_regions<C>(&mut self, table: &TableReader<'_>, _: &C) {
        let regions = table.keys_in("regions");
        for unknown in self.monitors_in.iter().filter(|name| !regions.contains(name)) {
            let reason = format!("there is no region `{}`", printable(unknown));
            table.report("monitors_in", reason, format!("the regions are {}", regions.join(", ")));
        }
        if self.monitors_in.is_empty() {
            self.monitors_in = regions;
        }
    }

    /// The regions with their machines of all roles. `cluster` says which numbers each role has.
    pub(super) fn machines_by_region(&self, cluster: Cluster) -> Vec<Region> {
        // If a hierarchy has regions, they are its groups. Other topologies have no groups.
        let coordinators_per_region = self.coordinators_per_group(cluster);
        let mut next_coordinator = cluster.range(NodeRole::Coordinator).start;

        let mut regions = Vec::new();
        for (name, members) in &self.regions {
            // In a hierarchy, each region gets the next block of coordinators.
            let coordinators = next_coordinator..next_coordinator + coordinators_per_region;
            next_coordinator = coordinators.end;
            let mut machines = vec![members.clone(), coordinators];

            // Monitors are dealt out in turn: with `["eu", "us"]`, three go to eu, us and eu.
            let monitors = cluster.range(NodeRole::Monitor).chain(cluster.range(NodeRole::Global));
            for (monitor, region) in monitors.zip(self.monitors_in.iter().cycle()) {
                if region == name {
                    machines.push(monitor..monitor + 1);
                }
            }

            machines.retain(|range| !range.is_empty());
            regions.push(Region { name: name.clone(), machines });
        }
        regions
    }

    /// The number of members.
    pub fn node_count(&self) -> u32 {
        self.nodes.unwrap_or_else(|| self.regions.last().map_or(0, |(_, members)| members.end))
    }

    /// The groups of a hierarchy are the regions or, without regions, equal parts of the cluster.
    pub(crate) fn coordinators_per_group(&self, cluster: Cluster) -> u32 {
        cluster.coordinators / self.groups.len().max(1) as u32
    }

    /// What the reader of `[topology]` needs to know about this table.
    pub(super) fn for_topology(&self) -> TopologyReadContext<'_> {
        TopologyReadContext {
            regions: &self.regions,
            heartbeats_by: self.heartbeats_by.unwrap_or(NodePart::Process),
            capacity: self.capacity,
            ..TopologyReadContext::of(Some(self.node_count()))
        }
    }
}
