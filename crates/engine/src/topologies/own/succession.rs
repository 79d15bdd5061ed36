//! The verdicts of a protocol that elects a leader.
//!
//! A node only reports its role. The verdicts follow from that, so that no protocol can forget
//! them:
//!
//! ```text
//! n0 leads     n0 is cut off     n1 is elected         a packet passes between n0 and n1
//!                                n0 is declared dead   n0 is alive again
//! ```

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use crate::protocol::NodeId;

/// Who has replaced whom in one run. It only affects the results, so nodes learn nothing from it.
#[derive(Debug, Default)]
pub(super) struct Succession {
    /// The node that took over last, even if it has crashed since.
    leader: Option<NodeId>,
    /// When it stepped down or restarted, if it has.
    resigned_at: Option<Time>,
    /// When a packet last passed between it and each other node. Either direction counts, because
    /// in some protocols followers never answer their leader.
    contacts: BTreeMap<NodeId, Time>,
    /// A leader that was replaced without ever stepping down, and has outlasted its successor.
    /// Without a quorum, that is how a split brain ends.
    pub(super) returning: Option<NodeId>,
    /// The former leaders that are dead for the cluster.
    pub(super) dead: BTreeSet<NodeId>,
}

impl Succession {
    /// A node takes over. Returns its predecessor, if that is declared dead now.
    pub(super) fn take_over(&mut self, leader: NodeId) -> Option<NodeId> {
        // Nobody misses a leader that has made way, or has taken part in the election.
        let is_handed_over = self.resigned_at.is_some_and(|time| {
            self.returning == Some(leader) || self.contacts.get(&leader) >= Some(&time)
        });
        let missed = self.leader.filter(|node| *node != leader && !is_handed_over);

        let mut dead = std::mem::take(&mut self.dead);
        dead.remove(&leader);
        dead.extend(missed);
        *self = Succession { leader: Some(leader), dead, ..Succession::default() };
        missed
    }

    /// A node does not lead, or no longer.
    pub(super) fn resign(&mut self, node: NodeId, now: Time) {
        if self.leader == Some(node) {
            self.resigned_at.get_or_insert(now);
        }
        self.returning.take_if(|returning| *returning == node);
    }

    /// `acting` is the newest of the nodes that are up and consider themselves the leader.
    pub(super) fn packet_arrived(
        &mut self,
        [from, to]: [NodeId; 2],
        acting: Option<NodeId>,
        now: Time,
    ) {
        // An old leader is only back when it reaches the side of its successor.
        let reaches_cluster = self.leader == Some(to) || self.contacts.contains_key(&to);
        if acting == Some(from) && acting != self.leader && reaches_cluster {
            self.returning = acting;
        }

        for (one, other) in [(from, to), (to, from)] {
            if self.leader == Some(one) {
                self.contacts.insert(other, now);
                self.dead.remove(&other);
            }
        }
    }
}
