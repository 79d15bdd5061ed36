//! A node that probes others: which of its probes are open, and when the next ones are due.
//!
//! The probed nodes are its *subjects*. A probe is *open* from `send_probe` until a reply ends it
//! (`complete_probe`), or a timeout or a refused connection does (`fail_probe`). Only the first of
//! these events counts. For example, a probe at 10 s with a timeout of 1 s fails just after 11 s,
//! and a reply at 11.2 s cannot complete it any more.
//!
//! # When a probe fails
//!
//! Usually one timer limits the whole probe. With `connect_within`, that timer only limits the TCP
//! handshake, and a second one limits the wait for the reply:
//!
//! ```text
//! without `connect_within`
//!     request ├──── probe_timeout ────┤ ProbeTimeout
//!
//! with `connect_within`
//!     request ├──── connect_within ───┤ ProbeTimeout, ignored if the connection is open
//!            connection opens ├──── probe_timeout ────┤ ReplyTimeout
//! ```
//!
//! # When the next probe is sent
//!
//! - With a fixed delay: one `interval` after the last probe has ended, or one `retry_interval` if
//!   that probe has failed.
//! - At a fixed rate: every `interval`. If the timeouts add up to more than the interval
//!   (`probe_can_outlast_interval`), a probe that is due waits until the open one has ended.
//!
//! With shorter timeouts nothing waits, so two probes can be open at once, for example if jitter
//! shortens an interval. A reply then closes its probe and all earlier ones.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use super::{Message, Pull, Timer};
use crate::protocol::{ConnectionEvent, Context, DisconnectPolicy, MissedReply, NodeId, NodeRole};
use crate::topologies::shared::failover::FailoverAction;
use crate::topologies::shared::monitors::{MonitorGroupState, MonitorMessage, MonitoredTopology};
use crate::topologies::shared::probes::Probes;
use crate::topologies::{HeartbeatSchedule, IntervalMode, NodePart};

/// A monitor, or a member that watches the monitors.
pub(crate) struct Prober {
    /// What it knows about the other monitors, if it is a monitor.
    pub(super) group: Option<MonitorGroupState>,
    /// When this process started. Replies to probes from before that are ignored.
    pub(super) started_at: Time,
    /// With `connect_within`: the subjects whose latest probe has got its connection, and when.
    pub(super) connected_at: BTreeMap<NodeId, Time>,
    /// Whether the periodic timers are set. They continue until the node crashes, even if it
    /// becomes a standby.
    has_probe_timers: bool,
    /// The id of the first node that it probes.
    first_subject: u32,
    /// The open probes of each subject, in the order of their ids.
    probes: Vec<Probes>,
    /// The subjects whose next probe is due, and waits for the end of the last one.
    overdue: BTreeSet<NodeId>,
}

impl Prober {
    /// A member begins to probe the monitors. A monitor begins to probe the members, unless it is a
    /// standby.
    pub(super) fn start(config: &Pull, context: &mut impl Context<Pull>) -> Prober {
        let me = context.me();
        let cluster = context.cluster();
        let is_member = cluster.is_member(me);
        let subjects = cluster.range(if is_member { NodeRole::Monitor } else { NodeRole::Member });
        let mut prober = Prober {
            group: None,
            has_probe_timers: is_member,
            started_at: context.now(),
            connected_at: BTreeMap::new(),
            first_subject: subjects.start,
            probes: vec![Probes::new(context.now()); subjects.len()],
            overdue: BTreeSet::new(),
        };

        if is_member {
            // Each member has a series of random phases. With two monitors, these probe it in its
            // phases 0 and 1, and it probes them in its phases 2 and 3.
            for (monitor, phase_index) in cluster.all_monitors().zip(cluster.monitors..) {
                context.watch(monitor);
                let timer = |due_time| Timer::Probe(monitor, due_time);
                config.heartbeat_schedule.start_nth(context, me, phase_index, timer);
            }
        } else {
            let (group, action) = config.monitors.start(context);
            prober.group = Some(group);
            prober.start_probing_on_takeover(config, context, action);
        }
        prober
    }

    /// Starts the timers for probes when the monitor becomes active for the first time.
    pub(super) fn start_probing_on_takeover(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        action: Option<FailoverAction>,
    ) {
        if action == Some(FailoverAction::TakeOver) && !self.has_probe_timers {
            self.has_probe_timers = true;
            let phase_index = context.cluster().number(context.me());
            for member in context.cluster().all_members() {
                config.heartbeat_schedule.start_nth(context, member, phase_index, |due_time| {
                    Timer::Probe(member, due_time)
                });
            }
        }
    }

