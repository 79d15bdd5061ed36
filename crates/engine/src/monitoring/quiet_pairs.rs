//! Lets the fast path report heartbeats before they are due, as long as they cannot change an
//! opinion.

use hbsim_base::units::{Span, Time};

use super::FailureDetector;
use crate::node_order::IndexPair;
use crate::protocol::{Detector, HeartbeatArrival, MissedReply, Opinion};

/// A pair and its slot, which is the same for all detectors.
#[derive(Clone, Copy)]
pub(crate) struct QuietPair {
    /// The observer and the subject.
    pub pair: IndexPair,
    slot: usize,
}

impl<D: Detector> FailureDetector<D> {
    /// The pair, if the opinion of the observer is settled. Either the subject is up and trusted,
    /// and a heartbeat only moves its deadline. Or it is down, and the observer no longer waits for
    /// it.
    pub(crate) fn quiet_pair(&self, pair: IndexPair, is_up: bool, now: Time) -> Option<QuietPair> {
        let slot = self.slot(pair)?;
        let subject = &self.subjects[slot];
        let last_started =
            self.observers.scorer.last_started(self.node_order.node_at(pair.subject));
        let is_settled = match subject.opinion {
            _ if !subject.is_watched => !is_up,
            Opinion::Dead => !is_up,
            Opinion::Suspected => false,
            Opinion::Trusted => {
                is_up
                    && subject.has_heartbeat
                    && (last_started..now).contains(&subject.newest_sent)
                    && !self.closed_connections.is_closed(pair, subject.newest_sent)
                    && self.observers.pause_guards.active_until(pair.observer, now).is_none()
            }
        };
        is_settled.then_some(QuietPair { pair, slot })
    }

    /// The silence that is tolerated after every heartbeat, if earlier heartbeats do not matter.
    pub(crate) fn fixed_timeout(&self) -> Option<Span> {
        let detector = &self.observers.policy.detector;
        detector.has_fixed_timeout().then(|| {
            let deadline = self
                .observers
                .policy
                .at_deadline
                .deadline(detector.deadline(&detector.start(Time::ZERO)));
            deadline.since_start().min(Span::LONGEST)
        })
    }

    /// Heartbeats that travel longer than this are ignored.
    pub(crate) fn max_latency(&self) -> Span {
        self.observers.policy.max_latency
    }

    /// The last moment at which the next heartbeat is in time.
    #[inline]
    pub(crate) fn deadline_of(&self, QuietPair { slot, .. }: QuietPair) -> Time {
        self.observers
            .policy
            .at_deadline
            .deadline(self.observers.policy.detector.deadline(&self.subjects[slot].history))
    }

    /// A heartbeat will arrive in time. It may announce when the next one follows.
    #[inline]
    pub(crate) fn heartbeat_counted(
        &mut self,
        QuietPair { pair, slot }: QuietPair,
        arrival: HeartbeatArrival,
        announced: Option<Span>,
    ) {
        let counts_from = self.observers.counts_from(pair.observer, arrival.sent, arrival.arrived);
        let (detector, subject) = (&self.observers.policy.detector, &mut self.subjects[slot]);
        subject.newest_sent = arrival.sent;
        detector
            .heartbeat_received(&mut subject.history, HeartbeatArrival { counts_from, ..arrival });
        if let Some(period) = announced
            && detector.silent_since(&subject.history) == counts_from
        {
            detector.next_heartbeat_announced(&mut subject.history, period);
        }
    }

    /// A dead subject will not reply to these probes.
    pub(crate) fn misses_counted(
        &mut self,
        QuietPair { slot, .. }: QuietPair,
        probes: impl Iterator<Item = MissedReply>,
    ) {
        let history = &mut self.subjects[slot].history;
        probes.for_each(|missed| self.observers.policy.detector.reply_missed(history, missed));
        self.reset_recovery(slot);
    }

    /// Cancels a check before the last counted heartbeat has `arrived`. Returns the time of a new
    /// check, if one is needed.
    pub(crate) fn check_after_counting(
        &mut self,
        QuietPair { pair, slot }: QuietPair,
        arrived: Time,
    ) -> Option<Time> {
        if self.subjects[slot].next_check <= arrived {
            self.subjects[slot].next_check = Time::NEVER;
        }
        self.schedule_check(pair, slot, arrived)
    }
}
