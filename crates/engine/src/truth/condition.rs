//! What is true of one node at one instant.

use crate::protocol::{NodeId, PauseScope, ProcessPart};

/// The condition of a node. The default is that of a healthy one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Condition {
    pub process: ProcessState,
    /// Set from the announcement of a leave until the node joins again.
    pub absence: Option<Absence>,
    /// Whether an action keeps the process down.
    pub is_killed: bool,
    /// Whether the application has started, but does no work.
    pub hangs: bool,
    /// The scopes of its pauses.
    pub paused: Scopes,
    /// All parts that do not run. For example, a hang halts the application, and if that sends the
    /// heartbeats, it halts the whole process.
    pub halted: Parts,
    /// Whether its protocol does not run because the application hangs or starts. Unlike a paused
    /// node, it then takes no part in decisions.
    pub is_frozen: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ProcessState {
    #[default]
    Running,
    /// The process runs, but its application is not ready yet.
    Starting,
    Down {
        refuses_connections: bool,
        reason: StopReason,
    },
}

/// Why a process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// It has crashed, or a restart or fencing has ended it because it had failed.
    Failure,
    /// A restart or fencing has ended it because of a false positive.
    FalsePositive,
    /// The node has left as planned.
    Left,
    /// The node is no member yet.
    NotJoined,
}

/// Why a node is away as planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Absence {
    Left,
    NotJoined,
}

impl Condition {
    #[inline]
    pub(crate) fn is_down(self) -> bool {
        matches!(self.process, ProcessState::Down { .. })
    }

    pub(crate) fn is_starting(self) -> bool {
        self.process == ProcessState::Starting
    }

    pub(crate) fn refuses_connections(self) -> bool {
        matches!(self.process, ProcessState::Down { refuses_connections: true, .. })
    }

    /// Whether the node works, even if it is paused. Only then is it wrong to consider it dead.
    #[inline]
    pub(crate) fn is_live(self) -> bool {
        self.process == ProcessState::Running && !self.hangs && self.absence.is_none()
    }

    /// Whether the node is down or hangs, although neither a plan nor an action wants that.
    pub(crate) fn is_broken(self) -> bool {
        (self.is_down() || self.hangs) && self.absence.is_none() && !self.is_killed
    }

    /// Whether the node is away as planned, and its process has stopped.
    pub(crate) fn has_departed(self) -> bool {
        self.absence.is_some() && self.is_down()
    }

    /// Whether the node can observe, vote and lead.
    #[inline]
    pub(crate) fn takes_part(self) -> bool {
        !self.is_down() && !self.is_frozen
    }
}

/// A node gets another condition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    pub node: NodeId,
    pub before: Condition,
    pub after: Condition,
}

impl Change {
    /// Most changes are of this kind, and cannot affect a verdict.
    pub(crate) fn is_only_about_pauses(self) -> bool {
        Condition { paused: self.after.paused, halted: self.after.halted, ..self.before }
            == self.after
    }

    /// Whether something becomes true: `change.begins(Condition::is_down)`.
    pub(crate) fn begins(self, holds: impl Fn(Condition) -> bool) -> bool {
        !holds(self.before) && holds(self.after)
    }

    /// Whether something is no longer true.
    pub(crate) fn ends(self, holds: impl Fn(Condition) -> bool) -> bool {
        holds(self.before) && !holds(self.after)
    }

    /// What this adds to the number of nodes of which something is true: 1, 0 or -1.
    pub(crate) fn difference(self, holds: impl Fn(Condition) -> bool) -> i32 {
        i32::from(holds(self.after)) - i32::from(holds(self.before))
    }
}

/// A set of kinds of pauses, with one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Scopes(u8);

impl Scopes {
    pub(crate) fn contains(self, scope: PauseScope) -> bool {
        self.0 & (1 << scope as u8) != 0
    }

    pub(super) fn insert(&mut self, scope: PauseScope) {
        self.0 |= 1 << scope as u8;
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = PauseScope> {
        PauseScope::ALL.into_iter().filter(move |scope| self.contains(*scope))
    }
}

/// A set of parts of a process, with one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Parts(u8);

impl Parts {
    pub(crate) fn contains(self, part: ProcessPart) -> bool {
        self.0 & (1 << part as u8) != 0
    }

    pub(super) fn insert(&mut self, part: ProcessPart) {
        self.0 |= 1 << part as u8;
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = ProcessPart> {
        ProcessPart::ALL.into_iter().filter(move |part| self.contains(*part))
    }
}
