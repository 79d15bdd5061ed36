//! A formula for false positives that are too rare even for fault sampling. Times are in seconds.
//!
//! After a heartbeat has arrived on a link, some more packets are sent before the deadline. The probability of a
//! silence is the product of the probabilities that each is lost or late. It is averaged over jitter, over the wait for
//! a check, and over the time of a fault. Where a protocol has further ways to save a node, the result is too high.

mod link;

use crate::base::statistics::{self, Bounds};
use crate::base::units::numbers::sort_by_number;
use crate::base::units::time::Span;
use crate::engine::rng::{Random, RandomPurpose, RandomStreams};
use crate::model::faults::replay::ReplayEvent;
use crate::model::logs::ReplayKind;
use crate::model::scenario::Scenario;
use link::Link;

/// About once in a million years.
const NEGLIGIBLE_RATE: f64 = 3e-14;

/// Events at one end of a link that cause no false positive by themselves.
#[derive(Clone, Debug)]
pub(crate) struct Disturbance {
    /// How often a node has them, per second.
    pub rate: f64,
    /// Their times start at zero.
    pub events: Vec<ReplayEvent>,
}

impl Disturbance {
    /// A few single pauses or outages that are at least as bad as the worst events of these disturbances.
    pub(crate) fn few_of(all: &[Disturbance]) -> Vec<Disturbance> {
        let longest = |disturbance: &Disturbance| {
            let silences = disturbance.events.iter().filter(|event| event.kind != ReplayKind::Loss);
            let event = silences.max_by(|one, other| one.length().total_cmp(&other.length()))?;
            Some((ReplayEvent { at: Span::ZERO, ..event.clone() }, disturbance.rate))
        };
        let mut events: Vec<(ReplayEvent, f64)> = all.iter().filter_map(longest).collect();
        sort_by_number(&mut events, |(event, _)| -event.length());
        let merged = |similar: &[(ReplayEvent, f64)]| Disturbance {
            rate: similar.iter().map(|(_, rate)| rate).sum(),
            events: vec![similar[0].0.clone()],
        };
        events.chunks(events.len().div_ceil(4).max(1)).map(merged).collect()
    }
}

/// The links of a cluster, each as bad as the worst one.
pub(crate) struct ChanceSilences<'a> {
    link: Link<'a>,
    links: f64,
    /// How many ends of a link are members.
    member_ends: f64,
    /// How many links lead to a node, and how many of them must be silent for a false positive.
    observers: u32,
    quorum: u32,
}

impl ChanceSilences<'_> {
    /// With the packet loss of the scenario.
    pub(crate) fn expected(scenario: &Scenario) -> ChanceSilences<'_> {
        let (topology, cluster, network) = (scenario.topology_model(), scenario.cluster(), &scenario.network);
        let (observers, quorum) = topology.detection.observers_and_quorum();
        let channels = network.channels.len().max(1) as u32;
        let per_member = topology.cost.watches.max(topology.cost.table_entries).max(1.0);
        let per_member = if quorum > observers { 0.0 } else { per_member };
        let quorum = quorum.min(observers);
        ChanceSilences {
            link: Link::of(scenario),
            links: f64::from(cluster.members) * per_member * f64::from(channels),
            member_ends: if cluster.non_members() == 0 { 2.0 } else { 1.0 },
            observers: observers * channels,
            quorum: quorum * (channels + 1 - network.required_channels.unwrap_or(1)),
        }
    }

    /// If the packet loss is from a log: with its upper limit, and with real timers, which are not exact.
    pub(crate) fn cautious(scenario: &Scenario) -> Option<ChanceSilences<'_>> {
        const TIMER_ERROR: f64 = 0.01;
        let conditions = scenario.conditions.as_ref()?;
        let losses = conditions.single_losses.filter(|_| conditions.loss == scenario.network.default.loss)?;
        let mut silences = ChanceSilences::expected(scenario);
        let link = &mut silences.link;
        // The packet loss stands for one loss more than the log has.
        let factor = Bounds::from(Some(statistics::count(&[losses.into()]))).high / f64::from(losses + 1);
        link.loss = (link.loss * factor).min(1.0);
        link.watch.timeout -= TIMER_ERROR * link.watch.gap;
        Some(silences)
    }

    /// The false positives per second by packets that are lost or late.
    pub(crate) fn rate(&self) -> f64 {
        const SAMPLES: u32 = 4096;
        let sum: f64 = (0..SAMPLES).map(|number| self.chance(&[], 0.0, random(number))).sum();
        self.links * sum / f64::from(SAMPLES) / self.link.watch.gap
    }

    /// Those that a disturbance adds.
    pub(crate) fn rate_around(&self, disturbance: &Disturbance) -> f64 {
        self.links * self.member_ends * disturbance.rate * self.silences_by(&disturbance.events, 16.0)
    }

    /// Those by a fault of `second` that starts during one of `first`, or before the next heartbeat.
    pub(crate) fn rate_of_pairs(&self, first: &[Disturbance], second: &[Disturbance]) -> f64 {
        const STARTS: u32 = 8;
        let mut rate = 0.0;
        for (one, other) in first.iter().flat_map(|one| second.iter().map(move |other| (one, other))) {
            let (earlier, later) = (&one.events[0], &other.events[0]);
            let window = earlier.end() + self.link.watch.gap;
            // With the backoff of TCP, half of the timeout can be enough.
            if 2.0 * (window + later.end() + 2.0 * self.link.watch.gap) < self.link.watch.timeout {
                continue;
            }
            if self.links * one.rate * other.rate * window < NEGLIGIBLE_RATE {
                continue;
            }
            let step = window / f64::from(STARTS);
            for number in 0..STARTS {
                let at = Span::from_seconds((f64::from(number) + 0.5) * step);
                let both = [earlier.clone(), ReplayEvent { at, ..later.clone() }];
                rate += one.rate * other.rate * step * self.silences_by(&both, 2.0);
            }
        }
        self.links * self.member_ends * self.member_ends * rate
    }

    /// The expected number of silences that events add on one link, from this many phases of the heartbeats.
    fn silences_by(&self, events: &[ReplayEvent], phases: f64) -> f64 {
        let watch = &self.link.watch;
        let Some(end) = events.iter().map(ReplayEvent::end).reduce(f64::max) else { return 0.0 };
        let start = -watch.timeout - watch.wait;
        let samples = (phases * ((end - start) / watch.gap).clamp(8.0, 64.0)) as u32;
        let step = (end - start) / f64::from(samples);
        let added = |number: u32| {
            let mut random = random(number);
            let sent = start + (f64::from(number) + random.fraction()) * step;
            match self.chance(events, sent, random) {
                0.0 => 0.0,
                with_events => (with_events - self.chance(&[], sent, random)).max(0.0),
            }
        };
        (0..samples).map(added).sum::<f64>() * step / watch.gap
    }

    /// The probability of a silence on this link, and on enough others at about the same time.
    fn chance(&self, events: &[ReplayEvent], sent: f64, random: Random) -> f64 {
        let own = self.link.silence_after(events, sent, random);
        (1..self.quorum)
            .fold(own, |all, silent| all * (2.0 * f64::from(self.observers - silent) * own).min(1.0))
    }
}

/// The formula does not depend on the seed of a scenario.
fn random(sample: u32) -> Random {
    RandomStreams::new(0, 0).of(RandomPurpose::FaultSample).at(0, sample.into())
}
