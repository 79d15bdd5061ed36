//! What a sweep says: a heat map over two keys, curves over one, or error bars.

use std::collections::BTreeMap;

use super::CellRow;
use crate::answers::alternatives::{
    Alternative, Alternatives, BYTES, Criterion, DETECTION, FAILED_PER_MONTH, MainMetrics, evenly_spaced,
};
use crate::answers::charts::{
    finite_interval, is_bound, number_axis, plotted_value, round_for_chart, time_axis,
};
use crate::answers::clients::FAILURE_CAUSES;
use crate::answers::formats::chart::{
    BandPoint, CategoryAxis, Chart, Curve, Drawing, HeatmapCell, NumberAxis, VerticalLine,
};
use crate::answers::formats::{Block, Report, Section};
use crate::answers::setup::{author_notes, list_text};
use crate::base::units::numbers::sort_by_number;
use crate::base::units::range::MinMax;
use crate::base::units::time::Span;
use crate::model::scenario::Scenario;
use crate::model::sweep::SweepAxis;

/// The maximum number of rows and of columns of a heat map.
const MAX_VALUES: usize = 24;
const MAX_SETTINGS: u32 = 10_000;
const MAX_CURVES: usize = 8;
const MAX_POINTS_PER_CURVE: usize = 200;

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

    /// The report. `scenario` is that of the first cell. `is_changed` says whether the request has changed the file.
    pub(crate) fn finish(mut self, scenario: &Scenario, is_changed: bool, axes: &[SweepAxis]) -> Report {
        let keys = SweptKey::varied(axes, &self.settings);
        for (index, setting) in self.settings.iter_mut().enumerate() {
            setting.name = setting_name(keys.iter(), index).unwrap_or_else(|| scenario.name.clone());
            setting.labels = keys.iter().map(|key| key.labels[index].clone()).collect();
        }
        let columns = keys
            .iter()
            .map(|key| format!("{}{}", if key.is_numeric { "#" } else { "" }, key.name.replace('.', ".\n")))
            .collect();
        let given = ["network", "faults", "conditions", "case", "cluster", "seed"];
        let is_choice = !axes.iter().any(|axis| given.iter().any(|table| axis.path.starts_with(table)));
        let settings = Alternatives {
            noun: "setting",
            is_choice,
            columns,
            all: self.settings,
            pairs_differ: &|_, _| false,
        };

        let chart = |criterion| match (
            &keys[..],
            keys.iter().filter(|key| key.is_numeric).max_by_key(|key| key.values.len()),
        ) {
            ([down, across], _) => heatmap(&settings, [down, across], criterion),
            (_, Some(across)) => curves(&settings, &keys, across, criterion),
            (_, None) => settings.error_bars(criterion),
        };
        let failed = settings.is_about_failed_requests().then(|| match &keys[..] {
            [key] if key.is_numeric => curves_by_cause(&settings, key),
            _ => chart(FAILED_PER_MONTH),
        });
        let charts = [settings.false_positives(), DETECTION, BYTES].into_iter().filter_map(chart);
        let charts = failed.flatten().into_iter().chain(charts);
        let (mut charts, mut trade_off) = (charts.map(Block::Chart), settings.trade_off().map(Block::Chart));
        let mut overview = settings.overview();
        overview.extend(trade_off.take_if(|_| !settings.is_about_failed_requests()));
        overview.extend(charts.next());
        let names: Vec<&str> = keys.iter().map(|key| key.name).collect();
        Report {
            title: scenario.name.clone(),
            question: if names.is_empty() {
                String::new()
            } else {
                format!("What is the effect of {}?", list_text(&names))
            },
            answer: settings.answer(),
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
                Section::new("More charts", charts.chain(trade_off)),
                settings.details(),
            ],
            ..Report::default()
        }
    }
}

/// A key with several values.
struct SweptKey<'a> {
    /// The last part of its path, or the whole path if the last part would be unclear.
    name: &'a str,
    is_numeric: bool,
    /// Its value in each cell.
    labels: Vec<String>,
    /// Its different values, in order.
    values: Vec<String>,
}

impl SweptKey<'_> {
    /// Its axis, if it is numeric.
    fn axis(&self) -> NumberAxis {
        let is_time = self.values.iter().any(|value| value.parse::<f64>().is_err());
        let axis = if is_time { time_axis(self.name) } else { number_axis(self.name) };
        axis.fitted_to(self.values.iter().map(|value| number(value)))
    }

    fn varied<'a>(axes: &'a [SweepAxis], rows: &[Alternative]) -> Vec<SweptKey<'a>> {
        let last_part = |axis: &'a SweepAxis| axis.path.rsplit('.').next().unwrap_or_default();
        let (mut keys, mut columns) = (Vec::new(), 0..0);
        for axis in axes {
            // A swept table has several columns, which become one label: `phi 8 normal`.
            columns = columns.end..columns.end + axis.column_count();
            let label = |row: &Alternative| {
                row.labels[columns.clone()].join(" ").split_whitespace().collect::<Vec<_>>().join(" ")
            };
            let labels: Vec<String> = rows.iter().map(label).collect();
            let mut seen = std::collections::BTreeSet::new();
            let mut values: Vec<String> =
                labels.iter().filter(|label| seen.insert(*label)).cloned().collect();
            let is_numeric = values.iter().all(|value| number(value).is_finite());
            if is_numeric {
                sort_by_number(&mut values, |value| number(value));
            }
            let is_clear = axis.path.matches('.').count() == 1
                && axes.iter().filter(|other| last_part(other) == last_part(axis)).count() == 1;
            keys.push(SweptKey {
                name: if is_clear { last_part(axis) } else { &axis.path },
                is_numeric,
                labels,
                values,
            });
        }
        keys.retain(|key| key.values.len() > 1);
        keys
    }
}

