//! Members compete for one lease, which a store keeps. Whoever holds it is the leader.
//!
//! ```text
//! n0 ──renews──▶ ┌───────┐
//!                │ store │    when the lease of n0 has expired, the next member gets it
//! n1 ──asks────▶ └───────┘
//! ```
//!
//! The holder renews the lease with each heartbeat. It stops leading by itself if it cannot renew
//! in time, so that it has stopped before the lease expires. A pause or a slow clock defeats that,
//! and then there are two leaders.
//!
//! The detector of the scenario decides when the lease has expired. It runs at the store, as with
//! Patroni on etcd. With `poll_every` it runs at each candidate, as in the leader election of
//! Kubernetes.
//!
//! The store answers with its `Record` of the lease, from which a member derives its `Role`:
//!
//! ```text
//! Candidate ──▶ Leader      the store has granted its request within `renew_deadline`
//! Leader ──▶ Demoting       a renewal was not confirmed within `renew_deadline`
//! Demoting ──▶ Candidate    `demotion_takes` has passed
//! Leader ──▶ Candidate      the record no longer names it (only without `poll_every`)
//! ```

mod store;

use hbsim_base::config::{TableReader, default, optional};
use hbsim_base::units::{MinMax, Span, Time};

use super::{
    Cost, DetectionModel, DueTime, HeartbeatSchedule, Predictable, TopologyModel,
    TopologyReadContext, WaitsFor,
};
use crate::protocol::{
    Authority, Cluster, Context, ElectionRole, NodeId, NodeRole, Opinion, Properties,
    RandomPurpose, Shortcuts, Topology, Traffic, Watches,
};
use store::Store;

/// The lease as the store has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    holder: Option<NodeId>,
    /// When it was last changed or renewed.
    written: Time,
}

/// The messages.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    /// The holder renews its lease.
    Renew,
    /// The reply of the store to all other messages.
    Record(Record),
    /// A candidate asks for the record.
    Read,
    /// Asks for the lease, provided that the store still has this record (compare-and-swap). Its
    /// timestamp alone would not show a change on a network without latency.
    Acquire(Record),
}

/// What a member sets timers for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// The next renewal is due.
    Heartbeat(DueTime),
    /// A candidate reads the lease.
    Poll,
    /// The renewal that was first tried at this time is too late.
    RenewDeadline(Time),
    /// A holder that has given up stops leading.
    Demotion,
}

/// The state of a node.
#[derive(Debug)]
pub(crate) enum Node {
    /// A member.
    Member(Member),
    /// The store.
    Store(Store),
}

/// Whether a member acts as the leader. The store may see that differently.
#[derive(Debug, Default, PartialEq)]
enum Role {
    /// It waits for the lease.
    #[default]
    Candidate,
    /// It accepts writes, and renews the lease.
    Leader,
    /// It has given up the lease, but still accepts writes.
    Demoting,
}

/// The state of a member.
#[derive(Debug, Default)]
pub(crate) struct Member {
    role: Role,
    /// The newest record that it has seen.
    record: Option<Record>,
    /// When it saw that record first.
    seen_at: Time,
    /// Whether its own detector says that the lease in this record has expired.
    is_lease_expired: bool,
    /// Since when it has tried to renew the lease, if it leads. Otherwise, since when it has asked
    /// for it.
    trying_since: Option<Time>,
    /// Whether it has given up a lease that the store still had in its name.
    has_declared_itself_dead: bool,
}

impl Topology for Lease {
    type Node = Node;
    type Message = Message;
    type Timer = Timer;
    type PayloadItem = ();

    fn start(&self, context: &mut impl Context<Self>) -> Node {
        if !context.cluster().is_member(context.me()) {
            return Node::Store(Store::start(self, context.now()));
        }
        self.heartbeat_schedule.start(context, context.me(), Timer::Heartbeat);
        self.schedule_poll(context);
        send_to_store(context, Message::Read);
        Node::Member(Member::default())
    }

