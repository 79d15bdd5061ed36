//! The last periods in which each node could not take part in heartbeats.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use crate::protocol::{NodeId, NodeMap};

/// So many periods are kept for each node. A silence hardly ever contains more that are not brief.
const REMEMBERED: usize = 16;

/// Periods of one kind, such as pauses. One that goes on ends at [`Time::NEVER`].
pub(crate) struct Interruptions {
    by_node: NodeMap<Vec<Range<Time>>>,
    /// Shorter periods are forgotten when they end, so that they cannot displace a long one.
    negligible: Span,
}

impl Interruptions {
    pub(super) fn new(negligible: Span) -> Interruptions {
        Interruptions { by_node: NodeMap::default(), negligible }
    }

    pub(crate) fn begin(&mut self, node: NodeId, now: Time) {
        let periods = self.by_node.get_or_default(node);
        if periods.len() == REMEMBERED {
            periods.remove(0);
        }
        periods.push(now..Time::NEVER);
    }

    pub(crate) fn end(&mut self, node: NodeId, now: Time) {
        let periods = self.by_node.get_or_default(node);
        let start = periods.pop().expect("a period has begun").start;
        if now - start > self.negligible {
            periods.push(start..now);
        }
    }

    /// The periods of a node that were not over before this time, the earliest first.
    pub(super) fn since(&self, node: NodeId, time: Time) -> &[Range<Time>] {
        let Some(periods) = self.by_node.get(node) else { return &[] };
        &periods[periods.partition_point(|period| period.end < time)..]
    }
}
