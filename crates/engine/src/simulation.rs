//! The event loop: takes the next event and lets one node act. Begin with `EventLoop::run`.
//!
//! Several events can happen at the same time. Faults start and end first, and then periodic timers
//! expire. Observers check their deadlines next, in the order of the nodes. Other timers and
//! messages follow: see `agenda`.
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

mod absences;
mod agenda;
mod busy_nodes;
mod clocks;
mod event_queue;
mod events;
mod fast_path;
mod footprint;
mod node_context;
mod node_state;
mod output;
mod paused_nodes;
mod periodic_timers;
mod receive_queues;
mod restarts;
mod sending;
mod setup;
mod state;
mod tcp;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use hbsim_base::units::{Span, Time};

use crate::control::{ReportedProgress, RunControl};
use crate::event_log::{ActiveFault, Event, MessageStep};
use crate::monitoring::{
    Check, DetectorId, FailureDetector, MonitoringPolicy, Notification, Tables, evidence, leaves,
};
use crate::network::tcp::ConnectionId;
use crate::node_order::{IndexPair, NodeIndex};
use crate::outcome::Leaders;
use crate::outcome::history::Status;
use crate::protocol::prefetch::prefetch;
use crate::protocol::{
    ConnectionEvent, Detector, DisconnectPolicy, FaultEffect, FaultEvent, FaultId, FaultTarget,
    FullTopology, MissedTimers, NodeId, Pair, PauseEffect, PauseScope, Properties, ResumeOrder,
};
use absences::Absence;
use agenda::{NextEvent, Rank};
use busy_nodes::{BusyNodes, Task};
use events::{
    ConnectionClose, EventOf, InFlight, MembershipStep, PackedTime, RestartStep, ScheduledEvent,
    TcpEvent,
};
use fast_path::FastPath;
pub use footprint::Footprint;
pub(crate) use footprint::footprint;
use node_context::NodeContext;
use node_state::NodeFlag;
pub use output::EngineOutput;
use paused_nodes::{PausedNode, TimerPosition};
use periodic_timers::PeriodicTimer;
use receive_queues::ReceiveQueues;
use restarts::{RestartAction, Restarts};
pub use setup::{RestartPolicy, RunDetails, RunSetup};
use setup::{failure_detector, run_facts};
use state::{SimulationState, scorers, single_detector};
use tcp::{Connections, Delivered, Tcp};

/// Simulates a run with one or more detectors, and returns the result of each. Returns `None` if it
/// was stopped.
///
/// Several detectors see the same messages, and each comes to the same result as alone. That
/// requires a topology that does not react to their opinions.
pub(crate) fn simulate_run<T: FullTopology, D: Detector>(
    topology: &T,
    properties: Properties,
    setup: &RunSetup<'_>,
    policies: &[MonitoringPolicy<D>],
    control: &RunControl,
) -> Option<Vec<EngineOutput>> {
    assert!(
        setup.event_filter.is_none() || policies.len() == 1,
        "an event log cannot tell several detectors apart"
    );
    let facts = run_facts(setup, &properties);
    let event_log = facts.event_log.clone();

    let mut detectors = Vec::new();
    for (id, policy) in (0..).map(DetectorId).zip(policies) {
        detectors.push(failure_detector(setup, &properties, &facts, id, policy));
    }
    if properties.has_tables() {
        Tables::share_messages(&mut detectors);
    }

    let state =
        SimulationState::new(topology, properties, setup, facts, detectors, !control.no_fast_path);
    let simulate = || {
        let mut event_loop = EventLoop::start(state);
        let has_finished = event_loop.run(control);
        has_finished.then(|| output::collect(event_loop.state, &event_loop.receive_queues))
    };
    catch_unwind(AssertUnwindSafe(simulate)).unwrap_or_else(|mut panic| {
        if let Some(event_log) = event_log {
            event_log.borrow_mut().add_to_failure(&mut *panic);
        }
        resume_unwind(panic)
    })
}

