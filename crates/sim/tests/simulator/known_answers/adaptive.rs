//! Detectors that learn from arrivals. What they calculate from given arrivals is tested in
//! `crates/engine/src/detectors/`.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Exponential, LogNormal};
use super::experiment::{
    Distribution, Experiment, crash, detection_times, push_aligned, runs, s, timeout_detector,
};

fn chen(margin: f64, window: u32) -> String {
    format!("kind = 'chen', margin = {}, window = {window}", s(margin))
}

/// A value and its standard error.
type Estimate = (f64, f64);

#[derive(Clone, Copy)]
struct Case {
    margin: f64,
    window: u32,
    loss: f64,
    latency: Distribution,
    /// The mean seconds between wrong opinions.
    recurrence: Estimate,
    /// The mean duration of a wrong opinion.
    duration: Estimate,
}

#[rustfmt::skip]
const CHEN: [Case; 6] = [
    Case {
        margin: 0.98, window: 32, loss: 0.01, latency: Exponential(0.02),
        recurrence: (108.5871, 0.58), duration: (0.032_393_63, 0.000_48),
    },
    Case {
        margin: 1.03, window: 32, loss: 0.01, latency: Exponential(0.02),
        recurrence: (1117.585, 17.0), duration: (0.119_646_1, 0.0052),
    },
    Case {
        margin: 1.03, window: 1, loss: 0.01, latency: Exponential(0.02),
        recurrence: (844.5861, 12.0), duration: (0.098_435_51, 0.0041),
    },
    Case {
        margin: 1.03, window: 4, loss: 0.01, latency: Exponential(0.02),
        recurrence: (997.2177, 17.0), duration: (0.109_324, 0.0049),
    },
    Case {
        margin: 1.03, window: 1000, loss: 0.01, latency: Exponential(0.02),
        recurrence: (1110.799, 18.0), duration: (0.121_400_9, 0.0056),
    },
    Case {
        margin: 0.1, window: 32, loss: 0.05, latency: Exponential(0.05),
        recurrence: (10.754_48, 0.016), duration: (0.512_104_7, 0.000_76),
    },
];

/// The detector NFD-E of Chen, Toueg and Aguilera. There is no formula, so the known answers come
/// from another simulation, with their standard errors.
#[test]
fn wrong_opinions_of_chens_detector() {
    let mut answers = AnswerTable::new("chen");
    for (seed, row) in (8701..).zip(CHEN) {
        let Case { margin, window, loss, latency, recurrence, duration } = row;
        let detector = chen(margin, window);
        let experiment = Experiment { seed, detector, latency, loss, ..Experiment::default() };
        let warmup = f64::from(window) * (1.0 + 2.0 * loss) + 20.0;
        let sample =
            experiment.wrong_opinions("", warmup, f64::min(1000.0 * recurrence.0, 40_000.0));
        answers.case(parameters!(margin, window, loss, latency));
        let found = 1.0 / sample.rate;
        for (quantity, (known, error), found, sd) in [
            ("time between wrong opinions (s)", recurrence, found, found),
            ("duration (s)", duration, sample.duration, sample.duration_sd()),
        ] {
            let both = libm::hypot(sd, error * (sample.count() as f64).sqrt());
            answers.estimate(quantity, known, found, both, sample.count());
        }
    }
    answers.close();
}

/// Without packet loss, mean detection time = margin + E D + η/2, whatever the window W. Variance
/// η²/12 + Var D / W.
#[test]
fn detection_time_of_chens_detector() {
    const LATENCY: f64 = 0.02;
    let mut answers = AnswerTable::new("chen-detection");
    for (seed, (margin, window)) in (8751..).zip([(1.03, 1), (1.03, 4), (0.98, 32)]) {
        let detector = chen(margin, window);
        let latency = Exponential(LATENCY);
        let crashes =
            Experiment { seed, detector, latency, ..Experiment::default() }.crashes(40, 10.0);
        answers.case(parameters!(margin, window, latency));
        let sd = (1.0 / 12.0 + LATENCY * LATENCY / f64::from(window)).sqrt();
        crashes.compare_mean(&mut answers, margin + LATENCY + 0.5, sd);
    }
    answers.close();
}

/// The detection times of crashes between the heartbeat at 60 s, when the percentile detector
/// adapts its timeout for the first time, and the next heartbeat.
fn detected_after_the_first_change(detector: &str) -> Vec<f64> {
    let experiment = Experiment {
        seed: 8801,
        interval: 2.0,
        topology: push_aligned(),
        detector: detector.to_owned(),
        latency: LogNormal(0.05, 0.02),
        loss: 0.0,
    };
    let crashes = crash("each", "{ between = ['60000000001ns', '61999999999ns'] }");
    detection_times(&experiment.run(2000, &(runs(10, 0.0, 90.0) + &crashes)))
}

/// The detector raises its timeout if p95 > 2 · p50 of the last 30 latencies, and lowers it if p95
/// < 1.5 · p50. The joint distribution of two order statistics gives the probability of both. The
/// detection time shows which happened: the timeout of 12 s becomes 18 s or 9 s.
#[test]
fn the_percentile_detector_changes_its_timeout_by_chance() {
    let raised = 0.334_538_5;
    let lowered = 0.044_216_59;
    let times = detected_after_the_first_change(
        "kind = 'percentile', timeout = '12s', min = '1s', max = '30s', window = '59s', \
         hold = '60s'",
    );
    let count = |from: f64, to: f64| times.iter().filter(|time| (from..to).contains(time)).count();
    let mut answers = AnswerTable::new("percentile");
    answers.case("30 heartbeats, latency=LogNormal(0.05, 0.02)");
    answers.share("share raised", raised, count(16.0, 19.0), times.len());
    answers.share("share lowered", lowered, count(7.0, 9.5), times.len());
    answers.share("share unchanged", 1.0 - raised - lowered, count(10.0, 13.0), times.len());
    answers.close();
}

#[test]
fn a_percentile_detector_with_equal_limits_is_a_fixed_timeout() {
    let fixed = "kind = 'percentile', timeout = '6s', min = '6s', max = '6s', window = '59s'";
    let [percentile, timeout] =
        [fixed, &timeout_detector(6.0)].map(detected_after_the_first_change);
    assert_eq!(percentile, timeout);
}
