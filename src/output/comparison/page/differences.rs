//! How each scenario differs from the first: in sentences, charts and a table.

use super::side_by_side::MAX_SCENARIOS;
use crate::metrics::MetricDifference;
use crate::numbers::{format_number, format_seconds};
use crate::output::ComparedScenario;
use crate::output::Section;
use crate::output::charts::{
    format_estimate, interval_ends, left_out_note, logarithmic, number_axis, round_for_chart, section, table,
    time_axis,
};
use crate::output::comparison::DifferenceSentences;
use crate::report::chart::{Chart, Drawing, ErrorBar};
use crate::statistics::ComparisonEstimate;

/// The measures in the table.
const MAIN_MEASURES: [&str; 7] = [
    "detection_s_mean",
    "detection_s_p99",
    "detection_all_s_mean",
    "false_positives_per_node_day",
    "false_downtime_s",
    "undetected_downtime_s",
    "messages_per_s",
];

/// The section about the differences; `None` if there is only one scenario.
pub(super) fn differences_section(compared: &[ComparedScenario]) -> Option<Section> {
    let DifferenceSentences { heading, others: texts } = DifferenceSentences::of(compared)?;
    let (reference, others) = compared.split_first()?;
    let name = &reference.summary.name;
    let mut text = vec![heading];
    let mut notes = Vec::new();
    for (other, sentences) in texts.iter().take(MAX_SCENARIOS) {
        text.push(match sentences.is_empty() {
            true => format!("{other} shows no difference."),
            false => format!("{other} {}.", sentences.join("; ")),
        });
    }
    if texts.len() > MAX_SCENARIOS {
        notes.push(left_out_note(texts.len() - MAX_SCENARIOS, "scenarios are only in differences.csv"));
    }
    let all: Vec<(&ComparedScenario, Vec<MetricDifference>)> =
        others.iter().map(|other| (other, other.differences(reference))).collect();
    let bars_of =
        |measure: &str, estimate: fn(&MetricDifference) -> Option<ComparisonEstimate>| -> Vec<ErrorBar> {
            let bar = |(other, differences): &(&ComparedScenario, Vec<MetricDifference>)| {
                let found = differences.iter().find(|one| one.measure.name == measure)?;
                error_bar_of(&other.summary.name, estimate(found)?)
            };
            all.iter().take(MAX_SCENARIOS).filter_map(bar).collect()
        };
    let mut charts = Vec::new();
    let bars = bars_of("detection_s_mean", |found| found.difference);
    let x = time_axis(format!("later than {name}; below zero: earlier"));
    charts.extend(chart("Difference in mean detection time", name, Drawing::ErrorBars { x, bars }));
    for (title, measure, what) in [
        ("Ratio of false positives", "false_positives_per_node_day", "false positives"),
        ("Ratio of messages", "messages_per_s", "messages"),
    ] {
        let mut bars = bars_of(measure, |found| found.ratio);
        bars.retain(|bar| bar.value.or(bar.high).is_some_and(|at| at > 0.0));
        let x = logarithmic(number_axis(format!("times as many {what} as {name}")));
        charts.extend(chart(title, name, Drawing::ErrorBars { x, bars }));
    }
    let rows = all.iter().flat_map(|(other, differences)| {
        let main = differences.iter().filter(|found| MAIN_MEASURES.contains(&found.measure.name));
        main.filter_map(|found| row(&other.summary.name, found))
    });
    let columns = ["scenario", "measure", "#difference", "#ratio", "method", "note"];
    let all_rows = table(&columns, rows.collect());
    notes.push(
        "Paired: the interval comes from the differences between runs with the same random numbers. Welch: it comes from \
        the spread of the runs of each scenario. Counts: it comes from the total numbers of events."
            .to_owned(),
    );
    let section = Section { charts, notes, ..section(&format!("Comparison with {name}"), text) };
    Some(section.with_table(all_rows.collapsed(), "rows are in differences.csv"))
}

fn chart(title: &str, reference: &str, drawing: Drawing) -> Option<Chart> {
    let is_empty = matches!(&drawing, Drawing::ErrorBars { bars, .. } if bars.is_empty());
    let summary = format!("Each scenario is compared with {reference}. The bars are 95 % intervals.");
    (!is_empty).then(|| Chart { title: title.to_owned(), summary, drawing })
}

fn error_bar_of(name: &str, estimate: ComparisonEstimate) -> Option<ErrorBar> {
    let [low, high] = interval_ends(estimate.estimate.interval);
    let value = Some(round_for_chart(estimate.estimate.value)).filter(|value| value.is_finite());
    value.or(high)?;
    Some(ErrorBar { name: name.to_owned(), group: String::new(), value, low, high, theory: None })
}

/// The row of a difference, if at least one of the scenarios has the measure.
fn row(name: &str, found: &MetricDifference) -> Option<Vec<String>> {
    found.value.or(found.reference)?;
    let format: fn(f64) -> String = if found.measure.is_duration() { format_seconds } else { format_number };
    let cell = |estimate: Option<ComparisonEstimate>, format: fn(f64) -> String| {
        estimate.map_or_else(String::new, |estimate| format_estimate(estimate.estimate, format))
    };
    Some(vec![
        name.to_owned(),
        found.measure.name.to_owned(),
        cell(found.difference, format),
        cell(found.ratio, format_number),
        found.method.map_or(String::new(), |method| method.word().to_owned()),
        found.no_interval_reason.map_or(String::new(), |reason| reason.describe().to_owned()),
    ])
}
