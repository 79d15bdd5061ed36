//! Collects the results when a run has ended.

use super::receive_queues::ReceiveQueues;
use super::state::SimulationState;
use crate::consequences::Consequences;
use crate::event_log::RecordedEvents;
use crate::history::History;
use crate::node_order::NodeIndex;
use crate::outcome::digest::Digest;
use crate::outcome::message_counts::MessageCounts;
use crate::outcome::run_outcome::Outcome;
use crate::protocol::{Detector, FullTopology};

/// The result of a run.
#[derive(Clone, Debug)]
pub struct EngineOutput {
    /// The opinions of the observers, compared with the truth.
    pub outcome: Outcome,
    /// How many messages were sent, delivered and lost.
    pub traffic: MessageCounts,
    /// How many events the loop has handled, including `counted_messages`.
    pub events: u64,
    /// How many messages the fast path has counted.
    pub counted_messages: u64,
    /// What happened to each node, if the run has kept that.
    pub history: Option<History>,
    /// The recorded events; empty if the run had no event filter.
    pub event_log: RecordedEvents,
    /// A hash of the published results.
    pub digest: Digest,
}

/// The result for each detector.
pub(super) fn collect<T: FullTopology>(
    mut state: SimulationState<'_, T, impl Detector>,
    receive_queues: &ReceiveQueues<T>,
) -> Vec<EngineOutput> {
    state.counters.traffic.wait_times = receive_queues.wait_times(&state);

    // The busiest node is only known at the end.
    let traffic = &mut state.counters.traffic;
    for (node_index, node_state) in (0..).map(NodeIndex).zip(&state.node_states) {
        if node_state.message_count > traffic.busiest_node_messages {
            traffic.busiest_node = Some(state.node_order.node_at(node_index));
            traffic.busiest_node_messages = node_state.message_count;
            traffic.busiest_node_bytes = node_state.message_count
                * state.properties.heartbeats.bytes
                + node_state.extra_bytes;
        }
    }

    let SimulationState { detectors, facts, counters, setup, .. } = state;
    let mut event_log = match facts.event_log {
        Some(log) => log.borrow_mut().finish(),
        None => RecordedEvents::default(),
    };

    let mut outputs = Vec::new();
    for detector in detectors {
        let Consequences { verdicts, mut scorer, mut history, .. } =
            detector.observers.consequences;
        if let Some(history) = &mut history {
            history.flickers = scorer.take_flickers();
        }
        let outcome = scorer.finish(&verdicts, setup.end);
        let digest = Digest::of_run(&outcome, &counters.traffic);
        outputs.push(EngineOutput {
            outcome,
            traffic: counters.traffic.clone(),
            events: counters.events,
            counted_messages: counters.counted_messages,
            history,
            // A run that records events has only one detector.
            event_log: std::mem::take(&mut event_log),
            digest,
        });
    }
    outputs
}
