//! `hbsim tune`: finds the settings that meet goals with the fewest messages.

use clap::Args;

use super::arguments::{ExperimentOptions, OutputFormat, ScenarioSource};
use super::error::{CliError, print, print_to_stderr, stdout};
use super::execution::Execution;
use crate::config::{Document, InputFiles, SourceLocation, Value};
use crate::output::Page;
use crate::output::{
    TuningPageTexts, tuning_page, tuning_text, tuning_verdict, write_front_csv, write_front_json,
    write_tuning,
};
use crate::runner::{CellResult, Experiment, Plan};
use crate::scenario::Scenario;
use crate::sweep::{Sweep, split_axes};
use crate::tuning::{
    DetectionGoal, FalsePositivesGoal, Goals, SearchRanges, Tuner, TuningResult, default_ranges,
};

#[derive(Debug, Args)]
pub(super) struct TuneArguments {
    #[command(flatten)]
    source: ScenarioSource,
    /// The goal for the detection time: 'p99 < 10s', 'majority mean < 5s'
    #[arg(long, value_name = "GOAL", value_parser = DetectionGoal::read, required_unless_present = "false_positives")]
    detect: Option<DetectionGoal>,
    /// The goal for false positives: '< 1/day' for the whole cluster, '< 0.01/node-day', '< 1e-3/pair-week'
    #[arg(long, value_name = "GOAL", value_parser = FalsePositivesGoal::read)]
    false_positives: Option<FalsePositivesGoal>,
    /// The settings to search: topology.interval=500ms..5s,detector.timeout=1s..10s; lists and ranges with steps are used as they are, other ranges are refined [default: the interval and the timeout of the detector]
    #[arg(long = "over", value_name = "PATH=VALUES")]
    axes: Vec<String>,
    /// Only use settings that match this condition: 'detector.timeout >= 2 * topology.interval'; can be repeated
    #[arg(id = "where", long = "where", value_name = "CONDITION")]
    conditions: Vec<String>,
    /// How often to refine the search; each time the steps of ranges are halved
    #[arg(long, value_name = "N", default_value_t = DEFAULT_ROUNDS, value_parser = clap::value_parser!(u32).range(1..=8))]
    rounds: u32,
    #[command(flatten)]
    options: ExperimentOptions,
}

/// How often a search is refined, unless `--rounds` says otherwise.
const DEFAULT_ROUNDS: u32 = 4;

pub(super) fn tune(arguments: &TuneArguments) -> Result<(), CliError> {
    let (source, output) = (&arguments.source, &arguments.options.output);
    let mut experiment = source.experiment("tune", &source.text()?, arguments.search_options())?;
    let search = Search::of_files(&mut experiment, source.files())?;
    let inputs = source.input_paths(&experiment.scenarios[0].files);
    let mut execution = Execution::start(experiment, &arguments.options, &inputs, None)?;
    let results = search.run(&mut execution)?;
    results.finish_folder(&mut execution)?;
    let reported = execution.write_report(|execution| results.page(execution));
    // The result is printed even if the report could not be written.
    reported.and(results.print(output.format)).and(results.check_goals(output.format))
}

impl TuneArguments {
    /// The options that describe the search.
    fn search_options(&self) -> Vec<(String, String)> {
        let option = |name: &str, value: String| (name.to_owned(), value);
        let mut options: Vec<_> = self.axes.iter().map(|over| option("--over", over.clone())).collect();
        options.extend(self.conditions.iter().map(|condition| option("--where", condition.clone())));
        options.extend((self.rounds != DEFAULT_ROUNDS).then(|| option("--rounds", self.rounds.to_string())));
        options.extend(self.detect.map(|goal| option("--detect", goal.to_string())));
        options.extend(self.false_positives.map(|goal| option("--false-positives", goal.to_string())));
        options
    }
}

/// A search for the best settings, described by an [`Experiment`].
pub(super) struct Search {
    tuner: Tuner,
    goals: Goals,
    /// The command line without the goals.
    command: String,
}

impl Search {
    /// The search of stored results.
    pub(super) fn of(experiment: &mut Experiment) -> Result<Search, CliError> {
        let files = InputFiles::from_files(experiment.scenarios[0].files.clone());
        Search::of_files(experiment, files)
    }