    #[inline]
    fn on_timer(&self, node: &mut Node, context: &mut impl Context<Self>, timer: Timer) {
        let Node::Member(member) = node else { return };
        let me = context.me();
        match timer {
            Timer::Heartbeat(due_time) => {
                self.heartbeat_schedule.repeat_at_fixed_rate(
                    context,
                    me,
                    due_time,
                    Timer::Heartbeat,
                );
                if member.role == Role::Leader {
                    self.renew(member, context);
                } else if self.store_watches() {
                    send_to_store(context, Message::Read);
                }
                self.heartbeat_schedule.repeat_after_fixed_delay(context, me, Timer::Heartbeat);
            }
            Timer::Poll => {
                self.schedule_poll(context);
                if member.role == Role::Candidate {
                    self.poll(member, context);
                }
            }
            Timer::RenewDeadline(since) => {
                let is_unconfirmed = member.trying_since == Some(since);
                if member.role == Role::Leader && is_unconfirmed {
                    self.start_demotion(member, context);
                }
            }
            Timer::Demotion => stop_leading(member, context),
        }
    }

    fn on_message(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        match (node, message) {
            (Node::Member(member), Message::Record(record)) => {
                self.on_record(member, context, record)
            }
            (Node::Store(store), message) => store.on_message(self, context, from, sent, message),
            (Node::Member(_), _) => (),
        }
    }

    fn on_opinion(
        &self,
        node: &mut Node,
        context: &mut impl Context<Self>,
        subject: NodeId,
        opinion: Opinion,
    ) {
        match node {
            Node::Member(member) => member.is_lease_expired = opinion == Opinion::Dead,
            Node::Store(store) if opinion == Opinion::Dead => {
                store.on_expiry(self, context, subject)
            }
            Node::Store(_) => (),
        }
    }

    fn cluster(&self, members: u32) -> Cluster {
        Cluster::monitored(members, 1)
    }

    fn properties(&self, cluster: Cluster) -> Properties {
        let observers = if self.store_watches() { NodeRole::Monitor } else { NodeRole::Member };
        let mut properties = self.heartbeat_schedule.properties();
        properties.watches =
            Watches::group(cluster.range(observers), cluster.range(NodeRole::Member));
        properties.authority = Authority::Protocol;
        properties.reacts_to_opinions = true;
        properties.heartbeats.are_relayed = !self.store_watches();
        properties.elects_leader = true;
        // In the order of their phases, the member with the earliest one would always get the
        // lease first.
        properties.speed.phase_interval = None;
        properties
    }
}

impl Lease {
    /// Whether the detector runs at the store. Otherwise each candidate polls, and runs its own.
    fn store_watches(&self) -> bool {
        self.poll_every.is_none()
    }

    fn schedule_poll(&self, context: &mut impl Context<Self>) {
        let Some(MinMax { min, max }) = self.poll_every else { return };
        let fraction = context.random_at_this_time(RandomPurpose::Jitter, context.me()).fraction();
        context.wake_at(context.now() + min + (max - min).fraction(fraction), Timer::Poll);
    }

    /// A candidate asks for the lease if that has expired, and otherwise reads it again.
    fn poll(&self, member: &mut Member, context: &mut impl Context<Self>) {
        if let Some(record) = member.record
            && self.may_take(member, context, record)
        {
            self.acquire(member, context, record);
        } else {
            send_to_store(context, Message::Read);
        }
    }

    /// The leader gives up, because the store has not confirmed a renewal in time.
    fn start_demotion(&self, member: &mut Member, context: &mut impl Context<Self>) {
        let me = context.me();
        member.role = Role::Demoting;
        member.trying_since = None;
        context.wake_at(context.now() + self.demotion_takes, Timer::Demotion);

        // A living leader has lost its role. That is a false positive, even before the lease
        // expires.
        member.has_declared_itself_dead =
            member.record.is_some_and(|record| record.holder == Some(me));
        if member.has_declared_itself_dead {
            context.declare_dead(me);
        }
    }

