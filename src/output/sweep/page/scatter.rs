//! A scatter plot of detection time against false positives.

use super::{DETECTION_LABEL, FALSE_POSITIVES_LABEL, SweepCell, SweepPage};
use crate::numbers::format_number;
use crate::output::Section;
use crate::output::charts::{
    finite_interval, is_bound, left_out_note, logarithmic, number_axis, plotted_value, round_for_chart,
    section, time_axis,
};
use crate::report::chart::{Chart, Drawing, ScatterPoint};

/// The maximum number of points.
const MAX_POINTS: usize = 800;
/// The maximum number of colours.
const MAX_GROUPS: usize = 8;
/// With more points on the front than this, none has a label.
const MAX_LABELS: usize = 12;

/// The scatter plot, if at least two settings can be drawn.
pub(super) fn scatter(page: &SweepPage) -> Option<Section> {
    let on_front = page.pareto_front();
    let front_size = on_front.iter().filter(|is| **is).count();
    let drawable = |cell: &SweepCell| {
        cell.detection_mean.is_some()
            && cell.false_positives.map(plotted_value).is_some_and(|rate| rate > 0.0)
    };
    let all: Vec<(&SweepCell, bool)> =
        page.cells.iter().zip(on_front).filter(|(cell, _)| drawable(cell)).collect();
    if all.len() < 2 {
        return None;
    }
    let mut notes = Vec::new();
    let rest = all.len() - front_size.min(all.len());
    let room = MAX_POINTS.saturating_sub(front_size);
    // Draws all points on the front, and every n-th of the others if there are too many.
    let stride = if rest > room { rest.div_ceil(room.max(1)) } else { 1 };
    let mut number = 0;
    let mut is_shown = |on_front: bool| {
        number += usize::from(!on_front);
        on_front || number % stride == 0
    };
    let shown: Vec<(&SweepCell, bool)> =
        all.iter().copied().filter(|(_, on_front)| is_shown(*on_front)).take(MAX_POINTS).collect();
    if shown.len() < all.len() {
        notes.push(left_out_note(all.len() - shown.len(), "settings that are not on the line are not drawn"));
    }
    let group = color_key(page);
    let label = |cell: &SweepCell, on_front: bool| match on_front && front_size <= MAX_LABELS {
        true => page.setting_text(cell),
        false => String::new(),
    };
    let point = |(cell, on_front): &(&SweepCell, bool)| {
        let (detection, false_positives) = (cell.detection_mean?, cell.false_positives?);
        Some(ScatterPoint {
            x: round_for_chart(detection.value),
            x_range: finite_interval(detection.interval),
            y: round_for_chart(plotted_value(false_positives)),
            // The lower end is zero if no event was seen. A logarithmic axis cannot show it.
            y_range: finite_interval(false_positives.interval).filter(|_| !is_bound(false_positives)),
            is_bound: is_bound(false_positives),
            group: group.map_or_else(String::new, |key| {
                format!("{} {}", page.keys[key].name(), page.keys[key].values[cell.values[key]])
            }),
            tooltip: cell.tooltip(&page.setting_text(cell)),
            on_front: *on_front,
            label: label(cell, *on_front),
        })
    };
    let points: Vec<ScatterPoint> = shown.iter().filter_map(point).collect();
    let summary = format!(
        "{} of {} settings are on the Pareto front.",
        format_number(front_size as f64),
        format_number(all.len() as f64)
    );
    let text = "Each point is a setting. Points further left detect faster, lower points have fewer false positives. No \
    setting is better in both than those on the line, judged by the upper ends of the intervals. Where no false \
    positive was seen, the point marks the upper limit at 95 % confidence.";
    let drawing = Drawing::Points {
        x: time_axis(DETECTION_LABEL),
        y: logarithmic(number_axis(FALSE_POSITIVES_LABEL)),
        points,
    };
    let chart = Chart { title: "Detection time against false positives".to_owned(), summary, drawing };
    Some(Section {
        charts: vec![chart],
        notes,
        ..section("Trade-off between detection time and false positives", vec![text.to_owned()])
    })
}

/// The key that determines the colour: preferably one with words as values, and with few values.
fn color_key(page: &SweepPage) -> Option<usize> {
    let keys = page.varied_keys().into_iter().filter(|key| page.keys[*key].values.len() <= MAX_GROUPS);
    keys.min_by_key(|key| (page.keys[*key].is_ordered, page.keys[*key].values.len()))
}
