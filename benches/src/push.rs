//! W1, push: every node sends a heartbeat per second to one monitor, which watches all nodes with a
//! timeout.

mod check;
mod on_desque;
mod on_heap;
mod workload;

use serde_json::Value;

use crate::comparison::{Baseline, Column, Figure, Scenario, Script, Size, Target, Workload};
use crate::plan::Plan;
use workload::Outcome;

/// All programs simulate the same time. It is shorter for large clusters, because slow programs
/// would not finish otherwise.
const SIZES: [Size; 3] = [
    Size { nodes: 1_000, seconds: 600, rounds: 3 },
    Size { nodes: 10_000, seconds: 600, rounds: 3 },
    Size { nodes: 100_000, seconds: 60, rounds: 3 },
];

const QUICK: [Size; 1] = [Size { nodes: 1_000, seconds: 600, rounds: 1 }];

pub const PUSH: Workload = Workload {
    title: "W1, push",
    unit: "heartbeat",
    sizes: &SIZES,
    quick: &QUICK,
    figures: &[
        Figure {
            head: "heartbeats",
            key: "heartbeats",
            hbsim: Some(Column::exactly("messages_sent_per_run")),
            decimals: 0,
        },
        Figure {
            head: "detections",
            key: "detections",
            hbsim: Some(Column::exactly("detected")),
            decimals: 0,
        },
        Figure {
            head: "mean detection (s)",
            key: "detection_mean_s",
            hbsim: Some(Column::exactly("detected_s_mean")),
            decimals: 3,
        },
        Figure {
            head: "false positives",
            key: "false_positives",
            hbsim: Some(Column::exactly("wrong_opinions_per_run")),
            decimals: 0,
        },
    ],
    expected: check::expected,
    hbsim: Scenario {
        file: "w1.toml",
        settings: |size| {
            vec![format!("faults.0.at={{ between = [\"0s\", \"{}s\"] }}", size.seconds)]
        },
    },
    peers: &[
        Baseline {
            name: "std BinaryHeap",
            verb: "w1-heap",
            run: |size| run(on_heap::run, size),
            largest: u32::MAX,
        },
        Baseline {
            name: "desque",
            verb: "w1-desque",
            run: |size| run(on_desque::run, size),
            largest: u32::MAX,
        },
        Baseline {
            name: "desque, integer clock",
            verb: "w1-desque-integers",
            run: |size| run(on_desque::run_on_integers, size),
            largest: u32::MAX,
        },
    ],
    python: Script { name: "SimPy", file: "peers/w1_simpy.py", largest: 100_000 },
    // The targets refer to desque with the clock of its examples.
    targets: &[
        Target::Faster { than: "desque", nodes: 1_000, times: 2.5 },
        Target::Faster { than: "desque", nodes: 10_000, times: 3.0 },
        Target::Faster { than: "desque", nodes: 100_000, times: 6.0 },
        Target::Faster { than: "SimPy", nodes: 1_000, times: 25.0 },
        Target::Faster { than: "SimPy", nodes: 10_000, times: 40.0 },
        Target::Growth { nodes: 100_000, times: 1.5 },
    ],
};

fn run(peer: fn(&Plan) -> Outcome, size: Size) -> Value {
    peer(&workload::plan(size)).figures()
}
