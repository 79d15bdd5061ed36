//! The fast path: counts heartbeats that cannot change an opinion, instead of sending them through
//! the event queue.
//!
//! Latency and packet loss depend only on the link and the send time, and all faults are planned
//! before the run. So when a heartbeat timer expires, the next rounds of its [`Exchange`] can be
//! calculated at once. A round is counted if:
//!
//! - no fault of its nodes or links starts or ends before it is over,
//! - each of its messages is a single packet,
//! - no other message of the exchange is in flight,
//! - none of its messages is lost, and all arrive before any timeout expires.
//!
//! The timer is then set to the first round that was not counted. All results are the same as
//! without the fast path: `tests/suite/generated/shortcuts.rs` compares them.
//!
//! A formula for a whole quiet period would be faster still, but only right on average. Here each
//! message has the latency that it would have had in the queue. So equal digests show that the
//! shortcut is right, without any statistics.

mod interference;
mod stretch;

use super::node_state::NodeFlag;
use super::state::{Savings, SimulationState};
use super::{EventLoop, EventOf, RunSetup, ScheduledEvent};
use crate::base::units::time::{Span, Time};
use crate::engine::monitoring::{FailureDetector, IndexPair};
use crate::engine::network::tcp::{CONTROL_KIND, Direction};
use crate::engine::network::{StableLink, Transport};
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::protocol::cluster::NodeId;
use crate::engine::protocol::exchange::{
    ClusterView, Exchange, ReceiverTimes, ReplyMeaning, RoundDeadline, RoundTimes,
};
use crate::engine::protocol::rng::RandomPurpose;
use crate::engine::protocol::{Detector, FullTopology, Properties};
use interference::{FaultTimes, InFlightUntil};
use stretch::{QuietLink, RoundStart, Stretch};

/// Rounds are calculated in batches that grow by this factor. Little is wasted if a stretch turns
/// out to be short.
const BATCH_GROWTH: usize = 16;
/// The most rounds in a batch, summed over all receivers.
const MAX_BATCH: usize = 1024;
/// A stretch ends after this many batches, so that a run can report its progress.
const MAX_BATCHES: usize = 32;
/// After repeated failures, the fast path is tried only once in this many rounds. With a prime
/// number, each monitor that probes a member gets its turn.
const RETRY_EVERY: u8 = 17;

/// The state of the fast path.
pub(super) struct FastPath<'a> {
    fault_times: FaultTimes,
    /// By node.
    in_flight: Vec<InFlightUntil>,
    /// By member: how many of its rounds in a row went through the event queue.
    uncounted_rounds: Vec<u8>,
    /// The shortest timeout, if all detectors have a fixed one.
    fixed_timeout: Option<Span>,
    /// No detector ignores a heartbeat that travels at most this long.
    max_latency: Span,
    /// How many messages were counted.
    pub(super) messages: u64,
    /// The length of all stretches, summed over their links.
    pub(super) link_seconds: f64,
    // Buffers for the current stretch.
    receivers: Vec<NodeId>,
    links: Vec<QuietLink<'a>>,
    rounds: RoundTimes,
}

impl FastPath<'_> {
    pub(super) const BYTES_PER_NODE: usize = size_of::<InFlightUntil>() + size_of::<u8>();

    pub(super) fn new<D: Detector>(
        setup: &RunSetup<'_>,
        properties: &Properties,
        node_order: &NodeOrder,
        detectors: &[FailureDetector<D>],
    ) -> Self {
        let nodes = setup.cluster.nodes() as usize;
        FastPath {
            fault_times: FaultTimes::new(setup.faults, node_order, properties),
            in_flight: vec![InFlightUntil::default(); nodes],
            uncounted_rounds: vec![0; nodes],
            // `None` is less than any timeout.
            fixed_timeout: detectors.iter().map(FailureDetector::fixed_timeout).min().flatten(),
            max_latency: detectors
                .iter()
                .map(FailureDetector::max_latency)
                .fold(Span::LONGEST, Span::min),
            messages: 0,
            link_seconds: 0.0,
            receivers: Vec::new(),
            links: Vec::new(),
            rounds: RoundTimes::default(),
        }
    }
}

impl<'a, T: FullTopology, D: Detector> EventLoop<'a, T, D> {
    /// If the event is a timer whose rounds can be counted, counts them, sets the timer again and
    /// returns true.
    #[inline(always)]
    pub(super) fn try_fast_path(&mut self, event: &EventOf<T>) -> bool {
        matches!(event, ScheduledEvent::Timer { .. } | ScheduledEvent::PeriodicTimer(_))
            && self.state.shortcuts.fast_path.is_some()
            && self.skip_timer(*event).is_some()
    }

