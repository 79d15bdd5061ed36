//! The charts of alternatives follow one rule: a number is the x axis, a kind is the colour, and
//! further keys make panels.

use super::columns::{BUSIEST, Column, DETECTION, FAILED_REQUESTS, FALSE_POSITIVES, MESSAGES};
use super::keys::name_of;
use super::{Alternative, Alternatives, Key, capitalised};
use crate::answers::charts::{
    curve_through, error_bar, finite_interval, is_bound, number_axis, plotted_value,
    round_for_chart, time_axis,
};
use crate::answers::formats::chart::{
    CategoryAxis, Chart, Curve, Drawing, ErrorBar, HeatmapCell, NumberAxis, ScatterPoint,
};
use crate::answers::setup::range_text;
use crate::base::statistics::Estimate;
use crate::base::units::numbers::sort_by_number;

/// More lines or panels cannot be told apart, and more labels would overlap.
const MAX_GROUPS: usize = 12;
/// More points would make the page large and slow.
const MAX_POINTS: usize = 1000;
/// A larger grid has no room for its numbers.
const MAX_GRID_VALUES: usize = 24;

/// What is drawn unless the user chooses.
pub(super) const COLUMNS: [Column; 6] =
    [FAILED_REQUESTS[0], FAILED_REQUESTS[1], FALSE_POSITIVES, DETECTION, MESSAGES, BUSIEST];

/// What each key becomes in a chart.
struct Layout<'a> {
    of: &'a Alternatives<'a>,
    /// The numbers that change along the lines. No alternative has more than one of them, as with
    /// the timeout of one detector and the threshold of another.
    knobs: Vec<&'a Key>,
    /// The knob that all alternatives have. Without one, each alternative is a bar.
    x: Option<&'a Key>,
    colour: Option<&'a Key>,
    panels: Vec<&'a Key>,
    /// The alternatives of each line in each panel, along the x axis.
    lines: Vec<Vec<&'a Alternative>>,
}

impl Alternatives<'_> {
    /// False positives, detection time, their trade-off, and messages. Clients come first.
    pub(super) fn charts(&self) -> Vec<Chart> {
        let layout = Layout::new(self);
        if !self.chosen.is_empty() {
            let chosen = self.main_columns().into_iter();
            let drawn =
                chosen.filter(|column| self.all.iter().any(|one| one.drawn(*column).is_some()));
            return drawn.map(|column| layout.chart(column)).collect();
        }

        let mut charts =
            Vec::from_iter(self.common(&FAILED_REQUESTS).map(|failed| layout.chart(failed)));
        charts.extend([
            layout.chart(FALSE_POSITIVES),
            layout.chart(DETECTION),
            self.trade_off(DETECTION),
            layout.chart(MESSAGES),
            Chart {
                title: "Messages per s at the busiest node".to_owned(),
                ..layout.chart(BUSIEST)
            },
        ]);
        charts
    }

    /// The trade-off between detection time and false positives.
    pub(in crate::answers) fn trade_off(&self, detection: Column) -> Chart {
        Layout::new(self).trade_off(detection)
    }

    /// The false positives or the first chosen metric over two numbers, such as interval and
    /// timeout.
    pub(super) fn grid(&self) -> Option<Chart> {
        let [down, across] = &self.keys[..] else { return None };
        if !self.keys.iter().all(|key| key.is_numeric && key.values.len() <= MAX_GRID_VALUES) {
            return None;
        }

        let shown = self.chosen.first().map_or(FALSE_POSITIVES, |metric| Column::of(*metric));
        if !self.has_any(shown.metric) {
            return None;
        }
        let cell = |one: &Alternative| {
            let estimate = one.drawn(shown)?;
            let [row, column] = [down, across]
                .map(|key| key.values.iter().position(|value| value == key.label(one)));
            let text = shown.format(estimate.value);
            Some(HeatmapCell {
                row: row?,
                column: column?,
                value: round_for_chart(plotted_value(estimate)),
                text: if one.problem.is_some() { text + "*" } else { text },
                is_bound: is_bound(estimate),
                tooltip: self.tooltip(one, [DETECTION, shown]),
            })
        };
        let cells = Vec::from_iter(self.all.iter().filter_map(cell));
        let [y, x] = [down, across]
            .map(|key| CategoryAxis { label: key.name.clone(), categories: key.values.clone() });
        let legend = self.problems().next().map_or("", |_| "; * has a note in the table");
        Some(Chart {
            title: format!("The grid of {} and {}{legend}", y.label, x.label),
            summary: self.summary(shown),
            drawing: Drawing::Heatmap { x, y, colour: self.axis(shown), cells },
        })
    }

    /// It is logarithmic if the values span a wide range.
    fn axis(&self, column: Column) -> NumberAxis {
        let axis = if column.metric.is_duration() {
            time_axis(column.label())
        } else {
            number_axis(column.label())
        };
        axis.fitted_to(self.all.iter().filter_map(|one| one.drawn(column)).map(plotted_value))
    }

    /// The text alternative of a chart: the lowest and the highest value.
    fn summary(&self, column: Column) -> String {
        let mut values = Vec::from_iter(self.all.iter().filter_map(|one| one.value(column.metric)));
        sort_by_number(&mut values, |value| *value);
        let range = match values.first().zip(values.last()) {
            Some((low, high)) => range_text([low, high].map(|value| column.format(*value))),
            None => "see the table".to_owned(),
        };
        format!("{}: {range}.", capitalised(&column.label()))
    }

    fn tooltip(&self, one: &Alternative, columns: [Column; 2]) -> String {
        let results = columns.map(|column| format!("{}: {}", column.label(), one.cell(column)));
        format!("{}\n{}", name_of(&self.keys, one), results.join("\n"))
    }
}

