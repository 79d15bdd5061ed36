//! Detection time of detectors that check periodically.
//!
//! In the formulas, η is the interval, T the timeout, s the time between checks, and U the time
//! from the last heartbeat to the crash. The latency is D, or L if it is constant.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal};
use super::experiment::{
    Distribution, Experiment, crash, detection_times, misses_detector, push_aligned, runs, s,
    timeout_detector,
};

#[derive(Clone, Copy)]
struct RandomPhaseCase {
    interval: f64,
    timeout: f64,
    /// The time between two checks.
    every: f64,
    latency: Distribution,
    /// The mean detection time, and its standard deviation.
    mean: f64,
    sd: f64,
    /// At 5, 50 and 95 %.
    quantiles: [f64; 3],
}

#[rustfmt::skip]
const RANDOM_PHASE: [RandomPhaseCase; 6] = [
    RandomPhaseCase {
        interval: 2.0, timeout: 6.0, every: 1.0, latency: Constant(0.05),
        mean: 5.55, sd: 0.6454972, quantiles: [4.497214, 5.55, 6.602786],
    },
    RandomPhaseCase {
        interval: 10.0, timeout: 40.0, every: 5.0, latency: Constant(0.01),
        mean: 37.51, sd: 3.227486, quantiles: [32.24607, 37.51, 42.77393],
    },
    RandomPhaseCase {
        interval: 10.0, timeout: 50.0, every: 5.0, latency: Constant(0.01),
        mean: 47.51, sd: 3.227486, quantiles: [42.24607, 47.51, 52.77393],
    },
    RandomPhaseCase {
        interval: 5.0, timeout: 15.0, every: 2.5, latency: Exponential(0.1),
        mean: 13.85, sd: 1.616838, quantiles: [11.21355, 13.85, 16.48645],
    },
    RandomPhaseCase {
        interval: 1.0, timeout: 3.0, every: 0.5, latency: LogNormal(0.05, 0.02),
        mean: 2.8, sd: 0.3233677, quantiles: [2.272711, 2.8, 3.327289],
    },
    RandomPhaseCase {
        interval: 2.0, timeout: 10.0, every: 1.0, latency: LogNormal(0.05, 0.02),
        mean: 9.55, sd: 0.645807, quantiles: [8.496766, 9.55, 10.60323],
    },
];

