//! Simulates experiments: plans their runs, executes them on several threads, and stores the results, so that an interrupted
//! experiment can be continued.

mod cell_result;
mod cost;
mod execute;
mod journal;
mod memory;
mod plan;
mod plausibility;
mod precision;
mod run;
mod sampling;
mod shard;

pub(crate) use cell_result::CellResult;
pub(crate) use cost::RunCost;
pub(crate) use execute::Runner;
pub use journal::{Journal, encode_block};
pub(crate) use journal::{JournalHeader, RunId};
pub(crate) use memory::available_memory;
pub(crate) use plan::{Plan, WorkUnit};
pub use plausibility::is_plausible;
pub use precision::PrecisionGoal;
pub(crate) use run::MAX_TOGETHER;
pub use run::ScenarioRunner;
pub use run::run_together;
pub use sampling::sample_together;
pub(crate) use sampling::{Effort, FaultSampler};
pub(crate) use shard::Shard;
