//! Restarts nodes that are declared dead. No other action changes a node, so no other is part of
//! the simulation.
//!
//! For example, a node is declared dead at 10 s, with `after` = 2 s, `takes` = 5 s and
//! `again_after` = 30 s. It is killed at 12 s, and starts at 17 s. If it is still marked down at
//! 42 s, it is killed again.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::EventLoop;
use super::events::{RestartStep, ScheduledEvent};
use super::setup::RestartPolicy;
use super::state::{SimulationState, single_detector};
use crate::protocol::{Detector, FullTopology, NodeId};
use crate::truth::{Kill, StopReason};

/// The restarts of a run.
pub(super) struct Restarts<'a> {
    policy: &'a RestartPolicy,
    /// When each node was last killed, or will be.
    kill_times: BTreeMap<NodeId, Time>,
}

impl<'a> Restarts<'a> {
    pub(super) fn new(policy: &'a RestartPolicy) -> Self {
        Restarts { policy, kill_times: BTreeMap::new() }
    }

    /// Schedules a restart for each new verdict, unless the last restart of that node is not over.
    #[cold]
    pub(super) fn follow_verdicts(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    ) {
        let scorer = &mut single_detector(&mut state.detectors).observers.scorer;
        for node in scorer.restarts.take_verdicts() {
            let is_restarting = self
                .kill_times
                .get(&node)
                .is_some_and(|kill_time| state.now < *kill_time + self.policy.takes);
            if state.setup.cluster.is_member(node) && !is_restarting && !is_spared(state, node) {
                self.plan(state, node);
            }
        }
    }

    /// A node has not started within the time that the policy allows.
    pub(super) fn give_up_on_start(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
    ) {
        single_detector(&mut state.detectors).observers.scorer.restarts.set_too_slow(node, true);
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

    /// A node leaves, so the remaining steps of its restart do nothing.
    pub(super) fn cancel(&mut self, node: NodeId) {
        self.kill_times.remove(&node);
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
    let scorer = &mut single_detector(&mut state.detectors).observers.scorer;
    let is_valid = match step {
        RestartStep::Kill => is_due_after(Span::ZERO),
        RestartStep::Start => is_due_after(policy.takes),
        RestartStep::KillAgain => {
            policy.again_after.is_some_and(is_due_after)
                && !is_spared
                && scorer.is_marked_down(node)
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
    let is_repeated = matches!(step, RestartStep::KillAgain);
    scorer.node_killed(node, is_repeated, now);
    let is_mistake = scorer.restarts.is_killed_by_mistake(node);
    let reason = if is_mistake { StopReason::FalsePositive } else { StopReason::Failure };
    state.schedule(now + policy.takes, ScheduledEvent::Restart(node, RestartStep::Start));
    if let Some(delay) = policy.again_after {
        state.schedule(now + delay, ScheduledEvent::Restart(node, RestartStep::KillAgain));
    }
    let kill = Kill { refuses_connections: policy.refuses_connections, reason };
    state.facts.truth.borrow_mut().kill(node, kill);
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
