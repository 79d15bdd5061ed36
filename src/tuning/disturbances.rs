//! Everything that can silence a living node: packet loss, latency, outages and pauses. Times are in seconds.

use super::goals::Bounds;
use crate::engine::network::Transport;
use crate::engine::network::tcp::ConnectionPolicy;
use crate::engine::traits::Latency;
use crate::faults::replay::{Replay, ReplayEvent};
use crate::faults::{FaultConfig, StartTimes};
use crate::latencies::LatencyDistribution;
use crate::logs::ReplayKind;
use crate::scenario::{DeliveryConfig, Scenario};
use crate::statistics;
use crate::units::numbers::{percent, short_duration, sort_by_number};
use crate::units::range::MinMax;
use crate::units::time::Span;

/// An event is rare if its log has at most this many that are about as long, or longer.
const MAX_RARE_EVENTS: usize = 3;
/// Events are about as long as another one from this share of its length.
const SIMILAR_LENGTH: f64 = 0.75;

/// The conditions of a scenario, prepared for calculations.
#[derive(Clone)]
pub(super) struct Disturbances {
    /// The probability that a message is lost.
    pub loss: Bounds,
    /// The same directly after a loss, if losses come in bursts.
    pub loss_in_burst: f64,
    /// Whether `loss` is only a precaution, because a log has no single loss.
    pub is_loss_assumed: bool,
    /// The first retransmission timeout and the rules for reconnecting, if messages use a lasting TCP connection.
    pub retransmission: Option<(Span, ConnectionPolicy)>,
    pub latency: Latencies,
    pub sources: Vec<Source>,
    pub lossy_periods: Vec<LossyPeriod>,
    pub logs: Vec<Replay>,
    /// Whether there are also faults that only a simulation can judge.
    pub has_other_faults: bool,
}

/// Outages or pauses with a common cause, which start at random times.
#[derive(Clone)]
pub(super) struct Source {
    /// What sentences call it.
    pub name: String,
    /// Whether heartbeats are only late. In an outage they are lost.
    pub is_pause: bool,
    /// Whether it is a rare event of a log. Two of these never coincide.
    pub is_rare: bool,
    pub affects_members: bool,
    pub affects_monitors: bool,
    /// The lengths, longest first.
    lengths: Vec<LongerEvents>,
}

/// The events that last at least `length`: the sum of their rates, and of rate × length.
#[derive(Clone, Copy, Default)]
struct LongerEvents {
    length: f64,
    rate: f64,
    time: f64,
}

/// A part of a log with much more packet loss than the rest.
#[derive(Clone)]
pub(super) struct LossyPeriod {
    /// Its share of the time.
    pub share: f64,
    pub loss: f64,
    /// The outages within it. They have the name of the period.
    pub outages: Source,
}

/// The latency of messages, including the slow replies of a log.
#[derive(Clone)]
pub(super) struct Latencies {
    ordinary: LatencyDistribution,
    /// Equally likely latencies.
    pub typical: [f64; 8],
    /// Ranges of the latency, with their probabilities.
    pub ranges: Vec<(MinMax, f64)>,
    /// The latencies of slow replies, longest first, with the share of messages that are at least as slow.
    slow: Vec<(f64, f64)>,
}

impl Disturbances {
    /// Where links or channels differ, the worst loss and the worst latency count for all.
    pub(super) fn of(scenario: &Scenario) -> Disturbances {
        let network = &scenario.network;
        let worst = |measure: fn(&DeliveryConfig) -> f64| {
            let worst = network.deliveries().max_by(|one, other| measure(one).total_cmp(&measure(other)));
            worst.unwrap_or(&network.default)
        };
        let lossiest = worst(DeliveryConfig::packet_loss);
        let loss = lossiest.packet_loss();
        let conditions = scenario.conditions.as_ref();
        let counted = conditions
            .filter(|conditions| conditions.loss == lossiest.loss)
            .and_then(|measured| measured.single_losses);
        let mut disturbances = Disturbances {
            loss: counted.map_or(Bounds { low: loss, value: loss, high: loss }, |count| {
                // `loss` stands for one loss more than the log has.
                let range =
                    Bounds::from(Some(statistics::count(&[count.into()]))).times(loss / f64::from(count + 1));
                Bounds { value: loss, high: range.high.min(1.0), ..range }
            }),
            loss_in_burst: lossiest.bursts.map_or(0.0, |bursts| {
                lossiest.loss
                    + bursts.bad_to_good * bursts.loss_good
                    + (1.0 - bursts.bad_to_good) * bursts.loss_bad
            }),
            is_loss_assumed: counted == Some(0),
            retransmission: match lossiest.transport() {
                Transport::Udp => None,
                // With a connection for each heartbeat, none waits for another.
                Transport::Tcp { rto } => {
                    (!network.connections().is_per_request).then(|| (rto, network.connections()))
                }
            },
            latency: Latencies::of(
                &worst(|delivery| delivery.latency.quantile(0.999)).latency,
                &scenario.faults,
            ),
            sources: Vec::new(),
            lossy_periods: Vec::new(),
            logs: Vec::new(),
            has_other_faults: false,
        };
        for (number, fault) in scenario.own_faults().iter().enumerate() {
            disturbances.add(format!("the {} in faults.{number}", fault.kind()), fault, scenario);
        }
        for named in conditions.iter().flat_map(|conditions| &conditions.faults) {
            disturbances.add(named.name.clone(), &named.fault, scenario);
        }
        disturbances
    }

