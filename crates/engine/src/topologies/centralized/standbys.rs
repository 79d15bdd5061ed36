//! With standbys, members send their heartbeats only to the active monitor. So they must learn when
//! another one takes over. `shared::monitors` decides which one that is.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::{Centralized, Message, send};
use crate::protocol::{Context, NodeId};
use crate::topologies::shared::monitors::{MonitorMessage, RoleChange};

/// The members that have sent no heartbeat since this monitor took over. They may have missed its
/// announcement, so it tells them again.
#[derive(Debug, Default)]
pub(super) struct Takeover(BTreeSet<NodeId>);

impl Takeover {
    pub(super) fn follow_role(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        change: Option<RoleChange>,
    ) {
        // At the start of the run, all members know the active monitor.
        let is_takeover = config.monitors.have_standbys() && context.now() > Time::ZERO;
        match change {
            Some(RoleChange::Activated) if is_takeover => {
                self.0.extend(context.cluster().all_members());
                self.announce(context);
            }
            Some(RoleChange::Confirmed) => self.announce(context),
            Some(RoleChange::Deactivated) => self.0.clear(),
            Some(RoleChange::Activated) | None => (),
        }
    }

    fn announce(&self, context: &mut impl Context<Centralized>) {
        for member in &self.0 {
            name_active_monitor(context, *member, context.me());
        }
    }

    pub(super) fn on_heartbeat(&mut self, member: NodeId) {
        self.0.remove(&member);
    }

    /// A silent member may be alive, and still send its heartbeats to the earlier monitor.
    pub(super) fn on_death(&mut self, context: &mut impl Context<Centralized>, member: NodeId) {
        if self.0.remove(&member) {
            name_active_monitor(context, member, context.me());
        }
    }
}

/// The monitor to which a member that starts now sends its heartbeats.
pub(super) fn first_active_monitor(context: &mut impl Context<Centralized>) -> NodeId {
    // At the start of the run the first monitor is active. After a restart, a member must ask.
    if context.now() > Time::ZERO {
        ask_for_active_monitor(context);
    }
    context.cluster().monitor(0)
}

pub(super) fn ask_for_active_monitor(context: &mut impl Context<Centralized>) {
    for monitor in context.cluster().all_monitors() {
        send(context, monitor, Message::Monitor(MonitorMessage::RoleRequest));
    }
}

pub(super) fn name_active_monitor(
    context: &mut impl Context<Centralized>,
    to: NodeId,
    active: NodeId,
) {
    send(context, to, Message::Monitor(MonitorMessage::ActiveMonitor(active)));
}
