//! Simulates one run: the event loop, the network, failure detection, and the comparison with the
//! truth.
//!
//! It only uses `base`. It knows no particular topology, detector, fault or latency distribution,
//! only the traits in [`protocol`]. So a new one cannot change the results of the others, and all
//! are measured by the same code.
//!
//! - [`protocol`]: what those four provide, and what a topology sees. Begin here: it uses no other
//!   part of the engine.
//! - [`simulation`]: the event loop, timers, the effects of faults, and the fast path.
//! - [`network`]: whether and when a message arrives.
//! - [`monitoring`]: what observers believe.
//! - [`outcome`]: whether they are right.
//!
//! A run has one thread. Simulating nodes in parallel would need them to agree on the time after
//! every latency, and the order of events would be hard to keep. Many runs are needed anyway, so
//! `analysis` gives each core its own.

pub(crate) mod control;
pub(crate) mod event_log;
pub(crate) mod monitoring;
pub(crate) mod network;
pub(crate) mod node_order;
pub(crate) mod outcome;
pub(crate) mod protocol;
mod run_facts;
pub(crate) mod simulation;

/// Increases with every change that can change results.
pub(crate) const ENGINE_REVISION: u32 = 18;
