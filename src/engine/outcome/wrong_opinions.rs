//! Wrong opinions: which living nodes are suspected or considered dead, why, and for how long.

use super::{Scorer, SilenceEvidence};
use crate::base::units::time::{Span, Time};
use crate::engine::outcome::run_outcome::{
    Cause, MAX_WRONG_OPINIONS, WrongOpinion, WrongOpinionEnd,
};
use crate::engine::protocol::cluster::{NodeId, Pair};

/// The opinion of an observer that has once considered a subject dead. A partition of a large
/// cluster causes millions.
#[derive(Clone, Debug)]
pub(super) enum LastOpinion {
    Trusted {
        since: Time,
    },
    /// It considers the subject dead, and that does not count as wrong, or no longer.
    Dead {
        since: Time,
    },
    /// Most were only reported by others, and need no details.
    Wrong {
        since: Time,
        details: Option<Box<Details>>,
    },
}

/// What a [`WrongOpinion`] says about its cause.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Details {
    cause: Cause,
    evidence: SilenceEvidence,
    late: Option<Span>,
}

impl Default for Details {
    fn default() -> Details {
        Details {
            cause: Cause::ReportedByOther,
            evidence: SilenceEvidence::reported_by_other(),
            late: None,
        }
    }
}

impl LastOpinion {
    pub(super) fn dead_since(&self) -> Option<Time> {
        match *self {
            LastOpinion::Trusted { .. } => None,
            LastOpinion::Dead { since } | LastOpinion::Wrong { since, .. } => Some(since),
        }
    }
}

impl Scorer {
    fn last_opinion(&mut self, pair: Pair) -> Option<&mut LastOpinion> {
        self.subjects.get_mut(pair.subject)?.by_observer.get_mut(pair.observer)
    }

    /// An observer suspects a subject.
    pub(crate) fn suspect(&mut self, pair: Pair, now: Time, evidence: SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if self.counts(pair.subject) && !self.has_failed(pair.subject) && now >= self.count_from {
            let cause = self.cause(pair.subject, evidence);
            self.outcome.false_suspicions_by_cause[cause as usize] +=
                self.followed.weight_of(pair.subject);
        }
    }

    fn assert_can_have_opinion(&self, pair: Pair) {
        assert!(!self.down[pair.observer.index()], "a node that is down has an opinion: {pair:?}");
    }

    /// An observer considers a subject dead.
    pub(crate) fn declare(&mut self, pair: Pair, now: Time, evidence: SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if !self.counts(pair.subject) {
            // An observer has lost another one. In a hierarchy, that is the coordinator of a
            // region.
            if let Some(silences) = &mut self.outcome.silent_regions
                && now >= self.count_from
            {
                silences.extend(evidence.last_heartbeat.map(|last_report| now - last_report));
            }
            return;
        }
        self.declaring_observers.insert(pair.observer, ());
        let is_flap = match self.last_opinion(pair) {
            Some(LastOpinion::Trusted { since }) => now - *since <= super::FLAP_WITHIN,
            Some(_) => return, // It already considers it dead.
            None => false,
        };
        if is_flap && now >= self.count_from {
            self.outcome.flaps += self.followed.weight_of(pair.subject);
        }
        let opinion = if self.has_failed(pair.subject) {
            LastOpinion::Dead { since: now }
        } else {
            let details =
                Details { cause: self.cause(pair.subject, evidence), evidence, late: None };
            LastOpinion::Wrong {
                since: now,
                details: (details != Details::default()).then(|| Box::new(details)),
            }
        };
        self.subjects.get_or_default(pair.subject).by_observer.insert(pair.observer, opinion);
        if self.authority.counts_opinions() {
            self.declare_dead(pair, now);
        }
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
        if let Some(LastOpinion::Wrong { since, details }) = self.last_opinion(pair)
            && sent < *since
        {
            details.get_or_insert_default().late.get_or_insert(now - *since);
        }
    }

    /// An observer trusts a subject again.
    pub(crate) fn trust(&mut self, pair: Pair, now: Time) {
        let Some(opinion) = self.last_opinion(pair) else { return };
        let Some(detected) = opinion.dead_since() else { return }; // It only suspected the subject.
        let before = std::mem::replace(opinion, LastOpinion::Trusted { since: now });
        self.withdraw_detection(pair, detected);
        self.count_if_wrong(pair, before, now, WrongOpinionEnd::Corrected);
        if self.authority.counts_opinions() {
            self.end_verdict(pair, now);
        }
    }

    /// An opinion no longer counts as wrong, although the observer keeps it.
    pub(super) fn end_wrong_opinion(&mut self, pair: Pair, now: Time, ending: WrongOpinionEnd) {
        let Some(opinion) = self.last_opinion(pair) else { return };
        let Some(since) = opinion.dead_since() else { return };
        let before = std::mem::replace(opinion, LastOpinion::Dead { since });
        self.count_if_wrong(pair, before, now, ending);
    }

    fn count_if_wrong(
        &mut self,
        pair: Pair,
        opinion: LastOpinion,
        now: Time,
        ending: WrongOpinionEnd,
    ) {
        let LastOpinion::Wrong { since: start, details } = opinion else { return };
        let Details { cause, evidence, late } =
            details.map_or_else(Details::default, |details| *details);
        let SilenceEvidence { last_heartbeat, missing, .. } = evidence;
        let wrong_opinion =
            WrongOpinion { pair, start, end: now, ending, cause, last_heartbeat, missing, late };
        self.subjects.get_or_default(pair.subject).wrong_opinion_count +=
            u64::from(start >= self.count_from);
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
