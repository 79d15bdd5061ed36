//! Collects the evidence for a suspicion: the last heartbeat, and the messages that went missing
//! since. The scorer derives the cause of a wrong opinion from it.

use super::{FailureDetector, IndexPair};
use crate::base::units::time::Time;
use crate::engine::network::DropReason;
use crate::engine::node_order::{NodeIndex, NodeOrder};
use crate::engine::outcome::SilenceEvidence;
use crate::engine::protocol::cluster::Pair;
use crate::engine::protocol::{Detector, SuspicionReason};

impl<D: Detector> FailureDetector<D> {
    /// The topology's protocol declares a subject dead, instead of the detector.
    pub(crate) fn declare_by_protocol(
        &mut self,
        node_order: &NodeOrder,
        pair: IndexPair,
        reason: SuspicionReason,
        now: Time,
    ) {
        let evidence = self.evidence(node_order, pair, reason);
        self.scorer.declare(pair.ids(node_order), now, &evidence);
    }

    /// The topology's protocol suspects a subject, instead of the detector.
    pub(crate) fn suspect_by_protocol(
        &mut self,
        node_order: &NodeOrder,
        pair: IndexPair,
        reason: SuspicionReason,
        now: Time,
    ) {
        let evidence = self.evidence(node_order, pair, reason);
        self.scorer.suspect(pair.ids(node_order), now, &evidence);
    }

    /// A message was lost, blocked, dropped or delayed. It may explain why an observer suspects a
    /// subject.
    pub(crate) fn message_missing(
        &mut self,
        node_order: &NodeOrder,
        from: NodeIndex,
        to: NodeIndex,
        reason: DropReason,
        sent: Time,
    ) {
        if let Some(recent_faults) = &mut self.scorer.recent_faults {
            let [from, to] = [from, to].map(|node| node_order.node_at(node));
            match reason {
                DropReason::Lost => recent_faults.message_lost([from, to], sent),
                DropReason::Queued => recent_faults.message_queued(to, sent),
                // Pauses and partitions are known as such.
                DropReason::ReceiverPaused | DropReason::Blocked => (),
            }
        }
        if !self.scorer.wants_evidence() {
            return;
        }

        let slot_and_silence = |observer, subject| {
            let slot = self.watched_pairs.slot(node_order, observer, subject)?;
            let silent_from = self.channels_silent_from(slot);
            Some((slot, silent_from.unwrap_or_else(|| self.subjects[slot].silent_from())))
        };
        // A message from the observer matters only if the subject answers requests.
        let polled_pair =
            self.missing_messages.polls_subjects().then(|| slot_and_silence(from, to)).flatten();
        let affected = [slot_and_silence(to, from), polled_pair];
        self.missing_messages.record((from, to), affected, reason, sent);
    }

    /// A node is paused and could not act at `due`.
    pub(crate) fn action_delayed(&mut self, node: NodeIndex, due: Time) {
        if self.scorer.wants_evidence() {
            self.missing_messages.action_delayed(node, due);
        }
    }

    /// The evidence for a decision of the detector.
    pub(super) fn evidence_of_silence(
        &self,
        node_order: &NodeOrder,
        pair: IndexPair,
        slot: usize,
    ) -> SilenceEvidence {
        let subject = &self.subjects[slot];
        let last_heartbeat = subject.has_heartbeat.then_some(subject.newest_sent);
        let silent_from = self.channels_silent_from(slot).unwrap_or_else(|| subject.silent_from());
        self.evidence_from(node_order, pair, Some(slot), (last_heartbeat, silent_from))
    }

    /// The evidence for a decision of the protocol.
    fn evidence(
        &self,
        node_order: &NodeOrder,
        pair: IndexPair,
        reason: SuspicionReason,
    ) -> SilenceEvidence {
        match reason {
            // Includes the request sent at `since`, which may be the message that went missing.
            SuspicionReason::Silence(since) => {
                let slot = self.watched_pairs.slot(node_order, pair.observer, pair.subject);
                self.evidence_from(node_order, pair, slot, (Some(since), since))
            }
            SuspicionReason::ReportedByOther => SilenceEvidence::REPORTED_BY_OTHER,
        }
    }

    /// The last heartbeat, and the messages sent since `silent_from` that went missing. Messages
    /// from before the subject's last restart do not count.
    pub(super) fn evidence_from(
        &self,
        node_order: &NodeOrder,
        pair: IndexPair,
        slot: Option<usize>,
        (last_heartbeat, silent_from): (Option<Time>, Time),
    ) -> SilenceEvidence {
        let Pair { observer, subject } = pair.ids(node_order);
        let silent_from = silent_from.max(self.scorer.last_started(subject));
        let mut missing = self.missing_messages.since(pair, slot, silent_from);
        // Where other nodes relay heartbeats, most blocked messages have nothing to do with this
        // pair.
        if self.missing_messages.is_by_node()
            && !self.facts.partitions.borrow().blocked_since(observer, subject, silent_from)
        {
            missing.blocked = 0;
        }
        let is_since_start = last_heartbeat.is_none() && silent_from == Time::ZERO;
        SilenceEvidence { last_heartbeat, is_since_start, missing, reported_by_other: false }
    }
}

#[cfg(test)]
mod tests;
