//! What a topology, a detector, a fault and a latency distribution must provide.
//!
//! [`topologies`](crate::model::topologies), [`detectors`](crate::model::detectors), [`faults`](crate::model::faults) and
//! [`latencies`](crate::model::latencies) contain the implementations, and say how to add one.
//! [`topologies::pairs`](crate::model::topologies::pairs) and [`detectors::timeout`](crate::model::detectors::timeout) are short
//! examples.

pub(crate) mod cluster;
pub(crate) mod exchange;
pub(crate) mod fault_effect;
pub(crate) mod followed;
pub(crate) mod observers;
pub(crate) mod opinion;
pub(crate) mod payloads;

use std::fmt::Debug;

use super::network::Sampler;
pub(crate) use super::network::receive_queue::Capacity;
pub(crate) use super::network::tcp::{DisconnectPolicy, MessageRole};
pub(crate) use super::outcome::ElectionRole;
use super::rng::{Random, RandomPurpose, RandomStreams};
pub(crate) use super::simulation::periodic_timers::MissedTimers;
use crate::base::units::time::{Span, Time};
use cluster::{Cluster, NodeId};
use exchange::{ClusterView, Exchange, RoundTimes};
pub(crate) use fault_effect::{
    BlockedDirection, Degradation, DegradedLinks, FaultEffect, FaultEvent, FaultTarget, NetworkPartition,
    PauseEffect, PauseScope, ResumeOrder,
};
use followed::FollowedMembers;
pub(crate) use observers::{Authority, ObserverGroup, Watches};
pub(crate) use opinion::{Opinion, SuspicionReason};
pub(crate) use payloads::PayloadId;

// ---------------------------------------------------------------------------------------------------------
// Topologies
// ---------------------------------------------------------------------------------------------------------

/// The size of a message without tables and updates.
pub(crate) const MESSAGE_BYTES: u64 = 64;

/// A protocol: which node sends what to which other node, and which nodes watch each other.
///
/// `&self` holds the settings from the `[topology]` table. `Node` is the memory of one node; a restart creates it
/// anew. Everything else (time, random numbers, messages, failure detection) comes in through the [`Context`].
pub(crate) trait Topology: Sync {
    /// What one node remembers.
    type Node;
    /// What nodes send to each other.
    type Message: Copy + Debug;
    /// What a node can set a timer for.
    type Timer: Copy + Debug;
    /// An item of a payload, for messages of variable length; `()` if there are none.
    type PayloadItem: Copy + Debug;

    /// The nodes of a cluster with so many members.
    fn cluster(&self, members: u32) -> Cluster {
        Cluster::of_peers(members)
    }

    /// What the engine needs to know before the run.
    fn properties(&self, cluster: Cluster) -> Properties;

    /// A node starts, at the beginning of the run or after a crash.
    fn start(&self, context: &mut impl Context<Self>) -> Self::Node;

    /// A timer expires.
    fn on_timer(&self, node: &mut Self::Node, context: &mut impl Context<Self>, timer: Self::Timer);

    /// A message arrives that `from` sent at `sent`.
    fn on_message(
        &self,
        node: &mut Self::Node,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Self::Message,
    );

    /// The detector has changed its opinion of a node that this node watches. Needs
    /// [`Properties::reacts_to_verdicts`].
    fn on_verdict(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _subject: NodeId,
        _opinion: Opinion,
    ) {
    }

    /// The message that this node sent to `to` at `sent` was answered with "connection refused": the process has
    /// crashed, but its host is up.
    fn on_connection_refused(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _to: NodeId,
        _sent: Time,
        _message: Self::Message,
    ) {
    }

    /// The host of `peer` has closed its connection to this node, which reacts as `policy` says.
    fn on_connection_closed(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _peer: NodeId,
        _policy: DisconnectPolicy,
    ) {
    }

    /// The process continues after a pause. Its timers and messages follow.
    fn on_resumed(&self, _node: &mut Self::Node, _context: &mut impl Context<Self>, _pause: Span) {}

