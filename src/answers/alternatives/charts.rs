//! The charts of alternatives follow one rule: a number is the x axis, a kind is the colour, and
//! further keys make panels. The trade-off differs: there each design is a curve along its
//! timeouts.
//!
//! An *alternative* is a row of the table, and a *key* is something in which the rows differ. Take
//! a sweep over 5 timeouts, 2 topologies and 3 rates of loss. The timeout is the number with most
//! values, so it becomes the x axis. The topology is a word, so it becomes the colour. The loss
//! remains, and makes 3 *panels*: small charts with 2 *lines* of 5 alternatives each. A [`Layout`]
//! holds these decisions.
//!
//! The *trade-off* is the chart of false positives against detection time. A *design* is what the
//! alternatives of one line have in common, such as `gossip`.
//!
//! The *varied keys* are the numbers that change along the lines. They decide what is drawn:
//!
//! | varied keys                  | [`Shape`] for one metric | a design in the trade-off |
//! |------------------------------|--------------------------|---------------------------|
//! | the best applies to all rows | curves along that key    | a curve                   |
//! | it only applies to some rows | bars                     | a curve                   |
//! | none, as no key is a number  | bars                     | a single point            |

use std::cmp::Reverse;

use hbsim_base::statistics::Estimate;
use hbsim_base::units::sort_by_number;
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

/// If the busiest node has this share of all messages, its chart would repeat that of the messages.
const NEARLY_ALL: f64 = 0.85;

/// For [`Layout::new`], if no key needs to vary along the lines more than another.
const NO_PREFERRED_KEY: fn(&Key) -> bool = |_| false;

/// What is drawn unless the user chooses, with the names of these charts.
pub(super) const COLUMNS: [(&str, Column); 6] = [
    ("failed-requests", FAILED_REQUESTS[0]),
    ("failed-requests", FAILED_REQUESTS[1]),
    ("false-positives", FALSE_POSITIVES),
    ("detection", DETECTION),
    ("messages", MESSAGES),
    ("busiest-node", BUSIEST),
];

/// A chart for each chosen metric. Without a choice: the trade-off, clients, false positives,
/// detection time and messages. A heat map follows if two numbers were swept.
pub(super) fn all(table: &Alternatives<'_>) -> Vec<Chart> {
    let mut charts = Vec::new();
    let has_detections = table.all.iter().any(|one| one.finite_estimate(DETECTION).is_some());
    if table.chosen.is_empty() && has_detections && table.has_any(FALSE_POSITIVES.metric) {
        charts.push(Layout::for_trade_off(table).trade_off());
    }
    let layout = Layout::new(table, NO_PREFERRED_KEY);
    charts.extend(layout.charts(layout.best_shape()));
    charts.extend(heat_map(table));
    charts
}

/// The charts of single metrics, with a bar for each alternative.
pub(in crate::answers) fn bar_charts(table: &Alternatives<'_>) -> Vec<Chart> {
    Layout::new(table, NO_PREFERRED_KEY).charts(Shape::Bars)
}

/// The false positives or the first chosen metric over two numbers, such as interval and
/// timeout.
fn heat_map(table: &Alternatives<'_>) -> Option<Chart> {
    let [down, across] = &table.keys[..] else { return None };
    if !table.keys.iter().all(|key| key.is_numeric && key.values.len() <= MAX_GRID_VALUES) {
        return None;
    }

    let coloured =
        table.chosen.first().map_or(FALSE_POSITIVES, |metric| Column::for_chart(*metric));
    if !table.has_any(coloured.metric) {
        return None;
    }

    let mut cells = Vec::new();
    for one in &table.all {
        if let Some(estimate) = one.finite_estimate(coloured)
            && let Some(row) = down.index_of(one)
            && let Some(column) = across.index_of(one)
        {
            let text = coloured.format(estimate.value);
            cells.push(HeatmapCell {
                row,
                column,
                value: round_for_chart(estimate.value),
                text: if one.finding.is_some() { text + "*" } else { text },
                tooltip: tooltip(table, one, &[DETECTION, coloured]),
            });
        }
    }

    let [y, x] = [down, across]
        .map(|key| CategoryAxis { label: key.name.clone(), categories: key.values.clone() });
    let marks = Vec::from_iter(table.findings().iter().map(|finding| finding.mark()));
    let mut colour = axis(table, coloured);
    if !marks.is_empty() {
        colour.label += &format!("; * means {}", marks.join(" or "));
    }
    Some(Chart::new(
        "heat-map",
        format!("{} by {} and {}", coloured.title(), y.label, x.label),
        text_alternative(table, coloured),
        Drawing::Heatmap { x, y, colour, cells },
    ))
}

