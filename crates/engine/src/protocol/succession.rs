//! When a leader counts as declared dead: when another node takes its place.
//!
//! The rule is the same for the topology `leader` and for protocols of the user's own. It only needs
//! the roles and the packets, so no protocol can forget it:
//!
//! ```text
//! n0 leads     n0 is cut off     n1 is elected         a packet passes between n0 and n1
//!                                n0 is declared dead   n0 is alive again
//! ```

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::NodeId;

/// Who has replaced whom in one run. No real node knows that, so it may only affect verdicts.
#[derive(Debug, Default)]
pub(crate) struct Succession {
    /// The node that took over last, even if it has crashed since.
    leader: Option<NodeId>,
    /// When that leader stepped down or restarted, if it has.
    resigned_at: Option<Time>,
    /// The nodes that have received a packet which the leader sent after its resignation.
    heard_after_resignation: BTreeSet<NodeId>,
    /// The nodes that have exchanged a packet with the leader.
    contacts: BTreeSet<NodeId>,
    /// A leader that was replaced without ever stepping down, and has outlasted its successor.
    /// Without a quorum, that is how a split brain ends.
    pub(crate) returning: Option<NodeId>,
    /// The former leaders that are dead for the cluster.
    pub(crate) dead: BTreeSet<NodeId>,
}

impl Succession {
    /// A node takes over. Returns its predecessor, if that is declared dead now.
    pub(crate) fn take_over(&mut self, leader: NodeId) -> Option<NodeId> {
        // Nobody misses a leader that has made way, or has taken part in the election.
        let has_made_way = self.resigned_at.is_some() && self.returning == Some(leader);
        let is_handed_over = has_made_way || self.heard_after_resignation.contains(&leader);
        let missed = self.leader.filter(|node| *node != leader && !is_handed_over);

        let mut dead = std::mem::take(&mut self.dead);
        dead.remove(&leader);
        if let Some(predecessor) = missed {
            dead.insert(predecessor);
        }
        *self = Succession { leader: Some(leader), dead, ..Succession::default() };
        missed
    }

    /// A node does not lead, or no longer.
    pub(crate) fn resign(&mut self, node: NodeId, now: Time) {
        if self.leader == Some(node) {
            self.resigned_at.get_or_insert(now);
        }
        if self.returning == Some(node) {
            self.returning = None;
        }
    }

    /// A packet between the leader and a former one ends the verdict. Either direction counts,
    /// because in some protocols followers never answer their leader.
    #[inline]
    pub(crate) fn packet_arrived(&mut self, from: NodeId, to: NodeId, sent: Time) {
        if self.resigned_at.is_some_and(|time| time <= sent) && self.leader == Some(from) {
            self.heard_after_resignation.insert(to);
        }
        if !self.dead.is_empty()
            && let Some(other) = self.partner_of_leader(from, to)
        {
            self.dead.remove(&other);
        }
    }

    /// Looks for a leader that returns, in a protocol that has no terms to prevent that. `acting` is
    /// the newest of the nodes that are up and consider themselves the leader.
    pub(crate) fn look_for_return(&mut self, from: NodeId, to: NodeId, acting: Option<NodeId>) {
        // An old leader is only back when it reaches the side of its successor.
        let reaches_cluster = self.leader == Some(to) || self.contacts.contains(&to);
        if acting == Some(from) && acting != self.leader && reaches_cluster {
            self.returning = acting;
        }
        if let Some(partner) = self.partner_of_leader(from, to) {
            self.contacts.insert(partner);
        }
    }

    /// The other end of a packet from or to the leader.
    fn partner_of_leader(&self, from: NodeId, to: NodeId) -> Option<NodeId> {
        match self.leader? {
            leader if leader == from => Some(to),
            leader if leader == to => Some(from),
            _ => None,
        }
    }
}
