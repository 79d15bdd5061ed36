//! What observers do about subjects that leave and start.
//!
//! A subject that has left counts as dead. A state of its own would need its own votes, reports and
//! gossip in every topology. So it returns like any dead subject, by its heartbeats. These only
//! count if they are from its next process, and were sent after the initial delay. Real observers
//! tell processes apart by a number in the heartbeat.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use super::FailureDetector;
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{Detector, Opinion};

/// What an observer must check.
pub(crate) enum Check {
    Pair(IndexPair),
    Table(NodeIndex),
}

/// The subjects that have left, or have started again.
pub(crate) struct Returns {
    /// How long observers ignore a new process.
    initial_delay: Span,
    by_subject: BTreeMap<NodeIndex, Return>,
}

struct Return {
    /// Heartbeats that were sent earlier do not count.
    first_check: Time,
    /// The observers that consider the subject dead, and whose timeout for its start runs.
    timed_by: BTreeSet<NodeIndex>,
}

impl Returns {
    pub(super) fn new(initial_delay: Span) -> Returns {
        Returns { initial_delay, by_subject: BTreeMap::new() }
    }

    pub(crate) fn has_initial_delay(&self) -> bool {
        self.initial_delay > Span::ZERO
    }

    /// Whether a subject is away as planned at this time, or within the initial delay.
    #[inline]
    pub(crate) fn is_awaited(&self, subject: NodeIndex, time: Time) -> bool {
        self.by_subject.get(&subject).is_some_and(|awaited| time < awaited.first_check)
    }

    /// A subject begins to leave.
    pub(crate) fn await_return(&mut self, subject: NodeIndex) {
        self.expect(subject, Time::NEVER);
    }

    /// A subject should be back, but is down.
    pub(crate) fn stop_awaiting(&mut self, subject: NodeIndex) {
        self.by_subject.remove(&subject);
    }

    /// A new process of a subject runs. Returns when the initial delay is over.
    pub(crate) fn subject_started(&mut self, subject: NodeIndex, now: Time) -> Time {
        let first_check = now + self.initial_delay;
        if self.has_initial_delay() || self.by_subject.contains_key(&subject) {
            self.expect(subject, first_check);
        }
        first_check
    }

    fn expect(&mut self, subject: NodeIndex, first_check: Time) {
        self.by_subject.insert(subject, Return { first_check, timed_by: BTreeSet::new() });
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.by_subject.is_empty()
    }

    pub(super) fn is_timed(&self, pair: IndexPair) -> bool {
        self.by_subject
            .get(&pair.subject)
            .is_some_and(|awaited| awaited.timed_by.contains(&pair.observer))
    }

    /// Returns whether the timeout for a start was running.
    #[inline]
    pub(super) fn stop_timeout(&mut self, pair: IndexPair) -> bool {
        self.by_subject
            .get_mut(&pair.subject)
            .is_some_and(|awaited| awaited.timed_by.remove(&pair.observer))
    }
}

impl<D: Detector> FailureDetector<D> {
    /// An observer learns of a planned leave. It needs no confirmation, and no limit delays it.
    pub(crate) fn subject_left(&mut self, pair: IndexPair, now: Time) {
        let Some(opinion @ (Opinion::Trusted | Opinion::Suspected)) = self.opinion(pair) else {
            return;
        };
        if let Some(slot) = self.slot(pair) {
            self.subjects[slot].next_check = Time::NEVER;
        }
        if let Some(queues) = &mut self.observers.verdict_queues {
            if opinion == Opinion::Suspected {
                queues.trusted(pair.observer, self.node_order.node_at(pair.subject));
            }
            queues.suspected(pair.observer);
        }
        self.declare(pair, now);
    }

    /// What an observer thinks of a subject, if it watches it.
    fn opinion(&self, pair: IndexPair) -> Option<Opinion> {
        match self.slot(pair) {
            Some(slot) => self.subjects[slot].is_watched.then_some(self.subjects[slot].opinion),
            None => Some(self.tables.opinion(self.tables.entry_of(&self.observers, pair)?)),
        }
    }

    /// The initial delay is over. Observers that consider the subject dead give it one timeout to
    /// answer. Returns their checks.
    pub(crate) fn restart_timeouts(&mut self, subject: NodeIndex, now: Time) -> Vec<(Check, Time)> {
        if self.observers.returns.is_awaited(subject, now) {
            return Vec::new(); // It has left or started again in the meantime.
        }
        let (mut timed_by, mut checks) = (BTreeSet::new(), Vec::new());
        for observer in (0..self.observers.cluster.nodes()).map(NodeIndex) {
            let pair = IndexPair { observer, subject };
            if self.opinion(pair) == Some(Opinion::Dead)
                && !self.observers.scorer.uptime.is_down(self.node_order.node_at(observer))
            {
                timed_by.insert(observer);
                checks.extend(self.restart_timeout(pair, now));
            }
        }
        let first_check = self
            .observers
            .returns
            .by_subject
            .get(&subject)
            .map_or(Time::ZERO, |awaited| awaited.first_check);
        self.observers.returns.by_subject.insert(subject, Return { first_check, timed_by });
        checks
    }

    /// One observer does that. Returns its check, if that is earlier than the pending one.
    fn restart_timeout(&mut self, pair: IndexPair, now: Time) -> Option<(Check, Time)> {
        let Some(slot) = self.slot(pair) else {
            let time = self.tables.restart_timeout(
                &self.observers,
                self.tables.entry_of(&self.observers, pair)?,
                now,
            )?;
            return Some((Check::Table(pair.observer), time));
        };
        self.subjects[slot].history = self.observers.policy.detector.start(now);
        if let Some(channels) = &mut self.channels {
            channels.start(&self.observers.policy.detector, slot, now);
        }
        Some((Check::Pair(pair), self.schedule_check(pair, slot, now)?))
    }
}
