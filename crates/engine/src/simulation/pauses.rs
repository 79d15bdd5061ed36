//! Holds up the events of a node while a part of it is halted.
//!
//! The truth says which parts those are: the whole process, only the application, or only input and
//! output. The events wait here, and `resuming` handles them afterwards.
//!
//! With a `stall_limit`, a node whose application is halted leaves at that limit, like a Kafka
//! consumer that does not poll. Take a limit of 30 s and a stall from 10 s to 60 s: at 40 s the
//! node tells its observers that it leaves, and its input and output are blocked until 60 s.

use super::EventLoop;
use super::events::{EventOf, ScheduledEvent};
use super::paused_nodes::PausedNode;
use super::tcp::Tcp;
use crate::event_log::MessageStep;
use crate::monitoring::evidence;
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, FullTopology, ProcessPart};
use crate::truth::{Change, Condition};

/// A part of a node runs again, and has yet to handle what has waited.
pub(super) struct EndedPause<T: FullTopology> {
    pub node_index: NodeIndex,
    pub part: ProcessPart,
    pub waited: PausedNode<EventOf<T>>,
    /// Whether the application has reached its `stall_limit` during this pause.
    pub reached_stall_limit: bool,
}

/// Begins to hold up the parts that a change halts, and adds those that it releases to `ended`.
pub(super) fn follow<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    change: Change,
    ended: &mut Vec<EndedPause<T>>,
) {
    let Change { node, before, after } = change;
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let now = state.now;

    for part in after.halted.iter().filter(|part| !before.halted.contains(*part)) {
        let resume_order =
            if part == ProcessPart::Whole { state.facts.truth().resume_order(node) } else { None };
        state.faults.paused(part).pause(node_index, resume_order, now);
    }

    // Stalls and pauses that follow each other add up.
    let mut leaves_at = None;
    if let Some(limit) = state.properties.process.stall_limit {
        let is_idle = |Condition { halted, .. }| {
            halted.contains(ProcessPart::Whole) || halted.contains(ProcessPart::Application)
        };
        leaves_at = state.faults.idle_since.get(&node_index).map(|since| *since + limit);
        if change.begins(is_idle) {
            state.faults.idle_since.insert(node_index, now);
            if !state.properties.process.application_sends {
                state.schedule(now + limit, ScheduledEvent::StallLimit(node_index));
            }
        } else if change.ends(is_idle) {
            state.faults.idle_since.remove(&node_index);
        }
    }

    for part in before.halted.iter().filter(|part| !after.halted.contains(*part)) {
        let mut waited = run.state.faults.paused(part).resume(node_index);
        if after.is_down() {
            discard(run, waited);
            continue;
        }

        if part == ProcessPart::Io {
            // If the whole process is paused, too, the events go on waiting for that pause.
            run.state.faults.paused_processes.take_over(node_index, &mut waited);
        } else if part == ProcessPart::Whole {
            for detector in &mut run.state.detectors {
                detector.observers.pause_guards.observer_resumed(node_index, waited.since, now);
            }
        }
        let reached_stall_limit =
            leaves_at.is_some_and(|time| (waited.since..=now).contains(&time));
        ended.push(EndedPause { node_index, part, waited, reached_stall_limit });
    }
    run.state.update_direct_delivery();
}

/// A paused process has ended, so the messages that waited for it are lost.
fn discard<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    waited: PausedNode<EventOf<T>>,
) {
    for (_, event) in waited.delayed_events {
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
}

/// The node leaves, unless its application has worked in the meantime.
#[cold]
pub(super) fn stall_limit_reached(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
) {
    let state = &mut run.state;
    let Some(limit) = state.properties.process.stall_limit else { return };
    let Some(&since) = state.faults.idle_since.get(&node_index) else { return };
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
    run.state.facts.truth.borrow_mut().reach_stall_limit(node);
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
