//! Leader election as in Raft (Ongaro and Ousterhout, 2014, section 5.2; Ongaro's dissertation,
//! 2014, sections 4.2.3, 6.2 and 9.6), but without a log, so that every member can be elected.
//!
//! The leader sends heartbeats to all followers. A follower that receives none for the election
//! timeout becomes a candidate in a new term. A candidate with the votes of a majority of all
//! members becomes leader. A member votes once per term, so a term has at most one leader.
//!
//! ```text
//! n0 (leader) ──heartbeat──▶ n1, n2    each heartbeat restarts their election timeouts
//! n0 ✕   n1 ──request for votes──▶ n2  the timeout of n1 has expired first
//!        n1 ◀──vote── n2               with two of three votes, n1 leads
//! ```
//!
//! The leader watches the followers with the detector of the scenario. Its heartbeats contain the
//! nodes that it considers dead.
//!
//! - `election`: the election timeout, pre-votes and votes.
//! - `leading`: heartbeats, replies, and lists of dead nodes.
//! - `exchange`: the heartbeats, described for the fast path.

mod election;
mod exchange;
mod leading;
mod state;
#[cfg(test)]
mod tests;

use hbsim_base::config::{
    FromValue, Keyword, TableReader, Value, ValueKind, ValuePosition, ValueType, default, optional,
};
use hbsim_base::units::{MinMax, Span, Time};
use serde::{Deserialize, Serialize};

use super::{
    Cost, DetectionModel, DueTime, EventTraffic, HeartbeatSchedule, MAX_ENTRY_BYTES, Predictable,
    TopologyModel, TopologyReadContext, TrafficPattern,
};
use crate::protocol::{
    Authority, Cluster, ClusterView, ConnectionEvent, Context, ElectionRole, Exchange,
    MissedTimers, NodeId, NodeRole, Opinion, PayloadId, Properties, ResumeOrder, RoundTimes,
    Shortcuts, Topology, Traffic, Watches,
};
use crate::topologies::shared::heartbeat_schedule::Phase;
use state::MemberState;

/// The messages. The number is the term of the sender, unless stated otherwise.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// From the leader, with the nodes that it considers dead.
    Heartbeat(u32, Option<DeadNodes>),
    /// The reply to a heartbeat.
    HeartbeatReply(u32),
    /// A heartbeat from a member that is not the leader, if all members send them.
    MemberHeartbeat(u32),
    /// The reply of the leader to such a heartbeat.
    LeaderReply(u32),
    /// From a candidate in this term.
    VoteRequest(u32),
    /// The answer to a vote request: whether the vote is granted.
    Vote(u32, bool),
    /// Asks for a pre-vote. The term is the next one, which has not started yet.
    PreVoteRequest(u32),
    /// The answer to a pre-vote request. If the pre-vote is granted, the term is that of the
    /// request.
    PreVote(u32, bool),
}

/// A list of dead nodes, and its length.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeadNodes(PayloadId, u32);

/// What a member sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next heartbeat is due.
    Heartbeat(DueTime),
    /// The election timeout of a follower or candidate may have expired.
    ElectionTimeout,
    /// A leader must check whether a majority still replies.
    CheckQuorum,
    /// The election delay of this term has passed.
    ElectionDelay(u32),
}

impl Topology for Leader {
    type Node = MemberState;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = NodeId;

    fn start(&self, context: &mut impl Context<Self>) -> MemberState {
        resign(context);
        let mut state = MemberState::from_disk(context.disk());
        self.reset_election_timer(&mut state, context);
        if self.heartbeats == HeartbeatSenders::All {
            self.heartbeat_schedule.start(context, context.me(), Timer::Heartbeat);
        }
        state
    }

    fn on_timer(&self, state: &mut MemberState, context: &mut impl Context<Self>, timer: Timer) {
        match timer {
            Timer::Heartbeat(due_time) if self.heartbeats == HeartbeatSenders::All => {
                self.send_member_heartbeat(state, context, due_time)
            }
            Timer::Heartbeat(due_time)
                if state.role == ElectionRole::Leader && state.next_heartbeat == Some(due_time) =>
            {
                self.send_leader_heartbeat(state, context, due_time);
            }
            Timer::Heartbeat(_) => (), // From an earlier term as leader.
            Timer::ElectionTimeout => self.on_election_timeout(state, context),
            Timer::CheckQuorum => self.on_quorum_check(state, context),
            Timer::ElectionDelay(term) => self.after_election_delay(state, context, term),
        }
    }

