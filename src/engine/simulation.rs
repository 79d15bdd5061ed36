//! The event loop: takes the next event and lets one node act.
//!
//! Several events can happen at the same time. Faults start and end first, and then periodic timers
//! expire. Observers check their deadlines next, in the order of the nodes. Other timers and
//! messages follow: see `simultaneous`.
//!
//! Most heartbeats change nothing. `fast_path` counts them without events.
//!
//! Time jumps from event to event. Fixed steps would be simpler, but no step suits both latencies
//! of microseconds and runs of days. A step would also round away the ties between a heartbeat and
//! its deadline.
//!
//! The loop is compiled once for each topology, so events are plain values and nothing is allocated
//! for them. Boxed events would compile faster, but cost an allocation and an indirect call for
//! each message.

mod connection_close;
pub(crate) mod event_queue;
mod fast_path;
mod faults;
mod membership;
mod messages;
mod node_context;
pub(crate) mod node_state;
mod paused_nodes;
pub(crate) mod periodic_timers;
mod restarts;
mod simultaneous;
mod stalls;
mod state;
mod tcp_messages;
mod waiting_probes;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::control::RunControl;
use super::event_log::{EventFilter, EventLog, MessageStep, RecordedEvents};
use super::monitoring::{DetectorId, FailureDetector, IndexPair, MonitoringPolicy, Notification};
use super::network::Network;
use super::network::tcp::ConnectionId;
use super::node_order::{NodeIndex, NodeOrder};
use super::outcome::Scorer;
use super::outcome::digest::Digest;
use super::outcome::history::History;
use super::outcome::message_counts::MessageCounts;
use super::outcome::run_outcome::Outcome;
use super::protocol::cluster::{Cluster, NodeId, Pair};
use super::protocol::followed::FollowedMembers;
use super::protocol::prefetch::prefetch;
use super::protocol::rng::RandomStreams;
use super::protocol::{
    Detector, FaultEffect, FaultEvent, FullTopology, PauseScope, Properties, Topology,
};
use super::run_facts::RunFacts;
use crate::base::units::time::{Span, Time};
use connection_close::ConnectionClose;
use event_queue::Queue;
use fast_path::FastPath;
use membership::MembershipStep;
use node_context::NodeContext;
use node_state::{NodeFlag, NodeState};
use paused_nodes::TimerPosition;
use periodic_timers::PeriodicTimers;
pub(crate) use restarts::RestartPolicy;
use restarts::RestartStep;
use state::SimulationState;
use tcp_messages::TcpEvent;
pub(crate) use waiting_probes::{Backlogs, Load, Work};

/// Everything that determines a run, except the topology and the detectors. Equal runs have equal
/// results on every machine.
pub(crate) struct RunSetup<'a> {
    /// The nodes.
    pub cluster: Cluster,
    /// How messages travel.
    pub network: &'a Network<'a>,
    /// When faults start and end, sorted by time.
    pub faults: &'a [(Time, FaultEvent)],
    /// The source of all random numbers.
    pub random_streams: RandomStreams,
    /// The end of the warm-up. Results count from here on.
    pub count_from: Time,
    /// The end of the run.
    pub end: Time,
    /// What to keep besides the counts.
    pub details: RunDetails,
    /// The events to record, if any. Then there is only one detector.
    pub event_filter: Option<EventFilter>,
    /// Whether to keep the history of the nodes.
    pub keeps_history: bool,
    /// Set if nodes are restarted after a verdict. Then there is no fast path, and only one
    /// detector.
    pub restart: Option<RestartPolicy>,
    /// How long the application of a member needs to start, except at the beginning of the run.
    pub startup: Span,
    /// Set if messages for the application wait behind the requests of clients. Then there is no
    /// fast path, and only one detector.
    pub load: Option<&'a dyn Load>,
}

/// What a run keeps only on request, because it takes time and memory. It changes no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunDetails {
    /// A record of each wrong opinion.
    pub wrong_opinions: bool,
    /// The number of messages in each second.
    pub messages_by_second: bool,
}

impl RunDetails {
    /// Only what the metrics need.
    pub const NONE: RunDetails = RunDetails { wrong_opinions: false, messages_by_second: false };
    /// Also the wrong opinions.
    pub const WRONG_OPINIONS: RunDetails = RunDetails { wrong_opinions: true, ..RunDetails::NONE };
    /// Everything.
    pub const ALL: RunDetails = RunDetails { wrong_opinions: true, messages_by_second: true };
}

