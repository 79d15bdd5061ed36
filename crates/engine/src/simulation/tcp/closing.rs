//! The host of a crashed process closes its TCP connections, so that observers notice the crash at
//! once.

use hbsim_base::units::Span;

use super::{kernel_timer, reconnect_delay};
use crate::network::tcp::retransmission_timeout;
use crate::network::{Delivery, MessageKey, SendAttempt, Transport};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{Detector, DisconnectPolicy, FullTopology};
use crate::simulation::events::{ConnectionClose, PackedTime, ScheduledEvent};
use crate::simulation::state::SimulationState;

/// A message kind that no topology uses, so that these messages have random numbers of their own.
const CLOSE_KIND: usize = 7;

impl ConnectionClose {
    /// The host of a process that has just crashed closes its connections to all observers.
    #[cold]
    pub(in crate::simulation) fn send_all<T: FullTopology>(
        state: &mut SimulationState<'_, T, impl Detector>,
        subject: NodeIndex,
    ) {
        let observers = if state.properties.elects_leader {
            // Followers watch their leader without the detector.
            let crashed = state.node_order.node_at(subject);
            state.setup.cluster.all_members().filter(|member| *member != crashed).collect()
        } else {
            state.current_observers_of(subject)
        };

        let crashed_at = PackedTime(state.now);
        for observer in observers {
            let observer = state.node_order.index_of(observer);
            let pair = IndexPair { observer, subject };
            ConnectionClose { pair, crashed_at, previous_attempts: 0, has_arrived: false }
                .send(state);
        }
    }

    /// Sends that a connection is closed. If the message is lost, it is sent again, as TCP does.
    #[cold]
    pub(in crate::simulation) fn send<T: FullTopology>(
        self,
        state: &mut SimulationState<'_, T, impl Detector>,
    ) {
        let ConnectionClose { pair: IndexPair { observer, subject }, previous_attempts, .. } = self;
        let nodes = [subject, observer].map(|node_index| state.node_order.node_at(node_index));
        let Transport::Tcp { rto } = state.network.transport(nodes, 0) else { return };

        let message_key = MessageKey { time: state.now, kind: CLOSE_KIND, position: 0 };
        let link = state.link(subject, observer);
        let delivery = if state.partitions().blocks(nodes[0], nodes[1]) {
            Delivery::Lost
        } else {
            let attempt =
                SendAttempt { ends: nodes, link, channel: 0, previous_attempts, bytes: 0 };
            state.network.attempt(attempt, message_key)
        };

        match delivery {
            Delivery::Arrives(latency) => {
                let delay = match state.setup.network.connections.on_disconnect {
                    DisconnectPolicy::Probe => latency + reconnect_delay(state, observer, subject),
                    DisconnectPolicy::Ignore | DisconnectPolicy::Suspect => latency,
                };
                state.record_in_flight(subject, observer, state.now + delay);
                state.schedule(state.now + delay, ScheduledEvent::ConnectionClosed(self));
            }
            Delivery::Lost => self.retry(state, rto),
        }
    }

    /// The message arrives at the host of the observer. Returns whether the process reads it now.
    /// If a partition blocks the message, it is sent again. If the process is paused, it waits.
    pub(in crate::simulation) fn reaches_process<T: FullTopology>(
        self,
        state: &mut SimulationState<'_, T, impl Detector>,
    ) -> bool {
        let [subject, observer] = [self.pair.subject, self.pair.observer]
            .map(|node_index| state.node_order.node_at(node_index));
        if !self.has_arrived && state.partitions().blocks(subject, observer) {
            if let Transport::Tcp { rto } = state.network.transport([subject, observer], 0) {
                self.retry(state, rto);
            }
            return false;
        }

        let later = ScheduledEvent::ConnectionClosed(ConnectionClose { has_arrived: true, ..self });
        state.node_states[self.pair.observer].is_up() && !state.delay_io(self.pair.observer, later)
    }

    /// Sends the message again after the retransmission timeout.
    fn retry<T: FullTopology>(
        mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        rto: Span,
    ) {
        let timeout = retransmission_timeout(rto, self.previous_attempts);
        let retry_at = kernel_timer(state, self.pair.subject, timeout);
        state.record_in_flight(self.pair.subject, self.pair.observer, retry_at);

        self.previous_attempts = self.previous_attempts.saturating_add(1);
        state.schedule(retry_at, ScheduledEvent::CloseConnection(self));
    }
}
