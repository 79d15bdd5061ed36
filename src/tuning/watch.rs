//! How often one observer declares one living node dead. Times are in seconds, and rates per second.
//!
//! After a heartbeat has arrived, several more are due before the deadline. All of them must fail. Each can be lost or
//! late by itself, or an outage or a pause can cover several. The probability is the sum over all such sequences.

use std::iter::Sum;
use std::ops::{Add, Mul};

use super::disturbances::{Disturbances, Source};
use crate::detectors::DetectorKind;
use crate::engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use crate::engine::traits::MissedTimers;
use crate::scenario::Scenario;
use crate::topologies::{DetectionModel, IntervalMode, WaitsFor};
use crate::units::range::MinMax;
use crate::units::time::Span;

/// Real timers are not exact. A heartbeat counts only if it is due this share of the interval before the deadline.
const TIMER_ERROR: f64 = 0.01;
/// If more heartbeats are due before the deadline, only every second or third counts. That is faster and on the safe side.
const MAX_HEARTBEATS: f64 = 128.0;
/// Later attempts of TCP do not count. That is faster and on the safe side, too.
const MAX_STALL: f64 = 3600.0;

/// How an observer watches a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watch {
    /// The longest time from a heartbeat that arrives to the next one.
    pub gap: f64,
    /// The same after a heartbeat that fails.
    pub retry_gap: f64,
    /// The mean time between two heartbeats.
    pub mean_gap: f64,
    /// The timeout as people state it, without the wait for a check.
    pub nominal_timeout: Span,
    /// The shortest time from the last heartbeat to the verdict.
    pub timeout: f64,
    /// The verdict is later by a random time up to this, for example until the next check.
    pub wait: f64,
    /// How many messages a heartbeat needs: two if it is a reply.
    pub trips: f64,
    /// After this time, a reply is ignored.
    pub probe_timeout: Option<f64>,
    /// Whether a node sends a heartbeat as soon as its pause ends.
    pub catches_up: bool,
    /// Whether the timeout starts with the arrival of a heartbeat, instead of its sending.
    pub starts_on_arrival: bool,
}

impl Watch {
    /// The detector of a scenario with the shortest timeout that it can learn; `None` if that is unknown.
    pub(super) fn of(scenario: &Scenario) -> Option<Watch> {
        let topology = scenario.topology_model();
        let schedule = topology.heartbeat_schedule;
        let interval = schedule.interval.seconds();
        let detector = scenario.detector.kind.implementation();
        let is_fixed_delay = schedule.schedule == IntervalMode::FixedDelay;
        let longest = if is_fixed_delay { schedule.interval_range().max.seconds() } else { interval };
        let (gap, retry_gap) = match (topology.next_heartbeat_waits_for, topology.probe_timeout) {
            _ if !is_fixed_delay => (interval, interval),
            (WaitsFor::Reply(timeout), None) => (longest, timeout.seconds()),
            (WaitsFor::Reply(timeout), Some(_)) => (longest, longest + timeout.seconds()),
            (WaitsFor::ReplyTimeout(timeout), _) => {
                (longest + timeout.seconds(), longest + timeout.seconds())
            }
            _ => (longest, longest),
        };
        let is_reply = topology.probe_timeout.is_some() || scenario.topology_properties().elects_leader;
        let mut watch = Watch {
            gap,
            retry_gap,
            mean_gap: if is_fixed_delay {
                gap - longest + interval * (1.0 + schedule.mean_jitter())
            } else {
                gap
            },
            nominal_timeout: Span::ZERO,
            timeout: 0.0,
            wait: 0.0,
            trips: if is_reply { 2.0 } else { 1.0 },
            probe_timeout: topology.probe_timeout.map(Span::seconds),
            catches_up: topology.probe_timeout.is_none() && schedule.catch_up != MissedTimers::None,
            starts_on_arrival: scenario.detector.timestamp != HeartbeatTimestamp::Sent
                && !detector.counts_probes(),
        };
        if let DetectionModel::Probes { suspicion_timeout: MinMax { min, .. }, .. } = topology.detection {
            return Some(Watch {
                nominal_timeout: min,
                timeout: interval + min.seconds(),
                probe_timeout: None,
                catches_up: true,
                ..watch
            });
        }
        let silence = detector.shortest_time_to_suspicion(schedule.interval)?;
        (watch.timeout, watch.wait) = (silence.min.seconds(), (silence.max - silence.min).seconds());
        if let (DetectorKind::Misses(misses), true) = (&scenario.detector.kind, detector.counts_probes()) {
            watch.timeout += gap - interval + f64::from(misses.misses - 1) * (retry_gap - interval);
        }
        let confirmation = scenario.verdict.policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        watch.nominal_timeout = match topology.detection {
            DetectionModel::ElectionTimeout { min, .. } => min,
            _ => Span::from_seconds(watch.timeout + confirmation),
        };
        match scenario.detector.check {
            CheckSchedule::Timer => {}
            CheckSchedule::Grid(width) => watch.wait += width.seconds(),
            CheckSchedule::Scan { interval: scan, .. } => {
                watch.wait += scan.seconds();
                if scenario.detector.timestamp == HeartbeatTimestamp::NextScan {
                    let tolerated = scenario.detector.at_deadline.longest_tolerated(silence.min);
                    watch.timeout = scan.times(tolerated.nanos() / scan.nanos() + 1).seconds();
                }
            }
        }
        watch.timeout += confirmation;
        Some(watch)
    }