impl RunSetup<'_> {
    fn has_planned_absences(&self) -> bool {
        self.plans_any(FaultEffect::is_planned_absence)
    }

    /// Whether a fault of the plan has such an effect.
    fn plans_any(&self, is_such: fn(&FaultEffect) -> bool) -> bool {
        self.faults.iter().any(|(_, event)| match event {
            FaultEvent::Begin { effect, .. } => is_such(effect),
            FaultEvent::End { .. } => false,
        })
    }

    fn needs_history(&self) -> bool {
        self.keeps_history || self.load.is_some()
    }

    /// Whether nodes change at times that are not in the plan of the faults. The fast path must
    /// know them all.
    fn has_unplanned_changes(&self) -> bool {
        self.restart.is_some()
            || self.load.is_some()
            || self.startup > Span::ZERO
            || self.has_planned_absences()
    }
}

/// The result of a run.
#[derive(Clone, Debug)]
pub struct EngineOutput {
    /// The opinions of the observers, compared with the truth.
    pub outcome: Outcome,
    /// How many messages were sent, delivered and lost.
    pub traffic: MessageCounts,
    /// How many events the loop has handled, including `counted_messages`.
    pub events: u64,
    /// How many messages the fast path has counted.
    pub counted_messages: u64,
    /// What happened to each node, if the run has kept that.
    pub history: Option<History>,
    /// The recorded events.
    pub(crate) event_log: RecordedEvents,
    /// A hash of all results except the recorded events.
    pub digest: Digest,
}

/// After this many events, a run reports its progress and checks whether it must stop.
const EVENTS_BETWEEN_REPORTS: u64 = 1 << 16;

/// What a run has added to the [`RunControl`] so far.
#[derive(Default)]
struct Reported {
    events: u64,
    work: u64,
}

impl Reported {
    /// Adds what is new. `share` is the share of the simulated time that has passed.
    fn update(&mut self, events: u64, share: f64, control: &RunControl) {
        let work = (share * control.work as f64) as u64;
        control.add(events - self.events, work - self.work);
        *self = Reported { events, work };
    }
}

/// Simulates a run with one or more detectors, and returns the result of each. Returns `None` if it
/// was stopped.
///
/// Several detectors see the same messages, and each comes to the same result as alone. That
/// requires a topology that does not react to their opinions.
pub(crate) fn simulate<T: FullTopology, D: Detector>(
    topology: &T,
    properties: Properties,
    setup: &RunSetup<'_>,
    settings: &[MonitoringPolicy<D>],
    control: &RunControl,
) -> Option<Vec<EngineOutput>> {
    let mut facts = RunFacts::default();
    if properties.speed.follows_sample {
        facts.followed = Rc::new(FollowedMembers::sample(
            setup.cluster.members,
            |member| {
                Vec::from_iter(setup.network.overrides.iter().map(|links| links.ends_at(member)))
            },
            setup.faults,
            setup.end,
            setup.random_streams,
        ));
    }
    if let Some(filter) = &setup.event_filter {
        assert!(settings.len() == 1, "an event log cannot tell several detectors apart");
        facts.event_log = Some(Rc::new(RefCell::new(EventLog::new(filter.clone()))));
    }

    let detector =
        |(id, settings)| failure_detector(setup, &properties, &facts, DetectorId(id), settings);
    let mut detectors = Vec::from_iter((0..).zip(settings).map(detector));
    if properties.has_tables() {
        FailureDetector::share_messages(&mut detectors);
    }
    let state =
        SimulationState::new(topology, properties, setup, facts, detectors, !control.no_fast_path);

    let mut simulation = EventLoop::start(state);
    simulation.run(control)?;
    Some(simulation.finish())
}