/// With V the time to the next check, uniform from 0 to s: detection time = T + D − U + V. Mean T +
/// E D − η/2 + s/2, variance Var D + (η² + s²)/12.
#[test]
#[ignore = "long: run by .ci/all"]
fn checks_with_a_random_phase() {
    let mut answers = AnswerTable::new("periodic-checks");
    for (seed, row) in (301..).zip(RANDOM_PHASE) {
        let RandomPhaseCase { interval, timeout, every, latency, mean, sd, quantiles } = row;
        // All nodes of a run share the times of the checks. Their heartbeats have different phases,
        // and an interval is a multiple of s, so the waits for a check are independent
        // nevertheless.
        let detector = format!("{}, check = {{ every = {} }}", timeout_detector(timeout), s(every));
        let experiment = Experiment { seed, interval, detector, latency, ..Experiment::default() };
        let crashes = experiment.crashes(10, timeout + 10.0);
        answers.case(parameters!(interval, timeout, every, latency));
        crashes.compare_mean(&mut answers, mean, sd);
        crashes.compare_quantiles(&mut answers, &[0.05, 0.5, 0.95], &quantiles);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct AlignedCase {
    interval: f64,
    timeout: f64,
    /// The time between two checks.
    every: f64,
    latency: f64,
    /// The phase of the checks.
    phase: f64,
    /// The time from the last heartbeat to the verdict, if a silence must be longer than the
    /// timeout.
    longer: f64,
    /// That time if a silence must be at least as long as the timeout.
    at_least: f64,
}

#[rustfmt::skip]
const ALIGNED: [AlignedCase; 7] = [
    AlignedCase {
        interval: 2.0, timeout: 6.0, every: 1.0, latency: 0.0, phase: 0.0,
        longer: 7.0, at_least: 6.0,
    },
    AlignedCase {
        interval: 2.0, timeout: 6.0, every: 1.0, latency: 0.05, phase: 0.0,
        longer: 7.0, at_least: 7.0,
    },
    AlignedCase {
        interval: 2.0, timeout: 6.0, every: 1.0, latency: 0.05, phase: 0.5,
        longer: 6.5, at_least: 6.5,
    },
    AlignedCase {
        interval: 2.0, timeout: 6.0, every: 1.0, latency: 0.5, phase: 0.5,
        longer: 7.5, at_least: 6.5,
    },
    AlignedCase {
        interval: 5.0, timeout: 15.0, every: 5.0, latency: 0.1, phase: 0.0,
        longer: 20.0, at_least: 20.0,
    },
    AlignedCase {
        interval: 10.0, timeout: 40.0, every: 5.0, latency: 0.01, phase: 0.0,
        longer: 45.0, at_least: 45.0,
    },
    AlignedCase {
        interval: 10.0, timeout: 40.0, every: 5.0, latency: 0.0, phase: 0.0,
        longer: 45.0, at_least: 40.0,
    },
];

/// All crashes between two heartbeats are declared by the same check: the first one at which the
/// silence exceeds T.
#[test]
fn checks_aligned_with_heartbeats() {
    const NODES: u32 = 16;
    let mut answers = AnswerTable::new("periodic-checks-aligned");
    for row in ALIGNED {
        let AlignedCase { interval, timeout, every, latency, phase, longer, at_least } = row;
        // "At least as long" is a timeout that is shorter by a nanosecond.
        for (silence, configured, known) in
            [(">", timeout, longer), (">=", timeout - 1e-9, at_least)]
        {
            let check = format!("check = {{ every = {}, phase = {} }}", s(every), s(phase));
            let detector = format!("{}, {check}", timeout_detector(configured));
            let topology = push_aligned();
            let latency = Constant(latency);
            let experiment =
                Experiment { interval, topology, detector, latency, ..Experiment::default() };

            // The crashes are spread evenly over the interval after the tenth heartbeat.
            let last_heartbeat = 10.0 * interval;
            let mut lines = runs(1, 0.0, last_heartbeat + 10.0 * timeout);
            for node in 0..NODES {
                let at = last_heartbeat + interval * (f64::from(node) + 0.5) / f64::from(NODES);
                lines += &crash(&format!("n{node}"), &s(at));
            }

            let records = experiment.run(NODES, &lines);
            let declared = records[0].outcome.crashes.iter().filter_map(|crash| crash.declared);
            let declared: Vec<f64> = declared.map(|time| time.seconds() - last_heartbeat).collect();
            assert!(
                declared.iter().all(|time| *time == declared[0]),
                "one check declares all: {declared:?}"
            );

            answers.case(parameters!(interval, timeout, every, latency, phase, silence));
            answers.exact("from the last heartbeat to the verdict (s)", known, declared[0]);
            let mean = detection_times(&records).iter().sum::<f64>() / f64::from(NODES);
            answers.exact("mean detection time (s)", known - interval / 2.0, mean);
        }
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct TickCase {
    interval: f64,
    misses: u32,
    latency: f64,
    /// The time from an arrival to the next tick, if it is fixed.
    tick_after: Option<f64>,
    /// The mean detection time.
    mean: f64,
    /// At 5 and 95 %.
    quantiles: [f64; 2],
}

#[rustfmt::skip]
const TICKS: [TickCase; 6] = [
    TickCase {
        interval: 1.0, misses: 3, latency: 0.1, tick_after: None,
        mean: 3.1, quantiles: [2.416228, 3.783772],
    },
    TickCase {
        interval: 5.0, misses: 3, latency: 0.1, tick_after: None,
        mean: 15.1, quantiles: [11.68114, 18.51886],
    },
    TickCase {
        interval: 2.0, misses: 5, latency: 0.05, tick_after: None,
        mean: 10.05, quantiles: [8.682456, 11.41754],
    },
    TickCase {
        interval: 10.0, misses: 4, latency: 0.01, tick_after: None,
        mean: 40.01, quantiles: [33.17228, 46.84772],
    },
    TickCase {
        interval: 5.0, misses: 3, latency: 0.1, tick_after: Some(0.5),
        mean: 13.1, quantiles: [10.85, 15.35],
    },
    TickCase {
        interval: 1.0, misses: 3, latency: 0.05, tick_after: Some(0.2),
        mean: 2.75, quantiles: [2.3, 3.2],
    },
];

/// A tick every η; k ticks in a row without a new heartbeat. With g the time from an arrival to the
/// next tick: detection time = L + kη + g − U. For random phases the mean is L + kη and the
/// standard deviation η/√6, for a fixed g it is η/√12.
#[test]
#[ignore = "long: run by .ci/all"]
fn misses_counted_by_ticks() {
    let mut answers = AnswerTable::new("periodic-ticks");
    for (seed, row) in (501..).zip(TICKS) {
        let TickCase { interval, misses, latency, tick_after, mean, quantiles } = row;
        let mut experiment = Experiment { seed, interval, ..Experiment::default() };
        experiment.latency = Constant(latency);
        experiment.detector = format!("{}, count_by = 'ticks'", misses_detector(misses));
        let mut sd = interval / 6f64.sqrt();
        if let Some(after) = tick_after {
            // Heartbeats are sent at multiples of the interval and arrive one latency later.
            experiment.topology = push_aligned();
            experiment.detector += &format!(", phase = {}", s(latency + after));
            sd = interval / 12f64.sqrt();
        }

        let crashes = experiment.crashes(10, f64::from(misses + 3) * interval);
        answers.case(parameters!(interval, misses, latency, tick_after));
        crashes.compare_mean(&mut answers, mean, sd);
        crashes.compare_quantiles(&mut answers, &[0.05, 0.95], &quantiles);
    }
    answers.close();
}
