//! Every member sends heartbeats to the monitors.
//!
//! This needs the fewest messages: one per member, interval and monitor. But each monitor must
//! handle the messages of all members, and a single monitor is a single point of failure.

mod messages;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt;

use super::shared::heartbeat_schedule::IntervalMode;
use super::shared::monitors::{
    MonitorGroupState, MonitorMessage, MonitoredTopology, Monitors, RoleChange,
};
use super::{
    Cost, DueTime, HeartbeatSchedule, Initiator, NodePart, Predictable, TopologyModel,
    TopologyReadContext, TrafficPattern, WaitsFor,
};
use crate::base::config::{TableReader, default, optional};
use crate::base::units::time::{Span, Time};
use crate::engine::monitoring::grid_at_or_after;
use crate::engine::protocol::cluster::{Cluster, NodeId};
use crate::engine::protocol::exchange::{
    ClusterView, Exchange, IntervalStart, Reply, ReplyMeaning, RoundTimes,
};
use crate::engine::protocol::{Context, Opinion, Properties, ResumeOrder, Topology};
use messages::{MESSAGE_KINDS, Message, PackedMessage, number_after};

crate::table! {
    /// Every node sends heartbeats to one or more monitors.
    pub struct Centralized(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        #[serde(flatten)]
        monitors: Monitors,
        /// Whether monitors acknowledge each heartbeat, as when a lease is renewed. Doubles the
        /// messages.
        acknowledge: bool = default(false),
        /// How long a node waits for the acknowledgement. Only with `schedule = "fixed-delay"`.
        ack_timeout: Option<Span> = optional::<Span>().above(0).or("`interval`")
            => (acknowledge && heartbeat_schedule.schedule == IntervalMode::FixedDelay)
                .then_some(ack_timeout.unwrap_or(heartbeat_schedule.interval)),
        /// Whether the monitor chooses the time of the next heartbeat, and announces it in its
        /// acknowledgement.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        announce: bool = default(false),
        /// Whether a heartbeat after the timeout is refused, even before the next check. Only with
        /// `acknowledge`.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        expiry_is_final: bool = default(false),
        /// A node leaves if its application does no work for this long. It returns when the
        /// application works again.
        stall_limit: Option<Span> = optional().above(0),
        /// How often a node checks that any acknowledgement has arrived. Otherwise it closes its
        /// connection.
        connection_check: Option<Span> = optional().above(0),
        #[serde(skip)]
        has_leaves: bool
            => context.has_leaves || stall_limit.is_some() || connection_check.is_some(),
    }
    check Centralized::check;
}

/// `None` for members that need no memory: their heartbeats go to all monitors without a reply.
pub(crate) type State = Option<Box<RoleState>>;

/// The state of a member or of a monitor.
#[derive(Debug)]
pub(crate) enum RoleState {
    /// A member.
    Member(MemberState),
    /// A monitor.
    Monitor(MonitorState),
}

/// The state of a monitor.
#[derive(Debug)]
pub(crate) struct MonitorState {
    group: MonitorGroupState,
    /// Members that have not sent a heartbeat since this monitor took over and announced that.
    no_heartbeat_since_takeover: BTreeSet<NodeId>,
}

/// The state of a member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemberState {
    /// The monitor that receives the heartbeats, if there are standbys.
    active_node: NodeId,
    /// The number of the last heartbeat.
    last_heartbeat: u32,
    /// When it was sent, or else when the member started. The fast path does not update this.
    last_sent: Time,
    /// Whether a monitor has replied to it.
    is_acknowledged: bool,
    /// When the next heartbeat is due. Timers for other times are outdated, if heartbeats wait for
    /// replies.
    next_heartbeat: DueTime,
}

/// The time of the next heartbeat, or `MONITOR_TIMER`. One type for both keeps events small.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct HeartbeatTimer(DueTime);

/// The timer of [`Monitors`].
const MONITOR_TIMER: HeartbeatTimer = HeartbeatTimer(DueTime(Time::NEVER));

impl MonitoredTopology for Centralized {
    const MONITOR_TIMER: HeartbeatTimer = MONITOR_TIMER;

