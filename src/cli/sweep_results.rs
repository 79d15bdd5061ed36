//! The results of a sweep: its report and its files. They are made from the finished runs, cell by cell.

use super::arguments::{OutputFormat, OutputOptions};
use super::error::{CliError, print_to_stderr, stdout};
use super::execution::Execution;
use crate::engine::digest::Digest;
use crate::output::{CellColumns, CellRow, CsvColumns, SweepReport, conditions_notes, write_scenario};
use crate::report::{DataWriter, Report};
use crate::runner::{Experiment, Plan, PrecisionGoal};
use crate::units::numbers::counted;

/// What to show, and where.
pub(super) struct SweepResults<'a> {
    pub(super) plan: &'a Plan,
    pub(super) output: &'a OutputOptions,
}

/// Totals over all cells.
#[derive(Default)]
struct SweepTotals {
    runs: u64,
    simulations: u64,
    digest: Digest,
    /// Cells that did not reach the requested precision.
    imprecise_cells: u32,
    few_runs: bool,
}

impl SweepResults<'_> {
    /// Writes all files and prints the results.
    pub(super) fn write(&self, execution: &mut Execution<'_>) -> Result<(), CliError> {
        let (plan, keys) = (self.plan, self.plan.columns());
        let columns = CellColumns::new(&keys, (0..plan.cells()).map(|cell| plan.labels(cell)));
        let mut csv = CsvColumns::new(columns.names(), self.output.all_columns);
        keys.iter().for_each(|key| csv.include(key));
        let (report, totals) = summarise_cells(plan, execution, |row| csv.inspect(&columns.cells(row)))?;
        if let Some(folder) = execution.folder() {
            let writer = csv.writer(folder.file("summary.csv")?)?;
            self.write_cells(execution, &columns, writer)?;
        }
        // The runs can only be read until the folder is finished.
        let printed = match self.output.format {
            OutputFormat::Table => self.output.print(&report),
            OutputFormat::Csv => self.write_cells(execution, &columns, csv.writer(stdout())?),
            OutputFormat::Json => {
                self.write_cells(execution, &columns, DataWriter::json(columns.names(), stdout())?)
            }
        };
        self.finish_folder(execution, &totals)?;
        let reported = execution.write_report(&report);
        if self.output.format != OutputFormat::Table && !self.output.quiet {
            print_to_stderr(report.footer.join("\n"));
            if totals.few_runs {
                print_to_stderr("warning: 95 % intervals are unreliable with fewer than 10 runs");
            }
        }
        reported.and(printed)
    }

    /// Writes a row for each cell. The cells are summarised again, because all rows may not fit into memory.
    fn write_cells(
        &self,
        execution: &mut Execution<'_>,
        columns: &CellColumns,
        mut writer: DataWriter<'_>,
    ) -> Result<(), CliError> {
        for cell in 0..self.plan.cells() {
            let result = execution.result(self.plan, cell)?;
            if !result.records.is_empty() {
                let row = CellRow::of(cell, self.plan.labels(cell), &result.scenario, &result.records);
                writer.add(&columns.cells(&row))?;
            }
        }
        Ok(writer.finish()?)
    }

    fn finish_folder(&self, execution: &mut Execution<'_>, totals: &SweepTotals) -> Result<(), CliError> {
        let Some(folder) = execution.folder() else { return Ok(()) };
        // The stored file is unchanged, so the command line with all changes is added as a comment.
        let Experiment { command, scenarios, .. } = &execution.experiment;
        let text = format!("# {}\n{}", command.replace(char::is_control, " "), scenarios[0].text);
        write_scenario(folder, "scenario.toml", &text, self.plan.files())?;
        execution.finish_folder([
            ("cells", self.plan.cells().into()),
            ("groups", self.plan.groups().into()),
            ("runs", (totals.runs as i64).into()),
            ("digest", totals.digest.to_string().into()),
        ])
    }
}

/// The report of a finished sweep.
pub(super) fn report(plan: &Plan, execution: &mut Execution<'_>) -> Result<Report, CliError> {
    Ok(summarise_cells(plan, execution, |_| ())?.0)
}

/// Summarises the runs of each cell, in order.
fn summarise_cells(
    plan: &Plan,
    execution: &mut Execution<'_>,
    mut handle_row: impl FnMut(&CellRow),
) -> Result<(Report, SweepTotals), CliError> {
    let mut report = SweepReport::new(plan.cells());
    let (mut totals, precision) = (SweepTotals::default(), execution.precision()?);
    // The largest number of runs of a cell is the number of simulations of its group.
    let mut simulations = vec![0; plan.groups() as usize];
    let mut planned = 0;
    for cell in 0..plan.cells() {
        let result = execution.result(plan, cell)?;
        planned += u64::from(result.scenario.replications);
        if result.records.is_empty() {
            continue; // The budget ended before.
        }
        let row = CellRow::of(cell, plan.labels(cell), &result.scenario, &result.records);
        let runs = result.records.len() as u64;
        totals.runs += runs;
        totals.digest.add_digest(row.summary.digest);
        totals.imprecise_cells +=
            u32::from(precision.is_some_and(|precision| !precision.is_met(&result.records)));
        let of_group = &mut simulations[plan.group_of(cell) as usize];
        *of_group = runs.max(*of_group);
        totals.few_runs |= runs < 10;
        report.add(&row);
        handle_row(&row);
    }
    totals.simulations = simulations.iter().sum();
    execution.report_budget(totals.runs, planned, "runs")?;
    let scenario = plan.scenario(0).map_err(CliError::InvalidInput)?;
    let mut report = report.finish(&execution.experiment, &scenario, plan.axes());
    report.overview.extend(conditions_notes(&scenario));
    Ok((Report { footer: totals.lines(plan, precision), ..report }, totals))
}

impl SweepTotals {
    /// The summary below the results.
    fn lines(&self, plan: &Plan, precision: Option<PrecisionGoal>) -> Vec<String> {
        let (runs, simulations) =
            (counted(self.runs as f64, "run"), counted(self.simulations as f64, "simulation"));
        let mut lines =
            vec![format!("{}, {runs}, from {simulations}.", counted(plan.cells().into(), "cell"))];
        if let Some(precision) = precision.filter(|_| self.imprecise_cells > 0) {
            lines.push(format!(
                "{} did not reach the precision {precision}.",
                counted(self.imprecise_cells.into(), "cell")
            ));
        }
        lines.push(format!("digest {}", self.digest));
        lines
    }
}
