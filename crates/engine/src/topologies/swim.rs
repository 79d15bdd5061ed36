//! SWIM (Das, Gupta and Motivala 2002) with the extensions of hashicorp/memberlist, including
//! Lifeguard (Dadgar, Phillips and Currey 2017).
//!
//! Every member pings one other member per interval. If the answer is late, it asks a few helpers
//! to ping, too. If there is no answer at all, it suspects the target. Suspicions, deaths and
//! refutations spread by gossip.
//!
//! ```text
//! n0 ──Ping──▶ n1 ✕                        no Ack within the probe timeout
//! n0 ──PingReq──▶ n2 ──IndirectPing──▶ n1  none by the end of the interval, either
//! n0 ──"n1 is suspect"──▶ others           unless n1 refutes that in time, it is dead
//! ```
//!
//! - `messages`: the messages and timers.
//! - `probing`: pings, indirect probes, acks and nacks.
//! - `membership`: alive, suspect and dead; when a suspicion times out; refutation.
//! - `dissemination`: piggybacked updates and gossip.
//! - `push_pull`: the exchange of full states.
//! - `reconnecting`: how a cluster heals after a long partition.
//! - `timing`: how timeouts depend on the size of the cluster.

mod broadcasts;
mod dissemination;
mod membership;
mod messages;
mod probing;
mod push_pull;
mod reconnecting;
mod records;
mod shuffle;
mod state;
#[cfg(test)]
mod tests;
mod timing;

use hbsim_base::config::{Keyword, TableReader, default, optional};
use hbsim_base::units::{MinMax, Span, Time};
use serde::{Deserialize, Serialize};

use super::shared::verdict_by::VerdictBy;
use super::{
    Cost, DetectionModel, EventTraffic, HeartbeatSchedule, MAX_ENTRY_BYTES, Predictable,
    TopologyModel, TopologyReadContext, TrafficPattern,
};
use crate::network::packets::MAX_DATAGRAM_BYTES;
use crate::protocol::{
    Cluster, Context, NodeId, PayloadId, Properties, Shortcuts, SuspicionReason, Topology, Traffic,
    Watches,
};
use broadcasts::BroadcastQueue;
use messages::{MemberStatus, MessageKind};
pub(crate) use messages::{Message, Timer, Update};
use records::Records;
use shuffle::Shuffle;
use state::{Belief, MemberRecord, MemberState, Probe};

impl Topology for Swim {
    type Node = MemberState;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = Update;

    fn start(&self, context: &mut impl Context<Self>) -> MemberState {
        let (me, now) = (context.me(), context.now());
        let members = context.cluster().members;
        let mut state = MemberState {
            probe: Probe::idle(now),
            cursor: self.random_cursor(context),
            // The time in nanoseconds is higher than any incarnation from before a restart.
            incarnation: now.nanos(),
            health_score: 0,
            members,
            has_joined: now == Time::ZERO,
            connecting_to: None,
            broadcasts: BroadcastQueue::default(),
            gossip_scheduled: false,
            gossip_phase: now.since_start(),
            records: Records::new(members),
            relayed_probes: Vec::new(),
        };
        self.heartbeat_schedule.start(context, me, Timer::Probe);
        self.start_gossip_timers(&mut state, context);
        if now > Time::ZERO {
            let status = MemberStatus::Alive;
            let alive =
                Update { member: me, reported_by: me, status, incarnation: state.incarnation };
            self.broadcast(&mut state, context, alive);
            if self.has_leaves {
                // By then it knows which members are away.
                context.wake_at(now, Timer::Join);
            } else {
                self.push_pull(&mut state, context);
            }
        }
        state
    }

