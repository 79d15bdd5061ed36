//! Which nodes the cluster has marked down. That is behaviour of the cluster, so this module does
//! not ask whether a verdict is right.
//!
//! A *vote* is one node's call to mark a subject down. Each opinion "dead" is a vote, unless the
//! protocol casts the votes itself, as a quorum or a leader does. A vote ends when its node
//! withdraws it, forgets the subject, or crashes.
//!
//! There is one rule, in `update`: a subject is marked down while it has enough votes of those who
//! decide *now*. While nobody can decide, its verdict stands. For example:
//!
//! ```text
//! m0 considers n3 dead          n3 is marked down
//! m0 crashes                    nobody can decide, so n3 stays marked down
//! the standby m1 takes over     m1 trusts all nodes at first, so n3 is marked up
//! ```

mod deciders;
mod votes;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

use crate::protocol::{Authority, FollowedMembers, NodeId, NodeMap, NodeRole, Pair, Properties};
use crate::run_facts::RunFacts;
use crate::truth::Change;
use deciders::Deciders;
use votes::Votes;

/// The verdicts on all subjects.
pub(crate) struct Verdicts {
    authority: Authority,
    followed: Rc<FollowedMembers>,
    pub deciders: Deciders,
    pub votes: Votes,
    /// The subjects against which each frozen node votes. These votes count again when it works.
    frozen_votes: BTreeMap<NodeId, BTreeSet<NodeId>>,
    by_subject: Vec<Verdict>,
    /// All nodes that have ever voted. Others can crash without a search for their votes.
    voters: NodeMap<()>,
    /// The subjects whose deciders have changed at this instant.
    outdated: Vec<NodeId>,
    /// Whether that applies to all subjects.
    are_all_outdated: bool,
    /// Whether a node that was frozen has yet to read what has waited for it. That may withdraw its
    /// old votes, so nobody is marked down meanwhile.
    pub awaits_thawed_node: bool,
    /// What the listeners have not been told yet.
    pub news: VecDeque<(NodeId, VerdictNews)>,
}

#[derive(Clone, Copy, Default)]
struct Verdict {
    is_marked_down: bool,
    is_decidable: bool,
}

/// What has changed for a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VerdictNews {
    MarkedDown,
    MarkedUp,
    /// Whether anybody can decide about it from now on. Before the run, nobody can.
    Decidable(bool),
}

impl Verdicts {
    /// Memory in bytes per node: its verdict, the number of its observers, and its votes.
    pub(crate) const BYTES_PER_NODE: usize =
        size_of::<Verdict>() + size_of::<u32>() + size_of::<usize>();

    pub(crate) fn new(facts: &RunFacts, properties: &Properties) -> Verdicts {
        let cluster = facts.node_order.cluster();
        let votes = if properties.has_tables() {
            Votes::dense(Rc::clone(&facts.followed), cluster.members)
        } else {
            Votes::sparse()
        };
        Verdicts {
            authority: properties.authority,
            followed: Rc::clone(&facts.followed),
            deciders: Deciders::new(facts.clone(), properties),
            votes,
            frozen_votes: BTreeMap::new(),
            by_subject: vec![Verdict::default(); properties.subjects(cluster) as usize],
            voters: NodeMap::table(),
            outdated: Vec::new(),
            are_all_outdated: true,
            awaits_thawed_node: false,
            news: VecDeque::new(),
        }
    }

    #[inline]
    pub(crate) fn is_marked_down(&self, node: NodeId) -> bool {
        self.by_subject.get(node.index()).is_some_and(|verdict| verdict.is_marked_down)
    }

    /// False while the monitor is dead, for example, or the quorum is lost.
    pub(crate) fn is_decidable(&self, subject: NodeId) -> bool {
        self.by_subject[subject.index()].is_decidable
    }

    /// Marks a subject down or up, if that is due.
    fn update(&mut self, subject: NodeId) {
        let verdict = self.by_subject[subject.index()];
        let awaits_election = self.authority == Authority::Leader && self.deciders.leader.is_none();
        let stands =
            verdict.is_marked_down && (awaits_election || !self.deciders.can_vote(subject));

        let is_marked_down = stands || self.has_enough_votes(subject);
        if self.awaits_thawed_node && is_marked_down && !verdict.is_marked_down {
            self.outdated.push(subject);
        } else if is_marked_down != verdict.is_marked_down {
            self.by_subject[subject.index()].is_marked_down = is_marked_down;
            let news = if is_marked_down { VerdictNews::MarkedDown } else { VerdictNews::MarkedUp };
            self.news.push_back((subject, news));
        }
    }

