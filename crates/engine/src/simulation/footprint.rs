//! The memory that a run will need. Scenarios that are too large are rejected before they start.

use super::event_queue::Queue;
use super::events::EventOf;
use super::fast_path::FastPath;
use super::node_state::NodeState;
use super::periodic_timers::PeriodicTimers;
use crate::consequences::BYTES_PER_SCORED_NODE;
use crate::monitoring::{FailureDetector, MonitoringPolicy, Tables};
use crate::node_order::NodeOrder;
use crate::outcome::Scorer;
use crate::protocol::{Detector, FullTopology};
use crate::truth::Condition;

/// The memory that a run needs for each node, pair and so on.
pub(crate) fn footprint<T: FullTopology, D: Detector>(policy: &MonitoringPolicy<D>) -> Footprint {
    Footprint {
        node: size_of::<NodeState>()
            + size_of::<Condition>()
            + size_of::<T::Node>()
            + FastPath::BYTES_PER_NODE
            + NodeOrder::BYTES_PER_NODE
            + BYTES_PER_SCORED_NODE,
        pair: FailureDetector::<D>::BYTES_PER_PAIR,
        table_entry: Tables::bytes_per_entry(policy),
        table: Tables::bytes_per_table(policy),
        opinion: Scorer::BYTES_PER_OPINION,
        event: Queue::<EventOf<T>>::BYTES_PER_EVENT,
        periodic_timer: PeriodicTimers::<T::Timer>::BYTES_PER_TIMER,
    }
}

/// Memory in bytes, per item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Footprint {
    /// Per node.
    pub node: usize,
    /// Per pair of observer and subject that is watched individually.
    pub pair: usize,
    /// Per entry of a table, where observers receive the heartbeats of all members in tables.
    pub table_entry: usize,
    /// Per such table, without its entries.
    pub table: usize,
    /// Per opinion that a node is dead.
    pub opinion: usize,
    /// Per event in the queue.
    pub event: usize,
    /// Per periodic timer.
    pub periodic_timer: usize,
}
