//! Pauses, stalls and hangs.
//!
//! A pause stops the whole process, only the application, or only input and output: see
//! [`PauseScope`]. The events that it holds up wait until the node resumes (`resuming`).
//!
//! A pause of only the application is a *stall*. Its effect on heartbeats depends on the process:
//!
//! - If the application sends the heartbeats itself, the whole process is paused with it.
//! - Otherwise, with a `stall_limit`, the node leaves at that limit, like a Kafka consumer that
//!   does not poll. Take a limit of 30 s and a stall from 10 s to 60 s: at 40 s the node tells its
//!   observers that it leaves, and its input and output are blocked until 60 s.
//! - Otherwise the heartbeats go on.
//!
//! In the first two cases, the engine starts a second pause, [`FaultId::Silence`], so no topology
//! needs a state for stalls. That pause is ended by `resume` in `resuming`, when the application
//! runs again.
//!
//! A *hang* works like a stall, but counts as a failure. A slow start is a hang, too.
//!
//! Overlapping pauses of one scope act as one long pause, and are recorded as one. The same holds
//! for hangs. A crash ends them all, and those that begin while the node is down have no effect.

use super::EventLoop;
use super::events::{EventOf, ScheduledEvent};
use super::fault_records::{record_end, record_start};
use super::faults::start_fault;
use super::paused_nodes::PausedNode;
use super::resuming::resume;
use super::state::{SimulationState, scorers};
use super::tcp::Tcp;
use crate::event_log::{ActiveFault, MessageStep};
use crate::monitoring::evidence;
use crate::node_order::NodeIndex;
use crate::outcome::history::Status;
use crate::protocol::{
    Detector, FaultEffect, FaultId, FullTopology, NodeId, PauseEffect, PauseScope, ResumeOrder,
};

/// The pause of a process whose stalled application sends the heartbeats. Messages come first,
/// because after a long task an event loop reads before it looks at its timers.
const STALLED_PROCESS: &FaultEffect = &FaultEffect::Pause(PauseEffect {
    scope: PauseScope::Process,
    on_resume: Some(ResumeOrder::MessagesFirst),
});
/// The pause of a node that has left at its stall limit.
const BLOCKED_IO: &FaultEffect = &FaultEffect::pause(PauseScope::Io);

/// Returns false if nothing changes, because the node is down or has a pause of this scope already.
pub(super) fn start_pause(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
    pause: PauseEffect,
) -> bool {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    if !state.node_states[node_index].is_up() {
        return false;
    }
    let was_paused = state.node_states[node_index].has(pause.scope.into());
    add_pause(state, node_index, fault.id, pause);
    if was_paused {
        return false;
    }

    record_start(state, fault);
    if pause.scope == PauseScope::Application {
        stall_started(run, node, node_index);
    }
    true
}

/// The node resumes, unless another fault holds up the same part of it.
pub(super) fn end_pause(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
    scope: PauseScope,
) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let Some(ended_pause) = remove_pause(state, node_index, fault.id, scope) else { return };

    record_end(state, fault);
    resume(run, node_index, scope, ended_pause);
}

/// Returns false if nothing changes, because the node is down or hangs already.
pub(super) fn start_hang(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
) -> bool {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    if !state.node_states[node_index].is_up() {
        return false;
    }
    let stall = PauseEffect { scope: PauseScope::Application, on_resume: None };
    add_pause(state, node_index, fault.id, stall);
    let hangs = state.faults.hangs.entry(node).or_default();
    hangs.insert(fault.id);
    let was_hung = hangs.len() > 1;
    if was_hung {
        return false;
    }

    record_start(state, fault);
    for scorer in scorers(&mut state.detectors) {
        scorer.node_failed(node, state.now);
    }
    set_frozen(state, node, true);
    stall_started(run, node, node_index);
    true
}

/// The application resumes, unless it has another hang or a stall.
///
/// A stall that began or ended during the hang was not recorded. This corrects the history, but not
/// `RecentFaults`, in which gossip looks up the causes of false positives. That is a known gap: if
/// an earlier stall ends during a hang, later false positives of the node can be blamed on a pause.
pub(super) fn end_hang(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let ended_pause = remove_pause(state, node_index, fault.id, PauseScope::Application);
    let hangs = state.faults.hangs.entry(node).or_default();
    let was_last = hangs.remove(&fault.id) && hangs.is_empty();
    if !was_last {
        return;
    }

    record_end(state, fault);
    let observers = state.counted_observers_of(node);
    for scorer in scorers(&mut state.detectors) {
        scorer.close_failure(node, &observers, state.now);
        // No hang is left, so if the application does not resume, a stall holds it.
        let still_stalls = ended_pause.is_none();
        scorer.record(node, Status::Paused(PauseScope::Application), still_stalls, state.now);
    }
    set_frozen(state, node, false);
    if let Some(ended_pause) = ended_pause {
        resume(run, node_index, PauseScope::Application, ended_pause);
    }
}

