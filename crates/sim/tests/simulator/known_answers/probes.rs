//! A monitor that probes nodes.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential};
use super::experiment::{Experiment, misses_detector, pull};
use super::wrong_opinions::Expected;

/// interval, probe timeout, misses, latency each way; mean and maximum of the detection time
const FIXED_RATE: [(f64, f64, u32, f64, f64, f64); 5] = [
    (10.0, 5.0, 3, 0.01, 29.99, 34.99),
    (10.0, 3.0, 3, 0.02, 27.98, 32.98),
    (2.0, 2.0, 3, 0.001, 6.999, 7.999),
    (5.0, 1.0, 1, 0.05, 3.45, 5.95),
    (1.0, 0.5, 2, 0.02, 1.98, 2.48),
];

/// Probes every η with timeout τ; k failures in a row are needed. Detection time = R − L + (k − 1)
/// η + τ, with R uniform from 0 to η.
#[test]
#[ignore = "long: run by .ci/all"]
fn probes_at_a_fixed_rate() {
    let mut answers = AnswerTable::new("probes");
    for (seed, (interval, probe_timeout, misses, latency, mean, max)) in (601..).zip(FIXED_RATE) {
        let topology = pull(probe_timeout);
        let detector = misses_detector(misses);
        let latency = Constant(latency);
        let experiment = Experiment { seed, interval, topology, detector, latency, loss: 0.0 };
        let crashes = experiment.crashes(10, f64::from(misses + 3) * interval);
        answers.case(parameters!(interval, probe_timeout, misses, latency));
        crashes.compare_mean(&mut answers, mean, interval / 12f64.sqrt());
        crashes.compare_max(&mut answers, max, interval);
    }
    answers.close();
}

/// interval, probe timeout, misses, latency each way; mean and maximum of the detection time
const FIXED_DELAY: [(f64, f64, u32, f64, f64, f64); 4] = [
    (10.0, 5.0, 3, 0.01, 40.0, 45.01),
    (10.0, 3.0, 3, 0.02, 34.0, 39.02),
    (2.0, 2.0, 3, 0.001, 11.0, 12.001),
    (5.0, 1.0, 1, 0.05, 3.5, 6.05),
];

/// The same, but the interval begins when a probe ends: with its reply after 2L, or with its
/// timeout. Detection time = R − L + (k − 1)(η + τ) + τ, with R uniform from 0 to η + 2L.
#[test]
#[ignore = "long: run by .ci/all"]
fn probes_with_a_fixed_delay() {
    let mut answers = AnswerTable::new("probes-fixed-delay");
    for (seed, (interval, probe_timeout, misses, latency, mean, max)) in (651..).zip(FIXED_DELAY) {
        let cycle = interval + 2.0 * latency;
        let topology = format!("{}, schedule = 'fixed-delay'", pull(probe_timeout));
        let detector = misses_detector(misses);
        let latency = Constant(latency);
        let experiment = Experiment { seed, interval, topology, detector, latency, loss: 0.0 };
        let wait = f64::from(misses + 3) * (interval + probe_timeout);
        let crashes = experiment.crashes_by_cycle(10, cycle, wait);
        answers.case(parameters!(interval, probe_timeout, misses, latency));
        crashes.compare_mean(&mut answers, mean, cycle / 12f64.sqrt());
        crashes.compare_max(&mut answers, max, cycle);
    }
    answers.close();
}

/// interval, probe timeout, misses, loss each way, mean latency each way; share of failed probes,
/// wrong opinions per second, their mean duration
const PACKET_LOSS: [(f64, f64, u32, f64, f64, f64, f64, f64); 4] = [
    (1.0, 0.1, 1, 0.01, 0.03, 0.171411, 0.1420293, 1.152805),
    (5.0, 1.0, 2, 0.1, 0.2, 0.2227464, 0.007712838, 5.797798),
    (2.0, 0.2, 3, 0.02, 0.05, 0.1275517, 0.0009052498, 2.17627),
    (10.0, 5.0, 3, 0.05, 0.05, 0.0975, 8.364906e-05, 6.180332),
];

/// With exponential latency of mean d and x = τ/d, a probe fails with probability f = 1 − (1 − p)²
/// (1 − (1 + x) e⁻ˣ). Wrong opinions per second = (1 − f) fᵏ / η, their mean duration = η/(1 − f) −
/// τ + 2d − τ x e⁻ˣ / (1 − (1 + x) e⁻ˣ).
#[test]
#[ignore = "long: run by .ci/all"]
fn wrong_opinions_of_probes_with_packet_loss() {
    let mut answers = AnswerTable::new("probes-packet-loss");
    for (seed, &row) in (1701..).zip(&PACKET_LOSS) {
        let (interval, probe_timeout, misses, loss, mean_latency, failed_share, rate, duration) =
            row;
        let latency = Exponential(mean_latency);
        let sample = |seed, misses, horizon| {
            let topology = pull(probe_timeout);
            let detector = misses_detector(misses);
            let experiment = Experiment { seed, interval, topology, detector, latency, loss };
            experiment.wrong_opinions("", 20.0 * interval, horizon)
        };
        answers.case(parameters!(interval, probe_timeout, misses, loss, latency));
        let horizon = f64::max(250.0 / rate, 1000.0 * interval);
        let expected = Expected { rate, duration, ..Expected::default() };
        sample(seed, misses, horizon).compare(&mut answers, &expected);
        // With one miss, a wrong opinion lasts from the end of the first failed probe to a reply:
        // as many intervals, rounded up, as probes failed.
        let single = sample(seed + 50, 1, 5000.0 * interval);
        let failed: f64 =
            single.durations().iter().map(|duration| (duration / interval).ceil()).sum();
        answers.share(
            "share of failed probes",
            failed_share,
            failed as usize,
            single.sent() as usize,
        );
    }
    answers.close();
}
