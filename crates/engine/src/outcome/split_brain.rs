//! A split brain: nodes that are up have marked each other down.

use hbsim_base::units::Time;

use super::uptime::counted_span;
use crate::protocol::Cluster;

/// How many pairs of nodes have marked each other down, and for how long there have been any.
pub(super) struct SplitBrain {
    pairs: u64,
    /// When the present split brain began.
    since: Time,
    /// The end of the warm-up.
    count_from: Time,
    /// The total time. `None` if the members do not watch each other, so that there can be none.
    nanos: Option<u128>,
}

impl SplitBrain {
    pub(super) fn new(cluster: Cluster, count_from: Time) -> SplitBrain {
        let has_only_members = cluster.members == cluster.nodes();
        let nanos = has_only_members.then_some(0);
        SplitBrain { pairs: 0, since: Time::ZERO, count_from, nanos }
    }

    #[inline]
    pub(super) fn pairs(&self) -> u64 {
        self.pairs
    }

    /// A split brain begins with the first pair. Its time is added when the last pair is gone.
    #[inline]
    pub(super) fn set_pairs(&mut self, pairs: u64, now: Time) {
        if self.pairs == 0 {
            self.since = now;
        } else if pairs == 0
            && let Some(nanos) = &mut self.nanos
        {
            *nanos += u128::from(counted_span(self.count_from, self.since, now).nanos());
        }
        self.pairs = pairs;
    }

    /// The run ends. Returns the total time.
    pub(super) fn finish(&mut self, end: Time) -> Option<u128> {
        self.set_pairs(0, end);
        self.nanos
    }
}
