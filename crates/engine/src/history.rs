//! What happened to each node in a run, as periods of time. Timelines are drawn from this, and
//! the results of clients are computed from it.
//!
//! For example, a node that is paused from 10 s to 20 s may have the periods `Paused` for 10..20
//! and `MarkedDown` for 15..21. The same facts are also kept as four changes, at 10, 15, 20 and
//! 21 s, each with all statuses that hold from then on.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use hbsim_base::units::Time;
use smallvec::SmallVec;

use crate::protocol::{
    Degradation, FaultId, FollowedMembers, NetworkPartition, NodeId, Pair, PauseScope,
};
use crate::truth::{Change, Condition, ProcessState, StopReason};

/// Something that is true of a node for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// A partition separates it from the rest of the cluster.
    CutOff,
    /// This fault makes its links, also those to clients, lose packets, or slows them down.
    Degraded(FaultId),
    /// The process or its application is paused.
    Paused(PauseScope),
    /// It does no work.
    Hung,
    /// The process is gone.
    Crashed {
        /// Whether the host answers "connection refused".
        refuses_connections: bool,
        /// Why it is gone.
        reason: StopReason,
    },
    /// Its application is starting.
    Starting,
    /// The cluster has marked it down.
    MarkedDown,
    /// It has taken over as the leader, and has not stepped down.
    Leading,
}

/// The periods of all nodes. One that has not ended lasts until [`Time::AFTER_ANY_RUN`].
#[derive(Clone, Debug, Default)]
pub struct History {
    nodes: BTreeMap<NodeId, NodeHistory>,
    /// All changes of status in the order of time. The requests that wait at each node are
    /// computed from them during the run.
    changes: Vec<StatusChange>,
    /// All partitions, also those that only break some links.
    partitions: BTreeMap<FaultId, PastPartition>,
    /// All degradations, also those of single links, which give no node [`Status::Degraded`].
    pub(crate) degradations: BTreeMap<FaultId, PastDegradation>,
    /// By subject: when each monitor has voted to mark it down.
    pub(crate) votes_of_monitors: BTreeMap<NodeId, Vec<(Time, NodeId)>>,
    /// The surges of requests that have not ended, each as a multiple of the usual rate.
    surges: BTreeMap<FaultId, f64>,
    /// From each of these times on, clients send this multiple of their usual rate.
    pub load_factors: Vec<(Time, f64)>,
    /// When a node was marked down although it was live.
    pub wrong_verdicts: BTreeSet<(NodeId, Time)>,
    /// When a node was marked down again, because the votes against it lost and regained their
    /// majority during one silence. That is no new false positive.
    pub flickers: BTreeSet<(NodeId, Time)>,
    /// The members whose heartbeats are simulated, and that can therefore be marked down. A large
    /// gossip cluster only follows a sample.
    pub followed: FollowedMembers,
}

/// A partition, and when it was active.
#[derive(Clone, Debug)]
pub(crate) struct PastPartition {
    pub period: Range<Time>,
    pub partition: Arc<NetworkPartition>,
    /// The node that it isolates, if it names no sides.
    pub node: Option<NodeId>,
}

/// A degradation, and when it was active.
#[derive(Clone, Debug)]
pub(crate) struct PastDegradation {
    pub period: Range<Time>,
    pub degradation: Arc<Degradation>,
    /// The node whose links it degrades, if it names no links.
    pub node: Option<NodeId>,
}

/// All that is true of a node from a time on.
#[derive(Clone, Debug)]
pub(crate) struct StatusChange {
    pub time: Time,
    pub node: NodeId,
    pub statuses: SmallVec<Status, USUAL_STATUSES>,
}

/// Few nodes have more statuses at once.
const USUAL_STATUSES: usize = 4;

#[derive(Clone, Debug, Default)]
struct NodeHistory {
    /// In the order in which they began.
    periods: Vec<(Status, Range<Time>)>,
    /// The positions of the periods that have not ended.
    open: Vec<usize>,
    /// The number of partitions that cut the node off now.
    isolating_partitions: i32,
}

impl History {
    pub(crate) fn new(followed: &FollowedMembers) -> History {
        History { followed: followed.clone(), ..History::default() }
    }

