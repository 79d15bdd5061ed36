//! Limits how many deaths an observer declares, with a stricter limit while it suspects too many of
//! its subjects.
//!
//! Each death is queued first, even if it can be declared at once. So an observer that suspects
//! many nodes at the same moment knows of all of them before it declares the first. A heartbeat
//! removes a node from the queue.
//!
//! The steady limit is a token bucket, stored as the time at which the bucket is full again. Each
//! verdict moves that time one interval later. For example, with one verdict per 10 s and a burst
//! of 2, four deaths that are queued at 0 s are declared at 0, 0, 10 and 20 s. The stricter limit,
//! the *alarm*, has no burst: it only keeps a distance from the last verdict.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::verdict_policy::VerdictLimit;
use crate::node_order::NodeIndex;
use crate::protocol::NodeId;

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
    bucket_full_at: Time,
    last_declared: Option<Time>,
    /// The next scheduled call of `FailureDetector::declare_deaths`.
    next_verdict: Time,
    /// Ordered by the time of queueing, then by id.
    waiting: BTreeSet<(Time, NodeId)>,
    /// The same entries by node.
    waiting_since: BTreeMap<NodeId, Time>,
}

/// Bytes for each observer.
pub const BYTES_PER_VERDICT_QUEUE: usize = size_of::<VerdictQueue>();
/// Bytes for each queued death, in trees that are two thirds full.
pub const BYTES_PER_QUEUED_VERDICT: usize = 2 * size_of::<(Time, NodeId)>() * 3 / 2;

impl VerdictQueues {
    pub(super) fn new(limit: VerdictLimit, nodes: u32) -> VerdictQueues {
        VerdictQueues { limit, by_observer: vec![VerdictQueue::new(0); nodes as usize] }
    }

    /// An observer has restarted and watches this many subjects.
    pub(super) fn reset(&mut self, observer: NodeIndex, watched: u32) {
        self.by_observer[observer] = VerdictQueue::new(watched);
    }

    /// An observer starts or stops watching a subject.
    pub(super) fn watch_changed(
        &mut self,
        observer: NodeIndex,
        was_watched: bool,
        is_watched: bool,
    ) {
        let queue = &mut self.by_observer[observer];
        queue.watched += u32::from(is_watched);
        queue.watched -= u32::from(was_watched);
    }

    /// A suspicion is confirmed, and the death waits for the limit.
    pub(super) fn enqueue(&mut self, observer: NodeIndex, subject: NodeId, now: Time) {
        let queue = &mut self.by_observer[observer];
        let since = *queue.waiting_since.entry(subject).or_insert(now);
        queue.waiting.insert((since, subject));
    }

    /// When an observer declares deaths next.
    pub(super) fn next_verdict(&self, observer: NodeIndex) -> Time {
        self.by_observer[observer].next_verdict
    }

    /// Plans the next verdict of an observer, at `earliest` or later. Returns its time, unless the
    /// queue is empty or an earlier one is planned.
    pub(super) fn plan_verdict(&mut self, observer: NodeIndex, earliest: Time) -> Option<Time> {
        let queue = &mut self.by_observer[observer];
        let time = queue.permitted_from(&self.limit).max(earliest);
        if queue.waiting.is_empty() || time >= queue.next_verdict || time >= Time::AFTER_ANY_RUN {
            return None;
        }
        queue.next_verdict = time;
        Some(time)
    }

    /// The planned time has come. Removes the next subject to declare dead, if the limit permits
    /// that now. An observer whose pause guard is active declares none. In any case the plan is
    /// used up, so `plan_verdict` must follow the last call.
    pub(super) fn take_next(
        &mut self,
        observer: NodeIndex,
        is_guarded: bool,
        now: Time,
    ) -> Option<NodeId> {
        let queue = &mut self.by_observer[observer];
        queue.next_verdict = Time::NEVER;
        if is_guarded { None } else { queue.take_next(&self.limit, now) }
    }

    /// The subjects that were queued at this time or later, and still wait.
    pub(super) fn queued_since(
        &self,
        observer: NodeIndex,
        time: Time,
    ) -> impl Iterator<Item = NodeId> {
        self.by_observer[observer].waiting.range((time, NodeId(0))..).map(|(_, subject)| *subject)
    }

    /// An observer suspects a subject.
    pub(super) fn suspected(&mut self, observer: NodeIndex) {
        self.by_observer[observer].untrusted += 1;
    }

    /// An observer trusts a subject again.
    pub(super) fn trusted(&mut self, observer: NodeIndex, subject: NodeId) {
        let queue = &mut self.by_observer[observer];
        queue.untrusted -= 1;
        if let Some(since) = queue.waiting_since.remove(&subject) {
            queue.waiting.remove(&(since, subject));
        }
    }
}

impl VerdictQueue {
    fn new(watched: u32) -> VerdictQueue {
        VerdictQueue {
            watched,
            untrusted: 0,
            bucket_full_at: Time::ZERO,
            last_declared: None,
            next_verdict: Time::NEVER,
            waiting: BTreeSet::new(),
            waiting_since: BTreeMap::new(),
        }
    }

    /// When the limit permits the next death.
    fn permitted_from(&self, limit: &VerdictLimit) -> Time {
        if let Some(alarm) = &limit.alarm
            && alarm.is_raised(self.untrusted, self.watched)
        {
            let Some(interval) = alarm.rate.interval() else { return Time::NEVER };
            return self.last_declared.map_or(Time::ZERO, |last| last.saturating_add(interval));
        }

        let Some(steady) = &limit.steady_rate else { return Time::ZERO };
        // The token bucket has its first token `burst - 1` intervals before it is full.
        let burst_time = steady.interval().times(u64::from(steady.burst - 1));
        Time::from_nanos(self.bucket_full_at.nanos().saturating_sub(burst_time.nanos()))
    }

    /// Removes and returns the next subject to declare dead, if the limit permits it now.
    fn take_next(&mut self, limit: &VerdictLimit, now: Time) -> Option<NodeId> {
        if self.permitted_from(limit) > now {
            return None;
        }

        let (_, subject) = self.waiting.pop_first()?;
        self.waiting_since.remove(&subject);
        self.last_declared = Some(now);
        if let Some(steady) = &limit.steady_rate {
            self.bucket_full_at = self.bucket_full_at.max(now).saturating_add(steady.interval());
        }
        Some(subject)
    }
}

#[cfg(test)]
mod tests;
