//! A fixed timeout: a node is suspected if no heartbeat arrives for this long.
//!
//! A longer timeout tolerates more lost and late heartbeats. Each second more delays detection by a
//! second.

use hbsim_base::config::required;
use hbsim_base::units::{Span, Time};

use super::{DetectorFacts, SilenceBeforeSuspicion, SteadyHeartbeats, TimeoutKey};
use crate::protocol::{Detector, HeartbeatArrival};

hbsim_base::table! {
    /// A fixed timeout after the last heartbeat.
    pub struct Timeout {
        /// How long a node may be silent before it is suspected. A longer timeout causes fewer
        /// false positives, but detects crashes later. Two to five intervals are usual.
        pub timeout: Span = required("3s").above(0),
    }
}

impl Detector for Timeout {
    /// The time of the last heartbeat.
    type History = Time;

    fn start(&self, now: Time) -> Time {
        now
    }

    fn heartbeat_received(&self, last: &mut Time, arrival: HeartbeatArrival) {
        *last = arrival.counts_from;
    }

    // A detector whose deadline depends on earlier heartbeats must leave this out.
    fn has_fixed_timeout(&self) -> bool {
        true
    }

    fn silent_since(&self, last: &Time) -> Time {
        *last
    }

    #[inline]
    fn deadline(&self, last: &Time) -> Time {
        *last + self.timeout
    }
}

impl DetectorFacts for Timeout {
    fn time_to_suspicion(&self, _: &SteadyHeartbeats) -> Option<SilenceBeforeSuspicion> {
        Some(SilenceBeforeSuspicion::fixed(self.timeout))
    }

    fn timeout(&self) -> Option<Span> {
        Some(self.timeout)
    }

    fn timeout_key(&self) -> TimeoutKey {
        TimeoutKey::Duration("detector.timeout")
    }
}
