//! Losses in bursts (Gilbert-Elliott model). How often several messages in a row are lost is tested
//! in `crates/engine/src/network/burst_loss.rs`.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, timeout_detector};

/// good_to_bad, bad_to_good, loss_good, loss_bad, heartbeats that must be lost in a row; wrong
/// opinions per second, their mean duration
const BURSTS: [(f64, f64, f64, f64, u32, f64, f64); 5] = [
    (0.01, 0.3, 0.0, 1.0, 3, 0.004741935, 2.833333),
    (0.01, 0.3, 0.001, 0.5, 3, 0.001286491, 1.038471),
    (0.02, 0.2, 0.0, 1.0, 4, 0.009309091, 4.5),
    (0.05, 0.5, 0.01, 0.8, 2, 0.01795318, 1.165696),
    (0.005, 0.1, 0.0, 0.9, 5, 0.003505233, 4.763158),
];

/// With π the shares of the link's two states, P their transitions, L the diagonal matrix of
/// losses, A = P L, k losses in a row and v = π (I − L) Aᵏ: wrong opinions per second = v1/η, their
/// mean duration = η (k + 1) − T + η v A (I − A)⁻¹ 1 / (v1).
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_with_bursts_of_loss() {
    let mut answers = AnswerTable::new("bursts");
    for (seed, row) in (5601..).zip(BURSTS) {
        let (good_to_bad, bad_to_good, loss_good, loss_bad, losses, rate, duration) = row;
        let timeout = f64::from(losses) + 0.5;
        let detector = timeout_detector(timeout);
        let latency = Constant(0.01);
        let bursts = format!(
            "network.bursts = {{ good_to_bad = {good_to_bad:?}, bad_to_good = {bad_to_good:?}, \
             loss_good = {loss_good:?}, loss_bad = {loss_bad:?} }}"
        );
        let experiment = Experiment { seed, detector, latency, ..Experiment::default() };
        let sample = experiment.wrong_opinions(&bursts, timeout + 20.0, 300.0 / rate);
        answers.case(parameters!(good_to_bad, bad_to_good, loss_good, loss_bad, timeout));
        // After a wrong opinion on a bad link, another one is likely.
        sample.compare_by_run(&mut answers, rate, duration);
    }
    answers.close();
}
