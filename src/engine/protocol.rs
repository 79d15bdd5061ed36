//! What a [`Topology`], a [`Detector`], a [`Fault`] and a [`Latency`] distribution must provide,
//! and what a node sees of the engine: its [`Context`].
//!
//! These are four traits and not one for a whole system, so that any of them can be replaced while
//! the others stay. That is what a comparison needs. `model` contains the implementations, and says
//! how to add one. [`pairs`](crate::model::topologies::pairs) and
//! [`timeout`](crate::model::detectors::timeout) are short examples.

pub(crate) mod cluster;
mod context;
mod detector;
pub(crate) mod entry_set;
pub(crate) mod exchange;
mod fault;
pub(crate) mod fault_effect;
pub(crate) mod followed;
mod latency;
mod load;
pub(crate) mod node_map;
pub(crate) mod observers;
pub(crate) mod opinion;
pub(crate) mod payloads;
pub(crate) mod prefetch;
mod topology;

pub(crate) use super::network::receive_queue::Capacity;
pub(crate) use super::network::tcp::{DisconnectPolicy, MessageRole, handshake_timeout};
pub(crate) use super::outcome::ElectionRole;
pub(crate) use super::simulation::periodic_timers::MissedTimers;
pub(crate) use context::Context;
pub use detector::{Detector, HeartbeatArrival, MissedReply};
pub(crate) use entry_set::EntrySet;
pub(crate) use fault::{Fault, FaultContext};
pub(crate) use fault_effect::{
    BlockedDirection, Degradation, DegradedLinks, FaultEffect, FaultEvent, FaultId, FaultTarget,
    NetworkPartition, PauseEffect, PauseScope, ResumeOrder,
};
pub use latency::Latency;
pub(crate) use load::{Backlogs, Load, Work};
pub(crate) use observers::{Authority, ObserverGroup, Watches};
pub(crate) use opinion::{Opinion, SuspicionReason};
pub(crate) use payloads::PayloadId;
pub(crate) use topology::{FullTopology, MonitorLease, Properties, Shortcuts, Topology, Traffic};
