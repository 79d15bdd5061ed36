//! Restarts nodes that are declared dead. No other action changes a node, so no other is part of
//! the simulation.
//!
//! For example, a node is declared dead at 10 s, with `after` = 2 s, `takes` = 5 s and
//! `again_after` = 30 s. It is killed at 12 s, and starts at 17 s. If it is still marked down at
//! 42 s, it is killed again.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::events::{RestartStep, ScheduledEvent};
use super::setup::RestartPolicy;
use super::state::{SimulationState, single_detector};
use crate::protocol::{Detector, FaultEffect, FullTopology, NodeId};

/// The restarts of a run.
pub(super) struct Restarts<'a> {
    policy: &'a RestartPolicy,
    /// When each node was last killed, or will be.
    kill_times: BTreeMap<NodeId, Time>,
}

/// What a step of a restart does to its node.
pub(super) enum RestartAction<'a> {
    /// The process is killed, with this kind of crash.
    Kill(&'a FaultEffect),
    Start,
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
        for node in single_detector(&mut state.detectors).observers.scorer.restarts.take_verdicts()
        {
            let is_restarting = self
                .kill_times
                .get(&node)
                .is_some_and(|time| state.now < *time + self.policy.takes);
            if state.setup.cluster.is_member(node) && !is_restarting && !is_spared(state, node) {
                self.plan(state, node);
            }
        }
    }

    /// A node will be killed after the delay of the policy.
    pub(super) fn plan(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
    ) {
        let time = state.now + self.policy.after;
        self.kill_times.insert(node, time);
        state.schedule(time, ScheduledEvent::Restart(node, RestartStep::Kill));
    }

    /// A node leaves, so the remaining steps of its restart do nothing.
    pub(super) fn cancel(&mut self, node: NodeId) {
        self.kill_times.remove(&node);
    }

    /// Takes a step that was scheduled for now, unless it is outdated.
    pub(super) fn take_step(
        &mut self,
        state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
        node: NodeId,
        step: RestartStep,
    ) -> Option<RestartAction<'a>> {
        let policy = self.policy;
        let now = state.now;
        let killed_at = *self.kill_times.get(&node)?;

        // Steps that are left over from an earlier restart are recognized by their times.
        let is_due = |delay: Span| now == killed_at + delay;
        let is_still_dead = !is_spared(state, node)
            && single_detector(&mut state.detectors).observers.scorer.is_marked_down(node);

        let is_valid = match step {
            RestartStep::Kill => is_due(Span::ZERO),
            RestartStep::Start => is_due(policy.takes),
            RestartStep::KillAgain => policy.again_after.is_some_and(is_due) && is_still_dead,
        };
        if !is_valid {
            return None;
        }
        if let RestartStep::Start = step {
            return Some(RestartAction::Start);
        }

        // Both other steps kill the node, which begins a new restart.
        let is_repeated = matches!(step, RestartStep::KillAgain);
        self.kill_times.insert(node, now);
        single_detector(&mut state.detectors).observers.scorer.node_killed(node, is_repeated, now);
        state.schedule(now + policy.takes, ScheduledEvent::Restart(node, RestartStep::Start));
        if let Some(delay) = policy.again_after {
            state.schedule(now + delay, ScheduledEvent::Restart(node, RestartStep::KillAgain));
        }
        Some(RestartAction::Kill(&policy.crash))
    }
}

/// Whether a node is away as planned, or within its initial delay.
fn is_spared(
    state: &mut SimulationState<'_, impl FullTopology, impl Detector>,
    node: NodeId,
) -> bool {
    single_detector(&mut state.detectors)
        .observers
        .rejoins
        .is_awaited(state.node_order.index_of(node), state.now)
}
