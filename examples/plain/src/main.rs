//! A plain simulator of heartbeats and failure detection: the heart of hbsim in one file.
//!
//! ```sh
//! cargo run --release --package hbsim-plain
//! ```
//!
//! Every node of a cluster sends a *heartbeat* now and then. An *observer* that hears nothing of a
//! node for too long considers it dead. If the node has really crashed, the time until the cluster
//! knows that is the *detection time*. But the node may only be paused or cut off, or its
//! heartbeats may be lost. Then the cluster evicts a healthy node, which is a *false positive*.
//!
//! This is a discrete-event simulation. It keeps a queue of everything that is going to happen,
//! takes out the earliest event, sets the clock to its time, and handles it. Handling an event
//! puts further ones into the queue: sending a message, for example, schedules its arrival. The
//! clock jumps from event to event, so half an hour of a cluster takes a moment.
//!
//! The file has six parts: the settings, the event loop, the protocols, the failure detector, the
//! network and the score. hbsim's engine has many more options and is much faster, but its tests
//! check that it counts the same as this program.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;
use std::time::Duration;

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};
use rand_distr::num_traits::Float;
use rand_distr::{Distribution, Exp, LogNormal};

// 1. The settings, and the results

/// A moment, as the simulated time since the start of the run.
type Time = Duration;

/// The number of a machine. The nodes come first, from 0. A monitor has the next number, and
/// coordinators follow it.
type Id = usize;

/// A generator that gives the same numbers on every computer.
type Random = Xoshiro256PlusPlus;

/// Everything that decides what happens in a run.
struct Settings {
    seed: u64,
    duration: Duration,
    nodes: usize,
    topology: Topology,
    /// The time between two heartbeats of a node.
    interval: Duration,
    /// Each machine has its first tick at a random time up to this one.
    first_heartbeat_within: Duration,
    /// How long a node may be silent before an observer considers it dead.
    timeout: Duration,
    /// How many seconds a message travels.
    latency: LogNormal<f64>,
    /// The probability that a message is lost.
    loss: f64,
    crashes: Vec<Crash>,
    pauses: Vec<Pause>,
    partition: Partition,
}

/// Who sends to whom, and who decides that a node is dead.
#[derive(Clone, Copy)]
enum Topology {
    /// Each node sends heartbeats to a monitor, which decides.
    Centralized,
    /// The monitor probes each node, and the node replies with a heartbeat.
    Pull,
    /// Each node tells `fanout` random others the newest heartbeat that it knows of every node.
    /// There is no monitor, so a node counts as dead if most others consider it dead.
    Gossip { fanout: usize },
    /// Each node sends heartbeats to the coordinator of its group. The coordinators report dead
    /// nodes to the monitor, which believes them.
    Hierarchical { groups: usize },
}

/// The machine stops for ever.
struct Crash {
    machine: Id,
    at: Time,
}

/// The machine does nothing for a while, as in a garbage collection, and then carries on.
struct Pause {
    machine: Id,
    during: Range<Time>,
}

/// The isolated machines only reach each other for a while.
struct Partition {
    isolated: Range<Id>,
    during: Range<Time>,
}

#[derive(Default)]
struct Results {
    /// For each detected crash, how long the cluster needed to declare the node dead.
    detection_times: Vec<Duration>,
    /// The live nodes that the cluster has declared dead. A node can be among them several times.
    false_positives: Vec<Id>,
    /// How often a single observer considered a live node dead.
    wrong_opinions: u64,
    messages: u64,
}

#[expect(clippy::print_stdout, reason = "the table is the output of this program")]
fn main() {
    let topologies = [
        ("centralized", Topology::Centralized),
        ("pull", Topology::Pull),
        ("gossip", Topology::Gossip { fanout: 3 }),
        ("hierarchical", Topology::Hierarchical { groups: 14 }),
    ];

    println!("topology      detection time  false positives  wrong opinions  messages per s");
    for (name, topology) in topologies {
        let settings = example_cluster(topology);
        let Results { detection_times, false_positives, wrong_opinions, messages } =
            simulate(&settings);

        let false_positives = false_positives.len();
        let total: Duration = detection_times.iter().sum();
        let mean = total.as_secs_f64() / detection_times.len() as f64;
        let per_second = messages as f64 / settings.duration.as_secs_f64();
        println!("{name:12}{mean:14.2} s{false_positives:17}{wrong_opinions:16}{per_second:16.0}");
    }
}

