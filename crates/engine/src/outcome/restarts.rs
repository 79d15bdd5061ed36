//! Counts the restarts that follow verdicts, and the time that they take.
//!
//! For example, a false positive kills a healthy node, which then starts so slowly that it is
//! killed twice more. Of these three restarts, one is unnecessary and two are repeated.

use hbsim_base::units::Time;

use super::gauge::Gauge;
use super::run_outcome::Restarts;
use crate::truth::Change;

/// Why an action kills a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RestartKind {
    /// The node has failed.
    Necessary,
    /// The node works.
    Unnecessary,
    /// The node has not returned from its last start.
    Repeated,
}

pub(super) struct RestartCounter {
    /// The end of the warm-up.
    count_from: Time,
    counts: Restarts,
    /// How many nodes actions keep down.
    killed: Gauge,
}

impl RestartCounter {
    pub(super) fn new(count_from: Time) -> RestartCounter {
        RestartCounter {
            count_from,
            counts: Restarts::default(),
            killed: Gauge::new(0, count_from),
        }
    }

    pub(super) fn restart_began(&mut self, kind: RestartKind, now: Time) {
        if now < self.count_from {
            return;
        }
        self.counts.count += 1;
        match kind {
            RestartKind::Necessary => (),
            RestartKind::Unnecessary => self.counts.unnecessary += 1,
            RestartKind::Repeated => self.counts.repeated += 1,
        }
    }

    pub(super) fn condition_changed(&mut self, change: Change, now: Time) {
        self.killed.add(change.difference(|condition| condition.is_killed).into(), now);
    }

    pub(super) fn finish(&self, end: Time) -> Restarts {
        Restarts { downtime_nanos: self.killed.nanos_until(end), ..self.counts }
    }
}