    #[inline(never)]
    fn skip_timer(&mut self, mut event: EventOf<T>) -> Option<()> {
        let (sender, generation, timer) = match event {
            ScheduledEvent::Timer { node_index, generation, timer } => {
                (node_index, generation, timer)
            }
            ScheduledEvent::PeriodicTimer(number) => {
                let periodic = self.state.agenda.periodic_timers.separate_timer(number);
                (periodic.node_index, periodic.generation, periodic.timer)
            }
            _ => return None,
        };
        if self.state.generation_if_up(sender) != Some(generation)
            || !self.state.is_unaffected_by_faults(sender)
        {
            return None;
        }
        let mut exchange = self.exchange(sender, timer)?;
        let bytes = self.state.properties.heartbeats.bytes + exchange.extra_bytes;
        if bytes > u64::from(self.state.setup.network.mtu) {
            return None;
        }
        if let ScheduledEvent::PeriodicTimer(_) = event {
            exchange.due = self.state.now;
        }
        let mut fast_path = self.state.shortcuts.fast_path.take()?;
        let next = self.count_with_backoff(&mut fast_path, sender, exchange);
        self.state.shortcuts.fast_path = Some(fast_path);
        let RoundStart { time, due } = next?;
        if let ScheduledEvent::Timer { timer, .. } = &mut event {
            *timer = self.topology.postpone(&mut self.nodes[sender.as_usize()], *timer, due);
        }
        self.state.schedule(time, event);
        Some(())
    }

    /// Asks the topology which exchange a timer starts.
    fn exchange(&mut self, sender: NodeIndex, timer: T::Timer) -> Option<Exchange> {
        let SimulationState {
            shortcuts: Savings { fast_path, .. },
            node_order,
            node_states,
            setup,
            now,
            ..
        } = &mut self.state;
        let state_of = |node| {
            let index = node_order.index_of(node).as_usize();
            node_states[index].is_up().then(|| &self.nodes[index])
        };
        let (me, state) = (node_order.node_at(sender), &self.nodes[sender.as_usize()]);
        let view =
            ClusterView { me, state, state_of: &state_of, cluster: setup.cluster, now: *now };
        let receivers = &mut fast_path.as_mut()?.receivers;
        receivers.clear();
        self.topology.exchange(&view, timer, receivers)
    }

    /// Counts a stretch. Tries less often where that keeps failing, for example with high packet
    /// loss.
    fn count_with_backoff(
        &mut self,
        fast_path: &mut FastPath<'a>,
        sender: NodeIndex,
        exchange: Exchange,
    ) -> Option<RoundStart> {
        let member = if self.state.node_order.is_member(sender) {
            sender
        } else {
            self.state.node_order.index_of(exchange.jitter_of)
        };
        let uncounted = fast_path.uncounted_rounds[member.as_usize()];
        let is_worth_trying = uncounted < RETRY_EVERY / 4 || uncounted.is_multiple_of(RETRY_EVERY);
        let next =
            is_worth_trying.then(|| self.count_stretch(fast_path, sender, exchange)).flatten();
        let worthwhile = (self.state.now + exchange.period.interval.times(4))
            .min(self.state.counters.peak_load.horizon(self.state.now));
        let is_long = next.is_some_and(|next| next.time >= worthwhile);
        fast_path.uncounted_rounds[member.as_usize()] =
            if is_long { 0 } else { uncounted.wrapping_add(1) };
        next
    }

    /// Counts as many rounds as possible. Returns the start of the next one, or `None` if none was
    /// counted.
    fn count_stretch(
        &mut self,
        fast_path: &mut FastPath<'a>,
        sender: NodeIndex,
        exchange: Exchange,
    ) -> Option<RoundStart> {
        let mut stretch = self.state.find_stretch(fast_path, sender, exchange)?;
        let FastPath { links, rounds, .. } = fast_path;
        let mut batch = 1;
        for _ in 0..MAX_BATCHES {
            batch = (batch * BATCH_GROWTH).min(MAX_BATCH.div_ceil(links.len()));
            stretch.advance(batch, links, rounds, &mut self.state.detectors);
            if rounds.sent.is_empty() {
                break;
            }
            let messages = self.state.count_messages(sender, &exchange, links, rounds);
            fast_path.messages += messages;
            self.state.counters.events += messages;
            let receivers =
                links.iter().filter(|link| link.is_up && exchange.protocol_timeout.is_some());
            for node in receivers.map(|link| link.receiver).chain([sender]) {
                let mut context = self.state.node_context(node);
                self.topology.on_rounds_counted(
                    &mut self.nodes[node.as_usize()],
                    &mut context,
                    rounds,
                );
            }
            if rounds.sent.len() < batch || stretch.next.time >= stretch.until {
                break;
            }
        }
        let (detectors, _, mut scheduler) = self.state.detectors_and_scheduler();
        for (quiet, arrived) in links.iter().filter_map(|link| link.pair.zip(link.last_heartbeat)) {
            for detector in &mut *detectors {
                scheduler.check_deadline(
                    detector.id,
                    quiet.pair,
                    detector.check_after_counting(quiet, arrived),
                );
            }
        }
        let length = stretch.next.time - self.state.now;
        fast_path.link_seconds += length.seconds() * links.len() as f64;
        (length > Span::ZERO).then_some(stretch.next)
    }
}

