//! The monitors probe each member, and the member replies.
//!
//! This needs twice as many messages as heartbeats that members push. But the monitor knows which
//! reply is missing, and it detects a crashed process at once if the host refuses the connection.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::shared::heartbeat_schedule::IntervalMode;
use super::shared::monitors::{
    MonitorGroupState, MonitorMessage, MonitoredTopology, Monitors, RoleChange,
};
use super::shared::probes::Probes;
use super::{
    Cost, DueTime, EventTraffic, HeartbeatSchedule, Initiator, NodePart, Predictable,
    TopologyModel, TopologyReadContext, TrafficPattern, WaitsFor,
};
use crate::base::config::{Keyword, TableReader, optional};
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::cluster::{Cluster, NodeId, NodeRole};
use crate::engine::protocol::exchange::{
    ClusterView, Exchange, IntervalStart, Reply, ReplyMeaning,
};
use crate::engine::protocol::{
    Context, DisconnectPolicy, MissedReply, Opinion, Properties, Topology,
};

crate::table! {
    /// Monitors probe each node, and the node replies.
    pub struct Pull(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        #[serde(flatten)]
        monitors: Monitors,
        /// How long a monitor waits for a reply. Only the detector `unanswered` counts later ones.
        /// The next probe waits for this one to end.
        probe_timeout: Span = optional::<Span>().above(0).or("`\"1s\"`, at most `interval`")
            => probe_timeout.unwrap_or(Span::SECOND.min(heartbeat_schedule.interval)),
        /// How long a monitor waits for its connection. `probe_timeout` then starts when the
        /// connection is open. Only with `connection = "per-request"`.
        pub connect_within: Option<Span> = optional().above(0).or("part of `probe_timeout`"),
        /// The interval after a probe that has failed. Only with `schedule = "fixed-delay"`.
        retry_interval: Option<Span> = optional().above(0).or("`interval`"),
        #[serde(skip)]
        answered_by: NodePart => context.heartbeats_by,
        /// How a node says that it leaves: in its replies, or at once in a message of its own.
        leave_by: Option<LeaveBy> = optional().or("`\"reply\"` if the process or the application \
            replies"),
        /// Set if nodes leave as planned.
        #[serde(skip)]
        leaves: Option<LeaveBy>
            => context.has_leaves.then(|| leave_by.unwrap_or(usual_leave(answered_by))),
    }
    check Pull::check;
}

/// The kernel cannot say in its reply that a node leaves.
fn usual_leave(answered_by: NodePart) -> LeaveBy {
    if answered_by.is_kernel() { LeaveBy::Message } else { LeaveBy::Reply }
}

/// How a monitor learns of a planned leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum LeaveBy {
    /// From the reply to its next probe, as with `disable-on-404` in HAProxy. The node must stay
    /// until then.
    Reply,
    /// The node deregisters, as a pod that is deleted.
    Message,
}

impl Keyword for LeaveBy {}

/// `None` for nodes that do not probe others.
pub(crate) type State = Option<Box<Prober>>;

/// The state of a node that probes others: a monitor, or a member that watches the monitors.
#[derive(Debug)]
pub(crate) struct Prober {
    /// What it knows about the other monitors, if it is a monitor.
    group: Option<MonitorGroupState>,
    /// Whether the periodic timers are set. They continue until the node crashes, even if it
    /// becomes a standby.
    has_timers: bool,
    /// The id of the first node that it probes.
    first_subject: u32,
    /// Replies to earlier probes are for an earlier process.
    started_at: Time,
    /// By subject.
    probes: Vec<Probes>,
    /// The subjects whose next probe is due, and waits for the end of the last one.
    waiting: BTreeSet<NodeId>,
    /// When the last probe of a subject got its connection, if that has a timeout of its own.
    connected_at: BTreeMap<NodeId, Time>,
}

impl Prober {
    fn new(group: Option<MonitorGroupState>, subjects: Range<u32>, now: Time) -> Box<Prober> {
        Box::new(Prober {
            has_timers: group.is_none(),
            group,
            first_subject: subjects.start,
            started_at: now,
            probes: vec![Probes::new(now); subjects.len()],
            waiting: BTreeSet::new(),
            connected_at: BTreeMap::new(),
        })
    }

