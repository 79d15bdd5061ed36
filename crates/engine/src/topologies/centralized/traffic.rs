//! The kinds of the messages to and from a central monitor, and its heartbeats for the fast path.

use hbsim_base::units::Time;

use super::packing::{MESSAGE_KINDS, PackedMessage, PackedTimer};
use super::{Centralized, Message, Role, State, Timer};
use crate::protocol::exchange::{IntervalStart, Reply, ReplyMeaning};
use crate::protocol::{ClusterView, Context, Exchange, NodeId, RoundTimes, Shortcuts, Traffic};
use crate::topologies::DueTime;

impl Traffic for Centralized {
    fn message_kinds(&self) -> &'static [&'static str] {
        // The last kind is that of a leave.
        if self.has_leaves { MESSAGE_KINDS } else { &MESSAGE_KINDS[..MESSAGE_KINDS.len() - 1] }
    }

    #[inline]
    fn message_kind(message: &PackedMessage) -> usize {
        message.kind()
    }
}

impl Shortcuts for Centralized {
    #[inline]
    fn exchange(
        &self,
        view: &ClusterView<'_, State>,
        timer: PackedTimer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let timer = timer.unpack();
        let (Timer::Heartbeat(due_time) | Timer::AckTimeout(due_time)) = timer else { return None };
        let mut exchange = self.heartbeat_schedule.exchange(view.me, due_time);

        match view.state.as_deref() {
            None => receivers.extend(view.cluster.all_monitors()),
            Some(Role::Monitor(_)) => receivers.extend(view.cluster.all_members()),
            Some(Role::Member(member)) if member.is_outdated(self, timer) => return None,
            // With standbys there is no fast path, so this member gets acknowledgements.
            Some(Role::Member(_)) => {
                receivers.extend(view.cluster.all_monitors());
                exchange.reply = Some(Reply {
                    kind: Message::Reply(0).packed().kind(),
                    meaning: ReplyMeaning::Acknowledgement,
                    timeout: self.ack_timeout,
                });
                let complete =
                    if self.announce { IntervalStart::Announcement } else { IntervalStart::Reply };
                exchange.interval_start = self.heartbeat_schedule.interval_start(complete);
            }
        }
        Some(exchange)
    }

    fn postpone(&self, state: &mut State, _: PackedTimer, due: Time) -> PackedTimer {
        let timer = Timer::Heartbeat(DueTime(due));
        if let Some(Role::Member(member)) = state.as_deref_mut()
            && let Some(acknowledgements) = &mut member.acknowledgements
        {
            acknowledgements.expect(timer);
        }
        timer.packed()
    }

    fn on_rounds_counted(
        &self,
        state: &mut State,
        _: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        // The numbers matter after a restart, when a late reply to the earlier process can arrive.
        if let Some(Role::Member(member)) = state.as_deref_mut()
            && let Some(acknowledgements) = &mut member.acknowledgements
        {
            acknowledgements.skip(rounds.sent.len() as u32);
        }
    }

    fn timer_rank(timer: &PackedTimer) -> u64 {
        u64::from(timer.unpack() == Timer::Monitor)
    }
}
