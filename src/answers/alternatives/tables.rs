//! Tables with a row for each alternative.

use hbsim_base::statistics::Bounds;
use hbsim_base::units::{counted, short_duration, short_number};
use hbsim_report::{Block, NOT_SHOWN, ReportTable, Section};
use hbsim_sim::results::Metric;

use super::columns::{
    ALREADY_DOWN, AT_START, BYTES, CONSEQUENCES, COSTS, CRASHES, Column, DETECTION,
    DETECTION_TIMES, ELECTIONS, FAILED_REQUESTS, FALSE_DOWNTIME, FALSE_POSITIVE_RATE,
    FALSE_POSITIVES, FLAPS, MESSAGES, PER_NODE_DAY, UNDETECTED, UNNOTICED, VERDICTS,
    WRONG_OPINIONS,
};
use super::{Alternative, Alternatives};
use crate::answers::causes::{CAUSES, main_causes};
use crate::answers::clients::FAILURE_CAUSES;
use crate::answers::expectations::Grade;
use crate::answers::findings::Finding;
use crate::answers::setup::list_text;
use crate::answers::uncertainty::{
    NOTABLE_SHARE, format_estimate, limit_of_zeros, with_rounded_ends,
};

/// A longer table is not read, but plotted or filtered.
pub(crate) const MAX_ROWS: usize = 200;
/// The mark of the setting that the file itself has.
const OWN_SETTING: &str = "▸";
/// Detection times that are all known to this share get one note instead of their intervals.
const PRECISE: f64 = 0.15;