/// A label as a number; durations in seconds.
fn number(label: &str) -> f64 {
    label.parse::<Span>().map(Span::seconds).or_else(|_| label.parse()).unwrap_or(f64::NAN)
}

/// The values of some keys in a cell: `interval 5s, timeout 10s`.
fn setting_name<'a>(keys: impl Iterator<Item = &'a SweptKey<'a>>, index: usize) -> Option<String> {
    keys.map(|key| format!("{} {}", key.name, key.labels[index]))
        .reduce(|name, more| format!("{name}, {more}"))
}

fn heatmap(settings: &Alternatives<'_>, keys: [&SweptKey<'_>; 2], criterion: Criterion) -> Option<Chart> {
    // Words need more space than numbers, so the key with more words names the rows.
    let words = |key: &SweptKey<'_>| if key.is_numeric { 0 } else { key.values.len() };
    let [down, across] = if words(keys[1]) > words(keys[0]) { [keys[1], keys[0]] } else { keys };
    let [y, x] = [down, across].map(|key| CategoryAxis {
        label: match key.values.len() {
            ..=MAX_VALUES => key.name.to_owned(),
            count => format!("{} ({MAX_VALUES} of {count} values)", key.name),
        },
        categories: evenly_spaced(&key.values, MAX_VALUES),
    });
    let cell = |index: usize| {
        let estimate = settings.estimate(index, criterion)?;
        Some(HeatmapCell {
            row: y.categories.iter().position(|value| *value == down.labels[index])?,
            column: x.categories.iter().position(|value| *value == across.labels[index])?,
            value: round_for_chart(plotted_value(estimate)),
            // An upper limit would look worse than a small value next to it. The tooltip has it.
            text: if is_bound(estimate) { "none".to_owned() } else { (criterion.format)(estimate.value) },
            is_bound: is_bound(estimate),
            tooltip: settings.tooltip(index),
        })
    };
    let cells = (0..settings.all.len()).filter_map(cell).collect();
    settings.chart(criterion, Drawing::Heatmap { x, y, colour: settings.axis(criterion), cells })
}

/// A curve over one key for each combination of the other keys.
fn curves(
    settings: &Alternatives<'_>,
    keys: &[SweptKey<'_>],
    across: &SweptKey<'_>,
    criterion: Criterion,
) -> Option<Chart> {
    let mut groups: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for index in settings.indices() {
        let name = setting_name(keys.iter().filter(|key| key.name != across.name), index);
        groups.entry(name.unwrap_or_else(|| "simulated".to_owned())).or_default().push(index);
    }
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(_, indices)| indices[0]);
    let curve = |(name, indices)| curve(settings, across, name, indices, criterion);
    let curves = evenly_spaced(&groups, MAX_CURVES).into_iter().map(curve).collect();
    let x = across.axis();
    let mut y = settings.axis(criterion);
    if groups.len() > MAX_CURVES {
        y.label += &format!(" ({MAX_CURVES} of {} curves)", groups.len());
    }
    settings.chart(criterion, Drawing::Curves { x, y, curves, vertical_lines: Vec::new() })
}

/// The failed requests over one key, and a curve for each of their causes.
fn curves_by_cause(settings: &Alternatives<'_>, across: &SweptKey<'_>) -> Option<Chart> {
    let curve = |name: &str, metric| {
        curve(settings, across, name.to_owned(), settings.indices(), Criterion { metric, ..FAILED_PER_MONTH })
    };
    let all = curve("all causes", FAILED_PER_MONTH.metric);
    let [at, fewest] = all.points.iter().copied().min_by(|one, other| one[1].total_cmp(&other[1]))?;
    let y = number_axis(FAILED_PER_MONTH.label).fitted_to(all.points.iter().map(|[_, failed]| *failed));
    let mut curves = vec![all];
    for cause in FAILURE_CAUSES {
        let mut points = curve(cause.name, cause.per_month).points;
        // Smaller parts would stretch a logarithmic axis until the minimum is hard to see.
        points.retain(|[_, failed]| !y.logarithmic || *failed > 0.01 * fewest);
        curves.extend(points.iter().any(|[_, failed]| *failed > 0.0).then(|| Curve {
            name: cause.name.to_owned(),
            points,
            ..Curve::default()
        }));
    }
    let vertical_lines = vec![VerticalLine { at, label: "fewest".to_owned() }];
    let sentences = settings.fewest_failed_sentences();
    Some(Chart {
        title: sentences.first()?.trim_end_matches('.').to_owned(),
        summary: sentences.join(" "),
        drawing: Drawing::Curves { x: across.axis(), y, curves, vertical_lines },
    })
}

/// A criterion of some settings over one key.
fn curve(
    settings: &Alternatives<'_>,
    across: &SweptKey<'_>,
    name: String,
    mut indices: Vec<usize>,
    criterion: Criterion,
) -> Curve {
    let position = |index: &usize| number(&across.labels[*index]);
    sort_by_number(&mut indices, position);
    let mut curve = Curve { name, ..Curve::default() };
    for index in evenly_spaced(&indices, MAX_POINTS_PER_CURVE) {
        let Some(estimate) = settings.estimate(index, criterion) else { continue };
        let point = [position(&index), round_for_chart(plotted_value(estimate))];
        if is_bound(estimate) {
            curve.upper_limits.push(point);
        } else {
            curve.points.push(point);
            let band = |range: MinMax| BandPoint { x: point[0], low: range.min, high: range.max };
            curve.band.extend(finite_interval(estimate.interval).map(band));
        }
    }
    curve
}
