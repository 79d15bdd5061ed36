//! The parts of hbsim that know nothing about heartbeats: [`units`], [`statistics`], the one
//! [`error`] type, reading TOML ([`config`]) and real [`logs`], writing [`files`], and quoting for
//! a [`shell`].
//!
//! Code belongs here if another simulator could use it unchanged. All other crates build on this
//! one, so a change here compiles everything again.

pub mod config;
pub mod error;
pub mod files;
pub mod logs;
pub mod shell;
pub mod statistics;
pub mod units;
