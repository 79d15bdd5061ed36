//! What several topologies share: heartbeat schedules, quorums, failover.

pub(super) mod failover;
pub(super) mod heartbeat_schedule;
pub(super) mod monitors;
pub(super) mod node_part;
pub(super) mod probes;
pub(super) mod quorum;
pub(super) mod verdict_by;
