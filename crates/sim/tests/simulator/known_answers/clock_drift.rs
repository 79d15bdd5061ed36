//! Clocks that run fast or slow. If a clock is fast by a share d, its second lasts 1 / (1 + d)
//! seconds.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, between, crash, detection_times, push_aligned, runs, s};

const TIMEOUT: f64 = 3.0;
const LATENCY: f64 = 0.01;

/// drift of the nodes' clocks and of the monitor's clock, in parts per million
const DRIFTS: [(i32, i32); 5] =
    [(0, 0), (100_000, 0), (0, -100_000), (-250_000, 300_000), (900_000, 200)];

fn clocks(nodes: i32, monitor: i32) -> String {
    let clock = |(nodes, drift)| match drift {
        0 => String::new(),
        _ => format!("[[faults]]\nkind = 'clock'\nnodes = '{nodes}'\nat = '0s'\ndrift = {drift}\n"),
    };
    [("all", nodes), ("m0", monitor)].map(clock).concat()
}

/// The length of a second of a clock with this drift.
fn second_of(drift: i32) -> f64 {
    1.0 / (1.0 + f64::from(drift) / 1e6)
}

/// Detection time = time of the last heartbeat + L + T / (1 + drift of the monitor) − time of the
/// crash.
#[test]
fn a_fast_clock_sends_more_heartbeats_and_a_slow_monitor_detects_later() {
    const CRASH: f64 = 1000.4;
    let nanos = |seconds: f64| (seconds * 1e9).round();
    let mut answers = AnswerTable::new("clock-drift");
    for (node_drift, monitor_drift) in DRIFTS {
        let topology = push_aligned();
        let latency = Constant(LATENCY);
        let experiment = Experiment { topology, latency, ..Experiment::default() };
        let lines =
            runs(1, 0.0, 1020.0) + &clocks(node_drift, monitor_drift) + &crash("n0", &s(CRASH));
        let records = experiment.run(1, &lines);
        let second = nanos(second_of(node_drift)) / 1e9;
        let heartbeats = (CRASH / second).floor();
        answers.case(parameters!(node_drift, monitor_drift));
        answers.exact("heartbeats", heartbeats + 1.0, records[0].traffic.sent[0] as f64);
        // The monitor acts one nanosecond after the deadline.
        let timeout = nanos(TIMEOUT * second_of(monitor_drift)) + 1.0;
        let known = nanos(heartbeats * second + LATENCY - CRASH) + timeout;
        answers.exact("detection time (ns)", known, nanos(detection_times(&records)[0]));
    }
    answers.close();
}

/// Mean detection time = T / (1 + drift of the monitor) + L − η / (1 + drift of the node) / 2.
#[test]
fn mean_detection_time() {
    let mut answers = AnswerTable::new("clock-drift-detection");
    for (seed, (node_drift, monitor_drift)) in (6001..).zip(DRIFTS) {
        let experiment = Experiment { seed, latency: Constant(LATENCY), ..Experiment::default() };
        let interval = second_of(node_drift);
        let crashes = crash("each", &between(10.0, 10.0 + 4.0 * interval));
        let lines = runs(10, 0.0, 30.0) + &clocks(node_drift, monitor_drift) + &crashes;
        let times = detection_times(&experiment.run(1000, &lines));
        answers.case(parameters!(node_drift, monitor_drift));
        let known = TIMEOUT * second_of(monitor_drift) + LATENCY - interval / 2.0;
        answers.mean("mean detection time (s)", known, interval / 12f64.sqrt(), &times);
    }
    answers.close();
}
