//! The tables of a scenario file, and how they are read. `reading.rs` reads them in their order.
//!
//! A key or a table of the file belongs here, with two exceptions. Those of a real system are in
//! `real_system`. And the engine declares those of its own parts, such as a topology or the
//! clients.

pub(super) mod cluster;
pub(super) mod conditions;
pub(super) mod expectations;
pub(super) mod formulas;
pub(super) mod network;
pub(super) mod reading;
pub(super) mod regions;
pub(super) mod schema;
pub(super) mod top_level;
