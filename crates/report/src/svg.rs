//! Draws charts as SVG. Reports, files and the playground all use this one implementation.
//!
//! A chart is drawn from top to bottom on a [`Canvas`]: its legend, the name of its vertical axis,
//! its marks, and the name of its horizontal axis. Each kind of chart has a file here.
//!
//! Plotting crates would bring either the platform's mathematics, which changes random numbers, or
//! minutes of compile time. And little of this code is generic: most of it places labels and
//! lanes.

mod arrows;
mod canvas;
mod curves;
mod error_bars;
mod frame;
mod heatmap;
mod labels;
mod lanes;
mod legend;
mod scale;
mod stacked_bars;
mod style;
#[cfg(test)]
mod tests;

use super::chart::{Chart, Drawing};
use canvas::{Canvas, Text};

/// A file is drawn this narrow, and enlarged as a whole. If it fills a slide, its text then has
/// about 18 points. It still has room for two panels.
const FILE_WIDTH: f64 = 624.0;
/// Less room would leave none for the marks.
const MIN_WIDTH: f64 = 240.0;
/// The space between two charts of a file.
const CHART_DISTANCE: f64 = 24.0;

/// A drawing with its legend, as an element of a page.
pub(crate) fn to_page_element(drawing: &Drawing, width: f64, id: &str) -> String {
    let mut canvas = Canvas::for_page(width.max(MIN_WIDTH), id);
    draw(&mut canvas, drawing);
    canvas.into_page_element()
}

/// A file with these charts, one below the other.
pub(crate) fn to_file(charts: &[Chart]) -> String {
    let mut canvas = Canvas::for_file(FILE_WIDTH);
    for (number, chart) in charts.iter().enumerate() {
        if number > 0 {
            canvas.advance(CHART_DISTANCE);
        }
        canvas.paragraph(&chart.title, Text::TITLE);
        if number == 0 {
            canvas.paragraph(&chart.subtitle, Text::MUTED);
        }
        draw(&mut canvas, &chart.drawing);
    }

    let summaries = Vec::from_iter(charts.iter().map(|chart| chart.summary.as_str()));
    let title = charts.first().map_or("", |chart| &chart.title);
    canvas.into_file(title, &summaries.join(" "))
}

fn draw(canvas: &mut Canvas, drawing: &Drawing) {
    // Each kind of chart returns `None` if it has no data to draw.
    let drawn = match drawing {
        Drawing::Curves { x, y, curves, vertical_lines } => {
            curves::draw(canvas, x, y, curves, vertical_lines)
        }
        Drawing::StackedBars { x, y, categories, bars, vertical_lines } => {
            stacked_bars::draw(canvas, x, y, categories, bars, vertical_lines)
        }
        Drawing::Lanes { x, lanes, from, until } => lanes::draw(canvas, x, lanes, *from..*until),
        Drawing::ErrorBars { x, bars } => error_bars::draw(canvas, x, bars),
        Drawing::Heatmap { x, y, colour, cells } => heatmap::draw(canvas, x, y, colour, cells),
        Drawing::Nothing => Some(()),
    };
    if drawn.is_none() {
        canvas.paragraph("No data.", Text::MUTED);
    }
}
