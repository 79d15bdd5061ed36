//! Why a living node seems dead.
//!
//! Usually, the observer knows which of its messages went missing, and hands that in as evidence.
//! Where heartbeats arrive in tables, they take many paths, so the scorer looks at the recent
//! faults instead (see `recent_faults`). That also changes what is counted:
//!
//! |                 | without tables                 | with tables                             |
//! |-----------------|--------------------------------|-----------------------------------------|
//! | false suspicion | by cause                       | without a cause                         |
//! | wrong opinion   | by cause                       | without a cause, except in the list     |
//! | false positive  | by the cause of the last       | by a cause that is looked up when the   |
//! |                 | silence that an observer found | subject is marked down                  |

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

    let (fault, is_starting) = match &scorer.recent_faults {
        None => {
            // Heartbeats from before a restart do not count.
            let has_received = evidence
                .last_heartbeat
                .is_some_and(|sent| sent >= scorer.last_started(pair.subject));
            (evidence.missing.cause(), !has_received)
        }
        Some(recent_faults) => {
            let from = scorer.spreading_since(now);
            let has_restarted = |node| scorer.last_started(node) > from;
            let is_starting = evidence.is_since_start
                || has_restarted(pair.subject)
                || has_restarted(pair.observer);
            (recent_faults.cause(pair, from, now), is_starting)
        }
    };
    fault.unwrap_or(if is_starting { Cause::StartUp } else { Cause::Latency })
}

/// Why a living subject is marked down now.
#[inline]
pub(super) fn of_false_positive(scorer: &Scorer, subject: NodeId, now: Time) -> Reason {
    if !scorer.has_tables() {
        return scorer.last_silence(subject);
    }

    // The cause is only looked up for the middle voter. If a partition separates most voters from
    // the subject, that voter is probably among them.
    let voters = scorer.votes.voters(subject);
    let observer = voters.get(voters.len() / 2).copied().unwrap_or(subject);
    let is_since_start = scorer.first_timeout_expired == Some(now);
    let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
    Reason::new(of_silence(scorer, Pair { observer, subject }, &evidence, now), &evidence)
}
