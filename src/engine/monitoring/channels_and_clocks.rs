//! Special cases of deadlines: several channels, clock drift, exclusive deadlines, closed connections and
//! observers that were just paused.

use std::collections::BTreeMap;

use super::{AtDeadline, FailureDetector, IndexPair, MonitoringPolicy};
use crate::base::units::time::{Span, Time};
use crate::engine::network::Network;
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::protocol::{Detector, HeartbeatArrival, Opinion};

/// The state of all special cases. Most runs need none of them.
pub(super) struct ChannelsAndClocks<M> {
    /// Whether the deadline of the detector needs no adjustment: there is one channel, deadlines are
    /// inclusive and all clocks are exact.
    is_plain: bool,
    at_deadline: AtDeadline,
    channels: Option<ChannelHistories<M>>,
    /// The speed of each node's clock; 1 is exact. Empty until a clock drifts.
    clock_rates: Vec<f64>,
    drifting_clocks: u32,
    /// Until when the pause guard of each observer is active. Empty until it is first needed.
    guarded_until: Vec<Time>,
    /// For each pair whose connection was closed: when the subject crashed.
    closed_connections: BTreeMap<IndexPair, Time>,
}

/// The history of each channel of each pair.
struct ChannelHistories<M> {
    /// The number of channels.
    count: usize,
    /// How many channels must be trusted for the subject to be trusted.
    required: usize,
    /// `count` histories for each slot.
    histories: Vec<ChannelHistory<M>>,
}

/// The heartbeats received on one channel.
struct ChannelHistory<M> {
    history: M,
    /// When watching began.
    started: Time,
    /// When the newest heartbeat was sent.
    newest_sent: Option<Time>,
}

impl<M> ChannelsAndClocks<M> {
    /// `count` is the number of channels, `required` how many of them must be trusted.
    pub(super) fn new<D: Detector<History = M>>(
        policy: &MonitoringPolicy<D>,
        (count, required): (u8, u32),
        pair_count: usize,
    ) -> ChannelsAndClocks<M> {
        let MonitoringPolicy { detector, at_deadline, .. } = policy;
        let count = usize::from(count);
        let new_history =
            || ChannelHistory { history: detector.start(Time::ZERO), started: Time::ZERO, newest_sent: None };
        let channels = (count > 1).then(|| ChannelHistories {
            count,
            required: required as usize,
            histories: (0..pair_count * count).map(|_| new_history()).collect(),
        });
        ChannelsAndClocks {
            is_plain: channels.is_none() && *at_deadline == AtDeadline::InTime,
            at_deadline: *at_deadline,
            channels,
            clock_rates: Vec::new(),
            drifting_clocks: 0,
            guarded_until: Vec::new(),
            closed_connections: BTreeMap::new(),
        }
    }

    /// Whether the deadline of the detector needs no adjustment.
    #[inline]
    pub(super) fn is_plain(&self) -> bool {
        self.is_plain
    }

    #[inline]
    pub(super) fn has_channels(&self) -> bool {
        self.channels.is_some()
    }

    /// An observer starts to watch the subject in this slot.
    pub(super) fn start<D: Detector<History = M>>(&mut self, detector: &D, slot: usize, now: Time) {
        let Some(ChannelHistories { count, histories, .. }) = &mut self.channels else { return };
        for channel in &mut histories[slot * *count..(slot + 1) * *count] {
            *channel = ChannelHistory { history: detector.start(now), started: now, newest_sent: None };
        }
    }

    /// A heartbeat has arrived on a channel. Returns whether it counts.
    pub(super) fn heartbeat_received<D: Detector<History = M>>(
        &mut self,
        detector: &D,
        (slot, channel): (usize, u8),
        (counts_late_heartbeats, last_started): (bool, Time),
        arrival: HeartbeatArrival,
    ) -> bool {
        let Some(ChannelHistories { count, histories, .. }) = &mut self.channels else { return true };
        let channel = &mut histories[slot * *count + usize::from(channel)];
        let is_late = channel.newest_sent.is_some_and(|newest| arrival.sent <= newest);
        if is_late && !counts_late_heartbeats {
            return false;
        }
        let is_first_after_restart =
            channel.newest_sent.is_some_and(|newest| newest < last_started) && arrival.sent >= last_started;
        if detector.resets_after_restart() && is_first_after_restart {
            channel.history = detector.start(arrival.counts_from);
        }
        channel.newest_sent = channel.newest_sent.max(Some(arrival.sent));
        detector.heartbeat_received(&mut channel.history, arrival);
        true
    }

    /// Messages sent from this time on could have kept the subject trusted. `None` if there is one channel.
    pub(super) fn silent_from(&self, slot: Option<usize>) -> Option<Time> {
        let (Some(ChannelHistories { count, required, histories }), Some(slot)) = (&self.channels, slot)
        else {
            return None;
        };
        let mut newest = [Time::ZERO; Network::MAX_CHANNELS];
        let channels = &histories[slot * count..(slot + 1) * count];
        for (newest, channel) in newest.iter_mut().zip(channels) {
            *newest = channel.newest_sent.map_or(channel.started, Time::just_after);
        }
        let newest = &mut newest[..*count];
        newest.sort_unstable();
        Some(newest[count - required])
    }

