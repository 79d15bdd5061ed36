//! Makes texts fit: measures, shortens and wraps them, and finds free places for labels.

use super::canvas::{Anchor, Canvas, Point, Rect, Text};
use crate::text::words;

/// The width of a text in pixels. The font is up to the viewer, so this is an estimate for a wide
/// one, DejaVu Sans.
pub(super) fn width_of(text: &str, style: Text) -> f64 {
    // In units of the font's size. From U+2000 on, there are dashes, symbols and Asian scripts.
    let relative_width = |c: char| match c {
        ' ' | '.' | ',' | ':' | ';' | '\'' | 'i' | 'j' | 'l' | 'I' => 0.32,
        'f' | 'r' | 't' | '-' | '/' | '(' | ')' => 0.41,
        'c' | 's' | 'z' | '_' => 0.55,
        'm' | 'w' | 'M' | 'W' | '%' | '@' | '\u{2000}'.. => 1.0,
        'a'..='z' | '0'..='9' => 0.64,
        _ => 0.84,
    };
    let bold_factor = if style.is_bold { 1.15 } else { 1.0 };
    text.chars().map(relative_width).sum::<f64>() * style.size * bold_factor
}

/// The widest of these texts.
pub(super) fn widest(texts: impl IntoIterator<Item = impl AsRef<str>>, style: Text) -> f64 {
    texts.into_iter().map(|text| width_of(text.as_ref(), style)).fold(0.0, f64::max)
}

/// A text that fits into a width. If it is too long, its middle is left out, because the names of
/// settings often differ only at their end.
pub(super) fn shorten(text: &str, width: f64, style: Text) -> String {
    /// A width that was calculated from this very text can be too small by a rounding error.
    const ROUNDING: f64 = 1e-6;

    let characters = Vec::from_iter(text.chars());
    let mut short = text.to_owned();
    // No character is narrower than a quarter of the font's size.
    let mut kept = characters.len().min((4.0 * width / style.size) as usize + 1);
    while width_of(&short, style) > width + ROUNDING && kept > 0 {
        kept -= 1;
        let start = &characters[..kept.div_ceil(2)];
        let end = &characters[characters.len() - kept / 2..];
        short = start.iter().chain(&['…']).chain(end).collect();
    }
    short
}

/// The lines of a text that is broken at spaces, but not between a number and its unit.
pub(super) fn wrap(text: &str, width: f64, style: Text) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in words(text) {
        match lines.last_mut() {
            Some(line) if width_of(&format!("{line} {word}"), style) <= width => {
                *line += &format!(" {word}")
            }
            _ => lines.push(shorten(&word, width, style)),
        }
    }
    lines
}

/// The places for a label, the best one first. Each has an offset in pixels from the labelled
/// point, and the part of the label that lies at this offset.
const PLACES: [(Point, Anchor); 8] = [
    ([7.0, -11.0], Anchor::Start),
    ([-7.0, 12.0], Anchor::End),
    ([10.0, 0.0], Anchor::Start),
    ([-10.0, 0.0], Anchor::End),
    ([-7.0, -11.0], Anchor::End),
    ([7.0, 12.0], Anchor::Start),
    ([0.0, -15.0], Anchor::Middle),
    ([0.0, 16.0], Anchor::Middle),
];

/// Another point must be this many pixels farther from a label than its own.
const CLEARLY_FARTHER: f64 = 4.0;

/// The room in a chart that is still free for labels.
pub(super) struct FreeSpace {
    pub area: Rect,
    /// All points, with or without a label.
    pub points: Vec<Point>,
    pub labels: Vec<Rect>,
}

impl FreeSpace {
    /// Writes a label beside a point. It must be nearer to that point than to any other, and cover
    /// no label and none of the points along the lines. Returns false if there is no such place.
    pub(super) fn try_place(
        &mut self,
        canvas: &mut Canvas,
        at: Point,
        text: &str,
        style: Text,
        line_points: &[Point],
    ) -> bool {
        let width = width_of(text, style);
        for ([right, down], anchor) in PLACES {
            let x = at[0] + right;
            let y = at[1] + down;
            let middle = match anchor {
                Anchor::Start => x + width / 2.0,
                Anchor::Middle => x,
                Anchor::End => x - width / 2.0,
            };
            let label = Rect::around([middle, y], width, style.size);

            let corners = [[label.left, label.top], [label.right, label.bottom]];
            let nearest_other = distance_from(label, at) + CLEARLY_FARTHER;
            let mut others = self.points.iter().filter(|point| **point != at);
            if others.all(|other| distance_from(label, *other) >= nearest_other)
                && corners.iter().all(|corner| contains(self.area, *corner))
                && !self.labels.iter().any(|other| overlap(label, *other))
                && !line_points.iter().any(|point| contains(label, *point))
            {
                self.labels.push(label);
                canvas.text([x, y], text, style.at(anchor));
                return true;
            }
        }
        false
    }
}

pub(super) fn distance(one: Point, other: Point) -> f64 {
    let across = one[0] - other[0];
    let down = one[1] - other[1];
    (across * across + down * down).sqrt()
}

fn distance_from(rect: Rect, point @ [x, y]: Point) -> f64 {
    distance(point, [x.clamp(rect.left, rect.right), y.clamp(rect.top, rect.bottom)])
}

fn contains(rect: Rect, [x, y]: Point) -> bool {
    (rect.left..=rect.right).contains(&x) && (rect.top..=rect.bottom).contains(&y)
}

fn overlap(one: Rect, other: Rect) -> bool {
    one.left < other.right
        && other.left < one.right
        && one.top < other.bottom
        && other.top < one.bottom
}
