//! Limits how many deaths an observer declares, with a stricter limit while it suspects too many of
//! its subjects.
//!
//! Each death is queued first, even if it can be declared at once. So an observer that suspects
//! many nodes at the same moment knows of all of them before it declares the first. A heartbeat
//! removes a node from the queue.

use std::collections::{BTreeMap, BTreeSet};

use super::{FailureDetector, IndexPair, Notification, VerdictLimit};
use crate::base::units::time::Time;
use crate::engine::event_log::Event;
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::protocol::Detector;
use crate::engine::protocol::cluster::{NodeId, Pair};

/// The queues of all observers.
pub(super) struct VerdictQueues {
    limit: VerdictLimit,
    by_observer: Vec<VerdictQueue>,
}

/// The deaths that an observer has not declared yet because of the limit.
#[derive(Clone)]
struct VerdictQueue {
    /// The number of subjects.
    watched: u32,
    /// How many subjects are suspected or dead.
    untrusted: u32,
    /// When the burst is fully available again.
    allowance_full_at: Time,
    last_declared: Option<Time>,
    /// The next scheduled call of [`FailureDetector::declare_deaths`].
    next_verdict: Time,
    /// Ordered by the time of queueing, then by id.
    waiting: BTreeSet<(Time, NodeId)>,
    /// The same entries by node.
    waiting_since: BTreeMap<NodeId, Time>,
}

/// Bytes for each observer.
pub(crate) const BYTES_PER_VERDICT_QUEUE: usize = size_of::<VerdictQueue>();
/// Bytes for each queued death, in trees that are two thirds full.
pub(crate) const BYTES_PER_QUEUED_VERDICT: usize = 2 * size_of::<(Time, NodeId)>() * 3 / 2;

impl VerdictQueues {
    pub(super) fn new(limit: VerdictLimit, nodes: u32) -> VerdictQueues {
        VerdictQueues { limit, by_observer: vec![VerdictQueue::new(0); nodes as usize] }
    }

    /// An observer has restarted and watches this many subjects.
    pub(super) fn reset(&mut self, observer: NodeIndex, watched: u32) {
        self.by_observer[observer.as_usize()] = VerdictQueue::new(watched);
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

impl VerdictQueue {
    fn new(watched: u32) -> VerdictQueue {
        VerdictQueue {
            watched,
            untrusted: 0,
            allowance_full_at: Time::ZERO,
            last_declared: None,
            next_verdict: Time::NEVER,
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
    fn earliest_verdict(&self, limit: &VerdictLimit) -> Time {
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
    fn take_next(&mut self, limit: &VerdictLimit, now: Time) -> Option<NodeId> {
        if self.earliest_verdict(limit) > now {
            return None;
        }
        let (_, subject) = self.waiting.pop_first()?;
        self.waiting_since.remove(&subject);
        self.last_declared = Some(now);
        if let Some(steady) = &limit.steady_rate {
            self.allowance_full_at =
                self.allowance_full_at.max(now).saturating_add(steady.interval());
        }
        Some(subject)
    }
}

impl<D: Detector> FailureDetector<D> {
    /// A suspicion is confirmed, and the death waits for the limit.
    pub(super) fn enqueue_death(&mut self, observer: NodeIndex, pair: Pair, now: Time) {
        let Some(queues) = &mut self.verdict_queues else { return };
        queues.by_observer[observer.as_usize()].enqueue(pair.subject, now);
        self.schedule_verdicts(observer, now);
        if self.next_verdict(observer) > Some(now) {
            self.facts.log(now, Event::VerdictDelayed(pair));
        }
    }

    /// Records the deaths that were queued now and could not be declared.
    fn log_delayed_verdicts(&mut self, node: NodeId, observer: NodeIndex, now: Time) {
        if !self.facts.records_events() {
            return;
        }
        let Some(queues) = self.verdict_queues.as_deref() else {
            return;
        };
        let queued_now = queues.by_observer[observer.as_usize()].waiting.range((now, NodeId(0))..);
        let subjects: Vec<NodeId> = queued_now.map(|(_, subject)| *subject).collect();
        for subject in subjects {
            self.facts.log(now, Event::VerdictDelayed(Pair { observer: node, subject }));
        }
    }

    /// When deaths are declared next, if there is a limit.
    fn next_verdict(&self, observer: NodeIndex) -> Option<Time> {
        self.verdict_queues
            .as_deref()
            .map(|queues| queues.by_observer[observer.as_usize()].next_verdict)
    }

    /// Schedules the next verdict of an observer, unless its queue is empty.
    pub(super) fn schedule_verdicts(&mut self, observer: NodeIndex, now: Time) {
        let Some(VerdictQueues { limit, by_observer }) = self.verdict_queues.as_deref_mut() else {
            return;
        };
        let queue = &mut by_observer[observer.as_usize()];
        let guarded_until = self.pause_guards.active_until(observer, now).unwrap_or(now);
        let time = queue.earliest_verdict(limit).max(guarded_until);
        if !queue.waiting.is_empty() && time < queue.next_verdict.min(Time::AFTER_ANY_RUN) {
            queue.next_verdict = time;
            self.notifications.push(Notification::DeclareDeaths { observer, time });
        }
    }

    /// Declares as many queued deaths as the limit permits now. The call was requested by a
    /// [`Notification`].
    pub(crate) fn declare_deaths(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        now: Time,
    ) {
        if self.next_verdict(observer).is_none_or(|time| time > now) {
            return; // Replaced by another call.
        }
        let is_guarded = self.pause_guards.active_until(observer, now).is_some();
        loop {
            let Some(VerdictQueues { limit, by_observer }) = self.verdict_queues.as_deref_mut()
            else {
                return;
            };
            let queue = &mut by_observer[observer.as_usize()];
            queue.next_verdict = Time::NEVER;
            let Some(subject) = (!is_guarded).then(|| queue.take_next(limit, now)).flatten() else {
                break;
            };
            let pair = IndexPair { observer, subject: node_order.index_of(subject) };
            self.declare(node_order, pair, now);
        }
        self.log_delayed_verdicts(node_order.node_at(observer), observer, now);
        self.schedule_verdicts(observer, now);
    }
}

#[cfg(test)]
mod tests;