    fn monitor_message(message: MonitorMessage) -> PackedMessage {
        PackedMessage::pack(Message::Monitor(message))
    }
}

impl fmt::Debug for HeartbeatTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == MONITOR_TIMER {
            f.write_str("MonitorTimer")
        } else {
            f.debug_tuple("HeartbeatTimer").field(&self.0).finish()
        }
    }
}

impl Centralized {
    fn check(&mut self, table: &TableReader<'_>, context: &TopologyReadContext<'_>) {
        let waits_for_reply = self.ack_timeout.is_some();
        if table.has("ack_timeout") && !waits_for_reply {
            let reason =
                "`ack_timeout` has no effect, because the next heartbeat does not wait for a reply";
            let help =
                "write acknowledge = true and schedule = \"fixed-delay\", or remove ack_timeout";
            table.report_unused("ack_timeout", reason, help);
        }

        if self.expiry_is_final && !self.acknowledge {
            let reason = "without replies, a monitor cannot refuse a heartbeat";
            table.report(
                "expiry_is_final",
                reason,
                "write acknowledge = true, or remove expiry_is_final",
            );
        }

        if context.heartbeats_by == NodePart::Application && self.stall_limit.is_some() {
            let reason = "only a thread that goes on in a stall can notice its length";
            table.report("stall_limit", reason, "remove stall_limit or cluster.heartbeats_by");
        }

        if let Some(check) = self.connection_check
            && (!self.acknowledge || check <= self.heartbeat_schedule.interval_range().max)
        {
            let reason = "no acknowledgement would arrive between two checks";
            let help = "write acknowledge = true, and make connection_check longer than interval";
            table.report("connection_check", reason, help);
        }

        if self.announce && (!waits_for_reply || self.heartbeat_schedule.has_no_jitter()) {
            let reason = "`announce` needs jitter, and heartbeats that wait for a reply";
            let help = "write acknowledge = true, schedule = \"fixed-delay\" and jitter = [-0.1, \
                0.1], or remove announce";
            table.report("announce", reason, help);
        } else if self.announce && self.monitors.active_count() > 1 {
            let reason = "with several active monitors, each would announce a different time";
            table.report("announce", reason, "write monitors = 1, or redundancy = \"standby\"");
        }
    }

    fn start_member(&self, context: &mut impl Context<Self>) -> State {
        let me = context.me();
        if self.monitors.are_watched() {
            for monitor in context.cluster().all_monitors() {
                context.watch(monitor);
            }
        }

        let mut next = DueTime(Time::ZERO);
        self.heartbeat_schedule.start(context, me, |due_time| {
            next = due_time;
            HeartbeatTimer(due_time)
        });
        if !self.members_keep_state() {
            return None;
        }

        // At the start of the run the first monitor is active. After a restart, a member must ask.
        if self.monitors.have_standbys() && context.now() > Time::ZERO {
            request_active_monitor(context);
        }
        let member_state = MemberState {
            active_node: context.cluster().monitor(0),
            last_heartbeat: 0,
            last_sent: context.now(),
            is_acknowledged: true,
            next_heartbeat: next,
        };
        Some(Box::new(RoleState::Member(member_state)))
    }

    /// Sends the heartbeat of a member without state.
    #[inline]
    fn send_heartbeat(&self, context: &mut impl Context<Self>, due_time: DueTime) {
        let me = context.me();
        self.heartbeat_schedule.on_timer(context, me, due_time, HeartbeatTimer);
        for monitor in context.cluster().all_monitors() {
            context.send(monitor, PackedMessage::pack(Message::Heartbeat(0)));
        }
        self.heartbeat_schedule.on_completed(context, me, HeartbeatTimer);
    }

    /// Sends the heartbeat of a monitor, if members watch the monitors.
    #[inline(never)]
    fn send_heartbeat_to_members(&self, context: &mut impl Context<Self>, due_time: DueTime) {
        let me = context.me();
        self.heartbeat_schedule.on_timer(context, me, due_time, HeartbeatTimer);
        for member in context.cluster().all_members() {
            send(context, member, Message::Heartbeat(0));
        }
        self.heartbeat_schedule.on_completed(context, me, HeartbeatTimer);
    }

