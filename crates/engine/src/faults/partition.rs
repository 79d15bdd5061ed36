//! A network partition: some nodes cannot reach others, because of a failed switch or a wrong
//! firewall rule.
//!
//! The nodes on one *side* still reach each other. A scenario can name the sides in three ways:
//!
//! - `groups = ["n0..n4", "n5..n9"]` makes each group a side. Nodes in no group reach everybody.
//! - `isolate = "n0..n4"` makes these nodes one side, and all others the second side.
//! - `channel = "backup"` alone is short for isolating every node on that channel.

use std::sync::Arc;

use hbsim_base::config::{
    FromValue, Keyword, TableReader, Value, ValueKind, ValuePosition, ValueType, default, optional,
};
use hbsim_base::units::{Span, Time};
use serde::Serialize;

use super::selector::{example_of_groups, selector_type};
use super::{
    AffectedLinks, Channel, EVENTS_PER_OCCURRENCE, FaultReadContext, FaultTiming, NodeSet, Target,
    all_nodes,
};
use crate::protocol::cluster::Region;
use crate::protocol::{
    BlockedDirection, Cluster, Fault, FaultContext, FaultEffect, FaultEvent, NetworkPartition,
    NodeId,
};

hbsim_base::table! {
    /// Some nodes cannot reach others.
    pub struct Partition(context: FaultReadContext<'_>) {
        /// Two or more groups of nodes that cannot reach each other. Nodes in no group reach all
        /// others. One group can be `"leader"`.
        groups: Option<Groups> = optional().such_as("[\"n0..n4\", [\"n5..n9\", \"m0\"]]"),
        /// Nodes that are cut off from all others. A set such as `"n0..n9"` is isolated as one
        /// group.
        pub(super) isolate: Option<Target> = optional().such_as("n0").misnamed("nodes"),
        /// Which direction is blocked, as seen from the isolated nodes or from the first of two
        /// groups.
        direction: BlockedDirection = default(BlockedDirection::Both),
        /// The only one of the network's channels that is blocked. Without `groups` and `isolate`,
        /// the whole channel is down.
        channel: Option<Channel> = optional().such_as("backup").or("all channels"),
        #[serde(flatten)]
        pub(super) timing: FaultTiming,
    }
    one_of [groups] or [isolate] or [channel] or [groups channel] or [isolate channel];
    check Partition::complete_and_check;
}

/// Groups of nodes that have no node in common. Each is a fixed set, or the leader.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
struct Groups(Vec<Target>);

impl Keyword for BlockedDirection {}

impl Fault for Partition {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        let (sides, target) = match &self.isolate {
            // Without any side, the engine isolates the node that each occurrence names.
            Some(isolated) if !self.timing.hits_together(isolated) => (Vec::new(), Some(isolated)),
            // The side of the leader stays empty. The engine fills it when the fault starts.
            _ => {
                let sides = self.sides().iter().map(|side| side.fixed_set().to_vec());
                (sides.collect(), self.sides().iter().find(|side| side.is_leader()))
            }
        };

        let channel = self.channel.as_ref().map(|channel| channel.number);
        let partition = NetworkPartition { sides, direction: self.direction, channel };
        self.timing.plan(target, &FaultEffect::Partition(Arc::new(partition)), context)
    }

    /// An upper limit, which assumes that each node is isolated separately.
    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        let node_count: f64 = self.sides().iter().map(|side| f64::from(side.size(cluster))).sum();
        EVENTS_PER_OCCURRENCE * node_count * self.timing.expected_occurrences(duration)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.sides().iter().any(|side| side.includes_observer(cluster))
    }
}

impl Partition {
    fn complete_and_check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        if self.groups.is_none() {
            // If only a channel is named, every node is isolated on it.
            self.isolate.get_or_insert_with(Target::all_at_once);
        }

        let group_count = self.sides().len();
        if self.direction != BlockedDirection::Both && group_count > 2 {
            let reason = format!(
                "directions \"in\" and \"out\" need exactly two groups, but there are {group_count}"
            );
            table.report("direction", reason, "name two groups, or write direction = \"both\"");
        }

