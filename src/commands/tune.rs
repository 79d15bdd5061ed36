//! `tune`: hands a request to `advice`, which nothing else may import.

use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_report::Report;
use hbsim_sim::cell::CellResult;
use hbsim_sim::runner::{Plan, RunId, Runner};
use hbsim_sim::scenario::Scenario;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::command_line::command_line;
use super::{ConditionsInput, Detail, Request, ScenarioInput, Workspace};
pub(super) use crate::advice::Goals;
pub use crate::advice::{DetectionGoal, MessagesGoal, SurvivalGoal};
use crate::advice::{LongerCount, Question, Steps, Workers};

pub(super) struct TuneCommand {
    /// The scenario in the conditions in which it is judged.
    input: ScenarioInput,
    question: Question,
    with_curves: bool,
}

impl TuneCommand {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        goals: Goals,
        keep: &[String],
        over: &[Assignment],
        with_curves: bool,
    ) -> Result<TuneCommand, Error> {
        let mut judged = with_own_packet_loss(input)?;
        let scenario = judged.read()?;
        if !has_own_conditions(input, &scenario) {
            // On a perfect network, any timeout looks safe. Unlike with --in, the latency that the
            // scenario states itself stays.
            judged = judged.set("conditions", "zone");
        }
        input.files = scenario.files;

        let document = judged.document()?;
        let judged = judged.with_full_paths(&document);
        let question =
            Question::new(document, judged.input_files(), &judged.set, goals, keep, over)?;
        Ok(TuneCommand { input: judged, question, with_curves })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let scenario = self.question.scenario();
        let mut warnings = scenario.side_effects.clone();

        // The answer has room for one such note. Of several, it only names the settings.
        if scenario.notes_on_ignored_settings().count() > 1 {
            warnings.extend(scenario.notes_on_ignored_settings());
        }
        warnings
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        // The scenario's own number of runs is chosen for `run`, and can take long.
        let runs = self.input.replications.unwrap_or(1);
        let mut steps = NumberedSteps { workspace, count: 0 };
        let mut advice = self.question.answer(
            &mut steps,
            |steps, scenario| steps.runs(Scenario { replications: runs, ..scenario.clone() }),
            |count| self.command_for(count),
        )?;

        // The charts take longer than the review, so only a report that shows them gets them.
        let has_all_charts = workspace.detail == Detail::Charts;
        if (has_all_charts || self.with_curves) && advice.tuning.chosen.breakdown.is_none() {
            let threads = workspace.session.threads_for_trials(self.question.scenario())?;
            let workers = Workers { control: &workspace.control, threads };
            let others = self.question.other_timeouts(&advice, workers);
            advice.other_timeouts = workspace.check_interrupted().and(others)?;
            if has_all_charts {
                let curves = self.question.harm_curves(&advice, workers);
                advice.curves = workspace.check_interrupted().and(curves)?;
            }
        }

        let report = advice.report();
        if let Some(folder) = &workspace.folder {
            advice.write(folder, &report)?;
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
}

/// Whether the user has said in which conditions the cluster runs.
fn has_own_conditions(input: &ScenarioInput, scenario: &Scenario) -> bool {
    input.conditions.is_some()
        || input.set.iter().any(|set| set.key == "conditions")
        || scenario.conditions.as_ref().is_some_and(|conditions| conditions.name != "quiet")
        || scenario.faults.iter().any(|fault| !fault.stops_nodes() && fault.period().is_some())
}

/// Conditions usually replace the packet loss of a file. But then a timeout would seem safe that is
/// too short for the user's network. Only pings know better, because they have measured it.
/// Conditions that lose more packets than the file still replace its loss.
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

    let loss_of =
        |input: &ScenarioInput| Ok::<_, Error>(input.read()?.network.default.packet_loss());
    Ok(if loss_of(&kept)? >= loss_of(input)? { kept } else { input.clone() })
}

/// The steps of a search. They are stored under their numbers, so that the search can be resumed.
struct NumberedSteps<'a> {
    workspace: &'a mut Workspace,
    count: u32,
}

impl NumberedSteps<'_> {
    fn runs(&mut self, scenario: Scenario) -> Result<CellResult, Error> {
        let plan = Plan::of_step(self.count, vec![scenario]);
        self.count += 1;
        self.workspace.finish_runs(Runner::new(&plan), &mut [])?;
        self.workspace.result(&plan, 0)
    }
}

impl Steps for NumberedSteps<'_> {
    fn step<T: Serialize + DeserializeOwned>(
        &mut self,
        scenario: &Scenario,
        simulate: impl FnOnce(Workers<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let id = RunId { combination: self.count, run: 0 };
        self.count += 1;
        self.workspace
            .trials(id, scenario, |control, threads| simulate(Workers { control, threads }))
    }
}
