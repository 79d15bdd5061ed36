//! Lets the fast path report heartbeats before they are due, as long as they cannot change an
//! opinion.
//!
//! For example, the next 50 heartbeats of a trusted subject will all be in time. Instead of 50
//! events, the fast path calls `count_heartbeat` right away, and then `check_after_counting`.
//!
//! This is a shortcut for [`FailureDetector::heartbeat_received`], without its rules for channels,
//! restarts and closed connections. The fast path never runs with channels, and [`QuietPair::of`]
//! refuses a trusted subject that has restarted since its last heartbeat, or whose connection is
//! closed.

use hbsim_base::units::{Span, Time};

use super::FailureDetector;
use crate::node_order::IndexPair;
use crate::protocol::{Detector, HeartbeatArrival, MissedReply, Opinion};

/// A pair whose opinion is settled, so that the fast path may count its heartbeats in advance.
#[derive(Clone, Copy)]
pub(crate) struct QuietPair {
    /// The observer and the subject.
    pub pair: IndexPair,
    /// Where the state of the pair is stored. That is the same for all detectors of a run.
    slot: usize,
}

impl QuietPair {
    /// The pair, if the opinion of the observer is settled. Either the subject is up and trusted,
    /// and a heartbeat only moves its deadline. Or it is down, and the observer no longer waits for
    /// it.
    pub(crate) fn of(
        detector: &FailureDetector<impl Detector>,
        pair: IndexPair,
        is_subject_up: bool,
        now: Time,
    ) -> Option<QuietPair> {
        let FailureDetector { observers, node_order, .. } = detector;
        if observers.facts.clocks.drifts(pair.observer) {
            return None; // Its histories are in local time.
        }
        let slot = detector.slot(pair)?;
        let subject = &detector.subjects[slot];
        let last_started = observers.facts.truth().last_started(node_order.node_at(pair.subject));

        let is_settled = match subject.opinion_if_watched() {
            None => !is_subject_up,
            Some(Opinion::Dead) => !is_subject_up && !detector.is_recovering(slot),
            Some(Opinion::Suspected) => false,
            Some(Opinion::Trusted) => {
                let was_heard_since_start =
                    subject.last_heard().is_some_and(|sent| (last_started..now).contains(&sent));
                is_subject_up
                    && was_heard_since_start
                    && !detector.has_closed_connection(pair, slot)
                    && observers.pause_guards.active_until(pair.observer, now).is_none()
            }
        };
        is_settled.then_some(QuietPair { pair, slot })
    }

    /// The last moment at which the next heartbeat is in time. This ignores channels, and the speed
    /// of the observer's clock.
    #[inline]
    pub(crate) fn plain_deadline(self, detector: &FailureDetector<impl Detector>) -> Time {
        let policy = &detector.observers.policy;
        policy.at_deadline.deadline(policy.detector.deadline(&detector.subjects[self.slot].history))
    }

    /// A heartbeat will arrive in time. It may announce when the next one follows.
    #[inline]
    pub(crate) fn count_heartbeat(
        self,
        FailureDetector { observers, subjects, .. }: &mut FailureDetector<impl Detector>,
        arrival: HeartbeatArrival,
        announced: Option<Span>,
    ) {
        let counts_from = observers.counts_from(self.pair.observer, arrival.sent, arrival.arrived);
        let algorithm = &observers.policy.detector;
        let subject = &mut subjects[self.slot];
        subject.hear(arrival.sent);
        algorithm
            .heartbeat_received(&mut subject.history, HeartbeatArrival { counts_from, ..arrival });

        // An announcement only counts if the detector has not ignored its heartbeat.
        if let Some(period) = announced
            && algorithm.silent_since(&subject.history) == counts_from
        {
            algorithm.next_heartbeat_announced(&mut subject.history, period);
        }
    }

    /// A dead subject will not reply to these probes.
    pub(crate) fn count_misses(
        self,
        detector: &mut FailureDetector<impl Detector>,
        probes: impl Iterator<Item = MissedReply>,
    ) {
        let history = &mut detector.subjects[self.slot].history;
        for missed in probes {
            detector.observers.policy.detector.reply_missed(history, missed);
        }
    }

    /// The fast path has counted heartbeats, of which the last arrives at `arrived`. All are in
    /// time, so a check until then is cancelled. Returns the time of a new check, if one is needed.
    pub(crate) fn check_after_counting(
        self,
        detector: &mut FailureDetector<impl Detector>,
        arrived: Time,
    ) -> Option<Time> {
        let subject = &mut detector.subjects[self.slot];
        if subject.next_check <= arrived {
            subject.cancel_check();
        }
        detector.schedule_check(self.pair, self.slot, arrived)
    }
}
