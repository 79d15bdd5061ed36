//! Heartbeats that travel over several channels at once, such as redundant networks.
//!
//! Each channel has a history of its own, because a detector that learns must not mix their
//! latencies. The histories are stored apart from the pairs, so that the usual run with one channel
//! pays nothing for them.
//!
//! For example, three channels have the deadlines 4 s, 6 s and 10 s. If two are required, the
//! subject is trusted until 6 s. A *slot* is the index of a pair of an observer and a subject.

use hbsim_base::units::Time;

use crate::network::Network;
use crate::protocol::{Detector, HeartbeatArrival};

/// The history of each channel of each pair.
pub(super) struct Channels<H> {
    channel_count: usize,
    /// How many channels must be trusted for the subject to be trusted.
    required: usize,
    /// All channels of slot 0, then all of slot 1, and so on.
    states: Vec<ChannelState<H>>,
    /// For each slot, when the last heartbeat was sent that has counted towards a recovery.
    last_successes: Vec<Option<Time>>,
}

/// The heartbeats received on one channel.
struct ChannelState<H> {
    history: H,
    /// When watching began.
    started: Time,
    /// When the newest heartbeat was sent.
    newest_sent: Option<Time>,
}

impl<H> ChannelState<H> {
    fn new(history: H, now: Time) -> Self {
        ChannelState { history, started: now, newest_sent: None }
    }
}

impl<H> Channels<H> {
    /// `None` if there is only one channel.
    pub(super) fn new(
        detector: &impl Detector<History = H>,
        count: u8,
        required: u32,
        pair_count: usize,
    ) -> Option<Channels<H>> {
        let channel_count = usize::from(count);
        if channel_count <= 1 {
            return None;
        }
        let states = (0..pair_count * channel_count)
            .map(|_| ChannelState::new(detector.start(Time::ZERO), Time::ZERO))
            .collect();
        let last_successes = vec![None; pair_count];
        Some(Channels { channel_count, required: required as usize, states, last_successes })
    }

    /// An observer starts to watch the subject in this slot.
    pub(super) fn start(&mut self, new_history: impl Fn() -> H, slot: usize, now: Time) {
        for channel in &mut self.states[slot * self.channel_count..][..self.channel_count] {
            *channel = ChannelState::new(new_history(), now);
        }
    }

    /// A heartbeat has arrived on a channel. Returns whether it counts.
    #[cold]
    pub(super) fn heartbeat_received<D: Detector<History = H>>(
        &mut self,
        detector: &D,
        slot: usize,
        channel_number: u8,
        subject_started: Time,
        sent: Time,
        arrival: HeartbeatArrival,
    ) -> bool {
        let channel = &mut self.states[slot * self.channel_count + usize::from(channel_number)];
        if let Some(newest) = channel.newest_sent {
            if sent <= newest {
                // A newer heartbeat has overtaken this one.
                return false;
            }
            if detector.resets_after_restart()
                && newest < subject_started
                && sent >= subject_started
            {
                // The first heartbeat after a restart. The downtime must not count as an interval.
                channel.history = detector.start(arrival.counts_from);
            }
        }

        channel.newest_sent = Some(sent);
        detector.heartbeat_received(&mut channel.history, arrival);
        true
    }

    /// Notes a heartbeat of a recovering subject. Returns false if it, or a newer one, has already
    /// counted on another channel.
    pub(super) fn note_success(&mut self, slot: usize, sent: Time) -> bool {
        let is_new = self.last_successes[slot].is_none_or(|last| sent > last);
        if is_new {
            self.last_successes[slot] = Some(sent);
        }
        is_new
    }

    /// Messages sent from this time on could have kept the subject trusted.
    pub(super) fn silent_from(&self, slot: usize) -> Time {
        self.deciding_time(slot, |channel| {
            channel.newest_sent.map_or(channel.started, Time::just_after)
        })
    }

    /// The last moment at which enough channels are trusted.
    pub(super) fn deadline(&self, slot: usize, deadline_of: impl Fn(&H) -> Time) -> Time {
        self.deciding_time(slot, |channel| deadline_of(&channel.history))
    }

