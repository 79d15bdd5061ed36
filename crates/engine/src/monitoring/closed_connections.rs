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

    /// Whether no newer heartbeat has arrived since the connection was closed. `newest` is the
    /// pair's `newest_sent`, which `connection_closed` sets to the time of the crash. So the two
    /// times are equal until a new process sends a heartbeat.
    #[inline]
    pub(super) fn is_closed(&self, pair: IndexPair, newest: Time) -> bool {
        !self.0.is_empty() && self.0.get(&pair) == Some(&newest)
    }
}
