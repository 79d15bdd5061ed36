//! The state of a simulation, except what the nodes themselves remember.
//!
//! That memory is kept apart in the event loop. A topology borrows its node and its context at the
//! same time, and the context needs all of this state.

use std::cell::Ref;
use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use super::absences::Absences;
use super::agenda::Agenda;
use super::clocks::DriftingClocks;
use super::event_queue::Queue;
use super::events::{EventOf, InFlight, ScheduledEvent};
use super::node_state::{NodeFlag, NodeState};
use super::paused_nodes::{PausedNode, PausedNodes};
use super::setup::RunSetup;
use crate::event_log::{Event, MessageInfo, MessageStep};
use crate::monitoring::{DetectorId, FailureDetector, evidence};
use crate::network::partitions::Partitions;
use crate::network::{Delivery, Link, MessageKey, MissingReason, NetworkState, SendAttempt};
use crate::node_order::{IndexPair, NodeIndex, NodeOrder};
use crate::outcome::history::{Status, StopReason};
use crate::outcome::message_counts::MessageCounts;
use crate::outcome::peak_load::PeakLoad;
use crate::outcome::{Leaders, Scorer};
use crate::protocol::payloads::Payloads;
use crate::protocol::{
    Detector, DisconnectPolicy, FaultEffect, FaultId, FullTopology, NodeId, PauseEffect,
    PauseScope, Properties, Succession,
};
use crate::run_facts::RunFacts;

/// All that the event loop and its features share.
pub(super) struct SimulationState<'a, T: FullTopology, D: Detector> {
    pub(super) topology: &'a T,
    pub(super) properties: Properties,
    pub(super) setup: &'a RunSetup<'a>,
    pub(super) now: Time,
    pub(super) agenda: Agenda<'a, T>,
    pub(super) node_order: NodeOrder,
    pub(super) node_states: Vec<NodeState>,
    pub(super) network: NetworkState<'a>,
    pub(super) payloads: Payloads<T::PayloadItem>,
    /// What nodes keep over a crash.
    pub(super) disks: BTreeMap<NodeId, Vec<u8>>,
    pub(super) faults: ActiveFaults<'a, T>,
    pub(super) facts: RunFacts,
    /// The present leaders, if nodes elect one.
    pub(super) leaders: Option<Leaders>,
    pub(super) succession: Succession,
    /// At least one. All receive the same heartbeats.
    pub(super) detectors: Vec<FailureDetector<D>>,
    pub(super) counters: Counters,
    pub(super) optimizations: Optimizations,
}

/// What is wrong with nodes at present. These are maps, because nearly all nodes are healthy. For a
/// healthy node, the event loop only reads its flags in [`NodeState`].
pub(super) struct ActiveFaults<'a, T: FullTopology> {
    /// Each fault, with the affected node.
    pub(super) by_id: BTreeMap<FaultId, (Option<NodeId>, &'a FaultEffect)>,
    pub(super) clocks: DriftingClocks,
    pub(super) paused_processes: PausedNodes<EventOf<T>>,
    pub(super) paused_applications: PausedNodes<EventOf<T>>,
    pub(super) blocked_processes: PausedNodes<EventOf<T>>,
    /// The faults by which nodes hang.
    pub(super) hangs: BTreeMap<NodeId, BTreeSet<FaultId>>,
    /// When the application of a node is ready, or was, after its most recent start.
    pub(super) ready_times: BTreeMap<NodeId, Time>,
    pub(super) absences: Absences,
}

impl<T: FullTopology> ActiveFaults<'_, T> {
    fn none() -> Self {
        ActiveFaults {
            by_id: BTreeMap::new(),
            clocks: DriftingClocks::default(),
            paused_processes: PausedNodes::new(),
            paused_applications: PausedNodes::new(),
            blocked_processes: PausedNodes::new(),
            hangs: BTreeMap::new(),
            ready_times: BTreeMap::new(),
            absences: Absences::default(),
        }
    }

    /// The nodes of which this part is paused.
    pub(super) fn paused(&mut self, scope: PauseScope) -> &mut PausedNodes<EventOf<T>> {
        match scope {
            PauseScope::Process => &mut self.paused_processes,
            PauseScope::Application => &mut self.paused_applications,
            PauseScope::Io => &mut self.blocked_processes,
        }
    }
}

