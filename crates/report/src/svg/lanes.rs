//! One lane for each node: its faults and, below them, the opinions of its observers.
//!
//! ```text
//! n1 ──|──|──|──█████████████───    the row of the node: heartbeats, then a crash
//!           by m0 ───▄▄▄▄▄▄▄▄       a row for each observer: suspected, then declared dead
//! n2 ──|──|──|──|──|──|──|──|───
//!    0         10 s        20 s
//! ```
//!
//! Every mark is a bar over a period of time, in the style of a [`Look`]. If the lanes have
//! messages, they move apart, and [`arrows`] makes them a sequence diagram.

use std::ops::Range;

use super::canvas::{Anchor, Canvas, Rect, Text};
use super::frame::{GAP, horizontal_axis, name_below};
use super::labels::{shorten, widest, width_of};
use super::legend::Sample;
use super::scale::{Scale, format_duration};
use super::style::{
    AWAY, Colour, DEGRADED, DIAMOND, FALLING, Fill, MUTED, PARTITIONED, PAUSED, distinct,
};
use super::{arrows, legend};
use crate::chart::{Lane, NodeCondition, NumberAxis, OpinionPeriod};

/// The heights of the rows for a node and for one of its observers.
const NODE_ROW: f64 = 19.0;
const OBSERVER_ROW: f64 = 13.0;
/// The space below a lane, which keeps observers closer to their own node than to the next one.
const GAP_BELOW_LANE: f64 = 6.0;
/// A shorter period could not be seen.
const MIN_BAR_WIDTH: f64 = 2.5;
/// The names of the nodes get at most this share of the width.
const MAX_SHARE_OF_NAMES: f64 = 0.2;
const HEADING: Text = Text { has_halo: true, ..Text::BOLD };
const OBSERVER_NAME: Text = Text { size: 11.0, colour: MUTED, ..Text::LABEL.at(Anchor::End) };

/// A kind of bar.
#[derive(Clone, Copy, PartialEq)]
struct Look {
    name: &'static str,
    fill: Fill,
    height: f64,
}

const UP: Look = Look { name: "up", fill: Fill::solid(Colour("line")), height: 3.0 };
const HEARTBEAT: Look =
    Look { name: "heartbeat", fill: Fill::solid(Colour("accent")), height: 16.0 };
const TIMEOUT: Look = Look { name: "timeout", fill: Fill::solid(MUTED), height: 7.0 };
const SUSPECTED: Look =
    Look { name: "suspected", fill: Fill::solid(Colour("suspected")), height: 3.0 };
const DEAD: Look = Look { name: "declared dead", fill: Fill::solid(Colour("dead")), height: 9.0 };
/// A false positive has its own colour, pattern and symbol, so that nobody takes it for a correct
/// verdict.
const FALSE_POSITIVE: Look = Look {
    name: "declared dead while alive",
    fill: Fill::patterned(Colour("false-positive"), FALLING),
    height: 9.0,
};

impl Look {
    fn of_condition(condition: NodeCondition) -> Look {
        let bar = |fill| Look { name: condition.name(), fill, height: 16.0 };
        match condition {
            NodeCondition::Crashed => bar(Fill::solid(Colour("crashed"))),
            NodeCondition::Away => Look { name: "away or starting", ..bar(AWAY) },
            NodeCondition::Paused => bar(PAUSED),
            NodeCondition::Partitioned => bar(PARTITIONED),
            NodeCondition::Degraded => bar(DEGRADED),
            NodeCondition::Leader => Look { height: 8.0, ..bar(Fill::solid(Colour("colour-2"))) },
        }
    }

    fn of_opinion(opinion: &OpinionPeriod) -> Look {
        if !opinion.dead {
            SUSPECTED
        } else if opinion.wrong {
            FALSE_POSITIVE
        } else {
            DEAD
        }
    }

