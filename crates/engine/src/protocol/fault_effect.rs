//! What faults do to nodes and to the network.
//!
//! Before a run, each fault in `faults/` turns its settings into a *plan*: a list of times and
//! [`FaultEvent`]s. For example, a crash of n7 begins at 60 s, and ends at 90 s. The event loop
//! carries out the plan, and knows a fault only by its [`FaultEffect`].
//!
//! A partition or a degradation that names no nodes applies to the [`FaultTarget`] of its event. So
//! their methods take the `target_node`, which is `None` if the target is the network.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use hbsim_base::units::{Span, Time};
use serde::Serialize;

use super::Latency;
use super::cluster::{Cluster, NodeId, NodeRole};

/// A fault starts or ends.
#[derive(Clone, Debug)]
pub enum FaultEvent {
    /// A fault starts.
    Begin {
        /// Identifies the fault. No two have the same number.
        fault_id: u64,
        /// What it affects.
        target: FaultTarget,
        /// What it does.
        effect: FaultEffect,
    },
    /// A fault ends.
    End {
        /// The number with which it started.
        fault_id: u64,
    },
}

impl FaultEvent {
    /// When each fault of a plan ends, by its number. Faults without an end are missing.
    pub(crate) fn end_times(plan: &[(Time, FaultEvent)]) -> BTreeMap<u64, Time> {
        let ends = plan.iter().filter_map(|(time, event)| match event {
            FaultEvent::End { fault_id } => Some((*fault_id, *time)),
            FaultEvent::Begin { .. } => None,
        });
        ends.collect()
    }

    /// Whether links begin to lose some of their packets, but not all.
    pub fn begins_chance_loss(&self) -> bool {
        matches!(self, FaultEvent::Begin { effect: FaultEffect::Degradation(links), .. }
            if links.loss > 0.0 && links.loss < 1.0)
    }
}

/// The number of a fault in the plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct FaultId(pub u64);

/// What a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultTarget {
    /// One node.
    Node(NodeId),
    /// The node that leads at that moment. If there is no leader, the fault does nothing.
    Leader,
    /// The member that comes after the leader and this many others. If n3 of five members leads,
    /// `Follower(0)` is n4, and `Follower(1)` is n0. It needs a leader, too.
    Follower(u32),
    /// The network. The effect says which part of it.
    Network,
}

/// What a fault does while it lasts. Each variant says what happens if several affect the same
/// node.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "fault", rename_all = "kebab-case")]
pub enum FaultEffect {
    /// The process is gone. It restarts with empty memory when no crash fault is active at the
    /// node.
    Crash {
        /// Whether the host still answers "connection refused".
        refuses_connections: bool,
    },
    /// The application does no work, which is a failure of the node. Several hangs end with the
    /// last one, or with a crash.
    Hang,
    /// The node says that it leaves, and stops later. It joins again when no such fault is active
    /// at the node.
    Leave {
        /// How long it still works.
        #[serde(skip)]
        drain: Span,
    },
    /// The node is no member yet, and all others know that. It joins as after a leave.
    NotJoined,
    /// The process of an absent node has stopped. No plan contains this, but a trace shows it.
    Stopped,
    /// The application of a new process is not ready yet. Only a trace has this, too.
    Starting,
    /// The process is paused. It resumes when no pause fault is active at the node. A crash ends
    /// all pauses, and a process that is down cannot be paused.
    Pause(PauseEffect),
    /// Handling a message takes this much longer. Several faults add up, and they continue after a
    /// crash.
    #[serde(rename = "slow")]
    SlowProcessing(#[serde(skip)] Arc<dyn Latency>),
    /// Clients send more requests. The extra requests of several faults add up.
    Surge {
        /// How many times their usual rate they send.
        factor: f64,
    },
    /// Some nodes cannot reach others. A message is blocked if any active partition blocks it.
    Partition(Arc<NetworkPartition>),
    /// Some links lose more messages or are slower. The losses of several faults are independent,
    /// their latency factors multiply.
    #[serde(rename = "degrade")]
    Degradation(Arc<Degradation>),
    /// The clock of the node runs too fast, or too slow if negative. Several faults add up.
    #[serde(rename = "clock")]
    ClockDrift {
        /// In parts per million.
        #[serde(rename = "drift_ppm")]
        ppm: f64,
    },
}

impl FaultEffect {
    /// The nodes on the first side of a partition, or those whose links are degraded.
    pub fn named_nodes(&self) -> impl Iterator<Item = NodeId> {
        nodes_in(self.named_sides().first().map_or(&[], Vec::as_slice))
    }

