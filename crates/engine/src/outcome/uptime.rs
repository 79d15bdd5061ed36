//! Which nodes are up and watched, and for how long. Rates are counts divided by these times.
//!
//! A *subject* is a node that is meant to be watched, and a *pair* is an observer with one of its
//! subjects. Before any number changes, the time since the last change is added to the sums. For
//! example, if one of 10 subjects crashes after 60 s of a run of 100 s, they were up for 10 × 60 +
//! 9 × 40 = 960 node-seconds.

use hbsim_base::units::{Span, Time};

use super::run_outcome::Outcome;
use crate::protocol::{Cluster, NodeId, NodeRole, Properties, Watches};

/// The part of the time from `start` to `end` that is after the warm-up.
#[inline]
pub(super) fn counted_span(count_from: Time, start: Time, end: Time) -> Span {
    let start = start.max(count_from);
    if end > start { end - start } else { Span::ZERO }
}

/// The present numbers of nodes and pairs, and their sums over time.
pub(crate) struct Uptime {
    cluster: Cluster,
    /// Only nodes below this number are subjects.
    subjects: u32,
    down: Vec<bool>,
    pub(super) subjects_up: u32,
    /// The number of pairs of an observer and a subject that are both up.
    pairs_up: u64,
    /// Whether a pair only counts while its observer watches its subject.
    /// Otherwise, the topology gives the number of pairs in advance.
    pairs_are_watched: bool,
    /// How many observers that are up watch each subject; empty if the topology does not use
    /// detectors.
    observer_counts: Vec<u32>,
    /// The number of subjects without an observer.
    unwatched_subjects: u64,
    /// How many of them are up.
    unwatched_up: u32,
    elects_leader: bool,
    /// The end of the warm-up.
    count_from: Time,
    /// Until when the following times have been added up.
    counted_until: Time,
    /// The sum of `subjects_up` over time.
    node_nanos: u128,
    /// The sum of `unwatched_up` over time.
    unwatched_node_nanos: u128,
    /// The sum of `pairs_up` over time.
    pair_nanos: u128,
    /// The sum of `unwatched_subjects` over time.
    unmonitored_nanos: u128,
}

impl Uptime {
    pub(super) fn new(cluster: Cluster, properties: &Properties, count_from: Time) -> Uptime {
        let subjects = properties.subjects(cluster);
        let pairs = properties.counted_pairs(cluster);
        // Only observers with a detector for individual nodes say whom they watch. Where they do,
        // all subjects begin without an observer. Elsewhere, observers are not counted.
        let unwatched = match properties.watches {
            Watches::Groups(_) | Watches::Some(_) => subjects,
            Watches::Nobody | Watches::AllMembers => 0,
        };
        Uptime {
            cluster,
            subjects,
            down: vec![false; cluster.nodes() as usize],
            subjects_up: subjects,
            pairs_up: pairs.unwrap_or(0),
            pairs_are_watched: pairs.is_none(),
            observer_counts: vec![0; unwatched as usize],
            unwatched_subjects: unwatched.into(),
            unwatched_up: unwatched,
            elects_leader: properties.elects_leader,
            count_from,
            counted_until: Time::ZERO,
            node_nanos: 0,
            unwatched_node_nanos: 0,
            pair_nanos: 0,
            unmonitored_nanos: 0,
        }
    }

    /// Whether the process of a node is gone.
    #[inline]
    pub(crate) fn is_down(&self, node: NodeId) -> bool {
        self.down[node.index()]
    }

    /// A node crashes. `pairs` pairs are no longer up, in addition to those in which an observer
    /// watches the node.
    pub(super) fn node_crashed(&mut self, node: NodeId, pairs: u64, now: Time) {
        self.add_time_until(now);
        self.down[node.index()] = true;
        self.subjects_up -= u32::from(node.0 < self.subjects);
        self.unwatched_up -= u32::from(self.is_unwatched(node));
        self.pairs_up -= pairs + self.watched_pairs_of(node);
    }

    /// A node restarts, which undoes [`Self::node_crashed`].
    pub(super) fn node_restarted(&mut self, node: NodeId, pairs: u64, now: Time) {
        self.add_time_until(now);
        self.down[node.index()] = false;
        self.subjects_up += u32::from(node.0 < self.subjects);
        self.unwatched_up += u32::from(self.is_unwatched(node));
        self.pairs_up += pairs + self.watched_pairs_of(node);
    }

