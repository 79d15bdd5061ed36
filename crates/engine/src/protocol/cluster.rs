//! The nodes of a cluster: members, and the monitors, coordinators and global observers that watch
//! them.
//!
//! Nodes are numbered role by role. With three members and two monitors, the ids 0 to 4 belong to
//! `n0`, `n1`, `n2`, `m0` and `m1`. So `m1` has the id 4, and the number 1 within its role.

use std::fmt;
use std::ops::Range;

/// A node. The id is an index into all data that is kept per node; members come first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
pub struct NodeId(pub u32);

impl NodeId {
    /// The id as an index.
    #[inline]
    pub(crate) const fn index(self) -> usize {
        self.0 as usize
    }
}

/// A pair of observer and subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Pair {
    /// The node that watches.
    pub observer: NodeId,
    /// The node that is watched.
    pub subject: NodeId,
}

impl Pair {
    /// The pair in which the two have each other's role.
    #[inline]
    pub(crate) fn reversed(self) -> Pair {
        Pair { observer: self.subject, subject: self.observer }
    }
}

/// How many nodes of each role a cluster has. Nodes are numbered role by role, in the order of
/// these fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// Nodes that are watched: `n0`, `n1`, …
    pub members: u32,
    /// Nodes that watch the members: `m0`, `m1`, …
    pub monitors: u32,
    /// Nodes that watch the members of one region: `c0`, `c1`, …, region by region.
    pub coordinators: u32,
    /// Nodes that the coordinators report to: `g0`, `g1`, …
    pub globals: u32,
}

/// A data centre.
#[derive(Clone, Debug)]
pub struct Region {
    /// Its name in the scenario.
    pub name: String,
    /// The ids of its nodes of all roles.
    pub machines: Vec<Range<u32>>,
}

impl Region {
    /// Whether a node of any role is here.
    pub fn contains(&self, node: NodeId) -> bool {
        self.machines.iter().any(|range| range.contains(&node.0))
    }
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeRole {
    /// Is watched. In some topologies, it also watches other members.
    Member,
    /// Watches members.
    Monitor,
    /// Watches the members of one region.
    Coordinator,
    /// Receives the reports of the coordinators.
    Global,
}

impl NodeRole {
    /// What a sentence calls a node with this role.
    pub fn noun(self) -> &'static str {
        match self {
            NodeRole::Member => "member",
            NodeRole::Monitor => "monitor",
            NodeRole::Coordinator => "coordinator",
            NodeRole::Global => "global monitor",
        }
    }

    /// All roles, in the order in which nodes are numbered.
    pub const ALL: [NodeRole; 4] =
        [NodeRole::Member, NodeRole::Monitor, NodeRole::Coordinator, NodeRole::Global];

    /// The first letter of the names of these nodes.
    pub(crate) const fn name_prefix(self) -> char {
        match self {
            NodeRole::Member => 'n',
            NodeRole::Monitor => 'm',
            NodeRole::Coordinator => 'c',
            NodeRole::Global => 'g',
        }
    }
}

impl Cluster {
    /// A cluster of members and the monitors that watch them.
    pub(crate) const fn monitored(members: u32, monitors: u32) -> Cluster {
        Cluster { members, monitors, coordinators: 0, globals: 0 }
    }

    /// A cluster of members that watch each other.
    pub const fn of_peers(members: u32) -> Cluster {
        Cluster::monitored(members, 0)
    }

    /// The number of nodes of all roles.
    pub const fn nodes(self) -> u32 {
        self.members + self.non_members()
    }

    /// The number of nodes that are not members.
    pub const fn non_members(self) -> u32 {
        self.monitors + self.coordinators + self.globals
    }

    /// The ids of all nodes with this role.
    #[inline]
    pub const fn range(self, role: NodeRole) -> Range<u32> {
        let first_monitor = self.members;
        let first_coordinator = first_monitor + self.monitors;
        let first_global = first_coordinator + self.coordinators;
        match role {
            NodeRole::Member => 0..first_monitor,
            NodeRole::Monitor => first_monitor..first_coordinator,
            NodeRole::Coordinator => first_coordinator..first_global,
            NodeRole::Global => first_global..first_global + self.globals,
        }
    }

    /// How many of these nodes have this role. The ranges must not overlap.
    pub fn count_in(self, nodes: &[Range<u32>], role: NodeRole) -> u32 {
        let Range { start, end } = self.range(role);
        nodes.iter().map(|range| range.end.min(end).saturating_sub(range.start.max(start))).sum()
    }

    /// All nodes with this role.
    #[inline]
    pub fn nodes_with_role(self, role: NodeRole) -> impl Iterator<Item = NodeId> + Clone {
        self.range(role).map(NodeId)
    }

    /// All members.
    #[inline]
    pub fn all_members(self) -> impl Iterator<Item = NodeId> + Clone {
        self.nodes_with_role(NodeRole::Member)
    }

    /// All monitors.
    #[inline]
    pub fn all_monitors(self) -> impl Iterator<Item = NodeId> + Clone {
        self.nodes_with_role(NodeRole::Monitor)
    }

    /// The monitor `m<number>`.
    pub(crate) const fn monitor(self, number: u32) -> NodeId {
        NodeId(self.members + number)
    }

    /// Whether `node` is a member.
    #[inline]
    pub const fn is_member(self, node: NodeId) -> bool {
        node.0 < self.members
    }

    /// The role of `node`. An id beyond the cluster counts as a member.
    pub fn role(self, node: NodeId) -> NodeRole {
        let has_role = |role: &NodeRole| self.range(*role).contains(&node.0);
        NodeRole::ALL.into_iter().find(has_role).unwrap_or(NodeRole::Member)
    }

    /// The number of `node` among the nodes with the same role.
    pub fn number(self, node: NodeId) -> u32 {
        node.0 - self.range(self.role(node)).start
    }

    /// The number that selects the random streams of a node. It does not depend on how many nodes
    /// of other roles there are.
    #[inline]
    pub(crate) fn random_stream_id(self, node: NodeId) -> u64 {
        const ROLE_SHIFT: u32 = 29;
        if self.is_member(node) {
            return u64::from(node.0);
        }
        // The upper three of 32 bits tell the roles apart. Any distinct tags would do, but other
        // ones would change all results.
        let role_tag = match self.role(node) {
            NodeRole::Member => 0,
            NodeRole::Monitor => 4,
            NodeRole::Coordinator => 5,
            NodeRole::Global => 6,
        };
        u64::from(role_tag << ROLE_SHIFT | self.number(node))
    }

    /// The name of `node`.
    pub fn name(self, node: NodeId) -> NodeName {
        NodeName(self.role(node).name_prefix(), self.number(node))
    }

    /// Within this many rounds of gossip, news has reached most members. Even with one partner in
    /// each round, the number of those who know doubles.
    pub fn rounds_to_spread(&self) -> u32 {
        self.members.next_power_of_two().ilog2() + 1
    }
}

/// The name of a node, such as `n12` or `m0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeName(char, u32);

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.0, self.1)
    }
}
