//! The event queue: [`Queue::push`] adds an event, and [`Queue::pop_before`] removes the earliest.
//! It does the job of a binary heap, but is faster with millions of events.
//!
//! Simultaneous events are delivered in the order in which they were scheduled. The event loop then
//! reorders checks and timers: see `agenda`.
//!
//! The queue is a hierarchical timer wheel. It has one *level* for each of the eight bytes of a
//! time, and on each level one *slot*, an unsorted list of events, for each value of that byte. An
//! event is stored at the level of the highest byte in which its time differs from `base`, a time
//! that no waiting event precedes. With a `base` of `0x01_00_00` nanoseconds:
//!
//! ```text
//! time of the event    level    slot    the slot covers
//! 0x01_00_07             0      0x07         1 ns
//! 0x01_05_20             1      0x05       256 ns
//! 0x03_44_10             2      0x03    65,536 ns
//! ```
//!
//! Events are delivered from one slot at a time, the *open* slot. When that is used up, `base`
//! moves to the start of the earliest slot with events:
//!
//! - A slot with few events is sorted, and becomes the open slot.
//! - A slot with many events is distributed over the lower levels, and the search begins again. In
//!   the last row, `base` would be `0x03_00_00`, and the event would go to slot `0x44` of level 1.
//!
//! So each event is moved two or three times, always sequentially, while a binary heap would access
//! log₂ n scattered places. Slots keep their events in *chunks* of a fixed size from one shared
//! arena, so memory is proportional to the number of waiting events.

use std::ops::Range;

use hbsim_base::units::Time;

/// Events, ordered by time.
///
/// Invariants:
///
/// - No waiting event is due before `base`, and `base` never decreases.
/// - The open slot covers the times `base..opened_until`. If that range is empty, no slot is open,
///   and all events are in `slots`.
/// - An event that is due before `opened_until` is in `opened`. All later events are in `slots`.
/// - Each waiting event of `opened` either has a key in `order[cursor..]`, which is sorted, or is
///   one of the last `unordered` events.
pub(crate) struct Queue<E> {
    /// The start of the slot that was last opened or distributed.
    base: u64,

    // The open slot.
    /// The end of the open slot, exclusive. At most `base` if no slot is open.
    opened_until: u64,
    /// The events of the open slot, in the order in which they were scheduled. Delivered events
    /// stay here until the next slot is opened.
    opened: Vec<QueueEntry<E>>,
    /// The keys of the events in `opened`, in delivery order; see [`pack_key`]. Keys are cheaper to
    /// sort than whole events.
    order: Vec<u64>,
    /// The position in `order` of the next event. The keys before it may be overwritten.
    cursor: usize,
    /// How many events at the end of `opened` are not in `order` yet.
    unordered: usize,
    /// How many low bits of a key hold the index.
    index_bits: u32,

    // All other slots.
    /// `LEVELS × SLOTS` slots, lowest level first.
    slots: Vec<QueueSlot>,
    /// One bit for each slot, set if it contains events.
    occupied: [[u64; SLOTS / 64]; LEVELS],
    arena: ChunkArena<E>,
}

/// One level for each byte of a time.
const LEVELS: usize = 8;
/// One slot for each value of a byte.
const SLOTS: usize = 256;
/// How many bits the index of an event in the open slot needs; see [`max_events_to_sort`].
const INDEX_BITS: u32 = 12;

/// Up to this many new events are always inserted one by one.
const MAX_INSERTED: usize = 4;

/// Events in a chunk of the arena.
const CHUNK: usize = 64;

#[derive(Clone, Copy)]
struct QueueEntry<E> {
    time: u64,
    event: E,
}

/// A linked list of chunks with the events of one slot, in the order in which they were scheduled.
#[derive(Clone, Copy, Default)]
struct QueueSlot {
    /// The first chunk.
    first: u32,
    /// The cell for the next event. At a multiple of [`CHUNK`], a new chunk is needed first.
    end: u32,
    len: u32,
}

impl<E: Copy> Queue<E> {
    /// Bytes for each waiting event.
    pub(crate) const BYTES_PER_EVENT: usize = size_of::<QueueEntry<E>>();

