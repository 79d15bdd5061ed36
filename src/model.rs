//! What a scenario can describe.

pub(crate) mod clients;
pub(crate) mod detectors;
pub(crate) mod faults;
pub(crate) mod latencies;
pub(crate) mod logs;
pub(crate) mod metrics;
pub(crate) mod scenario;
pub(crate) mod sweep;
pub(crate) mod topologies;
