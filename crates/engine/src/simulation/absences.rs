//! The nodes that are away as planned, or about to go.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::protocol::properties::Process;
use crate::protocol::{FaultEffect, NodeId};

/// A node is away as planned, or about to go.
#[derive(Clone, Copy)]
pub(super) struct Absence {
    /// How many faults keep it away.
    faults: u32,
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
        let mut first = Absence { faults: 0, stops_at: now, has_left: false };
        if let FaultEffect::Leave { drain } = effect {
            // The process runs on until it has told the others and drained its requests.
            first.stops_at += process.leave_takes.unwrap_or_default().max(*drain);
            first.has_left = true;
        }

        let absence = self.0.entry(node).or_insert(first);
        absence.faults += 1;
        (absence.faults == 1).then_some(*absence)
    }

    /// A fault that kept a node away ends. Returns whether it was the last.
    pub(super) fn remove_fault(&mut self, node: NodeId) -> bool {
        let absence = self.0.get_mut(&node).expect("the fault has begun");
        absence.faults -= 1;
        absence.faults == 0
    }

    /// The node is back.
    pub(super) fn end(&mut self, node: NodeId) {
        self.0.remove(&node);
    }
}