    /// An empty queue at time zero.
    pub(crate) fn new() -> Queue<E> {
        Queue {
            base: 0,
            opened_until: 0,
            opened: Vec::new(),
            order: Vec::new(),
            cursor: 0,
            unordered: 0,
            index_bits: INDEX_BITS,
            slots: vec![QueueSlot::default(); LEVELS * SLOTS],
            occupied: [[0; SLOTS / 64]; LEVELS],
            arena: ChunkArena { cells: Vec::new(), next: Vec::new(), free: NO_CHUNK },
        }
    }

    /// Schedules `event` at `time`, which must not be in the past of the queue.
    ///
    /// Removing an event moves the queue to the time of that event. A [`Queue::pop_before`] that
    /// returns `None` can move it, too: if later events are waiting, then as far as the last
    /// nanosecond before its `limit`.
    #[inline(always)]
    pub(crate) fn push(&mut self, time: Time, event: E) {
        let entry = QueueEntry { time: time.nanos(), event };
        assert!(entry.time >= self.base, "an event is scheduled in the past");
        if entry.time < self.opened_until {
            self.opened.push(entry);
            self.unordered += 1;
        } else {
            self.insert(entry);
        }
    }

    /// Removes the earliest event if it is before `limit`. Calls `on_open` for each event of a slot
    /// that is opened, so that the caller can prefetch what the event will need.
    #[inline(always)]
    pub(crate) fn pop_before(&mut self, limit: Time, on_open: impl FnMut(&E)) -> Option<(Time, E)> {
        if self.unordered > 0 {
            self.order_new_events();
        }
        if self.cursor >= self.order.len() {
            // The open slot is used up, and no other event is due before its end.
            if limit.nanos() <= self.opened_until {
                return None;
            }
            let has_opened = self.open_next_slot(limit.nanos());
            if !has_opened {
                return None;
            }
            self.opened.iter().map(|entry| &entry.event).for_each(on_open);
        }
        let time = self.next_opened_time().filter(|time| *time < limit)?;
        Some((time, self.take_opened().event))
    }

    /// Directly after an event was removed: whether another one has the same time. Ignores events
    /// scheduled since then.
    #[inline(always)]
    pub(crate) fn has_more_at(&self, time: Time) -> bool {
        self.next_opened_time() == Some(time)
    }

    /// Looks ahead in the open slot: `upcoming(0)` is the next event, `upcoming(1)` the one after
    /// it. This is only a guess, because it ignores events scheduled since the last removal.
    #[inline(always)]
    pub(crate) fn upcoming(&self, after: usize) -> Option<&E> {
        let (_, index) = unpack_key(*self.order.get(self.cursor + after)?, self.index_bits);
        Some(&self.opened[index].event)
    }

    // The wheel: its slots are unsorted until they are opened.

    /// Stores an event at the level of the highest byte in which its time differs from `base`.
    #[inline]
    fn insert(&mut self, entry: QueueEntry<E>) {
        // The lowest bit is set so that equal times go to level 0.
        let differing = (entry.time ^ self.base) | 1;
        let level = differing.ilog2() as usize / 8;
        let index = (entry.time >> (8 * level)) as usize % SLOTS;
        self.occupied[level][index / 64] |= 1 << (index % 64);
        self.arena.append(&mut self.slots[level * SLOTS + index], entry);
    }

    /// Opens the earliest slot that contains events, unless it starts at `limit` or later. Returns
    /// whether a slot was opened. `base` can advance in either case, but stays before `limit`,
    /// because the caller may still schedule events from there on.
    #[inline(never)]
    fn open_next_slot(&mut self, limit: u64) -> bool {
        // Each pass moves the earliest events to a lower level, and level 0 is never distributed.
        loop {
            // All slots of a lower level are earlier than those of a higher one.
            let Some((level, index)) = self.earliest_slot() else { return false };

            // The start of the slot shares its higher bytes with `base`.
            let shift = 8 * level;
            let higher_bytes = self.base & (!0xFF << shift);
            let start = higher_bytes | (index as u64) << shift;
            if start >= limit {
                return false;
            }

            self.base = start;
            self.occupied[level][index / 64] &= !(1 << (index % 64));
            let slot = std::mem::take(&mut self.slots[level * SLOTS + index]);
            if level == 0 || slot.len as usize <= max_events_to_sort(level) {
                self.open(slot, level);
                return true;
            }
            self.redistribute(slot);
        }
    }

