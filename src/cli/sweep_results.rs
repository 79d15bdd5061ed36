//! The results of a sweep: tables, files and an HTML report. They are made from the finished runs, cell by cell.

use std::io;

use super::arguments::{OutputFormat, OutputOptions};
use super::error::{CliError, print, print_to_stderr, stdout};
use super::execution::Execution;
use crate::engine::digest::Digest;
use crate::output::Page;
use crate::output::{
    CellColumns, CellRow, CellTable, NotesStatus, SweepPage, SweepPageTexts, author_notes, author_notes_text,
    format_number, write_scenario,
};
use crate::report::DataTable;
use crate::runner::{Experiment, Plan, PrecisionGoal};
use crate::scenario::Scenario;

/// What to show, and where.
pub(super) struct SweepResults<'a> {
    pub(super) plan: &'a Plan,
    pub(super) output: &'a OutputOptions,
}

/// The maximum number of cells that are printed as a table.
const MAX_PRINTED_CELLS: u32 = 400;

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
        let columns = CellColumns::new(self.plan.columns());
        let mut data = DataTable { columns: columns.names(), rows: Vec::new() };
        let mut table = CellTable::new(self.plan.axes());
        let mut page = SweepPage::new(self.plan.axes());
        let totals = for_each_cell(self.plan, execution, |row| {
            data.rows.push(columns.cells(row));
            page.add(row);
            table.add(row);
            Ok(())
        })?;
        if let Some(folder) = execution.folder() {
            data.write_csv(folder.file("summary.csv")?)?;
        }
        self.finish_folder(execution, &totals)?;
        let reported = execution.write_report(|execution| build_page(page, self.plan, &execution.experiment));
        // The results are printed even if the report could not be written.
        reported.and(self.print(&table, &data, &totals, execution))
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

    fn print(
        &self,
        table: &CellTable,
        data: &DataTable,
        totals: &SweepTotals,
        execution: &Execution<'_>,
    ) -> Result<(), CliError> {
        let closing = totals.text(self.plan, execution.precision()?);
        match self.output.format {
            OutputFormat::Table if self.plan.cells() <= MAX_PRINTED_CELLS => {
                let notes = match first_scenario(self.plan)? {
                    Some(scenario) if !execution.experiment.changes_scenarios() => {
                        author_notes_text(&scenario, NotesStatus::Current)
                    }
                    _ => String::new(),
                };
                return print(format!("{}{notes}\n{closing}", table.text()));
            }
            OutputFormat::Table => {
                return print(format!(
                    "{} cells are too many for a table; use --out DIR, or --format csv\n{closing}",
                    format_number(f64::from(self.plan.cells())),
                ));
            }
            OutputFormat::Csv => data.write_csv(stdout())?,
            OutputFormat::Json => data.write_json(stdout())?,
        }
        if !self.output.quiet {
            print_to_stderr(closing.trim_end());
        }
        Ok(())
    }
}

/// The HTML report of a sweep.
pub(super) fn page(plan: &Plan, execution: &mut Execution<'_>) -> Result<Page, CliError> {
    let mut page = SweepPage::new(plan.axes());
    for_each_cell(plan, execution, |row| {
        page.add(row);
        Ok(())
    })?;
    build_page(page, plan, &execution.experiment)
}

fn build_page(page: SweepPage, plan: &Plan, experiment: &Experiment) -> Result<Page, CliError> {
    let (name, command) = (experiment.scenarios[0].name.clone(), experiment.command.clone());
    let mut texts = SweepPageTexts { name, about: String::new(), author_notes: Vec::new(), command };
    if let Some(first) = first_scenario(plan)? {
        if !experiment.changes_scenarios() {
            texts.author_notes = author_notes(&first, NotesStatus::Current);
        }
        (texts.name, texts.about) = (first.name, first.about);
    }
    Ok(page.page(texts))
}

fn first_scenario(plan: &Plan) -> Result<Option<Scenario>, CliError> {
    (plan.cells() > 0).then(|| plan.scenario(0)).transpose().map_err(CliError::InvalidInput)
}

/// Summarises the runs of each cell, in order.
fn for_each_cell(
    plan: &Plan,
    execution: &mut Execution<'_>,
    mut handle_row: impl FnMut(&CellRow) -> io::Result<()>,
) -> Result<SweepTotals, CliError> {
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
        totals.few_runs |= runs < 10;
        let of_group = &mut simulations[plan.group_of(cell) as usize];
        *of_group = runs.max(*of_group);
        handle_row(&row)?;
    }
    totals.simulations = simulations.iter().sum();
    execution.report_budget(totals.runs, planned, "runs")?;
    Ok(totals)
}

impl SweepTotals {
    /// The summary below the results.
    fn text(&self, plan: &Plan, precision: Option<PrecisionGoal>) -> String {
        let count = |number: u64, one: &str, many: &str| match number {
            1 => format!("1 {one}"),
            _ => format!("{} {many}", format_number(number as f64)),
        };
        let mut text = format!(
            "{}, {}, from {}.\n",
            count(plan.cells().into(), "cell", "cells"),
            count(self.runs, "run", "runs"),
            count(self.simulations, "simulation", "simulations")
        );
        if let Some(precision) = precision.filter(|_| self.imprecise_cells > 0) {
            let cells = count(self.imprecise_cells.into(), "cell", "cells");
            text.push_str(&format!("{cells} did not reach the precision {precision}.\n"));
        }
        if self.few_runs {
            text.push_str("For reliable 95 % intervals, use --replications 10 or more.\n");
        }
        text.push_str(&format!("digest {}\n", self.digest));
        text
    }
}
