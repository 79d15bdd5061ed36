//! What a `Topology`, a [`Detector`], a [`Fault`] and a [`Latency`] distribution must provide,
//! and what a node sees of the engine: its `Context`.
//!
//! These are four traits and not one for a whole system, so that any of them can be replaced while
//! the others stay. That is what a comparison needs. `topologies/pairs.rs` and
//! `detectors/timeout.rs` are short examples.

pub(crate) mod cluster;
mod context;
mod detector;
pub(crate) mod entry_set;
pub(crate) mod exchange;
mod fault;
pub(crate) mod fault_effect;
pub(crate) mod followed;
mod latency;
pub(crate) mod node_map;
pub(crate) mod observers;
pub(crate) mod opinion;
pub(crate) mod payloads;
pub(crate) mod prefetch;
pub(crate) mod properties;
pub(crate) mod rng;
mod succession;
mod topology;

pub use cluster::{Cluster, NodeId, NodeRole, Pair, Region};
pub use context::ElectionRole;
pub(crate) use context::{Context, Deciding, MissedTimers, NodeInfo, Watching};
pub use detector::{Detector, HeartbeatArrival, MissedReply};
pub(crate) use entry_set::EntrySet;
pub(crate) use exchange::{ClusterView, Exchange, RoundTimes};
pub use fault::Fault;
pub(crate) use fault::FaultContext;
pub(crate) use fault_effect::{
    BlockedDirection, NetworkPartition, PauseEffect, ProcessPart, ResumeOrder,
};
pub use fault_effect::{
    Degradation, DegradedLinks, FaultEffect, FaultEvent, FaultId, FaultTarget, PauseScope,
};
pub use followed::FollowedMembers;
pub use latency::Latency;
pub(crate) use latency::Sampler;
pub(crate) use node_map::NodeMap;
pub(crate) use observers::ObserverGroup;
pub use observers::{Authority, NeededToDecide, Watches};
pub use opinion::Opinion;
pub(crate) use opinion::SuspicionReason;
pub(crate) use payloads::PayloadId;
pub(crate) use properties::MonitorLease;
pub use properties::{Capacity, Properties};
pub use rng::{Random, RandomPurpose, RandomStreams, mix};
pub(crate) use succession::Succession;
pub use topology::DisconnectPolicy;
pub(crate) use topology::{
    ConnectionEvent, FullTopology, MessageRole, Shortcuts, Topology, Traffic, kind_index,
};
