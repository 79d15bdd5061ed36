//! A member that must remember something, because monitors reply or have standbys. The main file
//! has the plain member, which needs no memory.
//!
//! With `acknowledge`, the monitor replies to each heartbeat, as when a lease is renewed. A member
//! can then wait for the reply before it plans its next heartbeat (`ack_timeout`), let the monitor
//! choose that time (`announce`), and give up if replies stay away (`connection_check`).
//! [`Pacing`] says who sets the timer for the next heartbeat. If the member waits for replies:
//!
//! ```text
//! with a reply   heartbeat ├──────▶ reply ├──── interval ────┤ Timer::Heartbeat: next heartbeat
//!                          ├─── ack_timeout ───┤ Timer::AckTimeout: outdated, so it is ignored
//!
//! without one    heartbeat ├─── ack_timeout ───┤ Timer::AckTimeout: next heartbeat
//! ```
//!
//! With standbys, a member sends its heartbeats only to the active monitor.

use hbsim_base::units::{Span, Time};

use super::packing::{PackedTimer, number_after};
use super::{Centralized, Message, Timer, heartbeat_timer, send};
use crate::monitoring::grid_at_or_after;
use crate::protocol::{Context, NodeId};
use crate::topologies::DueTime;
use crate::topologies::shared::monitors::MonitorMessage;

/// When the next heartbeat is due.
#[derive(Clone, Copy, PartialEq)]
enum Pacing {
    /// As the schedule says, whether or not there are replies.
    Schedule,
    /// One interval after the reply, or at the timeout if there is no reply.
    AfterReply { timeout: Span },
    /// Like `AfterReply`, but the monitor chooses the jitter of that interval.
    Announced { timeout: Span },
}

impl Pacing {
    /// `ack_timeout` is only set with `acknowledge` and a fixed delay, and `Centralized::check`
    /// rejects `announce` without it.
    #[inline]
    fn of(config: &Centralized) -> Pacing {
        match config.ack_timeout {
            None => Pacing::Schedule,
            Some(timeout) if config.announce => Pacing::Announced { timeout },
            Some(timeout) => Pacing::AfterReply { timeout },
        }
    }
}

#[derive(Debug)]
pub(crate) struct Member {
    /// Set if monitors reply.
    pub(super) acknowledgements: Option<Acknowledgements>,
    /// Set if there are standbys. Otherwise all monitors get the heartbeats.
    pub(super) active_monitor: Option<NodeId>,
}

impl Member {
    /// `first` is when its first heartbeat is due.
    pub(super) fn start(
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        first: DueTime,
    ) -> Member {
        let mut member = Member { acknowledgements: None, active_monitor: None };
        if config.acknowledge {
            member.acknowledgements =
                Some(Acknowledgements::new(Timer::Heartbeat(first), context.now()));
        }
        if config.monitors.have_standbys() {
            // The run starts with the first monitor active. After a restart, a member must ask.
            member.active_monitor = Some(context.cluster().monitor(0));
            if context.now() > Time::ZERO {
                ask_for_active_monitor(context);
            }
        }
        member
    }

    #[inline]
    pub(super) fn on_timer(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        timer: Timer,
    ) {
        if let Timer::Heartbeat(due_time) | Timer::AckTimeout(due_time) = timer
            && !self.is_outdated(config, timer)
        {
            self.send_heartbeat(config, context, due_time);
        }
    }

    #[inline]
    pub(super) fn on_message(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        match message {
            // With `watch_monitors`, monitors send heartbeats, too.
            Message::Heartbeat(_) => context.heartbeat_received(from, sent),
            Message::Reply(number) => {
                if let Some(acknowledgements) = &mut self.acknowledgements {
                    acknowledgements.on_reply(config, context, sent, number);
                }
            }
            Message::Monitor(MonitorMessage::ActiveMonitor(active)) => {
                self.active_monitor = Some(active)
            }
            Message::Monitor(_) | Message::Leave => (),
        }
    }

    /// A new connection to a monitor carries a heartbeat at once, whatever the schedule says.
    pub(super) fn repeat_heartbeat(
        &self,
        context: &mut impl Context<Centralized>,
        monitor: NodeId,
    ) {
        if let Some(acknowledgements) = &self.acknowledgements
            && self.active_monitor.is_none_or(|active| active == monitor)
        {
            send(context, monitor, Message::Heartbeat(acknowledgements.last_number));
        }
    }

    /// Whether a timer must be ignored. With `ack_timeout`, each heartbeat sets an `AckTimeout`,
    /// and a reply replaces that with a `Heartbeat` timer. But timers cannot be cancelled, so the
    /// `AckTimeout` still expires.
    #[inline]
    pub(super) fn is_outdated(&self, config: &Centralized, timer: Timer) -> bool {
        let Some(acknowledgements) = &self.acknowledgements else { return false };
        Pacing::of(config) != Pacing::Schedule && timer.packed() != acknowledgements.next_timer
    }

