//! Runs the unchanged crate foca, an implementation of SWIM, inside hbsim:
//!
//! ```sh
//! cargo run --release -- run foca.toml
//! ```
//!
//! foca does no input or output itself. So it only needs a `Runtime` that passes its packets, its
//! timers and its opinions on to the host.

use std::num::{NonZeroU32, NonZeroUsize};
use std::process::ExitCode;
use std::time::Duration;

use foca::{
    Config, Foca, Identity, Member, NoCustomBroadcast, Notification, PostcardCodec, Runtime, Timer,
};
use hbsim::{Detection, Host, Node, Opinion, Random, Session, Span, Time};
use serde::{Deserialize, Serialize};

/// The keys of `[topology]`. All other values are those of `Config::new_lan`.
#[derive(Serialize, Deserialize)]
struct Settings {
    /// foca calls it `probe_period`.
    interval: Span,
    /// Without it, the time grows with the logarithm of the number of nodes.
    suspect_to_down_after: Option<Span>,
    max_packet_size: NonZeroUsize,
}

impl Default for Settings {
    fn default() -> Settings {
        let Config { probe_period, max_packet_size, .. } = Config::new_lan(NonZeroU32::MIN);
        Settings { interval: probe_period.into(), suspect_to_down_after: None, max_packet_size }
    }
}

impl Settings {
    fn config(&self, nodes: u32) -> Config {
        let lan = Config::new_lan(nodes.try_into().expect("a cluster has nodes"));
        let suspicion = self.suspect_to_down_after.map(Duration::from);
        Config {
            probe_period: self.interval.into(),
            probe_rtt: Duration::from(self.interval) / 2,
            suspect_to_down_after: suspicion.unwrap_or(lan.suspect_to_down_after),
            max_packet_size: self.max_packet_size,
            ..lan
        }
    }
}

/// A member that was declared dead can only come back with a new identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Id {
    node: u32,
    /// foca spends most of its time scanning members, so an identity should be small.
    life: u32,
    /// Makes it about as long as an IPv4 address with a port.
    padding: [u8; 6],
}

impl Id {
    fn new(node: u32, life: u32) -> Id {
        Id { node, life, padding: Default::default() }
    }
}

impl Identity for Id {
    type Addr = u32;

    fn addr(&self) -> u32 {
        self.node
    }

    fn renew(&self) -> Option<Id> {
        Some(Id::new(self.node, self.life + 1))
    }

    fn win_addr_conflict(&self, other: &Id) -> bool {
        self.life > other.life
    }
}

struct Process(Foca<Id, PostcardCodec, Random, NoCustomBroadcast>);

struct HostRuntime<'a, 'b> {
    host: &'a mut Host<'b, Process>,
    is_starting: bool,
}

impl<'a, 'b> HostRuntime<'a, 'b> {
    fn of(host: &'a mut Host<'b, Process>) -> Self {
        HostRuntime { host, is_starting: false }
    }
}

impl Runtime<Id> for HostRuntime<'_, '_> {
    fn notify(&mut self, notification: Notification<'_, Id>) {
        match notification {
            // For hbsim, a new process trusts all others already.
            _ if self.is_starting => (),
            Notification::MemberUp(id) => self.host.report(id.node, Opinion::Trusted),
            Notification::MemberDown(id) => self.host.report(id.node, Opinion::Dead),
            _ => (),
        }
    }

    fn send_to(&mut self, to: Id, packet: &[u8]) {
        self.host.send(to.node, packet);
    }

    fn submit_after(&mut self, timer: Timer<Id>, delay: Duration) {
        // Real members have not started at the same moment, so each has a phase of its own.
        let share = if self.is_starting { self.host.random().fraction() } else { 1.0 };
        self.host.set_timer(Span::from(delay).scaled(share), timer);
    }
}

impl Node for Process {
    type Settings = Settings;
    type Timer = Timer<Id>;

    fn detection(settings: &Settings, nodes: u32) -> Detection {
        let config = settings.config(nodes);
        Detection::ByProtocol {
            timeout: (config.probe_period + config.suspect_to_down_after).into(),
        }
    }

    fn start(settings: &Settings, host: &mut Host<Process>) -> Process {
        // After a restart, the time is higher than any earlier life. It wraps after 49 days.
        let life = Duration::from(host.now() - Time::ZERO).as_millis() as u32;
        let (id, config) = (Id::new(host.me(), life), settings.config(host.nodes()));
        let mut foca = Foca::new(id, config, host.random().split(), PostcardCodec);

        let others = (0..host.nodes()).filter(|node| *node != id.node);
        let members = others.map(|node| Member::alive(Id::new(node, 0)));
        foca.apply_many(members, false, HostRuntime { host, is_starting: true })
            .expect("a new member accepts all others");
        Process(foca)
    }

    // foca returns errors for stale timers and packets. A real program would only log them.

    fn on_timer(&mut self, host: &mut Host<Process>, timer: Timer<Id>) {
        let _ = self.0.handle_timer(timer, HostRuntime::of(host));
    }

    fn on_packet(&mut self, host: &mut Host<Process>, _from: u32, packet: &[u8]) {
        let _ = self.0.handle_data(packet, HostRuntime::of(host));
    }

    fn on_leave(&mut self, host: &mut Host<Process>) {
        let _ = self.0.leave_cluster(HostRuntime::of(host));
    }
}

fn main() -> ExitCode {
    hbsim::cli::main(Session::new().protocol::<Process>("foca", "2.0.0"))
}
