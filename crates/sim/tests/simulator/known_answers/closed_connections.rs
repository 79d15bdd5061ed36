//! Detection by closed connections: a process dies, its host closes the connections, and the
//! observer is told after one latency, or later if the message is lost and sent again.

use hbsim_test_support::runs::{first_run, read_with};

use super::answer_table::AnswerTable;
use super::experiment::Distribution::{Constant, Uniform};
use super::experiment::{Experiment, between, crash, detection_times, runs, s, timeout_detector};

const LATENCY: f64 = 0.01;
const TCP: &str =
    "network.transport = 'tcp'\nnetwork.rto = '100ms'\nnetwork.on_disconnect = 'suspect'\n";
const CLOSES_CONNECTIONS: &str = "connections = 'refused'\n";

/// The detection times of 8000 processes that crash on live hosts.
fn times(seed: u64, loss: f64, lines: &str) -> Vec<f64> {
    let latency = Constant(LATENCY);
    let detector = timeout_detector(30.0);
    let experiment =
        Experiment { seed, interval: 10.0, detector, latency, loss, ..Experiment::default() };
    let crashes = crash("each", &between(20.0, 60.0)) + CLOSES_CONNECTIONS;
    detection_times(&experiment.run(200, &(runs(40, 0.0, 120.0) + TCP + lines + &crashes)))
}

/// Retransmission timeouts double from the third one on, so k losses in a row cost 2ᵏ⁻¹ rto.
/// P(detection time = L) = 1 − p; mean detection time = L + rto p (1 − p) / (1 − 2p).
#[test]
fn a_closed_connection_is_detected_after_one_tcp_latency() {
    const RTO: f64 = 0.1;
    let mut answers = AnswerTable::new("closed-connections");
    for (seed, loss) in (1..).zip([0.0, 0.05, 0.2]) {
        let times = times(seed, loss, "");
        answers.case(parameters!(loss));
        let at_once = times.iter().filter(|time| **time < LATENCY + 1e-4).count();
        answers.share("share detected after one latency", 1.0 - loss, at_once, times.len());
        let extra = RTO * loss * (1.0 - loss) / (1.0 - 2.0 * loss);
        // The variance is finite only for a loss below a quarter.
        let squares = loss * (1.0 - loss) / (1.0 - 4.0 * loss);
        let sd = (RTO * RTO * squares - extra * extra).max(1e-18).sqrt();
        answers.mean("mean detection time (s)", LATENCY + extra, sd, &times);
    }
    answers.close();
}

#[test]
fn confirm_after_applies_to_closed_connections() {
    let times = times(4, 0.0, "verdict.confirm_after = '3s'\n");
    assert!(times.iter().all(|time| (time - 3.0 - LATENCY).abs() < 1e-9), "{times:?}");
}

#[test]
fn a_paused_monitor_detects_closed_connections_when_it_resumes() {
    let guard = "verdict.local_pause_guard = { over = '5s', hold = '20s' }\n";
    let partition = "[[faults]]\nkind = 'partition'\nisolate = 'n0'\nat = '32s'\n";
    for (verdict, fault, known) in [("", "", 5.0), ("", partition, 5.0), (guard, "", 25.0)] {
        let detector = timeout_detector(60.0);
        let latency = Constant(LATENCY);
        let experiment =
            Experiment { seed: 5, interval: 10.0, detector, latency, ..Experiment::default() };
        let pause = "[[faults]]\nkind = 'pause'\nnodes = 'm0'\nat = '25s'\nfor = '10s'\n";
        let crash = crash("n0", &s(30.0)) + CLOSES_CONNECTIONS;
        let lines = runs(1, 0.0, 120.0) + TCP + verdict + &crash + pause + fault;
        assert_eq!(detection_times(&experiment.run(4, &lines)), [known], "{verdict}{fault}");
    }
}

#[test]
fn heartbeats_sent_before_the_crash_do_not_revoke_it() {
    let detector = timeout_detector(10.0);
    let latency = Uniform(0.001, 0.9);
    let experiment =
        Experiment { seed: 6, interval: 0.1, detector, latency, ..Experiment::default() };
    let crashes = crash("each", &between(10.0, 20.0)) + CLOSES_CONNECTIONS;
    let times = detection_times(&experiment.run(100, &(runs(10, 0.0, 40.0) + TCP + &crashes)));
    assert!(times.iter().all(|time| *time <= 0.9), "{times:?}");
}

/// The coordinator reports every second, and is killed for 10 s. A message takes 1 ms.
#[test]
fn a_global_monitor_gives_up_a_coordinator_that_closes_its_uplink() {
    let scenario = "cluster.nodes = 3
        topology = { kind = 'hierarchical', groups = 1, silent_region = 'dead', phase = 'aligned' }
        detector = { kind = 'timeout', timeout = '3s' }
        network = { transport = 'tcp', on_disconnect = 'suspect' }
        faults = [{ kind = 'crash', nodes = 'c-0-0', connections = 'refused', at = '20500ms', \
            for = '10s' }]";
    for (change, given_up_s) in [
        ("seed=1", 20.501),
        ("network.on_disconnect=ignore", 23.001),
        ("faults.0.connections=time-out", 23.001),
    ] {
        let run = first_run(&read_with(scenario, &[change]));
        let (time, _) = run.outcome.first_false_positive.expect("the region is given up");
        assert!((time.seconds() - given_up_s).abs() < 1e-6, "{change}: {time}");
        assert_eq!((run.outcome.false_positives, run.outcome.stuck_down), (3, 0), "{change}");
    }
}
