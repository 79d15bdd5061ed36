//! The detection time of a single crash of a machine, in seconds.

use super::disturbances::Latencies;
use super::goals::{Bounds, DetectionGoal};
use super::watch::Watch;
use crate::faults::FaultConfig;
use crate::metrics::{CrashDuration, DetectedBy, RunRecord, Statistic};
use crate::scenario::Scenario;
use crate::statistics::{self, observations_to_bound};
use crate::topologies::{DetectionModel, TopologyModel};
use crate::units::range::MinMax;

/// Gossip is simulated with at most this many members, because its cost grows with the square of their number.
const MAX_GOSSIP_MEMBERS: u32 = 50;

/// The time in which gossip reaches this many times as many members.
pub(super) fn gossip_time(topology: &TopologyModel, factor: f64) -> f64 {
    topology.heartbeat_schedule.interval.seconds() * libm::log(factor)
        / libm::log(1.0 + topology.cost.tables.max(1.0))
}

/// Whether [`calculated`] is right for a scenario. Otherwise it is a first guess that needs a simulation.
pub(super) fn has_formula(scenario: &Scenario) -> bool {
    /// With more packet loss, lost votes and reports delay the detection too often.
    const MAX_LOSS: f64 = 0.001;
    let (topology, detector) = (scenario.topology_model(), scenario.detector.kind.implementation());
    let is_simple = match topology.detection {
        DetectionModel::Observers { quorum: 1, .. } => true,
        DetectionModel::Observers { .. } | DetectionModel::Reports { .. } => {
            scenario.network.default.packet_loss() <= MAX_LOSS
        }
        _ => false,
    };
    is_simple
        && !detector.learns()
        && (topology.probe_timeout.is_none() || topology.heartbeat_schedule.has_no_jitter())
        && scenario.network.channels.is_empty()
        && scenario.topology_properties().capacity.is_none()
}

/// Whether a scenario is about crashes that may go undetected, because nodes restart or monitors crash. The crashes of a
/// real system and of leaders are only examples.
pub(super) fn has_special_crashes(scenario: &Scenario) -> bool {
    let is_special = |fault: &FaultConfig| {
        let crash = fault.crash_profile();
        let affects_observers =
            fault.is_crash() && fault.implementation().affects_observers(&scenario.cluster());
        !crash.leader_only && (crash.min_duration.is_some() || affects_observers)
    };
    scenario.parameters.is_empty() && scenario.faults.iter().any(is_special)
}

/// The detection time is timeout + wait + latency − age of the last heartbeat. Lost heartbeats would only shorten it.
pub(super) fn calculated(
    scenario: &Scenario,
    watch: &Watch,
    latency: &Latencies,
    goal: &DetectionGoal,
) -> Bounds {
    let topology = scenario.topology_model();
    let (mut timeout, mut wait, mut order) = (watch.timeout, watch.wait, (1, 1));
    let message = latency.typical[7];
    match topology.detection {
        DetectionModel::Observers { observers, quorum, independent_phases } => {
            let rank = match goal.detected_by {
                DetectedBy::Authority => quorum,
                DetectedBy::First => 1,
                DetectedBy::Majority => observers / 2 + 1,
                DetectedBy::All => observers,
            };
            if independent_phases {
                order = (rank, observers);
            } else if rank > 1 {
                (timeout, wait) = (timeout + wait + message, 0.0);
            }
            timeout += if quorum > 1 { message } else { 0.0 };
        }
        DetectionModel::Reports { interval, waits_for_next } => {
            timeout += message;
            wait += if waits_for_next { interval.seconds() } else { 0.0 };
        }
        DetectionModel::ElectionTimeout { max, .. } => (timeout, wait) = (max.seconds(), 0.0),
        DetectionModel::Probes { .. } | DetectionModel::Unknown(_) => timeout += 5.0 * watch.gap,
    }
    let gap = watch.mean_gap;
    let latencies = if watch.starts_on_arrival {
        &latency.ranges[..]
    } else {
        &[(MinMax { min: 0.0, max: 2.0 * message }, 1.0)]
    };
    let ends: [fn(&MinMax) -> f64; 2] = [|range| range.min, |range| range.max];
    let [low, high] = ends.map(|end| {
        let later_than = |time: f64| {
            let of_range = |(range, share): &(MinMax, f64)| {
                share * sum_below(timeout + wait + end(range) - time, gap, wait)
            };
            fewer_succeed(order, latencies.iter().map(of_range).sum())
        };
        let longest = latencies.iter().map(|(range, _)| end(range)).fold(0.0, f64::max);
        statistic(
            goal.statistic,
            later_than,
            MinMax { min: (timeout - gap).max(0.0), max: timeout + wait + longest },
        )
    });
    Bounds { low, value: f64::midpoint(low, high), high }
}

/// The probability that the sum of two uniform times, up to `one` and up to `other`, is below `limit`.
fn sum_below(limit: f64, one: f64, other: f64) -> f64 {
    if other == 0.0 {
        return (limit / one).clamp(0.0, 1.0);
    }
    let limit = limit.min(one + other);
    let triangle = |side: f64| side.max(0.0) * side / 2.0;
    (triangle(limit) - triangle(limit - one) - triangle(limit - other)) / (one * other)
}

/// The probability that fewer than `needed` of `all` independent attempts succeed, if each fails with this probability.
fn fewer_succeed((needed, all): (u32, u32), failure: f64) -> f64 {
    if all == 1 || failure <= 0.0 || failure >= 1.0 {
        return failure;
    }
    let (mut sum, mut logarithm) = (0.0, f64::from(all) * libm::log(failure));
    for successes in 0..needed {
        sum += libm::exp(logarithm);
        logarithm +=
            libm::log(f64::from(all - successes) / f64::from(successes + 1) * (1.0 - failure) / failure);
    }
    sum
}

