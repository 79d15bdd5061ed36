//! `hbsim tune`: recommends an interval and a timeout.

use clap::Args;

use super::arguments::{ExperimentOptions, OutputFormat, ScenarioSource};
use super::error::{CliError, stdout};
use super::execution::Execution;
use crate::config::InputFiles;
use crate::output::{tuning_report, write_tuning, write_tuning_json};
use crate::report::Report;
use crate::runner::{Experiment, Plan};
use crate::scenario::Scenario;
use crate::sweep::split_axes;
use crate::tuning::{DetectionGoal, FalsePositivesGoal, Goals, Settings, Tuner, Tuning};

#[derive(Debug, Args)]
#[command(after_help = "Without --in, --ping or --gc, settings are judged in a cloud zone.")]
pub(super) struct TuneArguments {
    #[command(flatten)]
    source: ScenarioSource,
    /// How soon a crash must be detected: '< 30s' (in 99 % of the cases), 'mean < 5s', 'never later than 1m'
    #[arg(long, value_name = "GOAL", value_parser = DetectionGoal::read, required_unless_present = "false_positives")]
    detect: Option<DetectionGoal>,
    /// How often a living node may be declared dead: '< 1/month' in the whole cluster, '< 0.1/node-year'
    #[arg(long, value_name = "GOAL", value_parser = FalsePositivesGoal::read)]
    false_positives: Option<FalsePositivesGoal>,
    /// Only try these intervals or timeouts: topology.interval=1s..5s, detector.misses=2,3,5; can be repeated
    #[arg(long, value_name = "KEY=VALUES")]
    over: Vec<String>,
    #[command(flatten)]
    options: ExperimentOptions,
}

pub(super) fn tune(arguments: &TuneArguments) -> Result<(), CliError> {
    let (source, output) = (&arguments.source, &arguments.options.output);
    let mut experiment = source.experiment("tune", &source.text()?, arguments.search_options())?;
    let tuner = tuner(&mut experiment, source.files()).map_err(CliError::InvalidInput)?;
    let inputs = source.input_paths(&experiment.scenarios[0].files);
    let mut execution = Execution::start(experiment, &arguments.options, &inputs, None)?;
    let tuning = search(tuner, &mut execution)?;
    let report = tuning_report(&tuning, &execution.experiment.command);
    if let Some(folder) = execution.folder() {
        write_tuning(folder, &tuning)?;
        execution.finish_folder([])?;
    }
    let reported = execution.write_report(&report);
    // The result is printed even if the report could not be written.
    reported.and(match output.format {
        OutputFormat::Json => Ok(write_tuning_json(&tuning, stdout())?),
        _ => output.print(&report),
    })?;
    if tuning.chosen.meets(&tuning.goals) { Ok(()) } else { Err(CliError::GoalNotMet) }
}

/// The report of stored results.
pub(super) fn report(execution: &mut Execution<'_>) -> Result<Report, CliError> {
    let files = InputFiles::from_files(execution.experiment.scenarios[0].files.clone());
    let tuner = tuner(&mut execution.experiment, files).map_err(CliError::InvalidInput)?;
    Ok(tuning_report(&search(tuner, execution)?, &execution.experiment.command))
}

impl TuneArguments {
    /// The options that describe the search.
    fn search_options(&self) -> Vec<(String, String)> {
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options: Vec<_> = self.over.iter().map(|over| option("--over", over.clone())).collect();
        options.extend(self.detect.map(|goal| option("--detect", goal.to_string())));
        options.extend(self.false_positives.map(|goal| option("--false-positives", goal.to_string())));
        options
    }
}

/// Prepares the search, and adds the files that the scenario names to the experiment.
fn tuner(experiment: &mut Experiment, files: InputFiles) -> Result<Tuner, String> {
    let value = |option| experiment.values(option).next();
    let goals = Goals {
        detection: value("--detect").map(DetectionGoal::read).transpose()?,
        false_positives: value("--false-positives").map(FalsePositivesGoal::read).transpose()?,
    };
    let set_keys: Vec<&str> =
        experiment.values("--set").filter_map(|set| Some(set.split_once('=')?.0.trim())).collect();
    let mut document = experiment.document(&experiment.scenarios[0])?;
    let scenario = Scenario::read(&document, files.clone())?;
    let is_asked_for = value("--in").is_some() || set_keys.contains(&"conditions");
    if !is_asked_for && scenario.conditions.is_none_or(|conditions| conditions.name == "quiet") {
        // Unlike with --in, latency and packet loss that the scenario states itself stay.
        document.set("conditions=zone")?;
    }
    let mut settings = Settings::of(document, files)?;
    set_keys.iter().for_each(|key| settings.keep(key));
    experiment.values("--over").flat_map(split_axes).try_for_each(|over| settings.restrict(&over))?;
    experiment.scenarios[0].files = scenario.files;
    Ok(Tuner::new(settings, goals))
}

fn search(tuner: Tuner, execution: &mut Execution<'_>) -> Result<Tuning, CliError> {
    let mut steps = 0;
    tuner.search(|scenario| {
        let plan = Plan::of_step(steps, scenario);
        steps += 1;
        execution.simulate(&plan, &mut [])?;
        // An incomplete search has no result.
        execution.report_budget(0, 1, "searches")?;
        Ok(execution.result(&plan, 0)?.records)
    })
}