/// The cluster of hbsim's README. Every topology meets the same faults, because the seed is fixed.
fn example_cluster(topology: Topology) -> Settings {
    let nodes = 200;
    let duration = minutes(30.0);
    let mut random = Random::seed_from_u64(1);

    // Ten nodes crash, each at its own time.
    let mut crashes = Vec::new();
    for machine in choose(10, (0..nodes).collect(), &mut random) {
        crashes.push(Crash { machine, at: random.random_range(minutes(1.0)..minutes(25.0)) });
    }

    // Each node collects garbage about every ten minutes. Most pauses are short, but some are not.
    let minutes_between_pauses = Exp::new(1.0 / 10.0).expect("the rate is positive");
    let seconds_of_pause = log_normal(0.3, 4.0);
    let mut pauses = Vec::new();
    for machine in 0..nodes {
        let mut end = Time::ZERO;
        while end < duration {
            let start = end + minutes(minutes_between_pauses.sample(&mut random));
            end = start + seconds(seconds_of_pause.sample(&mut random));
            pauses.push(Pause { machine, during: start..end });
        }
    }

    Settings {
        seed: random.random(),
        duration,
        nodes,
        topology,
        interval: seconds(1.0),
        first_heartbeat_within: seconds(1.0),
        timeout: seconds(5.0),
        latency: log_normal(0.002, 0.040),
        loss: 0.01,
        crashes,
        pauses,
        // Ten nodes are cut off for longer than the timeout, which causes most false positives.
        partition: Partition { isolated: 0..10, during: seconds(900.0)..seconds(906.0) },
    }
}

// 2. The event loop

/// The queue sorts events by these fields, from the top. So at one moment, the order of the
/// variants of [`Action`] decides what happens first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: Time,
    action: Action,
    machine: Id,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Clone)]
enum Action {
    Crash,
    Pause {
        until: Time,
    },
    Resume,
    /// Another interval has passed, so the machine has something to send.
    Tick,
    Receive {
        from: Id,
        message: Message,
    },
    CheckTimeouts,
}

/// Messages can overtake each other, so each has a number by which the receiver tells new from old.
#[derive(PartialEq, Eq, PartialOrd, Ord, Clone)]
enum Message {
    Heartbeat {
        number: u64,
    },
    Probe {
        number: u64,
    },
    /// For each node, the number of its newest heartbeat that the sender knows.
    Gossip {
        numbers: Vec<u64>,
    },
    /// For some nodes of a group, whether their coordinator considers them dead.
    Report {
        number: u64,
        opinions: Vec<(Id, bool)>,
        reason: ReportReason,
    },
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Clone, Copy)]
enum ReportReason {
    Tick,
    ChangedOpinion,
}

#[derive(Default, Clone)]
struct Machine {
    crashed_at: Option<Time>,
    paused_until: Option<Time>,
    /// What has waited for the end of the pause.
    backlog: Vec<Action>,
    /// The number of the last heartbeat, probe or report that this machine has sent.
    number: u64,
    /// What this machine believes about each node.
    beliefs: Vec<Belief>,
}

/// At the start, an observer trusts every node, as if it had just heard of it.
#[derive(Default, Clone)]
struct Belief {
    newest_number: u64,
    last_heard: Time,
    considers_dead: bool,
}

struct Simulation<'a> {
    settings: &'a Settings,
    random: Random,
    now: Time,
    /// A `BinaryHeap` gives its largest element first, and `Reverse` makes that the earliest.
    queue: BinaryHeap<Reverse<Event>>,
    /// The packets that were sent most recently, all at one moment.
    packets: Vec<Packet>,
    machines: Vec<Machine>,
    verdicts: Vec<Verdict>,
    results: Results,
}

fn simulate(settings: &Settings) -> Results {
    let mut simulation = Simulation::new(settings);
    while let Some(Reverse(event)) = simulation.queue.pop() {
        if event.time >= settings.duration {
            break;
        }
        simulation.now = event.time;
        simulation.handle(event.machine, event.action);
    }
    simulation.results
}

