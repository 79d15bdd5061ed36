//! The probability that all packets on one link fail until a deadline.

use crate::analysis::theory::Watch;
use crate::base::units::range::MinMax;
use crate::base::units::time::Span;
use crate::engine::monitoring::{AtDeadline, HeartbeatTimestamp};
use crate::engine::network::tcp::{ConnectionPolicy, handshake_timeout, retransmission_timeout};
use crate::engine::network::{BurstLoss, Transport};
use crate::engine::protocol::{Latency, MissedTimers};
use crate::engine::rng::Random;
use crate::model::faults::replay::ReplayEvent;
use crate::model::latencies::LatencyDistribution;
use crate::model::logs::ReplayKind;
use crate::model::scenario::{DeliveryConfig, Scenario};
use crate::model::topologies::{HeartbeatSchedule, IntervalMode};

/// Smaller probabilities count as zero.
const NEGLIGIBLE: f64 = 1e-24;
/// Further packets do not count. That is faster, and on the safe side.
const MAX_PACKETS: usize = 256;
const NO_BURSTS: BurstLoss = BurstLoss { good_to_bad: 0.0, bad_to_good: 1.0, loss_good: 0.0, loss_bad: 0.0 };

/// How heartbeats travel from a node to one observer.
pub(super) struct Link<'a> {
    pub watch: Watch,
    /// The probability that a packet is lost, independently of others.
    pub loss: f64,
    bursts: BurstLoss,
    /// The probability that gossip does not reach the observer in a round.
    not_relayed: f64,
    latency: &'a LatencyDistribution,
    median_latency: f64,
    max_latency: f64,
    /// How many packets must travel for a heartbeat, one after the other.
    trips: f64,
    /// How many packets can be lost in one attempt.
    packets: f64,
    /// When a heartbeat is sent and sent again, if nothing arrives.
    attempts: Vec<f64>,
    /// Whether all later heartbeats wait for one that fails.
    is_ordered: bool,
    probe_timeout: f64,
    schedule: HeartbeatSchedule,
    starts_on_arrival: bool,
}

/// The probability that all packets so far have failed.
struct Failures<'a> {
    /// It is divided by whether the link is in a burst now.
    good: f64,
    bad: f64,
    /// Whether a packet had a chance.
    has_chance: bool,
    /// The events that have stopped the others.
    events: Vec<&'a ReplayEvent>,
}

