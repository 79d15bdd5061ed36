//! Runs one node without the engine, and records what it does. For unit tests of topologies.

use std::fmt::Debug;

use hbsim_base::units::{Span, Time};

use crate::protocol::{
    Cluster, Context, Deciding, ElectionRole, EntrySet, MissedReply, MissedTimers, NodeId,
    NodeInfo, PayloadId, Random, RandomPurpose, RandomStreams, Succession, SuspicionReason,
    Traffic, Watching,
};

/// A context that records each action as a line of text, such as `to m0: Heartbeat`. `I` is the
/// `PayloadItem` of the topology.
pub(super) struct Recorder<I = ()> {
    pub(super) me: NodeId,
    pub(super) now: Time,
    cluster: Cluster,
    output: Vec<String>,
    payloads: Vec<Vec<I>>,
    disk: Vec<u8>,
    succession: Succession,
}

impl<I: Copy + Debug> Recorder<I> {
    pub(super) fn new(cluster: Cluster, me: NodeId) -> Recorder<I> {
        Recorder {
            me,
            now: Time::ZERO,
            cluster,
            output: Vec::new(),
            payloads: Vec::new(),
            disk: Vec::new(),
            succession: Succession::default(),
        }
    }

    /// Stores a payload that a received message can refer to.
    pub(super) fn payload_id(&mut self, items: &[I]) -> PayloadId {
        self.payloads.push(items.to_vec());
        PayloadId((self.payloads.len() - 1) as u32)
    }

    /// Sets the time, in milliseconds after the start.
    pub(super) fn at(&mut self, millis: u64) -> &mut Recorder<I> {
        self.now = Time::ZERO + Span::from_millis(millis);
        self
    }

    /// The actions since the last call, one per line.
    pub(super) fn take_output(&mut self) -> String {
        std::mem::take(&mut self.output).join("\n")
    }

    fn record(&mut self, action: String) {
        self.output.push(action);
    }
}

impl<T: Traffic> Context<T> for Recorder<T::PayloadItem> {
    fn send(&mut self, to: NodeId, message: T::Message) {
        let payload = T::payload_of(&message).map_or_default(|payload_id| {
            format!(" with {:?}", self.payloads[payload_id.0 as usize])
        });
        self.record(format!("to {}: {message:?}{payload}", self.cluster.name(to)));
    }

    fn wake_at(&mut self, at: Time, timer: T::Timer) -> Time {
        self.record(format!("wake at {at} for {timer:?}"));
        at
    }

    fn wake_at_true_time(&mut self, at: Time, timer: T::Timer) -> Time {
        Context::<T>::wake_at(self, at, timer)
    }

    fn wake_every(&mut self, first: Time, interval: Span, _: MissedTimers, timer: T::Timer) {
        self.record(format!("wake at {first} and every {interval} for {timer:?}"));
    }

    fn disk(&mut self) -> &mut Vec<u8> {
        &mut self.disk
    }

    fn store_payload(&mut self, items: &[T::PayloadItem]) -> PayloadId {
        self.payload_id(items)
    }

    fn payload(&self, payload_id: PayloadId) -> &[T::PayloadItem] {
        &self.payloads[payload_id.0 as usize]
    }
}

impl<I: Copy + Debug> NodeInfo for Recorder<I> {
    fn me(&self) -> NodeId {
        self.me
    }

    fn cluster(&self) -> Cluster {
        self.cluster
    }

    fn now(&self) -> Time {
        self.now
    }

    fn random(&self, purpose: RandomPurpose, about: NodeId) -> Random {
        self.random_streams().of(purpose).at(self.cluster.random_stream_id(about), 0)
    }

    fn random_streams(&self) -> RandomStreams {
        RandomStreams::new(1, 0)
    }
}

impl<I: Copy + Debug> Watching for Recorder<I> {
    fn watch(&mut self, subject: NodeId) {
        self.record(format!("watch {}", self.cluster.name(subject)));
    }

    fn unwatch(&mut self, subject: NodeId) {
        self.record(format!("unwatch {}", self.cluster.name(subject)));
    }

    fn heartbeat_received(&mut self, subject: NodeId, sent: Time) {
        self.record(format!("heartbeat from {}, sent {sent}", self.cluster.name(subject)));
    }

    fn subject_left(&mut self, subject: NodeId, sent: Time) {
        self.record(format!("{} left at {sent}", self.cluster.name(subject)));
    }

    fn next_heartbeat_announced(&mut self, subject: NodeId, sent: Time, period: Span) {
        self.record(format!(
            "next heartbeat from {} {period} after {sent}",
            self.cluster.name(subject)
        ));
    }

    fn reply_received(&mut self, subject: NodeId, requested_at: Time, sent: Time) {
        self.record(format!(
            "reply from {}, requested {requested_at}, sent {sent}",
            self.cluster.name(subject)
        ));
    }

    fn late_reply_received(&mut self, subject: NodeId, _: Time, _: Time) {
        self.record(format!("late reply from {}", self.cluster.name(subject)));
    }

    fn reply_missed(&mut self, subject: NodeId, missed: MissedReply) {
        self.record(format!("no reply from {} since {}", self.cluster.name(subject), missed.since));
    }

    fn watch_all(&mut self) {
        self.record("watch all others".to_owned());
    }

    fn heartbeats_received(&mut self, entries: &EntrySet, sent: Time) {
        let name = |entry| self.cluster.name(NodeId(entry as u32)).to_string();
        let names = Vec::from_iter(entries.iter().map(name));
        self.record(format!("heartbeats from {}, sent {sent}", names.join(" ")));
    }
}

impl<I: Copy + Debug> Deciding for Recorder<I> {
    fn suspect(&mut self, subject: NodeId, reason: SuspicionReason) {
        let reason =
            if reason == SuspicionReason::ReportedByOther { ", reported by others" } else { "" };
        self.record(format!("suspect {}{reason}", self.cluster.name(subject)));
    }

    fn consider_dead(&mut self, subject: NodeId, reason: SuspicionReason) {
        let reason = match reason {
            SuspicionReason::Silence(since) => format!("silent since {since}"),
            SuspicionReason::ReportedByOther => "reported by others".to_owned(),
        };
        self.record(format!("consider {} dead, {reason}", self.cluster.name(subject)));
    }

    fn trust(&mut self, subject: NodeId) {
        self.record(format!("trust {}", self.cluster.name(subject)));
    }

    fn succession(&mut self) -> &mut Succession {
        &mut self.succession
    }

    fn declare_dead(&mut self, subject: NodeId) {
        self.record(format!("declare {} dead", self.cluster.name(subject)));
    }

    fn declare_alive(&mut self, subject: NodeId) {
        self.record(format!("declare {} alive", self.cluster.name(subject)));
    }

    fn set_election_role(&mut self, role: ElectionRole) {
        self.record(format!("role {role:?}"));
    }
}
