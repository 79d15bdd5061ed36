//! What the runner returns for a scenario, and what answers describe.

use hbsim_engine::metrics::RunRecord;

use crate::scenario::Scenario;

/// A cell and its runs.
pub struct CellResult {
    /// The scenario of the cell.
    pub scenario: Scenario,
    /// The runs, in the order of their numbers, without their details. There are none if a
    /// message is too large for UDP.
    pub records: Vec<RunRecord>,
}