    /// Sends the heartbeat of a member that waits for replies, or that sends to the active monitor
    /// only.
    #[inline(never)]
    fn send_heartbeat_with_state(
        &self,
        member_state: &mut MemberState,
        context: &mut impl Context<Self>,
        due_time: DueTime,
    ) {
        let me = context.me();
        self.heartbeat_schedule.on_timer(context, me, due_time, HeartbeatTimer);
        if self.ack_timeout.is_some() && due_time != member_state.next_heartbeat {
            return; // This timer is outdated.
        }

        // The last heartbeat got no reply, so a standby may have taken over.
        if self.monitors.have_standbys() && !member_state.is_acknowledged {
            request_active_monitor(context);
        }

        member_state.last_heartbeat = number_after(member_state.last_heartbeat, 1);
        member_state.last_sent = context.now();
        // If monitors never reply, there is nothing to wait for.
        member_state.is_acknowledged = !self.acknowledge;
        let heartbeat = Message::Heartbeat(member_state.last_heartbeat);
        if self.monitors.have_standbys() {
            send(context, member_state.active_node, heartbeat);
        } else {
            for monitor in context.cluster().all_monitors() {
                send(context, monitor, heartbeat);
            }
        }

        match self.ack_timeout {
            None => self.heartbeat_schedule.on_completed(context, me, HeartbeatTimer),
            Some(timeout) => {
                // A reply exactly at the timeout is still in time.
                let next = (context.now() + timeout).just_after();
                // No heartbeat is due that late, so this timer cannot be confused with the one that
                // a reply sets.
                member_state.next_heartbeat = DueTime(Time::AFTER_ANY_RUN + next.since_start());
                context.wake_at(next, HeartbeatTimer(member_state.next_heartbeat));
            }
        }
    }

    /// A member receives a reply or the announcement of a monitor.
    fn on_message_to_member(
        &self,
        member_state: &mut MemberState,
        context: &mut impl Context<Self>,
        sent: Time,
        message: Message,
    ) {
        match message {
            Message::Monitor(MonitorMessage::ActiveMonitor(active_node)) => {
                member_state.active_node = active_node
            }
            // Only the first reply to the latest heartbeat counts, or each would set a timer.
            Message::Reply(number)
                if number == member_state.last_heartbeat && !member_state.is_acknowledged =>
            {
                member_state.is_acknowledged = true;
                let me = context.me();
                if self.announce {
                    // The monitor has calculated the same time when it sent the reply.
                    let next =
                        context.now() + self.heartbeat_schedule.draw_interval(context, me, sent);
                    member_state.next_heartbeat = DueTime(next);
                    context.wake_at(next, HeartbeatTimer(member_state.next_heartbeat));
                } else if self.ack_timeout.is_some() {
                    self.heartbeat_schedule.on_completed(context, me, |due_time| {
                        member_state.next_heartbeat = due_time;
                        HeartbeatTimer(due_time)
                    });
                }
            }
            _ => (),
        }
    }

    /// A monitor receives a heartbeat, and replies or redirects the member to the active monitor if
    /// necessary.
    #[inline(never)]
    fn on_heartbeat(
        &self,
        monitor_state: &mut MonitorState,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        number: u32,
    ) {
        // A standby watches nobody. It names the active monitor, if it knows that.
        if let Some(active_node) = monitor_state.group.standby_for() {
            if let Some(active_node) = active_node {
                send(context, from, Message::Monitor(MonitorMessage::ActiveMonitor(active_node)));
            }
            return;
        }
        monitor_state.no_heartbeat_since_takeover.remove(&from);

        // The member may have closed its connection by now. The monitor cannot learn of that
        // sooner, so the member needs no timer for its checks.
        let interval = self.heartbeat_schedule.interval;
        let previous_sent = Time::ZERO + (sent.since_start().max(interval) - interval);
        if self.has_closed_connection(context, from, previous_sent) {
            return context.subject_left(from, context.now());
        }

        context.heartbeat_received(from, sent);
        if self.announce {
            let period = self.heartbeat_schedule.draw_interval(context, from, context.now());
            context.next_heartbeat_announced(from, sent, period);
        }
        if self.acknowledge {
            send(context, from, Message::Reply(number));
        }
    }

