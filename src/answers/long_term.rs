//! The results of fault sampling in words.

use super::Summary;
use crate::base::statistics::{Bounds, Estimate};
use crate::base::units::numbers::{
    counted, format_number, how_often, how_often_at_most, round_to_two_digits,
};
use crate::model::metrics::{LongTermRate, Metric, RateSource};
use crate::model::scenario::Scenario;

/// Lower rates per day are not shown, because something that no conditions contain will go wrong first.
const ONCE_A_CENTURY: f64 = 1.0 / 36_525.0;

/// Whether only the upper limit of a rate says something.
pub(super) fn is_only_limit(rate: Bounds) -> bool {
    rate.high > 3.0 * rate.value
}

/// A rate per day in words: `about once in 3 days`, `less than once in 100 years`.
pub(super) fn how_often_text(per_day: Bounds) -> String {
    if per_day.value < ONCE_A_CENTURY || is_only_limit(per_day) {
        how_often_at_most(per_day.high.max(ONCE_A_CENTURY))
    } else {
        format!("about {}", how_often(per_day.value))
    }
}

/// How often the cluster has a false positive, and why.
pub(super) fn rate_sentence(scenario: &Scenario, rate: &LongTermRate) -> String {
    let sentence = format!(
        "The cluster has a false positive {} {}.",
        how_often_text(rate.in_days(1.0)),
        scenario.conditions_text()
    );
    [sentence].into_iter().chain(causes_sentence(rate, "")).collect::<Vec<_>>().join(" ")
}

/// The main causes, unless the rate is negligible.
pub(super) fn causes_sentence(rate: &LongTermRate, of_what: &str) -> Option<String> {
    match &rate.causes[..] {
        _ if rate.in_days(1.0).value < ONCE_A_CENTURY => None,
        [first, second, ..] if first.share < 0.8 => {
            let [first, second] =
                [first, second].map(|cause| format!("{} ({:.0} %)", cause.name, 100.0 * cause.share));
            Some(format!("The main causes{of_what} are {first} and {second}."))
        }
        causes => Some(format!("The main cause{of_what} is {}.", causes.first()?.name)),
    }
}

/// Says so if false positives come in bursts.
pub(super) fn at_once_sentence(rate: &LongTermRate) -> Option<String> {
    let count = format_number(round_to_two_digits(rate.at_once.round()));
    let matters = rate.at_once >= 3.0 && rate.in_days(1.0).value >= ONCE_A_CENTURY;
    matters.then(|| format!("One fault can cause about {count} false positives at once."))
}

/// What a rate rests on, and the faults at the positions that it leaves out. These sentences belong to the answer.
pub(super) fn caveats(
    scenario: &Scenario,
    subject: &str,
    left_out: impl Iterator<Item = usize>,
) -> Vec<String> {
    let estimated = scenario.has_estimated_faults().then(|| ESTIMATED.to_owned());
    let sentence =
        |position| format!("{subject} leaves out {}, which occurs only once.", scenario.fault_name(position));
    estimated.into_iter().chain(left_out.map(sentence)).collect()
}

pub(super) const ESTIMATED: &str = "False positives rest on estimated fault frequencies.";

/// The rate with its interval, and how it was found.
pub(super) fn rate_fact(rate: &LongTermRate) -> String {
    let (days, period) = if rate.in_days(30.0).value < 1.0 { (365.0, "year") } else { (30.0, "month") };
    let bounds = rate.in_days(days);
    let [low, value, high] =
        [bounds.low, bounds.value, bounds.high.max(0.01)].map(|end| format_number(round_to_two_digits(end)));
    let figure = match is_only_limit(bounds) || bounds.high < 0.01 {
        true => format!("at most {high} a {period}"),
        false => format!("{value} a {period} ({low} … {high})"),
    };
    format!("{figure} in the cluster, from {}", source_text(rate))
}

/// `1200 sampled faults`, and the extrapolation if it matters.
fn source_text(rate: &LongTermRate) -> String {
    let RateSource::Sampled { faults, .. } = rate.source else {
        return "these runs, which contradict fault sampling".to_owned();
    };
    let extrapolation = if rate.extrapolated_per_s > 0.1 * rate.per_s.value {
        " and an extrapolation of chance losses"
    } else {
        ""
    };
    format!("{}{extrapolation}", counted(faults as f64, "sampled fault"))
}

/// An estimate for tables and charts. A sampled rate is shown as an upper limit if it is negligible, or hardly known.
pub(super) fn shown_estimate(summary: &Summary, metric: Metric) -> Option<Estimate> {
    let estimate = summary.estimate(metric);
    let per_month = summary.estimate(Metric::FalsePositivesPerMonth);
    if per_month.and(estimate).is_none()
        || ![Metric::FalsePositivesPerMonth, Metric::FalsePositivesPerNodeDay].contains(&metric)
    {
        return estimate;
    }
    let (rate, per_month) = (Bounds::from(estimate), Bounds::from(per_month));
    if per_month.high >= 30.0 * ONCE_A_CENTURY && (rate.low > 0.0 || !is_only_limit(rate)) {
        return estimate;
    }
    let negligible = ONCE_A_CENTURY * if metric == Metric::FalsePositivesPerMonth { 30.0 } else { 0.001 };
    Some(Bounds { low: 0.0, value: 0.0, high: rate.high.max(negligible) }.into())
}
