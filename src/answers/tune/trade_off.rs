//! The chart of the settings in an answer: what each gains in speed, and what it pays in false
//! positives.

use super::changes_text;
use super::table::{lowest_rate, rate_text};
use crate::analysis::tuning::{Candidate, Tuning};
use crate::answers::charts::{number_axis, round_for_chart, time_axis};
use crate::answers::formats::chart::{Chart, Drawing, GoalArea, NumberAxis, ScatterPoint};
use crate::answers::long_term::is_only_limit;
use crate::base::units::numbers::short_duration;

/// There is no chart for a single setting.
pub(super) fn chart(tuning: &Tuning) -> Option<Chart> {
    let Tuning { current, chosen, slower, goals, .. } = tuning;
    let others = [
        (if tuning.meets_goals() { "recommended" } else { "nearest" }, Some(chosen)),
        ("slower", slower.as_ref()),
    ];
    let others = others.into_iter().filter_map(|(name, candidate)| {
        let candidate = candidate.filter(|candidate| !candidate.setting.assignments.is_empty())?;
        point(tuning, candidate, name, changes_text(tuning, candidate))
    });
    let points: Vec<_> =
        point(tuning, current, "before", String::new()).into_iter().chain(others).collect();
    let summary: Vec<&str> = points.iter().map(|point| point.tooltip.as_str()).collect();
    let goal = GoalArea {
        x: goals.detection.map(|goal| goal.limit.seconds()),
        y: goals.false_positives.map(|goal| goal.limit),
    };
    let rates = number_axis(format!("false positives per {}", goals.rate_or_default().unit()));
    (points.len() > 1).then_some(Chart {
        title: "Detection time and false positives, before and after the change".to_owned(),
        summary: summary.join(" "),
        drawing: Drawing::Points {
            x: time_axis("detection time"),
            y: NumberAxis { logarithmic: true, ..rates },
            points,
            goal: goal.x.or(goal.y).map(|_| goal),
        },
    })
}

/// A rate that is too low to be claimed is drawn as an upper limit.
fn point(
    tuning: &Tuning,
    candidate: &Candidate,
    name: &str,
    label: String,
) -> Option<ScatterPoint> {
    let time = Some(candidate.detection.time.value).filter(|time| time.is_finite())?;
    let (rate, lowest) = (candidate.false_positives(&tuning.goals), lowest_rate(tuning));
    let is_bound = rate.value < lowest || is_only_limit(rate);
    let shown = if is_bound { rate.high.max(lowest) } else { rate.value };
    Some(ScatterPoint {
        x: round_for_chart(time),
        x_range: None,
        y: round_for_chart(shown),
        y_range: None,
        is_bound,
        group: name.to_owned(),
        tooltip: format!("{name}: {}, {}.", short_duration(time), rate_text(tuning, rate.value)),
        panel: String::new(),
        is_on_line: false,
        has_problem: false,
        label,
    })
}
