//! Detection time of a timeout where nodes send heartbeats.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal, Toml, Uniform};
use super::experiment::{Distribution, Experiment, timeout_detector};

#[derive(Clone, Copy)]
struct Case {
    interval: f64,
    timeout: f64,
    latency: Distribution,
    /// The mean detection time, and its standard deviation.
    mean: f64,
    sd: f64,
    /// At 5, 50, 95 and 99 %.
    quantiles: [f64; 4],
}

#[rustfmt::skip]
const TIMEOUT: [Case; 8] = [
    Case {
        interval: 1.0, timeout: 3.0, latency: Constant(0.1),
        mean: 2.6, sd: 0.2886751, quantiles: [2.15, 2.6, 3.05, 3.09],
    },
    Case {
        interval: 2.0, timeout: 6.0, latency: Constant(0.05),
        mean: 5.05, sd: 0.5773503, quantiles: [4.15, 5.05, 5.95, 6.03],
    },
    Case {
        interval: 5.0, timeout: 15.0, latency: Constant(0.1),
        mean: 12.6, sd: 1.443376, quantiles: [10.35, 12.6, 14.85, 15.05],
    },
    Case {
        interval: 10.0, timeout: 40.0, latency: Exponential(0.05),
        mean: 35.05, sd: 2.887184, quantiles: [30.55, 35.05, 39.55, 39.95],
    },
    Case {
        interval: 1.0, timeout: 5.0, latency: Exponential(0.2),
        mean: 4.7, sd: 0.3511885, quantiles: [4.160244, 4.693769, 5.275907, 5.597794],
    },
    Case {
        interval: 2.0, timeout: 10.0, latency: LogNormal(0.05, 0.02),
        mean: 9.05, sd: 0.5776966, quantiles: [8.149979, 9.05, 9.95, 10.03073],
    },
    Case {
        interval: 0.5, timeout: 2.0, latency: LogNormal(0.2, 0.1),
        mean: 1.95, sd: 0.1755942, quantiles: [1.677319, 1.947499, 2.235891, 2.381454],
    },
    Case {
        interval: 2.0, timeout: 6.0, latency: Uniform(0.05, 0.1),
        mean: 5.075, sd: 0.5775307, quantiles: [4.175, 5.075, 5.975, 6.055279],
    },
];

/// Detection time = T + D − U: mean T + E D − η/2, variance Var D + η²/12.
#[test]
fn detection_time() {
    let mut answers = AnswerTable::new("timeout");
    for (seed, row) in (101..).zip(TIMEOUT) {
        let Case { interval, timeout, latency, mean, sd, quantiles } = row;
        let detector = timeout_detector(timeout);
        let experiment = Experiment { seed, interval, detector, latency, ..Experiment::default() };
        let crashes = experiment.crashes(10, timeout + 10.0);
        answers.case(parameters!(interval, timeout, latency));
        crashes.compare_mean(&mut answers, mean, sd);
        crashes.compare_quantiles(&mut answers, &[0.05, 0.5, 0.95, 0.99], &quantiles);
    }
    answers.close();
}

/// latency, its mean and variance
const FURTHER_DISTRIBUTIONS: [(Distribution, f64, f64); 6] = [
    (Toml("{ kind = 'gamma', mean = '200ms', shape = 4.0 }"), 0.2, 0.01),
    (Toml("{ kind = 'weibull', scale = '200ms', shape = 2.0 }"), 0.177_245_4, 0.008_584_073),
    (Toml("{ kind = 'pareto', scale = '100ms', shape = 3.0 }"), 0.15, 0.0075),
    // Cut off at zero, six standard deviations away.
    (Toml("{ kind = 'normal', mean = '300ms', deviation = '50ms' }"), 0.3, 0.0025),
    // 9 of 10 messages take 1 ms, the others 1 s on average.
    (
        Toml(
            "{ kind = 'mixture', parts = [{ weight = 9, kind = 'constant', value = '1ms' }, \
             { weight = 1, kind = 'exponential', mean = '1s' }] }",
        ),
        0.1009,
        0.189_820_09,
    ),
    (Toml("{ kind = 'exponential', mean = '200ms', floor = '100ms' }"), 0.3, 0.04),
];

