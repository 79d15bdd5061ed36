//! Who leads. Verdicts, clients and faults of `"leader"` all follow this one record.
//!
//! The leader is the node that has taken over with the highest term. Others can *claim* to lead
//! meanwhile, for example a replaced leader that is cut off. It still accepts writes, but its
//! verdicts no longer count.
//!
//! A leader counts as declared dead when another node takes its place.
//! The rule is the same for the topology `leader` and for protocols of the user's own. It only needs
//! the roles and the packets, so no protocol can forget it:
//!
//! ```text
//! n0 leads     n0 is cut off     n1 is elected         a packet passes between n0 and n1
//!                                n0 is declared dead   n0 is alive again
//! ```
//!
//! A predecessor is not declared dead after a *handover*, of which there are two kinds:
//!
//! - n0 steps down, and then sends a packet to n1, for example its vote. When n1 takes over, it
//!   knows that n0 is alive.
//! - In a protocol without terms, n0 keeps leading while it is cut off, and n1 leads the rest. When
//!   the partition ends, n1 steps down, and n0 *returns* as the leader. Nobody has missed n1.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::NodeId;

/// Who has replaced whom in one run. No real node knows that, so it may only affect verdicts.
#[derive(Debug, Default)]
pub(crate) struct Succession {
    /// The node that took over last, even if it has crashed since.
    leader: Option<NodeId>,
    term: u64,
    took_over_at: Time,
    /// The nodes that consider themselves the leader or have crashed as one, the oldest first.
    claimants: Vec<NodeId>,
    /// When that leader stepped down or restarted, if it has.
    resigned_at: Option<Time>,
    /// The nodes that have received a packet which the leader sent after its resignation.
    heard_after_resignation: BTreeSet<NodeId>,
    /// The nodes that have exchanged a packet with the leader: its side of a partition.
    contacts: BTreeSet<NodeId>,
    /// A former leader that never stepped down, and reaches the side of its successor again. It is
    /// about to call `take_over`.
    returning: Option<NodeId>,
    dead: BTreeSet<NodeId>,
}

impl Succession {
    /// The leader, unless it has stepped down or restarted.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader.filter(|leader| self.claimants.contains(leader))
    }

    pub(crate) fn claimants(&self) -> &[NodeId] {
        &self.claimants
    }

    fn end_claim(&mut self, node: NodeId) {
        self.claimants.retain(|claimant| *claimant != node);
    }

    /// The former leaders that are dead for the cluster.
    pub(crate) fn dead_leaders(&self) -> &BTreeSet<NodeId> {
        &self.dead
    }

    /// Whether this former leader is back, and must call `take_over`.
    #[inline]
    pub(crate) fn is_returning(&self, node: NodeId) -> bool {
        self.returning == Some(node)
    }

    /// A node takes over. Returns its predecessor, if that is declared dead now.
    pub(crate) fn take_over(&mut self, successor: NodeId, term: u64, now: Time) -> Option<NodeId> {
        self.end_claim(successor);
        if term < self.term {
            // For example, a candidate reads its votes after a pause, when another node has won.
            self.claimants.insert(0, successor);
            return None;
        }
        let mut claimants = std::mem::take(&mut self.claimants);
        claimants.push(successor);

        let predecessor = self.leader;
        let is_handover = self.heard_after_resignation.contains(&successor)
            || (self.resigned_at.is_some() && self.is_returning(successor));
        let is_reelected = predecessor == Some(successor);
        let declared_dead = if is_handover || is_reelected { None } else { predecessor };

        // Only verdicts and claims are kept. The other fields describe the previous leadership.
        let mut dead = std::mem::take(&mut self.dead);
        dead.remove(&successor);
        if let Some(predecessor) = declared_dead {
            dead.insert(predecessor);
        }
        *self = Succession {
            leader: Some(successor),
            term,
            took_over_at: now,
            claimants,
            dead,
            ..Succession::default()
        };
        declared_dead
    }

    /// Notes that a node does not lead. It need not have been the leader before.
    pub(crate) fn resign(&mut self, node: NodeId, now: Time) {
        self.end_claim(node);
        if self.leader == Some(node) {
            self.resigned_at.get_or_insert(now);
        }
        if self.is_returning(node) {
            self.returning = None;
        }
    }

    /// Whether a dead leader sent this packet before the last takeover. It may have crashed since.
    pub(crate) fn is_outdated(&self, from: NodeId, sent: Time) -> bool {
        sent < self.took_over_at && self.dead.contains(&from)
    }

    /// Notes what a packet proves about the leader and its predecessors.
    #[inline]
    pub(crate) fn packet_arrived(&mut self, from: NodeId, to: NodeId, sent: Time) {
        let is_after_resignation = self.resigned_at.is_some_and(|time| time <= sent);
        if is_after_resignation && self.leader == Some(from) {
            self.heard_after_resignation.insert(to);
        }

        // A former leader is alive again when it exchanges a packet with the present one. Either
        // direction counts, because in some protocols followers never answer their leader.
        if !self.dead.is_empty()
            && !self.is_outdated(from, sent)
            && let Some(other) = self.partner_of_leader(from, to)
        {
            self.dead.remove(&other);
        }
    }

    /// Sets `returning` if this packet shows that a former leader is back, and updates `contacts`.
    /// `acting` is the newest of the nodes that are up and consider themselves the leader.
    pub(crate) fn look_for_return(&mut self, from: NodeId, to: NodeId, acting: Option<NodeId>) {
        // An old leader is only back when it reaches the side of its successor.
        let reaches_cluster = self.leader == Some(to) || self.contacts.contains(&to);
        let is_from_former_leader = acting == Some(from) && self.leader != Some(from);
        if is_from_former_leader && reaches_cluster {
            self.returning = Some(from);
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
