//! The time without heartbeats after which an observer suspects a node.

use hbsim_engine::detectors::{SilenceBeforeSuspicion, SilenceStart};
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use hbsim_engine::topologies::{IntervalMode, WaitsFor};

use super::{MinMeanMax, latency_range};
use crate::scenario::Scenario;

/// The timeout of a detector, in seconds.
#[derive(Clone, Debug)]
pub(super) struct TimeoutModel {
    pub(super) formula: String,
    pub(super) min: f64,
    /// The maximum. All timeouts between the two are equally likely.
    pub(super) max: f64,
    /// How the latency of the last heartbeat counts. It is added (1) if the timeout starts when the
    /// heartbeat arrives, and ignored (0) if it starts when the heartbeat is sent. It is subtracted
    /// (−1) if the timeout starts with a probe, because the node was still alive when the probe
    /// arrived.
    pub(super) latency_sign: f64,
}

impl TimeoutModel {
    /// The timeout in a scenario, or why it is not known.
    pub(super) fn of(scenario: &Scenario) -> Result<TimeoutModel, String> {
        let SilenceBeforeSuspicion { since, min, max } = scenario
            .detector_silence()
            .ok_or("the detector learns its timeout from the heartbeats")?;
        let timeout = |latency_sign| TimeoutModel {
            formula: "timeout".to_owned(),
            min: min.seconds(),
            max: max.seconds(),
            latency_sign,
        };
        match (since, scenario.detector.timestamp, scenario.detector.check) {
            (SilenceStart::LastAnsweredRequest, ..) => {
                TimeoutModel::of_missed_probes(scenario, timeout(-1.0))
            }
            (SilenceStart::LastHeartbeat, HeartbeatTimestamp::Sent, _) => Ok(timeout(0.0)),
            (SilenceStart::LastHeartbeat, HeartbeatTimestamp::Arrival, _) => Ok(timeout(1.0)),
            (_, HeartbeatTimestamp::NextScan, CheckSchedule::Scan { interval, .. })
                if min == max =>
            {
                // The first scan after the deadline.
                let scans = interval.times(min.nanos() / interval.nanos() + 1).seconds();
                let formula = "timeout in whole scans".to_owned();
                Ok(TimeoutModel { formula, min: scans, max: scans, latency_sign: 1.0 })
            }
            (_, HeartbeatTimestamp::NextScan, _) => {
                Err("the timeout starts with a periodic check and ends with a tick of the watchdog"
                    .to_owned())
            }
        }
    }

    /// The time until several consecutive probes have failed. `usual` is this time if probes are
    /// sent at a fixed rate and end with a timeout.
    fn of_missed_probes(scenario: &Scenario, usual: TimeoutModel) -> Result<TimeoutModel, String> {
        let schedule = scenario.topology_model().heartbeat_schedule;
        let refuses = |fault: &FaultConfig| fault.crash_profile().refuses_connections;
        let detector = scenario.detector.kind.implementation();
        // A detector that waits for late replies also waits after a refusal.
        let is_refused =
            scenario.faults.iter().any(refuses) && !scenario.detector.counts_late_replies();
        let is_fixed_rate = schedule.schedule == IntervalMode::FixedRate;
        let Some(misses) = detector.probes_to_miss() else { return Ok(usual) };
        if is_fixed_rate && !is_refused {
            return Ok(usual);
        }
        if schedule.jitter.is_some() {
            return Err("probes have jitter".to_owned());
        }
        if let WaitsFor::ReplyTimeout(_) = scenario.topology_model().next_heartbeat_waits_for {
            return Err("the next probe always waits for the probe timeout".to_owned());
        }
        let MinMeanMax { min: min_latency, mean: latency, max: max_latency } =
            latency_range(scenario);
        if is_refused && (!scenario.faults.iter().all(refuses) || min_latency < max_latency) {
            return Err("a refused connection is noticed sooner than a missing reply".to_owned());
        }
        let (misses, interval) = (f64::from(misses), schedule.interval.seconds());
        let probe_timeout = scenario.heartbeat_timing().probe_timeout.unwrap_or_default().seconds();
        let margin = usual.min - misses * interval - probe_timeout;
        let (each, formula) = match (is_fixed_rate, is_refused) {
            (true, _) => (interval, "misses × interval"),
            (false, true) => (interval + 2.0 * latency, "misses × (interval + round trip)"),
            (false, false) => (interval + probe_timeout, "misses × (interval + probe timeout)"),
        };
        let all = misses * each + margin;
        Ok(TimeoutModel { formula: formula.to_owned(), min: all, max: all, latency_sign: 1.0 })
    }
}
