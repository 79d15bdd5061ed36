//! Passes each change of the truth on: first to all who keep track of nodes, and then to the nodes.
//!
//! Suppose that a monitor resumes at the very instant at which a member restarts. Both changes take
//! effect before either node acts, so the monitor finds the same world whichever fault comes first
//! in the file.

use smallvec::SmallVec;

use super::events::ConnectionClose;
use super::fault_records::log_change;
use super::state::all_consequences;
use super::{EventLoop, membership, pauses, resuming};
use crate::protocol::{Detector, DisconnectPolicy, FullTopology};
use crate::truth::{Change, Condition};

/// Calculates the conditions of all nodes to which something has happened, and acts on the changes.
#[inline(never)]
pub(super) fn update(run: &mut EventLoop<'_, impl FullTopology, impl Detector>) {
    let mut changes = SmallVec::<Change, 1>::new();
    let mut ended_pauses = Vec::new();
    while let Some(change) = run.state.next_change() {
        take_effect(run, change);
        pauses::follow(run, change, &mut ended_pauses);
        changes.push(change);
    }
    let next_due = run.state.facts.truth().next_due();
    run.state.agenda.set_next_change(next_due);
    let has_thaw =
        changes.iter().any(|change| change.before.is_frozen && change.after.takes_part());
    if has_thaw {
        await_thawed_nodes(run, true);
    }
    if !changes.iter().all(|change| change.is_only_about_pauses()) {
        run.state.settle_verdicts();
    }

    // Now the nodes act. A new process remembers nothing of the old one.
    for change in changes.iter().filter(|change| change.ends(Condition::is_down)) {
        let node_index = run.state.node_order.index_of(change.node);
        run.nodes[node_index] = run.start_node(node_index);
    }
    for &change in &changes {
        membership::act_on(run, change);
        if let Some(restarts) = &mut run.restarts {
            restarts.condition_changed(&mut run.state, change);
        }

        // Only a host that is still up can close the connections of the process.
        if change.begins(Condition::is_down)
            && change.after.refuses_connections()
            && run.state.setup.network.connections.on_disconnect != DisconnectPolicy::Ignore
        {
            let node_index = run.state.node_order.index_of(change.node);
            ConnectionClose::send_all(&mut run.state, node_index);
        }
    }
    run.notify_observers();
    for ended_pause in ended_pauses {
        resuming::resume(run, ended_pause);
    }
    if has_thaw {
        await_thawed_nodes(run, false);
        run.state.settle_verdicts();
        run.notify_observers();
    }
}

fn await_thawed_nodes(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, waits: bool) {
    for consequences in all_consequences(&mut run.state.detectors) {
        consequences.verdicts.awaits_thawed_node = waits;
    }
}

fn take_effect(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, change: Change) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(change.node);
    state.node_states[node_index].follow(change);
    if state.facts.records_events() {
        log_change(&state.facts, change, state.now);
    }
    for detector in &mut state.detectors {
        detector.condition_changed(change, state.now);
    }
    if change.ends(Condition::is_down) {
        state.succession.resign(change.node, state.now);
    }

    // Whatever waited in a process is lost with it.
    if change.begins(Condition::is_down) {
        run.receive_queues.clear(state, node_index);
        if let Some(busy_nodes) = &mut run.busy_nodes {
            busy_nodes.clear(state, node_index);
        }
    }
}
