//! The phi accrual detector in simulations. What needs no run is tested in
//! `crates/engine/src/detectors/phi/`.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Toml};
use super::experiment::{Experiment, s};
use super::wrong_opinions::Expected;

#[derive(Clone, Copy)]
struct Case {
    interval: f64,
    min_deviation: Option<f64>,
    threshold: f64,
    distribution: &'static str,
    latency: f64,
    /// The mean detection time, and the longest.
    mean: f64,
    max: f64,
}

#[rustfmt::skip]
const REGULAR: [Case; 5] = [
    Case {
        interval: 1.0, min_deviation: Some(0.1), threshold: 8.0, distribution: "normal",
        latency: 0.05,
        mean: 1.1112, max: 1.6112,
    },
    Case {
        interval: 1.0, min_deviation: Some(0.1), threshold: 8.0, distribution: "logistic",
        latency: 0.05,
        mean: 1.072599, max: 1.572599,
    },
    Case {
        interval: 1.0, min_deviation: None, threshold: 8.0, distribution: "exponential",
        latency: 0.05,
        mean: 17.97068, max: 18.47068,
    },
    Case {
        interval: 1.0, min_deviation: None, threshold: 12.0, distribution: "exponential",
        latency: 0.05,
        mean: 27.18102, max: 27.68102,
    },
    Case {
        interval: 5.0, min_deviation: Some(0.5), threshold: 3.0, distribution: "normal",
        latency: 0.1,
        mean: 4.145116, max: 6.645116,
    },
];

/// Detection time = t + L − U, where t is the silence at which φ reaches the threshold. All
/// intervals are equal, so the standard deviation that the detector uses is `min_deviation`.
#[test]
#[ignore = "long: run by .ci/all"]
fn detection_time_after_regular_heartbeats() {
    let mut answers = AnswerTable::new("phi-detection");
    for (seed, row) in (2801..).zip(REGULAR) {
        let Case { interval, min_deviation, threshold, distribution, latency, mean, max } = row;
        let deviation = min_deviation.map_or_default(|sd| format!(", min_deviation = {}", s(sd)));
        let detector = format!(
            "kind = 'phi', distribution = '{distribution}', threshold = {threshold:?}{deviation}"
        );
        let latency = Constant(latency);
        let experiment = Experiment { seed, interval, detector, latency, ..Experiment::default() };
        // Enough heartbeats that the first estimate, a quarter of an interval off, no longer
        // matters.
        let crashes = experiment.crashes(20, max + 10.0);
        answers.case(parameters!(interval, latency, distribution, threshold, min_deviation));
        crashes.compare_mean(&mut answers, mean, interval / 12f64.sqrt());
        crashes.compare_max(&mut answers, max, interval);
    }
    answers.close();
}

/// threshold; wrong opinions per second, their mean duration
const NORMAL_LATENCY: [(f64, f64, f64); 2] = [(1.0, 0.1, 0.03347668), (2.0, 0.01, 0.02396147)];

/// Heartbeats are sent every second. One comes too late with probability 10^−threshold. The wrong
/// opinion lasts s (q(z)/Q(z) − z) on average, with q the normal density, Q its tail, z the
/// deviation at which Q = 10^−threshold, and s the standard deviation of the gaps between arrivals:
/// √2 times that of the latency. The detector learns s.
#[test]
fn wrong_opinions_with_normal_latency() {
    /// Heartbeats from which the detector learns before anything counts.
    const HISTORY: f64 = 20_000.0;
    let mut answers = AnswerTable::new("phi-wrong-opinions");
    for (seed, (threshold, rate, duration)) in (2901..).zip(NORMAL_LATENCY) {
        let detector = format!(
            "kind = 'phi', threshold = {threshold:?}, window = 1000000, min_deviation = '0s', \
             outages = 'learn'"
        );
        let latency = Toml("{ kind = 'normal', mean = '300ms', deviation = '50ms' }");
        let experiment = Experiment { seed, detector, latency, ..Experiment::default() };
        let sample = experiment.wrong_opinions("", HISTORY, 250.0 / rate);
        answers.case(format!("threshold={threshold} latency={latency}"));
        sample.compare_per_heartbeat(&mut answers, rate);
        sample.compare(&mut answers, &Expected { rate, duration, ..Expected::default() });
    }
    answers.close();
}
