//! Protocols as users would write them, with the public API only.

use std::sync::atomic::{AtomicU64, Ordering};

use hbsim::{Detection, ElectionRole, Host, Node, Opinion, Span, Time};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Settings {
    interval: Span,
    /// The timeout of [`Everybody`].
    patience: Span,
    /// Whether the lower of two leaders of [`Successor`] stays, instead of the newer one.
    lowest_wins: bool,
    /// That of [`Faulty`].
    mistake: Mistake,
}

impl Default for Settings {
    fn default() -> Settings {
        let [interval, patience] = [1, 3].map(Span::from_secs);
        Settings { interval, patience, lowest_wins: false, mistake: Mistake::None }
    }
}

fn start_in_random_phase<N: Node<Timer = ()>>(settings: &Settings, host: &mut Host<N>) {
    let first = settings.interval.scaled(host.random().fraction());
    host.set_timer(first, ());
}

fn send_to_all<N: Node>(host: &mut Host<N>, packet: &[u8]) {
    let me = host.me();
    (0..host.nodes()).filter(|node| *node != me).for_each(|node| host.send(node, packet));
}

/// A copy of `centralized`.
pub(super) struct Central(Span);

impl Node for Central {
    type Settings = Settings;
    type Timer = ();

    fn detection(_: &Settings, _: u32) -> Detection {
        Detection::ByMonitors(1)
    }

    fn start(settings: &Settings, host: &mut Host<Self>) -> Central {
        if host.me() < host.nodes() {
            start_in_random_phase(settings, host);
        } else {
            (0..host.nodes()).for_each(|node| host.watch(node));
        }
        Central(settings.interval)
    }

    fn on_timer(&mut self, host: &mut Host<Self>, (): ()) {
        // With its headers, it has the 64 bytes of a built-in heartbeat.
        host.send(host.nodes(), &[0; 36]);
        host.set_timer(self.0, ());
    }

    fn on_packet(&mut self, host: &mut Host<Self>, from: u32, _: &[u8]) {
        host.heartbeat(from);
    }
}

/// Each node sends heartbeats to all others, and has a timeout of its own.
pub(super) struct Everybody {
    settings: Settings,
    /// `None` for a node that it considers dead.
    last_heard: Vec<Option<Time>>,
    is_leaving: bool,
}

const GOODBYE: &[u8] = b"goodbye";

impl Node for Everybody {
    type Settings = Settings;
    type Timer = ();

    fn detection(settings: &Settings, _: u32) -> Detection {
        Detection::ByProtocol { timeout: settings.patience }
    }

    fn start(settings: &Settings, host: &mut Host<Self>) -> Everybody {
        start_in_random_phase(settings, host);
        let last_heard = vec![Some(host.now()); host.nodes() as usize];
        Everybody { settings: *settings, last_heard, is_leaving: false }
    }

    fn on_timer(&mut self, host: &mut Host<Self>, (): ()) {
        if self.is_leaving {
            return;
        }
        send_to_all(host, b"");
        host.set_timer(self.settings.interval, ());

        for (node, heard) in (0..).zip(&mut self.last_heard) {
            if heard.take_if(|heard| host.now() - *heard > self.settings.patience).is_some() {
                host.report(node, Opinion::Dead);
            }
        }
    }

    fn on_packet(&mut self, host: &mut Host<Self>, from: u32, packet: &[u8]) {
        let heard = &mut self.last_heard[from as usize];
        if packet == GOODBYE {
            *heard = None;
            host.report(from, Opinion::Dead);
        } else if heard.replace(host.now()).is_none() {
            host.report(from, Opinion::Trusted);
        }
    }

    fn on_leave(&mut self, host: &mut Host<Self>) {
        self.is_leaving = true;
        send_to_all(host, GOODBYE);
    }
}

/// Only the leader sends heartbeats, with its term. The followers wait for different times, and the
/// first that misses the leader begins a new term. It only reports roles, and no opinions.
pub(super) struct Successor {
    settings: Settings,
    term: u32,
    leads: bool,
    last_heard: Time,
}

impl Successor {
    fn enter_term(&mut self, host: &mut Host<Self>, term: u32, role: ElectionRole) {
        (self.term, self.leads) = (term, role == ElectionRole::Leader);
        host.store(&term.to_le_bytes());
        host.set_role(role);
    }
}

impl Node for Successor {
    type Settings = Settings;
    type Timer = ();

    fn detection(settings: &Settings, _: u32) -> Detection {
        Detection::ByProtocol { timeout: settings.patience.times(2) }
    }

    fn elects_leader(_: &Settings) -> bool {
        true
    }

