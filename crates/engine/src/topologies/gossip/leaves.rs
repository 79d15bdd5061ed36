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
        let mut alive = risen.clone();
        for entry in risen.iter() {
            let member = context.followed().member_at(entry);
            let has_left = state.counters.has_left(entry);
            self.set_away(state, member, has_left);
            if has_left {
                alive.remove(entry);
                context.subject_left(member, sent);
            }
        }
        alive
    }

    /// Members that are away as planned are no partners. If all dead ones are avoided, their
    /// verdicts see to that.
    pub(super) fn set_away(&self, state: &mut Member, member: NodeId, is_away: bool) {
        if self.avoid == ExcludedPartners::Nobody {
            state.partners.set_excluded(member, is_away);
        }
    }
}