/// One more fault holds up a part of a node.
fn add_pause(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
    id: FaultId,
    pause: PauseEffect,
) {
    state.node_states[node_index].set(pause.scope.into(), true);
    state.faults.paused(pause.scope).pause(node_index, id, pause, state.now);
    state.pauses_changed();
}

/// A fault no longer holds up a part of a node. If it was the last, returns what has waited.
fn remove_pause<T: FullTopology>(
    state: &mut SimulationState<'_, T, impl Detector>,
    node_index: NodeIndex,
    id: FaultId,
    scope: PauseScope,
) -> Option<PausedNode<EventOf<T>>> {
    let mut ended_pause = state.faults.paused(scope).resume(node_index, id)?;
    if scope == PauseScope::Io {
        // If the whole process is paused, too, the events go on waiting for that pause.
        state.faults.paused_processes.take_over(node_index, &mut ended_pause);
    }

    state.node_states[node_index].set(scope.into(), false);
    state.pauses_changed();
    if scope == PauseScope::Process {
        for detector in &mut state.detectors {
            let pause_guards = &mut detector.observers.pause_guards;
            pause_guards.observer_resumed(node_index, ended_pause.since, state.now);
        }
    }
    Some(ended_pause)
}

/// A hang begins or ends. If the application of a member also runs its protocol, the hang *freezes*
/// the member: its whole protocol stops. This tells the leaders and the scorers.
fn set_frozen(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    is_frozen: bool,
) {
    if !state.properties.process.application_sends || !state.setup.cluster.is_member(node) {
        return;
    }
    if let Some(leaders) = &mut state.leaders {
        leaders.set_frozen(node, is_frozen, state.now);
    }
    for scorer in scorers(&mut state.detectors) {
        scorer.set_frozen(node, is_frozen, state.now);
    }
}

/// A paused process crashes: the messages that waited for it are lost.
pub(super) fn clear(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
) {
    let mut waiting = Vec::new();
    for scope in [PauseScope::Process, PauseScope::Application, PauseScope::Io] {
        run.state.node_states[node_index].set(scope.into(), false);
        waiting.extend(run.state.faults.paused(scope).clear(node_index));
    }

    for event in waiting {
        match event {
            ScheduledEvent::Arrival { channel, in_flight } => {
                run.state.lose_message(channel, &in_flight, MessageStep::DiscardedUnread)
            }
            ScheduledEvent::Departure(in_flight) => run.state.release_payload(&in_flight),
            // This may have been the connection's last timer, so nothing else would end it.
            ScheduledEvent::Tcp(id, _) => {
                if let Some(mut tcp) = Tcp::find(run, id) {
                    tcp.discard_all();
                }
            }
            _ => (),
        }
    }
    run.state.pauses_changed();
}

/// The application of a node stops working.
fn stall_started(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    node_index: NodeIndex,
) {
    let state = &mut run.state;
    if !state.setup.cluster.is_member(node) {
        return;
    }
    if state.properties.process.application_sends {
        start_fault(run, FaultId::Silence(node), Some(node), STALLED_PROCESS);
    } else if let Some(limit) = state.properties.process.stall_limit {
        state.schedule(state.now + limit, ScheduledEvent::StallLimit(node_index));
    }
}

/// The node leaves, unless its application has worked in the meantime.
#[cold]
pub(super) fn stall_limit_reached(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
) {
    let state = &mut run.state;
    let Some(limit) = state.properties.process.stall_limit else { return };
    let Some(since) = state.faults.paused_applications.since(node_index) else { return };
    if state.now - since < limit {
        // This event is left over from an earlier stall.
        return;
    }

    // A node that cannot send now gets this event again when it resumes.
    let is_delayed = state.delay_if_io_stopped(node_index, ScheduledEvent::StallLimit(node_index));
    if is_delayed {
        return;
    }

    leave_at_stall_limit(run, node_index);
    let node = run.state.node_order.node_at(node_index);
    start_fault(run, FaultId::Silence(node), Some(node), BLOCKED_IO);
}

/// A node tells its observers that it leaves because of the stall limit.
pub(super) fn leave_at_stall_limit(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
) {
    // The silence begins after this message, and the stall is its cause.
    let silent_from = run.state.now.just_after();
    for detector in &mut run.state.detectors {
        evidence::action_delayed(detector, node_index, silent_from);
    }
    run.act(node_index, |topology, node, context| topology.leave(node, context));
}
