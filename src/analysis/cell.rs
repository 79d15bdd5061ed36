//! What the runner returns for a scenario, and what answers describe.

use crate::model::metrics::RunRecord;
use crate::model::scenario::Scenario;

/// A cell and its runs.
pub(crate) struct CellResult {
    /// The scenario of the cell.
    pub scenario: Scenario,
    /// The runs, in the order of their numbers, without their details. There are none if a
    /// message is too large for UDP.
    pub records: Vec<RunRecord>,
}
