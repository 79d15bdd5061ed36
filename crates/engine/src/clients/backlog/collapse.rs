//! When a cluster has collapsed, and when it has recovered.
//!
//! A cluster collapses when most requests fail although their nodes work. The collapse ends only
//! when nearly all nodes keep up with their requests again. It is not enough that fewer requests
//! fail, because nodes that take turns at being overloaded and marked down serve a few requests in
//! between.

use std::ops::Range;

use hbsim_base::units::{Span, Time};
use serde::{Deserialize, Serialize};

/// In a collapse, more than this share of the requests fails.
const MAX_FAILED_SHARE: f64 = 0.5;
/// The failures must go on for this long. A short burst, such as the requests of one backlog that
/// fail together, is no collapse.
const SHORTEST_COLLAPSE: Span = Span::SECOND;
/// A large cluster always has a few nodes with a backlog. So it counts as recovered if at most one
/// in this many nodes is strained.
const NODES_PER_STRAINED_NODE: usize = 10;

/// The collapses in one run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Collapse {
    /// When the first collapse began, if there was one.
    pub(crate) began: Option<Time>,
    /// How long all collapses have lasted together, in seconds.
    pub seconds: f64,
    /// Whether the last collapse has lasted until the end of the run.
    pub is_final: bool,
}

/// Finds the collapses that last into the measured time.
pub(super) struct CollapseTracker {
    measured: Range<Time>,
    /// The requests that overload and false positives have made fail in the current step.
    failed_in_step: f64,
    /// Since when most requests have failed in every step.
    failing_since: Option<Time>,
    /// When the current collapse began; `None` if there is none.
    collapsed_since: Option<Time>,
    summary: Collapse,
}

impl CollapseTracker {
    pub(super) fn new(measured: Range<Time>) -> CollapseTracker {
        CollapseTracker {
            measured,
            failed_in_step: 0.0,
            failing_since: None,
            collapsed_since: None,
            summary: Collapse::default(),
        }
    }

    pub(super) fn add_failed(&mut self, requests: f64) {
        self.failed_in_step += requests;
    }

    /// Ends a step in which clients have sent this many new requests. A collapse may begin.
    pub(super) fn end_step(&mut self, step: Range<Time>, requests: f64) {
        let failed_in_step = std::mem::take(&mut self.failed_in_step);
        if failed_in_step > MAX_FAILED_SHARE * requests && step.end <= self.measured.end {
            let since = *self.failing_since.get_or_insert(step.start);
            if step.end - since >= SHORTEST_COLLAPSE {
                self.collapsed_since.get_or_insert(since);
            }
        } else {
            self.failing_since = None;
        }
    }

    /// Ends a collapse if few enough nodes are strained, that is, overloaded or needlessly out of
    /// service.
    pub(super) fn end_if_recovered(&mut self, strained: usize, nodes: usize, now: Time) {
        if strained * NODES_PER_STRAINED_NODE <= nodes && now <= self.measured.end {
            self.end_collapse(now);
        }
    }

    fn end_collapse(&mut self, now: Time) {
        self.failing_since = None;
        if let Some(since) = self.collapsed_since.take()
            && now > self.measured.start
        {
            self.summary.began.get_or_insert(since);
            self.summary.seconds += (now - since.max(self.measured.start)).seconds();
        }
    }

    pub(super) fn finish(mut self) -> Collapse {
        let is_final = self.collapsed_since.is_some();
        self.end_collapse(self.measured.end);
        Collapse { is_final, ..self.summary }
    }
}
