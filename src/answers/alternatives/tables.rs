//! Tables with a row for each alternative.

use super::columns::{
    CONSEQUENCES, COSTS, CRASHES, Column, DETECTION, FAILED_REQUESTS, FALSE_DOWNTIME, MESSAGES,
    P99, causes_of,
};
use super::{Alternative, Alternatives};
use crate::answers::charts::{format_estimate, is_bound, value_or_limit, with_margin};
use crate::answers::formats::{Block, ReportTable, Section};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::percent;
use crate::model::metrics::Metric;

/// A longer table is not read, but plotted or filtered.
const MAX_ROWS: usize = 60;
/// More would make an HTML report slow to open.
const MAX_DETAIL_ROWS: usize = 400;

/// Writes an estimate, with more or less of its uncertainty.
type Style = fn(Estimate, fn(f64) -> String) -> String;

impl Alternatives {
    /// The table below the answer, and one more if there are clients or deployments.
    pub(super) fn main_tables(&self) -> Vec<Block> {
        let mut table = self.table(MAX_ROWS);
        self.add(&mut table, &[DETECTION, self.false_positives()], with_margin);
        self.add(&mut table, &COSTS, value_or_limit);
        self.add(&mut table, &[Column { heading: "p99 of\ndetection", ..P99 }], value_or_limit);
        let after_messages =
            table.columns.iter_mut().rev().take_while(|column| column.name != MESSAGES.heading);
        after_messages.for_each(|column| column.is_minor = true);
        table.add_column("problem", self.all.iter().map(|one| one.mark().to_owned()));

        let tables = [table].into_iter().chain(self.clients_table(MAX_ROWS));
        tables.map(Block::Table).chain(self.note_on_rest(MAX_ROWS)).collect()
    }

    pub(in crate::answers) fn clients_table(&self, rows: usize) -> Option<ReportTable> {
        let [_, per_run] = FAILED_REQUESTS;
        let failed = self.common(&FAILED_REQUESTS).unwrap_or(per_run);
        let mut others = [&causes_of(failed)[..], &CONSEQUENCES].concat();
        others.retain(|column| self.has_any(column.metric));

        let mut table = self.table(rows);
        self.add(&mut table, &[failed], with_margin);
        self.add(&mut table, &others, value_or_limit);
        (table.columns.len() > self.keys.len()).then_some(table)
    }

    /// The whole intervals, and further metrics.
    pub(in crate::answers) fn details(&self) -> Vec<Section> {
        let section = |title, main: Column, others: &[Column]| {
            let mut table = self.table(MAX_DETAIL_ROWS);
            self.add(&mut table, &[main], format_estimate);
            self.add(&mut table, others, value_or_limit);
            Section::new(
                format!("{title}, with 95 % intervals"),
                [Block::Table(table)].into_iter().chain(self.note_on_rest(MAX_DETAIL_ROWS)),
            )
        };
        vec![
            section("Detection times", DETECTION, &CRASHES),
            section("False positives", self.false_positives(), &[FALSE_DOWNTIME]),
            section("Messages", MESSAGES, &COSTS[1..]),
        ]
    }

    fn note_on_rest(&self, rows: usize) -> Option<Block> {
        let note = format!("These are the first {rows} {}s. --out FILE.csv writes all.", self.noun);
        (self.all.len() > rows).then_some(Block::Note(note))
    }

    /// A table with the keys of the first alternatives.
    pub(in crate::answers) fn table(&self, rows: usize) -> ReportTable {
        let mut table = ReportTable {
            rows: vec![Vec::new(); rows.min(self.all.len())],
            ..ReportTable::default()
        };
        for key in &self.keys {
            let heading = format!(
                "{}{}",
                if key.is_numeric { "#" } else { "" },
                key.name.replace('.', ".\n")
            );
            table.add_column(&heading, self.all.iter().map(|one| key.label(one).to_owned()));
        }
        table
    }

    pub(in crate::answers) fn add(
        &self,
        table: &mut ReportTable,
        columns: &[Column],
        style: Style,
    ) {
        for column in columns {
            table.add_column(
                &format!("#{}", column.heading),
                self.all.iter().map(|one| one.cell(*column, style)),
            );
        }
    }
}

impl Alternative {
    /// Why it does not work; empty if it does.
    pub(in crate::answers) fn mark(&self) -> &'static str {
        self.problem.map_or("", |problem| problem.mark)
    }

    pub(in crate::answers) fn cell(&self, column: Column, style: Style) -> String {
        if column.metric == DETECTION.metric
            && let Some((undetected, crashes)) =
                self.positive(Metric::Undetected).zip(self.positive(Metric::Crashes))
        {
            return format!("{} never", percent(undetected / crashes));
        }
        let Some(estimate) = self.estimate(column.metric) else { return String::new() };
        let style = if is_bound(estimate) { value_or_limit } else { style };
        self.rate_basis
            .rough_cell(column.metric, estimate)
            .unwrap_or(style(estimate, column.format))
    }
}