impl Alternatives<'_> {
    /// The table below the answer.
    pub(in crate::answers) fn main_table(&self) -> Block {
        let mut table = self.table_of(&self.main_columns());
        table.add_notes(self.all.iter().map(Alternative::notes));
        Block::Table(table)
    }

    /// The keys, the marks for goals, and these columns.
    pub(in crate::answers) fn table_of(&self, columns: &[Column]) -> ReportTable {
        let mut table = self.table();
        let marks = self.all.iter().map(|one| Grade::of_all(&one.goals).map_or("", Grade::mark));
        table.add_column("", marks.map(str::to_owned));
        self.add(&mut table, columns);
        table
    }

    /// The chosen columns, or else those for how fast, how often wrong, and at what cost.
    pub(in crate::answers) fn main_columns(&self) -> Vec<Column> {
        if !self.chosen.is_empty() {
            return self.chosen.iter().copied().map(Column::of).collect();
        }
        let mut columns =
            [self.detection_columns(), self.mistake_columns(), self.client_columns()].concat();

        let costs = self.cost_columns();
        for goal in self.rows().flat_map(|one| &one.goals) {
            // That mean is in the first column, unless the table shows undetected crashes.
            if goal.metric != Metric::DetectionMean
                && columns.iter().chain(&costs).all(|column| column.metric != goal.metric)
            {
                columns.push(Column::of(goal.metric));
            }
        }
        columns.extend(costs);
        columns
    }

    /// The simulated alternatives that the table has room for.
    fn rows(&self) -> impl Iterator<Item = &Alternative> + Clone {
        self.all.iter().take(MAX_ROWS).filter(|one| one.runs > 0)
    }

    fn has_goal(&self, column: Column) -> bool {
        self.rows().flat_map(|one| &one.goals).any(|goal| goal.metric == column.metric)
    }

    /// The detection time, and the crashes that it leaves out.
    fn detection_columns(&self) -> Vec<Column> {
        let has_goal = |time: &Column| self.has_goal(*time);
        let mut time = DETECTION_TIMES.into_iter().find(has_goal).unwrap_or(DETECTION_TIMES[0]);
        time.has_interval = self.largest_error(time) > PRECISE;

        let mut columns = vec![time];
        columns.extend([UNDETECTED, UNNOTICED].iter().filter(|column| self.has_any(column.metric)));
        if self.is_notable(ALREADY_DOWN, CRASHES) {
            columns.push(ALREADY_DOWN);
        }
        if columns.len() > 1 && self.shared(|one| one.value(CRASHES.metric)).is_none() {
            columns.insert(1, CRASHES);
        }
        columns
    }

    /// The largest share by which an end of an interval in this column differs from its value.
    fn largest_error(&self, column: Column) -> f64 {
        let estimates = self.rows().map(|one| one.estimate(column.metric)).filter(Option::is_some);
        let error = |Bounds { low, value, high }| (high - value).max(value - low) / value;
        estimates.map(Bounds::from).map(error).fold(0.0, f64::max)
    }

    /// Failed requests and other consequences, if there are any.
    fn client_columns(&self) -> Vec<Column> {
        let [_, per_run] = FAILED_REQUESTS;
        let mut columns = vec![self.common(&FAILED_REQUESTS).unwrap_or(per_run)];
        // Where the election is the verdict, the failover time would only repeat the detection time.
        let is_new = |column: &Column| {
            let detection = |one: &Alternative| one.value(DETECTION.metric).map(short_duration);
            self.rows()
                .any(|one| one.has(column.metric) && detection(one) != Some(one.cell(*column)))
        };
        columns.extend(CONSEQUENCES.into_iter().filter(is_new));
        columns
    }

    /// The messages unless all rows have the same, and the costs that tell another story.
    fn cost_columns(&self) -> Vec<Column> {
        let tells_another_story = |column: &Column| {
            let per_message =
                |one: &Alternative| Some(one.value(column.metric)? / one.value(MESSAGES.metric)?);
            let ratios = self.rows().filter_map(per_message);
            let lowest = ratios.clone().fold(f64::INFINITY, f64::min);
            ratios.fold(0.0, f64::max) > (1.0 + NOTABLE_SHARE) * lowest
        };
        let mut columns = Vec::from_iter(COSTS.into_iter().filter(tells_another_story));
        let lacks_rows = self.all.iter().any(|one| one.runs == 0);
        if lacks_rows || !columns.is_empty() || self.shared(|one| one.cell(MESSAGES)).is_none() {
            columns.insert(0, MESSAGES);
        }
        columns
    }

    /// The cost, if it needs no column.
    pub(super) fn common_cost_sentence(&self) -> Option<String> {
        if !self.chosen.is_empty() || !self.cost_columns().is_empty() {
            return None;
        }
        let first = self.rows().next()?;
        Some(format!(
            "Each {} sends {} messages/s, or about {}.",
            self.noun,
            first.cell(MESSAGES),
            first.cell(BYTES)
        ))
    }

    /// Whether a part is a notable share of the whole in any row.
    fn is_notable(&self, part: Column, whole: Column) -> bool {
        self.rows().any(|one| {
            one.value(part.metric) > one.value(whole.metric).map(|all| NOTABLE_SHARE * all)
        })
    }

    /// The false positives, and what they alone would hide.
    fn mistake_columns(&self) -> Vec<Column> {
        let any_two = |test: fn(&Alternative, &Alternative) -> bool| {
            self.rows().any(|one| self.rows().any(|other| test(one, other)))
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
        let has_majority =
            self.rows().any(|one| one.is_by_majority && one.has(Metric::WrongOpinions));
        // Other flaps only repeat the false positives.
        let flaps_by_crashes = self.rows().any(|one| {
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

        let as_rate = self.has_goal(PER_NODE_DAY) && self.common(&[PER_NODE_DAY]).is_some();
        let columns = [
            (FALSE_POSITIVES, !as_rate),
            (FALSE_POSITIVE_RATE, as_rate),
            (VERDICTS, nodes_come_back),
            (AT_START, start_matters),
            (PER_NODE_DAY, differ_in_size && !as_rate),
            (FALSE_DOWNTIME, differ_only_in_downtime),
            (WRONG_OPINIONS, has_majority),
            (ELECTIONS, differ_in_elections),
            (FLAPS, flaps_by_crashes),
        ];
        columns.into_iter().filter_map(|(column, matters)| matters.then_some(column)).collect()
    }

    /// All further metrics that are not the same in all rows.
    pub(in crate::answers) fn details(&self) -> Section {
        let shown = self.main_columns();
        let is_new = |metric: &Metric| {
            shown.iter().all(|column| column.metric != *metric)
                // Per run, it is the same as `false_positives_per_run`.
                && *metric != Metric::FalsePositives
                && self.rows().zip(self.rows().skip(1)).any(|(a, b)| a.value(*metric) != b.value(*metric))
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
        let mut sentences = Vec::new();
        let is_by_majority = self.rows().any(|one| one.is_by_majority);
        if is_by_majority && columns.iter().any(|column| column.metric == Metric::WrongOpinions) {
            sentences.push(
                "A wrong opinion of one node is a false positive only if most nodes share it."
                    .to_owned(),
            );
        }
        if [UNDETECTED, UNNOTICED, ALREADY_DOWN].iter().any(|part| columns.contains(part))
            && let Some(Some(crashes)) = self.shared(|one| one.value(CRASHES.metric))
        {
            sentences.push(format!("A run has {}.", counted(crashes, "crash")));
        }
        if columns.iter().any(|column| column.metric == Metric::Verdicts) {
            sentences
                .push("Verdicts are detected crashes and false positives together.".to_owned());
        }
        if columns.iter().any(|column| self.rows().any(|one| one.cell(*column).ends_with(')'))) {
            sentences.push("Brackets give the 95 % interval.".to_owned());
        }
        // Only the detection time can come first without its interval.
        if let Some(time) = columns.first()
            && !time.has_interval
            && self.largest_error(*time) > 0.0
        {
            let percent = (100.0 * self.largest_error(*time)).ceil();
            sentences.push(format!("Detection times are good to ±{percent} %."));
        }

        let limit_in = |columns: &[Column]| {
            let cells = columns
                .iter()
                .flat_map(|column| self.rows().map(|one| one.estimate(column.metric)));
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

    /// What the marks beside the keys mean.
    pub(super) fn row_marks(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if !self.keys.is_empty() && self.rows().any(|one| one.is_own) {
            sentences.push(format!("{OWN_SETTING} is your setting."));
        }
        let open_rows =
            self.rows().filter(|one| Grade::of_all(&one.goals) == Some(Grade::NotShown));
        let mut open =
            open_rows.flat_map(|one| &one.goals).filter(|goal| goal.grade == Grade::NotShown);
        if let Some(goal) = open.next() {
            let metric = goal.metric.name();
            sentences.push(format!("The first {NOT_SHOWN} is about {metric}: {}.", goal.note));
        }
        sentences
    }

    /// A table with the keys of the first alternatives.
    fn table(&self) -> ReportTable {
        let rows = vec![Vec::new(); MAX_ROWS.min(self.all.len())];
        let mut table = ReportTable { rows, ..ReportTable::default() };
        for (number, key) in (1..).zip(&self.keys) {
            let alignment = if key.is_numeric { "#" } else { "" };
            // The first key is not repeated in each row, so the mark goes with the last.
            let has_mark = number == self.keys.len() && self.rows().any(|one| one.is_own);
            let labels = self.all.iter().map(|one| match one.is_own {
                true if has_mark => format!("{OWN_SETTING} {}", key.label(one)),
                false if has_mark && !key.is_numeric => format!("  {}", key.label(one)),
                _ => key.label(one).to_owned(),
            });
            table.add_column(&format!("{alignment}{}", key.name), labels);
        }
        // A formula or a number of misses lets the timeout follow the interval.
        if matches!(&self.keys[..], [only] if only.name == "interval")
            && self.shared(|one| one.timeout).is_none()
        {
            let timeout = |one: &Alternative| one.timeout.map(|timeout| timeout.to_string());
            table.add_column(
                "#timeout",
                self.all.iter().map(|one| timeout(one).unwrap_or_default()),
            );
        }
        ReportTable { key_columns: table.columns.len(), ..table }
    }

    /// Adds these columns, and the main causes beside a count that has causes.
    fn add(&self, table: &mut ReportTable, columns: &[Column]) {
        for column in columns {
            // Among seconds, 750 ms would look like the longest time.
            let values = self.rows().filter_map(|one| one.value(column.metric));
            let in_seconds = values
                .filter(|value| *value > 0.0)
                .any(|value| column.format(value).ends_with(" s"));
            let format = |value: f64| match in_seconds && value.is_finite() {
                true => format!("{} s", short_number(value)),
                false => column.format(value),
            };
            let position = table.columns.len();
            let cells = self.all.iter().map(|one| one.formatted(*column, format));
            table.add_column(&format!("#{}", column.heading()), cells);

            if let Some(added) = table.columns.get_mut(position) {
                added.omits_repeats = COSTS.contains(column);
                // If the table is too wide, the costs move below it together.
                added.starts_part = !COSTS[1..].contains(column);
            }
            // Failed requests only get the room for their causes if these tell rows apart.
            if !FAILED_REQUESTS.contains(column) || self.shared(|one| one.causes(*column)).is_none()
            {
                table.add_column("mostly from", self.all.iter().map(|one| one.causes(*column)));
            }
        }
    }
}

impl Alternative {
    /// What was observed in its runs, and what was left out of its scenario.
    pub(in crate::answers) fn notes(&self) -> String {
        let mark = self.finding.map(Finding::mark);
        let notes = [self.why_no_result.as_deref(), mark, self.note.as_deref()];
        Vec::from_iter(notes.into_iter().flatten()).join("; ")
    }

    /// The main causes of its false positives or failed requests; empty for other columns.
    fn causes(&self, column: Column) -> String {
        let count = |metric| self.value(metric).unwrap_or(0.0);
        let causes = if [FALSE_POSITIVES, FALSE_POSITIVE_RATE].contains(&column) {
            main_causes(CAUSES.map(|(cause, metric, _)| (cause, count(metric))))
        } else if FAILED_REQUESTS.contains(&column) {
            main_causes(FAILURE_CAUSES.map(|cause| (cause.name, count(cause.total))))
        } else {
            Vec::new()
        };
        match &causes[..] {
            [only] => (*only).to_owned(),
            // The usual table has no room for two long names.
            several => several.join(", ").replace("packet loss", "loss"),
        }
    }

    pub(super) fn cell(&self, column: Column) -> String {
        self.formatted(column, |value| column.format(value))
    }

    fn formatted(&self, column: Column, format: impl Fn(f64) -> String) -> String {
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
}
