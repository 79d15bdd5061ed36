//! What a topology must provide. [`Topology`] says what a node does, and is all that you need to
//! understand a protocol. [`Traffic`] describes its messages, and [`Shortcuts`] only serve speed.

use std::fmt::Debug;

use hbsim_base::config::Keyword;
use hbsim_base::units::{Span, Time};

use super::cluster::{Cluster, NodeId};
use super::exchange::{ClusterView, Exchange, RoundTimes};
use super::{Context, Opinion, PayloadId, Properties, ResumeOrder};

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

    /// The detector now considers a node dead that this node watches, or trusts it again. A mere
    /// suspicion is not passed on. Needs [`Properties::reacts_to_opinions`].
    fn on_opinion(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _subject: NodeId,
        _opinion: Opinion,
    ) {
    }

    /// Something has happened to the TCP connection between this node and `peer`.
    fn on_connection(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _peer: NodeId,
        _event: ConnectionEvent<Self::Message>,
    ) {
    }

    /// This node tells its observers that it leaves. Needs `Process::leave_takes` or
    /// `Process::stall_limit` in its properties.
    fn leave(&self, _node: &mut Self::Node, _context: &mut impl Context<Self>) {}

    /// This node has just started, and a member is away as planned.
    fn on_planned_absence(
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

    /// What a message is for. By default, the name of its kind decides that.
    fn message_role(&self, message: &Self::Message) -> MessageRole {
        match self.message_kinds()[Self::message_kind(message)] {
            "heartbeat" | "request" => MessageRole::Request,
            "reply" => MessageRole::Reply,
            _ => MessageRole::Other,
        }
    }

    /// How much larger a message is than `Heartbeats::bytes`.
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

    /// What a trace shows of a payload.
    fn text_of(_payload: &[Self::PayloadItem]) -> Option<Box<str>> {
        None
    }

    /// Tells apart the messages of one kind that a node sends to another at the same time.
    fn number_of(_message: &Self::Message) -> u32 {
        0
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

/// The index of a name in [`Traffic::message_kinds`]. In a `const` block, it costs nothing at run
/// time, and a wrong name does not compile.
pub(crate) const fn kind_index(kinds: &[&str], name: &str) -> usize {
    let mut index = 0;
    // `==` cannot compare strings in a `const fn`.
    while !kinds[index].eq_ignore_ascii_case(name) {
        index += 1;
    }
    index
}

/// Hooks that make a simulation faster, and change no result. All of them are optional.
pub(crate) trait Shortcuts: Topology {
    /// This node will soon receive this payload. A topology can
    /// [`prefetch`](super::prefetch::prefetch) what it will read then.
    fn prefetch(_node: &Self::Node, _payload: &[Self::PayloadItem]) {}

    // The other hooks serve the *fast path*, which counts uneventful rounds of heartbeats without
    // simulating them (see `exchange.rs`). It needs `Speed::has_exchanges` in the properties.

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

    /// The fast path has counted rounds of this timer instead of simulating them. Returns the timer
    /// for the next round, which is due at `due`.
    fn postpone(&self, _node: &mut Self::Node, timer: Self::Timer, _due: Time) -> Self::Timer {
        timer
    }

    /// The fast path has counted these rounds. Called for the sender, and with a
    /// [`protocol_timeout`](Exchange::protocol_timeout) also for the receivers.
    fn on_rounds_counted(
        &self,
        _node: &mut Self::Node,
        _context: &mut impl Context<Self>,
        _rounds: &RoundTimes,
    ) {
    }

    /// Orders the timers of a node that expire at the same time. The timer of an exchange needs a
    /// rank that no other timer of the node has.
    fn timer_rank(_timer: &Self::Timer) -> u64 {
        0
    }
}

/// All that the engine needs to simulate a topology.
pub(crate) trait FullTopology: Topology + Traffic + Shortcuts {}

impl<T: Topology + Traffic + Shortcuts> FullTopology for T {}

/// What a node learns about a connection. `M` is a message.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ConnectionEvent<M> {
    /// The handshake is complete, so the connection that this node has opened can carry messages.
    Opened,
    /// This node had given up on a late reply. Its new connection has now exchanged a greeting.
    Reopened,
    /// A message of this node was answered with "connection refused": the process of the peer has
    /// crashed, but its host is up.
    Refused { sent: Time, message: M },
    /// The host of the peer closed it at this time. The node reacts as the policy says.
    Closed(DisconnectPolicy, Time),
}

/// What an observer does when the connection to a node is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DisconnectPolicy {
    /// Nothing.
    Ignore,
    /// It suspects the node at once.
    Suspect,
    /// It connects again and sends a probe. A refused probe stays open until its timeout.
    Probe,
}

impl Keyword for DisconnectPolicy {}

/// What a message is for. That decides which connection carries it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageRole {
    /// A heartbeat or a probe.
    Request,
    /// The reply to it.
    Reply,
    /// Anything else, such as a vote.
    Other,
}
