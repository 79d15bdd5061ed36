//! The detection time of a single crash of a machine, in seconds.

use super::assessment::Evaluator;
use super::goals::DetectionGoal;
use super::settings::{Setting, Settings};
use crate::analysis::theory::{Prediction, Watch};
use crate::base::error::Error;
use crate::base::statistics::{self, Bounds, observations_to_bound};
use crate::base::units::time::Span;
use crate::engine::protocol::Latency;
use crate::model::faults::FaultConfig;
use crate::model::latencies::LatencyDistribution;
use crate::model::metrics::{CrashDuration, DetectedBy, Estimates, Metric, RunRecord, Statistic};
use crate::model::scenario::Scenario;
use crate::model::topologies::DetectionModel;

const MIN_CRASHES: u64 = 400;

/// What simulated crashes show.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Detection {
    /// The statistic that the goal names.
    pub time: Bounds,
    /// The number of crashes.
    pub crashes: usize,
    /// The share of them that was never detected.
    pub undetected: f64,
    /// The mean time until requests succeed again, if there are clients. It is infinite if they never do.
    pub failover: Option<f64>,
}

/// Simulates enough crashes to judge a goal.
pub(super) fn simulate(
    settings: &Settings,
    setting: &Setting,
    goal: &DetectionGoal,
    evaluator: &mut dyn Evaluator,
) -> Result<Detection, Error> {
    let scenario = settings.with(&setting.assignments)?;
    if has_special_crashes(&scenario) {
        return Ok(Detection::of(&evaluator.runs(scenario)?, goal));
    }
    let mut with_crashes = |crashes: u64, expected: f64| -> Result<Detection, Error> {
        let changes =
            [setting.assignments.clone(), crash_experiment(&scenario, goal, crashes, expected)].concat();
        Ok(Detection::of(&evaluator.runs(settings.with(&changes)?)?, goal))
    };
    let crashes = match goal.statistic {
        Statistic::Quantile(level @ ..1.0) => observations_to_bound(level).max(MIN_CRASHES),
        _ => MIN_CRASHES,
    };
    let watch = Watch::of(&scenario);
    let expected = watch.timeout + watch.wait + 5.0 * watch.gap;
    let mut detection = with_crashes(crashes, expected)?;
    if detection.undetected > 0.0 && detection.time.high.is_infinite() {
        // The nodes may only have restarted too soon.
        detection = with_crashes(crashes, 8.0 * expected)?;
    } else if needs_more_crashes(detection.time, goal) {
        detection = with_crashes(4 * crashes, expected)?;
    }
    if goal.statistic == Statistic::Quantile(1.0) && goal.detected_by == DetectedBy::Authority {
        detection.time.high = latest(scenario).unwrap_or(f64::INFINITY).max(detection.time.value);
    }
    Ok(detection)
}

/// Whether only a wide interval keeps a setting from meeting the goal. With few crashes, the slowest one is the upper limit.
fn needs_more_crashes(time: Bounds, goal: &DetectionGoal) -> bool {
    let is_open = |limit: f64| time.value < limit && limit <= time.high;
    let is_wide = time.high > 1.03 * time.value && time.high.is_finite();
    is_wide && (is_open(goal.limit.seconds()) || is_open(goal.limit_with_margin()))
}

/// The maximum detection time according to theory. No simulation shows a maximum.
fn latest(mut scenario: Scenario) -> Option<f64> {
    /// With more packet loss, lost votes and reports delay the detection too often.
    const MAX_LOSS: f64 = 0.001;
    let is_direct =
        matches!(scenario.topology_model().detection, DetectionModel::Observers { quorum: 1, .. });
    let delivery = &mut scenario.network.default;
    if scenario.detector.kind.implementation().learns() || !is_direct && delivery.packet_loss() > MAX_LOSS {
        return None;
    }
    // Lost heartbeats only shorten the time. The last one, and a vote or a report, can have the longest latency.
    let latencies = delivery.latency.quantile(1.0 - 1e-9) * if is_direct { 1.0 } else { 2.0 };
    (delivery.latency, delivery.loss, delivery.bursts) =
        (LatencyDistribution::constant(Span::ZERO), 0.0, None);
    scenario.faults.clear();
    let prediction = Prediction::of(&scenario);
    Some(prediction.latest.number().filter(|_| prediction.detected_by == DetectedBy::Authority)? + latencies)
}

