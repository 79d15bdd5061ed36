//! Tables with a row for each alternative.

use super::columns::{
    CONSEQUENCES, COSTS, CRASHES, Column, DETECTION, FAILED_REQUESTS, FALSE_DOWNTIME, MESSAGES,
    P99, causes_of,
};
use super::{Alternative, Alternatives};
use crate::answers::charts::{format_estimate, is_bound, value_or_limit, with_margin};
use crate::answers::formats::{Block, ReportTable, Section};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::round_to_two_digits;
use crate::model::metrics::Metric;

/// A longer table is not read, but plotted or filtered.
const MAX_ROWS: usize = 60;
/// More would make an HTML report slow to open.
const MAX_DETAIL_ROWS: usize = 400;

/// How much of its uncertainty a cell shows.
#[derive(Clone, Copy)]
pub(in crate::answers) enum Style {
    Value,
    Margin,
    Interval,
}

impl Alternatives {
    /// The table below the answer, and more if there are clients or deployments.
    pub(super) fn main_tables(&self) -> Vec<Block> {
        let mut table = self.table(MAX_ROWS);
        self.add(&mut table, &[DETECTION, self.false_positives()], Style::Margin);
        self.add(&mut table, &COSTS, Style::Value);
        self.add(&mut table, &[Column { heading: "p99 of\ndetection", ..P99 }], Style::Value);
        let after_messages =
            table.columns.iter_mut().rev().take_while(|column| column.name != MESSAGES.heading);
        after_messages.for_each(|column| column.is_minor = true);
        table.add_column("problem", self.all.iter().map(|one| one.mark().to_owned()));

        [Block::Table(table)]
            .into_iter()
            .chain(self.clients_tables(MAX_ROWS))
            .chain(self.note_on_rest(MAX_ROWS))
            .collect()
    }

    /// Failed requests by cause, and other consequences, as far as there are any.
    pub(in crate::answers) fn clients_tables(&self, rows: usize) -> Vec<Block> {
        let [_, per_run] = FAILED_REQUESTS;
        let failed = self.common(&FAILED_REQUESTS).unwrap_or(per_run);
        let mut tables = [self.table(rows), self.table(rows)];
        self.add(&mut tables[0], &[failed], Style::Margin);
        for (table, mut columns) in
            tables.iter_mut().zip([causes_of(failed).to_vec(), CONSEQUENCES.to_vec()])
        {
            columns.retain(|column| self.has_any(column.metric));
            self.add(table, &columns, Style::Value);
        }
        tables
            .into_iter()
            .filter(|table| table.columns.len() > self.keys.len())
            .map(Block::Table)
            .collect()
    }

    /// The whole intervals, and further metrics.
    pub(in crate::answers) fn details(&self) -> Vec<Section> {
        let section = |title, main: Column, others: &[Column]| {
            let mut table = self.table(MAX_DETAIL_ROWS);
            self.add(&mut table, &[main], Style::Interval);
            self.add(&mut table, others, Style::Value);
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
        let Some(estimate) = self.estimate(column.metric) else {
            let is_never =
                column.metric == DETECTION.metric && self.positive(Metric::Undetected).is_some();
            return if is_never { "never" } else { "" }.to_owned();
        };
        match style {
            Style::Interval if !is_bound(estimate) => format_estimate(estimate, column.format),
            Style::Margin if !is_bound(estimate) => with_uncertainty(estimate, column.format),
            _ => value_or_limit(estimate, column.format),
        }
    }
}

/// A margin of 100 % would hide the upper limit, which then says more than the value.
fn with_uncertainty(estimate: Estimate, format: fn(f64) -> String) -> String {
    match estimate.interval {
        Some(ends)
            if ends.high - ends.low >= 2.0 * estimate.value
                && ends.high.is_finite()
                && ends.high > 0.0 =>
        {
            let [value, high] = [estimate.value, ends.high].map(round_to_two_digits).map(format);
            format!("{value} (<{high})")
        }
        _ => with_margin(estimate, format),
    }
}
