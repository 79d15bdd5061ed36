//! Whether a fault that never ends can be what keeps a live node marked down.

use std::collections::BTreeSet;

use super::run_outcome::Cause;
use crate::protocol::{Cluster, FaultEffect, NodeId};
use crate::verdicts::Verdicts;

/// The nodes that such faults hit.
#[derive(Default)]
pub(super) struct EndlessFaults {
    crashed: BTreeSet<NodeId>,
    /// These are paused or cut off.
    silenced: BTreeSet<NodeId>,
    /// The links of these are slow, or lose some messages.
    degraded: BTreeSet<NodeId>,
}

impl EndlessFaults {
    pub(super) fn add(&mut self, effect: &FaultEffect, target: Option<NodeId>) {
        let nodes = match effect {
            FaultEffect::Degradation(links) if links.loss < 1.0 => &mut self.degraded,
            FaultEffect::Degradation(_) | FaultEffect::Pause(_) | FaultEffect::Partition(_) => {
                &mut self.silenced
            }
            FaultEffect::Crash { .. } => &mut self.crashed,
            _ => return,
        };
        nodes.extend(target);
        for range in effect.named_sides().iter().flatten() {
            nodes.extend(range.clone().map(NodeId));
        }
    }

    /// A fault must hit the node, a voter, or a monitor or coordinator that may pass on its news.
    /// A verdict without voters waits for a decision, which any node can be needed for. A crash ends
    /// the votes of its node, so it only matters if nobody is left to decide.
    pub(super) fn can_keep_down(
        &self,
        node: NodeId,
        cause: Cause,
        verdicts: &Verdicts,
        cluster: Cluster,
    ) -> bool {
        let voters = verdicts.votes.voters(node);
        let matters = |hit: &BTreeSet<NodeId>| {
            // Members have the lowest numbers.
            let Some(&last) = hit.last() else { return false };
            hit.contains(&node)
                || !cluster.is_member(last)
                || voters.is_empty()
                || voters.iter().any(|voter| hit.contains(voter))
        };
        let was_silenced = matches!(cause, Cause::Partition | Cause::Pause | Cause::ObserverPause);
        matters(&self.silenced)
            || (!was_silenced && matters(&self.degraded))
            || (!verdicts.is_decidable(node) && matters(&self.crashed))
    }
}
