//! A long queue of updates, from which a message takes the first ones without sorting the rest.
//!
//! After a partition, each member has thousands of updates. They stay where they were added, in
//! blocks. One word says which updates of a block were sent equally often, so a message moves a few
//! words instead of its updates.

use std::cmp::Reverse;
use std::num::NonZeroU32;

use smallvec::SmallVec;

use super::{Broadcast, USUAL_UPDATES, Updates};
use crate::protocol::NodeMap;
use crate::topologies::swim::messages::Update;

/// The updates of a block: one for each bit of a word.
const BLOCK: usize = u64::BITS as usize;
/// A backlog is worth building anew if it has stored this many times the updates that still wait.
const STORED_PER_WAITING: usize = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    /// How often an update is sent.
    pub limit: u32,
    /// All that were added, the newest last.
    updates: Vec<Update>,
    /// For each block, the updates that were neither replaced nor sent often enough.
    waiting: Vec<u64>,
    len: usize,
    /// The updates of each group, of which some may have been replaced since. Sorted: the last
    /// group is sent first.
    groups: Vec<(Group, u64)>,
    /// Where the newest update about each member ends in `updates`. That is never 0, which halves
    /// the table.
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
        broadcasts
            .into_iter()
            .for_each(|broadcast| backlog.add(broadcast.update, broadcast.transmits));
        backlog
    }

    /// How many updates wait.
    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn is_mostly_empty(&self) -> bool {
        self.updates.len() > STORED_PER_WAITING * self.len
    }

    pub(super) fn add(&mut self, update: Update, transmits: u32) {
        let position = self.updates.len();
        if let Some(end) =
            self.ends.insert(update.member, NonZeroU32::MIN.saturating_add(position as u32))
        {
            let older = end.get() as usize - 1;
            self.remove(older / BLOCK, 1 << (older % BLOCK));
        }
        let (block, bit) = (position / BLOCK, 1 << (position % BLOCK));
        self.updates.push(update);
        self.waiting.resize(block + 1, 0);
        self.waiting[block] |= bit;
        self.len += 1;
        self.join(Group { transmits: Reverse(transmits), block: block as u32 }, bit);
    }

    fn join(&mut self, group: Group, bits: u64) {
        // It is nearly always close to the end.
        match self.groups.iter().rposition(|(other, _)| *other <= group) {
            Some(position) if self.groups[position].0 == group => self.groups[position].1 |= bits,
            before => self.groups.insert(before.map_or(0, |position| position + 1), (group, bits)),
        }
    }

    fn remove(&mut self, block: usize, bits: u64) {
        self.len -= (self.waiting[block] & bits).count_ones() as usize;
        self.waiting[block] &= !bits;
    }

    /// Fills `taken` with the updates for one message.
    pub(super) fn take_updates(&mut self, room: usize, taken: &mut Updates) {
        // They join their next group afterwards, so that the message has none of them twice.
        let mut sent = SmallVec::<[(Group, u64); USUAL_UPDATES]>::new();
        while taken.len() < room
            && let Some((group, in_group)) = self.groups.pop()
        {
            let (waiting, mut bits) = (in_group & self.waiting[group.block()], 0);
            for position in newest_first(waiting).take(room - taken.len()) {
                taken.push(self.updates[group.block() * BLOCK + position]);
                bits |= 1 << position;
            }
            if waiting != bits {
                self.groups.push((group, waiting ^ bits));
            }
            if bits != 0 {
                sent.push((group, bits));
            }
        }
        for &(group, bits) in &sent {
            match group.transmits.0 + 1 {
                transmits if transmits >= self.limit => self.remove(group.block(), bits),
                transmits => self.join(Group { transmits: Reverse(transmits), ..group }, bits),
            }
        }
    }

    /// The updates that wait, in any order.
    pub(super) fn broadcasts(&self) -> Vec<Broadcast> {
        let mut broadcasts = Vec::with_capacity(self.len);
        for (group, bits) in &self.groups {
            for position in newest_first(bits & self.waiting[group.block()]) {
                let number = group.block() * BLOCK + position;
                let (update, transmits) = (self.updates[number], group.transmits.0);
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
