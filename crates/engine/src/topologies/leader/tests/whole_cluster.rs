//! Whole clusters on a network with packet loss, latency and partitions: what must always hold.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use hbsim_base::units::MinMax;

use super::*;
use crate::protocol::{
    Deciding, EntrySet, MissedReply, MissedTimers, NodeInfo, Random, RandomPurpose, RandomStreams,
    Succession, SuspicionReason, Watching,
};

/// A small simulation of a cluster.
struct TestCluster {
    config: Leader,
    cluster: Cluster,
    streams: RandomStreams,
    now: Time,
    members: Vec<MemberState>,
    /// How often each member has restarted. Timers from before a restart are ignored.
    restarts: Vec<u32>,
    disks: Vec<Vec<u8>>,
    succession: Succession,
    /// When each event happens, by its index.
    queue: BinaryHeap<Reverse<(Time, usize)>>,
    events: Vec<Event>,
    payloads: Vec<Vec<NodeId>>,
    /// The probability that a message is lost.
    loss: f64,
    /// The minimum and the maximum latency.
    latency: MinMax<Span>,
    /// The member that cannot exchange messages with the others.
    isolated: Option<NodeId>,
    /// The leader of each term.
    leaders_by_term: BTreeMap<u32, NodeId>,
    /// Set while there is more than one leader.
    two_leaders_since: Option<Time>,
    /// The total length of such periods that have ended.
    time_with_two_leaders: Span,
    /// When the role of each member changed.
    changes: Vec<(Time, NodeId, ElectionRole)>,
}

#[derive(Clone, Copy)]
enum Event {
    Message { from: NodeId, to: NodeId, sent: Time, message: Message },
    Timer { member: NodeId, restarts: u32, timer: Timer },
}

/// The context of one member.
struct TestContext<'a> {
    me: NodeId,
    simulation: &'a mut TestCluster,
}

impl TestCluster {
    fn new(config: Leader, members: u32, seed: u64) -> TestCluster {
        let mut simulation = TestCluster {
            config,
            cluster: Cluster::of_peers(members),
            streams: RandomStreams::new(seed, 0),
            now: Time::ZERO,
            members: Vec::new(),
            restarts: vec![0; members as usize],
            disks: vec![Vec::new(); members as usize],
            succession: Succession::default(),
            queue: BinaryHeap::new(),
            events: Vec::new(),
            payloads: Vec::new(),
            loss: 0.0,
            latency: MinMax { min: Span::ZERO, max: Span::from_millis(10) },
            isolated: None,
            leaders_by_term: BTreeMap::new(),
            two_leaders_since: None,
            time_with_two_leaders: Span::ZERO,
            changes: Vec::new(),
        };
        for me in simulation.cluster.all_members() {
            let config = simulation.config.clone();
            let state = config.start(&mut TestContext { me, simulation: &mut simulation });
            simulation.members.push(state);
        }
        simulation
    }

    /// Runs the simulation until this time.
    fn run_until(&mut self, end: Time) {
        while let Some(Reverse((time, number))) = self.queue.peek().copied()
            && time <= end
        {
            self.queue.pop();
            self.now = time;
            self.handle(self.events[number]);
            self.check_leaders();
        }
        self.now = end;
    }

    fn handle(&mut self, event: Event) {
        let config = self.config.clone();
        let me = match event {
            Event::Message { to, .. } => to,
            Event::Timer { member, restarts, .. } if restarts == self.restarts[member.index()] => {
                member
            }
            Event::Timer { .. } => return,
        };
        let mut state =
            std::mem::replace(&mut self.members[me.index()], MemberState::from_disk(&[]));
        let mut context = TestContext { me, simulation: self };
        match event {
            Event::Message { from, sent, message, .. } => {
                config.on_message(&mut state, &mut context, from, sent, message)
            }
            Event::Timer { timer, .. } => config.on_timer(&mut state, &mut context, timer),
        }
        self.members[me.index()] = state;
    }

    /// Checks that no term has two leaders.
    fn check_leaders(&mut self) {
        let leaders = self.leaders();
        for leader in &leaders {
            let term = self.members[leader.index()].term;
            let elected = self.leaders_by_term.entry(term).or_insert(*leader);
            assert_eq!(elected, leader, "two leaders of term {term} at {}", self.now);
        }

        if leaders.len() > 1 {
            self.two_leaders_since.get_or_insert(self.now);
        } else if let Some(since) = self.two_leaders_since.take() {
            self.time_with_two_leaders += self.now - since;
        }
    }

    /// Restarts a member, which only keeps its disk.
    fn restart(&mut self, me: NodeId) {
        let config = self.config.clone();
        self.restarts[me.index()] += 1;
        self.members[me.index()] = config.start(&mut TestContext { me, simulation: self });
    }

    fn leaders(&self) -> Vec<NodeId> {
        let leads = |node: &NodeId| self.members[node.index()].role == ElectionRole::Leader;
        self.cluster.all_members().filter(leads).collect()
    }