fn failure_detector<D: Detector>(
    setup: &RunSetup<'_>,
    properties: &Properties,
    facts: &RunFacts,
    id: DetectorId,
    settings: &MonitoringPolicy<D>,
) -> FailureDetector<D> {
    let RunSetup { cluster, network, random_streams, count_from, .. } = *setup;
    let mut scorer = Scorer::new(cluster, properties, Rc::clone(&facts.followed), count_from);
    scorer.lists_wrong_opinions = setup.details.wrong_opinions;
    if let Some(recent_faults) = &mut scorer.recent_faults {
        recent_faults.partitions = Rc::clone(&facts.partitions);
    }
    scorer.history = setup.needs_history().then(|| History::new(&facts.followed));
    if setup.restart.is_some() {
        scorer.count_restarts();
    }
    if setup.has_planned_absences() {
        scorer.count_leaves_and_joins();
    }

    let channels = (network.channel_count(), network.required_channels);
    let mut detector =
        FailureDetector::new(settings, cluster, properties, channels, random_streams, scorer);
    detector.id = id;
    detector.facts = facts.clone();
    detector.max_heartbeats = max_heartbeats(setup, properties);
    detector
}

/// The most heartbeats of one member in a run, if that is known.
fn max_heartbeats(setup: &RunSetup<'_>, properties: &Properties) -> Option<u64> {
    let interval = properties.speed.shortest_interval?;
    if setup.plans_any(|effect| matches!(effect, FaultEffect::ClockDrift { .. })) {
        return None; // A fast clock shortens the interval.
    }
    Some(setup.end.since_start().nanos().checked_div(interval.nanos())? + 3)
}

/// The memory that a run needs for each node, pair and so on.
pub(crate) fn footprint<T: FullTopology, D: Detector>(detector: &D) -> Footprint {
    Footprint {
        node: size_of::<NodeState>()
            + size_of::<T::Node>()
            + FastPath::BYTES_PER_NODE
            + NodeOrder::BYTES_PER_NODE
            + Scorer::BYTES_PER_NODE,
        pair: FailureDetector::<D>::BYTES_PER_PAIR,
        table_entry: FailureDetector::bytes_per_entry(detector),
        opinion: Scorer::BYTES_PER_OPINION,
        event: Queue::<EventOf<T>>::BYTES_PER_EVENT,
        periodic_timer: PeriodicTimers::<T::Timer>::BYTES_PER_TIMER,
    }
}

/// Memory in bytes, per item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Footprint {
    /// Per node.
    pub node: usize,
    /// Per pair of observer and subject that is watched individually.
    pub pair: usize,
    /// Per entry of a table, where observers receive the heartbeats of all members in tables.
    pub table_entry: usize,
    /// Per opinion that a node is dead.
    pub opinion: usize,
    /// Per event in the queue.
    pub event: usize,
    /// Per periodic timer.
    pub periodic_timer: usize,
}

/// An event in the queue. `M` is a message, `T` a timer of the topology.
#[derive(Clone, Copy, Debug)]
enum ScheduledEvent<M, T> {
    /// A message arrives. `channel` says on which of several parallel channels it was sent.
    Arrival { channel: u8, in_flight: InFlight<M> },
    /// A message leaves a process whose output was blocked.
    Departure(InFlight<M>),
    /// Something happens on a TCP connection.
    Tcp(ConnectionId, TcpEvent),
    /// The answer "connection refused" arrives at the sender of this message.
    ConnectionRefused(InFlight<M>),
    /// The host of a crashed process sends, or sends again, that a connection is closed.
    CloseConnection(ConnectionClose),
    /// The observer at the other end learns that the connection is closed.
    ConnectionClosed(ConnectionClose),
    /// A node has handled the first message in its receive queue.
    MessageHandled { node_index: NodeIndex, generation: u32 },
    /// A timer of a node expires.
    Timer { node_index: NodeIndex, generation: u32, timer: T },
    /// A periodic timer expires that is not in the ring.
    PeriodicTimer(u32),
    /// A detector checks the deadline of one pair.
    CheckDeadline(DetectorId, IndexPair),
    /// A detector checks the deadlines of all subjects in the table of an observer.
    CheckTable(DetectorId, NodeIndex),
    /// A detector declares deaths that it had to delay because of its rate limit.
    DeclareDeaths(DetectorId, NodeIndex),
    /// An action restarts a node.
    Restart(NodeId, RestartStep),
    /// A node leaves if its application is still stalled.
    StallLimit(NodeIndex),
    /// A node leaves or starts.
    Membership(NodeId, MembershipStep),
    /// A node may have served the requests before a waiting probe.
    BacklogServed(NodeIndex),
}

