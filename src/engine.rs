//! The simulator: event loop, network, failure detection, and the comparison with the truth.
//!
//! It knows no particular topology, detector, fault or latency distribution, only the traits in [`traits`].

pub(crate) mod cluster;
pub(crate) mod control;
pub(crate) mod digest;
pub(crate) mod event_log;
pub(crate) mod event_queue;
pub(crate) mod exchange;
pub(crate) mod fault_effect;
pub(crate) mod followed;
pub(crate) mod history;
pub(crate) mod key_numbers;
pub(crate) mod monitoring;
pub(crate) mod network;
pub(crate) mod node_order;
pub(crate) mod node_state;
pub(crate) mod observers;
pub(crate) mod opinion;
pub(crate) mod outcome;
mod payloads;
mod peak_load;
mod periodic_timers;
pub(crate) mod receive_queue;
pub(crate) mod rng;
pub(crate) mod simulation;
pub(crate) mod traits;

/// Increases with every change that can change results. The changelog describes these changes under "Numbers changed".
pub(crate) const ENGINE_REVISION: u32 = 6;
