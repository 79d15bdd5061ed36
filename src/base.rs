//! What knows nothing about heartbeats.

pub(crate) mod config;
pub(crate) mod error;
pub(crate) mod files;
pub(crate) mod statistics;
pub(crate) mod units;
