//! Comparisons of two scenarios with the same seed, which use common random numbers, against
//! comparisons with different seeds.

use hbsim::internals::{ComparedScenario, ComparisonEstimate, IntervalMethod};

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Exponential;
use super::experiment::{Experiment, misses_detector, runs, simulate, timeout_detector};

const RUNS: u32 = 400;

fn scenario(seed: u64, detector: String) -> ComparedScenario {
    let (latency, loss) = (Exponential(0.1), 0.1);
    let experiment = Experiment { seed, detector, latency, loss, ..Experiment::default() };
    let crashes = "[[faults]]\nkind = 'crash'\nnodes = 'each'\nmtbf = '2m'\nfor = '20s'";
    let scenario = experiment.scenario(10, &(runs(RUNS, 0.0, 300.0) + crashes));
    ComparedScenario::of(&scenario, &simulate(&scenario))
}

fn width(difference: ComparisonEstimate) -> f64 {
    let interval = difference.estimate.interval.expect("many runs");
    interval.high - interval.low
}

/// variance_ratio = variance of the difference with different seeds / variance with the same seeds.
#[test]
fn variance_ratio_of_paired_comparisons() {
    let mut answers = AnswerTable::new("common-random-numbers");
    let reference = scenario(6301, timeout_detector(2.5));
    let same_seed = scenario(6301, misses_detector(3)).differences(&reference);
    let other_seed = scenario(6302, misses_detector(3)).differences(&reference);
    for metric in [
        "detection_s_mean",
        "wrong_opinions_per_pair_day",
        "wrong_opinions",
        "false_downtime_s",
        "undetected_downtime_s",
        "query_accuracy",
    ] {
        let [paired, unpaired] =
            [(&same_seed, IntervalMethod::Paired), (&other_seed, IntervalMethod::Unpaired)].map(
                |(differences, method)| {
                    let mut found =
                        differences.iter().filter(|difference| difference.metric.name() == metric);
                    let found = found.next().expect("there is such a metric");
                    assert_eq!(found.method, Some(method), "{metric}");
                    found.difference.expect("a value")
                },
            );
        answers.case(metric);
        let known = libm::pow(width(unpaired) / width(paired), 2.0);
        let reported = paired.variance_ratio.expect("the runs differ");
        assert!(reported > 1.0, "{metric}: {reported}");
        // Each variance has a relative standard error of √(2 / (runs − 1)).
        let allowed = known * 4.0 * (4.0 / f64::from(RUNS - 1)).sqrt();
        answers.within(
            "variance ratio",
            known,
            reported,
            (reported - allowed, reported + allowed),
            RUNS as usize,
        );
        // Half the width of an interval is two standard errors, so the width is four.
        let (difference, allowed) =
            (paired.estimate.value, libm::hypot(width(paired), width(unpaired)));
        let limits = (difference - allowed, difference + allowed);
        answers.within("difference", unpaired.estimate.value, difference, limits, RUNS as usize);
    }
    answers.close();
}
