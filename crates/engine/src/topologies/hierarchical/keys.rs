//! The keys of `[topology]` for a hierarchy, and what follows from them.

use std::ops::Range;

use hbsim_base::config::{TableReader, default, keys_of, optional};
use hbsim_base::units::{Span, counted};

use super::SilentRegion;
use super::uplink::Uplink;
use crate::protocol::{
    Authority, Capacity, Cluster, NodeId, NodeRole, ObserverGroup, Properties, Watches,
};
use crate::topologies::shared::failover::Failover;
use crate::topologies::shared::quorum::Quorum;
use crate::topologies::{HeartbeatSchedule, MAX_ENTRY_BYTES, TopologyReadContext};

hbsim_base::table! {
    /// Each region has a coordinator that watches its nodes. Coordinators report dead nodes to
    /// global monitors.
    pub struct Hierarchical(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        pub(super) heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// The number of equal groups that a cluster without regions is divided into. Each group
        /// takes the place of a region.
        pub(super) groups: Option<u32> = optional().at_least(1).such_as("4")
            .or("the square root of the number of nodes"),
        /// The number of coordinators per region: one is active, the others are standbys.
        pub(super) coordinators: u32 = default(1).between(1, 100),
        /// When a standby takes over; `None` with one coordinator per region.
        #[serde(flatten)]
        pub(super) failover: Option<Failover> = keys_of::<Failover>()
            => (coordinators > 1).then_some(failover),
        /// The number of global monitors. Each receives all reports.
        pub(super) globals: u32 = default(1).between(1, 100),
        /// How many global monitors must consider a node dead; at most `globals`.
        pub(super) quorum: Quorum = default::<u32>(1).at_least(1) => Quorum::of(quorum, context),
        /// How coordinators report.
        pub(super) uplink: Uplink = optional::<Uplink>()
            => uplink.unwrap_or(Uplink::with_interval(heartbeat_schedule.interval)),
        /// What a global monitor does with the nodes of a region that no longer reports: it keeps
        /// its last opinion of them, or declares them dead.
        pub silent_region: SilentRegion = default(SilentRegion::Keep),
        /// How much each dead node adds to the size of a report.
        pub(super) entry_bytes: u32 = default(8).between(1, MAX_ENTRY_BYTES),
        #[serde(skip)]
        pub(super) capacity: Option<Capacity> => context.capacity,
        #[serde(skip)]
        pub(super) has_leaves: bool => context.has_leaves,
        /// When reports are sent.
        #[serde(skip)]
        pub(super) report_schedule: HeartbeatSchedule
            => HeartbeatSchedule { interval: uplink.interval, ..heartbeat_schedule },
        /// The regions or the groups, with their names.
        #[serde(skip)]
        pub named_groups: Vec<(String, Range<u32>)> => match context.regions {
            [] => equal_groups(context.members.unwrap_or(1), groups),
            regions => regions.to_vec(),
        },
        /// The members of each of them.
        #[serde(skip)]
        pub(super) regions: Vec<Range<u32>>
            => named_groups.iter().map(|(_, members)| members.clone()).collect(),
    }
    check Hierarchical::check;
}

/// Divides a cluster without regions among the coordinators. With the usual √N groups, a
/// coordinator has about as much to do as the global monitor.
fn equal_groups(members: u32, count: Option<u32>) -> Vec<(String, Range<u32>)> {
    let count = count.unwrap_or(libm::sqrt(members.into()).round() as u32).min(members);
    let start = |group: u32| group * (members / count) + group.min(members % count);
    (0..count).map(|group| (group.to_string(), start(group)..start(group + 1))).collect()
}

impl Hierarchical {
    fn check(&mut self, table: &TableReader<'_>, context: &TopologyReadContext<'_>) {
        if let Some((groups, members)) = self.groups.zip(context.members) {
            if !context.regions.is_empty() {
                let reason = "`groups` has no effect, because each region is one group";
                table.report_unused(
                    "groups",
                    reason,
                    "delete groups, or write cluster.nodes instead of regions",
                );
            } else if groups > members {
                let reason = format!("{groups} groups are more than the {members} nodes");
                table.report("groups", reason, format!("write groups = {members} or fewer"));
            }
        }
        let (globals, quorum) = (self.globals, self.quorum.size);
        if quorum > globals {
            let reason = format!(
                "{} cannot reach a quorum of {quorum}",
                counted(globals.into(), "global monitor")
            );
            table.report("quorum", reason, "make quorum at most globals; a majority is usual");
        }
        if self.failover.is_none() {
            let help = "remove it, or write coordinators = 2";
            Failover::reject(table, "with one coordinator per region", help);
        }
    }

    /// What the engine needs to know before the run.
    pub(super) fn properties_of_keys(&self, cluster: Cluster) -> Properties {
        let region = |members: &Range<u32>| ObserverGroup {
            observers: self.coordinators_of(cluster, NodeId(members.start)),
            subjects: members.clone(),
        };
        let mut properties = self.heartbeat_schedule.properties();
        properties.watches = Watches::Groups(self.regions.iter().map(region).collect());
        properties.authority = Authority::Protocol;
        properties.reacts_to_opinions = true;
        properties.relays_opinions = true;
        // Otherwise members also receive messages from coordinators.
        properties.heartbeats.are_one_way = self.failover.is_none();
        properties.speed.has_exchanges = self.failover.is_none();
        properties.process.leave_takes = Some(Span::ZERO);
        properties
    }

    /// After which silence of a region its nodes are declared dead, if they are.
    pub fn region_timeout(&self) -> Option<Span> {
        (self.silent_region == SilentRegion::Dead).then(|| self.uplink.report_timeout())
    }

    /// The region of a coordinator.
    pub(super) fn region_number(&self, cluster: Cluster, coordinator: NodeId) -> usize {
        (cluster.number(coordinator) / self.coordinators) as usize
    }

    /// The coordinators of a member's region. Earlier ones take over first.
    pub(super) fn coordinators_of(&self, cluster: Cluster, member: NodeId) -> Range<u32> {
        let region = self.regions.partition_point(|members| members.end <= member.0) as u32;
        let first = cluster.range(NodeRole::Coordinator).start + region * self.coordinators;
        first..first + self.coordinators
    }
}