    fn on_timer(&self, state: &mut MemberState, context: &mut impl Context<Self>, timer: Timer) {
        match timer {
            Timer::Probe(due_time) => self.on_probe_timer(state, context, due_time),
            Timer::IndirectProbe(probe_number) => {
                self.send_indirect_probes(state, context, probe_number)
            }
            Timer::ProbeFailed(probe_number) => {
                if state.probe.is_running(probe_number) {
                    self.probe_failed(state, context);
                }
            }
            Timer::RetryTcp(probe_number, wait) => {
                self.ping_over_tcp(state, context, probe_number, wait)
            }
            Timer::HelperTimeout(origin, probe_number) => {
                self.on_helper_timeout(state, context, origin, probe_number)
            }
            Timer::SuspicionTimeout(member) => self.on_suspicion_timeout(state, context, member),
            Timer::Reconnect => self.reconnect(state, context),
            Timer::RetryConnect(retransmissions) => self.connect(state, context, retransmissions),
            Timer::Gossip => self.gossip(state, context),
            Timer::Join => self.push_pull(state, context),
            Timer::PushPull => {
                self.push_pull(state, context);
                self.schedule_push_pull(state, context, context.now());
            }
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
        let Message { kind, subject, probe_number, .. } = message;
        match kind {
            MessageKind::PushPullRequest => {
                return self.on_push_pull_request(state, context, from, sent, message);
            }
            MessageKind::PushPullReply => return self.on_push_pull_reply(state, context, message),
            // Updates come first: a member that learns from a ping that it is suspected refutes
            // that in its ack.
            _ => self.apply_updates(state, context, message.payload_id()),
        }
        match kind {
            MessageKind::Ping => {
                self.send(state, context, from, Message::new(MessageKind::Ack, from, probe_number))
            }
            MessageKind::IndirectPing => self.send(
                state,
                context,
                from,
                Message::new(MessageKind::IndirectAck, subject, probe_number),
            ),
            MessageKind::PingReq => {
                self.ping_for_other(state, context, from, subject, probe_number)
            }
            MessageKind::IndirectAck => self.relay_ack(state, context, subject, probe_number),
            // Messages over TCP carry no updates.
            MessageKind::TcpPing => {
                context.send(from, Message::new(MessageKind::TcpAck, from, probe_number))
            }
            MessageKind::Ack | MessageKind::TcpAck => {
                self.probe_succeeded(state, context, probe_number)
            }
            MessageKind::Connect => context.send(from, Message::new(MessageKind::Accept, from, 0)),
            MessageKind::Accept => self.on_accepted(state, context, from),
            MessageKind::Nack => state.probe.count_nack(probe_number),
            MessageKind::Gossip | MessageKind::PushPullRequest | MessageKind::PushPullReply => (),
        }
    }

    /// memberlist spreads a leave as a death that the member reports itself.
    fn leave(&self, state: &mut MemberState, context: &mut impl Context<Self>) {
        let (me, incarnation) = (context.me(), state.incarnation);
        self.broadcast(
            state,
            context,
            Update { member: me, reported_by: me, status: MemberStatus::Dead, incarnation },
        );
    }

    fn on_planned_absence(
        &self,
        state: &mut MemberState,
        context: &mut impl Context<Self>,
        member: NodeId,
    ) {
        state.members -= 1;
        state.records.insert(member, MemberRecord { incarnation: 0, belief: Belief::Forgotten });
        context.consider_dead(member, SuspicionReason::ReportedByOther);
    }

    fn properties(&self, _: Cluster) -> Properties {
        let mut properties = self.heartbeat_schedule.properties();
        properties.watches = Watches::Nobody;
        properties.reacts_to_opinions = true;
        properties.heartbeats.are_replies = true;
        properties.authority = self.verdict_by.authority();
        properties.heartbeats.are_relayed = true;
        properties.relays_opinions = true;
        properties.process.leave_takes = Some(self.time_to_broadcast());
        properties
    }
}

// The keys have the names and defaults of memberlist where it has them.
hbsim_base::table! {
    /// The SWIM protocol with the Lifeguard extensions of HashiCorp's memberlist. It needs no
    /// `[detector]`.
    pub struct Swim(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// How long a node waits for a direct ack before it asks others to ping; at most
        /// `interval`.
        probe_timeout: Span = optional::<Span>().above(0).or("`\"500ms\"`, at most `interval` / 2")
            => probe_timeout.unwrap_or(default_probe_timeout(heartbeat_schedule.interval)),
        /// How many others it asks. Each costs up to four messages.
        indirect_probes: u32 = default(3).at_most(MAX_PICKED),
        /// Pings all others in a shuffled order, or a random one each time.
        order: ProbeOrder = default(ProbeOrder::Shuffled),
        /// The time between two gossip messages; `"0s"` for none.
        gossip_interval: Span = default(Span::from_millis(200)),
        /// How many nodes receive each gossip message.
        gossip_fanout: u32 = default(3).between(1, MAX_PICKED),
        /// A node sends each update this number × ⌈log₁₀(N + 1)⌉ times.
        retransmit_mult: u32 = default(4).between(1, 10_000),
        /// A suspicion lasts at least this number × max(1, log₁₀ N) intervals, unless `[detector]`
        /// has a `timeout`. With 0 there is none.
        suspicion_mult: u32 = default(DEFAULT_SUSPICION_MULT).at_most(10_000),
        /// How many times longer it lasts while nobody confirms it. Only with `lifeguard`.
        suspicion_max_mult: u32 = default(6).between(1, 10_000),
        /// Whether to use the Lifeguard extensions.
        lifeguard: bool = default(true),
        /// The time between two full state exchanges; `"0s"` for none. Longer above 32 nodes.
        push_pull_interval: Span = default(Span::from_secs(30)),
        /// How long dead nodes still receive gossip. Then they are forgotten.
        gossip_to_dead: Span = default(DEFAULT_GOSSIP_TO_DEAD),
        /// How often a dead node is tried again, as Serf does; `"0s"` for never. Then a long
        /// partition does not heal.
        reconnect_interval: Span = default(Span::ZERO),
        /// Whether a node also pings over TCP if the direct ack is late. The first retransmission
        /// follows after 200 ms.
        tcp_fallback: bool = default(false),
        /// The size of one update. memberlist needs 29 bytes and two names.
        entry_bytes: u32 = default(12).between(1, MAX_ENTRY_BYTES),
        /// A message takes as many updates as fit into this size.
        packet_bytes: u32 = default(1400).at_most(MAX_DATAGRAM_BYTES),
        #[serde(skip)]
        updates_per_message: usize => (packet_bytes
            .saturating_sub(heartbeat_schedule.heartbeat_bytes) / entry_bytes) as usize,
        /// When a node counts as dead for the cluster: when any node considers it dead, or when
        /// most living ones do. It changes no message.
        verdict_by: VerdictBy = default(VerdictBy::Majority),
        /// Replaces the time of a suspicion that follows from `suspicion_mult`.
        #[serde(skip)]
        timeout: Option<Span> => context.timeout,
        /// The number of members.
        #[serde(skip)]
        members: u32 => context.members.unwrap_or(1),
        #[serde(skip)]
        has_leaves: bool => context.has_leaves,
        #[serde(skip)]
        shuffle: Shuffle => Shuffle::of(members.max(2) - 1),
    }
    check Swim::check;
}

/// The order in which a member probes the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ProbeOrder {
    /// All others once in random order, then again in another order. This limits the detection
    /// time.
    Shuffled,
    /// A random member each time.
    Random,
}

