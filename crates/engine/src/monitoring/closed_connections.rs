//! The connections that the host of a crashed process has closed.
//!
//! They are remembered because heartbeats from before the crash can arrive later. Those must not
//! revive the subject.

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use crate::node_order::IndexPair;
use crate::outcome::SilenceEvidence;

/// The last close of each pair.
#[derive(Default)]
pub(super) struct ClosedConnections(BTreeMap<IndexPair, Close>);

struct Close {
    crashed: Time,
    /// The silence before the close, if the subject has given up its connection without a crash.
    evidence: Option<Box<SilenceEvidence>>,
}

impl ClosedConnections {
    /// The connection to a subject that crashed at `crashed` was closed.
    pub(super) fn insert(
        &mut self,
        pair: IndexPair,
        crashed: Time,
        evidence: Option<SilenceEvidence>,
    ) {
        self.0.insert(pair, Close { crashed, evidence: evidence.map(Box::new) });
    }

    /// The silence that has led to the close, if nothing was heard since.
    pub(super) fn evidence(&self, pair: IndexPair, newest_sent: Time) -> Option<&SilenceEvidence> {
        self.0.get(&pair).filter(|close| close.crashed == newest_sent)?.evidence.as_deref()
    }

    /// Whether the close is the last that the observer has heard of the subject. A close counts as
    /// a message sent at the crash, so `newest_sent` is that time until a new process is heard.
    #[inline]
    pub(super) fn is_closed(&self, pair: IndexPair, newest_sent: Time) -> bool {
        !self.0.is_empty() && self.0.get(&pair).is_some_and(|close| close.crashed == newest_sent)
    }
}
