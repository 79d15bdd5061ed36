//! Wrong opinions: which living nodes are suspected or considered dead, why, and for how long.
//!
//! Gossip with a short timeout has tens of millions of them. So they are only counted, unless
//! somebody has asked for a list.

use hbsim_base::units::{Span, Time};

use super::opinions::{Belief, LastOpinion};
use super::run_outcome::{Cause, MAX_WRONG_OPINIONS, WrongOpinion, WrongOpinionEnd};
use super::uptime::counted_span;
use super::{Scorer, SilenceEvidence};
use crate::protocol::{NodeId, Pair};

/// What a [`WrongOpinion`] says about its cause.
#[derive(Clone, Copy, Debug)]
pub(super) struct Details {
    cause: Cause,
    evidence: SilenceEvidence,
    late: Option<Span>,
}

impl Details {
    /// Most wrong opinions of SWIM have these, so they are not stored.
    const REPORTED: Details = Details {
        cause: Cause::ReportedByOther,
        evidence: SilenceEvidence::REPORTED_BY_OTHER,
        late: None,
    };
}

/// Why a living subject was found silent, or was marked down.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reason {
    pub cause: Cause,
    /// Whether the run had only just begun, and nothing else was wrong.
    pub is_at_start: bool,
}

impl Reason {
    fn new(cause: Cause, evidence: &SilenceEvidence) -> Reason {
        Reason { cause, is_at_start: cause == Cause::StartUp && evidence.is_since_start }
    }
}

impl Scorer {
    /// Whether observers must collect evidence for their opinions. Those with tables need it only
    /// for the list of wrong opinions.
    #[inline]
    pub(crate) fn wants_evidence(&self) -> bool {
        self.recent_faults.is_none() || self.has_room_in_list()
    }

    #[inline]
    fn has_room_in_list(&self) -> bool {
        self.lists_wrong_opinions && self.outcome.wrong_opinions.len() < MAX_WRONG_OPINIONS
    }

    /// An observer suspects a subject.
    #[inline]
    pub(crate) fn suspect(&mut self, pair: Pair, now: Time, evidence: &SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if !self.counts(pair.subject) || self.has_failed(pair.subject) {
            return;
        }
        let weight = if now >= self.count_from { self.followed.weight_of(pair.subject) } else { 0 };
        if self.recent_faults.is_some() {
            self.outcome.false_suspicions_without_cause += weight;
        } else {
            let cause = self.cause(pair, evidence, now);
            self.outcome.false_suspicions_by_cause[cause as usize] += weight;
            self.accuse(pair.subject, cause, evidence);
        }
    }

    #[inline]
    fn assert_can_have_opinion(&self, pair: Pair) {
        assert!(
            !self.uptime.is_down(pair.observer),
            "a node that is down has an opinion: {pair:?}"
        );
    }

    /// An observer considers a subject dead.
    pub(crate) fn declare(&mut self, pair: Pair, now: Time, evidence: &SilenceEvidence) {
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

        self.note_evidence(evidence, now);
        let is_wrong = !self.has_failed(pair.subject);
        let belief = if is_wrong { Belief::WronglyDead } else { Belief::Dead };
        let opinion = LastOpinion { belief, since: now };
        match self.opinions.get_mut(pair) {
            Some(last) if last.belief != Belief::Trusted => return,
            Some(last) => {
                let is_flap =
                    std::mem::replace(last, opinion).is_recent(now) && now >= self.count_from;
                self.outcome.flaps += u64::from(is_flap) * self.followed.weight_of(pair.subject);
            }
            None => {
                self.opinions.insert(pair, opinion);
                self.declaring_observers.insert(pair.observer, ());
                self.subjects.get_or_default(pair.subject);
            }
        }

        if is_wrong {
            self.begin_wrong_opinion(pair, evidence, now);
            // Without a cause, all that is known of an opinion in a table is its first silence.
            let is_at_start = match self.recent_faults {
                Some(_) => evidence.is_since_start,
                None => self.last_silence(pair.subject).is_at_start,
            };
            if is_at_start && now >= self.count_from {
                self.outcome.wrong_opinions_at_start += self.followed.weight_of(pair.subject);
            }
        }
        if self.authority.counts_opinions() {
            self.add_vote(pair, now);
        }
    }

    #[inline]
    pub(super) fn note_evidence(&mut self, evidence: &SilenceEvidence, now: Time) {
        if evidence.is_since_start {
            self.first_timeout_expired = Some(now);
        }
    }

    fn begin_wrong_opinion(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        if *evidence == SilenceEvidence::REPORTED_BY_OTHER || !self.wants_evidence() {
            return;
        }
        let cause = self.cause(pair, evidence, now);
        let details = Box::new(Details { cause, evidence: *evidence, late: None });
        self.subjects.get_or_default(pair.subject).details.insert(pair.observer, details);
        self.accuse(pair.subject, cause, evidence);
    }

    /// If the cluster marks this subject down soon, this is why. Reports only pass a cause on.
    #[inline]
    fn accuse(&mut self, subject: NodeId, cause: Cause, evidence: &SilenceEvidence) {
        if cause != Cause::ReportedByOther {
            self.subjects.get_or_default(subject).last_silence = Some(Reason::new(cause, evidence));
        }
    }

    fn last_silence(&self, subject: NodeId) -> Reason {
        let reason = self.subjects.get(subject).and_then(|opinions| opinions.last_silence);
        reason.unwrap_or(Reason { cause: Cause::ReportedByOther, is_at_start: false })
    }

