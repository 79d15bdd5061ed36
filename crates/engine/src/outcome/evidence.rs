//! What is known about why an observer has found a subject silent.

use hbsim_base::units::{Span, Time};

use super::run_outcome::{Cause, MissingCounts};

/// What an observer knew when it suspected a node or declared it dead.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct SilenceEvidence {
    /// When the last heartbeat that it received had been sent.
    pub last_heartbeat: Option<Time>,
    /// Whether the observer has watched since the run began, and has received no heartbeat yet.
    pub is_since_start: bool,
    /// The messages that have gone missing since.
    pub missing: MissingCounts,
    /// What has kept away most heartbeats; `None` if they were only late.
    pub cause: Option<Cause>,
    /// Whether another node reported the death.
    pub reported_by_other: bool,
}

impl SilenceEvidence {
    /// The evidence of an observer that took over the opinion of another node.
    #[inline]
    pub(crate) fn reported_by_other() -> SilenceEvidence {
        SilenceEvidence { reported_by_other: true, ..SilenceEvidence::default() }
    }
}

/// What is kept of a wrong opinion while it lasts, for its record.
///
/// The default describes an opinion that another node has reported. Most wrong opinions of SWIM
/// are like that, so their details are not stored.
#[derive(Default)]
pub(super) struct Details {
    pub cause: Cause,
    pub evidence: SilenceEvidence,
    /// How much too late a heartbeat has arrived that would have prevented the opinion.
    pub late: Option<Span>,
}

/// Why a live subject was found silent, or was marked down.
#[derive(Clone, Copy, Default)]
pub(super) struct Reason {
    pub cause: Cause,
    /// Whether the observer had heard nothing of the subject since the run began. That decides how
    /// a verdict is counted, so it must not depend on the cause.
    pub is_at_start: bool,
}

impl Reason {
    pub(super) fn new(cause: Cause, evidence: &SilenceEvidence) -> Reason {
        Reason { cause, is_at_start: evidence.is_since_start }
    }
}
