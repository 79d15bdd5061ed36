//! Which nodes lead, and for how long the cluster has none or several.
//!
//! For example, n0 leads and crashes at 10 s, and n1 is elected at 13 s: 3 s without a leader. If
//! n0 is only cut off instead, and steps down at 20 s, there are two leaders for 7 s.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use super::run_outcome::Leadership;
use crate::protocol::{ElectionRole, NodeId};

/// The nodes that consider themselves the leader.
#[derive(Default)]
pub(crate) struct Leaders {
    /// The end of the warm-up.
    count_from: Time,
    /// These nodes, and since when they lead.
    leaders: BTreeMap<NodeId, Time>,
    /// The leaders that hang, and since when they led. They are not in `leaders` meanwhile.
    frozen: BTreeMap<NodeId, Time>,
    /// When a node last began or resumed to lead.
    last_leader_added: Time,
    had_leader: bool,
    /// `outcome` contains the times up to this moment.
    counted_until: Time,
    outcome: Leadership,
}

impl Leaders {
    pub(crate) fn new(count_from: Time) -> Leaders {
        Leaders { count_from, ..Leaders::default() }
    }

    /// The node that became leader last.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leaders.iter().max_by_key(|(_, since)| **since).map(|(node, _)| *node)
    }

    pub(crate) fn set_role(&mut self, node: NodeId, role: ElectionRole, now: Time) {
        if role == ElectionRole::Candidate && now >= self.count_from {
            self.outcome.elections += 1;
            if !self.leaders.is_empty() {
                self.outcome.unnecessary_elections += 1;
            }
        }

        let was_leader = self.leaders.contains_key(&node);
        let is_leader = role == ElectionRole::Leader;
        if is_leader && !was_leader {
            self.count_time(now);
            if !self.had_leader {
                self.had_leader = true;
                self.outcome.first_election_nanos = self.outcome.leaderless_nanos;
            }
            self.leaders.insert(node, now);
            self.last_leader_added = now;
        } else if was_leader && !is_leader {
            self.stop_leading(node, now);
        }
    }

    /// A node steps down or crashes.
    pub(crate) fn stop_leading(&mut self, node: NodeId, now: Time) {
        self.count_time(now);
        self.leaders.remove(&node);
        self.frozen.remove(&node);
    }

    /// A leader that hangs does not lead. Afterwards it does again, until it hears of its
    /// successor.
    pub(crate) fn set_frozen(&mut self, node: NodeId, is_frozen: bool, now: Time) {
        self.count_time(now);
        if is_frozen {
            if let Some(since) = self.leaders.remove(&node) {
                self.frozen.insert(node, since);
            }
        } else if let Some(since) = self.frozen.remove(&node) {
            self.leaders.insert(node, since);
            self.last_leader_added = now;
        }
    }

    pub(crate) fn finish(mut self, end: Time) -> Leadership {
        self.count_time(end);
        self.outcome
    }

    /// Adds the time since the last change, if the cluster has had no leader or several.
    fn count_time(&mut self, now: Time) {
        let from = self.counted_until.max(self.count_from);
        self.counted_until = now;
        if now <= from {
            return;
        }

        let nanos = u128::from((now - from).nanos());
        match self.leaders.len() {
            0 => self.outcome.leaderless_nanos += nanos,
            1 => (),
            _ => self.outcome.two_leaders_nanos += nanos,
        }

        if self.leaders.len() > 1 && self.outcome.first_two_leaders.is_none() {
            let mut oldest_first = Vec::from_iter(self.leaders.keys().copied());
            oldest_first.sort_by_key(|node| self.leaders[node]);
            self.outcome.first_two_leaders =
                Some((self.last_leader_added, [oldest_first[0], oldest_first[1]]));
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
        let mut leaders = Leaders::new(at(10));
        let history = [
            (1, 0, ElectionRole::Candidate), // During the warm-up.
            (4, 0, ElectionRole::Leader),
            (12, 1, ElectionRole::Candidate), // Unnecessary: n0 leads.
            (13, 1, ElectionRole::Leader),
            (15, 0, ElectionRole::Follower), // Two leaders for two seconds.
        ];
        for (time, node, role) in history {
            leaders.set_role(NodeId(node), role, at(time));
        }
        assert_eq!(leaders.leader(), Some(NodeId(1)));
        leaders.stop_leading(NodeId(1), at(20));
        leaders.set_role(NodeId(2), ElectionRole::Candidate, at(23));
        leaders.set_role(NodeId(2), ElectionRole::Leader, at(24));
        let expected = Leadership {
            leaderless_nanos: nanos(4),
            first_election_nanos: 0,
            two_leaders_nanos: nanos(2),
            first_two_leaders: Some((at(13), [NodeId(0), NodeId(1)])),
            elections: 2,
            unnecessary_elections: 1,
        };
        assert_eq!(leaders.finish(at(30)), expected);
    }
}
