//! What is simulated and counted, as users of the program see it. The simulator has most of these
//! tests itself, in `crates/sim/tests`.

mod cascades;
mod clients;
mod determinism;
mod features;
mod followed_nodes;
mod generated;
mod majority;
mod message_sizes;
mod metrics;
mod regions;
mod slow_nodes;
