//! Checks the expectations of a scenario, using the less favourable end of each 95 % interval.

use super::Summary;
use super::formats::{Block, Remark, Report, Section};
use crate::base::statistics::{Estimate, Interval, observations_to_bound};
use crate::base::units::numbers::{counted, format_number, format_seconds};
use crate::model::metrics::{CrashDuration, DetectedBy, Metric, MetricFormula, Statistic};
use crate::model::scenario::{Expectation, Scenario};

/// The result of checking an expectation.
#[derive(Clone, Debug, PartialEq)]
struct ExpectationResult {
    /// Whether it was met, at 95 % confidence.
    met: bool,
    /// The result in words.
    text: String,
}

/// Adds to a report whether the goals of its scenario are met.
pub(crate) fn add_goals(report: &mut Report, scenario: &Scenario, summary: &Summary) {
    let results =
        Vec::from_iter(scenario.expectations.iter().map(|goal| check_expectation(goal, summary)));
    if results.is_empty() {
        return;
    }

    let missed = results.iter().filter(|result| !result.met).count();
    let grade = match missed {
        0 => "All goals are met.\n".to_owned(),
        _ => {
            format!("The scenario misses {missed} of {}.\n", counted(results.len() as f64, "goal"))
        }
    };
    report.answer.insert_str(0, &grade);
    report.missed_goal = missed > 0;

    if report.missed_goal && scenario.is_exercise() {
        report.overview.insert(0, Block::Paragraph(scenario.suggestion.clone()));
    }

    let lines = results.iter().map(|result| Block::Paragraph(result.text.clone()));
    report.details.insert(0, Section::new("Goals", lines));
    for ExpectationResult { met, text } in results {
        report.remarks.push(Remark { is_important: !met, ..Remark::new(format!("expect {text}")) });
    }
}

/// Checks an expectation against the results.
fn check_expectation(expectation: &Expectation, summary: &Summary) -> ExpectationResult {
    let metric = expectation.metric;
    let Some(estimate) = summary.estimate(metric) else {
        let is_rate =
            matches!(metric.formula(), MetricFormula::Rate(_) | MetricFormula::Recurrence(_));
        let reason = if is_rate && summary.estimate(Metric::QueryAccuracy).is_some() {
            "a fault that happens once per run has no rate: repeat it with mtbf or every, or set \
             an expectation for false_positives_per_run"
        } else if matches!(metric.formula(), MetricFormula::CrashDuration(..))
            && summary.estimates.total(Metric::AlreadyDead) > 0.0
            && summary.estimates.total(Metric::Detected) == 0.0
        {
            "there is nothing to measure, because each node was marked down before it crashed"
        } else {
            "there is nothing to measure, because it never happened or cannot happen here"
        };
        return ExpectationResult {
            met: false,
            text: format!("not met: {}; {reason}", expectation_text(expectation, format_number)),
        };
    };
    let format = if metric.is_duration() { format_seconds } else { format_number };
    let check = ExpectationCheck { expectation, estimate, metric, format, summary };
    let (met, reason) = check.evaluate();
    let word = if met { "met" } else { "not met" };
    ExpectationResult {
        met,
        text: format!("{word}: {}; {reason}", expectation_text(expectation, format)),
    }
}

/// An expectation and the estimate that it is checked against.
struct ExpectationCheck<'a> {
    expectation: &'a Expectation,
    estimate: Estimate,
    metric: Metric,
    /// Formats values of the metric.
    format: fn(f64) -> String,
    summary: &'a Summary,
}