/// What is counted for the results. None of it affects the run.
pub(super) struct Counters {
    pub(super) traffic: MessageCounts,
    pub(super) peak_load: PeakLoad,
    pub(super) events: u64,
    /// How many messages the fast path has counted.
    pub(super) counted_messages: u64,
    /// The length of all stretches of the fast path, summed over their links.
    pub(super) counted_link_seconds: f64,
    /// How many pairs can be watched individually.
    pairs: usize,
}

/// What only saves time. The results would be the same without it.
pub(super) struct Optimizations {
    /// Until when each node has messages in flight, by [`NodeIndex`]. Only the fast path needs
    /// that, so this is `None` in a run without it.
    pub(super) in_flight: Option<Box<[InFlightUntil]>>,
    /// Whether there is no partition, no blocked process, no event log and no load, so that a
    /// message needs no further checks.
    pub(super) delivers_directly: bool,
    /// Whether any detector can have notifications.
    pub(super) can_have_notifications: bool,
    /// Whether the state of a pair is loaded before its event. That pays if the detectors need more
    /// memory than the processor caches.
    pub(super) prefetches_pairs: bool,
    /// Whether a node is loaded before its message. That pays if nodes receive messages in random
    /// order, and do not all fit into the cache.
    pub(super) prefetches_nodes: bool,
}

/// Until when the event queue contains messages from and to a node.
#[derive(Clone, Copy, Default)]
pub(super) struct InFlightUntil {
    pub(super) sent: Time,
    pub(super) received: Time,
}

/// The scorer of each detector.
pub(super) fn scorers<D: Detector>(
    detectors: &mut [FailureDetector<D>],
) -> impl Iterator<Item = &mut Scorer> {
    detectors.iter_mut().map(|detector| &mut detector.observers.scorer)
}

/// The detector of a run in which verdicts change the nodes. Such a run cannot have a second one.
pub(super) fn single_detector<D: Detector>(
    detectors: &mut [FailureDetector<D>],
) -> &mut FailureDetector<D> {
    let [detector] = detectors else { panic!("a run with restarts or load has one detector") };
    detector
}

/// Loading state into the cache before it is needed does not pay if there is less than this.
const CACHE_BYTES: usize = 1 << 20;
/// A node of gossip or SWIM needs about a kilobyte, and the cache of one core has about a megabyte.
const NODES_IN_CACHE: u32 = 1000;

/// Lets detectors schedule their next check. A time of `None` means that they need none.
pub(super) struct Scheduler<'s, T: FullTopology> {
    queue: &'s mut Queue<EventOf<T>>,
    end: Time,
}

impl<T: FullTopology> Scheduler<'_, T> {
    #[inline(always)]
    pub(super) fn check_deadline(
        &mut self,
        detector_id: DetectorId,
        indices: IndexPair,
        time: Option<Time>,
    ) {
        if let Some(time) = time
            && time <= self.end
        {
            self.queue.push(time, ScheduledEvent::CheckDeadline(detector_id, indices));
        }
    }

    pub(super) fn check_table(
        &mut self,
        detector_id: DetectorId,
        observer: NodeIndex,
        time: Option<Time>,
    ) {
        if let Some(time) = time
            && time <= self.end
        {
            self.queue.push(time, ScheduledEvent::CheckTable(detector_id, observer));
        }
    }
}