    fn on_message(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        let me = context.me();
        context.succession().packet_arrived(from, me, sent);

        if !self.defers_to_leader(state, message) {
            self.on_any_message(state, context, from, sent);
        }
        match message {
            Message::Heartbeat(term, dead_nodes) => {
                self.on_heartbeat(state, context, (from, sent), term, dead_nodes)
            }
            Message::HeartbeatReply(term) => self.on_heartbeat_reply(state, context, from, term),
            Message::MemberHeartbeat(term) => self.on_member_heartbeat(state, context, from, term),
            Message::LeaderReply(term) => self.on_leader_reply(state, context, (from, sent), term),
            Message::VoteRequest(term) => self.on_vote_request(state, context, from, term),
            Message::Vote(term, granted) => self.on_vote(state, context, from, (term, granted)),
            Message::PreVoteRequest(term) => self.on_pre_vote_request(state, context, from, term),
            Message::PreVote(term, granted) => {
                self.on_pre_vote(state, context, from, (term, granted))
            }
        }
    }

    fn on_connection(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        peer: NodeId,
        event: ConnectionEvent<Message>,
    ) {
        if let ConnectionEvent::Closed(_) = event
            && state.leader == Some(peer)
        {
            self.look_for_leader(state, context);
        }
    }

    fn on_resumed(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        pause: Span,
        _: ResumeOrder,
    ) {
        // Of the ticks that were due during the pause, only one is counted.
        let Some(tick) = self.tick.filter(|tick| pause > *tick) else { return };
        state.postpone_timeouts(pause - tick);
        if self.check_quorum && state.role == ElectionRole::Leader {
            state.next_quorum_check = context.wake_at(state.next_quorum_check, Timer::CheckQuorum);
        }
    }

    fn on_opinion(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        if state.role != ElectionRole::Leader || !self.evict_followers {
            return;
        }
        if opinion == Opinion::Dead {
            state.dead.add(subject);
            state.detected_dead.add(subject);
            context.declare_dead(subject);
        } else {
            state.dead.remove(subject);
            state.detected_dead.remove(subject);
            context.declare_alive(subject);
        }
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        let members = cluster.range(NodeRole::Member);
        let mut properties = self.heartbeat_schedule.properties();
        let all_send = self.heartbeats == HeartbeatSenders::All;
        // Only the leader watches, but every member can become leader.
        properties.watches = Watches::group(members.clone(), members);
        properties.authority = Authority::Protocol;
        properties.reacts_to_opinions = true;
        // Followers only reply to the leader, unless all members send heartbeats.
        properties.heartbeats.are_replies = !all_send;
        properties.relays_opinions = true;
        properties.elects_leader = true;
        properties.speed.has_exchanges = !all_send;
        properties.speed.phase_interval = properties.speed.phase_interval.filter(|_| all_send);
        properties
    }
}

/// A member does not lead, or no longer.
fn resign(context: &mut impl Context<Leader>) {
    let me = context.me();
    let now = context.now();
    context.succession().resign(me, now);
}

/// All members except for `me`.
fn others(cluster: Cluster, me: NodeId) -> impl Iterator<Item = NodeId> {
    cluster.all_members().filter(move |node| *node != me)
}

/// How many members are more than half of all.
fn majority(cluster: Cluster) -> usize {
    cluster.members as usize / 2 + 1
}