impl ExpectationCheck<'_> {
    /// Returns whether the expectation is met, and the reason.
    fn evaluate(&self) -> (bool, String) {
        let ExpectationCheck {
            expectation: Expectation { below, above, .. },
            estimate,
            metric,
            format,
            ..
        } = *self;
        if let Some(reason) = self.stuck_nodes().or_else(|| self.undetected_crashes()) {
            return (false, reason);
        }
        let value = format(estimate.value);
        if !metric.formula().is_estimate()
            || estimate.value.is_infinite() && estimate.interval.is_none()
        {
            let exact = Interval { low: estimate.value, high: estimate.value };
            return self.judge(exact, format!("the value is {value}"));
        }
        let Some(interval) = estimate.interval else {
            return (false, format!("the value is {value}, but {}", self.why_no_interval()));
        };
        if below.is_some() && interval.high == f64::INFINITY {
            return (false, format!("the value is {value}, but {}", self.why_no_upper_end()));
        }
        let value = match metric.formula() {
            MetricFormula::RareCount(_) | MetricFormula::Rate(_) if estimate.value == 0.0 => {
                "none was seen".to_owned()
            }
            _ => format!("the value is {value}"),
        };
        let (low, high) = (format(interval.low), format(interval.high));
        let ends = match (below, above) {
            (Some(_), Some(_)) => format!("{low} and {high}, the ends"),
            (Some(_), None) => format!("{high}, the upper end"),
            (None, _) => format!("{low}, the lower end"),
        };
        self.judge(interval, format!("{value}, judged by {ends} of its 95 % interval"))
    }

    /// Whether the whole interval is within the limits. If not, the reason says by how much.
    fn judge(&self, interval: Interval, reason: String) -> (bool, String) {
        let excess = self.excess(interval);
        if excess <= 0.0 {
            return (excess < 0.0, reason);
        }

        let by = if interval.low < interval.high { "by up to" } else { "by" };
        let advice =
            if self.lacks_only_runs() { ", but more replications may meet it" } else { "" };
        (false, format!("missed {by} {}{advice}; {reason}", (self.format)(excess)))
    }

    /// How far an interval reaches beyond the limits. It is negative if it lies within them.
    fn excess(&self, Interval { low, high }: Interval) -> f64 {
        let Expectation { below, above, .. } = self.expectation;
        let too_high = below.map_or(f64::NEG_INFINITY, |limit| high - limit.as_number());
        let too_low = above.map_or(f64::NEG_INFINITY, |limit| limit.as_number() - low);
        too_high.max(too_low)
    }

    /// Whether the value is within the limits, and more runs would narrow its interval.
    fn lacks_only_runs(&self) -> bool {
        let value = self.estimate.value;
        // More runs would change a total itself.
        let is_total =
            matches!(self.metric.formula(), MetricFormula::RareCount(_) | MetricFormula::Sum(_));
        !is_total && self.excess(Interval { low: value, high: value }) < 0.0
    }

    fn count(&self, metric: Metric) -> f64 {
        self.summary.estimates.total(metric)
    }

    /// A node that stays marked down has few false positives, but this must not meet a goal about
    /// them.
    fn stuck_nodes(&self) -> Option<String> {
        let limits_errors = match self.metric.formula() {
            MetricFormula::Rate(_) => self.expectation.below.is_some(),
            MetricFormula::Recurrence(_) => self.expectation.above.is_some(),
            _ => {
                matches!(self.metric, Metric::FalsePositives | Metric::WrongOpinions)
                    && self.expectation.below.is_some()
            }
        };
        let stuck = self.count(Metric::StuckDown);
        (limits_errors && stuck > 0.0).then(|| {
            format!(
                "living nodes were marked down most of the time ({} in all runs)",
                format_number(stuck)
            )
        })
    }

    /// Explains a detection time that misses its upper limit because it is infinite.
    fn undetected_crashes(&self) -> Option<String> {
        let MetricFormula::CrashDuration(duration, _) = self.metric.formula() else { return None };
        let is_missed = self.expectation.below.is_some() && self.estimate.value.is_infinite();
        is_missed.then(|| match duration {
            CrashDuration::Detection(DetectedBy::Authority) => self.undetected_text(),
            _ => "these observers never detected some of the crashes".to_owned(),
        })
    }

    fn undetected_text(&self) -> String {
        let [undetected, crashes] =
            [Metric::Undetected, Metric::Crashes].map(|metric| format_number(self.count(metric)));
        format!("the cluster never detected {undetected} of {crashes} crashes")
    }

    /// Explains why there is no interval, and what to do about it.
    fn why_no_interval(&self) -> String {
        match self.metric.formula() {
            _ if self.summary.replications == 1 => {
                "one run gives no interval: use more replications".to_owned()
            }
            MetricFormula::Accuracy(_) if self.estimate.value == 1.0 => {
                "no wrong opinion was seen, so their duration is unknown: simulate longer, or set \
                 an expectation for wrong_opinions_per_pair_day"
                    .to_owned()
            }
            MetricFormula::Sum(_) | MetricFormula::Share(_) if self.estimate.value == 0.0 => {
                "it never happened, so its extent is unknown: simulate longer, or set an \
                 expectation for a rate, such as false_positives_per_node_day"
                    .to_owned()
            }
            _ => "events occurred in only one run, which gives no interval: use more replications"
                .to_owned(),
        }
    }

    /// Explains why there is no upper limit, and what to do about it.
    fn why_no_upper_end(&self) -> String {
        match self.metric.formula() {
            MetricFormula::Recurrence(_) => {
                "it never happened, so there is no upper limit: simulate longer".to_owned()
            }
            MetricFormula::CrashDuration(_, Statistic::Quantile(level)) if level < 1.0 => {
                let needed = observations_to_bound(level) as f64;
                let reason = if self.count(Metric::Detected) < needed {
                    format!(
                        "an upper limit needs at least {} detected crashes",
                        format_number(needed)
                    )
                } else if self.count(Metric::Undetected) > 0.0 {
                    format!("it has no upper limit, because {}", self.undetected_text())
                } else {
                    format!(
                        "an upper limit needs {} independent crashes, and crashes of the same run \
                         count less",
                        format_number(needed)
                    )
                };
                format!("{reason}: use more replications")
            }
            MetricFormula::CrashDuration(..) => {
                "the longest observed time is no upper limit: set an expectation for a quantile, \
                 such as detection_s_p99"
                    .to_owned()
            }
            _ => "the longest observed time is no upper limit: set an expectation for the mean"
                .to_owned(),
        }
    }
}

fn expectation_text(expectation: &Expectation, format: fn(f64) -> String) -> String {
    let mut text = expectation.metric.name().to_owned();
    if let Some(bound) = expectation.below {
        text.push_str(&format!(" below {}", format(bound.as_number())));
    }
    if let Some(bound) = expectation.above {
        text.push_str(&format!(" above {}", format(bound.as_number())));
    }
    text
}

#[cfg(test)]
mod tests;
