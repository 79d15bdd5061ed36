//! When a cluster has collapsed, and when it has recovered.
//!
//! It collapses when most requests fail although their nodes work. It has not recovered as soon as
//! fewer fail: nodes that take turns at being overloaded and marked down serve a few requests in
//! between. Nearly all nodes must keep up with their requests again.

use std::ops::Range;

use hbsim_base::units::{Span, Time};
use serde::{Deserialize, Serialize};

/// More than this share of the requests must fail, for at least this long. The end of one backlog
/// is no collapse.
const FAILED_SHARE: f64 = 0.5;
const SHORTEST_COLLAPSE: Span = Span::SECOND;
/// A large cluster always has a few nodes with a backlog. It has recovered if at most one of this
/// many is strained.
const NODES_PER_STRAINED: usize = 10;

/// The collapses in one run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Collapse {
    /// When the first began, if there was one.
    pub(crate) began: Option<Time>,
    /// How long all have lasted, in seconds.
    pub seconds: f64,
    /// Whether the last has lasted until the end of the run.
    pub is_final: bool,
}

/// Finds the collapses that last into the measured time.
pub(super) struct CollapseWatch {
    measured: Range<Time>,
    /// The requests that overload and false positives have cost in this step.
    failed: f64,
    /// Since when most requests have failed in every step.
    failing_since: Option<Time>,
    collapsed_since: Option<Time>,
    found: Collapse,
}

impl CollapseWatch {
    pub(super) fn new(measured: Range<Time>) -> CollapseWatch {
        CollapseWatch {
            measured,
            failed: 0.0,
            failing_since: None,
            collapsed_since: None,
            found: Collapse::default(),
        }
    }

    pub(super) fn add_failed(&mut self, requests: f64) {
        self.failed += requests;
    }

    /// Ends a step in which clients have sent this many new requests. A collapse may begin.
    pub(super) fn end_step(&mut self, step: Range<Time>, requests: f64) {
        let failed = std::mem::take(&mut self.failed);
        if failed > FAILED_SHARE * requests && step.end <= self.measured.end {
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
    pub(super) fn note_strain(&mut self, strained: usize, nodes: usize, now: Time) {
        if strained * NODES_PER_STRAINED <= nodes && now <= self.measured.end {
            self.end_collapse(now);
        }
    }

    fn end_collapse(&mut self, now: Time) {
        self.failing_since = None;
        if let Some(since) = self.collapsed_since.take()
            && now > self.measured.start
        {
            self.found.began.get_or_insert(since);
            self.found.seconds += (now - since.max(self.measured.start)).seconds();
        }
    }

    pub(super) fn finish(mut self) -> Collapse {
        let is_final = self.collapsed_since.is_some();
        self.end_collapse(self.measured.end);
        Collapse { is_final, ..self.found }
    }
}
