//! The store that keeps the lease.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::{Lease, Message, Record};
use crate::protocol::{Context, NodeId};

/// The state of the store.
pub(crate) struct Store {
    record: Record,
    /// A real store keeps the lease on disk. Here a restarted one gives it to nobody until its
    /// holder has renewed it, or must have given up.
    waits_until: Time,
    /// Former holders that have been silent since they lost the lease.
    dead: BTreeSet<NodeId>,
}

impl Store {
    pub(super) fn start(lease: &Lease, now: Time) -> Store {
        let waits_until = if now == Time::ZERO { now } else { now + lease.time_to_stop() };
        Store { record: Record { holder: None, written: now }, waits_until, dead: BTreeSet::new() }
    }

    #[inline]
    pub(super) fn on_message(
        &mut self,
        lease: &Lease,
        context: &mut impl Context<Lease>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        if self.dead.remove(&from) {
            context.declare_alive(from);
            context.unwatch(from);
        }

        // After a restart, only a renewal tells the store who holds the lease.
        if context.now() < self.waits_until {
            if let Message::Renew = message {
                self.hand_over(lease, context, Some(from));
            }
            return;
        }

        match message {
            // The holder extends its lease.
            Message::Renew | Message::Acquire(_) if self.record.holder == Some(from) => {
                self.record.written = context.now();
                if lease.store_watches() {
                    context.heartbeat_received(from, sent);
                }
            }
            // Compare-and-swap: nobody has written since the candidate read the record.
            Message::Acquire(seen) if seen == self.record => {
                return self.hand_over(lease, context, Some(from));
            }
            _ => (),
        }
        context.send(from, Message::Record(self.record));
    }

    /// The detector of the store has declared a node dead.
    pub(super) fn on_expiry(
        &mut self,
        lease: &Lease,
        context: &mut impl Context<Lease>,
        node: NodeId,
    ) {
        if self.record.holder == Some(node) {
            self.hand_over(lease, context, None);
        }
    }

    /// Takes the lease from its holder, which is the verdict of the cluster, and gives it to
    /// another node or to nobody.
    fn hand_over(
        &mut self,
        lease: &Lease,
        context: &mut impl Context<Lease>,
        holder: Option<NodeId>,
    ) {
        if let Some(previous) = self.record.holder {
            self.dead.insert(previous);
            context.declare_dead(previous);
        }
        self.record = Record { holder, written: context.now() };
        self.waits_until = context.now();

        let reply = Message::Record(self.record);
        if lease.store_watches() {
            if let Some(holder) = holder {
                context.watch(holder);
            }
            for member in context.cluster().all_members() {
                context.send(member, reply);
            }
        } else if let Some(holder) = holder {
            context.send(holder, reply);
        }
    }
}
