//! Draws charts with characters.

use hbsim_base::units::{TimeRange, short_duration, short_number};

use super::chart::{AxisUnit, Chart, Drawing, ErrorBar, Lane, NodeCondition, StackedBar};
use super::screen::{STRONG, Screen};
use super::text::push_wrapped;

/// Bars from empty to full.
const BARS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
/// The number of characters along a time axis.
const STEPS: usize = 56;
/// The length of a bar of 100 %. It leaves room for a long label.
const FULL_BAR: usize = 28;
/// The number of lines of a histogram.
const HISTOGRAM_LINES: usize = 4;

/// The chart below its title. It is empty for charts that characters cannot show better than a
/// table.
pub(crate) fn chart_text(chart: &Chart, screen: Screen) -> String {
    let picture = match &chart.drawing {
        Drawing::StackedBars { x, categories, bars, .. } => {
            stacked_bars(&x.label, categories, bars)
        }
        Drawing::ErrorBars { x, bars } if x.unit == AxisUnit::Share => Some(labelled_bars(bars)),
        Drawing::Lanes { x, lanes: all, from, until } => {
            Some(lanes(&x.label, all, TimeRange { from: *from, until: *until }))
        }
        _ => None,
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

/// A line for each share, with its name and its percentage.
fn labelled_bars(bars: &[ErrorBar]) -> String {
    let margin = bars.iter().map(|bar| bar.name.chars().count()).max().unwrap_or(0);
    let mut text = String::new();
    for ErrorBar { name, value, .. } in bars {
        let bar = "█".repeat((value * FULL_BAR as f64).ceil() as usize);
        let percent = format!("{:.1}", 100.0 * value);
        let percent = if percent == "0.0" { "<0.1" } else { &percent };
        text += &format!("  {name:margin$}  {percent:>5} %  {bar}\n");
    }
    text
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
