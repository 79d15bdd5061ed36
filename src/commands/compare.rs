//! `compare`: simulates several scenarios side by side.

use super::{ScenarioInput, Workspace};
use crate::analysis::runner::{CellResult, Plan, Runner};
use crate::answers::formats::Report;
use crate::answers::{ComparedScenario, comparison_report};
use crate::base::error::Error;
use crate::model::scenario::Scenario;

pub(super) struct CompareCommand {
    scenarios: Vec<Scenario>,
}

impl CompareCommand {
    pub(super) fn prepare(inputs: &mut [ScenarioInput]) -> Result<CompareCommand, Error> {
        if inputs.is_empty() {
            return Err(Error::invalid("there is nothing to compare")
                .with_help("give two or more scenarios"));
        }
        let read = |input: &mut ScenarioInput| {
            input.read().inspect(|read| input.files.clone_from(&read.files))
        };
        Ok(CompareCommand { scenarios: inputs.iter_mut().map(read).collect::<Result<_, _>>()? })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let scenarios = self.scenarios.iter();
        scenarios
            .flat_map(|one| {
                one.warnings().into_iter().map(|warning| format!("{}: {warning}", one.name))
            })
            .collect()
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        let plan = Plan::of_scenarios(self.scenarios.clone(), false);
        workspace.simulate(Runner::new(&plan), &mut [])?;
        let mut compared = Vec::new();
        for cell in 0..plan.cells() {
            let CellResult { scenario, records } = workspace.result(&plan, cell)?;
            compared.push(ComparedScenario::of(&scenario, &records));
        }

        let report = comparison_report(&compared);
        if let Some(folder) = &workspace.folder {
            report.write_data(workspace.csv, folder.file("summary.csv")?)?;
            let digests: Vec<String> = compared.iter().map(|one| one.summary.digest()).collect();
            workspace.add_to_manifest("digests", digests);
        }
        Ok(report)
    }
}
