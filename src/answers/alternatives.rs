//! Several results side by side: the settings of a sweep, or the rows of a comparison.
//!
//! Nothing is ranked: the rows keep the order in which they were asked for. This file writes the
//! sentences and tables. `columns` says which metrics are shown, `keys` what tells the rows apart,
//! and `charts` draws them.
//!
//! - An [`Alternative`] is a row. In a sweep over timeouts, its *key* is `timeout`, and its *label*
//!   for that key is a value such as `3s`.
//! - A *finding* is something that went wrong in its runs. Its *mark* is the word for it in the
//!   table, such as `overload`.
//! - The *chosen* metrics are those that the user has asked for with `--show`.
//! - In a [`ReportTable`], a heading that begins with `#` marks a column of numbers.

mod charts;
pub(super) mod columns;
mod keys;

use std::collections::BTreeSet;

use hbsim_base::statistics::{Bounds, Estimate};
use hbsim_base::units::{Span, counted, format_number, round_with, short_duration, short_number};
use hbsim_report::{Block, MET, NOT_SHOWN, Remark, Report, ReportTable, Section};
use hbsim_sim::model::Authority;
use hbsim_sim::results::Metric;
use hbsim_sim::scenario::Scenario;

use super::Summary;
use super::causes::{CAUSES, FAILURE_CAUSES, main_causes};
use super::charts::{is_bound, upper_bound};
use super::expectations::{ExpectationResult, Grade};
use super::findings::Finding;
use super::rare_faults::{RareFault, too_short_sentence};
use super::setup::{
    conditions_text, fault_names, few_runs_note, few_runs_remark, list_text, range_text,
};
use super::uncertainty::{format_estimate, with_rounded_ends};
pub(super) use charts::bar_charts;
use columns::{
    ALREADY_DOWN, BYTES, COSTS, CRASHES, Column, DETECTION, FAILED_REQUESTS, FALSE_POSITIVE_RATE,
    FALSE_POSITIVES, MESSAGES, UNDETECTED, UNNOTICED, cost_columns, main_columns,
};
pub(super) use keys::Key;

/// A longer table is not read, but plotted or filtered.
pub(crate) const MAX_ROWS: usize = 200;
/// The mark of the setting that the file itself has.
const OWN_SETTING: &str = "▸";

/// A setting with its results.
#[derive(Default)]
pub(crate) struct Alternative {
    /// Its value of each key; empty for a key that does not apply.
    pub(super) labels: Vec<String>,
    /// Why it was not simulated.
    why_no_result: Option<String>,
    topology: &'static str,
    /// The silence that its detector tolerates, unless the detector learns that.
    timeout: Option<Span>,
    is_by_majority: bool,
    /// Whether it is the setting that the file itself has.
    pub is_own: bool,
    /// Its network and faults in words, with the lengths of the faults and without.
    conditions: String,
    conditions_without_lengths: String,
    faults: Vec<String>,
    nodes: u32,
    duration: Span,
    /// Zero if it was not simulated.
    runs: u32,
    /// The measured time of one run, added up over the nodes.
    pub(super) node_seconds: f64,
    rare_faults: Box<[RareFault]>,
    /// The first of its findings.
    finding: Option<Finding>,
    /// Why the interval of its false positives is wide.
    burst: Option<String>,
    /// Sentences about what the real system does differently.
    omissions: Vec<String>,
    /// What was left out of its scenario.
    note: Option<String>,
    goals: Vec<ExpectationResult>,
    estimates: Vec<(Metric, Estimate)>,
}

impl Alternative {
    pub(crate) fn new(labels: Vec<String>, scenario: &Scenario, summary: &Summary) -> Alternative {
        let mut estimates = Vec::new();
        for metric in Metric::ALL.iter().copied() {
            // Totals are shown per run, because rows can have different numbers of runs.
            let divisor = if metric.formula().is_total() { summary.replications } else { 1 };
            if let Some(estimate) = summary.estimate_for_display(metric) {
                estimates.push((metric, estimate.scaled(1.0 / f64::from(divisor))));
            }
        }

        let measured = scenario.duration - scenario.warmup;
        Alternative {
            labels,
            why_no_result: None,
            topology: scenario.topology.kind(),
            timeout: scenario.timeout().shortest(),
            is_by_majority: scenario.topology_properties().authority == Authority::Majority,
            is_own: false,
            conditions: conditions_text(scenario, true),
            conditions_without_lengths: conditions_text(scenario, false),
            faults: fault_names(scenario, false),
            nodes: scenario.cluster().members,
            duration: scenario.duration,
            runs: summary.replications,
            node_seconds: f64::from(scenario.watched_nodes()) * measured.seconds(),
            rare_faults: summary.rare_faults.clone().into(),
            finding: summary.findings.first().copied(),
            burst: summary.burst_sentence.clone(),
            omissions: summary.omission_sentences(),
            note: summary.left_out_text.clone(),
            goals: summary.goals.clone(),
            estimates,
        }
    }

