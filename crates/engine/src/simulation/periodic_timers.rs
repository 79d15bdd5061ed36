//! Timers that expire at a fixed interval, such as those that send heartbeats.
//!
//! Most of them start with the run and share one interval. They are sorted by phase once, into a
//! ring that is then walked round by round, without the event queue. The others, such as those of
//! restarted nodes, are *separate* timers: the event queue holds the next expiry of each. Where the
//! fast path is possible, all timers are separate.
//!
//! The *phase* of a timer is its offset within the interval. With an interval of 1 s and the phases
//! 0.2 s and 0.7 s, the ring yields 0.2 s and 0.7 s in its first round, then 1.2 s and 1.7 s.

use hbsim_base::units::{Span, Time};

use super::node_state::FIRST_GENERATION;
use crate::node_order::NodeIndex;
use crate::protocol::MissedTimers;

/// All periodic timers of a run.
pub(super) struct PeriodicTimers<T> {
    /// The interval of all timers in the ring.
    interval: Span,
    /// What happens to timers in the ring that expire while their process is paused.
    missed: MissedTimers,
    /// See [`Self::set_keeps_positions`].
    keeps_positions: bool,
    /// Sorted by phase once the run has started.
    ring: Vec<RingTimer<T>>,
    /// Whether the ring takes no further timers.
    is_ring_closed: bool,
    /// Empty entries are dropped at the end of a round, unless `keeps_positions` is set.
    has_empty_entries: bool,
    /// The position in the ring of the timer that expires next.
    cursor: usize,
    /// The start of the current round.
    round_start: Time,
    /// Timers outside the ring, by number; `free_numbers` lists the unused entries.
    separate: Vec<PeriodicTimer<T>>,
    free_numbers: Vec<u32>,
}

/// A timer in the ring.
#[derive(Clone, Copy)]
struct RingTimer<T> {
    phase: Span,
    /// `None` if the entry is empty: the node has crashed, or the timer has become separate because
    /// the node's clock drifts. The event loop only notices either when the timer next expires.
    node_index: Option<NodeIndex>,
    timer: T,
}

/// A periodic timer of a node.
#[derive(Clone, Copy)]
pub(super) struct PeriodicTimer<T> {
    pub node_index: NodeIndex,
    /// How often the node had crashed when it set the timer. The next crash ends the timer.
    pub generation: u32,
    pub interval: Span,
    pub missed: MissedTimers,
    pub timer: T,
}

/// Where a new timer is kept.
#[derive(Debug, PartialEq)]
pub(super) enum Placement {
    Ring,
    /// The timer has this number. The caller must put its first expiry into the event queue.
    Separate(u32),
}

impl<T: Copy> PeriodicTimers<T> {
    pub(super) fn new() -> PeriodicTimers<T> {
        PeriodicTimers {
            interval: Span::ZERO,
            missed: MissedTimers::One,
            keeps_positions: false,
            ring: Vec::new(),
            is_ring_closed: false,
            has_empty_entries: false,
            cursor: 0,
            round_start: Time::ZERO,
            separate: Vec::new(),
            free_numbers: Vec::new(),
        }
    }

    /// Memory needed per timer, at most.
    pub(super) const BYTES_PER_TIMER: usize = size_of::<PeriodicTimer<T>>();

    /// Adds a timer that first expires at `first`.
    pub(super) fn add(&mut self, first: Time, periodic_timer: PeriodicTimer<T>) -> Placement {
        let PeriodicTimer { node_index, interval, missed, timer, .. } = periodic_timer;
        let phase = first.since_start();
        let fits_ring =
            self.ring.is_empty() || (self.interval == interval && self.missed == missed);
        if !self.is_ring_closed && fits_ring && phase < interval {
            self.interval = interval;
            self.missed = missed;
            self.ring.push(RingTimer { phase, node_index: Some(node_index), timer });
            return Placement::Ring;
        }
        Placement::Separate(self.add_separate(periodic_timer))
    }

    /// Adds a timer outside the ring, and returns its number.
    pub(super) fn add_separate(&mut self, periodic_timer: PeriodicTimer<T>) -> u32 {
        if let Some(number) = self.free_numbers.pop() {
            self.separate[number as usize] = periodic_timer;
            return number;
        }
        self.separate.push(periodic_timer);
        (self.separate.len() - 1) as u32
    }

    /// Makes all timers separate that are added from now on.
    pub(super) fn close_ring(&mut self) {
        self.is_ring_closed = true;
    }

    /// The run starts. Timers that are added from now on are separate.
    pub(super) fn start(&mut self) {
        self.is_ring_closed = true;
        // A stable sort: timers with the same phase stay in the order in which they were added.
        self.ring.sort_by_cached_key(|ring_timer| ring_timer.phase);
    }

    /// When the next timer in the ring expires.
    #[inline]
    pub(super) fn next_time(&self) -> Time {
        self.ring
            .get(self.cursor)
            .map_or(Time::NEVER, |ring_timer| self.round_start + ring_timer.phase)
    }

    /// Takes the next timer in the ring. Returns `None` if its entry, or the ring, is empty.
    #[inline]
    pub(super) fn take_next(&mut self) -> Option<(NodeIndex, T)> {
        let ring_timer = self.ring.get(self.cursor)?;
        let taken = ring_timer.node_index.map(|node_index| (node_index, ring_timer.timer));
        self.cursor += 1;
        if self.cursor == self.ring.len() {
            self.next_round();
        }
        taken
    }

