//! Shared parts of all report pages: axes, and how estimates are drawn.

use hbsim_base::statistics::{Estimate, Interval};
use hbsim_report::chart::{AxisUnit, NumberAxis};

// The names that `--chart` takes besides that of the figure. They are listed, so that a wrong one is
// refused before the simulation.
pub(crate) const CHARTS_OF_RUN: [&str; 7] =
    ["durations", "messages", "observers", "leaders", "partition", "crash", "timeline"];
pub(crate) const TRADE_OFF: &str = "trade-off";

/// An axis of numbers.
pub(crate) fn number_axis(label: impl Into<String>) -> NumberAxis {
    NumberAxis { label: label.into(), unit: AxisUnit::Number, logarithmic: false }
}

/// An axis of durations.
pub(crate) fn time_axis(label: impl Into<String>) -> NumberAxis {
    NumberAxis { label: label.into(), unit: AxisUnit::Seconds, logarithmic: false }
}

/// An axis of shares between 0 and 1.
pub(super) fn share_axis(label: impl Into<String>) -> NumberAxis {
    NumberAxis { label: label.into(), unit: AxisUnit::Share, logarithmic: false }
}

/// Rounds to six digits: more cannot be seen and would only make the page larger.
pub(crate) fn round_for_chart(value: f64) -> f64 {
    if value.is_finite() { format!("{value:.5e}").parse().unwrap_or(value) } else { value }
}

/// The rounded ends of an interval; `None` for an end that is unknown or infinite.
pub(super) fn interval_ends(interval: Option<Interval>) -> [Option<f64>; 2] {
    let Some(Interval { low, high }) = interval else { return [None; 2] };
    [low, high].map(round_for_chart).map(|end| end.is_finite().then_some(end))
}

/// The rounded ends of an interval, if both are finite.
pub(super) fn finite_interval(interval: Option<Interval>) -> Option<[f64; 2]> {
    match interval_ends(interval) {
        [Some(low), Some(high)] => Some([low, high]),
        _ => None,
    }
}

/// Whether no event was seen and only an upper limit is known.
pub(super) fn is_zero_with_upper_limit(estimate: Estimate) -> bool {
    estimate.value == 0.0 && estimate.interval.is_some_and(|interval| interval.high > 0.0)
}

/// The upper end of the interval, or the value if there is none. It compares settings fairly when
/// some saw no event.
pub(super) fn upper_bound(estimate: Estimate) -> f64 {
    match estimate.interval {
        Some(interval) if interval.high.is_finite() => interval.high,
        _ => estimate.value,
    }
}

/// Whether two values differ by enough to matter: by more than 2 %.
pub(super) fn differ(one: f64, other: f64) -> bool {
    one.max(other) > 1.02 * one.min(other)
}
