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
use crate::protocol::{NodeId, Opinion};

/// The deaths that an observer has not declared yet because of the limit.
#[derive(Clone)]
pub(super) struct VerdictQueue {
    /// The number of subjects.
    watched: u32,
    /// How many subjects are suspected or dead.
    untrusted: u32,
    /// When the burst is fully available again.
    bucket_full_at: Time,
    last_declared: Option<Time>,
    /// The next scheduled call of `FailureDetector::declare_deaths`, or [`Time::NEVER`].
    next_verdict: Time,
    /// Ordered by the time of queueing, then by id.
    waiting: BTreeSet<(Time, NodeId)>,
    /// The same entries by node.
    waiting_since: BTreeMap<NodeId, Time>,
}

/// Bytes for each observer.
pub const BYTES_PER_VERDICT_QUEUE: usize = size_of::<VerdictQueue>();
/// Bytes for each queued death, in two trees that are two thirds full.
pub const BYTES_PER_QUEUED_VERDICT: usize = 2 * size_of::<(Time, NodeId)>() * 3 / 2;

impl VerdictQueue {
    /// The queue of an observer that trusts all of its `watched` subjects.
    pub(super) fn new(watched: u32) -> VerdictQueue {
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

    /// Updates the counts on which the alarm depends, and takes the subject out of the queue. An
    /// opinion is `None` while the subject is not watched.
    pub(super) fn opinion_changed(
        &mut self,
        subject: NodeId,
        before: Option<Opinion>,
        after: Option<Opinion>,
    ) {
        if after.is_some() {
            self.watched += 1;
        }
        if before.is_some() {
            self.watched -= 1;
        }

        if let Some(Opinion::Suspected | Opinion::Dead) = before {
            self.untrusted -= 1;
            if let Some(since) = self.waiting_since.remove(&subject) {
                self.waiting.remove(&(since, subject));
            }
        }
        if let Some(Opinion::Suspected | Opinion::Dead) = after {
            self.untrusted += 1;
        }
    }

    /// A suspicion is confirmed, and the death waits for the limit.
    pub(super) fn push(&mut self, subject: NodeId, now: Time) {
        let since = *self.waiting_since.entry(subject).or_insert(now);
        self.waiting.insert((since, subject));
    }

    /// The subjects that were queued at this time or later, and still wait.
    pub(super) fn queued_since(&self, time: Time) -> impl Iterator<Item = NodeId> {
        self.waiting.range((time, NodeId(0))..).map(|(_, subject)| *subject)
    }

    /// Plans the next verdict, at `earliest` or later. Returns its time, unless the queue is empty
    /// or an earlier verdict is planned.
    pub(super) fn plan_verdict(&mut self, limit: &VerdictLimit, earliest: Time) -> Option<Time> {
        let time = self.permitted_from(limit).max(earliest);
        if self.waiting.is_empty() || time >= self.next_verdict || time >= Time::AFTER_ANY_RUN {
            return None;
        }
        self.next_verdict = time;
        Some(time)
    }

    pub(super) fn has_alarm(&self, limit: &VerdictLimit) -> bool {
        limit.alarm.as_ref().is_some_and(|alarm| alarm.is_raised(self.untrusted, self.watched))
    }

    /// Whether no verdict is planned for now.
    pub(super) fn must_wait(&self, now: Time) -> bool {
        self.next_verdict > now
    }

    /// The time of the planned verdict has come, so that a later one can be planned.
    pub(super) fn clear_plan(&mut self) {
        self.next_verdict = Time::NEVER;
    }

    /// When the limit permits the next death: [`Time::ZERO`] if nothing holds it back, and
    /// [`Time::NEVER`] during an alarm with a rate of zero.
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
    pub(super) fn take_next(&mut self, limit: &VerdictLimit, now: Time) -> Option<NodeId> {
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