    /// Sends a request, and sets the timer for its timeout. If the probe must wait for an open one,
    /// it is only noted in `overdue`, and `plan_next_probe` sends it later.
    pub(super) fn send_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
    ) {
        let now = context.now();
        let index = self.index_of(subject);
        if config.probe_can_outlast_interval() && self.has_open_probe(subject) {
            self.overdue.insert(subject);
            return;
        }

        self.probes[index].open(now);
        // A new probe needs a new connection.
        self.connected_at.remove(&subject);
        context.send(subject, Message::ProbeRequest);
        // A reply exactly at the timeout is still in time.
        let expires_at = (now + config.first_timeout()).just_after();
        context.wake_at(expires_at, Timer::ProbeTimeout(subject, now));
    }

    /// A reply has arrived. Returns false if its probe has ended already.
    #[inline]
    pub(super) fn complete_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        requested_at: Time,
    ) -> bool {
        let index = self.index_of(subject);
        let now = context.now();
        let was_open = self.probes[index].close(requested_at);
        if was_open {
            self.plan_next_probe(config, context, subject, now, config.heartbeat_schedule.interval);
        }
        was_open
    }

    /// The probe that was sent at `requested_at` has failed at `end`, unless it has ended already.
    /// The detector learns of that.
    pub(super) fn fail_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        requested_at: Time,
        end: Time,
    ) {
        let index = self.index_of(subject);
        if self.probes[index].close(requested_at) {
            let interval = config.retry_interval.unwrap_or(config.heartbeat_schedule.interval);
            self.plan_next_probe(config, context, subject, end, interval);
            context.reply_missed(subject, MissedReply { requested_at, since: end });
        }
    }

    /// Handles a TCP event. A refused connection fails a probe at once, and a closed one can
    /// trigger another probe. With `connect_within`, a probe has two timeouts: one for its
    /// connection, and then one for its reply.
    pub(super) fn on_connection(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        peer: NodeId,
        event: ConnectionEvent<Message>,
    ) {
        let now = context.now();
        match event {
            // Without `connect_within`, one timeout covers the connection and the reply.
            ConnectionEvent::Opened if config.connect_within.is_some() => {
                // Monitors also connect to each other, and such a peer is no subject.
                if let Some(index) = peer.0.checked_sub(self.first_subject)
                    && let Some(probes) = self.probes.get(index as usize)
                {
                    self.connected_at.insert(peer, now);
                    let expires_at = (now + config.reply_wait).just_after();
                    context.wake_at(expires_at, Timer::ReplyTimeout(peer, probes.last_sent()));
                }
            }
            ConnectionEvent::Refused { sent, message: Message::ProbeRequest } => {
                if config.answered_by != NodePart::Machine {
                    self.fail_probe(config, context, peer, sent, now);
                } else if self.complete_probe(config, context, peer, sent) {
                    // The probe only asks whether the machine is up, and a refusal proves that.
                    context.reply_received(peer, sent, now);
                }
            }
            // Only a node that watched the peer learns of this, so the peer is a subject. The rate
            // is fixed, because a scenario with this policy needs `Heartbeats::are_on_demand`.
            ConnectionEvent::Closed(DisconnectPolicy::Probe, _) => {
                self.send_probe(config, context, peer)
            }
            // A connection is only reopened after a late reply to a probe, so the peer is a
            // subject. With a fixed delay, a further probe would start a second series.
            ConnectionEvent::Reopened
                if config.heartbeat_schedule.schedule == IntervalMode::FixedRate
                    && self.is_active() =>
            {
                self.send_probe(config, context, peer)
            }
            _ => (),
        }
    }

    #[inline]
    pub(super) fn is_active(&self) -> bool {
        self.group.as_ref().is_none_or(MonitorGroupState::is_active)
    }

    #[inline]
    pub(super) fn has_open_probe(&self, subject: NodeId) -> bool {
        !self.probes[self.index_of(subject)].are_closed()
    }

    /// The index of a subject in `probes`.
    #[inline]
    fn index_of(&self, subject: NodeId) -> usize {
        (subject.0 - self.first_subject) as usize
    }

    /// A probe was over at `end`. With a fixed delay, the next one follows after `interval`.
    fn plan_next_probe(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        end: Time,
        interval: Span,
    ) {
        let schedule = HeartbeatSchedule { interval, ..config.heartbeat_schedule };
        let owner = schedule_owner(context.me(), subject);
        schedule.repeat_after_delay_from(context, owner, end, |due_time| {
            Timer::Probe(subject, due_time)
        });

        // At a fixed rate, the next probe may be overdue already.
        if self.overdue.remove(&subject) && self.is_active() {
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
