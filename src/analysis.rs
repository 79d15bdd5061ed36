//! Many runs, and what follows from them.
//!
//! - [`single_run`] is the only module that starts the engine, and [`cost`] estimates what that
//!   will take.
//! - [`runner`] simulates the runs of an experiment on all cores.
//! - [`settings`] lists the intervals and timeouts that a search can try.
//! - [`topologies`] compares topologies at the same detection time, which [`search`] finds.
//! - [`theory`] has formulas, which explain results and check the engine.
//!
//! It uses `model`, `engine` and `base`. Its results are data, and `answers` makes reports of them.
//! So a change of wording cannot change a result, and stored runs can be described again without
//! simulating them.

pub(crate) mod cell;
pub(crate) mod cost;
pub(crate) mod repeatability;
pub(crate) mod runner;
pub(crate) mod search;
pub(crate) mod settings;
pub(crate) mod single_run;
pub(crate) mod theory;
pub(crate) mod topologies;
