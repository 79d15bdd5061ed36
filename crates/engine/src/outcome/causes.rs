//! Why a living node seems dead.
//!
//! Usually, the observer knows which messages of its subject went missing, and hands that in as
//! *evidence*. For example, if the last two heartbeats were lost, the cause is packet loss.
//!
//! In gossip, a heartbeat takes many paths, so a missing message explains nothing. There, the
//! scorer keeps a record of `recent_faults`, and looks for the cause in that. Gossip can also have
//! millions of wrong opinions, so only its false positives are counted by cause.

use hbsim_base::units::Time;

use super::evidence::{Reason, SilenceEvidence};
use super::measurement::Measurement;
use super::recent_faults::RecentFaults;
use super::run_outcome::Cause;
use crate::protocol::{NodeId, NodeMap, Pair};
use crate::truth::Change;
use crate::verdicts::Verdicts;

pub(crate) struct Causes {
    measurement: Measurement,
    /// Why an observer last found each subject silent while it was alive, since it was last marked
    /// up. If none has, the cause is a report from another node.
    last_silences: NodeMap<Reason>,
    /// Only gossip keeps these.
    pub recent_faults: Option<RecentFaults>,
    /// When an observer last gave up on a subject of which it had not heard in the whole run.
    gave_up_on_unheard_at: Option<Time>,
}

impl Causes {
    pub(super) fn new(measurement: &Measurement) -> Causes {
        Causes {
            measurement: measurement.clone(),
            last_silences: NodeMap::table(),
            recent_faults: measurement.is_gossip.then(|| RecentFaults::new(measurement)),
            gave_up_on_unheard_at: None,
        }
    }

    pub(super) fn condition_changed(&mut self, change: Change, now: Time) {
        if let Some(recent_faults) = &mut self.recent_faults {
            recent_faults.condition_changed(change, now);
        }
    }

    /// An observer considers a subject dead.
    #[inline]
    pub(super) fn gave_up(&mut self, evidence: &SilenceEvidence, now: Time) {
        if evidence.is_since_start {
            self.gave_up_on_unheard_at = Some(now);
        }
    }

    /// Finds the cause of a silence, and remembers it in case the cluster marks the subject down
    /// soon. A report from another node is no cause of its own, so it leaves the original one.
    #[inline]
    pub(super) fn note_silence(
        &mut self,
        pair: Pair,
        evidence: &SilenceEvidence,
        now: Time,
    ) -> Cause {
        let cause = self.of_silence(pair, evidence, now);
        if cause != Cause::ReportedByOther {
            *self.last_silences.get_or_default(pair.subject) = Reason::new(cause, evidence);
        }
        cause
    }

    #[inline]
    pub(super) fn last_silence(&self, subject: NodeId) -> Reason {
        self.last_silences.get(subject).copied().unwrap_or_default()
    }

    pub(super) fn forget_silence(&mut self, subject: NodeId) {
        self.last_silences.remove(subject);
    }

    /// Why an observer finds a living subject silent.
    #[inline]
    fn of_silence(&self, pair: Pair, evidence: &SilenceEvidence, now: Time) -> Cause {
        if evidence.reported_by_other {
            return Cause::ReportedByOther;
        }
        let truth = self.measurement.facts.truth();

        if let Some(recent_faults) = &self.recent_faults {
            // In gossip, a fault or a restart matters until later heartbeats could have spread.
            let recent_from = self.measurement.spreading_since(now);
            let has_restarted = |node| truth.last_started(node) > recent_from;
            let is_starting = evidence.is_since_start
                || has_restarted(pair.subject)
                || has_restarted(pair.observer);
            let without_fault = if is_starting { Cause::StartUp } else { Cause::Latency };
            return recent_faults.cause(pair, recent_from, now).unwrap_or(without_fault);
        }

        // Heartbeats from before a restart do not count.
        let was_heard =
            evidence.last_heartbeat.is_some_and(|sent| sent >= truth.last_started(pair.subject));
        let without_fault = if was_heard { Cause::Latency } else { Cause::StartUp };
        evidence.missing.cause().unwrap_or(without_fault)
    }

    /// Why a living subject is marked down now.
    pub(super) fn of_false_positive(
        &self,
        subject: NodeId,
        verdicts: &Verdicts,
        now: Time,
    ) -> Reason {
        if !self.measurement.is_gossip {
            return self.last_silence(subject);
        }

        // One voter stands for all. If a partition separates most of them from the subject, the
        // middle one is probably among these.
        let voters = verdicts.votes.voters(subject);
        let observer = match voters.get(voters.len() / 2) {
            Some(&middle_voter) => middle_voter,
            None => subject, // No voter is left, so only the faults of the subject itself count.
        };

        let is_since_start = self.gave_up_on_unheard_at == Some(now);
        let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
        Reason::new(self.of_silence(Pair { observer, subject }, &evidence, now), &evidence)
    }
}
