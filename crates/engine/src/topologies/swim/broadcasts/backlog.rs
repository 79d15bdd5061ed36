//! A long queue of updates, from which a message takes the first ones without sorting the rest.
//!
//! After a partition, each member has thousands of updates. They stay in the order in which they
//! were added, divided into *blocks* of 64, so that a bit mask can select any updates of a block.
//! The updates of a block that were sent equally often form a *group*. Sending updates only moves
//! their bits from the mask of one group to the mask of the next.

use std::cmp::Reverse;
use std::num::NonZeroU32;

use smallvec::SmallVec;

use super::{Broadcast, USUAL_UPDATES, Updates};
use crate::protocol::NodeMap;
use crate::topologies::swim::messages::Update;

/// The number of updates in a block: one for each bit of a mask.
const BLOCK_LEN: usize = u64::BITS as usize;
/// A backlog is worth building anew if it has stored this many times the updates that still wait.
const STORED_PER_WAITING: usize = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    /// How often an update is sent.
    pub limit: u32,
    /// All that were added, the newest last.
    updates: Vec<Update>,
    /// For each block, a mask of the updates that were neither replaced nor sent often enough.
    waiting: Vec<u64>,
    /// The number of bits that are set in `waiting`.
    len: usize,
    /// Each group with the mask of its updates, some of which may have been replaced since. Sorted:
    /// the last group is sent first.
    groups: Vec<(Group, u64)>,
    /// For each member, the position of its newest update in `updates`, plus one. Without a zero,
    /// the map needs half the memory.
    ends: NodeMap<NonZeroU32>,
}

/// The updates of one block that were sent equally often. The highest group is sent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    transmits: Reverse<u32>,
    block: u32,
}

impl Backlog {
    pub(super) fn of(mut broadcasts: Vec<Broadcast>, limit: u32) -> Backlog {
        let mut backlog = Backlog { limit, ..Backlog::default() };
        broadcasts.sort_unstable_by_key(|broadcast| broadcast.number);
        for broadcast in broadcasts {
            backlog.add(broadcast.update, broadcast.transmits);
        }
        backlog
    }

    /// How many updates wait.
    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn is_mostly_empty(&self) -> bool {
        self.updates.len() > STORED_PER_WAITING * self.len
    }

    /// Adds an update that was sent `transmits` times. It replaces any other about its member.
    pub(super) fn add(&mut self, update: Update, transmits: u32) {
        let position = self.updates.len();
        let end = NonZeroU32::MIN.saturating_add(position as u32);
        if let Some(older_end) = self.ends.insert(update.member, end) {
            let older = older_end.get() as usize - 1;
            self.remove(older / BLOCK_LEN, 1 << (older % BLOCK_LEN));
        }

        let block = position / BLOCK_LEN;
        let bit = 1 << (position % BLOCK_LEN);
        self.updates.push(update);
        self.waiting.resize(block + 1, 0);
        self.waiting[block] |= bit;
        self.len += 1;
        self.add_to_group(Group { transmits: Reverse(transmits), block: block as u32 }, bit);
    }

    fn add_to_group(&mut self, group: Group, bits: u64) {
        // The group is nearly always close to the end, so the search starts there.
        match self.groups.iter().rposition(|(other, _)| *other <= group) {
            Some(position) if self.groups[position].0 == group => self.groups[position].1 |= bits,
            Some(position) => self.groups.insert(position + 1, (group, bits)),
            None => self.groups.insert(0, (group, bits)),
        }
    }

    fn remove(&mut self, block: usize, bits: u64) {
        self.len -= (self.waiting[block] & bits).count_ones() as usize;
        self.waiting[block] &= !bits;
    }

    /// Fills `taken` with the updates for one message.
    pub(super) fn take_updates(&mut self, room: usize, taken: &mut Updates) {
        // Sent updates only move to their next group at the end, so that none is taken twice.
        let mut sent = SmallVec::<[(Group, u64); USUAL_UPDATES]>::new();
        while taken.len() < room
            && let Some((group, in_group)) = self.groups.pop()
        {
            let waiting = in_group & self.waiting[group.block()];
            let mut taken_bits = 0;
            for position in newest_first(waiting).take(room - taken.len()) {
                taken.push(self.updates[group.block() * BLOCK_LEN + position]);
                taken_bits |= 1 << position;
            }
            if waiting != taken_bits {
                // The message is full, and the rest stays in its group.
                self.groups.push((group, waiting ^ taken_bits));
            }
            if taken_bits != 0 {
                sent.push((group, taken_bits));
            }
        }

        for &(group, bits) in &sent {
            let transmits = group.transmits.0 + 1;
            if transmits >= self.limit {
                self.remove(group.block(), bits);
            } else {
                self.add_to_group(Group { transmits: Reverse(transmits), ..group }, bits);
            }
        }
    }

    /// The updates that wait, in any order.
    pub(super) fn broadcasts(&self) -> Vec<Broadcast> {
        let mut broadcasts = Vec::with_capacity(self.len);
        for (group, bits) in &self.groups {
            for position in newest_first(bits & self.waiting[group.block()]) {
                let number = group.block() * BLOCK_LEN + position;
                let update = self.updates[number];
                let transmits = group.transmits.0;
                broadcasts.push(Broadcast { update, transmits, number: number as u32 });
            }
        }
        broadcasts
    }
}

impl Group {
    fn block(self) -> usize {
        self.block as usize
    }
}

/// The positions of the bits that are set, the highest first.
fn newest_first(mut bits: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let position = bits.checked_ilog2()?;
        bits ^= 1 << position;
        Some(position as usize)
    })
}
