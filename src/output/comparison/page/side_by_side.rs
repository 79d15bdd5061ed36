//! Charts of detection time, false positives and messages of several scenarios.

use super::FALSE_POSITIVES_LABEL;
use crate::metrics::DetectedBy;
use crate::numbers::{format_number, format_seconds};
use crate::output::ComparedScenario;
use crate::output::Section;
use crate::output::charts::{
    error_bar, finite_interval, format_estimate, is_bound, left_out_note, logarithmic, number_axis,
    plotted_value, round_for_chart, section, time_axis, upper_bound,
};
use crate::output::pareto;
use crate::output::run::observers_text;
use crate::report::chart::{Chart, Drawing, ErrorBar, NumberAxis, ScatterPoint};
use crate::statistics::Estimate;

/// The charts show at most this many scenarios.
pub(super) const MAX_SCENARIOS: usize = 60;
/// With more points than this, only those on the front have a label.
const MAX_LABELS: usize = 20;

/// The mean detection time by each group of observers.
const DETECTION: [(DetectedBy, &str); 3] = [
    (DetectedBy::First, "detection_first_s_mean"),
    (DetectedBy::Authority, "detection_s_mean"),
    (DetectedBy::All, "detection_all_s_mean"),
];

/// All scenarios below each other. `case` is empty if there is only one.
pub(super) fn side_by_side(compared: &[&ComparedScenario], case: &str) -> Section {
    let shown = &compared[..compared.len().min(MAX_SCENARIOS)];
    let in_case = if case.is_empty() { String::new() } else { format!(" ({case})") };
    let mut charts = Vec::new();
    charts.extend(detection(shown, &in_case));
    let false_positives = |one: &&ComparedScenario| {
        let estimate = one.estimate("false_positives_per_node_day")?;
        Some(error_bar(&one.summary.name, FALSE_POSITIVES_LABEL, estimate))
    };
    let false_positives: Vec<ErrorBar> = shown.iter().filter_map(false_positives).collect();
    charts.extend(chart(
        &format!("False positives per node and day{in_case}"),
        logarithmic(number_axis(FALSE_POSITIVES_LABEL)),
        false_positives,
        format_number,
    ));
    let messages = |one: &&ComparedScenario| {
        Some(error_bar(&one.summary.name, "messages per second", one.estimate("messages_per_s")?))
    };
    let messages: Vec<ErrorBar> = shown.iter().filter_map(messages).collect();
    let axis = logarithmic_if_wide(number_axis("messages per second"), &messages);
    charts.extend(chart(&format!("Messages per second{in_case}"), axis, messages, format_number));
    let mut notes = Vec::new();
    if compared.len() > shown.len() {
        notes.push(left_out_note(compared.len() - shown.len(), "scenarios are only in the table"));
    }
    let text =
        "The bars are 95 % intervals. Where no false positive was seen, only the upper limit is drawn.";
    Section { charts, notes, ..section("Side by side", vec![text.to_owned()]) }
}

/// The detection times by each group of observers. Groups that always agree with the cluster are left out.
fn detection(compared: &[&ComparedScenario], in_case: &str) -> Option<Chart> {
    let value = |one: &ComparedScenario, name: &str| one.estimate(name).map(|estimate| estimate.value);
    let mut bars = Vec::new();
    for one in compared {
        let by_cluster = value(one, "detection_s_mean");
        for (class, name) in DETECTION {
            let is_shown = class == DetectedBy::Authority || value(one, name) != by_cluster;
            let estimate = one.estimate(name).filter(|_| is_shown);
            bars.extend(
                estimate.map(|estimate| error_bar(&one.summary.name, observers_text(class), estimate)),
            );
        }
    }
    let axis = logarithmic_if_wide(time_axis("mean detection time"), &bars);
    chart(&format!("Detection time{in_case}"), axis, bars, format_seconds)
}

fn chart(title: &str, x: NumberAxis, bars: Vec<ErrorBar>, format: fn(f64) -> String) -> Option<Chart> {
    let at = |bar: &&ErrorBar| bar.value.or(bar.high).unwrap_or(0.0);
    let min = bars.iter().min_by(|one, other| at(one).total_cmp(&at(other)))?;
    let max = bars.iter().max_by(|one, other| at(one).total_cmp(&at(other)))?;
    let text = |bar: &ErrorBar| match bar.value {
        Some(value) => format!("{} ({})", format(value), bar.name),
        None => format!("at most {} ({})", format(at(&bar)), bar.name),
    };
    let summary = format!("From {} to {}.", text(min), text(max));
    Some(Chart { title: title.to_owned(), summary, drawing: Drawing::ErrorBars { x, bars } })
}

