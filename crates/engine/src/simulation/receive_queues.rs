//! Nodes that need time to handle a message, so that further messages wait.
//!
//! For example, three messages arrive together at a node that needs 10 ms for each. The protocol
//! sees them after 10, 20 and 30 ms. With a configured capacity, each node has a queue for the
//! whole run. Otherwise a node gets one when a fault slows it down, and keeps it until the fault
//! has ended and the queue is empty.

use std::collections::BTreeMap;
use std::sync::Arc;

use hbsim_base::units::{Span, Time};

use super::EventLoop;
use super::events::{InFlight, ScheduledEvent};
use super::node_state::NodeFlag;
use super::reception::wait_for_paused_receiver;
use super::state::SimulationState;
use crate::event_log::MessageStep;
use crate::network::MissingReason;
use crate::network::receive_queue::{Admission, ReceiveQueue, UNLIMITED_CAPACITY, WaitTimes};
use crate::node_order::NodeIndex;
use crate::protocol::{
    Detector, FaultId, FullTopology, Latency, ProcessPart, Properties, RandomPurpose,
};

/// The lower half of the number of a planned fault counts its occurrences. The upper half
/// identifies the fault in the scenario.
const OCCURRENCE_BITS: u64 = 0xFFFF_FFFF;

/// The receive queues of all nodes that have a capacity, or that a fault slows down.
pub(super) struct ReceiveQueues<T: FullTopology> {
    by_node: BTreeMap<NodeIndex, ReceiveQueue<Received<T::Message>>>,
    /// The extra time that nodes need for each message, by fault.
    slow_nodes: BTreeMap<NodeIndex, ExtraDelays>,
    /// The waiting times in queues that were removed.
    past_wait_times: Option<WaitTimes>,
}

/// A message and the channel on which it arrived.
type Received<M> = (u8, InFlight<M>);
type ExtraDelays = Vec<(FaultId, Arc<dyn Latency>)>;

impl<T: FullTopology> ReceiveQueues<T> {
    pub(super) fn new(state: &mut SimulationState<'_, T, impl Detector>) -> Self {
        let mut by_node = BTreeMap::new();
        if let Some(capacity) = state.properties.process.capacity {
            for (node_index, node_state) in (0..).map(NodeIndex).zip(&mut state.node_states) {
                by_node.insert(node_index, ReceiveQueue::new(capacity));
                node_state.set(NodeFlag::QueuesMessages, true);
            }
        }
        ReceiveQueues { by_node, slow_nodes: BTreeMap::new(), past_wait_times: None }
    }

    /// The messages in all queues.
    pub(super) fn messages(&self) -> impl Iterator<Item = &T::Message> {
        self.by_node.values().flat_map(ReceiveQueue::messages).map(|(_, sent)| &sent.message)
    }

    pub(super) fn active_faults(&self) -> Vec<FaultId> {
        self.slow_nodes.values().flatten().map(|(id, _)| *id).collect()
    }

    /// Adds a message to the receive queue of a node.
    pub(super) fn enqueue(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        channel: u8,
        in_flight: InFlight<T::Message>,
        arrived: Time,
    ) {
        let node_index = in_flight.to;
        let count_from = state.setup.count_from;
        let generation = state.node_states[node_index].generation();
        let extra_delay = self.extra_delay(state, node_index);
        let Some(receive_queue) = self.by_node.get_mut(&node_index) else { return };

        let admission =
            receive_queue.admit(arrived, state.now, count_from, extra_delay, (channel, in_flight));
        // Even without a queue, a slow node can handle a heartbeat too late.
        let delay = receive_queue.expected_delay(extra_delay, state.now);
        if admission == Admission::Dropped || delay > harmless_wait(&state.properties) {
            state.report_missing(&in_flight, MissingReason::Queued);
        }

        match admission {
            Admission::Queued => state.log_message(channel, &in_flight, MessageStep::Queued),
            Admission::Handling(done_at) => {
                state.schedule(done_at, ScheduledEvent::MessageHandled { node_index, generation });
            }
            Admission::Dropped => {
                state.log_message(channel, &in_flight, MessageStep::QueueFull);
                if state.is_measuring() {
                    state.counters.traffic.dropped[T::message_kind(&in_flight.message)] += 1;
                }
                state.release_payload(&in_flight);
            }
        }
    }

    /// How much longer faults make a node need for the message that it handles now.
    fn extra_delay(
        &self,
        state: &SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) -> Span {
        let Some(distributions) = self.slow_nodes.get(&node_index) else { return Span::ZERO };
        let node_stream = state.node_order.random_stream_id(node_index);
        let streams = state.setup.random_streams.of(RandomPurpose::ProcessingDelay);

        let mut sum = Span::ZERO;
        for (FaultId(fault_number), distribution) in distributions {
            // Each occurrence of each fault needs its own random numbers. The fault (upper half)
            // and the node (lower half) select the stream. The time and the occurrence select the
            // index in it: reversed, the occurrence lies in the high bits that times rarely use.
            let scenario_fault_bits = fault_number & !OCCURRENCE_BITS;
            let occurrence = fault_number & OCCURRENCE_BITS;
            let index = state.now.nanos() ^ occurrence.reverse_bits();
            let delay =
                distribution.sample(&mut streams.at(scenario_fault_bits | node_stream, index));
            sum = Span::from_nanos(sum.nanos().saturating_add(delay.nanos())).min(Span::LONGEST);
        }
        sum
    }

