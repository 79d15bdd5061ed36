//! The wrong opinions that need memory where members pass the heartbeats of all others on in
//! tables, as in gossip.
//!
//! The time between two heartbeats of a member is random then, so with a short timeout, observers
//! often suspect living members. The numbers here were measured with 20 to 1000 members.

use hbsim_engine::detectors::SteadyHeartbeats;
use hbsim_engine::topologies::Cost;

use crate::scenario::Scenario;

/// The largest number of wrong opinions of a pair in an interval.
const MAX_WRONG_OPINIONS: f64 = 0.6;

/// Those of all pairs together.
pub(super) fn wrong_opinions_per_interval(scenario: &Scenario, cost: Cost) -> f64 {
    if cost.tables == 0.0 {
        return 0.0;
    }
    let tables = cost.tables * (1.0 - scenario.steady_heartbeats().loss);
    let interval = scenario.heartbeat_timing().interval;
    // For the detector, an interval without a new heartbeat counter is like a lost heartbeat.
    let loss = libm::exp(-0.8 * tables);
    let heartbeats = SteadyHeartbeats { interval, mean_latency: 0.0, latency_deviation: 0.0, loss };
    let detector = scenario.detector.kind.implementation();
    let Some(silence) = detector.time_to_suspicion(&heartbeats) else { return 0.0 };

    let missed = tables * (silence.min.seconds() / interval.seconds() - 1.5);
    let of_pair = 0.27 * libm::exp(-0.45 * missed - 0.05 * missed * missed.abs());
    f64::from(scenario.cluster().members) * cost.table_entries * of_pair.min(MAX_WRONG_OPINIONS)
}
