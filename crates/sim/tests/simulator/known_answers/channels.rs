//! Several channels at once.

use hbsim_engine::metrics::RunRecord;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, between, crash, detection_times, runs, timeout_detector};

/// Three channels with these losses and latencies.
fn channels(each: [(f64, f64); 3], required_channels: u32) -> String {
    let table =
        |(loss, latency): (f64, f64)| format!("loss = {loss:?}, latency = {}", Constant(latency));
    let [a, b, c] = each.map(table);
    format!(
        "network.required_channels = {required_channels}\n\
         network.channels = [{{ name = 'a', {a} }}, {{ name = 'b', {b} }}, {{ name = 'c', {c} }}]\n"
    )
}

#[derive(Clone, Copy)]
struct SilenceCase {
    /// The share of the time in which each channel is silent for too long.
    silent: [f64; 3],
    required_channels: u32,
    /// The share of the time with a wrong opinion.
    known: f64,
    nodes: u32,
}

const SILENT: [SilenceCase; 8] = [
    SilenceCase { silent: [0.1, 0.1, 0.1], required_channels: 2, known: 0.028, nodes: 10 },
    SilenceCase { silent: [0.3, 0.3, 0.3], required_channels: 1, known: 0.027, nodes: 5 },
    SilenceCase { silent: [0.3, 0.3, 0.3], required_channels: 2, known: 0.216, nodes: 5 },
    SilenceCase { silent: [0.1, 0.1, 0.1], required_channels: 1, known: 0.001, nodes: 10 },
    SilenceCase { silent: [0.05, 0.1, 0.2], required_channels: 2, known: 0.033, nodes: 10 },
    SilenceCase { silent: [0.05, 0.1, 0.2], required_channels: 1, known: 0.001, nodes: 10 },
    SilenceCase { silent: [0.01, 0.01, 0.01], required_channels: 2, known: 0.000298, nodes: 50 },
    SilenceCase { silent: [0.01, 0.001, 0.02], required_channels: 2, known: 0.0002296, nodes: 50 },
];

/// With qᵢ the share of time in which channel i is silent for too long: if two of three channels
/// are required, the share of time with a wrong opinion is q₁q₂ + q₁q₃ + q₂q₃ − 2q₁q₂q₃; if one is,
/// q₁q₂q₃. The timeout is two intervals, so two losses in a row are needed, and qᵢ is the square of
/// the loss.
#[test]
#[ignore = "long: run by .ci/all"]
fn wrong_opinions_with_three_channels() {
    let mut answers = AnswerTable::new("channels");
    for (seed, row) in (5701..).zip(SILENT) {
        let SilenceCase { silent, required_channels, known, nodes } = row;
        let experiment =
            Experiment { seed, detector: timeout_detector(2.0), ..Experiment::default() };
        let channels = channels(silent.map(|share| (share.sqrt(), 0.01)), required_channels);
        let records = experiment.run(nodes, &(runs(40, 10.0, 1000.0) + &channels));
        answers.case(parameters!(silent, required_channels));
        let parts = |run: &RunRecord| (run.wrong_s(), run.pair_s());
        answers.ratio("share of time with a wrong opinion", known, &records, parts);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct DetectionCase {
    interval: f64,
    timeout: f64,
    /// One for each channel.
    latencies: [f64; 3],
    /// The mean detection time.
    mean: f64,
}

const DETECTION: [DetectionCase; 3] = [
    DetectionCase { interval: 1.0, timeout: 2.0, latencies: [1.0, 1.0, 1.0], mean: 2.5 },
    DetectionCase { interval: 5.0, timeout: 14.0, latencies: [1.0, 1.0, 1.0], mean: 12.5 },
    // The ranges do not overlap, so the second channel always decides.
    DetectionCase { interval: 2.0, timeout: 5.0, latencies: [0.0, 5.0, 22.0], mean: 9.0 },
];

/// Channel i is silent for too long from T + Lᵢ − U on. With two of three channels required, the
/// second of these times is the detection time. All channels carry the same heartbeats, so U is the
/// same.
#[test]
fn detection_time_with_three_channels() {
    let mut answers = AnswerTable::new("channels-detection");
    for (seed, row) in (5801..).zip(DETECTION) {
        let DetectionCase { interval, timeout, latencies, mean } = row;
        let detector = timeout_detector(timeout);
        let experiment = Experiment { seed, interval, detector, ..Experiment::default() };
        let from = 20.0 * interval;
        let to = 24.0 * interval;
        let channels = channels(latencies.map(|latency| (0.0, latency)), 2);
        let lines = runs(10, 0.0, to + 40.0) + &channels + &crash("each", &between(from, to));
        let times = detection_times(&experiment.run(1000, &lines));
        answers.case(parameters!(interval, timeout, latencies));
        answers.mean("mean detection time (s)", mean, interval / 12f64.sqrt(), &times);
        answers.bounds(
            "detection time (s)",
            (mean - interval / 2.0, mean + interval / 2.0),
            &times,
        );
    }
    answers.close();
}
