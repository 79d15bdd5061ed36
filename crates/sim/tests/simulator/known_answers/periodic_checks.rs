//! Detection time of detectors that check periodically.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal};
use super::experiment::{
    Distribution, Experiment, crash, detection_times, misses_detector, push_aligned, runs, s,
    timeout_detector,
};

/// interval, timeout, time between checks, latency; mean, standard deviation, quantiles at 5, 50
/// and 95 %
const RANDOM_PHASE: [(f64, f64, f64, Distribution, f64, f64, [f64; 3]); 6] = [
    (2.0, 6.0, 1.0, Constant(0.05), 5.55, 0.6454972, [4.497214, 5.55, 6.602786]),
    (10.0, 40.0, 5.0, Constant(0.01), 37.51, 3.227486, [32.24607, 37.51, 42.77393]),
    (10.0, 50.0, 5.0, Constant(0.01), 47.51, 3.227486, [42.24607, 47.51, 52.77393]),
    (5.0, 15.0, 2.5, Exponential(0.1), 13.85, 1.616838, [11.21355, 13.85, 16.48645]),
    (1.0, 3.0, 0.5, LogNormal(0.05, 0.02), 2.8, 0.3233677, [2.272711, 2.8, 3.327289]),
    (2.0, 10.0, 1.0, LogNormal(0.05, 0.02), 9.55, 0.645807, [8.496766, 9.55, 10.60323]),
];

/// With V the time to the next check, uniform from 0 to s: detection time = T + D − U + V. Mean T +
/// E D − η/2 + s/2, variance Var D + (η² + s²)/12.
#[test]
#[ignore = "long: run by .ci/all"]
fn checks_with_a_random_phase() {
    let mut answers = AnswerTable::new("periodic-checks");
    for (seed, (interval, timeout, every, latency, mean, sd, quantiles)) in
        (301..).zip(RANDOM_PHASE)
    {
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

/// interval, timeout, time between checks, latency, phase of the checks; time from the last
/// heartbeat to the verdict if a silence must be longer than the timeout, and if it must be at
/// least as long
const ALIGNED: [(f64, f64, f64, f64, f64, f64, f64); 7] = [
    (2.0, 6.0, 1.0, 0.0, 0.0, 7.0, 6.0),
    (2.0, 6.0, 1.0, 0.05, 0.0, 7.0, 7.0),
    (2.0, 6.0, 1.0, 0.05, 0.5, 6.5, 6.5),
    (2.0, 6.0, 1.0, 0.5, 0.5, 7.5, 6.5),
    (5.0, 15.0, 5.0, 0.1, 0.0, 20.0, 20.0),
    (10.0, 40.0, 5.0, 0.01, 0.0, 45.0, 45.0),
    (10.0, 40.0, 5.0, 0.0, 0.0, 45.0, 40.0),
];

/// All crashes between two heartbeats are declared by the same check: the first one at which the
/// silence exceeds T.
#[test]
fn checks_aligned_with_heartbeats() {
    const NODES: u32 = 16;
    let mut answers = AnswerTable::new("periodic-checks-aligned");
    for (interval, timeout, every, latency, phase, longer, at_least) in ALIGNED {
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

/// interval, misses, latency, time from an arrival to the next tick if it is fixed; mean, quantiles
/// at 5 and 95 %
const TICKS: [(f64, u32, f64, Option<f64>, f64, [f64; 2]); 6] = [
    (1.0, 3, 0.1, None, 3.1, [2.416228, 3.783772]),
    (5.0, 3, 0.1, None, 15.1, [11.68114, 18.51886]),
    (2.0, 5, 0.05, None, 10.05, [8.682456, 11.41754]),
    (10.0, 4, 0.01, None, 40.01, [33.17228, 46.84772]),
    (5.0, 3, 0.1, Some(0.5), 13.1, [10.85, 15.35]),
    (1.0, 3, 0.05, Some(0.2), 2.75, [2.3, 3.2]),
];

/// A tick every η; k ticks in a row without a new heartbeat. With g the time from an arrival to the
/// next tick: detection time = L + kη + g − U. For random phases the mean is L + kη and the
/// standard deviation η/√6, for a fixed g it is η/√12.
#[test]
#[ignore = "long: run by .ci/all"]
fn misses_counted_by_ticks() {
    let mut answers = AnswerTable::new("periodic-ticks");
    for (seed, (interval, misses, latency, tick_after, mean, quantiles)) in (501..).zip(TICKS) {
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
