//! The charts of alternatives follow one rule: a number is the x axis, a kind is the colour, and
//! further keys make panels.

use super::columns::{BUSIEST, Column, DETECTION, FAILED_REQUESTS, MESSAGES};
use super::keys::name_of;
use super::{Alternative, Alternatives, Key, Style, capitalised};
use crate::answers::charts::{
    curve_through, error_bar, finite_interval, is_bound, number_axis, plotted_value,
    round_for_chart, time_axis,
};
use crate::answers::formats::chart::{
    CategoryAxis, Chart, Curve, Drawing, ErrorBar, HeatmapCell, NumberAxis, ScatterPoint,
};
use crate::base::statistics::Estimate;
use crate::base::units::numbers::sort_by_number;

/// More lines or panels cannot be told apart, and more labels would overlap.
const MAX_GROUPS: usize = 12;
/// More points would make the page large and slow.
const MAX_POINTS: usize = 1000;
/// A larger grid has no room for its numbers.
const MAX_GRID_VALUES: usize = 24;

/// What each key becomes in a chart.
struct Layout<'a> {
    of: &'a Alternatives,
    /// Without a number, each alternative is a bar.
    x: Option<&'a Key>,
    colour: Option<&'a Key>,
    panels: Vec<&'a Key>,
    /// The alternatives of each line in each panel, along the x axis.
    lines: Vec<Vec<&'a Alternative>>,
}

impl Alternatives {
    /// False positives, detection time, their trade-off, and messages. Clients come first.
    pub(super) fn charts(&self) -> Vec<Chart> {
        let layout = Layout::new(self);
        let busiest = Column { heading: "messages per s at the busiest node", ..BUSIEST };
        let mut charts =
            Vec::from_iter(self.common(&FAILED_REQUESTS).map(|failed| layout.chart(failed)));
        charts.extend([
            layout.chart(self.false_positives()),
            layout.chart(DETECTION),
            self.trade_off(DETECTION),
            layout.chart(MESSAGES),
            layout.chart(busiest),
        ]);
        charts
    }

    /// The trade-off between detection time and false positives.
    pub(in crate::answers) fn trade_off(&self, detection: Column) -> Chart {
        Layout::new(self).trade_off(detection)
    }

    /// The false positives over two numbers, such as interval and timeout.
    pub(super) fn grid(&self) -> Option<Chart> {
        let [down, across] = &self.keys[..] else { return None };
        if !self.keys.iter().all(|key| key.is_numeric && key.values.len() <= MAX_GRID_VALUES) {
            return None;
        }

        let wrong = self.false_positives();
        let cell = |one: &Alternative| {
            let estimate = one.drawn(wrong)?;
            let [row, column] = [down, across]
                .map(|key| key.values.iter().position(|value| value == key.label(one)));
            // An upper limit would look worse than a small value next to it.
            let text =
                if is_bound(estimate) { "none".to_owned() } else { one.cell(wrong, Style::Value) };
            Some(HeatmapCell {
                row: row?,
                column: column?,
                value: round_for_chart(plotted_value(estimate)),
                text: if one.problem.is_some() { text + "*" } else { text },
                is_bound: is_bound(estimate),
                tooltip: self.tooltip(one, [DETECTION, wrong]),
            })
        };
        let cells = self.all.iter().filter_map(cell).collect();
        let [y, x] = [down, across]
            .map(|key| CategoryAxis { label: key.name.clone(), categories: key.values.clone() });
        let legend = self.problems().next().map_or("", |_| "; * does not work");
        Some(Chart {
            title: format!("The grid of {} and {}{legend}", y.label, x.label),
            summary: self.summary(wrong),
            drawing: Drawing::Heatmap { x, y, colour: self.axis(wrong), cells },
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

    fn summary(&self, column: Column) -> String {
        format!(
            "{}: {}.",
            capitalised(&column.label()),
            self.range(column).as_deref().unwrap_or("see the table")
        )
    }

    fn tooltip(&self, one: &Alternative, columns: [Column; 2]) -> String {
        let results = columns
            .map(|column| format!("{}: {}", column.label(), one.cell(column, Style::Interval)));
        format!("{}\n{}", name_of(&self.keys, one), results.join("\n"))
    }
}

impl Alternative {
    fn drawn(&self, column: Column) -> Option<Estimate> {
        self.estimate(column.metric).filter(|estimate| estimate.value.is_finite())
    }
}

impl<'a> Layout<'a> {
    fn new(of: &'a Alternatives) -> Layout<'a> {
        // The interval is read best as a line for each value.
        let numbers = of.keys.iter().filter(|key| key.is_numeric);
        let x = numbers
            .max_by_key(|key| (key.name != "interval", key.values.len(), key.name == "timeout"));
        let mut panels =
            Vec::from_iter(of.keys.iter().filter(|key| x.is_none_or(|x| x.name != key.name)));
        panels.sort_by_key(|key| {
            (key.is_numeric, key.name != "topology", std::cmp::Reverse(key.values.len()))
        });
        let colour = (!panels.is_empty()).then(|| panels.remove(0));

        let mut lines = Vec::new();
        for panel in grouped(&of.all, &panels).into_iter().take(MAX_GROUPS) {
            lines.extend(grouped(panel, colour.as_slice()).into_iter().take(if x.is_some() {
                MAX_GROUPS
            } else {
                MAX_POINTS
            }));
        }
        if let Some(x) = x {
            let stride = lines.iter().map(Vec::len).sum::<usize>().div_ceil(MAX_POINTS);
            for line in &mut lines {
                sort_by_number(line, |one| x.number(one));
                *line = line.iter().copied().step_by(stride).collect();
            }
        }
        Layout { of, x, colour, panels, lines }
    }

    /// The name of the colour. Bars have names of their own, so those of one kind share it.
    fn group(&self, one: &Alternative) -> String {
        let name = name_of(self.colour, one);
        match self.colour.map(|key| key.name.as_str()) {
            Some(_) if self.x.is_some() => name,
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
        Some(ErrorBar {
            panel: self.panel(one),
            ..error_bar(name_of(self.colour, one) + &mark, self.group(one), one.drawn(column)?)
        })
    }

    fn trade_off(&self, detection: Column) -> Chart {
        let wrong = self.of.false_positives();
        let has_labels = self.x.is_none() || self.of.all.len() <= MAX_GROUPS;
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
                is_on_line: self.x.is_some(),
                has_problem: one.problem.is_some(),
                label: name_of(self.x.or(self.colour).filter(|_| has_labels), one),
            })
        };
        let points = self.lines.iter().flatten().filter_map(point).collect();
        let drawing =
            Drawing::Points { x: self.of.axis(detection), y: self.of.axis(wrong), points };
        self.titled("False positives against detection time".to_owned(), wrong, drawing)
    }

    fn titled(&self, mut title: String, column: Column, drawing: Drawing) -> Chart {
        let (drawn, all) = (self.lines.iter().flatten().count(), self.of.all.len());
        if drawn < all {
            title += &format!(" ({drawn} of {all} {}s)", self.of.noun);
        }
        Chart { title, summary: self.of.summary(column), drawing }
    }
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
