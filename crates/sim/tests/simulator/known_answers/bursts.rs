//! Losses in bursts (Gilbert-Elliott model). How often several messages in a row are lost is tested
//! in `crates/engine/src/network/burst_loss.rs`.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, timeout_detector};

#[derive(Clone, Copy)]
struct Case {
    good_to_bad: f64,
    bad_to_good: f64,
    loss_good: f64,
    loss_bad: f64,
    /// The heartbeats that must be lost in a row.
    losses: u32,
    /// Wrong opinions per second.
    rate: f64,
    /// The mean duration of a wrong opinion.
    duration: f64,
}

#[rustfmt::skip]
const BURSTS: [Case; 5] = [
    Case {
        good_to_bad: 0.01, bad_to_good: 0.3, loss_good: 0.0, loss_bad: 1.0, losses: 3,
        rate: 0.004741935, duration: 2.833333,
    },
    Case {
        good_to_bad: 0.01, bad_to_good: 0.3, loss_good: 0.001, loss_bad: 0.5, losses: 3,
        rate: 0.001286491, duration: 1.038471,
    },
    Case {
        good_to_bad: 0.02, bad_to_good: 0.2, loss_good: 0.0, loss_bad: 1.0, losses: 4,
        rate: 0.009309091, duration: 4.5,
    },
    Case {
        good_to_bad: 0.05, bad_to_good: 0.5, loss_good: 0.01, loss_bad: 0.8, losses: 2,
        rate: 0.01795318, duration: 1.165696,
    },
    Case {
        good_to_bad: 0.005, bad_to_good: 0.1, loss_good: 0.0, loss_bad: 0.9, losses: 5,
        rate: 0.003505233, duration: 4.763158,
    },
];

/// The keys of a link that has changed its state after one second with these probabilities.
pub(super) fn periods(good_to_bad: f64, bad_to_good: f64) -> String {
    let changes = good_to_bad + bad_to_good;
    let scale = changes / -libm::log1p(-changes);
    format!("mean_good = '{:.9}s', mean_bad = '{:.9}s'", scale / good_to_bad, scale / bad_to_good)
}

/// With π the shares of the link's two states, P their transitions, L the diagonal matrix of
/// losses, A = P L, k losses in a row and v = π (I − L) Aᵏ: wrong opinions per second = v1/η, their
/// mean duration = η (k + 1) − T + η v A (I − A)⁻¹ 1 / (v1).
#[test]
#[ignore = "long: run by .ci/all"]
fn timeout_with_bursts_of_loss() {
    let mut answers = AnswerTable::new("bursts");
    for (seed, row) in (5601..).zip(BURSTS) {
        let Case { good_to_bad, bad_to_good, loss_good, loss_bad, losses, rate, duration } = row;
        let timeout = f64::from(losses) + 0.5;
        let detector = timeout_detector(timeout);
        let latency = Constant(0.01);
        let bursts = format!(
            "network.bursts = {{ {}, loss_good = {loss_good:?}, loss_bad = {loss_bad:?} }}",
            periods(good_to_bad, bad_to_good)
        );
        let experiment = Experiment { seed, detector, latency, ..Experiment::default() };
        let sample = experiment.wrong_opinions(&bursts, timeout + 20.0, 300.0 / rate);
        answers.case(parameters!(good_to_bad, bad_to_good, loss_good, loss_bad, timeout));
        // After a wrong opinion on a bad link, another one is likely.
        sample.compare_by_run(&mut answers, rate, duration);
    }
    answers.close();
}