    /// The same without the events that have this name.
    pub(super) fn without(&self, name: &str) -> Disturbances {
        let mut rest = self.clone();
        rest.sources.retain(|source| source.name != name);
        rest.lossy_periods.retain(|period| period.outages.name != name);
        for log in &mut rest.logs {
            let named = |event: &&ReplayEvent| name.ends_with(&describe(event));
            let Some(longest) = log.events.iter().find(named).cloned() else { continue };
            let is_single = name == describe(&longest);
            log.events.retain(|event| event.kind != longest.kind || (is_single && event.at != longest.at));
        }
        rest
    }

    fn add(&mut self, name: String, fault: &FaultConfig, scenario: &Scenario) {
        let cluster = scenario.cluster();
        let (affected, affects_monitors) = match fault {
            _ if fault.is_crash() || scenario.has_no_effect(fault) => return,
            FaultConfig::Replay(log) => return self.add_log(log),
            FaultConfig::Pause(_) if scenario.topology_properties().host_message.is_some() => return,
            FaultConfig::Pause(pause) => {
                let schedule = pause.schedule();
                let affects_monitors = schedule.affects_observers(&cluster);
                let monitors = if affects_monitors { cluster.nodes() - cluster.members } else { 0 };
                (schedule.size(&cluster).saturating_sub(monitors), affects_monitors)
            }
            FaultConfig::Partition(partition) => (partition.affected_members(&cluster), false),
            _ => return self.has_other_faults = true,
        };
        let Some(timing) = fault.disturbance_timing() else { return };
        // A fault that occurs once counts as if it occurred in every period of the length of a run.
        let period = match timing.start_times() {
            StartTimes::Random(mtbf) => mtbf,
            StartTimes::Scheduled { every, .. } => every.unwrap_or(scenario.duration),
        };
        let share = if affects_monitors { 1.0 } else { f64::from(affected) / f64::from(cluster.members) };
        let lengths = timing.duration().unwrap_or(LatencyDistribution::constant(scenario.duration));
        let lengths = ranges(&lengths, 0.99)
            .into_iter()
            .map(|(MinMax { max: length, .. }, part)| (length, part * share / period.seconds()));
        let is_pause = matches!(fault, FaultConfig::Pause(_));
        self.sources.push(Source {
            affects_members: affected > 0,
            affects_monitors,
            ..Source::new(name, is_pause, lengths)
        });
    }

