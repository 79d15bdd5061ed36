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
/// A node cannot ask whether another node is up, or look at the network. That makes it hard for a
/// protocol to know more than a real one by mistake. The exceptions are [`Deciding::succession`]
/// and [`Deciding::acting_leader`], which tell the truth about leaders.
///
/// A handler acts through these methods instead of returning a list of actions. Such a list would
/// have to be filled and read again for each event. This is a trait so that unit tests can replace
/// the engine by a recorder.
pub(crate) trait Context<T: Topology + ?Sized>: NodeInfo + Watching + Deciding {
    /// Sends a message.
    fn send(&mut self, to: NodeId, message: T::Message);
    /// Like `send`, but the caller chooses the *position* of the message.
    ///
    /// The loss and the latency of a message are drawn from its link, time, kind and position.
    /// `send` gives position 0 to the first message of each handler, 1 to the second, and so on. So
    /// if two handlers of a node run at the same time and send to the same receiver, their messages
    /// can get the same random numbers, and be lost together. `topologies/own` avoids that for the
    /// user's protocols: it counts all packets that a node sends at one time.
    fn send_with_position(&mut self, _position: u32, to: NodeId, message: T::Message) {
        self.send(to, message);
    }

    /// Stores a payload, and returns the id to put into messages. Send these messages before the
    /// handler returns or stores another payload. The engine then keeps the payload until the last
    /// of them has been handled or lost.
    fn store_payload(&mut self, items: &[T::PayloadItem]) -> PayloadId;
    /// The payload of the message that is being handled. Do not keep its id after the handler has
    /// returned, because ids are reused.
    fn payload(&self, payload_id: PayloadId) -> &[T::PayloadItem];

    /// Sets a timer that expires once, and returns the true time at which it will. A time in the
    /// past counts as now.
    ///
    /// The node measures the wait, `at - now()`, with its own clock. If that clock runs twice as
    /// fast, a timer for `now() + 10 s` expires after 5 s.
    fn wake_at(&mut self, at: Time, timer: T::Timer) -> Time;
    /// Like `wake_at`, for a deadline that was calculated with [`NodeInfo::end_of_wait`]. A node
    /// needs that if it compares the deadline with `now()` later.
    fn wake_at_true_time(&mut self, at: Time, timer: T::Timer) -> Time;
    /// Sets a timer that expires at `first` and then at every `interval`, until this node crashes.
    /// The node measures these waits with its own clock, as in `wake_at`. `missed` says what
    /// happens if the timer expires while the process is paused.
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
    /// The true time, which is the same for all nodes, even if their clocks drift.
    fn now(&self) -> Time;
    /// What the clock of this node shows at a true time.
    fn local_time(&self, time: Time) -> Time {
        time
    }
    /// The true time at which this node has waited since `start` for so long by its own clock.
    fn end_of_wait(&self, start: Time, wait: Span) -> Time {
        start.saturating_add(wait)
    }

    /// Whether this node has begun a planned leave.
    fn is_leaving(&self) -> bool {
        false
    }
    /// How often this node has restarted. Real nodes count that on their disk.
    fn restarts(&self) -> u32 {
        0
    }

    // Random numbers. They never depend on the order of events, nor on the id of the calling node.
    // So for numbers that differ from those of other nodes, a node passes `me()` as `about`.

    /// Random numbers for `about`. They also depend on how often the calling node has crashed, so
    /// they stay the same until it restarts.
    fn random(&self, purpose: RandomPurpose, about: NodeId) -> Random;
    /// Random numbers for `about` and the time `at`.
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
    /// Reports that `subject` said at `sent` that it leaves.
    ///
    /// After a planned leave, the subject counts as dead until it has joined again. A subject can
    /// also leave unplanned, for example because its application has stalled for longer than
    /// `Process::stall_limit`. Then it is suspected at once, until a later heartbeat arrives.
    fn subject_left(&mut self, subject: NodeId, sent: Time);

    /// In gossip: whether a table has travelled for longer than the `cutoff` of the detector.
    fn exceeds_cutoff(&self, _sent: Time) -> bool {
        false
    }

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

    // Where all members watch each other, as in gossip. A message then brings a *table*, whose
    // entries are the heartbeat counters of many members.

    /// The members that have an entry in tables: all, or a sample of a large cluster.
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
    /// This global monitor expects the next report of a region at this time.
    fn expect_report(&mut self, _region: usize, _due: Time) {}
    /// Declares `subject` dead for the cluster, where the protocol or its leader has the authority.
    fn declare_dead(&mut self, subject: NodeId);

    /// This node is about to declare itself dead, because `peer` has confirmed none of its heartbeats
    /// after `since`. That only gives the false positive its cause.
    fn explain_giving_up(&mut self, _peer: NodeId, _since: Time) {}
    /// Withdraws the verdict of `declare_dead`.
    fn declare_alive(&mut self, subject: NodeId);
    /// This node has a new role in the election of a leader, or begins a further term as leader.
    fn set_election_role(&mut self, role: ElectionRole);
    /// Who has replaced whom as the leader. All nodes share this one record.
    ///
    /// A protocol with elections writes it before it reports the role of leader, and with each
    /// packet. A new leader then reads which former leaders it must declare dead, even if it has
    /// never missed them itself. No real node knows that, so it may only affect verdicts.
    fn succession(&mut self) -> &mut Succession;
    /// The newest of the nodes that are up and consider themselves the leader. No real node knows
    /// that either, so it may only affect verdicts.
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
