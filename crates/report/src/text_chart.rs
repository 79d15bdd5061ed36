//! Draws charts with characters.
//!
//! For example, a node that crashes and is then declared dead gets this lane:
//!
//! ```text
//! n1 ··········xxxxx████████
//! ```

use hbsim_base::units::{TimeRange, short_duration, short_number};

use super::chart::{AxisUnit, Chart, Drawing, ErrorBar, Lane, NodeCondition, StackedBar};
use super::screen::{STRONG, Screen};
use super::text::{length, wrapped};

/// Blocks from empty to full, by their height in eighths of a line.
const BLOCKS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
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
        Drawing::Panels { panels } => {
            let mut texts = Vec::from_iter(panels.iter().map(|panel| chart_text(panel, screen)));
            texts.retain(|text| !text.is_empty());
            return texts.join("\n");
        }
        Drawing::StackedBars { x, categories, bars, .. } => {
            stacked_bars_text(&x.label, categories, bars)
        }
        Drawing::ErrorBars { x, bars } if x.unit == AxisUnit::Share => Some(shares_text(bars)),
        Drawing::Lanes { x, lanes, from, until } => {
            Some(lanes_text(&x.label, lanes, TimeRange { from: *from, until: *until }))
        }
        _ => None,
    };
    let Some(picture) = picture else { return String::new() };
    screen.paint(STRONG, &wrapped(&chart.title)) + &picture
}

/// The block for a share of the height of a line. Only a share of zero or less looks empty, and
/// only one of 1 or more looks full.
fn block(share: f64) -> char {
    let eighths = (share.max(0.0) * 8.0).ceil() as usize;
    let max_eighths = if share < 1.0 { 7 } else { 8 };
    BLOCKS[eighths.min(max_eighths)]
}

/// Lines with a name each, above a time axis.
fn above_axis(mut lines: Vec<(String, String)>, label: &str, range: TimeRange) -> String {
    let name_width = lines.iter().map(|(name, _)| length(name)).max().unwrap_or(0);
    let width = lines.first().map_or(0, |(_, line)| length(line));
    let from = short_duration(range.from);
    let until = short_duration(range.until);
    let label_width = width.saturating_sub(from.len() + until.len() + 2);
    lines.push((String::new(), format!("{from} {label:^label_width$} {until}")));

    let mut text = String::new();
    for (name, line) in lines {
        text += format!("  {name:>name_width$} {line}").trim_end();
        text += "\n";
    }
    text
}

/// The periods that the characters along a time axis stand for.
fn steps(TimeRange { from, until }: TimeRange) -> impl Iterator<Item = TimeRange> {
    let at = move |step: usize| from + (until - from) * step as f64 / STEPS as f64;
    (0..STEPS).map(move |step| TimeRange { from: at(step), until: at(step + 1) })
}

/// A histogram, or a line for each of several categories.
fn stacked_bars_text(label: &str, categories: &[String], bars: &[StackedBar]) -> Option<String> {
    let range = TimeRange { from: bars.first()?.from, until: bars.last()?.until };
    let highest = bars.iter().flat_map(|bar| bar.heights.iter().copied()).reduce(f64::max)?;
    let bar_width = (STEPS / bars.len()).max(1);
    let is_histogram = categories.len() == 1;
    let lines_per_category = if is_histogram { HISTOGRAM_LINES } else { 1 };

    let mut lines = Vec::new();
    for (category, name) in categories.iter().enumerate() {
        let mut name = if is_histogram { short_number(highest) } else { name.clone() };
        for lines_below in (0..lines_per_category).rev() {
            let mut line = String::new();
            for StackedBar { heights, .. } in bars {
                // How much of this line the bar fills: negative if the bar ends below this line,
                // and 1 or more if it reaches the next line.
                let share =
                    heights[category] / highest * lines_per_category as f64 - lines_below as f64;
                line.extend(std::iter::repeat_n(block(share), bar_width));
            }
            // Only the top line has the name.
            lines.push((std::mem::take(&mut name), line));
        }
    }
    Some(above_axis(lines, label, range))
}

/// A line for each share, with its name and its percentage.
fn shares_text(bars: &[ErrorBar]) -> String {
    let name_width = bars.iter().map(|bar| length(&bar.name)).max().unwrap_or(0);
    let mut text = String::new();
    for ErrorBar { name, value, text: percent, .. } in bars {
        let bar = "█".repeat((value.unwrap_or(0.0) * FULL_BAR as f64).ceil() as usize);
        text += &format!("  {name:name_width$}  {percent:>7}  {bar}\n");
    }
    text
}

/// A line for each node, and a legend.
fn lanes_text(label: &str, lanes: &[Lane], range: TimeRange) -> String {
    let mut lines = Vec::new();
    let mut legend = Vec::new();
    for lane in lanes {
        let mut line = String::new();
        for step in steps(range) {
            let (symbol, meaning) = lane_symbol(lane, step);
            line.push(symbol);
            legend.push(format!("{symbol} {meaning}"));
        }
        lines.push((lane.name.clone(), line));
    }

    legend.sort_unstable();
    legend.dedup();
    let legend: String = legend.chunks(4).map(|line| format!("  {}\n", line.join("   "))).collect();
    above_axis(lines, label, range) + &legend
}

/// The symbol for the most important state of a node in a period, and its meaning.
fn lane_symbol(lane: &Lane, TimeRange { from, until }: TimeRange) -> (char, &'static str) {
    if lane.opinions.iter().any(|one| one.dead && one.from < until && one.until > from) {
        return ('█', "declared dead");
    }

    let states = lane.states.iter().filter(|state| state.from < until && state.until > from);
    let conditions = Vec::from_iter(states.map(|state| state.condition));
    let condition = match conditions.last() {
        None => return ('·', "up"),
        Some(_) if conditions.contains(&NodeCondition::Leader) => NodeCondition::Leader,
        Some(last) => *last,
    };

    let symbol = match condition {
        NodeCondition::Crashed => 'x',
        NodeCondition::Paused => 'p',
        NodeCondition::Partitioned => '/',
        NodeCondition::Away => '_',
        NodeCondition::Degraded => '~',
        NodeCondition::Leader if conditions.contains(&NodeCondition::Partitioned) => {
            return ('!', "partitioned leader");
        }
        NodeCondition::Leader if conditions.contains(&NodeCondition::Paused) => {
            return ('P', "paused leader");
        }
        NodeCondition::Leader => 'L',
    };
    (symbol, condition.name())
}