    fn is_active(&self) -> bool {
        self.group.as_ref().is_none_or(MonitorGroupState::is_active)
    }

    /// Closes the probe that was sent at `requested_at`. Returns false if it was closed already.
    fn close(&mut self, subject: NodeId, requested_at: Time) -> bool {
        let number = self.number_of(subject);
        self.probes[number].close(requested_at)
    }

    fn number_of(&self, subject: NodeId) -> usize {
        (subject.0 - self.first_subject) as usize
    }
}

/// The messages.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// Asks whether a node is alive.
    ProbeRequest,
    /// The reply to the probe that was sent at this time.
    ProbeReply(Time),
    /// The same from a node that leaves.
    LastReply(Time),
    /// The sender leaves.
    Leave,
    /// About votes and roles of monitors.
    Monitor(MonitorMessage),
}

/// The names of the kinds of messages. That of a leave comes last.
const MESSAGE_KINDS: &[&str] = &["request", "reply", "vote", "role", "role_request", "leave"];

/// What a node sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next probe of this node is due.
    Probe(NodeId, DueTime),
    /// The reply of this node to the probe that was sent at this time is late.
    ProbeTimeout(NodeId, Time),
    /// The same, counted from the time at which its connection was open.
    ReplyTimeout(NodeId, Time),
    /// The timer of `Monitors`.
    Monitor,
}

impl MonitoredTopology for Pull {
    const MONITOR_TIMER: Timer = Timer::Monitor;

    fn monitor_message(message: MonitorMessage) -> Message {
        Message::Monitor(message)
    }
}

impl Pull {
    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        if self.retry_interval.is_some()
            && self.heartbeat_schedule.schedule == IntervalMode::FixedRate
        {
            let reason = "at a fixed rate, the next probe does not depend on the last one";
            table.report(
                "retry_interval",
                reason,
                "write schedule = \"fixed-delay\", or remove retry_interval",
            );
        }

        if self.leave_by == Some(LeaveBy::Reply) && self.answered_by.is_kernel() {
            let help = "write leave_by = \"message\", or cluster.heartbeats_by = \"process\"";
            table.report("leave_by", "the host cannot say in its reply that a node leaves", help);
        }
    }

    /// Whether the time until the next probe depends on how the last one has failed.
    fn has_irregular_probes(&self) -> bool {
        self.probes_can_wait() || self.connect_within.is_some() || self.retry_interval.is_some()
    }

    /// How long a probe of a machine that is down takes.
    fn first_timeout(&self) -> Span {
        self.connect_within.unwrap_or(self.probe_timeout)
    }

    /// Whether a probe can still be open when the next one is due.
    fn probes_can_wait(&self) -> bool {
        let longest = self.connect_within.unwrap_or_default() + self.probe_timeout;
        self.heartbeat_schedule.schedule == IntervalMode::FixedRate
            && longest > self.heartbeat_schedule.interval
    }

    fn send_probe(&self, prober: &mut Prober, context: &mut impl Context<Self>, member: NodeId) {
        let (now, number) = (context.now(), prober.number_of(member));
        if self.probes_can_wait() && !prober.probes[number].are_closed() {
            // `plan_next_probe` sends it when the open probe has ended.
            prober.waiting.insert(member);
            return;
        }

        prober.probes[number].open(now);
        prober.connected_at.remove(&member);
        context.send(member, Message::ProbeRequest);
        // A reply exactly at the timeout is still in time.
        context
            .wake_at((now + self.first_timeout()).just_after(), Timer::ProbeTimeout(member, now));
    }

    /// A reply has arrived. Returns false if its probe has ended already.
    #[inline]
    fn complete_probe(
        &self,
        prober: &mut Prober,
        context: &mut impl Context<Self>,
        member: NodeId,
        requested_at: Time,
    ) -> bool {
        let (was_open, now) = (prober.close(member, requested_at), context.now());
        if was_open {
            self.plan_next_probe(prober, context, member, (now, self.heartbeat_schedule.interval));
        }
        was_open
    }

    /// Ends the probe of `member` that was sent at `requested_at`, unless it has ended already.
    fn fail_probe(
        &self,
        prober: &mut Prober,
        context: &mut impl Context<Self>,
        member: NodeId,
        (requested_at, end): (Time, Time),
    ) {
        if prober.close(member, requested_at) {
            let interval = self.retry_interval.unwrap_or(self.heartbeat_schedule.interval);
            self.plan_next_probe(prober, context, member, (end, interval));
            context.reply_missed(member, MissedReply { requested_at, since: end });
        }
    }

    /// A probe of `member` was over at `end`. With a fixed delay, the next one follows after
    /// `interval`.
    fn plan_next_probe(
        &self,
        prober: &mut Prober,
        context: &mut impl Context<Self>,
        member: NodeId,
        (end, interval): (Time, Span),
    ) {
        let schedule = HeartbeatSchedule { interval, ..self.heartbeat_schedule };
        let owner = schedule_owner(context.me(), member);
        schedule.on_completed_at(context, owner, end, |due_time| Timer::Probe(member, due_time));

        // At a fixed rate, the next probe may be overdue already.
        if prober.waiting.remove(&member) && prober.is_active() {
            self.send_probe(prober, context, member);
        }
    }

    /// Starts a member that watches the monitors.
    fn start_probing_monitors(&self, context: &mut impl Context<Self>) -> State {
        let (me, cluster) = (context.me(), context.cluster());
        for (number, monitor) in (0..).zip(cluster.all_monitors()) {
            context.watch(monitor);
            // The phases of this member are numbered. The monitors use the first ones to probe it.
            let others = cluster.monitors + number;
            self.heartbeat_schedule
                .start_nth(context, me, others, |due_time| Timer::Probe(monitor, due_time));
        }
        Some(Prober::new(None, cluster.range(NodeRole::Monitor), context.now()))
    }

    /// Starts the timers for probes when the monitor becomes active for the first time.
    fn start_probing_members(
        &self,
        prober: &mut Prober,
        context: &mut impl Context<Self>,
        change: RoleChange,
    ) {
        if change == RoleChange::Activated && !prober.has_timers {
            prober.has_timers = true;
            let others = context.cluster().number(context.me());
            for member in context.cluster().all_members() {
                self.heartbeat_schedule
                    .start_nth(context, member, others, |due_time| Timer::Probe(member, due_time));
            }
        }
    }
}

