//! What a comparison says.

use super::ComparedScenario;
use crate::answers::alternatives::{
    Alternative, Alternatives, BYTES, DETECTION, MESSAGES, MainMetrics,
};
use crate::answers::formats::{Block, Remark, Report, Section};
use crate::answers::{Summary, few_runs_remark};
use crate::base::statistics::{Estimate, Interval};
use crate::base::units::numbers::{
    format_ratio, format_seconds_in_one_unit, short_duration, short_number,
};
use crate::engine::outcome::digest::Digest;
use crate::model::metrics::{Metric, MetricDifference};

/// The report of a comparison. Differences are those from the first scenario.
pub(crate) fn comparison_report(compared: &[ComparedScenario]) -> Report {
    let all = compared.iter().enumerate().map(|(index, one)| {
        let mut name = one.summary.name.clone();
        if compared.iter().filter(|other| other.summary.name == name).count() > 1 {
            name += &format!(" #{}", index + 1);
        }
        Alternative {
            labels: vec![name.clone()],
            name,
            metrics: MainMetrics::of(&one.summary),
            conditions: one.conditions.clone(),
            calculated: None,
        }
    });
    let pairs_differ = |[one, other]: [usize; 2], metric: Metric| {
        compared[one]
            .differences(&compared[other])
            .iter()
            .any(|found| found.metric == metric && is_measurable(found))
    };
    let scenarios = Alternatives {
        noun: "scenario",
        is_choice: compared.windows(2).all(|pair| pair[0].conditions == pair[1].conditions),
        columns: vec!["scenario".to_owned()],
        all: all.collect(),
        pairs_differ: &pairs_differ,
    };

    let criteria = [DETECTION, scenarios.false_positives(), BYTES, MESSAGES];
    let bars = criteria.into_iter().filter_map(|criterion| scenarios.error_bars(criterion));
    let mut charts =
        scenarios.trade_off(&|_| String::new()).into_iter().chain(bars).map(Block::Chart);
    let mut differences = Vec::new();
    for (other, Alternative { name, .. }) in compared.iter().zip(&scenarios.all).skip(1) {
        let unpaired = other
            .unpaired_reason(&compared[0])
            .map_or(String::new(), |why| format!("; not paired, {why}"));
        differences.push(Block::Paragraph(format!(
            "{name} against {} (95 % intervals{unpaired}):",
            scenarios.all[0].name
        )));
        differences.push(Block::Facts(difference_facts(&other.differences(&compared[0]))));
    }
    let mut overview = scenarios.overview();
    if compared.len() == 2 {
        overview.append(&mut differences);
    }
    overview.extend(charts.next());
    overview.extend(compared.iter().take(1).flat_map(|first| first.notes.clone()));
    let digests = compared
        .iter()
        .map(|one| (one.summary.name.clone(), format!("digest {}", one.summary.digest)));
    let mut digest = Digest::default();
    compared.iter().for_each(|one| digest.add_digest(one.summary.digest));
    let crashes = Remark {
        is_important: ComparedScenario::first_with_other_crashes(compared).is_some(),
        ..Remark::for_data(ComparedScenario::crashes_text(compared))
    };
    Report {
        title: "Comparison".to_owned(),
        question: "How fast, how often wrong, at what cost?".to_owned(),
        answer: scenarios.answer(),
        setup: format!("{} {}", scenarios.setup(), ComparedScenario::crashes_text(compared)),
        overview,
        details: vec![
            Section::new("More charts", charts),
            Section::new("Differences", differences),
            scenarios.details(),
            Section::new("Digests", [Block::Facts(digests.collect())]),
        ],
        footer: vec![format!("digest {digest}")],
        data: Summary::table(compared.iter().map(|one| &one.summary)),
        remarks: [crashes]
            .into_iter()
            .chain(compared.iter().find_map(|one| few_runs_remark(one.summary.replications)))
            .collect(),
        ..Report::default()
    }
}

/// Whether the interval of a difference excludes zero.
fn is_measurable(found: &MetricDifference) -> bool {
    let interval = found.difference.and_then(|difference| difference.estimate.interval);
    interval.is_some_and(|Interval { low, high }| low > 0.0 || high < 0.0)
}

