//! Differences of every kind of metric.

use super::*;
use crate::base::statistics::ComparisonEstimate;

/// A run with crashes that are detected after these times in seconds, with so many wrong opinions
/// and messages, and with `wrong_s` seconds of wrong opinions.
fn run(detection: &[u64], wrong_opinions: u64, sent: u64, wrong_s: u128) -> RunRecord {
    let mut run = quiet_run();
    let crash = |seconds: &u64| {
        let known = Some(at(10 + seconds));
        let (first, majority, all, acting) = (known, known, known, known);
        CrashRecord {
            node: NodeId(0),
            at: at(10),
            restarted: None,
            already_declared: false,
            first_detected: first,
            majority_detected: majority,
            all_detected: all,
            declared: acting,
        }
    };
    run.outcome.crashes = detection.iter().map(crash).collect();
    run.outcome.wrong_opinions_by_cause[0] = wrong_opinions;
    run.outcome.false_positives = wrong_opinions;
    run.outcome.wrong_opinion_nanos = wrong_s * SECOND;
    run.outcome.false_downtime_nanos = wrong_s * SECOND;
    (run.outcome.pair_nanos, run.outcome.node_nanos) = (200 * SECOND, 200 * SECOND);
    run.traffic.sent = vec![sent];
    run
}

fn all(reference: &[RunRecord], other: &[RunRecord], are_paired: bool) -> Vec<MetricDifference> {
    let [first, second] =
        [reference, other].map(|records| (Estimates::of(records), RunContributions::of(records)));
    let [first, second] = [&first, &second]
        .map(|(estimates, parts)| ScenarioMetrics { estimates, contributions: parts });
    metric_differences(first, second, are_paired)
}

fn one(all: &[MetricDifference], name: &str) -> MetricDifference {
    *all.iter().find(|difference| difference.metric.name() == name).expect("the metric exists")
}

fn ends(gap: Option<ComparisonEstimate>) -> Option<(f64, f64)> {
    gap.and_then(|gap| gap.estimate.interval).map(|ends| (ends.low, ends.high))
}

fn value(gap: Option<ComparisonEstimate>) -> Option<f64> {
    gap.map(|gap| gap.estimate.value)
}

#[test]
fn differences_and_ratios_agree_with_the_values() {
    let reference = [run(&[3, 5], 2, 100, 4), run(&[4], 12, 120, 9), run(&[6, 6, 7], 7, 90, 2)];
    let other = [run(&[2, 5], 30, 300, 12), run(&[4], 41, 360, 10), run(&[5, 5, 7], 20, 270, 20)];
    for are_paired in [true, false] {
        for MetricDifference { metric, value, reference, difference, ratio, .. } in
            all(&reference, &other, are_paired)
        {
            let name = metric.name();
            let (Some(value), Some(reference)) = (value, reference) else { continue };
            if let Some(gap) = difference {
                let apart = gap.estimate.value - (value - reference);
                assert!(apart.abs() <= 1e-9 * value.abs().max(1.0), "{name}: {gap:?}");
            }
            if let Some(gap) = ratio {
                assert!(
                    (gap.estimate.value / (value / reference) - 1.0).abs() <= 1e-9,
                    "{name}: {gap:?}"
                );
            }
            assert_eq!(
                ratio.is_some(),
                value > 0.0 && reference > 0.0 && value.is_finite(),
                "{name}"
            );
        }
    }
}

#[test]
fn totals_are_compared_over_all_runs() {
    let reference = [run(&[], 0, 100, 1), run(&[], 0, 120, 3)];
    let other = [run(&[], 0, 300, 2), run(&[], 0, 360, 6)];
    let all = all(&reference, &other, true);
    let sent = one(&all, "messages_sent");
    // 200 and 240 more: a standard error of 20 for the mean, of 40 for the total.
    let half = 12.706_204_736_174_7 * 40.0;
    let (low, high) = ends(sent.difference).expect("two runs");
    assert!(
        (low - (440.0 - half)).abs() < 1e-9 && (high - (440.0 + half)).abs() < 1e-9,
        "{low} {high}"
    );
    let (low, high) = ends(sent.ratio).expect("two runs");
    assert!(low == high && (low - 3.0).abs() < 1e-12, "{low} {high}");
    assert_eq!(sent.method, Some(IntervalMethod::Paired));
    assert_eq!(value(one(&all, "false_downtime_s").difference), Some(4.0));
    let rate = one(&all, "messages_per_s");
    assert!(
        value(rate.difference).is_some_and(|gap| (gap - 2.2).abs() < 1e-12)
            && rate.no_interval_reason.is_none()
    );
}

