//! What a protocol of the user's own provides, and what its host offers. This is public API.

use std::collections::BTreeSet;
use std::panic::resume_unwind;

use hbsim_base::units::{Span, Time};

use super::{Own, Packet};
use crate::protocol::{
    Context, ElectionRole, NodeId, NodeMap, Opinion, Random, RandomPurpose, SuspicionReason,
};

/// One process of a protocol of your own. `hbsim::Session::protocol` adds it
/// to the topologies, and `docs/guides/rust-protocol.md` shows a complete program.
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

    /// Whether the nodes elect a leader, and [report their roles](Host::set_role). Then only leaders
    /// are declared dead: each when another node takes its place.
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
    /// When the packet was sent that the node handles, if it handles one.
    pub(super) packet_sent: Option<Time>,
}

/// What the host remembers for one process.
pub(super) struct HostState<T> {
    random: Random,
    /// The engine only takes timers that it can copy. So it gets their position here.
    timers: Vec<Option<T>>,
    free_timers: Vec<u32>,
    watched: BTreeSet<u32>,
    /// When the last packet of each node was sent. The cause of a wrong opinion is sought after it.
    pub(super) last_heard: NodeMap<Time>,
    role: ElectionRole,
    /// The former leaders that it has declared dead.
    verdicts: BTreeSet<NodeId>,
    /// The true time of the last event, and what the clock showed then.
    last_event: Time,
    clock: Time,
    /// The timers and packets at this time that had no delay.
    steps_without_delay: u32,
    /// The packets that it has sent at this time.
    sent_packets: u32,
}

/// More steps of one node at the same time, besides one for each other node, are an endless loop.
const MAX_STEPS_WITHOUT_DELAY: u32 = 10_000;

/// Ends the run because the protocol has made a mistake. Its caller adds the node and the time.
pub fn fail(reason: String) -> ! {
    resume_unwind(Box::new(reason))
}

impl<T> HostState<T> {
    pub(super) fn new(context: &dyn Context<Own>) -> HostState<T> {
        HostState {
            random: context.random(RandomPurpose::PeerChoice, context.me()),
            timers: Vec::new(),
            free_timers: Vec::new(),
            watched: BTreeSet::new(),
            last_heard: NodeMap::default(),
            role: ElectionRole::Follower,
            verdicts: BTreeSet::new(),
            last_event: context.now(),
            clock: context.now(),
            steps_without_delay: 0,
            sent_packets: 0,
        }
    }

    pub(super) fn advance(&mut self, context: &dyn Context<Own>) {
        if context.now() > self.last_event {
            self.clock += (context.now() - self.last_event).at_rate(1.0 / context.clock_rate());
            (self.last_event, self.steps_without_delay, self.sent_packets) = (context.now(), 0, 0);
        }
    }

    fn last_heard(&self, node: NodeId) -> Time {
        self.last_heard.get(node).copied().unwrap_or(Time::ZERO)
    }