impl Alternative {
    fn drawn(&self, column: Column) -> Option<Estimate> {
        self.estimate(column.metric).filter(|estimate| estimate.value.is_finite())
    }
}

impl<'a> Layout<'a> {
    fn new(of: &'a Alternatives<'a>) -> Layout<'a> {
        let knobs = knobs(of);
        let x = knobs.first().copied().filter(|x| of.simulated().all(|one| x.applies_to(one)));
        let is_knob = |key: &Key| knobs.iter().any(|knob| knob.name == key.name);
        let mut panels = Vec::from_iter(of.keys.iter().filter(|key| !is_knob(key)));
        panels.sort_by_key(|key| {
            (key.is_numeric, key.name != "topology", std::cmp::Reverse(key.values.len()))
        });
        let colour = (!panels.is_empty()).then(|| panels.remove(0));

        let mut lines = Vec::new();
        let max_lines = if knobs.is_empty() { MAX_POINTS } else { MAX_GROUPS };
        for panel in grouped(of.simulated(), &panels).into_iter().take(MAX_GROUPS) {
            lines.extend(grouped(panel, colour.as_slice()).into_iter().take(max_lines));
        }
        let stride = lines.iter().map(Vec::len).sum::<usize>().div_ceil(MAX_POINTS);
        for line in &mut lines {
            if let Some(knob) = knobs.iter().find(|knob| knob.applies_to(line[0])) {
                sort_by_number(line, |one| knob.number(one));
                *line = line.iter().copied().step_by(stride).collect();
            }
        }
        Layout { of, knobs, x, colour, panels, lines }
    }

    /// The name of the colour. Bars have names of their own, so those of one kind share it.
    fn group(&self, one: &Alternative) -> String {
        let name = name_of(self.colour, one);
        match self.colour.map(|key| key.name.as_str()) {
            Some(_) if !self.knobs.is_empty() => name,
            Some("detector" | "latency") => name.split(' ').take(1).collect(),
            _ => one.topology.to_owned(),
        }
    }

    fn panel(&self, one: &Alternative) -> String {
        name_of(self.panels.iter().copied(), one)
    }

    fn chart(&self, column: Column) -> Chart {
        // The title names it.
        let axis = NumberAxis { label: String::new(), ..self.of.axis(column) };
        let drawing = match self.x {
            Some(x) => Drawing::Curves {
                x: x.axis(),
                y: axis,
                curves: self.lines.iter().map(|line| self.curve(line, x, column)).collect(),
                vertical_lines: Vec::new(),
            },
            None => Drawing::ErrorBars {
                x: axis,
                bars: self.lines.iter().flatten().filter_map(|one| self.bar(one, column)).collect(),
            },
        };
        self.titled(capitalised(&column.label()), column, drawing)
    }

    fn curve(&self, line: &[&Alternative], x: &Key, column: Column) -> Curve {
        let point = |one: &&Alternative| Some((x.number(one), one.drawn(column)?));
        let problems = line.iter().filter(|one| one.problem.is_some()).filter_map(point);
        Curve {
            panel: self.panel(line[0]),
            problems: problems.map(|(x, y)| [x, plotted_value(y)].map(round_for_chart)).collect(),
            ..curve_through(self.group(line[0]), line.iter().filter_map(point))
        }
    }

    fn bar(&self, one: &Alternative, column: Column) -> Option<ErrorBar> {
        let mark = one.problem.map_or(String::new(), |problem| format!(" ({})", problem.mark));
        let name = name_of(self.colour.into_iter().chain(self.knobs.iter().copied()), one);
        Some(ErrorBar {
            panel: self.panel(one),
            ..error_bar(name + &mark, self.group(one), one.drawn(column)?)
        })
    }

    fn trade_off(&self, detection: Column) -> Chart {
        let wrong = FALSE_POSITIVES;
        let label_keys = match &self.knobs[..] {
            [] => self.colour.as_slice(),
            _ if self.of.all.len() > MAX_GROUPS => &[],
            knobs => knobs,
        };
        let point = |one: &&Alternative| {
            let (x, y) = (one.drawn(detection)?, one.drawn(wrong)?);
            Some(ScatterPoint {
                x: round_for_chart(x.value),
                x_range: finite_interval(x.interval),
                y: round_for_chart(plotted_value(y)),
                y_range: finite_interval(y.interval).filter(|_| !is_bound(y)),
                is_bound: is_bound(y),
                group: self.group(one),
                panel: self.panel(one),
                tooltip: self.of.tooltip(one, [detection, wrong]),
                is_on_line: self.knobs.iter().any(|knob| knob.applies_to(one)),
                has_problem: one.problem.is_some(),
                label: name_of(label_keys.iter().copied(), one),
            })
        };
        let points = self.lines.iter().flatten().filter_map(point).collect();
        let drawing =
            Drawing::Points { x: self.of.axis(detection), y: self.of.axis(wrong), points };
        self.titled("False positives against detection time".to_owned(), wrong, drawing)
    }

    fn titled(&self, mut title: String, column: Column, drawing: Drawing) -> Chart {
        let (drawn, all) = (self.lines.iter().flatten().count(), self.of.simulated().count());
        if drawn < all {
            title += &format!(" ({drawn} of {all} {}s)", self.of.noun);
        }
        Chart { title, summary: self.of.summary(column), drawing }
    }
}

