//! The kinds of the messages of pull, and its probes for the fast path.

use hbsim_base::units::Time;

use super::keys::LeaveBy;
use super::prober::schedule_owner;
use super::{Message, Pull, State, Timer};
use crate::protocol::exchange::{IntervalStart, Reply, ReplyMeaning};
use crate::protocol::{ClusterView, Exchange, NodeId, Shortcuts, Traffic};
use crate::topologies::DueTime;
use crate::topologies::shared::monitors::MonitorMessage;

/// The names of the kinds of messages. That of a leave comes last.
const MESSAGE_KINDS: &[&str] = &["request", "reply", "vote", "role", "role_request", "leave"];

impl Traffic for Pull {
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
}

impl Shortcuts for Pull {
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
        let is_open = prober.has_open_probe(subject);
        if (is_open && !is_down) || (is_down && self.has_irregular_probes()) {
            return None;
        }

        receivers.push(subject);
        let kind = Self::message_kind(&Message::ProbeReply(view.now));
        let timeout = Some(self.probe_timeout.min(self.timeout_of_request()));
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
