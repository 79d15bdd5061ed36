//! What nodes do when a member leaves, has not joined yet, or starts.
//!
//! An *absence* lasts from the announcement of a leave until the node joins again. During the
//! *drain*, the old process still runs. A node that has not joined yet is absent, too, but
//! announces nothing. The truth keeps track of these phases.

use hbsim_base::units::Span;

use super::EventLoop;
use super::events::{MembershipStep, ScheduledEvent};
use crate::monitoring::{Check, leaves};
use crate::node_order::NodeIndex;
use crate::protocol::{Detector, FullTopology, NodeId};
use crate::truth::{Absence, Change, Condition};

/// Lets nodes act on a change that has taken effect.
pub(super) fn act_on(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, change: Change) {
    let node = change.node;
    let node_index = run.state.node_order.index_of(node);
    match (change.before.absence, change.after.absence) {
        (None, Some(Absence::Left)) => announce_leave(run, node, node_index),
        (None, Some(Absence::NotJoined)) => tell_others_of_absence(run, node),
        _ => (),
    }

    if change.ends(Condition::is_down) {
        // A new process gets the list of the present members, so it does not wait for the others.
        let departed = run.state.facts.truth().departed_nodes();
        for member in departed {
            run.act(node_index, |topology, memory, context| {
                topology.on_planned_absence(memory, context, member)
            });
        }
        if run.state.setup.cluster.is_member(node) {
            plan_checks_of_start(run, node);
        }
    }
}

/// A new process of a member runs. An action may restart it again if it does not get ready.
fn plan_checks_of_start(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, node: NodeId) {
    let state = &mut run.state;
    let Some(policy) = &state.setup.restart else { return };
    let startup = state.setup.startup;

    // The first check restarts the timeouts, so the new process can get its own verdict. A policy
    // that repeats (`restart`) always asks for it. One that does not (`fence`) only does if there
    // is a startup time or an initial delay.
    for detector in &state.detectors {
        let initial_delay = detector.observers.rejoins.initial_delay;
        if policy.repeats || startup > Span::ZERO || initial_delay > Span::ZERO {
            let event = ScheduledEvent::Membership(node, MembershipStep::FirstCheck(detector.id));
            state.agenda.schedule(state.now + initial_delay, event);
        }
    }

    if let Some(limit) = policy.start_within
        && limit < startup
    {
        let step = MembershipStep::TooSlow { started: state.now };
        state.schedule(state.now + limit, ScheduledEvent::Membership(node, step));
    }
}

/// Takes a scheduled step. Events cannot be cancelled, so the step may be left over from an earlier
/// leave or start, and is then ignored.
#[cold]
pub(super) fn handle_step(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    step: MembershipStep,
) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    match step {
        MembershipStep::Announce => announce_leave(run, node, node_index),
        MembershipStep::TooSlow { started } => {
            let is_latest_start = state.facts.truth().last_started(node) == started;
            if is_latest_start
                && !state.is_absent(node)
                && let Some(restarts) = &mut run.restarts
            {
                restarts.give_up_on_start(state, node);
            }
        }
        MembershipStep::FirstCheck(id) => {
            let detector = &mut state.detectors[id.index()];
            for (check, time) in leaves::restart_timeouts(detector, node_index, state.now) {
                let event = match check {
                    Check::Pair(pair) => ScheduledEvent::CheckDeadline(id, pair),
                    Check::Table(observer) => ScheduledEvent::CheckTable(id, observer),
                };
                state.agenda.schedule(time, event);
            }
        }
    }
}

/// A node tells its observers that it leaves. If it is paused, it does so when it resumes.
fn announce_leave(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    node_index: NodeIndex,
) {
    let state = &mut run.state;
    let announcement = ScheduledEvent::Membership(node, MembershipStep::Announce);
    if !state.is_absent(node) || !state.node_states[node_index].is_up() {
        return;
    }
    let is_delayed = state.delay_if_io_stopped(node_index, announcement);
    if !is_delayed {
        run.act(node_index, |topology, memory, context| topology.leave(memory, context));
        run.notify_observers();
    }
}

/// Tells all other nodes that a member has not joined yet.
fn tell_others_of_absence(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    member: NodeId,
) {
    for other in (0..run.state.setup.cluster.nodes()).map(NodeId) {
        let other_index = run.state.node_order.index_of(other);
        if other != member && run.state.node_states[other_index].is_up() {
            run.act(other_index, |topology, node, context| {
                topology.on_planned_absence(node, context, member)
            });
            run.notify_observers();
        }
    }
}
