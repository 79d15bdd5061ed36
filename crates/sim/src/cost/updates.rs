//! The time that SWIM needs for its updates. Each suspicion is told to all members, so with faults
//! the cost is quadratic.
//!
//! The numbers were measured with 1000 to 5000 members.

use hbsim_engine::faults::FaultConfig;
use hbsim_engine::protocol::Latency;
use hbsim_engine::topologies::DetectionModel;

use crate::scenario::Scenario;

/// The time in which one member learns and passes on that another is suspected, dead, and alive
/// again. It is 2.5 µs if there are few suspicions, and 5.5 µs if they are so many that members
/// gossip all the time.
const SECONDS_PER_SUSPICION: f64 = 4e-6;
/// A member that is cut off suspects others, and is suspected itself. That costs about as much as
/// this many suspicions.
const SUSPICIONS_PER_CUT_OFF_MEMBER: f64 = 6.0;

/// The time in one run. It is zero for other topologies.
pub(super) fn update_seconds(scenario: &Scenario) -> f64 {
    if !matches!(scenario.topology_model().detection, DetectionModel::Probes { .. }) {
        return 0.0;
    }
    let suspicions: f64 = scenario.faults.iter().map(|fault| suspicions(scenario, fault)).sum();
    suspicions * f64::from(scenario.cluster().members) * SECONDS_PER_SUSPICION
}

fn suspicions(scenario: &Scenario, fault: &FaultConfig) -> f64 {
    // It begins and ends at each of its nodes.
    let affected =
        fault.implementation().expected_events(&scenario.cluster(), scenario.duration) / 2.0;
    let lengths = fault.disturbance_timing().and_then(|timing| timing.duration());
    let outlasts_probe =
        lengths.map_or(1.0, |lengths| lengths.tail(scenario.heartbeat_timing().interval.seconds()));
    let each = match fault {
        FaultConfig::Partition(_) => SUSPICIONS_PER_CUT_OFF_MEMBER,
        FaultConfig::Pause(_) => 1.0,
        _ if fault.stops_nodes() => 1.0,
        // They are mostly too mild for a probe to fail.
        _ => 0.0,
    };
    affected * outlasts_probe * each
}
