//! What `tune` assumes about a stall if the scenario does not say who sends the heartbeats.

use hbsim_base::error::Error;
use hbsim_sim::scenario::Scenario;

use super::node_fault::NodeFault;
use crate::analysis::settings::{Setting, Settings};

const HEARTBEATS_BY: &str = "cluster.heartbeats_by";

/// Whether the scenario is the user's own, and does not say who sends or answers heartbeats.
pub(super) fn leaves_stalls_open(settings: &Settings) -> bool {
    // Only the preset of a real system states the evidence on which it is based.
    let is_users_own = settings.current.evidence.is_empty();
    is_users_own
        && settings.current.stall_noticed_after().is_none()
        && settings.document.at(HEARTBEATS_BY).is_none()
}

/// The scenario in which a fault must be survived. If the user has not said whether heartbeats go
/// on during a stall, this assumes the worse case: they stop.
pub(super) fn worse_case(
    settings: &Settings,
    setting: &Setting,
    fault: NodeFault,
) -> Result<Scenario, Error> {
    let mut assignments = setting.assignments.clone();
    if fault == NodeFault::Stall && leaves_stalls_open(settings) {
        assignments.push(format!("{HEARTBEATS_BY}=application"));
    }
    settings.scenario_with(&assignments)
}
