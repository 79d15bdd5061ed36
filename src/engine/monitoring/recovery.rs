//! How a suspected or dead subject becomes trusted again.

use super::{FailureDetector, IndexPair};
use crate::base::units::time::Time;
use crate::engine::event_log::Event;
use crate::engine::node_order::NodeOrder;
use crate::engine::protocol::{Detector, Opinion};

/// The heartbeats received from a dead subject so far.
#[derive(Clone, Copy)]
pub(super) struct Recovery {
    since: Time,
    successes: u32,
}

pub(super) const NOT_RECOVERING: Recovery = Recovery { since: Time::NEVER, successes: 0 };

impl<D: Detector> FailureDetector<D> {
    /// A heartbeat from a suspected or dead subject has arrived. Returns the time of the next
    /// check.
    pub(super) fn heartbeat_from_untrusted(
        &mut self,
        node_order: &NodeOrder,
        pair: IndexPair,
        slot: Option<usize>,
        (sent, now): (Time, Time),
    ) -> Option<Time> {
        let opinion = self.subject(pair, slot).opinion;
        if opinion == Opinion::Dead {
            self.scorer.heartbeat_from_dead(pair.ids(node_order), sent, now);
            if self.is_awaited(pair.subject, sent) {
                return None;
            }
        }
        if now > self.deadline(pair, slot, &self.subject(pair, slot).history) {
            return None; // The heartbeat is so old that its deadline has passed.
        }
        self.facts.log(now, Event::HeartbeatReceived { pair: pair.ids(node_order), sent });
        if opinion == Opinion::Dead && !self.has_recovered(pair, slot, now) {
            return self.schedule_check(pair, slot, now);
        }
        let subject = Self::subject_mut(&mut self.subjects, &mut self.tables, pair, slot);
        subject.opinion = Opinion::Trusted;
        self.policy.detector.trusted_again(&mut subject.history);
        // Cancels the check that would have confirmed the suspicion. `schedule_check` plans a
        // normal one.
        subject.next_check = Time::NEVER;
        self.reset_recovery(pair, slot);
        self.returns.stop_timeout(pair);
        if let Some(queues) = &mut self.verdict_queues {
            queues.trusted(pair.observer, node_order.node_at(pair.subject));
            self.schedule_verdicts(pair.observer, now);
        }
        self.scorer.trust(pair.ids(node_order), now);
        self.log_opinion(pair.ids(node_order), Opinion::Trusted, None, now);
        if opinion == Opinion::Dead {
            self.notify(pair.ids(node_order), Opinion::Trusted);
        }
        self.schedule_check(pair, slot, now)
    }

    /// Counts a heartbeat from a dead subject. Returns whether the subject can be trusted again.
    fn has_recovered(&mut self, pair: IndexPair, slot: Option<usize>, now: Time) -> bool {
        let verdict = &self.policy.verdict;
        let recovery = match slot {
            Some(slot) => self.recovery_progress.get_mut(slot),
            None => Some(self.tables.recovery(pair)),
        };
        let Some(recovery) = recovery else { return true };
        recovery.since = recovery.since.min(now);
        recovery.successes += 1;
        recovery.successes >= verdict.successes && now - recovery.since >= verdict.probation
    }

    pub(super) fn reset_recovery(&mut self, pair: IndexPair, slot: Option<usize>) {
        match slot {
            Some(slot) => {
                if let Some(recovery) = self.recovery_progress.get_mut(slot) {
                    *recovery = NOT_RECOVERING;
                }
            }
            None => *self.tables.recovery(pair) = NOT_RECOVERING,
        }
    }
}