    /// The same watch if heartbeats can be this much later.
    pub(super) fn shortened(self, delay: f64) -> Watch {
        Watch { timeout: self.timeout - delay, ..self }
    }

    /// The time until which a heartbeat certainly prevents the verdict.
    pub(super) fn deadline(&self) -> f64 {
        self.timeout - TIMER_ERROR * self.probe_timeout.map_or(self.gap, |timeout| timeout.min(self.gap))
    }

    /// How many heartbeats are due before the deadline.
    pub(super) fn heartbeats(&self) -> usize {
        (1.0 + (self.deadline() - self.gap) / self.retry_gap) as usize
    }

    /// The mean of a rate over the wait. Each part of the wait counts with its shortest time.
    fn mean(&self, rate: impl Fn(&Watch) -> ByRarity) -> ByRarity {
        let parts = if self.wait > 0.0 { 8 } else { 1 };
        let part = |number: u32| {
            let mut watch = self.shortened(-self.wait * f64::from(number) / f64::from(parts));
            watch.retry_gap *= (watch.heartbeats() as f64 / MAX_HEARTBEATS).ceil().max(1.0);
            if watch.heartbeats() == 0 { ByRarity::of(1.0) } else { rate(&watch) }
        };
        (0..parts).map(part).sum::<ByRarity>() * (1.0 / f64::from(parts) / self.gap)
    }

    /// The rate of wrong verdicts that one outage or pause causes by itself, if each is `longer`.
    pub(super) fn rate_of_single_events(
        &self,
        network: &Disturbances,
        sources: &[&Source],
        longer: f64,
    ) -> ByRarity {
        self.mean(|watch| {
            let silence = TimeToDeadline::new(watch, network, sources);
            let all = silence.span_of(watch.heartbeats()) - longer;
            silence.outage(all).minus(silence.outage(all + watch.gap))
                + silence.pause(all + silence.rest).minus(silence.pause(all + silence.rest + watch.gap))
        })
    }

    /// The rate of all wrong verdicts. `loss` is the probability that a message is lost.
    pub(super) fn rate(&self, network: &Disturbances, sources: &[&Source], loss: f64) -> ByRarity {
        self.mean(|watch| {
            let silence = TimeToDeadline::new(watch, network, sources);
            silence.all_heartbeats_fail(loss)
                + silence.pause_ends_in_outage()
                + silence.retransmissions_fail(loss)
        })
    }
}

/// The time from a heartbeat that arrived to one deadline.
struct TimeToDeadline<'a> {
    watch: &'a Watch,
    network: &'a Disturbances,
    sources: &'a [&'a Source],
    /// The time from the last heartbeat that is due to the deadline.
    rest: f64,
    /// When TCP tries to deliver the first heartbeat, measured from its sending. Empty without a lasting connection.
    attempts: Vec<Span>,
}

