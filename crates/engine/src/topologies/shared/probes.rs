//! Which probes of a subject still wait for a reply.
//!
//! Probes are identified by the time at which they were sent. Closing one also closes all earlier
//! ones, so the open probes are a range of times, `open_from..sent_before`. For example, after
//! probes at 1 s, 2 s and 3 s, the reply to the second leaves only the third open. When the first
//! one times out later, `close` returns false, and it does not count as missed.

use hbsim_base::units::{Span, Time};

/// How long a probe stays open without a `probe_timeout`. One second is the default of Kubernetes.
pub(crate) fn usual_wait(interval: Span) -> Span {
    Span::SECOND.min(interval)
}

/// The probes that an observer has sent to one subject. A reply, a refused connection or a timeout
/// closes a probe and all earlier ones.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Probes {
    /// Probes that were sent from this time on are open.
    open_from: Time,
    /// All probes were sent before this time.
    sent_before: Time,
}

impl Probes {
    /// The observer starts. Replies to its earlier process do not count.
    pub(crate) fn new(now: Time) -> Probes {
        Probes { open_from: now, sent_before: now }
    }

    /// Notes that a probe is sent.
    pub(crate) fn open(&mut self, now: Time) {
        self.sent_before = now.just_after();
    }

    /// Closes the probe that was sent at `requested_at`. Returns false if it was closed already.
    pub(crate) fn close(&mut self, requested_at: Time) -> bool {
        let was_open = requested_at >= self.open_from;
        if was_open {
            self.open_from = requested_at.just_after();
        }
        was_open
    }

    /// When the last probe was sent.
    pub(crate) fn last_sent(&self) -> Time {
        Time::from_nanos(self.sent_before.nanos().saturating_sub(1))
    }

    pub(crate) fn are_closed(&self) -> bool {
        self.open_from >= self.sent_before
    }
}
