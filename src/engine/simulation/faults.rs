//! Starts and ends faults, and handles events at affected nodes.
//!
//! [`FaultEffect`] says what happens if several faults affect the same node.

use std::sync::Arc;

use super::node_state::NodeFlag;
use super::paused_nodes::{PausedNode, TimerPosition};
use super::periodic_timers::PeriodicTimer;
use super::state::SimulationState;
use super::{EventLoop, EventOf, InFlight, ScheduledEvent};
use crate::base::units::time::{Span, Time};
use crate::engine::event_log::{ActiveFault, Event, MessageStep};
use crate::engine::monitoring::IndexPair;
use crate::engine::network::receive_queue::{ReceiveQueue, UNLIMITED_CAPACITY};
use crate::engine::node_order::NodeIndex;
use crate::engine::outcome::Leaders;
use crate::engine::outcome::history::{Status, StopReason};
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::{
    Detector, DisconnectPolicy, FaultEffect, FaultEvent, FaultId, FaultTarget, FullTopology,
    Latency, MissedTimers, PauseEffect, PauseScope, ResumeOrder,
};

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    pub(super) fn apply_fault_event(&mut self, fault_event: &'a FaultEvent) {
        match fault_event {
            FaultEvent::Begin { fault_id, target, effect } => {
                self.start_fault(FaultId::Planned(*fault_id), *target, effect)
            }
            FaultEvent::End { fault_id } => self.end_fault(FaultId::Planned(*fault_id)),
        }
    }

    pub(super) fn start_fault(
        &mut self,
        fault_id: FaultId,
        target: FaultTarget,
        effect: &'a FaultEffect,
    ) {
        let state = &mut self.state;

        // The plan cannot know who leads, so such a target is looked up now.
        let leader = state.leaders.as_ref().and_then(Leaders::leader);
        let node = match (target, leader) {
            (FaultTarget::Node(node), _) | (FaultTarget::Leader, Some(node)) => Some(node),
            (FaultTarget::Follower(others), Some(leader)) => {
                Some(NodeId((leader.0 + others + 1) % state.setup.cluster.members))
            }
            (FaultTarget::Network, _) => None,
            (_, None) => return, // There is no leader.
        };
        let node_index = node.map(|node| state.node_order.index_of(node));

        // Even a fault that changes nothing now is kept, because it may outlast the others.
        state.faults.by_id.insert(fault_id, (node, effect));
        if let FaultEffect::Partition(partition) = effect {
            state.facts.partitions.borrow_mut().start(
                fault_id,
                partition,
                state.setup.cluster,
                node,
            );
            state.update_shortcuts();
        }

        // Another crash or pause of the same node changes nothing.
        let has_effect = match (effect, node_index) {
            (FaultEffect::Crash { refuses_connections }, Some(node_index)) => {
                state.node_states[node_index.as_usize()].crash(*refuses_connections)
            }
            (FaultEffect::Pause(pause), Some(node_index)) => {
                state.pause(node_index, fault_id, *pause)
            }
            (FaultEffect::Hang, Some(node_index)) => state.hang(node_index, fault_id),
            (_, Some(node_index)) if effect.is_planned_absence() => {
                state.add_absence(state.node_order.node_at(node_index), effect)
            }
            _ => true,
        };
        if !has_effect {
            return;
        }

        state.log(Event::FaultStarted(active_fault(fault_id, node, effect)));
        state.add_to_history(node, effect, true);
        match (effect, node.zip(node_index)) {
            (FaultEffect::Crash { refuses_connections }, Some((node, node_index))) => {
                state.node_crashed(node, node_index, *refuses_connections)
            }
            (FaultEffect::Hang, Some((node, _))) => {
                for detector in &mut state.detectors {
                    detector.scorer.node_failed(node, state.now);
                }
                state.set_frozen(node, true);
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, node_index))) => {
                self.absence_started(node, node_index)
            }
            (FaultEffect::SlowProcessing(distribution), Some((_, node_index))) => {
                state.slow_down(node_index, fault_id, distribution)
            }
            (FaultEffect::ClockDrift { ppm }, Some((_, node_index))) => {
                state.faults.clock_drifts.entry(node_index).or_default().push((fault_id, *ppm));
                state.update_clock_rate(node_index);
            }
            (FaultEffect::Degradation(degradation), _) => {
                state.transit.network.start_degradation(fault_id, degradation, node)
            }
            // Pauses and partitions have taken effect above.
            (FaultEffect::Pause(pause), Some((node, _))) => {
                state.set_paused(node, pause.scope, true)
            }
            (FaultEffect::Partition(_), _) | (_, None) => (),
        }
        if effect.stalls_application()
            && let Some((node, node_index)) = node.zip(node_index)
        {
            self.stall_started(node, node_index);
        }

        // A node that fails while it is marked down gets no new verdict.
        if let Some(policy) = &self.state.setup.restart {
            self.schedule_restarts(policy);
        }
    }

    pub(super) fn end_fault(&mut self, fault_id: FaultId) {
        let state = &mut self.state;
        // A restart may have ended the fault already, or it may never have started.
        let Some((node, effect)) = state.faults.by_id.remove(&fault_id) else { return };
        let node_index = node.map(|node| state.node_order.index_of(node));

        // A node stays down or paused while another crash or pause is active.
        let mut paused_node = None;
        let has_ended = match (effect, node_index) {
            (FaultEffect::Crash { .. }, Some(node_index)) => {
                state.node_states[node_index.as_usize()].restart()
            }
            (FaultEffect::Pause(pause), Some(node_index)) => {
                paused_node = state.end_pause(node_index, fault_id, pause.scope);
                paused_node.is_some()
            }
            (FaultEffect::Hang, Some(node_index)) => {
                paused_node = state.end_pause(node_index, fault_id, PauseScope::Application);
                let hangs =
                    state.faults.hangs.entry(state.node_order.node_at(node_index)).or_default();
                hangs.remove(&fault_id) && hangs.is_empty()
            }
            (_, Some(node_index)) if effect.is_planned_absence() => {
                state.remove_absence(state.node_order.node_at(node_index))
            }
            _ => true,
        };
        if !has_ended {
            return;
        }

        state.log(Event::FaultEnded(active_fault(fault_id, node, effect)));
        state.add_to_history(node, effect, false);
        match (effect, node.zip(node_index)) {
            (FaultEffect::Crash { .. }, Some((node, node_index))) => {
                self.node_restarted(node, node_index)
            }
            (FaultEffect::Leave { .. } | FaultEffect::NotJoined, Some((node, _))) => {
                self.absence_ended(node)
            }
            (FaultEffect::Hang, Some((node, node_index))) => {
                let observers = state.observers_of(node);
                for detector in &mut state.detectors {
                    detector.scorer.node_recovered(node, &observers, state.now);
                    // During the hang, a pause of the application may have begun or ended without
                    // any effect.
                    detector.scorer.record(
                        node,
                        Status::Paused(PauseScope::Application),
                        paused_node.is_none(),
                        state.now,
                    );
                }
                state.set_frozen(node, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, PauseScope::Application, paused_node);
                }
            }
            (FaultEffect::Pause(pause), Some((node, node_index))) => {
                state.set_paused(node, pause.scope, false);
                if let Some(paused_node) = paused_node {
                    self.resume(node_index, pause.scope, paused_node);
                }
            }
            (FaultEffect::SlowProcessing(_), Some((_, node_index))) => {
                state.end_slow_down(node_index, fault_id)
            }
            (FaultEffect::ClockDrift { .. }, Some((_, node_index))) => {
                if let Some(drifts) = state.faults.clock_drifts.get_mut(&node_index) {
                    drifts.retain(|(id, _)| *id != fault_id);
                }
                state.update_clock_rate(node_index);
            }
            (FaultEffect::Partition(_), _) => {
                state.facts.partitions.borrow_mut().end(fault_id, state.now);
                state.update_shortcuts();
            }
            (FaultEffect::Degradation(_), _) => {
                state.transit.network.end_degradation(fault_id, node)
            }
            (_, None) => (),
        }
    }

    fn node_restarted(&mut self, node: NodeId, node_index: NodeIndex) {
        let state = &mut self.state;
        let observers = state.observers_of(node);
        let pairs = state.counted_pairs_of(node);
        let is_member = state.setup.cluster.is_member(node);
        for detector in &mut state.detectors {
            if is_member && state.setup.startup > Span::ZERO {
                detector.scorer.startup_began(node, state.now);
            }
            detector.scorer.node_restarted(node, pairs, &observers, state.now);
        }

        // The new process remembers nothing of the old one.
        self.nodes[node_index.as_usize()] = state.start_node(self.topology, node_index);
        self.tell_of_absences(node_index);
        if is_member {
            self.member_started(node, node_index);
        }
        self.notify_observers();
    }

    /// A node handles what was due during its pause.
    fn resume(
        &mut self,
        node_index: NodeIndex,
        scope: PauseScope,
        paused_node: PausedNode<EventOf<T>>,
    ) {
        let PausedNode { since, resume_order, delayed_events, .. } = paused_node;
        let resume_order = match scope {
            // Its timeouts have expired while it could not read.
            PauseScope::Io => ResumeOrder::TimersFirst,
            _ => resume_order.unwrap_or(self.state.properties.process.on_resume),
        };

        if scope == PauseScope::Process {
            let pause = self.state.now - since;
            let mut context = self.state.node_context(node_index);
            self.topology.on_resumed(
                &mut self.nodes[node_index.as_usize()],
                &mut context,
                pause,
                resume_order,
            );
            self.leave_if_paused_too_long(node_index, pause);
        } else if scope == PauseScope::Application {
            self.stall_ended(node_index);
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
            let SimulationState { detectors, node_order, now, .. } = &mut self.state;
            let detector_id = detectors[number].id;
            let subjects =
                detectors[number].missed_checks(node_order, observer, paused_since, *now);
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
                ScheduledEvent::ConnectionRefused(in_flight) => self.connection_refused(in_flight),
                event => self.handle_event_out_of_line(event),
            }
        }
    }

    /// A message arrives while there is a partition, or at a node that does not act as usual.
    #[cold]
    pub(super) fn message_arrived_with_faults(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
    ) {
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
    pub(super) fn message_reached_host(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
        arrived: Time,
    ) {
        let state = &mut self.state;
        // One that has arrived earlier has taken its place in the backlog then.
        if arrived == state.now
            && state.needs_application(&in_flight.message)
            && state.wait_for_requests(channel, in_flight)
        {
            return;
        }

        let node_state = &state.node_states[in_flight.to.as_usize()];
        let needs_process =
            state.properties.process.host_message != Some(T::message_kind(&in_flight.message));
        // An application only opens its port when it has started.
        let is_closed = state.setup.network.connections.is_per_request
            && (!needs_process || state.needs_application(&in_flight.message))
            && node_state.is_up()
            && state
                .faults
                .by_id
                .contains_key(&FaultId::Startup(state.node_order.node_at(in_flight.to)));
        if node_state.has(NodeFlag::Down) || is_closed {
            let refuses_connections = node_state.has(NodeFlag::RefusesConnections) || is_closed;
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
            state.enqueue(channel, in_flight, arrived);
        } else {
            state.log_message(channel, &in_flight, MessageStep::Received);
            self.process_message(channel, in_flight);
        }
    }

    /// A timer expires at a node that does not act as usual or has crashed since it set the timer.
    #[cold]
    pub(super) fn timer_expired_with_faults(
        &mut self,
        node_index: NodeIndex,
        generation: u32,
        timer: T::Timer,
    ) {
        if self.state.node_states[node_index.as_usize()].generation() != generation {
            // The timer belongs to a process that has crashed.
            return;
        }
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.timer_expired(node_index, timer);
        };

        let state = &mut self.state;
        state.faults.paused(scope).delay(
            node_index,
            ScheduledEvent::Timer { node_index, generation, timer },
            state.now,
        );
        if self.topology.sends_on_timer(&timer) {
            // The pause explains the silence that others will notice.
            state.action_delayed(node_index);
        }
    }

    /// The pause for which a timer must wait, if there is one.
    fn pause_that_delays(&self, node_index: NodeIndex, timer: &T::Timer) -> Option<PauseScope> {
        let node = &self.nodes[node_index.as_usize()];
        let scope = self.state.node_states[node_index.as_usize()].stops_io()?;
        let must_wait = scope == PauseScope::Process || self.topology.waits_for_io(node, timer);
        must_wait.then_some(scope)
    }

    /// A timer in the ring expires at a node that does not act as usual or has crashed since the
    /// start of the run.
    #[cold]
    pub(super) fn ring_timer_expired_with_faults(&mut self, node_index: NodeIndex) {
        let state = &mut self.state;
        let node_state = &state.node_states[node_index.as_usize()];
        let periodic_timer = match state.agenda.periodic_timers.last_timer() {
            Some(timer) if node_state.generation() == 0 => timer,
            // The ring only has timers of the first process, which has crashed.
            _ => return state.agenda.periodic_timers.remove_last(node_index),
        };

        let mut position = TimerPosition::Ring(state.agenda.periodic_timers.last_position());
        if node_state.has(NodeFlag::ClockDrifts) {
            // The clock runs at another rate, so the timer can no longer share the ring.
            state.agenda.periodic_timers.remove_last(node_index);
            let next = state.now + state.real_duration(node_index, periodic_timer.interval);
            if let Some(number) = state.agenda.periodic_timers.add(next, periodic_timer) {
                position = TimerPosition::Separate(number);
                state.schedule(next, ScheduledEvent::PeriodicTimer(number));
            }
        }

        self.expire_or_delay_periodic_timer(periodic_timer, position);
    }

    /// A periodic timer expires at a node that may be paused.
    pub(super) fn expire_or_delay_periodic_timer(
        &mut self,
        periodic_timer: PeriodicTimer<T::Timer>,
        position: TimerPosition,
    ) {
        let PeriodicTimer { node_index, generation, missed, timer, .. } = periodic_timer;
        let Some(scope) = self.pause_that_delays(node_index, &timer) else {
            return self.timer_expired(node_index, timer);
        };

        let state = &mut self.state;
        state.action_delayed(node_index);
        let expires_later = match missed {
            MissedTimers::One => {
                // Both pauses must know of it, because either can end last.
                let are_first = [PauseScope::Process, PauseScope::Io].map(|scope| {
                    state.faults.paused(scope).delay_first_timer(node_index, position)
                });
                are_first == [true; 2]
            }
            MissedTimers::None => false,
            MissedTimers::All => true,
        };
        if expires_later {
            state.faults.paused(scope).delay(
                node_index,
                ScheduledEvent::Timer { node_index, generation, timer },
                state.now,
            );
        }
    }
}

