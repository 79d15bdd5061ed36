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

#[derive(Clone, Copy)]
struct AccuracyCase {
    interval: f64,
    shift: f64,
    loss: f64,
    latency: Distribution,
    /// The mean seconds between wrong opinions.
    recurrence: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
    accuracy: f64,
}

#[rustfmt::skip]
const WRONG_OPINIONS: [AccuracyCase; 16] = [
    AccuracyCase {
        interval: 1.0, shift: 1.5, loss: 0.1, latency: Exponential(0.02),
        recurrence: 111.1111, duration: 0.631_111_1, accuracy: 0.994_32,
    },
    AccuracyCase {
        interval: 0.5, shift: 1.2, loss: 0.05, latency: Exponential(0.1),
        recurrence: 1158.753, duration: 0.187_412, accuracy: 0.999_838_264,
    },
    AccuracyCase {
        interval: 2.0, shift: 3.0, loss: 0.2, latency: Constant(0.05),
        recurrence: 62.5, duration: 1.55, accuracy: 0.9752,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.7, loss: 0.05, latency: Exponential(0.6),
        recurrence: 3.233_967, duration: 0.504_827_2, accuracy: 0.843_898_5,
    },
    AccuracyCase {
        interval: 1.0, shift: 2.0, loss: 0.1, latency: LogNormal(0.05, 0.02),
        recurrence: 111.1111, duration: 0.161_111_1, accuracy: 0.998_55,
    },
    AccuracyCase {
        interval: 0.2, shift: 0.5, loss: 0.1, latency: Exponential(0.15),
        recurrence: 13.620_93, duration: 0.094_984_25, accuracy: 0.993_026_6,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.0, loss: 0.01, latency: Exponential(0.02),
        recurrence: 1.010_101, duration: 0.030_101_01, accuracy: 0.9702,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.02, loss: 0.01, latency: Exponential(0.02),
        recurrence: 2.699_357, duration: 0.046_459_09, accuracy: 0.982_788_8,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.05, loss: 0.01, latency: Exponential(0.02),
        recurrence: 11.067_88, duration: 0.125_200_2, accuracy: 0.988_688,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.1, loss: 0.01, latency: Exponential(0.02),
        recurrence: 60.591_88, duration: 0.565_932_8, accuracy: 0.990_659_9,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.25, loss: 0.01, latency: Exponential(0.02),
        recurrence: 100.9728, duration: 0.779_820_7, accuracy: 0.992_276_9,
    },
    AccuracyCase {
        interval: 1.0, shift: 0.5, loss: 0.01, latency: Exponential(0.02),
        recurrence: 101.0101, duration: 0.530_101, accuracy: 0.994_752,
    },
    AccuracyCase {
        interval: 1.0, shift: 1.0, loss: 0.01, latency: Exponential(0.02),
        recurrence: 101.0101, duration: 0.030_101_01, accuracy: 0.999_702,
    },
    AccuracyCase {
        interval: 1.0, shift: 1.02, loss: 0.01, latency: Exponential(0.02),
        recurrence: 269.9357, duration: 0.046_459_09, accuracy: 0.999_827_888_3,
    },
    AccuracyCase {
        interval: 1.0, shift: 1.05, loss: 0.01, latency: Exponential(0.02),
        recurrence: 1106.788, duration: 0.125_200_2, accuracy: 0.999_886_879_7,
    },
    AccuracyCase {
        interval: 1.0, shift: 1.1, loss: 0.01, latency: Exponential(0.02),
        recurrence: 6059.188, duration: 0.565_932_8, accuracy: 0.999_906_599_2,
    },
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
        let AccuracyCase { interval, shift, loss, latency, recurrence, duration, accuracy } = row;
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

#[derive(Clone, Copy)]
struct DetectionCase {
    interval: f64,
    shift: f64,
    loss: f64,
    latency: Distribution,
    /// The mean detection time, and its standard deviation.
    mean: f64,
    sd: f64,
}

#[rustfmt::skip]
const DETECTION: [DetectionCase; 4] = [
    DetectionCase {
        interval: 1.0, shift: 0.0, loss: 0.01, latency: Exponential(0.02),
        mean: 0.495, sd: 0.291_415_3,
    },
    DetectionCase {
        interval: 1.0, shift: 1.5, loss: 0.1, latency: Exponential(0.02),
        mean: 1.891_125, sd: 0.443_795_7,
    },
    DetectionCase {
        interval: 2.0, shift: 3.0, loss: 0.2, latency: Constant(0.05),
        mean: 3.528, sd: 1.141_09,
    },
    DetectionCase {
        interval: 1.0, shift: 0.7, loss: 0.05, latency: Exponential(0.6),
        mean: 1.096_142, sd: 0.414_617_1,
    },
];

/// Detection time ≤ δ + η; on average Σ q (1 − q)ᵏ (cₖ² − max(0, cₖ − η)²) / 2η, over cₖ = δ + η −
/// kη > 0.
#[test]
#[ignore = "long: run by .ci/all"]
fn detection_time() {
    let mut answers = AnswerTable::new("freshness-detection");
    for (seed, row) in (8301..).zip(DETECTION) {
        let DetectionCase { interval, shift, loss, latency, mean, sd } = row;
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

#[derive(Clone, Copy)]
struct CutoffCase {
    cutoff: f64,
    timeout: f64,
    /// The mean seconds between wrong opinions.
    recurrence: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
    accuracy: f64,
}

#[rustfmt::skip]
const CUTOFF: [CutoffCase; 14] = [
    CutoffCase {
        cutoff: 0.08, timeout: 0.92,
        recurrence: 1.028_947, duration: 0.108_946_8, accuracy: 0.894_118_1,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 1.02,
        recurrence: 5.259_944, duration: 0.158_351_9, accuracy: 0.969_894_8,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 1.17,
        recurrence: 36.575_05, duration: 0.858_946_8, accuracy: 0.976_515_5,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 1.42,
        recurrence: 36.575_05, duration: 0.608_946_8, accuracy: 0.983_350_8,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 1.92,
        recurrence: 36.575_05, duration: 0.108_946_8, accuracy: 0.997_021_3,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 2.02,
        recurrence: 186.9705, duration: 0.158_351_9, accuracy: 0.999_153_064_8,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 2.42,
        recurrence: 1300.1, duration: 0.608_946_8, accuracy: 0.999_531_615_5,
    },
    CutoffCase {
        cutoff: 0.08, timeout: 2.92,
        recurrence: 1300.1, duration: 0.108_946_8, accuracy: 0.999_916_201_2,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 0.84,
        recurrence: 1.010_44, duration: 0.170_44, accuracy: 0.831_321,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 0.94,
        recurrence: 1.035_628, duration: 0.072_667_18, accuracy: 0.929_832_8,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 1.09,
        recurrence: 65.1657, duration: 0.618_917_1, accuracy: 0.990_502_4,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 1.34,
        recurrence: 97.796_11, duration: 0.670_44, accuracy: 0.993_144_5,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 1.84,
        recurrence: 97.796_11, duration: 0.170_44, accuracy: 0.998_257_2,
    },
    CutoffCase {
        cutoff: 0.16, timeout: 1.94,
        recurrence: 100.234, duration: 0.072_667_18, accuracy: 0.999_275_024_5,
    },
];

/// A heartbeat that took longer than the cutoff c is ignored. So the formulas of
/// [`super::packet_loss`] hold with the loss p + (1 − p) P(D > c) and the distribution of latencies
/// up to c.
#[test]
fn timeout_with_a_cutoff() {
    let mut answers = AnswerTable::new("freshness-cutoff");
    for (seed, row) in (8401..).zip(CUTOFF) {
        let CutoffCase { cutoff, timeout, recurrence, duration, accuracy } = row;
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