/// The axis of a metric. It is logarithmic if the values need that.
fn axis(table: &Alternatives<'_>, column: Column) -> NumberAxis {
    let axis = if column.metric.is_duration() {
        time_axis(column.label())
    } else {
        number_axis(column.label())
    };
    axis.fitted_to(
        table.all.iter().filter_map(|one| one.finite_estimate(column)).map(|one| one.value),
    )
}

/// The text alternative of a chart: the lowest and the highest value.
fn text_alternative(table: &Alternatives<'_>, column: Column) -> String {
    let mut values = Vec::from_iter(table.all.iter().filter_map(|one| one.value(column.metric)));
    sort_by_number(&mut values, |value| *value);
    let range = match values.first().zip(values.last()) {
        Some((low, high)) => range_text(*low, *high, |value| column.format(value)),
        None => "see the table".to_owned(),
    };
    format!("{}: {range}.", column.title())
}

fn tooltip(table: &Alternatives<'_>, one: &Alternative, columns: &[Column]) -> String {
    let mut text = name_of(&table.keys, one);
    for column in columns {
        text += &format!("\n{}: {}", column.label(), one.cell(*column));
    }
    text
}

/// How the chart of one metric draws the alternatives.
#[derive(Clone, Copy)]
enum Shape<'a> {
    /// A curve for each line, with this key as the x axis.
    Curves(&'a Key),
    /// A bar for each alternative.
    Bars,
}

/// What each key becomes in a chart.
struct Layout<'a> {
    table: &'a Alternatives<'a>,
    /// The numbers that change along the lines, with the best first. No alternative has more than
    /// one of them, as with the timeout of one detector and the threshold of another.
    varied_keys: Vec<&'a Key>,
    /// The keys that tell the lines of a panel apart.
    colour: Vec<&'a Key>,
    /// The keys that tell the panels apart.
    panels: Vec<&'a Key>,
    /// The alternatives of each line in each panel, along the x axis.
    lines: Vec<Vec<&'a Alternative>>,
}

impl<'a> Layout<'a> {
    /// `is_preferred` says which keys should vary along the lines, if there is a choice.
    fn new(table: &'a Alternatives<'a>, is_preferred: fn(&Key) -> bool) -> Layout<'a> {
        let varied_keys = varied_keys(table, is_preferred);

        // The best key for the colour comes first. A word wins over a number; then the topology
        // over other words; then the key with most values.
        let mut others = Vec::from_iter(&table.keys);
        others.retain(|key| varied_keys.iter().all(|varied| varied.name != key.name));
        others.sort_by_key(|key| {
            Reverse((!key.is_numeric, key.name == "topology", key.values.len()))
        });

        // The best one becomes the colour, and the rest make panels.
        let colour = if others.is_empty() { Vec::new() } else { vec![others.remove(0)] };
        let panels = others;

