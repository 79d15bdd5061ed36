//! The queue of updates that are still to be sent.
//!
//! An *update* is news such as "n3 is suspect". A member attaches updates to the messages that it
//! sends, each update `max_transmits` times. If not all fit into a message, those that were sent
//! least often go first. With a limit of 2 and room for 2, the updates a, b, c (the newest) leave
//! as `[c, b]`, `[a, c]`, and a last message with a and b.
//!
//! Usually the queue is a short list, and `take_from_queue` is the whole algorithm. A long queue is
//! converted to a [`Backlog`], which chooses the same updates faster.

mod backlog;

use std::cmp::Reverse;

use smallvec::SmallVec;

use super::messages::Update;
use crate::protocol::prefetch::{CACHE_LINE, prefetch};
use backlog::Backlog;

/// A message with up to this many updates needs no allocation. Packets rarely have room for more.
const USUAL_UPDATES: usize = 128;
/// A queue that would fill more messages than this is too slow to sort for each message, so it
/// becomes a [`Backlog`].
const LONG_QUEUE_MESSAGES: usize = 3;
/// A backlog that fits into this many messages becomes a queue again. Such a queue is still long
/// enough to be sorted for the next message, so the order of the updates stays the same.
const SHORT_BACKLOG_MESSAGES: usize = 2;

const BROADCASTS_PER_CACHE_LINE: usize = CACHE_LINE / size_of::<Broadcast>();

/// The updates of one message.
pub(super) type Updates = SmallVec<Update, USUAL_UPDATES>;

/// The updates that a member still sends to others, each a limited number of times. There is at
/// most one per member: a new update replaces the old one.
#[derive(Default)]
pub(super) struct BroadcastQueue {
    queue: Vec<Broadcast>,
    /// Replaces `queue` while there are many updates. It gives the same messages, only faster.
    backlog: Option<Box<Backlog>>,
    /// The `number` of the update that was last added to `queue`.
    last_number: u32,
}

/// An update in the queue.
#[derive(Clone, Copy, Debug)]
struct Broadcast {
    update: Update,
    /// How often it was sent.
    transmits: u32,
    /// Newer updates have higher numbers.
    number: u32,
}