impl<'a> TimeToDeadline<'a> {
    fn new(watch: &'a Watch, network: &'a Disturbances, sources: &'a [&'a Source]) -> TimeToDeadline<'a> {
        let last = watch.gap + (watch.heartbeats() - 1) as f64 * watch.retry_gap;
        let end = Span::from_seconds((watch.deadline() - watch.gap).min(MAX_STALL));
        let attempts =
            network.retransmission.map_or(Vec::new(), |(rto, policy)| policy.attempts_until(rto, end));
        TimeToDeadline { watch, network, sources, rest: watch.deadline() - last, attempts }
    }

    /// The time from the first to the last of this many heartbeats.
    fn span_of(&self, heartbeats: usize) -> f64 {
        (heartbeats - 1) as f64 * self.watch.retry_gap
    }

    /// The probability that one event destroys all heartbeats of a time span.
    fn outage(&self, span: f64) -> ByRarity {
        let reply = self.watch.probe_timeout.map_or(0.0, |timeout| timeout.min(self.rest));
        let travel = self.watch.trips * self.network.latency.usual();
        let covers = |source: &&Source| match (source.is_pause, self.attempts.last()) {
            (true, _) if self.watch.catches_up => ByRarity::default(),
            (true, _) => ByRarity::of_covering(source, (span + reply - travel).max(0.0)),
            (false, None) => ByRarity::of_covering(source, span - travel),
            // With TCP, an outage only has to last until the last attempt before the deadline.
            (false, Some(last)) => {
                let saved = (self.span_of(self.watch.heartbeats()) - last.seconds()).max(0.0);
                ByRarity::of_covering(source, (span - saved).max(span / 2.0) - travel)
            }
        };
        self.sources.iter().map(covers).sum()
    }

    /// The sources that only postpone heartbeats.
    fn pauses(&self) -> impl Iterator<Item = &&Source> {
        self.sources.iter().filter(|source| source.is_pause && self.watch.catches_up)
    }

    /// The probability that one pause postpones all heartbeats of a time span.
    fn pause(&self, span: f64) -> ByRarity {
        let [fast, .., slow] = self.network.latency.typical;
        let later = if self.watch.starts_on_arrival { 2.0 * (slow - fast) } else { slow };
        self.pauses().map(|source| ByRarity::of_covering(source, span - later)).sum()
    }

    /// The probability that a heartbeat is too late if it is sent this long before the deadline.
    fn late(&self, time: f64) -> f64 {
        let (watch, latency) = (self.watch, &self.network.latency);
        let limit = |previous: &f64| {
            let previous = if watch.starts_on_arrival { *previous } else { 0.0 };
            (previous + time / watch.trips).min(watch.probe_timeout.unwrap_or(f64::INFINITY) / watch.trips)
        };
        let tails = latency.typical.iter().map(|previous| latency.tail(limit(previous)));
        watch.trips * tails.sum::<f64>() / latency.typical.len() as f64
    }

    /// The probability that all heartbeats fail. It is calculated backwards from the deadline.
    fn all_heartbeats_fail(&self, loss: f64) -> ByRarity {
        let (watch, count) = (self.watch, self.watch.heartbeats());
        let lost = |loss: f64| 1.0 - libm::pow(1.0 - loss.min(1.0), watch.trips);
        let catch_up_fails = ByRarity::of(lost(loss)) + self.outage(0.0);
        // For 1, 2, … heartbeats: an outage covers them, a pause covers them, a pause covers them and the deadline.
        let coverage = |earlier: f64| -> Vec<[ByRarity; 3]> {
            let spans = (1..=count).map(|heartbeats| self.span_of(heartbeats) + earlier);
            spans.map(|span| [self.outage(span), self.pause(span), self.pause(span + self.rest)]).collect()
        };
        let at_any_time = coverage(0.0);
        let starting_within = |gap: f64| -> Vec<[ByRarity; 3]> {
            let both = at_any_time.iter().zip(coverage(gap));
            both.map(|(all, earlier)| std::array::from_fn(|kind| all[kind].minus(earlier[kind]))).collect()
        };
        let (after_failure, after_arrival) = (starting_within(watch.retry_gap), starting_within(watch.gap));
        // The probability that the last 0, 1, 2, … heartbeats fail, after a single failure and after an outage.
        let (mut after_single, mut after_outage) = (vec![ByRarity::of(1.0)], vec![ByRarity::of(1.0)]);
        for left in 1..=count {
            let is_first = left == count;
            let loss = if is_first { loss } else { loss.max(self.network.loss_in_burst) };
            let single = (lost(loss) + self.late(self.span_of(left) + self.rest)).min(1.0);
            let all_fail = |coverage: &[[ByRarity; 3]]| {
                let [outage, pause, long_pause] = coverage[left - 1];
                let shorter_events = (1..left).map(|covered| {
                    let [outage, pause] =
                        [0, 1].map(|kind| coverage[covered - 1][kind].minus(coverage[covered][kind]));
                    outage * after_outage[left - covered]
                        + pause * catch_up_fails * after_single[left - covered]
                });
                let one_event = outage + long_pause + pause.minus(long_pause) * catch_up_fails;
                (after_single[left - 1] * single + one_event + shorter_events.sum()).capped()
            };
            let next =
                (all_fail(if is_first { &after_arrival } else { &after_failure }), all_fail(&at_any_time));
            after_single.push(next.0);
            after_outage.push(next.1);
        }
        after_single[count]
    }

    /// The probability that a pause postpones the first heartbeat into an outage that destroys all others.
    fn pause_ends_in_outage(&self) -> ByRarity {
        const STEPS: u32 = 32;
        let all = self.span_of(self.watch.heartbeats());
        let of_source = |source: &&Source| {
            let postponed = |time| {
                ByRarity::of_covering(source, time)
                    .minus(ByRarity::of_covering(source, time + self.watch.gap))
            };
            // Most pauses are short, so the first steps are the smallest.
            let time =
                |step: u32| source.longest().min(all) * f64::from(step * step) / f64::from(STEPS * STEPS);
            (1..=STEPS)
                .map(|step| {
                    postponed(time(step - 1)).minus(postponed(time(step))) * self.outage(all - time(step))
                })
                .sum()
        };
        self.pauses().map(of_source).sum()
    }

    /// The probability that the last attempts of TCP or their acknowledgements are lost. An outage may cover the first ones.
    fn retransmissions_fail(&self, loss: f64) -> ByRarity {
        let Some((_, earlier)) = self.attempts.split_last() else { return ByRarity::default() };
        let (fails, gap) = ((2.0 * loss).min(1.0), self.watch.gap);
        let covering = |span: f64| -> ByRarity {
            self.sources
                .iter()
                .filter(|source| !source.is_pause)
                .map(|source| ByRarity::of_covering(source, span))
                .sum()
        };
        earlier.iter().fold(ByRarity::of(self.watch.trips * fails), |so_far, attempt| {
            (so_far + covering(attempt.seconds()).minus(covering(attempt.seconds() + gap))) * fails
        })
    }
}

