//! The connections that the host of a crashed process has closed.
//!
//! They are remembered because heartbeats from before the crash can arrive later. Those must not
//! revive the subject.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::node_order::IndexPair;

/// For each pair whose connection was closed: when the subject crashed.
#[derive(Default)]
pub(super) struct ClosedConnections(BTreeMap<IndexPair, Time>);

impl ClosedConnections {
    /// The connection to a subject that crashed at `crashed` was closed.
    pub(super) fn insert(&mut self, pair: IndexPair, crashed: Time) {
        self.0.insert(pair, crashed);
    }

    /// Whether the close is the last that the observer has heard of the subject. A close counts as
    /// a message sent at the crash, so `newest_sent` is that time until a new process is heard.
    #[inline]
    pub(super) fn is_closed(&self, pair: IndexPair, newest_sent: Time) -> bool {
        !self.0.is_empty() && self.0.get(&pair) == Some(&newest_sent)
    }
}