/// The nodes and the world in which they live.
///
/// Its methods are in seven blocks. The first block has the loop itself, and shows how a healthy
/// node handles a timer or a message. Read one of the others when you need its subject:
///
/// - finding the next event
/// - periodic timers, and timers at a node that is crashed, paused or busy
/// - messages to a node in one of these states
/// - the start and the end of a fault
/// - resuming after a pause, and stalls
/// - planned leaves and joins
struct EventLoop<'a, T: FullTopology, D: Detector> {
    topology: &'a T,
    /// The memory of each node, by [`NodeIndex`].
    nodes: Vec<T::Node>,
    state: SimulationState<'a, T, D>,

    // Features that most runs do not use. Each keeps its own state, and the loop calls it.
    tcp: Connections<T>,
    receive_queues: ReceiveQueues<T>,
    busy_nodes: Option<BusyNodes<T>>,
    restarts: Option<Restarts<'a>>,
}

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// All nodes start. Each sets its first timers, which keep the run going.
    fn start(mut state: SimulationState<'a, T, D>) -> Self {
        let SimulationState { topology, setup, .. } = state;
        let mut event_loop = EventLoop {
            topology,
            nodes: Vec::with_capacity(setup.cluster.nodes() as usize),
            tcp: Connections::<T>::new(),
            receive_queues: ReceiveQueues::new(&mut state),
            busy_nodes: setup.load.map(|load| BusyNodes::new(load, &mut state)),
            restarts: setup.restart.as_ref().map(Restarts::new),
            state,
        };
        for node_index in (0..setup.cluster.nodes()).map(NodeIndex) {
            let node = event_loop.start_node(node_index);
            event_loop.nodes.push(node);
        }
        event_loop.state.agenda.start();
        event_loop
    }

    /// The whole run: take the next event, let time pass, and let a node act. Returns false if the
    /// run was stopped.
    fn run(&mut self, control: &RunControl) -> bool {
        let mut fast_path = FastPath::new(&self.state);
        let mut reported = ReportedProgress::default();

        while let Some((time, event)) = self.next_event() {
            self.state.advance(time);

            match event {
                NextEvent::Fault(fault_event) => self.apply_fault_event(fault_event),
                NextEvent::RingTimer(node_index, timer) => {
                    self.ring_timer_expired(node_index, timer)
                }
                NextEvent::Scheduled(event) => {
                    if !fast_path::counts_instead(&mut fast_path, self, &event) {
                        self.handle_event(event);
                    }
                }
            }

            if reported.is_outdated(self.state.counters.events) {
                reported.update(self.state.counters.events, self.state.share_done(), control);
                if control.must_stop() {
                    return false;
                }
            }
        }

        let share_done = 1.0;
        reported.update(self.state.counters.events, share_done, control);
        true
    }

    #[inline(always)]
    fn handle_event(&mut self, event: EventOf<T>) {
        match event {
            // A plain run only has the first five kinds.
            ScheduledEvent::Arrival { channel, in_flight } => {
                self.message_arrived(channel, in_flight)
            }
            ScheduledEvent::Timer { node_index, generation, timer } => {
                if self.state.node_states[node_index].is_unimpaired_in(generation) {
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

            ScheduledEvent::Departure(in_flight) => {
                sending::depart(&mut self.state, &mut self.tcp, in_flight)
            }
            ScheduledEvent::Tcp(connection_id, event) => {
                self.handle_tcp_event(connection_id, event)
            }
            ScheduledEvent::ConnectionRefused(in_flight) => self.refusal_arrived(in_flight),
            ScheduledEvent::CloseConnection(close) => close.send(&mut self.state),
            ScheduledEvent::ConnectionClosed(close) => self.connection_closed(close),
            ScheduledEvent::MessageHandled { node_index, generation } => {
                self.finish_handling(node_index, generation)
            }
            ScheduledEvent::BacklogServed(node_index) => self.handle_served_tasks(node_index),
            ScheduledEvent::DeclareDeaths(detector_id, observer) => {
                self.declare_deaths(detector_id, observer)
            }
            ScheduledEvent::Restart(node, step) => self.handle_restart_step(node, step),
            ScheduledEvent::StallLimit(node_index) => self.stall_limit_reached(node_index),
            ScheduledEvent::Membership(node, step) => self.handle_membership_step(node, step),
        }
    }

    /// Calls the topology with the memory and the context of one node.
    #[inline(always)]
    fn act(
        &mut self,
        node_index: NodeIndex,
        handler: impl FnOnce(&T, &mut T::Node, &mut NodeContext<'_, 'a, T, D>),
    ) {
        let mut context = NodeContext::new(&mut self.state, &mut self.tcp, node_index);
        handler(self.topology, &mut self.nodes[node_index], &mut context);
    }

    /// A node starts, at the beginning of the run or after a crash. Returns its memory.
    fn start_node(&mut self, node_index: NodeIndex) -> T::Node {
        let state = &mut self.state;
        let generation = state.node_states[node_index].generation();
        for detector in &mut state.detectors {
            detector.observer_started(node_index, generation, state.now);
        }
        self.topology.start(&mut NodeContext::new(state, &mut self.tcp, node_index))
    }

    #[inline]
    fn timer_expired(&mut self, node_index: NodeIndex, timer: T::Timer) {
        self.act(
            node_index,
            #[inline(always)]
            |topology, node, context| topology.on_timer(node, context, timer),
        );
        self.notify_observers();
    }

    #[inline(always)]
    fn message_arrived(&mut self, channel: u8, in_flight: InFlight<T::Message>) {
        if self.state.node_states[in_flight.to].is_unimpaired()
            && self.state.optimizations.delivers_directly
        {
            self.process_message(channel, in_flight);
        } else {
            self.message_arrived_with_faults(channel, in_flight);
        }
    }

    /// The receiver of a message handles it.
    #[inline(always)]
    fn process_message(&mut self, channel: u8, in_flight: InFlight<T::Message>) {
        let state = &mut self.state;
        let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
        if state.is_measuring() {
            state.count_load(to, &[state.now], 1, self.topology.extra_bytes(&message));
            state.counters.traffic.delivered[T::message_kind(&message)] += 1;
        }

        let sender = state.node_order.node_at(from);
        self.act(
            to,
            #[inline(always)]
            |topology, node, context| {
                context.sender = sender;
                context.sender_index = from;
                context.channel = channel;
                topology.on_message(node, context, sender, sent, message);
            },
        );

        // The topology has read the payload, so this message no longer needs it.
        self.state.release_payload(&in_flight);
        self.notify_observers();
    }

    /// Passes new opinions of the detectors to their observers, and schedules delayed verdicts and
    /// restarts.
    #[inline]
    fn notify_observers(&mut self) {
        let has_news = |detector: &FailureDetector<D>| {
            !detector.observers.notifications.is_empty()
                || detector.observers.scorer.restarts.has_new_verdicts()
        };
        if self.state.optimizations.can_have_notifications
            && self.state.detectors.iter().any(has_news)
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
            self.state.detectors[detector].observers.notifications.get(handled).copied()
        {
            handled += 1;
            match notification {
                Notification::OpinionChanged(Pair { observer, subject }, opinion) => {
                    let node_index = self.state.node_order.index_of(observer);
                    self.act(node_index, |topology, node, context| {
                        topology.on_opinion(node, context, subject, opinion)
                    });
                }
                Notification::DeclareDeaths { observer, time } => {
                    let detector_id = self.state.detectors[detector].id;
                    self.state.schedule(time, ScheduledEvent::DeclareDeaths(detector_id, observer));
                }
            }
        }
        self.state.detectors[detector].observers.notifications.clear();

        if let Some(restarts) = &mut self.restarts {
            restarts.follow_verdicts(&mut self.state);
        }
    }

    /// A rate limit now allows verdicts that it has delayed.
    #[cold]
    fn declare_deaths(&mut self, detector_id: DetectorId, observer: NodeIndex) {
        let state = &mut self.state;
        if !state.delay_if_paused(observer, ScheduledEvent::DeclareDeaths(detector_id, observer)) {
            state.detectors[detector_id.index()].declare_deaths(observer, state.now);
            self.notify_observers();
        }
    }
}

/// Finds the next event, and loads what the events after it will need into the processor's cache.
///
/// *Planned* events are the faults and the ring of periodic timers. They bypass the queue, and are
/// merged with its events here: see `agenda`. Prefetching only affects speed, never results.
impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// The next event and its time, or `None` at the end of the run.
    #[inline(always)]
    fn next_event(&mut self) -> Option<(Time, NextEvent<'a, T>)> {
        if self.state.agenda.has_simultaneous {
            return Some(self.next_simultaneous(self.state.now, None));
        }

        // The loop only repeats to skip a periodic timer whose node has crashed.
        loop {
            // An event in the queue must wait if a fault or a periodic timer is due at the same
            // time.
            let next_planned = self.state.agenda.next_planned;
            if let Some((time, event)) = self.pop_before(next_planned) {
                if self.state.optimizations.prefetches_nodes {
                    self.prefetch_receivers();
                }
                if self.state.agenda.queue.has_more_at(time) {
                    return Some(self.next_simultaneous(time, Some(event)));
                }
                return Some((time, NextEvent::Scheduled(event)));
            }

            if next_planned > self.state.setup.end {
                return None;
            }
            if let Some(event) = self.state.agenda.take_planned() {
                return Some((next_planned, event));
            }
        }
    }

    /// The first of several events that are due `now`. In the first call for this time, `popped`
    /// is the event that was already taken from the queue.
    #[inline(always)]
    fn next_simultaneous(
        &mut self,
        now: Time,
        popped: Option<EventOf<T>>,
    ) -> (Time, NextEvent<'a, T>) {
        let SimulationState { agenda, node_order, properties, .. } = &mut self.state;
        let rank_of = |event: &_| Rank::of::<T>(event, node_order, properties.speed.has_exchanges);
        if let Some(event) = popped {
            agenda.collect_simultaneous(now, event, rank_of);
        }
        (now, NextEvent::Scheduled(agenda.next_simultaneous(now, rank_of)))
    }

    /// The next event in the queue, if it is due before `limit`. The queue shows its events some
    /// time before, so that their pairs can be loaded.
    #[inline(always)]
    fn pop_before(&mut self, limit: Time) -> Option<(Time, EventOf<T>)> {
        let SimulationState { agenda, detectors, optimizations, .. } = &mut self.state;
        agenda.queue.pop_before(limit, |event| {
            if !optimizations.prefetches_pairs {
                return;
            }
            match *event {
                ScheduledEvent::Arrival { in_flight: InFlight { from, to, .. }, .. } => {
                    for detector in &*detectors {
                        detector.prefetch(IndexPair { observer: to, subject: from });
                    }
                }
                ScheduledEvent::CheckDeadline(detector_id, indices) => {
                    detectors[detector_id.index()].prefetch(indices)
                }
                _ => (),
            }
        })
    }

    /// Loads the receivers of the next two events into the cache, in two steps.
    #[inline(always)]
    fn prefetch_receivers(&self) {
        let SimulationState { agenda, node_states, detectors, payloads, .. } = &self.state;

        // For the event after the next, only the node itself is loaded.
        match agenda.queue.upcoming(1) {
            Some(ScheduledEvent::Arrival { in_flight: InFlight { to, .. }, .. }) => {
                prefetch(&node_states[*to]);
                prefetch(&self.nodes[*to]);
                for detector in detectors {
                    detector.tables.prefetch(*to);
                }
            }
            Some(ScheduledEvent::CheckTable(id, observer)) => {
                detectors[id.index()].tables.prefetch(*observer)
            }
            _ => (),
        }

        // The node of the next event is in the cache by now, so what it points to can follow.
        // Of the detectors that share their messages, the first one stores them.
        match agenda.queue.upcoming(0) {
            Some(ScheduledEvent::Arrival { in_flight, .. }) => {
                if let Some(payload_id) = T::payload_of(&in_flight.message) {
                    let payload = payloads.get(payload_id);
                    T::prefetch(&self.nodes[in_flight.to], payload);
                    detectors[0].tables.prefetch_deadlines(in_flight.to);
                }
            }
            Some(ScheduledEvent::CheckTable(_, observer)) => {
                detectors[0].tables.prefetch_deadlines(*observer)
            }
            _ => (),
        }
    }
}

