//! What the scorer remembers of a crash or a hang while it lasts.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::run_outcome::CrashRecord;
use crate::protocol::NodeId;

/// The crash of a node that has not restarted.
///
/// A detection does not count if a late heartbeat withdraws it. But an observer can also lose its
/// opinion because it crashes or is replaced. The detections until then become *final*: they count
/// whatever happens later.
pub(super) struct OpenCrash {
    /// `declared` is set as soon as it is final.
    pub record: CrashRecord,
    pub kind: FailureKind,
    /// Detections up to this time are final.
    pub final_until: Option<Time>,
    /// Final detections that their observers have forgotten.
    pub forgotten: BTreeMap<NodeId, Detection>,
    /// The time in which the node is not marked down.
    pub marked_up: Stopwatch,
    /// The time in which no living observer can declare it dead.
    pub unobserved: Stopwatch,
}

impl OpenCrash {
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
        let mut crash = OpenCrash {
            record,
            kind,
            final_until: None,
            forgotten: BTreeMap::new(),
            marked_up: Stopwatch::default(),
            unobserved: Stopwatch::default(),
        };
        crash.marked_up.set_running(!already_declared, now);
        crash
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
    Crash,
    Leave,
    /// An action has killed a node that had not failed, or the node has not joined yet.
    NotCounted,
}

/// When an observer started to watch a node, and when it detected its crash.
#[derive(Clone, Copy)]
pub(super) struct Detection {
    pub watched_since: Time,
    pub at: Option<Time>,
}
