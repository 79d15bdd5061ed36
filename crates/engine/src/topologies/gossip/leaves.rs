//! Planned leaves. A member announces its leave with a special value of its counter, so that the
//! news spreads like a heartbeat.

use hbsim_base::units::Time;

use super::keys::ExcludedPartners;
use super::{Gossip, Member};
use crate::protocol::{Context, EntrySet, NodeId};

impl Gossip {
    /// Reports the members whose counter has risen to say that they have left. Returns the others.
    pub(super) fn follow_leaves(
        &self,
        state: &mut Member,
        context: &mut impl Context<Self>,
        risen: &EntrySet,
        sent: Time,
    ) -> EntrySet {
        // Nearly all counters rise in each round, so only the few members that are away are visited.
        let alive = risen.without(&state.counters.left());
        if self.avoid == ExcludedPartners::Nobody {
            let followed = context.followed();
            let is_back =
                |member| followed.entry_of(member).is_some_and(|entry| alive.contains(entry));
            state.partners.include_again(is_back);
        }
        for entry in risen.without(&alive).iter() {
            let member = context.followed().member_at(entry);
            self.set_away(state, member);
            context.subject_left(member, sent);
        }
        alive
    }

    /// Members that are away as planned are no partners. If all dead ones are avoided, their
    /// verdicts see to that.
    pub(super) fn set_away(&self, state: &mut Member, member: NodeId) {
        if self.avoid == ExcludedPartners::Nobody {
            state.partners.set_excluded(member, true);
        }
    }
}