    /// The nodes to which something happened, each with its periods.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &[(Status, Range<Time>)])> {
        self.nodes.iter().map(|(node, history)| (*node, &history.periods[..]))
    }

    /// The periods of one node, in the order in which they began.
    pub fn of(&self, node: NodeId) -> &[(Status, Range<Time>)] {
        self.nodes.get(&node).map_or(&[], |history| &history.periods)
    }

    /// When the cluster had marked a node down.
    pub fn marked_down(&self, node: NodeId) -> impl Iterator<Item = &Range<Time>> {
        self.of(node)
            .iter()
            .filter(|(status, _)| *status == Status::MarkedDown)
            .map(|(_, period)| period)
    }

    pub(crate) fn changes(&self) -> &[StatusChange] {
        &self.changes
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = &PastPartition> {
        self.partitions.values()
    }

    /// The partitions, degradations and surges that have not ended.
    pub(crate) fn open_faults(&self) -> impl Iterator<Item = FaultId> {
        let partitions = self.partitions.iter().map(|(id, past)| (id, &past.period));
        let degradations = self.degradations.iter().map(|(id, past)| (id, &past.period));
        let open =
            partitions.chain(degradations).filter(|(_, period)| period.end == Time::AFTER_ANY_RUN);
        open.map(|(id, _)| id).chain(self.surges.keys()).copied()
    }

    pub(crate) fn begin_partition(
        &mut self,
        id: FaultId,
        partition: &Arc<NetworkPartition>,
        node: Option<NodeId>,
        now: Time,
    ) {
        let period = now..Time::AFTER_ANY_RUN;
        self.partitions.insert(id, PastPartition { period, partition: partition.clone(), node });
    }

    pub(crate) fn end_partition(&mut self, id: FaultId, now: Time) {
        if let Some(past) = self.partitions.get_mut(&id) {
            past.period.end = now;
        }
    }

    pub(crate) fn begin_degradation(
        &mut self,
        id: FaultId,
        degradation: &Arc<Degradation>,
        node: Option<NodeId>,
        now: Time,
    ) {
        let period = now..Time::AFTER_ANY_RUN;
        self.degradations
            .insert(id, PastDegradation { period, degradation: degradation.clone(), node });
    }

    pub(crate) fn end_degradation(&mut self, id: FaultId, now: Time) {
        if let Some(past) = self.degradations.get_mut(&id) {
            past.period.end = now;
        }
    }

    /// A monitor votes to mark a subject down.
    #[cold]
    pub(crate) fn note_vote(&mut self, pair: Pair, now: Time) {
        self.votes_of_monitors.entry(pair.subject).or_default().push((now, pair.observer));
    }

    pub(crate) fn begin_surge(&mut self, id: FaultId, factor: f64, now: Time) {
        self.surges.insert(id, factor);
        self.push_load_factor(now);
    }

    pub(crate) fn end_surge(&mut self, id: FaultId, now: Time) {
        self.surges.remove(&id);
        self.push_load_factor(now);
    }

    fn push_load_factor(&mut self, now: Time) {
        // Surges add up: the factors 2 and 3 together give 1 + 1 + 2 = 4 times the usual rate.
        let extra: f64 = self.surges.values().map(|factor| factor - 1.0).sum();
        self.load_factors.push((now, 1.0 + extra));
    }

    /// The statuses of a process follow its condition.
    pub(crate) fn condition_changed(&mut self, change: Change, now: Time) {
        let history = self.nodes.entry(change.node).or_default();
        let statuses = statuses_of(change.after);
        for old in statuses_of(change.before) {
            if !statuses.contains(&old) {
                history.end(old, now);
            }
        }
        if change.after.is_down() {
            history.end(Status::Leading, now);
        }
        for status in statuses {
            history.begin(status, now);
        }
        self.changes.push(history.snapshot(change.node, now));
    }

    /// Any other status begins (`true`) or ends. A node is cut off while any partition does that.
    pub(crate) fn set(&mut self, node: NodeId, status: Status, mut holds: bool, now: Time) {
        if !holds && !self.nodes.contains_key(&node) {
            return;
        }
        let history = self.nodes.entry(node).or_default();
        if status == Status::CutOff {
            history.isolating_partitions += if holds { 1 } else { -1 };
            holds = history.isolating_partitions > 0;
        }

        if holds {
            history.begin(status, now);
        } else {
            history.end(status, now);
        }
        self.changes.push(history.snapshot(node, now));
    }
}

fn statuses_of(condition: Condition) -> SmallVec<Status, USUAL_STATUSES> {
    let mut statuses = SmallVec::from_iter(condition.paused.iter().map(Status::Paused));
    match condition.process {
        ProcessState::Running if condition.hangs => statuses.push(Status::Hung),
        ProcessState::Running => (),
        ProcessState::Starting => statuses.push(Status::Starting),
        ProcessState::Down { refuses_connections, reason } => {
            statuses.push(Status::Crashed { refuses_connections, reason })
        }
    }
    statuses
}

impl NodeHistory {
    fn open_statuses(&self) -> impl Iterator<Item = Status> {
        self.open.iter().map(|position| self.periods[*position].0)
    }

    fn snapshot(&self, node: NodeId, time: Time) -> StatusChange {
        StatusChange { time, node, statuses: self.open_statuses().collect() }
    }

    /// A status begins, unless the node has it already.
    fn begin(&mut self, status: Status, now: Time) {
        if !self.open_statuses().any(|open| open == status) {
            self.open.push(self.periods.len());
            self.periods.push((status, now..Time::AFTER_ANY_RUN));
        }
    }

    fn end(&mut self, status: Status, now: Time) {
        let found = self.open_statuses().position(|open| open == status);
        if let Some(index) = found {
            let (_, period) = &mut self.periods[self.open.remove(index)];
            period.end = now;
        }
    }
}
