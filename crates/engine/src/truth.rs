//! What is really the case with each node. Protocols cannot see that.
//!
//! Beginning or ending a fault only edits a list. When all faults of an instant are in their lists,
//! the `Condition` of each affected node is calculated anew, and everybody else is told of the
//! `Change`. So it does not matter how the faults are written. For example, crashes from 10 s to
//! 30 s and from 30 s to 40 s give two changes: the node goes down at 10 s, and starts at 40 s.
//!
//! ```text
//!              crash, action, or the end of a leave's drain
//!    Running ───────────────────────────────────────────────▶ Down
//!       ▲                                                       │ nothing keeps it down
//!       └──────────── the startup time passes ─── Starting ◀────┘
//! ```
//!
//! Pauses and hangs belong to a process, and end with it. The faults of links have their lists in
//! `network`.

mod condition;

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::protocol::properties::Process;
use crate::protocol::{
    Cluster, FaultEffect, FaultId, NodeId, PauseScope, ProcessPart, ResumeOrder,
};
pub use condition::StopReason;
pub(crate) use condition::{Absence, Change, Condition, ProcessState};

/// The conditions of all nodes in one run.
pub(crate) struct Truth {
    cluster: Cluster,
    process: Process,
    /// How long the application of a member needs to start.
    startup: Span,

    /// Healthy nodes have no entry. Nothing iterates over this map, so its order has no effect.
    troubles: FxHashMap<NodeId, Troubles>,
    /// The nodes whose condition must be calculated now.
    outdated: BTreeSet<NodeId>,
    /// When a drain or a start ends, which changes a condition without any fault.
    due: BTreeSet<(Time, NodeId)>,

    conditions: Vec<Condition>,
    /// When the present process started, unless it did with the run.
    restarts: BTreeMap<NodeId, Time>,
    /// The nodes that are away as planned, and when the process of each stops.
    planned_stops: BTreeMap<NodeId, Time>,
}

/// All from which the condition of a node follows.
#[derive(Default)]
struct Troubles {
    faults: SmallVec<NodeFault, 1>,
    kill: Option<Kill>,
    /// Whether the node has left the cluster because its application has stalled for too long.
    has_reached_stall_limit: bool,
}

struct NodeFault {
    id: FaultId,
    effect: FaultEffect,
    has_end: bool,
    /// Whether it is a pause or a hang of a process that has ended. It stays in the list, so that a
    /// further part of it does not hit the next process.
    is_spent: bool,
}

/// An action keeps a process down.
#[derive(Clone, Copy)]
pub(crate) struct Kill {
    pub refuses_connections: bool,
    pub reason: StopReason,
    /// Whether the machine stays off.
    pub is_final: bool,
}

impl Truth {
    /// All nodes are healthy.
    pub(crate) fn new(cluster: Cluster, process: Process, startup: Span) -> Truth {
        Truth {
            cluster,
            process,
            startup,
            troubles: FxHashMap::default(),
            outdated: BTreeSet::new(),
            due: BTreeSet::new(),
            conditions: vec![Condition::default(); cluster.nodes() as usize],
            restarts: BTreeMap::new(),
            planned_stops: BTreeMap::new(),
        }
    }

    #[inline]
    pub(crate) fn of(&self, node: NodeId) -> Condition {
        self.conditions[node.index()]
    }

    /// Updates the condition of the next node that has changed. Call this until it returns `None`.
    pub(crate) fn next_change(&mut self, now: Time) -> Option<Change> {
        while let Some(node) = self.outdated.pop_first() {
            let mut troubles = self.troubles.remove(&node).unwrap_or_default();
            let after = self.calculate(node, &troubles, now);
            let before = std::mem::replace(&mut self.conditions[node.index()], after);
            let change = Change { node, before, after };

            self.plan_next_steps(change, &troubles, now);
            troubles.forget_what_is_over(after);
            if !troubles.faults.is_empty() || after != Condition::default() {
                self.troubles.insert(node, troubles);
            }
            if after != before {
                return Some(change);
            }
        }
        None
    }