/// The differences in the main metrics.
pub(super) fn difference_facts(differences: &[MetricDifference]) -> Vec<(String, String)> {
    let find = |metric: Metric| {
        differences
            .iter()
            .find(|found| found.metric == metric && found.value.and(found.reference).is_some())
    };
    let values = |found: &MetricDifference| (found.value, found.reference);
    let mean = find(Metric::DetectionMean);
    let by_all = find(Metric::DetectionAllMean).filter(|all| mean.map(values) != Some(values(all)));
    let false_positives =
        find(Metric::FalsePositivesPerNodeDay).or_else(|| find(Metric::FalsePositivesPerRun));
    let downtime =
        find(Metric::FalseDowntime).filter(|found| values(found) != (Some(0.0), Some(0.0)));
    let is_rate = find(Metric::FalsePositivesPerNodeDay).is_some();
    let facts = [
        ("detection time", mean.and_then(time_text)),
        ("by all observers", by_all.and_then(time_text)),
        (
            if is_rate { "false positives" } else { "false positives per run" },
            false_positives.and_then(|found| ratio_text(found, "many")),
        ),
        ("false downtime", downtime.and_then(|found| ratio_text(found, "much"))),
        ("messages", find(MESSAGES.metric).and_then(|found| ratio_text(found, "many"))),
        ("bytes", find(BYTES.metric).and_then(|found| ratio_text(found, "many"))),
    ];
    facts.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?))).collect()
}

fn time_text(found: &MetricDifference) -> Option<String> {
    if found.value?.max(found.reference?).is_infinite() {
        return Some("not comparable, because some crashes are never detected".to_owned());
    }
    let Estimate { value, interval } = found.difference?.estimate;
    let text = format!(
        "{} {}",
        short_duration(value.abs()),
        if value > 0.0 { "later" } else { "earlier" }
    );
    let Some(Interval { low, high }) = interval else {
        return Some(if value == 0.0 {
            "the same".to_owned()
        } else {
            format!("{text} (no interval)")
        });
    };
    let step = f64::max((high - low) / 2.0, value.abs() / 10.0);
    let ([from, to], unit) = format_seconds_in_one_unit([low.abs(), high.abs()], step);
    Some(match is_measurable(found) {
        false if low == high => "the same".to_owned(),
        false => format!("no measurable difference ({from} {unit} earlier … {to} {unit} later)"),
        true if from == to => text,
        true if value > 0.0 => format!("{text} ({from} … {to} {unit})"),
        true => format!("{text} ({to} … {from} {unit})"),
    })
}

/// A ratio in words. `many` is `many` or `much`.
fn ratio_text(found: &MetricDifference, many: &str) -> Option<String> {
    let (value, reference) = (found.value?, found.reference?);
    let interval = found.ratio.and_then(|ratio| ratio.estimate.interval);
    let is_unclear =
        interval.is_some_and(|Interval { low, high }| low < high && (low..=high).contains(&1.0));
    let doubt = if is_unclear { ", which may be due to chance" } else { "" };
    Some(match (value, reference, interval) {
        (0.0, 0.0, _) => "none in either".to_owned(),
        (0.0, ..) => format!("none instead of some{doubt}"),
        (_, 0.0, _) => format!("some instead of none{doubt}"),
        _ if value == reference && !is_unclear => "the same".to_owned(),
        (.., None) => {
            format!("{} times as {many} (no interval)", short_number(found.ratio?.estimate.value))
        }
        (.., Some(Interval { low, high })) => {
            // Two or three digits are enough, unless the ratio is very close to 1.
            let ratio = value / reference;
            let step = f64::max((high - low) / 2.0, f64::min(ratio / 10.0, (ratio - 1.0).abs()));
            match [ratio, low, high].map(|ratio| format_ratio(ratio, step)) {
                [_, low, high] if is_unclear => {
                    format!("no measurable difference ({low} … {high} times as {many})")
                }
                [ratio, low, high] if low == high => format!("{ratio} times as {many}"),
                [ratio, low, high] => format!("{ratio} times as {many} ({low} … {high})"),
            }
        }
    })
}
