//! How often an observer wrongly considers a node dead, for one setting at a time. The known rates
//! were calculated numerically, as the probability that all heartbeats within a timeout are lost or
//! late.

use hbsim_test_support::runs::all_runs;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, Uniform};
use super::experiment::{Distribution, Experiment, runs};
use super::wrong_opinions::count_and_seconds;

/// name, wrong opinions per second; keys of `[topology]` and `[detector]`, loss, latency, more lines
type Row = (&'static str, f64, &'static str, &'static str, f64, Distribution, &'static str);

const PUSH: &str = "kind = 'centralized'";
const PULL: &str = "kind = 'pull', probe_timeout = '300ms'";

/// One row for each thing that changes the rate, and some combinations.
const FREQUENT: [Row; 16] = [
    ("packet loss", 0.032, PUSH, "kind = 'timeout', timeout = '2500ms'", 0.2, Constant(0.001), ""),
    ("latency", 0.049_464_32, PUSH, "kind = 'timeout', timeout = '2s'", 0.1, Exponential(0.05), ""),
    (
        "overtaking heartbeats",
        0.087_980_22,
        PUSH,
        "kind = 'timeout', timeout = '2200ms'",
        0.1,
        Exponential(0.8),
        "",
    ),
    (
        "timeout since sent",
        0.473_684_2,
        PUSH,
        "kind = 'timeout', timeout = '2s', timestamp = 'sent'",
        0.1,
        Uniform(0.0, 1.9),
        "",
    ),
    (
        "ticks",
        0.042_401_45,
        PUSH,
        "kind = 'misses', misses = 2, count_by = 'ticks'",
        0.2,
        Exponential(0.2),
        "",
    ),
    (
        "periodic checks",
        0.036_709_71,
        PUSH,
        "kind = 'timeout', timeout = '2s', check = { every = '700ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "periodic checks, timeout since sent",
        0.110_261_5,
        PUSH,
        "kind = 'timeout', timeout = '2s', timestamp = 'sent', check = { every = '700ms' }",
        0.2,
        Uniform(0.0, 0.9),
        "",
    ),
    (
        "buckets",
        0.025_768_28,
        PUSH,
        "kind = 'misses', misses = 2, check = { bucket = '1500ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "timeout since noticed",
        0.095_984_09,
        PUSH,
        "kind = 'timeout', timeout = '1s', timestamp = 'noticed', check = { every = '800ms' }",
        0.2,
        Exponential(0.05),
        "",
    ),
    (
        "confirmation",
        0.032_158_5,
        PUSH,
        "kind = 'timeout', timeout = '1s'",
        0.2,
        Exponential(0.05),
        "verdict.confirm_after = '1300ms'",
    ),
    (
        "bursts of loss",
        0.020_118_02,
        PUSH,
        "kind = 'timeout', timeout = '3s'",
        0.02,
        Exponential(0.1),
        "network.bursts = { mean_good = '15s', mean_bad = '1.9s', loss_bad = 0.9 }",
    ),
    (
        "quorum of two of three monitors",
        0.0189,
        "kind = 'centralized', monitors = 3, quorum = 2",
        "kind = 'misses'",
        0.3,
        Constant(0.001),
        "",
    ),
    (
        "peers",
        0.095_948_73,
        "kind = 'peers', observers = 3",
        "kind = 'misses', misses = 2",
        0.2,
        Exponential(0.1),
        "",
    ),
    ("probes", 0.029_241, PULL, "kind = 'misses', misses = 2", 0.1, Constant(0.1), ""),
    (
        "probes, three successes",
        0.026_592_64,
        PULL,
        "kind = 'misses', misses = 2",
        0.1,
        Uniform(0.0, 0.1),
        "verdict.successes = 3",
    ),
    (
        "probes with a margin",
        0.1539,
        PULL,
        "kind = 'misses', misses = 1, margin = '600ms'",
        0.1,
        Uniform(0.0, 0.1),
        "",
    ),
];

#[test]
#[ignore = "long: run by .ci/all"]
fn frequent_wrong_opinions() {
    let mut answers = AnswerTable::new("mistake-rates");
    for (seed, (case, known, topology, detector, loss, latency, lines)) in
        (8101..).zip(FREQUENT.iter().copied())
    {
        let [topology, detector] = [topology, detector].map(str::to_owned);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        let scenario = experiment.scenario(10, &(runs(40, 100.0, 2000.0) + lines));
        answers.case(case);
        answers.ratio("wrong opinions per second", known, &all_runs(&scenario), count_and_seconds);
    }
    answers.close();
}
