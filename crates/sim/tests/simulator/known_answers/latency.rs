//! Wrong opinions because of latency: how probable is it that all heartbeats of a timeout are late?

use hbsim_engine::protocol::Latency;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::LogNormal;
use super::experiment::{Distribution, Experiment, timeout_detector};

/// interval, timeout, latency
const LATENCY_ONLY: [(f64, f64, Distribution); 2] =
    [(1.0, 2.0, LogNormal(0.2, 0.3)), (0.1, 0.2, LogNormal(0.05, 0.02))];

/// A heartbeat with latency D₀ is followed by a wrong opinion with probability E Π P(D > T + D₀ −
/// jη), with the product over all j ≥ 1 that are sent before the timeout expires. This is far less
/// than the probability that one message takes longer than T: with an interval of 2 s, a timeout of
/// 10 s and a mean latency of 50 ms, it is about 10⁻¹³⁰.
#[test]
fn wrong_opinions_without_packet_loss() {
    const STEPS: u32 = 100_000;
    let mut answers = AnswerTable::new("latency");
    for (seed, (interval, timeout, latency)) in (1001..).zip(LATENCY_ONLY) {
        let detector = timeout_detector(timeout);
        let experiment = Experiment { seed, interval, detector, latency, ..Experiment::default() };
        let distribution = experiment.scenario(1, "").network.default.latency;
        let all_late = |first: f64| {
            let mut all = 1.0;
            let mut sent = interval;
            while sent < timeout + first {
                all *= 1.0 - distribution.cdf(timeout + first - sent);
                sent += interval;
            }
            all
        };
        let at = |step: u32| distribution.quantile((f64::from(step) + 0.5) / f64::from(STEPS));
        let known = (0..STEPS).map(|step| all_late(at(step))).sum::<f64>() / f64::from(STEPS);
        answers.case(parameters!(interval, timeout, latency));
        let sample = experiment.wrong_opinions("", timeout + 20.0 * interval, 40_000.0 * interval);
        sample.compare_per_heartbeat(&mut answers, known);
    }
    answers.close();
}

/// loss; wrong opinions per heartbeat received, mean hours between wrong opinions
const WITH_LOSS: [(f64, f64, f64); 2] = [(0.1, 5.5e-05, 11.22334), (0.05, 3.28125e-06, 178.2233)];

/// Heartbeats every 2 s and a timeout of 10 s. After four losses in a row, the fifth heartbeat is
/// lost or comes later than usual: P(wrong opinion after a heartbeat) = p⁴ (1 + p) / 2.
#[test]
#[ignore = "long: run by .ci/all"]
fn wrong_opinions_with_a_loss_of_5_and_10_percent() {
    let mut answers = AnswerTable::new("latency-packet-loss");
    for &(loss, per_heartbeat, hours) in &WITH_LOSS {
        let detector = timeout_detector(10.0);
        let latency = LogNormal(0.05, 0.02);
        let experiment = Experiment {
            seed: 1011,
            interval: 2.0,
            detector,
            latency,
            loss,
            ..Experiment::default()
        };
        // About a thousand wrong opinions in 40 runs.
        let sample = experiment.wrong_opinions("", 60.0, hours * 3600.0 * 25.0);
        answers.case(format!("interval=2 timeout=10 loss={loss} latency={latency:?}"));
        sample.compare_per_heartbeat(&mut answers, per_heartbeat);
        answers.rate(
            "hours between wrong opinions",
            hours,
            1.0 / sample.rate / 3600.0,
            sample.count(),
        );
    }
    answers.close();
}
