//! Whether a node survives the user's logs as a whole. Two pauses in a row can do harm although
//! each alone does not.

use hbsim_base::error::Error;
use hbsim_base::statistics::ENOUGH_RUNS;
use hbsim_sim::model::{FaultConfig, FaultTarget};

use super::run::Run;
use super::{Trials, harm};
use crate::tune::node_fault::NodeFault;

/// A log with more heartbeats gets fewer trials. Its many events meet all phases by themselves.
const HEARTBEATS_PER_TRIAL: f64 = 1000.0;

/// Each trial replays a whole log at one member, in another phase of its heartbeats.
pub(crate) fn are_harmless(trials: &Trials<'_>) -> Result<bool, Error> {
    for fault in &trials.scenario.faults {
        let FaultConfig::Replay(replay) = fault else { continue };
        let events = replay.silences_and_delays(FaultTarget::Leader, trials.scenario.cluster());
        let Some(end) = events.iter().map(|(during, ..)| during.end).max() else { continue };

        let share = (HEARTBEATS_PER_TRIAL * trials.scale.gap / end.seconds()).min(1.0);
        let count = ((share * trials.effort.trials as f64) as usize).max(ENOUGH_RUNS);
        let roles_of_members = trials.roles(NodeFault::DeadMachine);
        for role in roles_of_members {
            let per_run = trials.trials_per_run(&role).min(count);
            let harmful = trials.series.position_of_first_true(count.div_ceil(per_run), |id| {
                let mut run = Run::quiet(trials, id);
                run.replay(replay, &role, per_run);
                harm::has_wrong_verdicts(run)
            })?;
            if harmful.is_some() {
                return Ok(false);
            }
        }
    }
    Ok(true)
}