    /// Draws a bar whose middle is at the height `y`, and returns its rectangle.
    fn draw(self, canvas: &mut Canvas, scale: Scale, period: [f64; 2], y: f64) -> Rect {
        let [left, right] = period.map(|end| scale.pixel(end));
        let right = right.max(left + MIN_BAR_WIDTH);
        let rect = Rect::bar(left, right, y, self.height);
        canvas.rect(rect, self.fill);
        rect
    }
}

/// Draws what happens within the time `window`. `None` if there is nothing to draw.
pub(super) fn draw(
    canvas: &mut Canvas,
    axis: &NumberAxis,
    lanes: &[Lane],
    window: Range<f64>,
) -> Option<()> {
    if lanes.is_empty() || window.is_empty() {
        return None;
    }

    let is_shown = |from: f64, until: f64| until > window.start && from < window.end;
    let mut lanes = lanes.to_vec();
    for lane in &mut lanes {
        lane.states.retain(|state| is_shown(state.from, state.until));
        lane.opinions.retain(|opinion| is_shown(opinion.from, opinion.until));
        // The narrow bar of a leader is sorted last, so that it is drawn on top of its faults.
        lane.states.sort_by_key(|state| state.condition == NodeCondition::Leader);
    }
    draw_legend(canvas, &lanes);

    let names_width = widest(lanes.iter().map(|lane| &lane.name), Text::PLAIN);
    let left = names_width.min(MAX_SHARE_OF_NAMES * canvas.width) + GAP;
    let scale = Scale { low: window.start, high: window.end, ..Scale::of(axis) };
    let scale = scale.between(left, canvas.width - 2.0 * GAP);

    // The grid must be drawn first to lie behind the lanes, but it needs their total height. So
    // this pass only reserves the room of each lane.
    let has_groups = lanes.iter().any(|lane| lane.group != lanes[0].group);
    let is_sequence_diagram = lanes.iter().any(|lane| !lane.messages.is_empty());
    let grid_top = canvas.top;
    let mut heading_tops = Vec::new();
    let mut lane_tops = Vec::new();
    for (number, lane) in lanes.iter().enumerate() {
        if is_sequence_diagram && number > 0 {
            canvas.advance(arrows::LANE_DISTANCE);
        } else if lane.timeout.is_some() {
            // Room for the label above the timeout.
            canvas.advance(NODE_ROW);
        }
        let has_heading = has_groups && (number == 0 || lanes[number - 1].group != lane.group);
        heading_tops.push(if has_heading { Some(canvas.advance(NODE_ROW)) } else { None });

        let observer_rows = observers_of(lane).len() as f64 * OBSERVER_ROW;
        lane_tops.push(canvas.advance(NODE_ROW + observer_rows + GAP_BELOW_LANE));
    }
    horizontal_axis(canvas, scale, grid_top);

    let middles = Vec::from_iter(lane_tops.iter().map(|top| top + NODE_ROW / 2.0));
    arrows::draw(canvas, scale, &lanes, &middles);

    for (number, lane) in lanes.iter().enumerate() {
        if let Some(top) = heading_tops[number] {
            let heading = shorten(&lane.group, scale.to - left, HEADING);
            canvas.text([left, top + NODE_ROW / 2.0], &heading, HEADING);
        }
        draw_node(canvas, scale, lane, middles[number]);
        for (row, observer) in observers_of(lane).into_iter().enumerate() {
            let y = lane_tops[number] + NODE_ROW + (row as f64 + 0.5) * OBSERVER_ROW;
            draw_opinions(canvas, scale, lane, observer, y);
        }
    }
    name_below(canvas, &axis.label);
    Some(())
}

fn observers_of(lane: &Lane) -> Vec<&str> {
    let mut observers = distinct(lane.opinions.iter().map(|opinion| opinion.observer.as_str()));
    // With the shorter names first, n2 comes before n10.
    observers.sort_by_key(|name| (name.len(), *name));
    observers
}

