//! The messages between lanes, which make them a sequence diagram.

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
/// As wide as the head of an arrow.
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
        if lanes.iter().flat_map(|lane| &lane.messages).any(|arrow| arrow.fate == fate) {
            let look = look_of(fate);
            entries.push((Sample::Line(look), look.name));
        }
    }
    entries
}

/// `heights` has the middle of each lane.
pub(super) fn draw(canvas: &mut Canvas<'_>, scale: Scale<'_>, lanes: &[Lane], heights: &[f64]) {
    let mut placed = Vec::new();
    for (lane, &from) in lanes.iter().zip(heights) {
        for arrow in &lane.messages {
            if let Some(&to) = heights.get(arrow.to)
                && to != from
            {
                placed.push(PlacedArrow::new(arrow, scale, from, to));
            }
        }
    }

    // On a fast network, a reply would lie on top of its request. So it moves a little to the right.
    let requests =
        Vec::from_iter(placed.iter().map(|one| (one.arrow.until, one.end, one.start[0])));
    for reply in &mut placed {
        let covers = |&(read, end, left): &(f64, Point, f64)| {
            read == reply.arrow.sent && end == reply.start && reply.end[0] - left < REPLY_OFFSET
        };
        if requests.iter().any(covers) {
            reply.is_reply = true;
            reply.start[0] += REPLY_OFFSET;
            reply.end[0] += REPLY_OFFSET;
        }
        reply.draw(canvas);
    }

    // Where labels would overlap, the later message wins, because it is closer to the incident.
    placed.sort_by(|one, other| other.arrow.until.total_cmp(&one.arrow.until));
    let mut labels: Vec<Point> = Vec::new();
    for arrow in &placed {
        let [x, y] = arrow.label_position();
        let overlaps = |other: &Point| {
            (other[0] - x).abs() < LABEL.size / arrow.direction[1].abs()
                && (other[1] - y).abs() < LANE_DISTANCE
        };
        if x > scale.from && !labels.iter().any(overlaps) {
            labels.push([x, y]);
            let label = shorten(&arrow.arrow.label, LANE_DISTANCE, LABEL);
            canvas.turned_text([x, y], arrow.label_degrees(), &label, LABEL);
        }
        canvas.tooltip(Rect::around([x, y], 2.0 * LABEL_OFFSET, LANE_DISTANCE), &arrow.arrow.note);
    }
}

struct PlacedArrow<'a> {
    arrow: &'a Arrow,
    start: Point,
    end: Point,
    /// A step of one pixel towards its end.
    direction: Point,
    /// Whether it lies right beside its request.
    is_reply: bool,
}

impl<'a> PlacedArrow<'a> {
    fn new(arrow: &'a Arrow, scale: Scale<'_>, from: f64, to: f64) -> Self {
        let down = (to - from).signum();
        let gap = if arrow.fate == Fate::Received { CLEARANCE } else { SHORTFALL };
        let mut start = [scale.pixel(arrow.sent), from + down * CLEARANCE];
        let end = [scale.pixel(arrow.until), to - down * gap];
        // One that was sent before the chart begins comes in from the side.
        if arrow.sent < scale.domain.low {
            start[1] += down * SHORTFALL;
        }

        let length = libm::hypot(end[0] - start[0], end[1] - start[1]);
        let direction = [0, 1].map(|axis| (end[axis] - start[axis]) / length);
        PlacedArrow { arrow, start, end, direction, is_reply: false }
    }

    fn draw(&self, canvas: &mut Canvas<'_>) {
        let Group { colour, symbol, .. } = look_of(self.arrow.fate);
        if self.arrow.fate == Fate::Received {
            canvas.line(&[self.start, self.end], Stroke::solid(colour, 1.0));
            let corner = |side: f64| self.near(self.end, -HEAD_LENGTH, side * HEAD_LENGTH);
            canvas.area(&[self.end, corner(0.4), corner(-0.4)], Fill::solid(colour));
        } else {
            canvas.line(&[self.start, self.end], Stroke::dashed(colour, 1.2));
            canvas.symbol(self.end, symbol, 4.0, colour);
        }
    }

    /// A point that lies so far along the arrow from another one, and so far to its right.
    fn near(&self, [x, y]: Point, along: f64, right: f64) -> Point {
        let [across, down] = self.direction;
        [x + along * across - right * down, y + along * down + right * across]
    }

    /// Beside the first lane that it leaves. A request has its label on the left, and a reply on the
    /// right, so that they are read in their order.
    fn label_position(&self) -> Point {
        let down = self.direction[1];
        let side = if self.is_reply { -down.signum() } else { down.signum() };
        self.near(self.start, LANE_DISTANCE / 2.0 / down.abs(), side * LABEL_OFFSET)
    }

    fn label_degrees(&self) -> f64 {
        libm::atan2(self.direction[1], self.direction[0]).to_degrees()
    }
}
