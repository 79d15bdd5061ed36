//! Tables with a row for each alternative.

use hbsim_report::{Block, ReportTable, Section};
use hbsim_sim::results::Metric;

use super::columns::{
    ALREADY_DOWN, AT_START, CONSEQUENCES, COSTS, CRASHES, Column, DETECTION, ELECTIONS,
    FAILED_REQUESTS, FALSE_DOWNTIME, FALSE_POSITIVES, FLAPS, P99, PER_NODE_DAY, UNDETECTED,
    UNNOTICED, VERDICTS, WRONG_OPINIONS, causes_of,
};
use super::{Alternative, Alternatives};
use crate::answers::findings::{Finding, impossible_text};
use crate::answers::setup::list_text;
use crate::answers::uncertainty::{NOTABLE_SHARE, format_estimate, limit_of_zeros};

/// A longer table is not read, but plotted or filtered.
pub(super) const MAX_ROWS: usize = 200;

impl Alternatives<'_> {
    /// The table below the answer, and another if there are clients or deployments.
    pub(in crate::answers) fn main_tables(&self) -> Vec<Block> {
        let mut table = self.table();
        for columns in self.main_parts() {
            self.add(&mut table, &columns);
        }
        self.add_notes(&mut table);
        if self.chosen.is_empty() {
            self.add(&mut table, &COSTS);
        }

        let rest =
            format!("These are the first {MAX_ROWS} {}s. --out FILE.csv writes all.", self.noun);
        let mut blocks = vec![Block::Table(table)];
        blocks.extend(self.clients_table().filter(|_| self.chosen.is_empty()));
        blocks.extend((self.all.len() > MAX_ROWS).then_some(Block::Note(rest)));
        blocks
    }

    /// The chosen columns, or else those for how fast and those for how often wrong.
    fn main_parts(&self) -> Vec<Vec<Column>> {
        if !self.chosen.is_empty() {
            return vec![self.chosen.iter().copied().map(Column::of).collect()];
        }
        let mut detection = vec![DETECTION, P99];
        // The mean leaves these crashes out.
        let mut left_out = Vec::from_iter(self.has_any(UNDETECTED.metric).then_some(UNDETECTED));
        left_out.extend(self.has_any(UNNOTICED.metric).then_some(UNNOTICED));
        left_out.extend(self.is_notable(ALREADY_DOWN, CRASHES).then_some(ALREADY_DOWN));
        if !left_out.is_empty() {
            detection.push(CRASHES);
            detection.extend(left_out);
        }
        vec![detection, self.mistake_columns()]
    }

    /// Whether a part is a notable share of the whole in any row.
    fn is_notable(&self, part: Column, whole: Column) -> bool {
        self.simulated().take(MAX_ROWS).any(|one| {
            one.value(part.metric) > one.value(whole.metric).map(|all| NOTABLE_SHARE * all)
        })
    }

    pub(super) fn main_columns(&self) -> Vec<Column> {
        self.main_parts().concat()
    }

    /// The false positives, and what they alone would hide.
    pub(in crate::answers) fn mistake_columns(&self) -> Vec<Column> {
        let rows = || self.simulated().take(MAX_ROWS);
        let any_two = |test: fn(&Alternative, &Alternative) -> bool| {
            rows().any(|one| rows().any(|other| test(one, other)))
        };
        // A larger cluster or a longer run has more false positives, with the same settings.
        let differ_in_size = any_two(|a, b| a.node_seconds != b.node_seconds)
            && self.common(&[PER_NODE_DAY]).is_some();
        // A longer run would not have more of these.
        let start_matters = self.is_notable(AT_START, FALSE_POSITIVES);
        // A longer partition has no more false positives than a shorter one, but longer ones.
        let differ_only_in_downtime = any_two(|a, b| {
            a.has(FALSE_POSITIVES.metric)
                && a.value(FALSE_POSITIVES.metric) == b.value(FALSE_POSITIVES.metric)
                && a.value(Metric::FalseDowntime)
                    > b.value(Metric::FalseDowntime).map(|time| 2.0 * time)
        });
        // Single nodes may act on their opinions, although only that of the majority counts.
        let has_majority = rows().any(|one| one.is_by_majority);
        // Other flaps only repeat the false positives.
        let flaps_by_crashes = rows().any(|one| {
            one.value(Metric::Flaps) > one.value(Metric::WrongOpinions)
                && !one.has(Metric::Elections)
        });
        // Leaders that keep deposing each other stay marked down, and so are counted only once.
        let differ_in_elections = any_two(|a, b| {
            b.value(ELECTIONS.metric).is_some_and(|few| a.value(ELECTIONS.metric) > Some(2.0 * few))
        });

        // Where nodes come back soon, a longer timeout turns detections into false positives before
        // it avoids them. Only their sum shows which setting is quiet.
        let nodes_come_back = self.is_notable(UNNOTICED, CRASHES);

        let further = [
            (VERDICTS, nodes_come_back),
            (AT_START, start_matters),
            (PER_NODE_DAY, differ_in_size),
            (FALSE_DOWNTIME, differ_only_in_downtime),
            (WRONG_OPINIONS, has_majority),
            (ELECTIONS, differ_in_elections),
            (FLAPS, flaps_by_crashes),
        ];
        let further = further.into_iter().filter_map(|(column, matters)| matters.then_some(column));
        [FALSE_POSITIVES].into_iter().chain(further).collect()
    }

    /// Failed requests by cause, and other consequences, if there are any.
    pub(in crate::answers) fn clients_table(&self) -> Option<Block> {
        let [_, per_run] = FAILED_REQUESTS;
        let failed = self.common(&FAILED_REQUESTS).unwrap_or(per_run);
        let mut parts = [causes_of(failed).to_vec(), CONSEQUENCES.to_vec()];
        for columns in &mut parts {
            columns.retain(|column| self.has_any(column.metric));
        }
        parts[0].insert(0, failed);

        let mut table = self.table();
        for columns in &parts {
            self.add(&mut table, columns);
        }
        (table.columns.len() > table.key_columns).then_some(Block::Table(table))
    }

    /// All further metrics that are not the same in all rows.
    pub(in crate::answers) fn details(&self) -> Section {
        let mut shown = self.main_columns();
        shown.extend(COSTS.iter().filter(|_| self.chosen.is_empty()));
        let rows = || self.simulated().take(MAX_ROWS);
        let is_new = |metric: &Metric| {
            shown.iter().all(|column| column.metric != *metric)
                // Per run, it is the same as `false_positives_per_run`.
                && *metric != Metric::FalsePositives
                && rows().zip(rows().skip(1)).any(|(a, b)| a.value(*metric) != b.value(*metric))
        };
        let columns = Vec::from_iter(Metric::ALL.iter().copied().filter(is_new).map(Column::of));

        let mut table = self.table();
        self.add(&mut table, &columns);
        let blocks = [Block::Table(table), Block::Note(self.reading_aids(&columns).join(" "))];
        Section::new(
            "All other metrics that differ",
            blocks.into_iter().filter(|_| !columns.is_empty()),
        )
    }

    /// What one must know to read these columns.
    pub(super) fn reading_aids(&self, columns: &[Column]) -> Vec<String> {
        let rows = || self.all.iter().take(MAX_ROWS);
        let mut sentences = Vec::new();
        let is_by_majority = rows().any(|one| one.is_by_majority);
        if is_by_majority && columns.iter().any(|column| column.metric == Metric::WrongOpinions) {
            sentences.push(
                "A wrong opinion of one node is a false positive only if most nodes share it."
                    .to_owned(),
            );
        }
        if columns.iter().any(|column| column.metric == Metric::Verdicts) {
            sentences
                .push("Verdicts are detected crashes and false positives together.".to_owned());
        }
        if columns.iter().any(|column| rows().any(|one| one.cell(*column).ends_with(')'))) {
            sentences.push("Brackets give the 95 % interval.".to_owned());
        }

        let limit_in = |columns: &[Column]| {
            let cells =
                columns.iter().flat_map(|column| rows().map(|one| one.estimate(column.metric)));
            limit_of_zeros(cells.flatten())
        };
        let (per_run, rates): (Vec<Column>, Vec<Column>) =
            columns.iter().partition(|column| column.label().ends_with("run"));
        let mut limits = Vec::from_iter(limit_in(&per_run).map(|limit| format!("{limit} per run")));
        for rate in rates {
            limits.extend(limit_in(&[rate]).map(|limit| format!("{limit} {}", rate.label())));
        }
        if !limits.is_empty() {
            sentences.push(format!("A count of 0 has an upper limit of {}.", limits.join(", or ")));
        }

        let is_missing =
            |metric: &&Metric| self.all.iter().all(|one| one.estimate(**metric).is_none());
        let missing =
            Vec::from_iter(self.chosen.iter().filter(is_missing).map(|metric| metric.name()));
        if !missing.is_empty() {
            sentences.push(format!("These runs give no value for {}.", list_text(&missing)));
        }
        sentences
    }

    /// A table with the keys of the first alternatives.
    pub(in crate::answers) fn table(&self) -> ReportTable {
        let rows = vec![Vec::new(); MAX_ROWS.min(self.all.len())];
        let mut table = ReportTable { rows, ..ReportTable::default() };
        for key in &self.keys {
            let alignment = if key.is_numeric { "#" } else { "" };
            let labels = self.all.iter().map(|one| key.label(one).to_owned());
            table.add_column(&format!("{alignment}{}", key.name), labels);
        }
        ReportTable { key_columns: table.columns.len(), ..table }
    }

    /// Adds columns that stay together if the table is too wide.
    pub(in crate::answers) fn add(&self, table: &mut ReportTable, columns: &[Column]) {
        let first = table.columns.len();
        for column in columns {
            let cells = self.all.iter().map(|one| one.cell(*column));
            table.add_column(&format!("#{}", column.heading()), cells);
        }
        if let Some(column) = table.columns.get_mut(first) {
            column.starts_part = true;
        }
    }

    /// Adds what was observed in a row, and what was left out of its scenario.
    pub(in crate::answers) fn add_notes(&self, table: &mut ReportTable) {
        let note = |one: &Alternative| {
            if let Some(reason) = &one.impossible {
                return impossible_text(reason);
            }
            let mark = one.finding.map(Finding::mark);
            Vec::from_iter(mark.into_iter().chain(one.note.as_deref())).join("; ")
        };
        table.add_notes(self.all.iter().map(note));
    }
}

impl Alternative {
    pub(in crate::answers) fn cell(&self, column: Column) -> String {
        match self.estimate(column.metric) {
            Some(estimate) if column.has_interval => {
                format_estimate(estimate, |value| column.format(value))
            }
            Some(estimate) => column.format(estimate.value),
            None if column.metric == DETECTION.metric && self.has(Metric::Undetected) => {
                "never".to_owned()
            }
            None => String::new(),
        }
    }
}
