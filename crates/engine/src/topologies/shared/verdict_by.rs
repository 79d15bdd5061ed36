//! Whose opinion counts for the cluster, where all members have their own and no protocol decides.

use hbsim_base::config::Keyword;
use serde::{Deserialize, Serialize};

use crate::protocol::Authority;

/// The value of `verdict_by`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum VerdictBy {
    /// The first member that considers a node dead. So a member that is cut off declares all others
    /// dead.
    First,
    /// More than half of the other live members.
    Majority,
}

impl Keyword for VerdictBy {}

impl VerdictBy {
    pub(crate) fn authority(self) -> Authority {
        match self {
            VerdictBy::First => Authority::FirstObserver,
            VerdictBy::Majority => Authority::Majority,
        }
    }
}
