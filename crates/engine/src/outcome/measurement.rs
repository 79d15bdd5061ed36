//! What all counters need to know: which nodes and which time count, and how much.

use std::rc::Rc;

use hbsim_base::units::{Span, Time};

use crate::protocol::{Cluster, NodeId, Properties};
use crate::run_facts::RunFacts;

/// What a run asks of its scorer.
#[derive(Clone, Copy, Default)]
pub(crate) struct ScoreOptions {
    /// The end of the warm-up. Results count from here on.
    pub count_from: Time,
    /// About how long this detector lets a node be silent.
    pub timeout: Span,
    /// Whether it takes more than one heartbeat to withdraw a verdict.
    pub requires_recovery: bool,
    /// Whether the outcome has a record of each wrong opinion.
    pub lists_wrong_opinions: bool,
    pub has_restarts: bool,
    pub has_planned_absences: bool,
}

#[derive(Clone)]
pub(super) struct Measurement {
    pub facts: RunFacts,
    pub properties: Rc<Properties>,
    pub options: ScoreOptions,
    pub cluster: Cluster,
    /// Only the nodes below this number are meant to be watched, and count in the results.
    pub subjects: u32,
    /// Whether members pass on the heartbeats of others, in tables.
    pub is_gossip: bool,
    pub time_to_spread: Span,
}

impl Measurement {
    pub(super) fn new(facts: &RunFacts, properties: &Properties, options: ScoreOptions) -> Self {
        let cluster = facts.node_order.cluster();
        Measurement {
            facts: facts.clone(),
            properties: Rc::new(properties.clone()),
            options,
            cluster,
            subjects: properties.subjects(cluster),
            is_gossip: properties.has_tables(),
            time_to_spread: properties.time_to_spread(cluster),
        }
    }

    #[inline]
    pub(super) fn is_subject(&self, node: NodeId) -> bool {
        node.0 < self.subjects
    }

    #[inline]
    pub(super) fn is_live(&self, node: NodeId) -> bool {
        self.facts.truth().of(node).is_live()
    }

    /// Whether the warm-up is over at this time.
    #[inline]
    pub(super) fn counts(&self, time: Time) -> bool {
        time >= self.options.count_from
    }

    /// The part of the time from `start` to `end` that is after the warm-up.
    #[inline]
    pub(super) fn counted_span(&self, start: Time, end: Time) -> Span {
        let start = start.max(self.options.count_from);
        if end > start { end - start } else { Span::ZERO }
    }

    /// For how many members a subject stands. That is 1, unless gossip only follows a sample.
    #[inline]
    pub(super) fn weight_of(&self, subject: NodeId) -> u64 {
        self.facts.followed.weight_of(subject)
    }

    /// The counted nanoseconds of a period, for all members for which a subject stands.
    #[inline]
    pub(super) fn weighted_nanos(&self, subject: NodeId, start: Time, end: Time) -> u128 {
        u128::from(self.weight_of(subject)) * u128::from(self.counted_span(start, end).nanos())
    }

    /// News from this time on may not have reached most members yet.
    #[inline]
    pub(super) fn spreading_since(&self, now: Time) -> Time {
        Time::from_nanos(now.nanos().saturating_sub(self.time_to_spread.nanos()))
    }
}
