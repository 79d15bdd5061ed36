//! Claims about the time until the cluster declares a crashed node dead.
//!
//! A *claim* is a predicted value with its formula, which a simulation can confirm or refute. Where
//! observers watch heartbeats, the time has two parts: one [`Observer`] detects the crash, and then
//! the cluster decides, for which it may wait for a vote or a report.

use hbsim_base::units::MinMax;
use hbsim_engine::metrics::{DetectedBy, Metric};
use hbsim_engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use hbsim_engine::protocol::Latency;
use hbsim_engine::topologies::DetectionModel;

use super::claim::{ClaimTopic, Observable, PredictedValue, TheoryClaim, ValueUnit};
use super::observer::Observer;
use super::swim::ProbedMembers;
use super::{MinMeanMax, leader, may_restart_within, swim};
use crate::scenario::Scenario;

/// The minimum, the mean and the maximum detection time, or why they are unknown.
pub(super) fn detection_claims(scenario: &Scenario) -> Result<[TheoryClaim; 3], String> {
    let [earliest, mean, mut latest] = match scenario.topology_model().detection {
        DetectionModel::Observers { observers, quorum, independent_phases } => {
            decided_by_observers(scenario, observers, quorum, independent_phases)?
        }
        DetectionModel::Reports { interval, waits_for_next } => {
            let period = if waits_for_next { interval.seconds() } else { 0.0 };
            let intervals_per_report = period / scenario.heartbeat_timing().interval.seconds();
            decided_after_report(&Observer::of(scenario)?, intervals_per_report)
        }
        DetectionModel::Probes { others, round_robin, suspicion_timeout, .. } => {
            let probed = ProbedMembers { count: others, round_robin };
            swim::detection_claims(scenario, probed, suspicion_timeout)?
        }
        DetectionModel::ElectionTimeout { min, max, followers, also_probe, .. } => {
            leader::detection_claims(scenario, MinMax { min, max }, followers, also_probe)?
        }
        DetectionModel::Unknown(why) => return Err(why.to_owned()),
    };

    if latest.value.number().is_some_and(|latest_s| may_restart_within(scenario, latest_s)) {
        return Err("nodes may restart before their crash is detected".to_owned());
    }
    if scenario.network.default.latency.quantile(1.0).is_infinite()
        && !maximum_ignores_latency(scenario)
    {
        latest = latest.unknown("the latency has no maximum");
    }
    Ok([earliest, mean, latest])
}

/// Whether the timeout starts when a heartbeat is sent, and no further message is needed after it.
fn maximum_ignores_latency(scenario: &Scenario) -> bool {
    let topology = scenario.topology_model();
    scenario.detector.timestamp == HeartbeatTimestamp::Sent
        && topology.probe_timeout.is_none()
        && matches!(topology.detection, DetectionModel::Observers { quorum: 1, .. })
}

/// The claims about minimum, mean and maximum, still without values.
pub(super) fn claims_without_values(detected_by: DetectedBy) -> [TheoryClaim; 3] {
    let (who, mean_metric) = match detected_by {
        DetectedBy::First => ("by the first observer, ", Metric::DetectionFirstMean),
        _ => ("", Metric::DetectionMean),
    };
    [
        ("at the earliest", Observable::ShortestDetection(detected_by)),
        ("on average", Observable::Metric(mean_metric)),
        ("at the latest", Observable::LongestDetection(detected_by)),
    ]
    .map(|(statistic, observable)| {
        TheoryClaim::of(ClaimTopic::Detection, &format!("{who}{statistic}"), ValueUnit::Seconds)
            .measured_by(observable)
    })
}

/// Whether the mean detection time of one observer is exact for the cluster, or only a limit. The
/// function is the constructor `Exactly`, `AtLeast` or `AtMost` of [`PredictedValue`], which later
/// gets the number. The error says why the mean is none of these.
type MeanAccuracy = Result<fn(f64) -> PredictedValue, &'static str>;