/// Timers that are periodic, or that expire at a node which is paused or busy, has crashed, or has
/// a clock that drifts.
///
/// A periodic timer is either in the *ring*, a sorted list of the timers that began with the run,
/// or *separate*, in the event queue: see `periodic_timers`. The *generation* of a node counts its
/// crashes. A timer remembers the generation that set it, and so ends with its process.
///
/// Suppose that a timer expires each second, and its node is paused from 0.5 s to 3.5 s. Of the
/// three expiries, none, one or all are handled at 3.5 s, as [`MissedTimers`] says. The next one is
/// at 4 s in any case.
impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A timer in the ring expires.
    #[inline]
    fn ring_timer_expired(&mut self, node_index: NodeIndex, timer: T::Timer) {
        // Timers in the ring started with the run, so they belong to generation 0.
        if self.state.node_states[node_index].is_unimpaired_in(0) {
            self.timer_expired(node_index, timer);
        } else {
            self.ring_timer_expired_with_faults(node_index);
        }
    }

    /// A periodic timer expires that is not in the ring.
    #[inline]
    fn periodic_timer_expired(&mut self, number: u32) {
        let state = &mut self.state;
        let periodic_timer = state.agenda.periodic_timers.separate_timer(number);
        let node_state = &state.node_states[periodic_timer.node_index];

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

    /// A timer expires at a node that does not act as usual or has crashed since it set the timer.
    #[cold]
    fn timer_expired_with_faults(
        &mut self,
        node_index: NodeIndex,
        generation: u32,
        timer: T::Timer,
    ) {
        if self.state.node_states[node_index].generation() != generation {
            // The timer belongs to a process that has crashed.
            return;
        }
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.expire_unless_busy(node_index, timer, None);
        };

        let state = &mut self.state;
        state.delay(node_index, scope, ScheduledEvent::Timer { node_index, generation, timer });
        if self.topology.sends_on_timer(&timer) {
            // The pause explains the silence that others will notice.
            state.action_delayed(node_index);
        }
    }

    /// A timer expires at a node that runs. It may still have to wait behind requests.
    fn expire_unless_busy(
        &mut self,
        node_index: NodeIndex,
        timer: T::Timer,
        periodic: Option<TimerPosition>,
    ) {
        if let Some(busy_nodes) = &mut self.busy_nodes
            && busy_nodes.delay_timer(&mut self.state, node_index, timer, periodic)
        {
            return;
        }
        self.timer_expired(node_index, timer);
    }

    /// The pause for which a timer must wait, if there is one.
    fn pause_that_delays(&self, node_index: NodeIndex, timer: &T::Timer) -> Option<PauseScope> {
        let node = &self.nodes[node_index];
        let scope = self.state.node_states[node_index].stops_io()?;
        let must_wait = scope == PauseScope::Process || self.topology.waits_for_io(node, timer);
        must_wait.then_some(scope)
    }

    /// A timer in the ring expires at a node that does not act as usual or has crashed since the
    /// start of the run.
    #[cold]
    fn ring_timer_expired_with_faults(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let node_state = &state.node_states[node_index];
        let periodic_timer = match state.agenda.periodic_timers.taken_timer() {
            Some(timer) if node_state.generation() == 0 => timer,
            // The ring only has timers of the first process, which has crashed.
            _ => return state.agenda.periodic_timers.remove_taken(node_index),
        };

        let mut position = TimerPosition::Ring(state.agenda.periodic_timers.taken_position());
        if node_state.has(NodeFlag::ClockDrifts) {
            // The clock runs at another rate, so the timer can no longer share the ring.
            state.agenda.periodic_timers.remove_taken(node_index);
            let next = state.now + state.real_duration(node_index, periodic_timer.interval);
            if let Some(number) = state.agenda.periodic_timers.add(next, periodic_timer) {
                position = TimerPosition::Separate(number);
                state.schedule(next, ScheduledEvent::PeriodicTimer(number));
            }
        }

        self.expire_or_delay_periodic_timer(periodic_timer, position);
    }

    /// A periodic timer expires at a node that may be paused.
    fn expire_or_delay_periodic_timer(
        &mut self,
        periodic_timer: PeriodicTimer<T::Timer>,
        position: TimerPosition,
    ) {
        let PeriodicTimer { node_index, generation, missed, timer, .. } = periodic_timer;
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.expire_unless_busy(node_index, timer, Some(position));
        };

        let state = &mut self.state;
        state.action_delayed(node_index);
        if self.busy_nodes.as_ref().is_some_and(|busy| busy.has_timer(node_index, position)) {
            // An earlier expiry still waits in the backlog.
            return;
        }

        let expires_later = match missed {
            MissedTimers::One => {
                // The process can be paused while its input and output are blocked. Both pauses
                // note the expiry, because either can end last.
                let is_first_in_pause =
                    state.faults.paused_processes.record_expiry(node_index, position);
                let is_first_in_block =
                    state.faults.blocked_processes.record_expiry(node_index, position);
                is_first_in_pause && is_first_in_block
            }
            MissedTimers::None => false,
            MissedTimers::All => true,
        };
        if expires_later {
            state.delay(node_index, scope, ScheduledEvent::Timer { node_index, generation, timer });
        }
    }
}

