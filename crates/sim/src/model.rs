//! The parts of a [`Scenario`](crate::scenario::Scenario): its nodes, its protocol and its faults.

pub use hbsim_engine::clients::Routing;
pub use hbsim_engine::detectors::{DetectorKind, in_one_unit, rounded_up};
pub use hbsim_engine::faults::{FaultConfig, Replay, plan_all};
pub use hbsim_engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
pub use hbsim_engine::network::{Network, Partitions};
pub use hbsim_engine::protocol::{
    Authority, Capacity, Cluster, Degradation, DegradedLinks, DisconnectPolicy, ElectionRole,
    FaultEffect, FaultEvent, FaultTarget, NodeId, NodeRole, Opinion, Pair, PauseScope, Random,
    RandomPurpose, RandomStreams, Watches, mix,
};
pub use hbsim_engine::simulation::RestartPolicy;
pub use hbsim_engine::topologies::{DetectionModel, Own, SilentRegion, TopologyConfig};
