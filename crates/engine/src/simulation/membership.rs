//! Planned leaves, joins, and the time that a node needs to start.
//!
//! A leave ends with a crash, and a start begins with a hang. So the rest of the engine needs no
//! further states of a node. Only the scorer knows that these two are planned, and does not count
//! them.
//!
//! ```text
//! start_absence ──drain──▶ stop ──▶ end_absence, member_started ──startup──▶ ready
//! announces the leave      crashes  a new process runs, but hangs            the hang ends
//! ```
//!
//! An *absence* lasts from the announcement until the node joins again. During the *drain*, the old
//! process still runs. A node that has not joined yet is absent, too, but announces nothing.

use hbsim_base::units::Span;

use super::EventLoop;
use super::events::{MembershipStep, ScheduledEvent};
use super::fault_records::{record_end, record_start};
use super::faults::{end_fault, start_fault, start_once};
use super::state::{scorers, single_detector};
use crate::event_log::ActiveFault;
use crate::monitoring::{Check, leaves};
use crate::node_order::NodeIndex;
use crate::outcome::history::Status;
use crate::protocol::{Detector, FaultEffect, FaultId, FullTopology, NodeId};

/// The process has ended, and its host refuses connections.
const STOPPED: &FaultEffect = &FaultEffect::Crash { refuses_connections: true };
/// The process runs, but its application does no work yet.
const STARTING: &FaultEffect = &FaultEffect::Hang;

/// A node begins to leave, or is away because it has not joined yet. Returns false if it is absent
/// already.
pub(super) fn start_absence(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
) -> bool {
    let state = &mut run.state;
    let absence =
        state.faults.absences.add_fault(node, &fault.effect, &state.properties.process, state.now);
    let Some(absence) = absence else { return false };
    record_start(state, fault);

    let node_index = state.node_order.index_of(node);
    if let Some(restarts) = &mut run.restarts {
        restarts.cancel(node);
    }
    for detector in &mut state.detectors {
        detector.observers.scorer.absence_started(node, absence.has_left, state.now);
        detector.observers.rejoins.await_return(node_index);
    }

    if absence.has_left {
        announce_leave(run, node, node_index);
    } else {
        tell_others_of_absence(run, node);
    }

    if absence.stops_at == run.state.now {
        stop_as_planned(run, node);
    } else {
        let stop = ScheduledEvent::Membership(node, MembershipStep::Stop);
        run.state.schedule(absence.stops_at, stop);
    }
    true
}

/// The node joins, unless another fault keeps it away or down.
pub(super) fn end_absence(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    fault: &ActiveFault,
    node: NodeId,
) {
    let was_last = run.state.faults.absences.remove_fault(node);
    if !was_last {
        return;
    }
    record_end(&mut run.state, fault);

    // The absence can be shorter than the drain.
    stop_as_planned(run, node);
    let state = &mut run.state;
    state.faults.absences.end(node);
    for scorer in scorers(&mut state.detectors) {
        scorer.absence_ended(node, state.now);
    }

    // The old process is kept down by the crash of its planned stop, and perhaps by that of a
    // restart action. The new one starts when no crash is left.
    end_fault(run, FaultId::Action(node));
    end_fault(run, FaultId::Stop(node));

    // If the node is still down, it has crashed, and observers should notice that.
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    if !state.node_states[node_index].is_up() {
        let observers = state.counted_observers_of(node);
        for detector in &mut state.detectors {
            detector.observers.rejoins.stop_awaiting(node_index);
            detector.observers.scorer.join_failed(node, &observers, state.now);
        }
        run.notify_observers();
    }
}

/// A new process gets the list of the present members, so it does not wait for those that are
/// away.
pub(super) fn tell_new_process_of_absences(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node_index: NodeIndex,
) {
    let state = &run.state;
    let has_stopped = |node: &NodeId| state.faults.by_id.contains_key(&FaultId::Stop(*node));
    for member in Vec::from_iter(state.faults.absences.nodes().filter(has_stopped)) {
        run.act(node_index, |topology, node, context| {
            topology.on_planned_absence(node, context, member)
        });
    }
}

