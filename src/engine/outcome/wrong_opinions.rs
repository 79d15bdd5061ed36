//! Wrong opinions: which living nodes are suspected or considered dead, why, and for how long.

use super::{OpinionTimes, Scorer, SilenceEvidence};
use crate::base::units::time::Time;
use crate::engine::outcome::run_outcome::{Cause, MAX_WRONG_OPINIONS, WrongOpinion, WrongOpinionEnd};
use crate::engine::protocol::Authority;
use crate::engine::protocol::cluster::{NodeId, Pair};

impl Scorer {
    /// An observer suspects a subject.
    pub(crate) fn suspect(&mut self, pair: Pair, now: Time, evidence: SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if self.counts(pair.subject) && !self.has_failed(pair.subject) && now >= self.count_from {
            let cause = self.cause(pair.subject, evidence);
            self.outcome.false_suspicions_by_cause[cause as usize] += self.followed.weight_of(pair.subject);
        }
    }

    fn assert_can_have_opinion(&self, pair: Pair) {
        assert!(!self.down[pair.observer.index()], "a node that is down has an opinion: {pair:?}");
    }

    /// An observer considers a subject dead.
    pub(crate) fn declare(&mut self, pair: Pair, now: Time, evidence: SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if !self.counts(pair.subject) {
            return; // For example, a monitor that watches another monitor.
        }
        self.declaring_observers.insert(pair.observer, ());
        let by_observer = &mut self.subjects.get_or_default(pair.subject).by_observer;
        let trusted_at = match by_observer.get(pair.observer) {
            Some(times) if times.considered_dead_since != Time::NEVER => return, // It already considers it dead.
            times => times.map_or(Time::NEVER, |times| times.trusted_at),
        };
        by_observer.insert(pair.observer, OpinionTimes { considered_dead_since: now, trusted_at });
        if trusted_at != Time::NEVER && now - trusted_at <= super::FLAP_WITHIN && now >= self.count_from {
            self.outcome.flaps += self.followed.weight_of(pair.subject);
        }
        if self.authority == Authority::FirstObserver {
            self.declare_dead(pair, now);
        }
        if self.has_failed(pair.subject) {
            return;
        }
        let cause = self.cause(pair.subject, evidence);
        let SilenceEvidence { last_heartbeat, missing, .. } = evidence;
        let (start, end, ending, late) = (now, Time::NEVER, WrongOpinionEnd::RunEnded, None);
        let opinions = self.subjects.get_or_default(pair.subject);
        let wrong_opinion = WrongOpinion { pair, start, end, ending, cause, last_heartbeat, missing, late };
        opinions.wrong_opinions.insert(pair.observer, wrong_opinion);
    }

    fn cause(&self, subject: NodeId, evidence: SilenceEvidence) -> Cause {
        let SilenceEvidence { last_heartbeat, missing, reported_by_other } = evidence;
        if reported_by_other {
            return Cause::ReportedByOther;
        }
        // Heartbeats from before a restart do not count.
        let has_received = last_heartbeat.is_some_and(|sent| sent >= self.last_started(subject));
        missing.cause().unwrap_or(if has_received { Cause::Latency } else { Cause::StartUp })
    }

    /// An observer receives a heartbeat, sent at `sent`, from a subject that it considers dead.
    pub(crate) fn heartbeat_from_dead(&mut self, pair: Pair, sent: Time, now: Time) {
        let Some(opinions) = self.subjects.get_mut(pair.subject) else { return };
        if let Some(wrong_opinion) = opinions.wrong_opinions.get_mut(pair.observer)
            && wrong_opinion.late.is_none()
            && sent < wrong_opinion.start
        {
            wrong_opinion.late = Some(now - wrong_opinion.start);
        }
    }

    /// An observer trusts a subject again.
    pub(crate) fn trust(&mut self, pair: Pair, now: Time) {
        let Some(opinions) = self.subjects.get_mut(pair.subject) else { return };
        let Some(times) = opinions.by_observer.get_mut(pair.observer) else { return };
        if times.considered_dead_since == Time::NEVER {
            return; // It only suspected the subject.
        }
        let detected = times.considered_dead_since;
        *times = OpinionTimes { considered_dead_since: Time::NEVER, trusted_at: now };
        self.withdraw_detection(pair, detected);
        self.end_wrong_opinion(pair, now, WrongOpinionEnd::Corrected);
        if self.authority == Authority::FirstObserver {
            self.end_verdict(pair, now);
        }
    }

    pub(super) fn end_wrong_opinion(&mut self, pair: Pair, now: Time, ending: WrongOpinionEnd) {
        let Some(opinions) = self.subjects.get_mut(pair.subject) else { return };
        let Some(mut wrong_opinion) = opinions.wrong_opinions.remove(pair.observer) else { return };
        opinions.wrong_opinion_count += u64::from(wrong_opinion.start >= self.count_from);
        wrong_opinion.end = now;
        wrong_opinion.ending = ending;
        let (is_old, is_known) = (wrong_opinion.start < self.count_from, ending.is_known());
        if is_old && now <= self.count_from {
            return;
        }
        let weight = self.followed.weight_of(pair.subject);
        let duration = self.counted_span(wrong_opinion.start, now);
        self.outcome.wrong_opinion_nanos += u128::from(weight) * u128::from(duration.nanos());
        self.outcome.wrong_opinion_ends += weight * u64::from(is_known);
        if is_old {
            return;
        }
        self.outcome.wrong_opinions_by_cause[wrong_opinion.cause as usize] += weight;
        if is_known {
            self.outcome.wrong_opinions_ended += weight;
            self.outcome.ended_wrong_opinion_nanos +=
                u128::from(weight) * u128::from((now - wrong_opinion.start).nanos());
        }
        wrong_opinion.add_to(&mut self.outcome.digest);
        if self.outcome.wrong_opinions.len() < MAX_WRONG_OPINIONS {
            self.outcome.wrong_opinions.push(wrong_opinion);
        }
    }
}
