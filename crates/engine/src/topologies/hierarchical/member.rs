//! A member of a region. It only needs to know which coordinator is active.

use hbsim_base::units::Time;

use super::{Hierarchical, Message};
use crate::protocol::{Context, NodeId};

/// The state of a member.
#[derive(Clone, Copy)]
pub(crate) struct Member {
    /// The active coordinator of its region, as far as it knows; `None` until it has learnt one.
    pub(super) active: Option<NodeId>,
    /// When the announcement of that coordinator was sent.
    announced_at: Time,
}

impl Member {
    pub(super) fn start(config: &Hierarchical, context: &impl Context<Hierarchical>) -> Member {
        let coordinators = config.coordinators_of(context.cluster(), context.me());
        // At the start of the run the first one is active. After a restart, the member must ask.
        let is_known = coordinators.len() == 1 || context.now() == Time::ZERO;
        let active = is_known.then_some(NodeId(coordinators.start));
        Member { active, announced_at: Time::ZERO }
    }

    /// Sends a heartbeat to the active coordinator, or to all if it is not known.
    #[inline]
    pub(super) fn send_heartbeat(
        self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
    ) {
        match self.active {
            Some(active) => context.send(active, Message::Heartbeat),
            None => {
                for coordinator in config.coordinators_of(context.cluster(), context.me()) {
                    context.send(NodeId(coordinator), Message::HeartbeatQuery);
                }
            }
        }
    }

    /// A coordinator has said at `sent` which one is active.
    pub(super) fn on_active_coordinator(&mut self, active: NodeId, sent: Time) {
        // Announcements can overtake each other. The one that was sent last counts.
        if sent >= self.announced_at {
            *self = Member { active: Some(active), announced_at: sent };
        }
    }
}
