//! Whether a fault that never ends can be what keeps a live node marked down.

use std::collections::BTreeSet;

use super::run_outcome::Cause;
use crate::protocol::{Cluster, FaultEffect, NodeId};

/// The nodes that such faults hit.
#[derive(Default)]
pub(super) struct EndlessFaults {
    /// These have crashed, or are paused or cut off.
    silenced: BTreeSet<NodeId>,
    /// The links of these are slow, or lose some messages.
    degraded: BTreeSet<NodeId>,
}

impl EndlessFaults {
    pub(super) fn add(&mut self, effect: &FaultEffect, target: Option<NodeId>) {
        let nodes = match effect {
            FaultEffect::Degradation(links) if links.loss < 1.0 => &mut self.degraded,
            FaultEffect::Degradation(_)
            | FaultEffect::Pause(_)
            | FaultEffect::Partition(_)
            | FaultEffect::Crash { .. } => &mut self.silenced,
            _ => return,
        };
        nodes.extend(target);
        for range in effect.named_sides().iter().flatten() {
            nodes.extend(range.clone().map(NodeId));
        }
    }

    /// A fault must hit the node, a voter, or a monitor or coordinator that may pass on its news.
    /// A verdict without voters waits for a decision, which any node can be needed for.
    pub(super) fn can_keep_down(
        &self,
        node: NodeId,
        cause: Cause,
        voters: &[NodeId],
        cluster: Cluster,
    ) -> bool {
        let matters = |hit: &BTreeSet<NodeId>| {
            // Members have the lowest numbers.
            let Some(&last) = hit.last() else { return false };
            hit.contains(&node)
                || !cluster.is_member(last)
                || voters.is_empty()
                || voters.iter().any(|voter| hit.contains(voter))
        };
        let was_silenced = matches!(cause, Cause::Partition | Cause::Pause | Cause::ObserverPause);
        matters(&self.silenced) || (!was_silenced && matters(&self.degraded))
    }
}