    /// A row that only has a note, such as why its values contradict each other.
    pub(crate) fn without_result(labels: Vec<String>, note: String) -> Alternative {
        Alternative { labels, why_no_result: Some(note), ..Alternative::default() }
    }

    /// Saves memory, because a sweep keeps thousands of alternatives. A row beyond the end of the
    /// table only needs the metrics that charts draw.
    pub(crate) fn keep_what_is_shown(&mut self, row: usize, chosen: &[Metric]) {
        if row >= MAX_ROWS {
            let is_drawn =
                |metric| charts::COLUMNS.iter().any(|(_, column)| column.metric == metric);
            self.estimates.retain(|(metric, _)| chosen.contains(metric) || is_drawn(*metric));
            self.estimates.shrink_to_fit();
        }
    }

    /// A table of these metrics with this one row, and a chart for each.
    pub(super) fn alone(mut self, chosen: &[Metric]) -> Vec<Block> {
        // A single scenario has a table of its own for its goals.
        self.goals.clear();
        let table = Alternatives { noun: "scenario", keys: Vec::new(), all: vec![self], chosen };
        let notes = table.column_notes(&main_columns(&table)).join(" ");
        let charts = bar_charts(&table).into_iter().map(Block::Chart);
        [table.main_table(), Block::Note(notes)].into_iter().chain(charts).collect()
    }

    pub(super) fn estimate(&self, metric: Metric) -> Option<Estimate> {
        self.estimates.iter().find(|(kept, _)| *kept == metric).map(|(_, estimate)| *estimate)
    }

    fn value(&self, metric: Metric) -> Option<f64> {
        self.estimate(metric).map(|estimate| estimate.value)
    }

    /// Whether the metric has a value above zero.
    fn has(&self, metric: Metric) -> bool {
        self.value(metric).is_some_and(|value| value > 0.0)
    }

    /// What was observed in its runs, and what was left out of its scenario.
    pub(super) fn notes(&self) -> String {
        let mark = self.finding.map(Finding::mark);
        let notes = [self.why_no_result.as_deref(), mark, self.note.as_deref()];
        Vec::from_iter(notes.into_iter().flatten()).join("; ")
    }

    /// The main causes of its false positives or failed requests; empty for other columns.
    fn causes(&self, column: Column) -> String {
        let count = |metric| self.value(metric).unwrap_or(0.0);
        let causes = if [FALSE_POSITIVES, FALSE_POSITIVE_RATE].contains(&column) {
            main_causes(CAUSES.map(|cause| (cause.name, count(cause.metric))))
        } else if FAILED_REQUESTS.contains(&column) {
            main_causes(FAILURE_CAUSES.map(|cause| (cause.name, count(cause.metric))))
        } else {
            Vec::new()
        };
        match &causes[..] {
            [only] => (*only).to_owned(),
            // The usual table has no room for two long names.
            several => several.join(", ").replace("packet loss", "loss"),
        }
    }

    fn cell(&self, column: Column) -> String {
        self.cell_with(column, |value| column.format(value))
    }

    /// Its cell in this column, with `format` for the numbers.
    fn cell_with(&self, column: Column, format: impl Fn(f64) -> String) -> String {
        match self.estimate(column.metric) {
            Some(estimate) if column.has_interval => {
                format_estimate(with_rounded_ends(estimate), format)
            }
            Some(estimate) => format(estimate.value),
            None if column.metric == DETECTION.metric && self.has(Metric::Undetected) => {
                "never".to_owned()
            }
            None => String::new(),
        }
    }

