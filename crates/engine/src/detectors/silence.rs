//! How long a crashed node is silent before it is suspected, according to the settings.

use hbsim_base::units::Span;

/// How heartbeats arrive when there are no faults.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SteadyHeartbeats {
    /// The time between two heartbeats.
    pub interval: Span,
    /// The mean latency in seconds.
    pub mean_latency: f64,
    /// The standard deviation of the latency in seconds; infinite if it is unknown.
    pub latency_deviation: f64,
    /// The share of heartbeats that is lost.
    pub loss: f64,
}

/// How long a crashed node is silent before it is suspected, if no heartbeat was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SilenceBeforeSuspicion {
    /// Where the silence starts.
    pub since: SilenceStart,
    /// Its minimum length.
    pub min: Span,
    /// Its maximum length. All lengths between the two are equally likely.
    pub max: Span,
}

impl SilenceBeforeSuspicion {
    /// A fixed timeout after the last heartbeat.
    pub(crate) fn fixed(timeout: Span) -> SilenceBeforeSuspicion {
        SilenceBeforeSuspicion { since: SilenceStart::LastHeartbeat, min: timeout, max: timeout }
    }
}

/// Where a silence starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SilenceStart {
    /// When the last heartbeat arrived.
    LastHeartbeat,
    /// When the last request that was answered had been sent.
    LastAnsweredRequest,
}