#[test]
fn without_events_in_either_scenario_the_difference_is_zero_without_an_interval() {
    let runs = [run(&[3], 0, 1, 0), run(&[4], 0, 1, 0)];
    let all = all(&runs, &runs, true);
    for name in ["missed", "undetected_downtime_s", "false_downtime_s", "query_accuracy"] {
        let none = one(&all, name);
        assert_eq!((value(none.difference), ends(none.difference)), (Some(0.0), None), "{name}");
        assert_eq!(
            (none.method, none.no_interval_reason),
            (None, Some(NoIntervalReason::NoEvents)),
            "{name}"
        );
    }
    // The exact limits without events in two runs: ± 3.689 in total.
    let wrong_opinions = one(&all, "wrong_opinions");
    let (low, high) = ends(wrong_opinions.difference).expect("it is a count");
    assert!((high - 3.688_879).abs() < 1e-5 && low == -high, "{low} {high}");
    assert_eq!(
        (wrong_opinions.method, value(wrong_opinions.ratio)),
        (Some(IntervalMethod::Counts), None)
    );
    let certain = one(&all, "detection_s_mean");
    assert_eq!(
        (ends(certain.difference), certain.method),
        (Some((0.0, 0.0)), Some(IntervalMethod::Paired))
    );
}

#[test]
fn rare_events_are_compared_by_their_counts() {
    let (none, some) = (run(&[], 0, 1, 0), run(&[], 12, 1, 3));
    let all = all(&[none], &[some], true);
    for name in [
        "wrong_opinions",
        "wrong_opinions_per_pair_day",
        "false_positives",
        "false_positives_per_node_day",
    ] {
        let found = one(&all, name);
        let (low, high) = ends(found.ratio).expect("one run is enough for an exact limit");
        assert!((low - 3.53).abs() < 0.01 && high.is_infinite(), "{name} {low} {high}");
        assert_eq!(found.method, Some(IntervalMethod::Counts));
    }
    // Without wrong opinions, the time between two of them is infinite.
    let between = one(&all, "wrong_opinion_recurrence_s_mean");
    let (low, high) = ends(between.ratio).expect("the inverse of a rate");
    assert!(low == 0.0 && (high - 1.0 / 3.53).abs() < 0.01, "{low} {high}");
    assert_eq!(
        (between.difference, between.no_interval_reason),
        (None, Some(NoIntervalReason::OpenInterval))
    );
    let alone = one(&all, "messages_per_s");
    assert_eq!(
        (value(alone.difference), alone.no_interval_reason, alone.method),
        (Some(0.0), Some(NoIntervalReason::OneRun), None)
    );
}

#[test]
fn quantiles_are_compared_by_their_intervals_if_these_are_finite() {
    let times = |from: u64| (0..60).map(|number| from + number).collect::<Vec<u64>>();
    let runs = |from: u64| [run(&times(from), 0, 1, 0), run(&times(from), 0, 1, 0)];
    let all = all(&runs(100), &runs(300), true);
    let median = one(&all, "detection_s_p50");
    let (low, high) = ends(median.difference).expect("there are enough crashes");
    assert!(value(median.difference) == Some(200.0) && low < 193.0 && high > 207.0, "{low} {high}");
    assert_eq!(median.method, Some(IntervalMethod::Intervals));
    assert_eq!(median.difference.and_then(|gap| gap.variance_ratio), None);
    for name in ["detection_s_p999", "detection_s_max"] {
        let open = one(&all, name);
        assert_eq!((value(open.difference), ends(open.difference)), (Some(200.0), None), "{name}");
        assert_eq!(
            (open.method, open.no_interval_reason),
            (None, Some(NoIntervalReason::OpenInterval)),
            "{name}"
        );
    }
}

#[test]
fn with_different_numbers_of_runs_only_rates_are_compared() {
    let (two, three) = ([run(&[3], 20, 9, 1), run(&[4], 19, 8, 1)], run(&[5], 60, 7, 2));
    let all = all(&two, &[two[0].clone(), two[1].clone(), three], false);
    for name in ["wrong_opinions", "messages_sent", "false_downtime_s"] {
        let total = one(&all, name);
        assert_eq!(
            (total.difference, total.ratio, total.no_interval_reason),
            (None, None, Some(NoIntervalReason::DifferentRunCounts)),
            "{name}"
        );
    }
    for name in ["wrong_opinions_per_pair_day", "messages_per_s", "detection_s_mean"] {
        let rate = one(&all, name);
        assert_eq!(
            (rate.method, rate.no_interval_reason),
            (Some(IntervalMethod::Unpaired), None),
            "{name}"
        );
    }
    assert_eq!(one(&all, "leaderless_s").no_interval_reason, Some(NoIntervalReason::MissingValue));
}

#[test]
fn a_difference_that_comes_from_one_run_has_no_interval() {
    let reference = [run(&[3], 0, 1, 0), run(&[], 0, 1, 0)];
    let other = [run(&[5], 0, 1, 0), run(&[], 0, 1, 0)];
    let found = one(&all(&reference, &other, true), "detection_s_mean");
    assert_eq!(
        (value(found.difference), found.no_interval_reason),
        (Some(2.0), Some(NoIntervalReason::EventsInOneRun))
    );
}