    /// Sends a renewal. The deadline counts from the first renewal that is still unconfirmed.
    fn renew(&self, member: &mut Member, context: &mut impl Context<Self>) {
        let now = context.now();
        if member.trying_since.is_none() {
            member.trying_since = Some(now);
            context.wake_at(now + self.renew_deadline, Timer::RenewDeadline(now));
        }
        send_to_store(context, Message::Renew);
    }

    /// When the member sent its unanswered request. `None` if there is none, or if a reply would
    /// now be too late.
    fn pending_since(&self, member: &Member, context: &impl Context<Self>) -> Option<Time> {
        member.trying_since.filter(|since| context.now() - *since < self.renew_deadline)
    }

    /// Asks for the lease. If an earlier request is pending, `trying_since` keeps its time, so that
    /// the reply to it still counts.
    fn acquire(&self, member: &mut Member, context: &mut impl Context<Self>, record: Record) {
        member.trying_since = self.pending_since(member, context).or(Some(context.now()));
        send_to_store(context, Message::Acquire(record));
    }

    /// Whether a polling candidate may take the lease. Usually its detector decides. But a node
    /// does not watch itself, so if the lease is in its own name, it waits for as long as a holder
    /// needs to stop leading.
    fn may_take(&self, member: &Member, context: &impl Context<Self>, record: Record) -> bool {
        let is_mine = record.holder == Some(context.me());
        member.is_lease_expired || (is_mine && context.now() - member.seen_at > self.time_to_stop())
    }

    /// A member receives the record of the store, as a reply or because the holder has changed. It
    /// remembers the record, adjusts its role, informs its detector, and may ask for the lease.
    fn on_record(&self, member: &mut Member, context: &mut impl Context<Self>, record: Record) {
        let me = context.me();
        let previous = member.record;
        if previous.is_some_and(|previous| previous.written > record.written) {
            return; // A newer record has overtaken this one.
        }

        let is_mine = record.holder == Some(me);
        let is_new = previous != Some(record);
        if is_new {
            member.record = Some(record);
            member.seen_at = context.now();
        }

        // Only a record that was written after the request can be the answer to it.
        let is_granted =
            is_mine && member.trying_since.is_some_and(|since| since <= record.written);
        if is_granted {
            self.on_lease_granted(member, context);
        } else if !is_mine {
            match member.role {
                Role::Leader if self.store_watches() => stop_leading(member, context),
                // A pending `Acquire` names the old record, so the store will refuse it.
                Role::Candidate if is_new => member.trying_since = None,
                // With `poll_every`, a leader continues until it misses its `renew_deadline`.
                _ => (),
            }
        }

        // A holder that gave up has declared itself dead. That ends when it leads again, or when
        // the lease is no longer in its name.
        if member.has_declared_itself_dead && (member.role == Role::Leader || !is_mine) {
            member.has_declared_itself_dead = false;
            context.declare_alive(me);
        }

        if !self.store_watches() && is_new {
            let previous_holder = previous.and_then(|previous| previous.holder);
            report_change_to_detector(member, context, previous_holder, record);
        }

        if member.role == Role::Candidate
            && !is_granted
            && self.asks_at_once(member, context, record)
        {
            self.acquire(member, context, record);
        }
    }

    /// Whether a candidate that receives this record asks for the lease without waiting for it to
    /// expire.
    fn asks_at_once(&self, member: &Member, context: &impl Context<Self>, record: Record) -> bool {
        let Some(holder) = record.holder else {
            return true; // The lease is free.
        };
        // The lease can still be in the name of a candidate that has restarted or given up. A store
        // that runs the detector gives it back, and one request for that is enough.
        holder == context.me()
            && self.store_watches()
            && self.pending_since(member, context).is_none()
    }

    /// The store has renewed the lease, or given it to this member.
    fn on_lease_granted(&self, member: &mut Member, context: &mut impl Context<Self>) {
        let is_in_time = self.pending_since(member, context).is_some();
        member.trying_since = None;
        if member.role != Role::Leader && is_in_time {
            member.role = Role::Leader;
            // A candidacy is what counts as an election in the results.
            context.set_election_role(ElectionRole::Candidate);
            context.set_election_role(ElectionRole::Leader);
        }
    }
}