impl<'a> Simulation<'a> {
    fn new(settings: &'a Settings) -> Self {
        let extra_machines = match settings.topology {
            Topology::Centralized | Topology::Pull => 1,
            Topology::Gossip { .. } => 0,
            Topology::Hierarchical { groups } => 1 + groups,
        };
        let machine =
            Machine { beliefs: vec![Belief::default(); settings.nodes], ..Machine::default() };
        let mut simulation = Simulation {
            settings,
            random: Random::seed_from_u64(settings.seed),
            now: Time::ZERO,
            queue: BinaryHeap::new(),
            packets: Vec::new(),
            machines: vec![machine; settings.nodes + extra_machines],
            verdicts: vec![Verdict::default(); settings.nodes],
            results: Results::default(),
        };

        for machine in 0..simulation.machines.len() {
            let phase =
                simulation.random.random_range(Time::ZERO..=settings.first_heartbeat_within);
            simulation.schedule(phase, machine, Action::Tick);
            simulation.schedule(Time::ZERO, machine, Action::CheckTimeouts);
        }
        for Crash { machine, at } in &settings.crashes {
            simulation.schedule(*at, *machine, Action::Crash);
        }
        for Pause { machine, during } in &settings.pauses {
            simulation.schedule(during.start, *machine, Action::Pause { until: during.end });
            simulation.schedule(during.end, *machine, Action::Resume);
        }
        simulation
    }

    fn schedule(&mut self, time: Time, machine: Id, action: Action) {
        self.queue.push(Reverse(Event { time, action, machine }));
    }

    fn handle(&mut self, me: Id, action: Action) {
        if self.machines[me].crashed_at.is_some() {
            return;
        }
        match action {
            Action::Crash => self.crash(me),
            Action::Pause { until } => {
                // If pauses overlap, the machine continues after the last one.
                let machine = &mut self.machines[me];
                machine.paused_until = machine.paused_until.max(Some(until));
            }
            Action::Resume => self.resume(me),
            Action::Tick => {
                self.schedule(self.now + self.settings.interval, me, Action::Tick);
                self.work(me, action);
            }
            // A partition also loses the messages that were on their way when it began.
            Action::Receive { from, .. } if self.is_blocked(from, me) => {}
            Action::Receive { .. } | Action::CheckTimeouts => self.work(me, action),
        }
    }

    /// Runs the machine's own code, unless the machine is paused.
    fn work(&mut self, me: Id, action: Action) {
        let machine = &mut self.machines[me];
        if machine.paused_until.is_some() {
            // However many ticks a machine misses, it only makes up for one.
            let is_further_tick = action == Action::Tick && machine.backlog.contains(&action);
            if !is_further_tick {
                machine.backlog.push(action);
            }
            return;
        }
        match action {
            Action::Tick => self.tick(me),
            Action::Receive { from, message } => self.receive(me, from, message),
            _ => self.check_timeouts(me),
        }
    }

    fn resume(&mut self, me: Id) {
        let machine = &mut self.machines[me];
        // Another pause may have begun meanwhile, and last longer.
        if machine.paused_until != Some(self.now) {
            return;
        }
        machine.paused_until = None;

        // Like most real programs, a machine looks at its timers before it reads its messages. So
        // after a long pause, a monitor declares all nodes dead, although their heartbeats wait.
        let mut backlog = std::mem::take(&mut machine.backlog);
        backlog.sort_by_key(|action| match action {
            Action::CheckTimeouts => 0,
            Action::Tick => 1,
            _ => 2,
        });
        for action in backlog {
            self.work(me, action);
        }
    }
}

// 3. The protocols

impl Settings {
    fn monitor(&self) -> Id {
        self.nodes
    }

    fn coordinator_of(&self, node: Id, groups: usize) -> Id {
        self.monitor() + 1 + node * groups / self.nodes
    }

    /// Whether the observer expects heartbeats of the node. The monitor of a hierarchy expects
    /// none, so it keeps the last report of a coordinator that falls silent.
    fn observes(&self, observer: Id, node: Id) -> bool {
        match self.topology {
            Topology::Centralized | Topology::Pull => observer == self.monitor(),
            Topology::Gossip { .. } => observer != node,
            Topology::Hierarchical { groups } => observer == self.coordinator_of(node, groups),
        }
    }

    fn observed_by(&self, observer: Id) -> Vec<Id> {
        (0..self.nodes).filter(|node| self.observes(observer, *node)).collect()
    }
}

