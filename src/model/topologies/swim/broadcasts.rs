//! The queue of updates that are still to be sent.

use std::cmp::Reverse;

use super::messages::Update;

/// The maximum number of updates in one message: about as many as memberlist fits into a packet of 1400 bytes.
pub(super) const MAX_UPDATES: usize = 32;

/// The updates that a member still sends to others, each a limited number of times. There is at most one per member:
/// a new update replaces the old one.
#[derive(Clone, Debug, Default)]
pub(super) struct BroadcastQueue {
    queue: Vec<Broadcast>,
    /// How many updates were ever added.
    added: u32,
    /// A buffer for the updates of one message.
    taken: Vec<Update>,
}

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
        self.queue.is_empty()
    }

    pub(super) fn add(&mut self, update: Update) {
        self.added = self.added.wrapping_add(1);
        let broadcast = Broadcast { update, transmits: 0, number: self.added };
        match self.queue.iter_mut().find(|broadcast| broadcast.update.member == update.member) {
            Some(older) => *older = broadcast,
            None => self.queue.push(broadcast),
        }
    }

    /// Takes the updates for one message. Those that were sent least often come first, then the newest. An update
    /// that was sent `limit` times leaves the queue.
    pub(super) fn take_updates(&mut self, limit: u32) -> &[Update] {
        if self.queue.len() > MAX_UPDATES {
            self.queue.sort_unstable_by_key(|broadcast| (broadcast.transmits, Reverse(broadcast.number)));
        }
        self.taken.clear();
        for broadcast in self.queue.iter_mut().take(MAX_UPDATES) {
            self.taken.push(broadcast.update);
            broadcast.transmits += 1;
        }
        self.queue.retain(|broadcast| broadcast.transmits < limit);
        &self.taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::protocol::cluster::NodeId;
    use crate::model::topologies::swim::messages::MemberStatus;

    fn update(member: u32, status: MemberStatus) -> Update {
        Update { member: NodeId(member), reported_by: NodeId(0), status, incarnation: 0 }
    }

    fn take(broadcasts: &mut BroadcastQueue, limit: u32) -> Vec<u32> {
        broadcasts.take_updates(limit).iter().map(|update| update.member.0).collect()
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
        broadcasts.take_updates(2);
        broadcasts.add(update(1, MemberStatus::Dead));
        for _ in 0..2 {
            assert_eq!(broadcasts.take_updates(2), [update(1, MemberStatus::Dead)]);
        }
        assert!(broadcasts.is_empty());
    }

    #[test]
    fn updates_that_were_sent_least_often_come_first_then_the_newest() {
        let mut broadcasts = BroadcastQueue::default();
        let all = MAX_UPDATES as u32 + 2;
        (0..all).for_each(|member| broadcasts.add(update(member, MemberStatus::Dead)));
        let first = take(&mut broadcasts, 2);
        assert!(first.iter().copied().eq((2..all).rev()), "the newest: {first:?}");
        let second = take(&mut broadcasts, 2);
        assert_eq!(second[..3], [1, 0, all - 1], "then those that were not sent yet");
    }
}