impl<'a, T: FullTopology, D: Detector> SimulationState<'a, T, D> {
    pub(super) fn new(
        topology: &'a T,
        properties: Properties,
        setup: &'a RunSetup<'a>,
        facts: RunFacts,
        detectors: Vec<FailureDetector<D>>,
        wants_fast_path: bool,
    ) -> Self {
        let cluster = setup.cluster;

        let allows_fast_path = properties.speed.has_exchanges && setup.network.is_stable();
        // The fast path skips single messages, so an event log would miss them. It must also know
        // in advance when nodes change.
        let uses_fast_path = wants_fast_path
            && allows_fast_path
            && setup.event_filter.is_none()
            && !setup.has_unplanned_changes()
            && !detectors.iter().any(|detector| detector.observers.rejoins.has_initial_delay());

        let pairs: usize = detectors.iter().map(FailureDetector::pair_count).sum();
        let seconds_to_record =
            if setup.details.messages_by_second { setup.end.second() as usize + 1 } else { 0 };
        // The fast path counts messages before they are due, at most until the end of the run.
        let seconds_ahead = if uses_fast_path { setup.end.second() } else { 0 };
        let counters = Counters {
            traffic: MessageCounts::new(topology.message_kinds(), seconds_to_record),
            peak_load: PeakLoad::new(cluster, seconds_ahead),
            counted_messages: 0,
            counted_link_seconds: 0.0,
            events: 0,
            pairs: pairs / detectors.len(),
        };

        let table_entries =
            if properties.has_tables() { facts.followed.count(cluster.members) } else { 0 };
        let table_bytes =
            (cluster.members as usize).saturating_mul(table_entries * size_of::<u16>());
        let optimizations = Optimizations {
            in_flight: uses_fast_path
                .then(|| vec![InFlightUntil::default(); cluster.nodes() as usize].into()),
            delivers_directly: setup.event_filter.is_none() && setup.load.is_none(),
            can_have_notifications: setup.restart.is_some()
                || detectors.iter().any(|detector| detector.observers.can_notify()),
            prefetches_pairs: pairs * FailureDetector::<D>::BYTES_PER_PAIR > CACHE_BYTES,
            prefetches_nodes: properties.heartbeats.are_relayed
                && (setup.cluster.members > NODES_IN_CACHE || table_bytes > CACHE_BYTES),
        };

        let mut state = SimulationState {
            topology,
            setup,
            now: Time::ZERO,
            agenda: Agenda::new(setup.faults),
            node_order: facts.node_order.clone(),
            node_states: vec![NodeState::default(); cluster.nodes() as usize],
            network: NetworkState::new(setup.network, setup.random_streams),
            payloads: Payloads::new(),
            disks: BTreeMap::new(),
            faults: ActiveFaults::none(),
            facts,
            leaders: properties.elects_leader.then(|| Leaders::new(setup.count_from)),
            succession: Succession::default(),
            counters,
            optimizations,
            detectors,
            properties,
        };

        if allows_fast_path {
            // The fast path postpones timers, which is not possible in the ring. Starting the ring
            // before any node has set a timer keeps it empty.
            state.agenda.periodic_timers.start();
        }
        state
    }

    /// The nodes that watch a subject now.
    pub(super) fn current_observers_of(&self, subject: NodeIndex) -> Vec<NodeId> {
        // The topology tells all detectors the same, and each keeps it with the state of the pair.
        // A further copy for the run would need memory for every pair.
        self.detectors[0].current_observers_of(subject)
    }

    /// The observers that count in the results for a subject.
    pub(super) fn observers_of(&self, subject: NodeId) -> Vec<NodeId> {
        match self.properties.counted_observers(self.setup.cluster, subject) {
            None => self.current_observers_of(self.node_order.index_of(subject)),
            Some(ranges) => {
                ranges.into_iter().flatten().map(NodeId).filter(|node| *node != subject).collect()
            }
        }
    }

    /// In how many pairs `node` is the observer or the subject, while the other node is up. Only
    /// pairs whose opinions count in the results are included. Zero if the results only count the
    /// current observers; see [`Properties::counted_observers`].
    pub(super) fn counted_pairs_of(&self, node: NodeId) -> u64 {
        let properties = &self.properties;
        let cluster = self.setup.cluster;
        let is_up = |other: &u32| {
            let node_index = self.node_order.index_of(NodeId(*other));
            *other != node.0 && self.node_states[node_index].is_up()
        };

        let mut count = properties.counted_subjects(cluster, node).filter(is_up).count();
        if cluster.is_member(node)
            && let Some(observers) = properties.counted_observers(cluster, node)
        {
            count += observers.into_iter().flatten().filter(is_up).count();
        }
        count as u64
    }