    /// The sides of a partition. The nodes whose links are degraded count as a single side.
    pub(crate) fn named_sides(&self) -> &[NodeRanges] {
        match self {
            FaultEffect::Partition(partition) => &partition.sides,
            FaultEffect::Degradation(degradation) => match &degradation.links {
                DegradedLinks::ToAndFrom(nodes) | DegradedLinks::Between(nodes, _) => {
                    std::slice::from_ref(nodes)
                }
            },
            _ => &[],
        }
    }

    /// An ordinary pause.
    pub const fn pause(scope: PauseScope) -> FaultEffect {
        FaultEffect::Pause(PauseEffect { scope, on_resume: None })
    }

    /// Whether the node is away as planned.
    pub(crate) fn is_planned_absence(&self) -> bool {
        matches!(self, FaultEffect::Leave { .. } | FaultEffect::NotJoined)
    }

    /// Whether the process is gone.
    pub fn ends_process(&self) -> bool {
        matches!(self, FaultEffect::Crash { .. } | FaultEffect::Stopped)
    }

    /// Whether both are of one kind, such as two hangs, or two pauses of the same scope.
    pub(crate) fn is_like(&self, other: &FaultEffect) -> bool {
        match (self, other) {
            (FaultEffect::Pause(one), FaultEffect::Pause(other)) => one.scope == other.scope,
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        }
    }

    /// Whether the application does no work, while the rest of the process runs.
    pub fn stalls_application(&self) -> bool {
        match self {
            FaultEffect::Pause(pause) => pause.scope.halts(ProcessPart::Application),
            _ => matches!(self, FaultEffect::Hang | FaultEffect::Starting),
        }
    }

    /// The only channel that it affects, if it leaves the others alone.
    pub fn channel(&self) -> Option<u8> {
        match self {
            FaultEffect::Partition(partition) => partition.channel,
            FaultEffect::Degradation(degradation) => degradation.channel,
            _ => None,
        }
    }

    /// Completes the effect when the fault starts, and its target `node` is known. Only a partition
    /// with sides changes: the plan cannot know who will lead, so it leaves that side empty.
    pub(crate) fn with_node(&self, node: Option<NodeId>, members: u32) -> FaultEffect {
        match (self, node) {
            (FaultEffect::Partition(partition), Some(node)) if !partition.sides.is_empty() => {
                FaultEffect::Partition(Arc::new(partition.with_leader(node, members)))
            }
            _ => self.clone(),
        }
    }

    /// All messages from and to a node take this much longer.
    pub fn delay(added_latency: Span) -> FaultEffect {
        FaultEffect::Degradation(Arc::new(Degradation {
            links: DegradedLinks::AROUND_TARGET,
            loss: 0.0,
            latency_factor: 1.0,
            added_latency,
            channel: None,
            affects_replies: false,
        }))
    }

    /// A node is cut off from all others.
    pub fn outage() -> FaultEffect {
        FaultEffect::Partition(Arc::new(NetworkPartition {
            sides: Vec::new(),
            direction: BlockedDirection::Both,
            channel: None,
        }))
    }
}

/// How a process is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct PauseEffect {
    /// Which part of the process is paused.
    pub scope: PauseScope,
    /// What the process does first when it resumes; `None` leaves that to the topology. If pauses
    /// overlap, the first one decides.
    #[serde(skip)]
    pub(crate) on_resume: Option<ResumeOrder>,
}

/// The kinds of pauses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PauseScope {
    /// The whole process.
    Process,
    /// All threads except the one that sends and receives heartbeats.
    Application,
    /// Sending and receiving block, while timers and checks go on.
    Io,
}

impl PauseScope {
    pub(crate) const ALL: [PauseScope; 3] =
        [PauseScope::Io, PauseScope::Process, PauseScope::Application];

    /// All that such a pause does follows from this.
    pub(crate) fn halted_parts(self) -> &'static [ProcessPart] {
        match self {
            PauseScope::Process => &[ProcessPart::Whole],
            PauseScope::Application => &[ProcessPart::Application],
            PauseScope::Io => &[ProcessPart::Io],
        }
    }

    pub(crate) fn halts(self, part: ProcessPart) -> bool {
        self.halted_parts().contains(&part)
    }

    /// Whether the thread that sends and receives heartbeats keeps running.
    pub(crate) fn keeps_heartbeats(self) -> bool {
        self.halted_parts() == [ProcessPart::Application]
    }
}