hbsim_base::table! {
    /// The nodes elect a leader as in Raft, and the leader sends heartbeats to all others.
    pub struct Leader(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule
            => context.schedule_with_default_interval(Span::from_millis(50)),
        /// The minimum and the maximum time that a follower waits for a heartbeat. The minimum must
        /// exceed `interval`. A single duration is the minimum, and the maximum is twice as long.
        election_timeout: MinMax<Span> = default(ElectionTimeout(DEFAULT_ELECTION_TIMEOUT)).above(0)
            => election_timeout.0,
        /// Whether a node asks for votes before it starts a new term.
        pub(crate) pre_vote: bool = default(false),
        /// Whether a leader steps down if no majority replies within the minimum timeout.
        check_quorum: bool = default(false),
        /// Who sends heartbeats: the leader, or every node to every other.
        heartbeats: HeartbeatSenders = default(HeartbeatSenders::Leader),
        /// Set if election timeouts count ticks of this length. Ticks stop while a node is paused.
        tick: Option<Span> = optional().above(0),
        /// Who becomes candidate: the first node whose timeout expires, or the highest of those
        /// without a leader.
        candidate: CandidateRule = default(CandidateRule::First),
        /// How long a candidate needs to store its own vote, or waits for a higher one.
        election_delay: Span = default(Span::ZERO),
        /// Whether the leader declares silent followers dead for the cluster.
        pub(crate) evict_followers: bool = default(true),
        /// How much each dead node adds to the size of a heartbeat.
        entry_bytes: u32 = default(8).between(1, MAX_ENTRY_BYTES),
    }
    check Leader::check;
}

/// Who sends heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum HeartbeatSenders {
    /// Only the leader.
    Leader,
    /// All members, to all others.
    All,
}

/// Who becomes candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum CandidateRule {
    /// Every node whose timeout expires. Votes can be split.
    First,
    /// The node with the highest number, as soon as a majority has no leader.
    Highest,
}

impl Keyword for HeartbeatSenders {}
impl Keyword for CandidateRule {}

/// At least three intervals, and twice as much for the maximum, are usual. If the minimum is close
/// to the interval, there are unnecessary elections. If the range is narrow, several candidates
/// start at once and split the votes.
const DEFAULT_ELECTION_TIMEOUT: MinMax<Span> =
    MinMax { min: Span::from_millis(150), max: Span::from_millis(300) };

/// A range, or its minimum. A sweep needs single values.
#[derive(Serialize)]
struct ElectionTimeout(MinMax<Span>);

impl<C> FromValue<C> for ElectionTimeout {
    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![
            <MinMax<Span> as FromValue>::value_type(),
            <Span as FromValue>::value_type(),
        ])
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Self> {
        if let ValueKind::List(_) = value.kind {
            return position.read(value, context).map(ElectionTimeout);
        }
        let min: Span = position.read(value, context)?;
        // As in Raft.
        Some(ElectionTimeout(MinMax { min, max: min.times(2).min(Span::LONGEST) }))
    }
}

impl Leader {
    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        let (MinMax { min, max }, interval) =
            (self.election_timeout, self.heartbeat_schedule.interval);
        if min > max {
            let reason =
                format!("the minimum election timeout {min} is longer than the maximum {max}");
            table.report("election_timeout", reason, "write the shorter one first");
        } else if min <= interval {
            let reason = format!(
                "an election timeout of {min} is not longer than the interval of {interval}: \
                 followers would start an election between two heartbeats"
            );
            let [min, max] = [interval.times(3), interval.times(6)];
            table.report(
                "election_timeout",
                reason,
                format!("write election_timeout = [\"{min}\", \"{max}\"]"),
            );
        }
        if self.tick.is_some_and(|tick| tick > min) {
            table.report(
                "tick",
                "a tick is longer than the election timeout",
                format!("write at most \"{min}\""),
            );
        }
        if self.election_delay >= min {
            let reason =
                "with this election_delay, an election can time out before the votes are requested";
            table.report("election_delay", reason, format!("write less than \"{min}\""));
        }
        if self.candidate == CandidateRule::Highest && !self.pre_vote {
            let reason = "without pre-votes, a node cannot know which others have no leader";
            table.report("candidate", reason, "write pre_vote = true, or remove candidate");
        }
        if self.heartbeat_schedule.phase == Phase::Aligned
            && self.heartbeats == HeartbeatSenders::Leader
        {
            let reason = "heartbeats start when a leader is elected, so they cannot be aligned";
            table.report("phase", reason, "remove phase, or write heartbeats = \"all\"");
        }
        if self.heartbeat_schedule.catch_up != MissedTimers::One
            && self.heartbeats == HeartbeatSenders::Leader
        {
            let reason =
                "`catch_up` has no effect, because a leader sends one heartbeat after a pause";
            table.report_unused(
                "catch_up",
                reason,
                "remove catch_up, or write heartbeats = \"all\"",
            );
        }
    }
}

