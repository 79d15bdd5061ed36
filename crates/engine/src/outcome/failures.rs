//! What the scorer remembers of a crash, a hang or a planned absence while it lasts.
//!
//! A detection does not count if a late heartbeat withdraws it. But it does if the observer only
//! forgets it. Suppose that a node crashes at 10 s, and its observer declares it dead at 12 s:
//!
//! | at 13 s                               | at 16 s                | detected at |
//! |---------------------------------------|------------------------|-------------|
//! | a heartbeat from before 10 s arrives  | it declares once again | 16 s        |
//! | the observer crashes, and restarts    | it declares once again | 12 s        |
//!
//! To tell the two apart, all detections so far become *final* before anything but a late heartbeat
//! can end an opinion or the verdict:
//!
//! - An observer that has detected the failure crashes.
//! - Such an observer forgets its opinion, because it restarts, or starts or stops watching.
//! - A new leader is elected, which ends the votes of crashed observers.
//! - The majority is lost, only because other voters have failed or returned.
//! - The next process of the node starts slowly, and sends heartbeats before it works.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::dissemination::Dissemination;
use super::run_outcome::CrashRecord;
use crate::protocol::NodeId;

/// The failure of a node that does not work again yet.
pub(super) struct OpenFailure {
    /// What is known so far. Its time of the verdict, `declared`, is only set once that is final.
    pub record: CrashRecord,
    pub kind: FailureKind,
    /// Detections up to this time are final.
    final_until: Option<Time>,
    /// Final detections that their observers have forgotten.
    pub forgotten: BTreeMap<NodeId, Detection>,
    /// The time in which the node is not marked down.
    pub marked_up: Stopwatch,
    /// The time in which no living observer can declare it dead.
    pub unobserved: Stopwatch,
}

impl OpenFailure {
    /// A failure that begins now. `already_declared` says whether the node is marked down.
    pub(super) fn new(node: NodeId, kind: FailureKind, already_declared: bool, now: Time) -> Self {
        let record = CrashRecord {
            node,
            at: now,
            restarted: None,
            already_declared,
            was_unobserved: false,
            first_detected: None,
            majority_detected: None,
            all_detected: None,
            declared: None,
        };
        let mut failure = OpenFailure {
            record,
            kind,
            final_until: None,
            forgotten: BTreeMap::new(),
            marked_up: Stopwatch::default(),
            unobserved: Stopwatch::default(),
        };
        failure.marked_up.set_running(!already_declared, now);
        failure
    }

    /// Makes all detections so far final. If the node is marked down, that verdict becomes final,
    /// too, unless an earlier one is.
    pub(super) fn finalize_detections(&mut self, marked_down_since: Option<Time>, now: Time) {
        self.final_until = Some(now);
        self.record.declared = self.record.declared.or(marked_down_since);
    }

    /// Whether a detection at this time counts whatever happens later.
    #[inline]
    pub(super) fn is_final(&self, detected: Time) -> bool {
        self.final_until.is_some_and(|until| detected <= until)
    }

    /// The results of the failure, which ends now.
    pub(super) fn results(
        &self,
        dissemination: Dissemination,
        marked_down_since: Option<Time>,
        now: Time,
    ) -> CrashRecord {
        let failed_at = self.record.at;
        let declared = self.record.declared.or(marked_down_since).map(|time| time.max(failed_at));
        CrashRecord {
            first_detected: dissemination.first,
            majority_detected: dissemination.majority,
            all_detected: dissemination.all,
            declared,
            // A node that was marked down before its crash needed no detection. But if a late
            // heartbeat has withdrawn that verdict, the crash had to be detected after all.
            already_declared: self.record.already_declared && declared == Some(failed_at),
            // The node had no living observer for more than half of the failure.
            was_unobserved: self.unobserved.total(now).times(2) > now - failed_at,
            ..self.record
        }
    }
}

/// Adds up the periods in which it runs.
#[derive(Default)]
pub(super) struct Stopwatch {
    running_since: Option<Time>,
    earlier_periods: Span,
}

impl Stopwatch {
    pub(super) fn set_running(&mut self, is_running: bool, now: Time) {
        self.earlier_periods = self.total(now);
        self.running_since = is_running.then_some(now);
    }

    pub(super) fn total(&self, now: Time) -> Span {
        self.earlier_periods + self.running_since.map_or(Span::ZERO, |since| now - since)
    }
}

/// How the results count a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FailureKind {
    /// A crash or a hang.
    Crash,
    /// A planned absence.
    Leave,
    /// A restart or fencing has killed a node that had not failed, or the node has not joined yet.
    NotCounted,
}

/// When an observer started to watch a node, and when it detected its crash.
#[derive(Clone, Copy)]
pub(super) struct Detection {
    pub watched_since: Time,
    /// `None` for an observer that should detect the crash, but does not consider the node dead.
    pub at: Option<Time>,
}
