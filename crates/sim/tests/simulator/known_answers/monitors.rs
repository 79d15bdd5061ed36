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

#[derive(Clone, Copy)]
struct ProbeCase {
    monitors: u32,
    quorum: u32,
    /// The share of the time in which one monitor is wrong.
    each: f64,
    /// The share of the time in which a quorum is wrong.
    known: f64,
}

const PROBES: [ProbeCase; 4] = [
    ProbeCase { monitors: 3, quorum: 2, each: 0.1, known: 0.028 },
    ProbeCase { monitors: 5, quorum: 3, each: 0.1, known: 0.00856 },
    ProbeCase { monitors: 5, quorum: 5, each: 0.3, known: 0.00243 },
    ProbeCase { monitors: 3, quorum: 3, each: 0.2, known: 0.008 },
];

/// Monitors that probe with their own phases are independent: the share of time is P(at least k of
/// m), a binomial probability.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_quorum_of_monitors_that_probe() {
    let mut answers = AnswerTable::new("monitors-probes");
    for (seed, row) in (101..).zip(PROBES) {
        let ProbeCase { monitors, quorum, each, known } = row;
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

#[derive(Clone, Copy)]
struct HeartbeatCase {
    timeout: f64,
    loss: f64,
    monitors: u32,
    quorum: u32,
    /// The share of the time in which a quorum is wrong.
    known: f64,
}

const HEARTBEATS: [HeartbeatCase; 4] = [
    HeartbeatCase { timeout: 1.5, loss: 0.2, monitors: 3, quorum: 2, known: 0.054336 },
    HeartbeatCase { timeout: 2.5, loss: 0.3, monitors: 3, quorum: 2, known: 0.01249482 },
    HeartbeatCase { timeout: 2.2, loss: 0.3, monitors: 5, quorum: 3, known: 0.005110812 },
    HeartbeatCase { timeout: 3.9, loss: 0.4, monitors: 3, quorum: 2, known: 0.002915644 },
];

/// Monitors that receive the same heartbeats are not independent, because the time since the last
/// heartbeat was sent is the same for all. With n + r = T/η, n whole: r P(at least k of m, pⁿ⁺¹) +
/// (1 − r) P(at least k of m, pⁿ).
#[test]
#[ignore = "long: run by .ci/all"]
fn a_quorum_of_monitors_that_receive_heartbeats() {
    let mut answers = AnswerTable::new("monitors-heartbeats");
    for (seed, row) in (201..).zip(HEARTBEATS) {
        let HeartbeatCase { timeout, loss, monitors, quorum, known } = row;
        let topology = format!("kind = 'centralized', monitors = {monitors}, quorum = {quorum}");
        let detector = timeout_detector(timeout);
        let latency = Constant(0.001);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        answers.case(parameters!(timeout, loss, monitors, quorum));
        compare_quorum(&mut answers, &experiment, quorum, known);
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct StandbyCase {
    interval: f64,
    takeover_timeout: f64,
    election_delay: f64,
    latency: f64,
}

const STANDBY: [StandbyCase; 4] = [
    StandbyCase { interval: 1.0, takeover_timeout: 3.0, election_delay: 0.0, latency: 0.01 },
    StandbyCase { interval: 1.0, takeover_timeout: 3.0, election_delay: 2.0, latency: 0.05 },
    StandbyCase { interval: 5.0, takeover_timeout: 10.0, election_delay: 1.0, latency: 0.1 },
    StandbyCase { interval: 2.0, takeover_timeout: 2.0, election_delay: 0.5, latency: 0.0 },
];

/// Unmonitored time = L + takeover_timeout + election_delay − U, where U is the age of the active
/// monitor's last message at its crash.
#[test]
fn nodes_are_unmonitored_until_a_standby_takes_over() {
    const NODES: u32 = 3;
    let mut answers = AnswerTable::new("monitors-standby");
    for (seed, row) in (901..).zip(STANDBY) {
        let StandbyCase { interval, takeover_timeout, election_delay, latency } = row;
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
