//! Collects the finished runs of a cell. The result does not depend on the order in which they
//! finished.

use super::{Journal, Plan, PrecisionGoal};
use crate::base::error::Error;
use crate::model::metrics::RunRecord;
use crate::model::scenario::Scenario;

/// A cell and its runs.
pub(crate) struct CellResult {
    /// The scenario of the cell.
    pub scenario: Scenario,
    /// The runs, in the order of their numbers, without their details.
    pub records: Vec<RunRecord>,
    /// Whether runs are missing or the precision goal is not met yet.
    pub needs_more_runs: bool,
}

impl CellResult {
    /// Reads the runs of a cell: as many as the scenario asks for, then round after round until the
    /// precision goal is met. Further runs, which were simulated for other cells of the group, are
    /// ignored.
    pub(crate) fn read(
        plan: &Plan,
        cell: u32,
        precision: Option<&PrecisionGoal>,
        journal: &mut Journal,
    ) -> Result<CellResult, Error> {
        let scenario = plan.scenario(cell)?;
        let (mut records, mut wanted) = (Vec::new(), scenario.replications);
        loop {
            for run in records.len() as u32..wanted {
                let id = plan.run_id(cell, run);
                if !journal.contains(id) {
                    return Ok(CellResult { scenario, records, needs_more_runs: true });
                }
                let mut record = journal.record(id, &scenario)?;
                record.drop_details();
                records.push(record);
            }
            match precision.and_then(|precision| {
                precision.next_round(wanted).filter(|_| !precision.is_met(&records))
            }) {
                Some(next) => wanted = next,
                None => return Ok(CellResult { scenario, records, needs_more_runs: false }),
            }
        }
    }
}
