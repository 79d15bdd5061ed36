//! What knows nothing about heartbeats: reading TOML, units, statistics, files, and the one error
//! type.
//!
//! Code belongs here if another simulator could use it unchanged. It uses no other folder. So its
//! tests need no scenario, and all other folders can use it without a cycle.

pub(crate) mod config;
pub(crate) mod error;
pub(crate) mod files;
pub(crate) mod statistics;
pub(crate) mod units;
