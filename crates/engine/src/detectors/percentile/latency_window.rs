//! The latencies of the messages that arrived within a time window, sorted.
//!
//! Percentiles are exact, even for a million values. Sorted chunks of bounded length make adding
//! and removing a value cheap.
//!
//! Each latency is stored twice: in the order of arrival, to find the oldest, and in the chunks, to
//! find a rank. With the chunks `[1, 2, 4]` and `[7, 9]`, adding 3 only shifts values in the first
//! chunk, and the search for the highest value skips that chunk by its length.

use std::collections::VecDeque;

use hbsim_base::units::{Span, Time};

/// Latencies in nanoseconds, with the arrival time of each message.
#[derive(Clone, Debug, Default)]
pub(super) struct LatencyWindow {
    /// In order of arrival.
    arrivals: VecDeque<(Time, u64)>,
    /// The latencies in ascending order, in chunks. A chunk is only empty if it is the only one.
    chunks: Vec<Vec<u64>>,
}

/// A chunk that grows beyond this length is split in half.
const MAX_CHUNK_LEN: usize = 512;

impl LatencyWindow {
    /// The largest number of values. When it is exceeded, the oldest value is removed early.
    pub(super) const MAX_VALUES: u32 = 1 << 20;

    pub(super) fn len(&self) -> usize {
        self.arrivals.len()
    }

    /// Removes messages that arrived at `now` − `window` or earlier.
    pub(super) fn remove_expired(&mut self, now: Time, window: Span) {
        while let Some((arrived, _)) = self.arrivals.front()
            && arrived.saturating_add(window) <= now
        {
            self.remove_oldest();
        }
    }

    /// Adds a message that arrived now.
    pub(super) fn push(&mut self, now: Time, latency: u64) {
        if self.len() == Self::MAX_VALUES as usize {
            self.remove_oldest();
        }
        self.arrivals.push_back((now, latency));

        if self.chunks.is_empty() {
            self.chunks.push(Vec::new());
        }
        // A latency above all others goes into the last chunk.
        let chunk_index = self.chunk_of(latency).min(self.chunks.len() - 1);
        let chunk = &mut self.chunks[chunk_index];
        chunk.insert(chunk.partition_point(|other| *other < latency), latency);
        if chunk.len() > MAX_CHUNK_LEN {
            let upper_half = chunk.split_off(MAX_CHUNK_LEN / 2);
            self.chunks.insert(chunk_index + 1, upper_half);
        }
    }

    /// The smallest latency that a share `level` of the messages does not exceed (nearest rank). 0
    /// if empty.
    pub(super) fn quantile(&self, level: f64) -> u64 {
        /// Corrects rounding errors such as 0.07 × 100 ≠ 7.
        const ROUNDING: f64 = 1e-9;
        let rank = libm::ceil(level * self.len() as f64 - ROUNDING).max(1.0) as usize;

        let mut index = rank - 1;
        for chunk in &self.chunks {
            match chunk.get(index) {
                Some(latency) => return *latency,
                None => index -= chunk.len(),
            }
        }
        0
    }

    /// The index of the first chunk whose last value is at least `latency`, or the number of
    /// chunks.
    fn chunk_of(&self, latency: u64) -> usize {
        self.chunks.partition_point(|chunk| chunk.last().is_some_and(|last| *last < latency))
    }

    fn remove_oldest(&mut self) {
        let Some((_, latency)) = self.arrivals.pop_front() else { return };
        let chunk_index = self.chunk_of(latency);
        let Some(chunk) = self.chunks.get_mut(chunk_index) else { return };
        if let Ok(found) = chunk.binary_search(&latency) {
            chunk.remove(found);
        }
        if chunk.is_empty() && self.chunks.len() > 1 {
            self.chunks.remove(chunk_index);
        }
    }

    /// Estimated heap memory for so many values.
    pub(super) fn bytes(values: f64) -> f64 {
        /// Capacity that just doubled, or chunks that are half full.
        const SLACK: f64 = 2.0;
        const BYTES_PER_VALUE: f64 = (size_of::<(Time, u64)>() + size_of::<u64>()) as f64;
        values.min(f64::from(Self::MAX_VALUES)) * BYTES_PER_VALUE * SLACK
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};

    const SECOND: u64 = 1_000_000_000;

    /// The latencies within the window, sorted, computed directly.
    fn reference(all: &[(u64, u64)], now: u64, window: u64) -> Vec<u64> {
        let inside = all.iter().filter(|(arrived, _)| *arrived + window > now);
        let mut inside: Vec<u64> = inside.map(|(_, latency)| *latency).collect();
        inside.sort_unstable();
        inside
    }

