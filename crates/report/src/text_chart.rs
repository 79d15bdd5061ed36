//! Draws charts with characters.

use hbsim_base::units::{TimeRange, short_duration, short_number};

use super::ReportTable;
use super::chart::{
    CategoryAxis, Chart, Curve, Drawing, HeatmapCell, Lane, NodeCondition, StackedBar,
};
use super::screen::{STRONG, Screen};
use super::text::push_wrapped;

/// Bars from empty to full.
const BARS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
/// The number of characters along a time axis.
const STEPS: usize = 56;
/// The number of lines of a histogram.
const HISTOGRAM_LINES: usize = 4;

/// The chart below its title. It is empty for charts that characters cannot show better than a
/// table.
pub(crate) fn chart_text(chart: &Chart, screen: Screen) -> String {
    let picture = match &chart.drawing {
        Drawing::StackedBars { x, categories, bars, .. } => {
            stacked_bars(&x.label, categories, bars)
        }
        Drawing::Curves { x, curves, .. } if curves.iter().all(|curve| curve.stepped) => {
            shares(&x.label, curves)
        }
        Drawing::Lanes { x, lanes: all, from, until } => {
            Some(lanes(&x.label, all, TimeRange { from: *from, until: *until }))
        }
        Drawing::Heatmap { x, y, colour, cells } => matrix(&colour.label, [x, y], cells, screen),
        Drawing::Curves { .. } | Drawing::ErrorBars { .. } | Drawing::Nothing => None,
    };
    let Some(picture) = picture else { return String::new() };
    let mut text = String::new();
    push_wrapped(&mut text, "", &chart.title);
    screen.paint(STRONG, &text) + &picture
}

/// The bar for a share of the height of a line. Any share above zero is visible, and so is any
/// share below one.
fn bar(share: f64) -> char {
    BARS[((share * 8.0).ceil() as usize).min(if share < 1.0 { 7 } else { 8 })]
}

/// Lines with a name each, above a time axis.
fn above_axis(lines: Vec<(String, String)>, label: &str, range: TimeRange) -> String {
    let margin = lines.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0);
    let width = lines.first().map_or(0, |(_, line)| line.chars().count());
    let [from, until] = [range.from, range.until].map(short_duration);
    let between = width.saturating_sub(from.len() + until.len() + 2);
    let axis = (String::new(), format!("{from} {label:^between$} {until}"));
    let line = |(name, line)| format!("  {name:>margin$} {line}").trim_end().to_owned() + "\n";
    lines.into_iter().chain([axis]).map(line).collect()
}

/// The periods that the characters along a time axis stand for.
fn steps(TimeRange { from, until }: TimeRange) -> impl Iterator<Item = TimeRange> {
    let at = move |step: usize| from + (until - from) * step as f64 / STEPS as f64;
    (0..STEPS).map(move |step| TimeRange { from: at(step), until: at(step + 1) })
}

/// A histogram, or a line for each of several categories.
fn stacked_bars(label: &str, categories: &[String], bars: &[StackedBar]) -> Option<String> {
    let range = TimeRange { from: bars.first()?.from, until: bars.last()?.until };
    let highest = bars.iter().flat_map(|bar| bar.heights.iter().copied()).reduce(f64::max)?;
    let line = |share: &dyn Fn(&StackedBar) -> f64| -> String {
        let width = (STEPS / bars.len()).max(1);
        bars.iter().flat_map(|one| std::iter::repeat_n(bar(share(one)), width)).collect()
    };
    let mut lines = Vec::new();
    if categories.len() == 1 {
        for below in (0..HISTOGRAM_LINES).rev() {
            let name = if lines.is_empty() { short_number(highest) } else { String::new() };
            lines.push((
                name,
                line(&|bar| bar.heights[0] / highest * HISTOGRAM_LINES as f64 - below as f64),
            ));
        }
    } else {
        for (category, name) in categories.iter().enumerate() {
            lines.push((name.clone(), line(&|bar| bar.heights[category] / highest)));
        }
    }
    Some(above_axis(lines, label, range))
}

/// A line for each cumulative distribution.
fn shares(label: &str, curves: &[Curve]) -> Option<String> {
    let times = || curves.iter().flat_map(|curve| &curve.points).map(|[time, _]| *time);
    let range = TimeRange { from: times().reduce(f64::min)?, until: times().reduce(f64::max)? };
    let line = |curve: &Curve| {
        let share = |until| {
            curve.points.iter().rfind(|[time, _]| *time <= until).map_or(0.0, |[_, share]| *share)
        };
        (curve.name.clone(), steps(range).map(|step| bar(share(step.until))).collect())
    };
    Some(above_axis(curves.iter().map(line).collect(), label, range))
}

/// A line for each node, and a legend.
fn lanes(label: &str, lanes: &[Lane], range: TimeRange) -> String {
    let (mut lines, mut legend) = (Vec::new(), Vec::new());
    for lane in lanes {
        let symbols: Vec<_> = steps(range).map(|step| lane_symbol(lane, step)).collect();
        lines.push((lane.name.clone(), symbols.iter().map(|(symbol, _)| symbol).collect()));
        legend.extend(symbols.iter().map(|(symbol, meaning)| format!("{symbol} {meaning}")));
    }
    legend.sort_unstable();
    legend.dedup();
    let legend: String = legend.chunks(4).map(|line| format!("  {}\n", line.join("   "))).collect();
    above_axis(lines, label, range) + &legend
}

/// The symbol for the most important state of a node in a period, and its meaning.
fn lane_symbol(lane: &Lane, TimeRange { from, until }: TimeRange) -> (char, &'static str) {
    let states = lane.states.iter().filter(|state| state.from < until && state.until > from);
    let state = states.clone().max_by_key(|state| state.condition == NodeCondition::Leader);
    let is_dead = lane
        .opinions
        .iter()
        .any(|opinion| opinion.dead && opinion.from < until && opinion.until > from);
    match state.map(|state| state.condition) {
        _ if is_dead => ('█', "declared dead"),
        Some(NodeCondition::Crashed) => ('x', "crashed"),
        Some(NodeCondition::Paused) => ('p', "paused"),
        Some(NodeCondition::Partitioned) => ('/', "partitioned"),
        Some(NodeCondition::Away) => ('_', "away"),
        Some(NodeCondition::Degraded) => ('~', "degraded"),
        Some(NodeCondition::Leader)
            if states.clone().any(|state| state.condition == NodeCondition::Partitioned) =>
        {
            ('!', "partitioned leader")
        }
        Some(NodeCondition::Leader) => ('L', "leader"),
        None => ('·', "up"),
    }
}

/// The texts of a heat map as a table, if it is narrow enough.
fn matrix(
    label: &str,
    [x, y]: [&CategoryAxis; 2],
    cells: &[HeatmapCell],
    screen: Screen,
) -> Option<String> {
    let columns: Vec<String> =
        [&y.label].into_iter().chain(&x.categories).map(|name| format!("#{name}")).collect();
    let empty_row =
        |name: &String| [vec![name.clone()], vec![String::new(); x.categories.len()]].concat();
    let mut rows: Vec<Vec<String>> = y.categories.iter().map(empty_row).collect();
    for cell in cells {
        rows[cell.row][cell.column + 1] = cell.text.clone();
    }
    let table = ReportTable::new(&columns, rows);
    let fits = table.to_text(Screen::FILE).lines().all(|line| line.chars().count() <= screen.width);
    let table = ReportTable { key_columns: 1, ..table };
    fits.then(|| format!("({label}, by {})\n{}", x.label, table.to_text(screen)))
}
