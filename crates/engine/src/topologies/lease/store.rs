//! The store that keeps the lease, such as etcd.
//!
//! It has one `Record`, which names the holder, and sends that record as its reply. If it takes the
//! lease from n0, that is the verdict that n0 is dead. Any later message of n0 ends the verdict.

use std::collections::BTreeSet;

use hbsim_base::units::Time;

use super::{Lease, Message, Record};
use crate::protocol::{Context, NodeId};

/// The state of the store.
#[derive(Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct Store {
    record: Record,
    /// Former holders that have been silent since they lost the lease.
    dead_holders: BTreeSet<NodeId>,
}

impl Store {
    /// The state survives a restart. A store that watches gives its holder a full lease again, as
    /// etcd does.
    pub(super) fn start(config: &Lease, context: &mut impl Context<Lease>) -> Store {
        // At the first start, the disk is empty.
        let store: Store = postcard::from_bytes(context.disk()).unwrap_or_default();
        if let Some(holder) = store.record.holder
            && config.store_watches()
        {
            context.watch(holder);
        }
        // Nobody watches former holders, so no timeout would bring these verdicts back.
        for &holder in &store.dead_holders {
            context.declare_dead(holder);
        }
        store
    }

    fn write(&mut self, context: &mut impl Context<Lease>, holder: Option<NodeId>) {
        self.record = Record { holder, written: context.now() };
        self.save(context);
    }

    fn save(&self, context: &mut impl Context<Lease>) {
        *context.disk() = postcard::to_vec(self).expect("numbers can be written");
    }

    #[inline]
    pub(super) fn on_message(
        &mut self,
        config: &Lease,
        context: &mut impl Context<Lease>,
        from: NodeId,
        sent: Time,
        message: Message,
    ) {
        if self.dead_holders.remove(&from) {
            self.save(context);
            context.declare_alive(from);
            context.unwatch(from);
        }

        match message {
            // The holder extends its lease.
            Message::Renew | Message::Acquire(_) if self.record.holder == Some(from) => {
                self.write(context, Some(from));
                if config.store_watches() {
                    context.heartbeat_received(from, sent);
                }
            }
            // Compare-and-swap: nobody has written since the candidate read the record.
            Message::Acquire(seen) if seen == self.record => {
                return self.replace_holder(config, context, Some(from), sent);
            }
            // A `Read`, or a request that fails. The reply shows who holds the lease.
            _ => (),
        }
        context.send(from, Message::Record(self.record, sent));
    }

    /// The detector of the store has declared a node dead.
    pub(super) fn on_expiry(
        &mut self,
        config: &Lease,
        context: &mut impl Context<Lease>,
        node: NodeId,
    ) {
        if self.record.holder == Some(node) {
            self.replace_holder(config, context, None, context.now());
        }
    }

    /// Takes the lease from its holder, which is the verdict of the cluster, and gives it to
    /// another node or to nobody. Sends the new record to all members, or only to the new holder
    /// if the others poll.
    fn replace_holder(
        &mut self,
        config: &Lease,
        context: &mut impl Context<Lease>,
        holder: Option<NodeId>,
        asked_at: Time,
    ) {
        if let Some(previous) = self.record.holder {
            self.dead_holders.insert(previous);
            context.declare_dead(previous);
        }
        self.write(context, holder);

        let reply = Message::Record(self.record, asked_at);
        if config.store_watches() {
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
