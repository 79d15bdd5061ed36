//! Remembers messages that did not arrive, to find the cause of wrong opinions.
//!
//! For example, the last heartbeat that an observer got was sent at 10 s, and those of 11 s and
//! 12 s were lost. When the observer suspects the subject, [`MissingMessageLog::since`] finds two
//! lost messages in that silence, so the scorer blames packet loss.
//!
//! An *action* is something that a node does on a timer, such as sending a heartbeat. A *slot* is
//! the index of a watched pair. Pairs in gossip tables have none.

use hbsim_base::units::Time;

use crate::network::MissingReason;
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::run_outcome::MissingCounts;
use crate::protocol::properties::Heartbeats;

/// How many messages are remembered per reason and pair (or node), and how many delayed actions per
/// node. The oldest are forgotten first. That limits the counts, but the cause only depends on
/// which counts are above zero.
const MAX_REMEMBERED: usize = 32;

/// The last messages that went missing, and the last actions that paused nodes could not take.
///
/// They are stored per pair if each subject sends its heartbeats to the observer itself. If other
/// nodes relay heartbeats, any lost message can be the cause, so they are stored per node. Nothing
/// is stored where nothing goes missing.
#[derive(Default)]
pub(super) struct MissingMessageLog {
    /// Whether other nodes relay heartbeats.
    pub heartbeats_are_relayed: bool,
    /// Whether heartbeats are replies to the requests of observers.
    pub polls_subjects: bool,
    /// For each [`MissingReason`], a log for each node or for the slot of each pair. Empty until a
    /// message goes missing for that reason.
    logs: [Vec<Log>; 4],
    logs_per_reason: usize,
    nodes: usize,
    /// For each node, when it should have acted while it was paused. Empty until a node is paused.
    delayed_actions: Vec<Vec<Time>>,
    /// For each node, when client requests last kept it from sending. Empty until that happens.
    last_queued_actions: Vec<Option<Time>>,
}

#[derive(Default)]
struct Log {
    messages: Vec<MissingMessage>,
    /// When the last of them was sent. Most silences begin later, and need not read the messages.
    latest: Time,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct MissingMessage {
    pub sent: Time,
    pub from: NodeIndex,
    pub to: NodeIndex,
}

impl MissingMessageLog {
    pub(super) fn new(heartbeats: &Heartbeats, nodes: usize, pairs: usize) -> MissingMessageLog {
        MissingMessageLog {
            heartbeats_are_relayed: heartbeats.are_relayed,
            polls_subjects: heartbeats.are_replies,
            logs_per_reason: if heartbeats.are_relayed { nodes } else { pairs },
            nodes,
            ..Default::default()
        }
    }

    /// Adds a message to the log of the pair or the node with this index. That log may forget
    /// messages that were sent before `relevant_from`.
    #[inline]
    pub(super) fn record(
        &mut self,
        message: MissingMessage,
        reason: MissingReason,
        index: usize,
        relevant_from: Time,
    ) {
        let logs = &mut self.logs[reason as usize];
        if logs.is_empty() {
            logs.resize_with(self.logs_per_reason, Log::default);
        }

        let log = &mut logs[index];
        log.latest = log.latest.max(message.sent);
        push_limited(&mut log.messages, message, |old| old.sent >= relevant_from);
    }

    /// Adds a message to the logs of both of its ends, where heartbeats are relayed. The log of a
    /// node serves many pairs, so none of its messages is too old to be relevant.
    pub(super) fn record_for_nodes(&mut self, message: MissingMessage, reason: MissingReason) {
        for node in [message.to, message.from] {
            self.record(message, reason, node.as_usize(), Time::ZERO);
        }
    }

    /// A node is paused and could not act at `due`.
    pub(super) fn action_delayed(&mut self, node: NodeIndex, due: Time) {
        if self.delayed_actions.is_empty() {
            self.delayed_actions.resize_with(self.nodes, Vec::new);
        }
        push_limited(&mut self.delayed_actions[node], due, |_| true);
    }

