//! The detector NFD-S of Chen, Toueg and Aguilera: heartbeat i counts until its freshness point, a
//! fixed shift δ after heartbeat i + 1 is sent. In a scenario this is a timeout of δ + η since the
//! newest heartbeat was sent.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal};
use super::experiment::{Distribution, Experiment, s, timeout_detector};
use super::wrong_opinions::Expected;

fn freshness(interval: f64, shift: f64) -> String {
    format!("{}, timestamp = 'sent'", timeout_detector(shift + interval))
}

/// interval, shift, loss, latency; mean seconds between wrong opinions, their mean duration,
/// accuracy
const WRONG_OPINIONS: [(f64, f64, f64, Distribution, f64, f64, f64); 16] = [
    (1.0, 1.5, 0.1, Exponential(0.02), 111.1111, 0.631_111_1, 0.994_32),
    (0.5, 1.2, 0.05, Exponential(0.1), 1158.753, 0.187_412, 0.999_838_264),
    (2.0, 3.0, 0.2, Constant(0.05), 62.5, 1.55, 0.9752),
    (1.0, 0.7, 0.05, Exponential(0.6), 3.233_967, 0.504_827_2, 0.843_898_5),
    (1.0, 2.0, 0.1, LogNormal(0.05, 0.02), 111.1111, 0.161_111_1, 0.998_55),
    (0.2, 0.5, 0.1, Exponential(0.15), 13.620_93, 0.094_984_25, 0.993_026_6),
    (1.0, 0.0, 0.01, Exponential(0.02), 1.010_101, 0.030_101_01, 0.9702),
    (1.0, 0.02, 0.01, Exponential(0.02), 2.699_357, 0.046_459_09, 0.982_788_8),
    (1.0, 0.05, 0.01, Exponential(0.02), 11.067_88, 0.125_200_2, 0.988_688),
    (1.0, 0.1, 0.01, Exponential(0.02), 60.591_88, 0.565_932_8, 0.990_659_9),
    (1.0, 0.25, 0.01, Exponential(0.02), 100.9728, 0.779_820_7, 0.992_276_9),
    (1.0, 0.5, 0.01, Exponential(0.02), 101.0101, 0.530_101, 0.994_752),
    (1.0, 1.0, 0.01, Exponential(0.02), 101.0101, 0.030_101_01, 0.999_702),
    (1.0, 1.02, 0.01, Exponential(0.02), 269.9357, 0.046_459_09, 0.999_827_888_3),
    (1.0, 1.05, 0.01, Exponential(0.02), 1106.788, 0.125_200_2, 0.999_886_879_7),
    (1.0, 1.1, 0.01, Exponential(0.02), 6059.188, 0.565_932_8, 0.999_906_599_2),
];

/// The length of a run in seconds: 250 wrong opinions, but not more than 25 000 intervals.
fn horizon(interval: f64, recurrence: f64) -> f64 {
    f64::min(250.0 * recurrence, 25_000.0 * interval)
}

/// With pⱼ(x) = p + (1 − p) P(D > δ + x − jη), u(x) = Π pⱼ(x) over j = 0 … ⌈δ/η⌉ and q = (1 − p)
/// P(D < δ + η): time between wrong opinions = η / (q u(0)), duration = ∫ u(x) dx / (q u(0)),
/// accuracy = 1 − ∫ u(x) dx / η, with x from 0 to η.
#[test]
fn wrong_opinions() {
    let mut answers = AnswerTable::new("freshness");
    for (seed, row) in (8101..).zip(WRONG_OPINIONS) {
        let (interval, shift, loss, latency, recurrence, duration, accuracy) = row;
        let detector = freshness(interval, shift);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let sample =
            experiment.wrong_opinions("", shift + 20.0 * interval, horizon(interval, recurrence));
        answers.case(parameters!(interval, shift, loss, latency));
        let rate = 1.0 / recurrence;
        let accuracy = Some(accuracy);
        sample.compare(&mut answers, &Expected { rate, duration, accuracy, ..Expected::default() });
    }
    answers.close();
}

/// interval, shift, loss, latency; mean and standard deviation of the detection time
const DETECTION: [(f64, f64, f64, Distribution, f64, f64); 4] = [
    (1.0, 0.0, 0.01, Exponential(0.02), 0.495, 0.291_415_3),
    (1.0, 1.5, 0.1, Exponential(0.02), 1.891_125, 0.443_795_7),
    (2.0, 3.0, 0.2, Constant(0.05), 3.528, 1.141_09),
    (1.0, 0.7, 0.05, Exponential(0.6), 1.096_142, 0.414_617_1),
];

