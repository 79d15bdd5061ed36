//! Who takes part in decisions at present, and whether those are enough.

use crate::protocol::{Cluster, NeededToDecide, NodeId, NodeRole, Properties};
use crate::run_facts::RunFacts;
use crate::truth::{Change, Condition};

/// Counts the nodes that take part: those that are neither down nor frozen.
pub(crate) struct Deciders {
    facts: RunFacts,
    cluster: Cluster,
    needed: NeededToDecide,
    /// How many nodes of each role take part.
    by_role: [u32; NodeRole::ALL.len()],
    /// How many of them watch each subject. Empty if any node can have an opinion of any other.
    watchers: Vec<u32>,
    /// The leader, if it has the authority.
    pub(super) leader: Option<NodeId>,
}

impl Deciders {
    pub(super) fn new(facts: RunFacts, properties: &Properties) -> Deciders {
        let cluster = facts.node_order.cluster();
        let watched =
            if properties.watches.are_individual() { properties.subjects(cluster) } else { 0 };
        Deciders {
            facts,
            cluster,
            needed: properties.needed_to_decide,
            by_role: NodeRole::ALL.map(|role| cluster.range(role).len() as u32),
            watchers: vec![0; watched as usize],
            leader: None,
        }
    }

    /// Whether enough nodes take part to decide about a subject.
    pub(super) fn are_enough_for(&self, subject: NodeId) -> bool {
        if self.leader.is_some() {
            return true;
        }
        // Members that watch a monitor need no quorum.
        let needed =
            if self.cluster.is_member(subject) { self.needed } else { NeededToDecide::default() };
        self.observers_of(subject) >= needed.observers
            && needed.of_role.is_none_or(|(count, role)| self.with_role(role) >= count)
    }

    /// Whether those who cast the votes on a subject take part. The global monitor of a hierarchy
    /// can withdraw its vote even if no coordinator is left to watch the subject.
    pub(super) fn can_vote(&self, subject: NodeId) -> bool {
        match self.needed.of_role {
            Some((count, NodeRole::Global)) => self.with_role(NodeRole::Global) >= count,
            _ => self.are_enough_for(subject),
        }
    }

    pub(crate) fn observers_of(&self, subject: NodeId) -> u32 {
        match self.watchers.get(subject.index()) {
            Some(&watchers) => watchers,
            None => self.members_besides(subject) + self.with_role(NodeRole::Monitor),
        }
    }

    #[inline]
    pub(super) fn with_role(&self, role: NodeRole) -> u32 {
        self.by_role[role as usize]
    }

    #[inline]
    pub(crate) fn members_besides(&self, member: NodeId) -> u32 {
        self.with_role(NodeRole::Member) - u32::from(self.facts.truth().of(member).takes_part())
    }

    /// Whether so few nodes have the role of `node` that one more or less can decide whether they
    /// are enough. One of them may be the subject, which does not count.
    pub(super) fn are_scarce(&self, node: NodeId) -> bool {
        let role = self.cluster.role(node);
        match self.needed.of_role {
            Some((count, needed_role)) if needed_role == role => {
                self.with_role(role).abs_diff(count) <= 1
            }
            _ => self.watchers.is_empty() && self.with_role(role) <= self.needed.observers + 1,
        }
    }

    /// An observer that takes part begins (1) or ceases (-1) to watch a subject.
    pub(super) fn watching_changed(&mut self, subject: NodeId, difference: i32) {
        add(&mut self.watchers[subject.index()], difference);
    }

    /// A node has a new condition. Until now, it has watched these subjects.
    pub(super) fn condition_changed(&mut self, change: Change, watched: &[NodeId]) {
        let difference = change.difference(Condition::takes_part);
        add(&mut self.by_role[self.cluster.role(change.node) as usize], difference);
        for subject in watched {
            add(&mut self.watchers[subject.index()], difference);
        }
    }
}

fn add(count: &mut u32, difference: i32) {
    *count = count.checked_add_signed(difference).expect("no count is negative");
}
