//! What a topology must provide. [`Topology`] says what a node does, and is all that you need to
//! understand a protocol. [`Traffic`] describes its messages, and [`Shortcuts`] only serve speed.

use std::fmt::Debug;

use super::cluster::{Cluster, NodeId};
use super::exchange::{ClusterView, Exchange, RoundTimes};
use super::{
    Authority, Capacity, Context, DisconnectPolicy, MessageRole, Opinion, PayloadId, ResumeOrder,
    Watches,
};
use crate::base::units::time::{Span, Time};

/// A protocol: which node sends what to which other node, and which nodes watch each other.
///
/// `&self` holds the settings from the `[topology]` table. `Node` is the memory of one node; a
/// restart creates it anew. Everything else (time, random numbers, messages, failure detection)
/// comes in through the [`Context`].
///
/// A node is a state machine that the engine calls. The alternative is a task for each node that
/// awaits its messages, as in SimPy. That reads more like a real server. But a pause, a crash and
/// the order of simultaneous events would then depend on an executor. Here they are simple: the
/// engine calls a paused node later, and replaces a crashed one.
///
/// A topology reports the heartbeats that it receives, and leaves their timeouts to a
/// [`Detector`](super::Detector). So it works with every detector. It notices a fault only as a
/// real node would.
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

    /// The message that this node sent to `to` at `sent` was answered with "connection refused":
    /// the process has crashed, but its host is up.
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

    /// A handshake is complete: the connection that this node has opened to `to` can carry
    /// messages.
    fn on_connected(&self, _node: &mut Self::Node, _context: &mut impl Context<Self>, _to: NodeId) {
    }

    /// This node tells its observers that it leaves. Needs [`Properties::leave_takes`] or
    /// [`Properties::stall_limit`].
    fn leave(&self, _node: &mut Self::Node, _context: &mut impl Context<Self>) {}

    /// This node has just started, and a member is away as planned.
    fn begin_without(
        &self,
        _node: &mut Self::Node,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        context.subject_left(member, Time::ZERO);
    }

    /// The process continues after a pause. Its timers and messages follow.
    fn on_resumed(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _pause: Span,
        _: ResumeOrder,
    ) {
    }
}

/// What the network and the statistics need to know about messages and timers. The defaults
/// describe a topology that only sends heartbeats.
pub(crate) trait Traffic: Topology {
    /// The names of all kinds of messages that these settings can cause, as tables show them.
    fn message_kinds(&self) -> &'static [&'static str] {
        &["heartbeat"]
    }

    /// The kind of a message, as an index in [`Traffic::message_kinds`].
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

    /// How much larger a message is than [`Properties::heartbeat_bytes`].
    fn extra_bytes(&self, _message: &Self::Message) -> u64 {
        0
    }

    /// Whether the real system opens a TCP connection for this message, whatever the others use.
    /// Then its size does not decide whether it arrives.
    fn has_own_connection(_message: &Self::Message) -> bool {
        false
    }

    /// The payload that a message carries.
    fn payload_of(_message: &Self::Message) -> Option<PayloadId> {
        None
    }

    /// Whether the node sends something when this timer expires. If it is paused then, the pause is
    /// the reason for the missing message.
    fn sends_on_timer(&self, _timer: &Self::Timer) -> bool {
        true
    }

    /// Whether this timer waits while input and output are blocked, because its thread is stuck in
    /// sending. Any other timer expires, and only the messages that it sends wait.
    fn waits_for_io(&self, _node: &Self::Node, timer: &Self::Timer) -> bool {
        self.sends_on_timer(timer)
    }
}

/// Hooks that make a simulation faster, and change no result. All of them are optional.
pub(crate) trait Shortcuts: Topology {
    /// This node will soon receive this payload. A topology can
    /// [`prefetch`](super::prefetch::prefetch) what it will read then.
    fn prefetch(_node: &Self::Node, _payload: &[Self::PayloadItem]) {}

    // The fast path needs [`Properties::has_exchanges`].

    /// Describes what `on_timer` and `on_message` will do for this timer in each round, and adds
    /// the receivers in the order of sending. `None` if anything else can happen.
    fn exchange(
        &self,
        _view: &ClusterView<'_, Self::Node>,
        _timer: Self::Timer,
        _receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        None
    }