    #[inline(never)]
    fn send_heartbeat(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        due_time: DueTime,
    ) {
        let me = context.me();
        config.heartbeat_schedule.repeat_at_fixed_rate(context, me, due_time, heartbeat_timer);

        let mut number = 0;
        if let Some(acknowledgements) = &mut self.acknowledgements {
            // The last heartbeat got no reply, so a standby may have taken over.
            if self.active_monitor.is_some() && !acknowledgements.is_acknowledged {
                ask_for_active_monitor(context);
            }
            number = acknowledgements.next_number(context.now());
        }

        if let Some(monitor) = self.active_monitor {
            send(context, monitor, Message::Heartbeat(number));
        } else {
            for monitor in context.cluster().all_monitors() {
                send(context, monitor, Message::Heartbeat(number));
            }
        }

        if let Some(acknowledgements) = &mut self.acknowledgements
            && let Pacing::AfterReply { timeout } | Pacing::Announced { timeout } =
                Pacing::of(config)
        {
            // The next heartbeat waits for the reply. One exactly at the timeout is still in time.
            let end = (context.now() + timeout).just_after();
            let timer = acknowledgements.replace_next_timer(Timer::AckTimeout(DueTime(end)));
            context.wake_at(end, timer);
        } else {
            config.heartbeat_schedule.repeat_after_fixed_delay(context, me, heartbeat_timer);
        }
    }
}

fn ask_for_active_monitor(context: &mut impl Context<Centralized>) {
    for monitor in context.cluster().all_monitors() {
        send(context, monitor, Message::Monitor(MonitorMessage::RoleRequest));
    }
}

/// What a member knows about the replies to its heartbeats.
#[derive(Clone, Copy, Debug)]
pub(super) struct Acknowledgements {
    /// The number of the last heartbeat.
    last_number: u32,
    /// When it was sent, or else when the member started. Only `connection_check` needs this, and
    /// that key turns the fast path off. So `skip_rounds` need not update it.
    last_sent: Time,
    is_acknowledged: bool,
    /// The timer for the next heartbeat, if heartbeats wait for replies. Timers cannot be
    /// cancelled, so any other is outdated.
    next_timer: PackedTimer,
}

impl Acknowledgements {
    fn new(first_timer: Timer, now: Time) -> Acknowledgements {
        let next_timer = first_timer.packed();
        Acknowledgements { last_number: 0, last_sent: now, is_acknowledged: true, next_timer }
    }

    /// Makes this the timer of the next heartbeat, so that all earlier timers are outdated.
    #[inline]
    pub(super) fn replace_next_timer(&mut self, timer: Timer) -> PackedTimer {
        self.next_timer = timer.packed();
        self.next_timer
    }

    /// A heartbeat is about to be sent. Returns its number.
    pub(super) fn next_number(&mut self, now: Time) -> u32 {
        self.last_number = number_after(self.last_number, 1);
        self.last_sent = now;
        self.is_acknowledged = false;
        self.last_number
    }

    /// The fast path has skipped `count` heartbeats, whose numbers are now used up.
    pub(super) fn skip_rounds(&mut self, count: u32) {
        self.last_number = number_after(self.last_number, count);
    }

    /// A monitor has replied at `sent` to the heartbeat with this number.
    fn on_reply(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        sent: Time,
        number: u32,
    ) {
        // Only the first reply to the latest heartbeat counts, or each would set a timer.
        if number != self.last_number || self.is_acknowledged {
            return;
        }
        self.is_acknowledged = true;

        let me = context.me();
        let schedule = &config.heartbeat_schedule;
        match Pacing::of(config) {
            Pacing::Schedule => (),
            Pacing::AfterReply { .. } => {
                schedule.repeat_after_fixed_delay(context, me, |due_time| {
                    self.replace_next_timer(Timer::Heartbeat(due_time))
                })
            }
            Pacing::Announced { .. } => {
                // The monitor has calculated the same time when it sent the reply.
                let next = context.now() + schedule.draw_interval(context, me, sent);
                let timer = self.replace_next_timer(Timer::Heartbeat(DueTime(next)));
                context.wake_at(next, timer);
            }
        }
    }

    /// For a member that resumes after a pause: whether it has given up, because it has read no
    /// reply for too long. The last reply is taken to have come when the last heartbeat was sent.
    pub(super) fn member_finds_connection_closed(
        &self,
        config: &Centralized,
        context: &impl Context<Centralized>,
    ) -> bool {
        has_closed_connection(config, context, context.me(), self.last_sent)
    }
}

/// For a monitor that receives a heartbeat which was sent at `sent`: whether the member has given
/// up while that heartbeat was on its way. The monitor cannot learn of that sooner, so it works out
/// the result of the member's checks, and the member needs no timer for them.
pub(super) fn monitor_finds_connection_closed(
    config: &Centralized,
    context: &impl Context<Centralized>,
    member: NodeId,
    sent: Time,
) -> bool {
    let interval = config.heartbeat_schedule.interval;
    // The last reply is taken to be that to the previous heartbeat: one interval earlier, but not
    // before the start of the run.
    let previous_sent = Time::ZERO + (sent.since_start().max(interval) - interval);
    has_closed_connection(config, context, member, previous_sent)
}

/// Whether a member has closed its connection, because it read nothing between two of its periodic
/// checks. With checks at 10 s and 20 s and the last reply at 7 s, the first check passes, and the
/// second closes the connection.
fn has_closed_connection(
    config: &Centralized,
    context: &impl Context<Centralized>,
    member: NodeId,
    last_read: Time,
) -> bool {
    let Some(period) = config.connection_check else { return false };
    // The checks of the members are spread evenly over the period.
    let phase = period.scaled(f64::from(member.0) / f64::from(context.cluster().members));
    let last_passed_check = grid_at_or_after(phase, period, last_read);
    last_passed_check + period < context.now()
}