impl Link<'_> {
    /// Where links differ, it has the worst loss and the worst latency.
    pub(super) fn of(scenario: &Scenario) -> Link<'_> {
        let (network, topology) = (&scenario.network, scenario.topology_model());
        let worst = |badness: fn(&DeliveryConfig) -> f64| {
            let worst = network.deliveries().max_by(|one, other| badness(one).total_cmp(&badness(other)));
            worst.unwrap_or(&network.default)
        };
        let lossiest = worst(DeliveryConfig::packet_loss);
        let latency = &worst(|delivery| delivery.latency.quantile(0.999)).latency;
        let properties = scenario.topology_properties();
        let is_reply = topology.probe_timeout.is_some() || properties.elects_leader;
        let trips = if is_reply { 2.0 } else { 1.0 };
        let mut link = Link {
            watch: Watch::of(scenario),
            loss: lossiest.loss,
            bursts: lossiest.bursts.unwrap_or(NO_BURSTS),
            not_relayed: 0.0,
            latency,
            median_latency: latency.quantile(0.5),
            max_latency: longest_likely(latency),
            trips: trips + if scenario.has_handshakes() { 2.0 } else { 0.0 },
            packets: trips,
            attempts: vec![0.0],
            is_ordered: false,
            probe_timeout: topology.probe_timeout.map_or(f64::INFINITY, Span::seconds),
            schedule: topology.heartbeat_schedule,
            starts_on_arrival: scenario.detector.timestamp != HeartbeatTimestamp::Sent
                && !scenario.detector.kind.implementation().counts_probes(),
        };
        link.watch.timeout += if scenario.detector.at_deadline == AtDeadline::InTime { 1e-7 } else { -1e-7 };
        if topology.cost.tables > 0.0 {
            // News reaches most members after some rounds, and misses a share of the rest in each further one (Pittel
            // 1987). Replies reach the last members faster.
            let tables = topology.cost.tables.max(1.0);
            let rounds = libm::log(scenario.cluster().members.into()) / libm::log(1.0 + tables);
            let has_replies = topology.traffic.is_some_and(|traffic| traffic.replies > 0.0);
            link.watch.timeout -= rounds * link.watch.gap;
            link.not_relayed = libm::exp(-tables * if has_replies { 2.0 } else { 1.0 });
        } else if let Transport::Tcp { rto } = lossiest.transport() {
            // The acknowledgement can be lost, too.
            (link.packets, link.is_ordered) = (2.0, !network.connections().is_per_request);
            link.attempts = attempts_of_tcp(network.connections(), rto);
        }
        link
    }

    /// The probability that the heartbeat that is sent at this time arrives, but no other one before the deadline. It is
    /// zero if one event is enough, because that is for the simulation to say.
    pub(super) fn silence_after(&self, events: &[ReplayEvent], sent: f64, mut random: Random) -> f64 {
        if during(events, ReplayKind::Outage, sent).or(during(events, ReplayKind::Pause, sent)).is_some() {
            return 0.0;
        }
        let mut deadline = sent + self.watch.timeout + random.fraction() * self.watch.wait;
        if self.starts_on_arrival {
            deadline += self.latency.sample(&mut random).seconds() + self.further_latency(events, sent);
        }
        let mut failures = self.after_arrival(self.loss_at(events, sent));
        let mut last_pause = None;
        for due in self.due_times(sent, random).take_while(|due| *due < deadline).take(MAX_PACKETS) {
            let pause = during(events, ReplayKind::Pause, due);
            failures.events.extend(pause);
            // A node sends one heartbeat after a pause, but it answers all probes.
            let is_skipped = pause.is_some()
                && self.probe_timeout.is_infinite()
                && (pause.map(ReplayEvent::end) == last_pause
                    || self.schedule.catch_up == MissedTimers::None);
            last_pause = pause.map(ReplayEvent::end);
            if !is_skipped {
                let until = if self.is_ordered { deadline } else { deadline.min(due + self.probe_timeout) };
                self.send(&mut failures, events, MinMax { min: last_pause.unwrap_or(due), max: until });
                if self.is_ordered || failures.good + failures.bad < NEGLIGIBLE {
                    break;
                }
            }
        }
        failures.events.dedup_by(|one, other| std::ptr::eq(*one, *other));
        let is_coincidence = failures.has_chance || failures.events.len() != 1;
        Some(failures.good + failures.bad)
            .filter(|chance| is_coincidence && *chance >= NEGLIGIBLE)
            .unwrap_or(0.0)
    }

    /// When the heartbeats after one that was sent at this time are due.
    fn due_times(&self, sent: f64, mut random: Random) -> impl Iterator<Item = f64> {
        let MinMax { min, max } = self.schedule.interval_range();
        let mut jitter = move || (random.fraction() - 0.5) * (max - min).seconds();
        let is_fixed_rate = self.schedule.schedule == IntervalMode::FixedRate;
        let mut next = sent + self.watch.gap - if is_fixed_rate { jitter() } else { 0.0 };
        std::iter::repeat_with(move || {
            let due = next + jitter();
            next = self.watch.retry_gap + if is_fixed_rate { next } else { due };
            due
        })
    }

    /// Adds a heartbeat that is sent at the start of a time, and must arrive by its end.
    fn send<'e>(&self, failures: &mut Failures<'e>, events: &'e [ReplayEvent], time: MinMax) {
        let mut late = 0.0;
        for at in self.attempts.iter().map(|after| time.min + after).take_while(|at| *at < time.max) {
            if let Some(outage) = during(events, ReplayKind::Outage, at) {
                failures.events.push(outage);
                continue;
            }
            let left = time.max - at - self.further_latency(events, at);
            let is_late = if left > self.max_latency { 0.0 } else { self.latency.tail(left.max(0.0)) };
            let is_late = (self.trips * is_late).min(1.0);
            if is_late < 0.1 {
                failures.has_chance = true;
            } else {
                failures.events.extend(during(events, ReplayKind::Latency, at));
            }
            let (before, loss) = (failures.good + failures.bad, self.loss_at(events, at));
            self.advance(failures, |in_state| loss + (1.0 - loss) * in_state);
            late += (before - failures.good - failures.bad) * is_late;
        }
        failures.good += late;
    }

    /// The probability of an arrival.
    fn after_arrival<'e>(&self, loss: f64) -> Failures<'e> {
        let bad = self.bursts.share_bad();
        let mut failures = Failures { good: 1.0 - bad, bad, has_chance: false, events: Vec::new() };
        self.advance(&mut failures, |in_state| (1.0 - loss) * (1.0 - in_state));
        failures
    }

    /// Multiplies by the `probability` of what happens to a packet, given the loss in a state. Then the state changes.
    fn advance(&self, failures: &mut Failures<'_>, probability: impl Fn(f64) -> f64) {
        let BurstLoss { good_to_bad, bad_to_good, loss_good, loss_bad } = self.bursts;
        // In a round trip, a burst can start in either direction, and one can continue the other.
        let starts = (self.packets * good_to_bad).min(1.0);
        let ends = bad_to_good * (1.0 - (self.packets - 1.0) * self.bursts.share_bad().sqrt());
        let good = failures.good * probability((self.packets * loss_good).min(1.0));
        let bad = failures.bad * probability(loss_bad);
        failures.good = good * (1.0 - starts) + bad * ends;
        failures.bad = good * starts + bad * (1.0 - ends);
    }

    /// The probability that an attempt fails, without bursts.
    fn loss_at(&self, events: &[ReplayEvent], time: f64) -> f64 {
        let added = during(events, ReplayKind::Loss, time).and_then(|event| event.loss).unwrap_or_default();
        let arrives = (1.0 - self.loss) * (1.0 - added);
        1.0 - (1.0 - self.not_relayed) * if self.packets > 1.0 { arrives * arrives } else { arrives }
    }

    /// What a heartbeat takes beyond the latency of one packet.
    fn further_latency(&self, events: &[ReplayEvent], time: f64) -> f64 {
        let added = during(events, ReplayKind::Latency, time).map_or(0.0, ReplayEvent::length);
        added + (self.trips - 1.0) * self.median_latency
    }
}

