//! The charts of alternatives follow one rule: a number is the x axis, a kind is the colour, and
//! further keys make panels. The trade-off differs: there each design is a curve along its timeouts.

use hbsim_base::statistics::Estimate;
use hbsim_base::units::{short_duration, sort_by_number};
use hbsim_report::chart::{
    CategoryAxis, Chart, Curve, Drawing, ErrorBar, HeatmapCell, Mark, NumberAxis,
};

use super::columns::{BUSIEST, Column, DETECTION, FAILED_REQUESTS, FALSE_POSITIVES, MESSAGES};
use super::keys::name_of;
use super::{Alternative, Alternatives, Key};
use crate::answers::charts::{
    finite_interval, interval_ends, number_axis, round_for_chart, time_axis, upper_bound,
};
use crate::answers::setup::range_text;

/// More lines or panels cannot be told apart.
const MAX_GROUPS: usize = 12;
/// With more curves, the labels of their points would overlap.
const MAX_LABELLED_CURVES: usize = 4;
/// More points would make the page large and slow.
const MAX_POINTS: usize = 1000;
/// A larger grid has no room for its numbers.
const MAX_GRID_VALUES: usize = 24;

/// A node with this share of all messages needs no chart of its own.
const NEARLY_ALL: f64 = 0.85;

/// What is drawn unless the user chooses, with the names of these charts.
pub(super) const COLUMNS: [(&str, Column); 6] = [
    ("failed-requests", FAILED_REQUESTS[0]),
    ("failed-requests", FAILED_REQUESTS[1]),
    ("false-positives", FALSE_POSITIVES),
    ("detection", DETECTION),
    ("messages", MESSAGES),
    ("busiest-node", BUSIEST),
];

/// What each key becomes in a chart.
struct Layout<'a> {
    of: &'a Alternatives<'a>,
    /// The numbers that change along the lines. No alternative has more than one of them, as with
    /// the timeout of one detector and the threshold of another.
    knobs: Vec<&'a Key>,
    /// The knob that all alternatives have. Without one, each alternative is a bar.
    x: Option<&'a Key>,
    /// The keys that tell the lines of a panel apart.
    colour: Vec<&'a Key>,
    panels: Vec<&'a Key>,
    /// The alternatives of each line in each panel, along the x axis.
    lines: Vec<Vec<&'a Alternative>>,
}

impl Alternatives<'_> {
    /// A chart for each chosen metric. Otherwise the trade-off, clients, false positives, detection
    /// time and messages.
    pub(super) fn charts(&self) -> Vec<Chart> {
        let trade_off = self.trade_off(DETECTION).filter(|_| self.chosen.is_empty());
        trade_off.into_iter().chain(Layout::new(self, knobs(self, |_| false)).charts()).collect()
    }

    /// The same without the trade-off, and with a bar for each alternative.
    pub(in crate::answers) fn bar_charts(&self) -> Vec<Chart> {
        Layout { x: None, ..Layout::new(self, knobs(self, |_| false)) }.charts()
    }

    /// False positives against detection time, if there are both.
    pub(in crate::answers) fn trade_off(&self, detection: Column) -> Option<Chart> {
        let has_detections = self.all.iter().any(|one| one.drawn(detection).is_some());
        if !has_detections || !self.has_any(FALSE_POSITIVES.metric) {
            return None;
        }
        let mut layout = Layout::new(self, knobs(self, Key::is_timeout));
        // Designs are compared best in one picture.
        if layout.lines.len() <= MAX_GROUPS {
            layout.colour.append(&mut layout.panels);
        }
        Some(layout.trade_off(detection))
    }

    /// The false positives or the first chosen metric over two numbers, such as interval and
    /// timeout.
    pub(super) fn grid(&self) -> Option<Chart> {
        let [down, across] = &self.keys[..] else { return None };
        if !self.keys.iter().all(|key| key.is_numeric && key.values.len() <= MAX_GRID_VALUES) {
            return None;
        }

        let shown =
            self.chosen.first().map_or(FALSE_POSITIVES, |metric| Column::for_chart(*metric));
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
                value: round_for_chart(estimate.value),
                text: if one.finding.is_some() { text + "*" } else { text },
                tooltip: self.tooltip(one, &[DETECTION, shown]),
            })
        };
        let cells = Vec::from_iter(self.all.iter().filter_map(cell));
        let [y, x] = [down, across]
            .map(|key| CategoryAxis { label: key.name.clone(), categories: key.values.clone() });
        let marks = Vec::from_iter(self.findings().iter().map(|finding| finding.mark()));
        let mut colour = self.axis(shown);
        if !marks.is_empty() {
            colour.label += &format!("; * means {}", marks.join(" or "));
        }
        Some(Chart::new(
            "heat-map",
            format!("{} by {} and {}", shown.title(), y.label, x.label),
            self.summary(shown),
            Drawing::Heatmap { x, y, colour, cells },
        ))
    }

    /// It is logarithmic if the values need that.
    fn axis(&self, column: Column) -> NumberAxis {
        let axis = if column.metric.is_duration() {
            time_axis(column.label())
        } else {
            number_axis(column.label())
        };
        axis.fitted_to(self.all.iter().filter_map(|one| one.drawn(column)).map(|one| one.value))
    }

    /// The text alternative of a chart: the lowest and the highest value.
    fn summary(&self, column: Column) -> String {
        let mut values = Vec::from_iter(self.all.iter().filter_map(|one| one.value(column.metric)));
        sort_by_number(&mut values, |value| *value);
        let range = match values.first().zip(values.last()) {
            Some((low, high)) => range_text([low, high].map(|value| column.format(*value))),
            None => "see the table".to_owned(),
        };
        format!("{}: {range}.", column.title())
    }

    fn tooltip(&self, one: &Alternative, columns: &[Column]) -> String {
        let mut text = name_of(&self.keys, one);
        for column in columns {
            text += &format!("\n{}: {}", column.label(), one.cell(*column));
        }
        text
    }
}

