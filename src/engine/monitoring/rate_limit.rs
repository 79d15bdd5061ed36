//! Limits how many deaths an observer declares, with a stricter limit while it suspects too many of its
//! subjects.
//!
//! Each death is queued first, even if it can be declared at once. So an observer that suspects many nodes at
//! the same moment knows of all of them before it declares the first. A heartbeat removes a node from the
//! queue.

use std::collections::{BTreeMap, BTreeSet};

use super::{DeclarationLimit, FailureDetector, IndexPair, Notification};
use crate::engine::cluster::{NodeId, Pair};
use crate::engine::event_log::Event;
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::traits::Detector;
use crate::units::time::Time;

/// The queues of all observers.
pub(super) struct DeclarationQueues {
    limit: DeclarationLimit,
    by_observer: Vec<DeclarationQueue>,
}

/// The deaths that an observer has not declared yet because of the limit.
#[derive(Clone)]
struct DeclarationQueue {
    /// The number of subjects.
    watched: u32,
    /// How many subjects are suspected or dead.
    untrusted: u32,
    /// When the burst is fully available again.
    allowance_full_at: Time,
    last_declared: Option<Time>,
    /// The next scheduled call of [`FailureDetector::declare_deaths`].
    next_declaration: Time,
    /// Ordered by the time of queueing, then by id.
    waiting: BTreeSet<(Time, NodeId)>,
    /// The same entries by node.
    waiting_since: BTreeMap<NodeId, Time>,
}

/// Bytes for each observer.
pub const BYTES_PER_DECLARATION_QUEUE: usize = size_of::<DeclarationQueue>();
/// Bytes for each queued death, in trees that are two thirds full.
pub const BYTES_PER_QUEUED_DECLARATION: usize = 2 * size_of::<(Time, NodeId)>() * 3 / 2;

impl DeclarationQueues {
    pub(super) fn new(limit: DeclarationLimit, nodes: u32) -> DeclarationQueues {
        DeclarationQueues { limit, by_observer: vec![DeclarationQueue::new(0); nodes as usize] }
    }

    /// An observer has restarted and watches this many subjects.
    pub(super) fn reset(&mut self, observer: NodeIndex, watched: u32) {
        self.by_observer[observer.as_usize()] = DeclarationQueue::new(watched);
    }

    /// An observer starts or stops watching a subject, which may have been suspected or dead.
    pub(super) fn watch_changed(
        &mut self,
        (observer, subject): (NodeIndex, NodeId),
        (was_watched, is_watched): (bool, bool),
        was_untrusted: bool,
    ) {
        let queue = &mut self.by_observer[observer.as_usize()];
        queue.watched += u32::from(is_watched);
        queue.watched -= u32::from(was_watched);
        if was_untrusted {
            queue.trusted(subject);
        }
    }

    /// An observer suspects a subject.
    pub(super) fn suspected(&mut self, observer: NodeIndex) {
        self.by_observer[observer.as_usize()].untrusted += 1;
    }

    /// An observer trusts a subject again.
    pub(super) fn trusted(&mut self, observer: NodeIndex, subject: NodeId) {
        self.by_observer[observer.as_usize()].trusted(subject);
    }
}

impl DeclarationQueue {
    fn new(watched: u32) -> DeclarationQueue {
        DeclarationQueue {
            watched,
            untrusted: 0,
            allowance_full_at: Time::ZERO,
            last_declared: None,
            next_declaration: Time::NEVER,
            waiting: BTreeSet::new(),
            waiting_since: BTreeMap::new(),
        }
    }

    fn trusted(&mut self, subject: NodeId) {
        self.untrusted -= 1;
        if let Some(since) = self.waiting_since.remove(&subject) {
            self.waiting.remove(&(since, subject));
        }
    }

    fn enqueue(&mut self, subject: NodeId, now: Time) {
        let since = *self.waiting_since.entry(subject).or_insert(now);
        self.waiting.insert((since, subject));
    }

    /// When the limit permits the next death.
    fn earliest_declaration(&self, limit: &DeclarationLimit) -> Time {
        match (&limit.alarm, &limit.steady_rate) {
            (Some(alarm), _) if alarm.is_raised(self.untrusted, self.watched) => {
                match alarm.rate.interval() {
                    None => Time::NEVER,
                    Some(interval) => {
                        self.last_declared.map_or(Time::ZERO, |last| last.saturating_add(interval))
                    }
                }
            }
            (_, None) => Time::ZERO,
            (_, Some(steady)) => {
                let burst_time = steady.interval().times(u64::from(steady.burst - 1));
                Time::from_nanos(self.allowance_full_at.nanos().saturating_sub(burst_time.nanos()))
            }
        }
    }