/// Whether a scenario is about crashes that may go undetected, because nodes restart or monitors crash. The crashes of a
/// real system and of leaders are only examples.
fn has_special_crashes(scenario: &Scenario) -> bool {
    let is_special = |fault: &FaultConfig| {
        let crash = fault.crash_profile();
        let affects_observers =
            fault.is_crash() && fault.implementation().affects_observers(&scenario.cluster());
        !crash.leader_only && (crash.min_duration.is_some() || affects_observers)
    };
    scenario.parameters.is_empty() && scenario.faults.iter().any(is_special)
}

/// The size of the cluster in which crashes are simulated.
fn simulated_members(scenario: &Scenario) -> u32 {
    let cluster = scenario.cluster();
    cluster.members.min(match scenario.topology_model().detection {
        _ if !scenario.network.links.is_empty() || scenario.clients.is_some() => u32::MAX,
        // Only the observers of a peer matter.
        DetectionModel::Observers { observers, .. } if cluster.monitors == 0 => observers + 1,
        _ => u32::MAX,
    })
}

/// The changes to a scenario that replace its faults by at least `needed` crashes. `expected` is about the longest
/// detection time.
fn crash_experiment(scenario: &Scenario, goal: &DetectionGoal, needed: u64, expected: f64) -> Vec<String> {
    const RUNS: u64 = 2;
    let topology = scenario.topology_model();
    let interval = topology.heartbeat_schedule.interval.seconds();
    let members = simulated_members(scenario);
    // How long a crash and the rest after it last, in detection times. Split votes delay a new leader.
    let (nodes, rounds, length, rest) = match topology.detection {
        _ if scenario.topology_properties().elects_leader => {
            // The time is very random, so more crashes are simulated where they are cheap.
            let factor = 400.0 / f64::from(members) / Watch::of(scenario).heartbeats.max(10.0);
            ("leader".to_owned(), needed * (factor as u64).max(1), 3.0, 1.0)
        }
        DetectionModel::Observers { .. } if scenario.cluster().monitors == 0 => {
            ("random:1".to_owned(), needed, 1.5, 0.0)
        }
        // A limit for the verdicts would let crashes wait for each other.
        _ if scenario.verdict.policy.is_some_and(|policy| policy.limit.is_some()) => {
            ("random:1".to_owned(), needed, 1.5, 0.0)
        }
        detection => {
            let are_independent =
                scenario.cluster().non_members() > 0 && scenario.topology_properties().capacity.is_none();
            let at_once = u64::from(members / if are_independent { 2 } else { 10 }).clamp(1, needed / RUNS);
            let rest = if matches!(detection, DetectionModel::Probes { .. }) { 0.5 } else { 0.0 };
            (format!("random:{at_once}"), needed.div_ceil(at_once), 1.5, rest)
        }
    };
    // A crash that ended by itself would shorten the failover.
    let failover = scenario.clients.map_or(0.0, |clients| expected + clients.delay_after_verdict().seconds());
    let (length, rest) = ((length * expected).max(failover), rest * expected);
    let mut changes = Vec::from_iter(
        (members < scenario.cluster().members).then(|| format!("cluster={{nodes={members}}}")),
    );
    let runs = match goal.statistic {
        // A node that an action has killed may not be back for another crash.
        _ if scenario.restart_policy().is_some() => rounds.min(needed),
        Statistic::Mean => 4 * RUNS,
        Statistic::Quantile(_) => RUNS,
    };
    let rounds = if scenario.restart_policy().is_some() { runs } else { rounds };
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

impl Detection {
    fn of(records: &[RunRecord], goal: &DetectionGoal) -> Detection {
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
        Detection { time: estimate.into(), crashes: all.len(), undetected, failover }
    }
}
