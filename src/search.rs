//! Searches over many scenarios, for `compare` and `tune`.
//!
//! - [`added_crash`] gives a scenario without a crash one.
//! - [`settings`] lists the intervals and timeouts that a search can try.
//! - [`timeout`] finds the first of them that is large enough.
//! - [`topologies`] gives a scenario other topologies, and finds their single points of failure.
//! - [`workers`] are the threads that simulate for a search.
//!
//! Its results are data, and `answers` makes reports of them.

pub(crate) mod added_crash;
pub(crate) mod settings;
pub(crate) mod timeout;
pub(crate) mod topologies;
pub(crate) mod workers;
