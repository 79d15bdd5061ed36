//! A probe that the application answers waits until the requests before it are served.
//!
//! It remembers its place in the backlog, not a time, because the node can be paused while it
//! waits.

use std::collections::{BTreeMap, VecDeque};

use super::node_state::NodeFlag;
use super::state::{SimulationState, only};
use super::{EventLoop, InFlight, ScheduledEvent};
use crate::base::units::time::{Span, Time};
use crate::engine::event_log::MessageStep;
use crate::engine::network::DropReason;
use crate::engine::node_order::NodeIndex;
use crate::engine::outcome::history::History;
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::{Detector, FullTopology, PauseScope};

/// A probe does not wait for less work than this many seconds. Sums of requests are not exact.
const NEGLIGIBLE: f64 = 1e-3;

/// Clients whose requests can pile up at the nodes.
pub(crate) trait Load {
    /// The backlogs at the beginning of a run.
    fn empty_backlogs(&self) -> Box<dyn Backlogs>;
}

/// The requests that wait at all nodes.
///
/// They follow from the history of the run, and have no events of their own. So the engine asks
/// when it needs to know.
pub(crate) trait Backlogs {
    /// How far a node is with its work. `now` never goes back.
    fn work(&mut self, history: &History, node: NodeId, now: Time) -> Work;
}

/// Requests, measured in the seconds that a node needs for them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Work {
    /// Those that wait.
    pub waiting: f64,
    /// Those that have left the backlog. Only the difference between two times has a meaning.
    pub done: f64,
}

/// The backlogs, and the probes in them by node.
pub(super) struct WaitingProbes<M> {
    backlogs: Box<dyn Backlogs>,
    by_node: BTreeMap<NodeIndex, VecDeque<WaitingProbe<M>>>,
}

#[derive(Clone, Copy)]
struct WaitingProbe<M> {
    /// The work that the node will have done when it is its turn.
    place: f64,
    arrived: Time,
    channel: u8,
    in_flight: InFlight<M>,
}

impl<M> WaitingProbes<M> {
    pub(super) fn new(load: &dyn Load) -> WaitingProbes<M> {
        WaitingProbes { backlogs: load.empty_backlogs(), by_node: BTreeMap::new() }
    }
}

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    /// The work of a member, and the probes that wait there. `None` if nothing can wait for
    /// requests.
    fn backlog_of(
        &mut self,
        node_index: NodeIndex,
    ) -> Option<(Work, &mut VecDeque<WaitingProbe<T::Message>>)> {
        let node = self.node_order.node_at(node_index);
        if !self.setup.cluster.is_member(node) {
            return None;
        }
        let WaitingProbes { backlogs, by_node } = self.transit.waiting_probes.as_mut()?;
        let history = only(&mut self.detectors).scorer.history.as_ref()?;
        Some((backlogs.work(history, node, self.now), by_node.entry(node_index).or_default()))
    }

    /// If requests wait at its receiver, a probe that arrives now waits behind them. Returns
    /// whether it does.
    pub(super) fn wait_for_requests(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
    ) -> bool {
        let (now, receiver) = (self.now, in_flight.to);
        let is_up = self.node_states[receiver.as_usize()].is_up();
        let Some((work, probes)) =
            self.backlog_of(receiver).filter(|(work, _)| is_up && work.waiting > NEGLIGIBLE)
        else {
            return false;
        };
        probes.push_back(WaitingProbe {
            place: work.done + work.waiting,
            arrived: now,
            channel,
            in_flight,
        });
        if probes.len() == 1 {
            self.schedule(
                now + Span::from_seconds(work.waiting),
                ScheduledEvent::BacklogServed(receiver),
            );
        }
        let node_state = &self.node_states[receiver.as_usize()];
        let (reason, step) =
            match node_state.stops_io().is_some() || node_state.has(NodeFlag::ApplicationPaused) {
                true => (DropReason::ReceiverPaused, MessageStep::ReceiverPaused),
                false => (DropReason::Queued, MessageStep::Queued),
            };
        self.report_missing(&in_flight, reason);
        self.log_message(channel, &in_flight, step);
        true
    }

    /// The probes that wait at a node are lost when it crashes.
    pub(super) fn discard_waiting_probes(&mut self, node_index: NodeIndex) {
        let probes = self
            .transit
            .waiting_probes
            .as_mut()
            .and_then(|waiting| waiting.by_node.remove(&node_index));
        for WaitingProbe { channel, in_flight, .. } in probes.into_iter().flatten() {
            self.discard_unread(channel, &in_flight);
        }
    }
}

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A node has reached its first probe, unless it was paused in the meantime.
    #[cold]
    pub(super) fn answer_waiting_probes(&mut self, node_index: NodeIndex) {
        let (state, event) = (&mut self.state, ScheduledEvent::BacklogServed(node_index));
        if state.node_states[node_index.as_usize()].has(NodeFlag::ApplicationPaused) {
            return state
                .faults
                .paused(PauseScope::Application)
                .delay(node_index, event, state.now);
        } else if state.delay_io(node_index, event) {
            return;
        }
        while let Some((work, probes)) = self.state.backlog_of(node_index)
            && let Some(&WaitingProbe { place, arrived, channel, in_flight }) = probes.front()
        {
            let ahead = (place - work.done).min(work.waiting);
            if ahead > NEGLIGIBLE {
                let turn = self.state.now + Span::from_seconds(ahead);
                return self.state.schedule(turn, event);
            }
            probes.pop_front();
            self.message_reached_host(channel, in_flight, arrived);
        }
    }
}
