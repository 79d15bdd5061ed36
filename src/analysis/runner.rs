//! Simulates experiments: plans their runs, executes them on several threads, and stores the
//! results, so that an interrupted experiment can be continued.

mod cell_result;
mod execute;
mod journal;
mod memory;
mod plan;
mod plausibility;
mod shard;

pub(crate) use cell_result::missing_runs;
pub(crate) use execute::{Runner, lock, on_threads, work_of};
pub use journal::{Journal, encode_block};
pub(crate) use journal::{JournalHeader, RunId};
pub(crate) use memory::available_memory;
pub(crate) use plan::{Plan, Row, WorkUnit};
pub use plausibility::is_plausible;
pub(crate) use shard::Shard;
