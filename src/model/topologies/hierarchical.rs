//! Each region has coordinators that watch its members. They report to global monitors.
//!
//! Heartbeats stay in their region, so no node must handle all of them, and there is little traffic
//! between regions. But a crash takes longer to reach the global monitors, and if the coordinators
//! of a region fail, nobody watches it.

mod coordinator;
mod global;
mod reported_deaths;
mod uplink;

use std::ops::Range;

use super::shared::failover::Failover;
use super::shared::quorum::{Quorum, Vote};
use super::{
    Cost, DetectionModel, DueTime, EventTraffic, HeartbeatSchedule, Initiator, MAX_ENTRY_BYTES,
    Predictable, TopologyModel, TopologyReadContext, TrafficPattern,
};
use crate::base::config::{TableReader, default, keys_of, optional};
use crate::base::units::numbers::counted;
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::cluster::{Cluster, NodeId, NodeRole};
use crate::engine::protocol::exchange::{ClusterView, Exchange};
use crate::engine::protocol::{
    Authority, Capacity, Context, ObserverGroup, Opinion, PayloadId, Properties, Topology, Watches,
};
pub(crate) use coordinator::Coordinator;
pub(crate) use global::{Global, SilentRegion};
use uplink::{Reporting, Uplink};

crate::table! {
    /// Each region has a coordinator that watches its nodes. Coordinators report dead nodes to
    /// global monitors.
    pub struct Hierarchical(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// The number of equal groups that a cluster without regions is divided into. Each group
        /// takes the place of a region.
        groups: Option<u32> = optional().at_least(1).such_as("4")
            .or("the square root of the number of nodes"),
        /// The number of coordinators per region: one is active, the others are standbys.
        coordinators: u32 = default(1).between(1, 100),
        /// When a standby takes over; `None` with one coordinator per region.
        #[serde(flatten)]
        failover: Option<Failover> = keys_of::<Failover>()
            => (coordinators > 1).then_some(failover),
        /// The number of global monitors. Each receives all reports.
        globals: u32 = default(1).between(1, 100),
        /// How many global monitors must consider a node dead; at most `globals`.
        quorum: Quorum = default::<u32>(1).at_least(1) => Quorum::of(quorum, context),
        /// How coordinators report.
        uplink: Uplink = optional::<Uplink>()
            => uplink.unwrap_or(Uplink::with_interval(heartbeat_schedule.interval)),
        /// What a global monitor does with the nodes of a region that no longer reports: it keeps
        /// its last opinion of them, or declares them dead.
        pub silent_region: SilentRegion = default(SilentRegion::Keep),
        /// How much each dead node adds to the size of a report.
        entry_bytes: u32 = default(8).between(1, MAX_ENTRY_BYTES),
        #[serde(skip)]
        capacity: Option<Capacity> => context.capacity,
        #[serde(skip)]
        has_leaves: bool => context.has_leaves,
        /// When reports are sent.
        #[serde(skip)]
        report_schedule: HeartbeatSchedule
            => HeartbeatSchedule { interval: uplink.interval, ..heartbeat_schedule },
        /// The regions or the groups, with their names.
        #[serde(skip)]
        pub named_groups: Vec<(String, Range<u32>)> => match context.regions {
            [] => equal_groups(context.members.unwrap_or(1), groups),
            regions => regions.to_vec(),
        },
        /// The members of each of them.
        #[serde(skip)]
        regions: Vec<Range<u32>>
            => named_groups.iter().map(|(_, members)| members.clone()).collect(),
    }
    check Hierarchical::check;
}

/// The state of a node.
#[derive(Clone, Debug)]
pub(crate) enum Node {
    /// A member.
    Member(Member),
    /// A coordinator.
    Coordinator(Box<Coordinator>),
    /// A global monitor.
    Global(Box<Global>),
}

/// The state of a member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Member {
    /// The active coordinator of its region, as far as it knows.
    active_node: Option<NodeId>,
    /// When that was announced.
    announced_at: Time,
}