/// A statistic of a time in a range, from the probability that it is later than a given one.
fn statistic(
    statistic: Statistic,
    later_than: impl Fn(f64) -> f64,
    MinMax { min: mut low, max: mut high }: MinMax,
) -> f64 {
    const STEPS: u32 = 200;
    match statistic {
        Statistic::Quantile(1.0) => high,
        Statistic::Quantile(level) => {
            while high - low > 1e-6 * high {
                let middle = f64::midpoint(low, high);
                *(if later_than(middle) > 1.0 - level { &mut low } else { &mut high }) = middle;
            }
            high
        }
        Statistic::Mean => {
            // The steps grow, because the latency may have a long tail.
            let time = |step: u32| low + (high - low) * libm::pow(f64::from(step) / f64::from(STEPS), 4.0);
            let area =
                |step| (time(step + 1) - time(step)) * later_than(f64::midpoint(time(step), time(step + 1)));
            low + (0..STEPS).map(area).sum::<f64>()
        }
    }
}

/// The size of the cluster in which crashes are simulated.
fn simulated_members(scenario: &Scenario) -> u32 {
    let cluster = scenario.cluster();
    cluster.members.min(match scenario.topology_model().detection {
        _ if !scenario.network.links.is_empty() => u32::MAX,
        // Only the observers of a peer matter.
        DetectionModel::Observers { observers, .. } if cluster.monitors == 0 => observers + 1,
        DetectionModel::Unknown(_) => MAX_GOSSIP_MEMBERS,
        _ => u32::MAX,
    })
}

/// The changes to a scenario that replace its faults by enough crashes to judge a goal. `expected` is about the longest
/// detection time.
pub(super) fn crash_experiment(scenario: &Scenario, goal: &DetectionGoal, expected: f64) -> Vec<String> {
    const RUNS: u64 = 2;
    let topology = scenario.topology_model();
    let interval = topology.heartbeat_schedule.interval.seconds();
    let needed = match goal.statistic {
        Statistic::Quantile(level @ ..1.0) => observations_to_bound(level).max(400),
        _ => 400,
    };
    let members = simulated_members(scenario);
    // How long a crash and the rest after it last, in detection times. Split votes delay a new leader.
    let (nodes, rounds, length, rest) = match topology.detection {
        DetectionModel::ElectionTimeout { .. } => {
            ("leader".to_owned(), needed * u64::from(40 / members).max(1), 4.0, 1.5)
        }
        DetectionModel::Observers { .. } if scenario.cluster().monitors == 0 => {
            ("random:1".to_owned(), needed, 1.5, 0.0)
        }
        detection => {
            let at_once = u64::from(members / 10).clamp(1, needed / RUNS);
            let rest = if matches!(detection, DetectionModel::Probes { .. }) { 0.5 } else { 0.0 };
            (format!("random:{at_once}"), needed.div_ceil(at_once), 1.5, rest)
        }
    };
    let (length, rest) = (length * expected, rest * expected);
    let mut changes = Vec::from_iter(
        (members < scenario.cluster().members).then(|| format!("cluster={{nodes={members}}}")),
    );
    let runs = if goal.statistic == Statistic::Mean { 4 * RUNS } else { RUNS };
    let learning = if scenario.detector.kind.implementation().learns() { 100.0 } else { 10.0 };
    let policy = scenario.verdict.policy;
    let recovery =
        policy.map_or(0.0, |policy| policy.probation.seconds() + f64::from(policy.successes) * interval);
    // The odd fraction puts each crash at another phase of the heartbeats.
    let every = (((length + recovery + rest) / interval).ceil() + 10.618) * interval;
    let start = 2.0 * expected + learning * interval;
    let (latest_start, duration) =
        (start + interval, start + every * rounds.div_ceil(runs) as f64 - interval);
    changes.extend([
        format!("replications={runs}"),
        format!("warmup={start:.6}s"),
        format!("duration={duration:.6}s"),
        format!(
            "faults=[{{kind='crash', nodes='{nodes}', at={{between=['{start:.6}s', '{latest_start:.6}s']}}, \
             every='{every:.6}s', for='{length:.6}s'}}]"
        ),
    ]);
    changes
}

/// The detection time in these runs, and the share of crashes that were never detected.
pub(super) fn simulated(scenario: &Scenario, records: &[RunRecord], goal: &DetectionGoal) -> (Bounds, f64) {
    let runs = CrashDuration::Detection(goal.detected_by).samples(records);
    let all = runs.concat();
    let undetected = all.iter().filter(|time| time.is_infinite()).count() as f64 / all.len().max(1) as f64;
    let estimate = match goal.statistic {
        Statistic::Quantile(level) => statistics::quantile(&runs, level),
        Statistic::Mean if undetected > 0.0 => None,
        Statistic::Mean => statistics::ratio(
            &runs.iter().map(|run| (run.iter().sum(), run.len() as f64)).collect::<Vec<_>>(),
        ),
    };
    let (mut time, topology) = (Bounds::from(estimate), scenario.topology_model());
    if let (DetectionModel::Unknown(_), Some(run)) = (topology.detection, records.first()) {
        // In the full cluster, the last heartbeat takes longer to reach all members.
        time.high += gossip_time(&topology, f64::from(scenario.cluster().nodes()) / run.nodes);
    }
    (time, undetected)
}