    /// Removes and returns the next subject to declare dead, if the limit permits it now.
    fn take_next(&mut self, limit: &DeclarationLimit, now: Time) -> Option<NodeId> {
        if self.earliest_declaration(limit) > now {
            return None;
        }
        let (_, subject) = self.waiting.pop_first()?;
        self.waiting_since.remove(&subject);
        self.last_declared = Some(now);
        if let Some(steady) = &limit.steady_rate {
            self.allowance_full_at = self.allowance_full_at.max(now).saturating_add(steady.interval());
        }
        Some(subject)
    }
}

impl<D: Detector> FailureDetector<D> {
    /// A suspicion is confirmed: declares the subject dead, or queues it if there is a limit.
    #[inline]
    pub(super) fn declare_or_enqueue(
        &mut self,
        node_order: &NodeOrder,
        pair: IndexPair,
        slot: Option<usize>,
        now: Time,
    ) {
        let Some(queues) = &mut self.declaration_queues else {
            return self.declare(node_order, pair, slot, now);
        };
        queues.by_observer[pair.observer.as_usize()].enqueue(node_order.node_at(pair.subject), now);
        self.schedule_declarations(pair.observer, now);
        if self.next_declaration(pair.observer) > Some(now) {
            self.log(now, Event::DeclarationDelayed(pair.ids(node_order)));
        }
    }

    /// Records the deaths that were queued now and could not be declared.
    fn log_delayed_declarations(&mut self, node: NodeId, observer: NodeIndex, now: Time) {
        let Some(queues) = self.declaration_queues.as_deref().filter(|_| self.event_log.is_some()) else {
            return;
        };
        let queued_now = queues.by_observer[observer.as_usize()].waiting.range((now, NodeId(0))..);
        let subjects: Vec<NodeId> = queued_now.map(|(_, subject)| *subject).collect();
        for subject in subjects {
            self.log(now, Event::DeclarationDelayed(Pair { observer: node, subject }));
        }
    }

    /// When deaths are declared next, if there is a limit.
    fn next_declaration(&self, observer: NodeIndex) -> Option<Time> {
        self.declaration_queues
            .as_deref()
            .map(|queues| queues.by_observer[observer.as_usize()].next_declaration)
    }

    /// Schedules the next declaration of an observer, unless its queue is empty.
    pub(super) fn schedule_declarations(&mut self, observer: NodeIndex, now: Time) {
        let Some(DeclarationQueues { limit, by_observer }) = self.declaration_queues.as_deref_mut() else {
            return;
        };
        let queue = &mut by_observer[observer.as_usize()];
        let guarded_until = self.adjustments.guarded_until(observer, now).unwrap_or(now);
        let time = queue.earliest_declaration(limit).max(guarded_until);
        if !queue.waiting.is_empty() && time < queue.next_declaration.min(Time::AFTER_ANY_RUN) {
            queue.next_declaration = time;
            self.notifications.push(Notification::DeclareDeaths { observer, time });
        }
    }

    /// Declares as many queued deaths as the limit permits now. The call was requested by a [`Notification`].
    pub fn declare_deaths(&mut self, node_order: &NodeOrder, observer: NodeIndex, now: Time) {
        if self.next_declaration(observer).is_none_or(|time| time > now) {
            return; // Replaced by another call.
        }
        let is_guarded = self.adjustments.guarded_until(observer, now).is_some();
        loop {
            let Some(DeclarationQueues { limit, by_observer }) = self.declaration_queues.as_deref_mut()
            else {
                return;
            };
            let queue = &mut by_observer[observer.as_usize()];
            queue.next_declaration = Time::NEVER;
            let Some(subject) = (!is_guarded).then(|| queue.take_next(limit, now)).flatten() else { break };
            let pair = IndexPair { observer, subject: node_order.index_of(subject) };
            self.declare(node_order, pair, self.watched_pairs.slot(node_order, observer, pair.subject), now);
        }
        self.log_delayed_declarations(node_order.node_at(observer), observer, now);
        self.schedule_declarations(observer, now);
    }
}

#[cfg(test)]
mod tests;