    /// A node is busy with the requests of clients, and could not send at `due`.
    pub(super) fn action_queued(&mut self, node: NodeIndex, due: Time) {
        self.last_queued_actions.resize(self.nodes, None);
        self.last_queued_actions[node] = Some(due);
    }

    /// Counts the missing messages that could have ended the silence, sent at `start` or later.
    /// `slot` is only needed if logs are kept by pair.
    pub(super) fn since(&self, pair: IndexPair, slot: Option<usize>, start: Time) -> MissingCounts {
        let count = |reason| self.count(reason, pair, slot, start, any_message);
        let unread_by = |node| {
            self.count(MissingReason::ReceiverPaused, pair, slot, start, |message| {
                message.to == node
            })
        };

        // A paused subject neither sends its heartbeats nor answers requests.
        let delayed =
            self.delayed_actions_of(pair.subject).filter(|due| *due >= start).count() as u32;
        let unanswered = if self.polls_subjects { unread_by(pair.subject) } else { 0 };
        let receiver_paused = unread_by(pair.observer);

        // Only the node that sends first has an action that can wait behind the requests of
        // clients. If the other node is busy, the message to it is in the log as `Queued`.
        let first_sender = if self.polls_subjects { pair.observer } else { pair.subject };
        let last_queued = self.last_queued_actions.get(first_sender.as_usize());
        let was_busy = matches!(last_queued, Some(&Some(due)) if due >= start);

        MissingCounts {
            lost: count(MissingReason::Lost),
            blocked: count(MissingReason::Blocked),
            queued: count(MissingReason::Queued) + u32::from(was_busy),
            receiver_paused,
            not_sent: delayed + unanswered,
            observer_paused: receiver_paused > 0 || self.observer_missed_polls(pair, slot, start),
        }
    }

    /// Whether the observer was paused when it should have sent a request, and no later message was
    /// lost, queued or blocked. Otherwise it has sent requests again since, and the pause is not
    /// the cause.
    fn observer_missed_polls(&self, pair: IndexPair, slot: Option<usize>, start: Time) -> bool {
        if !self.polls_subjects {
            return false;
        }
        let Some(last_due) = self.delayed_actions_of(pair.observer).max() else { return false };
        if last_due < start {
            return false;
        }

        let none_later =
            |reason| self.count(reason, pair, slot, last_due.just_after(), any_message) == 0;
        [MissingReason::Lost, MissingReason::Queued, MissingReason::Blocked]
            .into_iter()
            .all(none_later)
    }

    fn delayed_actions_of(&self, node: NodeIndex) -> impl Iterator<Item = Time> {
        self.delayed_actions.get(node.as_usize()).into_iter().flatten().copied()
    }

    /// Counts the messages missing for `reason` since `start` that matter to the pair and match
    /// `includes`.
    fn count(
        &self,
        reason: MissingReason,
        pair: IndexPair,
        slot: Option<usize>,
        start: Time,
        includes: impl Fn(&MissingMessage) -> bool,
    ) -> u32 {
        let logs = &self.logs[reason as usize];
        if !self.heartbeats_are_relayed {
            let Some(slot) = slot else { return 0 };
            return count_in(logs.get(slot), start, includes);
        }

        let of_observer = count_in(logs.get(pair.observer.as_usize()), start, &includes);
        // A message between the two nodes is in the logs of both, and must only count once.
        let of_subject = count_in(logs.get(pair.subject.as_usize()), start, |message| {
            includes(message) && message.from != pair.observer && message.to != pair.observer
        });
        of_observer + of_subject
    }
}

fn any_message(_: &MissingMessage) -> bool {
    true
}

/// Counts the messages in a log that were sent at `start` or later, and match `includes`.
#[inline]
fn count_in(log: Option<&Log>, start: Time, includes: impl Fn(&MissingMessage) -> bool) -> u32 {
    let Some(log) = log else { return 0 };
    if log.latest < start {
        return 0;
    }
    log.messages.iter().filter(|message| message.sent >= start && includes(message)).count() as u32
}

/// Appends to a list of at most [`MAX_REMEMBERED`] items. Drops irrelevant items before the list
/// grows.
fn push_limited<T>(list: &mut Vec<T>, item: T, is_relevant: impl Fn(&T) -> bool) {
    if list.len() == list.capacity() {
        list.retain(is_relevant);
    }
    if list.len() == MAX_REMEMBERED {
        list.remove(0);
    }
    // There can be a list for each of millions of pairs, and `push` would reserve four items.
    if list.capacity() == 0 {
        list.reserve_exact(1);
    }
    list.push(item);
}

#[cfg(test)]
mod tests {
    use hbsim_base::units::Span;

