//! Which part of a node sends its messages.

use serde::{Deserialize, Serialize};

use crate::base::config::Keyword;

/// The values of `sent_by`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::model::topologies) enum Sender {
    /// A thread of the process that does nothing else.
    Process,
    /// The thread or the event loop that also does the work.
    Application,
}

impl Keyword for Sender {}