    #[inline]
    fn has_enough_votes(&self, subject: NodeId) -> bool {
        let has_voted = |observer| self.votes.contains(Pair { observer, subject });
        let count = self.votes.count(subject);
        match self.authority {
            Authority::Leader => self.deciders.leader.is_some_and(has_voted),
            Authority::Majority => count >= majority_of(self.deciders.members_besides(subject)),
            Authority::FirstObserver | Authority::Protocol => count > 0,
        }
    }

    /// Other nodes than before decide about a subject.
    fn deciders_changed(&mut self, subject: NodeId) {
        let is_decidable = self.deciders.are_enough_for(subject);
        if is_decidable != self.is_decidable(subject) {
            self.by_subject[subject.index()].is_decidable = is_decidable;
            self.news.push_back((subject, VerdictNews::Decidable(is_decidable)));
        }
        self.update(subject);
    }

    /// A node votes against a subject, or withdraws its vote.
    #[inline]
    pub(crate) fn vote(&mut self, pair: Pair, is_dead: bool) {
        // Nobody decides about a coordinator, for example.
        let Some(&verdict) = self.by_subject.get(pair.subject.index()) else { return };
        self.set_vote(pair, is_dead);
        if is_dead != verdict.is_marked_down {
            self.update(pair.subject);
        }
    }

    #[inline]
    fn set_vote(&mut self, pair: Pair, is_dead: bool) {
        // Even a frozen node learns who is away when its process starts.
        match self.frozen_votes.get_mut(&pair.observer) {
            Some(subjects) if is_dead => _ = subjects.insert(pair.subject),
            Some(subjects) => _ = subjects.remove(&pair.subject),
            None if is_dead => {
                self.voters.get_or_default(pair.observer);
                self.votes.insert(pair);
            }
            None => self.votes.remove(pair),
        }
    }

    /// In gossip: the same as [`Self::vote`] against the subject of each entry of a table.
    pub(crate) fn add_votes(&mut self, observer: NodeId, entries: &[usize]) {
        // No subject needs fewer votes, so most votes need no closer look.
        let fewest_needed = match self.authority {
            Authority::Majority => majority_of(self.deciders.with_role(NodeRole::Member) - 1),
            _ => 1,
        };
        self.voters.get_or_default(observer);
        for &entry in entries {
            let subject = self.followed.member_at(entry);
            let count = self.votes.insert(Pair { observer, subject });
            if count >= fewest_needed && !self.is_marked_down(subject) {
                self.update(subject);
            }
        }
    }

    /// The opposite of [`Self::add_votes`].
    pub(crate) fn remove_votes(&mut self, observer: NodeId, entries: &[usize]) {
        for &entry in entries {
            let subject = self.followed.member_at(entry);
            self.votes.remove(Pair { observer, subject });
            if self.is_marked_down(subject) {
                self.update(subject);
            }
        }
    }

    /// An observer forgets a subject, because it begins to watch it (1), ceases to (-1), or begins
    /// anew (0).
    pub(crate) fn watching_changed(&mut self, pair: Pair, difference: i32) {
        self.set_vote(pair, false);
        if !self.frozen_votes.contains_key(&pair.observer) {
            self.deciders.watching_changed(pair.subject, difference);
        }
        self.deciders_changed(pair.subject);
    }

    /// A node has a new condition. Until now, it has watched these subjects. No verdict changes
    /// before [`Self::settle`].
    pub(crate) fn condition_changed(&mut self, change: Change, watched: &[NodeId]) {
        let observer = change.node;
        self.deciders.condition_changed(change, watched);
        self.outdated.extend(watched);
        self.are_all_outdated |=
            self.authority == Authority::Majority || self.deciders.are_scarce(observer);

        // Take the votes of the node away, and give them back unless its process has ended.
        let mut subjects = self.frozen_votes.remove(&observer).unwrap_or_default();
        if self.voters.contains(observer) {
            subjects.extend(self.votes.subjects_of(observer));
        }
        if change.after.is_frozen {
            self.frozen_votes.insert(observer, BTreeSet::new());
        }
        for subject in subjects {
            let pair = Pair { observer, subject };
            self.votes.remove(pair);
            self.set_vote(pair, !change.after.is_down());
            self.outdated.push(subject);
        }
    }

    /// No verdict changes before [`Self::settle`].
    pub(crate) fn set_leader(&mut self, leader: Option<NodeId>) {
        if self.authority == Authority::Leader && leader != self.deciders.leader {
            self.deciders.leader = leader;
            self.are_all_outdated = true;
        }
    }

    /// All nodes have their new conditions and roles, so the verdicts can follow.
    pub(crate) fn settle(&mut self) {
        let mut outdated = std::mem::take(&mut self.outdated);
        if std::mem::take(&mut self.are_all_outdated) {
            outdated = (0..self.by_subject.len() as u32).map(NodeId).collect();
        }
        for subject in outdated {
            self.deciders_changed(subject);
        }
    }
}

#[inline]
fn majority_of(voters: u32) -> u32 {
    voters / 2 + 1
}