impl BroadcastQueue {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.queue.is_empty() && self.backlog.is_none()
    }

    #[inline]
    pub(super) fn prefetch(&self) {
        match &self.backlog {
            Some(backlog) => prefetch::<Backlog>(backlog),
            None => self
                .queue
                .iter()
                .take(USUAL_UPDATES)
                .step_by(BROADCASTS_PER_CACHE_LINE)
                .for_each(prefetch),
        }
    }

    pub(super) fn add(&mut self, update: Update) {
        if let Some(backlog) = &mut self.backlog {
            let transmits = 0;
            return backlog.add(update, transmits);
        }
        self.last_number = self.last_number.wrapping_add(1);
        let broadcast = Broadcast { update, transmits: 0, number: self.last_number };
        match self.queue.iter_mut().find(|broadcast| broadcast.update.member == update.member) {
            Some(older) => *older = broadcast,
            None => self.queue.push(broadcast),
        }
    }

    /// Takes updates for a message with `room` for so many. Those that were sent least often come
    /// first, then the newest. An update that was sent `max_transmits` times leaves the queue.
    pub(super) fn take_updates(&mut self, max_transmits: u32, room: usize, taken: &mut Updates) {
        // A backlog is built for one limit, which changes with the size of the cluster.
        if let Some(backlog) = &self.backlog
            && backlog.max_transmits != max_transmits
        {
            self.end_backlog();
        }

        if let Some(backlog) = &mut self.backlog {
            backlog.take_updates(room, taken);
            if backlog.waiting_count <= SHORT_BACKLOG_MESSAGES * room || backlog.is_mostly_empty() {
                self.end_backlog();
            }
        } else {
            self.take_from_queue(max_transmits, room, taken);
            if self.queue.len() > LONG_QUEUE_MESSAGES * room {
                self.backlog =
                    Some(Box::new(Backlog::of(std::mem::take(&mut self.queue), max_transmits)));
            }
        }
    }

    fn take_from_queue(&mut self, max_transmits: u32, room: usize, taken: &mut Updates) {
        if self.queue.len() > room {
            self.queue
                .sort_unstable_by_key(|broadcast| (broadcast.transmits, Reverse(broadcast.number)));
        }
        for broadcast in self.queue.iter_mut().take(room) {
            taken.push(broadcast.update);
            broadcast.transmits += 1;
        }
        self.queue.retain(|broadcast| broadcast.transmits < max_transmits);
    }

    /// Moves the updates of the backlog back into the queue.
    fn end_backlog(&mut self) {
        let Some(backlog) = self.backlog.take() else { return };
        self.queue = backlog.broadcasts();
        self.last_number =
            self.queue.iter().map(|broadcast| broadcast.number).max().unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::cluster::NodeId;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};
    use crate::topologies::swim::messages::MemberStatus;

    const ROOM: usize = 32;

    fn update(member: u32, status: MemberStatus) -> Update {
        Update { member: NodeId(member), reported_by: NodeId(0), status, incarnation: 0 }
    }

    fn take(broadcasts: &mut BroadcastQueue, max_transmits: u32) -> Vec<u32> {
        take_updates(broadcasts, max_transmits).iter().map(|update| update.member.0).collect()
    }

    fn take_updates(broadcasts: &mut BroadcastQueue, max_transmits: u32) -> Vec<Update> {
        let mut taken = Updates::new();
        broadcasts.take_updates(max_transmits, ROOM, &mut taken);
        taken.to_vec()
    }

    #[test]
    fn each_update_is_sent_as_often_as_the_limit_says() {
        let mut broadcasts = BroadcastQueue::default();
        broadcasts.add(update(1, MemberStatus::Suspect));
        assert_eq!(take(&mut broadcasts, 3), [1]);
        broadcasts.add(update(2, MemberStatus::Suspect));
        assert_eq!(take(&mut broadcasts, 3), [1, 2]);
        assert_eq!(take(&mut broadcasts, 3), [1, 2]);
        assert_eq!(take(&mut broadcasts, 3), [2], "the first was sent three times");
        assert!(broadcasts.is_empty());
        assert!(take(&mut broadcasts, 3).is_empty());
    }

    #[test]
    fn a_new_update_replaces_the_old_one_of_the_same_member() {
        let mut broadcasts = BroadcastQueue::default();
        broadcasts.add(update(1, MemberStatus::Suspect));
        take_updates(&mut broadcasts, 2);
        broadcasts.add(update(1, MemberStatus::Dead));
        for _ in 0..2 {
            assert_eq!(take_updates(&mut broadcasts, 2), [update(1, MemberStatus::Dead)]);
        }
        assert!(broadcasts.is_empty());
    }

    #[test]
    fn updates_that_were_sent_least_often_come_first_then_the_newest() {
        let mut broadcasts = BroadcastQueue::default();
        let all = ROOM as u32 + 2;
        (0..all).for_each(|member| broadcasts.add(update(member, MemberStatus::Dead)));
        let first = take(&mut broadcasts, 2);
        assert!(first.iter().copied().eq((2..all).rev()), "the newest: {first:?}");
        let second = take(&mut broadcasts, 2);
        assert_eq!(second[..3], [1, 0, all - 1], "then those that were not sent yet");
    }

    #[test]
    fn a_backlog_gives_the_same_messages_as_a_queue() {
        let mut random = RandomStreams::new(1, 0).of(RandomPurpose::Gossip).at(0, 0);
        let [mut fast, mut plain] = [(); 2].map(|()| BroadcastQueue::default());
        let mut max_transmits = 4;
        let mut with_backlog = 0;
        for message in 0..20_000 {
            // Waves of updates, between which the queue runs empty.
            let added = if message % 500 < 150 { random.below(30) } else { random.below(2) };
            for _ in 0..added {
                let update = Update {
                    incarnation: message,
                    ..update(random.below(600), MemberStatus::Dead)
                };
                [&mut fast, &mut plain].into_iter().for_each(|queue| queue.add(update));
            }
            if random.below(200) == 0 {
                max_transmits = 1 + random.below(8);
            }
            let mut expected = Updates::new();
            plain.take_from_queue(max_transmits, ROOM, &mut expected);
            assert_eq!(take_updates(&mut fast, max_transmits), expected[..], "message {message}");
            assert_eq!(fast.is_empty(), plain.is_empty());
            with_backlog += u32::from(fast.backlog.is_some());
        }
        assert!((2000..18_000).contains(&with_backlog), "{with_backlog}");
    }
}