/// A part that a pause, a hang or a start can halt. The event loop keeps a queue of
/// waiting events for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProcessPart {
    Whole,
    Application,
    Io,
}

impl ProcessPart {
    /// If several parts resume at once, they do so in this order.
    pub(crate) const ALL: [ProcessPart; 3] =
        [ProcessPart::Io, ProcessPart::Whole, ProcessPart::Application];
}

/// What a process does first when it resumes.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, serde::Deserialize,
)]
pub(crate) enum ResumeOrder {
    /// It checks the deadlines of the nodes that it watches, which seem to have been silent during
    /// the whole pause. Its expired timers follow, and only then the messages that would have been
    /// in time.
    #[default]
    #[serde(rename = "timers")]
    TimersFirst,
    /// It reads the messages that have arrived, and checks deadlines after that.
    #[serde(rename = "messages")]
    MessagesFirst,
}

/// Which nodes cannot reach each other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NetworkPartition {
    /// The nodes on each side. What they mean depends on the number of sides:
    ///
    /// | sides   | meaning                                  |
    /// |---------|------------------------------------------|
    /// | none    | the target of the fault is isolated      |
    /// | one     | all other nodes form the other side      |
    /// | several | a node on none of them reaches all nodes |
    ///
    /// In a plan, an empty side is reserved for the leader, who is put there when the fault starts.
    #[serde(skip)]
    pub sides: Vec<NodeRanges>,
    /// What is blocked, seen from the first side.
    pub(crate) direction: BlockedDirection,
    /// The only channel that is blocked. `None` stands for all.
    #[serde(skip)]
    pub channel: Option<u8>,
}

impl NetworkPartition {
    /// Puts the leader on the empty side, which the plan has reserved for it.
    ///
    /// If another side names the same node, the first member that is on no side replaces it there.
    /// For example, a partition between the leader and n0 separates n0 from n1 if n0 leads.
    fn with_leader(&self, leader: NodeId, members: u32) -> NetworkPartition {
        let only = |NodeId(node): NodeId| node..node + 1;
        let substitute =
            (0..members).map(NodeId).find(|node| *node != leader && self.side_of(*node).is_none());

        let mut sides = self.sides.clone();
        for side in &mut sides {
            if side.is_empty() {
                side.push(only(leader));
            } else if let Some(position) = side.iter().position(|nodes| nodes.contains(&leader.0)) {
                let Range { start, end } = side.remove(position);
                side.extend([start..leader.0, leader.0 + 1..end]);
                if let Some(substitute) = substitute {
                    side.push(only(substitute));
                }
                side.retain(|nodes| !nodes.is_empty());
            }
        }
        NetworkPartition { sides, ..*self }
    }

    fn side_of(&self, node: NodeId) -> Option<usize> {
        self.sides.iter().position(|side| contains_node(side, node))
    }

    /// Whether it blocks the messages between two nodes in at least one direction.
    pub(crate) fn separates(
        &self,
        target_node: Option<NodeId>,
        one: NodeId,
        other: NodeId,
    ) -> bool {
        match self.sides.as_slice() {
            [] => (Some(one) == target_node) != (Some(other) == target_node),
            [side] => contains_node(side, one) != contains_node(side, other),
            _ => match (self.side_of(one), self.side_of(other)) {
                (Some(one_side), Some(other_side)) => one_side != other_side,
                _ => false,
            },
        }
    }

    /// Whether some nodes are on no side, and so reach all others. Then only some links are broken.
    pub(crate) fn is_partial(&self, node_count: u32) -> bool {
        let on_sides: usize = self.sides.iter().map(|side| count_nodes(side)).sum();
        self.sides.len() > 1 && on_sides < node_count as usize
    }