/// Mean detection time = T + E D − η/2, whatever the distribution of D.
#[test]
#[ignore = "long: run by .ci/all"]
fn only_the_mean_latency_changes_the_mean_detection_time() {
    let mut answers = AnswerTable::new("timeout-latency-distributions");
    for (seed, (latency, latency_mean, variance)) in (121..).zip(FURTHER_DISTRIBUTIONS) {
        let detector = timeout_detector(5.0);
        let crashes =
            Experiment { seed, detector, latency, ..Experiment::default() }.crashes(20, 60.0);
        answers.case(format!("interval=1 timeout=5 latency={latency}"));
        crashes.compare_mean(
            &mut answers,
            5.0 + latency_mean - 0.5,
            f64::sqrt(variance + 1.0 / 12.0),
        );
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct LossCase {
    interval: f64,
    timeout: f64,
    loss: f64,
    latency: Distribution,
    /// The mean detection time, and its standard deviation. The time is 0 if the node was already
    /// declared dead.
    mean: f64,
    sd: f64,
    /// The share of the crashes of nodes that were not declared dead yet.
    share: f64,
    /// Mean and standard deviation if an earlier verdict counts as a negative time.
    signed: (f64, f64),
}

#[rustfmt::skip]
const PACKET_LOSS: [LossCase; 5] = [
    LossCase {
        interval: 1.0, timeout: 3.5, loss: 0.1, latency: Constant(0.05),
        mean: 2.939086, sd: 0.4527045, share: 0.999495, signed: (2.938889, 0.4547418),
    },
    LossCase {
        interval: 2.0, timeout: 10.0, loss: 0.05, latency: LogNormal(0.05, 0.02),
        mean: 8.944737, sd: 0.7437782, share: 0.9999996949, signed: (8.944737, 0.7452114),
    },
    LossCase {
        interval: 1.0, timeout: 2.5, loss: 0.3, latency: Exponential(0.02),
        mean: 1.63673, sd: 0.688562, share: 0.94276, signed: (1.591429, 0.8342531),
    },
    LossCase {
        interval: 5.0, timeout: 15.0, loss: 0.2, latency: Constant(0.1),
        mean: 11.37921, sd: 3.00623, share: 0.992128, signed: (11.35, 3.145764),
    },
    LossCase {
        interval: 1.0, timeout: 2.0, loss: 0.5, latency: Exponential(0.05),
        mean: 0.9128125, sd: 0.713781, share: 0.75625, signed: (0.55, 1.444241),
    },
];

/// The last K heartbeats before the crash are lost, with K geometric: detection time = T + D − U −
/// Kη. It is 0 if that is negative, because the node was already declared dead. The mean with
/// negative times is T + E D − η/2 − ηp/(1 − p).
#[test]
#[ignore = "long: run by .ci/all"]
fn packet_loss() {
    let mut answers = AnswerTable::new("timeout-packet-loss");
    for (seed, row) in (201..).zip(PACKET_LOSS) {
        let LossCase { interval, timeout, loss, latency, mean, sd, share, signed } = row;
        let detector = timeout_detector(timeout);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let crashes = experiment.crashes(45, timeout + 10.0);
        answers.case(parameters!(interval, timeout, loss, latency));
        crashes.compare_mean(&mut answers, mean, sd);
        crashes.compare_share_not_declared(&mut answers, share);
        crashes.compare_signed_mean(&mut answers, signed.0, signed.1);
    }
    answers.close();
}

/// A heartbeat that was overtaken is ignored, so the detection time is that of [`detection_time`].
#[test]
#[ignore = "long: run by .ci/all"]
fn heartbeats_that_overtake_one_another() {
    let mut answers = AnswerTable::new("timeout-late-heartbeats");
    let seed = 1104;
    let interval = 1.0;
    let timeout = 5.0;
    let latency = Exponential(1.0);
    let detector = timeout_detector(timeout);
    let experiment = Experiment { seed, interval, detector, latency, ..Experiment::default() };
    let crashes = experiment.crashes(60, timeout + 100.0 * interval);
    answers.case(parameters!(interval, timeout, latency));
    crashes.compare_mean(&mut answers, 5.5, 1.040833);
    answers.close();
}

#[derive(Clone, Copy)]
struct SinceSentCase {
    interval: f64,
    timeout: f64,
    loss: f64,
    latency: Distribution,
    /// The mean detection time, and its standard deviation.
    mean: f64,
    sd: f64,
}

#[rustfmt::skip]
const SINCE_SENT: [SinceSentCase; 4] = [
    SinceSentCase {
        interval: 1.0, timeout: 3.0, loss: 0.0, latency: Exponential(0.05),
        mean: 2.5, sd: 0.2886751,
    },
    SinceSentCase {
        interval: 2.0, timeout: 6.0, loss: 0.0, latency: Constant(0.05),
        mean: 5.0, sd: 0.5773503,
    },
    SinceSentCase {
        interval: 1.0, timeout: 3.5, loss: 0.1, latency: Exponential(0.05),
        mean: 2.888889, sd: 0.4547418,
    },
    SinceSentCase {
        interval: 10.0, timeout: 40.0, loss: 0.02, latency: Constant(0.05),
        mean: 34.79592, sd: 3.227352,
    },
];

/// Detection time = T − U − Kη, whatever the latency, with K lost heartbeats before the crash.
/// Mean: T − η/2 − ηp/(1 − p).
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_since_the_heartbeat_was_sent() {
    let mut answers = AnswerTable::new("timeout-since-sent");
    for (seed, row) in (1201..).zip(SINCE_SENT) {
        let SinceSentCase { interval, timeout, loss, latency, mean, sd } = row;
        let detector = format!("{}, timestamp = 'sent'", timeout_detector(timeout));
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        answers.case(parameters!(interval, timeout, loss, latency));
        experiment.crashes(45, timeout + 10.0).compare_signed_mean(&mut answers, mean, sd);
    }
    answers.close();
}