    /// The names of all kinds of messages that these settings can cause, as tables show them.
    fn message_kinds(&self) -> &'static [&'static str] {
        &["heartbeat"]
    }

    /// The kind of a message, as an index in [`Topology::message_kinds`].
    fn message_kind(_message: &Self::Message) -> usize {
        0
    }

    /// What a message is for. The name of its kind says that.
    fn message_role(&self, message: &Self::Message) -> MessageRole {
        match self.message_kinds()[Self::message_kind(message)] {
            "heartbeat" | "request" => MessageRole::Request,
            "reply" => MessageRole::Reply,
            _ => MessageRole::Other,
        }
    }

    /// How much larger a message is than [`MESSAGE_BYTES`].
    fn extra_bytes(&self, _message: &Self::Message) -> u64 {
        0
    }

    /// The payload that a message carries.
    fn payload_of(_message: &Self::Message) -> Option<PayloadId> {
        None
    }

    /// Whether the node sends something when this timer expires. If it is paused then, the pause is the reason for
    /// the missing message.
    fn sends_on_timer(&self, _timer: &Self::Timer) -> bool {
        true
    }

    // The fast path, which is optional. It needs [`Properties::has_exchanges`].

    /// Describes what `on_timer` and `on_message` will do for this timer in each round, and adds the receivers in the
    /// order of sending. `None` if anything else can happen.
    fn exchange(
        &self,
        _view: &ClusterView<'_, Self::Node>,
        _timer: Self::Timer,
        _receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        None
    }

    /// Rounds of this timer were counted. Returns the timer for the next round, which is `due` then.
    fn postpone(&self, _node: &mut Self::Node, timer: Self::Timer, _due: Time) -> Self::Timer {
        timer
    }

    /// Rounds were counted. Called for the sender, and with a [`protocol_timeout`](Exchange::protocol_timeout) also for
    /// the receivers.
    fn on_rounds_counted(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _rounds: &RoundTimes,
    ) {
    }

    /// Orders the timers of a node that expire at the same time. The timer of an exchange needs a rank of its own.
    fn timer_rank(_timer: &Self::Timer) -> u64 {
        0
    }
}

/// What the engine must know about a topology before the run. The defaults describe members that send heartbeats.
#[derive(Clone, Debug, Default)]
pub struct Properties {
    /// The kind of messages that need the application, and not only the heartbeat thread. If the application is
    /// paused, they wait.
    pub application_message: Option<usize>,
    /// The kind of messages that the host answers, even while the process is paused.
    pub host_message: Option<usize>,
    /// What a process does first after a pause.
    pub on_resume: ResumeOrder,
    /// Set if a monitor loses its role in a long fault.
    pub monitor_lease: Option<MonitorLease>,
    /// Whether a heartbeat after the deadline is too late, even if no check has noticed the silence yet.
    pub expiry_is_final: bool,
    /// Whether an observer can send a probe outside its schedule.
    pub probes_on_demand: bool,
    /// Which nodes can watch which others.
    pub watches: Watches,
    /// Who can declare a node dead for the cluster.
    pub authority: Authority,
    /// Whether opinions about nodes change what is sent. If not, [`Topology::on_verdict`] is never called, and several
    /// detectors can share one simulation.
    pub reacts_to_verdicts: bool,
    /// Whether observers send requests and nodes answer. Then a paused observer is itself the reason for a silence.
    pub polls_subjects: bool,
    /// Whether nodes pass on heartbeats of others. Then any lost message can be the reason for a silence.
    pub relays_heartbeats: bool,
    /// Whether only a sample of the members is watched, which stands for all. See `Context::followed`.
    pub follows_sample: bool,
    /// No member has heartbeats more often than this, if its clock is right. Tables then need less memory.
    pub shortest_interval: Option<Span>,
    /// Whether a node can consider another dead because a third node said so.
    pub relays_opinions: bool,
    /// Whether heartbeats are one-way messages from the subject to its observer. Only these can use several network
    /// channels at once.
    pub supports_channels: bool,
    /// Whether [`Topology::exchange`] describes the heartbeats.
    pub has_exchanges: bool,
    /// Whether members elect a leader.
    pub elects_leader: bool,
    /// How fast the nodes that are not members handle messages; `None` if that takes no time.
    pub capacity: Option<Capacity>,
    /// The interval of heartbeats if each member sends them in a random phase of its own. Members with similar phases
    /// are then stored close to each other. This makes the simulation faster, and does not change results.
    pub phase_interval: Option<Span>,
}

