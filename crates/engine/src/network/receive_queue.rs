//! The receive queue of a node that needs time to handle each message.
//!
//! With 10 ms for each message, one that arrives at 0 ms is done at 10 ms. Another that arrives at
//! 4 ms waits for 6 ms, and is done at 20 ms.

use std::collections::VecDeque;

use hbsim_base::units::{Span, Time};

use crate::protocol::Capacity;

/// The receive queue of one node. `M` is a message.
pub(crate) struct ReceiveQueue<M> {
    capacity: Capacity,
    /// The message that is being handled, then those that wait, each with its arrival time.
    queue: VecDeque<(Time, M)>,
    /// How long messages have waited so far.
    pub wait_times: WaitTimes,
    /// When the queue was last empty, but not before the end of the warm-up.
    busy_since: Time,
}

/// How long messages waited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct WaitTimes {
    /// Messages that were handled, or are being handled.
    pub handled: u64,
    /// How many of them had to wait.
    pub waited: u64,
    /// The sum of their waiting times.
    pub total_nanos: u128,
    /// The longest waiting time.
    pub longest: Span,
    /// The longest time in which one node was never idle.
    pub longest_busy: Span,
}

/// What happens to a message that arrives at a receive queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    /// The node handles it at once, and is done at this time.
    Handling(Time),
    /// It waits until the messages before it have been handled.
    Queued,
    /// The queue is full.
    Dropped,
}

/// The capacity of a node that handles messages in no time.
pub(crate) const UNLIMITED_CAPACITY: Capacity =
    Capacity { per_message: Span::ZERO, queue: u32::MAX };

impl<M> ReceiveQueue<M> {
    pub(crate) fn new(capacity: Capacity) -> ReceiveQueue<M> {
        ReceiveQueue {
            capacity,
            queue: VecDeque::new(),
            wait_times: WaitTimes::default(),
            busy_since: Time::ZERO,
        }
    }

    pub(crate) fn messages(&self) -> impl Iterator<Item = &M> {
        self.queue.iter().map(|(_, message)| message)
    }

    /// About how long the last message will take, if each needs `extra_delay` longer than the
    /// capacity says. The first one may have shown that it is longer.
    pub(crate) fn expected_delay(&self, extra_delay: Span, now: Time) -> Span {
        let of_first = self.queue.front().map_or(Span::ZERO, |(arrived, _)| now - *arrived);
        (self.capacity.per_message + extra_delay).times(self.queue.len() as u64).max(of_first)
    }

    /// Adds a message that arrived at `arrived`. If the node handles it at once, that takes
    /// `extra_delay` longer than the capacity says. Only messages that arrive after `warm_up_end`
    /// count in the waiting times.
    pub(crate) fn admit(
        &mut self,
        arrived: Time,
        now: Time,
        warm_up_end: Time,
        extra_delay: Span,
        message: M,
    ) -> Admission {
        if self.queue.len() >= self.capacity.queue as usize {
            return Admission::Dropped;
        }
        self.queue.push_back((arrived, message));
        if self.queue.len() > 1 {
            return Admission::Queued;
        }

        self.busy_since = now.max(warm_up_end);
        self.wait_times.record(arrived, now, warm_up_end);
        Admission::Handling(now + self.capacity.per_message + extra_delay)
    }

    /// The node has handled a message. Returns the message and the time at which the node will have
    /// handled the next one, if there is one. The next one takes `extra_delay` longer than the
    /// capacity says.
    pub(crate) fn finish(
        &mut self,
        now: Time,
        warm_up_end: Time,
        extra_delay: Span,
    ) -> Option<(M, Option<Time>)> {
        let (_, message) = self.queue.pop_front()?;
        // This is zero during the warm-up, when `busy_since` is still to come.
        let busy = now.max(self.busy_since) - self.busy_since;
        self.wait_times.longest_busy = self.wait_times.longest_busy.max(busy);

        let Some(&(arrived, _)) = self.queue.front() else { return Some((message, None)) };
        self.wait_times.record(arrived, now, warm_up_end);
        let next_done = now + self.capacity.per_message + extra_delay;
        Some((message, Some(next_done)))
    }