/// The claims if `quorum` of the observers of a node must agree. With `independent_phases`, they
/// do not all get their heartbeats at the same time.
fn decided_by_observers(
    scenario: &Scenario,
    observer_count: u32,
    quorum: u32,
    independent_phases: bool,
) -> Result<[TheoryClaim; 3], String> {
    let observer = Observer::of(scenario)?;
    let cluster = scenario.cluster();
    // In a cluster that only has members, the observers are members, too.
    let observers_crash = cluster.nodes() == cluster.members && !scenario.faults.is_empty();
    if quorum > 1 && (observers_crash || scenario.network.can_lose_messages()) {
        return Err("some votes may never arrive".to_owned());
    }

    let has_random_checks =
        matches!(scenario.detector.check, CheckSchedule::Scan { phase: None, .. });
    let detect_together =
        !independent_phases && !has_random_checks && observer.latency.min == observer.latency.max;
    let trusts_live_nodes = observer.trusts_live_nodes();
    let announces_intervals = scenario.heartbeat_timing().announced.is_some();
    let mean_accuracy: MeanAccuracy = if trusts_live_nodes && announces_intervals {
        // Long gaps between heartbeats have longer timeouts if they are announced.
        Ok(PredictedValue::AtLeast)
    } else if trusts_live_nodes && (observer_count == 1 || detect_together) {
        Ok(PredictedValue::Exactly)
    } else if trusts_live_nodes && quorum == 1 {
        // The first of several observers decides, and it is faster than the average one.
        Ok(PredictedValue::AtMost)
    } else if observer_count == 1 {
        // A node may already be marked down when it crashes. The formula counts such a crash
        // with a negative detection time, but the results leave it out.
        Ok(PredictedValue::AtLeast)
    } else {
        Err("each observer detects the crash at another time")
    };

    let wait_s = if quorum > 1 { observer.latency } else { MinMeanMax::constant(0.0) };
    Ok(claims_with_wait(&observer, "latency of a vote", wait_s, mean_accuracy))
}

/// The claims if an observer reports the crash to another node. `intervals_per_report` is 0 if it
/// does so at once.
fn decided_after_report(observer: &Observer<'_>, intervals_per_report: f64) -> [TheoryClaim; 3] {
    // Reports have the same jitter as heartbeats, in proportion to their interval.
    let max_wait = intervals_per_report * observer.gap.max;
    let mut wait_s = observer.latency;
    wait_s.mean += intervals_per_report * observer.gap.mean_age;
    // Any number of reports in a row can be lost, so with packet loss the wait has no maximum.
    wait_s.max += if observer.loss > 0.0 { f64::INFINITY } else { max_wait };

    let mean_accuracy: MeanAccuracy = if observer.loss > 0.0 {
        Err("a report may be lost")
    } else if observer.trusts_live_nodes() {
        Ok(PredictedValue::Exactly)
    } else {
        Err("a node may already be marked down when it crashes")
    };
    claims_with_wait(observer, "report", wait_s, mean_accuracy)
}

/// Adds the wait for the decision to the detection times of one observer.
fn claims_with_wait(
    observer: &Observer<'_>,
    wait_name: &str,
    wait_s: MinMeanMax,
    mean_accuracy: MeanAccuracy,
) -> [TheoryClaim; 3] {
    let [earliest, mean, latest] = claims_without_values(DetectedBy::Authority);

    let earliest = if observer.trusts_live_nodes() {
        let sum = observer.earliest().plus(wait_name, wait_s.min);
        earliest.with_sum(sum, PredictedValue::AtLeast)
    } else {
        let why = "0, because a node may already be marked down when it crashes";
        earliest.with_value(why, "", PredictedValue::AtLeast(0.0))
    };

    let mean = match (observer.mean(), mean_accuracy) {
        (Ok(sum), Ok(accuracy)) => mean.with_sum(sum.plus(wait_name, wait_s.mean), accuracy),
        (_, Err(why)) | (Err(why), _) => mean.unknown(why),
    };

    let latest = if wait_s.max.is_finite() {
        let sum = observer.latest().plus(wait_name, wait_s.max);
        latest.with_sum(sum, PredictedValue::AtMost)
    } else {
        latest.unknown("a report may be lost")
    };
    [earliest, mean, latest]
}
