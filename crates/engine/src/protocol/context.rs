//! What the engine offers to a node.

use hbsim_base::units::{Span, Time};

use super::Succession;
use super::cluster::{Cluster, NodeId};
use super::followed::FollowedMembers;
use super::rng::{Random, RandomPurpose, RandomStreams};
use super::{EntrySet, MissedReply, PayloadId, SuspicionReason, Topology};

/// Everything that a node can learn and do. It sends messages and sets timers itself, and has three
/// further parts: [`NodeInfo`], [`Watching`] and [`Deciding`].
///
/// A node has no way to ask whether another node is up, or to look at the network. So a protocol
/// cannot know more than a real one by mistake.
///
/// A handler acts through these methods instead of returning a list of actions. Such a list would
/// have to be filled and read again for each event. This is a trait so that unit tests can replace
/// the engine by a recorder.
pub(crate) trait Context<T: Topology + ?Sized>: NodeInfo + Watching + Deciding {
    /// Sends a message.
    fn send(&mut self, to: NodeId, message: T::Message);
    /// Sends a message with the random numbers of this position in an event. Otherwise the first
    /// messages of two simultaneous events would be lost together.
    fn send_as(&mut self, _position: u32, to: NodeId, message: T::Message) {
        self.send(to, message);
    }

    /// Stores a payload for messages that are sent during this call of the topology.
    fn store_payload(&mut self, items: &[T::PayloadItem]) -> PayloadId;
    /// The payload of the message that is being handled.
    fn payload(&self, payload_id: PayloadId) -> &[T::PayloadItem];
    /// Sets a timer that expires once, at `at` by the clock of this node. Returns the true time,
    /// which differs if the clock drifts.
    fn wake_at(&mut self, at: Time, timer: T::Timer) -> Time;
    /// Sets a timer that expires at `first` and then at every `interval`, until this node crashes.
    /// `missed` says what happens if it expires while the process is paused.
    fn wake_every(&mut self, first: Time, interval: Span, missed: MissedTimers, timer: T::Timer);

    /// The bytes that survive a crash of this node. They are empty at the start of a run.
    fn disk(&mut self) -> &mut Vec<u8>;

    /// Whether this run records events.
    fn records_events(&self) -> bool {
        false
    }

    /// Adds a line of this node to the recorded events.
    fn print(&mut self, _line: &str) {}
}

/// What a node knows about itself and the cluster.
pub(crate) trait NodeInfo {
    /// This node.
    fn me(&self) -> NodeId;
    /// All nodes.
    fn cluster(&self) -> Cluster;
    /// The present time.
    fn now(&self) -> Time;
    /// How fast the clock of this node runs; 1 is exact.
    fn clock_rate(&self) -> f64 {
        1.0
    }

    /// Whether this node has begun a planned leave.
    fn is_leaving(&self) -> bool {
        false
    }

    // Random numbers. They depend on the purpose and on what they are for, never on the order of
    // events.

    /// Random numbers for `about`, the same until this node restarts.
    fn random(&self, purpose: RandomPurpose, about: NodeId) -> Random;
    /// Random numbers for `about` at this time.
    #[inline]
    fn random_at(&self, purpose: RandomPurpose, about: NodeId, at: Time) -> Random {
        self.random_streams().of(purpose).at(self.cluster().random_stream_id(about), at.nanos())
    }

    /// Random numbers for `about` at the present time.
    #[inline]
    fn random_at_this_time(&self, purpose: RandomPurpose, about: NodeId) -> Random {
        self.random_at(purpose, about, self.now())
    }

    /// The source of all random numbers, which is the same for all nodes.
    fn random_streams(&self) -> RandomStreams;
}

/// What a node tells its failure detector. `Topology::on_opinion` receives the conclusions.
pub(crate) trait Watching {
    /// Starts to watch a node: from now on, its silence counts.
    fn watch(&mut self, subject: NodeId);
    /// Stops watching a node.
    fn unwatch(&mut self, subject: NodeId);
    /// Reports a heartbeat of `subject` that was sent at `sent`.
    fn heartbeat_received(&mut self, subject: NodeId, sent: Time);
    /// Reports that `subject` said at `sent` that it leaves. If it has planned that, it counts as
    /// dead until it has joined again. Otherwise it is suspected at once, until a later heartbeat
    /// arrives.
    fn subject_left(&mut self, subject: NodeId, sent: Time);
    /// Reports that the heartbeat that was just received, sent at `sent`, announced the next one
    /// after `period`.
    fn next_heartbeat_announced(&mut self, subject: NodeId, sent: Time, period: Span);

    // Where observers send requests.

    /// Reports an answer of `subject`, sent at `sent`, to a request that was sent at
    /// `requested_at`.
    fn reply_received(&mut self, subject: NodeId, requested_at: Time, sent: Time);
    /// Reports an answer that was already reported as missed. Most detectors ignore it.
    fn late_reply_received(&mut self, subject: NodeId, requested_at: Time, sent: Time);
    /// Reports that `subject` did not answer in time.
    fn reply_missed(&mut self, subject: NodeId, missed: MissedReply);

    // Where all members watch each other, and heartbeats arrive in tables.

    /// The members that have an entry in tables.
    fn followed(&self) -> &FollowedMembers {
        const { &FollowedMembers::ALL }
    }

    /// Starts to watch all other members that are followed.
    fn watch_all(&mut self);
    /// Reports the heartbeats of the followed members with these entries. They came in one message,
    /// which was sent at `sent`.
    fn heartbeats_received(&mut self, entries: &EntrySet, sent: Time);
}

/// The conclusions of a protocol that needs no detector, or that has the last word.
pub(crate) trait Deciding {
    /// This node suspects `subject`.
    fn suspect(&mut self, subject: NodeId, reason: SuspicionReason);
    /// This node considers `subject` dead.
    fn consider_dead(&mut self, subject: NodeId, reason: SuspicionReason);
    /// This node trusts `subject` again.
    fn trust(&mut self, subject: NodeId);
    /// Declares `subject` dead for the cluster, where `Authority::Protocol` decides.
    fn declare_dead(&mut self, subject: NodeId);
    /// Withdraws this verdict.
    fn declare_alive(&mut self, subject: NodeId);
    /// This node has a new role in the election of a leader, or begins a further term as leader.
    fn set_election_role(&mut self, role: ElectionRole);
    /// Who has replaced whom as the leader.
    fn succession(&mut self) -> &mut Succession;
    /// The newest of the nodes that lead. No real node knows that, so it may only affect verdicts.
    fn acting_leader(&self) -> Option<NodeId> {
        None
    }
}

/// What happens when a periodic timer expires while the process is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MissedTimers {
    /// It expires once when the process resumes, like a ticker that remembers one tick.
    One,
    /// It is skipped, like in a loop that computes the next time itself.
    None,
    /// It expires as often as it was missed when the process resumes, like in a scheduler that
    /// catches up.
    All,
}

/// The role of a node in the election of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ElectionRole {
    /// It follows a leader, or waits for one.
    Follower,
    /// It has started an election.
    Candidate,
    /// It leads.
    Leader,
}
