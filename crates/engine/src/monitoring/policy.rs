//! The rules of monitoring: the detector, when deadlines are checked, and which heartbeats count.

use hbsim_base::units::{Span, Time};
use serde::{Deserialize, Serialize};

use super::verdict_policy::VerdictPolicy;
use crate::protocol::Detector;

/// When an observer checks its deadlines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckSchedule {
    /// With an exact timer, as soon as the deadline has passed.
    Timer,
    /// With a periodic scan of all subjects.
    Scan {
        /// The time between two scans.
        interval: Span,
        /// The time of the first scan, measured from the start of the run. `None` for a random
        /// phase per observer.
        phase: Option<Span>,
    },
    /// At multiples of this interval, counted from the start of the run.
    Bucket(Span),
}

impl CheckSchedule {
    /// The time between two checks; zero for a timer.
    pub fn period(self) -> Span {
        match self {
            CheckSchedule::Timer => Span::ZERO,
            CheckSchedule::Scan { interval, .. } | CheckSchedule::Bucket(interval) => interval,
        }
    }
}

/// Whether a silence of exactly the timeout is still tolerated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AtDeadline {
    /// It is: a node is suspected if `now - last > timeout`.
    InTime,
    /// It is not: a node is suspected if `now - last >= timeout`. Since time is counted in
    /// nanoseconds, the deadline is one nanosecond earlier.
    Late,
}

impl AtDeadline {
    /// The longest silence that is tolerated if the timeout is `span`.
    pub fn longest_tolerated(self, span: Span) -> Span {
        match self {
            AtDeadline::InTime => span,
            AtDeadline::Late => Span::from_nanos(span.nanos().saturating_sub(1)),
        }
    }

    /// Converts the deadline of a detector, which is always inclusive.
    #[inline]
    pub(super) fn deadline(self, deadline: Time) -> Time {
        match self {
            AtDeadline::InTime => deadline,
            AtDeadline::Late => deadline.just_before(),
        }
    }
}

/// The time from which silence is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HeartbeatTimestamp {
    /// When the last heartbeat arrived.
    Arrival,
    /// When the last heartbeat was sent.
    Sent,
    /// The first scan after the last heartbeat arrived.
    Noticed,
}

/// All rules by which observers suspect and declare nodes dead.
#[derive(Clone, Debug)]
pub struct MonitoringPolicy<D> {
    /// Computes the deadline.
    pub detector: D,
    /// When deadlines are checked.
    pub check: CheckSchedule,
    /// Whether a heartbeat exactly at the deadline is in time.
    pub at_deadline: AtDeadline,
    /// The time from which silence is measured.
    pub timestamp: HeartbeatTimestamp,
    /// Heartbeats that travelled longer than this are ignored.
    pub max_latency: Span,
    /// About how long a node may be silent. Only the score reads it.
    pub usual_timeout: Span,
    /// Whether the reply to a failed probe is a sign of life, whatever the detector is.
    pub accepts_late_replies: bool,
    /// What follows a suspicion.
    pub verdict: VerdictPolicy,
}

impl<D: Detector> MonitoringPolicy<D> {
    /// Whether the deadline is always the same span after the arrival of the last heartbeat.
    pub(super) fn has_fixed_timeout_from_arrival(&self) -> bool {
        self.detector.has_fixed_timeout() && self.timestamp == HeartbeatTimestamp::Arrival
    }
}

/// The first time `phase + k × width` that is not before `time`. For example, a phase of 1 s and a
/// width of 4 s give the grid 1, 5, 9, 13 s, so 10 s becomes 13 s.
#[inline]
pub(crate) fn grid_at_or_after(phase: Span, width: Span, time: Time) -> Time {
    let first = Time::ZERO + phase;
    if time <= first || time >= Time::AFTER_ANY_RUN {
        return time.max(first);
    }
    let steps = (time - first).nanos().div_ceil(width.nanos());
    first.saturating_add(Span::from_nanos(steps.saturating_mul(width.nanos())))
}
