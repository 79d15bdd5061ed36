//! The formula of `crates/sim/src/theory/wrong_opinions.rs`, which `hbsim explain` uses, against
//! simulations.

use hbsim_sim::scenario::Scenario;
use hbsim_sim::theory::wrong_opinions_per_pair_day;
use hbsim_test_support::runs::all_runs;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, Toml, Uniform};
use super::experiment::{Distribution, Experiment, runs, timeout_detector};
use super::wrong_opinions::count_and_seconds;

/// name; keys of `[topology]` and `[detector]`, loss, latency, more lines
type Row = (&'static str, &'static str, &'static str, f64, Distribution, &'static str);

const PUSH: &str = "kind = 'centralized'";
const PULL: &str = "kind = 'pull', probe_timeout = '300ms'";

/// One row for each thing that changes the formula, and some combinations.
const FREQUENT: [Row; 16] = [
    ("packet loss", PUSH, "kind = 'timeout', timeout = '2500ms'", 0.2, Constant(0.001), ""),
    ("latency", PUSH, "kind = 'timeout', timeout = '2s'", 0.1, Exponential(0.05), ""),
    (
        "overtaking heartbeats",
        PUSH,
        "kind = 'timeout', timeout = '2200ms'",
        0.1,
        Exponential(0.8),
        "",
    ),
    (
        "timeout since sent",
        PUSH,
        "kind = 'timeout', timeout = '2s', timestamp = 'sent'",
        0.1,
        Uniform(0.0, 1.9),
        "",
    ),
    ("ticks", PUSH, "kind = 'misses', misses = 2, count_by = 'ticks'", 0.2, Exponential(0.2), ""),
    (
        "periodic checks",
        PUSH,
        "kind = 'timeout', timeout = '2s', check = { every = '700ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "periodic checks, timeout since sent",
        PUSH,
        "kind = 'timeout', timeout = '2s', timestamp = 'sent', check = { every = '700ms' }",
        0.2,
        Uniform(0.0, 0.9),
        "",
    ),
    (
        "buckets",
        PUSH,
        "kind = 'misses', misses = 2, check = { bucket = '1500ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "timeout since noticed",
        PUSH,
        "kind = 'timeout', timeout = '1s', timestamp = 'noticed', check = { every = '800ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "confirmation",
        PUSH,
        "kind = 'timeout', timeout = '1s'",
        0.2,
        Exponential(0.05),
        "verdict.confirm_after = '1300ms'",
    ),
    (
        "bursts of loss",
        PUSH,
        "kind = 'timeout', timeout = '3s'",
        0.02,
        Exponential(0.1),
        "network.bursts = { mean_good = '15s', mean_bad = '1.9s', loss_bad = 0.9 }",
    ),
    (
        "quorum of two of three monitors",
        "kind = 'centralized', monitors = 3, quorum = 2",
        "kind = 'misses'",
        0.3,
        Constant(0.001),
        "",
    ),
    (
        "peers",
        "kind = 'peers', observers = 3",
        "kind = 'misses', misses = 2",
        0.2,
        Exponential(0.1),
        "",
    ),
    ("probes", PULL, "kind = 'misses', misses = 2", 0.1, Constant(0.1), ""),
    (
        "probes, three successes",
        PULL,
        "kind = 'misses', misses = 2",
        0.1,
        Uniform(0.0, 0.1),
        "verdict.successes = 3",
    ),
    (
        "probes with a margin",
        PULL,
        "kind = 'misses', misses = 1, margin = '600ms'",
        0.1,
        Uniform(0.0, 0.1),
        "",
    ),
];

fn calculated_per_second(scenario: &Scenario, case: &str) -> f64 {
    wrong_opinions_per_pair_day(scenario).unwrap_or_else(|| panic!("{case}: no formula")) / 86_400.0
}

