//! Describes the heartbeats to the fast path, which counts most of them without events.

use hbsim_base::units::Time;

use super::{Centralized, Message, Node, Timer};
use crate::protocol::exchange::{IntervalStart, Reply, ReplyMeaning};
use crate::protocol::{ClusterView, Context, Exchange, NodeId, RoundTimes, Shortcuts};
use crate::topologies::DueTime;

impl Shortcuts for Centralized {
    #[inline]
    fn exchange(
        &self,
        view: &ClusterView<'_, Node>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let (Timer::Heartbeat(due_time) | Timer::AckTimeout(due_time)) = timer else { return None };
        let mut exchange = self.heartbeat_schedule.exchange(view.me, due_time);

        match view.state {
            Node::PlainMember => receivers.extend(view.cluster.all_monitors()),
            // With `watch_monitors`, a monitor sends heartbeats, too.
            Node::Monitor(_) => receivers.extend(view.cluster.all_members()),
            // A reply has replaced this timer, so it starts no round.
            Node::Member(member) if member.is_outdated(self, timer) => return None,
            Node::Member(_) => {
                assert!(self.acknowledge, "with standbys, `has_exchanges` is false");
                receivers.extend(view.cluster.all_monitors());
                exchange.reply = Some(Reply {
                    kind: Message::Reply(0).kind(),
                    meaning: ReplyMeaning::Acknowledgement,
                    timeout: self.ack_timeout,
                });
                let completed_by =
                    if self.announce { IntervalStart::Announcement } else { IntervalStart::Reply };
                exchange.interval_start = self.heartbeat_schedule.interval_start(completed_by);
            }
        }
        Some(exchange)
    }

    fn postpone(&self, node: &mut Node, _: Timer, due: Time) -> Timer {
        let timer = Timer::Heartbeat(DueTime(due));
        if let Node::Member(member) = node {
            member.next_timer = timer;
        }
        timer
    }

    fn on_rounds_counted(&self, node: &mut Node, _: &mut impl Context<Self>, rounds: &RoundTimes) {
        // Skips the numbers of the heartbeats that the fast path has sent. The numbers matter after
        // a restart, when a late reply to the earlier process can arrive.
        if let Node::Member(member) = node {
            member.last_number = member.last_number.wrapping_add(rounds.sent.len() as u32);
        }
    }

    fn timer_rank(timer: &Timer) -> u64 {
        if *timer == Timer::Monitor { 1 } else { 0 }
    }
}
