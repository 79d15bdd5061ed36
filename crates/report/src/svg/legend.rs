//! The legend above a chart.

use super::canvas::{Canvas, Point, Rect, Text};
use super::labels::{shorten, width_of};
use super::style::{Fill, Group, Stroke};
use super::{curves, error_bars};
use crate::chart::{Chart, Drawing};

/// More entries would push the chart out of sight. Tooltips still name the others.
const MAX_ENTRIES: usize = 24;
const ROW_HEIGHT: f64 = 20.0;
const SAMPLE_WIDTH: f64 = 22.0;
/// The space between a sample and its name, and between two entries.
const GAP: f64 = 6.0;
const ENTRY_DISTANCE: f64 = 14.0;

/// A small picture of a mark.
#[derive(Clone, Copy)]
pub(super) enum Sample<'a> {
    Line(Group<'a>),
    Point(Group<'a>),
    Bar { fill: Fill, width: f64, height: f64 },
    Ring,
}

impl Sample<'_> {
    pub(super) fn area(fill: Fill) -> Self {
        Sample::Bar { fill, width: 18.0, height: 12.0 }
    }

    fn draw(self, canvas: &mut Canvas, at @ [x, y]: Point) {
        match self {
            Sample::Line(group) => {
                let ends = [-0.5, 0.5].map(|side| [x + side * SAMPLE_WIDTH, y]);
                canvas.line(&ends, Stroke::solid(group.colour, 2.4));
                Sample::Point(group).draw(canvas, at);
            }
            Sample::Point(group) => canvas.symbol(at, group.symbol, 4.0, group.colour),
            Sample::Bar { fill, width, height } => {
                canvas.rect(Rect::around(at, width, height), fill)
            }
            Sample::Ring => canvas.ring(at, 6.0),
        }
    }
}

/// A picture of a mark, and what it stands for.
pub(super) type Entry<'a> = (Sample<'a>, &'a str);

/// Draws the legend of curves and error bars. That of other charts is a part of their drawing.
pub(super) fn draw_for(canvas: &mut Canvas, chart: &Chart) {
    let entries = entries_of(&chart.drawing);
    let has_groups =
        entries.iter().any(|(sample, _)| matches!(sample, Sample::Line(_) | Sample::Point(_)));
    draw(canvas, if has_groups { &chart.key } else { "" }, &entries);
}

/// Each name once, even if several panels have it.
fn entries_of(drawing: &Drawing) -> Vec<Entry<'_>> {
    let all = match drawing {
        Drawing::Curves { curves, .. } => curves::legend_entries(curves),
        Drawing::ErrorBars { bars, .. } => error_bars::legend_entries(bars),
        Drawing::Panels { panels } => {
            panels.iter().flat_map(|panel| entries_of(&panel.drawing)).collect()
        }
        _ => Vec::new(),
    };
    let mut entries: Vec<Entry<'_>> = Vec::new();
    for (sample, name) in all {
        if entries.iter().all(|(_, known)| *known != name) {
            entries.push((sample, name));
        }
    }
    entries
}

/// Draws the heading and the entries from left to right, in as many rows as they need.
pub(super) fn draw(canvas: &mut Canvas, heading: &str, entries: &[Entry<'_>]) {
    if entries.is_empty() {
        return;
    }
    let mut left = 0.0;
    let mut y = canvas.advance(ROW_HEIGHT) + ROW_HEIGHT / 2.0;
    if !heading.is_empty() {
        let heading = shorten(&format!("{heading}:"), canvas.width, Text::PLAIN);
        canvas.text([left, y], &heading, Text::PLAIN);
        left = width_of(&heading, Text::PLAIN) + ENTRY_DISTANCE;
    }

    for (sample, name) in entries.iter().take(MAX_ENTRIES) {
        let shown_name = shorten(name, canvas.width - SAMPLE_WIDTH - GAP, Text::PLAIN);
        let width = SAMPLE_WIDTH + GAP + width_of(&shown_name, Text::PLAIN);
        if left > 0.0 && left + width > canvas.width {
            left = 0.0;
            y = canvas.advance(ROW_HEIGHT) + ROW_HEIGHT / 2.0;
        }

        sample.draw(canvas, [left + SAMPLE_WIDTH / 2.0, y]);
        canvas.text([left + SAMPLE_WIDTH + GAP, y], &shown_name, Text::PLAIN);
        if shown_name != *name {
            canvas.tooltip(Rect::around([left + width / 2.0, y], width, ROW_HEIGHT), name);
        }
        left += width + ENTRY_DISTANCE;
    }

    if entries.len() > MAX_ENTRIES {
        canvas.paragraph(&format!("and {} more", entries.len() - MAX_ENTRIES), Text::MUTED);
    }
    canvas.advance(GAP);
}
