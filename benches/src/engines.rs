//! Code that the peers for one engine share between workloads.

pub mod clock;
pub mod heap_queue;