    pub(super) fn take_timer(&mut self, position: u32) -> T {
        self.free_timers.push(position);
        self.timers[position as usize].take().expect("a timer expires once")
    }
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
        let to = self.existing(to, "sends a packet to");
        let payload_id = self.context.store_payload(packet);
        let packet = Packet { payload_id, bytes };
        self.context.send_as(self.state.sent_packets, to, packet);
        self.state.sent_packets += 1;
    }

    /// Sets a timer that expires once. It waits while the process is paused, and ends with a crash.
    pub fn set_timer(&mut self, delay: Span, timer: N::Timer) {
        if delay == Span::ZERO {
            self.count_step_without_delay("sets timers without a delay");
        }
        let HostState { timers, free_timers, .. } = &mut *self.state;
        let position = free_timers.pop().unwrap_or_else(|| {
            timers.push(None);
            timers.len() as u32 - 1
        });
        timers[position as usize] = Some(timer);
        self.context.wake_at(self.context.now() + delay.min(Span::LONGEST), position);
    }

    /// Tells the detector to expect heartbeats of a node from now on.
    pub fn watch(&mut self, subject: u32) {
        let node = self.existing(subject, "watches");
        if subject == self.me() || !self.state.watched.insert(subject) {
            return;
        }
        let is_allowed = match self.own.detection {
            Detection::ByPeers(most) => self.state.watched.len() <= most as usize,
            Detection::ByMonitors(_) => self.me() >= self.nodes() && subject < self.nodes(),
            Detection::ByProtocol { .. } => false,
        };
        if !is_allowed {
            fail(format!(
                "it watches node {subject}, which {:?} does not allow",
                self.own.detection
            ));
        }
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
        let subject = self.existing(subject, "reports a heartbeat of");
        if let Detection::ByProtocol { .. } = self.own.detection {
            fail("it reports a heartbeat, but with ByProtocol there is no detector".to_owned());
        }
        self.context.heartbeat_received(subject, self.packet_sent.unwrap_or(self.context.now()));
    }

    /// Reports a new opinion of this node. At its start, it trusts all others.
    pub fn report(&mut self, subject: u32, opinion: Opinion) {
        let subject = self.existing(subject, "reports an opinion of");
        if !matches!(self.own.detection, Detection::ByProtocol { .. }) {
            fail(format!(
                "it reports an opinion, but with {:?} the detector does",
                self.own.detection
            ));
        }
        let reason = match self.packet_sent {
            Some(_) => SuspicionReason::ReportedByOther,
            None => SuspicionReason::Silence(self.state.last_heard(subject)),
        };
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
        if self.me() >= self.nodes() {
            fail("it reports a role, but a monitor takes no part in elections".to_owned());
        }
        let before = std::mem::replace(&mut self.state.role, role);
        if role == before && role != ElectionRole::Candidate {
            return;
        }

        if role == ElectionRole::Leader {
            return self.take_over();
        }
        let me = self.context.me();
        let now = self.context.now();
        self.context.succession().resign(me, now);
        self.context.set_election_role(role);
    }

    /// Writes bytes to the disk of this node, in place of the earlier ones. That takes no time.
    pub fn store(&mut self, bytes: &[u8]) {
        bytes.clone_into(self.context.disk());
    }

    /// The bytes that this node has stored last, also before a crash. A run begins without any.
    pub fn stored(&mut self) -> &[u8] {
        self.context.disk()
    }

    /// Begins a term as leader: declares the last leader dead, and continues its verdicts.
    fn take_over(&mut self) {
        let me = self.context.me();
        let missed = self.context.succession().take_over(me);
        if let (Some(node), Detection::ByProtocol { .. }) = (missed, self.own.detection) {
            self.context.consider_dead(node, SuspicionReason::Silence(self.state.last_heard(node)));
        }

        for node in self.context.succession().dead.clone() {
            if self.state.verdicts.insert(node) {
                self.context.declare_dead(node);
            }
        }
        self.context.set_election_role(ElectionRole::Leader);
    }

    /// Catches up with what packets to other nodes have shown: that this leader counts again, or
    /// that a former one is back.
    pub(super) fn follow_succession(&mut self) {
        let me = self.context.me();
        if self.context.succession().returning == Some(me) {
            self.take_over();
        }

        let succession = self.context.succession();
        let is_back: Vec<NodeId> =
            self.state.verdicts.difference(&succession.dead).copied().collect();
        for node in is_back {
            self.state.verdicts.remove(&node);
            if let Detection::ByProtocol { .. } = self.own.detection {
                self.context.trust(node);
            }
            self.context.declare_alive(node);
        }
    }

    fn existing(&self, node: u32, action: &str) -> NodeId {
        let last = self.context.cluster().nodes() - 1;
        if node > last {
            fail(format!("it {action} node {node}, but the numbers go from 0 to {last}"));
        }
        NodeId(node)
    }

    pub(super) fn count_step_without_delay(&mut self, action: &str) {
        self.state.steps_without_delay += 1;
        if self.state.steps_without_delay > MAX_STEPS_WITHOUT_DELAY + self.nodes() {
            fail(format!("it {action} again and again, so time never passes"));
        }
    }
}
