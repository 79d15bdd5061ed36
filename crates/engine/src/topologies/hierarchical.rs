//! A hierarchy: each region has a coordinator that watches its members, and reports the dead ones
//! to a global monitor. Only the global monitor declares a member dead for the cluster.
//!
//! ```text
//! n0 ──Heartbeat──▶ ┌─────────────┐ ──Change: n1 is dead───▶ ┌────────────────┐
//! n1 ✕              │ coordinator │                          │ global monitor │
//! n2 ──Heartbeat──▶ └─────────────┘ ──Report: [n1]─────────▶ └────────────────┘
//! ```
//!
//! 1. The coordinator passes each heartbeat to its detector, as a central monitor does.
//! 2. When the detector finds a member dead or alive again, `on_opinion` sends a `Change`. Because
//!    that can be lost, a `Report` of all dead members follows in every interval.
//! 3. The global monitor adopts these opinions, and calls `declare_dead` or `declare_alive`. If
//!    there are several global monitors, they vote first.
//!
//! A region can also have standby coordinators, one of which takes over when reports stay away.
//! This file shows which role gets which message. Each role then has a file of its own.
//!
//! Heartbeats stay in their region, so no node must handle all of them, and there is little traffic
//! between regions. But a crash takes longer to reach the global monitors, and if the coordinators
//! of a region fail, nobody watches it.

mod coordinator;
mod global;
mod keys;
mod member;
mod predictions;
mod reported_deaths;
#[cfg(test)]
mod tests;
mod traffic;
mod uplink;

use hbsim_base::units::Time;

use super::DueTime;
use super::shared::quorum::Vote;
use crate::protocol::{
    Cluster, Context, NodeId, NodeRole, Opinion, PayloadId, Properties, Topology,
};
pub(crate) use coordinator::Coordinator;
pub(crate) use global::Global;
pub use global::SilentRegion;
pub use keys::Hierarchical;
use member::Member;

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
    Change(Vote),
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
    /// A standby checks whether the active coordinator is silent, and it should take over.
    Failover,
    /// A global monitor checks whether this region has stopped reporting. With `silent_region =
    /// "dead"`, it then considers all members of the region dead.
    ReportTimeout(u32),
}

/// What a node remembers.
#[derive(Clone, Debug)]
pub(crate) enum Node {
    Member(Member),
    Coordinator(Box<Coordinator>),
    Global(Box<Global>),
}

impl Topology for Hierarchical {
    type Node = Node;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = NodeId;

    fn start(&self, context: &mut impl Context<Self>) -> Node {
        let (me, cluster) = (context.me(), context.cluster());
        match cluster.role(me) {
            NodeRole::Monitor => unreachable!("a hierarchy has no plain monitors"),
            NodeRole::Member => {
                self.heartbeat_schedule.start(context, me, Timer::Periodic);
                Node::Member(Member::start(self, context))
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
                self.heartbeat_schedule.repeat_at_fixed_rate(
                    context,
                    me,
                    due_time,
                    Timer::Periodic,
                );
                member.send_heartbeat(self, context);
                self.heartbeat_schedule.repeat_after_fixed_delay(context, me, Timer::Periodic);
            }
            (Timer::Periodic(due_time), Node::Coordinator(coordinator)) => {
                self.report_schedule.repeat_at_fixed_rate(context, me, due_time, Timer::Periodic);
                coordinator.send_report(context);
                self.report_schedule.repeat_after_fixed_delay(context, me, Timer::Periodic);
            }
            (Timer::Periodic(due_time), Node::Global(global)) => {
                self.report_schedule.repeat_at_fixed_rate(context, me, due_time, Timer::Periodic);
                global.send_votes(self, context);
                self.report_schedule.repeat_after_fixed_delay(context, me, Timer::Periodic);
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
            (Node::Member(member), Message::ActiveCoordinator(active_node)) => {
                member.on_active_coordinator(active_node, sent)
            }

            (Node::Coordinator(coordinator), Message::Heartbeat | Message::HeartbeatQuery) => {
                let is_query = matches!(message, Message::HeartbeatQuery);
                coordinator.on_heartbeat(self, context, from, sent, is_query)
            }
            (Node::Coordinator(_), Message::Leave) => context.subject_left(from, sent),
            (Node::Coordinator(coordinator), Message::ActiveCoordinator(active_node)) => {
                coordinator.on_active_coordinator(self, context, active_node);
            }
            (Node::Coordinator(coordinator), Message::Report(list)) => {
                coordinator.on_report(context, sent, list);
            }
            (Node::Coordinator(coordinator), Message::Change(vote)) => {
                coordinator.on_reported_change(context, sent, vote);
            }

            (Node::Global(global), Message::Report(list)) => {
                global.on_coordinator_alive(self, context, from);
                global.on_report(self, context, from, sent, list);
            }
            (Node::Global(global), Message::Change(vote)) => {
                global.on_coordinator_alive(self, context, from);
                global.on_reported_change(self, context, from, sent, vote);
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

    fn on_opinion(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        member: NodeId,
        opinion: Opinion,
    ) {
        if let Node::Coordinator(coordinator) = node {
            coordinator.on_opinion(self, context, member, opinion);
        }
    }

    // The rest is about planned leaves, and what the engine must know before the run.

    fn leave(&self, _: &mut Node, context: &mut impl Context<Self>) {
        for coordinator in self.coordinators_of(context.cluster(), context.me()) {
            context.send(NodeId(coordinator), Message::Leave);
        }
    }

    fn on_planned_absence(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        match node {
            // At the start of the run, no report has come yet. Later, the reports say who is away.
            Node::Global(global) if context.now() == Time::ZERO => {
                global.on_planned_absence(self, context, member)
            }
            _ => context.subject_left(member, Time::ZERO),
        }
    }

    fn cluster(&self, members: u32) -> Cluster {
        let coordinators = self.regions.len() as u32 * self.coordinators;
        Cluster { members, monitors: 0, coordinators, globals: self.globals }
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        self.properties_of_keys(cluster)
    }
}