impl Simulation<'_> {
    /// What a machine sends once in each interval.
    fn tick(&mut self, me: Id) {
        self.machines[me].number += 1;
        let number = self.machines[me].number;
        let monitor = self.settings.monitor();
        let is_node = me < self.settings.nodes;

        match self.settings.topology {
            Topology::Centralized if is_node => {
                self.send(me, monitor, Message::Heartbeat { number });
            }
            Topology::Pull if me == monitor => {
                for node in 0..self.settings.nodes {
                    self.send(me, node, Message::Probe { number });
                }
            }
            Topology::Gossip { fanout } => {
                let beliefs = &self.machines[me].beliefs;
                let mut numbers: Vec<u64> = beliefs.iter().map(|one| one.newest_number).collect();
                numbers[me] = number;
                for partner in choose(fanout, self.settings.observed_by(me), &mut self.random) {
                    self.send(me, partner, Message::Gossip { numbers: numbers.clone() });
                }
            }
            Topology::Hierarchical { groups } if is_node => {
                let coordinator = self.settings.coordinator_of(me, groups);
                self.send(me, coordinator, Message::Heartbeat { number });
            }
            // A coordinator repeats all its opinions, because a report may have been lost.
            Topology::Hierarchical { .. } if me != monitor => {
                self.report(me, self.settings.observed_by(me), ReportReason::Tick);
            }
            _ => {}
        }
    }

    fn receive(&mut self, me: Id, from: Id, message: Message) {
        match message {
            Message::Heartbeat { number } => self.hear_of(me, from, number),
            // The reply is a heartbeat with the number of its probe.
            Message::Probe { number } => self.send(me, from, Message::Heartbeat { number }),
            Message::Gossip { numbers } => {
                for (node, number) in numbers.into_iter().enumerate() {
                    self.hear_of(me, node, number);
                }
            }
            Message::Report { number, opinions, .. } => {
                for (node, considers_dead) in opinions {
                    let belief = &mut self.machines[me].beliefs[node];
                    if number > belief.newest_number {
                        belief.newest_number = number;
                        self.set_opinion(me, node, considers_dead);
                    }
                }
            }
        }
    }

    fn report(&mut self, coordinator: Id, nodes: Vec<Id>, reason: ReportReason) {
        let machine = &mut self.machines[coordinator];
        machine.number += 1;
        let number = machine.number;
        let mut opinions = Vec::new();
        for node in nodes {
            opinions.push((node, machine.beliefs[node].considers_dead));
        }
        let report = Message::Report { number, opinions, reason };
        self.send(coordinator, self.settings.monitor(), report);
    }
}

// 4. The failure detector, which is a fixed timeout

impl Simulation<'_> {
    /// A heartbeat of `node` has reached the observer. Only a new one is a sign of life.
    fn hear_of(&mut self, observer: Id, node: Id, number: u64) {
        let belief = &mut self.machines[observer].beliefs[node];
        if number > belief.newest_number {
            belief.newest_number = number;
            belief.last_heard = self.now;
            self.set_opinion(observer, node, false);
        }
    }

    /// Gives up on the nodes that have been silent for too long. The observer only sees the
    /// silence, and never its reason. That is why no timeout can rule out false positives.
    fn check_timeouts(&mut self, observer: Id) {
        // Heartbeats only postpone deadlines, so nothing can expire before the earliest of them. A
        // node that comes back from the dead gets a whole timeout, so it cannot be earlier.
        let mut next_check = self.now + self.settings.timeout;
        for node in self.settings.observed_by(observer) {
            let deadline = self.machines[observer].beliefs[node].last_heard + self.settings.timeout;
            if self.now > deadline {
                self.set_opinion(observer, node, true);
            } else {
                next_check = next_check.min(deadline);
            }
        }
        // A heartbeat that arrives exactly at its deadline is still in time.
        self.schedule(next_check + Duration::from_nanos(1), observer, Action::CheckTimeouts);
    }

    fn set_opinion(&mut self, observer: Id, node: Id, considers_dead: bool) {
        let belief = &mut self.machines[observer].beliefs[node];
        if belief.considers_dead == considers_dead {
            return;
        }
        belief.considers_dead = considers_dead;

        // A coordinator does not keep news until its next regular report.
        let is_coordinator = observer > self.settings.monitor();
        if is_coordinator {
            self.report(observer, vec![node], ReportReason::ChangedOpinion);
        }
        self.score_opinion(node, considers_dead);
    }
}

// 5. The network

/// After a pause, a machine can have several messages for the same receiver at once. They travel
/// together in one packet, and so keep their order. Only the two kinds of reports are not mixed.
struct Packet {
    sent: Time,
    link: (Id, Id),
    reason: Option<ReportReason>,
    /// `None` if the packet is lost.
    arrival: Option<Time>,
}

