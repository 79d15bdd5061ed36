//! Centralized: every member sends a heartbeat to the monitor in every interval.
//!
//! ```text
//! n0 ──Heartbeat──▶ ┌────┐
//! n1 ──Heartbeat──▶ │ m0 │   m0 passes each heartbeat to its detector,
//! n2 ✕              └────┘   which declares n2 dead when its timeout expires
//! ```
//!
//! This needs the fewest messages: one per member, interval and monitor. But each monitor must
//! handle the messages of all members, and a single monitor is a single point of failure.
//!
//! Real systems add `acknowledgements` and `standbys`, and several monitors can vote
//! (`shared::monitors`). The plain protocol needs none of these.

mod acknowledgements;
mod keys;
mod member;
mod packing;
mod predictions;
mod standbys;
#[cfg(test)]
mod tests;
mod traffic;

use super::DueTime;
use super::shared::monitors::{MonitorGroupState, MonitorMessage};
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::{
    Cluster, Context, NodeId, Opinion, Properties, ResumeOrder, Topology,
};
pub(crate) use keys::Centralized;
use member::Member;
use packing::{PackedMessage, PackedTimer};
use standbys::Takeover;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Message {
    /// A heartbeat. It has a number if the monitor replies, otherwise 0.
    Heartbeat(u32),
    /// The monitor has received the heartbeat with this number.
    Reply(u32),
    /// The sender gives up its membership.
    Leave,
    /// About votes and roles of monitors.
    Monitor(MonitorMessage),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Timer {
    /// The next heartbeat is due.
    Heartbeat(DueTime),
    /// The reply to the last heartbeat has not come in time, so the next one is due now.
    AckTimeout(DueTime),
    /// A monitor must vote again, or check whether it is the active one.
    Monitor,
}

/// What a node remembers. A plain member needs nothing.
pub(crate) type State = Option<Box<Role>>;

#[derive(Debug)]
pub(crate) enum Role {
    Member(Member),
    Monitor(Monitor),
}

/// The heartbeats themselves are remembered by the detector.
#[derive(Debug)]
pub(crate) struct Monitor {
    /// What it knows about the other monitors.
    group: MonitorGroupState,
    takeover: Takeover,
}

impl Topology for Centralized {
    type Node = State;
    type Message = PackedMessage;
    type Timer = PackedTimer;
    type PayloadItem = ();

    fn start(&self, context: &mut impl Context<Self>) -> State {
        if context.cluster().is_member(context.me()) {
            self.start_member(context)
        } else {
            self.start_monitor(context)
        }
    }

    fn on_timer(&self, state: &mut State, context: &mut impl Context<Self>, timer: PackedTimer) {
        match (timer.unpack(), state.as_deref_mut()) {
            (Timer::Heartbeat(due_time), None) => {
                self.send_heartbeats(context, due_time, context.cluster().all_monitors())
            }
            // Members can watch the monitors, too.
            (Timer::Heartbeat(due_time), Some(Role::Monitor(_))) => {
                self.send_heartbeats(context, due_time, context.cluster().all_members())
            }
            (
                timer @ (Timer::Heartbeat(due_time) | Timer::AckTimeout(due_time)),
                Some(Role::Member(member)),
            ) if !member.is_outdated(self, timer) => member.send_heartbeat(self, context, due_time),
            (Timer::Monitor, Some(Role::Monitor(Monitor { group, takeover }))) => {
                let change = self.monitors.on_timer(group, context);
                takeover.follow_role(self, context, change);
            }
            _ => (),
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
            Message::Heartbeat(_) if !self.members_keep_state() => {
                context.heartbeat_received(from, sent)
            }
            message => self.on_other_message(state, context, (from, sent), message),
        }
    }

    fn on_verdict(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        let Some(Role::Monitor(Monitor { group, takeover })) = state.as_deref_mut() else {
            return self.monitors.on_verdict(None, context, subject, opinion);
        };
        self.monitors.on_verdict(Some(group), context, subject, opinion);
        if opinion == Opinion::Dead {
            takeover.on_death(context, subject);
        }
    }

    fn leave(&self, _: &mut State, context: &mut impl Context<Self>) {
        for monitor in context.cluster().all_monitors() {
            send(context, monitor, Message::Leave);
        }
    }

    fn begin_without(&self, state: &mut State, context: &mut impl Context<Self>, member: NodeId) {
        let group = match state.as_deref_mut() {
            Some(Role::Monitor(monitor)) => Some(&mut monitor.group),
            _ => None,
        };
        self.monitors.begin_without(group, context, member);
    }

    fn on_resumed(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        _: Span,
        order: ResumeOrder,
    ) {
        // If timers come first, the member checks its connection before it reads what has arrived.
        if let Some(Role::Member(Member { acknowledgements: Some(known), .. })) = state.as_deref()
            && order == ResumeOrder::TimersFirst
            && known.is_giving_up(self, context)
        {
            self.leave(state, context);
        }
    }

    fn cluster(&self, members: u32) -> Cluster {
        self.monitors.cluster(members)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        self.properties_of_keys(cluster)
    }
}

impl Centralized {
    fn start_member(&self, context: &mut impl Context<Self>) -> State {
        if self.monitors.are_watched() {
            for monitor in context.cluster().all_monitors() {
                context.watch(monitor);
            }
        }
        let first = self.heartbeat_schedule.start(context, context.me(), heartbeat_timer);
        self.members_keep_state()
            .then(|| Box::new(Role::Member(Member::start(self, context, first))))
    }

    fn start_monitor(&self, context: &mut impl Context<Self>) -> State {
        // Unless this monitor is a standby, it now watches all members.
        let (group, change) = self.monitors.start(context);
        let mut takeover = Takeover::default();
        takeover.follow_role(self, context, change);
        if self.monitors.are_watched() {
            self.heartbeat_schedule.start(context, context.me(), heartbeat_timer);
        }
        Some(Box::new(Role::Monitor(Monitor { group, takeover })))
    }

    /// The schedule sets the next timer: before the heartbeats at a fixed rate, and after them with
    /// a fixed delay.
    #[inline]
    fn send_heartbeats(
        &self,
        context: &mut impl Context<Self>,
        due_time: DueTime,
        receivers: impl Iterator<Item = NodeId>,
    ) {
        let me = context.me();
        self.heartbeat_schedule.repeat_at_fixed_rate(context, me, due_time, heartbeat_timer);
        for receiver in receivers {
            context.send(receiver, Message::Heartbeat(0).packed());
        }
        self.heartbeat_schedule.repeat_after_fixed_delay(context, me, heartbeat_timer);
    }

    /// Plain heartbeats are nearly all messages of a large run, so the rest stays out of line.
    #[inline(never)]
    fn on_other_message(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        message: Message,
    ) {
        match (message, state.as_deref_mut()) {
            (Message::Heartbeat(number), Some(Role::Monitor(monitor))) => {
                self.on_heartbeat(monitor, context, (from, sent), number)
            }
            // It is from a monitor that members watch.
            (Message::Heartbeat(_), _) => context.heartbeat_received(from, sent),
            (Message::Leave, _) => context.subject_left(from, sent),
            (Message::Reply(number), Some(Role::Member(member))) => {
                if let Some(acknowledgements) = &mut member.acknowledgements {
                    acknowledgements.on_reply(self, context, sent, number);
                }
            }
            (
                Message::Monitor(MonitorMessage::ActiveMonitor(active)),
                Some(Role::Member(member)),
            ) => member.active_monitor = Some(active),
            (Message::Monitor(message), Some(Role::Monitor(Monitor { group, takeover }))) => {
                let change =
                    self.monitors.on_monitor_message(group, context, (from, sent), message);
                takeover.follow_role(self, context, change);
            }
            _ => (),
        }
    }

    /// A monitor that replies, or that has standbys, receives a heartbeat.
    fn on_heartbeat(
        &self,
        monitor: &mut Monitor,
        context: &mut impl Context<Self>,
        (from, sent): (NodeId, Time),
        number: u32,
    ) {
        // A standby watches nobody. It names the active monitor, if it knows that.
        if let Some(active) = monitor.group.standby_for() {
            if let Some(active) = active {
                standbys::name_active_monitor(context, from, active);
            }
            return;
        }
        monitor.takeover.on_heartbeat(from);

        if acknowledgements::has_given_up(self, context, (from, sent)) {
            return context.subject_left(from, context.now());
        }
        context.heartbeat_received(from, sent);
        if self.acknowledge {
            acknowledgements::acknowledge(self, context, (from, sent), number);
        }
    }
}

#[inline]
fn heartbeat_timer(due_time: DueTime) -> PackedTimer {
    Timer::Heartbeat(due_time).packed()
}

/// Sends a message where speed does not matter. One copy of that code serves all callers.
#[inline(never)]
fn send(context: &mut impl Context<Centralized>, to: NodeId, message: Message) {
    context.send(to, message.packed());
}
