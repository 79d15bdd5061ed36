//! The detection time of a single crash of a machine, in seconds. If the scenario has hangs, they
//! are tried too.

use super::assessment::Evaluator;
use super::failure_experiment::{FailureExperiment, lasting_faults};
use super::goals::{DetectionGoal, Goals};
use super::settings::{Setting, Settings};
use crate::analysis::cost::RunCost;
use crate::analysis::theory::Prediction;
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, observations_to_bound};
use crate::base::units::time::Span;
use crate::engine::protocol::Latency;
use crate::model::faults::{Failure, FaultConfig};
use crate::model::latencies::LatencyDistribution;
use crate::model::metrics::{CrashDuration, DetectedBy, Estimates, Metric, RunRecord, Statistic};
use crate::model::scenario::Scenario;
use crate::model::topologies::{DetectionModel, TopologyConfig};

/// A 99th percentile has an upper limit from 368 crashes on.
const MIN_CRASHES: u64 = 400;
/// If failures end undetected, they are tried again with this many times their length.
const LONGER_FAILURES: f64 = 8.0;
/// This many times the crashes halve the width of an interval.
const MORE_CRASHES: u64 = 4;
/// An experiment with fewer heartbeats takes a fraction of a second, so its crashes may be
/// multiplied again. A heavy tail of the latency needs thousands of them.
const FEW_HEARTBEATS: f64 = 500_000.0;
/// An interval that is narrower than this factor is not worth more crashes.
const NARROW: f64 = 1.03;

/// What simulated crashes show.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Detection {
    /// The kind of failure that is detected last.
    pub failure: Failure,
    /// The statistic that the goal names.
    pub time: Bounds,
    /// The number of crashes.
    pub crashes: usize,
    /// The share of them that was never detected.
    pub undetected: f64,
    /// The mean time until requests succeed again, if there are clients. It is infinite if they
    /// never do.
    pub failover: Option<f64>,
    /// Whether most restarts hit a node that was not back yet.
    pub has_restart_loop: bool,
    /// The estimated CPU time that it took, in seconds.
    pub cost: f64,
}

/// Simulates enough crashes to judge a goal.
pub(super) fn simulate(
    settings: &Settings,
    setting: &Setting,
    goals: &Goals,
    evaluator: &mut dyn Evaluator,
) -> Result<Detection, Error> {
    let goal = &goals.detection_or_default();
    let scenario = settings.with(&setting.assignments)?;
    if has_special_crashes(&scenario) {
        let of_own = Detection::of(&evaluator.runs(scenario.clone())?, goal, Failure::Crash);
        // They can be too rare for its runs.
        if of_own.crashes > 0 {
            return Ok(of_own);
        }
    }
    let scenario = match smaller_cluster(&scenario) {
        Some(nodes) => settings.with(
            &[setting.assignments.clone(), vec![format!("cluster.nodes={nodes}")]].concat(),
        )?,
        None => scenario,
    };
    let mut detection = simulate_failures(&scenario, Failure::Crash, goals, evaluator)?;
    if scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Hang(_))) {
        let of_hangs = simulate_failures(&scenario, Failure::Hang, goals, evaluator)?;
        if of_hangs.time.high > detection.time.high {
            detection = of_hangs;
        }
    }
    if goal.statistic == Statistic::Quantile(1.0) && goal.detected_by == DetectedBy::Authority {
        detection.time.high = latest(scenario).unwrap_or(f64::INFINITY).max(detection.time.value);
    }
    Ok(detection)
}

fn simulate_failures(
    scenario: &Scenario,
    failure: Failure,
    goals: &Goals,
    evaluator: &mut dyn Evaluator,
) -> Result<Detection, Error> {
    let goal = &goals.detection_or_default();
    let mut cost = 0.0;
    let mut simulate = |experiment: FailureExperiment| -> Result<Detection, Error> {
        let scenario = experiment.in_scenario(scenario);
        cost += RunCost::of(&scenario).seconds(scenario.replications, 1);
        Ok(Detection { cost, ..Detection::of(&evaluator.runs(scenario)?, goal, failure) })
    };
    let count = match goal.statistic {
        Statistic::Quantile(level @ ..1.0) => observations_to_bound(level).max(MIN_CRASHES),
        _ => MIN_CRASHES,
    };
    let mut experiment =
        FailureExperiment { failure, count, longer_by: 1.0, statistic: goal.statistic };
    let mut detection = simulate(experiment)?;
    if detection.undetected > 0.0 && detection.time.high.is_infinite() {
        // The nodes may only have restarted too soon.
        experiment.longer_by = LONGER_FAILURES;
        detection = simulate(experiment)?;
    }
    let mut is_affordable = true;
    while is_affordable && needs_more_crashes(detection.time, goals) {
        experiment.count *= MORE_CRASHES;
        detection = simulate(experiment)?;
        let simulated = experiment.in_scenario(scenario);
        let seconds = f64::from(simulated.replications) * simulated.duration.seconds();
        is_affordable = f64::from(scenario.cluster().members) * seconds / scenario.time_scale().gap
            < FEW_HEARTBEATS;
    }
    Ok(detection)
}

