//! Stacked bars over periods of time. With one category, that is a histogram.

use super::canvas::{Canvas, Rect, Text};
use super::frame::{Frame, Panel, name_below};
use super::legend;
use super::legend::Sample;
use super::scale::Domain;
use super::style::{Fill, MUTED, Stroke};
use crate::chart::{NumberAxis, StackedBar, VerticalLine};

/// Bars of this width and more get a gap between them.
const MIN_WIDTH_FOR_GAP: f64 = 6.0;

pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    [x, y]: [&NumberAxis; 2],
    categories: &[String],
    bars: &[StackedBar],
    lines: &[VerticalLine],
) -> Option<()> {
    // Bars start at zero, which a logarithmic axis cannot show.
    let y = &NumberAxis { logarithmic: false, ..y.clone() };
    let up = Domain::of(y, bars.iter().map(|bar| bar.heights.iter().sum()))?.including(0.0);
    let ends = bars.iter().flat_map(|bar| [bar.from, bar.until]);
    let across = Domain::of(x, ends.chain(lines.iter().map(|line| line.at)))?;
    // The axis of a histogram goes on, so that its limits can be seen.
    let across = if lines.iter().all(|line| line.until.is_some()) {
        across.padded(0.0)
    } else {
        across.with_zero_within(0.7).padded(0.1)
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
    let frame = Frame::draw(canvas, panel, [across, up.padded(0.04)], lines);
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
    let (x, y) = (frame.x.domain.axis, frame.y.domain.axis);
    let [left, right] = [bar.from, bar.until].map(|end| frame.x.pixel(end));
    let gap = if right - left >= MIN_WIDTH_FOR_GAP { 0.75 } else { 0.0 };

    let (mut sum, mut parts) = (0.0, Vec::new());
    for (number, (height, name)) in bar.heights.iter().zip(categories).enumerate() {
        if *height > 0.0 {
            let [bottom, top] = [sum, sum + height].map(|level| frame.y.pixel(level));
            canvas
                .rect(Rect { left: left + gap, top, right: right - gap, bottom }, Fill::at(number));
            parts.insert(0, format!("{} {name}", y.format(*height)));
            sum += height;
        }
    }

    if parts.len() > 1 {
        parts.push(format!("{} in total", y.format(sum)));
    }
    if !parts.is_empty() {
        let text =
            format!("{} to {}\n{}", x.format(bar.from), x.format(bar.until), parts.join("\n"));
        canvas.tooltip(Rect { left, top: frame.y.to, right, bottom: frame.y.from }, &text);
    }
}
