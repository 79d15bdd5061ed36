//! Restarts nodes that are declared dead. No other action changes a node, so no other is part of
//! the simulation.
//!
//! For example, a node is declared dead at 10 s, with `after` = 2 s, `takes` = 5 s and
//! `again_after` = 30 s. It is killed at 12 s, and starts at 17 s. If it is still marked down at
//! 42 s, it is killed again.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use super::EventLoop;
use super::events::{RestartStep, ScheduledEvent};
use super::setup::RestartPolicy;
use super::state::{SimulationState, single_detector};
use crate::outcome::RestartKind;
use crate::protocol::{Detector, FullTopology, NodeId};
use crate::truth::{Change, Condition, Kill, StopReason};

/// The restarts of a run.
pub(super) struct Restarts<'a> {
    policy: &'a RestartPolicy,
    /// When each node was last killed, or will be.
    kill_times: BTreeMap<NodeId, Time>,
    /// The nodes that will be killed because they have not started in time.
    too_slow: BTreeSet<NodeId>,
    /// The nodes that had really failed at their last restart, not counting repeated ones.
    killed_for_failure: BTreeSet<NodeId>,
}

impl<'a> Restarts<'a> {
    pub(super) fn new(policy: &'a RestartPolicy) -> Self {
        Restarts {
            policy,
            kill_times: BTreeMap::new(),
            too_slow: BTreeSet::new(),
            killed_for_failure: BTreeSet::new(),
        }
    }

    /// Schedules a restart for each new verdict.
    #[cold]
    pub(super) fn follow_verdicts(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    ) {
        let consequences = &mut single_detector(&mut state.detectors).observers.consequences;
        for node in consequences.newly_marked_down.replace(Vec::new()).unwrap_or_default() {
            self.request(state, node, false);
        }
    }

    pub(super) fn condition_changed(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        change: Change,
    ) {
        let node = change.node;
        if change.after.absence.is_some() {
            // The node leaves, so the remaining steps of its restart do nothing.
            self.kill_times.remove(&node);
            self.too_slow.remove(&node);
        } else if change.begins(Condition::is_broken) && is_marked_down(state, node) {
            // It gets no new verdict, which would trigger its restart.
            self.request(state, node, false);
        }
    }

    /// An observer has waited in vain for a node that has started. That is no new verdict, but
    /// actions follow it.
    pub(super) fn start_timed_out(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
    ) {
        if is_marked_down(state, node) {
            // If it has crashed since, its start was not the problem.
            let is_too_slow = !state.facts.truth().of(node).is_broken();
            self.request(state, node, is_too_slow);
        }
    }

    /// Plans the restart of a node that is marked down, unless its last restart is not over.
    fn request(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
        is_too_slow: bool,
    ) {
        if state.is_absent(node) || !state.setup.cluster.is_member(node) {
            return;
        }
        // The start may be over when the node is killed, but it is still the reason.
        let is_too_slow = is_too_slow || state.facts.truth().of(node).is_starting();

        let last_kill = self.kill_times.get(&node);
        let is_restarting = last_kill.is_some_and(|time| state.now < *time + self.policy.takes);
        if !is_restarting && !is_spared(state, node) {
            if is_too_slow {
                self.too_slow.insert(node);
            }
            self.plan(state, node);
        }
    }

    /// A node has not started within the time that the policy allows.
    pub(super) fn give_up_on_start(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
    ) {
        self.too_slow.insert(node);
        self.plan(state, node);
    }

    /// A node will be killed after the delay of the policy.
    fn plan(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
    ) {
        let kill_time = state.now + self.policy.after;
        self.kill_times.insert(node, kill_time);
        state.schedule(kill_time, ScheduledEvent::Restart(node, RestartStep::Kill));
    }
}

/// Kills a node or starts it again, unless the step is outdated.
#[cold]
pub(super) fn handle_step(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    node: NodeId,
    step: RestartStep,
) {
    let Some(restarts) = &mut run.restarts else { return };
    let Some(kill_time) = restarts.kill_times.get_mut(&node) else { return };
    let policy = restarts.policy;
    let state = &mut run.state;
    let now = state.now;

    // Steps that are left over from an earlier restart are recognized by their times.
    let is_due_after = |delay: Span| now == *kill_time + delay;
    let is_spared = is_spared(state, node);
    let is_valid = match step {
        RestartStep::Kill => is_due_after(Span::ZERO),
        RestartStep::Start => is_due_after(policy.takes),
        RestartStep::KillAgain => {
            policy.again_after.is_some_and(is_due_after)
                && !is_spared
                && is_marked_down(state, node)
        }
    };
    if !is_valid {
        return;
    }
    if let RestartStep::Start = step {
        return state.facts.truth.borrow_mut().start_again(node);
    }

    // Both other steps kill the node, which begins a new restart.
    *kill_time = now;
    let condition = state.facts.truth().of(node);
    let is_repeated = restarts.too_slow.remove(&node)
        || condition.is_starting()
        || matches!(step, RestartStep::KillAgain);
    let kind = if is_repeated {
        RestartKind::Repeated
    } else if condition.is_live() {
        restarts.killed_for_failure.remove(&node);
        RestartKind::Unnecessary
    } else {
        restarts.killed_for_failure.insert(node);
        RestartKind::Necessary
    };
    single_detector(&mut state.detectors).observers.consequences.scorer.restart_began(kind, now);

    state.schedule(now + policy.takes, ScheduledEvent::Restart(node, RestartStep::Start));
    if let Some(delay) = policy.again_after {
        state.schedule(now + delay, ScheduledEvent::Restart(node, RestartStep::KillAgain));
    }

    // A repeated restart keeps the reason of the restart that began its loop. If the node was only
    // ever killed for starting slowly, that is a mistake, too.
    let has_failed = restarts.killed_for_failure.contains(&node);
    let reason = if has_failed { StopReason::Failure } else { StopReason::FalsePositive };
    let is_final = policy.takes == Span::LONGEST;
    let kill = Kill { refuses_connections: policy.refuses_connections, reason, is_final };
    state.facts.truth.borrow_mut().kill(node, kill);
}

fn is_marked_down(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node: NodeId,
) -> bool {
    single_detector(&mut state.detectors).observers.consequences.verdicts.is_marked_down(node)
}

/// Whether no verdict may restart a node: it is away as planned, or it has just started and its
/// observers do not check it yet (the initial delay).
fn is_spared(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node: NodeId,
) -> bool {
    single_detector(&mut state.detectors)
        .observers
        .rejoins
        .is_awaited(state.node_order.index_of(node), state.now)
}