/// The number that suits the x axis best, and those that take its place where it does not apply.
fn knobs<'a>(of: &'a Alternatives<'_>) -> Vec<&'a Key> {
    let mut numbers = Vec::from_iter(of.keys.iter().filter(|key| key.is_numeric));
    // The interval is read best as a line for each value.
    numbers.sort_by_key(|key| (key.name != "interval", key.values.len(), key.name == "timeout"));

    let mut knobs: Vec<&Key> = Vec::new();
    for key in numbers.into_iter().rev() {
        let mut rows = of.all.iter().filter(|one| key.applies_to(one));
        if !rows.any(|one| knobs.iter().any(|knob| knob.applies_to(one))) {
            knobs.push(key);
        }
    }
    knobs
}

/// The rows with the same values of these keys, in the order of their first rows.
fn grouped<'a>(
    rows: impl IntoIterator<Item = &'a Alternative>,
    keys: &[&Key],
) -> Vec<Vec<&'a Alternative>> {
    let mut groups: Vec<Vec<&Alternative>> = Vec::new();
    for row in rows {
        match groups
            .iter_mut()
            .find(|group| keys.iter().all(|key| key.label(group[0]) == key.label(row)))
        {
            Some(group) => group.push(row),
            None => groups.push(vec![row]),
        }
    }
    groups
}