impl<'a, T: FullTopology, D: Detector> SimulationState<'a, T, D> {
    /// Remembers that the event queue contains a message until `time`.
    #[inline(always)]
    pub(super) fn note_in_flight(&mut self, from: NodeIndex, to: NodeIndex, time: Time) {
        if let Some(fast_path) = &mut self.shortcuts.fast_path {
            let sent = &mut fast_path.in_flight[from.as_usize()].sent;
            *sent = time.max(*sent);
            let received = &mut fast_path.in_flight[to.as_usize()].received;
            *received = time.max(*received);
        }
    }

    /// Whether no fault affects how a node sends and receives.
    fn is_unaffected_by_faults(&self, node: NodeIndex) -> bool {
        let mut node_state = self.node_states[node.as_usize()];
        if !self.properties.process.needs_application() {
            node_state.set(NodeFlag::ApplicationPaused, false);
        }
        node_state.is_unimpaired()
    }

    /// The stretch that begins now, if all links of the exchange are quiet.
    fn find_stretch(
        &self,
        fast_path: &mut FastPath<'a>,
        sender: NodeIndex,
        exchange: Exchange,
    ) -> Option<Stretch> {
        let now = self.now;
        let end =
            if self.is_measuring() { self.setup.end.just_after() } else { self.setup.count_from };
        let mut until = end
            .min(self.counters.peak_load.horizon(now))
            .min(fast_path.fault_times.next(sender, now));
        let no_deadline = RoundDeadline { first: Time::NEVER, after_previous: Span::LONGEST };
        let mut deadline = exchange.protocol_timeout.unwrap_or(no_deadline);
        deadline.after_previous =
            deadline.after_previous.min(fast_path.fixed_timeout.unwrap_or(Span::LONGEST));
        fast_path.links.clear();
        for (position, receiver) in (0..).zip(&fast_path.receivers) {
            let receiver = self.node_order.index_of(*receiver);
            let link = self.quiet_link(fast_path, [sender, receiver], &exchange, position)?;
            until = until.min(fast_path.fault_times.next(receiver, now));
            if let Some(pair) = link.pair.filter(|_| link.is_up) {
                let deadlines = self.detectors.iter().map(|detector| detector.deadline_of(pair));
                deadline.first = deadlines.fold(deadline.first, Time::min);
            }
            fast_path.links.push(link);
        }
        let (node, buffers) = (*fast_path.receivers.first()?, &mut fast_path.rounds.receivers);
        buffers.resize_with(fast_path.links.len(), || ReceiverTimes {
            node,
            arrived: Vec::new(),
            replied: Vec::new(),
        });
        buffers.iter_mut().zip(&fast_path.receivers).for_each(|(buffer, node)| buffer.node = *node);
        let jitter_stream = self.setup.cluster.random_stream_id(exchange.jitter_of);
        let timeout = exchange.reply.and_then(|reply| reply.timeout);
        Some(Stretch {
            exchange,
            jitter: self.setup.random_streams.of(RandomPurpose::Jitter).by_time(jitter_stream, 0),
            next: RoundStart { time: now, due: exchange.due },
            until,
            max_duration: fast_path.max_latency.min(timeout.unwrap_or(Span::LONGEST)),
            deadline,
            detectors_learn: fast_path.fixed_timeout.is_none(),
        })
    }