/// How a monitor loses its role.
#[derive(Clone, Copy, Debug)]
pub struct MonitorLease {
    /// It keeps the role in faults that last at most this long.
    pub duration: Span,
    /// Whether another machine takes over then. Otherwise the monitor starts again after the fault.
    pub has_successor: bool,
}

/// Everything that a node can learn and do.
pub(crate) trait Context<T: Topology + ?Sized> {
    /// This node.
    fn me(&self) -> NodeId;
    /// All nodes.
    fn cluster(&self) -> Cluster;
    /// The present time.
    fn now(&self) -> Time;

    // Random numbers. They depend on the purpose and on what they are for, never on the order of events.

    /// Random numbers for `about`, the same until this node restarts.
    fn random(&self, purpose: RandomPurpose, about: NodeId) -> Random;
    /// Random numbers for `about` at this time.
    fn random_at(&self, purpose: RandomPurpose, about: NodeId, at: Time) -> Random;
    /// Random numbers for `about` at the present time.
    #[inline]
    fn random_at_this_time(&self, purpose: RandomPurpose, about: NodeId) -> Random {
        self.random_at(purpose, about, self.now())
    }
    /// Random numbers that are the same for all nodes during the whole run.
    fn shared_random(&self, purpose: RandomPurpose) -> Random;

    // Messages and timers.

    /// Sends a message.
    fn send(&mut self, to: NodeId, message: T::Message);
    /// Stores a payload for messages that are sent during this call of the topology.
    fn store_payload(&mut self, items: &[T::PayloadItem]) -> PayloadId;
    /// The payload of the message that is being handled.
    fn payload(&self, payload_id: PayloadId) -> &[T::PayloadItem];
    /// Sets a timer that expires once, at `at` by the clock of this node. Returns the true time, which differs if the
    /// clock drifts.
    fn wake_at(&mut self, at: Time, timer: T::Timer) -> Time;
    /// Sets a timer that expires at `first` and then at every `interval`, until this node crashes. `missed` says what
    /// happens if it expires while the process is paused.
    fn wake_every(&mut self, first: Time, interval: Span, missed: MissedTimers, timer: T::Timer);

    // Failure detection. The detector decides; `on_verdict` receives its opinions.

    /// Starts to watch a node: from now on, its silence counts.
    fn watch(&mut self, subject: NodeId);
    /// The members that have an entry in tables.
    fn followed(&self) -> &FollowedMembers {
        const { &FollowedMembers::ALL }
    }
    /// Starts to watch all other members that are followed.
    fn watch_all(&mut self);
    /// Stops watching a node.
    fn unwatch(&mut self, subject: NodeId);
    /// Reports a heartbeat of `subject` that was sent at `sent`.
    fn heartbeat_received(&mut self, subject: NodeId, sent: Time);
    /// Reports the heartbeats of several members that came in one message, sent at `sent`. `members[i]` is not zero if
    /// there was one of the member with the entry `first + i`. Numbers are faster than `bool` here.
    fn heartbeats_received(&mut self, first: u32, members: &[u16], sent: Time);
    /// Reports an answer of `subject`, sent at `sent`, to a request that was sent at `requested_at`.
    fn reply_received(&mut self, subject: NodeId, requested_at: Time, sent: Time);
    /// Reports that `subject` did not answer in time, which is certain since `since`.
    fn reply_missed(&mut self, subject: NodeId, since: Time);
    /// Reports that the heartbeat that was just received, sent at `sent`, announced the next one after `period`.
    fn next_heartbeat_announced(&mut self, subject: NodeId, sent: Time, period: Span);

    // Opinions and decisions of the protocol itself.

    /// This node suspects `subject`.
    fn suspect(&mut self, subject: NodeId, reason: SuspicionReason);
    /// This node considers `subject` dead.
    fn consider_dead(&mut self, subject: NodeId, reason: SuspicionReason);
    /// This node trusts `subject` again.
    fn trust(&mut self, subject: NodeId);
    /// Declares `subject` dead for the cluster, where [`Authority::Protocol`] decides.
    fn declare_dead(&mut self, subject: NodeId);
    /// Withdraws this verdict.
    fn declare_alive(&mut self, subject: NodeId);
    /// This node has a new role in the election of a leader.
    fn set_election_role(&mut self, role: ElectionRole);
}

