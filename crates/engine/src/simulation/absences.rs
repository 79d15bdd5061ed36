//! The nodes that are away as planned, or about to go.
//!
//! Several faults can keep one node away, such as two leaves that overlap. They form one absence,
//! and the first of them decides when the process stops. `membership` acts on the absences.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::protocol::properties::Process;
use crate::protocol::{FaultEffect, NodeId};

/// A node is away as planned, or about to go.
#[derive(Clone, Copy)]
pub(super) struct Absence {
    /// How many faults keep it away.
    fault_count: u32,
    /// When its process ends.
    pub stops_at: Time,
    /// True if the node leaves, and false if it is away because it has not joined yet.
    pub has_left: bool,
}

/// The absences, by node.
#[derive(Default)]
pub(super) struct Absences(BTreeMap<NodeId, Absence>);

impl Absences {
    pub(super) fn of(&self, node: NodeId) -> Option<Absence> {
        self.0.get(&node).copied()
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.0.contains_key(&node)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.keys().copied()
    }

    /// Counts a fault that keeps a node away. If it is the first, returns the new absence.
    pub(super) fn add_fault(
        &mut self,
        node: NodeId,
        effect: &FaultEffect,
        process: &Process,
        now: Time,
    ) -> Option<Absence> {
        if let Some(absence) = self.0.get_mut(&node) {
            absence.fault_count += 1;
            return None;
        }

        let mut absence = Absence { fault_count: 1, stops_at: now, has_left: false };
        if let FaultEffect::Leave { drain } = effect {
            // The process runs on until it has told the others and drained its requests.
            absence.stops_at += process.leave_takes.unwrap_or_default().max(*drain);
            absence.has_left = true;
        }
        self.0.insert(node, absence);
        Some(absence)
    }

    /// A fault that kept a node away ends. Returns whether it was the last. The absence remains
    /// until [`Self::end`], because the old process may still have to stop as planned.
    pub(super) fn remove_fault(&mut self, node: NodeId) -> bool {
        let absence = self.0.get_mut(&node).expect("the fault has begun");
        absence.fault_count -= 1;
        absence.fault_count == 0
    }

    /// The node is back.
    pub(super) fn end(&mut self, node: NodeId) {
        self.0.remove(&node);
    }
}