    /// The condition of a node from now on.
    fn calculate(&self, node: NodeId, troubles: &Troubles, now: Time) -> Condition {
        let before = self.of(node);

        // Even an absence that is shorter than its drain ends the process, and lasts until it has.
        let planned = troubles.planned_absence();
        let is_back = planned.is_none() && before.is_down();
        let absence = if is_back { None } else { before.absence.or(planned) };
        let has_stopped = match absence {
            None => false,
            Some(Absence::NotJoined) => true,
            Some(Absence::Left) => {
                let is_drained = self.planned_stops.get(&node).is_some_and(|stop| *stop <= now);
                before.is_down() || is_drained || planned.is_none()
            }
        };
        // A leave replaces what is left of a restart.
        let kill =
            troubles.kill.filter(|kill| kill.is_final || !(is_back && before.absence.is_some()));
        let mut condition =
            Condition { absence, is_killed: kill.is_some(), ..Condition::default() };

        if has_stopped || kill.is_some() || troubles.crashes().next().is_some() {
            // A host only answers if nothing has taken down the whole machine.
            let refuses_connections = troubles.crashes().all(|refuses| refuses)
                && kill.is_none_or(|kill| kill.refuses_connections);
            let reason = match (before.process, absence) {
                (_, None) if before.absence.is_some() => StopReason::Failure,
                (ProcessState::Down { reason, .. }, _) => reason,
                (_, Some(Absence::NotJoined)) => StopReason::NotJoined,
                _ if has_stopped => StopReason::Left,
                _ => kill.map_or(StopReason::Failure, |kill| kill.reason),
            };
            condition.process = ProcessState::Down { refuses_connections, reason };
            return condition;
        }

        let is_member = self.cluster.is_member(node);
        let started = if before.is_down() { Some(now) } else { self.restarts.get(&node).copied() };
        if is_member && started.is_some_and(|started| now < started + self.startup) {
            condition.process = ProcessState::Starting;
        }
        for effect in troubles.effects() {
            match effect {
                FaultEffect::Hang => condition.hangs = !condition.is_starting(),
                FaultEffect::Pause(pause) => condition.paused.insert(pause.scope),
                _ => (),
            }
        }

        for &part in condition.paused.iter().flat_map(PauseScope::halted_parts) {
            condition.halted.insert(part);
        }

        // An application that does no work can halt further parts of its process.
        let is_out_of_service = condition.hangs || condition.is_starting();
        if is_out_of_service || condition.halted.contains(ProcessPart::Application) {
            condition.halted.insert(ProcessPart::Application);
            if is_member && self.process.application_sends {
                condition.halted.insert(ProcessPart::Whole);
                condition.is_frozen = is_out_of_service;
            } else if troubles.has_reached_stall_limit {
                condition.halted.insert(ProcessPart::Io);
            }
        }
        condition
    }

    /// Notes when a start or a drain ends that begins with this change.
    fn plan_next_steps(&mut self, change: Change, troubles: &Troubles, now: Time) {
        let node = change.node;
        if change.ends(Condition::is_down) {
            self.restarts.insert(node, now);
        }
        if change.begins(Condition::is_starting) {
            self.due.insert((now + self.startup, node));
        }

        if change.after.absence.is_none() {
            self.planned_stops.remove(&node);
        } else if change.before.absence.is_none() {
            // The process runs on until it has told the others and drained its requests. Even if
            // that takes no time, its stop is a change of its own.
            let stop = now + troubles.drain().max(self.process.leave_takes.unwrap_or_default());
            self.planned_stops.insert(node, stop);
            self.due.insert((stop, node));
        } else if troubles.planned_absence().is_none() {
            // The absence has only lasted for the old process to stop.
            self.due.insert((now, node));
        }
    }

    /// When a node last started.
    #[inline]
    pub(crate) fn last_started(&self, node: NodeId) -> Time {
        self.restarts.get(&node).copied().unwrap_or(Time::ZERO)
    }

    /// The nodes that have restarted, and when they last did.
    pub(crate) fn restarts(&self) -> &BTreeMap<NodeId, Time> {
        &self.restarts
    }

    /// The nodes that are away as planned, and whose process has stopped.
    pub(crate) fn departed_nodes(&self) -> Vec<NodeId> {
        self.planned_stops.keys().copied().filter(|node| self.of(*node).has_departed()).collect()
    }