    /// The latest time that the required number of channels reach. For example, if two channels are
    /// required, this is the second latest of their times.
    fn deciding_time(&self, slot: usize, time_of: impl Fn(&ChannelState<H>) -> Time) -> Time {
        let mut times = [Time::ZERO; Network::MAX_CHANNELS];
        let times = &mut times[..self.channel_count];
        for (time, channel) in times.iter_mut().zip(&self.states[slot * self.channel_count..]) {
            *time = time_of(channel);
        }
        times.sort_unstable();
        times[self.channel_count - self.required]
    }
}

#[cfg(test)]
mod tests {
    use hbsim_base::units::Span;

    use super::*;
    use crate::detectors::timeout::Timeout;
    use crate::monitoring::AtDeadline;
    use crate::protocol::rng::{RandomPurpose, RandomStreams};

    /// The deadline of a pair whose channels last received a heartbeat at these times, in seconds.
    fn deadline(required: u32, last_heartbeats: &[f64]) -> f64 {
        deadline_by(AtDeadline::InTime, required, last_heartbeats).seconds()
    }

    fn deadline_by(at_deadline: AtDeadline, required: u32, last_heartbeats: &[f64]) -> Time {
        let detector = Timeout { timeout: Span::from_secs(1) };
        let detector = &detector;
        let mut channels =
            Channels::new(detector, last_heartbeats.len() as u8, required, 1).expect("several");
        channels.start(|| detector.start(Time::ZERO), 0, Time::ZERO);
        for (channel, seconds) in (0..).zip(last_heartbeats) {
            let arrived = Time::from_nanos((seconds * 1e9) as u64);
            let arrival = HeartbeatArrival {
                sent: arrived,
                arrived,
                counts_from: arrived,
                exchange_started: arrived,
            };
            assert!(channels.heartbeat_received(
                detector,
                0,
                channel,
                Time::ZERO,
                arrival.sent,
                arrival
            ));
        }
        channels.deadline(0, |last| at_deadline.deadline(detector.deadline(last)))
    }

    #[test]
    fn a_subject_is_trusted_while_the_required_channels_are() {
        let last_heartbeats = [5.0, 2.0, 9.0, 3.0];
        for (required, expected) in [(1, 10.0), (2, 6.0), (3, 4.0), (4, 3.0)] {
            assert_eq!(deadline(required, &last_heartbeats), expected, "{required}");
            let deadline = Time::from_nanos((expected * 1e9) as u64);
            assert_eq!(
                deadline_by(AtDeadline::Late, required, &last_heartbeats),
                deadline.just_before(),
                "{required}"
            );
        }
    }

    /// For each of three channels, the range of its deadline. Then the mean time until two of them
    /// have passed, and its standard deviation.
    const EXPECTED_PHASES: [([[f64; 2]; 3], f64, f64); 4] = [
        ([[2.0, 3.0], [2.0, 3.0], [2.0, 3.0]], 2.5, 0.2234),
        ([[10.0, 15.0], [10.0, 15.0], [10.0, 15.0]], 12.5, 1.1187),
        ([[2.0, 3.0], [8.0, 10.0], [25.0, 30.0]], 9.0, 0.5771),
        ([[2.0, 3.0], [2.5, 4.5], [2.2, 3.2]], 2.755_708, 0.2326),
    ];

    /// The calculation assumes independent channels. Real heartbeats use all channels at the same
    /// time, so only the deadlines are tested here.
    #[test]
    fn mc_02_two_of_three_independent_channels() {
        const CRASHES: u64 = 20_000;
        let source = RandomStreams::new(1, 0).of(RandomPurpose::Latency);
        for (row, (ranges, expected, std_dev)) in (0..).zip(EXPECTED_PHASES) {
            let detected = |crash| {
                let mut stream = source.at(row, crash);
                deadline(2, &ranges.map(|[from, to]| from - 1.0 + (to - from) * stream.fraction()))
            };
            let mean = (0..CRASHES).map(detected).sum::<f64>() / CRASHES as f64;
            let allowed = 4.0 * std_dev / (CRASHES as f64).sqrt();
            assert!(
                (mean - expected).abs() < allowed,
                "{ranges:?}: {mean}, not {expected} ± {allowed}"
            );
        }
    }
}
