//! The steps of a search. They are stored under their numbers, so that the search can be resumed.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Workspace;
use crate::analysis::cell::CellResult;
use crate::analysis::runner::{Plan, RunId, Runner};
use crate::analysis::topologies::Simulator;
use crate::base::error::Error;
use crate::engine::control::RunControl;
use crate::model::scenario::Scenario;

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

    /// A step whose result is not a list of runs.
    pub(super) fn trials<T: Serialize + DeserializeOwned>(
        &mut self,
        scenario: &Scenario,
        simulate: impl FnOnce(&RunControl) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let id = RunId { combination: self.count, run: 0 };
        self.count += 1;
        self.workspace.trials(id, scenario, simulate)
    }
}

impl Simulator for NumberedSteps<'_> {
    fn runs_of_all(&mut self, scenarios: Vec<Scenario>) -> Result<Vec<CellResult>, Error> {
        let plan = Plan::of_step(self.count, scenarios);
        self.count += plan.cells();
        let runner = Runner { marks_too_large: self.marks_too_large, ..Runner::new(&plan) };
        self.workspace.simulate(runner, &mut [])?;
        (0..plan.cells()).map(|cell| self.workspace.result(&plan, cell)).collect()
    }
}