impl Simulation<'_> {
    fn send(&mut self, from: Id, to: Id, message: Message) {
        self.results.messages += 1;
        if self.is_blocked(from, to) {
            return;
        }
        if let Some(time) = self.arrival((from, to), &message) {
            self.schedule(time, to, Action::Receive { from, message });
        }
    }

    /// When a message that is sent now arrives, or `None` if it is lost.
    fn arrival(&mut self, link: (Id, Id), message: &Message) -> Option<Time> {
        let reason = match message {
            Message::Report { reason, .. } => Some(*reason),
            _ => None,
        };
        self.packets.retain(|packet| packet.sent == self.now);
        for packet in &self.packets {
            if packet.link == link && packet.reason == reason {
                return packet.arrival;
            }
        }

        let arrival = if self.random.random_bool(self.settings.loss) {
            None
        } else {
            Some(self.now + seconds(self.settings.latency.sample(&mut self.random)))
        };
        self.packets.push(Packet { sent: self.now, link, reason, arrival });
        arrival
    }

    fn is_blocked(&self, from: Id, to: Id) -> bool {
        let Partition { isolated, during } = &self.settings.partition;
        during.contains(&self.now) && isolated.contains(&from) != isolated.contains(&to)
    }
}

// 6. The score. It compares what the machines believe with the truth, which none of them can see.

/// What the cluster as a whole has decided about a node.
#[derive(Default, Clone)]
struct Verdict {
    is_marked_down: bool,
    /// Whether the node was marked down at any time since its crash.
    crash_is_known: bool,
}

impl Simulation<'_> {
    fn crash(&mut self, machine: Id) {
        self.machines[machine].crashed_at = Some(self.now);
        // If a node was marked down before it crashed, there is nothing left to detect.
        if let Some(verdict) = self.verdicts.get_mut(machine) {
            verdict.crash_is_known = verdict.is_marked_down;
        }
        // In gossip, the majority is now one of fewer nodes.
        for node in 0..self.settings.nodes {
            self.update_verdict(node);
        }
    }

    fn score_opinion(&mut self, node: Id, considers_dead: bool) {
        // Each observer counts, so in a hierarchy both the coordinator and the monitor do.
        if considers_dead && self.machines[node].crashed_at.is_none() {
            self.results.wrong_opinions += 1;
        }
        self.update_verdict(node);
    }

    fn update_verdict(&mut self, node: Id) {
        let is_marked_down = self.cluster_considers_dead(node);
        let verdict = &mut self.verdicts[node];
        let is_new = is_marked_down && !verdict.is_marked_down;
        verdict.is_marked_down = is_marked_down;
        if !is_new {
            return;
        }

        match self.machines[node].crashed_at {
            None => self.results.false_positives.push(node),
            Some(_) if verdict.crash_is_known => {}
            Some(crashed_at) => {
                verdict.crash_is_known = true;
                self.results.detection_times.push(self.now - crashed_at);
            }
        }
    }

    fn cluster_considers_dead(&self, node: Id) -> bool {
        let considers_dead = |machine: &Machine| machine.beliefs[node].considers_dead;
        if !matches!(self.settings.topology, Topology::Gossip { .. }) {
            return considers_dead(&self.machines[self.settings.monitor()]);
        }

        let mut voters = 0;
        let mut votes = 0;
        for (other, machine) in self.machines.iter().enumerate() {
            if other != node && machine.crashed_at.is_none() {
                voters += 1;
                votes += u32::from(considers_dead(machine));
            }
        }
        2 * votes > voters
    }
}

// Small helpers

/// Rounds to the nearest nanosecond.
fn seconds(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds)
}

fn minutes(minutes: f64) -> Duration {
    seconds(60.0 * minutes)
}

/// Half of the values are below `median`, and 99 % below `p99`. A few are far larger, just like
/// real latencies and pauses.
fn log_normal(median: f64, p99: f64) -> LogNormal<f64> {
    /// The 99th percentile of a normal distribution is so many standard deviations above its mean.
    const DEVIATIONS_AT_P99: f64 = 2.326;
    // Unlike `f64::ln`, this logarithm has the same last digit on every computer.
    let sigma = Float::ln(p99 / median) / DEVIATIONS_AT_P99;
    LogNormal::new(Float::ln(median), sigma).expect("p99 is at least the median")
}

/// Draws `count` different candidates.
fn choose(count: usize, mut candidates: Vec<Id>, random: &mut Random) -> Vec<Id> {
    let mut chosen = Vec::new();
    while chosen.len() < count && !candidates.is_empty() {
        let index = random.random_range(0..candidates.len());
        chosen.push(candidates.swap_remove(index));
    }
    chosen
}

#[cfg(test)]
mod tests;
