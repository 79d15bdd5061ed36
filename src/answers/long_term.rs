//! The results of fault sampling in words.

use super::Summary;
use crate::base::statistics::{Bounds, Estimate};
use crate::base::units::numbers::{
    counted, format_number, how_often_at_most, how_often_with_digits, round_to_two_digits,
    round_with, short_duration,
};
use crate::model::metrics::{LongTermRate, Metric, RateSource};
use crate::model::scenario::Scenario;

/// What a rate rests on. That limits what texts say about it; files keep all digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RateBasis {
    /// Faults that the user has stated or measured.
    Known,
    /// Faults whose frequencies are estimates.
    Estimated,
}

impl RateBasis {
    pub(crate) fn of(scenario: &Scenario) -> RateBasis {
        if scenario.has_estimated_faults() { RateBasis::Estimated } else { RateBasis::Known }
    }

    pub(super) fn digits(self) -> i32 {
        if self == RateBasis::Estimated { 1 } else { 2 }
    }

    /// No rarer false positives are claimed, because something that no conditions contain will go
    /// wrong first.
    pub(crate) fn longest_years(self) -> f64 {
        if self == RateBasis::Estimated { 10.0 } else { 100.0 }
    }

    pub(crate) fn lowest_per_day(self) -> f64 {
        1.0 / (365.25 * self.longest_years())
    }

    /// A rate per day in words: `about once in 3 days`, `less than once in 100 years`.
    pub(super) fn how_often(self, per_day: Bounds) -> String {
        if per_day.high <= self.lowest_per_day() {
            format!("less than once in {} years", self.longest_years())
        } else if per_day.value < self.lowest_per_day() || is_only_limit(per_day) {
            how_often_at_most(per_day.high, self.digits())
        } else {
            format!("about {}", how_often_with_digits(per_day.value, self.digits()))
        }
    }

    /// The cell of a table for a rate of false positives, if it rests on estimates. It has no
    /// interval, because that would leave out the error of the estimates.
    pub(super) fn rough_cell(self, metric: Metric, rate: Estimate) -> Option<String> {
        let (bounds, lowest) = (
            Bounds::from(Some(rate)),
            self.lowest(metric).filter(|_| self == RateBasis::Estimated)?,
        );
        Some(match bounds.value < lowest {
            true => {
                format!("<{}", format_number(round_with(bounds.high.max(lowest), 1, f64::ceil)))
            }
            false => format_number(round_with(bounds.value, 1, f64::round)),
        })
    }

    /// The lowest value that is shown of a metric that can be sampled.
    fn lowest(self, metric: Metric) -> Option<f64> {
        /// A rate of one node is as low as that of a cluster of this size can be.
        const LARGE_CLUSTER: f64 = 1000.0;
        match metric {
            Metric::FalsePositivesPerMonth => Some(30.0 * self.lowest_per_day()),
            Metric::FalsePositivesPerNodeDay => Some(self.lowest_per_day() / LARGE_CLUSTER),
            _ => None,
        }
    }
}

/// Whether only the upper limit of a rate says something.
pub(super) fn is_only_limit(rate: Bounds) -> bool {
    rate.high > 3.0 * rate.value
}

/// How often the cluster has a false positive, and why.
pub(super) fn rate_sentence(scenario: &Scenario, rate: &LongTermRate) -> String {
    let sentence = format!("The cluster has {}.", rate_clause(scenario, rate));
    [sentence].into_iter().chain(causes_sentence(scenario, rate, "")).collect::<Vec<_>>().join(" ")
}

/// `a false positive about once in 3 days in a cloud zone`. If it may be far too low, it says why.
pub(super) fn rate_clause(scenario: &Scenario, rate: &LongTermRate) -> String {
    let how_often = RateBasis::of(scenario).how_often(rate.in_days(1.0));
    if matches!(rate.source, RateSource::Counted) {
        // The conditions alone cause another rate, so they must not get the blame.
        return format!("a false positive {how_often} in these runs");
    }

    let is_beyond_reach =
        rate.no_coincidence_in_s.is_some_and(|seconds| seconds * rate.per_s.value < 1.0);
    format!(
        "a false positive {how_often} {}{}",
        scenario.conditions_text(),
        if is_beyond_reach { scope_of(rate) } else { "" }
    )
}

/// The end of a sentence about a rate that may lack coincidences.
pub(super) fn scope_of(rate: &LongTermRate) -> &'static str {
    match (rate.no_coincidence_in_s, rate.has_weighted_losses) {
        (None, _) => "",
        (Some(_), false) => " (shown for single faults)",
        (Some(_), true) => " (shown for single faults and packet loss)",
    }
}

