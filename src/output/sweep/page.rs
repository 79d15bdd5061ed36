//! The report page of a sweep: heat maps over two keys, curves over one, and detection time against false positives.

mod curves;
mod heatmaps;
mod scatter;
mod table;

use crate::engine::digest::Digest;
use crate::engine::time::Span;
use crate::numbers::{format_number, format_seconds};
use crate::output::CellRow;
use crate::output::Page;
use crate::output::charts::{is_bound, plotted_value, section, upper_bound, version};
use crate::output::{charts, pareto};
use crate::statistics::Estimate;
use crate::sweep::SweepAxis;

/// The data of the report page of a sweep.
pub struct SweepPage {
    keys: Vec<SweptKey>,
    cells: Vec<SweepCell>,
    runs: u64,
    digest: Digest,
    few_runs: bool,
}

/// Texts of the page that do not come from the results.
pub struct SweepPageTexts {
    /// The name of the sweep.
    pub name: String,
    /// The description of the sweep.
    pub about: String,
    /// The notes of the author.
    pub author_notes: Vec<String>,
    /// The command that repeats the sweep.
    pub command: String,
}

/// A swept key.
struct SweptKey {
    path: String,
    /// How many columns its value takes in the table of cells.
    columns: usize,
    /// Whether its values are numbers or durations.
    is_ordered: bool,
    /// The values that occur in cells.
    values: Vec<String>,
}

/// The parameters and results of a cell.
struct SweepCell {
    /// The index of the value of each key.
    values: Vec<usize>,
    crashes: f64,
    detected: f64,
    detection_mean: Option<Estimate>,
    detection_p99: Option<Estimate>,
    false_positives: Option<Estimate>,
    calculated: Option<f64>,
    messages: Option<Estimate>,
}

/// The label of the rate of false positives.
const FALSE_POSITIVES_LABEL: &str = "false positives per node and day";
/// The label of the mean detection time.
const DETECTION_LABEL: &str = "mean detection time";

impl SweepPage {
    /// A page without cells.
    pub fn new(axes: &[SweepAxis]) -> SweepPage {
        let key = |axis: &SweepAxis| SweptKey {
            path: axis.path.clone(),
            columns: axis.column_count(),
            is_ordered: axis.is_ordered() && axis.column_count() == 1,
            values: Vec::new(),
        };
        SweepPage {
            keys: axes.iter().map(key).collect(),
            cells: Vec::new(),
            runs: 0,
            digest: Digest::default(),
            few_runs: false,
        }
    }

    /// Adds a cell. Cells are added in the order of their numbers.
    pub fn add(&mut self, row: &CellRow) {
        let mut labels = row.labels.iter().map(String::as_str);
        let mut values = Vec::new();
        for key in &mut self.keys {
            // A swept table has several columns, which become one label: `phi 8 normal`.
            let parts = labels.by_ref().take(key.columns).filter(|value| !value.is_empty());
            let label = parts.collect::<Vec<_>>().join(" ");
            values.push(key.value_index(label));
        }
        let estimate = |name: &str| row.summary.estimate(name);
        let value = |name: &str| estimate(name).map_or(0.0, |estimate| estimate.value);
        self.runs += u64::from(row.summary.replications);
        self.few_runs |= row.summary.replications < 10;
        self.digest.add_digest(row.summary.digest);
        self.cells.push(SweepCell {
            values,
            crashes: value("crashes"),
            detected: value("detected"),
            detection_mean: estimate("detection_s_mean"),
            detection_p99: estimate("detection_s_p99"),
            false_positives: estimate("false_positives_per_node_day"),
            calculated: row.calculated_false_positives,
            messages: estimate("messages_per_s"),
        });
    }

    /// The page.
    pub fn page(mut self, texts: SweepPageTexts) -> Page {
        self.keys.iter_mut().zip(0..).for_each(|(key, number)| key.sort_values(number, &mut self.cells));
        let mut sections = Vec::new();
        if !texts.author_notes.is_empty() {
            sections.push(section("Notes of the author", texts.author_notes));
        }
        sections.extend(heatmaps::heatmaps(&self));
        sections.extend(curves::curves(&self));
        sections.extend(scatter::scatter(&self));
        sections.push(table::measures_table(&self));
        Page {
            title: texts.name,
            subtitle: texts.about,
            headline: self.headline(),
            facts: self.facts(),
            sections,
            footer: vec![texts.command, format!("digest {}", self.digest), version()],
        }
    }

    /// The indices of the keys that have more than one value.
    fn varied_keys(&self) -> Vec<usize> {
        (0..self.keys.len()).filter(|key| self.keys[*key].values.len() > 1).collect()
    }

    fn facts(&self) -> Vec<(String, String)> {
        let mut facts = Vec::new();
        for key in &self.keys {
            let values = &key.values;
            let text = match (values.first(), values.last()) {
                (Some(first), Some(last)) if values.len() > 6 => {
                    format!("{} values, {first} … {last}", format_number(values.len() as f64))
                }
                _ => values.join(", "),
            };
            facts.push((key.path.clone(), text));
        }
        let cells = format_number(self.cells.len() as f64);
        facts.push(("Cells".to_owned(), cells));
        let warning =
            if self.few_runs { "; with fewer than 10 per cell the intervals are unreliable" } else { "" };
        facts.push(("Runs".to_owned(), format!("{}{warning}", format_number(self.runs as f64))));
        facts
    }