#[test]
#[ignore = "long: run by .ci/all"]
fn frequent_wrong_opinions() {
    let mut answers = AnswerTable::new("theory");
    for (seed, (case, topology, detector, loss, latency, lines)) in
        (8101..).zip(FREQUENT.iter().copied())
    {
        let [topology, detector] = [topology, detector].map(str::to_owned);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        let scenario = experiment.scenario(10, &(runs(40, 100.0, 2000.0) + lines));
        let known = calculated_per_second(&scenario, case);
        answers.case(case);
        answers.ratio("wrong opinions per second", known, &all_runs(&scenario), count_and_seconds);
    }
    answers.close();
}

/// Compares a wrong opinion that is too rare to be simulated with a second formula.
fn compare_rare(
    answers: &mut AnswerTable,
    case: String,
    experiment: &Experiment,
    lines: &str,
    per_second: f64,
) {
    /// Latencies are represented by samples.
    const ERROR: f64 = 2e-3;
    let found = calculated_per_second(&experiment.scenario(1, lines), &case);
    answers.case(case);
    let limits = (found * (1.0 - ERROR), found * (1.0 + ERROR));
    answers.within("wrong opinions per second", per_second, found, limits, 0);
}

/// loss; wrong opinions per heartbeat received, see [`super::latency`]
const PACKET_LOSS: [(f64, f64); 4] =
    [(0.001, 5.005e-13), (0.01, 5.05e-9), (0.05, 3.28125e-6), (0.1, 5.5e-5)];

#[derive(Clone, Copy)]
struct BurstCase {
    good_to_bad: f64,
    bad_to_good: f64,
    loss_bad: f64,
    /// The heartbeats that are lost in a row.
    losses: u32,
}

const BURSTS: [BurstCase; 4] = [
    BurstCase { good_to_bad: 0.001, bad_to_good: 0.5, loss_bad: 0.3, losses: 6 },
    BurstCase { good_to_bad: 0.01, bad_to_good: 0.3, loss_bad: 0.05, losses: 6 },
    BurstCase { good_to_bad: 0.0001, bad_to_good: 0.9, loss_bad: 0.5, losses: 5 },
    BurstCase { good_to_bad: 0.05, bad_to_good: 0.5, loss_bad: 0.01, losses: 6 },
];

#[test]
fn rare_wrong_opinions() {
    let mut answers = AnswerTable::new("theory-rare");
    for (loss, per_heartbeat) in PACKET_LOSS {
        let latency = Toml("{ kind = 'log-normal', mean = '50ms', deviation = '20ms' }");
        let interval = 2.0;
        let detector = timeout_detector(10.0);
        let experiment = Experiment { interval, detector, latency, loss, ..Experiment::default() };
        compare_rare(
            &mut answers,
            parameters!(loss),
            &experiment,
            "",
            per_heartbeat * (1.0 - loss) / interval,
        );
    }
    for row in BURSTS {
        let BurstCase { good_to_bad, bad_to_good, loss_bad, losses } = row;
        let experiment = Experiment {
            detector: timeout_detector(f64::from(losses) + 0.5),
            ..Experiment::default()
        };
        let lines = format!(
            "network.bursts = {{ {}, loss_bad = {loss_bad:?} }}",
            super::bursts::periods(good_to_bad, bad_to_good)
        );
        let known = silence_in_bursts(good_to_bad, bad_to_good, loss_bad, losses);
        let case = parameters!(good_to_bad, bad_to_good, loss_bad, losses);
        compare_rare(&mut answers, case, &experiment, &lines, known);
    }
    answers.close();
}

/// The probability that a heartbeat arrives and the next `losses` are lost: the sum over all
/// sequences of good and bad states of the link. Good links lose nothing.
fn silence_in_bursts(good_to_bad: f64, bad_to_good: f64, loss_bad: f64, losses: u32) -> f64 {
    let bad = good_to_bad / (good_to_bad + bad_to_good);
    // The first heartbeat arrives on a good or a bad link. All later ones are lost, so the link is
    // bad.
    let first = (1.0 - bad) * good_to_bad + bad * (1.0 - loss_bad) * (1.0 - bad_to_good);
    first * loss_bad * libm::pow((1.0 - bad_to_good) * loss_bad, f64::from(losses - 1))
}
