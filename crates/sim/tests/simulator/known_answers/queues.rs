//! A monitor that needs time for each heartbeat.

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::{WrongOpinion, WrongOpinionEnd};

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, push, push_aligned, runs, s, timeout_detector};

/// An experiment, and the line that gives its machines a capacity.
struct Queue {
    experiment: Experiment,
    capacity: String,
}

impl Queue {
    fn run(&self, nodes: u32, lines: &str) -> Vec<RunRecord> {
        self.experiment.run(nodes, &format!("{}\n{lines}", self.capacity))
    }
}

/// Heartbeats to a monitor that needs `service` seconds for each.
fn queue(seed: u64, topology: &str, service: f64, queue: u32) -> Queue {
    let capacity =
        format!("cluster.capacity = {{ per_message = {}, queue = {queue} }}", s(service));
    let topology = topology.to_owned();
    let detector = timeout_detector(1.9);
    let latency = Constant(0.001);
    Queue {
        experiment: Experiment { seed, interval: 1.0, topology, detector, latency, loss: 0.0 },
        capacity,
    }
}

/// The mean wait of a run in service times, and the share of heartbeats that wait.
fn waits(run: &RunRecord, service: f64) -> (f64, f64) {
    let waiting = run.waiting();
    let handled = waiting.handled as f64;
    (waiting.total_nanos as f64 / 1e9 / service / handled, waiting.waited as f64 / handled)
}

fn share_dropped(run: &RunRecord) -> f64 {
    run.traffic.dropped[0] as f64 / run.sent() as f64
}

#[derive(Clone, Copy)]
struct Case {
    nodes: u32,
    /// The heartbeats that the monitor can handle in an interval.
    capacity: f64,
    /// The mean wait in service times: its mean and its standard deviation over all phases.
    wait: (f64, f64),
    /// The share of the heartbeats that wait: its mean and its standard deviation.
    share: (f64, f64),
}

#[rustfmt::skip]
const WAITS: [Case; 7] = [
    Case {
        nodes: 10, capacity: 20.0,
        wait: (0.3588633, 0.2474101), share: (0.45, 0.1504601),
    },
    Case {
        nodes: 50, capacity: 100.0,
        wait: (0.4634612, 0.1821649), share: (0.49, 0.07030588),
    },
    Case {
        nodes: 50, capacity: 62.5,
        wait: (1.454438, 0.6047609), share: (0.784, 0.05585132),
    },
    Case {
        nodes: 100, capacity: 111.111,
        wait: (2.830974, 1.073185), share: (0.8910009, 0.0298525),
    },
    Case {
        nodes: 100, capacity: 125.0,
        wait: (1.657025, 0.6124918), share: (0.792, 0.0399985),
    },
    Case {
        nodes: 480, capacity: 500.0,
        wait: (7.220675, 2.468276), share: (0.958, 0.008787803),
    },
    Case {
        nodes: 450, capacity: 500.0,
        wait: (3.820532, 1.150489), share: (0.898, 0.01399798),
    },
];

/// Each of N nodes sends once per interval, with its own phase, and the monitor can handle C
/// heartbeats in an interval. The share that waits is (N − 1) / C. The mean wait is that of the
/// nD/D/1 queue, which follows from the ballot theorem.
#[test]
#[ignore = "long: run by .ci/all"]
fn heartbeats_with_random_phases_wait() {
    let mut answers = AnswerTable::new("queues");
    for (seed, row) in (201..).zip(WAITS) {
        let Case { nodes, capacity, wait, share } = row;
        // The phases are the same during a run.
        let replications = if nodes < 200 { 500 } else { 150 };
        let records = queue(seed, &push(), 1.0 / capacity, 100_000)
            .run(nodes, &runs(replications, 5.0, 20.0));
        let (waits, shares): (Vec<f64>, Vec<f64>) =
            records.iter().map(|run| waits(run, 1.0 / capacity)).unzip();
        answers.case(parameters!(nodes, capacity));
        answers.mean("mean wait (service times)", wait.0, wait.1, &waits);
        answers.mean("share of heartbeats that wait", share.0, share.1, &shares);
    }
    answers.close();
}