/// A message on its way, with its sender and receiver.
#[derive(Clone, Copy, Debug)]
struct InFlight<M> {
    sent: PackedTime,
    from: NodeIndex,
    to: NodeIndex,
    message: M,
}

/// A `Time` that is aligned to 4 bytes, which makes [`InFlight`] smaller. Messages are most of what
/// the queue holds.
#[derive(Clone, Copy, Debug)]
#[repr(Rust, packed(4))]
struct PackedTime(Time);

/// A message and the channel on which it arrived.
type DeliveredOf<T> = (u8, InFlight<<T as Topology>::Message>);

type EventOf<T> = ScheduledEvent<<T as Topology>::Message, <T as Topology>::Timer>;

struct EventLoop<'a, T: FullTopology, D: Detector> {
    topology: &'a T,
    /// The memory of each node, by [`NodeIndex`].
    nodes: Vec<T::Node>,
    state: SimulationState<'a, T, D>,
}

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    fn start(mut state: SimulationState<'a, T, D>) -> Self {
        let SimulationState { topology, setup, .. } = state;
        let nodes = (0..setup.cluster.nodes())
            .map(|node_index| state.start_node(topology, NodeIndex(node_index)))
            .collect();
        state.agenda.periodic_timers.start();
        EventLoop { topology, nodes, state }
    }

    /// Handles all events. Returns `None` if the run was stopped.
    fn run(&mut self, control: &RunControl) -> Option<()> {
        let mut reported = Reported::default();
        let mut fault_events = self.state.setup.faults.iter();
        let mut next_fault = fault_events.next();
        loop {
            // Events have three sources: the plan of the faults, the ring of periodic timers, and
            // the queue. The first two are in order already, so they bypass the queue.
            let fault_time = next_fault.map_or(Time::NEVER, |(time, _)| *time);
            let timer_time = self.state.agenda.periodic_timers.next_time();
            let next_time = fault_time.min(timer_time);

            // An event in the queue must wait if a fault or a periodic timer is due at the same
            // time. Events from the queue never change `next_time`.
            while let Some((now, event)) = self.state.next_before(next_time) {
                if self.state.shortcuts.prefetches_nodes {
                    self.prefetch_receivers();
                }
                if self.state.agenda.queue.has_more_at(now) {
                    // The fast path changes the order in which timers and checks are scheduled.
                    // So they are sorted first.
                    self.handle_simultaneous(now, event, &mut reported, control)?;
                } else {
                    self.state.advance(now);
                    if !self.try_fast_path(&event) {
                        self.handle_event(event);
                    }
                }
                self.report_progress(&mut reported, control)?;
            }

            if next_time > self.state.setup.end {
                reported.update(self.state.counters.events, 1.0, control);
                return Some(());
            }

            // A fault wins a tie, so a node that crashes now sends no further heartbeat.
            if fault_time <= timer_time
                && let Some((_, fault_event)) = next_fault
            {
                self.state.advance(next_time);
                self.apply_fault_event(fault_event);
                next_fault = fault_events.next();
            } else if let Some((node_index, timer)) = self.state.agenda.periodic_timers.next_timer()
            {
                self.state.advance(next_time);
                self.ring_timer_expired(node_index, timer);
            }
            self.report_progress(&mut reported, control)?;
        }
    }

    /// Loads the receiver of the message after the next. That of the next is there by now, so what
    /// it points to can follow.
    #[inline(always)]
    fn prefetch_receivers(&self) {
        let SimulationState { agenda, node_states, detectors, transit, .. } = &self.state;
        match agenda.queue.upcoming(1) {
            Some(ScheduledEvent::Arrival { in_flight: InFlight { to, .. }, .. }) => {
                prefetch(&node_states[to.as_usize()]);
                prefetch(&self.nodes[to.as_usize()]);
                for detector in detectors {
                    detector.prefetch_table(*to);
                }
            }
            Some(ScheduledEvent::CheckTable(id, observer)) => {
                detectors[id.index()].prefetch_table(*observer)
            }
            _ => (),
        }
        // Of the detectors that share their messages, the first one stores them.
        match agenda.queue.upcoming(0) {
            Some(ScheduledEvent::Arrival { in_flight, .. }) => {
                if let Some(payload_id) = T::payload_of(&in_flight.message) {
                    let payload = transit.payloads.get(payload_id);
                    T::prefetch(&self.nodes[in_flight.to.as_usize()], payload);
                    detectors[0].prefetch_deadlines(in_flight.to);
                }
            }
            Some(ScheduledEvent::CheckTable(_, observer)) => {
                detectors[0].prefetch_deadlines(*observer)
            }
            _ => (),
        }
    }

    /// Handles `first` and all other events that are due `now`. Returns `None` if the run was
    /// stopped.
    #[inline(never)]
    fn handle_simultaneous(
        &mut self,
        now: Time,
        first: EventOf<T>,
        reported: &mut Reported,
        control: &RunControl,
    ) -> Option<()> {
        self.state.now = now;
        self.state.collect_simultaneous(first);
        while let Some(event) = self.state.next_simultaneous() {
            self.state.advance(now);
            if !self.try_fast_path(&event) {
                self.handle_event_out_of_line(event);
            }
            self.report_progress(reported, control)?;
        }
        Some(())
    }

    /// Reports the progress from time to time. Returns `None` if the run must stop.
    #[inline(always)]
    fn report_progress(&self, reported: &mut Reported, control: &RunControl) -> Option<()> {
        if self.state.counters.events - reported.events < EVENTS_BETWEEN_REPORTS {
            return Some(());
        }
        reported.update(self.state.counters.events, self.state.share_done(), control);
        if control.must_stop() { None } else { Some(()) }
    }

    /// Handles an event outside the main loop. All callers share one copy of the code.
    #[inline(never)]
    fn handle_event_out_of_line(&mut self, event: EventOf<T>) {
        self.handle_event(event);
    }

    #[inline(always)]
    fn handle_event(&mut self, event: EventOf<T>) {
        match event {
            ScheduledEvent::Arrival { channel, in_flight } => {
                self.message_arrived(channel, in_flight)
            }
            ScheduledEvent::Departure(in_flight) => self.state.depart(in_flight),
            ScheduledEvent::Tcp(connection_id, event) => {
                self.handle_tcp_event(connection_id, event)
            }
            ScheduledEvent::ConnectionRefused(in_flight) => self.refusal_arrived(in_flight),
            ScheduledEvent::CloseConnection(close) => self.state.close_connection(close),
            ScheduledEvent::ConnectionClosed(close) => self.connection_closed(close),
            ScheduledEvent::MessageHandled { node_index, generation } => {
                // If the node has crashed since, its receive queue is gone.
                if self.state.node_states[node_index.as_usize()].generation() == generation
                    && !self.state.delay_io(node_index, event)
                {
                    self.finish_handling(node_index);
                }
            }
            ScheduledEvent::Timer { node_index, generation, timer } => {
                if self.state.node_states[node_index.as_usize()].is_unimpaired_in(generation) {
                    self.timer_expired(node_index, timer);
                } else {
                    self.timer_expired_with_faults(node_index, generation, timer);
                }
            }
            ScheduledEvent::PeriodicTimer(number) => self.periodic_timer_expired(number),
            // A paused observer runs its missed checks when it resumes.
            ScheduledEvent::CheckDeadline(detector_id, indices) => {
                if !self.state.is_paused(indices.observer) {
                    self.state.check_deadline(detector_id, indices);
                    self.notify_observers();
                }
            }
            ScheduledEvent::CheckTable(detector_id, observer) => {
                if !self.state.is_paused(observer) {
                    self.state.check_table(detector_id, observer);
                    self.notify_observers();
                }
            }
            ScheduledEvent::DeclareDeaths(detector_id, observer) => {
                self.declare_deaths(detector_id, observer)
            }
            ScheduledEvent::Restart(node, step) => self.handle_restart_step(node, step),
            ScheduledEvent::StallLimit(node_index) => self.stall_limit_reached(node_index),
            ScheduledEvent::Membership(node, step) => self.handle_membership_step(node, step),
            ScheduledEvent::BacklogServed(node_index) => self.answer_waiting_probes(node_index),
        }
    }

    #[cold]
    fn declare_deaths(&mut self, detector_id: DetectorId, observer: NodeIndex) {
        let state = &mut self.state;
        if !state.delay_if_paused(observer, ScheduledEvent::DeclareDeaths(detector_id, observer)) {
            state.detectors[detector_id.index()].declare_deaths(
                &state.node_order,
                observer,
                state.now,
            );
            self.notify_observers();
        }
    }

    /// Passes new opinions of the detectors to their observers, and schedules delayed verdicts and
    /// restarts.
    #[inline]
    fn notify_observers(&mut self) {
        let has_news = |detector: &FailureDetector<D>| {
            !detector.notifications.is_empty() || detector.scorer.has_new_verdicts()
        };
        if self.state.shortcuts.can_have_notifications && self.state.detectors.iter().any(has_news)
        {
            for detector in 0..self.state.detectors.len() {
                self.handle_notifications_of(detector);
            }
        }
    }

    #[cold]
    fn handle_notifications_of(&mut self, detector: usize) {
        // A node that reacts can cause further notifications, so the list may grow in this loop.
        let mut handled = 0;
        while let Some(notification) =
            self.state.detectors[detector].notifications.get(handled).copied()
        {
            handled += 1;
            match notification {
                Notification::OpinionChanged(Pair { observer, subject }, opinion) => {
                    let node_index = self.state.node_order.index_of(observer);
                    let node = &mut self.nodes[node_index.as_usize()];
                    let mut context = self.state.node_context(node_index);
                    self.topology.on_verdict(node, &mut context, subject, opinion);
                }
                Notification::DeclareDeaths { observer, time } => {
                    let detector_id = self.state.detectors[detector].id;
                    self.state.schedule(time, ScheduledEvent::DeclareDeaths(detector_id, observer));
                }
            }
        }
        self.state.detectors[detector].notifications.clear();

        if let Some(policy) = &self.state.setup.restart {
            self.schedule_restarts(policy);
        }
    }

    /// A timer in the ring expires.
    #[inline]
    fn ring_timer_expired(&mut self, node_index: NodeIndex, timer: T::Timer) {
        // Timers in the ring started with the run, so they belong to generation 0.
        if self.state.node_states[node_index.as_usize()].is_unimpaired_in(0) {
            self.timer_expired(node_index, timer);
        } else {
            self.ring_timer_expired_with_faults(node_index);
        }
    }

    /// A periodic timer expires that is not in the ring.
    fn periodic_timer_expired(&mut self, number: u32) {
        let state = &mut self.state;
        let periodic_timer = state.agenda.periodic_timers.separate_timer(number);
        let node_state = &state.node_states[periodic_timer.node_index.as_usize()];

        if node_state.is_unimpaired_in(periodic_timer.generation) {
            state.schedule(
                state.now + periodic_timer.interval,
                ScheduledEvent::PeriodicTimer(number),
            );
            self.timer_expired(periodic_timer.node_index, periodic_timer.timer);
        } else if node_state.generation() == periodic_timer.generation {
            // It is the same process, but it may be paused, or its clock may drift.
            let interval = state.real_duration(periodic_timer.node_index, periodic_timer.interval);
            state.schedule(state.now + interval, ScheduledEvent::PeriodicTimer(number));
            self.expire_or_delay_periodic_timer(periodic_timer, TimerPosition::Separate(number));
        } else {
            // The node has crashed. Its next process sets its own timers.
            state.agenda.periodic_timers.remove_separate(number);
        }
    }

    #[inline]
    fn timer_expired(&mut self, node_index: NodeIndex, timer: T::Timer) {
        let mut context = self.state.node_context(node_index);
        self.topology.on_timer(&mut self.nodes[node_index.as_usize()], &mut context, timer);
        self.notify_observers();
    }

    #[inline(always)]
    fn message_arrived(&mut self, channel: u8, in_flight: InFlight<T::Message>) {
        if self.state.node_states[in_flight.to.as_usize()].is_unimpaired()
            && self.state.shortcuts.delivers_directly
        {
            self.process_message(channel, in_flight);
        } else {
            self.message_arrived_with_faults(channel, in_flight);
        }
    }

    /// The topology handles a message.
    #[inline(always)]
    fn process_message(&mut self, channel: u8, in_flight: InFlight<T::Message>) {
        let state = &mut self.state;
        let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
        if state.now >= state.setup.count_from {
            state.count_load(to, &[state.now], 1, self.topology.extra_bytes(&message));
            state.counters.traffic.delivered[T::message_kind(&message)] += 1;
        }

        let payload_id = T::payload_of(&message);
        let sender = (state.node_order.node_at(from), from);
        let mut context = NodeContext { sender, channel, ..state.node_context(to) };
        self.topology.on_message(
            &mut self.nodes[to.as_usize()],
            &mut context,
            sender.0,
            sent,
            message,
        );

        // The topology has read the payload, so this message no longer needs it.
        if let Some(payload_id) = payload_id {
            self.state.transit.payloads.release(payload_id);
        }
        self.notify_observers();
    }

    /// A node has handled a message from its receive queue; now the message takes effect.
    fn finish_handling(&mut self, node_index: NodeIndex) {
        let Some((channel, in_flight)) = self.state.next_handled(node_index) else { return };

        // The application may have stalled while the message was in the queue.
        if self.state.node_states[node_index.as_usize()].has(NodeFlag::ApplicationPaused)
            && self.state.needs_application(&in_flight.message)
        {
            self.state.wait_for_paused_receiver(channel, in_flight, PauseScope::Application);
        } else {
            self.state.log_message(channel, &in_flight, MessageStep::Received);
            self.process_message(channel, in_flight);
        }
    }

    /// The answer "connection refused" reaches the host of the sender.
    fn refusal_arrived(&mut self, in_flight: InFlight<T::Message>) {
        let [from, to] = self.state.sender_and_receiver(&in_flight);
        if !self.state.partitions().blocks(to, from) {
            self.connection_refused(in_flight);
        }
    }

    /// The sender handles the answer "connection refused".
    fn connection_refused(&mut self, in_flight: InFlight<T::Message>) {
        let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
        let is_up = self.state.node_states[from.as_usize()].is_up();
        if is_up && !self.state.delay_io(from, ScheduledEvent::ConnectionRefused(in_flight)) {
            let receiver = self.state.node_order.node_at(to);
            self.state.log_message(0, &in_flight, MessageStep::ConnectionRefused);
            let mut context = self.state.node_context(from);
            self.topology.on_connection_refused(
                &mut self.nodes[from.as_usize()],
                &mut context,
                receiver,
                sent,
                message,
            );
            self.notify_observers();
        }
    }

    /// The result for each detector.
    fn finish(self) -> Vec<EngineOutput> {
        let mut state = self.state;

        // The busiest node is only known at the end.
        for (node_index, node_state) in (0..).map(NodeIndex).zip(&state.node_states) {
            let traffic = &mut state.counters.traffic;
            traffic.handled_messages += node_state.message_count;
            if node_state.message_count > traffic.busiest_node_messages {
                traffic.busiest_node = Some(state.node_order.node_at(node_index));
                traffic.busiest_node_messages = node_state.message_count;
                traffic.busiest_node_bytes = node_state.message_count
                    * state.properties.heartbeats.bytes
                    + node_state.extra_bytes;
            }
        }
        state.counters.traffic.busiest_second_messages = u64::from(state.counters.peak_load.peak);
        let counted_messages = state.counted_messages();
        state.sum_wait_times();

        // A failure that lasts beyond the run is judged by the observers that the node has now.
        let mut observers = BTreeMap::new();
        for node in state.detectors.iter().flat_map(|detector| detector.scorer.open_crashes()) {
            observers.entry(node).or_insert_with(|| state.observers_of(node));
        }
        let observers_by_node = Vec::from_iter(observers.into_values());

        // The detectors share the event log, so they must be gone before it can be finished.
        let SimulationState { detectors, facts, leaders, counters, setup, .. } = state;
        let scorers = Vec::from_iter(detectors.into_iter().map(|detector| detector.scorer));
        let mut event_log = match facts.event_log {
            Some(log) => Rc::into_inner(log).expect("no detector is left").into_inner().finish(),
            None => RecordedEvents::default(),
        };
        let leadership = leaders.map(|leaders| leaders.finish(setup.end));

        let mut outputs = Vec::new();
        for mut scorer in scorers {
            scorer.set_leadership(leadership);
            let history = scorer.history.take();
            let outcome = scorer.finish(setup.end, &observers_by_node);
            let mut digest = outcome.digest;
            counters.traffic.add_to(&mut digest);
            outputs.push(EngineOutput {
                outcome,
                traffic: counters.traffic.clone(),
                events: counters.events,
                counted_messages,
                history,
                event_log: std::mem::take(&mut event_log),
                digest,
            });
        }
        outputs
    }
}

#[cfg(test)]
mod tests;