    /// Why a living subject is marked down now.
    pub(super) fn reason_for_false_positive(&self, subject: NodeId, now: Time) -> Reason {
        if self.recent_faults.is_none() {
            return self.last_silence(subject);
        }
        // One voter stands for all. If most are beyond a partition, it probably is, too.
        let voters = self.votes.voters(subject);
        let observer = voters.get(voters.len() / 2).copied().unwrap_or(subject);
        let is_since_start = self.first_timeout_expired == Some(now);
        let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
        Reason::new(self.cause(Pair { observer, subject }, &evidence, now), &evidence)
    }

    /// Why an observer finds a living subject silent.
    fn cause(&self, pair: Pair, evidence: &SilenceEvidence, now: Time) -> Cause {
        if evidence.reported_by_other {
            return Cause::ReportedByOther;
        }
        let (fault, is_starting) = match &self.recent_faults {
            None => {
                // Heartbeats from before a restart do not count.
                let has_received = evidence.last_heartbeat >= Some(self.last_started(pair.subject));
                (evidence.missing.cause(), !has_received)
            }
            Some(recent_faults) => {
                let from = self.spreading_since(now);
                let has_restarted = |node| self.last_started(node) > from;
                let is_starting = evidence.is_since_start
                    || has_restarted(pair.subject)
                    || has_restarted(pair.observer);
                (recent_faults.cause(pair, from, now), is_starting)
            }
        };
        fault.unwrap_or(if is_starting { Cause::StartUp } else { Cause::Latency })
    }

    /// News from this time on may not have reached most members yet.
    pub(crate) fn spreading_since(&self, now: Time) -> Time {
        Time::from_nanos(now.nanos().saturating_sub(self.time_to_spread.nanos()))
    }

    /// An observer receives a heartbeat, sent at `sent`, from a subject that it considers dead.
    #[inline]
    pub(crate) fn heartbeat_from_dead(&mut self, pair: Pair, sent: Time, now: Time) {
        if self.wants_evidence()
            && let Some(LastOpinion { belief: Belief::WronglyDead, since }) =
                self.opinions.get(pair)
            && sent < since
        {
            let details = &mut self.subjects.get_or_default(pair.subject).details;
            let mut known = details.remove(pair.observer).unwrap_or(Box::new(Details::REPORTED));
            known.late.get_or_insert(now - since);
            details.insert(pair.observer, known);
        }
    }

    /// An observer trusts a subject again.
    pub(crate) fn trust(&mut self, pair: Pair, now: Time) {
        let Some(last) = self.opinions.get_mut(pair) else { return };
        let Some(since) = last.dead_since() else { return }; // It only suspected the subject.
        let before = std::mem::replace(last, LastOpinion { belief: Belief::Trusted, since: now });
        if before.belief == Belief::WronglyDead {
            self.count_wrong_opinion(pair, since, now, WrongOpinionEnd::Corrected);
        } else {
            self.withdraw_detection(pair, since);
        }
        if self.authority.counts_opinions() {
            self.end_verdict(pair, now);
        }
    }

    /// An opinion no longer counts as wrong, although the observer keeps it.
    pub(super) fn end_wrong_opinion(&mut self, pair: Pair, now: Time, ending: WrongOpinionEnd) {
        if let Some(last) = self.opinions.get_mut(pair)
            && last.belief == Belief::WronglyDead
        {
            last.belief = Belief::Dead;
            let since = last.since;
            self.count_wrong_opinion(pair, since, now, ending);
        }
    }

    /// Counts a wrong opinion that has lasted from `start` to `end`.
    #[inline(always)]
    fn count_wrong_opinion(&mut self, pair: Pair, start: Time, end: Time, ending: WrongOpinionEnd) {
        let is_from_warm_up = start < self.count_from;
        let subject = self.subjects.get_or_default(pair.subject);
        subject.wrong_opinion_count += u64::from(!is_from_warm_up);
        let details =
            if subject.details.is_empty() { None } else { subject.details.remove(pair.observer) };
        if is_from_warm_up && end <= self.count_from {
            return;
        }

        let weight = self.followed.weight_of(pair.subject);
        let nanos =
            u128::from(weight) * u128::from(counted_span(self.count_from, start, end).nanos());
        if is_from_warm_up {
            self.outcome.wrong_opinion_nanos += nanos;
            self.outcome.wrong_opinion_ends += weight * u64::from(ending.is_known());
            return;
        }
        self.outcome.add_wrong_opinions(weight, nanos, ending);

        if self.recent_faults.is_some() {
            self.outcome.wrong_opinions_without_cause += weight;
        }
        if self.wants_evidence() {
            let Details { cause, evidence, late } = details.map_or(Details::REPORTED, |all| *all);
            let SilenceEvidence { last_heartbeat, missing, .. } = evidence;
            self.record_wrong_opinion(
                WrongOpinion { pair, start, end, ending, cause, last_heartbeat, missing, late },
                weight,
            );
        }
    }

    fn record_wrong_opinion(&mut self, wrong_opinion: WrongOpinion, weight: u64) {
        // Results must be the same with and without the list. So they only depend on the causes if
        // these are always known.
        if self.recent_faults.is_none() {
            self.outcome.wrong_opinions_by_cause[wrong_opinion.cause as usize] += weight;
            wrong_opinion.add_to(&mut self.outcome.digest);
        }
        if self.has_room_in_list() {
            self.outcome.wrong_opinions.push(wrong_opinion);
        }
    }
}
