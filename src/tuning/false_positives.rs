//! The false positives of a whole cluster per second. Where a topology has no exact formula, the result is too high.

use super::detection::gossip_time;
use super::disturbances::{Disturbances, Source};
use super::goals::Bounds;
use super::replay::rate_of_series;
use super::watch::Watch;
use crate::engine::network::Transport;
use crate::engine::traits::{Properties, ResumeOrder};
use crate::scenario::Scenario;
use crate::topologies::{DetectionModel, IntervalMode, Phase, TopologyConfig};
use crate::units::numbers::sort_by_number;
use crate::units::range::MinMax;
use crate::units::time::Span;

/// The 95 % interval of the rate of an event that occurred once, relative to the observed rate.
const ONCE: Bounds = Bounds { low: 0.0253, value: 1.0, high: 5.572 };

/// A cause of false positives.
#[derive(Clone, Debug)]
pub(crate) struct FalsePositiveSource {
    /// Its name: `host updates`.
    pub name: String,
    /// Its share of all false positives.
    pub share: f64,
}

/// The false positives of the whole cluster; `None` if they cannot be calculated.
pub(crate) fn false_positives_per_day(scenario: &Scenario) -> Option<Bounds> {
    Some(Risks::of(scenario, Watch::of(scenario)?)?.rate(&Disturbances::of(scenario)).times(86_400.0))
}

/// The ways in which a cluster can declare a living node dead.
#[derive(Clone)]
pub(super) struct Risks {
    /// The watch with the shortest timeout.
    pub watch: Watch,
    /// The probability that a heartbeat fails even on a perfect network.
    protocol_loss: f64,
    /// How many pairs can cause a false positive by themselves if events coincide.
    pairs: f64,
    exposures: Vec<Exposure>,
    /// Whether the result is an estimate, and not only an upper limit.
    is_exact: bool,
    /// Those by outages and pauses of the observers themselves.
    of_observers: Vec<Exposure>,
    /// How many nodes one observer watches.
    watched: u32,
}

/// False positives by single outages or pauses.
#[derive(Clone)]
struct Exposure {
    watch: Watch,
    /// How many there are if each node has one very long event.
    count: f64,
    /// Events count as this much longer, because the least lucky of several observers decides.
    longer: f64,
    applies_to: fn(&Source) -> bool,
}

impl Risks {
    /// `None` if an observer receives more messages than it can process.
    pub(super) fn of(scenario: &Scenario, watch: Watch) -> Option<Risks> {
        let (topology, cluster) = (scenario.topology_model(), scenario.cluster());
        let (members, others) = (f64::from(cluster.members), f64::from(cluster.members - 1));
        let watch = watch.shortened(longest_latency(scenario)?);
        let exposure = |watch, count, longer| Exposure {
            watch,
            count,
            longer,
            applies_to: |source| source.affects_members,
        };
        let mut risks = Risks {
            watch,
            protocol_loss: 0.0,
            pairs: members,
            exposures: Vec::new(),
            is_exact: false,
            of_observers: Vec::new(),
            watched: 0,
        };
        // The exposure of the nodes that an observer with an outage or a pause declares dead.
        let of_observers = match topology.detection {
            DetectionModel::Observers { observers, quorum, independent_phases } => {
                let first = if observers > 1 { Watch { wait: 0.0, ..watch } } else { watch };
                let longer = if observers > 1 && independent_phases { watch.gap } else { 0.0 };
                risks.exposures.push(exposure(first, members, longer));
                risks.pairs *= f64::from(observers) / f64::from(quorum);
                risks.is_exact = topology.has_single_observer && has_exact_formula(scenario, &watch);
                if scenario.watched_nodes() > cluster.members {
                    risks.exposures.push(exposure(watch, risks.pairs, 0.0));
                    risks.pairs *= 2.0;
                }
                exposure(watch, if quorum == 1 { members * f64::from(observers) } else { 0.0 }, 0.0)
            }
            DetectionModel::Reports { .. } => {
                risks.exposures.push(exposure(watch, members, 0.0));
                exposure(watch, members, 0.0)
            }
            DetectionModel::ElectionTimeout { min, .. } => {
                let of_leader = Watch { timeout: min.seconds().min(watch.timeout), wait: 0.0, ..watch };
                let evicts =
                    matches!(&scenario.topology, TopologyConfig::Leader(leader) if leader.evict_followers);
                let evicted = if evicts { others } else { 0.0 };
                risks.exposures.extend([exposure(watch, evicted, 0.0), exposure(of_leader, 1.0, 0.0)]);
                (risks.watch, risks.pairs) = (of_leader, 2.0 * others);
                if !matches!(&scenario.topology, TopologyConfig::Leader(leader) if leader.pre_vote) {
                    // A follower that returns can also replace the leader.
                    risks.exposures.push(exposure(of_leader, others, 0.0));
                }
                exposure(watch, evicted, 0.0)
            }
            DetectionModel::Probes { suspicion_timeout: MinMax { min, max }, .. } => {
                // A refutation needs about an interval to spread.
                risks.exposures.push(exposure(watch, members, watch.gap));
                // An isolated member suspects one member after the other, more slowly with Lifeguard. Nobody confirms
                // it, so the outage must cover the probe and the longest suspicion after it.
                let round = others.max(1.0) * watch.gap * if max > min { 4.0 } else { 1.0 };
                let suspicion = max.seconds().max(watch.gap);
                let one_by_one = Watch {
                    gap: round,
                    retry_gap: suspicion,
                    timeout: round + 1.5 * suspicion,
                    probe_timeout: Some(watch.gap),
                    ..watch
                };
                exposure(one_by_one, members * others, 0.0)
            }
            DetectionModel::Unknown(_) => {
                // Gossip: an update reaches most members after some rounds, and misses a share of the rest in each further
                // one (Pittel 1987). Replies reach the last members faster.
                let tables = topology.cost.tables.max(1.0);
                let has_replies = topology.traffic.is_some_and(|traffic| traffic.replies > 0.0);
                risks.watch = watch.shortened(gossip_time(&topology, members));
                risks.protocol_loss = libm::exp(-tables * if has_replies { 2.0 } else { 1.0 });
                risks.pairs *= others;
                risks.exposures.push(exposure(risks.watch, members, watch.gap));
                exposure(watch, members * others, watch.gap)
            }
        };
        risks.pairs *= scenario.network.channels.len().max(1) as f64;
        risks.add_observers(scenario, &of_observers);
        Some(risks)
    }