    /// What a process that is halted now will do first when it resumes. `None` leaves that to the
    /// topology.
    pub(crate) fn resume_order(&self, node: NodeId) -> Option<ResumeOrder> {
        if !self.of(node).paused.iter().any(|scope| scope.halts(ProcessPart::Whole)) {
            // The application halts it. After a long task, an event loop reads before it looks at
            // its timers.
            return Some(ResumeOrder::MessagesFirst);
        }
        let orders = self.troubles[&node].effects().filter_map(|effect| match effect {
            FaultEffect::Pause(pause) => pause.on_resume,
            _ => None,
        });
        orders.min()
    }

    /// When a condition will next change by itself.
    pub(crate) fn next_due(&self) -> Time {
        self.due.first().map_or(Time::NEVER, |(time, _)| *time)
    }
}

/// What happens to nodes. None of it changes a condition before [`Truth::next_change`].
impl Truth {
    fn troubles_of(&mut self, node: NodeId) -> &mut Troubles {
        self.outdated.insert(node);
        self.troubles.entry(node).or_default()
    }

    /// A crash, a hang, a pause or a planned absence begins.
    pub(crate) fn begin_fault(
        &mut self,
        node: NodeId,
        id: FaultId,
        effect: &FaultEffect,
        has_end: bool,
    ) {
        let faults = &mut self.troubles_of(node).faults;
        let is_spent = faults.iter().any(|fault| fault.is_spent && fault.effect.is_like(effect));
        faults.push(NodeFault { id, effect: effect.clone(), has_end, is_spent });
    }

    pub(crate) fn end_fault(&mut self, node: NodeId, id: FaultId) {
        self.troubles_of(node).faults.retain(|fault| fault.id != id);
    }

    /// The drains and starts end that are due now.
    pub(crate) fn pass_time(&mut self, now: Time) {
        while self.next_due() <= now
            && let Some((_, node)) = self.due.pop_first()
        {
            self.outdated.insert(node);
        }
    }

    /// An action ends a process.
    pub(crate) fn kill(&mut self, node: NodeId, kill: Kill) {
        self.troubles_of(node).kill = Some(kill);
    }

    /// The action starts a new process. That cures the node of its faults, such as the crash that
    /// was the reason for the action.
    pub(crate) fn start_again(&mut self, node: NodeId) {
        let troubles = self.troubles_of(node);
        troubles.kill = None;
        troubles.faults.retain(|fault| fault.effect.is_planned_absence());
    }

    /// A node neither sends nor receives until its stalled application works again.
    pub(crate) fn reach_stall_limit(&mut self, node: NodeId) {
        self.troubles_of(node).has_reached_stall_limit = true;
    }
}

impl Troubles {
    fn effects(&self) -> impl Iterator<Item = &FaultEffect> {
        self.faults.iter().filter(|fault| !fault.is_spent).map(|fault| &fault.effect)
    }

    /// For each crash: whether the host refuses connections.
    fn crashes(&self) -> impl Iterator<Item = bool> {
        self.effects().filter_map(|effect| match *effect {
            FaultEffect::Crash { refuses_connections } => Some(refuses_connections),
            _ => None,
        })
    }

    fn planned_absence(&self) -> Option<Absence> {
        if self.effects().any(|effect| matches!(effect, FaultEffect::NotJoined)) {
            return Some(Absence::NotJoined);
        }
        self.effects().any(FaultEffect::is_planned_absence).then_some(Absence::Left)
    }

    /// The shortest drain of its leaves.
    fn drain(&self) -> Span {
        let drains = self.effects().filter_map(|effect| match *effect {
            FaultEffect::Leave { drain } => Some(drain),
            _ => None,
        });
        drains.min().unwrap_or_default()
    }

    fn forget_what_is_over(&mut self, condition: Condition) {
        if condition.is_down() {
            for fault in &mut self.faults {
                fault.is_spent = matches!(fault.effect, FaultEffect::Hang | FaultEffect::Pause(_));
            }
        }
        // Otherwise, a hang without an end would hide all hangs of later processes.
        self.faults.retain(|fault| fault.has_end || !fault.is_spent);

        if !condition.is_killed {
            self.kill = None;
        }
        if !condition.halted.contains(ProcessPart::Application) {
            self.has_reached_stall_limit = false;
        }
    }
}
