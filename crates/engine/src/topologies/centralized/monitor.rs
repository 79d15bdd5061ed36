//! What a monitor does besides receiving plain heartbeats: it replies, votes, or is a standby.

use hbsim_base::units::Time;

use super::packing::{PackedMessage, PackedTimer};
use super::standbys::Takeover;
use super::{Centralized, Message, Timer, acknowledgements, heartbeat_timer, standbys};
use crate::protocol::{Context, NodeId, Opinion};
use crate::topologies::shared::monitors::{MonitorGroupState, MonitorMessage, MonitoredTopology};

/// The heartbeats themselves are remembered by the detector.
#[derive(Debug)]
pub(crate) struct Monitor {
    /// What it knows about the other monitors.
    pub(super) group: MonitorGroupState,
    pub(super) takeover: Takeover,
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
            // Members can watch the monitors, too.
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
        (from, sent): (NodeId, Time),
        message: Message,
    ) {
        match message {
            Message::Heartbeat(number) => self.on_heartbeat(config, context, (from, sent), number),
            Message::Monitor(message) => {
                let change = config.monitors.on_monitor_message(
                    &mut self.group,
                    context,
                    (from, sent),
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
            self.takeover.on_death(context, subject);
        }
    }

    /// A monitor that replies, or that has standbys, receives a heartbeat.
    fn on_heartbeat(
        &mut self,
        config: &Centralized,
        context: &mut impl Context<Centralized>,
        (from, sent): (NodeId, Time),
        number: u32,
    ) {
        // A standby watches nobody. It names the active monitor, if it knows that.
        if let Some(active) = self.group.standby_for() {
            if let Some(active) = active {
                standbys::name_active_monitor(context, from, active);
            }
            return;
        }
        self.takeover.on_heartbeat(from);

        if acknowledgements::has_given_up(config, context, (from, sent)) {
            return context.subject_left(from, context.now());
        }
        context.heartbeat_received(from, sent);
        if config.acknowledge {
            acknowledgements::acknowledge(config, context, (from, sent), number);
        }
    }
}

impl MonitoredTopology for Centralized {
    const MONITOR_TIMER: PackedTimer = Timer::Monitor.packed();

    fn monitor_message(message: MonitorMessage) -> PackedMessage {
        Message::Monitor(message).packed()
    }
}