/// A message has arrived, but something may stand between it and its receiver: a partition, a
/// crash, a pause, a queue or TCP.
impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// A message arrives while there is a partition, or at a node that does not act as usual.
    #[cold]
    fn message_arrived_with_faults(&mut self, channel: u8, in_flight: InFlight<T::Message>) {
        let state = &mut self.state;
        let [from, to] = state.sender_and_receiver(&in_flight);
        if state.partitions().blocks_channel(channel, from, to) {
            state.log_message(channel, &in_flight, MessageStep::Blocked);
            state.drop_at_partition(&in_flight);
        } else {
            let now = state.now;
            self.message_reached_host(channel, in_flight, now);
        }
    }

    /// A message is at the host of its receiver, where it arrived at `arrived`.
    fn message_reached_host(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
        arrived: Time,
    ) {
        let state = &mut self.state;
        // A message that arrived earlier has already had its turn in the backlog.
        if arrived == state.now
            && let Some(busy_nodes) = &mut self.busy_nodes
            && busy_nodes.delay_message(state, channel, in_flight)
        {
            return;
        }

        let node_state = &state.node_states[in_flight.to];
        // The host itself answers one kind of message in some topologies, even during a pause.
        let needs_process =
            state.properties.process.host_message != Some(T::message_kind(&in_flight.message));
        // An application only opens its port when it has started. Until then, new connections are
        // refused, both for the messages that the host answers and for those to the application.
        let is_port_closed = state.setup.network.connections.is_per_request
            && (!needs_process || state.needs_application(&in_flight.message))
            && node_state.is_up()
            && state.is_starting(in_flight.to);

        if node_state.has(NodeFlag::Down) || is_port_closed {
            let refuses_connections =
                node_state.has(NodeFlag::RefusesConnections) || is_port_closed;
            state.log_message(channel, &in_flight, MessageStep::ReceiverDown);
            state.lose_message(&in_flight);
            if refuses_connections {
                state.send_refusal(in_flight);
            }
        } else if let Some(scope) = node_state.stops_io()
            && needs_process
        {
            state.wait_for_paused_receiver(channel, in_flight, scope);
        } else if node_state.has(NodeFlag::ApplicationPaused)
            && state.needs_application(&in_flight.message)
        {
            state.wait_for_paused_receiver(channel, in_flight, PauseScope::Application);
        } else if node_state.has(NodeFlag::QueuesMessages) && needs_process {
            self.receive_queues.enqueue(state, channel, in_flight, arrived);
        } else {
            state.log_message(channel, &in_flight, MessageStep::Received);
            self.process_message(channel, in_flight);
        }
    }

    /// A node has handled a message from its receive queue; now the message takes effect.
    fn finish_handling(&mut self, node_index: NodeIndex, generation: u32) {
        // If the node has crashed since, its receive queue is gone.
        if self.state.node_states[node_index].generation() != generation {
            return;
        }
        let event = ScheduledEvent::MessageHandled { node_index, generation };
        if self.state.delay_io(node_index, event) {
            return;
        }

        let Some((channel, in_flight)) =
            self.receive_queues.next_handled(&mut self.state, node_index)
        else {
            return;
        };

        // The application may have stalled while the message was in the queue.
        if self.state.node_states[node_index].has(NodeFlag::ApplicationPaused)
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
            self.process_refusal(in_flight);
        }
    }

    /// The sender handles the answer "connection refused".
    fn process_refusal(&mut self, in_flight: InFlight<T::Message>) {
        let InFlight { sent: PackedTime(sent), from, to, message } = in_flight;
        let is_up = self.state.node_states[from].is_up();
        if is_up && !self.state.delay_io(from, ScheduledEvent::ConnectionRefused(in_flight)) {
            let receiver = self.state.node_order.node_at(to);
            self.state.log_message(0, &in_flight, MessageStep::ConnectionRefused);
            let refusal = ConnectionEvent::Refused { sent, message };
            self.act(from, |topology, node, context| {
                topology.on_connection(node, context, receiver, refusal)
            });
            self.notify_observers();
        }
    }

    /// A node has reached the first task in its backlog, unless it was paused in the meantime.
    #[cold]
    fn handle_served_tasks(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let event = ScheduledEvent::BacklogServed(node_index);
        if state.node_states[node_index].has(NodeFlag::ApplicationPaused) {
            return state.delay(node_index, PauseScope::Application, event);
        }
        if state.delay_io(node_index, event) {
            return;
        }

        while let Some(busy_nodes) = &mut self.busy_nodes
            && let Some(task) = busy_nodes.take_served(&mut self.state, node_index)
        {
            match task {
                Task::Message { channel, in_flight, arrived } => {
                    self.message_reached_host(channel, in_flight, arrived)
                }
                Task::Timer { timer, .. } => self.timer_expired(node_index, timer),
            }
        }
    }

    /// Something happens on a TCP connection. If a packet arrives, all messages are delivered that
    /// no longer wait for an earlier one.
    #[inline(never)]
    fn handle_tcp_event(&mut self, id: ConnectionId, event: TcpEvent) {
        if let Some(direction) = self.tcp().handle_event(id, event) {
            while let Some(delivered) = self.tcp().next_in_order(id, direction) {
                match delivered {
                    Delivered::Message(channel, in_flight) => {
                        self.message_reached_host(channel, in_flight, self.state.now)
                    }
                    // A paused process sends its next heartbeat when it resumes.
                    Delivered::Connected { client, event: ConnectionEvent::Reopened, .. }
                        if self.state.node_states[client].stops_io().is_some() => {}
                    Delivered::Connected { client, server, event } => {
                        self.act(client, |topology, node, context| {
                            topology.on_connection(node, context, server, event)
                        })
                    }
                    Delivered::Nothing => (),
                }
            }
        }
        self.tcp.release_if_idle(id);
    }

    /// An observer learns that a connection is closed.
    #[cold]
    fn connection_closed(&mut self, close: ConnectionClose) {
        if !close.reaches_process(&mut self.state) {
            return;
        }

        let policy = self.state.setup.network.connections.on_disconnect;
        if policy == DisconnectPolicy::Suspect {
            self.state.suspect_at_once(close.pair, close.crashed_at.0);
        }
        let subject = self.state.node_order.node_at(close.pair.subject);
        self.act(close.pair.observer, |topology, node, context| {
            topology.on_connection(node, context, subject, ConnectionEvent::Closed(policy))
        });
        self.notify_observers();
    }

    fn tcp(&mut self) -> Tcp<'_, 'a, T, D> {
        Tcp::new(&mut self.tcp, &mut self.state)
    }
}