    /// The adjusted deadline of a pair. `history` is used only if there is one channel.
    #[cold]
    pub(super) fn deadline<D: Detector<History = M>>(
        &self,
        detector: &D,
        observer: NodeIndex,
        slot: Option<usize>,
        history: &M,
    ) -> Time {
        let adjusted_detector = self.adjusted(detector, observer);
        let (Some(ChannelHistories { count, required, histories }), Some(slot)) = (&self.channels, slot)
        else {
            return adjusted_detector.deadline(history);
        };
        // The subject is suspected when fewer than `required` channels are trusted.
        let mut deadlines = [Time::ZERO; Network::MAX_CHANNELS];
        let channels = &histories[slot * count..(slot + 1) * count];
        for (deadline, channel) in deadlines.iter_mut().zip(channels) {
            *deadline = adjusted_detector.deadline(&channel.history);
        }
        let deadlines = &mut deadlines[..*count];
        deadlines.sort_unstable();
        deadlines[count - required]
    }

    /// The detector as it works with the clock of this observer.
    #[inline]
    pub(super) fn adjusted<'d, D>(&self, detector: &'d D, observer: NodeIndex) -> AdjustedDetector<'d, D> {
        let rate = self.clock_rate(observer);
        AdjustedDetector {
            detector,
            clock_rate: rate,
            at_deadline: self.at_deadline,
            is_plain: rate == 1.0 && self.at_deadline == AtDeadline::InTime,
        }
    }

    /// The speed of a node's clock; 1 is exact.
    #[inline]
    pub(super) fn clock_rate(&self, node: NodeIndex) -> f64 {
        self.clock_rates.get(node.as_usize()).copied().unwrap_or(1.0)
    }

    fn set_clock_rate(&mut self, node: NodeIndex, rate: f64, nodes: u32) {
        if self.clock_rates.is_empty() {
            self.clock_rates.resize(nodes as usize, 1.0);
        }
        let previous_rate = std::mem::replace(&mut self.clock_rates[node.as_usize()], rate);
        self.drifting_clocks += u32::from(rate != 1.0);
        self.drifting_clocks -= u32::from(previous_rate != 1.0);
        self.is_plain =
            self.channels.is_none() && self.at_deadline == AtDeadline::InTime && self.drifting_clocks == 0;
    }

    /// An observer has restarted, so its earlier pause does not matter any more.
    pub(super) fn clear_guard(&mut self, observer: NodeIndex) {
        if let Some(until) = self.guarded_until.get_mut(observer.as_usize()) {
            *until = Time::ZERO;
        }
    }

    /// The connection to a subject that crashed at `crashed` was closed.
    pub(super) fn connection_closed(&mut self, pair: IndexPair, crashed: Time) {
        self.closed_connections.insert(pair, crashed);
    }

    /// Whether no newer heartbeat has arrived since the connection was closed.
    #[inline]
    pub(super) fn is_closed(&self, pair: IndexPair, newest: Time) -> bool {
        !self.closed_connections.is_empty() && self.closed_connections.get(&pair) == Some(&newest)
    }

    /// Whether a heartbeat was sent before the crash that closed the connection.
    pub(super) fn closed_since(&self, pair: IndexPair, sent: Time) -> bool {
        self.closed_connections.get(&pair).is_some_and(|crashed| sent <= *crashed)
    }

    /// Until when the observer's pause guard is active, if it is.
    pub(super) fn guarded_until(&self, observer: NodeIndex, now: Time) -> Option<Time> {
        self.guarded_until.get(observer.as_usize()).copied().filter(|until| *until > now)
    }
}

impl<D: Detector> FailureDetector<D> {
    /// The speed of a node's clock; 1 is exact.
    pub(crate) fn clock_rate(&self, node: NodeIndex) -> f64 {
        self.adjustments.clock_rate(node)
    }

    /// Changes the speed of an observer's clock. Returns new check times for its subjects.
    pub(crate) fn set_clock_rate(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        rate: f64,
        now: Time,
    ) -> Vec<(IndexPair, Time)> {
        self.adjustments.set_clock_rate(observer, rate, self.cluster.nodes());
        let slots: Vec<(usize, NodeIndex)> = self.watched_pairs.slots_of(node_order, observer).collect();
        let mut checks = Vec::new();
        for (slot, subject) in slots {
            let pair = IndexPair { observer, subject };
            // The confirmation time of a suspicion does not depend on the clock.
            if !self.subjects[slot].is_watched || self.subjects[slot].opinion == Opinion::Suspected {
                continue;
            }
            checks.extend(self.schedule_check(pair, Some(slot), now).map(|check| (pair, check)));
        }
        checks
    }