    /// The leader, if there is exactly one.
    fn leader(&self) -> Option<NodeId> {
        if let [leader] = self.leaders()[..] { Some(leader) } else { None }
    }

    fn schedule(&mut self, time: Time, event: Event) {
        self.queue.push(Reverse((time, self.events.len())));
        self.events.push(event);
    }
}

impl Context<Leader> for TestContext<'_> {
    fn send(&mut self, to: NodeId, message: Message) {
        let TestCluster { now, loss, latency: MinMax { min, max }, isolated, .. } =
            *self.simulation;
        let number = self.simulation.events.len() as u64;
        let mut random =
            self.simulation.streams.of(RandomPurpose::Latency).at(u64::from(self.me.0), number);
        let lost = random.chance(loss)
            || isolated.is_some_and(|isolated| isolated == self.me || isolated == to);
        if !lost {
            let arrives = now + min + (max - min).fraction(random.fraction());
            self.simulation
                .schedule(arrives, Event::Message { from: self.me, to, sent: now, message });
        }
    }

    fn wake_at(&mut self, at: Time, timer: Timer) -> Time {
        let restarts = self.simulation.restarts[self.me.index()];
        self.simulation.schedule(at, Event::Timer { member: self.me, restarts, timer });
        at
    }

    fn wake_at_true_time(&mut self, at: Time, timer: Timer) -> Time {
        self.wake_at(at, timer)
    }

    fn wake_every(&mut self, first: Time, interval: Span, _: MissedTimers, timer: Timer) {
        // No test is longer than that.
        const END: Time = Time::from_nanos(30_000_000_000);
        let mut at = first;
        while at < END {
            self.wake_at(at, timer);
            at += interval;
        }
    }

    fn disk(&mut self) -> &mut Vec<u8> {
        &mut self.simulation.disks[self.me.index()]
    }

    fn store_payload(&mut self, items: &[NodeId]) -> PayloadId {
        self.simulation.payloads.push(items.to_vec());
        PayloadId((self.simulation.payloads.len() - 1) as u32)
    }

    fn payload(&self, payload_id: PayloadId) -> &[NodeId] {
        &self.simulation.payloads[payload_id.0 as usize]
    }
}

impl NodeInfo for TestContext<'_> {
    fn me(&self) -> NodeId {
        self.me
    }

    fn cluster(&self) -> Cluster {
        self.simulation.cluster
    }

    fn now(&self) -> Time {
        self.simulation.now
    }

    fn random(&self, purpose: RandomPurpose, about: NodeId) -> Random {
        self.random_at_this_time(purpose, about)
    }

    fn random_streams(&self) -> RandomStreams {
        self.simulation.streams
    }
}

impl Watching for TestContext<'_> {
    fn watch(&mut self, _: NodeId) {}
    fn unwatch(&mut self, _: NodeId) {}
    fn heartbeat_received(&mut self, _: NodeId, _: Time) {}
    fn subject_left(&mut self, _: NodeId, _: Time) {}
    fn next_heartbeat_announced(&mut self, _: NodeId, _: Time, _: Span) {}
    fn reply_received(&mut self, _: NodeId, _: Time, _: Time) {}
    fn late_reply_received(&mut self, _: NodeId, _: Time, _: Time) {}
    fn reply_missed(&mut self, _: NodeId, _: MissedReply) {}
    fn watch_all(&mut self) {}
    fn heartbeats_received(&mut self, _: &EntrySet, _: Time) {}
}

impl Deciding for TestContext<'_> {
    fn suspect(&mut self, _: NodeId, _: SuspicionReason) {}
    fn consider_dead(&mut self, _: NodeId, _: SuspicionReason) {}
    fn trust(&mut self, _: NodeId) {}
    fn declare_dead(&mut self, _: NodeId) {}
    fn declare_alive(&mut self, _: NodeId) {}
    fn succession(&mut self) -> &mut Succession {
        &mut self.simulation.succession
    }
    fn set_election_role(&mut self, role: ElectionRole) {
        let change = (self.simulation.now, self.me, role);
        self.simulation.changes.push(change);
    }
}

const DEFAULT_INTERVAL: Span = Span::from_millis(50);

/// The defaults: a heartbeat interval of 50 ms, and the election timeout of the paper.
fn default_config() -> Leader {
    let heartbeat_schedule =
        HeartbeatSchedule { phase: Phase::Random, ..HeartbeatSchedule::aligned(DEFAULT_INTERVAL) };
    let election_timeout = DEFAULT_ELECTION_TIMEOUT;
    Leader {
        heartbeat_schedule,
        election_timeout,
        pre_vote: false,
        check_quorum: false,
        heartbeats: HeartbeatSenders::Leader,
        ..super::config()
    }
}

fn all_configs() -> Vec<Leader> {
    let mut configs = Vec::new();
    for check_quorum in [false, true] {
        for pre_vote in [false, true] {
            for heartbeats in [HeartbeatSenders::Leader, HeartbeatSenders::All] {
                configs.push(Leader { pre_vote, check_quorum, heartbeats, ..default_config() });
            }
        }
    }
    configs
}