    /// Whether the crash of an observer would leave a subject without any. False where observers
    /// are not counted.
    pub(super) fn has_at_most_one_observer(&self, subject: NodeId) -> bool {
        self.observer_counts.get(subject.index()).is_some_and(|observers| *observers <= 1)
    }

    /// The run ends.
    pub(super) fn finish(&mut self, end: Time, outcome: &mut Outcome) {
        self.add_time_until(end);
        outcome.node_nanos = self.node_nanos;
        outcome.unwatched_node_nanos = self.unwatched_node_nanos;
        outcome.pair_nanos = self.pair_nanos;
        outcome.unmonitored_nanos =
            (!self.observer_counts.is_empty()).then_some(self.unmonitored_nanos);
    }

    /// An observer starts to watch a subject.
    pub(super) fn add_observer(&mut self, subject: NodeId, now: Time) {
        let Some(observers) = self.observer_counts.get(subject.index()).copied() else { return };
        self.add_time_until(now);
        self.observer_counts[subject.index()] = observers + 1;
        self.unwatched_subjects -= u64::from(observers == 0);
        self.unwatched_up -= u32::from(observers == 0 && !self.down[subject.index()]);
        self.pairs_up += u64::from(self.pairs_are_watched && !self.down[subject.index()]);
    }

    /// An observer stops watching a subject.
    pub(super) fn remove_observer(&mut self, subject: NodeId, now: Time) {
        let Some(observers) = self.observer_counts.get(subject.index()).copied() else { return };
        self.add_time_until(now);
        self.observer_counts[subject.index()] = observers - 1;
        self.unwatched_subjects += u64::from(observers == 1);
        self.unwatched_up += u32::from(observers == 1 && !self.down[subject.index()]);
        self.pairs_up -= u64::from(self.pairs_are_watched && !self.down[subject.index()]);
    }

    /// Whether `node` should have an observer, but has none.
    pub(super) fn is_unwatched(&self, node: NodeId) -> bool {
        self.observer_counts.get(node.index()) == Some(&0)
    }

    /// Whether a process is up that could declare `node` dead.
    pub(super) fn has_living_observer(&self, node: NodeId) -> bool {
        let have_all_crashed = |role| {
            let mut nodes = self.cluster.nodes_with_role(role);
            !self.cluster.range(role).is_empty() && nodes.all(|node| self.is_down(node))
        };
        if self.cluster.is_member(node)
            && (have_all_crashed(NodeRole::Monitor) || have_all_crashed(NodeRole::Global))
        {
            return false;
        }

        // Followers watch their leader without a detector, and some protocols need none at all.
        if self.elects_leader || self.observer_counts.is_empty() {
            // Any subject that is up will do, except for the node itself.
            return self.subjects_up > u32::from(!self.is_down(node));
        }
        !self.is_unwatched(node)
    }

    /// Whether the crash or the restart of `node` can have changed [`Self::has_living_observer`]
    /// for nodes that it does not watch.
    pub(super) fn may_be_last_observer(&self, node: NodeId) -> bool {
        // Where any other member can observe, a crashed node needs one member that is up. A hung
        // node is up itself, so it needs two. With more than two, nothing has changed for either.
        !self.cluster.is_member(node) || self.subjects_up <= 2
    }

    /// How many observers watch `node`, if these pairs count.
    fn watched_pairs_of(&self, node: NodeId) -> u64 {
        match self.observer_counts.get(node.index()) {
            Some(&observers) if self.pairs_are_watched => u64::from(observers),
            _ => 0,
        }
    }

    /// Adds up the time until `now` during which nodes and pairs were up.
    fn add_time_until(&mut self, now: Time) {
        let nanos = u128::from(counted_span(self.count_from, self.counted_until, now).nanos());
        self.counted_until = now;
        self.node_nanos += nanos * u128::from(self.subjects_up);
        // Followers watch their leader without a detector.
        if !self.elects_leader {
            self.unwatched_node_nanos += nanos * u128::from(self.unwatched_up);
        }
        self.pair_nanos += nanos * u128::from(self.pairs_up);
        self.unmonitored_nanos += nanos * u128::from(self.unwatched_subjects);
    }
}
