//! A node that probes others: which of its probes are open, and when the next ones are due.

use std::collections::BTreeSet;
use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::connections::Connections;
use super::{Message, Pull, Timer};
use crate::protocol::{Context, NodeId, NodeRole};
use crate::topologies::HeartbeatSchedule;
use crate::topologies::shared::monitors::{
    MonitorGroupState, MonitorMessage, MonitoredTopology, RoleChange,
};
use crate::topologies::shared::probes::Probes;

/// A monitor, or a member that watches the monitors.
#[derive(Debug)]
pub(crate) struct Prober {
    /// What it knows about the other monitors, if it is a monitor.
    pub(super) group: Option<MonitorGroupState>,
    /// Replies to earlier probes are for an earlier process.
    pub(super) started_at: Time,
    pub(super) connections: Connections,
    /// Whether the periodic timers are set. They continue until the node crashes, even if it
    /// becomes a standby.
    has_timers: bool,
    /// The id of the first node that it probes.
    first_subject: u32,
    /// By subject.
    pub(super) probes: Vec<Probes>,
    /// The subjects whose next probe is due, and waits for the end of the last one.
    pub(super) waiting: BTreeSet<NodeId>,
}

impl Prober {
    /// Starts a monitor. Unless it is a standby, it begins to probe all members.
    pub(super) fn start_monitor(config: &Pull, context: &mut impl Context<Pull>) -> Prober {
        let (group, change) = config.monitors.start(context);
        let members = context.cluster().range(NodeRole::Member);
        let mut prober = Prober::new(Some(group), members, context.now());
        prober.follow_role(config, context, change);
        prober
    }

    /// Starts a member that watches the monitors.
    pub(super) fn start_member(config: &Pull, context: &mut impl Context<Pull>) -> Prober {
        let (me, cluster) = (context.me(), context.cluster());
        for (number, monitor) in (0..).zip(cluster.all_monitors()) {
            context.watch(monitor);
            // The phases of this member are numbered. The monitors use the first ones to probe it.
            let others = cluster.monitors + number;
            config
                .heartbeat_schedule
                .start_nth(context, me, others, |due_time| Timer::Probe(monitor, due_time));
        }
        Prober::new(None, cluster.range(NodeRole::Monitor), context.now())
    }

    fn new(group: Option<MonitorGroupState>, subjects: Range<u32>, now: Time) -> Prober {
        Prober {
            has_timers: group.is_none(),
            group,
            started_at: now,
            connections: Connections::default(),
            first_subject: subjects.start,
            probes: vec![Probes::new(now); subjects.len()],
            waiting: BTreeSet::new(),
        }
    }

    /// Starts the timers for probes when the monitor becomes active for the first time.
    pub(super) fn follow_role(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        change: Option<RoleChange>,
    ) {
        if change == Some(RoleChange::Activated) && !self.has_timers {
            self.has_timers = true;
            let others = context.cluster().number(context.me());
            for member in context.cluster().all_members() {
                config
                    .heartbeat_schedule
                    .start_nth(context, member, others, |due_time| Timer::Probe(member, due_time));
            }
        }
    }

    #[inline]
    pub(super) fn is_active(&self) -> bool {
        self.group.as_ref().is_none_or(MonitorGroupState::is_active)
    }

    #[inline]
    pub(super) fn has_open_probe(&self, subject: NodeId) -> bool {
        !self.probes[self.number_of(subject)].are_closed()
    }

    /// When the last probe of a node was sent. Monitors also connect to each other, and such a peer
    /// is no subject.
    pub(super) fn last_probe(&self, node: NodeId) -> Option<Time> {
        Some(self.probes.get(node.0.wrapping_sub(self.first_subject) as usize)?.last_sent())
    }

    #[inline]
    pub(super) fn number_of(&self, subject: NodeId) -> usize {
        (subject.0 - self.first_subject) as usize
    }

    /// A probe was over at `end`. With a fixed delay, the next one follows after `interval`.
    pub(super) fn plan_next_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        (end, interval): (Time, Span),
    ) {
        let schedule = HeartbeatSchedule { interval, ..config.heartbeat_schedule };
        let owner = schedule_owner(context.me(), subject);
        schedule.repeat_after_delay_from(context, owner, end, |due_time| {
            Timer::Probe(subject, due_time)
        });

        // At a fixed rate, the next probe may be overdue already.
        if self.waiting.remove(&subject) && self.is_active() {
            self.send_probe(config, context, subject);
        }
    }
}

/// The member whose phase and jitter determine when `subject` is probed.
#[inline]
pub(super) fn schedule_owner(observer: NodeId, subject: NodeId) -> NodeId {
    // Members have lower ids than monitors.
    observer.min(subject)
}

impl MonitoredTopology for Pull {
    const MONITOR_TIMER: Timer = Timer::Monitor;

    fn monitor_message(message: MonitorMessage) -> Message {
        Message::Monitor(message)
    }
}
