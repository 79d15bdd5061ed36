//! The legend above a chart.

use super::canvas::{Canvas, Point, Rect, Text};
use super::labels::{shorten, width_of};
use super::style::{Fill, Group, Stroke};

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

/// Draws the entries from left to right, in as many rows as they need.
pub(super) fn draw(canvas: &mut Canvas, entries: &[(Sample<'_>, &str)]) {
    let mut left = 0.0;
    let mut y = 0.0;
    for (number, (sample, name)) in entries.iter().take(MAX_ENTRIES).enumerate() {
        let shown_name = shorten(name, canvas.width - SAMPLE_WIDTH - GAP, Text::PLAIN);
        let width = SAMPLE_WIDTH + GAP + width_of(&shown_name, Text::PLAIN);
        let starts_row = number == 0 || left + width > canvas.width;
        if starts_row {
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
