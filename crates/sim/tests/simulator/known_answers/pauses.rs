//! Pauses of nodes and of the monitor.

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::Cause;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Exponential, LogNormal, Toml, Uniform};
use super::experiment::{Distribution, Experiment, between, push, runs, s, timeout_detector};
use super::wrong_opinions::corrected_durations;

/// Heartbeats to one monitor, each node with its own phase.
fn heartbeats(seed: u64, interval: f64, timeout: f64, more: &str) -> Experiment {
    let topology = format!("{}{more}", push());
    let detector = timeout_detector(timeout);
    Experiment { seed, interval, topology, detector, latency: Constant(0.01), loss: 0.0 }
}

/// `[[faults]]`: these nodes are paused. More keys may follow.
fn paused_nodes(nodes: &str, length: Distribution) -> String {
    format!("[[faults]]\nkind = 'pause'\nnodes = '{nodes}'\nfor = {length}\n")
}

#[derive(Clone, Copy)]
struct SingleCase {
    interval: f64,
    timeout: f64,
    pause: Distribution,
    /// The share of the pauses that cause a wrong opinion, and its mean duration, if missed
    /// heartbeats are skipped.
    skipped: (f64, f64),
    /// That share and that duration if a heartbeat is sent on resume.
    sent_on_resume: (f64, f64),
    replications: u32,
    /// The seconds until all pauses are over.
    rest: f64,
}

#[rustfmt::skip]
const SINGLE: [SingleCase; 8] = [
    SingleCase {
        interval: 1.0, timeout: 3.0, pause: Constant(2.5),
        skipped: (0.5, 1.0), sent_on_resume: (0.5, 0.25),
        replications: 40, rest: 5.0,
    },
    SingleCase {
        interval: 1.0, timeout: 3.0, pause: Exponential(1.0),
        skipped: (0.08554821, 1.581977), sent_on_resume: (0.08554821, 1.0),
        replications: 50, rest: 20.0,
    },
    SingleCase {
        interval: 1.0, timeout: 2.5, pause: Exponential(0.5),
        skipped: (0.05850982, 0.6565176), sent_on_resume: (0.02152456, 0.5),
        replications: 100, rest: 10.0,
    },
    SingleCase {
        interval: 1.0, timeout: 2.5, pause: Uniform(0.0, 4.0),
        skipped: (0.625, 1.3), sent_on_resume: (0.5, 1.020833),
        replications: 40, rest: 6.0,
    },
    SingleCase {
        interval: 2.0, timeout: 6.0, pause: Exponential(2.0),
        skipped: (0.08554821, 3.163953), sent_on_resume: (0.08554821, 2.0),
        replications: 50, rest: 40.0,
    },
    SingleCase {
        interval: 1.0, timeout: 3.0, pause: LogNormal(0.5, 1.0),
        skipped: (0.02940359, 2.635907), sent_on_resume: (0.02940359, 2.075651),
        replications: 100, rest: 60.0,
    },
    SingleCase {
        interval: 2.0, timeout: 10.0, pause: LogNormal(1.0, 3.0),
        skipped: (0.01378457, 9.967168), sent_on_resume: (0.01378457, 8.904656),
        replications: 40, rest: 200.0,
    },
    // The mean duration has a heavy tail and is not compared.
    SingleCase {
        interval: 1.0, timeout: 6.0, pause: PARETO,
        skipped: (0.01426756, f64::NAN), sent_on_resume: (0.01426756, f64::NAN),
        replications: 100, rest: 20.0,
    },
];
const PARETO: Distribution = Toml("{ kind = 'pareto', scale = '1s', shape = 2.5 }");

