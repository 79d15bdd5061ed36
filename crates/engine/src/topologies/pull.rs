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
//! The detector decides how many failed probes, or how much silence, mean death. Probes go on at
//! their interval, or with `retry_interval` sooner after one has failed. They can overlap; a reply
//! then closes its probe and all earlier ones.
//!
//! Pull needs twice as many messages as heartbeats that members push. But the monitor knows which
//! reply is missing, and it detects a crashed process at once if the host refuses the connection.

mod connections;
mod keys;
mod predictions;
mod prober;
#[cfg(test)]
mod tests;
mod traffic;

use hbsim_base::units::Time;

use super::DueTime;
use super::shared::monitors::MonitorMessage;
use crate::protocol::{
    Cluster, ConnectionEvent, Context, MissedReply, NodeId, Opinion, Properties, Topology,
};
use keys::LeaveBy;
pub use keys::Pull;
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
    /// The key `connect_within` makes `ProbeTimeout` limit only the TCP handshake. This timer then
    /// limits the wait for the reply.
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
                // Each member has its own phase, whether it probes or is probed.
                let owner = schedule_owner(context.me(), subject);
                let next = |due_time| Timer::Probe(subject, due_time);
                self.heartbeat_schedule.repeat_at_fixed_rate(context, owner, due_time, next);
                if prober.is_active() {
                    // With a fixed delay, the next timer is set when this probe has ended.
                    prober.send_probe(self, context, subject);
                } else {
                    // A standby keeps its timers running, because it may become active again.
                    self.heartbeat_schedule.repeat_after_fixed_delay(context, owner, next);
                }
            }
            Timer::ProbeTimeout(subject, requested_at) => {
                // Once a connection with a timeout of its own is open, `ReplyTimeout` decides.
                if prober.connections.reply_deadline(self, subject).is_none() {
                    let end = requested_at + self.timeout_of_request();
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

    /// The opinion of a single monitor is the verdict already, so this is only called if monitors
    /// vote. Standbys of pull do not need it.
    fn on_opinion(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        let group = state.as_mut().and_then(|prober| prober.group.as_mut());
        self.monitors.on_opinion(group, context, subject, opinion);
    }

    // The rest is about TCP and planned leaves, and what the engine must know before the run.

    fn on_connection(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        peer: NodeId,
        event: ConnectionEvent<Message>,
    ) {
        if let Some(prober) = state {
            connections::on_event(self, prober, context, peer, event);
        }
    }

    fn leave(&self, _: &mut State, context: &mut impl Context<Self>) {
        if self.leaves == Some(LeaveBy::Message) {
            for monitor in context.cluster().all_monitors() {
                context.send(monitor, Message::Leave);
            }
        }
    }

    fn on_planned_absence(
        &self,
        state: &mut State,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        let group = state.as_mut().and_then(|prober| prober.group.as_mut());
        self.monitors.on_planned_absence(group, context, member);
    }

    fn cluster(&self, members: u32) -> Cluster {
        self.monitors.cluster(members)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        self.properties_of_keys(cluster)
    }
}

/// The three steps of a probe. `prober.rs` has the bookkeeping.
impl Prober {
    /// Sends a request, and sets the timer for its timeout.
    fn send_probe(&mut self, config: &Pull, context: &mut impl Context<Pull>, subject: NodeId) {
        let (now, number) = (context.now(), self.number_of(subject));
        if config.probes_can_wait() && self.has_open_probe(subject) {
            // Some systems never have two open probes. They send this one when the last has ended.
            self.waiting.insert(subject);
            return;
        }

        self.probes[number].open(now);
        self.connections.forget(subject);
        context.send(subject, Message::ProbeRequest);
        // A reply exactly at the timeout is still in time.
        let timeout = (now + config.timeout_of_request()).just_after();
        context.wake_at(timeout, Timer::ProbeTimeout(subject, now));
    }

    /// A reply has arrived. Returns false if its probe has ended already.
    #[inline]
    fn complete_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        requested_at: Time,
    ) -> bool {
        let (number, now) = (self.number_of(subject), context.now());
        let was_open = self.probes[number].close(requested_at);
        if was_open {
            self.plan_next_probe(
                config,
                context,
                subject,
                (now, config.heartbeat_schedule.interval),
            );
        }
        was_open
    }

    /// The probe that was sent at `requested_at` has failed at `end`, unless it has ended already.
    /// The detector learns of that.
    fn fail_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        (requested_at, end): (Time, Time),
    ) {
        let number = self.number_of(subject);
        if self.probes[number].close(requested_at) {
            let interval = config.retry_interval.unwrap_or(config.heartbeat_schedule.interval);
            self.plan_next_probe(config, context, subject, (end, interval));
            context.reply_missed(subject, MissedReply { requested_at, since: end });
        }
    }
}