/// A latency that is practically never exceeded. Calculating the tail beyond it would take most of the time.
fn longest_likely(latency: &LatencyDistribution) -> f64 {
    let mut doubled = (-20..20).map(|exponent| libm::exp2(exponent.into()));
    doubled.find(|seconds| latency.tail(*seconds) < NEGLIGIBLE).unwrap_or(f64::INFINITY)
}

fn during(events: &[ReplayEvent], kind: ReplayKind, time: f64) -> Option<&ReplayEvent> {
    events.iter().find(|event| event.kind == kind && (event.at.seconds()..event.end()).contains(&time))
}

/// When a message is sent, or a connection for it is tried, if nothing arrives. The first time is zero.
fn attempts_of_tcp(policy: ConnectionPolicy, rto: Span) -> Vec<f64> {
    let (mut attempts, mut time, mut closes_at) = (Vec::new(), 0.0, policy.reconnect_after.seconds());
    let (mut repeats, mut is_handshake) = (0, policy.is_per_request);
    while attempts.len() < MAX_PACKETS {
        attempts.push(time);
        let wait =
            if is_handshake { handshake_timeout(repeats) } else { retransmission_timeout(rto, repeats) };
        (time, repeats) = (time + wait.seconds(), repeats.saturating_add(1));
        if time >= closes_at {
            time = closes_at + policy.reconnect_delay.max.seconds();
            (closes_at, repeats, is_handshake) = (time + policy.connect_timeout.seconds(), 0, true);
        }
    }
    attempts
}
