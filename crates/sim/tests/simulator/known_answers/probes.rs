//! A monitor that probes nodes.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential};
use super::experiment::{Experiment, misses_detector, pull};
use super::wrong_opinions::Expected;

#[derive(Clone, Copy)]
struct Case {
    interval: f64,
    probe_timeout: f64,
    misses: u32,
    /// Each way.
    latency: f64,
    /// The mean detection time, and the longest.
    mean: f64,
    max: f64,
}

const FIXED_RATE: [Case; 5] = [
    Case { interval: 10.0, probe_timeout: 5.0, misses: 3, latency: 0.01, mean: 29.99, max: 34.99 },
    Case { interval: 10.0, probe_timeout: 3.0, misses: 3, latency: 0.02, mean: 27.98, max: 32.98 },
    Case { interval: 2.0, probe_timeout: 2.0, misses: 3, latency: 0.001, mean: 6.999, max: 7.999 },
    Case { interval: 5.0, probe_timeout: 1.0, misses: 1, latency: 0.05, mean: 3.45, max: 5.95 },
    Case { interval: 1.0, probe_timeout: 0.5, misses: 2, latency: 0.02, mean: 1.98, max: 2.48 },
];

/// Probes every η with timeout τ; k failures in a row are needed. Detection time = R − L + (k − 1)
/// η + τ, with R uniform from 0 to η.
#[test]
#[ignore = "long: run by .ci/all"]
fn probes_at_a_fixed_rate() {
    let mut answers = AnswerTable::new("probes");
    for (seed, row) in (601..).zip(FIXED_RATE) {
        let Case { interval, probe_timeout, misses, latency, mean, max } = row;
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

const FIXED_DELAY: [Case; 4] = [
    Case { interval: 10.0, probe_timeout: 5.0, misses: 3, latency: 0.01, mean: 40.0, max: 45.01 },
    Case { interval: 10.0, probe_timeout: 3.0, misses: 3, latency: 0.02, mean: 34.0, max: 39.02 },
    Case { interval: 2.0, probe_timeout: 2.0, misses: 3, latency: 0.001, mean: 11.0, max: 12.001 },
    Case { interval: 5.0, probe_timeout: 1.0, misses: 1, latency: 0.05, mean: 3.5, max: 6.05 },
];

/// The same, but the interval begins when a probe ends: with its reply after 2L, or with its
/// timeout. Detection time = R − L + (k − 1)(η + τ) + τ, with R uniform from 0 to η + 2L.
#[test]
#[ignore = "long: run by .ci/all"]
fn probes_with_a_fixed_delay() {
    let mut answers = AnswerTable::new("probes-fixed-delay");
    for (seed, row) in (651..).zip(FIXED_DELAY) {
        let Case { interval, probe_timeout, misses, latency, mean, max } = row;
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

#[derive(Clone, Copy)]
struct LossCase {
    interval: f64,
    probe_timeout: f64,
    misses: u32,
    /// Loss and latency apply each way.
    loss: f64,
    mean_latency: f64,
    /// The share of the probes that fail.
    failed_share: f64,
    /// Wrong opinions per second.
    rate: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
}

#[rustfmt::skip]
const PACKET_LOSS: [LossCase; 4] = [
    LossCase {
        interval: 1.0, probe_timeout: 0.1, misses: 1, loss: 0.01, mean_latency: 0.03,
        failed_share: 0.171411, rate: 0.1420293, duration: 1.152805,
    },
    LossCase {
        interval: 5.0, probe_timeout: 1.0, misses: 2, loss: 0.1, mean_latency: 0.2,
        failed_share: 0.2227464, rate: 0.007712838, duration: 5.797798,
    },
    LossCase {
        interval: 2.0, probe_timeout: 0.2, misses: 3, loss: 0.02, mean_latency: 0.05,
        failed_share: 0.1275517, rate: 0.0009052498, duration: 2.17627,
    },
    LossCase {
        interval: 10.0, probe_timeout: 5.0, misses: 3, loss: 0.05, mean_latency: 0.05,
        failed_share: 0.0975, rate: 8.364906e-05, duration: 6.180332,
    },
];

/// With exponential latency of mean d and x = τ/d, a probe fails with probability f = 1 − (1 − p)²
/// (1 − (1 + x) e⁻ˣ). Wrong opinions per second = (1 − f) fᵏ / η, their mean duration = η/(1 − f) −
/// τ + 2d − τ x e⁻ˣ / (1 − (1 + x) e⁻ˣ).
#[test]
#[ignore = "long: run by .ci/all"]
fn wrong_opinions_of_probes_with_packet_loss() {
    let mut answers = AnswerTable::new("probes-packet-loss");
    for (seed, row) in (1701..).zip(PACKET_LOSS) {
        let LossCase {
            interval,
            probe_timeout,
            misses,
            loss,
            mean_latency,
            failed_share,
            rate,
            duration,
        } = row;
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