impl Traffic for Leader {
    fn message_kinds(&self) -> &'static [&'static str] {
        &["heartbeat", "reply", "vote_request", "vote", "pre_vote_request", "pre_vote"]
    }

    fn message_kind(message: &Message) -> usize {
        match message {
            Message::Heartbeat(..) => 0,
            Message::MemberHeartbeat(_) => 0,
            Message::HeartbeatReply(_) | Message::LeaderReply(_) => 1,
            Message::VoteRequest(_) => 2,
            Message::Vote(..) => 3,
            Message::PreVoteRequest(_) => 4,
            Message::PreVote(..) => 5,
        }
    }

    fn extra_bytes(&self, message: &Message) -> u64 {
        let dead_nodes = match message {
            Message::Heartbeat(_, Some(DeadNodes(_, count))) => u64::from(*count),
            _ => 0,
        };
        u64::from(self.entry_bytes) * dead_nodes
    }

    fn payload_of(message: &Message) -> Option<PayloadId> {
        match message {
            Message::Heartbeat(_, dead_nodes) => {
                dead_nodes.map(|DeadNodes(payload_id, _)| payload_id)
            }
            _ => None,
        }
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        matches!(timer, Timer::Heartbeat(_))
    }
}

impl Shortcuts for Leader {
    fn exchange(
        &self,
        view: &ClusterView<'_, MemberState>,
        timer: Timer,
        receivers: &mut Vec<NodeId>,
    ) -> Option<Exchange> {
        let Timer::Heartbeat(due_time) = timer else { return None };
        self.heartbeat_exchange(view, due_time, receivers)
    }

    fn postpone(&self, state: &mut MemberState, _: Timer, due: Time) -> Timer {
        state.next_heartbeat = Some(DueTime(due));
        Timer::Heartbeat(DueTime(due))
    }

    fn on_rounds_counted(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        rounds: &RoundTimes,
    ) {
        match state.role {
            ElectionRole::Leader => self.apply_rounds_to_leader(state, context, rounds),
            ElectionRole::Follower | ElectionRole::Candidate => {
                self.apply_rounds_to_follower(state, context, rounds)
            }
        }
    }

    fn timer_rank(timer: &Timer) -> u64 {
        match timer {
            Timer::ElectionTimeout => 0,
            Timer::CheckQuorum => 1,
            Timer::Heartbeat(_) => 2,
            Timer::ElectionDelay(_) => 3,
        }
    }
}

impl Predictable for Leader {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let cost = self.cost(cluster);
        let MinMax { min, max } = self.election_timeout;
        let on_events = match self.heartbeats {
            HeartbeatSenders::Leader => EventTraffic::Other(
                "elections cause messages, and there are no heartbeats without a leader",
            ),
            HeartbeatSenders::All => EventTraffic::More("elections cause messages"),
        };
        TopologyModel {
            traffic: Some(TrafficPattern {
                replies: cost.messages / 2.0,
                on_events,
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection: DetectionModel::ElectionTimeout {
                min,
                max,
                followers: cluster.members - 1,
                also_probe: self.heartbeats == HeartbeatSenders::All,
                quorum: if self.pre_vote && !self.evict_followers {
                    cluster.members / 2 + 1
                } else {
                    1
                },
            },
            no_false_positive_formula: "the election timeout is random",
            ..TopologyModel::new(self.heartbeat_schedule, cost)
        }
    }
}

impl Leader {
    fn cost(&self, cluster: Cluster) -> Cost {
        let members = f64::from(cluster.members);
        let followers = (members - 1.0) / members;
        // Heartbeats per member and interval.
        let heartbeats = match self.heartbeats {
            HeartbeatSenders::Leader => followers,
            HeartbeatSenders::All => members - 1.0,
        };
        Cost {
            messages: 2.0 * heartbeats,
            timers: 2.0,
            watches: followers,
            reserved_watches: members - followers,
            bytes: 64.0,
            payload_bytes: (2 * size_of::<NodeId>()) as f64,
            ..Cost::default()
        }
    }
}