/// Whether only a wide interval keeps a setting from meeting the goal. With few crashes, the
/// slowest one is the upper limit.
fn needs_more_crashes(time: Bounds, goals: &Goals) -> bool {
    let is_open = |limit: f64| time.value < limit && limit <= time.high;
    let is_wide = time.high > NARROW * time.value && time.high.is_finite();
    is_wide
        && (is_open(goals.detection_or_default().limit.seconds())
            || is_open(goals.detection_limit_with_margin()))
}

/// The maximum detection time according to theory. No simulation shows a maximum.
fn latest(mut scenario: Scenario) -> Option<f64> {
    /// With more packet loss, lost votes and reports delay the detection too often.
    const MAX_LOSS: f64 = 0.001;
    /// "Never" leaves out one in a billion messages.
    const ALMOST_ALL: f64 = 1.0 - 1e-9;
    // The formula knows no faults.
    if !lasting_faults(&scenario).is_empty() {
        return None;
    }
    let is_direct =
        matches!(scenario.topology_model().detection, DetectionModel::Observers { quorum: 1, .. });
    let delivery = &mut scenario.network.default;
    if scenario.detector.kind.implementation().learns()
        || !is_direct && delivery.packet_loss() > MAX_LOSS
    {
        return None;
    }
    // Lost heartbeats only shorten the time. The last one, and a vote or a report, can have the
    // longest latency.
    let latencies = delivery.latency.quantile(ALMOST_ALL) * if is_direct { 1.0 } else { 2.0 };
    (delivery.latency, delivery.loss, delivery.bursts) =
        (LatencyDistribution::constant(Span::ZERO), 0.0, None);
    scenario.faults.clear();
    let prediction = Prediction::of(&scenario);
    Some(
        prediction.latest.number().filter(|_| prediction.detected_by == DetectedBy::Authority)?
            + latencies,
    )
}

/// Whether a scenario is about crashes that may go undetected, because nodes restart or monitors
/// crash. The crashes of a real system and of leaders are only examples.
fn has_special_crashes(scenario: &Scenario) -> bool {
    let is_special = |fault: &FaultConfig| {
        let crash = fault.crash_profile();
        let affects_observers =
            fault.is_crash() && fault.implementation().affects_observers(&scenario.cluster());
        !crash.leader_only && (crash.min_duration.is_some() || affects_observers)
    };
    scenario.parameters.is_empty() && scenario.faults.iter().any(is_special)
}

/// The size of a smaller cluster with the same detection times, if there is one. Only the observers
/// of a peer matter.
fn smaller_cluster(scenario: &Scenario) -> Option<u32> {
    let cluster = scenario.cluster();
    let DetectionModel::Observers { observers, .. } = scenario.topology_model().detection else {
        return None;
    };
    let has_unpaired_node =
        matches!(scenario.topology, TopologyConfig::Pairs(_)) && cluster.members % 2 == 1;
    let are_nodes_alike = cluster.monitors == 0
        && !has_unpaired_node
        && scenario.members.regions.is_empty()
        && !scenario.network.has_special_links()
        && scenario.clients.is_none()
        && lasting_faults(scenario).is_empty();
    (are_nodes_alike && observers + 1 < cluster.members).then_some(observers + 1)
}

impl Detection {
    fn of(records: &[RunRecord], goal: &DetectionGoal, failure: Failure) -> Detection {
        let runs = CrashDuration::Detection(goal.detected_by).samples(records);
        let all = runs.concat();
        let undetected =
            all.iter().filter(|time| time.is_infinite()).count() as f64 / all.len().max(1) as f64;
        let estimate = match goal.statistic {
            Statistic::Quantile(level) => statistics::quantile(&runs, level),
            Statistic::Mean if undetected > 0.0 => None,
            Statistic::Mean => statistics::ratio(
                &runs.iter().map(|run| (run.iter().sum(), run.len() as f64)).collect::<Vec<_>>(),
            ),
        };
        let failover = records
            .first()
            .and_then(|run| run.clients.as_ref())
            .map(|_| Estimates::of(records).value(Metric::FailoverMean).unwrap_or(f64::INFINITY));
        let [repeated, restarts] = [Metric::RepeatedRestarts, Metric::Restarts]
            .map(|metric| records.iter().map(|run| metric.total_in(run)).sum::<f64>());
        let has_restart_loop = 2.0 * repeated > restarts;
        Detection {
            failure,
            time: estimate.into(),
            crashes: all.len(),
            undetected,
            failover,
            has_restart_loop,
            cost: 0.0,
        }
    }
}
