//! Which nodes are up and watched, and for how long. Rates are counts divided by these times.
//!
//! A *subject* is a node that is meant to be watched, and a *pair* is an observer with one of its
//! subjects. Each number of subjects or pairs is a [`Gauge`], which also sums it over time.

use hbsim_base::units::{Span, Time};

use super::gauge::Gauge;
use super::run_outcome::Outcome;
use crate::protocol::{Cluster, NodeId, NodeRole, Properties, Watches};

/// The present numbers of nodes and pairs, and their sums over time.
pub(crate) struct Uptime {
    cluster: Cluster,
    /// Only nodes below this number are subjects.
    subjects: u32,
    elects_leader: bool,
    /// Whether a pair only counts while its observer watches its subject.
    /// Otherwise, the topology gives the number of pairs in advance.
    pairs_are_watched: bool,

    down: Vec<bool>,
    /// How many observers that are up watch each subject; empty if the topology does not use
    /// detectors.
    observer_counts: Vec<u32>,

    subjects_up: Gauge,
    /// The pairs whose observer and subject are both up.
    pairs_up: Gauge,
    /// The subjects without an observer.
    unwatched: Gauge,
    /// Those of them that are up.
    unwatched_up: Gauge,
}

impl Uptime {
    pub(super) fn new(cluster: Cluster, properties: &Properties, count_from: Time) -> Uptime {
        let subjects = properties.subjects(cluster);
        let given_pairs = properties.counted_pairs(cluster);
        // Only observers with a detector for individual nodes say whom they watch. Where they do,
        // all subjects begin without an observer. Elsewhere, observers are not counted.
        let tracked_subjects = match properties.watches {
            Watches::Groups(_) | Watches::Some(_) => subjects,
            Watches::Nobody | Watches::AllMembers => 0,
        };
        Uptime {
            cluster,
            subjects,
            elects_leader: properties.elects_leader,
            pairs_are_watched: given_pairs.is_none(),
            down: vec![false; cluster.nodes() as usize],
            observer_counts: vec![0; tracked_subjects as usize],
            subjects_up: Gauge::new(subjects.into(), count_from),
            pairs_up: Gauge::new(given_pairs.unwrap_or(0), count_from),
            unwatched: Gauge::new(tracked_subjects.into(), count_from),
            unwatched_up: Gauge::new(tracked_subjects.into(), count_from),
        }
    }

    fn counts_observers(&self) -> bool {
        !self.observer_counts.is_empty()
    }

    /// Whether the process of a node is gone.
    #[inline]
    pub(crate) fn is_down(&self, node: NodeId) -> bool {
        self.down[node.index()]
    }

    #[inline]
    pub(super) fn subjects_up(&self) -> u32 {
        self.subjects_up.value() as u32
    }

    #[inline]
    pub(super) fn subjects_up_besides(&self, subject: NodeId) -> u32 {
        if self.is_down(subject) {
            self.subjects_up()
        } else {
            self.subjects_up().saturating_sub(1)
        }
    }

    /// A node crashes or restarts. The pairs in which an observer watches it go down or up with it.
    /// Where the topology gives the number of pairs instead, the caller passes those of the node.
    pub(super) fn set_down(&mut self, node: NodeId, is_down: bool, mut pairs: u64, now: Time) {
        self.down[node.index()] = is_down;

        let change = if is_down { -1 } else { 1 };
        if node.0 < self.subjects {
            self.subjects_up.add(change, now);
        }
        if self.is_unwatched(node) {
            self.unwatched_up.add(change, now);
        }
        if self.pairs_are_watched
            && let Some(&observers) = self.observer_counts.get(node.index())
        {
            pairs += u64::from(observers);
        }
        self.pairs_up.add(change * pairs as i64, now);
    }

    /// One observer starts or stops watching a subject.
    pub(super) fn set_watching(&mut self, subject: NodeId, is_watching: bool, now: Time) {
        let Some(observers) = self.observer_counts.get_mut(subject.index()) else { return };
        let was_unwatched = *observers == 0;
        if is_watching {
            *observers += 1;
        } else {
            *observers -= 1;
        }
        let is_unwatched = *observers == 0;

        let change = if is_watching { 1 } else { -1 };
        let is_up = !self.is_down(subject);
        if is_up && self.pairs_are_watched {
            self.pairs_up.add(change, now);
        }
        if is_unwatched != was_unwatched {
            self.unwatched.add(-change, now);
            if is_up {
                self.unwatched_up.add(-change, now);
            }
        }
    }

    /// The run ends.
    pub(super) fn finish(&self, end: Time, outcome: &mut Outcome) {
        outcome.node_nanos = self.subjects_up.nanos_until(end);
        outcome.pair_nanos = self.pairs_up.nanos_until(end);
        // Followers watch their leader without a detector, so it only seems unwatched.
        if !self.elects_leader {
            outcome.unwatched_node_nanos = self.unwatched_up.nanos_until(end);
        }
        if self.counts_observers() {
            outcome.unmonitored_nanos = Some(self.unwatched.nanos_until(end));
        }
    }

    /// Whether the crash of an observer would leave a subject without any. False where observers
    /// are not counted.
    pub(super) fn has_at_most_one_observer(&self, subject: NodeId) -> bool {
        self.observer_counts.get(subject.index()).is_some_and(|observers| *observers <= 1)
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
        if self.elects_leader || !self.counts_observers() {
            return self.subjects_up_besides(node) > 0;
        }
        !self.is_unwatched(node)
    }

    /// Whether the crash or the restart of `node` can have changed [`Self::has_living_observer`]
    /// for nodes that it does not watch.
    pub(super) fn may_be_last_observer(&self, node: NodeId) -> bool {
        // Where any other member can observe, a crashed node needs one member that is up. A hung
        // node is up itself, so it needs two. With more than two, nothing has changed for either.
        !self.cluster.is_member(node) || self.subjects_up() <= 2
    }
}

/// The part of the time from `start` to `end` that is after the warm-up.
#[inline]
pub(super) fn counted_span(count_from: Time, start: Time, end: Time) -> Span {
    let start = start.max(count_from);
    if end > start { end - start } else { Span::ZERO }
}
