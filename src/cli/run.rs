//! `hbsim run`: simulates a scenario and reports the results.

use std::io;

use super::arguments::{OutputFormat, RunArguments};
use super::error::{CliError, print, print_to_stderr, stdout};
use super::execution::Execution;
use crate::engine::outcome::run_outcome::MAX_PAIRS;
use crate::metrics::RunRecord;
use crate::output::Page;
use crate::output::{
    ChartData, EventsOverTime, ExampleRun, NotesStatus, RunFiles, RunPage, ShownNodes, Summary, Timeline,
    check_expectation, run_report, write_scenario, write_summaries_csv, write_summaries_json,
};
use crate::runner::{CellResult, Experiment, Plan, RunCost, RunnerError, ScenarioRunner};
use crate::scenario::Scenario;

pub(super) fn run(arguments: &RunArguments) -> Result<(), CliError> {
    let text = arguments.source.text()?;
    let scenario = arguments.source.read_with(&text, None)?;
    let traffic = arguments.traffic.then(|| ("--traffic".to_owned(), String::new()));
    let mut experiment = arguments.source.experiment("run", &text, traffic.into_iter().collect())?;
    experiment.scenarios[0].files = scenario.files.clone();
    let output = &arguments.options.output;
    print_notes(&scenario, output.quiet, output.format);
    let mut execution = Execution::start(
        experiment,
        &arguments.options,
        &arguments.source.input_paths(&scenario.files),
        None,
    )?;
    let results = RunResults::simulate(&mut execution, scenario)?;
    results.finish_folder(&mut execution, output.quiet)?;
    let reported = execution.write_report(|execution| results.page(execution));
    // The result is printed even if the report could not be written.
    let printed = results.print(&execution.experiment, output.format);
    reported.and(printed).and(results.check_expectations(output.quiet))
}

fn print_notes(scenario: &Scenario, quiet: bool, format: OutputFormat) {
    if quiet {
        return;
    }
    scenario.warnings().iter().for_each(|warning| print_to_stderr(format_args!("warning: {warning}")));
    if scenario.replications < 10 && format != OutputFormat::Table {
        print_to_stderr("warning: 95 % intervals are unreliable with fewer than 10 replications");
    }
}

/// The results of all runs of a scenario.
pub(super) struct RunResults {
    scenario: Scenario,
    records: Vec<RunRecord>,
    summary: Summary,
    chart_data: ChartData,
    over_time: EventsOverTime,
    /// The numbers of wrong opinions and of pairs that the tables do not list.
    left_out: [u64; 2],
}

impl RunResults {
    /// Simulates the runs that are not finished, and writes the details of all.
    pub(super) fn simulate(
        execution: &mut Execution<'_>,
        mut scenario: Scenario,
    ) -> Result<RunResults, CliError> {
        let counts_by_second = execution.experiment.values("--traffic").next().is_some();
        let plan = Plan::of_scenarios(vec![scenario.clone()], counts_by_second);
        let create_files = |folder| RunFiles::create(folder, &scenario, counts_by_second);
        let mut files = execution.folder().map(create_files).transpose()?;
        let (mut chart_data, mut over_time) = (ChartData::of(&scenario), EventsOverTime::of(&scenario));
        execution.simulate(&plan, &mut [&mut files, &mut chart_data, &mut over_time])?;
        let left_out =
            files.as_ref().map_or([0; 2], |files| [files.wrong_opinions_left_out, files.pairs_left_out]);
        files.map_or(Ok(()), RunFiles::finish)?;
        let CellResult { records, .. } = execution.result(&plan, 0)?;
        execution.report_budget(records.len() as u64, scenario.replications.into(), "runs")?;
        scenario.replications = records.len() as u32;
        let summary = Summary::of(&scenario, &records);
        Ok(RunResults { scenario, records, summary, chart_data, over_time, left_out })
    }

