//! The messages between lanes, which make them a sequence diagram.
//!
//! ```text
//! m0 ───────────────────────────
//!       ╲      ↗        ╲
//!        ↘    ╱          ×         a request, its reply, and a lost message
//! n1 ───────────────────────────
//! ```
//!
//! An arrow leads from the time of sending on one lane to the time of reading on another. Lengths
//! are in pixels, and a point is `[x, y]`, where `y` grows downwards.

use super::canvas::{Anchor, Canvas, Point, Rect, Text};
use super::labels::shorten;
use super::legend::Sample;
use super::scale::Scale;
use super::style::{CROSS, Colour, Fill, Group, MUTED, Stroke, Symbol};
use crate::chart::{Arrow, Fate, Lane};

/// The room between two lanes. It fits a label of about 15 characters.
pub(super) const LANE_DISTANCE: f64 = 92.0;
/// Arrows keep this far from the middle of a lane, so that its bars do not hide their heads.
const CLEARANCE: f64 = 8.0;
/// A message that is not read ends this far before the lane of its receiver.
const SHORTFALL: f64 = 28.0;
const HEAD_LENGTH: f64 = 7.0;
/// How far a reply moves aside from its request: about the width of the head of an arrow.
const REPLY_OFFSET: f64 = 5.0;
const LABEL: Text = Text { size: 10.0, ..Text::LABEL.at(Anchor::Middle) };
/// The distance from an arrow to the middle of its label.
const LABEL_OFFSET: f64 = 7.0;

fn look_of(fate: Fate) -> Group<'static> {
    let head = Symbol::Polygon { corners: 3, turn: 0.75 };
    match fate {
        Fate::Received => Group { name: "message", colour: Colour("accent"), symbol: head },
        Fate::Lost => Group { name: "lost message", colour: Colour("colour-1"), symbol: CROSS },
        Fate::Pending => Group { name: "still on its way", colour: MUTED, symbol: Symbol::Circle },
    }
}

pub(super) fn legend_entries(lanes: &[Lane]) -> Vec<(Sample<'static>, &'static str)> {
    let mut entries = Vec::new();
    for fate in [Fate::Received, Fate::Lost, Fate::Pending] {
        if lanes.iter().flat_map(|lane| &lane.messages).any(|message| message.fate == fate) {
            let look = look_of(fate);
            entries.push((Sample::Line(look), look.name));
        }
    }
    entries
}

/// Draws all messages, then the labels that have room. `lane_middles` has the `y` of each lane.
pub(super) fn draw(canvas: &mut Canvas, scale: Scale, lanes: &[Lane], lane_middles: &[f64]) {
    let mut placed = Vec::new();
    for (lane, &sender_y) in lanes.iter().zip(lane_middles) {
        for message in &lane.messages {
            if let Some(&receiver_y) = lane_middles.get(message.to)
                && receiver_y != sender_y
            {
                placed.push(PlacedArrow::new(message, scale, sender_y, receiver_y));
            }
        }
    }

    // On a fast network, a reply would cover its request. So it moves a little to the right.
    let unmoved = placed.clone();
    for arrow in &mut placed {
        if unmoved.iter().any(|request| arrow.covers(request)) {
            arrow.is_beside_request = true;
            arrow.start[0] += REPLY_OFFSET;
            arrow.end[0] += REPLY_OFFSET;
        }
        arrow.draw(canvas);
    }
    draw_labels(canvas, scale, placed);
}

/// Gives each arrow a tooltip, and a label if that has room.
fn draw_labels(canvas: &mut Canvas, scale: Scale, mut placed: Vec<PlacedArrow<'_>>) {
    // Where labels would overlap, the later message wins, because it is closer to the incident.
    placed.sort_by(|one, other| other.message.until.total_cmp(&one.message.until));
    let mut label_positions: Vec<Point> = Vec::new();
    for arrow in &placed {
        let [x, y] = arrow.label_position();
        let [across, down] = arrow.direction;
        // The flatter an arrow is, the more horizontal room its label needs.
        let min_distance = LABEL.size / down.abs();
        let overlaps = |&[other_x, other_y]: &Point| {
            (other_x - x).abs() < min_distance && (other_y - y).abs() < LANE_DISTANCE
        };
        if x > scale.from && !label_positions.iter().any(overlaps) {
            label_positions.push([x, y]);
            let label = shorten(&arrow.message.label, LANE_DISTANCE, LABEL);
            canvas.turned_text([x, y], libm::atan2(down, across).to_degrees(), &label, LABEL);
        }
        canvas
            .tooltip(Rect::around([x, y], 2.0 * LABEL_OFFSET, LANE_DISTANCE), &arrow.message.note);
    }
}

/// A message with the pixels at which its arrow starts and ends.
#[derive(Clone)]
struct PlacedArrow<'a> {
    message: &'a Arrow,
    start: Point,
    end: Point,
    /// A step of one pixel towards its end.
    direction: Point,
    /// Whether it lies right beside its request.
    is_beside_request: bool,
}

impl<'a> PlacedArrow<'a> {
    /// `from` and `to` are the `y` of the lanes of the sender and the receiver.
    fn new(message: &'a Arrow, scale: Scale, from: f64, to: f64) -> Self {
        // 1 for an arrow that points down, and -1 for one that points up.
        let y_sign = (to - from).signum();
        let gap = if message.fate == Fate::Received { CLEARANCE } else { SHORTFALL };
        let mut start = [scale.pixel(message.sent), from + y_sign * CLEARANCE];
        let end = [scale.pixel(message.until), to - y_sign * gap];
        // A message that was sent before the chart begins comes in from the side.
        if message.sent < scale.low {
            start[1] += y_sign * SHORTFALL;
        }

        let dx = end[0] - start[0];
        let dy = end[1] - start[1];
        let length = libm::hypot(dx, dy);
        let direction = [dx / length, dy / length];
        PlacedArrow { message, start, end, direction, is_beside_request: false }
    }

    /// Whether this arrow starts when and where `request` ends, and returns so soon that the two
    /// would look like one.
    fn covers(&self, request: &Self) -> bool {
        request.message.until == self.message.sent
            && request.end == self.start
            && self.end[0] - request.start[0] < REPLY_OFFSET
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Group { colour, symbol, .. } = look_of(self.message.fate);
        if self.message.fate == Fate::Received {
            canvas.line(&[self.start, self.end], Stroke::solid(colour, 1.0));
            // The head is a triangle, whose other two corners lie behind the tip, one on each side.
            let corner = |side: f64| self.offset_from(self.end, -HEAD_LENGTH, side * HEAD_LENGTH);
            canvas.area(&[self.end, corner(0.4), corner(-0.4)], Fill::solid(colour));
        } else {
            canvas.line(&[self.start, self.end], Stroke::dashed(colour, 1.2));
            canvas.symbol(self.end, symbol, 4.0, colour);
        }
    }

    /// Moves a point by `along` in the direction of the arrow, and by `right` at a right angle.
    fn offset_from(&self, [x, y]: Point, along: f64, right: f64) -> Point {
        let [across, down] = self.direction;
        [x + along * across - right * down, y + along * down + right * across]
    }

    /// The middle of the label, which is halfway between the sender's lane and the next one. A
    /// request has its label on the left, and a reply on the right, so that they are read in order.
    fn label_position(&self) -> Point {
        let down = self.direction[1];
        // `side` is to the right as seen along the arrow, so it flips for an arrow that points up.
        let side = if self.is_beside_request { -down.signum() } else { down.signum() };
        self.offset_from(self.start, LANE_DISTANCE / 2.0 / down.abs(), side * LABEL_OFFSET)
    }
}
