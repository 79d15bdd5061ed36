//! What a monitor does besides receiving plain heartbeats: it replies, votes, or is a standby.
//!
//! Members only send heartbeats to the active monitor, so a standby that takes over must tell them.
//! `shared::monitors` decides when that happens.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::packing::{PackedMessage, PackedTimer};
use super::{Centralized, Message, Timer, heartbeat_timer, member, send};
use crate::protocol::{Context, NodeId, Opinion};
use crate::topologies::shared::monitors::{
    MonitorGroupState, MonitorMessage, MonitoredTopology, RoleChange,
};

/// What a monitor remembers. The heartbeats are not here, because its detector keeps them.
#[derive(Debug)]
pub(crate) struct Monitor {
    /// What it knows about the other monitors.
    pub(super) group: MonitorGroupState,
    takeover: Takeover,
}

impl Monitor {
    pub(super) fn start(config: &Centralized, context: &mut impl Context<Centralized>) -> Monitor {
        let (group, change) = config.monitors.start(context);
        let mut takeover = Takeover::default();
        takeover.follow_role(config, context, change);
        if config.monitors.are_watched() {
            config.heartbeat_schedule.start(context, context.me(), heartbeat_timer);
        }
        Monitor { group, takeover }
    }

    pub(super) fn on_timer(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        timer: Timer,
    ) {
        match timer {
            // With `watch_monitors`, a monitor sends heartbeats to the members, too.
            Timer::Heartbeat(due_time) => {
                config.send_heartbeats(context, due_time, context.cluster().all_members())
            }
            Timer::Monitor => {
                let change = config.monitors.on_timer(&mut self.group, context);
                self.takeover.follow_role(config, context, change);
            }
            Timer::AckTimeout(_) => (),
        }
    }

    #[inline]
    pub(super) fn on_message(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        match message {
            Message::Heartbeat(number) => self.on_heartbeat(config, context, from, sent, number),
            Message::Monitor(message) => {
                let change = config.monitors.on_monitor_message(
                    &mut self.group,
                    context,
                    from,
                    sent,
                    message,
                );
                self.takeover.follow_role(config, context, change);
            }
            Message::Reply(_) | Message::Leave => (),
        }
    }

    pub(super) fn on_opinion(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        config.monitors.on_opinion(Some(&mut self.group), context, subject, opinion);
        if opinion == Opinion::Dead {
            self.takeover.on_considered_dead(context, subject);
        }
    }

    /// A monitor that replies, or that has standbys, receives a heartbeat.
    fn on_heartbeat(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        from: NodeId,
        sent: Time,
        number: u32,
    ) {
        // A standby watches nobody. It tells the sender which monitor is active, if it knows.
        if !self.group.is_active() {
            if let Some(active) = self.group.active_monitor() {
                announce_active_monitor(context, from, active);
            }
            return;
        }
        self.takeover.on_heartbeat(from);

        // With `connection_check`, the member may have closed its connection by now.
        if member::monitor_finds_connection_closed(config, context, from, sent) {
            return context.subject_left(from, context.now());
        }
        context.heartbeat_received(from, sent);
        if config.acknowledge {
            if config.announce {
                let period = config.heartbeat_schedule.draw_interval(context, from, context.now());
                context.next_heartbeat_announced(from, sent, period);
            }
            send(context, from, Message::Reply(number));
        }
    }
}

impl MonitoredTopology for Centralized {
    const MONITOR_TIMER: PackedTimer = Timer::Monitor.packed();

    fn monitor_message(message: MonitorMessage) -> PackedMessage {
        Message::Monitor(message).packed()
    }
}

/// The members that have sent no heartbeat since this monitor took over. They may have missed its
/// announcement, so it tells them again.
#[derive(Debug, Default)]
struct Takeover {
    silent_members: BTreeSet<NodeId>,
}

impl Takeover {
    /// Announces a takeover to all members, and repeats it to the silent ones when the role is
    /// confirmed. `change` is `None` if nothing has happened to the role of this monitor.
    fn follow_role(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        change: Option<RoleChange>,
    ) {
        // At the start of the run, all members know the active monitor.
        let is_takeover = config.monitors.have_standbys() && context.now() > Time::ZERO;
        match change {
            Some(RoleChange::Activated) if is_takeover => {
                self.silent_members.extend(context.cluster().all_members());
                self.announce(context);
            }
            Some(RoleChange::Confirmed) => self.announce(context),
            Some(RoleChange::Deactivated) => self.silent_members.clear(),
            Some(RoleChange::Activated) | None => (),
        }
    }

    fn announce(&self, context: &mut impl Context<Centralized>) {
        for member in &self.silent_members {
            announce_active_monitor(context, *member, context.me());
        }
    }

    fn on_heartbeat(&mut self, member: NodeId) {
        self.silent_members.remove(&member);
    }

    /// Tells a silent member of the takeover one last time. It may be alive, and still send its
    /// heartbeats to the earlier monitor.
    fn on_considered_dead(&mut self, context: &mut impl Context<Centralized>, member: NodeId) {
        if self.silent_members.remove(&member) {
            announce_active_monitor(context, member, context.me());
        }
    }
}

fn announce_active_monitor(context: &mut impl Context<Centralized>, to: NodeId, active: NodeId) {
    send(context, to, Message::Monitor(MonitorMessage::ActiveMonitor(active)));
}