    /// Describes the Pareto front of detection time and false positives.
    fn headline(&self) -> String {
        let on_front = self.pareto_front();
        let mut front: Vec<&SweepCell> =
            self.cells.iter().zip(&on_front).filter(|(_, is)| **is).map(|(cell, _)| cell).collect();
        front.sort_by(|one, other| one.pareto_point()[0].total_cmp(&other.pareto_point()[0]));
        let (Some(first), Some(last)) = (front.first(), front.last()) else {
            return format!(
                "The cluster detected no crash in any of {} settings.",
                format_number(self.cells.len() as f64)
            );
        };
        let result = |cell: &SweepCell| {
            let false_positives = match cell.false_positives {
                Some(rate) if is_bound(rate) => {
                    format!("at most {}", format_number(plotted_value(rate)))
                }
                rate => rate.map_or(String::new(), |rate| format_number(rate.value)),
            };
            format!(
                "{} with {false_positives} false positives per node and day",
                format_seconds(cell.pareto_point()[0])
            )
        };
        let all = format_number(self.cells.len() as f64);
        match front.len() {
            1 => format!(
                "One of {all} settings has both the fastest detection and the fewest false positives: {}. It takes {}.",
                self.setting_text(first),
                result(first)
            ),
            count => format!(
                "{} of {all} settings are the best trade-offs between detection time and false positives. They range from {} \
                ({}) to {} ({}).",
                format_number(count as f64),
                result(first),
                self.setting_text(first),
                result(last),
                self.setting_text(last)
            ),
        }
    }

    /// Marks the cells on the Pareto front.
    fn pareto_front(&self) -> Vec<bool> {
        pareto::pareto_front(&self.cells.iter().map(SweepCell::pareto_point).collect::<Vec<_>>())
    }

    /// The values of a cell for the keys that differ between cells: `interval 5s, timeout 10s`.
    fn setting_text(&self, cell: &SweepCell) -> String {
        let one = |key: usize| {
            let value = &self.keys[key].values[cell.values[key]];
            format!("{} {value}", self.keys[key].name())
        };
        let values: Vec<String> = self.varied_keys().into_iter().map(one).collect();
        if values.is_empty() { "the only setting".to_owned() } else { values.join(", ") }
    }
}

impl SweptKey {
    fn value_index(&mut self, label: String) -> usize {
        // The value is often the same as in the previous cell, so the search begins at the end.
        let found = self.values.iter().rposition(|value| *value == label);
        found.unwrap_or_else(|| {
            self.values.push(label);
            self.values.len() - 1
        })
    }

    /// Sorts numeric values. Where some combinations are left out, the cells may have them in another order.
    fn sort_values(&mut self, number: usize, cells: &mut [SweepCell]) {
        if !self.is_ordered {
            return;
        }
        let mut order: Vec<usize> = (0..self.values.len()).collect();
        order.sort_by(|one, other| self.numeric_value(*one).total_cmp(&self.numeric_value(*other)));
        let mut position = vec![0; order.len()];
        order.iter().enumerate().for_each(|(new, old)| position[*old] = new);
        cells.iter_mut().for_each(|cell| cell.values[number] = position[cell.values[number]]);
        self.values = order.iter().map(|old| self.values[*old].clone()).collect();
    }

    /// The last part of its path.
    fn name(&self) -> &str {
        self.path.rsplit_once('.').map_or(&self.path, |(_, name)| name)
    }

    /// A value as a number; durations in seconds.
    fn numeric_value(&self, value: usize) -> f64 {
        let text = &self.values[value];
        text.parse::<Span>().map(Span::seconds).or_else(|_| text.parse()).unwrap_or(f64::NAN)
    }

    /// Whether its values are durations.
    fn is_time(&self) -> bool {
        self.values.first().is_some_and(|value| value.parse::<Span>().is_ok())
    }
}

impl SweepCell {
    /// The mean detection time and the upper limit of false positives.
    fn pareto_point(&self) -> [f64; 2] {
        let detection = self.detection_mean.map_or(f64::NAN, |detection| detection.value);
        [detection, self.false_positives.map_or(f64::NAN, upper_bound)]
    }

    /// The rate of false positives with its interval, and the calculated rate if none was seen.
    fn false_positives_text(&self) -> String {
        let Some(estimate) = self.false_positives else { return "unknown".to_owned() };
        let text = charts::format_estimate(estimate, format_number);
        match self.calculated.filter(|_| estimate.value == 0.0) {
            Some(rate) => format!("{text}; theory: {}", format_number(rate)),
            None => text,
        }
    }

    /// The settings and results of the cell in one line.
    fn tooltip(&self, setting: &str) -> String {
        let detection = self
            .detection_mean
            .map_or("never".to_owned(), |detection| charts::format_estimate(detection, format_seconds));
        let messages = self.messages.map_or(0.0, |messages| messages.value);
        format!(
            "{setting}: mean detection time {detection}; {FALSE_POSITIVES_LABEL}: {}; {} messages per second",
            self.false_positives_text(),
            format_number(messages)
        )
    }
}
