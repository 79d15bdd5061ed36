//! A priority queue for the thousands of updates that a SWIM member must spread after a partition.
//!
//! A message takes the updates that were sent least often, and among those the newest. Sorting all
//! updates for each message would be too slow, so an update never moves once it is stored. The list
//! of updates is divided into *blocks* of 64, and a `u64` *mask* selects updates of one block. The
//! updates of a block that were sent equally often form a *group*, and only groups are sorted.
//!
//! For example, with the updates a, b and c in bits 0, 1 and 2, a limit of two transmissions, and
//! room for two updates in a message:
//!
//! ```text
//!                     group "never sent"   group "sent once"   waiting
//! add a, b, c         111                                      111
//! message with c, b   001                  110                 111
//! message with a, c                        011                 011      c has reached the limit
//! ```
//!
//! When a newer update about the same member replaces an update, only its bit in `waiting` is
//! cleared. So the mask of a group must always be read through [`Backlog::waiting_in`].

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

#[derive(Default)]
pub(super) struct Backlog {
    /// How often an update is sent.
    pub max_transmits: u32,
    /// All updates that were ever added, the newest last.
    updates: Vec<Update>,
    /// For each block, a mask of the updates that were neither replaced nor sent often enough.
    waiting: Vec<u64>,
    /// The number of bits that are set in `waiting`.
    pub waiting_count: usize,
    /// Sorted by priority, so the last group is sent first.
    groups: Vec<Group>,
    /// For each member, the position of its newest update in `updates`, counted from 1. The map
    /// needs half the memory if its values cannot be zero.
    newest_by_member: NodeMap<NonZeroU32>,
}

/// The updates of one block that were sent equally often.
#[derive(Clone, Copy)]
struct Group {
    transmits: u32,
    block: u32,
    /// Which updates of the block belong to the group. Some may have been replaced since.
    mask: u64,
}

impl Backlog {
    pub(super) fn of(mut broadcasts: Vec<Broadcast>, max_transmits: u32) -> Backlog {
        let mut backlog = Backlog { max_transmits, ..Backlog::default() };
        broadcasts.sort_unstable_by_key(|broadcast| broadcast.number);
        for broadcast in broadcasts {
            backlog.add(broadcast.update, broadcast.transmits);
        }
        backlog
    }

    /// Whether most of the memory holds updates that are no longer sent. `updates` never shrinks,
    /// so the owner should then replace this backlog.
    pub(super) fn is_mostly_empty(&self) -> bool {
        self.updates.len() > STORED_PER_WAITING * self.waiting_count
    }

    /// Adds an update that was sent `transmits` times. It replaces any other about its member.
    pub(super) fn add(&mut self, update: Update, transmits: u32) {
        let position = self.updates.len();
        let counted_from_one = NonZeroU32::MIN.saturating_add(position as u32);
        if let Some(replaced) = self.newest_by_member.insert(update.member, counted_from_one) {
            let older = replaced.get() as usize - 1;
            self.remove(older / BLOCK_LEN, 1 << (older % BLOCK_LEN));
        }

        let block = position / BLOCK_LEN;
        let bit = 1 << (position % BLOCK_LEN);
        self.updates.push(update);
        self.waiting.resize(block + 1, 0);
        self.waiting[block] |= bit;
        self.waiting_count += 1;
        self.insert_group(Group { transmits, block: block as u32, mask: bit });
    }

    /// Inserts a group in the order of priority, or merges it with a group of the same priority.
    fn insert_group(&mut self, group: Group) {
        // Its place is nearly always close to the end, so the search starts there.
        match self.groups.iter().rposition(|other| other.priority() <= group.priority()) {
            Some(position) if self.groups[position].priority() == group.priority() => {
                self.groups[position].mask |= group.mask
            }
            Some(position) => self.groups.insert(position + 1, group),
            None => self.groups.insert(0, group),
        }
    }

    /// Stops sending these updates of a block. Some of them may have been removed before.
    fn remove(&mut self, block: usize, mask: u64) {
        self.waiting_count -= (self.waiting[block] & mask).count_ones() as usize;
        self.waiting[block] &= !mask;
    }

    /// The mask of a group, without the updates that were replaced.
    fn waiting_in(&self, group: Group) -> u64 {
        group.mask & self.waiting[group.block()]
    }

    /// Fills `taken` with up to `room` updates for one message.
    pub(super) fn take_updates(&mut self, room: usize, taken: &mut Updates) {
        let mut sent = SmallVec::<Group, USUAL_UPDATES>::new();
        while taken.len() < room
            && let Some(group) = self.groups.pop()
        {
            let waiting = self.waiting_in(group);
            let mut taken_mask = 0;
            for offset in newest_first(waiting).take(room - taken.len()) {
                taken.push(self.updates[group.block() * BLOCK_LEN + offset]);
                taken_mask |= 1 << offset;
            }

            if waiting != taken_mask {
                // The message is full, and the rest stays in its group.
                self.groups.push(Group { mask: waiting & !taken_mask, ..group });
            }
            if taken_mask != 0 {
                sent.push(Group { mask: taken_mask, ..group });
            }
        }

        // The sent updates are only queued again now, so that no message has an update twice.
        for &group in &sent {
            let transmits = group.transmits + 1;
            if transmits >= self.max_transmits {
                self.remove(group.block(), group.mask);
            } else {
                self.insert_group(Group { transmits, ..group });
            }
        }
    }

    /// The updates that wait, in any order.
    pub(super) fn broadcasts(&self) -> Vec<Broadcast> {
        let mut broadcasts = Vec::with_capacity(self.waiting_count);
        for &group in &self.groups {
            for offset in newest_first(self.waiting_in(group)) {
                let position = group.block() * BLOCK_LEN + offset;
                let update = self.updates[position];
                broadcasts.push(Broadcast {
                    update,
                    transmits: group.transmits,
                    number: position as u32,
                });
            }
        }
        broadcasts
    }
}

impl Group {
    /// Fewer transmissions give a higher priority. In a tie, the newer block wins.
    fn priority(self) -> (Reverse<u32>, u32) {
        (Reverse(self.transmits), self.block)
    }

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