    /// Whether the queue is empty and can be removed, because the node handles messages in no time.
    pub(crate) fn is_removable(&self) -> bool {
        self.queue.is_empty() && self.capacity == UNLIMITED_CAPACITY
    }

    /// Empties the queue, because the node crashed.
    pub(crate) fn clear(&mut self) -> impl Iterator<Item = M> {
        self.queue.drain(..).map(|(_, message)| message)
    }
}

impl WaitTimes {
    /// Counts a message that the node begins to handle now.
    fn record(&mut self, arrived: Time, now: Time, warm_up_end: Time) {
        if arrived >= warm_up_end {
            let wait = now - arrived;
            self.handled += 1;
            if wait > Span::ZERO {
                self.waited += 1;
            }
            self.total_nanos += u128::from(wait.nanos());
            self.longest = self.longest.max(wait);
        }
    }

    /// Adds the waiting times of another queue.
    pub(crate) fn add(&mut self, other: WaitTimes) {
        self.handled += other.handled;
        self.longest_busy = self.longest_busy.max(other.longest_busy);
        self.waited += other.waited;
        self.total_nanos += other.total_nanos;
        self.longest = self.longest.max(other.longest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(nanos: u64) -> Time {
        Time::from_nanos(nanos)
    }

    #[test]
    fn messages_are_handled_in_order_and_a_full_queue_drops_them() {
        let mut receive_queue =
            ReceiveQueue::new(Capacity { per_message: Span::from_nanos(10), queue: 2 });
        assert_eq!(
            receive_queue.admit(at(0), at(0), at(0), Span::ZERO, 'a'),
            Admission::Handling(at(10))
        );
        assert_eq!(receive_queue.admit(at(4), at(4), at(0), Span::ZERO, 'b'), Admission::Queued);
        assert_eq!(receive_queue.admit(at(5), at(5), at(0), Span::ZERO, 'c'), Admission::Dropped);
        assert_eq!(receive_queue.finish(at(10), at(0), Span::ZERO), Some(('a', Some(at(20)))));
        assert_eq!(
            receive_queue.admit(at(10), at(10), at(0), Span::ZERO, 'd'),
            Admission::Queued,
            "there is room again"
        );
        assert_eq!(receive_queue.finish(at(20), at(0), Span::ZERO), Some(('b', Some(at(30)))));
        assert_eq!(receive_queue.finish(at(30), at(0), Span::ZERO), Some(('d', None)));
        let wait_times = WaitTimes {
            handled: 3,
            longest_busy: Span::from_nanos(30),
            waited: 2,
            total_nanos: 6 + 10,
            longest: Span::from_nanos(10),
        };
        assert_eq!(receive_queue.wait_times, wait_times);
    }

    #[test]
    fn the_waiting_time_counts_from_the_arrival_at_the_host() {
        let mut receive_queue =
            ReceiveQueue::new(Capacity { per_message: Span::from_nanos(10), queue: 5 });
        receive_queue.admit(at(3), at(20), at(0), Span::ZERO, 'a');
        receive_queue.admit(at(1), at(20), at(2), Span::ZERO, 'b');
        assert_eq!(receive_queue.finish(at(30), at(2), Span::ZERO), Some(('a', Some(at(40)))));
        let wait_times = WaitTimes {
            handled: 1,
            longest_busy: Span::from_nanos(10),
            waited: 1,
            total_nanos: 17,
            longest: Span::from_nanos(17),
        };
        assert_eq!(
            receive_queue.wait_times, wait_times,
            "arrivals before the warm-up ended do not count"
        );
    }

    #[test]
    fn a_crash_empties_the_queue() {
        let mut receive_queue =
            ReceiveQueue::new(Capacity { per_message: Span::from_nanos(10), queue: 5 });
        receive_queue.admit(at(0), at(0), at(0), Span::ZERO, 'a');
        receive_queue.admit(at(1), at(1), at(0), Span::ZERO, 'b');
        assert_eq!(receive_queue.clear().collect::<String>(), "ab");
        assert_eq!(
            receive_queue.admit(at(2), at(2), at(0), Span::ZERO, 'c'),
            Admission::Handling(at(12))
        );
    }
}
