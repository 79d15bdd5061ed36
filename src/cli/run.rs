//! `hbsim run`: simulates a scenario and reports the results.

use std::io;

use super::arguments::{OutputFormat, OutputOptions, RunArguments};
use super::error::{CliError, print_to_stderr};
use super::execution::Execution;
use crate::metrics::RunRecord;
use crate::output::{
    ChartData, RunFiles, RunReport, Summary, Timeline, check_expectation, write_csv, write_runs_csv,
    write_scenario,
};
use crate::report::Report;
use crate::runner::{CellResult, Plan};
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
    results.finish_folder(&mut execution, output)?;
    let report = match output.format {
        OutputFormat::Csv | OutputFormat::Json if output.report.is_none() => results.data_report(),
        _ => results.report(&execution, output.all || output.report.is_some())?,
    };
    let reported = execution.write_report(&report);
    // The result is printed even if the report could not be written.
    let printed = output.print(&report);
    reported.and(printed).and(results.check_expectations(output.quiet))
}

fn print_notes(scenario: &Scenario, quiet: bool, format: OutputFormat) {
    if quiet {
        return;
    }
    scenario.warnings().iter().for_each(|warning| print_to_stderr(format_args!("warning: {warning}")));
    if scenario.replications < 10 && format != OutputFormat::Table {
        print_to_stderr("warning: 95 % intervals are unreliable with fewer than 10 runs");
    }
}

/// The results of all runs of a scenario.
pub(super) struct RunResults {
    scenario: Scenario,
    records: Vec<RunRecord>,
    summary: Summary,
    chart_data: ChartData,
    /// The numbers of wrong opinions and of pairs that the tables do not list.
    left_out: u64,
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
        let mut chart_data = ChartData::of(&scenario);
        execution.simulate(&plan, &mut [&mut files, &mut chart_data])?;
        let left_out = files.as_ref().map_or(0, |files| files.wrong_opinions_left_out);
        files.map_or(Ok(()), RunFiles::finish)?;
        let CellResult { records, .. } = execution.result(&plan, 0)?;
        execution.report_budget(records.len() as u64, scenario.replications.into(), "runs")?;
        scenario.replications = records.len() as u32;
        let summary = Summary::of(&scenario, &records);
        Ok(RunResults { scenario, records, summary, chart_data, left_out })
    }

    fn finish_folder(&self, execution: &mut Execution<'_>, output: &OutputOptions) -> Result<(), CliError> {
        let OutputOptions { quiet, all_columns, .. } = *output;
        let Some(folder) = execution.folder() else { return Ok(()) };
        let wrong_opinions = self.left_out;
        if wrong_opinions > 0 && !quiet {
            print_to_stderr(format_args!(
                "note: {wrong_opinions} wrong opinions were counted but are not listed in wrong_opinions.csv"
            ));
        }
        write_csv(&Summary::table([&self.summary]), all_columns, folder.file("summary.csv")?)?;
        write_runs_csv(&self.scenario, &self.records, all_columns, folder.file("runs.csv")?)?;
        let text = self.scenario.to_resolved_toml().map_err(io::Error::other)?;
        write_scenario(folder, "scenario.toml", &text, &self.scenario.files)?;
        execution.finish_folder([
            ("seed", (self.summary.seed as i64).into()),
            ("replications", self.summary.replications.into()),
            ("digest", self.summary.digest.to_string().into()),
            ("wrong_opinions_left_out", (wrong_opinions as i64).into()),
        ])
    }

    /// A report with only the data for CSV and JSON.
    fn data_report(&self) -> Report {
        Report { data: Summary::table([&self.summary]), ..Report::default() }
    }

    /// The report. One run is simulated again if its timeline is shown.
    pub(super) fn report(&self, execution: &Execution<'_>, with_details: bool) -> Result<Report, CliError> {
        let RunResults { scenario, records, summary, chart_data, .. } = self;
        let run = RunReport { experiment: &execution.experiment, scenario, summary, records, chart_data };
        let timeline = match with_details || run.needs_timeline() {
            true => Timeline::simulate(scenario, records, &execution.control)?,
            false => None,
        };
        let data = Summary::table([summary]);
        Ok(Report { data, ..run.report(timeline.as_ref(), with_details) })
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