impl<T: FullTopology, D: Detector> SimulationState<'_, T, D> {
    fn node_crashed(&mut self, node: NodeId, node_index: NodeIndex, refuses_connections: bool) {
        if let Some(leaders) = &mut self.leaders {
            leaders.node_crashed(node, self.now);
        }

        let pairs = self.counted_pairs_of(node);
        for number in 0..self.detectors.len() {
            if self.detectors[number].scorer.crashes_while_starting(node) {
                let observers = self.observers_of(node);
                self.detectors[number].scorer.start_failed(node, &observers, self.now);
            }
        }
        for detector in &mut self.detectors {
            detector.scorer.node_crashed(node, pairs, self.now);
            detector.observer_crashed(&self.node_order, node_index, self.now);
        }

        // Whatever waited in the process is lost with it, and its pauses and hangs are over.
        self.clear_receive_queue(node_index);
        self.discard_waiting_probes(node_index);
        self.clear_pauses(node_index);
        self.faults.hangs.remove(&node);

        // Only a host that is still up can close the connections of the process.
        if refuses_connections
            && self.setup.network.connections.on_disconnect != DisconnectPolicy::Ignore
        {
            self.close_connections(node_index);
        }
    }

    /// A fault begins or ends. Clients do not notice slow nodes, slow clocks and degraded links.
    fn add_to_history(&mut self, node: Option<NodeId>, effect: &FaultEffect, begins: bool) {
        if !self.setup.needs_history() {
            return;
        }

        for scorer in self.detectors.iter_mut().map(|detector| &mut detector.scorer) {
            match (effect, node) {
                (&FaultEffect::Crash { refuses_connections }, Some(node)) => {
                    let reason = match self.faults.absences.get(&node) {
                        Some(absence) if absence.has_left => StopReason::Left,
                        Some(_) => StopReason::NotJoined,
                        None if scorer.is_killed_by_mistake(node) => StopReason::FalsePositive,
                        None => StopReason::Failure,
                    };
                    scorer.record(
                        node,
                        Status::Crashed { refuses_connections, reason },
                        begins,
                        self.now,
                    );
                }
                (FaultEffect::Hang, Some(node)) => {
                    scorer.record(node, Status::Hung, begins, self.now)
                }
                (FaultEffect::Pause(pause), Some(node)) => {
                    scorer.record(node, Status::Paused(pause.scope), begins, self.now)
                }
                // Clients do not use the channels of the heartbeats.
                (FaultEffect::Partition(partition), _) if partition.channel.is_none() => {
                    for node in partition.cut_off(node) {
                        scorer.record(node, Status::CutOff, begins, self.now);
                    }
                }
                _ => (),
            }
        }
    }

    /// A hang starts. Returns true if the node worked.
    fn hang(&mut self, node_index: NodeIndex, fault_id: FaultId) -> bool {
        if !self.node_states[node_index.as_usize()].is_up() {
            return false;
        }

        // A hang works like a pause of the application. But it counts as a failure.
        let pause = PauseEffect { scope: PauseScope::Application, on_resume: None };
        self.pause(node_index, fault_id, pause);
        let hangs = self.faults.hangs.entry(self.node_order.node_at(node_index)).or_default();
        hangs.insert(fault_id);
        hangs.len() == 1
    }

    /// A hang begins or ends. It stops the protocol of a member if the application runs that.
    fn set_frozen(&mut self, node: NodeId, is_frozen: bool) {
        if !self.properties.process.application_sends || !self.setup.cluster.is_member(node) {
            return;
        }
        if let Some(leaders) = &mut self.leaders {
            leaders.set_frozen(node, is_frozen, self.now);
        }
        for detector in &mut self.detectors {
            detector.scorer.set_frozen(node, is_frozen, self.now);
        }
    }

    /// A pause begins or ends. If it stops the heartbeats, it can be the cause of a false positive.
    fn set_paused(&mut self, node: NodeId, scope: PauseScope, is_paused: bool) {
        if scope == PauseScope::Application && !self.properties.process.needs_application() {
            return;
        }
        for detector in &mut self.detectors {
            if let Some(recent_faults) = &mut detector.scorer.recent_faults {
                recent_faults.set_paused(node, is_paused, self.now);
            }
        }
    }

    /// A paused node delays or skips something that it should do now.
    pub(super) fn action_delayed(&mut self, node_index: NodeIndex) {
        for detector in &mut self.detectors {
            detector.action_delayed(node_index, self.now);
        }
        self.log(Event::ActionDelayed(self.node_order.node_at(node_index)));
    }

    /// A paused process crashes: the messages that waited for it are lost.
    fn clear_pauses(&mut self, node_index: NodeIndex) {
        let mut waiting = Vec::new();
        for scope in [PauseScope::Process, PauseScope::Application, PauseScope::Io] {
            self.node_states[node_index.as_usize()].set(scope.into(), false);
            waiting.extend(self.faults.paused(scope).clear(node_index));
        }

        for event in waiting {
            match event {
                ScheduledEvent::Arrival { channel, in_flight } => {
                    self.discard_unread(channel, &in_flight)
                }
                ScheduledEvent::Departure(in_flight) => self.release_payload(&in_flight),
                // No other timer of this connection may be left to end it.
                ScheduledEvent::Tcp(id, _) if self.transit.tcp_connections.exists(id) => {
                    self.discard_all(id)
                }
                _ => (),
            }
        }
        self.update_shortcuts();
    }

    /// A pause fault starts. Returns true if it pauses a node that was running.
    fn pause(&mut self, node_index: NodeIndex, fault_id: FaultId, pause: PauseEffect) -> bool {
        let node_state = &mut self.node_states[node_index.as_usize()];
        if node_state.has(NodeFlag::Down) {
            return false;
        }

        let was_running = !node_state.has(pause.scope.into());
        node_state.set(pause.scope.into(), true);
        self.faults.paused(pause.scope).pause(node_index, fault_id, pause, self.now);
        self.update_shortcuts();
        was_running
    }

    /// A pause fault ends. Returns the delayed events if the node resumes, because no other pause
    /// is active.
    fn end_pause(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        scope: PauseScope,
    ) -> Option<PausedNode<EventOf<T>>> {
        let mut paused_node = self.faults.paused(scope).resume(node_index, fault_id)?;
        if scope == PauseScope::Io {
            self.faults.paused_processes.take_over(node_index, &mut paused_node);
        }

        self.node_states[node_index.as_usize()].set(scope.into(), false);
        self.update_shortcuts();
        if scope == PauseScope::Process {
            for detector in &mut self.detectors {
                detector.observer_resumed(node_index, paused_node.since, self.now);
            }
        }
        Some(paused_node)
    }

    fn slow_down(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        distribution: &Arc<dyn Latency>,
    ) {
        self.faults
            .slow_nodes
            .entry(node_index)
            .or_default()
            .push((fault_id, Arc::clone(distribution)));
        self.transit
            .receive_queues
            .entry(node_index)
            .or_insert_with(|| ReceiveQueue::new(UNLIMITED_CAPACITY));
        self.node_states[node_index.as_usize()].set(NodeFlag::QueuesMessages, true);
    }

    fn end_slow_down(&mut self, node_index: NodeIndex, fault_id: FaultId) {
        if let Some(distributions) = self.faults.slow_nodes.get_mut(&node_index) {
            distributions.retain(|(id, _)| *id != fault_id);
            if distributions.is_empty() {
                self.faults.slow_nodes.remove(&node_index);
            }
        }
        self.remove_queue_if_unused(node_index);
    }

    /// Removes the receive queue of a node that handles messages in no time again.
    pub(super) fn remove_queue_if_unused(&mut self, node_index: NodeIndex) {
        if self.faults.slow_nodes.contains_key(&node_index)
            || !self.transit.receive_queues.get(&node_index).is_some_and(ReceiveQueue::is_removable)
        {
            return;
        }
        if let Some(receive_queue) = self.transit.receive_queues.remove(&node_index) {
            self.counters.past_wait_times.get_or_insert_default().add(receive_queue.wait_times);
            self.node_states[node_index.as_usize()].set(NodeFlag::QueuesMessages, false);
        }
    }

    /// The clock of a node changes its rate. Timers that are already set do not move.
    fn update_clock_rate(&mut self, node_index: NodeIndex) {
        if self.faults.clock_drifts.get(&node_index).is_some_and(Vec::is_empty) {
            self.faults.clock_drifts.remove(&node_index);
        }
        self.node_states[node_index.as_usize()]
            .set(NodeFlag::ClockDrifts, self.faults.clock_drifts.contains_key(&node_index));

        let drifts = self.faults.clock_drifts.get(&node_index).into_iter().flatten();
        let rate = 1.0 + drifts.map(|(_, ppm)| ppm).sum::<f64>().max(SLOWEST_CLOCK) / 1e6;
        self.faults.clock_rates.resize(self.node_states.len(), 1.0);
        self.faults.clock_rates[node_index.as_usize()] = rate;

        // Deadlines follow the clock of their observer, so a check can be due earlier now.
        let (now, is_up) = (self.now, self.node_states[node_index.as_usize()].is_up());
        let (detectors, node_order, mut scheduler) = self.detectors_and_scheduler();
        for detector in detectors {
            for (indices, time) in detector.set_clock_rate(node_order, node_index, rate, now) {
                scheduler.check_deadline(detector.id, indices, Some(time));
            }
            // A node that is down keeps its table, but must not check it.
            if is_up {
                scheduler.check_table(
                    detector.id,
                    node_index,
                    detector.reschedule_table_check(node_index, now),
                );
            }
        }
    }
}

/// The order in which a node handles what has waited. Within a step, it keeps the order in which
/// the events were due.
#[derive(Clone, Copy, PartialEq)]
enum ResumeStep {
    BeforeChecks,
    /// Those that a rate limit has delayed.
    Verdicts,
    Timers,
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

fn active_fault(id: FaultId, node: Option<NodeId>, effect: &FaultEffect) -> ActiveFault {
    let by_action = matches!(id, FaultId::Action(_));
    let as_planned = matches!(id, FaultId::Stop(_) | FaultId::Startup(_));
    ActiveFault { id, node, effect: effect.clone(), by_action, as_planned }
}

/// In parts per million. A clock never stops, however many faults slow it down.
const SLOWEST_CLOCK: f64 = -990_000.0;