/// How far the search for coincidences reaches, if it found none.
pub(super) fn reach_sentence(rate: &LongTermRate) -> Option<String> {
    let rarer = if rate.has_weighted_losses {
        "are only included for lost packets and short faults of one node"
    } else {
        "are not included"
    };
    let seconds = rate.no_coincidence_in_s?;
    let time = match (seconds / 86_400.0).floor() {
        0.0 => format!("{} of plain runs", short_duration(seconds)),
        days => counted(days, "simulated day"),
    };
    Some(format!("Coincidences: none in {time}; rarer ones {rarer}."))
}

/// The main causes, unless the rate is negligible.
pub(super) fn causes_sentence(
    scenario: &Scenario,
    rate: &LongTermRate,
    of_what: &str,
) -> Option<String> {
    match &rate.causes[..] {
        _ if is_negligible(scenario, rate) => None,
        // Shares would be as uncertain as the frequencies.
        [first, second, ..] if first.share < 0.8 && scenario.has_estimated_faults() => {
            Some(format!("The main causes{of_what} are {} and {}.", first.name, second.name))
        }
        [first, second, ..] if first.share < 0.8 => {
            let [first, second] = [first, second]
                .map(|cause| format!("{} ({:.0} %)", cause.name, 100.0 * cause.share));
            Some(format!("The main causes{of_what} are {first} and {second}."))
        }
        causes => Some(format!("The main cause{of_what} is {}.", causes.first()?.name)),
    }
}

/// Says so if false positives come in bursts.
pub(super) fn at_once_sentence(scenario: &Scenario, rate: &LongTermRate) -> Option<String> {
    let count = format_number(round_to_two_digits(rate.at_once.round()));
    let matters = rate.at_once >= 3.0 && !is_negligible(scenario, rate);
    matters.then(|| format!("One fault can cause about {count} false positives at once."))
}

fn is_negligible(scenario: &Scenario, rate: &LongTermRate) -> bool {
    rate.in_days(1.0).value < RateBasis::of(scenario).lowest_per_day()
}

/// What a rate rests on, and the faults at the positions that it leaves out. These sentences belong
/// to the answer.
pub(super) fn caveats(
    scenario: &Scenario,
    subject: &str,
    left_out: impl Iterator<Item = usize>,
) -> Vec<String> {
    let estimated = scenario.has_estimated_faults().then(|| ESTIMATED.to_owned());
    let sentence = |position| {
        format!("{subject} leaves out {}, which occurs only once.", scenario.fault_name(position))
    };
    estimated.into_iter().chain(left_out.map(sentence)).collect()
}

pub(super) const ESTIMATED: &str = "False positives rest on estimated fault frequencies.";

/// The rate with its interval, and how it was found.
pub(super) fn rate_fact(scenario: &Scenario, rate: &LongTermRate) -> String {
    if let basis @ RateBasis::Estimated = RateBasis::of(scenario) {
        return format!(
            "{} in the cluster, from {}",
            basis.how_often(rate.in_days(1.0)),
            source_text(rate)
        );
    }
    let (days, period) =
        if rate.in_days(30.0).value < 1.0 { (365.0, "year") } else { (30.0, "month") };
    let bounds = rate.in_days(days);
    let [low, value, high] = [bounds.low, bounds.value, bounds.high.max(0.01)]
        .map(|end| format_number(round_to_two_digits(end)));
    let figure = match is_only_limit(bounds) || bounds.high < 0.01 {
        true => format!("at most {high} a {period}"),
        false => format!("{value} a {period} ({low} … {high})"),
    };
    format!("{figure} in the cluster, from {}", source_text(rate))
}

/// `1200 sampled faults`, and how far the search for coincidences reaches.
fn source_text(rate: &LongTermRate) -> String {
    let RateSource::Sampled { faults, .. } = rate.source else {
        return "these runs, which contradict fault sampling".to_owned();
    };
    let reach = reach_sentence(rate).map_or(String::new(), |sentence| format!(". {sentence}"));
    counted(faults as f64, "sampled fault") + &reach
}

/// An estimate for tables and charts. A sampled rate is shown as an upper limit if it is
/// negligible, or hardly known.
pub(super) fn shown_estimate(summary: &Summary, metric: Metric) -> Option<Estimate> {
    let estimate = summary.estimate(metric);
    let per_month = summary.estimate(Metric::FalsePositivesPerMonth);
    let Some(negligible) = per_month.and(estimate).and(summary.rate_basis.lowest(metric)) else {
        return estimate;
    };
    let (rate, per_month) = (Bounds::from(estimate), Bounds::from(per_month));
    if per_month.high >= 30.0 * summary.rate_basis.lowest_per_day()
        && (rate.low > 0.0 || !is_only_limit(rate))
    {
        return estimate;
    }
    Some(Bounds { low: 0.0, value: 0.0, high: rate.high.max(negligible) }.into())
}
