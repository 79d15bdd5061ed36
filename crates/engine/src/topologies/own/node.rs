//! What a protocol of the user's own provides, and what its host offers. This is public API.

use std::collections::BTreeSet;
use std::panic::resume_unwind;

use hbsim_base::units::{Span, Time};

use super::leadership::Leadership;
use super::{Own, Packet};
use crate::protocol::{
    Context, ElectionRole, NodeId, Opinion, Random, RandomPurpose, SuspicionReason,
};

/// One process of a protocol of your own. `Scenario::with_protocol` lets all nodes run it,
/// and `docs/guides/rust-protocol.md` shows a complete program.
///
/// A node must take time and random numbers from its [`Host`], and must not depend on the order of
/// a `HashMap`. Otherwise runs cannot be repeated.
pub trait Node: Sized + 'static {
    /// The keys of `[topology]`. One of them must be `interval`, a [`Span`]: the usual time between
    /// two heartbeats or probes. A key that the scenario leaves out has its default. The type
    /// needs `Default`, `Serialize` and `Deserialize`.
    type Settings: Send + Sync;
    /// What a node sets timers for.
    type Timer;

    /// Who decides that a node is dead, in a cluster of so many nodes.
    fn detection(settings: &Self::Settings, nodes: u32) -> Detection;

    /// Whether the nodes elect a leader, and [report their roles](Host::set_role). Then only
    /// leaders are declared dead: each when another node takes its place.
    fn elects_leader(_settings: &Self::Settings) -> bool {
        false
    }

    /// A process starts: at the beginning of a run, after a crash, or when it joins.
    fn start(settings: &Self::Settings, host: &mut Host<'_, Self>) -> Self;

    /// A timer expires.
    fn on_timer(&mut self, host: &mut Host<'_, Self>, timer: Self::Timer);

    /// A packet arrives.
    fn on_packet(&mut self, host: &mut Host<'_, Self>, from: u32, packet: &[u8]);

    /// The detector of the scenario has a new opinion of a node that this one watches.
    fn on_opinion(&mut self, _host: &mut Host<'_, Self>, _subject: u32, _opinion: Opinion) {}

    /// A planned leave begins. The process goes on for one interval, and can tell the others.
    fn on_leave(&mut self, _host: &mut Host<'_, Self>) {}
}

/// Who decides that a node is dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detection {
    /// The detector of the scenario. Each node [watches](Host::watch) up to this many others at a
    /// time.
    ByPeers(u32),
    /// The detector of the scenario, on this many further machines that can watch all nodes. They
    /// run the protocol, too. Their numbers follow those of the nodes.
    ByMonitors(u32),
    /// The protocol itself, whose nodes [report](Host::report) their opinions.
    ByProtocol {
        /// About the longest silence before it declares a node dead. It says how long trials must
        /// last, tables show it, and another topology gets it when the kind is changed.
        timeout: Span,
    },
}

/// All that a node can learn and do. Nodes have numbers from 0.
pub struct Host<'a, N: Node> {
    pub(super) context: &'a mut dyn Context<Own>,
    pub(super) own: &'a Own,
    pub(super) state: &'a mut HostState<N::Timer>,
    /// When the current packet was sent; `None` outside of `on_packet`.
    pub(super) packet_sent: Option<Time>,
}

impl<N: Node> Host<'_, N> {
    /// The number of this node.
    pub fn me(&self) -> u32 {
        self.context.me().0
    }

    /// How many nodes the cluster has, without monitors.
    pub fn nodes(&self) -> u32 {
        self.context.cluster().members
    }

    /// The time since the run began, by the clock of this node. A fault can make it drift. A new
    /// process begins with the true time.
    pub fn now(&self) -> Time {
        self.state.clock
    }

    /// The random numbers of this process. They depend on the seed.
    pub fn random(&mut self) -> &mut Random {
        &mut self.state.random
    }

    /// Sends a packet through the network of the scenario. It counts with 28 bytes of headers.
    pub fn send(&mut self, to: u32, packet: &[u8]) {
        self.send_with_size(to, packet, packet.len() as u32);
    }

    /// The same for a packet that stands for so many bytes.
    pub fn send_with_size(&mut self, to: u32, packet: &[u8], bytes: u32) {
        let to = self.checked_id(to, "sends a packet to");
        self.state.storm_count.fail_if_storm(self.own, self.context, self.packet_sent);
        self.state.storm_count.packets += 1;

        let payload_id = self.context.store_payload(packet);
        let number = self.state.sent_packets;
        self.context.send_with_position(
            self.state.packets_this_instant,
            to,
            Packet { payload_id, bytes, number },
        );
        self.state.packets_this_instant += 1;
        self.state.sent_packets = number.wrapping_add(1);
    }

    /// Sets a timer that expires once. It waits while the process is paused, and ends with a crash.
    pub fn set_timer(&mut self, delay: Span, timer: N::Timer) {
        self.state.storm_count.fail_if_storm(self.own, self.context, self.packet_sent);
        self.state.storm_count.timers += 1;

        let HostState { timers, free_slots, .. } = &mut *self.state;
        let slot = free_slots.pop().unwrap_or_else(|| {
            timers.push(None);
            timers.len() as u32 - 1
        });
        timers[slot as usize] = Some(timer);
        self.context.wake_at(self.context.now() + delay.min(Span::LONGEST), slot);
    }

    /// Tells the detector to expect heartbeats of a node from now on.
    pub fn watch(&mut self, subject: u32) {
        let node = self.checked_id(subject, "watches");
        if subject == self.me() || !self.state.watched.insert(subject) {
            return;
        }
        let is_allowed = match self.own.detection {
            Detection::ByPeers(max_subjects) => self.state.watched.len() <= max_subjects as usize,
            Detection::ByMonitors(_) => self.is_monitor(self.me()) && !self.is_monitor(subject),
            Detection::ByProtocol { .. } => false,
        };
        if !is_allowed {
            fail(format!(
                "it watches node {subject}, which {:?} does not allow",
                self.own.detection
            ));
        }

        // A deadline counts as a timer. For a node that has left, it expires at once.
        self.state.storm_count.fail_if_storm(self.own, self.context, self.packet_sent);
        self.state.storm_count.timers += 1;
        self.context.watch(node);
    }

    /// Stops watching a node, and forgets the opinion of it.
    pub fn unwatch(&mut self, subject: u32) {
        if self.state.watched.remove(&subject) {
            self.context.unwatch(NodeId(subject));
        }
    }

    /// Tells the detector of a sign of life. It only counts if this node watches the subject.
    pub fn heartbeat(&mut self, subject: u32) {
        let subject = self.checked_id(subject, "reports a heartbeat of");
        if !self.own.uses_detector() {
            fail("it reports a heartbeat, but with ByProtocol there is no detector".to_owned());
        }
        self.context.heartbeat_received(subject, self.packet_sent.unwrap_or(self.context.now()));
    }

    /// Reports a new opinion of this node. At its start, it trusts all others.
    pub fn report(&mut self, subject: u32, opinion: Opinion) {
        let subject = self.checked_id(subject, "reports an opinion of");
        if self.own.uses_detector() {
            fail(format!(
                "it reports an opinion, but with {:?} the detector does",
                self.own.detection
            ));
        }
        let reason = unknown_reason(self.context.now());
        match opinion {
            _ if subject == self.context.me() => (),
            Opinion::Trusted => self.context.trust(subject),
            Opinion::Suspected => self.context.suspect(subject, reason),
            Opinion::Dead => self.context.consider_dead(subject, reason),
        }
    }

    /// Reports the role of this node, which starts as a follower. Each report of
    /// [`Candidate`](ElectionRole::Candidate) counts as one election.
    pub fn set_role(&mut self, role: ElectionRole) {
        if !self.own.elects_leader {
            fail("it reports a role, but does not state `elects_leader`".to_owned());
        }
        if self.is_monitor(self.me()) {
            fail("it reports a role, but a monitor takes no part in elections".to_owned());
        }

        self.state.leadership.set_role(self.own, self.context, role);
    }

    /// Writes bytes to the disk of this node, in place of the earlier ones. That takes no time.
    pub fn store(&mut self, bytes: &[u8]) {
        bytes.clone_into(self.context.disk());
    }

    /// The bytes that this node has stored last, also before a crash. A run begins without any.
    pub fn stored(&mut self) -> &[u8] {
        self.context.disk()
    }

    /// Adds a line to the events that `hbsim why` and a trace show.
    pub fn print(&mut self, line: &str) {
        if self.is_traced() {
            self.context.print(line);
        }
    }

    /// Whether this run records events. If not, [`print`](Host::print) does nothing, and its line
    /// need not be formatted. A node must behave the same in both cases.
    pub fn is_traced(&self) -> bool {
        self.context.records_events()
    }

    fn is_monitor(&self, node: u32) -> bool {
        node >= self.nodes()
    }

    /// The id of a node. Ends the run if there is no such node; `action` is for that message.
    fn checked_id(&self, node: u32, action: &str) -> NodeId {
        let last = self.context.cluster().nodes() - 1;
        if node > last {
            fail(format!("it {action} node {node}, but the numbers go from 0 to {last}"));
        }
        NodeId(node)
    }
}

/// What the host remembers for one process.
pub(super) struct HostState<T> {
    random: Random,
    /// The pending timers. The engine only takes timers that it can copy, so it gets their
    /// slots in this list.
    timers: Vec<Option<T>>,
    /// The slots in `timers` that are `None`, and can be used again.
    free_slots: Vec<u32>,
    watched: BTreeSet<u32>,
    pub(super) leadership: Leadership,
    /// The true time of the last event.
    last_event: Time,
    /// What the clock of the node showed then. It can drift.
    clock: Time,
    /// How many packets the process has sent at the time `last_event`. Each packet gets this count
    /// as its position, so that packets sent at the same time are lost and delayed independently.
    packets_this_instant: u32,
    /// How many packets it has sent since it started. This count gives each packet its number.
    sent_packets: u32,
    storm_count: StormCount,
}

impl<T> HostState<T> {
    pub(super) fn new(context: &dyn Context<Own>) -> HostState<T> {
        HostState {
            random: context.random(RandomPurpose::PeerChoice, context.me()),
            timers: Vec::new(),
            free_slots: Vec::new(),
            watched: BTreeSet::new(),
            leadership: Leadership::new(),
            last_event: context.now(),
            clock: context.now(),
            packets_this_instant: 0,
            sent_packets: 0,
            storm_count: StormCount::default(),
        }
    }

    /// Moves the clock of the node forward to the current event.
    pub(super) fn advance_clock(&mut self, context: &dyn Context<Own>) {
        if context.now() > self.last_event {
            self.clock += context.local_time(context.now()) - context.local_time(self.last_event);
            self.last_event = context.now();
            self.packets_this_instant = 0;
        }
    }

    pub(super) fn take_timer(&mut self, slot: u32) -> T {
        self.free_slots.push(slot);
        self.timers[slot as usize].take().expect("a timer expires once")
    }
}

/// The packets that a node has sent lately, and the timers that it has set. Far too many are a
/// *storm*: a bug in the protocol, which would fill the memory or keep the run from ending.
#[derive(Default)]
struct StormCount {
    /// The count begins anew at this time.
    until: Time,
    /// The age of the oldest packet that it has answered.
    oldest_packet_age: Span,
    packets: u64,
    timers: u64,
}

impl StormCount {
    /// Ends the run if the node has sent too many packets, or set too many timers, in one period.
    /// `packet_sent` is the time of the packet that it is answering, if any.
    ///
    /// This is not a method of the generic [`Host`], which is compiled in the user's crate, perhaps
    /// without optimisation.
    fn fail_if_storm(&mut self, own: &Own, context: &dyn Context<Own>, packet_sent: Option<Time>) {
        /// A storm is counted over this time, or over one interval if that is shorter.
        const STORM_PERIOD: Span = Span::from_secs(1);
        /// So many packets and timers of one node are a storm. Even a protocol in Python reaches
        /// that number within seconds.
        const STORM_SIZE: u64 = 20_000;
        /// In a large cluster, a node may also send this many packets to each other node.
        const STORM_SIZE_PER_NODE: u64 = 100;

        let now = context.now();
        let period = own.interval.min(STORM_PERIOD);
        if now >= self.until {
            *self = StormCount { until: now + period, ..StormCount::default() };
        }
        if let Some(sent) = packet_sent {
            self.oldest_packet_age = self.oldest_packet_age.max(now - sent);
        }

        let StormCount { oldest_packet_age, packets, timers, .. } = *self;
        if packets + timers < STORM_SIZE {
            return;
        }

        // After a pause, a node answers the packets of many periods at once.
        let periods = 1 + oldest_packet_age.nanos() / period.nanos();
        let nodes = u64::from(context.cluster().members);
        let limit_per_period = STORM_SIZE + STORM_SIZE_PER_NODE * nodes;
        if packets + timers >= limit_per_period.saturating_mul(periods) {
            fail(format!(
                "it causes a storm of {packets} packets and {timers} timers within {period}; look \
                 for a tiny delay, a timer that sets several timers, or packets that multiply"
            ));
        }
    }
}

/// Ends the run because the protocol has made a mistake. Its caller adds the node and the time.
pub fn fail(reason: String) -> ! {
    resume_unwind(Box::new(reason))
}

/// The reason for an opinion that the protocol reports. Only the protocol knows the real one, so
/// this is a silence that begins now, for which no earlier message can be blamed.
pub(super) fn unknown_reason(now: Time) -> SuspicionReason {
    SuspicionReason::Silence(now)
}