impl Keyword for ProbeOrder {}

/// As in memberlist's settings for a local network.
const DEFAULT_SUSPICION_MULT: u32 = 4;

/// The default of `gossip_to_dead`.
const DEFAULT_GOSSIP_TO_DEAD: Span = Span::from_secs(30);
/// The first retransmission timeout of a ping over TCP.
const TCP_FALLBACK_RTO: Span = Span::from_millis(200);
/// memberlist's `TCPTimeout` in a LAN. It gives up after this time: to open a connection, to send,
/// and to wait for the reply.
const TCP_TIMEOUT: Span = Span::from_secs(10);
/// The worst local health.
const MAX_HEALTH_SCORE: u8 = 7;
/// The maximum of `gossip_fanout` and `indirect_probes`.
const MAX_PICKED: u32 = 64;

/// Half of the interval, but at most 500 ms.
fn default_probe_timeout(interval: Span) -> Span {
    Span::from_millis(500).min(interval.fraction(0.5)).max(Span::NANOSECOND)
}

impl Swim {
    /// How long a dead member is still contacted; `None` if that never ends.
    pub fn last_contact_with_dead(&self) -> Option<Span> {
        (self.reconnect_interval == Span::ZERO).then_some(self.gossip_to_dead)
    }

    /// Whether two keys say how long a suspicion lasts.
    pub fn has_two_timeouts(&self) -> bool {
        self.timeout.is_some() && self.suspicion_mult != DEFAULT_SUSPICION_MULT
    }

    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        let (probe_timeout, interval) = (self.probe_timeout, self.heartbeat_schedule.interval);
        if probe_timeout > interval {
            let reason = format!(
                "a probe_timeout of {probe_timeout} is longer than the interval of {interval}: \
                 each probe would end before helpers are asked"
            );
            table.report(
                "probe_timeout",
                reason,
                "make probe_timeout at most interval, better half of it",
            );
        }
        if self.updates_per_message == 0 {
            let needed = self.heartbeat_schedule.heartbeat_bytes + self.entry_bytes;
            let reason = format!(
                "a message with one update has {needed} bytes, but packet_bytes is {}",
                self.packet_bytes
            );
            let help = "increase packet_bytes, or decrease heartbeat_bytes or entry_bytes";
            table.report("packet_bytes", reason, help);
        }
    }
}