/// Lists each kind of arrow and bar that occurs, once.
fn draw_legend(canvas: &mut Canvas, lanes: &[Lane]) {
    const SAMPLE_WIDTH: f64 = 18.0;
    const MAX_SAMPLE_HEIGHT: f64 = 12.0;

    let mut looks = vec![UP];
    if lanes.iter().any(|lane| !lane.heartbeats.is_empty()) {
        looks.push(HEARTBEAT);
    }
    let states = lanes.iter().flat_map(|lane| &lane.states);
    looks.extend(distinct(states.map(|state| Look::of_condition(state.condition))));
    for look in [SUSPECTED, DEAD, FALSE_POSITIVE] {
        let mut opinions = lanes.iter().flat_map(|lane| &lane.opinions);
        if opinions.any(|opinion| Look::of_opinion(opinion) == look) {
            looks.push(look);
        }
    }

    let mut entries = arrows::legend_entries(lanes);
    for look in looks {
        let width = if look == HEARTBEAT { MIN_BAR_WIDTH } else { SAMPLE_WIDTH };
        let height = look.height.min(MAX_SAMPLE_HEIGHT);
        entries.push((Sample::Bar { fill: look.fill, width, height }, look.name));
    }
    legend::draw(canvas, "", &entries);
}

/// Draws the row of a node at the height `y`: its name, heartbeats, faults and expired timeout.
fn draw_node(canvas: &mut Canvas, scale: Scale, lane: &Lane, y: f64) {
    let name = shorten(&lane.name, scale.from - GAP, Text::PLAIN);
    canvas.text([scale.from - GAP, y], &name, Text::PLAIN.at(Anchor::End));
    UP.draw(canvas, scale, [scale.low, scale.high], y);
    for at in &lane.heartbeats {
        HEARTBEAT.draw(canvas, scale, [*at; 2], y);
    }

    for state in &lane.states {
        let look = Look::of_condition(state.condition);
        let period = [state.from, state.until];
        let rect = look.draw(canvas, scale, period, y);
        let text = format!("{} {}\n{}\n{}", lane.name, look.name, period_text(period), state.note);
        canvas.tooltip(tooltip_area(rect), text.trim_end());
    }

    if let Some([from, until]) = lane.timeout {
        let [middle, _] = TIMEOUT.draw(canvas, scale, [from, until], y).centre();
        let text = format!("{} of {}", TIMEOUT.name, format_duration(until - from));
        canvas.text([middle, y - OBSERVER_ROW], &text, Text::LABEL.at(Anchor::Middle));
    }
}

/// Draws the row of one observer at the height `y`.
fn draw_opinions(canvas: &mut Canvas, scale: Scale, lane: &Lane, observer: &str, y: f64) {
    let mut first_bar_left = scale.to;
    for opinion in lane.opinions.iter().filter(|opinion| opinion.observer == observer) {
        let look = Look::of_opinion(opinion);
        let period = [opinion.from, opinion.until];
        let rect = look.draw(canvas, scale, period, y);
        if look == FALSE_POSITIVE {
            canvas.symbol([rect.left, y], DIAMOND, 4.5, look.fill.colour);
        }
        let text = format!("{observer}: {} {}\n{}", lane.name, look.name, period_text(period));
        canvas.tooltip(tooltip_area(rect), &text);
        first_bar_left = first_bar_left.min(rect.left);
    }

    // The name stands before the first bar, or on it if there is no room.
    let name =
        format!("by {}", shorten(observer, MAX_SHARE_OF_NAMES * canvas.width, OBSERVER_NAME));
    let right = (first_bar_left - GAP).max(width_of(&name, OBSERVER_NAME));
    canvas.text([right, y], &name, OBSERVER_NAME);
}

/// A bar, made large enough to point at.
fn tooltip_area(bar: Rect) -> Rect {
    Rect::around(bar.centre(), bar.width().max(GAP), (bar.bottom - bar.top).max(OBSERVER_ROW))
}

fn period_text([from, until]: [f64; 2]) -> String {
    let [from, until, length] = [from, until, until - from].map(format_duration);
    format!("{from} to {until}: {length}")
}
