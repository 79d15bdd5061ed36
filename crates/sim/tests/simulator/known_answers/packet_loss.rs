//! Wrong opinions about living nodes because heartbeats are lost.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal, Uniform};
use super::experiment::{
    Distribution, Experiment, misses_detector, push_aligned, s, timeout_detector,
};
use super::wrong_opinions::Expected;

/// Which silences exceed the timeout.
#[derive(Clone, Copy, Debug)]
enum Silence {
    /// Only longer ones.
    Longer,
    /// Also one that is exactly as long, even if a heartbeat arrives at that moment.
    AsLong,
}
use Silence::{AsLong, Longer};

/// interval, timeout, loss, which silences exceed the timeout; wrong opinions per second, mean and
/// standard deviation of their duration, accuracy; mean and standard deviation of a good period,
/// mean rest of it
const CONSTANT_LATENCY: [(f64, f64, f64, Silence, f64, (f64, f64), f64, [f64; 3]); 11] = [
    (1.0, 3.0, 0.1, Longer, 0.0009, (1.111111, 0.3513642), 0.999, [1110.0, 1107.606, 1107.608]),
    (1.0, 3.0, 0.1, AsLong, 0.009, (0.1111111, 0.3513642), 0.999, [111.0, 108.5818, 108.6081]),
    (1.0, 2.5, 0.1, Longer, 0.009, (0.6111111, 0.3513642), 0.9945, [110.5, 108.5818, 108.5984]),
    (1.0, 3.0, 0.3, Longer, 0.0189, (1.428571, 0.7824608), 0.973, [51.48148, 49.27972, 49.32681]),
    (1.0, 3.0, 0.3, AsLong, 0.063, (0.4285714, 0.7824608), 0.973, [15.44444, 13.11394, 13.28977]),
    (
        2.0,
        8.0,
        0.25,
        Longer,
        0.001464844,
        (2.666667, 1.333333),
        0.9960938,
        [680.0, 673.6052, 673.6353],
    ),
    (
        2.0,
        8.0,
        0.25,
        AsLong,
        0.005859375,
        (0.6666667, 1.333333),
        0.9960938,
        [170.0, 163.5115, 163.6353],
    ),
    (1.0, 2.0, 0.05, Longer, 0.002375, (1.052632, 0.2353756), 0.9975, [420.0, 418.5451, 418.5476]),
    (1.0, 2.0, 0.05, AsLong, 0.0475, (0.05263158, 0.2353756), 0.9975, [21.0, 19.49359, 19.54762]),
    (5.0, 15.0, 0.2, Longer, 0.00128, (6.25, 2.795085), 0.992, [775.0, 763.5444, 763.629]),
    (5.0, 15.0, 0.2, AsLong, 0.0064, (1.25, 2.795085), 0.992, [155.0, 143.1782, 143.629]),
];

/// With j = ⌊T/η⌋ losses in a row the silence exceeds the timeout: wrong opinions per second = (1 −
/// p) pʲ / η, their mean duration = η (j + 1/(1 − p)) − T, accuracy = 1 − rate · duration. If T is
/// a multiple of η and a silence of exactly T counts too, j is one less. The mean rest of a good
/// period G at a random moment is E G² / 2 E G.
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_with_constant_latency() {
    let mut answers = AnswerTable::new("packet-loss");
    for (seed, row) in (801..).zip(CONSTANT_LATENCY) {
        let (interval, timeout, loss, silence, rate, (duration, sd), accuracy, good) = row;
        // The detector checks one nanosecond after the deadline. To check before a heartbeat that
        // arrives exactly at the deadline, the timeout must be two nanoseconds shorter.
        let detector = match silence {
            Longer => timeout_detector(timeout),
            AsLong => timeout_detector(timeout - 2e-9),
        };
        let latency = Constant(0.01);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let sample = experiment.wrong_opinions("", timeout + 20.0 * interval, 300.0 / rate);
        answers.case(parameters!(interval, timeout, loss, silence));
        let duration_sd = Some(sd);
        let accuracy = Some(accuracy);
        sample.compare(&mut answers, &Expected { rate, duration, duration_sd, accuracy });
        sample.compare_good_periods(&mut answers, good[0], good[1], good[2]);
    }
    answers.close();
}

