//! Counts the heartbeats of a dead subject until they are enough to trust it again.

use hbsim_base::units::Time;

use super::verdict_policy::VerdictPolicy;

/// The heartbeats received from a dead subject so far.
#[derive(Clone, Copy)]
pub(super) struct Recovery {
    /// When the first of them arrived, or [`Time::NEVER`].
    since: Time,
    pub successes: u32,
}

pub(super) const NOT_RECOVERING: Recovery = Recovery { since: Time::NEVER, successes: 0 };

impl Recovery {
    pub(super) fn count_heartbeat(&mut self, now: Time) {
        self.since = self.since.min(now);
        self.successes += 1;
    }

    /// Whether the subject can be trusted again. At least one heartbeat must have been counted.
    pub(super) fn is_complete(&self, policy: &VerdictPolicy, now: Time) -> bool {
        self.successes >= policy.successes && now - self.since >= policy.probation
    }
}
