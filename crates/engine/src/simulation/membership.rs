//! Planned leaves, joins, and the time that a node needs to start.
//!
//! A leave ends with a crash, and a start begins with a hang. So the rest of the engine needs no
//! further states of a node. Only the scorer knows that these two are planned, and does not count
//! them.
//!
//! ```text
//! absence_started ──drain──▶ stop ──▶ absence_ended, member_started ──startup──▶ ready
//! announces the leave        crashes  a new process runs, but hangs              the hang ends
//! ```
//!
//! An *absence* lasts from the announcement until the node joins again. During the *drain*, the old
//! process still runs. A node that has not joined yet is absent, too, but announces nothing.

use hbsim_base::units::Span;

use super::EventLoop;
use super::absences::Absence;
use super::events::{MembershipStep, ScheduledEvent};
use super::state::{scorers, single_detector};
use crate::monitoring::Check;
use crate::node_order::NodeIndex;
use crate::outcome::history::Status;
use crate::protocol::{Detector, FaultEffect, FaultId, FaultTarget, FullTopology, NodeId};

/// The process has ended, and its host refuses connections.
const STOPPED: &FaultEffect = &FaultEffect::Crash { refuses_connections: true };
/// The process runs, but its application does no work yet.
const STARTING: &FaultEffect = &FaultEffect::Hang;

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A node begins to leave, or is away because it has not joined yet.
    pub(super) fn absence_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let Absence { stops_at, has_left, .. } =
            state.faults.absences.of(node).expect("it has begun");
        if let Some(restarts) = &mut self.restarts {
            restarts.cancel(node);
        }
        for detector in &mut state.detectors {
            detector.observers.scorer.absence_started(node, has_left, state.now);
            detector.observers.rejoins.await_return(node_index);
        }

        if has_left {
            self.announce_leave(node, node_index);
        } else {
            self.tell_others_of_absence(node);
        }

        if stops_at == self.state.now {
            self.stop(node);
        } else {
            self.state.schedule(stops_at, ScheduledEvent::Membership(node, MembershipStep::Stop));
        }
    }

    /// The node joins, unless a crash keeps it down.
    pub(super) fn absence_ended(&mut self, node: NodeId) {
        // The absence can be shorter than the drain.
        self.stop(node);
        let state = &mut self.state;
        state.faults.absences.end(node);
        for scorer in scorers(&mut state.detectors) {
            scorer.absence_ended(node, state.now);
        }

        self.end_fault(FaultId::Action(node));
        self.end_fault(FaultId::Stop(node));

        // If the node is still down, it has crashed, and observers should notice that.
        let state = &mut self.state;
        let node_index = state.node_order.index_of(node);
        if !state.node_states[node_index].is_up() {
            let observers = state.observers_of(node);
            for detector in &mut state.detectors {
                detector.observers.rejoins.stop_awaiting(node_index);
                detector.observers.scorer.join_failed(node, &observers, state.now);
            }
            self.notify_observers();
        }
    }

    /// A new process gets the list of the present members, so it does not wait for those that are
    /// away.
    pub(super) fn tell_of_absences(&mut self, node_index: NodeIndex) {
        let state = &self.state;
        let has_stopped = |node: &NodeId| state.faults.by_id.contains_key(&FaultId::Stop(*node));
        for member in Vec::from_iter(state.faults.absences.nodes().filter(has_stopped)) {
            self.act(node_index, |topology, node, context| {
                topology.on_planned_absence(node, context, member)
            });
        }
    }

    /// A new process of a member runs.
    pub(super) fn member_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let startup = state.setup.startup;
        let restart_policy = state.setup.restart.as_ref();

        for number in 0..state.detectors.len() {
            let detector = &mut state.detectors[number];
            let step = MembershipStep::FirstCheck(detector.id);
            let first_check = detector.observers.rejoins.subject_started(node_index, state.now);
            if state.faults.absences.contains(node) {
                // It has crashed and restarted while it was draining.
                detector.observers.rejoins.await_return(node_index);
            }

            // The first check restarts the timeouts, so the new process can get its own verdict.
            let starts_slowly = startup > Span::ZERO || first_check > state.now;
            if restart_policy.is_some_and(|policy| policy.repeats || starts_slowly) {
                state.schedule(first_check, ScheduledEvent::Membership(node, step));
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
            let step = MembershipStep::TooSlow(state.now);
            state.schedule(state.now + limit, ScheduledEvent::Membership(node, step));
        }

        let ready_at = state.now + startup;
        state.faults.ready_times.insert(node, ready_at);
        state.schedule(ready_at, ScheduledEvent::Membership(node, MembershipStep::Ready));
        self.start_fault(FaultId::Startup(node), FaultTarget::Node(node), STARTING);
    }

    #[cold]
    pub(super) fn handle_membership_step(&mut self, node: NodeId, step: MembershipStep) {
        let state = &mut self.state;
        let now = state.now;
        let node_index = state.node_order.index_of(node);

        // Steps that are left over from an earlier leave or start are recognized by their times.
        let is_stop_due =
            state.faults.absences.of(node).is_some_and(|absence| absence.stops_at == now);
        let has_started = state.faults.ready_times.get(&node) == Some(&now);

        match step {
            MembershipStep::Announce => self.announce_leave(node, node_index),
            MembershipStep::Stop if is_stop_due => self.stop(node),
            MembershipStep::Ready if has_started && state.node_states[node_index].is_up() => {
                self.application_started(node)
            }
            MembershipStep::TooSlow(started) => {
                let is_same_start =
                    state.faults.ready_times.get(&node) == Some(&(started + state.setup.startup));
                if is_same_start
                    && !state.faults.absences.contains(node)
                    && let Some(restarts) = &mut self.restarts
                {
                    single_detector(&mut state.detectors)
                        .observers
                        .scorer
                        .restarts
                        .set_too_slow(node, true);
                    restarts.plan(state, node);
                }
            }
            MembershipStep::FirstCheck(id) => {
                let (detectors, mut scheduler) = state.detectors_and_scheduler();
                for (check, time) in detectors[id.index()].restart_timeouts(node_index, now) {
                    match check {
                        Check::Pair(pair) => scheduler.check_deadline(id, pair, Some(time)),
                        Check::Table(observer) => scheduler.check_table(id, observer, Some(time)),
                    }
                }
            }
            MembershipStep::Stop | MembershipStep::Ready => (),
        }
    }

    fn application_started(&mut self, node: NodeId) {
        let now = self.state.now;
        for scorer in scorers(&mut self.state.detectors) {
            scorer.startup_ended(node, now);
        }
        self.end_fault(FaultId::Startup(node));

        // A hang that began during the start only counts as a failure from now on.
        if self.state.faults.hangs.get(&node).is_some_and(|hangs| !hangs.is_empty()) {
            let observers = self.state.observers_of(node);
            for scorer in scorers(&mut self.state.detectors) {
                scorer.start_failed(node, &observers, now);
            }
            self.notify_observers();
        }
    }

    /// A node tells its observers that it leaves. If it is paused, it does so when it resumes.
    fn announce_leave(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let announcement = ScheduledEvent::Membership(node, MembershipStep::Announce);
        if !state.faults.absences.contains(node) || !state.node_states[node_index].is_up() {
            return;
        }
        let is_delayed = state.delay_io(node_index, announcement);
        if !is_delayed {
            self.act(node_index, |topology, node, context| topology.leave(node, context));
            self.notify_observers();
        }
    }

    /// Tells all other nodes that a member has not joined yet.
    fn tell_others_of_absence(&mut self, member: NodeId) {
        for other in (0..self.state.setup.cluster.nodes()).map(NodeId) {
            let other_index = self.state.node_order.index_of(other);
            if other != member && self.state.node_states[other_index].is_up() {
                self.act(other_index, |topology, node, context| {
                    topology.on_planned_absence(node, context, member)
                });
                self.notify_observers();
            }
        }
    }

    fn stop(&mut self, node: NodeId) {
        self.start_once(FaultId::Stop(node), node, STOPPED);
    }
}