/// interval, timeout, loss, latency; wrong opinions per heartbeat received and per second, their
/// mean duration, accuracy
const RANDOM_LATENCY: [(f64, f64, f64, Distribution, f64, f64, f64, f64); 8] = [
    (1.0, 2.0, 0.01, Exponential(0.02), 0.00505, 0.0049995, 0.03960596, 0.99980199),
    (1.0, 2.0, 0.1, Exponential(0.02), 0.055, 0.0495, 0.2183838, 0.98919),
    (1.0, 3.0, 0.1, Exponential(0.05), 0.0055, 0.00495, 0.2429293, 0.9987975),
    (1.0, 1.05, 0.01, Exponential(0.02), 0.05063207, 0.05012575, 0.205673, 0.9896905),
    (2.0, 4.0, 0.1, LogNormal(0.05, 0.02), 0.055, 0.02475, 0.4216065, 0.9895652),
    (1.0, 1.1, 0.02, Uniform(0.01, 0.2), 0.1299446, 0.1273457, 0.1670443, 0.9787276),
    (1.0, 1.0, 0.01, Exponential(0.02), 0.505, 0.49995, 0.03960596, 0.980199),
    (1.0, 2.03, 0.05, Uniform(0.0, 0.1), 0.0141375, 0.01343063, 0.2000439, 0.9973133),
];

/// With X the difference of two latencies, a heartbeat that arrives is followed by a wrong opinion
/// with probability Σ (1 − p) pᵏ P(X > T − (k + 1) η) over k ≥ 0. The rate per second is (1 − p)/η
/// times that.
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_with_random_latency() {
    let mut answers = AnswerTable::new("packet-loss-random-latency");
    for (seed, row) in (901..).zip(RANDOM_LATENCY) {
        let (interval, timeout, loss, latency, per_heartbeat, rate, duration, accuracy) = row;
        let detector = timeout_detector(timeout);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let horizon = f64::max(300.0 / rate, 40_000.0 * interval);
        let sample = experiment.wrong_opinions("", timeout + 20.0 * interval, horizon);
        answers.case(parameters!(interval, timeout, loss, latency));
        sample.compare_per_heartbeat(&mut answers, per_heartbeat);
        let expected = Expected { rate, duration, accuracy: Some(accuracy), ..Expected::default() };
        sample.compare(&mut answers, &expected);
    }
    answers.close();
}

/// interval, misses, loss, time from an arrival to the next tick; wrong opinions per second, mean
/// and standard deviation of their duration
const TICKS: [(f64, u32, f64, f64, f64, (f64, f64)); 4] = [
    (1.0, 3, 0.1, 0.5, 0.0009, (0.6111111, 0.3513642)),
    (5.0, 3, 0.2, 2.5, 0.00128, (3.75, 2.795085)),
    (1.0, 2, 0.05, 0.2, 0.002375, (0.8526316, 0.2353756)),
    (10.0, 4, 0.3, 5.0, 0.000567, (9.285714, 7.824608)),
];

/// With k misses and a tick g after each arrival: wrong opinions per second = (1 − p) pᵏ / η, their
/// mean duration = η/(1 − p) − g.
#[test]
#[ignore = "long: run by .ci/all"]
fn misses_counted_by_ticks() {
    const LATENCY: f64 = 0.01;
    let mut answers = AnswerTable::new("packet-loss-ticks");
    for (seed, (interval, misses, loss, tick_after, rate, (duration, sd))) in (1601..).zip(TICKS) {
        // Heartbeats are sent at multiples of the interval and arrive one latency later.
        let phase = s(LATENCY + tick_after);
        let detector = format!("{}, count_by = 'ticks', phase = {phase}", misses_detector(misses));
        let topology = push_aligned();
        let latency = Constant(LATENCY);
        let experiment = Experiment { seed, interval, topology, detector, latency, loss };
        answers.case(parameters!(interval, misses, loss, tick_after));
        let expected = Expected { rate, duration, duration_sd: Some(sd), accuracy: None };
        experiment
            .wrong_opinions("", 20.0 * interval, 250.0 / rate)
            .compare(&mut answers, &expected);
    }
    answers.close();
}