impl Alternative {
    /// For a comparison in which the timeout is no key.
    fn timeout_text(&self) -> String {
        match self.timeout {
            Some(timeout) => format!("timeout {}", short_duration(timeout.seconds())),
            None => "learned timeout".to_owned(),
        }
    }

    fn drawn(&self, column: Column) -> Option<Estimate> {
        self.estimate(column.metric).filter(|estimate| estimate.value.is_finite())
    }
}

impl<'a> Layout<'a> {
    fn new(of: &'a Alternatives<'a>, knobs: Vec<&'a Key>) -> Layout<'a> {
        let x = knobs.first().copied().filter(|x| of.simulated().all(|one| x.applies_to(one)));
        let is_knob = |key: &Key| knobs.iter().any(|knob| knob.name == key.name);
        let mut panels = Vec::from_iter(of.keys.iter().filter(|key| !is_knob(key)));
        panels.sort_by_key(|key| {
            (key.is_numeric, key.name != "topology", std::cmp::Reverse(key.values.len()))
        });
        let colour = Vec::from_iter(panels.drain(..panels.len().min(1)));

        let mut lines = Vec::new();
        let max_lines = if knobs.is_empty() { MAX_POINTS } else { MAX_GROUPS };
        for panel in spread(grouped(of.simulated(), &panels), MAX_GROUPS) {
            lines.extend(spread(grouped(panel, &colour), max_lines));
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

    /// The name of a line. Where it is the only one, that is its topology.
    fn design(&self, one: &Alternative) -> String {
        match name_of(self.colour.iter().copied(), one) {
            name if name.is_empty() => one.topology.to_owned(),
            name => name,
        }
    }

    /// The name of the colour of a bar. Bars have names of their own, so those of one kind share it.
    fn group(&self, one: &Alternative) -> String {
        match self.colour.first().map(|key| key.name.as_str()) {
            Some(_) if !self.knobs.is_empty() => self.design(one),
            Some("detector" | "latency") => self.design(one).split(' ').take(1).collect(),
            _ => one.topology.to_owned(),
        }
    }

    fn panel(&self, one: &Alternative) -> String {
        name_of(self.panels.iter().copied(), one)
    }

    fn charts(&self) -> Vec<Chart> {
        let of = self.of;
        if !of.chosen.is_empty() {
            return of.chosen.iter().map(|metric| self.chart(Column::for_chart(*metric))).collect();
        }
        let columns = of.common(&FAILED_REQUESTS).into_iter();
        let mut charts = Vec::from_iter(
            columns.chain([FALSE_POSITIVES, DETECTION, MESSAGES]).map(|column| self.chart(column)),
        );
        let is_spread = |one: &Alternative| {
            one.value(BUSIEST.metric) < one.value(MESSAGES.metric).map(|all| NEARLY_ALL * all)
        };
        if of.all.iter().any(is_spread) {
            charts.push(self.chart(BUSIEST));
        }
        charts
    }

    fn chart(&self, column: Column) -> Chart {
        let usual = COLUMNS.iter().find(|(_, usual)| *usual == column && self.of.chosen.is_empty());
        let name = usual.map_or(column.metric.name(), |(name, _)| name);
        let title = column.title();
        let values = Vec::from_iter(self.of.all.iter().filter_map(|one| one.drawn(column)));
        if values.is_empty() {
            return Chart::sentence(name, format!("{title}: no value."));
        } else if values.iter().all(|estimate| estimate.value == 0.0) {
            let limit = match values.into_iter().map(upper_bound).fold(0.0, f64::max) {
                0.0 => String::new(),
                limit => format!(", with a 95 % upper limit of {}", column.format(limit)),
            };
            return Chart::sentence(name, format!("{title}: always zero{limit}."));
        }

        let axis = self.of.axis(column);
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
        self.titled(name, title, &[column], drawing)
    }

    fn curve(&self, line: &[&Alternative], x: &Key, column: Column) -> Curve {
        let (mut marks, mut band) = (Vec::new(), Vec::new());
        for one in line {
            let Some(y) = one.drawn(column) else { continue };
            let mark = self.mark(one, x.number(one), y, &[column]);
            band.extend(finite_interval(y.interval).map(|[low, high]| [mark.x, low, high]));
            // The band shows the intervals.
            marks.push(Mark { y_range: None, ..mark });
        }
        Curve { band, ..self.curve_through(line[0], marks) }
    }

    fn mark(&self, one: &Alternative, x: f64, y: Estimate, columns: &[Column]) -> Mark {
        Mark {
            x: round_for_chart(x),
            y: round_for_chart(y.value),
            y_range: finite_interval(y.interval),

            finding: one.finding.map(|finding| finding.mark().to_owned()),
            tooltip: self.of.tooltip(one, columns),
            ..Mark::default()
        }
    }

    fn curve_through(&self, first: &Alternative, marks: Vec<Mark>) -> Curve {
        let points = marks.iter().map(|mark| [mark.x, mark.y]).collect();
        Curve {
            name: self.design(first),
            panel: self.panel(first),
            points,
            marks,
            ..Curve::default()
        }
    }

    fn bar(&self, one: &Alternative, column: Column) -> Option<ErrorBar> {
        let mark = one.finding.map_or(String::new(), |finding| format!(" ({})", finding.mark()));
        let name = name_of(self.colour.iter().chain(&self.knobs).copied(), one);
        let estimate = one.drawn(column)?;
        let [low, high] = interval_ends(estimate.interval);
        Some(ErrorBar {
            name: name + &mark,
            group: self.group(one),
            panel: self.panel(one),
            value: round_for_chart(estimate.value),
            low,
            high,
        })
    }

    fn trade_off(&self, detection: Column) -> Chart {
        let wrong = FALSE_POSITIVES;
        // A single point among curves, such as the scenario's own setting, takes little room.
        let curve_count =
            self.lines.iter().filter(|line| line.len() > 1 || self.knobs.is_empty()).count();
        let is_crowded = curve_count > MAX_LABELLED_CURVES;
        let label = |one: &Alternative| match &self.knobs[..] {
            // Many single points are told apart faster by their names than by a legend.
            [] if is_crowded => self.design(one),
            [] => one.timeout_text(),
            _ if is_crowded => String::new(),
            // The axis names it.
            [knob] if knob.is_timeout() => knob.label(one).to_owned(),
            knobs => name_of(knobs.iter().copied(), one),
        };

        let mut curves = Vec::new();
        for line in &self.lines {
            let mut marks = Vec::new();
            for one in line {
                if let (Some(x), Some(y)) = (one.drawn(detection), one.drawn(wrong)) {
                    let mut mark = self.mark(one, x.value, y, &[detection, wrong]);
                    if self.knobs.is_empty() {
                        mark.tooltip += &format!("\n{}", one.timeout_text());
                    }
                    marks.push(Mark {
                        x_range: finite_interval(x.interval),
                        label: label(one),
                        ..mark
                    });
                }
            }
            if !marks.is_empty() {
                curves.push(self.curve_through(line[0], marks));
            }
        }

        let [mut x, y] = [detection, wrong].map(|column| self.of.axis(column));
        if let [knob] = &self.knobs[..]
            && knob.is_timeout()
        {
            x.label += &format!(", with a point for each {}", knob.name);
        }
        self.titled(
            "trade-off",
            "False positives against detection time".to_owned(),
            &[detection, wrong],
            Drawing::Curves { x, y, curves, vertical_lines: Vec::new() },
        )
    }

    /// The title says if something is left out, because it lacks a value or there is no room.
    fn titled(&self, name: &str, mut title: String, columns: &[Column], drawing: Drawing) -> Chart {
        let has_values = |one: &&&Alternative| columns.iter().all(|all| one.drawn(*all).is_some());
        let drawn = self.lines.iter().flatten().filter(has_values).count();
        let all = self.of.simulated().count();
        let mut subtitle = String::new();
        if drawn < all {
            title += &format!(" ({drawn} of {all} {}s)", self.of.noun);
            // The user may replace the title.
            subtitle = format!("Not all {}s are drawn.", self.of.noun);
        }
        let summaries = Vec::from_iter(columns.iter().map(|column| self.of.summary(*column)));
        Chart { subtitle, ..Chart::new(name, title, summaries.join(" "), drawing) }
    }
}

/// The number that suits the x axis best, and those that take its place where it does not apply.
fn knobs<'a>(of: &'a Alternatives<'_>, is_preferred: fn(&Key) -> bool) -> Vec<&'a Key> {
    let mut numbers = Vec::from_iter(of.keys.iter().filter(|key| key.is_numeric));
    // The interval is read best as a line for each value.
    numbers.sort_by_key(|key| {
        (is_preferred(key), key.name != "interval", key.values.len(), key.name == "timeout")
    });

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

/// At most `count` of these groups, evenly spaced from the first to the last.
fn spread<T: Clone>(groups: Vec<T>, count: usize) -> Vec<T> {
    if groups.len() <= count {
        return groups;
    }
    (0..count).map(|number| groups[number * (groups.len() - 1) / (count - 1)].clone()).collect()
}
