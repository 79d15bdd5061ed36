//! Passes a new opinion on to all who need it: the scorer, the event log, the rate limit and the
//! topology. This is the same for single pairs and for tables.

use super::{FailureDetector, IndexPair, Notification};
use crate::base::units::time::Time;
use crate::engine::event_log::{Event, OpinionChange, Silence};
use crate::engine::node_order::NodeIndex;
use crate::engine::outcome::SilenceEvidence;
use crate::engine::protocol::cluster::{NodeId, Pair};
use crate::engine::protocol::{Detector, Opinion};

impl<D: Detector> FailureDetector<D> {
    /// An observer suspects a subject that it has trusted.
    #[inline(always)]
    pub(super) fn report_suspicion(
        &mut self,
        observer: NodeIndex,
        pair: Pair,
        evidence: &SilenceEvidence,
        now: Time,
    ) {
        self.scorer.suspect(pair, now, evidence);
        if let Some(queues) = &mut self.verdict_queues {
            queues.suspected(observer);
        }
    }

    /// An observer declares a subject dead.
    #[inline(always)]
    pub(super) fn report_death(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        self.scorer.declare(pair, now, evidence);
        self.log_opinion(pair, Opinion::Dead, None, now);
        self.notify(pair, Opinion::Dead);
    }

    /// An observer trusts a subject again, of which it had the opinion `before`.
    #[inline(always)]
    pub(super) fn report_trust(
        &mut self,
        indices: IndexPair,
        pair: Pair,
        before: Opinion,
        now: Time,
    ) {
        self.returns.stop_timeout(indices);
        if let Some(queues) = &mut self.verdict_queues {
            queues.trusted(indices.observer, pair.subject);
            self.schedule_verdicts(indices.observer, now);
        }
        self.scorer.trust(pair, now);
        self.log_opinion(pair, Opinion::Trusted, None, now);
        if before == Opinion::Dead {
            self.notify(pair, Opinion::Trusted);
        }
    }

    /// Notifies an observer of its new opinion, if the topology reacts to it.
    #[inline]
    fn notify(&mut self, pair: Pair, opinion: Opinion) {
        if self.notifies_observers {
            self.notifications.push(Notification::OpinionChanged(pair, opinion));
        }
    }

    /// Records a new opinion of an observer, if this run records events.
    #[inline]
    pub(in crate::engine) fn log_opinion(
        &self,
        pair: Pair,
        opinion: Opinion,
        reported_by: Option<NodeId>,
        now: Time,
    ) {
        if self.facts.records_events() {
            let change = OpinionChange { reported_by, ..self.opinion_change(pair, opinion) };
            self.facts.log(now, Event::OpinionChanged(change));
        }
    }

    /// Records a suspicion, and the silence that has caused it.
    pub(super) fn log_suspicion(&self, pair: Pair, silence: Option<Silence>, now: Time) {
        let change = self.opinion_change(pair, Opinion::Suspected);
        self.facts.log(now, Event::OpinionChanged(OpinionChange { silence, ..change }));
    }

    fn opinion_change(&self, pair: Pair, opinion: Opinion) -> OpinionChange {
        OpinionChange::new(pair, opinion, self.scorer.has_failed(pair.subject))
    }
}