/// The member whose phase and jitter determine when `subject` is probed.
fn schedule_owner(observer: NodeId, subject: NodeId) -> NodeId {
    // Members have lower ids than monitors.
    observer.min(subject)
}

impl Topology for Pull {
    type Node = State;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = ();

    fn cluster(&self, members: u32) -> Cluster {
        self.monitors.cluster(members)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        const REQUEST: usize = 0;
        let of_monitors = self.monitors.properties(cluster, &self.heartbeat_schedule);
        Properties {
            polls_subjects: true,
            leave_takes: Some(Span::ZERO),
            // With a fixed delay, each further probe would start a second series.
            probes_on_demand: self.heartbeat_schedule.schedule == IntervalMode::FixedRate,
            host_message: self.answered_by.is_kernel().then_some(REQUEST),
            // The fast path takes each refusal for a failed probe.
            has_exchanges: of_monitors.has_exchanges && self.answered_by != NodePart::Machine,
            application_message: (self.answered_by == NodePart::Application).then_some(REQUEST),
            ..of_monitors
        }
    }

    fn message_kinds(&self) -> &'static [&'static str] {
        if self.leaves == Some(LeaveBy::Message) {
            MESSAGE_KINDS
        } else {
            &MESSAGE_KINDS[..MESSAGE_KINDS.len() - 1]
        }
    }

    #[inline]
    fn message_kind(message: &Message) -> usize {
        match message {
            Message::ProbeRequest => 0,
            Message::ProbeReply(_) | Message::LastReply(_) => 1,
            Message::Monitor(MonitorMessage::Vote(_)) => 2,
            Message::Monitor(MonitorMessage::ActiveMonitor(_)) => 3,
            Message::Monitor(MonitorMessage::RoleRequest) => 4,
            Message::Leave => 5,
        }
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        matches!(timer, Timer::Probe(..))
    }

    fn start(&self, context: &mut impl Context<Self>) -> State {
        if context.cluster().is_member(context.me()) {
            return if self.monitors.are_watched() {
                self.start_probing_monitors(context)
            } else {
                None
            };
        }

        let (group, change) = self.monitors.start(context);
        let mut prober =
            Prober::new(Some(group), context.cluster().range(NodeRole::Member), context.now());
        if let Some(change) = change {
            self.start_probing_members(&mut prober, context, change);
        }
        Some(prober)
    }

    fn on_timer(&self, state: &mut State, context: &mut impl Context<Self>, timer: Timer) {
        let Some(prober) = state else { return };
        match timer {
            Timer::Probe(member, due_time) => {
                let owner = schedule_owner(context.me(), member);
                let next = |due_time| Timer::Probe(member, due_time);
                self.heartbeat_schedule.on_timer(context, owner, due_time, next);
                if prober.is_active() {
                    self.send_probe(prober, context, member);
                } else {
                    // A standby keeps its timers running, because it may become active again.
                    self.heartbeat_schedule.on_completed(context, owner, next);
                }
            }
            // Once the connection is open, `ReplyTimeout` decides.
            Timer::ProbeTimeout(member, _) if prober.connected_at.contains_key(&member) => (),
            Timer::ProbeTimeout(member, requested_at) => {
                let end = requested_at + self.first_timeout();
                self.fail_probe(prober, context, member, (requested_at, end));
            }
            Timer::ReplyTimeout(member, requested_at) => {
                if let Some(&connected_at) = prober.connected_at.get(&member) {
                    let end = connected_at + self.probe_timeout;
                    self.fail_probe(prober, context, member, (requested_at, end));
                }
            }
            Timer::Monitor => {
                let Some(group) = &mut prober.group else { return };
                if let Some(change) = self.monitors.on_timer(group, context) {
                    self.start_probing_members(prober, context, change);
                }
            }
        }
    }

    #[inline]
    fn on_message(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        match (message, state) {
            (Message::ProbeRequest, _)
                if self.leaves == Some(LeaveBy::Reply) && context.is_leaving() =>
            {
                context.send(from, Message::LastReply(sent))
            }
            (Message::ProbeRequest, _) => context.send(from, Message::ProbeReply(sent)),
            (Message::LastReply(requested_at), Some(prober)) => {
                let is_in_time = self.complete_probe(prober, context, from, requested_at);
                if is_in_time {
                    context.subject_left(from, sent);
                }
            }
            (Message::Leave, _) => context.subject_left(from, sent),
            (Message::ProbeReply(requested_at), Some(prober)) => {
                if self.complete_probe(prober, context, from, requested_at) {
                    context.reply_received(from, requested_at, sent);
                } else if requested_at >= prober.started_at {
                    // The probe has failed already, but a detector may still count its reply.
                    context.late_reply_received(from, requested_at, sent);
                }
            }
            (Message::Monitor(message), Some(prober)) => {
                let Some(group) = &mut prober.group else { return };
                if let Some(change) =
                    self.monitors.on_monitor_message(group, context, (from, sent), message)
                {
                    self.start_probing_members(prober, context, change);
                }
            }
            _ => (),
        }
    }

    fn begin_without(&self, state: &mut State, context: &mut impl Context<Self>, member: NodeId) {
        let group = state.as_mut().and_then(|prober| prober.group.as_mut());
        self.monitors.begin_without(group, context, member);
    }

    fn leave(&self, _: &mut State, context: &mut impl Context<Self>) {
        if self.leaves == Some(LeaveBy::Message) {
            for monitor in context.cluster().all_monitors() {
                context.send(monitor, Message::Leave);
            }
        }
    }

    fn on_verdict(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        let group = state.as_mut().and_then(|prober| prober.group.as_mut());
        self.monitors.on_verdict(group, context, subject, opinion);
    }

    fn on_connection_refused(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        to: NodeId,
        requested_at: Time,
        message: Message,
    ) {
        let (Message::ProbeRequest, Some(prober)) = (message, state) else { return };
        let now = context.now();
        if self.answered_by != NodePart::Machine {
            self.fail_probe(prober, context, to, (requested_at, now));
        } else if self.complete_probe(prober, context, to, requested_at) {
            // Only a machine that is up can refuse.
            context.reply_received(to, requested_at, now);
        }
    }

    fn on_connected(&self, state: &mut State, context: &mut impl Context<Self>, to: NodeId) {
        let Some(prober) = state else { return };
        if self.connect_within.is_none() {
            return; // One timeout covers the connection and the reply.
        }

        // Monitors also connect to each other. Such a peer is outside the range of the subjects.
        let Some(probes) = prober.probes.get(to.0.wrapping_sub(prober.first_subject) as usize)
        else {
            return;
        };

        let (now, requested_at) = (context.now(), probes.last_sent());
        prober.connected_at.insert(to, now);
        context.wake_at(
            (now + self.probe_timeout).just_after(),
            Timer::ReplyTimeout(to, requested_at),
        );
    }

    fn on_connection_closed(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        peer: NodeId,
        policy: DisconnectPolicy,
    ) {
        if let (DisconnectPolicy::Probe, Some(prober)) = (policy, state) {
            self.send_probe(prober, context, peer);
        }
    }

    fn exchange(
        &self,
        view: &ClusterView<'_, State>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let (Timer::Probe(subject, due_time), Some(prober)) = (timer, view.state) else {
            return None;
        };

        // An open probe will time out. That changes nothing if the subject is down and considered
        // dead, unless the next probe must wait for it.
        let is_down = (view.state_of)(subject).is_none();
        let is_open = !prober.probes[prober.number_of(subject)].are_closed();
        if (is_open && !is_down) || (is_down && self.has_irregular_probes()) {
            return None;
        }

        receivers.push(subject);
        let kind = Self::message_kind(&Message::ProbeReply(view.now));
        let timeout = Some(self.probe_timeout.min(self.first_timeout()));
        Some(Exchange {
            reply: Some(Reply { kind, meaning: ReplyMeaning::Reply, timeout }),
            interval_start: self.heartbeat_schedule.interval_start(IntervalStart::Reply),
            ..self.heartbeat_schedule.exchange(schedule_owner(view.me, subject), due_time)
        })
    }

    fn postpone(&self, _: &mut State, timer: Timer, due: Time) -> Timer {
        match timer {
            Timer::Probe(subject, _) => Timer::Probe(subject, DueTime(due)),
            other => other,
        }
    }

    fn timer_rank(timer: &Timer) -> u64 {
        match timer {
            Timer::Probe(subject, _) => 1 + u64::from(subject.0),
            Timer::ProbeTimeout(..) | Timer::ReplyTimeout(..) | Timer::Monitor => 0,
        }
    }
}