impl Traffic for Swim {
    fn message_kinds(&self) -> &'static [&'static str] {
        if self.tcp_fallback {
            MessageKind::NAMES
        } else {
            &MessageKind::NAMES[..MessageKind::NAMES_WITHOUT_TCP]
        }
    }

    fn message_kind(message: &Message) -> usize {
        message.kind.name_index()
    }

    fn extra_bytes(&self, message: &Message) -> u64 {
        let updates = match message.kind {
            // The full state has an entry for each member, including those without a record.
            MessageKind::PushPullRequest | MessageKind::PushPullReply => u64::from(self.members),
            _ => u64::from(message.updates()),
        };
        updates * u64::from(self.entry_bytes)
    }

    fn has_own_connection(message: &Message) -> bool {
        matches!(message.kind, MessageKind::PushPullRequest | MessageKind::PushPullReply)
    }

    fn payload_of(message: &Message) -> Option<PayloadId> {
        message.payload_id()
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        !matches!(timer, Timer::ProbeFailed(_) | Timer::SuspicionTimeout(_) | Timer::Reconnect)
    }

    fn waits_for_io(&self, state: &MemberState, timer: &Timer) -> bool {
        match timer {
            // The time of a probe runs from before its ping is sent. So one probe begins, and its
            // thread is stuck. When it is free again, the time may be over, and the probe fails.
            Timer::Probe(_) => state.probe.in_progress,
            // The same holds for a push-pull.
            Timer::PushPull => false,
            _ => self.sends_on_timer(timer),
        }
    }
}

impl Shortcuts for Swim {
    #[inline]
    fn prefetch(state: &MemberState, updates: &[Update]) {
        updates.iter().for_each(|update| state.records.prefetch_summary(update.member));
        state.broadcasts.prefetch();
    }
}

impl Predictable for Swim {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let cost = self.cost(cluster);
        let timing::SuspicionTimeoutRange { min, max, confirmations } =
            self.suspicion_timeout(cluster.members);
        TopologyModel {
            push_pull_interval: timing::push_pull_scaled(self.push_pull_interval, cluster.members),
            // An ack counts until the probe ends after one interval.
            probe_timeout: Some(self.heartbeat_schedule.interval),
            traffic: Some(TrafficPattern {
                replies: cost.messages / 2.0,
                on_events: EventTraffic::More(
                    "a late ack causes indirect probes, and gossip spreads each change",
                ),
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection: DetectionModel::Probes {
                others: cluster.members.saturating_sub(1),
                round_robin: self.order == ProbeOrder::Shuffled,
                suspicion_timeout: MinMax { min, max },
                confirmations,
            },
            no_false_positive_formula: "SWIM has its own failure detection",
            ..TopologyModel::new(self.heartbeat_schedule, cost)
        }
    }
}

impl Swim {
    fn cost(&self, cluster: Cluster) -> Cost {
        if cluster.members < 2 {
            return Cost::default();
        }
        let interval = self.heartbeat_schedule.interval.seconds();
        let push_pulls = match self.push_pull_interval {
            Span::ZERO => 0.0,
            base => interval / timing::push_pull_scaled(base, cluster.members).seconds(),
        };
        Cost {
            messages: 2.0 + 2.0 * push_pulls,
            timers: self.probe_timeout.seconds() / interval + f64::from(u8::from(push_pulls > 0.0)),
            bytes: BYTES_PER_BROADCAST,
            ..Cost::default()
        }
    }
}

/// Memory of a member for its first record and its first broadcast: a small map, and two short
/// vectors.
const BYTES_PER_BROADCAST: f64 = (6 * size_of::<MemberRecord>() + 10 * size_of::<Update>()) as f64;
