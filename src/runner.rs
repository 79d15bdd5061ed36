//! Simulates experiments: plans their runs, executes them on several threads, and stores the results, so that an interrupted
//! experiment can be continued.

mod cell_result;
mod cost;
mod execute;
mod experiment;
mod journal;
mod memory;
mod plan;
mod precision;
mod run;
mod shard;

use std::fmt;
use std::io;

pub use cell_result::CellResult;
pub use cost::{RunCost, format_bytes};
pub(crate) use execute::on_threads;
pub use execute::{RunSink, Runner};
pub use experiment::{Experiment, ScenarioText};
pub use journal::{Journal, RunId};
pub use memory::available_memory;
pub use plan::{Plan, WorkUnit};
pub use precision::PrecisionGoal;
pub use run::{MAX_TOGETHER, ScenarioRunner, run_together};
pub use shard::Shard;

/// Why an execution stopped early.
#[derive(Debug)]
pub enum RunnerError {
    /// The user interrupted it.
    Interrupted,
    /// A scenario is invalid, or a file belongs to another experiment. The text is the complete message.
    Invalid(String),
    /// A file could not be written or read.
    File(io::Error),
}

impl From<io::Error> for RunnerError {
    fn from(error: io::Error) -> RunnerError {
        RunnerError::File(error)
    }
}

impl fmt::Display for RunnerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RunnerError::Interrupted => f.write_str("interrupted"),
            RunnerError::Invalid(text) => f.write_str(text),
            RunnerError::File(error) => error.fmt(f),
        }
    }
}
