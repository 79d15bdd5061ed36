//! The host of a crashed process closes its TCP connections, so that observers notice the crash at
//! once.

use super::state::SimulationState;
use super::{EventLoop, PackedTime, ScheduledEvent};
use crate::base::units::time::{Span, Time};
use crate::engine::monitoring::IndexPair;
use crate::engine::network::tcp::retransmission_timeout;
use crate::engine::network::{Delivery, MessageKey, SendAttempt, Transport};
use crate::engine::node_order::NodeIndex;
use crate::engine::protocol::{Detector, DisconnectPolicy, FullTopology};

/// The message that a connection was closed, on its way from the host of a crashed process to an
/// observer.
#[derive(Clone, Copy, Debug)]
pub(super) struct ConnectionClose {
    pair: IndexPair,
    /// When the process crashed.
    crashed_at: PackedTime,
    /// How often it was sent before.
    previous_attempts: u8,
    /// Whether it has reached the host of the observer, whose process is paused.
    has_arrived: bool,
}

/// A message kind that no topology uses, so that these messages have random numbers of their own.
const CLOSE_KIND: usize = 7;

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// The host of a process that has just crashed closes its connections to all observers.
    #[cold]
    pub(super) fn close_connections(&mut self, subject: NodeIndex) {
        let observers = if self.properties.elects_leader {
            // Followers watch their leader without the detector.
            self.setup
                .cluster
                .all_members()
                .filter(|member| *member != self.node_order.node_at(subject))
                .collect()
        } else {
            self.current_observers_of(subject)
        };
        for observer in observers {
            let observer = self.node_order.index_of(observer);
            let pair = IndexPair { observer, subject };
            self.close_connection(ConnectionClose {
                pair,
                crashed_at: PackedTime(self.now),
                previous_attempts: 0,
                has_arrived: false,
            });
        }
    }

    /// Sends that a connection is closed. If the message is lost, it is sent again, as TCP does.
    #[cold]
    pub(super) fn close_connection(&mut self, close: ConnectionClose) {
        let ConnectionClose { pair: IndexPair { observer, subject }, previous_attempts, .. } =
            close;
        let nodes = [subject, observer].map(|node_index| self.node_order.node_at(node_index));
        let Transport::Tcp { rto } = self.transit.network.transport(nodes, 0) else { return };
        let message_key = MessageKey { time: self.now, kind: CLOSE_KIND, position: 0 };
        let link = self.link(subject, observer);
        let delivery = if self.partitions().blocks(nodes[0], nodes[1]) {
            Delivery::Lost
        } else {
            let attempt =
                SendAttempt { ends: nodes, link, channel: 0, previous_attempts, bytes: 0 };
            self.transit.network.attempt(attempt, message_key)
        };
        match delivery {
            Delivery::Arrives(latency) => {
                let delay = match self.setup.network.connections.on_disconnect {
                    DisconnectPolicy::Probe => latency + self.reconnect_delay(observer, subject),
                    DisconnectPolicy::Ignore | DisconnectPolicy::Suspect => latency,
                };
                self.note_in_flight(subject, observer, self.now + delay);
                self.schedule(self.now + delay, ScheduledEvent::ConnectionClosed(close));
            }
            Delivery::Lost => self.retry_close(close, rto),
        }
    }

    /// An observer suspects a subject whose connection has ended at `closed_at`.
    pub(super) fn suspect_at_once(&mut self, pair: IndexPair, closed_at: Time) {
        let now = self.now;
        let (detectors, node_order, mut scheduler) = self.detectors_and_scheduler();
        for detector in detectors {
            let check = detector.connection_closed(node_order, pair, closed_at, now);
            scheduler.check_deadline(detector.id, pair, check);
        }
    }

    fn retry_close(&mut self, close: ConnectionClose, rto: Span) {
        let retry_at =
            self.now.saturating_add(retransmission_timeout(rto, close.previous_attempts));
        self.note_in_flight(close.pair.subject, close.pair.observer, retry_at);
        self.schedule(
            retry_at,
            ScheduledEvent::CloseConnection(ConnectionClose {
                previous_attempts: close.previous_attempts.saturating_add(1),
                ..close
            }),
        );
    }
}

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// An observer learns that a connection is closed.
    #[cold]
    pub(super) fn connection_closed(&mut self, close: ConnectionClose) {
        let state = &mut self.state;
        let ConnectionClose { pair, crashed_at: PackedTime(crashed_at), .. } = close;
        let [subject, observer] =
            [pair.subject, pair.observer].map(|node_index| state.node_order.node_at(node_index));
        if !close.has_arrived && state.partitions().blocks(subject, observer) {
            if let Transport::Tcp { rto } = state.transit.network.transport([subject, observer], 0)
            {
                state.retry_close(close, rto);
            }
            return;
        }
        let is_up = state.node_states[pair.observer.as_usize()].is_up();
        if !is_up
            || state.delay_io(
                pair.observer,
                ScheduledEvent::ConnectionClosed(ConnectionClose { has_arrived: true, ..close }),
            )
        {
            return;
        }
        let policy = state.setup.network.connections.on_disconnect;
        if policy == DisconnectPolicy::Suspect {
            state.suspect_at_once(pair, crashed_at);
        }
        let (node, mut context) =
            (&mut self.nodes[pair.observer.as_usize()], state.node_context(pair.observer));
        self.topology.on_connection_closed(node, &mut context, subject, policy);
        self.notify_observers();
    }
}
