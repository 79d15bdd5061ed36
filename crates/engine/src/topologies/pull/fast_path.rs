//! Describes the probes to the fast path, which counts most of them without events.

use hbsim_base::units::Time;

use super::prober::schedule_owner;
use super::{Message, Pull, State, Timer};
use crate::protocol::exchange::{IntervalStart, Reply, ReplyMeaning};
use crate::protocol::{ClusterView, Exchange, NodeId, Shortcuts, Traffic};
use crate::topologies::DueTime;

impl Shortcuts for Pull {
    fn exchange(
        &self,
        view: &ClusterView<'_, State>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let Timer::Probe(subject, due_time) = timer else { return None };
        let prober = view.state.as_ref()?;

        let is_down = (view.state_if_up)(subject).is_none();
        let needs_events = if is_down {
            // Each probe fails. The fast path can only skip them if they follow the schedule.
            self.has_irregular_probes()
        } else {
            // An open probe may still time out, which could change the opinion of a live subject.
            prober.has_open_probe(subject)
        };
        if needs_events {
            return None;
        }

        receivers.push(subject);
        let kind = Self::message_kind(&Message::ProbeReply(view.now));
        // With `connect_within` there are two timeouts. A reply within the shorter one meets both.
        let timeout = Some(self.reply_wait.min(self.first_timeout()));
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
            // The probes of each subject are an exchange, and so need a rank of their own.
            Timer::Probe(subject, _) => 1 + u64::from(subject.0),
            Timer::ProbeTimeout(..) | Timer::ReplyTimeout(..) | Timer::Monitor => 0,
        }
    }
}
