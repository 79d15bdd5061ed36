//! The time without heartbeats after which an observer suspects a node.

use hbsim_engine::detectors::SilenceStart;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use hbsim_engine::topologies::{IntervalMode, WaitsFor};

use super::latency_range;
use crate::scenario::Scenario;

/// The timeout of a detector, in seconds. All values from `min` to `max` are equally likely.
pub(super) struct TimeoutModel {
    /// How `hbsim explain` writes the timeout in a formula.
    pub(super) formula: &'static str,
    pub(super) min: f64,
    pub(super) max: f64,
    pub(super) start: TimeoutStart,
}

/// The event from which a timeout counts. The three follow each other, one latency apart:
///
/// ```text
/// observer   ProbeSent                           HeartbeatArrived
///                     ╲                         ╱
/// node                 ╲──►  HeartbeatSent  ───╱
/// ```
#[derive(Clone, Copy, Debug)]
pub(super) enum TimeoutStart {
    /// The observer sends the last probe that gets a reply.
    ProbeSent,
    /// The node sends its last heartbeat or reply.
    HeartbeatSent,
    /// That heartbeat or reply reaches the observer.
    HeartbeatArrived,
}

impl TimeoutStart {
    /// How many latencies after the sending of the last heartbeat the timeout starts.
    pub(super) fn latencies_after_heartbeat(self) -> f64 {
        match self {
            Self::ProbeSent => -1.0,
            Self::HeartbeatSent => 0.0,
            Self::HeartbeatArrived => 1.0,
        }
    }
}

impl TimeoutModel {
    /// The timeout in a scenario, or why there is no formula for it.
    pub(super) fn of(scenario: &Scenario) -> Result<TimeoutModel, &'static str> {
        let Some(silence) = scenario.detector_silence() else {
            return Err("the detector learns its timeout from the heartbeats");
        };
        let configured = |start| TimeoutModel {
            formula: "timeout",
            min: silence.min.seconds(),
            max: silence.max.seconds(),
            start,
        };
        if silence.since == SilenceStart::LastAnsweredRequest {
            return Self::of_missed_probes(scenario, configured(TimeoutStart::ProbeSent));
        }

        match (scenario.detector.timestamp, scenario.detector.check) {
            (HeartbeatTimestamp::Sent, _) => Ok(configured(TimeoutStart::HeartbeatSent)),
            (HeartbeatTimestamp::Arrival, _) => Ok(configured(TimeoutStart::HeartbeatArrived)),
            // The observer only looks at heartbeats in periodic scans, so the timeout lasts from
            // one scan to the first after the deadline: 40 s with a scan every 5 s become 45 s.
            (HeartbeatTimestamp::Noticed, CheckSchedule::Scan { interval, .. })
                if silence.min == silence.max =>
            {
                let scans = silence.min.nanos() / interval.nanos() + 1;
                Ok(Self::after_arrival("timeout in whole scans", interval.times(scans).seconds()))
            }
            _ => {
                Err("the timeout starts with a periodic check and ends with a tick of the watchdog")
            }
        }
    }

    /// The time until several probes in a row have failed.
    ///
    /// The detector states this time as `misses × interval + probe timeout + margin`. That is right
    /// if probes are sent at a fixed rate, and each fails by its timeout. Two things change it:
    ///
    /// - With `schedule = "fixed-delay"`, an interval only begins when the previous probe is over.
    /// - If the crashed node refuses connections, a probe already fails after a round trip.
    fn of_missed_probes(
        scenario: &Scenario,
        configured: TimeoutModel,
    ) -> Result<TimeoutModel, &'static str> {
        let Some(misses) = scenario.detector.kind.implementation().probes_to_miss() else {
            return Ok(configured);
        };

        let topology = scenario.topology_model();
        let schedule = topology.heartbeat_schedule;
        let is_fixed_rate = schedule.schedule == IntervalMode::FixedRate;
        let refuses_connections = |fault: &FaultConfig| fault.crash_profile().refuses_connections;
        // A detector that waits for late replies also waits after a refusal.
        let fails_by_refusal = scenario.faults.iter().any(refuses_connections)
            && !scenario.detector.counts_late_replies();
        if is_fixed_rate && !fails_by_refusal {
            return Ok(configured);
        }

        // The cases that the formulas below do not cover.
        if schedule.jitter.is_some() {
            return Err("probes have jitter");
        }
        if let WaitsFor::ReplyTimeout(_) = topology.next_heartbeat_waits_for {
            return Err("the next probe always waits for the probe timeout");
        }
        let latency = latency_range(scenario);
        let all_faults_refuse = scenario.faults.iter().all(refuses_connections);
        if fails_by_refusal && (!all_faults_refuse || latency.varies()) {
            return Err("a refused connection is noticed sooner than a missing reply");
        }

        let misses = f64::from(misses);
        let interval = schedule.interval.seconds();
        let probe_timeout = topology.probe_timeout.unwrap_or_default().seconds();
        let round_trip = 2.0 * latency.mean;
        let margin = configured.min - misses * interval - probe_timeout;

        // The time from the last reply to the first failure, and from each failure to the next.
        let (time_per_miss, formula) = if is_fixed_rate {
            (interval, "misses × interval")
        } else if fails_by_refusal {
            (interval + round_trip, "misses × (interval + round trip)")
        } else {
            (interval + probe_timeout, "misses × (interval + probe timeout)")
        };
        Ok(Self::after_arrival(formula, misses * time_per_miss + margin))
    }

    /// A fixed time after the arrival of the last heartbeat or reply.
    fn after_arrival(formula: &'static str, seconds: f64) -> TimeoutModel {
        TimeoutModel { formula, min: seconds, max: seconds, start: TimeoutStart::HeartbeatArrived }
    }
}