    /// Whether a member has made two checks since it read its last acknowledgement.
    fn has_closed_connection(
        &self,
        context: &impl Context<Self>,
        member: NodeId,
        last_read: Time,
    ) -> bool {
        let Some(period) = self.connection_check else { return false };
        // The checks of the members are spread evenly over the period.
        let phase = period.scaled(f64::from(member.0) / f64::from(context.cluster().members));
        grid_at_or_after(phase, period, last_read) + period < context.now()
    }

    /// Handles all messages except heartbeats to a monitor without standbys and replies.
    #[inline(never)]
    fn on_other_message(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        message: Message,
    ) {
        match (state.as_deref_mut(), message) {
            (Some(RoleState::Monitor(monitor_state)), Message::Heartbeat(number)) => {
                self.on_heartbeat(monitor_state, context, (from, sent), number);
            }
            (Some(RoleState::Monitor(monitor_state)), Message::Monitor(message)) => {
                let change = self.monitors.on_monitor_message(
                    &mut monitor_state.group,
                    context,
                    (from, sent),
                    message,
                );
                self.announce_role(&mut monitor_state.no_heartbeat_since_takeover, context, change);
            }
            (_, Message::Leave) => context.subject_left(from, sent),
            // From a monitor that members watch.
            (Some(RoleState::Member(_)), Message::Heartbeat(_)) => {
                context.heartbeat_received(from, sent)
            }
            (Some(RoleState::Member(member_state)), message) => {
                self.on_message_to_member(member_state, context, sent, message)
            }
            _ => (),
        }
    }

    #[inline(never)]
    fn on_monitor_timer(&self, monitor_state: &mut MonitorState, context: &mut impl Context<Self>) {
        let change = self.monitors.on_timer(&mut monitor_state.group, context);
        self.announce_role(&mut monitor_state.no_heartbeat_since_takeover, context, change);
    }

    /// Whether members need memory: for the active monitor, or for replies.
    #[inline]
    fn members_keep_state(&self) -> bool {
        self.acknowledge || self.monitors.have_standbys()
    }

    /// Tells the members which monitor is active, until each has sent a heartbeat to it.
    fn announce_role(
        &self,
        no_heartbeat: &mut BTreeSet<NodeId>,
        context: &mut impl Context<Self>,
        change: Option<RoleChange>,
    ) {
        match change {
            // At the start, all members know the active monitor.
            Some(RoleChange::Activated)
                if self.monitors.have_standbys() && context.now() > Time::ZERO =>
            {
                no_heartbeat.extend(context.cluster().all_members());
                announce_active_monitor(context, no_heartbeat.iter().copied());
            }
            Some(RoleChange::Confirmed) => {
                announce_active_monitor(context, no_heartbeat.iter().copied())
            }
            Some(RoleChange::Deactivated) => no_heartbeat.clear(),
            Some(RoleChange::Activated) | None => (),
        }
    }
}

/// Sends a message on a path that is not performance-critical.
#[inline(never)]
fn send(context: &mut impl Context<Centralized>, to: NodeId, message: Message) {
    context.send(to, PackedMessage::pack(message));
}

/// Tells members that this monitor is active.
fn announce_active_monitor(
    context: &mut impl Context<Centralized>,
    members: impl Iterator<Item = NodeId>,
) {
    let me = context.me();
    for member in members {
        send(context, member, Message::Monitor(MonitorMessage::ActiveMonitor(me)));
    }
}

fn request_active_monitor(context: &mut impl Context<Centralized>) {
    for monitor in context.cluster().all_monitors() {
        send(context, monitor, Message::Monitor(MonitorMessage::RoleRequest));
    }
}

impl Topology for Centralized {
    type Node = State;
    type Message = PackedMessage;
    type Timer = HeartbeatTimer;
    type PayloadItem = ();