/// Starts and ends faults.
///
/// [`FaultEffect`] says what happens if several faults affect the same node.
impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    fn apply_fault_event(&mut self, fault_event: &'a FaultEvent) {
        match fault_event {
            FaultEvent::Begin { fault_id, target, effect } => {
                self.start_fault(FaultId::Planned(*fault_id), *target, effect)
            }
            FaultEvent::End { fault_id } => self.end_fault(FaultId::Planned(*fault_id)),
        }
    }

    /// Starts a fault in three steps: it changes the state of its node, is recorded, and then has
    /// its consequences for the scorers, the network and the other nodes.
    fn start_fault(&mut self, fault_id: FaultId, target: FaultTarget, effect: &'a FaultEffect) {
        let state = &mut self.state;

        // The plan cannot know who leads, so such a target is looked up now. Without a leader, the
        // fault does not start.
        let leader = state.leaders.as_ref().and_then(Leaders::leader);
        let node = match (target, leader) {
            (FaultTarget::Node(node), _) | (FaultTarget::Leader, Some(node)) => Some(node),
            (FaultTarget::Follower(others), Some(leader)) => {
                Some(NodeId((leader.0 + others + 1) % state.setup.cluster.members))
            }
            (FaultTarget::Network, _) => None,
            (FaultTarget::Leader | FaultTarget::Follower(_), None) => return,
        };
        let affected = node.map(|node| (node, state.node_order.index_of(node)));

        // Even a fault that changes nothing now is kept, because it may outlast the others.
        state.faults.by_id.insert(fault_id, (node, effect));
        let effect_at_node = effect.with_node(node, state.setup.cluster.members);
        if let FaultEffect::Partition(partition) = &*effect_at_node {
            state.facts.partitions.borrow_mut().start(
                fault_id,
                partition,
                state.setup.cluster,
                node,
            );
            state.update_optimizations();
        }

        // Step 1: change the state of the node. A second crash or pause of it has no effect.
        let has_effect = match (effect, affected) {
            (FaultEffect::Crash { refuses_connections }, Some((_, node_index))) => {
                state.node_states[node_index].crash(*refuses_connections)
            }
            (FaultEffect::Pause(pause), Some((_, node_index))) => {
                state.pause(node_index, fault_id, *pause)
            }
            (FaultEffect::Hang, Some((_, node_index))) => state.hang(node_index, fault_id),
            (_, Some((node, _))) if effect.is_planned_absence() => {
                state.faults.absences.add_fault(node, effect, &state.properties.process, state.now)
            }
            _ => true,
        };
        if !has_effect {
            return;
        }

        // Step 2: record the fault.
        state.log(Event::FaultStarted(active_fault(fault_id, node, &effect_at_node)));
        state.add_to_history(fault_id, node, &effect_at_node, true);
        if let FaultId::Planned(_) = fault_id {
            for scorer in scorers(&mut state.detectors) {
                scorer.fault_started(effect, node, state.now);
            }
        }

        // Step 3: its consequences.
        match (effect, affected) {
            (FaultEffect::Crash { refuses_connections }, Some((node, node_index))) => {
                self.node_crashed(node, node_index, *refuses_connections)
            }
            (FaultEffect::Hang, Some((node, _))) => {
                for scorer in scorers(&mut state.detectors) {
                    scorer.node_failed(node, state.now);
                }
                state.set_frozen(node, true);
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, node_index))) => {
                self.absence_started(node, node_index)
            }
            (FaultEffect::SlowProcessing(distribution), Some((_, node_index))) => {
                self.receive_queues.slow_down(state, node_index, fault_id, distribution)
            }
            (FaultEffect::ClockDrift { ppm }, Some((_, node_index))) => {
                state.set_drift(node_index, fault_id, Some(*ppm))
            }
            (FaultEffect::Degradation(degradation), _) => {
                state.network.start_degradation(fault_id, degradation, node)
            }
            // Pauses and partitions have taken effect above.
            (FaultEffect::Pause(pause), Some((node, _))) => {
                state.record_pause(node, pause.scope, true)
            }
            (FaultEffect::Partition(_) | FaultEffect::Surge { .. }, _) | (_, None) => (),
        }

        if effect.stalls_application()
            && let Some((node, node_index)) = affected
        {
            self.stall_started(node, node_index);
        }

        // A node that fails while it is marked down gets no new verdict, which would trigger its
        // restart. So look for restarts now.
        if let Some(restarts) = &mut self.restarts {
            restarts.follow_verdicts(&mut self.state);
        }
    }

    /// Ends a fault, in the same three steps in which it was started.
    fn end_fault(&mut self, fault_id: FaultId) {
        let state = &mut self.state;
        // A restart may have ended the fault already, or it may never have started.
        let Some((node, effect)) = state.faults.by_id.remove(&fault_id) else { return };
        let affected = node.map(|node| (node, state.node_order.index_of(node)));

        // Step 1: change the state of the node. It stays down or paused while another crash or
        // pause is active. If it resumes, `paused_node` gets the events that have waited.
        let mut paused_node = None;
        let has_ended = match (effect, affected) {
            (FaultEffect::Crash { .. }, Some((_, node_index))) => {
                state.node_states[node_index].restart()
            }
            (FaultEffect::Pause(pause), Some((_, node_index))) => {
                paused_node = state.end_pause(node_index, fault_id, pause.scope);
                paused_node.is_some()
            }
            (FaultEffect::Hang, Some((node, node_index))) => {
                paused_node = state.end_pause(node_index, fault_id, PauseScope::Application);
                let hangs = state.faults.hangs.entry(node).or_default();
                hangs.remove(&fault_id) && hangs.is_empty()
            }
            (_, Some((node, _))) if effect.is_planned_absence() => {
                state.faults.absences.remove_fault(node)
            }
            _ => true,
        };
        if !has_ended {
            return;
        }

        // Step 2: record the end.
        let effect_at_node = effect.with_node(node, state.setup.cluster.members);
        state.log(Event::FaultEnded(active_fault(fault_id, node, &effect_at_node)));
        state.add_to_history(fault_id, node, &effect_at_node, false);

        // Step 3: its consequences.
        match (effect, affected) {
            (FaultEffect::Crash { .. }, Some((node, node_index))) => {
                self.node_restarted(node, node_index)
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, _))) => {
                self.absence_ended(node)
            }
            (FaultEffect::Hang, Some((node, node_index))) => {
                let observers = state.observers_of(node);
                for scorer in scorers(&mut state.detectors) {
                    scorer.node_recovered(node, &observers, state.now);
                    // A pause of the application that began or ended during the hang was not
                    // recorded. So record now whether the application is still paused.
                    let stall = Status::Paused(PauseScope::Application);
                    let is_still_paused = paused_node.is_none();
                    scorer.record(node, stall, is_still_paused, state.now);
                }
                state.set_frozen(node, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, PauseScope::Application, paused_node);
                }
            }
            (FaultEffect::Pause(pause), Some((node, node_index))) => {
                state.record_pause(node, pause.scope, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, pause.scope, paused_node);
                }
            }
            (FaultEffect::SlowProcessing(_), Some((_, node_index))) => {
                self.receive_queues.end_slow_down(state, node_index, fault_id)
            }
            (FaultEffect::ClockDrift { .. }, Some((_, node_index))) => {
                state.set_drift(node_index, fault_id, None)
            }
            (FaultEffect::Partition(_), _) => {
                state.facts.partitions.borrow_mut().end(fault_id, state.now);
                state.update_optimizations();
            }
            (FaultEffect::Degradation(_), _) => {
                state.network.end_degradation(fault_id, node);
                self.tcp().forget_ended_delays();
            }
            (FaultEffect::Surge { .. }, _) | (_, None) => (),
        }
    }

    /// An action kills a node, or starts it again.
    #[cold]
    fn handle_restart_step(&mut self, node: NodeId, step: RestartStep) {
        let Some(restarts) = &mut self.restarts else { return };
        match restarts.take_step(&mut self.state, node, step) {
            Some(RestartAction::Kill(crash)) => self.start_once(FaultId::Action(node), node, crash),
            Some(RestartAction::Start) => self.end_crashes(node),
            None => (),
        }
    }

    /// Starts a fault that is not in the plan, unless it is active already.
    fn start_once(&mut self, fault_id: FaultId, node: NodeId, effect: &'a FaultEffect) {
        if !self.state.faults.by_id.contains_key(&fault_id) {
            self.start_fault(fault_id, FaultTarget::Node(node), effect);
        }
    }

    /// A restart ends all crashes of the node, such as the one that was its reason.
    fn end_crashes(&mut self, node: NodeId) {
        let mut crashes = Vec::new();
        for (&fault_id, &(affected, effect)) in &self.state.faults.by_id {
            if affected == Some(node) && matches!(effect, FaultEffect::Crash { .. }) {
                crashes.push(fault_id);
            }
        }
        for fault_id in crashes {
            self.end_fault(fault_id);
        }
    }

    fn node_crashed(&mut self, node: NodeId, node_index: NodeIndex, refuses_connections: bool) {
        let state = &mut self.state;
        if let Some(leaders) = &mut state.leaders {
            leaders.node_crashed(node, state.now);
        }

        let pairs = state.counted_pairs_of(node);
        for number in 0..state.detectors.len() {
            if state.detectors[number].observers.scorer.crashes_while_starting(node) {
                let observers = state.observers_of(node);
                state.detectors[number].observers.scorer.start_failed(node, &observers, state.now);
            }
        }
        for detector in &mut state.detectors {
            detector.observers.scorer.node_crashed(node, pairs, state.now);
            detector.observer_crashed(node_index, state.now);
        }

        // Whatever waited in the process is lost with it, and its pauses and hangs are over.
        self.receive_queues.clear(state, node_index);
        if let Some(busy_nodes) = &mut self.busy_nodes {
            busy_nodes.clear(state, node_index);
        }
        self.clear_pauses(node_index);
        let state = &mut self.state;
        state.faults.hangs.remove(&node);

        // Only a host that is still up can close the connections of the process.
        if refuses_connections
            && state.setup.network.connections.on_disconnect != DisconnectPolicy::Ignore
        {
            ConnectionClose::send_all(state, node_index);
        }
    }

    fn node_restarted(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let observers = state.observers_of(node);
        let pairs = state.counted_pairs_of(node);
        let is_member = state.setup.cluster.is_member(node);
        for detector in &mut state.detectors {
            if is_member && state.setup.startup > Span::ZERO {
                detector.observers.scorer.startup_began(node, state.now);
            }
            detector.observers.scorer.node_restarted(node, pairs, &observers, state.now);
        }

        // The new process remembers nothing of the old one.
        self.nodes[node_index] = self.start_node(node_index);
        self.tell_new_process_of_absences(node_index);
        if is_member {
            self.member_started(node, node_index);
        }
        self.notify_observers();
    }
}

