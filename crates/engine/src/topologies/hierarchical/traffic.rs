//! The kinds and the sizes of the messages of a hierarchy, and its heartbeats for the fast path.

use hbsim_base::units::Time;

use super::{Hierarchical, Message, Node, Timer};
use crate::protocol::{ClusterView, Exchange, NodeId, PayloadId, Shortcuts, Traffic};
use crate::topologies::DueTime;

/// The names of the kinds of messages. That of a leave comes last.
const MESSAGE_KINDS: &[&str] = &["heartbeat", "report", "verdict", "vote", "role", "leave"];

impl Traffic for Hierarchical {
    fn message_kinds(&self) -> &'static [&'static str] {
        if self.has_leaves { MESSAGE_KINDS } else { &MESSAGE_KINDS[..MESSAGE_KINDS.len() - 1] }
    }

    fn message_kind(message: &Message) -> usize {
        match message {
            Message::Heartbeat | Message::HeartbeatQuery => 0,
            Message::Report(_) => 1,
            Message::Change(_) => 2,
            Message::Vote(_) | Message::VoteList(_) => 3,
            Message::ActiveCoordinator(_) => 4,
            Message::Leave => 5,
        }
    }

    fn extra_bytes(&self, message: &Message) -> u64 {
        let nodes = match message {
            Message::Report(list) | Message::VoteList(list) => list.count,
            _ => 0,
        };
        u64::from(nodes) * u64::from(self.entry_bytes)
    }

    fn payload_of(message: &Message) -> Option<PayloadId> {
        match message {
            Message::Report(list) | Message::VoteList(list) => Some(list.dead),
            _ => None,
        }
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        matches!(timer, Timer::Periodic(_))
    }
}

impl Shortcuts for Hierarchical {
    fn exchange(
        &self,
        view: &ClusterView<'_, Node>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let (Timer::Periodic(due_time), Node::Member(member)) = (timer, view.state) else {
            return None;
        };
        receivers.push(member.active_coordinator()?);
        Some(self.heartbeat_schedule.exchange(view.me, due_time))
    }

    fn postpone(&self, _: &mut Node, _: Timer, due: Time) -> Timer {
        Timer::Periodic(DueTime(due))
    }
}