    /// Dropping empty entries moves the later timers to other positions. A paused node remembers
    /// its missed timers by position, so nothing may be dropped while there is such a node.
    pub(super) fn set_keeps_positions(&mut self, keeps_positions: bool) {
        self.keeps_positions = keeps_positions;
    }

    /// The position in the ring of the timer that [`Self::take_next`] has just returned. It is
    /// valid until the next timer is taken, and beyond that while positions are kept.
    pub(super) fn last_taken(&self) -> usize {
        // If the timer has ended a round, it is the last entry, even if others were dropped then.
        self.cursor.checked_sub(1).unwrap_or(self.ring.len() - 1)
    }

    /// Removes the timer at this position, because its node has crashed or needs a separate timer.
    pub(super) fn remove_from_ring(&mut self, position: usize) {
        self.ring[position].node_index = None;
        self.has_empty_entries = true;
    }

    /// The timer at this position in the ring, in the form of a separate timer.
    pub(super) fn ring_timer(&self, position: usize, node_index: NodeIndex) -> PeriodicTimer<T> {
        PeriodicTimer {
            node_index,
            generation: FIRST_GENERATION,
            interval: self.interval,
            missed: self.missed,
            timer: self.ring[position].timer,
        }
    }

    /// The separate timer with this number.
    #[inline]
    pub(super) fn separate_timer(&self, number: u32) -> PeriodicTimer<T> {
        self.separate[number as usize]
    }

    /// Removes the separate timer with this number.
    pub(super) fn remove_separate(&mut self, number: u32) {
        self.free_numbers.push(number);
    }

    fn next_round(&mut self) {
        self.cursor = 0;
        self.round_start += self.interval;
        if self.has_empty_entries && !self.keeps_positions {
            self.ring.retain(|ring_timer| ring_timer.node_index.is_some());
            self.has_empty_entries = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timer_of(node: u32, interval: u64) -> PeriodicTimer<char> {
        PeriodicTimer {
            node_index: NodeIndex(node),
            generation: FIRST_GENERATION,
            interval: Span::from_nanos(interval),
            missed: MissedTimers::One,
            timer: 'b',
        }
    }

    fn take(periodic_timers: &mut PeriodicTimers<char>, count: usize) -> Vec<(u64, Option<u32>)> {
        (0..count)
            .map(|_| {
                (
                    periodic_timers.next_time().nanos(),
                    periodic_timers.take_next().map(|(node_index, _)| node_index.0),
                )
            })
            .collect()
    }

    #[test]
    fn timers_in_the_ring_expire_by_phase_then_in_the_order_added() {
        let mut periodic_timers = PeriodicTimers::new();
        for (node, phase) in [(0, 7), (1, 3), (2, 7), (3, 0)] {
            assert_eq!(
                periodic_timers.add(Time::from_nanos(phase), timer_of(node, 10)),
                Placement::Ring
            );
        }
        periodic_timers.start();
        let expected = [
            (0, Some(3)),
            (3, Some(1)),
            (7, Some(0)),
            (7, Some(2)),
            (10, Some(3)),
            (13, Some(1)),
            (17, Some(0)),
        ];
        assert_eq!(take(&mut periodic_timers, 7), expected);
    }

    #[test]
    fn a_removed_timer_is_dropped_even_if_it_was_last_in_the_round() {
        let mut periodic_timers = PeriodicTimers::new();
        for (node, phase) in [(0, 1), (1, 5)] {
            periodic_timers.add(Time::from_nanos(phase), timer_of(node, 10));
        }
        periodic_timers.start();
        take(&mut periodic_timers, 2);
        // The round has already ended.
        periodic_timers.remove_from_ring(periodic_timers.last_taken());
        assert_eq!(
            take(&mut periodic_timers, 4),
            [(11, Some(0)), (15, None), (21, Some(0)), (31, Some(0))]
        );
    }

    #[test]
    fn timers_that_do_not_fit_the_ring_are_separate_and_their_numbers_are_reused() {
        let mut periodic_timers = PeriodicTimers::new();
        assert_eq!(periodic_timers.add(Time::from_nanos(1), timer_of(0, 10)), Placement::Ring);
        assert_eq!(
            periodic_timers.add(Time::from_nanos(1), timer_of(1, 20)),
            Placement::Separate(0),
            "another interval"
        );
        assert_eq!(
            periodic_timers.add(Time::from_nanos(10), timer_of(2, 10)),
            Placement::Separate(1),
            "not in the first interval"
        );
        periodic_timers.start();
        assert_eq!(
            periodic_timers.add(Time::from_nanos(1), timer_of(3, 10)),
            Placement::Separate(2),
            "after the start"
        );
        periodic_timers.remove_separate(1);
        assert_eq!(
            periodic_timers.add(Time::from_nanos(1), timer_of(4, 10)),
            Placement::Separate(1)
        );
        assert_eq!(periodic_timers.separate_timer(1).node_index, NodeIndex(4));
    }

    #[test]
    fn an_empty_ring_never_expires() {
        let mut periodic_timers: PeriodicTimers<char> = PeriodicTimers::new();
        periodic_timers.start();
        assert_eq!((periodic_timers.next_time(), periodic_timers.take_next()), (Time::NEVER, None));
    }
}