    /// The level and the index of the earliest slot that contains events.
    fn earliest_slot(&self) -> Option<(usize, usize)> {
        self.occupied.iter().enumerate().find_map(|(level, words)| {
            let word = words.iter().position(|word| *word != 0)?;
            Some((level, word * 64 + words[word].trailing_zeros() as usize))
        })
    }

    /// Sorts the events of a slot for delivery.
    fn open(&mut self, slot: QueueSlot, level: usize) {
        self.opened_until = self.base + (1 << (8 * level));
        self.opened.clear();
        self.arena.drain(slot, &mut self.opened);
        // On the lowest level, all events of a slot have the same time. Such a slot cannot be
        // distributed however large it is, so its indices get more bits.
        self.index_bits = if level == 0 { u32::BITS } else { INDEX_BITS };
        self.cursor = 0;
        self.order.clear();
        self.append_to_order(0);
    }

    /// Inserts the events of a large slot again, now at lower levels.
    fn redistribute(&mut self, slot: QueueSlot) {
        let mut chunk = slot.first;
        let mut remaining = slot.len as usize;
        while remaining > 0 {
            for position in 0..remaining.min(CHUNK) {
                self.insert(self.arena.cells[chunk as usize * CHUNK + position]);
            }
            remaining -= remaining.min(CHUNK);
            chunk = self.arena.release(chunk);
        }
    }

    // The open slot: its events are sorted, and new ones must be sorted in.

    #[inline(always)]
    fn next_opened_time(&self) -> Option<Time> {
        let (offset, _) = unpack_key(*self.order.get(self.cursor)?, self.index_bits);
        // This is `base + offset` without a check for overflow. A slot starts at a multiple of its
        // length, so the two have no bit in common.
        Some(Time::from_nanos(self.base | offset))
    }

    /// Removes the next event of the open slot, which must not be empty.
    #[inline(always)]
    fn take_opened(&mut self) -> QueueEntry<E> {
        let (_, index) = unpack_key(self.order[self.cursor], self.index_bits);
        self.cursor += 1;
        self.opened[index]
    }

    /// Adds the new events of the open slot to `order`. Sorts again if there are many, and
    /// otherwise inserts each one.
    #[inline(never)]
    fn order_new_events(&mut self) {
        let count = std::mem::take(&mut self.unordered);
        let end = self.opened.len();
        let new = end - count..end;

        if end as u64 > 1 << self.index_bits {
            // The indices no longer fit into the keys of `order`.
            self.close_slot(new);
        } else if count > MAX_INSERTED && count > (self.order.len() - self.cursor) / 2 {
            // A large share of the waiting events is new, so one sort beats many insertions.
            self.append_to_order(new.start);
        } else {
            for index in new {
                self.insert_into_order(index);
            }
        }
    }

    /// Adds the keys of `opened[first..]` to `order`, and sorts again.
    fn append_to_order(&mut self, first: usize) {
        let Queue { base, index_bits, .. } = *self;
        let start = self.order.len();
        let new = &self.opened[first..];
        self.order.resize(start + new.len(), 0);
        let keys = &mut self.order[start..][..new.len()];

        for (position, entry) in new.iter().enumerate() {
            keys[position] = pack_key(entry.time - base, first + position, index_bits);
        }
        self.order[self.cursor..].sort_unstable();
    }

    /// Inserts the key of `opened[index]` at its place in `order`.
    fn insert_into_order(&mut self, index: usize) {
        let key = pack_key(self.opened[index].time - self.base, index, self.index_bits);

        // A message often arrives before anything else happens. It can then take the place of the
        // event that was delivered last.
        if self.cursor > 0 && self.order.get(self.cursor).is_none_or(|next| key < *next) {
            self.cursor -= 1;
            self.order[self.cursor] = key;
            return;
        }

        let (Ok(earlier_count) | Err(earlier_count)) =
            self.order[self.cursor..].binary_search_by_key(&key, |other| *other);
        let position = self.cursor + earlier_count;
        // Moves the earlier or the later events, whichever are fewer.
        if self.cursor > 0 && earlier_count < self.order.len() - position {
            self.order.copy_within(self.cursor..position, self.cursor - 1);
            self.order[position - 1] = key;
            self.cursor -= 1;
        } else {
            self.order.insert(position, key);
        }
    }

