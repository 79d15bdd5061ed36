//! Turns the roles that a protocol reports into verdicts about former leaders.
//!
//! The user's code only says which role its node has. A leader counts as dead when another takes
//! its place, and the *succession* records who has replaced whom. All nodes share that record, and
//! `process` tells it of each packet (see `protocol/succession.rs`). In a protocol without terms:
//!
//! ```text
//! n0 reports Leader               n0 calls `take_over`
//! n0 is cut off, and leads on
//! n1 reports Leader               n1 calls `take_over`, and declares n0 dead
//! a packet of n0 reaches n1       n0 is alive again, so n1 withdraws its verdict
//! n1 reports Follower
//! a further packet reaches n1     the succession notes that n0 is `returning`
//! n0 handles its next event       n0 calls `take_over`
//! ```
//!
//! In the last step, the user's code reports nothing, because n0 has never stopped leading. So
//! `follow_succession` looks for such changes after each event.

use std::collections::BTreeSet;

use super::Own;
use super::node::unknown_reason;
use crate::protocol::{Context, ElectionRole, NodeId};

/// The engine cannot read the terms of a protocol, so the node that reports last is the leader.
const ANY_TERM: u64 = 0;

/// The part of one process in the elections.
pub(super) struct Leadership {
    role: ElectionRole,
    /// The former leaders that this process has declared dead.
    declared_dead: BTreeSet<NodeId>,
}

impl Leadership {
    pub(super) fn new() -> Leadership {
        Leadership { role: ElectionRole::Follower, declared_dead: BTreeSet::new() }
    }

    /// The user's code has reported a role.
    pub(super) fn set_role(
        &mut self,
        own: &Own,
        context: &mut dyn Context<Own>,
        role: ElectionRole,
    ) {
        // Repeating a role changes nothing, except that a candidate begins another election.
        let previous_role = std::mem::replace(&mut self.role, role);
        if role == previous_role && role != ElectionRole::Candidate {
            return;
        }

        if role == ElectionRole::Leader {
            return self.take_over(own, context);
        }
        context.set_election_role(role);
    }

    /// Begins a term as leader. Declares the predecessor dead unless there was a handover, and
    /// repeats the verdicts about earlier leaders.
    fn take_over(&mut self, own: &Own, context: &mut dyn Context<Own>) {
        // Only the death of the predecessor is new, so only that becomes an opinion of this node.
        // If there is a detector, all opinions are left to it.
        let me = context.me();
        let now = context.now();
        let dead_predecessor = context.succession().take_over(me, ANY_TERM, now);
        if let Some(node) = dead_predecessor
            && !own.uses_detector()
        {
            context.consider_dead(node, unknown_reason(context.now()));
        }

        for node in context.succession().dead_leaders().clone() {
            if self.declared_dead.insert(node) {
                context.declare_dead(node);
            }
        }
        context.set_election_role(ElectionRole::Leader);
    }

    /// Applies the changes that packets have made to the succession. This node takes over if it is
    /// a former leader that has returned, and it withdraws its verdicts about former leaders that
    /// are alive again.
    pub(super) fn follow_succession(&mut self, own: &Own, context: &mut dyn Context<Own>) {
        let me = context.me();
        if context.succession().is_returning(me) {
            self.take_over(own, context);
        }

        let still_dead = context.succession().dead_leaders();
        let alive_again: Vec<NodeId> = self.declared_dead.difference(still_dead).copied().collect();
        for node in alive_again {
            self.declared_dead.remove(&node);
            if !own.uses_detector() {
                context.trust(node);
            }
            context.declare_alive(node);
        }
    }
}
