//! Collects the runs of a cell. The result does not depend on the order in which they finished.

use hbsim_base::error::Error;

use super::{Journal, Plan};
use crate::cell::CellResult;

impl CellResult {
    /// Reads all runs of a cell.
    pub fn read(plan: &Plan, cell: u32, journal: &mut Journal) -> Result<CellResult, Error> {
        let scenario = plan.scenario(cell)?;
        let mut records = Vec::new();
        for run in 0..plan.replications(plan.group_of(cell)) {
            let id = plan.run_id(cell, run);
            if !journal.contains(id) {
                return Err(missing_runs());
            }
            let mut record = journal.record(id, &scenario)?;
            record.drop_details();
            // The run may have been planned as one of more.
            record.possible.stands_for_long_term =
                record.possible.stands_for_long_term && scenario.shows_long_term();
            records.push(record);
        }
        if records.iter().any(|record| record.traffic.too_large.is_some()) {
            records.clear();
        }
        Ok(CellResult { scenario, records })
    }
}

/// The error for stored results that are not complete.
pub fn missing_runs() -> Error {
    Error::invalid("runs are missing in the stored results").with_help("run the simulation again")
}
