//! Which part of a node sends heartbeats and answers probes.

use hbsim_base::config::Keyword;
use serde::{Deserialize, Serialize};

/// The values of `heartbeats_by`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodePart {
    /// The kernel, which answers a ping even if the process is gone.
    Machine,
    /// The kernel, which accepts a connection even if the process is paused.
    Host,
    /// A thread of the process that does nothing else. It goes on if the application hangs.
    Process,
    /// The thread or the event loop that also does the work.
    Application,
}

impl Keyword for NodePart {}

impl NodePart {
    /// The kernel can only answer. It knows nothing of the protocol.
    pub fn is_kernel(self) -> bool {
        matches!(self, NodePart::Machine | NodePart::Host)
    }
}