/// Makes the axis logarithmic if the largest value is at least 30 times the smallest.
fn logarithmic_if_wide(axis: NumberAxis, bars: &[ErrorBar]) -> NumberAxis {
    let values = || bars.iter().filter_map(|bar| bar.value);
    let (min, max) = (values().fold(f64::INFINITY, f64::min), values().fold(0.0, f64::max));
    if min > 0.0 && max / min >= 30.0 { logarithmic(axis) } else { axis }
}

/// Detection time against messages and against false positives. `case` is empty if there is only one.
pub(super) fn scatter(compared: &[&ComparedScenario], case: &str) -> Option<Section> {
    let in_case = if case.is_empty() { String::new() } else { format!(": {case}") };
    let charts: Vec<Chart> =
        [("messages per second", "messages_per_s"), (FALSE_POSITIVES_LABEL, "false_positives_per_node_day")]
            .into_iter()
            .filter_map(|(what, name)| scatter_chart(compared, what, name))
            .collect();
    let text = "Points further left detect faster, lower points cost less. No scenario is better in both than those on \
    the line, judged by the upper ends of the intervals. Where no false positive was seen, the point marks the upper \
    limit at 95 % confidence.";
    let is_some = !charts.is_empty();
    is_some.then(|| Section {
        charts,
        ..section(&format!("Detection time against cost{in_case}"), vec![text.to_owned()])
    })
}

fn scatter_chart(compared: &[&ComparedScenario], what: &str, name: &str) -> Option<Chart> {
    let of = |one: &&ComparedScenario| {
        let (detection, other) = (one.estimate("detection_s_mean")?, one.estimate(name)?);
        Some((one.summary.name.clone(), detection, other)).filter(|_| plotted_value(other) > 0.0)
    };
    let known: Vec<(String, Estimate, Estimate)> = compared.iter().filter_map(of).take(MAX_POINTS).collect();
    if known.len() < 2 {
        return None;
    }
    let front = pareto::pareto_front(
        &known.iter().map(|(_, detection, other)| [detection.value, upper_bound(*other)]).collect::<Vec<_>>(),
    );
    let is_labelled = |on_front: bool| on_front || known.len() <= MAX_LABELS;
    let point = |((name, detection, other), on_front): (&(String, Estimate, Estimate), &bool)| ScatterPoint {
        x: round_for_chart(detection.value),
        x_range: finite_interval(detection.interval),
        y: round_for_chart(plotted_value(*other)),
        y_range: finite_interval(other.interval).filter(|_| !is_bound(*other)),
        is_bound: is_bound(*other),
        group: String::new(),
        tooltip: format!(
            "{name}: detection after {}; {what}: {}",
            format_estimate(*detection, format_seconds),
            format_estimate(*other, format_number)
        ),
        on_front: *on_front,
        label: if is_labelled(*on_front) { name.clone() } else { String::new() },
    };
    let points: Vec<ScatterPoint> = known.iter().zip(&front).map(point).collect();
    let ys = || points.iter().map(|point| point.y);
    let (min, max) = (ys().fold(f64::INFINITY, f64::min), ys().fold(0.0, f64::max));
    let y = if max / min >= 10.0 { logarithmic(number_axis(what)) } else { number_axis(what) };
    let xs = || points.iter().map(|point| point.x);
    let is_wide = xs().fold(0.0, f64::max) >= 30.0 * xs().fold(f64::INFINITY, f64::min);
    let x = time_axis("mean detection time");
    let x = if is_wide { logarithmic(x) } else { x };
    let names: Vec<&str> =
        known.iter().zip(&front).filter(|(_, on)| **on).map(|((name, ..), _)| name.as_str()).collect();
    let summary = format!("No scenario is better in both than {}.", names.join(", "));
    let title = format!("Detection time against {what}");
    Some(Chart { title, summary, drawing: Drawing::Points { x, y, points } })
}

/// The chart shows at most this many points.
const MAX_POINTS: usize = 500;
