//! The time between two heartbeats of a node.
//!
//! This *gap* can differ from the configured interval. With an interval of 1 s and a jitter of
//! ±10 %, gaps last 0.8 to 1.2 s at a fixed rate, where each heartbeat is shifted from its planned
//! time. They last 0.9 to 1.1 s with a fixed delay, where each wait follows the previous heartbeat.

use hbsim_engine::topologies::{IntervalMode, WaitsFor};

use super::{MinMeanMax, latency_range};
use crate::scenario::Scenario;

/// The time between two heartbeats or probes, in seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct HeartbeatGap {
    pub(super) min: f64,
    pub(super) mean: f64,
    pub(super) max: f64,
    /// The mean time since the last heartbeat at a random moment. A random moment falls into a long
    /// gap more often than into a short one, so for gaps G this is E(G²) / (2 E(G)).
    pub(super) mean_age: f64,
    /// Whether all gaps are equal to the configured interval.
    pub(super) equals_interval: bool,
}

impl HeartbeatGap {
    /// The gaps while all nodes are up, or why they are not known.
    pub(super) fn of(scenario: &Scenario) -> Result<HeartbeatGap, &'static str> {
        let topology = scenario.topology_model();
        let schedule = topology.heartbeat_schedule;
        let interval = schedule.interval.seconds();
        // Jitter is a share of the interval.
        let jitter = schedule.jitter.unwrap_or_default();
        let jitter_range = jitter.max - jitter.min;
        if topology.has_irregular_probes {
            return Err("the time between two probes depends on how they fail");
        }

        // A reply takes two latencies, and a handshake two more.
        let latencies = if scenario.has_handshakes() { 4.0 } else { 2.0 };
        let reply_time = latency_range(scenario).times(latencies);
        let connections = scenario.network.connections();
        if connections.gives_up_on_late_reply
            && reply_time.max > connections.reconnect_after.seconds()
        {
            return Err("a late reply may end the connection");
        }

        if schedule.schedule == IntervalMode::FixedRate {
            if jitter_range > 1.0 {
                return Err("jitter may be so large that two heartbeats are sent at once");
            }
            // The variance of a uniform number is the square of its range, divided by 12. Jitter
            // moves both ends of a gap, which doubles that.
            let limits = MinMeanMax { min: 1.0 - jitter_range, mean: 1.0, max: 1.0 + jitter_range }
                .times(interval);
            let variance = interval * interval * jitter_range * jitter_range / 6.0;
            return Ok(HeartbeatGap::new(interval, limits, variance));
        }

        // With a fixed delay, the interval begins when the previous heartbeat is complete.
        let wait_for_reply = match topology.next_heartbeat_waits_for {
            WaitsFor::Nothing => MinMeanMax::constant(0.0),
            WaitsFor::Reply(_) if scenario.network.can_lose_messages() => {
                return Err("after a lost message, the next heartbeat is later");
            }
            WaitsFor::Reply(limit) if reply_time.max > limit.seconds() => {
                return Err("the next heartbeat does not wait for a late reply");
            }
            WaitsFor::Reply(_) => reply_time,
            WaitsFor::ReplyTimeout(timeout) => MinMeanMax::constant(timeout.seconds()),
            WaitsFor::Unknown => {
                return Err("heartbeats are not sent at a fixed interval");
            }
        };
        let limits = MinMeanMax {
            min: interval * (1.0 + jitter.min) + wait_for_reply.min,
            mean: interval * (1.0 + f64::midpoint(jitter.min, jitter.max)) + wait_for_reply.mean,
            max: interval * (1.0 + jitter.max) + wait_for_reply.max,
        };
        // Here, each gap contains only one uniform number.
        let variance = interval * interval * jitter_range * jitter_range / 12.0;
        Ok(HeartbeatGap::new(interval, limits, variance))
    }

    fn new(
        interval: f64,
        MinMeanMax { min, mean, max }: MinMeanMax,
        variance: f64,
    ) -> HeartbeatGap {
        let equals_interval = min == interval && max == interval;
        HeartbeatGap {
            min,
            mean,
            max,
            mean_age: mean / 2.0 + variance / (2.0 * mean),
            equals_interval,
        }
    }

    /// Its name in formulas.
    pub(super) fn name(&self) -> &'static str {
        if self.equals_interval { "interval" } else { "gap" }
    }
}
