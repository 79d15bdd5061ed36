//! How long the false positives lasted, and what caused them.
//!
//! A run counts them by [`DurationClass`], such as "10 ms to 100 ms".

use std::cmp::Reverse;
use std::collections::BTreeMap;

use hbsim_base::units::{percent, short_duration};
use hbsim_report::chart::{Chart, Drawing, ErrorBar};
use hbsim_sim::results::{Cause, DurationClass};

use super::RunReport;
use crate::answers::charts::{round_for_chart, share_axis};

/// More bars would not fit on one screen with the table.
const MAX_BARS: usize = 6;

/// Counts the false positives of all runs by their duration and, if it is known, their cause.
fn false_positives_by_duration(
    report: &RunReport<'_>,
) -> BTreeMap<(DurationClass, Option<Cause>), u64> {
    let mut counts = BTreeMap::new();
    for run in report.records {
        for (&(duration, cause), count) in &run.outcome.false_positives_by_duration {
            let cause = report.scenario.knows_causes().then_some(cause);
            *counts.entry((duration, cause)).or_default() += count;
        }
    }
    counts
}

/// A bar for each duration and cause, if there are false positives. If there would be too
/// many bars, the rarest cases are added up in a last one.
pub(super) fn durations_chart(report: &RunReport<'_>) -> Option<Chart> {
    let mut counts = Vec::from_iter(false_positives_by_duration(report));
    let all: f64 = counts.iter().map(|(_, count)| *count as f64).sum();
    let mut others = 0;
    if counts.len() > MAX_BARS {
        counts.sort_by_key(|(_, count)| Reverse(*count));
        others = counts.drain(MAX_BARS - 1..).map(|(_, count)| count).sum();
        // Back to the order of the durations.
        counts.sort();
    }

    let bar = |name: String, group: &str, count: u64| ErrorBar {
        name,
        group: group.to_owned(),
        value: Some(round_for_chart(count as f64 / all)),
        text: percent(count as f64 / all),
        ..ErrorBar::default()
    };
    let mut bars = Vec::new();
    for ((duration, cause), count) in counts {
        let duration = duration_text(duration);
        bars.push(match cause.map(|cause| report.summary.causes[cause as usize].name) {
            Some(cause) => bar(format!("{duration} ({cause})"), cause, count),
            None => bar(duration, "", count),
        });
    }
    if others > 0 {
        bars.push(bar("all others".to_owned(), "others", others));
    }

    let largest =
        bars.iter().reduce(|one, other| if other.value >= one.value { other } else { one })?;
    let and_why = if report.scenario.knows_causes() { ", and why" } else { "" };
    Some(Chart::new(
        "durations",
        format!("How long were live nodes marked down{and_why}?"),
        format!("The largest bar is {}, with {}.", largest.name, largest.text),
        Drawing::ErrorBars { x: share_axis("share of the false positives, by duration"), bars },
    ))
}

/// `10 ms to 100 ms`. The first class has no lower limit, and reads `up to 1 ms`.
fn duration_text(class: DurationClass) -> String {
    let lower_limit =
        DurationClass::LIMITS.into_iter().rfind(|limit| DurationClass::UpTo(*limit) < class);
    let from = lower_limit.map_or("up".to_owned(), |limit| short_duration(limit.seconds()));
    match class {
        DurationClass::UpTo(limit) => format!("{from} to {}", short_duration(limit.seconds())),
        DurationClass::Longer => format!("over {from}"),
        DurationClass::NotCorrected => "not corrected".to_owned(),
    }
}