fn active_fault(id: FaultId, node: Option<NodeId>, effect: &FaultEffect) -> ActiveFault {
    let by_action = matches!(id, FaultId::Action(_));
    let as_planned = matches!(id, FaultId::Stop(_) | FaultId::Startup(_));
    ActiveFault { id, node, effect: effect.clone(), by_action, as_planned }
}

/// The pause of a process whose stalled application sends the heartbeats. Messages come first,
/// because after a long task an event loop reads before it looks at its timers.
const STALLED_PROCESS: &FaultEffect = &FaultEffect::Pause(PauseEffect {
    scope: PauseScope::Process,
    on_resume: Some(ResumeOrder::MessagesFirst),
});
/// The pause of a node that has left at its stall limit.
const BLOCKED_IO: &FaultEffect = &FaultEffect::pause(PauseScope::Io);

/// What a node does when a pause ends, and when its application stalls.
///
/// A pause stops the whole process, only the application, or only input and output: see
/// [`PauseScope`]. The events that it holds up wait until the node resumes, and are then handled in
/// the order of [`ResumeStep`].
///
/// A pause of only the application is a *stall*. Its effect on heartbeats depends on the process:
///
/// - If the application sends the heartbeats itself, the whole process is paused with it.
/// - Otherwise, with a `stall_limit`, the node leaves at that limit, like a Kafka consumer that
///   does not poll. Take a limit of 30 s and a stall from 10 s to 60 s: at 40 s the node tells its
///   observers that it leaves, and its input and output are blocked until 60 s.
/// - Otherwise the heartbeats go on.
///
/// In the first two cases, the engine starts a second pause, [`FaultId::Silence`], which ends with
/// the stall. So no topology needs a state for stalls.
impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A node handles what was due during its pause.
    fn resume(
        &mut self,
        node_index: NodeIndex,
        scope: PauseScope,
        paused_node: PausedNode<EventOf<T>>,
    ) {
        let PausedNode { since, resume_order, delayed_events, .. } = paused_node;
        let resume_order = match scope {
            // The node's timers went on while it could not read, so they are ahead of the messages.
            PauseScope::Io => ResumeOrder::TimersFirst,
            _ => resume_order.unwrap_or(self.state.properties.process.on_resume),
        };

        if scope == PauseScope::Process {
            let pause = self.state.now - since;
            self.act(node_index, |topology, node, context| {
                topology.on_resumed(node, context, pause, resume_order)
            });
            self.leave_if_paused_too_long(node_index, pause);
        } else if scope == PauseScope::Application {
            // The stall is over, so the node sends heartbeats again.
            self.end_fault(FaultId::Silence(self.state.node_order.node_at(node_index)));
        }

        // The order matters. An observer that checks its deadlines before it reads the waiting
        // heartbeats can suspect healthy nodes.
        self.handle_delayed_events(&delayed_events, resume_order, ResumeStep::BeforeChecks);
        if scope == PauseScope::Process {
            self.run_missed_checks(node_index, since);
        }
        for step in [ResumeStep::Verdicts, ResumeStep::Timers, ResumeStep::Rest] {
            self.handle_delayed_events(&delayed_events, resume_order, step);
        }
    }

    /// An observer runs the checks that it has missed while it was paused.
    fn run_missed_checks(&mut self, observer: NodeIndex, paused_since: Time) {
        for number in 0..self.state.detectors.len() {
            let SimulationState { detectors, now, .. } = &mut self.state;
            let detector_id = detectors[number].id;
            let subjects = detectors[number].missed_checks(observer, paused_since, *now);
            self.handle_event_out_of_line(ScheduledEvent::CheckTable(detector_id, observer));
            for subject in subjects {
                let pair = IndexPair { observer, subject };
                self.handle_event_out_of_line(ScheduledEvent::CheckDeadline(detector_id, pair));
            }
        }
    }

    /// Handles those of the events that belong to this step.
    fn handle_delayed_events(
        &mut self,
        events: &[(Time, EventOf<T>)],
        order: ResumeOrder,
        step: ResumeStep,
    ) {
        for &(due_at, event) in events {
            if resume_step(&event, order) != step {
                continue;
            }
            match event {
                // It arrived at the host during the pause, so partitions no longer matter.
                ScheduledEvent::Arrival { channel, in_flight } => {
                    self.message_reached_host(channel, in_flight, due_at)
                }
                ScheduledEvent::ConnectionRefused(in_flight) => self.process_refusal(in_flight),
                event => self.handle_event_out_of_line(event),
            }
        }
    }

    /// Handles an event outside the main loop. All callers share one copy of the code.
    #[inline(never)]
    fn handle_event_out_of_line(&mut self, event: EventOf<T>) {
        self.handle_event(event);
    }

    /// A paused process crashes: the messages that waited for it are lost.
    fn clear_pauses(&mut self, node_index: NodeIndex) {
        let mut waiting = Vec::new();
        for scope in [PauseScope::Process, PauseScope::Application, PauseScope::Io] {
            self.state.node_states[node_index].set(scope.into(), false);
            waiting.extend(self.state.faults.paused(scope).clear(node_index));
        }

        for event in waiting {
            match event {
                ScheduledEvent::Arrival { channel, in_flight } => {
                    self.state.discard_unread(channel, &in_flight)
                }
                ScheduledEvent::Departure(in_flight) => self.state.release_payload(&in_flight),
                // This may have been the connection's last timer, so nothing else would end it.
                ScheduledEvent::Tcp(id, _) => self.tcp().discard_all(id),
                _ => (),
            }
        }
        self.state.update_optimizations();
    }

    /// The application of a node stops working.
    fn stall_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        if !state.setup.cluster.is_member(node) {
            return;
        }
        if state.properties.process.application_sends {
            self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), STALLED_PROCESS);
        } else if let Some(limit) = state.properties.process.stall_limit {
            state.schedule(state.now + limit, ScheduledEvent::StallLimit(node_index));
        }
    }

    /// The node leaves, unless its application has worked in the meantime.
    #[cold]
    fn stall_limit_reached(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let Some(limit) = state.properties.process.stall_limit else { return };
        let Some(since) = state.faults.paused_applications.since(node_index) else { return };
        if state.now - since < limit {
            // This event is left over from an earlier stall.
            return;
        }

        // A node that cannot send now gets this event again when it resumes.
        let is_delayed = state.delay_io(node_index, ScheduledEvent::StallLimit(node_index));
        if is_delayed {
            return;
        }

        self.leave_at_stall_limit(node_index);
        let node = self.state.node_order.node_at(node_index);
        self.start_fault(FaultId::Silence(node), FaultTarget::Node(node), BLOCKED_IO);
    }

    /// A pause of the whole process also stops the application, so the stall limit applies. But the
    /// node can only leave now that it runs again.
    fn leave_if_paused_too_long(&mut self, node_index: NodeIndex, pause: Span) {
        let state = &self.state;
        let is_member = state.setup.cluster.is_member(state.node_order.node_at(node_index));
        if is_member && state.properties.process.stall_limit.is_some_and(|limit| pause >= limit) {
            self.leave_at_stall_limit(node_index);
        }
    }

    /// A node tells its observers that it leaves because of the stall limit.
    fn leave_at_stall_limit(&mut self, node_index: NodeIndex) {
        // The silence begins after this message, and the stall is its cause.
        let silent_from = self.state.now.just_after();
        for detector in &mut self.state.detectors {
            evidence::action_delayed(detector, node_index, silent_from);
        }
        self.act(node_index, |topology, node, context| topology.leave(node, context));
    }
}