        self.timing.fit_to_nodes(self.isolate.as_ref(), table, context);
        let Some(isolated) = &self.isolate else { return };
        let are_one_side = self.timing.hits_together(isolated);
        if are_one_side && isolated.size(&context.cluster) == context.cluster.nodes() {
            let help = "isolate fewer nodes, or each on its own: isolate = \"each\"";
            table.report(
                "isolate",
                "these are all nodes, so there is nothing to isolate them from",
                help,
            );
        }
    }

    /// The sides that the scenario names: each group, or the isolated nodes.
    fn sides(&self) -> &[Target] {
        match &self.groups {
            Some(Groups(groups)) => groups,
            None => self.isolate.as_slice(),
        }
    }

    /// The links on which the partition can block messages.
    pub(super) fn blocked_links(&self, cluster: Cluster) -> Vec<AffectedLinks> {
        let mut sides = Vec::from_iter(self.sides().iter().map(|side| side.candidates(cluster)));
        if self.isolate.is_some() {
            // The isolated nodes may be chosen at random, so any node can be on the other side.
            sides.push(all_nodes(cluster));
        }

        // Visit each pair of sides once. The direction is seen from the earlier side.
        let mut links = Vec::new();
        for (number, side) in sides.iter().enumerate() {
            let later = sides[number + 1..].concat();
            if self.direction != BlockedDirection::In {
                links.push(AffectedLinks { senders: side.clone(), receivers: later.clone() });
            }
            if self.direction != BlockedDirection::Out {
                links.push(AffectedLinks { senders: later, receivers: side.clone() });
            }
        }
        links
    }

    /// The monitors and other non-members that the user has probably forgotten: they are in no
    /// group, and therefore reach all groups. There are none with `isolate`, or if the groups are
    /// whole regions, because then the other observers are left out on purpose.
    pub fn observers_in_no_group(
        &self,
        cluster: &Cluster,
        regions: &[Region],
    ) -> impl Iterator<Item = NodeId> {
        let can_be_forgotten = self.groups.is_some() && !self.groups_are_regions(regions);
        let observers = cluster.members..cluster.nodes();
        observers.filter(move |node| can_be_forgotten && !self.is_in_group(*node)).map(NodeId)
    }

    /// Whether there are regions, and each is wholly inside or wholly outside the groups.
    fn groups_are_regions(&self, regions: &[Region]) -> bool {
        let is_in_group = |node| self.is_in_group(node);
        let is_undivided = |region: &Region| {
            let mut machines = region.machines.iter().cloned().flatten();
            machines.clone().all(is_in_group) || !machines.any(is_in_group)
        };
        !regions.is_empty() && regions.iter().all(is_undivided)
    }

    fn is_in_group(&self, node: u32) -> bool {
        self.sides().iter().flat_map(Target::fixed_set).any(|range| range.contains(&node))
    }

    /// The value for `groups` with `others` added to the first group of named nodes.
    pub fn groups_with(&self, others: &[String]) -> String {
        // The leader must be alone in its group.
        let extended_group = self.sides().iter().position(|group| !group.is_leader());

        let mut groups = Vec::new();
        for (number, group) in self.sides().iter().enumerate() {
            let mut names = group.names.clone();
            if Some(number) == extended_group {
                names.extend_from_slice(others);
            }
            let quoted = format!("\"{}\"", names.join("\", \""));
            groups.push(if names.len() == 1 { quoted } else { format!("[{quoted}]") });
        }
        format!("[{}]", groups.join(", "))
    }
}

impl FromValue<FaultReadContext<'_>> for Groups {
    fn value_type() -> ValueType {
        let group = <NodeSet as FromValue<FaultReadContext<'_>>>::value_type();
        ValueType::AnyOf(vec![group, selector_type("^leader$")]).list(2)
    }

    fn from_value(
        value: &Value,
        position: &ValuePosition<'_>,
        context: &FaultReadContext<'_>,
    ) -> Option<Groups> {
        let help = format!("write groups = {}, or isolate = \"n0\"", example_of_groups(context));
        let ValueKind::List(items) = &value.kind else {
            let reason = format!("expected a list of groups, found {}", value.kind.describe());
            return position.report_with_help(value, reason, help);
        };
        if items.len() < 2 {
            let reason = format!("expected at least two groups, found {}", items.len());
            return position.report_with_help(value, reason, help);
        }

        // Reads all of them first, so that every error is reported.
        let read_group = |item: &Value| match &item.kind {
            ValueKind::Text(name) if name == "leader" => position.read(item, context),
            _ => position.read(item, context).map(|NodeSet(nodes)| nodes),
        };
        let read: Vec<_> = items.iter().map(read_group).collect();
        let groups: Vec<Target> = read.into_iter().collect::<Option<_>>()?;

        for (number, group) in groups.iter().enumerate() {
            let mut earlier = groups[..number].iter();
            if let Some(other) = earlier.find(|other| other.overlaps(group) || *other == group) {
                let other = other.names.join(", ");
                let group = group.names.join(", ");
                let reason = format!("`{other}` and `{group}` have a node in common");
                let help = "put each node into one group, or use two [[faults]] tables; a region \
                    includes its monitors, and cluster.monitors_in places them";
                return position.report_with_help(&items[number], reason, help);
            }
        }
        Some(Groups(groups))
    }
}
