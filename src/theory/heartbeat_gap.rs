//! The time between two heartbeats of a node.

use super::latency_range;
use crate::scenario::Scenario;
use crate::topologies::{IntervalMode, WaitsFor};

/// The time between two heartbeats or probes, in seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct HeartbeatGap {
    pub(super) min: f64,
    pub(super) mean: f64,
    pub(super) max: f64,
    /// The mean time since the last heartbeat at a random moment. A random moment falls into a long gap more often than
    /// into a short one, so this is E(G²) / 2 E(G).
    pub(super) mean_age: f64,
    /// Its name in formulas: `interval` if all gaps are equal to the configured interval, otherwise `gap`.
    pub(super) name: &'static str,
}

impl HeartbeatGap {
    /// The gaps while all nodes are up, or why they are not known.
    pub(super) fn of(scenario: &Scenario) -> Result<HeartbeatGap, String> {
        let topology = scenario.topology_model();
        let schedule = topology.heartbeat_schedule;
        let interval = schedule.interval.seconds();
        let [low, high] = schedule.jitter.unwrap_or_default();
        let range = high - low;
        if schedule.schedule == IntervalMode::FixedRate {
            if range > 1.0 {
                return Err("jitter may be so large that two heartbeats are sent at once".to_owned());
            }
            // Jitter changes both ends of a gap.
            let limits = [1.0 - range, 1.0, 1.0 + range].map(|share| interval * share);
            return Ok(HeartbeatGap::new(interval, limits, interval * interval * range * range / 6.0));
        }
        let reply = match topology.next_heartbeat_waits_for {
            WaitsFor::Nothing => [0.0; 3],
            WaitsFor::Reply(_) if scenario.network.can_lose_messages() => {
                return Err("after a lost message, the next heartbeat is later".to_owned());
            }
            WaitsFor::Reply(_) => latency_range(scenario).map(|latency| 2.0 * latency),
            WaitsFor::ReplyTimeout(timeout) => [timeout.seconds(); 3],
            WaitsFor::Unknown => return Err("heartbeats are not sent at a fixed interval".to_owned()),
        };
        let shares = [low, f64::midpoint(low, high), high];
        let limits = [0, 1, 2].map(|number| interval * (1.0 + shares[number]) + reply[number]);
        Ok(HeartbeatGap::new(interval, limits, interval * interval * range * range / 12.0))
    }

    fn new(interval: f64, [min, mean, max]: [f64; 3], variance: f64) -> HeartbeatGap {
        let name = if min == interval && max == interval { "interval" } else { "gap" };
        HeartbeatGap { min, mean, max, mean_age: mean / 2.0 + variance / (2.0 * mean), name }
    }
}