/// A new process of a member runs.
pub(super) fn member_started(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    node_index: NodeIndex,
) {
    let state = &mut run.state;
    let startup = state.setup.startup;
    let restart_policy = state.setup.restart.as_ref();

    for detector in &mut state.detectors {
        let step = MembershipStep::FirstCheck(detector.id);
        let first_check = detector.observers.rejoins.subject_started(node_index, state.now);
        if state.faults.absences.contains(node) {
            // It has crashed and restarted while it was draining.
            detector.observers.rejoins.await_return(node_index);
        }

        // The first check restarts the timeouts, so the new process can get its own verdict. A
        // policy that repeats (`restart`) always asks for it. One that does not (`fence`) only does
        // if there is a startup time or an initial delay.
        let starts_slowly = startup > Span::ZERO || first_check > state.now;
        if restart_policy.is_some_and(|policy| policy.repeats || starts_slowly) {
            state.agenda.schedule(first_check, ScheduledEvent::Membership(node, step));
        }
    }

    if startup == Span::ZERO {
        return;
    }

    // The application hangs until it is ready. It may be restarted if that takes too long.
    for scorer in scorers(&mut state.detectors) {
        scorer.record(node, Status::Starting, true, state.now);
    }
    if let Some(policy) = restart_policy
        && let Some(limit) = policy.start_within
        && limit < startup
    {
        let step = MembershipStep::TooSlow { started: state.now };
        state.schedule(state.now + limit, ScheduledEvent::Membership(node, step));
    }

    let ready_at = state.now + startup;
    state.faults.ready_times.insert(node, ready_at);
    state.schedule(ready_at, ScheduledEvent::Membership(node, MembershipStep::Ready));
    start_fault(run, FaultId::Startup(node), Some(node), STARTING);
}

/// Takes a scheduled step. Events cannot be cancelled, so the step may be left over from an earlier
/// leave or start. It then does not have the time that the latest one has planned, and is ignored.
#[cold]
pub(super) fn handle_step(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    step: MembershipStep,
) {
    let state = &mut run.state;
    let node_index = state.node_order.index_of(node);
    let absence = state.faults.absences.of(node);
    let ready_at = state.faults.ready_times.get(&node).copied();

    match step {
        MembershipStep::Announce => announce_leave(run, node, node_index),
        MembershipStep::Stop => {
            if absence.is_some_and(|absence| absence.stops_at == state.now) {
                stop_as_planned(run, node);
            }
        }
        MembershipStep::Ready => {
            // The node may have crashed while it was starting.
            if ready_at == Some(state.now) && state.node_states[node_index].is_up() {
                application_started(run, node);
            }
        }
        MembershipStep::TooSlow { started } => {
            let is_latest_start = ready_at == Some(started + state.setup.startup);
            if is_latest_start
                && absence.is_none()
                && let Some(restarts) = &mut run.restarts
            {
                let scorer = &mut single_detector(&mut state.detectors).observers.scorer;
                scorer.restarts.set_too_slow(node, true);
                restarts.plan(state, node);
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

fn application_started(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, node: NodeId) {
    let now = run.state.now;
    for scorer in scorers(&mut run.state.detectors) {
        scorer.startup_ended(node, now);
    }
    end_fault(run, FaultId::Startup(node));

    // A hang that began during the start only counts as a failure from now on.
    if run.state.faults.hangs.get(&node).is_some_and(|hangs| !hangs.is_empty()) {
        let observers = run.state.counted_observers_of(node);
        for scorer in scorers(&mut run.state.detectors) {
            scorer.replace_open_failure(node, &observers, now);
        }
        run.notify_observers();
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
    if !state.faults.absences.contains(node) || !state.node_states[node_index].is_up() {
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

/// Ends the process of a node that is absent, unless it has been stopped already.
fn stop_as_planned(run: &mut EventLoop<'_, impl FullTopology, impl Detector>, node: NodeId) {
    start_once(run, FaultId::Stop(node), node, STOPPED);
}