/// The messages.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// From a member to the active coordinator.
    Heartbeat,
    /// From a member to all coordinators of its region, if it does not know which one is active.
    HeartbeatQuery,
    /// From a member to all coordinators of its region: it leaves.
    Leave,
    /// From a coordinator to other coordinators and to members: this one is active.
    ActiveCoordinator(NodeId),
    /// From the active coordinator to global monitors and standbys: all dead members of the region.
    Report(DeadList),
    /// From the active coordinator to global monitors and standbys: a member has died or is alive
    /// again.
    Verdict(Vote),
    /// From a global monitor to another: its opinion about a member has changed.
    Vote(Vote),
    /// From a global monitor to another: all members that it considers dead.
    VoteList(DeadList),
}

/// A list of all nodes that the sender considers dead.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeadList {
    /// The nodes, sorted by id.
    dead: PayloadId,
    /// The number of nodes.
    count: u32,
    /// Whether all other nodes are alive. Otherwise the sender may not know their state yet.
    complete: bool,
}

/// What a node sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next heartbeat, report or list of votes is due, depending on the kind of node.
    Periodic(DueTime),
    /// The timer of `Failover`.
    Failover,
    /// The report of this region may be late.
    ReportTimeout(u32),
}

/// The names of the kinds of messages. That of a leave comes last.
const MESSAGE_KINDS: &[&str] = &["heartbeat", "report", "verdict", "vote", "role", "leave"];

/// Divides a cluster without regions among the coordinators. With the usual √N groups, a coordinator
/// has about as much to do as the global monitor.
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

    /// After which silence of a region its nodes are declared dead, if they are.
    pub(crate) fn region_timeout(&self) -> Option<Span> {
        (self.silent_region == SilentRegion::Dead).then(|| self.uplink.report_timeout())
    }

    /// The region of a coordinator.
    fn region_number(&self, cluster: Cluster, coordinator: NodeId) -> usize {
        (cluster.number(coordinator) / self.coordinators) as usize
    }

    /// The coordinators of a member's region. Earlier ones take over first.
    fn coordinators_of(&self, cluster: Cluster, member: NodeId) -> Range<u32> {
        let region = self.regions.partition_point(|members| members.end <= member.0) as u32;
        let first = cluster.range(NodeRole::Coordinator).start + region * self.coordinators;
        first..first + self.coordinators
    }

    /// Sends a heartbeat to the active coordinator, or to all if it is not known.
    #[inline]
    fn send_heartbeat(&self, context: &mut impl Context<Self>, member: Member) {
        match member.active_node {
            Some(active_node) => context.send(active_node, Message::Heartbeat),
            None => {
                for coordinator in self.coordinators_of(context.cluster(), context.me()) {
                    context.send(NodeId(coordinator), Message::HeartbeatQuery);
                }
            }
        }
    }
}

impl Topology for Hierarchical {
    type Node = Node;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = NodeId;

    fn cluster(&self, members: u32) -> Cluster {
        let coordinators = self.regions.len() as u32 * self.coordinators;
        Cluster { members, monitors: 0, coordinators, globals: self.globals }
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        let region = |members: &Range<u32>| ObserverGroup {
            observers: self.coordinators_of(cluster, NodeId(members.start)),
            subjects: members.clone(),
        };
        Properties {
            watches: Watches::Groups(self.regions.iter().map(region).collect()),
            authority: Authority::Protocol,
            reacts_to_verdicts: true,
            relays_opinions: true,
            // Otherwise members also receive messages from coordinators.
            supports_channels: self.failover.is_none(),
            has_exchanges: self.failover.is_none(),
            leave_takes: Some(Span::ZERO),
            ..self.heartbeat_schedule.properties()
        }
    }