    /// Whether a message waits while the application of its receiver is paused.
    pub(super) fn needs_application(&self, message: &T::Message) -> bool {
        self.properties.process.application_message == Some(T::message_kind(message))
    }

    /// Whether the application of a node is still starting.
    #[inline]
    pub(super) fn is_starting(&self, node_index: NodeIndex) -> bool {
        self.faults.by_id.contains_key(&FaultId::Startup(self.node_order.node_at(node_index)))
    }

    /// The generation of a node, or `None` if it is down.
    pub(super) fn generation_if_up(&self, node_index: NodeIndex) -> Option<u32> {
        let node_state = &self.node_states[node_index];
        node_state.is_up().then(|| node_state.generation())
    }

    #[inline]
    pub(super) fn is_paused(&self, node_index: NodeIndex) -> bool {
        !self.faults.paused_processes.is_empty()
            && self.node_states[node_index].has(NodeFlag::Paused)
    }

    /// If the process is paused, delays an event until it resumes and returns true.
    #[inline]
    pub(super) fn delay_if_paused(&mut self, node_index: NodeIndex, event: EventOf<T>) -> bool {
        let is_paused = self.is_paused(node_index);
        if is_paused {
            self.faults.paused_processes.delay(node_index, event, self.now);
        }
        is_paused
    }

    /// If the process is paused or cannot send and receive, delays an event and returns true.
    pub(super) fn delay_io(&mut self, node_index: NodeIndex, event: EventOf<T>) -> bool {
        let Some(scope) = self.node_states[node_index].stops_io() else { return false };
        self.delay(node_index, scope, event);
        true
    }

    /// Delays an event until this part of a node resumes.
    #[inline]
    pub(super) fn delay(&mut self, node_index: NodeIndex, scope: PauseScope, event: EventOf<T>) {
        self.faults.paused(scope).delay(node_index, event, self.now);
    }

    /// Must be called when a partition or a pause has begun or ended.
    pub(super) fn update_optimizations(&mut self) {
        let none_is_blocked = self.faults.blocked_processes.is_empty();
        self.optimizations.delivers_directly = none_is_blocked
            && self.partitions().is_empty()
            && self.setup.event_filter.is_none()
            && self.setup.load.is_none();

        // A paused or blocked process remembers its missed timers by their positions in the ring.
        self.agenda.periodic_timers.keeps_positions =
            !none_is_blocked || !self.faults.paused_processes.is_empty();
    }

    /// How long a span on the clock of a node takes in true time.
    pub(super) fn real_duration(&self, node_index: NodeIndex, span: Span) -> Span {
        span.at_rate(self.faults.clocks.rate(node_index))
    }

