//! `tune`: recommends an interval and a timeout.

use super::{Execution, ScenarioInput};
use crate::config::Assignment;
use crate::error::Error;
use crate::output::{tuning_report, write_tuning};
use crate::report::Report;
use crate::runner::{Plan, Runner};
use crate::scenario::Scenario;
use crate::tuning::{Goals, Settings, Tuner};

pub(super) struct TuneJob {
    settings: Settings,
    goals: Goals,
}

impl TuneJob {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        goals: Goals,
        over: &[Assignment],
    ) -> Result<TuneJob, Error> {
        if goals.detection.is_none() && goals.false_positives.is_none() {
            return Err(
                Error::invalid("there is no goal").with_help("give `detect`, `false_positives`, or both")
            );
        }
        let (mut document, files) = (input.document()?, input.input_files());
        let scenario = Scenario::read(&document, files.clone())?;
        let is_asked_for = input.conditions.is_some() || input.set.iter().any(|set| set.key == "conditions");
        if !is_asked_for && scenario.conditions.is_none_or(|conditions| conditions.name == "quiet") {
            // Unlike with --in, latency and packet loss that the scenario states itself stay.
            document.set("conditions=zone")?;
        }
        let mut settings = Settings::of(document, files)?;
        input.set.iter().for_each(|set| settings.keep(&set.key));
        over.iter().try_for_each(|choice| settings.restrict(choice))?;
        input.files = scenario.files;
        Ok(TuneJob { settings, goals })
    }

    pub(super) fn execute(&self, execution: &mut Execution) -> Result<Report, Error> {
        let mut steps = 0;
        let tuning = Tuner::new(self.settings.clone(), self.goals).search(|scenario| {
            let plan = Plan::of_step(steps, scenario);
            steps += 1;
            execution.simulate(Runner::new(&plan), &mut [])?;
            let result = execution.result(&plan, 0, None)?;
            if result.needs_more_runs { Err(execution.no_results()) } else { Ok(result.records) }
        })?;
        execution.check_interrupted()?;
        let report = tuning_report(&tuning);
        if let Some(folder) = &execution.folder {
            write_tuning(folder, &tuning, &report)?;
        }
        Ok(report)
    }
}
