//! The host of a crashed process closes its TCP connections, so that observers notice the crash at
//! once.
//!
//! The message to each observer takes the steps `send`, `arrive` and `process`. If the network
//! loses or blocks it, `retry` schedules another `send`.

use super::connecting::reconnect_delay;
use super::kernel_timer;
use crate::network::tcp::retransmission_timeout;
use crate::network::{Delivery, FIRST_CHANNEL, Transport};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{ConnectionEvent, Detector, DisconnectPolicy, FullTopology, NodeRole};
use crate::simulation::EventLoop;
use crate::simulation::events::{ConnectionClose, PackedTime, ScheduledEvent};
use crate::simulation::sending::packet_from_host;
use crate::simulation::state::SimulationState;

/// A message kind that no topology uses, so that these messages have random numbers of their own.
const CLOSE_KIND: usize = 7;

impl ConnectionClose {
    /// The host of a process that has just crashed closes its connections to all observers.
    #[cold]
    pub(in crate::simulation) fn send_all(
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        subject: NodeIndex,
    ) {
        // Followers watch their leader by their own timers, and global monitors their coordinators.
        // So the detector does not know these observers.
        let cluster = state.setup.cluster;
        let crashed = state.node_order.node_at(subject);
        let observers = if state.properties.elects_leader {
            cluster.all_members().filter(|member| *member != crashed).collect()
        } else if cluster.role(crashed) == NodeRole::Coordinator {
            cluster.nodes_with_role(NodeRole::Global).collect()
        } else {
            state.current_observers_of(subject)
        };

        let crashed_at = PackedTime(state.now);
        for observer in observers {
            let observer = state.node_order.index_of(observer);
            let pair = IndexPair { observer, subject };
            ConnectionClose { pair, crashed_at, previous_attempts: 0 }.send(state);
        }
    }

    /// Sends that a connection is closed. If the message is lost, it is sent again, as TCP does.
    #[cold]
    pub(in crate::simulation) fn send(
        self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    ) {
        let IndexPair { observer, subject } = self.pair;
        if state.transport(subject, observer) == Transport::Udp {
            return;
        }

        match packet_from_host(state, subject, observer, CLOSE_KIND, self.previous_attempts) {
            Delivery::Arrives(latency) => {
                let delay = match state.setup.network.connections.on_disconnect {
                    // The observer only reacts when it tries to connect again.
                    DisconnectPolicy::Probe => latency + reconnect_delay(state, observer, subject),
                    DisconnectPolicy::Ignore | DisconnectPolicy::Suspect => latency,
                };
                state.record_in_flight(subject, observer, state.now + delay);
                state.schedule(state.now + delay, ScheduledEvent::ConnectionClosed(self));
            }
            Delivery::Lost => self.retry(state),
        }
    }

    /// The message arrives at the host of the observer, unless a partition has begun since.
    #[cold]
    pub(in crate::simulation) fn arrive(
        self,
        run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    ) {
        let pair = self.pair.ids(&run.state.node_order);
        if run.state.partitions().blocks(pair.subject, pair.observer) {
            self.retry(&mut run.state);
        } else {
            self.process(run);
        }
    }

    /// The observer reads the message. If it is paused, it does so when it resumes.
    pub(in crate::simulation) fn process(
        self,
        run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    ) {
        let state = &mut run.state;
        let IndexPair { observer, subject } = self.pair;
        let is_up = state.node_states[observer].is_up();
        if !is_up || state.delay_if_io_stopped(observer, ScheduledEvent::ConnectionClosed(self)) {
            return;
        }

        let policy = state.setup.network.connections.on_disconnect;
        if policy == DisconnectPolicy::Suspect {
            state.suspect_at_once(self.pair, self.crashed_at.0);
        }
        let crashed = state.node_order.node_at(subject);
        let event = ConnectionEvent::Closed(policy, self.crashed_at.0);
        run.act(observer, |topology, node, context| {
            topology.on_connection(node, context, crashed, event)
        });
        run.notify_observers();
    }

    /// Sends the message again after the retransmission timeout.
    fn retry(mut self, state: &mut SimulationState<'_, impl FullTopology, impl Detector>) {
        let IndexPair { observer, subject } = self.pair;
        let ends = state.node_order.nodes_at([subject, observer]);
        let Some(rto) = state.network.rto(ends, FIRST_CHANNEL) else { return };
        let timeout = retransmission_timeout(rto, self.previous_attempts);
        let retry_at = kernel_timer(state, subject, timeout);
        state.record_in_flight(subject, observer, retry_at);

        self.previous_attempts = self.previous_attempts.saturating_add(1);
        state.schedule(retry_at, ScheduledEvent::CloseConnection(self));
    }
}