// ---------------------------------------------------------------------------------------------------------
// Detectors
// ---------------------------------------------------------------------------------------------------------

/// Decides how long a node may be silent.
///
/// A detector is a deadline: it never polls and never sets a timer. If nothing moves the deadline, the node is
/// suspected at the first instant after it.
pub trait Detector: Clone + Sync {
    /// What is remembered for each pair of observer and subject.
    type History;

    /// The observer starts to watch. Until the first heartbeat, silence counts from `now`.
    fn start(&self, now: Time) -> Self::History;

    /// At most this many heartbeats will arrive in the rest of the run. That may save memory, but must not change results.
    fn limit_heartbeats(&self, _history: &mut Self::History, _count: u64) {}

    /// A heartbeat arrives.
    fn heartbeat_received(&self, history: &mut Self::History, arrival: HeartbeatArrival);

    /// The last moment at which the node is still trusted if nothing more arrives.
    fn deadline(&self, history: &Self::History) -> Time;

    /// Since when the node is silent.
    fn silent_since(&self, history: &Self::History) -> Time;

    /// The last heartbeat announced that the next one follows after `period`.
    fn next_heartbeat_announced(&self, _history: &mut Self::History, _period: Span) {}

    /// The node did not answer a request in time, which is certain since `since`.
    fn reply_missed(&self, _history: &mut Self::History, _since: Time) {}

    /// A heartbeat has just ended a suspicion. A detector that counts failures can reset its counter here.
    fn trusted_again(&self, _history: &mut Self::History) {}

    /// Whether the deadline is a fixed time after the last heartbeat. Then the engine can skip earlier heartbeats.
    fn has_fixed_timeout(&self) -> bool {
        false
    }

    /// Whether the history starts anew when the subject has restarted.
    fn resets_after_restart(&self) -> bool {
        false
    }
}

/// A heartbeat as a detector sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeartbeatArrival {
    /// When it was sent, according to the sender.
    pub sent: Time,
    /// When it arrived.
    pub arrived: Time,
    /// Since when silence counts: `sent` or `arrived`, depending on the `timestamp` setting.
    pub counts_from: Time,
    /// When the exchange started: when the heartbeat was sent, or the request that it answers.
    pub exchange_started: Time,
}

// ---------------------------------------------------------------------------------------------------------
// Faults and latency distributions
// ---------------------------------------------------------------------------------------------------------

/// Something that goes wrong. All faults are planned before the run.
pub(crate) trait Fault {
    /// Everything that starts or ends during the run.
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)>;

    /// The expected length of the plan. A plan that is too large for the machine is rejected before it is made.
    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64;

    /// Whether it can affect nodes that are not members.
    fn affects_observers(&self, cluster: &Cluster) -> bool;
}

/// The run for which a fault is planned.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FaultContext {
    /// The position of the fault in the scenario. It selects the random numbers, so that the plan does not depend on
    /// the rest of the scenario.
    pub fault_index: u64,
    /// All nodes.
    pub cluster: Cluster,
    /// The end of the run.
    pub end: Time,
    /// The source of random numbers.
    pub random_streams: RandomStreams,
}

/// How long messages travel.
pub trait Latency: Debug + Send + Sync {
    /// A random latency.
    fn sample(&self, random: &mut Random) -> Span;
    /// The fastest way to get the results of `sample`.
    fn sampler(&self) -> &dyn Sampler;
    /// The probability that the latency is at most `seconds`.
    fn cdf(&self, seconds: f64) -> f64;
    /// The probability that the latency is longer than `seconds`. The default is exact only down to 10⁻¹⁶, so
    /// distributions with a formula for their tail override it.
    fn tail(&self, seconds: f64) -> f64 {
        1.0 - self.cdf(seconds)
    }
    /// The latency in seconds that this share of messages does not exceed: 0 gives the minimum, 1 the maximum, which
    /// can be infinite.
    fn quantile(&self, share: f64) -> f64;
    /// The mean latency in seconds, which can be infinite.
    fn mean(&self) -> f64;
}
