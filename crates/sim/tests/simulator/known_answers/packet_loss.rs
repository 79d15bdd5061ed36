//! Wrong opinions about live nodes because heartbeats are lost.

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

#[derive(Clone, Copy)]
struct ConstantCase {
    interval: f64,
    timeout: f64,
    loss: f64,
    /// Which silences exceed the timeout.
    silence: Silence,
    /// Wrong opinions per second.
    rate: f64,
    /// The mean duration of a wrong opinion, and its standard deviation.
    duration: f64,
    sd: f64,
    accuracy: f64,
    /// The mean length of a good period, its standard deviation, and its mean rest.
    good_mean: f64,
    good_sd: f64,
    good_rest: f64,
}

#[rustfmt::skip]
const CONSTANT_LATENCY: [ConstantCase; 11] = [
    ConstantCase {
        interval: 1.0, timeout: 3.0, loss: 0.1, silence: Longer,
        rate: 0.0009, duration: 1.111111, sd: 0.3513642, accuracy: 0.999,
        good_mean: 1110.0, good_sd: 1107.606, good_rest: 1107.608,
    },
    ConstantCase {
        interval: 1.0, timeout: 3.0, loss: 0.1, silence: AsLong,
        rate: 0.009, duration: 0.1111111, sd: 0.3513642, accuracy: 0.999,
        good_mean: 111.0, good_sd: 108.5818, good_rest: 108.6081,
    },
    ConstantCase {
        interval: 1.0, timeout: 2.5, loss: 0.1, silence: Longer,
        rate: 0.009, duration: 0.6111111, sd: 0.3513642, accuracy: 0.9945,
        good_mean: 110.5, good_sd: 108.5818, good_rest: 108.5984,
    },
    ConstantCase {
        interval: 1.0, timeout: 3.0, loss: 0.3, silence: Longer,
        rate: 0.0189, duration: 1.428571, sd: 0.7824608, accuracy: 0.973,
        good_mean: 51.48148, good_sd: 49.27972, good_rest: 49.32681,
    },
    ConstantCase {
        interval: 1.0, timeout: 3.0, loss: 0.3, silence: AsLong,
        rate: 0.063, duration: 0.4285714, sd: 0.7824608, accuracy: 0.973,
        good_mean: 15.44444, good_sd: 13.11394, good_rest: 13.28977,
    },
    ConstantCase {
        interval: 2.0, timeout: 8.0, loss: 0.25, silence: Longer,
        rate: 0.001464844, duration: 2.666667, sd: 1.333333, accuracy: 0.9960938,
        good_mean: 680.0, good_sd: 673.6052, good_rest: 673.6353,
    },
    ConstantCase {
        interval: 2.0, timeout: 8.0, loss: 0.25, silence: AsLong,
        rate: 0.005859375, duration: 0.6666667, sd: 1.333333, accuracy: 0.9960938,
        good_mean: 170.0, good_sd: 163.5115, good_rest: 163.6353,
    },
    ConstantCase {
        interval: 1.0, timeout: 2.0, loss: 0.05, silence: Longer,
        rate: 0.002375, duration: 1.052632, sd: 0.2353756, accuracy: 0.9975,
        good_mean: 420.0, good_sd: 418.5451, good_rest: 418.5476,
    },
    ConstantCase {
        interval: 1.0, timeout: 2.0, loss: 0.05, silence: AsLong,
        rate: 0.0475, duration: 0.05263158, sd: 0.2353756, accuracy: 0.9975,
        good_mean: 21.0, good_sd: 19.49359, good_rest: 19.54762,
    },
    ConstantCase {
        interval: 5.0, timeout: 15.0, loss: 0.2, silence: Longer,
        rate: 0.00128, duration: 6.25, sd: 2.795085, accuracy: 0.992,
        good_mean: 775.0, good_sd: 763.5444, good_rest: 763.629,
    },
    ConstantCase {
        interval: 5.0, timeout: 15.0, loss: 0.2, silence: AsLong,
        rate: 0.0064, duration: 1.25, sd: 2.795085, accuracy: 0.992,
        good_mean: 155.0, good_sd: 143.1782, good_rest: 143.629,
    },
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
        let ConstantCase {
            interval,
            timeout,
            loss,
            silence,
            rate,
            duration,
            sd,
            accuracy,
            good_mean,
            good_sd,
            good_rest,
        } = row;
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
        sample.compare_good_periods(&mut answers, good_mean, good_sd, good_rest);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct RandomCase {
    interval: f64,
    timeout: f64,
    loss: f64,
    latency: Distribution,
    /// Wrong opinions per heartbeat received.
    per_heartbeat: f64,
    /// Wrong opinions per second.
    rate: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
    accuracy: f64,
}

#[rustfmt::skip]
const RANDOM_LATENCY: [RandomCase; 8] = [
    RandomCase {
        interval: 1.0, timeout: 2.0, loss: 0.01, latency: Exponential(0.02),
        per_heartbeat: 0.00505, rate: 0.0049995, duration: 0.03960596, accuracy: 0.99980199,
    },
    RandomCase {
        interval: 1.0, timeout: 2.0, loss: 0.1, latency: Exponential(0.02),
        per_heartbeat: 0.055, rate: 0.0495, duration: 0.2183838, accuracy: 0.98919,
    },
    RandomCase {
        interval: 1.0, timeout: 3.0, loss: 0.1, latency: Exponential(0.05),
        per_heartbeat: 0.0055, rate: 0.00495, duration: 0.2429293, accuracy: 0.9987975,
    },
    RandomCase {
        interval: 1.0, timeout: 1.05, loss: 0.01, latency: Exponential(0.02),
        per_heartbeat: 0.05063207, rate: 0.05012575, duration: 0.205673, accuracy: 0.9896905,
    },
    RandomCase {
        interval: 2.0, timeout: 4.0, loss: 0.1, latency: LogNormal(0.05, 0.02),
        per_heartbeat: 0.055, rate: 0.02475, duration: 0.4216065, accuracy: 0.9895652,
    },
    RandomCase {
        interval: 1.0, timeout: 1.1, loss: 0.02, latency: Uniform(0.01, 0.2),
        per_heartbeat: 0.1299446, rate: 0.1273457, duration: 0.1670443, accuracy: 0.9787276,
    },
    RandomCase {
        interval: 1.0, timeout: 1.0, loss: 0.01, latency: Exponential(0.02),
        per_heartbeat: 0.505, rate: 0.49995, duration: 0.03960596, accuracy: 0.980199,
    },
    RandomCase {
        interval: 1.0, timeout: 2.03, loss: 0.05, latency: Uniform(0.0, 0.1),
        per_heartbeat: 0.0141375, rate: 0.01343063, duration: 0.2000439, accuracy: 0.9973133,
    },
];

/// With X the difference of two latencies, a heartbeat that arrives is followed by a wrong opinion
/// with probability Σ (1 − p) pᵏ P(X > T − (k + 1) η) over k ≥ 0. The rate per second is (1 − p)/η
/// times that.
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_with_random_latency() {
    let mut answers = AnswerTable::new("packet-loss-random-latency");
    for (seed, row) in (901..).zip(RANDOM_LATENCY) {
        let RandomCase {
            interval,
            timeout,
            loss,
            latency,
            per_heartbeat,
            rate,
            duration,
            accuracy,
        } = row;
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

#[derive(Clone, Copy)]
struct TickCase {
    interval: f64,
    misses: u32,
    loss: f64,
    /// The time from an arrival to the next tick.
    tick_after: f64,
    /// Wrong opinions per second.
    rate: f64,
    /// The mean duration of a wrong opinion, and its standard deviation.
    duration: f64,
    sd: f64,
}

#[rustfmt::skip]
const TICKS: [TickCase; 4] = [
    TickCase {
        interval: 1.0, misses: 3, loss: 0.1, tick_after: 0.5,
        rate: 0.0009, duration: 0.6111111, sd: 0.3513642,
    },
    TickCase {
        interval: 5.0, misses: 3, loss: 0.2, tick_after: 2.5,
        rate: 0.00128, duration: 3.75, sd: 2.795085,
    },
    TickCase {
        interval: 1.0, misses: 2, loss: 0.05, tick_after: 0.2,
        rate: 0.002375, duration: 0.8526316, sd: 0.2353756,
    },
    TickCase {
        interval: 10.0, misses: 4, loss: 0.3, tick_after: 5.0,
        rate: 0.000567, duration: 9.285714, sd: 7.824608,
    },
];

/// With k misses and a tick g after each arrival: wrong opinions per second = (1 − p) pᵏ / η, their
/// mean duration = η/(1 − p) − g.
#[test]
#[ignore = "long: run by .ci/all"]
fn misses_counted_by_ticks() {
    const LATENCY: f64 = 0.01;
    let mut answers = AnswerTable::new("packet-loss-ticks");
    for (seed, row) in (1601..).zip(TICKS) {
        let TickCase { interval, misses, loss, tick_after, rate, duration, sd } = row;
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
