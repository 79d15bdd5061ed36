//! `tune`: reviews an interval and a timeout, and recommends others if they miss a goal.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::command_line::command_line;
use super::{ConditionsInput, Detail, Request, ScenarioInput, Workspace};
use crate::analysis::cell::CellResult;
use crate::analysis::runner::{Plan, RunId, Runner};
use crate::analysis::sampling::{Effort, Trials};
use crate::analysis::tuning::{
    CascadeRisk, Count, Goals, LongerCount, Review, Reviewer, Settings, Steps, tune,
};
use crate::answers::formats::Report;
use crate::answers::{HarmCurve, OtherTimeout, TuningReport};
use crate::base::config::Assignment;
use crate::base::error::Error;
use crate::engine::control::RunControl;
use crate::model::metrics::NodeFault;
use crate::model::scenario::{Scenario, full_path};

/// The chart of the trade-off has these multiples of the timeout. People rarely change it by more.
const OTHER_TIMEOUTS: [f64; 4] = [0.5, 0.75, 1.5, 2.0];

pub(super) struct TuneCommand {
    /// The scenario in the conditions in which it is judged.
    input: ScenarioInput,
    settings: Settings,
    /// The same with warnings, and without the limits of `--keep`.
    unrestricted: Settings,
    goals: Goals,
}

impl TuneCommand {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        mut goals: Goals,
        keep: &[String],
        over: &[Assignment],
    ) -> Result<TuneCommand, Error> {
        if goals.count() == 0 && !(over.is_empty() && keep.is_empty()) {
            let help = "add a goal such as --detect 30s, or review one setting with --set";
            return Err(
                Error::invalid("--keep and --over have no effect without a goal").with_help(help)
            );
        }

        let mut judged = with_own_packet_loss(input)?;
        let scenario = judged.read()?;
        if scenario.topology.own_timeout().is_some() && goals.count() > 0 && over.is_empty() {
            let kind = scenario.topology.kind();
            let reason = format!("tune does not know which setting of {kind} is its timeout");
            let help =
                "name it with --over topology.KEY=2s..20s, or leave out the goals for a review";
            return Err(Error::invalid(reason).with_help(help));
        }

        let has_own_world = input.conditions.is_some()
            || input.set.iter().any(|set| set.key == "conditions")
            || scenario.conditions.as_ref().is_some_and(|conditions| conditions.name != "quiet")
            || scenario.faults.iter().any(|fault| !fault.stops_nodes() && fault.period().is_some());
        if !has_own_world {
            // On a perfect network, any timeout looks safe. Unlike with --in, latency and packet
            // loss that the scenario states itself stay.
            judged = judged.set("conditions", "zone");
        }
        goals.margin = Goals::margin_for(&scenario);

        let document = judged.document()?;
        let in_full = |key: &str| full_path(&document, key).map_err(Error::invalid);
        let mut settings = Settings::of(document.clone(), judged.input_files())?;
        for set in &input.set {
            settings.follow(&in_full(&set.key)?);
        }

        let mut unrestricted = settings.clone();
        unrestricted.allows_warnings = true;
        for key in keep {
            settings.keep(&in_full(key)?)?;
        }
        for choice in over {
            let choice = Assignment::new(&in_full(&choice.key)?, &choice.value);
            settings.restrict(&choice)?;
            unrestricted.restrict(&choice)?;
        }
        input.files = scenario.files;
        Ok(TuneCommand { input: judged.with_full_paths(&document), settings, unrestricted, goals })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        self.settings.current.replaced.clone()
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        let mut steps = NumberedSteps { workspace, count: 0 };
        let tuning =
            &tune(&mut Reviewer::new(&self.settings, self.goals, &mut steps), &self.unrestricted)?;
        let scenario = &self.settings.with(&tuning.chosen.setting.assignments)?;
        let cascade = steps.step(scenario, |control| {
            CascadeRisk::find(scenario, tuning.chosen.detection.value, control)
        })?;

        // The scenario's own number of runs is chosen for `run`, and can take long.
        let replications = self.input.replications.unwrap_or(1);
        let count = Count::of(&steps.plain_runs(Scenario { replications, ..scenario.clone() })?);
        let longer = LongerCount::of(&self.settings, &tuning.chosen.setting, scenario, count);

        // The charts take longer than the review, so only a report that shows them gets them.
        let (mut curves, mut other_timeouts) = (Ok(Vec::new()), Ok(Vec::new()));
        if workspace.detail == Detail::Sections && tuning.chosen.breakdown.is_none() {
            curves = self.harm_curves(&tuning.chosen, &workspace.control);
            other_timeouts = self.other_timeouts(&tuning.chosen, &workspace.control);
        }
        workspace.check_interrupted()?;

        let answer = TuningReport {
            tuning,
            scenario,
            count,
            sweep: self.command_for(longer),
            cascade,
            assumes_worse_stall: self.settings.leaves_stalls_open(),
            has_chosen_values: self.settings.has_chosen_values(),
            trials: Effort::FULL.trials,
            curves: curves?,
            other_timeouts: other_timeouts?,
        };
        let report = answer.report();
        if let Some(folder) = &workspace.folder {
            answer.write(folder, &report)?;
        }
        Ok(report)
    }

    fn command_for(&self, LongerCount { set, axis, runs }: LongerCount) -> String {
        let mut scenario = ScenarioInput { replications: Some(runs), ..self.input.clone() };
        for change in set {
            scenario.overwrite(change);
        }
        scenario.set.retain(|change| change.key != axis.key);
        let sweep = Request::Sweep { scenario, axes: vec![axis], filters: Vec::new() };
        command_line(&sweep).expect("a sweep has a command line")
    }

    fn harm_curves(&self, review: &Review, control: &RunControl) -> Result<Vec<HarmCurve>, Error> {
        let mut curves = Vec::new();
        for (&fault, &survived) in &review.survived {
            if survived.is_finite() {
                let scenario = self.settings.worse_case(&review.setting, fault)?;
                let mut trials = Trials::new(&scenario, Effort::ROUGH, control);
                curves.push(HarmCurve { fault, points: trials.harm_by_length(fault, survived)? });
            }
        }
        Ok(curves)
    }

    fn other_timeouts(
        &self,
        review: &Review,
        control: &RunControl,
    ) -> Result<Vec<OtherTimeout>, Error> {
        let mut steps = UnstoredSteps(control);
        let mut reviewer = Reviewer::new(&self.settings, self.goals, &mut steps);
        let mut others = Vec::new();
        for setting in self.settings.around(&review.setting, &OTHER_TIMEOUTS) {
            // A cluster that does not work can seem fast, and safe from further harm.
            if reviewer.breakdown(&setting, Effort::ROUGH)?.is_some() {
                continue;
            }
            let detection = reviewer.detection(&setting, Effort::ROUGH, NodeFault::DeadMachine)?;

            let scenario = self.settings.with(&setting.assignments)?;
            let mut trials = Trials::new(&scenario, Effort::ROUGH, control);
            let mut survived = Vec::new();
            for fault in OtherTimeout::FAULTS {
                survived.push(trials.longest_survived(fault, 0.0..f64::INFINITY)?);
            }
            others.push(OtherTimeout { setting, detection: detection.time.value, survived });
        }
        Ok(others)
    }
}