impl Predictable for Pull {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let longer_timeout = self.probe_timeout.max(self.first_timeout());
        TopologyModel {
            has_single_observer: self.monitors.active_count() == 1 && !self.monitors.are_watched(),
            probe_timeout: Some(longer_timeout),
            has_irregular_probes: self.has_irregular_probes(),
            only_pings: self.answered_by == NodePart::Machine,
            retry_interval: self.retry_interval,
            next_heartbeat_waits_for: WaitsFor::Reply(longer_timeout),
            traffic: Some(self.traffic_pattern(cluster)),
            detection: self.monitors.detection_model(true),
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Pull {
    fn cost(&self, cluster: Cluster) -> Cost {
        let members = f64::from(cluster.members);
        // If members also probe the monitors, there is twice as much traffic.
        let watches = self.monitors.watches_per_member();
        let standbys = f64::from(self.monitors.standby_count());
        let received = members * watches / f64::from(self.monitors.active_count());
        let handled =
            self.monitors.handled_share(received, self.heartbeat_schedule.interval).unwrap_or(0.0);
        // From the active monitor to the standbys.
        let announcements = standbys / members;

        Cost {
            messages: 2.0 * watches + announcements,
            // A probe has four: its timer, the request, the reply and the timeout.
            events: (4.0 + handled) * watches + 2.0 * announcements,
            timers: watches,
            bytes: size_of::<Probes>() as f64 * (watches + standbys),
            watches,
            reserved_watches: standbys,
            ..Cost::default()
        }
    }

    fn traffic_pattern(&self, cluster: Cluster) -> TrafficPattern {
        let replies = self.monitors.watches_per_member();
        let traffic = self.monitors.traffic_pattern(cluster, Initiator::Observer);
        if !self.monitors.are_watched() {
            return TrafficPattern { replies, ..traffic };
        }
        TrafficPattern {
            replies,
            received_per_observer: traffic.received_per_observer.map(|messages| 2.0 * messages),
            on_events: EventTraffic::Other(
                "members also probe the monitors, but only while they are up",
            ),
            ..traffic
        }
    }
}