    fn cluster(&self, members: u32) -> Cluster {
        self.monitors.cluster(members)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        let of_monitors = self.monitors.properties(cluster, &self.heartbeat_schedule);
        Properties {
            // The fast path does not know that a heartbeat can be too late for the connection.
            has_exchanges: of_monitors.has_exchanges && self.connection_check.is_none(),
            reacts_to_verdicts: self.monitors.need_votes() || self.monitors.have_standbys(),
            expiry_is_final: self.expiry_is_final,
            stall_limit: self.stall_limit,
            leave_takes: Some(Span::ZERO),
            // Otherwise members also receive messages from monitors.
            supports_channels: !self.acknowledge && !self.monitors.have_standbys(),
            ..of_monitors
        }
    }

    fn message_kinds(&self) -> &'static [&'static str] {
        // The last kind is that of a leave.
        if self.has_leaves { MESSAGE_KINDS } else { &MESSAGE_KINDS[..MESSAGE_KINDS.len() - 1] }
    }

    #[inline]
    fn message_kind(message: &PackedMessage) -> usize {
        message.kind()
    }

    fn start(&self, context: &mut impl Context<Self>) -> State {
        if context.cluster().is_member(context.me()) {
            return self.start_member(context);
        }

        let (group, change) = self.monitors.start(context);
        let mut no_heartbeat = BTreeSet::new();
        self.announce_role(&mut no_heartbeat, context, change);
        if self.monitors.are_watched() {
            self.heartbeat_schedule.start(context, context.me(), HeartbeatTimer);
        }
        Some(Box::new(RoleState::Monitor(MonitorState {
            group,
            no_heartbeat_since_takeover: no_heartbeat,
        })))
    }

    fn on_timer(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        HeartbeatTimer(due_time): HeartbeatTimer,
    ) {
        match state.as_deref_mut() {
            None => self.send_heartbeat(context, due_time),
            Some(RoleState::Member(member_state)) => {
                self.send_heartbeat_with_state(member_state, context, due_time)
            }
            Some(RoleState::Monitor(_))
                if self.monitors.are_watched() && HeartbeatTimer(due_time) != MONITOR_TIMER =>
            {
                self.send_heartbeat_to_members(context, due_time);
            }
            Some(RoleState::Monitor(monitor_state)) => {
                self.on_monitor_timer(monitor_state, context)
            }
        }
    }

    fn on_message(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: PackedMessage,
    ) {
        match message.unpack() {
            // This is nearly every message of a large run, so all other code stays out of line.
            Message::Heartbeat(_) if !self.members_keep_state() => {
                context.heartbeat_received(from, sent)
            }
            message => self.on_other_message(state, context, (from, sent), message),
        }
    }

    fn begin_without(&self, state: &mut State, context: &mut impl Context<Self>, member: NodeId) {
        let group = match state.as_deref_mut() {
            Some(RoleState::Monitor(monitor_state)) => Some(&mut monitor_state.group),
            _ => None,
        };
        self.monitors.begin_without(group, context, member);
    }

    fn leave(&self, _: &mut State, context: &mut impl Context<Self>) {
        for monitor in context.cluster().all_monitors() {
            send(context, monitor, Message::Leave);
        }
    }

    fn on_resumed(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        _: Span,
        order: ResumeOrder,
    ) {
        // If timers come first, the member checks its connection before it reads what has arrived.
        if let Some(RoleState::Member(member)) = state.as_deref()
            && order == ResumeOrder::TimersFirst
            && self.has_closed_connection(context, context.me(), member.last_sent)
        {
            self.leave(state, context);
        }
    }

    fn on_verdict(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        let Some(RoleState::Monitor(monitor_state)) = state.as_deref_mut() else {
            return self.monitors.on_verdict(None, context, subject, opinion);
        };
        self.monitors.on_verdict(Some(&mut monitor_state.group), context, subject, opinion);

        if opinion == Opinion::Dead && monitor_state.no_heartbeat_since_takeover.remove(&subject) {
            // It may be alive and send heartbeats to another monitor, because it missed the
            // announcement.
            announce_active_monitor(context, [subject].into_iter());
        }
    }

    #[inline]
    fn exchange(
        &self,
        view: &ClusterView<'_, State>,
        timer: HeartbeatTimer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let HeartbeatTimer(due_time) = timer;
        let mut exchange = self.heartbeat_schedule.exchange(view.me, due_time);

        match view.state.as_deref() {
            Some(RoleState::Monitor(_)) if timer == MONITOR_TIMER => return None,
            Some(RoleState::Monitor(_)) => receivers.extend(view.cluster.all_members()),
            Some(RoleState::Member(member))
                if self.ack_timeout.is_some() && due_time != member.next_heartbeat =>
            {
                // This timer is outdated.
                return None;
            }
            Some(RoleState::Member(_)) => {
                receivers.extend(view.cluster.all_monitors());
                let kind = PackedMessage::pack(Message::Reply(0)).kind();
                exchange.reply = Some(Reply {
                    kind,
                    meaning: ReplyMeaning::Acknowledgement,
                    timeout: self.ack_timeout,
                });
                let complete =
                    if self.announce { IntervalStart::Announcement } else { IntervalStart::Reply };
                exchange.interval_start = self.heartbeat_schedule.interval_start(complete);
            }
            None => receivers.extend(view.cluster.all_monitors()),
        }
        Some(exchange)
    }

    fn postpone(&self, state: &mut State, _: HeartbeatTimer, due: Time) -> HeartbeatTimer {
        if let Some(RoleState::Member(member)) = state.as_deref_mut() {
            member.next_heartbeat = DueTime(due);
        }
        HeartbeatTimer(DueTime(due))
    }

    fn on_rounds_counted(
        &self,
        state: &mut State,
        _: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        // The numbers matter after a restart, when a late reply to the earlier process can arrive.
        if let Some(RoleState::Member(member)) = state.as_deref_mut() {
            member.last_heartbeat = number_after(member.last_heartbeat, rounds.sent.len() as u32);
        }
    }

    fn timer_rank(timer: &HeartbeatTimer) -> u64 {
        u64::from(*timer == MONITOR_TIMER)
    }
}

