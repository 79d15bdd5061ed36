//! The tables of a scenario file, and how they are read. `reading.rs` reads them in their order.
//!
//! A key or a table of the file belongs here, unless it describes a real system, or a topology,
//! detector or fault of the engine.

pub(super) mod cluster;
pub(super) mod conditions;
pub(super) mod expectations;
pub(super) mod formulas;
pub(super) mod network;
pub(super) mod reading;
pub(super) mod regions;
pub(super) mod schema;
pub(super) mod top_level;
