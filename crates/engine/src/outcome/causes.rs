//! Why a living node seems dead.
//!
//! Usually, the observer knows which messages of its subject went missing, and hands that in as
//! *evidence*. For example, if the last two heartbeats were lost, the cause is packet loss.
//!
//! In gossip, a heartbeat takes many paths, so a missing message explains nothing. There, the
//! scorer keeps a record of `recent_faults`, and looks for the cause in that. Gossip can also have
//! millions of wrong opinions, so only its false positives are counted by cause.

use hbsim_base::units::Time;

use super::Scorer;
use super::evidence::{Reason, SilenceEvidence};
use super::run_outcome::Cause;
use crate::protocol::{NodeId, Pair};

/// Why an observer finds a living subject silent.
#[inline]
pub(super) fn of_silence(
    scorer: &Scorer,
    pair: Pair,
    evidence: &SilenceEvidence,
    now: Time,
) -> Cause {
    if evidence.reported_by_other {
        return Cause::ReportedByOther;
    }

    if let Some(recent_faults) = &scorer.recent_faults {
        // In gossip, a fault or a restart matters until later heartbeats have had time to spread.
        let recent_from = scorer.spreading_since(now);
        let has_restarted = |node| scorer.last_started(node) > recent_from;
        let is_starting =
            evidence.is_since_start || has_restarted(pair.subject) || has_restarted(pair.observer);
        let without_fault = if is_starting { Cause::StartUp } else { Cause::Latency };
        return recent_faults.cause(pair, recent_from, now).unwrap_or(without_fault);
    }

    // Heartbeats from before a restart do not count.
    let was_heard =
        evidence.last_heartbeat.is_some_and(|sent| sent >= scorer.last_started(pair.subject));
    let without_fault = if was_heard { Cause::Latency } else { Cause::StartUp };
    evidence.missing.cause().unwrap_or(without_fault)
}

/// Why a living subject is marked down now.
#[inline]
pub(super) fn of_false_positive(scorer: &Scorer, subject: NodeId, now: Time) -> Reason {
    if scorer.recent_faults.is_none() {
        // Outside gossip, `of_silence` was asked when an observer last missed the subject.
        return scorer.last_silence(subject);
    }

    // One voter stands for all. If a partition separates most of them from the subject, the middle
    // one is probably among these.
    let voters = scorer.votes.voters(subject);
    let observer = match voters.get(voters.len() / 2) {
        Some(&middle_voter) => middle_voter,
        None => subject, // No voter is left, so only the faults of the subject itself count.
    };

    let is_since_start = scorer.gave_up_on_unheard_at == Some(now);
    let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
    Reason::new(of_silence(scorer, Pair { observer, subject }, &evidence, now), &evidence)
}