impl Predictable for Centralized {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let traffic = self.monitors.traffic_pattern(cluster, Initiator::Subject);
        let active = f64::from(self.monitors.active_count());
        TopologyModel {
            has_single_observer: self.monitors.active_count() == 1 && !self.monitors.are_watched(),
            longest_delay: self
                .connection_check
                .map(|check| check - self.heartbeat_schedule.interval),
            announced_interval: self.announce.then(|| self.heartbeat_schedule.interval_range()),
            next_heartbeat_waits_for: self.ack_timeout.map_or(WaitsFor::Nothing, WaitsFor::Reply),
            traffic: Some(TrafficPattern {
                replies: if self.acknowledge { active } else { 0.0 },
                // Monitors send heartbeats to all members, whether they are up or not.
                observer_initiated: traffic.observer_initiated + self.monitors.watches_per_member()
                    - active,
                ..traffic
            }),
            detection: self.monitors.detection_model(false),
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Centralized {
    fn cost(&self, cluster: Cluster) -> Cost {
        let members = f64::from(cluster.members);
        let active = f64::from(self.monitors.active_count());
        let standbys = f64::from(self.monitors.standby_count());

        let handled = self.monitors.handled_share(members, self.heartbeat_schedule.interval);
        let replies = if self.acknowledge { active * handled.unwrap_or(1.0) } else { 0.0 };
        // From the active monitor to the standbys.
        let announcements = standbys / members;
        let watches = self.monitors.watches_per_member();
        let heartbeats_to_members = watches - active;
        // A heartbeat that waits for a reply needs a second timer for the timeout.
        let timers = if self.ack_timeout.is_some() { 2.0 } else { 1.0 };

        Cost {
            messages: watches + replies + announcements,
            events: timers
                + active * (1.0 + handled.unwrap_or(0.0))
                + heartbeats_to_members
                + replies
                + 2.0 * announcements,
            timers: if self.ack_timeout.is_some() { 2.0 } else { 0.0 },
            bytes: if self.members_keep_state() { size_of::<RoleState>() as f64 } else { 0.0 },
            watches,
            reserved_watches: standbys,
            ..Cost::default()
        }
    }
}