/// Conditions usually replace the packet loss of a file. But then a timeout would seem safe that is
/// too short for the user's network. Only pings know better, because they have measured it.
fn with_own_packet_loss(input: &ScenarioInput) -> Result<ScenarioInput, Error> {
    let mut kept = input.clone();
    match &input.conditions {
        None => return Ok(kept),
        Some(ConditionsInput::Measured { ping, .. }) if !ping.is_empty() => return Ok(kept),
        Some(_) => (),
    }

    let file = input.base_document()?.as_written();
    for key in ["network.bursts", "network.loss"] {
        if let Some(value) = file.at(key) {
            // It comes first, so that the user's own --set overrules it.
            kept.set.insert(0, Assignment::new(key, &value.kind));
        }
    }
    Ok(kept)
}

/// Each step is stored under its number.
struct NumberedSteps<'a> {
    workspace: &'a mut Workspace,
    count: u32,
}

impl NumberedSteps<'_> {
    fn plain_runs(&mut self, scenario: Scenario) -> Result<CellResult, Error> {
        self.count += 1;
        let plan = Plan::of_step(self.count, vec![scenario]);
        self.workspace.simulate(Runner::new(&plan), &mut [])?;
        self.workspace.result(&plan, 0)
    }
}

impl Steps for NumberedSteps<'_> {
    fn step<T: Serialize + DeserializeOwned>(
        &mut self,
        scenario: &Scenario,
        simulate: impl FnOnce(&RunControl) -> Result<T, Error>,
    ) -> Result<T, Error> {
        self.count += 1;
        self.workspace.trials(RunId { combination: self.count, run: 0 }, scenario, simulate)
    }
}

/// For charts. A report can add them to finished results, which are only read.
struct UnstoredSteps<'a>(&'a RunControl);

impl Steps for UnstoredSteps<'_> {
    fn step<T: Serialize + DeserializeOwned>(
        &mut self,
        _: &Scenario,
        simulate: impl FnOnce(&RunControl) -> Result<T, Error>,
    ) -> Result<T, Error> {
        simulate(self.0)
    }
}
