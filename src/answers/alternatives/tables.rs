//! Tables with a row for each alternative.

use super::{
    Alternative, Alternatives, BUSIEST_BYTES, BUSIEST_MESSAGES, BYTES, Criterion, DETECTION,
    FAILED_PER_MONTH, MESSAGES, PER_RUN, evenly_spaced,
};
use crate::answers::charts::{
    format_estimate, interval_text, is_bound, value_or_limit, with_margin,
};
use crate::answers::formats::{Block, ReportTable, Section};
use crate::answers::setup::few_runs_note;
use crate::base::statistics::{Bounds, Estimate};
use crate::base::units::numbers::{format_number, short_duration, short_number, sort_by_number};
use crate::model::metrics::Metric;

/// The maximum number of rows below the answer, and in the details.
pub(in crate::answers) const OVERVIEW_ROWS: usize = 12;
const DETAIL_ROWS: usize = 400;

impl Alternatives {
    /// The table below the answer. Of many alternatives it shows the best trade-offs, or else a
    /// sample.
    pub(in crate::answers) fn overview(&self) -> Vec<Block> {
        let mut blocks = match self.is_about_failed_requests() {
            true => self.fewest_failed_overview(),
            false => self.trade_off_overview(),
        };
        blocks.extend(self.all.iter().find_map(|one| few_runs_note(one.metrics.replications)));
        blocks
    }

    /// The table below the answer, with the load of the busiest node instead of all traffic.
    pub(in crate::answers) fn load_overview(&self, shown: &[usize]) -> Vec<Block> {
        let costs =
            [("#busiest node:\nmessages per s", BUSIEST_MESSAGES), ("#its\nbytes", BUSIEST_BYTES)];
        let table = self.table_with_costs(shown, costs);
        let few_runs = self.all.iter().find_map(|one| few_runs_note(one.metrics.replications));
        [Block::Table(table)]
            .into_iter()
            .chain(self.upper_limit_note(shown).map(Block::Note))
            .chain(few_runs)
            .collect()
    }

    fn upper_limit_note(&self, shown: &[usize]) -> Option<String> {
        let has_limits =
            shown.iter().any(|index| self.all[*index].metrics.has_no_false_positives());
        has_limits
            .then(|| "< is the upper limit (95 %) where no false positive was seen.".to_owned())
    }

    fn fewest_failed_overview(&self) -> Vec<Block> {
        let mut shown = self.indices();
        sort_by_number(&mut shown, |index| {
            self.estimate(*index, FAILED_PER_MONTH).map_or(0.0, |failed| failed.value)
        });
        shown.truncate(OVERVIEW_ROWS);
        shown.sort_unstable();
        let note =
            format!("The best {} of {} {}s are shown.", shown.len(), self.all.len(), self.noun);
        let note = (shown.len() < self.all.len()).then_some(Block::Note(note));
        self.clients_table(&shown).map(Block::Table).into_iter().chain(note).collect()
    }

    fn trade_off_overview(&self) -> Vec<Block> {
        let best = self.best_trade_offs();
        let shows_best = self.is_choice && self.all.len() > OVERVIEW_ROWS && best.len() > 2;
        let shown = evenly_spaced(&if shows_best { best } else { self.indices() }, OVERVIEW_ROWS);
        let mut notes = Vec::new();
        if shown.len() < self.all.len() {
            let why =
                if shows_best { ": no other was both faster and less often wrong" } else { "" };
            notes.push(format!(
                "{} of {} {}s are shown{why}.",
                shown.len(),
                self.all.len(),
                self.noun
            ));
        }
        notes.extend(self.upper_limit_note(&shown));
        let mut blocks = vec![Block::Table(self.main_table(&shown)), Block::Note(notes.join(" "))];
        blocks.extend(self.clients_table(&shown).map(Block::Table));
        blocks
    }

    /// The intervals of the main estimates, from which a reader can tell a difference from chance.
    pub(in crate::answers) fn intervals(&self) -> Vec<Block> {
        let false_positives = self.false_positives();
        let columns =
            ["#detection\ntime, mean", "#p99", &heading(false_positives), "#messages\nper s"];
        let table = self.table(&self.indices(), &columns, |one| {
            vec![
                one.cell(DETECTION.metric, |mean| interval_cell(mean, short_duration)),
                one.cell(Metric::DetectionP99, |p99| interval_cell(p99, short_duration)),
                one.false_positives_interval(false_positives),
                one.cell(MESSAGES.metric, |rate| interval_cell(rate, MESSAGES.format)),
            ]
        });
        vec![Block::Paragraph("The 95 % intervals:".to_owned()), Block::Table(table)]
    }

    /// All alternatives, with intervals and further metrics.
    pub(in crate::answers) fn details(&self) -> Section {
        let shown = evenly_spaced(&self.indices(), DETAIL_ROWS);
        let criterion = self.false_positives();
        let detection = self.table(
            &shown,
            &["#crashes\ndetected", "#mean detection time\n(95 % interval)", "#by all\nobservers"],
            |one| {
                let crashes =
                    one.metrics.value(Metric::Detected).zip(one.metrics.value(Metric::Undetected));
                vec![
                    crashes.map_or("-".to_owned(), |(detected, undetected)| {
                        format!(
                            "{}/{}",
                            format_number(detected),
                            format_number(detected + undetected)
                        )
                    }),
                    one.cell(DETECTION.metric, |mean| format_estimate(mean, short_duration)),
                    one.cell(Metric::DetectionAllMean, |mean| short_duration(mean.value)),
                ]
            },
        );
        let columns = [&heading(criterion), "#calculated", "#false downtime\nper run"];
        let false_positives = self.table(&shown, &columns, |one| {
            vec![
                one.false_positives(criterion, |rate| {
                    if is_bound(rate) {
                        value_or_limit(rate, short_number)
                    } else {
                        format_estimate(rate, short_number)
                    }
                }),
                one.calculated.map_or("-".to_owned(), short_number),
                one.cell(Metric::FalseDowntime, |total| {
                    short_duration(total.value / f64::from(one.metrics.replications))
                }),
            ]
        });
        let is_long = shown.len() > OVERVIEW_ROWS;
        let main = (is_long || self.is_about_failed_requests()).then(|| self.main_table(&shown));
        let clients = self.clients_table(&shown).filter(|_| is_long);
        let tables = main.into_iter().chain(clients).chain([detection, false_positives]);
        let note = (shown.len() < self.all.len()).then(|| {
            Block::Note(format!(
                "{DETAIL_ROWS} of {} {}s are shown; --format csv has all.",
                self.all.len(),
                self.noun
            ))
        });
        Section::new(format!("All {}s", self.noun), tables.map(Block::Table).chain(note))
    }

