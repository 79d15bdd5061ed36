//! A few nodes that a picture of the run can show.

use super::measurement::Measurement;
use super::run_outcome::Outcome;
use crate::protocol::{FaultEffect, NodeId};

/// An outcome names about this many nodes as examples, which is what a picture has room for.
const MAX_EXAMPLES: usize = 10;
/// A fault of many nodes must leave room for the other faults.
const MAX_EXAMPLES_PER_FAULT: usize = 4;

#[derive(Default)]
pub(super) struct Examples {
    disturbed: Vec<NodeId>,
}

impl Examples {
    pub(super) fn fault_started(
        &mut self,
        measurement: &Measurement,
        effect: &FaultEffect,
        node: Option<NodeId>,
    ) {
        if self.disturbed.len() >= MAX_EXAMPLES {
            return;
        }

        // A member outside the sample is no example, because nobody has opinions about it.
        let followed = &measurement.facts.followed;
        let can_be_example =
            |node: &NodeId| !measurement.is_subject(*node) || followed.entry_of(*node).is_some();
        let hit = node.into_iter().chain(effect.named_nodes());
        for node in hit.filter(can_be_example).take(MAX_EXAMPLES_PER_FAULT) {
            if !self.disturbed.contains(&node) {
                self.disturbed.push(node);
            }
        }
    }

    pub(super) fn finish(self, measurement: &Measurement, outcome: &mut Outcome) {
        outcome.first_disturbed = self.disturbed;

        let followed = &measurement.facts.followed;
        if followed.is_sample() {
            let entries = 0..followed.count(measurement.subjects).min(MAX_EXAMPLES);
            outcome.first_followed = entries.map(|entry| followed.member_at(entry)).collect();
        }
    }
}
