//! Stacked bars over periods of time. With one category, that is a histogram.

use super::canvas::{Canvas, Rect, Text};
use super::frame::{Frame, name_below};
use super::legend::{self, Entry, Sample};
use super::scale::Scale;
use super::style::{Fill, MUTED, Stroke};
use crate::chart::{NumberAxis, StackedBar, VerticalLine};

/// Bars of this width and more get a gap between them.
const MIN_WIDTH_FOR_GAP: f64 = 6.0;
const HALF_GAP: f64 = 0.75;
/// A histogram begins at zero if its lowest value is below this share of the highest.
const NEAR_ZERO: f64 = 0.7;

/// Draws the legend, the axes and the bars. `None` if there is nothing to draw.
pub(super) fn draw(
    canvas: &mut Canvas,
    x_axis: &NumberAxis,
    y_axis: &NumberAxis,
    categories: &[String],
    bars: &[StackedBar],
    lines: &[VerticalLine],
) -> Option<()> {
    // Bars start at zero, which a logarithmic axis cannot show.
    let linear = Scale { logarithmic: false, ..Scale::of(y_axis) };
    let y_scale = linear.covering(bars.iter().map(|bar| bar.heights.iter().sum()))?.including(0.0);
    let ends = bars.iter().flat_map(|bar| [bar.from, bar.until]);
    let x_scale = Scale::of(x_axis).covering(ends.chain(lines.iter().map(|line| line.at)))?;
    // If all vertical lines mark periods, the axis ends with the data. A line at a single value,
    // such as a timeout beside a histogram, needs room around it.
    let x_scale = if lines.iter().all(|line| line.until.is_some()) {
        x_scale.with_some_length()
    } else {
        x_scale.with_zero_within(NEAR_ZERO).padded(0.1)
    };

    legend::draw(canvas, "", &legend_entries(y_axis, categories, bars));
    canvas.paragraph(&y_axis.label, Text::MUTED);

    let frame = Frame::draw(canvas, x_scale, y_scale.padded(0.04), lines);
    for bar in bars {
        draw_bar(canvas, &frame, bar, categories);
    }
    canvas.line(
        &[[frame.x.from, frame.y.from], [frame.x.to, frame.y.from]],
        Stroke::solid(MUTED, 1.0),
    );
    frame.draw_lines(canvas, lines);
    name_below(canvas, &x_axis.label);
    Some(())
}

/// The categories that occur.
fn legend_entries<'a>(
    y_axis: &NumberAxis,
    categories: &'a [String],
    bars: &[StackedBar],
) -> Vec<Entry<'a>> {
    let mut entries = Vec::new();
    for (category, name) in categories.iter().enumerate() {
        let is_named_by_axis = *name == y_axis.label;
        if !is_named_by_axis && bars.iter().any(|bar| bar.heights[category] > 0.0) {
            entries.push((Sample::area(Fill::of_category(category, name)), name.as_str()));
        }
    }
    entries
}

fn draw_bar(canvas: &mut Canvas, frame: &Frame, bar: &StackedBar, categories: &[String]) {
    let Frame { x, y } = frame;
    let left = x.pixel(bar.from);
    let right = x.pixel(bar.until);
    let gap = if right - left >= MIN_WIDTH_FOR_GAP { HALF_GAP } else { 0.0 };

    let mut sum = 0.0;
    let mut tooltip_lines = Vec::new();
    for (category, (height, name)) in bar.heights.iter().zip(categories).enumerate() {
        if *height > 0.0 {
            let bottom = y.pixel(sum);
            let top = y.pixel(sum + height);
            canvas.rect(
                Rect { left: left + gap, top, right: right - gap, bottom },
                Fill::of_category(category, name),
            );
            // The tooltip lists the categories as they are stacked, the last one on top.
            tooltip_lines.insert(0, format!("{} {name}", y.format(*height)));
            sum += height;
        }
    }

    if tooltip_lines.len() > 1 {
        tooltip_lines.push(format!("{} in total", y.format(sum)));
    }
    if !tooltip_lines.is_empty() {
        let text = format!(
            "{} to {}\n{}",
            x.format(bar.from),
            x.format(bar.until),
            tooltip_lines.join("\n")
        );
        canvas.tooltip(Rect { left, top: y.to, right, bottom: y.from }, &text);
    }
}