    fn main_table(&self, shown: &[usize]) -> ReportTable {
        self.table_with_costs(shown, [("#messages\nper s", MESSAGES), ("#bytes", BYTES)])
    }

    /// Detection time, false positives, and two columns with their headings.
    fn table_with_costs(&self, shown: &[usize], costs: [(&str, Criterion); 2]) -> ReportTable {
        let [(messages_heading, messages), (bytes_heading, bytes)] = costs;
        let criterion = self.false_positives();
        let mut table = self.table(
            shown,
            &[
                "#detection\ntime, mean",
                "#p99",
                &heading(criterion),
                messages_heading,
                bytes_heading,
                "#messages/s\nbetween\nregions",
            ],
            |one| {
                let undetected = one.metrics.value(Metric::Undetected);
                vec![
                    match undetected {
                        _ if one.metrics.is_overloaded => one.cell(DETECTION.metric, |mean| {
                            format!("{}, overload", short_duration(mean.value))
                        }),
                        None | Some(0.0) => {
                            one.cell(DETECTION.metric, |mean| with_margin(mean, short_duration))
                        }
                        Some(count) => format!("{} undetected", format_number(count)),
                    },
                    one.cell(Metric::DetectionP99, |p99| short_duration(p99.value)),
                    one.false_positives(criterion, |rate| value_or_limit(rate, short_number)),
                    one.cell(messages.metric, |rate| (messages.format)(rate.value)),
                    one.cell(bytes.metric, |rate| (bytes.format)(rate.value)),
                    one.cell(Metric::MessagesBetweenRegionsPerSecond, |rate| {
                        short_number(rate.value)
                    }),
                ]
            },
        );
        for column in &mut table.columns {
            column.is_minor = ["p99", "messages\nper s"].contains(&column.name.as_str());
        }
        table
    }

    /// A table of the labels and these columns, without columns that have no value.
    pub(super) fn table(
        &self,
        shown: &[usize],
        columns: &[&str],
        cells: impl Fn(&Alternative) -> Vec<String>,
    ) -> ReportTable {
        let mut columns: Vec<&str> =
            self.columns.iter().map(String::as_str).chain(columns.iter().copied()).collect();
        let row =
            |index: &usize| [self.all[*index].labels.clone(), cells(&self.all[*index])].concat();
        let mut rows: Vec<Vec<String>> = shown.iter().map(row).collect();
        for column in (0..columns.len()).rev() {
            if rows.iter().all(|row| row[column] == "-") {
                columns.remove(column);
                rows.iter_mut().for_each(|row| drop(row.remove(column)));
            }
        }
        ReportTable::new(&columns, rows)
    }
}

/// An interval that is short enough for a table.
fn interval_cell(estimate: Estimate, format: fn(f64) -> String) -> String {
    match estimate.interval {
        Some(ends) if format(ends.low) == format(ends.high) => format(ends.low),
        Some(ends) if ends.low.is_finite() => interval_text(estimate, format),
        _ => "unknown".to_owned(),
    }
}

/// The heading of the column of false positives.
fn heading(criterion: Criterion) -> String {
    let unit = match criterion.metric {
        Metric::FalsePositivesPerRun => "run",
        Metric::FalsePositivesPerMonth => "month",
        _ => "node-day",
    };
    format!("#false\npositives\nper {unit}")
}

impl Alternative {
    pub(super) fn cell(&self, metric: Metric, format: impl Fn(Estimate) -> String) -> String {
        self.metrics.estimate(metric).map_or("-".to_owned(), format)
    }

    /// A rate that rests on estimated frequencies has limits that are as rough as its value.
    fn false_positives_interval(&self, criterion: Criterion) -> String {
        let rough = |value| {
            self.metrics
                .rate_basis
                .rough_cell(criterion.metric, Bounds { low: value, value, high: value }.into())
        };
        if let Some(ends) = self.metrics.estimate(criterion.metric).and_then(|rate| rate.interval)
            && let (Some(low), Some(high)) = (rough(ends.low), rough(ends.high))
        {
            return if low == high { low } else { format!("{low} … {high}") };
        }
        self.false_positives(criterion, |rate| interval_cell(rate, short_number))
    }

    /// The false positives. An alternative without a rate has their number instead.
    fn false_positives(&self, criterion: Criterion, format: fn(Estimate) -> String) -> String {
        let per_run = || self.cell(PER_RUN.metric, |count| format!("{} per run", format(count)));
        let cell = |rate| {
            self.metrics
                .rate_basis
                .rough_cell(criterion.metric, rate)
                .unwrap_or_else(|| format(rate))
        };
        self.metrics.estimate(criterion.metric).map_or_else(per_run, cell)
    }
}