/// Detection time ≤ δ + η; on average Σ q (1 − q)ᵏ (cₖ² − max(0, cₖ − η)²) / 2η, over cₖ = δ + η −
/// kη > 0.
#[test]
#[ignore = "long: run by .ci/all"]
fn detection_time() {
    let mut answers = AnswerTable::new("freshness-detection");
    for (seed, (interval, shift, loss, latency, mean, sd)) in (8301..).zip(DETECTION) {
        let detector = freshness(interval, shift);
        let experiment =
            Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
        let crashes = experiment.crashes(20, shift + 10.0);
        answers.case(parameters!(interval, shift, loss, latency));
        crashes.compare_mean(&mut answers, mean, sd);
        crashes.compare_bound(&mut answers, shift + interval);
    }
    answers.close();
}

/// cutoff, timeout; mean seconds between wrong opinions, their mean duration, accuracy
const CUTOFF: [(f64, f64, f64, f64, f64); 14] = [
    (0.08, 0.92, 1.028_947, 0.108_946_8, 0.894_118_1),
    (0.08, 1.02, 5.259_944, 0.158_351_9, 0.969_894_8),
    (0.08, 1.17, 36.575_05, 0.858_946_8, 0.976_515_5),
    (0.08, 1.42, 36.575_05, 0.608_946_8, 0.983_350_8),
    (0.08, 1.92, 36.575_05, 0.108_946_8, 0.997_021_3),
    (0.08, 2.02, 186.9705, 0.158_351_9, 0.999_153_064_8),
    (0.08, 2.42, 1300.1, 0.608_946_8, 0.999_531_615_5),
    (0.08, 2.92, 1300.1, 0.108_946_8, 0.999_916_201_2),
    (0.16, 0.84, 1.010_44, 0.170_44, 0.831_321),
    (0.16, 0.94, 1.035_628, 0.072_667_18, 0.929_832_8),
    (0.16, 1.09, 65.1657, 0.618_917_1, 0.990_502_4),
    (0.16, 1.34, 97.796_11, 0.670_44, 0.993_144_5),
    (0.16, 1.84, 97.796_11, 0.170_44, 0.998_257_2),
    (0.16, 1.94, 100.234, 0.072_667_18, 0.999_275_024_5),
];

/// A heartbeat that took longer than the cutoff c is ignored. So the formulas of
/// [`super::packet_loss`] hold with the loss p + (1 − p) P(D > c) and the distribution of latencies
/// up to c.
#[test]
fn timeout_with_a_cutoff() {
    let mut answers = AnswerTable::new("freshness-cutoff");
    for (seed, (cutoff, timeout, recurrence, duration, accuracy)) in (8401..).zip(CUTOFF) {
        let detector = format!("{}, cutoff = {}", timeout_detector(timeout), s(cutoff));
        let latency = Exponential(0.02);
        let loss = 0.01;
        let experiment = Experiment { seed, detector, latency, loss, ..Experiment::default() };
        answers.case(parameters!(cutoff, timeout, loss, latency));
        let rate = 1.0 / recurrence;
        let accuracy = Some(accuracy);
        let expected = Expected { rate, duration, accuracy, ..Expected::default() };
        experiment
            .wrong_opinions("", 20.0, horizon(1.0, recurrence))
            .compare(&mut answers, &expected);
    }
    answers.close();
}

/// The configuration procedure of the paper gives the longest interval that meets three
/// requirements. For a detection time of at most 5 s, an hour between wrong opinions, a loss of 5 %
/// and a mean latency of 50 ms it is 1.634897 s.
#[test]
fn the_calculated_interval_meets_the_requirements() {
    const DETECTION: f64 = 5.0;
    const RECURRENCE: f64 = 3600.0;
    let interval = 1.634897;
    let loss = 0.05;
    let latency = Exponential(0.05);
    let detector = freshness(interval, DETECTION - interval);
    let experiment =
        Experiment { seed: 8501, interval, detector, latency, loss, ..Experiment::default() };
    let mut answers = AnswerTable::new("freshness-configuration");
    answers.case(parameters!(interval, loss, latency));
    let expected = Expected { rate: 1.0 / RECURRENCE, duration: 0.475_078, ..Expected::default() };
    experiment
        .wrong_opinions("", 20.0 * interval, 25.0 * RECURRENCE)
        .compare(&mut answers, &expected);
    experiment.crashes(20, DETECTION + 10.0).compare_bound(&mut answers, DETECTION);
    answers.close();
}
