//! Simulates experiments: plans their runs, executes them on several threads, and stores the
//! results, so that an interrupted experiment can be continued.

mod execute;
mod journal;
mod memory;
mod plan;
mod plausibility;
mod resources;
mod shard;

pub use hbsim_engine::control::{Progress, ProgressCallback, RunControl};
pub use hbsim_engine::simulation::RunDetails;

pub use execute::{Runner, lock, on_threads};
pub use journal::{Journal, JournalHeader, RunId, StoredJournal, encode_block, missing_runs};
pub use memory::available_memory;
pub(crate) use plan::WorkUnit;
pub use plan::{Plan, Row};
pub use plausibility::is_plausible;
pub use resources::Resources;
pub use shard::Shard;
