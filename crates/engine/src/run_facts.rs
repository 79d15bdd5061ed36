//! What is true of a run, whichever detector looks at it.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use hbsim_base::units::Time;

use super::clocks::Clocks;
use super::event_log::{Event, EventLog};
use super::network::partitions::Partitions;
use super::node_order::NodeOrder;
use super::protocol::FollowedMembers;
use super::truth::Truth;

/// What both the event loop and the detectors need. It exists once in a run: all clones share it.
///
/// Detectors need it rarely, but deep in their calls. As an argument, it would have to pass through
/// nearly all of their methods.
#[derive(Clone)]
pub(crate) struct RunFacts {
    /// Where the data of each node is stored.
    pub node_order: NodeOrder,
    /// The members whose heartbeats gossip keeps track of: all, or a sample that stands for all.
    pub followed: Rc<FollowedMembers>,
    pub clocks: Clocks,
    /// The conditions of the nodes. Only the event loop changes them.
    pub truth: Rc<RefCell<Truth>>,
    /// The active and the recent partitions. Only the event loop changes them.
    pub partitions: Rc<RefCell<Partitions>>,
    /// Records events for traces and explanations, if requested.
    pub event_log: Option<Rc<RefCell<EventLog>>>,
}

impl RunFacts {
    /// A run without partitions and without an event log, in which all members are followed.
    pub(crate) fn new(node_order: NodeOrder, truth: Truth) -> RunFacts {
        let truth = Rc::new(RefCell::new(truth));
        RunFacts {
            node_order,
            truth,
            followed: Rc::default(),
            clocks: Clocks::default(),
            partitions: Rc::default(),
            event_log: None,
        }
    }

    /// Healthy nodes in the order of their numbers.
    #[cfg(test)]
    pub(crate) fn plain(cluster: super::protocol::Cluster) -> RunFacts {
        let truth = Truth::new(cluster, Default::default(), Default::default());
        RunFacts::new(NodeOrder::new(cluster, |_| 0), truth)
    }

    #[inline]
    pub(crate) fn truth(&self) -> Ref<'_, Truth> {
        self.truth.borrow()
    }

    /// Whether this run records events.
    #[inline]
    pub(crate) fn records_events(&self) -> bool {
        self.event_log.is_some()
    }

    /// Records an event, if this run records events.
    #[inline]
    pub(crate) fn log(&self, now: Time, event: Event) {
        if let Some(event_log) = &self.event_log {
            event_log.borrow_mut().log(now, event);
        }
    }
}