    /// The messages in the receive queue of a crashed node are lost.
    pub(super) fn clear(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) {
        let Some(receive_queue) = self.by_node.get_mut(&node_index) else { return };
        for (channel, in_flight) in receive_queue.clear() {
            state.lose_message(channel, &in_flight, MessageStep::DiscardedUnread);
        }
        self.remove_if_unused(state, node_index);
    }

    /// The waiting times of the whole run, if any node had a queue.
    pub(super) fn wait_times(
        &self,
        state: &SimulationState<'_, T, impl Detector>,
    ) -> Option<WaitTimes> {
        let cluster = state.setup.cluster;
        // The idle queues of members would hide an overloaded monitor in the mean.
        let skips_idle_members =
            state.properties.process.capacity.is_some() && cluster.non_members() > 0;

        let mut sum = self.past_wait_times;
        for (&node_index, queue) in &self.by_node {
            if skips_idle_members
                && state.node_order.is_member(node_index)
                && queue.wait_times.waited == 0
            {
                continue;
            }
            sum.get_or_insert_default().add(queue.wait_times);
        }
        sum
    }

    /// A fault begins to add time to each message of a node.
    pub(super) fn slow_down(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
        fault_id: FaultId,
        distribution: &Arc<dyn Latency>,
    ) {
        self.slow_nodes.entry(node_index).or_default().push((fault_id, Arc::clone(distribution)));
        self.by_node.entry(node_index).or_insert_with(|| ReceiveQueue::new(UNLIMITED_CAPACITY));
        state.node_states[node_index].set(NodeFlag::QueuesMessages, true);
    }

    pub(super) fn end_slow_down(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
        fault_id: FaultId,
    ) {
        if let Some(distributions) = self.slow_nodes.get_mut(&node_index) {
            distributions.retain(|(id, _)| *id != fault_id);
            if distributions.is_empty() {
                self.slow_nodes.remove(&node_index);
            }
        }
        self.remove_if_unused(state, node_index);
    }

    /// Removes the receive queue of a node that handles messages in no time again.
    fn remove_if_unused(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) {
        if self.slow_nodes.contains_key(&node_index) {
            return;
        }
        let is_removable = self.by_node.get(&node_index).is_some_and(ReceiveQueue::is_removable);
        if is_removable && let Some(receive_queue) = self.by_node.remove(&node_index) {
            self.past_wait_times.get_or_insert_default().add(receive_queue.wait_times);
            state.node_states[node_index].set(NodeFlag::QueuesMessages, false);
        }
    }
}

/// A node is done with the first message in its queue. It begins with the next one, and the
/// protocol sees the first.
pub(super) fn finish_handling(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
    generation: u32,
) {
    let EventLoop { state, receive_queues, .. } = run;
    let event = ScheduledEvent::MessageHandled { node_index, generation };
    let has_crashed = state.node_states[node_index].generation() != generation;
    if has_crashed || state.delay_if_io_stopped(node_index, event) {
        return;
    }

    let extra_delay = receive_queues.extra_delay(state, node_index);
    let Some(queue) = receive_queues.by_node.get_mut(&node_index) else { return };
    let finished = queue.finish(state.now, state.setup.count_from, extra_delay);
    let Some(((channel, in_flight), next_done)) = finished else { return };
    if let Some(time) = next_done {
        state.schedule(time, event);
    }
    receive_queues.remove_if_unused(state, node_index);

    // The application may have stalled while the message was in the queue.
    if state.node_states[node_index].has(NodeFlag::ApplicationPaused)
        && state.needs_application(&in_flight.message)
    {
        wait_for_paused_receiver(state, channel, in_flight, ProcessPart::Application);
    } else {
        state.log_message(channel, &in_flight, MessageStep::Received);
        run.process_message(channel, in_flight);
    }
}

/// A message that waits no longer than this is not blamed for a false positive.
fn harmless_wait(Properties { heartbeats, .. }: &Properties) -> Span {
    /// This makes half of an interval or of a probe's timeout. Where news is relayed, every message
    /// of a node is evidence, so many short waits would outweigh the few losses that did the harm.
    const FACTOR_IF_RELAYED: u64 = 5;

    let factor = if heartbeats.are_relayed { FACTOR_IF_RELAYED } else { 1 };
    heartbeats.negligible_delay.times(factor)
}
