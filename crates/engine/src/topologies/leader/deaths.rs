//! The nodes that one member considers dead, and what it tells the engine about them.
//!
//! A death is *detected* if the detector of this member found it while the member was the leader.
//! Any other death is *inherited*: the node was on the list of a leader, or was itself a leader
//! that this member has given up or replaced.
//!
//! Whether the member watches another node, and has declared it dead for the cluster, follows from
//! the role of the member. A *former leader* has stepped down, but follows no other leader yet.
//!
//! ```text
//!                          alive     inherited death   detected death
//! leader                   watched   declared          watched, declared
//!   │ on_deposed
//! former leader            -         declared          watched, declared
//!   │ withdraw_verdicts
//! follower or candidate    -         -                 watched
//! ```
//!
//! `on_elected` leads back to the first row. All other methods move a node within its row.

use hbsim_base::units::Time;

use super::state::SortedNodes;
use super::{DeadNodes, Leader, others};
use crate::protocol::{Context, NodeId, Opinion, SuspicionReason};

/// The nodes that a member considers dead.
#[derive(Default)]
pub(super) struct Deaths {
    dead: SortedNodes,
    /// Those of `dead` whose death is detected. The others are inherited.
    detected: SortedNodes,
    /// Whether all of `dead` are declared dead: true for a leader and a former leader.
    verdicts_stand: bool,
    /// Only for `adopt_list`, so that a heartbeat needs no allocation.
    list_buffer: SortedNodes,
}

impl Deaths {
    /// The dead nodes, sorted by id.
    #[inline]
    pub(super) fn nodes(&self) -> &[NodeId] {
        self.dead.as_slice()
    }

    #[inline]
    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.dead.contains(node)
    }

    /// Whether a heartbeat with the deaths of `leader` would change nothing here.
    #[inline]
    pub(super) fn agrees_with(&self, leader: &Deaths) -> bool {
        !self.verdicts_stand && self.dead == leader.dead
    }

    /// This member has become the leader. It declares the dead nodes dead for the cluster, and
    /// watches all others. `silent_since` is when its last leader sent its newest message.
    pub(super) fn on_elected(&mut self, context: &mut impl Context<Leader>, silent_since: Time) {
        self.verdicts_stand = true;

        // The leader that it replaces is dead for the cluster, even if this member has never missed
        // it. The member may have restarted since, or have won before its own timeout had expired.
        for replaced in context.succession().dead_leaders().clone() {
            if replaced != context.me() && !self.dead.contains(replaced) {
                self.on_leader_lost(context, replaced, silent_since);
            }
        }

        for other in others(context.cluster(), context.me()) {
            if self.dead.contains(other) {
                context.declare_dead(other);
            } else {
                context.watch(other);
            }
        }
    }

    /// As leader: the detector has found a follower dead, or trusts it again.
    pub(super) fn on_opinion(
        &mut self,
        context: &mut impl Context<Leader>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        if opinion == Opinion::Dead {
            self.dead.add(subject);
            self.detected.add(subject);
            context.declare_dead(subject);
        } else {
            self.dead.remove(subject);
            self.detected.remove(subject);
            context.declare_alive(subject);
        }
    }

    /// As leader: a message of `node` ends its death, if that is inherited. A detected death is
    /// left to the detector, which has kept watching the node, and ends in `on_opinion`.
    #[inline]
    pub(super) fn on_heard_as_leader(&mut self, context: &mut impl Context<Leader>, node: NodeId) {
        let is_inherited = self.dead.contains(node) && !self.detected.contains(node);
        if is_inherited {
            self.dead.remove(node);
            context.trust(node);
            context.declare_alive(node);
            context.watch(node);
        }
    }

    /// The leader has stepped down, and stops watching the live nodes. Its verdicts stand.
    #[inline]
    pub(super) fn on_deposed(&self, context: &mut impl Context<Leader>) {
        for other in others(context.cluster(), context.me()) {
            if !self.dead.contains(other) {
                context.unwatch(other);
            }
        }
    }

    /// This member follows a leader, whose verdicts count now. So a former leader withdraws its
    /// own, but still considers these nodes dead.
    #[inline]
    pub(super) fn withdraw_verdicts(&mut self, context: &mut impl Context<Leader>) {
        if self.verdicts_stand {
            self.verdicts_stand = false;
            for &node in self.dead.as_slice() {
                context.declare_alive(node);
            }
        }
    }

    /// As follower: replaces the dead nodes by the list in a heartbeat of the leader. A heartbeat
    /// without a list says that nobody is dead.
    #[inline]
    pub(super) fn adopt_list(
        &mut self,
        context: &mut impl Context<Leader>,
        list: Option<DeadNodes>,
    ) {
        self.list_buffer.clear();
        if let Some(DeadNodes(payload_id, _)) = list {
            let me = context.me();
            for &node in context.payload(payload_id) {
                if node != me {
                    self.list_buffer.add(node);
                }
            }
        }
        if self.list_buffer == self.dead {
            return;
        }

        let previous = std::mem::take(&mut self.dead);
        self.dead = std::mem::take(&mut self.list_buffer);
        for &node in self.dead.as_slice() {
            if !previous.contains(node) {
                context.consider_dead(node, SuspicionReason::ReportedByOther);
            }
        }
        for &node in previous.as_slice() {
            if !self.dead.contains(node) {
                self.trust_again(context, node);
            }
        }
        // The old list is the buffer for the next heartbeat.
        self.list_buffer = previous;
    }

    /// This member gives up a leader, or has replaced it.
    pub(super) fn on_leader_lost(
        &mut self,
        context: &mut impl Context<Leader>,
        leader: NodeId,
        silent_since: Time,
    ) {
        self.dead.add(leader);
        context.consider_dead(leader, SuspicionReason::Silence(silent_since));
    }

    /// In any role but leader: a message of `node` ends its death, of either kind.
    #[inline]
    pub(super) fn on_heard_as_follower(
        &mut self,
        context: &mut impl Context<Leader>,
        node: NodeId,
    ) {
        if self.dead.remove(node) {
            self.trust_again(context, node);
        }
    }

    /// In any role but leader: `node` has been removed from `dead`, so it is neither declared dead
    /// nor watched any more.
    fn trust_again(&mut self, context: &mut impl Context<Leader>, node: NodeId) {
        context.trust(node);
        if self.verdicts_stand {
            context.declare_alive(node);
        }
        if self.detected.remove(node) {
            context.unwatch(node);
        }
    }
}
