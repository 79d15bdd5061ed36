//! What happens to healthy nodes when their monitor is cut off, and a successor takes over.

use hbsim_base::error::Error;
use hbsim_sim::model::{FaultTarget, NodeId, NodeRole};
use serde::{Deserialize, Serialize};

use super::run::Run;
use super::{Trials, harm};
use crate::tune::node_fault::NodeFault;

/// So many nodes lose their monitor in all trials together. That is enough to show if a risk of
/// 0.5 % for each node doubles.
const NODES_IN_TAKEOVERS: usize = 5000;
/// Even the largest cluster gets this many trials.
const FEWEST_TRIALS: usize = 50;

/// The result of many takeovers.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Takeover {
    /// The share of the trials in which a healthy node was declared dead.
    pub harmful: f64,
    /// How many nodes were declared dead in all trials together.
    evicted: f64,
}

impl Takeover {
    /// Whether it evicts more nodes than chance explains. Each node finds the successor on its
    /// own, so the variance of a count is about the count.
    pub(crate) fn is_clearly_worse_than(self, other: Takeover) -> bool {
        const STANDARD_ERRORS: f64 = 2.0;
        self.evicted - other.evicted > STANDARD_ERRORS * (self.evicted + other.evicted).sqrt()
    }
}

/// Cuts a monitor off until it is replaced. `None` if it has no successor.
pub(crate) fn measure(trials: &Trials<'_>) -> Result<Option<Takeover>, Error> {
    let Some(replaced_after) = trials.scenario.monitor_replaced_after() else { return Ok(None) };
    let cluster = trials.scenario.cluster();
    let monitors =
        Vec::from_iter(cluster.range(NodeRole::Monitor).map(NodeId).map(FaultTarget::Node));
    let length = replaced_after.seconds() + trials.reaction;

    let trial_count = (NODES_IN_TAKEOVERS / cluster.members as usize).max(FEWEST_TRIALS);
    let evicted = trials.series.simulate_all(trial_count, |id| {
        let mut run = Run::quiet(trials, id);
        run.inject(NodeFault::Outage, &monitors, length, 1);
        harm::evicted_nodes(run)
    })?;
    Ok(Some(Takeover {
        harmful: evicted.iter().filter(|nodes| **nodes > 0).count() as f64 / trial_count as f64,
        evicted: evicted.iter().sum::<u128>() as f64,
    }))
}
