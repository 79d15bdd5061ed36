//! `compare`: simulates several scenarios and compares each with the first.

use super::{ScenarioInput, Workspace};
use crate::analysis::runner::{CellResult, Plan, Runner};
use crate::answers::formats::Report;
use crate::answers::{ComparedScenario, comparison_report, differences_table};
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
        let results = (0..plan.cells()).map(|cell| workspace.result(&plan, cell, None));
        let results = results.collect::<Result<Vec<CellResult>, Error>>()?;
        // After a budget has ended, only runs that all scenarios have are compared.
        let common = results.iter().map(|result| result.records.len()).min().unwrap_or(0);
        let is_partial = results.iter().any(|result| result.needs_more_runs);
        let planned = results.iter().map(|result| result.scenario.replications).min().unwrap_or(0);
        let remark =
            workspace.count_finished(common as u64, planned.into(), "runs of each scenario")?;
        let compared = |CellResult { scenario, records, .. }: &CellResult| {
            ComparedScenario::of(scenario, if is_partial { &records[..common] } else { records })
        };
        let compared: Vec<ComparedScenario> = results.iter().map(compared).collect();

        let mut report = comparison_report(&compared);
        report.remarks.extend(remark);
        if let Some(folder) = &workspace.folder {
            report.write_data(workspace.csv, folder.file("summary.csv")?)?;
            differences_table(&compared).write(workspace.csv, folder.file("differences.csv")?)?;
            let digests: Vec<String> = compared.iter().map(|one| one.summary.digest()).collect();
            workspace.add_to_manifest("digests", digests);
        }
        Ok(report)
    }
}
