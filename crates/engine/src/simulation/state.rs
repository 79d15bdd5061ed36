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
use super::events::{EventOf, ScheduledEvent};
use super::node_state::{NodeFlag, NodeState};
use super::paused_nodes::PausedNodes;
use super::setup::RunSetup;
use crate::event_log::Event;
use crate::monitoring::{DetectorId, FailureDetector};
use crate::network::NetworkState;
use crate::network::partitions::Partitions;
use crate::node_order::{IndexPair, NodeIndex, NodeOrder};
use crate::outcome::message_counts::MessageCounts;
use crate::outcome::peak_load::PeakLoad;
use crate::outcome::{Leaders, Scorer};
use crate::protocol::payloads::Payloads;
use crate::protocol::{
    Detector, FaultEffect, FaultId, FullTopology, NodeId, PauseScope, Properties, Succession,
};
use crate::run_facts::RunFacts;

/// The state of a simulation, except what the nodes themselves remember.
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
    pub(super) savings: Savings,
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
    /// When the last start of an application ends.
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
    /// The length of all its stretches, summed over their links.
    pub(super) counted_link_seconds: f64,
    /// How many pairs can be watched individually.
    pairs: usize,
}

/// What only saves time. The results would be the same without it.
pub(super) struct Savings {
    /// By node, for the fast path. `None` if all messages go through the event queue.
    pub(super) in_flight: Option<Box<[InFlightUntil]>>,
    /// Whether there is no partition, no blocked process, no event log and no load, so that a
    /// message needs no further checks.
    pub(super) delivers_directly: bool,
    /// Whether any detector can have notifications.
    pub(super) can_have_notifications: bool,
    /// Whether the detectors need more memory than the processor caches.
    pub(super) prefetches_pairs: bool,
    /// The same for nodes that receive messages in random order.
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
pub(super) fn only<D: Detector>(detectors: &mut [FailureDetector<D>]) -> &mut FailureDetector<D> {
    let [detector] = detectors else { panic!("a run with restarts or load has one detector") };
    detector
}

/// Loading state into the cache before it is needed does not pay if there is less than this.
const CACHE_BYTES: usize = 1 << 20;
/// A node of gossip or SWIM needs about a kilobyte, and the cache of one core has about a megabyte.
const NODES_IN_CACHE: u32 = 1000;

/// Lets detectors schedule their next check.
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
        uses_fast_path: bool,
    ) -> Self {
        let cluster = setup.cluster;
        let seconds =
            if setup.details.messages_by_second { setup.end.second() as usize + 1 } else { 0 };
        let table_entries =
            if properties.has_tables() { facts.followed.count(cluster.members) } else { 0 };
        let table_bytes =
            (cluster.members as usize).saturating_mul(table_entries * size_of::<u16>());

        // The fast path skips single messages, so it cannot serve a log of them. And it must know
        // in advance when nodes change.
        let allows_fast_path = properties.speed.has_exchanges && setup.network.is_stable();
        let uses_fast_path = uses_fast_path
            && allows_fast_path
            && setup.event_filter.is_none()
            && !setup.has_unplanned_changes()
            && !detectors.iter().any(|detector| detector.observers.rejoins.has_initial_delay());

        let pairs: usize = detectors.iter().map(FailureDetector::pair_count).sum();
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
            counters: Counters {
                traffic: MessageCounts::new(topology.message_kinds(), seconds),
                peak_load: PeakLoad::new(
                    cluster,
                    if uses_fast_path { setup.end.second() } else { 0 },
                ),
                counted_messages: 0,
                counted_link_seconds: 0.0,
                events: 0,
                pairs: pairs / detectors.len(),
            },
            savings: Savings {
                in_flight: uses_fast_path
                    .then(|| vec![InFlightUntil::default(); cluster.nodes() as usize].into()),
                delivers_directly: setup.event_filter.is_none() && setup.load.is_none(),
                can_have_notifications: setup.restart.is_some()
                    || detectors.iter().any(|detector| detector.observers.can_notify()),
                prefetches_pairs: pairs * FailureDetector::<D>::BYTES_PER_PAIR > CACHE_BYTES,
                prefetches_nodes: properties.heartbeats.are_relayed
                    && (setup.cluster.members > NODES_IN_CACHE || table_bytes > CACHE_BYTES),
            },
            detectors,
            properties,
        };

        if allows_fast_path {
            // Timers in the ring cannot be postponed, so it stays empty.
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

    /// How many pairs count in the results that consist of `node` and another node that is up. Zero
    /// if only current observers count.
    pub(super) fn counted_pairs_of(&self, node: NodeId) -> u64 {
        let (properties, cluster) = (&self.properties, self.setup.cluster);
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

    /// The same for input and output, which also wait while they are blocked.
    pub(super) fn delay_io(&mut self, node_index: NodeIndex, event: EventOf<T>) -> bool {
        let scope = self.node_states[node_index].stops_io();
        scope
            .inspect(|scope| self.faults.paused(*scope).delay(node_index, event, self.now))
            .is_some()
    }

    /// A partition, a pause of the process or of its input and output has begun or ended.
    pub(super) fn update_savings(&mut self) {
        let none_is_blocked = self.faults.blocked_processes.is_empty();
        self.savings.delivers_directly = none_is_blocked
            && self.partitions().is_empty()
            && self.setup.event_filter.is_none()
            && self.setup.load.is_none();
        self.agenda.periodic_timers.keeps_positions =
            !(none_is_blocked && self.faults.paused_processes.is_empty());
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

    /// Tells each detector some news of a pair, and schedules the check that it asks for.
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
        // The others no longer talk to a node that leaves, so their silence says nothing.
        if self.faults.absences.contains(self.node_order.node_at(observer)) {
            return;
        }
        let now = self.now;
        let (detectors, mut scheduler) = self.detectors_and_scheduler();
        let FailureDetector { tables, observers, .. } = &mut detectors[detector_id.index()];
        let next = tables.check(observers, observer, now);
        scheduler.check_table(detector_id, observer, next);
    }

    /// Remembers that the event queue contains a message until `time`.
    #[inline(always)]
    pub(super) fn note_in_flight(&mut self, from: NodeIndex, to: NodeIndex, time: Time) {
        if let Some(in_flight) = &mut self.savings.in_flight {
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
}