    fn finish_folder(&self, execution: &mut Execution<'_>, quiet: bool) -> Result<(), CliError> {
        let Some(folder) = execution.folder() else { return Ok(()) };
        let [wrong_opinions, pairs] = self.left_out;
        if wrong_opinions > 0 && !quiet {
            print_to_stderr(format_args!(
                "note: {wrong_opinions} wrong opinions were counted but are not listed in wrong_opinions.csv"
            ));
        }
        if pairs > 0 && !quiet {
            print_to_stderr(format_args!(
                "note: {pairs} wrong opinions and crashes were counted but are not listed in pairs.csv, which is limited \
                 to {MAX_PAIRS} pairs per run"
            ));
        }
        write_summaries_csv(std::slice::from_ref(&self.summary), folder.file("summary.csv")?)?;
        let text = self.scenario.to_resolved_toml().map_err(io::Error::other)?;
        write_scenario(folder, "scenario.toml", &text, &self.scenario.files)?;
        execution.finish_folder([
            ("seed", (self.summary.seed as i64).into()),
            ("replications", self.summary.replications.into()),
            ("digest", self.summary.digest.to_string().into()),
            ("wrong_opinions_left_out", (wrong_opinions as i64).into()),
            ("pairs_left_out", (pairs as i64).into()),
        ])
    }

    /// The HTML report.
    pub(super) fn page(&self, execution: &Execution<'_>) -> Result<Page, CliError> {
        let RunResults { scenario, records, summary, chart_data, .. } = self;
        let source = (notes_status(&execution.experiment), execution.experiment.command.clone());
        let example_run = self.simulate_example_run(execution)?;
        Ok(RunPage::new(scenario, (summary, records), chart_data, source, example_run).page())
    }

    /// Simulates the most interesting run again for the timeline: first to select nodes, then to record their events.
    /// Whether this is done depends only on the scenario, so that the report is always the same.
    fn simulate_example_run(&self, execution: &Execution<'_>) -> Result<ExampleRun, CliError> {
        let scenario = &self.scenario;
        let simulation = ScenarioRunner { scenario, by_second: false };
        let RunCost { events, memory_bytes, .. } = RunCost::of(&simulation);
        if events > MAX_EVENTS_TO_REPEAT || memory_bytes > MAX_BYTES_TO_REPEAT {
            return Ok(ExampleRun::TooLong);
        }
        let replication = ExampleRun::choose(&self.records);
        let simulate = |event_filter| {
            simulation.simulate(replication, event_filter, &execution.control).ok_or(RunnerError::Interrupted)
        };
        let shown_nodes = ShownNodes::of(scenario, replication, &simulate(None)?.outcome);
        let event_log = simulate(Some(shown_nodes.event_filter()))?.event_log;
        Ok(ExampleRun::Shown(replication, Box::new(Timeline::of(scenario, &shown_nodes, &event_log))))
    }

    fn print(&self, experiment: &Experiment, format: OutputFormat) -> Result<(), CliError> {
        let summaries = std::slice::from_ref(&self.summary);
        match format {
            OutputFormat::Table => {
                let results = (&self.summary, &self.records[..]);
                return print(run_report(&self.scenario, results, &self.over_time, notes_status(experiment)));
            }
            OutputFormat::Json => write_summaries_json(summaries, stdout())?,
            OutputFormat::Csv => write_summaries_csv(summaries, stdout())?,
        }
        Ok(())
    }

    /// Checks every `[[expect]]` and prints the result. Goals that were not met are printed even with `--quiet`.
    fn check_expectations(&self, quiet: bool) -> Result<(), CliError> {
        let mut all_goals_met = true;
        for expectation in &self.scenario.expectations {
            let result = check_expectation(expectation, &self.summary);
            if !quiet || !result.met {
                print_to_stderr(format_args!("expect {}", result.text));
            }
            all_goals_met &= result.met;
        }
        if all_goals_met { Ok(()) } else { Err(CliError::GoalNotMet) }
    }
}

/// The example run is only simulated again if it has fewer events and needs less memory than this.
const MAX_EVENTS_TO_REPEAT: f64 = 2e7;
const MAX_BYTES_TO_REPEAT: f64 = 2e9;

/// Whether the notes of the scenario's author still apply.
fn notes_status(experiment: &Experiment) -> NotesStatus {
    if experiment.changes_scenarios() { NotesStatus::Outdated } else { NotesStatus::Current }
}