    fn message_kinds(&self) -> &'static [&'static str] {
        if self.has_leaves { MESSAGE_KINDS } else { &MESSAGE_KINDS[..MESSAGE_KINDS.len() - 1] }
    }

    fn message_kind(message: &Message) -> usize {
        match message {
            Message::Heartbeat | Message::HeartbeatQuery => 0,
            Message::Report(_) => 1,
            Message::Verdict(_) => 2,
            Message::Vote(_) | Message::VoteList(_) => 3,
            Message::ActiveCoordinator(_) => 4,
            Message::Leave => 5,
        }
    }

    fn extra_bytes(&self, message: &Message) -> u64 {
        let nodes = match message {
            Message::Report(list) | Message::VoteList(list) => list.count,
            _ => 0,
        };
        u64::from(nodes) * u64::from(self.entry_bytes)
    }

    fn payload_of(message: &Message) -> Option<PayloadId> {
        match message {
            Message::Report(list) | Message::VoteList(list) => Some(list.dead),
            _ => None,
        }
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        matches!(timer, Timer::Periodic(_))
    }

    fn start(&self, context: &mut impl Context<Self>) -> Node {
        let (me, cluster) = (context.me(), context.cluster());
        match cluster.role(me) {
            NodeRole::Member | NodeRole::Monitor => {
                self.heartbeat_schedule.start(context, me, Timer::Periodic);
                let coordinators = self.coordinators_of(cluster, me);
                // At the start of the run the first one is active. After a restart, the member must
                // ask.
                let is_known = coordinators.len() == 1 || context.now() == Time::ZERO;
                let active_node = is_known.then_some(NodeId(coordinators.start));
                Node::Member(Member { active_node, announced_at: Time::ZERO })
            }
            NodeRole::Coordinator => {
                let coordinator = Coordinator::start(self, context);
                self.report_schedule.start(context, me, Timer::Periodic);
                Node::Coordinator(Box::new(coordinator))
            }
            NodeRole::Global => {
                // Votes can be lost, so they are repeated as often as reports.
                if self.quorum.needs_votes() {
                    self.report_schedule.start(context, me, Timer::Periodic);
                }
                Node::Global(Box::new(Global::start(self, context)))
            }
        }
    }

    fn on_timer(&self, node: &mut Node, context: &mut impl Context<Self>, timer: Timer) {
        let me = context.me();
        match (timer, node) {
            (Timer::Periodic(due_time), Node::Member(member)) => {
                self.heartbeat_schedule.on_timer(context, me, due_time, Timer::Periodic);
                self.send_heartbeat(context, *member);
                self.heartbeat_schedule.on_completed(context, me, Timer::Periodic);
            }
            (Timer::Periodic(due_time), Node::Coordinator(coordinator)) => {
                self.report_schedule.on_timer(context, me, due_time, Timer::Periodic);
                coordinator.send_report(context);
                self.report_schedule.on_completed(context, me, Timer::Periodic);
            }
            (Timer::Periodic(due_time), Node::Global(global)) => {
                self.report_schedule.on_timer(context, me, due_time, Timer::Periodic);
                global.send_votes(self, context);
                self.report_schedule.on_completed(context, me, Timer::Periodic);
            }
            (Timer::Failover, Node::Coordinator(coordinator)) => {
                coordinator.on_failover_timer(self, context)
            }
            (Timer::ReportTimeout(region), Node::Global(global)) => {
                global.on_report_timeout(self, context, region)
            }
            (Timer::Failover | Timer::ReportTimeout(_), _) => (),
        }
    }

    fn on_message(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        match (node, message) {
            // Announcements can overtake each other. The one that was sent last counts.
            (Node::Member(member), Message::ActiveCoordinator(active_node))
                if sent >= member.announced_at =>
            {
                *member = Member { active_node: Some(active_node), announced_at: sent };
            }

            (Node::Coordinator(coordinator), Message::Heartbeat) => {
                coordinator.on_heartbeat(self, context, from, sent, false)
            }
            (Node::Coordinator(coordinator), Message::HeartbeatQuery) => {
                coordinator.on_heartbeat(self, context, from, sent, true)
            }
            (Node::Coordinator(_), Message::Leave) => context.subject_left(from, sent),
            (Node::Coordinator(coordinator), Message::ActiveCoordinator(active_node)) => {
                coordinator.on_active_coordinator(self, context, active_node);
            }
            (Node::Coordinator(coordinator), Message::Report(list)) => {
                coordinator.on_report(context, sent, list);
            }
            (Node::Coordinator(coordinator), Message::Verdict(vote)) => {
                coordinator.on_reported_verdict(context, sent, vote);
            }

            (Node::Global(global), Message::Report(list)) => {
                global.on_coordinator_alive(self, context, from);
                global.on_report(self, context, from, sent, list);
            }
            (Node::Global(global), Message::Verdict(vote)) => {
                global.on_coordinator_alive(self, context, from);
                global.on_reported_verdict(self, context, from, sent, vote);
            }
            (Node::Global(global), Message::Vote(vote)) => {
                global.on_vote(self, context, from, sent, vote)
            }
            (Node::Global(global), Message::VoteList(list)) => {
                global.on_vote_list(self, context, from, sent, list)
            }

            (Node::Member(_) | Node::Coordinator(_) | Node::Global(_), _) => (),
        }
    }

    fn begin_without(&self, node: &mut Node, context: &mut impl Context<Self>, member: NodeId) {
        match node {
            Node::Global(global) if context.now() == Time::ZERO => {
                global.begin_without(self, context, member)
            }
            _ => context.subject_left(member, Time::ZERO),
        }
    }

    fn leave(&self, _: &mut Node, context: &mut impl Context<Self>) {
        for coordinator in self.coordinators_of(context.cluster(), context.me()) {
            context.send(NodeId(coordinator), Message::Leave);
        }
    }

    fn on_verdict(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        member: NodeId,
        opinion: Opinion,
    ) {
        if let Node::Coordinator(coordinator) = node {
            coordinator.on_verdict(self, context, member, opinion);
        }
    }

    fn exchange(
        &self,
        view: &ClusterView<'_, Node>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let (Timer::Periodic(due_time), Node::Member(member)) = (timer, view.state) else {
            return None;
        };
        receivers.push(member.active_node?);
        Some(self.heartbeat_schedule.exchange(view.me, due_time))
    }

    fn postpone(&self, _: &mut Node, _: Timer, due: Time) -> Timer {
        Timer::Periodic(DueTime(due))
    }
}

