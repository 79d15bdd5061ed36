//! The times by which an observer watches a node, in seconds. Unlike the claims of `explain`, they exist for every
//! scenario, and so are only approximate for some.

use crate::base::units::range::MinMax;
use crate::engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use crate::model::detectors::DetectorKind;
use crate::model::scenario::Scenario;
use crate::model::topologies::{DetectionModel, IntervalMode, WaitsFor};

/// How an observer watches a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Watch {
    /// The mean time from a heartbeat that arrives to the next one.
    pub gap: f64,
    /// The same after a heartbeat that fails.
    pub retry_gap: f64,
    /// The timeout as people state it, without the wait for a check.
    pub nominal_timeout: f64,
    /// The shortest time from the last heartbeat to the verdict.
    pub timeout: f64,
    /// The verdict is later by a random time up to this, for example until the next check.
    pub wait: f64,
    /// The longest time until any observer reacts.
    pub longest_timeout: f64,
    /// How long it takes until everything is as before, once heartbeats arrive again.
    pub recovery: f64,
    /// How many heartbeats or probes the timeout covers.
    pub heartbeats: f64,
}

impl Watch {
    /// A detector that learns has its shortest timeout, and one that says nothing about itself has three intervals.
    pub(crate) fn of(scenario: &Scenario) -> Watch {
        let (topology, detector) = (scenario.topology_model(), &scenario.detector);
        let interval = topology.heartbeat_schedule.interval;
        let (gap, retry_gap) = gaps(scenario);
        let silence = detector.kind.implementation().shortest_time_to_suspicion(interval);
        let MinMax { min, max } = match (topology.detection, silence) {
            (DetectionModel::Probes { suspicion_timeout, .. }, _) => suspicion_timeout,
            (DetectionModel::ElectionTimeout { min, max, .. }, _) => MinMax { min, max },
            (_, Some(silence)) => MinMax { min: silence.min, max: silence.max },
            (_, None) => MinMax { min: interval.times(3), max: interval.times(3) },
        };
        let policy = scenario.verdict.policy;
        let mut nominal_timeout = min.seconds() + policy.map_or(0.0, |policy| policy.confirm_after.seconds());
        let mut heartbeats = nominal_timeout / interval.seconds();
        if let (DetectorKind::Misses(misses), Some(probe_timeout)) = (&detector.kind, topology.probe_timeout)
        {
            let probes = f64::from(misses.misses);
            heartbeats -= probe_timeout.seconds() / interval.seconds();
            nominal_timeout += gap + (probes - 1.0) * retry_gap - probes * interval.seconds();
        }
        let (mut timeout, mut wait) = (nominal_timeout, (max - min).seconds());
        if let CheckSchedule::Grid(period) | CheckSchedule::Scan { interval: period, .. } = detector.check {
            wait += period.seconds();
            if detector.timestamp == HeartbeatTimestamp::NextScan {
                let scans = detector.at_deadline.longest_tolerated(min).nanos() / period.nanos() + 1;
                timeout += (period.times(scans) - min).seconds();
            }
        }
        let longest_timeout = timeout + wait;
        if let DetectionModel::Probes { .. } = topology.detection {
            // A suspicion starts after a failed probe, and others confirm it.
            (timeout, wait) = (timeout + gap, 0.0);
        }
        let recovery = policy.map_or(0.0, |policy| {
            let hold = policy.local_pause_guard.map_or(0.0, |guard| guard.hold.seconds());
            hold + policy.probation.seconds() + f64::from(policy.successes) * gap
        });
        Watch { gap, retry_gap, nominal_timeout, timeout, wait, longest_timeout, recovery, heartbeats }
    }
}

/// The mean time after a heartbeat that arrives, and after one that fails.
fn gaps(scenario: &Scenario) -> (f64, f64) {
    let topology = scenario.topology_model();
    let schedule = topology.heartbeat_schedule;
    let gap = schedule.interval.seconds() * (1.0 + schedule.mean_jitter());
    match (topology.next_heartbeat_waits_for, topology.probe_timeout) {
        _ if schedule.schedule == IntervalMode::FixedRate => (gap, gap),
        (WaitsFor::Reply(timeout), None) => (gap, timeout.seconds()),
        (WaitsFor::Reply(timeout), Some(_)) => (gap, gap + timeout.seconds()),
        (WaitsFor::ReplyTimeout(timeout), _) => (gap + timeout.seconds(), gap + timeout.seconds()),
        _ => (gap, gap),
    }
}