/// The order in which a node handles what has waited. Within a step, it keeps the order in which
/// the events were due.
#[derive(Clone, Copy, PartialEq)]
enum ResumeStep {
    /// Outgoing messages, and with `MessagesFirst` also incoming ones. The missed checks of
    /// deadlines follow this step.
    BeforeChecks,
    /// Verdicts that a rate limit has delayed.
    Verdicts,
    /// The timers, with `TimersFirst`.
    Timers,
    /// Everything else, including whichever of messages and timers did not come first.
    Rest,
}

fn resume_step<M, T>(event: &ScheduledEvent<M, T>, order: ResumeOrder) -> ResumeStep {
    use ScheduledEvent::{
        Arrival, ConnectionRefused, DeclareDeaths, Departure, MessageHandled, Timer,
    };
    match (event, order) {
        (
            Arrival { .. } | ConnectionRefused(_) | MessageHandled { .. },
            ResumeOrder::MessagesFirst,
        ) => ResumeStep::BeforeChecks,
        (Departure(_), _) => ResumeStep::BeforeChecks,
        (DeclareDeaths(..), _) => ResumeStep::Verdicts,
        (Timer { .. }, ResumeOrder::TimersFirst) => ResumeStep::Timers,
        _ => ResumeStep::Rest,
    }
}

/// The process has ended, and its host refuses connections.
const STOPPED: &FaultEffect = &FaultEffect::Crash { refuses_connections: true };
/// The process runs, but its application does no work yet.
const STARTING: &FaultEffect = &FaultEffect::Hang;