    /// The nodes that it separates from the rest: the isolated target, the only side however large
    /// that is, or all sides but the one with the most members.
    pub fn cut_off(&self, target_node: Option<NodeId>, cluster: Cluster) -> Vec<NodeId> {
        match self.sides.as_slice() {
            [] => Vec::from_iter(target_node),
            [side] => nodes_in(side).collect(),
            _ => {
                // Among sides of equal size, the one with the highest node number counts as the
                // largest. Monitors are numbered after the members, so this prefers their side.
                let largest = (0..self.sides.len()).max_by_key(|&number| {
                    let side = &self.sides[number];
                    let members = cluster.count_in(side, NodeRole::Member);
                    (members, side.iter().map(|range| range.end).max())
                });

                let mut nodes = Vec::new();
                for (number, side) in self.sides.iter().enumerate() {
                    if Some(number) != largest {
                        nodes.extend(nodes_in(side));
                    }
                }
                nodes
            }
        }
    }
}

/// Which direction is blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BlockedDirection {
    /// Both directions.
    Both,
    /// Messages to the first side.
    In,
    /// Messages from the first side.
    Out,
}

/// A degradation of the network.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Degradation {
    /// The affected links.
    #[serde(skip)]
    pub links: DegradedLinks,
    /// The probability that a message is lost on such a link, in addition to other losses.
    pub loss: f64,
    /// The factor by which messages take longer.
    pub latency_factor: f64,
    /// The time that is added to their latency.
    #[serde(skip_serializing_if = "Span::is_zero")]
    pub added_latency: Span,
    /// The only channel that is affected. `None` stands for all.
    #[serde(skip)]
    pub(crate) channel: Option<u8>,
    /// Whether the senders of [`DegradedLinks::Between`] also suffer it in replies to clients.
    #[serde(skip)]
    pub(crate) affects_replies: bool,
}

impl Degradation {
    /// The nodes whose links to clients are degraded.
    pub(crate) fn nodes(&self, target_node: Option<NodeId>) -> Vec<NodeId> {
        match &self.links {
            _ if self.is_around_target() => Vec::from_iter(target_node),
            DegradedLinks::ToAndFrom(nodes) => nodes_in(nodes).collect(),
            DegradedLinks::Between(senders, _) if self.affects_replies => {
                nodes_in(senders).collect()
            }
            DegradedLinks::Between(..) => Vec::new(),
        }
    }

    /// Whether it loses every packet between two nodes, in at least one direction.
    pub(crate) fn separates(
        &self,
        target_node: Option<NodeId>,
        one: NodeId,
        other: NodeId,
    ) -> bool {
        let is_degraded =
            self.degrades(target_node, one, other) || self.degrades(target_node, other, one);
        self.loss == 1.0 && one != other && is_degraded
    }

    /// Whether it degrades the link from one node to the other.
    pub(crate) fn degrades(&self, target_node: Option<NodeId>, from: NodeId, to: NodeId) -> bool {
        if self.is_around_target() {
            target_node == Some(from) || target_node == Some(to)
        } else {
            self.affects(from, to)
        }
    }

    /// Whether it names no links, and so degrades all links of the target of the fault.
    fn is_around_target(&self) -> bool {
        self.links == DegradedLinks::AROUND_TARGET
    }

    /// Whether `links` names the link from one node to the other. It names none if the degradation
    /// is [around its target](Self::is_around_target).
    pub(crate) fn affects(&self, from: NodeId, to: NodeId) -> bool {
        match &self.links {
            DegradedLinks::ToAndFrom(nodes) => {
                contains_node(nodes, from) || contains_node(nodes, to)
            }
            DegradedLinks::Between(senders, receivers) => {
                contains_node(senders, from) && contains_node(receivers, to)
            }
        }
    }
}

/// A selection of links.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DegradedLinks {
    /// All links from and to these nodes. If the list is empty, all links from and to the target
    /// of the fault.
    ToAndFrom(NodeRanges),
    /// All links from the first nodes to the second ones.
    Between(NodeRanges, NodeRanges),
}

impl DegradedLinks {
    /// The links of whichever node an occurrence of the fault hits.
    pub(crate) const AROUND_TARGET: DegradedLinks = DegradedLinks::ToAndFrom(Vec::new());
}

/// A set of nodes, as ranges of their numbers.
type NodeRanges = Vec<Range<u32>>;

pub(super) fn nodes_in(ranges: &[Range<u32>]) -> impl Iterator<Item = NodeId> {
    ranges.iter().cloned().flatten().map(NodeId)
}

fn count_nodes(ranges: &[Range<u32>]) -> usize {
    ranges.iter().map(ExactSizeIterator::len).sum()
}

fn contains_node(ranges: &[Range<u32>], node: NodeId) -> bool {
    ranges.iter().any(|range| range.contains(&node.0))
}
