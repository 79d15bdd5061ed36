//! Values with their 95 % confidence intervals, one below the other.
//!
//! ```text
//! gossip ░░░░░░░──●──     6.25 s      a name, a faint bar, the interval, and the value
//!   swim ░░░─■─           3.1 s
//!        0     5 s
//! ```
//!
//! Bars of the same *group* have the same colour and symbol. A *panel* is one of several small
//! charts with the same axis. Lengths are in pixels.

use hbsim_base::units::round_with;

use super::canvas::{Anchor, Canvas, Rect, Text};
use super::frame::{GAP, Panel, ROW_HEIGHT, horizontal_axis, name_below, panels};
use super::labels::{shorten, widest};
use super::legend::{self, Sample};
use super::scale::Scale;
use super::style::{Fill, Group, Stroke};
use crate::chart::{AxisUnit, ErrorBar, NumberAxis};

/// The distance between two bars, and the thickness of one.
const BAR_DISTANCE: f64 = 26.0;
const THICKNESS: f64 = 16.0;
/// Names that need more of the width stand above their bars.
const MAX_SHARE_OF_NAMES: f64 = 0.35;

/// Draws the legend and all panels. `None` if the axis can show none of the values.
pub(super) fn draw(canvas: &mut Canvas, axis: &NumberAxis, bars: &[ErrorBar]) -> Option<()> {
    let values = bars.iter().map(|bar| bar.value);
    let ends = bars.iter().flat_map(|bar| [bar.low, bar.high]).flatten();
    let scale = Scale::of(axis).covering(values.clone())?.with_intervals(ends);
    let scale = scale.starting_at_zero(values).padded(0.06);

    let groups = Group::all(bars.iter().map(|bar| bar.group.as_str()));
    let mut entries = Vec::new();
    // Where each bar has the name of its group, a legend would only repeat them.
    if groups.len() > 1 && bars.iter().any(|bar| !bar.name.contains(&bar.group)) {
        entries.extend(groups.iter().map(|group| (Sample::Line(*group), group.name)));
    }
    legend::draw(canvas, &entries);

    panels(canvas, bars.iter().map(|bar| bar.panel.as_str()), |canvas, panel, title| {
        let panel_bars = Vec::from_iter(bars.iter().filter(|bar| bar.panel == title));
        draw_panel(canvas, panel, scale, &panel_bars, &groups);
    });
    name_below(canvas, &axis.label);
    Some(())
}

fn draw_panel(
    canvas: &mut Canvas,
    panel: Panel,
    scale: Scale,
    bars: &[&ErrorBar],
    groups: &[Group<'_>],
) {
    let Panel { left, right } = panel;
    let value_texts = Vec::from_iter(bars.iter().map(|bar| value_text(scale, bar.value)));

    // The names stand to the left of the bars or above them, and the values to their right.
    let names_width = widest(bars.iter().map(|bar| &bar.name), Text::PLAIN) + GAP;
    let has_names_above = names_width > MAX_SHARE_OF_NAMES * (right - left);
    let indent = if has_names_above { GAP } else { names_width };
    let height_per_bar = if has_names_above { BAR_DISTANCE + ROW_HEIGHT } else { BAR_DISTANCE };
    let scale = scale.between(left + indent, right - widest(&value_texts, Text::MUTED) - 2.0 * GAP);

    let top = canvas.advance(bars.len() as f64 * height_per_bar);
    horizontal_axis(canvas, scale, panel, top);
    for (number, (bar, value)) in bars.iter().zip(value_texts).enumerate() {
        let bottom = top + (number + 1) as f64 * height_per_bar;
        let y = bottom - BAR_DISTANCE / 2.0;
        if has_names_above {
            let name = shorten(&bar.name, right - left - 2.0 * GAP, Text::LABEL);
            canvas.text([scale.from, y - ROW_HEIGHT], &name, Text::LABEL);
        } else {
            canvas.text([scale.from - GAP, y], &bar.name, Text::PLAIN.at(Anchor::End));
        }
        draw_bar(canvas, scale, y, bar, groups[Group::position(groups, &bar.group)]);
        canvas.text([scale.to + GAP, y], &value, Text::MUTED);

        let mut tooltip = format!("{}\n{value}", bar.name);
        if let Some(low) = bar.low
            && let Some(high) = bar.high
        {
            tooltip += &format!("\n95 %: {} to {}", scale.format(low), scale.format(high));
        }
        canvas.tooltip(Rect { left, top: bottom - height_per_bar, right, bottom }, &tooltip);
    }
}

/// Three digits, unless they would make an availability look perfect.
fn value_text(scale: Scale, value: f64) -> String {
    let rounded = round_with(value, 3, f64::round_ties_even);
    if scale.unit == AxisUnit::Share && value < 1.0 && rounded >= 1.0 {
        return ">99.9 %".to_owned();
    }
    scale.format(rounded)
}

fn draw_bar(canvas: &mut Canvas, scale: Scale, y: f64, bar: &ErrorBar, group: Group<'_>) {
    let at = |value| [scale.pixel(value), y];
    let colour = group.colour;

    // A logarithmic axis has no zero at which a bar could start.
    if !scale.logarithmic {
        let rect = Rect::bar(scale.pixel(0.0), scale.pixel(bar.value), y, THICKNESS);
        canvas.rect(rect, Fill::faint(colour, 0.4));
    }
    if let Some(low) = bar.low
        && let Some(high) = bar.high
    {
        canvas.line(&[at(low), at(high)], Stroke::solid(colour, 2.2));
    }
    canvas.symbol(at(bar.value), group.symbol, 4.0, colour);
}