/// Planned leaves, joins, and the time that a node needs to start.
///
/// A leave ends with a crash, and a start begins with a hang. So the rest of the engine needs no
/// further states of a node. Only the scorer knows that these two are planned, and does not count
/// them.
///
/// ```text
/// absence_started ──drain──▶ stop ──▶ absence_ended, member_started ──startup──▶ ready
/// announces the leave        crashes  a new process runs, but hangs              the hang ends
/// ```
///
/// An *absence* lasts from the announcement until the node joins again. During the *drain*, the old
/// process still runs. A node that has not joined yet is absent, too, but announces nothing.
impl<T: FullTopology, D: Detector> EventLoop<'_, T, D> {
    /// A node begins to leave, or is away because it has not joined yet.
    fn absence_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let Absence { stops_at, has_left, .. } =
            state.faults.absences.of(node).expect("it has begun");
        if let Some(restarts) = &mut self.restarts {
            restarts.cancel(node);
        }
        for detector in &mut state.detectors {
            detector.observers.scorer.absence_started(node, has_left, state.now);
            detector.observers.rejoins.await_return(node_index);
        }

        if has_left {
            self.announce_leave(node, node_index);
        } else {
            self.tell_others_of_absence(node);
        }

        if stops_at == self.state.now {
            self.stop_as_planned(node);
        } else {
            self.state.schedule(stops_at, ScheduledEvent::Membership(node, MembershipStep::Stop));
        }
    }

    /// The node joins, unless a crash keeps it down.
    fn absence_ended(&mut self, node: NodeId) {
        // The absence can be shorter than the drain.
        self.stop_as_planned(node);
        let state = &mut self.state;
        state.faults.absences.end(node);
        for scorer in scorers(&mut state.detectors) {
            scorer.absence_ended(node, state.now);
        }

        // These two crashes keep the old process down. The new one starts when no crash is left.
        self.end_fault(FaultId::Action(node));
        self.end_fault(FaultId::Stop(node));

        // If the node is still down, it has crashed, and observers should notice that.
        let state = &mut self.state;
        let node_index = state.node_order.index_of(node);
        if !state.node_states[node_index].is_up() {
            let observers = state.observers_of(node);
            for detector in &mut state.detectors {
                detector.observers.rejoins.stop_awaiting(node_index);
                detector.observers.scorer.join_failed(node, &observers, state.now);
            }
            self.notify_observers();
        }
    }

    /// A new process gets the list of the present members, so it does not wait for those that are
    /// away.
    fn tell_new_process_of_absences(&mut self, node_index: NodeIndex) {
        let state = &self.state;
        let has_stopped = |node: &NodeId| state.faults.by_id.contains_key(&FaultId::Stop(*node));
        for member in Vec::from_iter(state.faults.absences.nodes().filter(has_stopped)) {
            self.act(node_index, |topology, node, context| {
                topology.on_planned_absence(node, context, member)
            });
        }
    }

    /// A new process of a member runs.
    fn member_started(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let startup = state.setup.startup;
        let restart_policy = state.setup.restart.as_ref();

        for number in 0..state.detectors.len() {
            let detector = &mut state.detectors[number];
            let step = MembershipStep::FirstCheck(detector.id);
            let first_check = detector.observers.rejoins.subject_started(node_index, state.now);
            if state.faults.absences.contains(node) {
                // It has crashed and restarted while it was draining.
                detector.observers.rejoins.await_return(node_index);
            }

            // The first check restarts the timeouts, so the new process can get its own verdict.
            let starts_slowly = startup > Span::ZERO || first_check > state.now;
            if restart_policy.is_some_and(|policy| policy.repeats || starts_slowly) {
                state.schedule(first_check, ScheduledEvent::Membership(node, step));
            }
        }

        if startup == Span::ZERO {
            return;
        }

        // The application hangs until it is ready. It may be restarted if that takes too long.
        for scorer in scorers(&mut state.detectors) {
            scorer.record(node, Status::Starting, true, state.now);
        }
        if let Some(policy) = restart_policy
            && let Some(limit) = policy.start_within
            && limit < startup
        {
            let step = MembershipStep::TooSlow(state.now);
            state.schedule(state.now + limit, ScheduledEvent::Membership(node, step));
        }

        let ready_at = state.now + startup;
        state.faults.ready_times.insert(node, ready_at);
        state.schedule(ready_at, ScheduledEvent::Membership(node, MembershipStep::Ready));
        self.start_fault(FaultId::Startup(node), FaultTarget::Node(node), STARTING);
    }

    #[cold]
    fn handle_membership_step(&mut self, node: NodeId, step: MembershipStep) {
        let state = &mut self.state;
        let now = state.now;
        let node_index = state.node_order.index_of(node);

        // Steps that are left over from an earlier leave or start are recognized by their times.
        let is_stop_due =
            state.faults.absences.of(node).is_some_and(|absence| absence.stops_at == now);
        let is_ready_due = state.faults.ready_times.get(&node) == Some(&now);

        match step {
            MembershipStep::Announce => self.announce_leave(node, node_index),
            MembershipStep::Stop if is_stop_due => self.stop_as_planned(node),
            MembershipStep::Ready if is_ready_due && state.node_states[node_index].is_up() => {
                self.application_started(node)
            }
            // The application has not started within `start_within`, so the node is restarted.
            MembershipStep::TooSlow(started) => {
                let is_same_start =
                    state.faults.ready_times.get(&node) == Some(&(started + state.setup.startup));
                if is_same_start
                    && !state.faults.absences.contains(node)
                    && let Some(restarts) = &mut self.restarts
                {
                    single_detector(&mut state.detectors)
                        .observers
                        .scorer
                        .restarts
                        .set_too_slow(node, true);
                    restarts.plan(state, node);
                }
            }
            MembershipStep::FirstCheck(id) => {
                let (detectors, mut scheduler) = state.detectors_and_scheduler();
                for (check, time) in
                    leaves::restart_timeouts(&mut detectors[id.index()], node_index, now)
                {
                    match check {
                        Check::Pair(pair) => scheduler.check_deadline(id, pair, Some(time)),
                        Check::Table(observer) => scheduler.check_table(id, observer, Some(time)),
                    }
                }
            }
            // These are left over, or the node has crashed while it was starting.
            MembershipStep::Stop | MembershipStep::Ready => (),
        }
    }

    fn application_started(&mut self, node: NodeId) {
        let now = self.state.now;
        for scorer in scorers(&mut self.state.detectors) {
            scorer.startup_ended(node, now);
        }
        self.end_fault(FaultId::Startup(node));

        // A hang that began during the start only counts as a failure from now on.
        if self.state.faults.hangs.get(&node).is_some_and(|hangs| !hangs.is_empty()) {
            let observers = self.state.observers_of(node);
            for scorer in scorers(&mut self.state.detectors) {
                scorer.start_failed(node, &observers, now);
            }
            self.notify_observers();
        }
    }

    /// A node tells its observers that it leaves. If it is paused, it does so when it resumes.
    fn announce_leave(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let announcement = ScheduledEvent::Membership(node, MembershipStep::Announce);
        if !state.faults.absences.contains(node) || !state.node_states[node_index].is_up() {
            return;
        }
        let is_delayed = state.delay_io(node_index, announcement);
        if !is_delayed {
            self.act(node_index, |topology, node, context| topology.leave(node, context));
            self.notify_observers();
        }
    }

    /// Tells all other nodes that a member has not joined yet.
    fn tell_others_of_absence(&mut self, member: NodeId) {
        for other in (0..self.state.setup.cluster.nodes()).map(NodeId) {
            let other_index = self.state.node_order.index_of(other);
            if other != member && self.state.node_states[other_index].is_up() {
                self.act(other_index, |topology, node, context| {
                    topology.on_planned_absence(node, context, member)
                });
                self.notify_observers();
            }
        }
    }

    /// Ends the process of a node that is absent, unless it has been stopped already.
    fn stop_as_planned(&mut self, node: NodeId) {
        self.start_once(FaultId::Stop(node), node, STOPPED);
    }
}

#[cfg(test)]
mod tests;