    fn start(settings: &Settings, host: &mut Host<Self>) -> Successor {
        let term = host.stored().try_into().map_or(0, u32::from_le_bytes);
        assert!(host.now() > Time::ZERO || term == 0, "the disk is from another run");
        host.set_timer(settings.interval, ());
        Successor { settings: *settings, term, leads: false, last_heard: host.now() }
    }

    fn on_timer(&mut self, host: &mut Host<Self>, (): ()) {
        let Settings { interval, patience, .. } = self.settings;
        let wait = patience + interval.times(2 * u64::from(host.me()));
        if !self.leads && host.now() - self.last_heard >= wait {
            host.set_role(ElectionRole::Candidate);
            self.enter_term(host, self.term + 1, ElectionRole::Leader);
        }
        if self.leads {
            send_to_all(host, &self.term.to_le_bytes());
        }
        host.set_timer(interval, ());
    }

    fn on_packet(&mut self, host: &mut Host<Self>, from: u32, packet: &[u8]) {
        let term = u32::from_le_bytes(packet.try_into().expect("a term"));
        let follows = if self.settings.lowest_wins {
            !self.leads || from < host.me()
        } else {
            term >= self.term
        };
        if follows {
            self.last_heard = host.now();
            self.enter_term(host, term, ElectionRole::Follower);
        }
    }
}

/// Each node watches the next one. After 20 s, n3 makes a mistake.
pub(super) struct Faulty(Settings);

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Mistake {
    None,
    /// No mistake: it watches the next node when one is dead.
    MovesOn,
    /// No mistake: it has two timers for the same heartbeat.
    SendsTwice,
    InDetection,
    Panic,
    UnknownReceiver,
    EndlessTimers,
    EndlessPackets,
    TinyDelays,
    /// It sends one long packet, and fails five seconds later.
    FailsLater,
    EndlessWatches,
    WatchesTooMany,
    ReportsOpinion,
    TooLarge,
    GlobalState,
}

pub(super) enum Timer {
    Heartbeat,
    Mistake,
}

static CALLS: AtomicU64 = AtomicU64::new(0);

impl Node for Faulty {
    type Settings = Settings;
    type Timer = Timer;

    fn detection(settings: &Settings, _: u32) -> Detection {
        assert!(settings.mistake != Mistake::InDetection);
        Detection::ByPeers(1)
    }

    fn start(settings: &Settings, host: &mut Host<Self>) -> Faulty {
        host.watch((host.me() + 1) % host.nodes());
        host.set_timer(settings.interval, Timer::Heartbeat);
        if settings.mistake == Mistake::SendsTwice {
            host.set_timer(settings.interval, Timer::Heartbeat);
        }
        if host.me() == 3 {
            host.set_timer(Span::from_secs(20), Timer::Mistake);
        }
        Faulty(*settings)
    }

    fn on_timer(&mut self, host: &mut Host<Self>, timer: Timer) {
        if let Timer::Heartbeat = timer {
            send_to_all(host, b"");
            return host.set_timer(self.0.interval, Timer::Heartbeat);
        }
        match self.0.mistake {
            Mistake::None | Mistake::MovesOn | Mistake::SendsTwice | Mistake::InDetection => (),
            Mistake::Panic => host.send([0, 1][host.me() as usize], b""),
            Mistake::UnknownReceiver => host.send(host.nodes(), b""),
            Mistake::EndlessTimers => host.set_timer(Span::ZERO, Timer::Mistake),
            Mistake::EndlessPackets => host.send(host.me(), b""),
            Mistake::TinyDelays => host.set_timer(Span::from_nanos(1), Timer::Mistake),
            Mistake::FailsLater => {
                assert_eq!(host.now().seconds(), 20.0);
                host.print("red: \x1b[31m");
                host.send(0, &[0xff; 1000]);
                host.set_timer(Span::from_secs(5), Timer::Mistake);
            }
            Mistake::EndlessWatches => {
                for _ in 0..100_000 {
                    host.unwatch(4);
                    host.watch(4);
                }
            }
            Mistake::WatchesTooMany => host.watch(5),
            Mistake::ReportsOpinion => host.report(4, Opinion::Dead),
            Mistake::TooLarge => host.send(0, &vec![0; 65_508]),
            // All counts stay the same. Only the receiver differs.
            Mistake::GlobalState => {
                host.send(CALLS.fetch_add(1, Ordering::Relaxed) as u32 % 2, b"")
            }
        }
    }

    fn on_packet(&mut self, host: &mut Host<Self>, from: u32, packet: &[u8]) {
        if from == host.me() {
            host.send(from, packet);
        }
        host.heartbeat(from);
    }

    fn on_opinion(&mut self, host: &mut Host<Self>, subject: u32, opinion: Opinion) {
        if self.0.mistake == Mistake::MovesOn && opinion == Opinion::Dead {
            host.unwatch(subject);
            host.watch((subject + 1) % host.nodes());
        }
    }
}
