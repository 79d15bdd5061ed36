//! Runs that are shorter than a good period: the end of the run must not bias the metrics.
//!
//! Only short good periods and wrong opinions fit into such a run, so the mean of complete ones
//! would be far too small. Total time divided by the number of events is right.

use hbsim_engine::metrics::{Estimates, Metric, RunRecord};

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, runs, timeout_detector};

#[derive(Clone, Copy)]
struct Case {
    interval: f64,
    timeout: f64,
    loss: f64,
    /// The seconds of each run after the warm-up.
    horizon: f64,
    /// The mean time between wrong opinions, their duration, and the length of a good period.
    recurrence: f64,
    duration: f64,
    good: f64,
    accuracy: f64,
}

#[rustfmt::skip]
const SHORT: [Case; 4] = [
    Case {
        interval: 1.0, timeout: 3.0, loss: 0.3, horizon: 15.0,
        recurrence: 52.91005, duration: 1.428571, good: 51.48148, accuracy: 0.973,
    },
    Case {
        interval: 1.0, timeout: 2.5, loss: 0.1, horizon: 20.0,
        recurrence: 111.1111, duration: 0.6111111, good: 110.5, accuracy: 0.9945,
    },
    Case {
        interval: 2.0, timeout: 8.0, loss: 0.25, horizon: 40.0,
        recurrence: 682.6667, duration: 2.666667, good: 680.0, accuracy: 0.9960938,
    },
    Case {
        interval: 5.0, timeout: 15.0, loss: 0.2, horizon: 60.0,
        recurrence: 781.25, duration: 6.25, good: 775.0, accuracy: 0.992,
    },
];

/// The formulas are those of [`super::packet_loss`].
#[test]
#[ignore = "long: run by .ci/all"]
fn runs_shorter_than_a_good_period() {
    const DAY: f64 = 86_400.0;
    let mut answers = AnswerTable::new("short-runs");
    for (seed, row) in (8801..).zip(SHORT) {
        let Case { interval, timeout, loss, horizon, recurrence, duration, good, accuracy } = row;
        let detector = timeout_detector(timeout);
        let latency = Constant(0.1);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let records = experiment.run(2000, &runs(40, 20.0 * interval, horizon));
        answers.case(parameters!(interval, timeout, loss, horizon));
        let mut compare = |metric: &str, known: f64, parts: fn(&RunRecord) -> (f64, f64)| {
            answers.ratio(metric, known, &records, parts);
            let sums = records.iter().map(parts).fold((0.0, 0.0), |(a, b), (c, d)| (a + c, b + d));
            let shown = Estimates::of(&records)
                .get(Metric::from_name(metric).expect("a metric"))
                .expect("there are wrong opinions")
                .value;
            assert!((shown * sums.1 / sums.0 - 1.0).abs() < 1e-9, "{metric}: {shown}");
        };
        compare("wrong_opinions_per_pair_day", DAY / recurrence, |run| {
            (run.outcome.wrong_opinions_total() as f64, run.pair_s() / DAY)
        });
        compare("wrong_opinion_recurrence_s_mean", recurrence, |run| {
            (run.pair_s(), run.outcome.wrong_opinions_total() as f64)
        });
        compare("query_accuracy", accuracy, |run| (run.right_s(), run.pair_s()));
        compare("wrong_opinion_s_mean", duration, |run| {
            (run.wrong_s(), run.outcome.wrong_opinion_ends as f64)
        });
        compare("good_period_s_mean", good, |run| {
            (run.right_s(), run.outcome.wrong_opinions_total() as f64)
        });
    }
    answers.close();
}