    /// The open slot is full. Distributes its remaining events over the lower levels, after which
    /// no slot is open. `unordered` are the indices of the events that have no key yet.
    #[cold]
    fn close_slot(&mut self, unordered: Range<usize>) {
        self.opened_until = self.base;
        while self.cursor < self.order.len() {
            let entry = self.take_opened();
            self.insert(entry);
        }
        for index in unordered {
            self.insert(self.opened[index]);
        }
    }
}

/// How many events a slot of this level can have to be sorted as a whole. Larger slots are
/// distributed.
const fn max_events_to_sort(level: usize) -> usize {
    match level {
        // A slot covers at most 17 ms. Sorting thousands of events is faster than distributing
        // them.
        0..=3 => 1 << INDEX_BITS,
        // A slot covers 4 s or more, so many new events will be scheduled into it while it is open.
        // Each must be inserted in order, which is only cheap in a short list.
        4..=6 => 1 << 8,
        // A time within the slot needs 56 bits, which leaves too few for the index in a key.
        _ => 0,
    }
}

/// The sort key of the event `opened[index]`, which is due `offset` nanoseconds after `base`.
///
/// The offset is in the high bits, and the index in the low bits. So keys sort by time, and
/// simultaneous events stay in the order in which they were scheduled. With 12 index bits,
/// `0x20_003` means that `opened[3]` is due at `base + 0x20`.
#[inline(always)]
fn pack_key(offset: u64, index: usize, index_bits: u32) -> u64 {
    offset << index_bits | index as u64
}

/// The offset and the index from which [`pack_key`] has made a key.
#[inline(always)]
fn unpack_key(key: u64, index_bits: u32) -> (u64, usize) {
    (key.wrapping_shr(index_bits), (key & !u64::MAX.wrapping_shl(index_bits)) as usize)
}

/// The chunks of all slots, and a linked list of free ones.
struct ChunkArena<E> {
    cells: Vec<QueueEntry<E>>,
    /// For each chunk, the next one in its list.
    next: Vec<u32>,
    /// The first free chunk, or [`NO_CHUNK`].
    free: u32,
}

const NO_CHUNK: u32 = u32::MAX;

impl<E: Copy> ChunkArena<E> {
    #[inline]
    fn append(&mut self, slot: &mut QueueSlot, entry: QueueEntry<E>) {
        if (slot.end as usize).is_multiple_of(CHUNK) {
            self.add_chunk(slot, entry);
        }
        self.cells[slot.end as usize] = entry;
        slot.end += 1;
        slot.len += 1;
    }

    /// Adds a chunk to a slot whose chunks are full. `filler` only initializes new cells.
    #[cold]
    fn add_chunk(&mut self, slot: &mut QueueSlot, filler: QueueEntry<E>) {
        let mut chunk = self.free;
        if chunk == NO_CHUNK {
            chunk = self.next.len() as u32;
            self.cells.resize(self.cells.len() + CHUNK, filler);
            self.next.push(NO_CHUNK);
        } else {
            self.free = self.next[chunk as usize];
        }

        if slot.len == 0 {
            slot.first = chunk;
        } else {
            self.next[slot.end as usize / CHUNK - 1] = chunk;
        }
        slot.end = chunk * CHUNK as u32;
    }

    /// Moves the events of a slot to `opened`, in the order in which they were scheduled, and frees
    /// its chunks.
    fn drain(&mut self, slot: QueueSlot, opened: &mut Vec<QueueEntry<E>>) {
        let mut chunk = slot.first;
        let mut remaining = slot.len as usize;
        while remaining > 0 {
            let count = remaining.min(CHUNK);
            let start = chunk as usize * CHUNK;
            opened.extend_from_slice(&self.cells[start..start + count]);
            remaining -= count;
            chunk = self.release(chunk);
        }
    }

    /// Frees a chunk and returns the next one of the list.
    #[inline]
    fn release(&mut self, chunk: u32) -> u32 {
        let following = std::mem::replace(&mut self.next[chunk as usize], self.free);
        self.free = chunk;
        following
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};

    impl<E: Copy> Queue<E> {
        /// Removes the earliest event.
        fn pop(&mut self) -> Option<(Time, E)> {
            self.pop_before(Time::NEVER, |_| ())
        }

