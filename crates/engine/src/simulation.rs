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
mod faults;
mod footprint;
mod membership;
mod next_event;
mod node_context;
mod node_state;
mod output;
mod paused_nodes;
mod pauses;
mod periodic_timers;
mod receive_queues;
mod receiving;
mod restarts;
mod sending;
mod setup;
mod state;
mod tcp;
mod timers;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use super::control::{Reported, RunControl};
use super::monitoring::{DetectorId, FailureDetector, MonitoringPolicy, Notification, Tables};
use super::node_order::NodeIndex;
use super::protocol::{Detector, FullTopology, Pair, Properties};
use agenda::NextEvent;
use busy_nodes::BusyNodes;
use events::{EventOf, InFlight, PackedTime, ScheduledEvent};
use fast_path::FastPath;
pub use footprint::Footprint;
pub(crate) use footprint::footprint;
use node_context::NodeContext;
pub use output::EngineOutput;
use receive_queues::ReceiveQueues;
use restarts::Restarts;
pub use setup::{RestartPolicy, RunDetails, RunSetup};
use setup::{failure_detector, run_facts};
use state::SimulationState;
use tcp::Connections;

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
        event_loop.run(control)?;
        Some(output::collect(event_loop.state, &event_loop.receive_queues))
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
/// This file handles the events of healthy nodes. `timers` and `receiving` take over if a node is
/// crashed, paused or busy. `faults`, `pauses` and `membership` start and end such states.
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

    /// The whole run: take the next event, let time pass, and let a node act. Returns `None` if the
    /// run was stopped.
    fn run(&mut self, control: &RunControl) -> Option<()> {
        let mut fast_path = FastPath::new(&self.state);
        let mut reported = Reported::default();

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
                    return None;
                }
            }
        }

        reported.update(self.state.counters.events, 1.0, control);
        Some(())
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

#[cfg(test)]
mod tests;
