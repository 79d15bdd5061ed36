//! What nodes conclude about others.

use hbsim_base::units::Time;

/// Whether an observer considers a subject alive or dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Opinion {
    /// It is alive.
    Trusted,
    /// It may be dead.
    Suspected,
    /// It is dead.
    Dead,
}

/// Why a protocol suspects a node or considers it dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SuspicionReason {
    /// It has been silent since this time.
    Silence(Time),
    /// Another node reported it.
    ReportedByOther,
}
