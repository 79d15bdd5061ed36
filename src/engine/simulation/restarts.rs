//! Restarts nodes that are declared dead. No other action changes a node, so no other is part of
//! the simulation.

use super::state::only;
use super::{EventLoop, ScheduledEvent};
use crate::base::units::time::Span;
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::{Detector, FaultEffect, FaultId, FaultTarget, FullTopology};

/// How a node is restarted after a verdict.
#[derive(Clone, Debug)]
pub(crate) struct RestartPolicy {
    /// The time from the verdict until the process is killed.
    pub after: Span,
    /// The time from then until it runs again.
    pub takes: Span,
    /// If the node is still marked down this long after it was killed, it is killed again.
    pub again_after: Option<Span>,
    /// If set, no verdict restarts a starting node. Instead it is restarted if it takes longer.
    pub start_within: Option<Span>,
    /// The crash that it has in the meantime.
    pub crash: FaultEffect,
}

/// A step of a restart.
#[derive(Clone, Copy, Debug)]
pub(super) enum RestartStep {
    Kill,
    Start,
    KillAgain,
}

impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// Schedules a restart for each new verdict, unless the last restart of that node is not over.
    #[cold]
    pub(super) fn schedule_restarts(&mut self, policy: &RestartPolicy) {
        let state = &mut self.state;
        for node in only(&mut state.detectors).scorer.take_verdicts() {
            let is_restarting = state
                .faults
                .kill_times
                .get(&node)
                .is_some_and(|time| state.now < *time + policy.takes);
            let is_spared =
                only(&mut state.detectors).is_awaited(state.node_order.index_of(node), state.now);
            if state.setup.cluster.is_member(node) && !is_restarting && !is_spared {
                state.faults.kill_times.insert(node, state.now + policy.after);
                state.schedule(
                    state.now + policy.after,
                    ScheduledEvent::Restart(node, RestartStep::Kill),
                );
            }
        }
    }

    pub(super) fn restart_after_slow_start(&mut self, node: NodeId) {
        let state = &mut self.state;
        let Some(policy) = &state.setup.restart else { return };
        only(&mut state.detectors).scorer.startup_probes_failed(node);
        state.faults.kill_times.insert(node, state.now + policy.after);
        state.schedule(state.now + policy.after, ScheduledEvent::Restart(node, RestartStep::Kill));
    }

    #[cold]
    pub(super) fn handle_restart_step(&mut self, node: NodeId, step: RestartStep) {
        let (setup, now) = (self.state.setup, self.state.now);
        let Some(policy) = &setup.restart else { return };
        // A leave cancels a restart.
        let Some(&killed_at) = self.state.faults.kill_times.get(&node) else { return };
        // The steps of an earlier restart have other times.
        let is_due = |delay: Span| now == killed_at + delay;
        let is_spared =
            only(&mut self.state.detectors).is_awaited(self.state.node_order.index_of(node), now);
        let is_marked_down = only(&mut self.state.detectors).scorer.is_marked_down(node);
        match step {
            RestartStep::Kill if is_due(Span::ZERO) => self.kill(node, false),
            RestartStep::Start if is_due(policy.takes) => self.end_crashes(node),
            RestartStep::KillAgain
                if policy.again_after.is_some_and(is_due) && !is_spared && is_marked_down =>
            {
                self.kill(node, true)
            }
            RestartStep::Kill | RestartStep::Start | RestartStep::KillAgain => (),
        }
    }

    fn kill(&mut self, node: NodeId, is_repeated: bool) {
        let (setup, now) = (self.state.setup, self.state.now);
        let Some(policy) = &setup.restart else { return };
        let state = &mut self.state;
        state.faults.kill_times.insert(node, now);
        only(&mut state.detectors).scorer.node_killed(node, is_repeated, now);
        state.schedule(now + policy.takes, ScheduledEvent::Restart(node, RestartStep::Start));
        if let Some(delay) = policy.again_after {
            state.schedule(now + delay, ScheduledEvent::Restart(node, RestartStep::KillAgain));
        }
        let fault_id = FaultId::Action(node);
        if !state.faults.by_id.contains_key(&fault_id) {
            self.start_fault(fault_id, FaultTarget::Node(node), &policy.crash);
        }
    }

    /// A restart ends all crashes of the node, such as the one that was its reason.
    fn end_crashes(&mut self, node: NodeId) {
        let crashes = self.state.faults.by_id.iter().filter(|(_, (affected, effect))| {
            *affected == Some(node) && matches!(effect, FaultEffect::Crash { .. })
        });
        let fault_ids: Vec<FaultId> = crashes.map(|(fault_id, _)| *fault_id).collect();
        for fault_id in fault_ids {
            self.end_fault(fault_id);
        }
    }
}
