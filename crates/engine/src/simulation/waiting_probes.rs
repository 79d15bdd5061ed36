//! A probe that the application answers waits until the requests before it are served.
//!
//! It remembers its place in the backlog, not a time, because the node can be paused while it
//! waits.

use std::collections::VecDeque;

use hbsim_base::units::{Span, Time};
use rustc_hash::FxHashMap;

use super::events::{DeliveredOf, InFlight, ScheduledEvent};
use super::node_state::NodeFlag;
use super::state::{SimulationState, only};
use crate::event_log::MessageStep;
use crate::network::DropReason;
use crate::node_order::NodeIndex;
use crate::outcome::load::{Backlogs, Load, Work};
use crate::protocol::{Detector, FullTopology};

/// A probe does not wait for less work than this many seconds. Sums of requests are not exact.
const NEGLIGIBLE: f64 = 1e-3;

/// The backlogs, and the probes in them by node.
pub(super) struct WaitingProbes<T: FullTopology> {
    backlogs: Box<dyn Backlogs>,
    /// Nothing iterates over it. A tree for each topology would take much longer to compile.
    by_node: FxHashMap<NodeIndex, VecDeque<WaitingProbe<T::Message>>>,
}

#[derive(Clone, Copy)]
struct WaitingProbe<M> {
    /// The work that the node will have done when it is its turn.
    place: f64,
    arrived: Time,
    channel: u8,
    in_flight: InFlight<M>,
}

impl<T: FullTopology> WaitingProbes<T> {
    pub(super) fn new(load: &dyn Load) -> Self {
        WaitingProbes { backlogs: load.empty_backlogs(), by_node: FxHashMap::default() }
    }

    /// The work of a member, and the probes that wait there. `None` for other nodes.
    fn backlog_of(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) -> Option<(Work, &mut VecDeque<WaitingProbe<T::Message>>)> {
        let node = state.node_order.node_at(node_index);
        if !state.setup.cluster.is_member(node) {
            return None;
        }
        let WaitingProbes { backlogs, by_node } = self;
        let history = only(&mut state.detectors).observers.scorer.history.as_ref()?;
        Some((backlogs.work(history, node, state.now), by_node.entry(node_index).or_default()))
    }

    /// If requests wait at its receiver, a probe that arrives now waits behind them. Returns
    /// whether it does.
    pub(super) fn wait_for_requests(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        channel: u8,
        in_flight: InFlight<T::Message>,
    ) -> bool {
        let (now, receiver) = (state.now, in_flight.to);
        let is_up = state.node_states[receiver].is_up();
        let Some((work, probes)) =
            self.backlog_of(state, receiver).filter(|(work, _)| is_up && work.waiting > NEGLIGIBLE)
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
            state.schedule(
                now + Span::from_seconds(work.waiting),
                ScheduledEvent::BacklogServed(receiver),
            );
        }
        let node_state = &state.node_states[receiver];
        let (reason, step) =
            match node_state.stops_io().is_some() || node_state.has(NodeFlag::ApplicationPaused) {
                true => (DropReason::ReceiverPaused, MessageStep::ReceiverPaused),
                false => (DropReason::Queued, MessageStep::Queued),
            };
        state.report_missing(&in_flight, reason);
        state.log_message(channel, &in_flight, step);
        true
    }

    /// The probes that wait at a node are lost when it crashes.
    pub(super) fn clear(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) {
        let probes = self.by_node.remove(&node_index).unwrap_or_default();
        for WaitingProbe { channel, in_flight, .. } in probes {
            state.discard_unread(channel, &in_flight);
        }
    }

    /// Takes the first probe of a node if it is its turn, with the time of its arrival. Otherwise
    /// it plans when to look again.
    pub(super) fn take_served(
        &mut self,
        state: &mut SimulationState<'_, T, impl Detector>,
        node_index: NodeIndex,
    ) -> Option<(DeliveredOf<T>, Time)> {
        let (work, probes) = self.backlog_of(state, node_index)?;
        let WaitingProbe { place, arrived, channel, in_flight } = *probes.front()?;
        let ahead = (place - work.done).min(work.waiting);
        if ahead > NEGLIGIBLE {
            state.schedule(
                state.now + Span::from_seconds(ahead),
                ScheduledEvent::BacklogServed(node_index),
            );
            return None;
        }
        probes.pop_front();
        Some(((channel, in_flight), arrived))
    }
}