    fn add_log(&mut self, log: &Replay) {
        let of_kind = |kind| log.events.iter().filter(move |event| event.kind == kind);
        // The start of a slow period makes a heartbeat late, just as a pause does.
        for kind in [ReplayKind::Outage, ReplayKind::Pause, ReplayKind::Latency] {
            let mut events: Vec<&ReplayEvent> = of_kind(kind).collect();
            sort_by_number(&mut events, |event| -length(event));
            let usual_length = events.get(MAX_RARE_EVENTS).map_or(0.0, |event| length(event));
            let (rare, frequent) = events
                .split_at(events.partition_point(|event| SIMILAR_LENGTH * length(event) > usual_length));
            for event in rare {
                self.sources.push(Source {
                    is_rare: true,
                    ..Source::of_events(describe(event), &[event], log.period)
                });
            }
            if let Some(longest) = frequent.first() {
                let name = format!("{}s such as {}", kind.word(), describe(longest));
                self.sources.push(Source::of_events(name, frequent, log.period));
            }
        }
        for period in of_kind(ReplayKind::Loss) {
            let within = period.at..period.at + period.r#for;
            let outages: Vec<_> =
                of_kind(ReplayKind::Outage).filter(|outage| within.contains(&outage.at)).collect();
            self.lossy_periods.push(LossyPeriod {
                share: period.r#for.seconds() / log.period.seconds(),
                loss: period.loss.unwrap_or_default(),
                outages: Source {
                    is_rare: outages.len() <= MAX_RARE_EVENTS,
                    ..Source::of_events(describe(period), &outages, period.r#for)
                },
            });
        }
        let mut log = log.clone();
        log.events.retain(|event| event.kind != ReplayKind::Loss);
        log.events.sort_by_key(|event| event.at);
        self.logs.push(log);
    }
}

/// How long an event silences a node.
fn length(event: &ReplayEvent) -> f64 {
    event.latency.unwrap_or(event.r#for).seconds()
}

fn describe(event: &ReplayEvent) -> String {
    let length = short_duration(length(event));
    let text = match event.loss {
        Some(loss) => format!("the {length} with {} packet loss {}", percent(loss), event.source),
        None => format!("the {} of {length} {}", event.kind.word(), event.source),
    };
    text.trim_end().to_owned()
}

/// Divides a distribution into ranges with their probabilities. Each leaves this share of the rest to the following ones,
/// until one in a billion values is left.
fn ranges(distribution: &LatencyDistribution, rest: f64) -> Vec<(MinMax, f64)> {
    let (mut ranges, mut tail, mut from) = (Vec::new(), 1.0, distribution.quantile(0.0));
    while tail > 1e-9 {
        let until = distribution.quantile(1.0 - tail * rest).min(Span::LONGEST.seconds());
        ranges.push((MinMax { min: from, max: until }, tail * (1.0 - rest)));
        (tail, from) = (tail * rest, until);
    }
    ranges
}

impl Source {
    /// Events of members. Each length has its rate per node and second.
    fn new(name: String, is_pause: bool, lengths: impl Iterator<Item = (f64, f64)>) -> Source {
        let mut lengths: Vec<(f64, f64)> = lengths.collect();
        sort_by_number(&mut lengths, |length| -length.0);
        let sums = lengths.into_iter().scan(LongerEvents::default(), |sums, (length, rate)| {
            *sums = LongerEvents { length, rate: sums.rate + rate, time: sums.time + rate * length };
            Some(*sums)
        });
        Source {
            name,
            is_pause,
            is_rare: false,
            affects_members: true,
            affects_monitors: false,
            lengths: sums.collect(),
        }
    }

    fn of_events(name: String, events: &[&ReplayEvent], period: Span) -> Source {
        let is_pause = events.iter().any(|event| event.kind != ReplayKind::Outage);
        Source::new(name, is_pause, events.iter().map(|event| (length(event), 1.0 / period.seconds())))
    }

    /// The probability that one event covers a given time span of this length: the sum of rate × (length − span).
    pub(super) fn covers(&self, span: f64) -> f64 {
        let longer = self.lengths.partition_point(|events| events.length > span);
        self.lengths[..longer].last().map_or(0.0, |events| (events.time - events.rate * span).max(0.0))
    }

    /// The length of the longest event.
    pub(super) fn longest(&self) -> f64 {
        self.lengths.first().map_or(0.0, |events| events.length)
    }
}

impl Latencies {
    fn of(ordinary: &LatencyDistribution, faults: &[FaultConfig]) -> Latencies {
        let median = ordinary.quantile(0.5);
        let mut slow: Vec<(f64, f64)> = Vec::new();
        for fault in faults {
            let FaultConfig::Replay(log) = fault else { continue };
            let share = |event: &ReplayEvent| event.r#for.seconds() / log.period.seconds();
            slow.extend(
                log.events.iter().filter_map(|event| Some((median + event.latency?.seconds(), share(event)))),
            );
        }
        sort_by_number(&mut slow, |period| -period.0);
        let mut ranges = ranges(ordinary, 0.5);
        let size_class = |(latency, _): &(f64, f64)| (4.0 * libm::log2(*latency)).floor();
        for similar in slow.chunk_by(|one, other| size_class(one) == size_class(other)) {
            ranges.push((
                MinMax { min: similar[similar.len() - 1].0, max: similar[0].0 },
                similar.iter().map(|(_, share)| share).sum(),
            ));
        }
        let total: f64 = ranges.iter().map(|(_, share)| share).sum();
        ranges.iter_mut().for_each(|(_, share)| *share /= total);
        for position in 1..slow.len() {
            slow[position].1 += slow[position - 1].1;
        }
        let typical = std::array::from_fn(|number| ordinary.quantile((number as f64 + 0.5) / 8.0));
        Latencies { ordinary: ordinary.clone(), typical, ranges, slow }
    }

    /// The probability that a message takes longer than this.
    pub(super) fn tail(&self, latency: f64) -> f64 {
        let slower = self.slow.partition_point(|(slow, _)| *slow > latency);
        self.ordinary.tail(latency) + self.slow[..slower].last().map_or(0.0, |(_, share)| *share)
    }

    /// A latency slightly above the median.
    pub(super) fn usual(&self) -> f64 {
        self.typical[4]
    }
}