    fn of_files(experiment: &mut Experiment, files: InputFiles) -> Result<Search, CliError> {
        let invalid = CliError::InvalidInput;
        let value = |option| experiment.values(option).next();
        let goals = Goals {
            detection: value("--detect").map(DetectionGoal::read).transpose().map_err(invalid)?,
            false_positives: value("--false-positives")
                .map(FalsePositivesGoal::read)
                .transpose()
                .map_err(invalid)?,
        };
        let rounds = value("--rounds").and_then(|rounds| rounds.parse().ok()).unwrap_or(DEFAULT_ROUNDS);
        let mut document = experiment.document(&experiment.scenarios[0]).map_err(invalid)?;
        let mut axes: Vec<String> = experiment.values("--over").flat_map(split_axes).collect();
        let mut conditions: Vec<String> = experiment.values("--where").map(str::to_owned).collect();
        if axes.is_empty() && !has_sweep(&document) {
            let scenario = Scenario::read(&document, files.clone()).map_err(invalid)?;
            let defaults: SearchRanges = default_ranges(&scenario, &goals);
            // What `--set` sets is not searched.
            let is_set = |over: &String| experiment.values("--set").any(|set| path_of(set) == path_of(over));
            axes = defaults.axes.into_iter().filter(|over| !is_set(over)).collect();
            conditions.extend(defaults.conditions);
            // Values in a table that was set with --set are only a starting point, so they may be searched.
            axes.iter().for_each(|over| clear_origin(&mut document, path_of(over)));
        }
        let sweep = Sweep::extract_for_search(&mut document, &axes, &conditions, rounds).map_err(invalid)?;
        sweep.cells(&document, &files).check_paths().map_err(invalid)?;
        let first = sweep.cells(&document, &files).next().and_then(Result::ok);
        let named_files = first.map_or(Vec::new(), |(_, scenario)| scenario.files);
        let goals_begin =
            [" --detect ", " --false-positives "].iter().filter_map(|goal| experiment.command.find(goal));
        let command = experiment.command[..goals_begin.min().unwrap_or(experiment.command.len())].to_owned();
        experiment.scenarios[0].files = named_files;
        Ok(Search { tuner: Tuner::new(document, files, sweep, goals.clone(), rounds), goals, command })
    }

    /// Simulates settings until the best is found.
    pub(super) fn run(self, execution: &mut Execution<'_>) -> Result<SearchResults, CliError> {
        let Search { tuner, goals, command } = self;
        let found = tuner.search(&mut |plan: &Plan| -> Result<Option<Vec<CellResult>>, CliError> {
            execution.simulate(plan, &mut [])?;
            let results = (0..plan.cells()).map(|cell| execution.result(plan, cell));
            let results = results.collect::<Result<Vec<CellResult>, CliError>>()?;
            // After the budget has ended, the search ends, too.
            Ok(results.iter().all(|result| !result.needs_more_runs).then_some(results))
        })?;
        execution.report_budget(found.trials.len() as u64, found.stats.grid_size, "settings")?;
        Ok(SearchResults { found, goals, command })
    }
}

/// The results of a search.
pub(super) struct SearchResults {
    found: TuningResult,
    goals: Goals,
    command: String,
}

impl SearchResults {
    fn verdict(&self) -> String {
        tuning_verdict(&self.found, &self.goals, &self.command)
    }

    fn finish_folder(&self, execution: &mut Execution<'_>) -> Result<(), CliError> {
        let Some(folder) = execution.folder() else { return Ok(()) };
        let SearchResults { found, goals, .. } = self;
        write_tuning(folder, found, (goals, &self.verdict()), &execution.experiment.command)?;
        execution.finish_folder([
            ("settings", (found.trials.len() as i64).into()),
            ("simulations", (found.stats.simulations as i64).into()),
            ("runs", (found.stats.runs as i64).into()),
            ("digest", found.stats.digest.to_string().into()),
        ])
    }

    /// The HTML report.
    pub(super) fn page(&self, execution: &Execution<'_>) -> Result<Page, CliError> {
        let texts = TuningPageTexts {
            scenario: execution.experiment.scenarios[0].name.clone(),
            searched: self.found.ranges.clone(),
            verdict: self.verdict(),
            command: execution.experiment.command.clone(),
            digest: self.found.stats.digest.to_string(),
        };
        Ok(tuning_page(&self.found, &self.goals, texts)?)
    }

    fn print(&self, format: OutputFormat) -> Result<(), CliError> {
        let SearchResults { found, goals, command } = self;
        match format {
            OutputFormat::Table => print(tuning_text(found, goals, command)),
            OutputFormat::Csv => Ok(write_front_csv(found, goals, stdout())?),
            OutputFormat::Json => Ok(write_front_json(found, goals, stdout())?),
        }
    }

    fn check_goals(&self, format: OutputFormat) -> Result<(), CliError> {
        if self.found.chosen.is_some() {
            return Ok(());
        }
        if format != OutputFormat::Table {
            print_to_stderr("no setting meets the goals; run the command without --format to see why");
        }
        Err(CliError::GoalNotMet)
    }
}

/// The path of `path=value`.
fn path_of(argument: &str) -> &str {
    argument.split_once('=').map_or(argument, |(path, _)| path).trim()
}

/// Makes the value at `path` look as if it came from the scenario file.
fn clear_origin(document: &mut Document, path: &str) {
    let steps: Vec<String> = path.split('.').map(str::to_owned).collect();
    if let Some(value) = document.root().get(&steps).cloned() {
        // This cannot fail, because the path exists.
        let _ = document.insert(
            &steps,
            Value { origin: SourceLocation::Document, ..value },
            &SourceLocation::Document,
        );
    }
}

fn has_sweep(document: &Document) -> bool {
    document.root().get(&["sweep".to_owned()]).is_some()
}
