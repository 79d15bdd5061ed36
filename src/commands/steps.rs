//! The steps of a search. They are stored under their numbers, so that the search can be resumed.

use hbsim_base::error::Error;
use hbsim_sim::cell::CellResult;
use hbsim_sim::runner::{Plan, RunId, Runner};
use hbsim_sim::scenario::Scenario;

use super::Workspace;
use crate::analysis::topologies::Simulator;

pub(super) struct NumberedSteps<'a> {
    pub workspace: &'a mut Workspace,
    /// Whether a message beyond UDP's limit only leaves its scenario without runs.
    pub marks_too_large: bool,
    count: u32,
}

impl NumberedSteps<'_> {
    pub(super) fn new(workspace: &mut Workspace) -> NumberedSteps<'_> {
        NumberedSteps { workspace, marks_too_large: false, count: 0 }
    }

    /// The number under which the next step is stored, if its result is not a list of runs.
    pub(super) fn next_id(&mut self) -> RunId {
        self.count += 1;
        RunId { combination: self.count - 1, run: 0 }
    }
}

impl Simulator for NumberedSteps<'_> {
    fn runs_of_all(&mut self, scenarios: Vec<Scenario>) -> Result<Vec<CellResult>, Error> {
        let plan = Plan::of_step(self.count, scenarios);
        self.count += plan.cells();
        let runner = Runner { marks_too_large: self.marks_too_large, ..Runner::new(&plan) };
        self.workspace.finish_runs(runner, &mut [])?;
        (0..plan.cells()).map(|cell| self.workspace.result(&plan, cell)).collect()
    }
}
