//! Counts elections, and for how long the cluster has no leader or several.
//!
//! For example, n0 leads and crashes at 10 s, and n1 is elected at 13 s: 3 s without a leader. If
//! n0 is only cut off instead, and steps down at 20 s, there are two leaders for 7 s.

use hbsim_base::units::Time;

use super::run_outcome::Leadership;
use crate::protocol::NodeId;

#[derive(Default)]
pub(super) struct LeadershipCounter {
    /// The end of the warm-up.
    count_from: Time,
    /// The nodes that have acted as the leader since `changed_at`, the oldest first.
    leaders: Vec<NodeId>,
    changed_at: Time,
    /// Contains the times up to `changed_at`.
    outcome: Leadership,
}

impl LeadershipCounter {
    pub(super) fn new(count_from: Time) -> LeadershipCounter {
        LeadershipCounter { count_from, ..LeadershipCounter::default() }
    }

    pub(super) fn is_leader(&self, node: NodeId) -> bool {
        self.leaders.contains(&node)
    }

    pub(super) fn election_started(&mut self, now: Time) {
        if now >= self.count_from {
            self.outcome.elections += 1;
            if !self.leaders.is_empty() {
                self.outcome.unnecessary_elections += 1;
            }
        }
    }

    pub(super) fn leaders_changed(&mut self, leaders: &[NodeId], now: Time) {
        if leaders == self.leaders {
            return;
        }
        self.count_time(now);
        self.leaders = leaders.to_vec();
        self.changed_at = now;
    }

    pub(super) fn finish(mut self, end: Time) -> Leadership {
        self.count_time(end);
        self.outcome
    }

    /// Adds the time since the last change, if the cluster has had no leader or several.
    fn count_time(&mut self, now: Time) {
        let from = self.changed_at.max(self.count_from);
        if now <= from {
            return;
        }

        let nanos = u128::from((now - from).nanos());
        match self.leaders[..] {
            [] => self.outcome.leaderless_nanos += nanos,
            [_] => (),
            [older, newer, ..] => {
                self.outcome.two_leaders_nanos += nanos;
                self.outcome.first_two_leaders.get_or_insert((self.changed_at, [older, newer]));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use hbsim_base::units::Span;

    use super::*;

    #[test]
    fn leaders_and_elections_are_counted_after_the_warm_up() {
        let at = |seconds| Time::ZERO + Span::from_secs(seconds);
        let nanos = |seconds: u64| u128::from(Span::from_secs(seconds).nanos());
        let mut leaders = LeadershipCounter::new(at(10));
        leaders.election_started(at(1)); // During the warm-up.
        leaders.leaders_changed(&[NodeId(0)], at(4));
        leaders.election_started(at(12)); // Unnecessary: n0 leads.
        leaders.leaders_changed(&[NodeId(0), NodeId(1)], at(13));
        leaders.leaders_changed(&[NodeId(1)], at(15));
        leaders.leaders_changed(&[], at(20));
        leaders.election_started(at(23));
        leaders.leaders_changed(&[NodeId(2)], at(24));
        let expected = Leadership {
            leaderless_nanos: nanos(4),
            two_leaders_nanos: nanos(2),
            first_two_leaders: Some((at(13), [NodeId(0), NodeId(1)])),
            elections: 2,
            unnecessary_elections: 1,
        };
        assert_eq!(leaders.finish(at(30)), expected);
    }
}