#[test]
fn no_term_has_two_leaders_despite_packet_loss_latency_and_restarts() {
    let mut elections = 0;
    let mut runs = 0;
    for config in all_configs() {
        for seed in 0..60 {
            let members = 3 + (seed % 3) as u32;
            let mut simulation = TestCluster::new(config.clone(), members, seed);
            simulation.loss = [0.05, 0.3, 0.6][seed as usize % 3];
            simulation.latency.max = Span::from_millis([10, 60, 140][seed as usize / 3 % 3]);
            for second in 1..=20 {
                simulation.run_until(Time::ZERO + Span::from_secs(second));
                if second % 4 == 0 {
                    simulation.restart(NodeId((second as u32 / 4 + seed as u32) % members));
                }
            }
            elections += simulation.leaders_by_term.len();
            runs += 1;
        }
    }
    assert!(elections > 5 * runs, "only {elections} elections in {runs} runs are no real test");
}

#[test]
fn after_a_restart_of_all_members_there_is_a_new_leader() {
    for config in all_configs() {
        let mut simulation = TestCluster::new(config, 5, 1);
        simulation.run_until(time(2_000));
        assert!(simulation.leader().is_some());
        (0..5).for_each(|member| simulation.restart(NodeId(member)));
        assert_eq!(simulation.leader(), None);
        simulation.run_until(time(6_000));
        assert!(simulation.leader().is_some());
    }
}

/// Isolates the leader for two seconds, from a random time on. Returns the cluster, the leader and
/// that time.
fn isolate_leader(config: &Leader, seed: u64) -> (TestCluster, NodeId, Time) {
    let mut simulation = TestCluster::new(config.clone(), 5, seed);
    simulation.latency = MinMax { min: Span::from_millis(10), max: Span::from_millis(10) };
    let from = time(5_000)
        + DEFAULT_INTERVAL
            .fraction(RandomStreams::new(seed, 1).of(RandomPurpose::FaultTime).at(0, 0).fraction());
    simulation.run_until(from);
    let old = simulation.leader().expect("nothing went wrong yet");
    simulation.isolated = Some(old);
    simulation.run_until(from + Span::from_secs(2));
    simulation.isolated = None;
    simulation.run_until(from + Span::from_secs(4));
    assert!(simulation.leader().is_some());
    (simulation, old, from)
}

/// An isolated leader learns of its successor only after the partition.
#[test]
fn there_are_two_leaders_until_the_partition_ends() {
    let mut min = f64::INFINITY;
    let mut max = 0.0_f64;
    for seed in 0..200 {
        let (simulation, ..) = isolate_leader(&default_config(), seed);
        min = min.min(simulation.time_with_two_leaders.seconds());
        max = max.max(simulation.time_with_two_leaders.seconds());
    }
    // The successor is elected after 150 ms to 400 ms. After the partition, the old leader receives
    // its heartbeat within one interval.
    assert!(min > 1.4 && max < 2.0 - 0.1 + 0.07, "from {min} to {max} s");
}

/// The leader steps down one minimum election timeout after the last reply of a majority. Its
/// followers start an election no sooner than the same time after its last heartbeat, and the
/// election itself takes as long as heartbeat and reply.
#[test]
fn with_check_quorum_there_are_never_two_leaders() {
    for pre_vote in [false, true] {
        let config = Leader { pre_vote, check_quorum: true, ..default_config() };
        for seed in 0..200 {
            let (simulation, old, from) = isolate_leader(&config, seed);
            let mut changes =
                simulation.changes.iter().filter(|(time, who, _)| *time > from && *who == old);
            let (stepped_down_at, _, role) = changes.next().copied().expect("it steps down");
            assert_eq!(role, ElectionRole::Follower);
            let isolated_for = (stepped_down_at - from).seconds();
            // Replies can still arrive up to two latencies after the start of the partition.
            assert!((0.15 - 0.05 - 0.02..=0.15 + 0.02).contains(&isolated_for), "{isolated_for}");
            assert_eq!(simulation.two_leaders_since, None, "seed {seed}");
            assert_eq!(simulation.time_with_two_leaders, Span::ZERO, "seed {seed}");
        }
    }
}

/// An isolated member has started many elections when the partition ends.
#[test]
fn with_pre_vote_a_returning_member_does_not_depose_the_leader() {
    for (pre_vote, deposes) in [(false, true), (true, false)] {
        let mut simulation = TestCluster::new(Leader { pre_vote, ..default_config() }, 5, 3);
        simulation.run_until(time(2_000));
        let leader = simulation.leader().expect("nothing went wrong yet");
        let term = simulation.members[leader.index()].term;
        simulation.isolated = simulation.cluster.all_members().find(|node| *node != leader);
        simulation.run_until(time(4_000));
        simulation.isolated = None;
        simulation.run_until(time(6_000));
        let now = simulation.leader().expect("there is a leader again");
        assert_eq!(simulation.members[now.index()].term > term, deposes, "pre_vote = {pre_vote}");
    }
}