    /// The link to the receiver at this position, if it is quiet.
    fn quiet_link(
        &self,
        fast_path: &FastPath<'_>,
        [sender, receiver]: [NodeIndex; 2],
        exchange: &Exchange,
        position: u32,
    ) -> Option<QuietLink<'a>> {
        let receiver_state = &self.node_states[receiver.as_usize()];
        let is_up = receiver_state.is_up();
        if is_up && !self.is_unaffected_by_faults(receiver)
            || receiver_state.has(NodeFlag::RefusesConnections)
        {
            return None;
        }
        let is_busy = |from: NodeIndex, to: NodeIndex| {
            // A protocol with its own timeout can also be affected by messages to other nodes.
            fast_path.in_flight[from.as_usize()].sent >= self.now
                && (fast_path.in_flight[to.as_usize()].received >= self.now
                    || exchange.protocol_timeout.is_some())
        };
        if is_busy(sender, receiver) || exchange.reply.is_some() && is_busy(receiver, sender) {
            return None;
        }
        let sender_observes =
            exchange.reply.is_some_and(|reply| reply.meaning != ReplyMeaning::Acknowledgement);
        let [observer, subject] =
            if sender_observes { [sender, receiver] } else { [receiver, sender] };
        let mut pair = None;
        if is_up || sender_observes {
            for detector in &self.detectors {
                pair = Some(detector.quiet_pair(
                    &self.node_order,
                    IndexPair { observer, subject },
                    is_up,
                    self.now,
                )?);
            }
        }
        let outward = self.stable_link(sender, receiver, exchange.kind, position)?;
        let back = match exchange.reply {
            Some(reply) if is_up => Some(self.stable_link(receiver, sender, reply.kind, 0)?),
            _ => None,
        };
        let mut link = QuietLink {
            receiver,
            is_up,
            handshake: None,
            outward,
            back,
            pair,
            last_heartbeat: None,
        };
        if self.requests_need_handshake() && self.uses_tcp(sender, receiver) {
            let [syn, syn_ack] = Direction::BOTH.map(|direction| {
                let [from, to] = direction.order([sender, receiver]);
                self.stable_link(from, to, CONTROL_KIND, direction as u32)
            });
            if is_up {
                link.handshake = Some([syn?, syn_ack?]);
            } else {
                link.outward = syn?;
            }
        }
        Some(link)
    }

    fn uses_tcp(&self, from: NodeIndex, to: NodeIndex) -> bool {
        self.transit.network.transport([from, to].map(|node| self.node_order.node_at(node)), 0)
            != Transport::Udp
    }

    fn stable_link(
        &self,
        from: NodeIndex,
        to: NodeIndex,
        kind: usize,
        position: u32,
    ) -> Option<StableLink<'a>> {
        let ends = [self.node_order.node_at(from), self.node_order.node_at(to)];
        let blocks_acknowledgements =
            self.partitions().blocks(ends[1], ends[0]) && self.uses_tcp(from, to);
        if self.partitions().blocks(ends[0], ends[1]) || blocks_acknowledgements {
            return None;
        }
        self.transit.network.stable_link(ends, self.link(from, to), kind, position)
    }

    /// Adds the messages of these rounds to the statistics. Returns how many there are.
    fn count_messages(
        &mut self,
        sender: NodeIndex,
        exchange: &Exchange,
        links: &[QuietLink<'_>],
        rounds: &RoundTimes,
    ) -> u64 {
        let (count, bytes) = (rounds.sent.len() as u64, self.properties.heartbeats.bytes);
        if self.is_measuring() {
            self.count_load(
                sender,
                &rounds.sent,
                links.len() as u32,
                links.len() as u64 * exchange.extra_bytes,
            );
            for (link, times) in links.iter().zip(&rounds.receivers) {
                self.counters.traffic.count_sent(
                    exchange.kind,
                    bytes + exchange.extra_bytes,
                    &rounds.sent,
                );
                self.count_between_regions(
                    [sender, link.receiver],
                    count,
                    bytes + exchange.extra_bytes,
                );
                if !link.is_up {
                    self.counters.traffic.lost[exchange.kind] += count;
                    continue;
                }
                self.counters.traffic.delivered[exchange.kind] += count;
                let messages = 1 + u32::from(exchange.reply.is_some());
                self.count_load(link.receiver, &times.arrived, messages, exchange.extra_bytes);
                if let Some(reply) = exchange.reply {
                    self.counters.traffic.count_sent(reply.kind, bytes, &times.arrived);
                    self.count_between_regions([link.receiver, sender], count, bytes);
                    self.counters.traffic.delivered[reply.kind] += count;
                    self.count_load(sender, &times.replied, 1, 0);
                }
            }
        }
        rounds.receivers.iter().map(|times| count + times.replied.len() as u64).sum()
    }
}