    #[test]
    fn percentiles_cover_the_messages_within_the_window() {
        for (row, window, distinct) in
            [(0, 7, 1 << 30), (1, 7, 3), (2, 2000, 1 << 30), (3, 2000, 40)]
        {
            let mut stream = RandomStreams::new(1, 0).of(RandomPurpose::Latency).at(row, 0);
            let mut latencies = LatencyWindow::default();
            let mut all = Vec::new();
            let mut now = 0;
            for heartbeat in 0..5000 {
                // Sometimes a silence empties the window.
                now += if stream.chance(0.001) { 2 * window } else { u64::from(stream.below(3)) };
                let latency = u64::from(stream.below(distinct));
                all.push((now, latency));
                let at = Time::from_nanos(now * SECOND);
                latencies.remove_expired(at, Span::from_secs(window));
                latencies.push(at, latency);
                if heartbeat % 7 > 0 {
                    continue;
                }
                let expected = reference(&all, now, window);
                assert_eq!(latencies.len(), expected.len());
                assert!(latencies.chunks.iter().all(|chunk| chunk.len() <= MAX_CHUNK_LEN));
                for level in [0.01, 0.5, 0.9, 0.95, 0.99, 1.0] {
                    let rank = ((level * expected.len() as f64 - 1e-9).ceil() as usize).max(1);
                    assert_eq!(
                        latencies.quantile(level),
                        expected[rank - 1],
                        "{level} of {}",
                        expected.len()
                    );
                }
            }
        }
    }

    #[test]
    fn the_percentile_is_the_nearest_rank() {
        let of = |count: u64| {
            let mut latencies = LatencyWindow::default();
            (1..=count).rev().for_each(|latency| latencies.push(Time::ZERO, latency));
            latencies
        };
        for (count, level, rank) in [
            (1, 0.5, 1),
            (2, 0.5, 1),
            (3, 0.5, 2),
            (20, 0.95, 19),
            (30, 0.95, 29),
            (100, 0.07, 7),
            (9, 1.0, 9),
        ] {
            assert_eq!(of(count).quantile(level), rank, "{level} of {count}");
        }
        assert_eq!(of(0).quantile(0.95), 0);
    }

    #[test]
    fn memory_is_bounded_and_zero_before_the_first_heartbeat() {
        let mut latencies = LatencyWindow::default();
        assert_eq!((latencies.arrivals.capacity(), latencies.chunks.capacity()), (0, 0));
        for heartbeat in 0..u64::from(LatencyWindow::MAX_VALUES) + 1000 {
            latencies.push(Time::ZERO, (heartbeat * 7919) % 100_003);
        }
        assert_eq!(latencies.len(), LatencyWindow::MAX_VALUES as usize);
        let values: usize = latencies.chunks.iter().map(Vec::len).sum();
        assert_eq!(values, latencies.len());
        let bytes: usize = latencies.chunks.iter().map(|chunk| chunk.capacity() * 8).sum::<usize>()
            + latencies.arrivals.capacity() * 16;
        assert!(
            (bytes as f64) < 1.1 * LatencyWindow::bytes(f64::from(LatencyWindow::MAX_VALUES)),
            "{bytes}"
        );
    }

    /// AP-01: how often the next value exceeds a percentile of the last `count`, for any
    /// distribution.
    #[test]
    fn ap_01_a_percentile_of_few_values_is_exceeded_more_often() {
        const WINDOWS: u64 = 60_000;
        for (row, count, level, expected_share) in [
            (0, 100, 0.99, 0.019_801_98),
            (1, 100, 0.95, 0.059_405_94),
            (2, 20, 0.95, 0.095_238_1),
            (3, 10, 0.9, 0.181_818_2),
            (4, 100, 1.0, 0.009_900_99),
        ] {
            assert!(
                (expected_share
                    - (1.0 - f64::ceil(level * f64::from(count)) / f64::from(count + 1)))
                .abs()
                    < 1e-7
            );
            let source = RandomStreams::new(1, 0).of(RandomPurpose::Latency);
            let exceeds = |window: &u64| {
                let mut stream = source.at(row, *window);
                let mut draw = || (-1e9 * libm::log1p(-stream.fraction())) as u64;
                let mut latencies = LatencyWindow::default();
                (0..count).for_each(|_| latencies.push(Time::ZERO, draw()));
                draw() > latencies.quantile(level)
            };
            let share = (0..WINDOWS).filter(exceeds).count() as f64 / WINDOWS as f64;
            let allowed = 4.0 * (expected_share * (1.0 - expected_share) / WINDOWS as f64).sqrt();
            assert!(
                (share - expected_share).abs() < allowed,
                "{level} of {count}: {share}, not {expected_share} ± {allowed}"
            );
        }
    }
}
