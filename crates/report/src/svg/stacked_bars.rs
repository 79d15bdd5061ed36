//! Stacked bars over periods of time. With one category, that is a histogram.

use super::canvas::{Canvas, Rect, Text};
use super::frame::{Frame, Panel, name_below};
use super::legend;
use super::legend::Sample;
use super::scale::{Domain, format_value};
use super::style::{Fill, MUTED, Stroke};
use crate::chart::{NumberAxis, StackedBar, VerticalLine};

/// Bars of this width and more get a gap between them.
const MIN_WIDTH_FOR_GAP: f64 = 6.0;

pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    x: &NumberAxis,
    y: &NumberAxis,
    categories: &[String],
    bars: &[StackedBar],
    lines: &[VerticalLine],
) -> Option<()> {
    // Bars start at zero, which a logarithmic axis cannot show.
    let y = &NumberAxis { logarithmic: false, ..y.clone() };
    let y_domain = Domain::of(y, bars.iter().map(|bar| bar.heights.iter().sum()))?.including(0.0);
    let ends = bars.iter().flat_map(|bar| [bar.from, bar.until]);
    let x_domain = Domain::of(x, ends.chain(lines.iter().map(|line| line.at)))?;
    // If all vertical lines mark periods, the axis ends with the data. A line at a single value,
    // such as a timeout beside a histogram, needs room around it.
    let x_domain = if lines.iter().all(|line| line.until.is_some()) {
        x_domain.padded(0.0)
    } else {
        x_domain.with_zero_within(0.7).padded(0.1)
    };

    let mut entries = Vec::new();
    for (number, name) in categories.iter().enumerate() {
        if *name != y.label && bars.iter().any(|bar| bar.heights[number] > 0.0) {
            entries.push((Sample::area(Fill::at(number)), name.as_str()));
        }
    }
    legend::draw(canvas, &entries);
    canvas.paragraph(&y.label, Text::MUTED);

    let panel = Panel { title: "", left: 0.0, right: canvas.width };
    let frame = Frame::draw(canvas, panel, x_domain, y_domain.padded(0.04), lines);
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

fn draw_bar(canvas: &mut Canvas<'_>, frame: &Frame<'_>, bar: &StackedBar, categories: &[String]) {
    let x = frame.x.domain.axis;
    let y = frame.y.domain.axis;
    let left = frame.x.pixel(bar.from);
    let right = frame.x.pixel(bar.until);
    let gap = if right - left >= MIN_WIDTH_FOR_GAP { 0.75 } else { 0.0 };

    let mut sum = 0.0;
    let mut tooltip_lines = Vec::new();
    for (number, (height, name)) in bar.heights.iter().zip(categories).enumerate() {
        if *height > 0.0 {
            let bottom = frame.y.pixel(sum);
            let top = frame.y.pixel(sum + height);
            canvas
                .rect(Rect { left: left + gap, top, right: right - gap, bottom }, Fill::at(number));
            tooltip_lines.insert(0, format!("{} {name}", format_value(y, *height)));
            sum += height;
        }
    }

    if tooltip_lines.len() > 1 {
        tooltip_lines.push(format!("{} in total", format_value(y, sum)));
    }
    if !tooltip_lines.is_empty() {
        let text = format!(
            "{} to {}\n{}",
            format_value(x, bar.from),
            format_value(x, bar.until),
            tooltip_lines.join("\n")
        );
        canvas.tooltip(Rect { left, top: frame.y.to, right, bottom: frame.y.from }, &text);
    }
}
