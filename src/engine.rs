//! The simulator: event loop, network, failure detection, and the comparison with the truth.
//!
//! It knows no particular topology, detector, fault or latency distribution, only the traits in [`traits`].

pub(crate) mod control;
pub(crate) mod event_log;
pub(crate) mod monitoring;
pub(crate) mod network;
pub(crate) mod node_order;
pub(crate) mod outcome;
pub(crate) mod protocol;
pub(crate) mod rng;
pub(crate) mod simulation;

/// Increases with every change that can change results. The changelog describes these changes under "Numbers changed".
pub(crate) const ENGINE_REVISION: u32 = 6;