fn send_to_store(context: &mut impl Context<Lease>, message: Message) {
    context.send(context.cluster().monitor(0), message);
}

fn stop_leading(member: &mut Member, context: &mut impl Context<Lease>) {
    member.role = Role::Candidate;
    member.trying_since = None;
    context.set_election_role(ElectionRole::Follower);
}

/// With `poll_every`, a member watches the holder, and each change of the record is a heartbeat of
/// that holder. `previous` is the holder in the record before.
fn report_change_to_detector(
    member: &mut Member,
    context: &mut impl Context<Lease>,
    previous: Option<NodeId>,
    record: Record,
) {
    member.is_lease_expired = false;
    let me = context.me();
    let is_new_holder = previous != record.holder;

    // A member does not watch itself.
    if is_new_holder
        && let Some(previous) = previous
        && previous != me
    {
        context.unwatch(previous);
    }
    if let Some(holder) = record.holder
        && holder != me
    {
        if is_new_holder {
            context.watch(holder);
        }
        context.heartbeat_received(holder, record.written);
    }
}

// The protocol ends here. What follows are its keys, its description for traffic counts, and the
// model for predictions.

hbsim_base::table! {
    /// The nodes compete for a lease in the store `m0`. Its holder is the leader, and renews it
    /// with each heartbeat.
    pub struct Lease(context: TopologyReadContext<'_>) {
        #[serde(flatten)]
        heartbeat_schedule: HeartbeatSchedule => context.heartbeat_schedule,
        /// The holder stops leading if it has tried in vain to renew the lease for this long.
        pub renew_deadline: Span = optional::<Span>().above(0).or("`interval`")
            => renew_deadline.unwrap_or(heartbeat_schedule.interval),
        /// How long it still accepts writes after it has given up.
        demotion_takes: Span = default(Span::ZERO),
        /// The shortest and the longest time after which a candidate reads the lease again.
        poll_every: Option<MinMax<Span>> = optional().above(0).or("the store tells all nodes"),
    }
    check Lease::check;
}

impl Lease {
    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        if let Some(MinMax { min, max }) = self.poll_every
            && min > max
        {
            let reason = format!("the shortest time {min} is longer than the longest {max}");
            table.report("poll_every", reason, "write the shorter one first");
        }
    }

    /// The longest time from the last renewal of a holder until it has stopped leading, if its
    /// clock is right.
    pub fn time_to_stop(&self) -> Span {
        self.heartbeat_schedule.interval_range().max + self.renew_deadline + self.demotion_takes
    }
}

impl Traffic for Lease {
    fn message_kinds(&self) -> &'static [&'static str] {
        &["heartbeat", "reply", "request"]
    }

    fn message_kind(message: &Message) -> usize {
        match message {
            Message::Renew => 0,
            Message::Record(_) => 1,
            Message::Read | Message::Acquire(_) => 2,
        }
    }

    fn sends_on_timer(&self, timer: &Timer) -> bool {
        matches!(timer, Timer::Heartbeat(_) | Timer::Poll)
    }
}

impl Shortcuts for Lease {}

impl Predictable for Lease {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let members = f64::from(cluster.members);
        let interval = self.heartbeat_schedule.interval.seconds();
        let reads_per_interval = match self.poll_every {
            // The mean time between two polls is (min + max) / 2.
            Some(MinMax { min, max }) => 2.0 * interval / (min + max).seconds(),
            None => 1.0,
        };
        // The holder renews once, all others read, and each of these messages gets a reply.
        let messages = 2.0 * (1.0 + (members - 1.0) * reads_per_interval) / members;

        let observers = if self.store_watches() { 1.0 } else { members };
        let cost = Cost {
            messages,
            timers: 2.0,
            watches: observers / members,
            reserved_watches: observers,
            bytes: size_of::<Node>() as f64,
            ..Cost::default()
        };
        TopologyModel {
            next_heartbeat_waits_for: WaitsFor::Nothing,
            detection: DetectionModel::Unknown("there is no formula for the takeover of a lease"),
            ..TopologyModel::new(self.heartbeat_schedule, cost)
        }
    }
}