/// With e(x) = E max(0, X − x) for a pause X that starts at a random time: if a heartbeat is sent
/// on resume, the share is P = (e(T − η) − e(T)) / η and the duration ∫ e(y) dy / ηP, with y from T
/// − η to T. With `catch_up = "none"`, η ⌊T/η⌋ replaces T in P. With m = ⌊T/η⌋ and Y = U + X, the
/// duration is ((η (m + 1) − T) P(Y > mη) + η Σ P(Y > cη)) / P over c > m.
#[test]
#[ignore = "long: run by .ci/all"]
fn single_pauses_of_nodes() {
    const NODES: u32 = 1000;
    let mut answers = AnswerTable::new("pauses");
    for (seed, row) in (5101..).zip(SINGLE) {
        let SingleCase { interval, timeout, pause, skipped, sent_on_resume, replications, rest } =
            row;
        for (catch_up, (share, duration)) in
            [("none", skipped), ("one", sent_on_resume), ("all", sent_on_resume)]
        {
            let from = 10.0 * interval;
            let to = 14.0 * interval;
            let lines = runs(replications, 0.0, to + rest + timeout)
                + &paused_nodes("each", pause)
                + &format!("at = {}", between(from, to));
            let experiment =
                heartbeats(seed, interval, timeout, &format!(", catch_up = '{catch_up}'"));
            let records = experiment.run(NODES, &lines);
            let wrong = records.iter().flat_map(|run| &run.outcome.wrong_opinions);
            assert!(wrong.clone().all(|wrong| wrong.cause == Cause::Pause), "another cause");
            let pauses = (NODES * replications) as usize;
            answers.case(parameters!(interval, timeout, pause, catch_up));
            answers.share("share of pauses with a wrong opinion", share, wrong.count(), pauses);
            if !duration.is_nan() {
                let durations: Vec<f64> = records.iter().flat_map(corrected_durations).collect();
                answers.sample_mean("duration (s)", duration, &durations);
            }
        }
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct RandomCase {
    interval: f64,
    timeout: f64,
    /// The mean duration of a pause.
    pause: f64,
    /// The mean time until the next pause.
    mtbf: f64,
    /// The seconds of each run.
    horizon: f64,
}

const RANDOM: [RandomCase; 3] = [
    RandomCase { interval: 1.0, timeout: 2.0, pause: 0.5, mtbf: 5.0, horizon: 1500.0 },
    RandomCase { interval: 1.0, timeout: 3.0, pause: 1.0, mtbf: 60.0, horizon: 2500.0 },
    RandomCase { interval: 2.0, timeout: 6.0, pause: 2.0, mtbf: 120.0, horizon: 5000.0 },
];

/// Exponential pauses with mean g, and running times with mean m.
///
/// At a scheduled time the node is paused with probability π = g / (m + g). If it runs, the last
/// heartbeat before a pause that begins x later has the age x. If it is paused, it resumes w later,
/// sends, and the age is x − w. In both cases it must be running until then, or again: r(x) = (1 −
/// π) + π exp(−x (1/m + 1/g)). A pause after a heartbeat of age a causes a wrong opinion with
/// probability exp(−(T − a) / g), which lasts g on average.
#[test]
fn random_pauses_of_nodes() {
    const STEPS: u32 = 2000;
    let mut answers = AnswerTable::new("pauses-random");
    for (seed, row) in (5201..).zip(RANDOM) {
        let RandomCase { interval, timeout, pause, mtbf, horizon } = row;
        let paused = pause / (mtbf + pause);
        let probability = |x: f64| {
            let unchanged = libm::exp(-x / mtbf - x / pause);
            let running = (1.0 - paused) + paused * unchanged;
            let twice = libm::exp(-2.0 * x / pause);
            let resumed = (1.0 - paused) / 2.0 * (1.0 - twice)
                + paused / pause * (twice - unchanged) / (1.0 / mtbf - 1.0 / pause);
            libm::exp((x - timeout) / pause) * ((1.0 - paused) * running + paused * resumed)
        };
        let at = |step: u32| probability((f64::from(step) + 0.5) / f64::from(STEPS) * interval);
        let rate = (0..STEPS).map(at).sum::<f64>() / f64::from(STEPS) / mtbf;

        let faults = paused_nodes("each", Exponential(pause)) + &format!("mtbf = {}", s(mtbf));
        let lines = runs(40, 10.0 * mtbf, horizon) + &faults;
        let records = heartbeats(seed, interval, timeout, "").run(50, &lines);
        answers.case(parameters!(interval, timeout, pause, mtbf));
        let count: u64 = records.iter().map(|run| run.outcome.wrong_opinions_total()).sum();
        let seconds: f64 = records.iter().map(RunRecord::pair_s).sum();
        answers.rate("wrong opinions per second", rate, count as f64 / seconds, count as usize);
        let parts = |run: &RunRecord| (run.wrong_s(), run.pair_s());
        answers.ratio("share of time with a wrong opinion", rate * pause, &records, parts);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct MonitorCase {
    nodes: u32,
    interval: f64,
    timeout: f64,
    pause: f64,
    /// The nodes that the monitor suspects when it resumes.
    suspected: f64,
}

const MONITOR: [MonitorCase; 4] = [
    MonitorCase { nodes: 100, interval: 1.0, timeout: 3.0, pause: 2.5, suspected: 50.0 },
    MonitorCase { nodes: 100, interval: 1.0, timeout: 3.0, pause: 3.5, suspected: 100.0 },
    MonitorCase { nodes: 1000, interval: 2.0, timeout: 6.0, pause: 5.0, suspected: 500.0 },
    MonitorCase { nodes: 50, interval: 1.0, timeout: 3.0, pause: 1.9, suspected: 0.0 },
];

/// If timers come first when the monitor resumes after X, it suspects N (X + η − T) / η of N nodes,
/// at least none and at most all, until it reads the waiting messages. If messages come first, or
/// if `local_pause_guard` is shorter than the pause, it suspects none.
#[test]
fn pauses_of_the_monitor() {
    let mut answers = AnswerTable::new("pauses-monitor");
    for (seed, row) in (5301..).zip(MONITOR) {
        let MonitorCase { nodes, interval, timeout, pause, suspected: known } = row;
        let suspected = |on_resume: &str, guard: &str| -> Vec<f64> {
            let from = 4.0 * interval + timeout;
            let to = from + 4.0 * interval;
            let lines = runs(40, 0.0, to + pause + 2.0 * timeout)
                + &format!("verdict.local_pause_guard = {guard}\n")
                + &paused_nodes("m0", Constant(pause))
                + &format!("on_resume = '{on_resume}'\nat = {}", between(from, to));
            let records = heartbeats(seed, interval, timeout, "").run(nodes, &lines);
            let mut wrong = records.iter().flat_map(|run| &run.outcome.wrong_opinions);
            assert!(
                wrong.all(|wrong| wrong.cause == Cause::ObserverPause && wrong.start == wrong.end),
                "a suspicion has another cause, or does not end when the monitor reads its messages"
            );
            records.iter().map(|run| run.outcome.wrong_opinions_total() as f64).collect()
        };
        let found = suspected("timers", "'off'");
        let share = known / f64::from(nodes);
        let sd = (f64::from(nodes) * share * (1.0 - share)).sqrt();
        answers.case(parameters!(nodes, interval, timeout, pause));
        answers.mean("suspected nodes", known, sd, &found);
        let none = vec![0.0; found.len()];
        assert_eq!(suspected("messages", "'off'"), none, "messages first");
        assert_eq!(suspected("timers", &s(pause / 2.0)), none, "a guard shorter than the pause");
        assert_eq!(suspected("timers", &s(pause)), found, "a guard as long as the pause");
    }
    answers.close();
}
