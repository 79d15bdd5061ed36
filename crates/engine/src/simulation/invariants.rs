//! Checks the invariants of the engine at the end of each run.
//!
//! A forgotten step often gives a result that still looks plausible. For example, if the history
//! misses the end of a fault, clients go on failing while the network is fine. So whatever is kept
//! in two places is compared here. That takes little time, and makes a test of every run.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::EventLoop;
use super::events::ScheduledEvent;
use super::node_state::NodeState;
use crate::history::{History, Status};
use crate::node_order::{NodeIndex, NodeOrder};
use crate::protocol::{Detector, FaultEffect, FaultId, FullTopology, NodeId, ProcessPart};
use crate::truth::Truth;

/// Panics if an invariant does not hold, which is a bug in the engine.
pub(super) fn check(run: &EventLoop<'_, impl FullTopology, impl Detector>) {
    check_payloads(run);

    let state = &run.state;
    let faults = OpenFaults::of(&state.faults.by_id);
    assert_same("partitions", state.partitions().active_faults(), &faults.partitions);
    assert_same("degradations", state.network.active_degradations(), &faults.degradations);
    assert_same("slow nodes", run.receive_queues.active_faults(), &faults.slow_nodes);
    check_nodes(&state.node_states, &state.node_order, &state.facts.truth());
    for detector in &state.detectors {
        if let Some(history) = &detector.observers.consequences.history {
            faults.check_history(history, &state.facts.truth());
        }
    }
}

/// Each payload is released, or belongs to a message that still waits somewhere. The event queue
/// has none, because it takes no event beyond the end of the run.
fn check_payloads<T: FullTopology>(run: &EventLoop<'_, T, impl Detector>) {
    let mut carried = Vec::new();
    let mut add = |message: &T::Message| carried.extend(T::payload_of(message));

    let faults = &run.state.faults;
    for paused in [&faults.paused_processes, &faults.paused_applications, &faults.paused_io] {
        for event in paused.delayed_events() {
            if let ScheduledEvent::Arrival { in_flight, .. }
            | ScheduledEvent::Departure(in_flight) = event
            {
                add(&in_flight.message);
            }
        }
    }
    run.tcp.messages().for_each(|sent| add(&sent.in_flight.message));
    run.receive_queues.messages().for_each(&mut add);
    if let Some(busy_nodes) = &run.busy_nodes {
        busy_nodes.messages().for_each(add);
    }
    run.state.payloads.assert_only_referenced_by(&carried);
}

/// The flags of the event loop say the same as the truth.
fn check_nodes(node_states: &[NodeState], node_order: &NodeOrder, truth: &Truth) {
    for (node_index, node_state) in (0..).map(NodeIndex).zip(node_states) {
        let node = node_order.node_at(node_index);
        let condition = truth.of(node);
        assert_eq!(node_state.is_up(), !condition.is_down(), "{node:?}");
        for part in ProcessPart::ALL {
            assert_eq!(node_state.has(part.into()), condition.halted.contains(part), "{node:?}");
        }
    }
}

fn assert_same(record: &str, recorded: Vec<FaultId>, open: &BTreeSet<FaultId>) {
    assert_eq!(&BTreeSet::from_iter(recorded), open, "the record of {record} has other faults");
}

/// The faults of the surroundings that have begun and not ended.
#[derive(Default)]
struct OpenFaults {
    partitions: BTreeSet<FaultId>,
    degradations: BTreeSet<FaultId>,
    slow_nodes: BTreeSet<FaultId>,
    surges: BTreeSet<FaultId>,
}

impl OpenFaults {
    fn of(faults: &BTreeMap<FaultId, (Option<NodeId>, &FaultEffect)>) -> OpenFaults {
        let mut open = OpenFaults::default();
        for (&id, (_, effect)) in faults {
            match effect {
                FaultEffect::Partition(_) => open.partitions.insert(id),
                FaultEffect::Degradation(_) => open.degradations.insert(id),
                FaultEffect::SlowProcessing(_) => open.slow_nodes.insert(id),
                FaultEffect::Surge { .. } => open.surges.insert(id),
                _ => continue,
            };
        }
        open
    }

    fn check_history(&self, history: &History, truth: &Truth) {
        for id in history.open_faults() {
            let kinds = [&self.partitions, &self.degradations, &self.surges];
            assert!(
                kinds.iter().any(|open| open.contains(&id)),
                "{id:?} never ends in the history"
            );
        }
        for (node, periods) in history.nodes() {
            for (status, _) in
                periods.iter().filter(|(_, period)| period.end == Time::AFTER_ANY_RUN)
            {
                let has_reason = match *status {
                    Status::CutOff => !self.partitions.is_empty(),
                    Status::Degraded(id) => self.degradations.contains(&id),
                    Status::Paused(scope) => truth.of(node).paused.contains(scope),
                    Status::Hung => truth.of(node).hangs,
                    Status::Crashed { .. } => truth.of(node).is_down(),
                    Status::Starting => truth.of(node).is_starting(),
                    Status::MarkedDown | Status::Leading => true,
                };
                assert!(has_reason, "{status:?} of {node:?} never ends in the history");
            }
        }
    }
}