    /// Adds the outages and pauses of the observers themselves.
    fn add_observers(&mut self, scenario: &Scenario, exposure: &Exposure) {
        let (cluster, watch) = (scenario.cluster(), exposure.watch);
        let monitors = cluster.nodes() - cluster.members;
        if monitors == 0 {
            self.of_observers.push(Exposure { applies_to: |source| !source.is_pause, ..*exposure });
        }
        let guard = scenario.verdict.policy.and_then(|policy| policy.local_pause_guard);
        let Properties { on_resume, monitor_lease, .. } = scenario.topology_properties();
        let is_in_time = |span: Span| span.seconds() <= watch.timeout - watch.gap;
        // A paused observer sends no probes, so none fail.
        let ignores_pauses = scenario.detector.is_disabled()
            || scenario.detector.kind.implementation().counts_probes()
            || on_resume == ResumeOrder::MessagesFirst && watch.trips == 1.0
            || monitor_lease.is_some_and(|lease| lease.has_successor && is_in_time(lease.duration))
            || guard.is_some_and(|guard| is_in_time(guard.over));
        if !ignores_pauses {
            let applies_to: fn(&Source) -> bool = match monitors {
                0 => |source| source.is_pause,
                _ => |source| source.affects_monitors,
            };
            // It checks all deadlines as soon as it resumes.
            self.of_observers.push(Exposure {
                watch: Watch { wait: 0.0, catches_up: true, ..watch },
                applies_to,
                ..*exposure
            });
        }
        let observers = match monitors {
            0 if scenario.topology_properties().elects_leader => 1,
            0 => cluster.members,
            _ => cluster.coordinators.max(1),
        };
        self.watched = ((exposure.count / f64::from(observers)) as u32).min(cluster.members);
    }

    /// How many nodes an observer declares dead at once in its own outage or pause; 0 if that hardly matters.
    pub(super) fn at_once(&self, disturbances: &Disturbances) -> u32 {
        let without = Risks { of_observers: Vec::new(), ..self.clone() };
        if without.highest_rate(disturbances) < 0.8 * self.highest_rate(disturbances) {
            self.watched
        } else {
            0
        }
    }

    /// The rate with its uncertainty, which comes from the few losses and rare events in a log.
    pub(super) fn rate(&self, disturbances: &Disturbances) -> Bounds {
        let rate = |limit: fn(Bounds) -> f64| self.rate_with(disturbances, limit);
        Bounds {
            low: if self.is_exact { rate(|bounds| bounds.low) } else { 0.0 },
            value: rate(|bounds| bounds.value),
            high: self.highest_rate(disturbances),
        }
    }

    /// The upper limit of the rate.
    pub(super) fn highest_rate(&self, disturbances: &Disturbances) -> f64 {
        self.rate_with(disturbances, |bounds| bounds.high)
    }