    use super::*;

    const PAIR: IndexPair = IndexPair { observer: NodeIndex(1), subject: NodeIndex(0) };

    fn at(second: u64) -> Time {
        Time::ZERO + Span::from_secs(second)
    }

    fn heartbeats(are_relayed: bool, are_replies: bool) -> Heartbeats {
        Heartbeats { are_relayed, are_replies, ..Heartbeats::default() }
    }

    fn message(from: u32, to: u32, sent: u64) -> MissingMessage {
        MissingMessage { sent: at(sent), from: NodeIndex(from), to: NodeIndex(to) }
    }

    #[test]
    fn an_empty_log_allocates_nothing() {
        let log = MissingMessageLog::new(&heartbeats(false, true), 1000, 1000);
        assert_eq!(log.since(PAIR, Some(7), Time::ZERO), MissingCounts::default());
        assert_eq!(
            log.logs.iter().map(Vec::capacity).sum::<usize>() + log.delayed_actions.capacity(),
            0
        );
    }

    #[test]
    fn irrelevant_messages_are_forgotten_before_the_log_grows() {
        let mut log = MissingMessageLog::new(&heartbeats(false, false), 2, 1);
        for second in 1..1000 {
            // All earlier messages are irrelevant.
            log.record(message(0, 1, second), MissingReason::Lost, 0, at(second));
        }
        assert!(log.logs[MissingReason::Lost as usize][0].messages.capacity() <= 4);
        assert_eq!(log.since(PAIR, Some(0), at(999)).lost, 1);
    }

    #[test]
    fn only_the_last_messages_of_each_reason_are_remembered() {
        let mut log = MissingMessageLog::new(&heartbeats(true, false), 2, 0);
        log.record_for_nodes(message(0, 1, 10), MissingReason::Blocked);
        for second in 11..1000 {
            log.record_for_nodes(message(0, 1, second), MissingReason::Lost);
            log.action_delayed(NodeIndex(0), at(second));
        }
        let missing = log.since(PAIR, None, at(10));
        assert_eq!(
            (missing.blocked, missing.lost, missing.not_sent),
            (1, MAX_REMEMBERED as u32, MAX_REMEMBERED as u32)
        );
        assert_eq!(log.since(PAIR, None, at(11)).blocked, 0);
    }

    #[test]
    fn relayed_messages_of_either_node_count_once() {
        let mut log = MissingMessageLog::new(&heartbeats(true, false), 4, 0);
        for (from, to) in [(0, 1), (1, 0), (0, 2), (3, 1), (2, 3)] {
            log.record_for_nodes(message(from, to, 5), MissingReason::Lost);
            log.record_for_nodes(message(from, to, 5), MissingReason::ReceiverPaused);
        }
        let missing = log.since(PAIR, None, at(1));
        assert_eq!(
            (missing.lost, missing.receiver_paused),
            (4, 2),
            "only messages to the observer wait for it"
        );
        assert_eq!(missing.not_sent, 0, "the observer does not poll");
    }
}
