//! Several monitors: how often a quorum of them is wrong, and how long nodes are unmonitored until
//! a standby takes over.

use hbsim_base::units::Time;
use hbsim_engine::metrics::RunRecord;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, between, crash, runs, s, timeout_detector};

/// Seconds in which at least `quorum` monitors had declared the only node dead.
fn quorum_s(run: &RunRecord, quorum: u32) -> f64 {
    let wrong = run.outcome.wrong_opinions.iter();
    let mut steps: Vec<(Time, i32)> =
        wrong.flat_map(|wrong| [(wrong.start, 1), (wrong.end, -1)]).collect();
    steps.sort_unstable();
    let mut agreeing = 0;
    let mut since = Time::ZERO;
    let mut seconds = 0.0;
    for (time, step) in steps {
        if agreeing >= quorum as i32 {
            seconds += (time - since).seconds();
        }
        (agreeing, since) = (agreeing + step, time);
    }
    seconds
}

/// Compares the share of time in which at least `quorum` of several monitors are wrong.
fn compare_quorum(answers: &mut AnswerTable, experiment: &Experiment, quorum: u32, known: f64) {
    const HORIZON: f64 = 4000.0;
    let records = experiment.run(1, &runs(200, 20.0, HORIZON));
    answers.ratio("share of time with a quorum", known, &records, |run| {
        (quorum_s(run, quorum), HORIZON)
    });
}

/// monitors, quorum, share of time in which one monitor is wrong; share in which a quorum is
const PROBES: [(u32, u32, f64, f64); 4] =
    [(3, 2, 0.1, 0.028), (5, 3, 0.1, 0.00856), (5, 5, 0.3, 0.00243), (3, 3, 0.2, 0.008)];

/// Monitors that probe with their own phases are independent: the share of time is P(at least k of
/// m), a binomial probability.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_quorum_of_monitors_that_probe() {
    let mut answers = AnswerTable::new("monitors-probes");
    for (seed, &(monitors, quorum, each, known)) in (101..).zip(&PROBES) {
        // With a timeout of 1.5 intervals, one failed probe is enough half of the time, and
        // otherwise it takes two: q = (f + f²) / 2, where f is the probability that a probe or its
        // reply is lost.
        let failing = ((1.0f64 + 8.0 * each).sqrt() - 1.0) / 2.0;
        let loss = 1.0 - (1.0 - failing).sqrt();
        let topology = format!("kind = 'pull', monitors = {monitors}, quorum = {quorum}");
        let detector = timeout_detector(1.5);
        let latency = Constant(0.001);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        answers.case(parameters!(monitors, quorum, each));
        compare_quorum(&mut answers, &experiment, quorum, known);
    }
    answers.close();
}

/// timeout, loss, monitors, quorum; share of time in which a quorum is wrong
const HEARTBEATS: [(f64, f64, u32, u32, f64); 4] = [
    (1.5, 0.2, 3, 2, 0.054336),
    (2.5, 0.3, 3, 2, 0.01249482),
    (2.2, 0.3, 5, 3, 0.005110812),
    (3.9, 0.4, 3, 2, 0.002915644),
];

/// Monitors that receive the same heartbeats are not independent, because the time since the last
/// heartbeat was sent is the same for all. With n + r = T/η, n whole: r P(at least k of m, pⁿ⁺¹) +
/// (1 − r) P(at least k of m, pⁿ).
#[test]
#[ignore = "long: run by .ci/all"]
fn a_quorum_of_monitors_that_receive_heartbeats() {
    let mut answers = AnswerTable::new("monitors-heartbeats");
    for (seed, (timeout, loss, monitors, quorum, known)) in (201..).zip(HEARTBEATS) {
        let topology = format!("kind = 'centralized', monitors = {monitors}, quorum = {quorum}");
        let detector = timeout_detector(timeout);
        let latency = Constant(0.001);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        answers.case(parameters!(timeout, loss, monitors, quorum));
        compare_quorum(&mut answers, &experiment, quorum, known);
    }
    answers.close();
}

/// interval, takeover_timeout, election_delay, latency
const STANDBY: [(f64, f64, f64, f64); 4] =
    [(1.0, 3.0, 0.0, 0.01), (1.0, 3.0, 2.0, 0.05), (5.0, 10.0, 1.0, 0.1), (2.0, 2.0, 0.5, 0.0)];

/// Unmonitored time = L + takeover_timeout + election_delay − U, where U is the age of the active
/// monitor's last message at its crash.
#[test]
fn nodes_are_unmonitored_until_a_standby_takes_over() {
    const NODES: u32 = 3;
    let mut answers = AnswerTable::new("monitors-standby");
    for (seed, (interval, takeover_timeout, election_delay, latency)) in (901..).zip(STANDBY) {
        for kind in ["centralized", "pull"] {
            let topology = format!(
                "kind = '{kind}', monitors = 3, redundancy = 'standby', takeover_timeout = {}, \
                 election_delay = {}",
                s(takeover_timeout),
                s(election_delay)
            );
            let detector = timeout_detector(3.0 * interval);
            let experiment = Experiment {
                seed,
                interval,
                topology,
                detector,
                latency: Constant(latency),
                loss: 0.0,
            };
            let from = 10.0 * interval;
            let to = 14.0 * interval;
            let max = latency + takeover_timeout + election_delay;
            let lines =
                runs(2000, 0.0, to + max + 10.0 * interval) + &crash("m0", &between(from, to));
            let records = experiment.run(NODES, &lines);
            let times: Vec<f64> =
                records.iter().map(|run| run.unmonitored_s() / f64::from(NODES)).collect();
            answers.case(parameters!(kind, interval, takeover_timeout, election_delay, latency));
            answers.mean(
                "mean unmonitored time (s)",
                max - interval / 2.0,
                interval / 12f64.sqrt(),
                &times,
            );
            answers.bounds("unmonitored time (s)", (max - interval, max), &times);
        }
    }
    answers.close();
}