        /// Whether no event is waiting.
        fn is_empty(&self) -> bool {
            self.cursor == self.order.len() && self.unordered == 0 && self.earliest_slot().is_none()
        }
    }

    /// A simple list that is searched for the earliest event.
    #[derive(Default)]
    struct NaiveQueue(Vec<(u64, u32)>);

    impl NaiveQueue {
        fn pop(&mut self) -> Option<(u64, u32)> {
            let earliest = self.0.iter().map(|(time, _)| *time).min()?;
            let position = self.0.iter().position(|(time, _)| *time == earliest)?;
            Some(self.0.remove(position))
        }
    }

    /// Compares both queues for random operations. `spread` maps random bits to the delay of a new
    /// event.
    fn compare_with_naive_queue(seed: u64, steps: u32, spread: impl Fn(u64) -> u64) {
        let mut random = RandomStreams::new(seed, 0).of(RandomPurpose::Phase).at(0, 0);
        let mut queue = Queue::new();
        let mut naive = NaiveQueue::default();
        let mut now = 0;
        for step in 0..steps {
            if random.bits() % 5 < 3 {
                let time = now + spread(random.bits());
                queue.push(Time::from_nanos(time), step);
                naive.0.push((time, step));
            } else {
                let expected = naive.pop();
                assert_eq!(queue.pop().map(|(time, event)| (time.nanos(), event)), expected);
                now = expected.map_or(now, |(time, _)| time);
            }
            assert_eq!(queue.is_empty(), naive.0.is_empty());
        }
        while let Some(expected) = naive.pop() {
            assert_eq!(queue.pop().map(|(time, event)| (time.nanos(), event)), Some(expected));
        }
        assert!(queue.pop().is_none() && queue.is_empty());
    }

    #[test]
    fn events_come_in_the_same_order_as_from_a_naive_queue() {
        for seed in 0..60 {
            compare_with_naive_queue(seed, 800, |bits| bits % 3); // many simultaneous events
            compare_with_naive_queue(seed, 800, |bits| bits % 1_000);
            compare_with_naive_queue(seed, 800, |bits| (bits % 4) * 256); // at the borders of slots
            compare_with_naive_queue(seed, 800, |bits| bits % 5_000_000_000);
            compare_with_naive_queue(seed, 800, |bits| (bits % 3) * 1_000_000_000); // whole seconds
            compare_with_naive_queue(seed, 800, |bits| 1 << (bits % 60)); // all levels
            compare_with_naive_queue(
                seed,
                800,
                |bits| if bits % 7 == 0 { 1 << 58 } else { bits % 100 },
            );
        }
    }

    #[test]
    fn events_keep_their_order_if_the_open_slot_becomes_full() {
        let mut queue = Queue::new();
        let start = 1 << 40;
        queue.push(Time::from_nanos(start), 0);
        queue.pop();
        let mut events: Vec<(Time, u64)> = (0..10_000)
            .map(|event| (Time::from_nanos(start + event * 7919 % 1000), event))
            .collect();
        for &(time, event) in &events {
            queue.push(time, event);
        }
        events.sort_unstable();
        assert!(std::iter::from_fn(|| queue.pop()).eq(events));
    }

    #[test]
    fn simultaneous_events_keep_their_order_even_in_a_full_slot() {
        let mut queue = Queue::new();
        let many = (max_events_to_sort(3) * 5) as u32;
        for event in 0..many {
            queue.push(Time::from_nanos(77_000_000_000), event);
        }
        for event in 0..many {
            assert_eq!(queue.pop().map(|(_, event)| event), Some(event));
            if event < 3 {
                queue.push(Time::from_nanos(77_000_000_000), many + event);
            }
        }
        assert_eq!(queue.pop().map(|(_, event)| event), Some(many));
    }

    #[test]
    fn memory_is_proportional_to_the_number_of_waiting_events() {
        let mut queue = Queue::new();
        for round in 0..50u64 {
            for event in 0..1_000u64 {
                queue.push(Time::from_nanos(round * 1_000_000_000 + event * 1_000_003), event);
            }
            for _ in 0..1_000 {
                queue.pop();
            }
        }
        assert!(queue.arena.cells.len() <= 1_000 + SLOTS * CHUNK, "{}", queue.arena.cells.len());
    }
}
