//! Pull: the monitor probes each member, and the member replies.
//!
//! ```text
//! m0 ──ProbeRequest──▶ n0
//! m0 ◀──ProbeReply──── n0    the reply counts as a heartbeat of n0
//!
//! m0 ──ProbeRequest──▶ n1 ✕
//! m0: ProbeTimeout           the detector learns that a reply is missing
//! ```
//!
//! This needs twice as many messages as heartbeats that members push. But the monitor knows which
//! reply is missing, and it detects a crashed process at once if the host refuses the connection.

mod connections;
mod keys;
mod predictions;
mod prober;
#[cfg(test)]
mod tests;
mod traffic;

use super::shared::monitors::MonitorMessage;
use super::{DueTime, NodePart};
use crate::base::units::time::Time;
use crate::engine::protocol::{
    Cluster, Context, DisconnectPolicy, NodeId, Opinion, Properties, Topology,
};
use keys::LeaveBy;
pub(crate) use keys::Pull;
use prober::{Prober, schedule_owner};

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

/// What a node sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next probe of this node is due.
    Probe(NodeId, DueTime),
    /// The reply of this node to the probe that was sent at this time is late.
    ProbeTimeout(NodeId, Time),
    /// The same, counted from the time at which its connection was open.
    ReplyTimeout(NodeId, Time),
    /// A monitor must vote again, or check whether it is the active one.
    Monitor,
}

/// What a node remembers. A member that only replies needs nothing.
pub(crate) type State = Option<Box<Prober>>;

impl Topology for Pull {
    type Node = State;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = ();

    fn start(&self, context: &mut impl Context<Self>) -> State {
        if !context.cluster().is_member(context.me()) {
            Some(Box::new(Prober::start_monitor(self, context)))
        } else if self.monitors.are_watched() {
            Some(Box::new(Prober::start_member(self, context)))
        } else {
            None
        }
    }

    fn on_timer(&self, state: &mut State, context: &mut impl Context<Self>, timer: Timer) {
        let Some(prober) = state else { return };
        match timer {
            Timer::Probe(subject, due_time) => {
                let owner = schedule_owner(context.me(), subject);
                let next = |due_time| Timer::Probe(subject, due_time);
                self.heartbeat_schedule.repeat_at_fixed_rate(context, owner, due_time, next);
                if prober.is_active() {
                    prober.send_probe(self, context, subject);
                } else {
                    // A standby keeps its timers running, because it may become active again.
                    self.heartbeat_schedule.repeat_after_fixed_delay(context, owner, next);
                }
            }
            Timer::ProbeTimeout(subject, requested_at) => {
                // Once a connection with a timeout of its own is open, `ReplyTimeout` decides.
                if prober.connections.reply_deadline(self, subject).is_none() {
                    let end = requested_at + self.first_timeout();
                    prober.fail_probe(self, context, subject, (requested_at, end));
                }
            }
            Timer::ReplyTimeout(subject, requested_at) => {
                if let Some(end) = prober.connections.reply_deadline(self, subject) {
                    prober.fail_probe(self, context, subject, (requested_at, end));
                }
            }
            Timer::Monitor => {
                let Some(group) = &mut prober.group else { return };
                let change = self.monitors.on_timer(group, context);
                prober.follow_role(self, context, change);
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
            (Message::ProbeRequest, _) => {
                let is_last = self.leaves == Some(LeaveBy::Reply) && context.is_leaving();
                let reply =
                    if is_last { Message::LastReply(sent) } else { Message::ProbeReply(sent) };
                context.send(from, reply);
            }
            (Message::ProbeReply(requested_at), Some(prober)) => {
                if prober.complete_probe(self, context, from, requested_at) {
                    context.reply_received(from, requested_at, sent);
                } else if requested_at >= prober.started_at {
                    // The probe has failed already, but a detector may still count its reply.
                    context.late_reply_received(from, requested_at, sent);
                }
            }
            (Message::LastReply(requested_at), Some(prober)) => {
                let is_in_time = prober.complete_probe(self, context, from, requested_at);
                if is_in_time {
                    context.subject_left(from, sent);
                }
            }
            (Message::Leave, _) => context.subject_left(from, sent),
            (Message::Monitor(message), Some(prober)) => {
                let Some(group) = &mut prober.group else { return };
                let change =
                    self.monitors.on_monitor_message(group, context, (from, sent), message);
                prober.follow_role(self, context, change);
            }
            (_, None) => (),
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

    // The rest is about TCP and planned leaves.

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
            prober.fail_probe(self, context, to, (requested_at, now));
        } else if prober.complete_probe(self, context, to, requested_at) {
            // Only a machine that is up can refuse.
            context.reply_received(to, requested_at, now);
        }
    }

    fn on_connected(&self, state: &mut State, context: &mut impl Context<Self>, to: NodeId) {
        // Without `connect_within`, one timeout covers the connection and the reply.
        if self.connect_within.is_some()
            && let Some(prober) = state
            && let Some(requested_at) = prober.last_probe(to)
        {
            prober.connections.opened(self, context, to, requested_at);
        }
    }

    fn on_connection_closed(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        peer: NodeId,
        policy: DisconnectPolicy,
    ) {
        if let (DisconnectPolicy::Probe, Some(prober)) = (policy, state) {
            prober.send_probe(self, context, peer);
        }
    }

    fn leave(&self, _: &mut State, context: &mut impl Context<Self>) {
        if self.leaves == Some(LeaveBy::Message) {
            for monitor in context.cluster().all_monitors() {
                context.send(monitor, Message::Leave);
            }
        }
    }

    fn begin_without(&self, state: &mut State, context: &mut impl Context<Self>, member: NodeId) {
        let group = state.as_mut().and_then(|prober| prober.group.as_mut());
        self.monitors.begin_without(group, context, member);
    }

    fn cluster(&self, members: u32) -> Cluster {
        self.monitors.cluster(members)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        self.properties_of_keys(cluster)
    }
}
