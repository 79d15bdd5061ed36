//! `[samples]`: what the real system of a preset has shown in trials.

use hbsim_base::config::{Keyword, default, required};
use hbsim_base::units::Span;

// `tables/cluster.rs` explains the syntax of `table!`.
hbsim_base::table! {
    /// What trials with the real system have shown.
    pub struct Samples {
        /// The kinds of faults that were injected into the real system.
        pub faults: Vec<SampledFault> = required("[\"crash\", \"pause\"]"),
        /// The faults that did more harm than in the model.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub harmful: Vec<RecordedHarm> = default(Vec::new()),
    }
}

hbsim_base::table! {
    /// A fault that has got a live node of the real system declared dead, or a crash that it
    /// detects later than the model.
    #[derive(Copy)]
    pub struct RecordedHarm {
        /// The kind of the harmful fault.
        pub fault: SampledFault = required("outage"),
        /// How long the fault lasted, what a delay added to a round trip, or how long the detection
        /// of a crash can take.
        pub length: Span = required("6s").above(0),
        /// The timeout that the real system had in the trial.
        pub timeout: Span = required("9s").above(0),
    }
}

/// A fault of one node.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum SampledFault {
    /// It fails for good.
    Crash,
    /// Its process is frozen for a while.
    Pause,
    /// Its application does no work for a while.
    Stall,
    /// It is cut off for a while.
    Outage,
    /// All its messages are late.
    Slow,
    /// It needs long to start.
    Start,
}

impl Keyword for SampledFault {}
