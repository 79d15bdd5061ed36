//! Clocks that run too fast or too slow.
//!
//! Drifts add up. With faults of +300 and -100 parts per million (ppm), the rate is 1.0002.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::local_clock::LocalClock;
use crate::node_order::NodeIndex;
use crate::protocol::FaultId;

/// A clock never stops, however many faults slow it down.
const SLOWEST_CLOCK_PPM: f64 = -990_000.0;

/// What a fault does to a clock.
pub(super) enum DriftChange {
    Starts { ppm: f64 },
    Ends,
}

/// The speed of all clocks.
#[derive(Default)]
pub(super) struct DriftingClocks {
    /// How fast the clocks of nodes drift, in parts per million, by fault.
    drifts: BTreeMap<NodeIndex, Vec<(FaultId, f64)>>,
    /// Empty until a clock drifts.
    by_node: Vec<LocalClock>,
}

impl DriftingClocks {
    #[inline]
    pub(super) fn rate(&self, node_index: NodeIndex) -> f64 {
        self.by_node.get(node_index.as_usize()).map_or(1.0, LocalClock::rate)
    }

    pub(super) fn local_time(&self, node_index: NodeIndex, time: Time) -> Time {
        self.by_node.get(node_index.as_usize()).map_or(time, |clock| clock.local_time(time))
    }

    pub(super) fn active_faults(&self) -> Vec<FaultId> {
        self.drifts.values().flatten().map(|(id, _)| *id).collect()
    }

    /// Updates the rate of a clock.
    pub(super) fn change_drift(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        change: DriftChange,
        now: Time,
    ) {
        let drifts = self.drifts.entry(node_index).or_default();
        match change {
            DriftChange::Starts { ppm } => drifts.push((fault_id, ppm)),
            DriftChange::Ends => drifts.retain(|(id, _)| *id != fault_id),
        }

        let total_ppm = drifts.iter().map(|(_, ppm)| ppm).sum::<f64>();
        self.by_node
            .resize(self.by_node.len().max(node_index.as_usize() + 1), LocalClock::default());
        self.by_node[node_index].set_rate(1.0 + total_ppm.max(SLOWEST_CLOCK_PPM) / 1e6, now);
    }
}
