//! What the cluster has decided about one subject, and whether that is false.
//!
//! | event                     | `Up`                           | `RightlyDown` | `FalselyDown` |
//! |---------------------------|--------------------------------|---------------|---------------|
//! | it gets enough votes      | `RightlyDown` or `FalselyDown` |               |               |
//! | it loses them             |                                | `Up`          | `Up`          |
//! | it fails, or the run ends |                                |               | `RightlyDown` |
//! | it works again            |                                | `FalselyDown` |               |
//!
//! The time in `FalselyDown` is false downtime.
//!
//! An *episode* lasts from a verdict until the subject is marked up. But a majority can *flicker*:
//! it is lost and regained during one silence. Then the next verdict continues the same episode.
//!
//! An episode that begins while the subject works is one false positive. That is counted at once,
//! but its duration stays *open* until no flicker can prolong it: until the next episode begins,
//! the subject fails, or the run ends.

use std::ops::Range;

use hbsim_base::units::Time;

use super::evidence::Reason;
use super::run_outcome::{Cause, DurationClass};

/// The verdict on one subject.
#[derive(Default)]
pub(super) struct Verdict {
    state: VerdictState,
    /// When the subject was last marked down or up.
    changed_at: Time,
    /// When the last episode began.
    episode_start: Option<Time>,
    /// Why the last episode began. `None` if the subject had failed.
    pub reason: Option<Reason>,
    /// The cause of the last false positive, while its duration is open.
    pub open_false_positive: Option<Cause>,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum VerdictState {
    #[default]
    Up,
    RightlyDown,
    /// The subject has been marked down although it works, since this time.
    FalselyDown(Time),
}

impl Verdict {
    #[inline]
    pub(super) fn marked_down_since(&self) -> Option<Time> {
        (self.state != VerdictState::Up).then_some(self.changed_at)
    }

    #[inline]
    pub(super) fn falsely_down_since(&self) -> Option<Time> {
        if let VerdictState::FalselyDown(since) = self.state { Some(since) } else { None }
    }

    /// The last episode, if the subject is marked up again.
    #[inline]
    pub(super) fn past_episode(&self) -> Option<Range<Time>> {
        if self.state != VerdictState::Up {
            return None;
        }
        Some(self.episode_start?..self.changed_at)
    }

    #[inline]
    pub(super) fn begin_episode(&mut self, reason: Option<Reason>, now: Time) {
        self.episode_start = Some(now);
        self.reason = reason;
    }

    #[inline]
    pub(super) fn mark_down(&mut self, is_alive: bool, now: Time) {
        self.state =
            if is_alive { VerdictState::FalselyDown(now) } else { VerdictState::RightlyDown };
        self.changed_at = now;
    }

    #[inline]
    pub(super) fn mark_up(&mut self, now: Time) {
        self.state = VerdictState::Up;
        self.changed_at = now;
    }

    pub(super) fn subject_works_again(&mut self, now: Time) {
        if self.state != VerdictState::Up {
            self.state = VerdictState::FalselyDown(now);
        }
    }

    /// Ends the false downtime, if there is any, and returns when it began.
    #[inline]
    pub(super) fn take_false_downtime(&mut self) -> Option<Time> {
        let since = self.falsely_down_since()?;
        self.state = VerdictState::RightlyDown;
        Some(since)
    }

    /// Closes the open false positive, if there is one, and returns its duration and its cause.
    #[inline]
    pub(super) fn take_false_positive(&mut self) -> Option<(DurationClass, Cause)> {
        let cause = self.open_false_positive.take()?;
        let duration = match self.past_episode() {
            Some(episode) => DurationClass::of(episode.end - episode.start),
            None => DurationClass::NotCorrected,
        };
        Some((duration, cause))
    }
}