/// Mean wait = (N − 1)/2 service times, maximum N − 1, share that waits = (N − 1)/N.
#[test]
fn heartbeats_that_arrive_together_wait() {
    let mut answers = AnswerTable::new("queues-aligned");
    for (seed, Case { nodes, capacity, .. }) in (301..).zip(WAITS) {
        let service = (1e9 / capacity).round() / 1e9;
        let run = queue(seed, &push_aligned(), service, 100_000)
            .run(nodes, &runs(1, 0.0, 5.99))
            .remove(0);
        let (mean, share) = waits(&run, service);
        let others = f64::from(nodes) - 1.0;
        answers.case(parameters!(nodes, capacity));
        answers.exact("mean wait (service times)", others / 2.0, mean);
        answers.exact("share of heartbeats that wait", others / f64::from(nodes), share);
        answers.exact(
            "max wait (service times)",
            others,
            run.waiting().longest.seconds() / service,
        );
    }
    answers.close();
}

/// nodes, heartbeats that the monitor can handle in an interval, size of the queue
const OVERLOAD: [(u32, u32, u32); 5] =
    [(100, 80, 40), (120, 100, 40), (60, 40, 30), (200, 100, 20), (110, 100, 50)];

/// With N nodes and C < N heartbeats that can be handled in an interval: dropped share = 1 − C/N.
/// The same N − C nodes lose all of their heartbeats, because they always arrive when the queue is
/// full.
#[test]
fn an_overloaded_monitor_drops_heartbeats_of_the_same_nodes() {
    /// Seconds until the same nodes lose their heartbeats.
    const SETTLED: f64 = 60.0;
    let mut answers = AnswerTable::new("queues-overload");
    for (seed, (nodes, capacity, queue_size)) in (501..).zip(OVERLOAD) {
        let experiment = queue(seed, &push(), 1.0 / f64::from(capacity), queue_size);
        answers.case(parameters!(nodes, capacity, queue_size));
        let known = 1.0 - f64::from(capacity) / f64::from(nodes);
        let records = experiment.run(nodes, &runs(20, SETTLED, 40.0));
        let shares: Vec<f64> = records.iter().map(share_dropped).collect();
        // One heartbeat more or less at the ends.
        let allowed = 1.0 / records[0].sent() as f64;
        assert!(shares.iter().all(|share| (share - known).abs() < 1.01 * allowed), "{shares:?}");
        answers.within(
            "share of dropped heartbeats",
            known,
            shares[0],
            (known - allowed, known + allowed),
            20,
        );
        for run in experiment.run(nodes, &runs(20, 0.0, SETTLED + 40.0)) {
            let (permanent, corrected): (Vec<WrongOpinion>, Vec<WrongOpinion>) = run
                .outcome
                .wrong_opinions
                .iter()
                .partition(|wrong| wrong.ending == WrongOpinionEnd::RunEnded);
            assert_eq!(
                permanent.len() as u32,
                nodes - capacity,
                "nodes that are marked down permanently"
            );
            assert!(permanent.iter().all(|wrong| wrong.start.seconds() < SETTLED), "{permanent:?}");
            assert!(corrected.iter().all(|wrong| wrong.end.seconds() < SETTLED), "{corrected:?}");
        }
    }
    answers.close();
}

/// milliseconds per heartbeat, interval
const SATURATION: [(f64, f64); 4] = [(1.0, 1.0), (0.5, 1.0), (1.0, 0.5), (2.0, 5.0)];

/// A monitor is saturated by interval / time per heartbeat nodes: none of their heartbeats is
/// dropped, and 1/11 with a tenth more nodes.
#[test]
fn number_of_nodes_that_saturates_a_monitor() {
    let mut answers = AnswerTable::new("queues-saturation");
    for (seed, (per_message_ms, interval)) in (601..).zip(SATURATION) {
        let saturating = (1000.0 * interval / per_message_ms).round() as u32;
        let service = per_message_ms / 1000.0;
        let mut monitor = queue(seed, &push(), service, saturating / 10);
        monitor.experiment.interval = interval;
        for (nodes, known) in [(saturating, 0.0), (saturating + saturating / 10, 1.0 / 11.0)] {
            let run = monitor.run(nodes, &runs(1, 20.0 * interval, 20.0 * interval)).remove(0);
            let share = share_dropped(&run);
            let allowed = 1.0 / run.sent() as f64;
            answers.case(parameters!(per_message_ms, interval, nodes));
            let limits = (share - allowed, share + allowed);
            answers.within(
                "share of dropped heartbeats",
                known,
                share,
                limits,
                run.sent() as usize,
            );
        }
    }
    answers.close();
}
