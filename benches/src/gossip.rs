//! W2, gossip: every node keeps a table of all heartbeat counters, sends it to three others each
//! second and uses it to watch all nodes.

mod check;
mod on_desque;
mod on_heap;
mod workload;

use crate::comparison::{Baseline, Column, Figure, Scenario, Script, Size, Target, Workload};

/// The large size takes a minute or two per program, so it runs only once.
const SIZES: [Size; 2] = [
    Size { nodes: 1_000, seconds: 120, rounds: 3 },
    Size { nodes: 10_000, seconds: 120, rounds: 1 },
];

const QUICK: [Size; 1] = [Size { nodes: 1_000, seconds: 120, rounds: 1 }];

/// With more nodes, a table of hbsim's default size no longer fits into UDP.
const MAX_NODES_OVER_UDP: u32 = 8_183;

/// What gossip needs for a cluster of this size.
pub fn transport(nodes: u32) -> Vec<String> {
    Vec::from_iter((nodes > MAX_NODES_OVER_UDP).then(|| "network.transport=tcp".to_owned()))
}

pub const GOSSIP: Workload = Workload {
    title: "W2, gossip",
    unit: "message",
    sizes: &SIZES,
    quick: &QUICK,
    figures: &[
        Figure {
            head: "messages",
            key: "messages",
            hbsim: Some(Column::exactly("messages_sent_per_run")),
            decimals: 0,
        },
        Figure { head: "detections", key: "detections", hbsim: None, decimals: 0 },
        Figure {
            head: "first detection (s)",
            key: "detection_first_s_mean",
            hbsim: Some(Column::exactly("detection_first_s_mean")),
            decimals: 3,
        },
        Figure {
            head: "detection by all (s)",
            key: "detection_all_s_mean",
            hbsim: Some(Column::exactly("detection_all_s_mean")),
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
    hbsim: Scenario { file: "w2.toml", settings: |size| transport(size.nodes) },
    peers: &[
        Baseline {
            name: "std BinaryHeap",
            verb: "w2-heap",
            run: |size| on_heap::run(&workload::plan(size)),
            largest: u32::MAX,
        },
        Baseline {
            name: "desque",
            verb: "w2-desque",
            run: |size| on_desque::run(&workload::plan(size)),
            largest: u32::MAX,
        },
        Baseline {
            name: "desque, vectorised merge",
            verb: "w2-desque-vectors",
            run: |size| on_desque::run_vectorised(&workload::plan(size)),
            largest: u32::MAX,
        },
    ],
    python: Script { name: "SimPy + NumPy", file: "peers/w2_simpy.py", largest: 1_000 },
    // The targets refer to desque with the plain merge.
    targets: &[
        Target::Faster { than: "SimPy + NumPy", nodes: 1_000, times: 15.0 },
        Target::Faster { than: "desque", nodes: 1_000, times: 3.0 },
    ],
};
