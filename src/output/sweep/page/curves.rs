//! Curves over one numeric key, or error bars if all keys have words as values.

use super::{DETECTION_LABEL, FALSE_POSITIVES_LABEL, SweepCell, SweepPage, SweptKey};
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{
    error_bar, finite_interval, is_bound, left_out_note, logarithmic, number_axis, plotted_value,
    round_for_chart, section, time_axis,
};
use crate::report::chart::{Chart, Curve, Drawing, ErrorBar, NumberAxis};
use crate::statistics::Estimate;

/// The maximum number of curves in a chart.
const MAX_LINES: usize = 8;
/// The maximum number of error bars in a chart.
const MAX_ERROR_BARS: usize = 80;

/// A measure to draw.
struct PlottedMeasure {
    title: &'static str,
    axis: NumberAxis,
    estimate: fn(&SweepCell) -> Option<Estimate>,
    format: fn(f64) -> String,
}

fn measures() -> [PlottedMeasure; 4] {
    [
        PlottedMeasure {
            title: DETECTION_LABEL,
            axis: time_axis(DETECTION_LABEL),
            estimate: |cell| cell.detection_mean,
            format: format_seconds,
        },
        PlottedMeasure {
            title: "p99 of the detection time",
            axis: time_axis("p99 of the detection time"),
            estimate: |cell| cell.detection_p99,
            format: format_seconds,
        },
        PlottedMeasure {
            title: FALSE_POSITIVES_LABEL,
            axis: logarithmic(number_axis(FALSE_POSITIVES_LABEL)),
            estimate: |cell| cell.false_positives,
            format: format_number,
        },
        PlottedMeasure {
            title: "messages per second",
            axis: number_axis("messages per second"),
            estimate: |cell| cell.messages,
            format: format_number,
        },
    ]
}

/// Curves over the numeric key with most values, with a curve for each combination of the other keys.
pub(super) fn curves(page: &SweepPage) -> Option<Section> {
    let varied = page.varied_keys();
    if varied.is_empty() {
        return None;
    }
    let ordered = varied.iter().copied().filter(|key| page.keys[*key].is_ordered);
    let Some(across) = ordered.max_by_key(|key| page.keys[*key].values.len()) else {
        return error_bars(page);
    };
    let others: Vec<usize> = varied.into_iter().filter(|key| *key != across).collect();
    let mut lines: Vec<(String, Vec<&SweepCell>)> = Vec::new();
    for cell in &page.cells {
        let name = others.iter().map(|key| {
            let key_of = &page.keys[*key];
            format!("{} {}", key_of.name(), key_of.values[cell.values[*key]])
        });
        let name = name.collect::<Vec<_>>().join(", ");
        match lines.iter_mut().find(|(known, _)| *known == name) {
            Some((_, cells)) => cells.push(cell),
            None => lines.push((name, vec![cell])),
        }
    }
    let key = &page.keys[across];
    let mut notes = Vec::new();
    if lines.len() > MAX_LINES {
        notes.push(left_out_note(
            lines.len() - MAX_LINES,
            "curves are not drawn; their values are in the table",
        ));
        let all = lines.len();
        lines = (0..MAX_LINES).map(|number| lines[number * (all - 1) / (MAX_LINES - 1)].clone()).collect();
    }
    lines.iter_mut().for_each(|(_, cells)| cells.sort_by_key(|cell| cell.values[across]));
    let charts = measures().into_iter().filter_map(|measure| chart(key, across, &lines, measure)).collect();
    let text = format!(
        "Each point is a setting, and the bands are 95 % intervals. Where no false positive was seen, the curve shows the \
        upper limit. The horizontal axis is {}.",
        key.path
    );
    Some(Section { charts, notes, ..section(&format!("Results by {}", key.name()), vec![text]) })
}

fn chart(
    key: &SweptKey,
    across: usize,
    lines: &[(String, Vec<&SweepCell>)],
    measure: PlottedMeasure,
) -> Option<Chart> {
    let curve = |(name, cells): &(String, Vec<&SweepCell>)| {
        let (mut points, mut band) = (Vec::new(), Vec::new());
        for cell in cells {
            let Some(estimate) = (measure.estimate)(cell) else { continue };
            let x = round_for_chart(key.numeric_value(cell.values[across]));
            points.push([x, round_for_chart(plotted_value(estimate))]);
            // The lower end is zero if no event was seen. A logarithmic axis cannot show it.
            if let Some([low, high]) = finite_interval(estimate.interval).filter(|_| !is_bound(estimate)) {
                band.push([x, low, high]);
            }
        }
        let name = if name.is_empty() { "simulated" } else { name };
        Curve { name: name.to_owned(), stepped: false, points, band }
    };
    let curves: Vec<Curve> = lines.iter().map(curve).filter(|curve| !curve.points.is_empty()).collect();
    let points = || curves.iter().flat_map(|curve| &curve.points).map(|[_, y]| *y);
    let (min, max) = (points().reduce(f64::min)?, points().reduce(f64::max)?);
    let summary = format!("Between {} and {}.", (measure.format)(min), (measure.format)(max));
    let mut x = if key.is_time() { time_axis(&key.path) } else { number_axis(&key.path) };
    // Values that span a large range are probably spaced by factors.
    let (first, last) = (key.numeric_value(0), key.numeric_value(key.values.len() - 1));
    x.logarithmic = first > 0.0 && last / first >= 30.0;
    let y = if min > 0.0 { measure.axis } else { NumberAxis { logarithmic: false, ..measure.axis } };
    let title = format!("{}, by {}", measure.title, key.name());
    Some(Chart { title, summary, drawing: Drawing::Curves { x, y, curves, vertical_lines: Vec::new() } })
}

/// The settings as error bars.
fn error_bars(page: &SweepPage) -> Option<Section> {
    let mut notes = Vec::new();
    if page.cells.len() > MAX_ERROR_BARS {
        notes.push(left_out_note(page.cells.len() - MAX_ERROR_BARS, "settings are only in the table"));
    }
    let chart = |measure: PlottedMeasure| {
        let cells = page.cells.iter().take(MAX_ERROR_BARS);
        let bars: Vec<ErrorBar> = cells
            .filter_map(|cell| {
                Some(error_bar(page.setting_text(cell), measure.title, (measure.estimate)(cell)?))
            })
            .collect();
        let ends = || bars.iter().filter_map(|bar| bar.value.or(bar.high));
        let (min, max) = (ends().reduce(f64::min)?, ends().reduce(f64::max)?);
        let summary = format!("Between {} and {}.", (measure.format)(min), (measure.format)(max));
        let all_positive = bars.iter().all(|bar| bar.value.is_some_and(|value| value > 0.0));
        let x = NumberAxis { logarithmic: measure.axis.logarithmic && all_positive, ..measure.axis };
        let title = measure.title.to_owned();
        Some(Chart { title, summary, drawing: Drawing::ErrorBars { x, bars } })
    };
    let charts = measures().into_iter().filter_map(chart).collect();
    let text =
        "The bars are 95 % intervals. Where no false positive was seen, only the upper limit is drawn.";
    Some(Section { charts, notes, ..section("Comparison of the settings", vec![text.to_owned()]) })
}