    /// The active network partitions.
    #[inline]
    pub(super) fn partitions(&self) -> Ref<'_, Partitions> {
        self.facts.partitions.borrow()
    }

    /// The detectors, and a way to schedule their checks.
    #[inline(always)]
    pub(super) fn detectors_and_scheduler(
        &mut self,
    ) -> (&mut [FailureDetector<D>], Scheduler<'_, T>) {
        let SimulationState { detectors, agenda, setup, .. } = self;
        (detectors, Scheduler { queue: &mut agenda.queue, end: setup.end })
    }

    /// A detector checks the deadline of a pair.
    #[inline(always)]
    pub(super) fn check_deadline(&mut self, detector_id: DetectorId, indices: IndexPair) {
        let now = self.now;
        let (detectors, mut scheduler) = self.detectors_and_scheduler();
        let next = detectors[detector_id.index()].check_deadline(indices, now);
        scheduler.check_deadline(detector_id, indices, next);
    }

    /// Calls `tell` with each detector, the pair and the present time. If `tell` returns a time,
    /// the deadline of the pair is checked then.
    #[inline(always)]
    pub(super) fn tell_detectors(
        &mut self,
        pair: IndexPair,
        tell: impl Fn(&mut FailureDetector<D>, IndexPair, Time) -> Option<Time>,
    ) {
        let now = self.now;
        let (detectors, mut scheduler) = self.detectors_and_scheduler();
        for detector in detectors {
            let check = tell(detector, pair, now);
            scheduler.check_deadline(detector.id, pair, check);
        }
    }

    /// An observer suspects a subject whose connection has ended at `closed_at`.
    pub(super) fn suspect_at_once(&mut self, pair: IndexPair, closed_at: Time) {
        self.tell_detectors(pair, |detector, pair, now| {
            detector.connection_closed(pair, closed_at, now)
        });
    }

    /// A detector checks the table of an observer.
    pub(super) fn check_table(&mut self, detector_id: DetectorId, observer: NodeIndex) {
        // If the observer is leaving, the others no longer talk to it, and silence means nothing.
        if self.faults.absences.contains(self.node_order.node_at(observer)) {
            return;
        }
        let now = self.now;
        let (detectors, mut scheduler) = self.detectors_and_scheduler();
        let FailureDetector { tables, observers, .. } = &mut detectors[detector_id.index()];
        let next = tables.check(observers, observer, now);
        scheduler.check_table(detector_id, observer, next);
    }

    /// Tells the fast path that a message between these nodes is in flight until `time`.
    #[inline(always)]
    pub(super) fn record_in_flight(&mut self, from: NodeIndex, to: NodeIndex, time: Time) {
        if let Some(in_flight) = &mut self.optimizations.in_flight {
            let sent = &mut in_flight[from.as_usize()].sent;
            *sent = time.max(*sent);
            let received = &mut in_flight[to.as_usize()].received;
            *received = time.max(*received);
        }
    }

    /// Records an event, if this run records events.
    #[inline]
    pub(super) fn log(&mut self, event: Event) {
        self.facts.log(self.now, event);
    }

    /// The share of the run that is done. The fast path can be ahead of the clock.
    pub(super) fn share_done(&self) -> f64 {
        let counted = self.counters.counted_link_seconds / self.counters.pairs.max(1) as f64;
        (self.now.seconds().max(counted) / self.setup.end.seconds()).min(1.0)
    }

    /// Moves the clock to the next event.
    #[inline]
    pub(super) fn advance(&mut self, now: Time) {
        assert!(now >= self.now, "time ran backwards");
        self.now = now;
        self.counters.events += 1;
    }

    /// Schedules an event, unless it is due after the end of the run.
    #[inline]
    pub(super) fn schedule(&mut self, time: Time, event: EventOf<T>) {
        if time <= self.setup.end {
            self.agenda.queue.push(time, event);
        }
    }

    // Messages: counting and logging them, and telling the detectors of those that go missing.

    /// Whether the warm-up is over.
    #[inline]
    pub(super) fn is_measuring(&self) -> bool {
        self.now >= self.setup.count_from
    }

    #[inline(always)]
    pub(super) fn bytes_of(&self, message: &T::Message) -> u64 {
        self.properties.heartbeats.bytes + self.topology.extra_bytes(message)
    }

    /// The size that decides whether a message arrives. A message with a TCP connection of its own
    /// counts as one packet.
    #[inline(always)]
    pub(super) fn bytes_on_link(&self, message: &T::Message) -> u64 {
        if T::has_own_connection(message) {
            SendAttempt::ONE_PACKET
        } else {
            self.bytes_of(message)
        }
    }

    /// Counts `count` messages of `bytes` each, if their sender and receiver are in different
    /// regions.
    #[inline]
    pub(super) fn count_between_regions(&mut self, ends: [NodeIndex; 2], count: u64, bytes: u64) {
        if !self.setup.network.regions.is_empty()
            && self.is_measuring()
            && self.network.is_between_regions(ends.map(|end| self.node_order.node_at(end)))
        {
            self.counters.traffic.between_regions += count;
            self.counters.traffic.bytes_between_regions += count * bytes;
        }
    }

    /// Counts that a node sends or receives `messages` messages at each of the `times`.
    /// `extra_bytes` is how much the messages of one time together exceed the usual size.
    #[inline(always)]
    pub(super) fn count_load(
        &mut self,
        node: NodeIndex,
        times: &[Time],
        messages: u32,
        extra_bytes: u64,
    ) {
        let state = &mut self.node_states[node];
        state.message_count += times.len() as u64 * u64::from(messages);
        state.extra_bytes += times.len() as u64 * extra_bytes;
        self.counters.peak_load.count(node, times, messages);
    }

    /// Records what happens to a message, if this run records events.
    #[inline(always)]
    pub(super) fn log_message(
        &mut self,
        channel: u8,
        in_flight: &InFlight<T::Message>,
        step: MessageStep,
    ) {
        if self.facts.records_events() {
            self.record_message(channel, in_flight, step);
        }
    }

    #[cold]
    fn record_message(&mut self, channel: u8, in_flight: &InFlight<T::Message>, step: MessageStep) {
        let [from, to] = self.sender_and_receiver(in_flight);
        let kinds = self.counters.traffic.kinds;
        let kind = kinds.get(T::message_kind(&in_flight.message)).copied().unwrap_or_default();
        let number = T::number_of(&in_flight.message);
        let message = MessageInfo { from, to, kind, sent: in_flight.sent.0, channel, number };

        // When a refusal comes back, the id of the payload may already belong to another one.
        let packet = match T::payload_of(&in_flight.message) {
            Some(id) if step != MessageStep::ConnectionRefused => T::text_of(self.payloads.get(id)),
            _ => None,
        };
        self.log(Event::Message { message, step, packet });
    }

    pub(super) fn drop_at_partition(&mut self, in_flight: &InFlight<T::Message>) {
        if self.is_measuring() {
            self.counters.traffic.blocked[T::message_kind(&in_flight.message)] += 1;
        }
        self.report_missing(in_flight, MissingReason::Blocked);
        self.release_payload(in_flight);
    }

    /// A message waits for a process, or for a part of it, to resume.
    pub(super) fn wait_for_paused_receiver(
        &mut self,
        channel: u8,
        in_flight: InFlight<T::Message>,
        scope: PauseScope,
    ) {
        self.delay(in_flight.to, scope, ScheduledEvent::Arrival { channel, in_flight });
        self.report_missing(&in_flight, MissingReason::ReceiverPaused);
        self.log_message(channel, &in_flight, MessageStep::ReceiverPaused);
    }

    /// Tells the detectors why a message is lost or late. That can explain a wrong opinion.
    pub(super) fn report_missing(
        &mut self,
        in_flight: &InFlight<T::Message>,
        reason: MissingReason,
    ) {
        let InFlight { from, to, sent, .. } = *in_flight;
        for detector in &mut self.detectors {
            evidence::message_missing(detector, from, to, reason, sent.0);
        }
    }

    /// A message is lost, or no process receives it.
    pub(super) fn lose_message(&mut self, in_flight: &InFlight<T::Message>) {
        if self.is_measuring() {
            self.counters.traffic.lost[T::message_kind(&in_flight.message)] += 1;
        }
        self.release_payload(in_flight);
    }

    /// A message that had arrived is lost before the node reads it.
    pub(super) fn discard_unread(&mut self, channel: u8, in_flight: &InFlight<T::Message>) {
        self.log_message(channel, in_flight, MessageStep::DiscardedUnread);
        self.lose_message(in_flight);
    }

    #[inline]
    pub(super) fn release_payload(&mut self, in_flight: &InFlight<T::Message>) {
        if let Some(payload_id) = T::payload_of(&in_flight.message) {
            self.payloads.release(payload_id);
        }
    }

    /// The host of a crashed process answers "connection refused".
    pub(super) fn send_refusal(&mut self, in_flight: InFlight<T::Message>) {
        if self.setup.network.connections.on_disconnect == DisconnectPolicy::Probe {
            return; // The sender keeps trying to connect.
        }

        // The answer travels in the opposite direction.
        let [sender, refuser] = self.sender_and_receiver(&in_flight);
        if self.partitions().blocks(refuser, sender) {
            return;
        }

        let link = self.link(in_flight.to, in_flight.from);
        let message_key =
            MessageKey { time: self.now, kind: T::message_kind(&in_flight.message), position: 0 };
        let attempt = SendAttempt {
            ends: [refuser, sender],
            link,
            channel: 0,
            previous_attempts: 0,
            bytes: SendAttempt::ONE_PACKET,
        };
        if let Delivery::Arrives(delay) = self.network.attempt(attempt, message_key) {
            self.record_in_flight(in_flight.to, in_flight.from, self.now + delay);
            self.schedule(self.now + delay, ScheduledEvent::ConnectionRefused(in_flight));
        }
    }

    #[inline]
    pub(super) fn sender_and_receiver(&self, in_flight: &InFlight<T::Message>) -> [NodeId; 2] {
        [self.node_order.node_at(in_flight.from), self.node_order.node_at(in_flight.to)]
    }

    #[inline]
    pub(super) fn link(&self, from: NodeIndex, to: NodeIndex) -> Link {
        Link {
            from: self.node_order.random_stream_id(from),
            to: self.node_order.random_stream_id(to),
        }
    }

    // Faults: what they change in this state. The event loop handles their further consequences.

    /// A pause fault starts. Returns true if it pauses a node that was running.
    pub(super) fn pause(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        pause: PauseEffect,
    ) -> bool {
        let node_state = &mut self.node_states[node_index];
        if node_state.has(NodeFlag::Down) {
            return false;
        }

        let was_running = !node_state.has(pause.scope.into());
        node_state.set(pause.scope.into(), true);
        self.faults.paused(pause.scope).pause(node_index, fault_id, pause, self.now);
        self.update_optimizations();
        was_running
    }

    /// A pause fault ends. Returns the delayed events if the node resumes, because no other pause
    /// is active.
    pub(super) fn end_pause(
        &mut self,
        node_index: NodeIndex,
        fault_id: FaultId,
        scope: PauseScope,
    ) -> Option<PausedNode<EventOf<T>>> {
        let mut paused_node = self.faults.paused(scope).resume(node_index, fault_id)?;
        if scope == PauseScope::Io {
            // If the whole process is paused, too, the events go on waiting for that pause.
            self.faults.paused_processes.take_over(node_index, &mut paused_node);
        }

        self.node_states[node_index].set(scope.into(), false);
        self.update_optimizations();
        if scope == PauseScope::Process {
            for detector in &mut self.detectors {
                detector.observers.pause_guards.observer_resumed(
                    node_index,
                    paused_node.since,
                    self.now,
                );
            }
        }
        Some(paused_node)
    }

    /// Tells the scorers that a pause begins or ends, so that they can name it as the cause of a
    /// false positive. A pause of the application only counts if heartbeats need the application.
    pub(super) fn record_pause(&mut self, node: NodeId, scope: PauseScope, is_paused: bool) {
        if scope == PauseScope::Application && !self.properties.process.needs_application() {
            return;
        }
        for detector in &mut self.detectors {
            if let Some(recent_faults) = &mut detector.observers.scorer.recent_faults {
                recent_faults.set_paused(node, is_paused, self.now);
            }
        }
    }

    /// A paused node delays or skips something that it should do now.
    pub(super) fn action_delayed(&mut self, node_index: NodeIndex) {
        for detector in &mut self.detectors {
            evidence::action_delayed(detector, node_index, self.now);
        }
        self.log(Event::ActionDelayed(self.node_order.node_at(node_index)));
    }

    /// Records that a fault begins or ends in the history, from which the results of clients are
    /// calculated. Slow processing and clock drift do not affect clients, and are left out.
    pub(super) fn add_to_history(
        &mut self,
        id: FaultId,
        node: Option<NodeId>,
        effect: &FaultEffect,
        begins: bool,
    ) {
        if !self.setup.needs_history() {
            return;
        }

        for scorer in scorers(&mut self.detectors) {
            match (effect, node) {
                (&FaultEffect::Crash { refuses_connections }, Some(node)) => {
                    let reason = match self.faults.absences.of(node) {
                        Some(absence) if absence.has_left => StopReason::Left,
                        Some(_) => StopReason::NotJoined,
                        None if scorer.restarts.is_killed_by_mistake(node) => {
                            StopReason::FalsePositive
                        }
                        None => StopReason::Failure,
                    };
                    let status = Status::Crashed { refuses_connections, reason };
                    scorer.record(node, status, begins, self.now);
                }
                (FaultEffect::Hang, Some(node)) => {
                    scorer.record(node, Status::Hung, begins, self.now)
                }
                (FaultEffect::Pause(pause), Some(node)) => {
                    scorer.record(node, Status::Paused(pause.scope), begins, self.now)
                }
                (&FaultEffect::Surge { factor }, _) => {
                    let Some(history) = &mut scorer.history else { continue };
                    history.note_surge(id, factor, self.now);
                }
                // Clients do not use the channels of the heartbeats.
                _ if effect.channel().is_some() => (),
                (FaultEffect::Partition(partition), _) => {
                    let Some(history) = &mut scorer.history else { continue };
                    history.note_partition(id, partition, node, self.now);
                    // Clients are with the nodes that reach all others, if there are any.
                    if !partition.is_partial(self.setup.cluster.nodes()) {
                        for node in partition.cut_off(node) {
                            scorer.record(node, Status::CutOff, begins, self.now);
                        }
                    }
                }
                (FaultEffect::Degradation(degradation), _) => {
                    let Some(history) = &mut scorer.history else { continue };
                    history.note_degradation(id, degradation, node, self.now);
                    for node in degradation.nodes(node) {
                        scorer.record(node, Status::Degraded(id), begins, self.now);
                    }
                }
                _ => (),
            }
        }
    }

    /// A hang starts. Returns true if the node was up and did not hang already.
    pub(super) fn hang(&mut self, node_index: NodeIndex, fault_id: FaultId) -> bool {
        if !self.node_states[node_index].is_up() {
            return false;
        }

        // A hang works like a pause of the application. But it counts as a failure.
        let pause = PauseEffect { scope: PauseScope::Application, on_resume: None };
        self.pause(node_index, fault_id, pause);
        let hangs = self.faults.hangs.entry(self.node_order.node_at(node_index)).or_default();
        hangs.insert(fault_id);
        hangs.len() == 1
    }

    /// A hang begins or ends. If the application of a member also runs its protocol, the hang
    /// *freezes* the member: its whole protocol stops. This tells the leaders and the scorers.
    pub(super) fn set_frozen(&mut self, node: NodeId, is_frozen: bool) {
        if !self.properties.process.application_sends || !self.setup.cluster.is_member(node) {
            return;
        }
        if let Some(leaders) = &mut self.leaders {
            leaders.set_frozen(node, is_frozen, self.now);
        }
        for scorer in scorers(&mut self.detectors) {
            scorer.set_frozen(node, is_frozen, self.now);
        }
    }

    /// A fault begins to change the rate of a clock by `ppm`, or ends if that is `None`. Timers
    /// that are already set do not move.
    pub(super) fn set_drift(&mut self, node_index: NodeIndex, fault_id: FaultId, ppm: Option<f64>) {
        let drifts = self.faults.clocks.set_drift(node_index, fault_id, ppm);
        self.node_states[node_index].set(NodeFlag::ClockDrifts, drifts);
        let rate = self.faults.clocks.rate(node_index);

        // Deadlines follow the clock of their observer, so a check can be due earlier now.
        let now = self.now;
        let is_up = self.node_states[node_index].is_up();
        let (detectors, mut scheduler) = self.detectors_and_scheduler();
        for detector in detectors {
            for (indices, time) in detector.set_clock_rate(node_index, rate, now) {
                scheduler.check_deadline(detector.id, indices, Some(time));
            }
            // A node that is down keeps its table, but must not check it.
            if is_up {
                let check = detector.tables.reschedule_check(&detector.observers, node_index, now);
                scheduler.check_table(detector.id, node_index, check);
            }
        }
    }
}
