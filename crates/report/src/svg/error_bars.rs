//! Values with their 95 % confidence intervals, one below the other.
//!
//! ```text
//! gossip ░░░░░░░──●──     6.25 s      a name, a faint bar, the interval, and the value
//!   swim ░░░─■─           3.1 s
//!        0     5 s
//! ```
//!
//! Bars of the same *group* have the same colour and symbol. Lengths are in pixels.

use super::canvas::{Anchor, Canvas, Rect, Text};
use super::frame::{GAP, ROW_HEIGHT, horizontal_axis, name_below};
use super::labels::{shorten, widest};
use super::legend::{Entry, Sample};
use super::scale::Scale;
use super::style::{Fill, Group, Stroke};
use crate::chart::{ErrorBar, NumberAxis};

/// The distance between two bars, and the thickness of one.
const BAR_DISTANCE: f64 = 24.0;
const THICKNESS: f64 = 16.0;
const POINT_RADIUS: f64 = 4.0;
/// Names that need more of the width stand above their bars.
const MAX_SHARE_OF_NAMES: f64 = 0.35;

/// The groups, unless the names of the bars tell them, and what the rings mean.
pub(super) fn legend_entries(bars: &[ErrorBar]) -> Vec<Entry<'_>> {
    let groups = Group::all(bars.iter().map(|bar| bar.group.as_str()));
    let mut entries = Vec::new();
    if groups.len() > 1 && bars.iter().any(|bar| !bar.name.contains(&bar.group)) {
        entries.extend(groups.iter().map(|group| (Sample::Line(*group), group.name)));
    }
    entries.extend(bars.iter().filter_map(|bar| Some((Sample::Ring, bar.finding.as_deref()?))));
    entries
}

/// Draws the bars with their names. `None` if the axis can show none of the values.
pub(super) fn draw(canvas: &mut Canvas, axis: &NumberAxis, bars: &[ErrorBar]) -> Option<()> {
    let scale = fitted_scale(axis, bars)?;
    let names_width = widest(bars.iter().map(|bar| &bar.name), Text::PLAIN);
    if names_width <= MAX_SHARE_OF_NAMES * canvas.width {
        write_names(canvas, bars, names_width);
        draw_bars(canvas, scale, bars, names_width + GAP, BAR_DISTANCE);
    } else {
        let top = canvas.top;
        let distance = BAR_DISTANCE + ROW_HEIGHT;
        draw_bars(canvas, scale, bars, GAP, distance);
        for (number, bar) in bars.iter().enumerate() {
            let name = shorten(&bar.name, canvas.width - 2.0 * GAP, Text::LABEL);
            canvas.text(
                [GAP, top + number as f64 * distance + BAR_DISTANCE / 2.0],
                &name,
                Text::LABEL,
            );
        }
    }
    name_below(canvas, &axis.label);
    Some(())
}

/// For a panel that has the names of its bars in a column further left.
pub(super) fn draw_without_names(canvas: &mut Canvas, axis: &NumberAxis, bars: &[ErrorBar]) {
    if let Some(scale) = fitted_scale(axis, bars) {
        draw_bars(canvas, scale, bars, POINT_RADIUS, BAR_DISTANCE);
    }
}

/// Writes the names for the bars that will be drawn next, in a column of this width. Returns its
/// height.
pub(super) fn write_names(canvas: &mut Canvas, bars: &[ErrorBar], width: f64) -> f64 {
    for (number, bar) in bars.iter().enumerate() {
        let at = [width, canvas.top + (number as f64 + 0.5) * BAR_DISTANCE];
        canvas.text(at, &shorten(&bar.name, width, Text::PLAIN), Text::PLAIN.at(Anchor::End));
    }
    bars.len() as f64 * BAR_DISTANCE
}

fn fitted_scale(axis: &NumberAxis, bars: &[ErrorBar]) -> Option<Scale> {
    let values = bars.iter().filter_map(|bar| bar.value);
    let ends = bars.iter().flat_map(|bar| [bar.low, bar.high]).flatten();
    let scale = Scale::of(axis).covering(values.clone())?.with_intervals(ends);
    Some(scale.starting_at_zero(values).padded(0.06))
}

/// Draws the axis and the bars from `left` on, with the values to their right.
fn draw_bars(canvas: &mut Canvas, scale: Scale, bars: &[ErrorBar], left: f64, distance: f64) {
    let groups = Group::all(bars.iter().map(|bar| bar.group.as_str()));
    let values_width = widest(bars.iter().map(|bar| &bar.text), Text::PLAIN);
    let scale = scale.between(left, canvas.width - values_width - GAP);

    let top = canvas.advance(bars.len() as f64 * distance);
    horizontal_axis(canvas, scale, top);
    for (number, bar) in bars.iter().enumerate() {
        let bottom = top + (number + 1) as f64 * distance;
        let y = bottom - BAR_DISTANCE / 2.0;
        draw_bar(canvas, scale, y, bar, groups[Group::position(&groups, &bar.group)]);
        canvas.text([scale.to + GAP, y], &bar.text, Text::PLAIN);

        let mut tooltip = format!("{}\n{}", bar.name, bar.text);
        if let Some(low) = bar.low
            && let Some(high) = bar.high
        {
            tooltip += &format!("\n95 %: {} to {}", scale.format(low), scale.format(high));
        }
        let row = Rect { left: 0.0, top: bottom - distance, right: canvas.width, bottom };
        canvas.tooltip(row, &tooltip);
    }
}

fn draw_bar(canvas: &mut Canvas, scale: Scale, y: f64, bar: &ErrorBar, group: Group<'_>) {
    let Some(value) = bar.value else { return };
    let at = |value| [scale.pixel(value), y];
    let colour = group.colour;

    // A logarithmic axis has no zero at which a bar could start.
    if !scale.logarithmic {
        let rect = Rect::bar(scale.pixel(0.0), scale.pixel(value), y, THICKNESS);
        canvas.rect(rect, Fill::faint(colour, 0.4));
    }
    if let Some(low) = bar.low
        && let Some(high) = bar.high
    {
        canvas.line(&[at(low), at(high)], Stroke::solid(colour, 2.2));
    }
    canvas.symbol(at(value), group.symbol, POINT_RADIUS, colour);
    if bar.finding.is_some() {
        canvas.ring(at(value), 2.0 * POINT_RADIUS);
    }
}
