//! A message has arrived, but something may stand between it and its receiver: a partition, a
//! crash, a pause, a queue or TCP.

use hbsim_base::units::Time;

use super::EventLoop;
use super::busy_nodes::Task;
use super::events::{ConnectionClose, InFlight, PackedTime, ScheduledEvent, TcpEvent};
use super::node_state::NodeFlag;
use super::tcp::{Delivered, Tcp};
use crate::event_log::MessageStep;
use crate::network::tcp::ConnectionId;
use crate::node_order::NodeIndex;
use crate::protocol::{ConnectionEvent, Detector, DisconnectPolicy, FullTopology, PauseScope};

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// A message arrives while there is a partition, or at a node that does not act as usual.
    #[cold]
    pub(super) fn message_arrived_with_faults(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
    ) {
        let state = &mut self.state;
        let [from, to] = state.sender_and_receiver(&in_flight);
        if state.partitions().blocks_channel(channel, from, to) {
            state.log_message(channel, &in_flight, MessageStep::Blocked);
            state.drop_at_partition(&in_flight);
        } else {
            let now = state.now;
            self.message_reached_host(channel, in_flight, now);
        }
    }

    /// A message is at the host of its receiver, where it arrived at `arrived`.
    pub(super) fn message_reached_host(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
        arrived: Time,
    ) {
        let state = &mut self.state;
        // A message that arrived earlier has already had its turn in the backlog.
        if arrived == state.now
            && let Some(busy_nodes) = &mut self.busy_nodes
            && busy_nodes.delay_message(state, channel, in_flight)
        {
            return;
        }

        let node_state = &state.node_states[in_flight.to];
        let needs_process =
            state.properties.process.host_message != Some(T::message_kind(&in_flight.message));
        // An application only opens its port when it has started.
        let is_port_closed = state.setup.network.connections.is_per_request
            && (!needs_process || state.needs_application(&in_flight.message))
            && node_state.is_up()
            && state.is_starting(in_flight.to);

        if node_state.has(NodeFlag::Down) || is_port_closed {
            let refuses_connections =
                node_state.has(NodeFlag::RefusesConnections) || is_port_closed;
            state.log_message(channel, &in_flight, MessageStep::ReceiverDown);
            state.lose_message(&in_flight);
            if refuses_connections {
                state.send_refusal(in_flight);
            }
        } else if let Some(scope) = node_state.stops_io()
            && needs_process
        {
            state.wait_for_paused_receiver(channel, in_flight, scope);
        } else if node_state.has(NodeFlag::ApplicationPaused)
            && state.needs_application(&in_flight.message)
        {
            state.wait_for_paused_receiver(channel, in_flight, PauseScope::Application);
        } else if node_state.has(NodeFlag::QueuesMessages) && needs_process {
            self.receive_queues.enqueue(state, channel, in_flight, arrived);
        } else {
            state.log_message(channel, &in_flight, MessageStep::Received);
            self.process_message(channel, in_flight);
        }
    }

    /// A node has handled a message from its receive queue; now the message takes effect.
    pub(super) fn finish_handling(&mut self, node_index: NodeIndex, generation: u32) {
        // If the node has crashed since, its receive queue is gone.
        if self.state.node_states[node_index].generation() != generation {
            return;
        }
        let event = ScheduledEvent::MessageHandled { node_index, generation };
        if self.state.delay_io(node_index, event) {
            return;
        }

        let Some((channel, in_flight)) =
            self.receive_queues.next_handled(&mut self.state, node_index)
        else {
            return;
        };

        // The application may have stalled while the message was in the queue.
        if self.state.node_states[node_index].has(NodeFlag::ApplicationPaused)
            && self.state.needs_application(&in_flight.message)
        {
            self.state.wait_for_paused_receiver(channel, in_flight, PauseScope::Application);
        } else {
            self.state.log_message(channel, &in_flight, MessageStep::Received);
            self.process_message(channel, in_flight);
        }
    }

    /// The answer "connection refused" reaches the host of the sender.
    pub(super) fn refusal_arrived(&mut self, in_flight: InFlight<T::Message>) {
        let [from, to] = self.state.sender_and_receiver(&in_flight);
        if !self.state.partitions().blocks(to, from) {
            self.connection_refused(in_flight);
        }
    }

    /// The sender handles the answer "connection refused".
    pub(super) fn connection_refused(&mut self, in_flight: InFlight<T::Message>) {
        let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
        let is_up = self.state.node_states[from].is_up();
        if is_up && !self.state.delay_io(from, ScheduledEvent::ConnectionRefused(in_flight)) {
            let receiver = self.state.node_order.node_at(to);
            self.state.log_message(0, &in_flight, MessageStep::ConnectionRefused);
            let refusal = ConnectionEvent::Refused { sent, message };
            self.act(from, |topology, node, context| {
                topology.on_connection(node, context, receiver, refusal)
            });
            self.notify_observers();
        }
    }

    /// A node has reached the first task in its backlog, unless it was paused in the meantime.
    #[cold]
    pub(super) fn handle_served_tasks(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let event = ScheduledEvent::BacklogServed(node_index);
        if state.node_states[node_index].has(NodeFlag::ApplicationPaused) {
            return state.delay(node_index, PauseScope::Application, event);
        }
        if state.delay_io(node_index, event) {
            return;
        }

        while let Some(busy_nodes) = &mut self.busy_nodes
            && let Some(task) = busy_nodes.take_served(&mut self.state, node_index)
        {
            match task {
                Task::Message { channel, in_flight, arrived } => {
                    self.message_reached_host(channel, in_flight, arrived)
                }
                Task::Timer { timer, .. } => self.timer_expired(node_index, timer),
            }
        }
    }

    /// Something happens on a TCP connection. If a packet arrives, all messages are delivered that
    /// no longer wait for an earlier one.
    #[inline(never)]
    pub(super) fn handle_tcp_event(&mut self, id: ConnectionId, event: TcpEvent) {
        if let Some(direction) = self.tcp().handle_event(id, event) {
            while let Some(delivered) = self.tcp().next_in_order(id, direction) {
                match delivered {
                    Delivered::Message(channel, in_flight) => {
                        self.message_reached_host(channel, in_flight, self.state.now)
                    }
                    // A paused process sends its next heartbeat when it resumes.
                    Delivered::Connected { client, event: ConnectionEvent::Reopened, .. }
                        if self.state.node_states[client].stops_io().is_some() => {}
                    Delivered::Connected { client, server, event } => {
                        self.act(client, |topology, node, context| {
                            topology.on_connection(node, context, server, event)
                        })
                    }
                    Delivered::Nothing => (),
                }
            }
        }
        self.tcp.release_if_idle(id);
    }

    /// An observer learns that a connection is closed.
    #[cold]
    pub(super) fn connection_closed(&mut self, close: ConnectionClose) {
        if !close.reaches_process(&mut self.state) {
            return;
        }

        let policy = self.state.setup.network.connections.on_disconnect;
        if policy == DisconnectPolicy::Suspect {
            self.state.suspect_at_once(close.pair, close.crashed_at.0);
        }
        let subject = self.state.node_order.node_at(close.pair.subject);
        self.act(close.pair.observer, |topology, node, context| {
            topology.on_connection(node, context, subject, ConnectionEvent::Closed(policy))
        });
        self.notify_observers();
    }

    pub(super) fn tcp(&mut self) -> Tcp<'_, 'a, T, D> {
        Tcp::new(&mut self.tcp, &mut self.state)
    }
}
