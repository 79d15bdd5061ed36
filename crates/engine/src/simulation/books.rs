//! Checks the books at the end of each run.
//!
//! A forgotten step often gives a result that still looks plausible. For example, if the history
//! misses the end of a fault, clients go on failing while the network is fine. So whatever is kept
//! in two places is compared here. That takes little time, and makes a test of every run.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::EventLoop;
use super::events::ScheduledEvent;
use super::node_state::{NodeFlag, NodeState};
use crate::node_order::{NodeIndex, NodeOrder};
use crate::outcome::history::{History, Status};
use crate::protocol::{Detector, FaultEffect, FaultId, FullTopology, NodeId, PauseScope};

/// Panics if the books do not balance, which is a bug in the engine.
pub(super) fn check(run: &EventLoop<'_, impl FullTopology, impl Detector>) {
    check_payloads(run);

    let state = &run.state;
    let faults = OpenFaults::of(&state.faults.by_id);
    assert_same("partitions", state.partitions().active_faults(), &faults.partitions);
    assert_same("degradations", state.network.active_degradations(), &faults.degradations);
    assert_same("slow nodes", run.receive_queues.active_faults(), &faults.slow_nodes);
    assert_same("drifting clocks", state.faults.clocks.active_faults(), &faults.drifts);
    faults.check_nodes(&state.node_states, &state.node_order);
    for detector in &state.detectors {
        if let Some(history) = &detector.observers.scorer.history {
            faults.check_history(history);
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

fn assert_same(record: &str, recorded: Vec<FaultId>, open: &BTreeSet<FaultId>) {
    assert_eq!(&BTreeSet::from_iter(recorded), open, "the record of {record} has other faults");
}

/// The faults that have begun and not ended.
#[derive(Default)]
struct OpenFaults {
    partitions: BTreeSet<FaultId>,
    degradations: BTreeSet<FaultId>,
    slow_nodes: BTreeSet<FaultId>,
    drifts: BTreeSet<FaultId>,
    surges: BTreeSet<FaultId>,
    crashed: BTreeSet<NodeId>,
    hung: BTreeSet<NodeId>,
    pauses: BTreeMap<NodeId, Vec<PauseScope>>,
}

impl OpenFaults {
    fn of(faults: &BTreeMap<FaultId, (Option<NodeId>, &FaultEffect)>) -> OpenFaults {
        let mut open = OpenFaults::default();
        for (&id, &(node, effect)) in faults {
            match (effect, node) {
                (FaultEffect::Partition(_), _) => _ = open.partitions.insert(id),
                (FaultEffect::Degradation(_), _) => _ = open.degradations.insert(id),
                (FaultEffect::SlowProcessing(_), _) => _ = open.slow_nodes.insert(id),
                (FaultEffect::ClockDrift { .. }, _) => _ = open.drifts.insert(id),
                (FaultEffect::Surge { .. }, _) => _ = open.surges.insert(id),
                (FaultEffect::Crash { .. }, Some(node)) => _ = open.crashed.insert(node),
                (FaultEffect::Hang, Some(node)) => _ = open.hung.insert(node),
                (FaultEffect::Pause(pause), Some(node)) => {
                    open.pauses.entry(node).or_default().push(pause.scope)
                }
                // An absent node also has a crash.
                _ => (),
            }
        }
        open
    }

    /// Whether a fault can explain this pause. The node need not have the pause, because a crash
    /// ends it before its fault ends.
    fn can_pause(&self, node: NodeId, scope: PauseScope) -> bool {
        self.pauses.get(&node).is_some_and(|scopes| scopes.contains(&scope))
            || (scope == PauseScope::Application && self.hung.contains(&node))
    }

    fn check_nodes(&self, node_states: &[NodeState], node_order: &NodeOrder) {
        for node in &self.crashed {
            assert!(
                !node_states[node_order.index_of(*node).as_usize()].is_up(),
                "{node:?} is up during its crash"
            );
        }
        for (node_index, node_state) in (0..).map(NodeIndex).zip(node_states) {
            if node_state.is_unimpaired() {
                continue;
            }
            let node = node_order.node_at(node_index);
            assert!(node_state.is_up() || self.crashed.contains(&node), "{node:?} stays down");
            for scope in [PauseScope::Process, PauseScope::Application, PauseScope::Io] {
                let is_paused = node_state.has(NodeFlag::from(scope));
                assert!(!is_paused || self.can_pause(node, scope), "{node:?} stays paused");
            }
        }
    }

    fn check_history(&self, history: &History) {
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
                    Status::Paused(scope) => self.can_pause(node, scope),
                    Status::Hung => self.hung.contains(&node),
                    Status::Crashed { .. } => self.crashed.contains(&node),
                    Status::Starting | Status::MarkedDown | Status::Leading => true,
                };
                assert!(has_reason, "{status:?} of {node:?} never ends in the history");
            }
        }
    }
}
