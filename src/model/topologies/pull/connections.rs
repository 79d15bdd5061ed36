//! With `connect_within`, a probe has two timeouts: one for its connection, and then one for its
//! reply.

use std::collections::BTreeMap;

use super::{Pull, Timer};
use crate::base::units::time::Time;
use crate::engine::protocol::{Context, NodeId};

/// When the last probe of each subject got its connection. It stays empty without that key.
#[derive(Debug, Default)]
pub(super) struct Connections(BTreeMap<NodeId, Time>);

impl Connections {
    /// A new probe needs a new connection.
    #[inline]
    pub(super) fn forget(&mut self, subject: NodeId) {
        self.0.remove(&subject);
    }

    /// The probe that was sent at `requested_at` has got its connection.
    pub(super) fn opened(
        &mut self,
        config: &Pull,
        context: &mut impl Context<Pull>,
        subject: NodeId,
        requested_at: Time,
    ) {
        let now = context.now();
        self.0.insert(subject, now);
        let timer = Timer::ReplyTimeout(subject, requested_at);
        context.wake_at((now + config.probe_timeout).just_after(), timer);
    }

    /// Until when the reply is in time, if the connection is open.
    #[inline]
    pub(super) fn reply_deadline(&self, config: &Pull, subject: NodeId) -> Option<Time> {
        Some(*self.0.get(&subject)? + config.probe_timeout)
    }
}
