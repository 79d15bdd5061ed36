//! What is simulated and counted, as users of the program see it. The simulator has most of these
//! tests itself, in `crates/sim/tests`.

mod cascades;
mod clients;
mod determinism;
mod features;
mod followed_nodes;
mod generated;
mod message_sizes;
mod metrics;
mod one_event;
mod regions;
pub(crate) mod slow_nodes;