    /// `timeout 3 s`, for a comparison in which the timeout is no key.
    fn timeout_text(&self) -> String {
        match self.timeout {
            Some(timeout) => format!("timeout {}", short_duration(timeout.seconds())),
            None => "learned timeout".to_owned(),
        }
    }

    /// The estimate, if a chart can show it.
    fn finite_estimate(&self, column: Column) -> Option<Estimate> {
        self.estimate(column.metric).filter(|estimate| estimate.value.is_finite())
    }
}

/// At least one alternative, and the keys that tell them apart.
pub(super) struct Alternatives<'a> {
    /// What a sentence calls a row.
    pub(super) noun: &'static str,
    pub(super) keys: Vec<Key>,
    pub(super) all: Vec<Alternative>,
    /// The metrics that the user has asked for. They replace the usual columns and charts.
    pub(super) chosen: &'a [Metric],
}

impl Alternatives<'_> {
    /// The table and the charts. The answer has the findings and the goals, and then the caller's
    /// `lines`. Its `notes` go below the table.
    pub(super) fn report(&self, lines: Vec<String>, notes: Vec<String>) -> Report {
        let mut overview = vec![self.main_table(), self.notes(&main_columns(self), notes)];
        overview.extend(charts::all(self).into_iter().map(Block::Chart));

        let mut answer = self.finding_sentences();
        for omission in self.all.iter().flat_map(|one| &one.omissions) {
            if !answer.contains(omission) {
                answer.push(omission.clone());
            }
        }
        answer.extend(self.goals_sentence());
        answer.extend(lines);
        answer.extend(self.too_short_sentence());

        let subtitle = self.setup_sentence();
        let mut setup = vec![subtitle.clone()];
        setup.extend(self.common_cost_sentence());
        // If there is nothing else to say, the description of the setup becomes the answer.
        if answer.is_empty() {
            answer.push(setup.remove(0));
        }
        Report {
            question: "How fast, how often wrong, at what cost?".to_owned(),
            answer: answer.join("\n"),
            setup: setup.join(" "),
            overview,
            chosen_charts: self.chosen.len(),
            details: vec![self.details()],
            remarks: self.remarks(),
            ..Report::default()
        }
        .with_subtitle(&subtitle)
    }

    /// A sentence for each mark that occurs, in their fixed order.
    fn finding_sentences(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for finding in self.findings() {
            let mark = finding.mark();
            let marked = self.all.iter().filter(|one| one.finding.map(Finding::mark) == Some(mark));
            let rows = counted(marked.count() as f64, self.noun);
            sentences.push(format!("In {rows} ({mark}), {}.", finding.meaning()));
        }
        sentences
    }

    /// One finding for each mark that occurs, in their fixed order.
    fn findings(&self) -> Vec<Finding> {
        let mut findings: Vec<Finding> = Vec::new();
        for finding in self.all.iter().filter_map(|one| one.finding) {
            if findings.iter().all(|other| other.mark() != finding.mark()) {
                let sorted_position = findings.partition_point(|other| *other < finding);
                findings.insert(sorted_position, finding);
            }
        }
        findings
    }

    fn goals_sentence(&self) -> Option<String> {
        let grades = Vec::from_iter(self.all.iter().filter_map(|one| Grade::of_all(&one.goals)));
        if grades.is_empty() {
            return None;
        }

        let met = grades.iter().filter(|grade| **grade == Grade::Met).count();
        let verb = if met == 1 { "is" } else { "are" };
        let goals =
            self.shared(|one| list_text(&Vec::from_iter(one.goals.iter().map(|one| &one.goal))));
        Some(format!(
            "{met} of {} {verb} shown to meet the goals ({MET}){}.",
            counted(grades.len() as f64, self.noun),
            goals.map_or(String::new(), |goals| format!(": {goals}"))
        ))
    }

    /// What was simulated: `200 nodes, 20 runs of 30 min each, with pauses.`
    pub(super) fn setup_sentence(&self) -> String {
        // `10 to 200`. The zero of a row that had no runs does not count as the lowest value.
        let range = |value: fn(&Alternative) -> f64, format: fn(f64) -> String| {
            let values = self.all.iter().filter(|one| one.why_no_result.is_none()).map(value);
            let low = values.clone().filter(|value| *value > 0.0).reduce(f64::min).unwrap_or(0.0);
            range_text(low, values.fold(0.0, f64::max), format)
        };
        let plural = |count: &str| if count == "1" { "" } else { "s" };
        let nodes = range(|one| one.nodes.into(), format_number);
        let runs = range(|one| one.runs.into(), format_number);
        let duration = range(|one| one.duration.seconds(), short_duration);

        // Describe the conditions as exactly as all rows agree on them.
        let conditions = self.shared(|one| one.conditions.clone());
        let conditions =
            conditions.or_else(|| self.shared(|one| one.conditions_without_lengths.clone()));
        format!(
            "{nodes} node{}, {runs} run{} of {duration} for each {}, {}.",
            plural(&nodes),
            plural(&runs),
            self.noun,
            conditions.unwrap_or_else(|| self.different_conditions())
        )
    }

    fn different_conditions(&self) -> String {
        let faults = BTreeSet::from_iter(self.all.iter().flat_map(|one| &one.faults));
        if faults.is_empty() {
            return "in different conditions".to_owned();
        }
        format!("with {} in some or all of them", list_text(&Vec::from_iter(faults)))
    }

    /// The value that all simulated rows have in common; `None` if they differ.
    pub(super) fn shared<T: PartialEq>(&self, of_row: impl Fn(&Alternative) -> T) -> Option<T> {
        let mut values = self.simulated().map(of_row);
        let first = values.next()?;
        values.all(|value| value == first).then_some(first)
    }

    /// All except those that are impossible, or whose messages are too large.
    fn simulated(&self) -> impl Iterator<Item = &Alternative> + Clone {
        self.all.iter().filter(|one| one.runs > 0)
    }

    /// The table below the answer.
    fn main_table(&self) -> Block {
        let mut table = self.table_of(&main_columns(self));
        table.add_notes(self.all.iter().map(Alternative::notes));
        Block::Table(table)
    }

    /// The keys, the marks for goals, and these columns.
    pub(super) fn table_of(&self, columns: &[Column]) -> ReportTable {
        let mut table = self.table_of_keys();
        let marks = self.all.iter().map(|one| Grade::of_all(&one.goals).map_or("", Grade::mark));
        table.add_column("", marks.map(str::to_owned));
        self.add_columns(&mut table, columns);
        table
    }

    /// The simulated alternatives that the table has room for.
    fn visible_rows(&self) -> impl Iterator<Item = &Alternative> + Clone {
        self.all.iter().take(MAX_ROWS).filter(|one| one.runs > 0)
    }

    /// The largest share by which an end of an interval in this column differs from its value.
    fn largest_error(&self, column: Column) -> f64 {
        let estimates =
            self.visible_rows().map(|one| one.estimate(column.metric)).filter(Option::is_some);
        let error = |Bounds { low, value, high }| (high - value).max(value - low) / value;
        estimates.map(Bounds::from).map(error).fold(0.0, f64::max)
    }

    /// The cost, if it needs no column.
    fn common_cost_sentence(&self) -> Option<String> {
        if !self.chosen.is_empty() || !cost_columns(self).is_empty() {
            return None;
        }
        let first = self.visible_rows().next()?;
        Some(format!(
            "Each {} sends {} messages/s, or about {}.",
            self.noun,
            first.cell(MESSAGES),
            first.cell(BYTES)
        ))
    }

    /// All further metrics that are not the same in all rows.
    fn details(&self) -> Section {
        let shown = main_columns(self);
        let mut columns = Vec::new();
        for &metric in Metric::ALL {
            // Per run, `false_positives` is the same as `false_positives_per_run`.
            let is_shown = metric == Metric::FalsePositives
                || shown.iter().any(|column| column.metric == metric);
            let mut neighbours = self.visible_rows().zip(self.visible_rows().skip(1));
            if !is_shown && neighbours.any(|(a, b)| a.value(metric) != b.value(metric)) {
                columns.push(Column::of(metric));
            }
        }

        let mut blocks = Vec::new();
        if !columns.is_empty() {
            let mut table = self.table_of_keys();
            self.add_columns(&mut table, &columns);
            blocks = vec![Block::Table(table), Block::Note(self.column_notes(&columns).join(" "))];
        }
        Section::new("All other metrics that differ", blocks)
    }

    /// What one must know to read these columns.
    fn column_notes(&self, columns: &[Column]) -> Vec<String> {
        let mut sentences = Vec::new();
        let is_by_majority = self.visible_rows().any(|one| one.is_by_majority);
        if is_by_majority && columns.iter().any(|column| column.metric == Metric::WrongOpinions) {
            sentences.push(
                "A wrong opinion of one node is a false positive only if most nodes share it."
                    .to_owned(),
            );
        }
        if [UNDETECTED, UNNOTICED, ALREADY_DOWN].iter().any(|part| columns.contains(part))
            && let Some(crashes) = self.shared(|one| one.value(CRASHES.metric)).flatten()
        {
            sentences.push(format!("A run has {}.", counted(crashes, "crash")));
        }
        if columns.iter().any(|column| column.metric == Metric::Verdicts) {
            sentences
                .push("Verdicts are detected crashes and false positives together.".to_owned());
        }
        if columns
            .iter()
            .any(|column| self.visible_rows().any(|one| one.cell(*column).ends_with(')')))
        {
            sentences.push("Brackets give the 95 % interval.".to_owned());
        }

        // If the first column has no intervals, it is a detection time whose intervals are all
        // narrow: see `detection_columns`.
        if let Some(time) = columns.first()
            && !time.has_interval
            && self.largest_error(*time) > 0.0
        {
            let percent = (100.0 * self.largest_error(*time)).ceil();
            sentences.push(format!("Detection times are good to ±{percent} %."));
        }

        sentences.extend(self.zeros_sentence(columns));

        let mut missing = Vec::new();
        for &metric in self.chosen {
            if self.all.iter().all(|one| one.estimate(metric).is_none()) {
                missing.push(metric.name());
            }
        }
        if !missing.is_empty() {
            sentences.push(format!("These runs give no value for {}.", list_text(&missing)));
        }
        sentences
    }

    /// Gives the upper limits of the counts of zero in these columns, if there are such counts.
    fn zeros_sentence(&self, columns: &[Column]) -> Option<String> {
        // Counts per run share one upper limit for their zeros, but each rate has its own unit.
        let (per_run, rates): (Vec<Column>, Vec<Column>) =
            columns.iter().partition(|column| column.label().ends_with("run"));
        let mut limits = Vec::new();
        if let Some(limit) = self.limit_of_zeros(&per_run) {
            limits.push(format!("{limit} per run"));
        }
        for rate in rates {
            if let Some(limit) = self.limit_of_zeros(&[rate]) {
                limits.push(format!("{limit} {}", rate.label()));
            }
        }
        (!limits.is_empty())
            .then(|| format!("A count of 0 has an upper limit of {}.", limits.join(", or ")))
    }

    /// The highest upper limit among the counts of zero, rounded up; `None` if there are none.
    fn limit_of_zeros(&self, columns: &[Column]) -> Option<String> {
        let estimates = columns
            .iter()
            .flat_map(|column| self.visible_rows().filter_map(|one| one.estimate(column.metric)));
        let limit =
            estimates.filter(|estimate| is_bound(*estimate)).map(upper_bound).reduce(f64::max)?;
        Some(format_number(round_with(limit, 2, f64::ceil)))
    }

    /// What the marks beside the keys mean.
    fn mark_notes(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.keys.is_empty() && self.visible_rows().any(|one| one.is_own) {
            sentences.push(format!("{OWN_SETTING} is your setting."));
        }
        if let Some(row) =
            self.visible_rows().find(|one| Grade::of_all(&one.goals) == Some(Grade::NotShown))
            && let Some(goal) = row.goals.iter().find(|goal| goal.grade == Grade::NotShown)
        {
            let metric = goal.metric.name();
            sentences.push(format!("The first {NOT_SHOWN} is about {metric}: {}.", goal.note));
        }
        sentences
    }

    /// A table with the keys of the first alternatives.
    fn table_of_keys(&self) -> ReportTable {
        let rows = vec![Vec::new(); MAX_ROWS.min(self.all.len())];
        let mut table = ReportTable { rows, ..ReportTable::default() };
        for (number, key) in (1..).zip(&self.keys) {
            let alignment = if key.is_numeric { "#" } else { "" };
            // The first key is not repeated in each row, so the mark goes with the last.
            let has_mark = number == self.keys.len() && self.visible_rows().any(|one| one.is_own);
            let labels = self.all.iter().map(|one| {
                let label = key.label(one);
                if has_mark && one.is_own {
                    format!("{OWN_SETTING} {label}")
                } else if has_mark && !key.is_numeric {
                    // Words are aligned to the left, so they need the room of the mark.
                    format!("  {label}")
                } else {
                    label.to_owned()
                }
            });
            table.add_column(&format!("{alignment}{}", key.name), labels);
        }

        // If only the interval is swept, the timeout can still change with it, through a formula or
        // a number of misses. Then it gets a column, too.
        if matches!(&self.keys[..], [only] if only.name == "interval")
            && self.shared(|one| one.timeout).is_none()
        {
            let timeouts = self
                .all
                .iter()
                .map(|one| one.timeout.map_or(String::new(), |timeout| timeout.to_string()));
            table.add_column("#timeout", timeouts);
        }
        ReportTable { key_columns: table.columns.len(), ..table }
    }

    /// Adds these columns, and the main causes beside a count that has causes.
    fn add_columns(&self, table: &mut ReportTable, columns: &[Column]) {
        for column in columns {
            // If any cell is in seconds, all are. Otherwise 750 ms would look longer than 2 s.
            let values = self.visible_rows().filter_map(|one| one.value(column.metric));
            let in_seconds = values
                .filter(|value| *value > 0.0)
                .any(|value| column.format(value).ends_with(" s"));
            let format = |value: f64| {
                if in_seconds && value.is_finite() {
                    format!("{} s", short_number(value))
                } else {
                    column.format(value)
                }
            };

            let position = table.columns.len();
            let cells = self.all.iter().map(|one| one.cell_with(*column, format));
            table.add_column(&format!("#{}", column.heading()), cells);

            // A column whose cells are all empty has not been added.
            if let Some(added) = table.columns.get_mut(position) {
                added.omits_repeats = COSTS.contains(column);
                // If the table is too wide, the costs move below it together. So each column may
                // start a new part of the table, except for the costs after the first.
                added.starts_part = !COSTS[1..].contains(column);
            }

            // Failed requests only get the room for their causes if these tell rows apart.
            let has_same_causes = self.shared(|one| one.causes(*column)).is_some();
            if !(FAILED_REQUESTS.contains(column) && has_same_causes) {
                table.add_column("mostly from", self.all.iter().map(|one| one.causes(*column)));
            }
        }
    }

    /// These sentences, and what else changes how the table must be read.
    pub(super) fn notes(&self, columns: &[Column], mut notes: Vec<String>) -> Block {
        if self.all.len() > MAX_ROWS {
            let shown = counted(MAX_ROWS as f64, self.noun);
            notes.push(format!("These are the first {shown}. --out FILE.csv writes all."));
        }
        notes.extend(self.column_notes(columns));
        notes.extend(self.mark_notes());
        notes.extend(self.burst_sentence());
        if self.has_any(Metric::FollowedNodes) {
            notes.push(
                "In large clusters, false positives are scaled up from a sample of the nodes."
                    .to_owned(),
            );
        }
        notes.extend(self.simulated().find_map(|one| few_runs_note(one.runs)));
        Block::Note(notes.join(" "))
    }

    /// Names the faults for which the runs of any alternative are too short.
    fn too_short_sentence(&self) -> Option<String> {
        too_short_sentence(self.all.iter().flat_map(|one| &one.rare_faults))
    }

    /// Why an interval of false positives is wide, for the first row in which it is.
    fn burst_sentence(&self) -> Option<String> {
        self.all.iter().find_map(|one| one.burst.clone())
    }

    /// What readers of CSV and JSON should know about the numbers.
    fn remarks(&self) -> Vec<Remark> {
        let few_runs = self.simulated().find_map(|one| few_runs_remark(one.runs));
        let sentences = self.too_short_sentence().into_iter().chain(self.burst_sentence());
        few_runs.into_iter().chain(sentences.map(Remark::for_data)).collect()
    }

    pub(super) fn has_any(&self, metric: Metric) -> bool {
        self.all.iter().any(|one| one.has(metric))
    }

    /// The first of these columns in which all simulated alternatives have a value.
    fn first_in_all_rows(&self, columns: &[Column]) -> Option<Column> {
        columns
            .iter()
            .copied()
            .find(|column| self.simulated().all(|one| one.estimate(column.metric).is_some()))
    }
}
