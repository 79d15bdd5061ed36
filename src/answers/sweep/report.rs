//! What a sweep says, and which charts show it.

use super::CellRow;
use super::charts::{curves, curves_by_cause, heatmap};
use super::keys::{SweptKey, horizontal_key, line_name, setting_name};
use super::size::Growth;
use crate::answers::alternatives::{
    Alternative, Alternatives, BYTES, Criterion, DETECTION, FAILED_PER_MONTH, MainMetrics,
};
use crate::answers::formats::chart::Chart;
use crate::answers::formats::{Block, Report, Section};
use crate::answers::setup::{author_notes, list_text, places_text};
use crate::model::scenario::Scenario;
use crate::model::sweep::SweepAxis;

const MAX_SETTINGS: u32 = 10_000;

/// Collects what the report of a sweep shows, cell by cell.
pub(crate) struct SweepReport {
    /// Only every n-th cell is kept, so that a huge sweep fits into memory.
    stride: u32,
    settings: Vec<Alternative>,
}

impl SweepReport {
    /// Begins the report of a sweep with this number of cells.
    pub(crate) fn new(cells: u32) -> SweepReport {
        SweepReport { stride: cells.div_ceil(MAX_SETTINGS), settings: Vec::new() }
    }

    /// Adds a cell.
    pub(crate) fn add(&mut self, row: &CellRow) {
        if row.cell.is_multiple_of(self.stride) {
            self.settings.push(Alternative {
                name: String::new(),
                labels: row.labels.clone(),
                metrics: MainMetrics::of(&row.summary),
                conditions: row.conditions.clone(),
                calculated: row.calculated_false_positives,
            });
        }
    }

    /// The report. `scenario` is that of the first cell. `is_changed` says whether the request has
    /// changed the file.
    pub(crate) fn finish(
        mut self,
        scenario: &Scenario,
        is_changed: bool,
        axes: &[SweepAxis],
    ) -> Report {
        let keys = SweptKey::varied(axes, &self.settings);
        for (index, setting) in self.settings.iter_mut().enumerate() {
            setting.name =
                setting_name(keys.iter(), index).unwrap_or_else(|| scenario.name.clone());
            setting.labels = keys.iter().map(|key| key.labels[index].clone()).collect();
        }
        let columns = keys
            .iter()
            .map(|key| {
                format!("{}{}", if key.is_numeric { "#" } else { "" }, key.name.replace('.', ".\n"))
            })
            .collect();
        let given = ["network", "faults", "conditions", "case", "cluster", "seed"];
        let is_choice =
            !axes.iter().any(|axis| given.iter().any(|table| axis.path.starts_with(table)));
        let settings = Alternatives { noun: "setting", is_choice, columns, all: self.settings };

        let growth = Growth::of(&settings, &keys);
        let (mut overview, more_charts) = match &growth {
            Some(growth) => (
                growth.overview(),
                Vec::from_iter(chart(&settings, &keys, settings.false_positives())),
            ),
            None => {
                let [main, more] = charts(&settings, &keys);
                (
                    settings
                        .overview()
                        .into_iter()
                        .chain(main.into_iter().map(Block::Chart))
                        .collect(),
                    more,
                )
            }
        };
        overview.extend(
            places_text(scenario)
                .map(|places| Block::Note(format!("In the first cell, {places}."))),
        );
        let names: Vec<&str> = keys.iter().map(|key| key.name).collect();
        Report {
            title: scenario.name.clone(),
            question: if names.is_empty() {
                String::new()
            } else {
                format!("What is the effect of {}?", list_text(&names))
            },
            answer: growth.as_ref().map_or_else(|| settings.answer(), Growth::answer),
            setup: match self.stride {
                1 => settings.setup(),
                stride => format!(
                    "{} They are a sample of one cell in {stride}; --format csv has all.",
                    settings.setup()
                ),
            },
            overview,
            details: vec![
                author_notes(scenario, is_changed),
                Section::new("More charts", more_charts.into_iter().map(Block::Chart)),
                settings.details(),
            ],
            ..Report::default()
        }
    }
}

/// The charts below the answer, and those for the details.
fn charts(settings: &Alternatives, keys: &[SweptKey<'_>]) -> [Vec<Chart>; 2] {
    let (across, wrong) = (horizontal_key(keys), settings.false_positives());
    let line = |index| across.and_then(|across| line_name(keys, across, index)).unwrap_or_default();
    let mut trade_off = settings.trade_off(&line);
    // With more keys, the traffic mostly depends on one of them alone.
    let criteria =
        if keys.len() == 1 { &[wrong, DETECTION, BYTES][..] } else { &[wrong, DETECTION] };
    let mut others = criteria.iter().filter_map(|criterion| chart(settings, keys, *criterion));
    let main = match (keys, across) {
        ([key], Some(_)) if settings.is_about_failed_requests() => {
            [curves_by_cause(settings, key), None]
        }
        _ if settings.is_about_failed_requests() => [chart(settings, keys, FAILED_PER_MONTH), None],
        ([_, _], Some(across)) => [curves(settings, keys, across, wrong), others.next()],
        ([_, _, ..], Some(_)) => [others.next(), None],
        _ => [trade_off.take(), others.next()],
    };
    [main.into_iter().flatten().collect(), others.chain(trade_off).collect()]
}

/// A criterion over all keys: a heat map over two, or curves over a numeric one, or error bars.
fn chart(settings: &Alternatives, keys: &[SweptKey<'_>], criterion: Criterion) -> Option<Chart> {
    match (keys, horizontal_key(keys)) {
        ([down, across], _) => heatmap(settings, [down, across], criterion),
        (_, Some(across)) => curves(settings, keys, across, criterion),
        (_, None) => settings.error_bars(criterion),
    }
}
