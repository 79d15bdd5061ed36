//! The steps in which time advances while requests wait or fail.
//!
//! The requests that arrive in one step time out together, at the end of a later step. On average
//! they arrive in the middle of their step, so the timeout is a number of steps and a half:
//!
//! ```text
//! |  step n  |   n + 1  |    …     |  n + 20  |
//!      ^ the mean arrival                     ^ the batch times out
//!      |<-------------- 20.5 steps ---------->|
//! ```
//!
//! A single request waits up to half a step more or less. That is about 2.5 % of a timeout of
//! 103 ms or more. Shorter timeouts are less exact: 20 ms become 4.5 steps of 5 ms.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

/// The timeout of clients has at most this many whole steps.
const STEPS_PER_TIMEOUT: u64 = 20;
/// Shorter steps would only cost time.
const SHORTEST_STEP: Span = Span::from_millis(5);

/// Steps of equal length, which are numbered from the start of the run.
pub(super) struct Steps {
    pub length: Span,
    /// The batch of step `n` times out at the end of step `n + per_timeout`.
    pub per_timeout: u64,
}

impl Steps {
    pub(super) fn new(timeout: Span, longest_wait: Span) -> Steps {
        let per_timeout = (timeout.nanos() / SHORTEST_STEP.nanos()).min(STEPS_PER_TIMEOUT);
        let length = timeout.scaled(1.0 / (per_timeout as f64 + 0.5)).max(SHORTEST_STEP);
        // The round trip uses up a part of the timeout.
        let on_the_way = ((timeout - longest_wait).seconds() / length.seconds()).round() as u64;
        Steps { length, per_timeout: per_timeout.saturating_sub(on_the_way) }
    }

    /// How many whole steps fit into a span.
    pub(super) fn within(&self, span: Span) -> u64 {
        span.nanos() / self.length.nanos()
    }

    /// The step that contains a time.
    pub(super) fn at(&self, time: Time) -> u64 {
        time.nanos() / self.length.nanos()
    }

    pub(super) fn times_of(&self, step: u64) -> Range<Time> {
        let start = Time::ZERO + self.length.times(step);
        start..start + self.length
    }
}