/// A probability or a rate, divided by whether a rare event of a log is involved. Products leave out two rare events.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ByRarity {
    pub frequent: f64,
    pub rare: f64,
}

impl ByRarity {
    fn of(frequent: f64) -> ByRarity {
        ByRarity { frequent, rare: 0.0 }
    }

    fn of_covering(source: &Source, span: f64) -> ByRarity {
        let chance = source.covers(span);
        if source.is_rare { ByRarity { frequent: 0.0, rare: chance } } else { ByRarity::of(chance) }
    }

    fn capped(self) -> ByRarity {
        ByRarity { frequent: self.frequent.min(1.0), rare: self.rare.min(1.0) }
    }

    /// The difference, but at least zero.
    pub(super) fn minus(self, other: ByRarity) -> ByRarity {
        ByRarity {
            frequent: (self.frequent - other.frequent).max(0.0),
            rare: (self.rare - other.rare).max(0.0),
        }
    }

    pub(super) fn total(self) -> f64 {
        self.frequent + self.rare
    }
}

impl Add for ByRarity {
    type Output = ByRarity;

    fn add(self, other: ByRarity) -> ByRarity {
        ByRarity { frequent: self.frequent + other.frequent, rare: self.rare + other.rare }
    }
}

impl Mul for ByRarity {
    type Output = ByRarity;

    fn mul(self, other: ByRarity) -> ByRarity {
        ByRarity {
            frequent: self.frequent * other.frequent,
            rare: self.frequent * other.rare + self.rare * other.frequent,
        }
    }
}

impl Mul<f64> for ByRarity {
    type Output = ByRarity;

    fn mul(self, factor: f64) -> ByRarity {
        self * ByRarity::of(factor)
    }
}

impl Sum for ByRarity {
    fn sum<I: Iterator<Item = ByRarity>>(chances: I) -> ByRarity {
        chances.fold(ByRarity::default(), Add::add)
    }
}