    /// An observer resumes after a pause that began at `since`.
    pub(crate) fn observer_resumed(&mut self, observer: NodeIndex, since: Time, now: Time) {
        let Some(guard) = self.policy.verdict.local_pause_guard.filter(|guard| now - since > guard.over)
        else {
            return;
        };
        if self.adjustments.guarded_until.is_empty() {
            self.adjustments.guarded_until.resize(self.cluster.nodes() as usize, Time::ZERO);
        }
        self.adjustments.guarded_until[observer.as_usize()] = now + guard.hold;
    }
}

/// A detector adjusted to clock drift and to exclusive deadlines.
#[derive(Clone)]
pub(super) struct AdjustedDetector<'a, D> {
    detector: &'a D,
    clock_rate: f64,
    at_deadline: AtDeadline,
    /// Whether the deadline needs no adjustment.
    is_plain: bool,
}

#[deny(clippy::missing_trait_methods)] // Every method must be delegated.
impl<D: Detector> Detector for AdjustedDetector<'_, D> {
    type History = D::History;

    fn start(&self, now: Time) -> D::History {
        self.detector.start(now)
    }

    #[inline]
    fn heartbeat_received(&self, history: &mut D::History, arrival: HeartbeatArrival) {
        self.detector.heartbeat_received(history, arrival);
    }

    fn next_heartbeat_announced(&self, history: &mut D::History, period: Span) {
        self.detector.next_heartbeat_announced(history, period);
    }

    fn limit_heartbeats(&self, history: &mut D::History, count: u64) {
        self.detector.limit_heartbeats(history, count);
    }

    fn has_fixed_timeout(&self) -> bool {
        self.detector.has_fixed_timeout()
    }

    fn resets_after_restart(&self) -> bool {
        self.detector.resets_after_restart()
    }

    fn silent_since(&self, history: &D::History) -> Time {
        self.detector.silent_since(history)
    }

    fn reply_missed(&self, history: &mut D::History, since: Time) {
        self.detector.reply_missed(history, since);
    }

    fn trusted_again(&self, history: &mut D::History) {
        self.detector.trusted_again(history);
    }

    #[inline(always)]
    fn deadline(&self, history: &D::History) -> Time {
        let deadline = self.detector.deadline(history);
        if self.is_plain || deadline >= Time::AFTER_ANY_RUN {
            return deadline;
        }
        let silent_since = self.detector.silent_since(history);
        let deadline = match deadline <= silent_since {
            true => deadline,
            false => silent_since.saturating_add((deadline - silent_since).at_rate(self.clock_rate)),
        };
        self.at_deadline.deadline(deadline)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::units::time::Span;
    use crate::engine::monitoring::{CheckSchedule, HeartbeatTimestamp, VerdictPolicy};
    use crate::engine::rng::{RandomPurpose, RandomStreams};
    use crate::model::detectors::timeout::Timeout;

    const OBSERVER: NodeIndex = NodeIndex(1);

    /// The deadline of a pair whose channels last received a heartbeat at these times, in seconds.
    fn deadline(required: u32, last_heartbeats: &[f64]) -> f64 {
        deadline_by(AtDeadline::InTime, required, last_heartbeats).seconds()
    }

    fn deadline_by(at_deadline: AtDeadline, required: u32, last_heartbeats: &[f64]) -> Time {
        let detector = Timeout { timeout: Span::from_secs(1) };
        let policy = MonitoringPolicy {
            detector,
            check: CheckSchedule::Timer,
            at_deadline,
            timestamp: HeartbeatTimestamp::Arrival,
            counts_late_heartbeats: false,
            max_latency: Span::LONGEST,
            verdict: VerdictPolicy::IMMEDIATE,
        };
        let MonitoringPolicy { detector, .. } = &policy;
        let mut adjustments = ChannelsAndClocks::new(&policy, (last_heartbeats.len() as u8, required), 1);
        adjustments.start(detector, 0, Time::ZERO);
        for (channel, seconds) in (0..).zip(last_heartbeats) {
            let arrived = Time::from_nanos((seconds * 1e9) as u64);
            let arrival =
                HeartbeatArrival { sent: arrived, arrived, counts_from: arrived, exchange_started: arrived };
            assert!(adjustments.heartbeat_received(detector, (0, channel), (false, Time::ZERO), arrival));
        }
        adjustments.deadline(detector, OBSERVER, Some(0), &Time::ZERO)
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

    /// For each of three channels, the range of its deadline. Then the mean time until two of them have
    /// passed, and its standard deviation.
    const EXPECTED_PHASES: [([[f64; 2]; 3], f64, f64); 4] = [
        ([[2.0, 3.0], [2.0, 3.0], [2.0, 3.0]], 2.5, 0.2234),
        ([[10.0, 15.0], [10.0, 15.0], [10.0, 15.0]], 12.5, 1.1187),
        ([[2.0, 3.0], [8.0, 10.0], [25.0, 30.0]], 9.0, 0.5771),
        ([[2.0, 3.0], [2.5, 4.5], [2.2, 3.2]], 2.755_708, 0.2326),
    ];

    /// The calculation assumes independent channels. Real heartbeats use all channels at the same time, so only the
    /// deadlines are tested here.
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
            assert!((mean - expected).abs() < allowed, "{ranges:?}: {mean}, not {expected} ± {allowed}");
        }
    }
}
