//! Failure detectors: when a silent node is suspected.
//!
//! To add a detector:
//!
//! 1. Create a file in `detectors/` with its keys, its [`Detector`] and its [`DetectorFacts`].
//!    `detectors/timeout.rs` is the shortest example.
//! 2. Add a line to the list below. This also declares the module.
//!
//! `CONTRIBUTING.md` contains a complete example.
//!
//! [`Detector`]: crate::protocol::Detector

mod any;
mod arrival_estimate;
mod facts;
mod options;
mod silence;
mod window;

use hbsim_base::units::{MinMax, Span};

pub use any::{AnyDetector, DynDetector};
pub use facts::{DetectorFacts, TimeoutKey, in_one_unit, rounded_up};
pub use options::DetectorConfig;
pub use silence::{SilenceBeforeSuspicion, SilenceStart, SteadyHeartbeats};

hbsim_base::family! {
    /// The detector that `kind` in the `[detector]` table names.
    pub enum DetectorKind, a "detector" read with HeartbeatTiming, seen as dyn DetectorFacts;
    "timeout" => timeout::Timeout,
    "misses" => misses::Misses,
    "unanswered" => unanswered::Unanswered,
    "phi" => phi::Phi,
    "chen" => chen::Chen,
    "bertier" => bertier::Bertier,
    "percentile" => percentile::Percentile,
}

/// What a detector needs to know about the heartbeats that it will receive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeartbeatTiming {
    /// The time between two heartbeats.
    pub interval: Span,
    /// How long a reply may take, where nodes are probed.
    pub probe_timeout: Option<Span>,
    /// The shortest and longest time to the next heartbeat, where heartbeats announce it.
    pub announced: Option<MinMax<Span>>,
}

impl HeartbeatTiming {
    /// A heartbeat every second.
    pub const DEFAULT: HeartbeatTiming =
        HeartbeatTiming { interval: Span::SECOND, probe_timeout: None, announced: None };
}
