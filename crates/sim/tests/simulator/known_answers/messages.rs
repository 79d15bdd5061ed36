//! Number of messages.

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{
    Experiment, crash, misses_detector, pull, push, push_acknowledged, push_aligned, runs, s,
};

/// The messages that are sent in `horizon` seconds after a warm-up.
fn sent(topology: String, nodes: u32, interval: f64, warmup: f64, horizon: f64) -> f64 {
    let detector = misses_detector(3);
    let latency = Constant(0.001);
    let experiment = Experiment { seed: 701, interval, topology, detector, latency, loss: 0.0 };
    experiment.run(nodes, &runs(1, warmup, horizon))[0].sent() as f64
}

/// nodes, interval
const CLUSTERS: [(u32, f64); 7] =
    [(1000, 0.5), (1000, 1.0), (100, 2.0), (100, 0.1), (500, 2.0), (500, 1.0), (128, 1.0)];

/// N/η messages per second if nodes send heartbeats, 2N/η if these are acknowledged or if nodes are
/// probed.
#[test]
fn messages_per_second() {
    let mut answers = AnswerTable::new("messages");
    for (nodes, interval) in CLUSTERS {
        for (design, topology, per_interval) in [
            ("heartbeats", push(), 1.0),
            ("acknowledged heartbeats", push_acknowledged(), 2.0),
            ("probes", pull(interval / 2.0), 2.0),
        ] {
            let horizon = 60.0 * interval;
            let simulated = sent(topology, nodes, interval, 10.0 * interval, horizon) / horizon;
            answers.case(parameters!(design, nodes, interval));
            answers.exact(
                "messages per second",
                per_interval * f64::from(nodes) / interval,
                simulated,
            );
        }
    }
    answers.close();
}

/// ⌈duration/η⌉ heartbeats of each node that starts at 0 s: a run ends before its last instant.
#[test]
fn heartbeats_until_the_end_of_a_run() {
    for (nodes, interval) in CLUSTERS {
        for (intervals, heartbeats) in [(60.0, 60.0), (60.25, 61.0), (60.999, 61.0)] {
            let simulated = sent(push_aligned(), nodes, interval, 0.0, intervals * interval);
            assert_eq!(
                simulated,
                f64::from(nodes) * heartbeats,
                "{}",
                parameters!(nodes, interval, intervals)
            );
        }
    }
}

/// At the end of the run no message is on its way.
#[test]
fn every_message_is_delivered_lost_blocked_or_dropped() {
    let capacity = "cluster.capacity = { per_message = '10ms', queue = 12 }\n";
    let topology = format!("{}, acknowledge = true", push_aligned());
    let detector = misses_detector(3);
    let latency = Constant(0.001);
    let experiment =
        Experiment { seed: 702, interval: 1.0, topology, detector, latency, loss: 0.2 };
    let crashes =
        crash("n1..n5", &s(5.0)) + "for = '3s'\n" + &crash("m0", &s(10.05)) + "for = '2s'";
    for run in experiment.run(20, &(runs(5, 0.0, 20.5) + capacity + &crashes)) {
        let traffic = &run.traffic;
        for (kind, name) in traffic.kinds.iter().enumerate() {
            let ends = [&traffic.delivered, &traffic.lost, &traffic.blocked, &traffic.dropped];
            let ended: u64 = ends.iter().map(|counts| counts[kind]).sum();
            assert_eq!(traffic.sent[kind], ended, "{name}: {traffic:?}");
        }
        let dropped: u64 = traffic.dropped.iter().sum();
        assert!(traffic.sent[0] > 0 && dropped > 0, "{traffic:?}");
    }
}