        let lines = split_into_lines(table, &panels, &colour, &varied_keys);
        Layout { table, varied_keys, colour, panels, lines }
    }

    /// Designs are compared best in one picture, so this has no panels unless it has many lines.
    fn for_trade_off(table: &'a Alternatives<'a>) -> Layout<'a> {
        let layout = Layout::new(table, Key::is_timeout);
        if layout.lines.len() > MAX_GROUPS {
            return layout;
        }
        // The lines stay valid, because they are split by the colour and by the panels alike.
        Layout { colour: [layout.colour, layout.panels].concat(), panels: Vec::new(), ..layout }
    }

    fn best_shape(&self) -> Shape<'a> {
        match self.varied_keys.first() {
            Some(x) if self.table.simulated().all(|one| x.applies_to(one)) => Shape::Curves(x),
            _ => Shape::Bars,
        }
    }

    /// Whether no number varies, so that each line is a single point.
    fn has_single_points(&self) -> bool {
        self.varied_keys.is_empty()
    }

    /// The only varied key, if that is a timeout.
    fn varied_timeout(&self) -> Option<&Key> {
        match self.varied_keys[..] {
            [only] if only.is_timeout() => Some(only),
            _ => None,
        }
    }

    /// The name of a line. Where it is the only one, that is its topology.
    fn design(&self, one: &Alternative) -> String {
        match name_of(self.colour.iter().copied(), one) {
            name if name.is_empty() => one.topology.to_owned(),
            name => name,
        }
    }

    /// The group that gives a bar its colour: its design if a number varies, or else its kind of
    /// detector or latency if that is compared, or else its topology. Bars have labels, so several
    /// can share a colour.
    fn group(&self, one: &Alternative) -> String {
        match self.colour.first().map(|key| key.name.as_str()) {
            Some(_) if !self.has_single_points() => self.design(one),
            Some("detector" | "latency") => kind_in(&self.design(one)),
            _ => one.topology.to_owned(),
        }
    }

    fn panel(&self, one: &Alternative) -> String {
        name_of(self.panels.iter().copied(), one)
    }

    /// A chart for each chosen metric, or else for each of the usual ones.
    fn charts(&self, shape: Shape<'_>) -> Vec<Chart> {
        let table = self.table;
        if !table.chosen.is_empty() {
            return table
                .chosen
                .iter()
                .map(|metric| self.chart(Column::for_chart(*metric), shape))
                .collect();
        }

        let mut columns = Vec::from_iter(table.first_in_all_rows(&FAILED_REQUESTS));
        columns.extend([FALSE_POSITIVES, DETECTION, MESSAGES]);
        // Whether the messages are spread over several nodes, instead of all passing through one.
        let spreads_messages = |one: &Alternative| {
            let Some(all) = one.value(MESSAGES.metric) else { return false };
            one.value(BUSIEST.metric).is_none_or(|busiest| busiest < NEARLY_ALL * all)
        };
        if table.all.iter().any(spreads_messages) {
            columns.push(BUSIEST);
        }
        columns.into_iter().map(|column| self.chart(column, shape)).collect()
    }

    /// The chart of one metric.
    fn chart(&self, column: Column, shape: Shape<'_>) -> Chart {
        let usual =
            COLUMNS.iter().find(|(_, usual)| *usual == column && self.table.chosen.is_empty());
        let name = usual.map_or(column.metric.name(), |(name, _)| name);
        let title = column.title();

        // If there is nothing to see, a sentence takes the place of the chart.
        let values =
            Vec::from_iter(self.table.all.iter().filter_map(|one| one.finite_estimate(column)));
        if values.is_empty() {
            return Chart::sentence(name, format!("{title}: no value."));
        }
        if values.iter().all(|estimate| estimate.value == 0.0) {
            let limit = match values.into_iter().map(upper_bound).fold(0.0, f64::max) {
                0.0 => String::new(),
                limit => format!(", with a 95 % upper limit of {}", column.format(limit)),
            };
            return Chart::sentence(name, format!("{title}: always zero{limit}."));
        }

        let axis = axis(self.table, column);
        let drawing = match shape {
            Shape::Curves(x) => Drawing::Curves {
                x: x.axis(),
                y: axis,
                curves: self.lines.iter().map(|line| self.curve(line, x, column)).collect(),
                vertical_lines: Vec::new(),
            },
            Shape::Bars => Drawing::ErrorBars {
                x: axis,
                bars: self.lines.iter().flatten().filter_map(|one| self.bar(one, column)).collect(),
            },
        };
        self.titled(name, title, &[column], drawing)
    }

    fn curve(&self, line: &[&Alternative], x: &Key, column: Column) -> Curve {
        let mut marks = Vec::new();
        let mut band = Vec::new();
        for one in line {
            let Some(y) = one.finite_estimate(column) else { continue };
            let mark = self.mark(one, x.number(one), y, &[column]);
            if let Some([low, high]) = mark.y_range {
                band.push([mark.x, low, high]);
            }
            // The band shows the intervals, so the points need no error bars.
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
            tooltip: tooltip(self.table, one, columns),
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
        let name = name_of(self.colour.iter().chain(&self.varied_keys).copied(), one);
        let estimate = one.finite_estimate(column)?;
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

    /// False positives against detection time.
    fn trade_off(&self) -> Chart {
        let columns = [DETECTION, FALSE_POSITIVES];

        // A single point among curves, such as the scenario's own setting, takes little room.
        let curve_count =
            self.lines.iter().filter(|line| line.len() > 1 || self.has_single_points()).count();
        let is_crowded = curve_count > MAX_LABELLED_CURVES;

        let mut curves = Vec::new();
        for line in &self.lines {
            let mut marks = Vec::new();
            for one in line {
                let Some(x) = one.finite_estimate(DETECTION) else { continue };
                let Some(y) = one.finite_estimate(FALSE_POSITIVES) else { continue };
                let mut mark = self.mark(one, x.value, y, &columns);
                mark.x_range = finite_interval(x.interval);
                mark.label = self.point_label(one, is_crowded);
                if self.has_single_points() {
                    mark.tooltip += &format!("\n{}", one.timeout_text());
                }
                marks.push(mark);
            }
            if !marks.is_empty() {
                curves.push(self.curve_through(line[0], marks));
            }
        }

        let mut x = axis(self.table, DETECTION);
        let y = axis(self.table, FALSE_POSITIVES);
        if let Some(timeout) = self.varied_timeout() {
            x.label += &format!(", with a point for each {}", timeout.name);
        }
        self.titled(
            "trade-off",
            "False positives against detection time".to_owned(),
            &columns,
            Drawing::Curves { x, y, curves, vertical_lines: Vec::new() },
        )
    }

    /// The text beside a point of the trade-off.
    fn point_label(&self, one: &Alternative, is_crowded: bool) -> String {
        if self.has_single_points() {
            // Many single points are told apart faster by their names than by a legend.
            if is_crowded { self.design(one) } else { one.timeout_text() }
        } else if is_crowded {
            String::new()
        } else if let Some(timeout) = self.varied_timeout() {
            // The label of the axis names the key.
            timeout.label(one).to_owned()
        } else {
            name_of(self.varied_keys.iter().copied(), one)
        }
    }

    /// The title says if something is left out, because it lacks a value or there is no room.
    fn titled(&self, name: &str, mut title: String, columns: &[Column], drawing: Drawing) -> Chart {
        let drawn = self
            .lines
            .iter()
            .flatten()
            .filter(|one| columns.iter().all(|column| one.finite_estimate(*column).is_some()))
            .count();
        let all = self.table.simulated().count();
        let mut subtitle = String::new();
        if drawn < all {
            title += &format!(" ({drawn} of {all} {}s)", self.table.noun);
            // The user may replace the title.
            subtitle = format!("Not all {}s are drawn.", self.table.noun);
        }
        let summaries =
            Vec::from_iter(columns.iter().map(|column| text_alternative(self.table, *column)));
        Chart { subtitle, ..Chart::new(name, title, summaries.join(" "), drawing) }
    }
}

/// The label of a swept table begins with its kind: `phi` in `phi threshold=8`.
fn kind_in(label: &str) -> String {
    label.split(' ').take(1).collect()
}

/// The number that suits the x axis best, and those that take its place where it does not apply.
fn varied_keys<'a>(table: &'a Alternatives<'_>, is_preferred: fn(&Key) -> bool) -> Vec<&'a Key> {
    // The best key comes first. A preferred key wins; then any key but the interval, which is read
    // best as a line for each value; then the key with most values; then the timeout; and in a tie
    // the later key.
    let mut numbers = Vec::from_iter(table.keys.iter().rev().filter(|key| key.is_numeric));
    numbers.sort_by_key(|key| {
        Reverse((is_preferred(key), !key.is_interval(), key.values.len(), key.name == "timeout"))
    });

    // Take each key that shares no row with a better one. In a sweep over detectors, that can be
    // the `timeout` of one detector and the `threshold` of another.
    let mut varied_keys: Vec<&Key> = Vec::new();
    for key in numbers {
        let mut rows = table.all.iter().filter(|one| key.applies_to(one));
        if !rows.any(|one| varied_keys.iter().any(|varied| varied.applies_to(one))) {
            varied_keys.push(key);
        }
    }
    varied_keys
}

/// A line for each panel and colour, with its alternatives in the order of the varied key. Leaves
/// out the panels, lines and points for which a chart has no room.
fn split_into_lines<'a>(
    table: &'a Alternatives<'_>,
    panels: &[&Key],
    colour: &[&Key],
    varied_keys: &[&Key],
) -> Vec<Vec<&'a Alternative>> {
    // If no key varies along the lines, each is a single point, so many more of them fit.
    let max_lines = if varied_keys.is_empty() { MAX_POINTS } else { MAX_GROUPS };
    let mut lines = Vec::new();
    for panel in evenly_spaced(grouped(table.simulated(), panels), MAX_GROUPS) {
        lines.extend(evenly_spaced(grouped(panel, colour), max_lines));
    }

    // With 2,500 points in all, for example, each line keeps every third.
    let points: usize = lines.iter().map(Vec::len).sum();
    let stride = points.div_ceil(MAX_POINTS);
    for line in &mut lines {
        if let Some(varied) = varied_keys.iter().find(|varied| varied.applies_to(line[0])) {
            sort_by_number(line, |one| varied.number(one));
            *line = line.iter().copied().step_by(stride).collect();
        }
    }
    lines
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
fn evenly_spaced<T: Clone>(groups: Vec<T>, count: usize) -> Vec<T> {
    if groups.len() <= count {
        return groups;
    }
    (0..count).map(|number| groups[number * (groups.len() - 1) / (count - 1)].clone()).collect()
}