impl Predictable for Hierarchical {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let cost = self.cost(cluster);
        let largest = self.regions.iter().map(|members| members.len()).max().unwrap_or(0);
        let Uplink { interval, report, .. } = self.uplink;
        let detection = if self.globals > 1 {
            DetectionModel::Unknown("several global monitors learn of a crash at different times")
        } else if self.capacity.is_some() {
            DetectionModel::Unknown("heartbeats and reports wait in a queue")
        } else {
            DetectionModel::Reports { interval, waits_for_next: report == Reporting::Periodic }
        };

        TopologyModel {
            traffic: Some(TrafficPattern {
                initiator: Initiator::Subject,
                observer_initiated: cost.messages - 1.0,
                on_events: EventTraffic::More("coordinators report each change at once"),
                received_per_observer: Some(largest as f64),
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection,
            no_false_positive_formula: "coordinators and global monitors both detect failures",
            ..TopologyModel::new(self.heartbeat_schedule, cost)
        }
    }
}

impl Hierarchical {
    fn cost(&self, cluster: Cluster) -> Cost {
        let Cluster { members, coordinators, globals, .. } = cluster;
        let [members, coordinators, globals] = [members, coordinators, globals].map(f64::from);
        let (regions, per_region) = (self.regions.len() as f64, f64::from(self.coordinators));

        // Costs are per member and heartbeat interval. Reports have an interval of their own.
        let share = |interval: Span| {
            self.heartbeat_schedule.interval.seconds() / interval.seconds() / members
        };
        let report_share = share(self.uplink.interval);
        let timeout_share = share(self.uplink.report_timeout());

        let voters = if self.quorum.needs_votes() { globals } else { 0.0 };
        let votes = voters * (globals - 1.0);
        let reports = (regions * (globals + per_region - 1.0) + votes) * report_share;
        let announcements = regions * (per_region - 1.0) / members;
        let failover_timers = if per_region > 1.0 { coordinators / members } else { 0.0 };
        let messages = 1.0 + reports + announcements;

        let handled = if self.capacity.is_some() { messages } else { 0.0 };
        let timers = (coordinators + voters) * report_share
            + failover_timers
            + regions * globals * timeout_share;
        let observer_bytes = coordinators * size_of::<Coordinator>() as f64
            + globals * (size_of::<Global>() as f64 + regions * Global::BYTES_PER_REGION);

        Cost {
            messages,
            events: 1.0 + messages + handled + timers,
            timers: (2.0 * coordinators + voters + regions * globals) / members,
            watches: per_region,
            bytes: per_region + observer_bytes / members,
            ..Cost::default()
        }
    }
}

#[cfg(test)]
mod tests;