    fn rate_with(&self, disturbances: &Disturbances, limit: fn(Bounds) -> f64) -> f64 {
        let sources = |applies_to: fn(&Source) -> bool| -> Vec<&Source> {
            disturbances.sources.iter().filter(|source| applies_to(source)).collect()
        };
        let by_single_events = self.exposures.iter().chain(&self.of_observers).map(
            |Exposure { watch, count, longer, applies_to }| {
                let rate = watch.rate_of_single_events(disturbances, &sources(*applies_to), *longer);
                count * (rate.frequent + limit(ONCE) * rate.rare)
            },
        );
        let (watch, of_members) = (&self.watch, sources(|source| source.affects_members));
        let rate =
            |sources: &[&Source], loss: f64| watch.rate(disturbances, sources, loss + self.protocol_loss);
        let mut of_pair = rate(&of_members, limit(disturbances.loss));
        if disturbances.is_loss_assumed {
            of_pair.rare = rate(&of_members, 0.0).rare;
        }
        let mut of_pair = of_pair.total();
        for period in &disturbances.lossy_periods {
            of_pair += period.share * rate(&[&period.outages], period.loss).total();
        }
        let seen_loss = if disturbances.is_loss_assumed { 0.0 } else { limit(disturbances.loss) };
        for log in &disturbances.logs {
            // A replay takes long, and adds little where the calculation already finds many false positives in the log.
            if of_pair * log.period.seconds() < 2.0 {
                of_pair = of_pair.max(rate_of_series(log, watch, seen_loss));
            }
        }
        let by_coincidences =
            (of_pair - watch.rate_of_single_events(disturbances, &of_members, 0.0).total()).max(0.0);
        by_single_events.sum::<f64>() + self.pairs * by_coincidences
    }

    /// The causes, largest first. Each is what the rate loses without it and all larger ones.
    pub(super) fn causes(&self, disturbances: &Disturbances) -> Vec<FalsePositiveSource> {
        let rate = |disturbances: &Disturbances| self.rate_with(disturbances, |bounds| bounds.value);
        let total = rate(disturbances);
        let periods = disturbances.lossy_periods.iter().map(|period| &period.outages);
        let sources = disturbances.sources.iter().chain(periods);
        let mut sources: Vec<_> =
            sources.map(|source| (rate(&disturbances.without(&source.name)), source)).collect();
        sources.sort_by(|one, other| {
            one.0.total_cmp(&other.0).then(other.1.longest().total_cmp(&one.1.longest()))
        });
        let (mut causes, mut rest, mut before) = (Vec::new(), disturbances.clone(), total);
        for (_, source) in sources {
            rest = rest.without(&source.name);
            let after = rate(&rest);
            causes.push(FalsePositiveSource { name: source.name.clone(), share: (before - after) / total });
            before = after;
        }
        let name = match self.watch.heartbeats() {
            _ if self.protocol_loss > 0.0 => "gossip that spreads slowly".to_owned(),
            0 | 1 => "single lost or late heartbeats".to_owned(),
            count => format!("{count} lost or late heartbeats in a row"),
        };
        causes.push(FalsePositiveSource { name, share: before / total });
        causes.retain(|cause| cause.share >= 0.01);
        sort_by_number(&mut causes, |cause| -cause.share);
        causes
    }
}

/// How much jitter and a receive queue can delay a heartbeat; `None` if the queue overflows.
fn longest_latency(scenario: &Scenario) -> Option<f64> {
    /// With a higher load, short bursts fill the queue.
    const MAX_LOAD: f64 = 0.8;
    let topology = scenario.topology_model();
    let schedule = topology.heartbeat_schedule;
    let MinMax { min: shortest, max: longest } = schedule.interval_range();
    let jitter =
        if schedule.schedule == IntervalMode::FixedRate { (longest - shortest).seconds() } else { 0.0 };
    let Some(capacity) = scenario.topology_properties().capacity else { return Some(jitter) };
    let messages = topology.traffic.and_then(|traffic| traffic.received_per_observer)?;
    let busy = messages * capacity.per_message.seconds();
    // Messages with random phases bunch by about the square root of their number.
    let waiting =
        if schedule.phase == Phase::Aligned { messages } else { messages.min(3.0 * messages.sqrt()) };
    let keeps_up = busy <= MAX_LOAD * schedule.interval.seconds() && waiting <= f64::from(capacity.queue);
    keeps_up.then_some(jitter + waiting * capacity.per_message.seconds())
}

/// Whether the calculation for a single observer needs no assumptions on the safe side.
fn has_exact_formula(scenario: &Scenario, watch: &Watch) -> bool {
    let delivery = &scenario.network.default;
    watch.wait == 0.0
        && scenario.topology_model().heartbeat_schedule.has_no_jitter()
        && !scenario.detector.kind.implementation().learns()
        && scenario.network.deliveries().count() == 1
        && delivery.bursts.is_none()
        && delivery.transport() == Transport::Udp
}