    /// Rounds of this timer were counted. Returns the timer for the next round, which is `due`
    /// then.
    fn postpone(&self, _node: &mut Self::Node, timer: Self::Timer, _due: Time) -> Self::Timer {
        timer
    }

    /// Rounds were counted. Called for the sender, and with a
    /// [`protocol_timeout`](Exchange::protocol_timeout) also for the receivers.
    fn on_rounds_counted(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _rounds: &RoundTimes,
    ) {
    }

    /// Orders the timers of a node that expire at the same time. The timer of an exchange needs a
    /// rank of its own.
    fn timer_rank(_timer: &Self::Timer) -> u64 {
        0
    }
}

/// All that the engine needs to simulate a topology.
pub(crate) trait FullTopology: Topology + Traffic + Shortcuts {}

impl<T: Topology + Traffic + Shortcuts> FullTopology for T {}

/// What the engine must know about a topology before the run. The defaults describe members that
/// send heartbeats.
///
/// The engine reads these instead of asking for the kind of topology. So it needs no change for a
/// new one.
#[derive(Clone, Debug, Default)]
pub struct Properties {
    /// The size of a message without tables and updates.
    pub heartbeat_bytes: u64,
    /// The usual time between two heartbeats. The scenario sets it.
    pub heartbeat_interval: Span,
    /// The kind of messages that need the application, and not only the heartbeat thread. If the
    /// application is paused, they wait.
    pub application_message: Option<usize>,
    /// Whether the application of a member also handles its messages and timers, so that a stall is
    /// a pause.
    pub application_sends: bool,
    /// A member leaves if its application does no work for this long.
    pub stall_limit: Option<Span>,
    /// How long a member must go on running to tell the others of a planned leave; `None` if it
    /// cannot tell them.
    pub leave_takes: Option<Span>,
    /// The kind of messages that the host answers, even while the process is paused.
    pub host_message: Option<usize>,
    /// What a process does first after a pause.
    pub on_resume: ResumeOrder,
    /// Set if a monitor loses its role in a long fault.
    pub monitor_lease: Option<MonitorLease>,
    /// Whether a heartbeat after the deadline is too late, even if no check has noticed the silence
    /// yet.
    pub expiry_is_final: bool,
    /// Whether an observer can send a probe outside its schedule.
    pub probes_on_demand: bool,
    /// Which nodes can watch which others.
    pub watches: Watches,
    /// Who can declare a node dead for the cluster.
    pub authority: Authority,
    /// Whether opinions about nodes change what is sent. If not, [`Topology::on_verdict`] is never
    /// called, and several detectors can share one simulation.
    pub reacts_to_verdicts: bool,
    /// Whether observers send requests and nodes answer. Then a paused observer is itself the
    /// reason for a silence.
    pub polls_subjects: bool,
    /// Whether nodes pass on heartbeats of others. Then any lost message can be the reason for a
    /// silence.
    pub relays_heartbeats: bool,
    /// Whether only a sample of the members is watched, which stands for all. See
    /// `Context::followed`.
    pub follows_sample: bool,
    /// No member has heartbeats more often than this, if its clock is right. Tables then need less
    /// memory.
    pub shortest_interval: Option<Span>,
    /// Whether a node can consider another dead because a third node said so.
    pub relays_opinions: bool,
    /// Whether heartbeats are one-way messages from the subject to its observer. Only these can use
    /// several network channels at once.
    pub supports_channels: bool,
    /// Whether [`Shortcuts::exchange`] describes the heartbeats.
    pub has_exchanges: bool,
    /// Whether members elect a leader.
    pub elects_leader: bool,
    /// How fast each node handles messages; `None` if that takes no time.
    pub capacity: Option<Capacity>,
    /// The interval of heartbeats if each member sends them in a random phase of its own. Members
    /// with similar phases are then stored close to each other. This makes the simulation faster,
    /// and does not change results.
    pub phase_interval: Option<Span>,
}

impl Properties {
    /// Whether any pause of the application delays heartbeats or replies.
    pub(crate) fn needs_application(&self) -> bool {
        self.application_sends || self.application_message.is_some()
    }
}

/// How a monitor loses its role.
#[derive(Clone, Copy, Debug)]
pub struct MonitorLease {
    /// Another machine takes over if it is down, paused or isolated for longer.
    pub replaced_after: Option<Span>,
    /// It exits if it is isolated for longer, and starts again afterwards. It must be running to
    /// notice that.
    pub exits_after: Option<Span>,
}
