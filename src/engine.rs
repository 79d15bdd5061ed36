//! The simulator: event loop, network, failure detection, and the comparison with the truth.
//!
//! It knows no particular topology, detector, fault or latency distribution, only the traits in [`traits`].

pub mod cluster;
pub mod digest;
pub mod event_log;
pub mod event_queue;
pub mod exchange;
pub mod fault_effect;
pub(crate) mod key_numbers;
pub mod monitoring;
pub mod network;
pub mod node_order;
pub mod node_state;
pub mod observers;
pub mod opinion;
pub mod outcome;
mod payloads;
mod peak_load;
mod periodic_timers;
pub mod receive_queue;
pub mod rng;
pub mod simulation;
pub mod traits;

/// Increases with every change that can change results. The changelog describes these changes under "Numbers changed".
pub const ENGINE_REVISION: u32 = 5;
