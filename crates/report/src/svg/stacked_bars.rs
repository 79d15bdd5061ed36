//! Stacked bars over periods of time. With one category, that is a histogram.

use super::canvas::{Canvas, Rect, Text};
use super::frame::{Frame, Panel, name_below};
use super::legend::{self, Sample};
use super::scale::Scale;
use super::style::{Fill, MUTED, Stroke};
use crate::chart::{NumberAxis, StackedBar, VerticalLine};

/// Bars of this width and more get a gap between them.
const MIN_WIDTH_FOR_GAP: f64 = 6.0;

pub(super) fn draw(
    canvas: &mut Canvas,
    x: &NumberAxis,
    y: &NumberAxis,
    categories: &[String],
    bars: &[StackedBar],
    lines: &[VerticalLine],
) -> Option<()> {
    // Bars start at zero, which a logarithmic axis cannot show.
    let linear = Scale { logarithmic: false, ..Scale::of(y) };
    let y_scale = linear.covering(bars.iter().map(|bar| bar.heights.iter().sum()))?.including(0.0);
    let ends = bars.iter().flat_map(|bar| [bar.from, bar.until]);
    let x_scale = Scale::of(x).covering(ends.chain(lines.iter().map(|line| line.at)))?;
    // If all vertical lines mark periods, the axis ends with the data. A line at a single value,
    // such as a timeout beside a histogram, needs room around it.
    let x_scale = if lines.iter().all(|line| line.until.is_some()) {
        x_scale.padded(0.0)
    } else {
        x_scale.with_zero_within(0.7).padded(0.1)
    };

    let mut entries = Vec::new();
    for (number, name) in categories.iter().enumerate() {
        if *name != y.label && bars.iter().any(|bar| bar.heights[number] > 0.0) {
            entries.push((Sample::area(Fill::at(number)), name.as_str()));
        }
    }
    legend::draw(canvas, &entries);
    canvas.paragraph(&y.label, Text::MUTED);

    let frame = Frame::draw(canvas, Panel::whole(canvas), x_scale, y_scale.padded(0.04), lines);
    for bar in bars {
        draw_bar(canvas, &frame, bar, categories);
    }
    canvas.line(
        &[[frame.x.from, frame.y.from], [frame.x.to, frame.y.from]],
        Stroke::solid(MUTED, 1.0),
    );
    frame.draw_lines(canvas, lines);
    name_below(canvas, &x.label);
    Some(())
}

fn draw_bar(canvas: &mut Canvas, frame: &Frame, bar: &StackedBar, categories: &[String]) {
    let Frame { x, y } = frame;
    let left = x.pixel(bar.from);
    let right = x.pixel(bar.until);
    let gap = if right - left >= MIN_WIDTH_FOR_GAP { 0.75 } else { 0.0 };

    let mut sum = 0.0;
    let mut tooltip_lines = Vec::new();
    for (number, (height, name)) in bar.heights.iter().zip(categories).enumerate() {
        if *height > 0.0 {
            let bottom = y.pixel(sum);
            let top = y.pixel(sum + height);
            canvas
                .rect(Rect { left: left + gap, top, right: right - gap, bottom }, Fill::at(number));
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
