//! W3, SWIM-like: every node pings another node each second, and asks three helpers if no ack
//! arrives.

mod check;
mod on_desque;
mod on_heap;
mod workload;

use crate::comparison::{Baseline, Column, Figure, Scenario, Script, Size, Target, Workload};

const SIZES: [Size; 1] = [Size { nodes: 10_000, seconds: 120, rounds: 3 }];

const QUICK: [Size; 1] = [Size { nodes: 1_000, seconds: 120, rounds: 1 }];

pub const SWIM: Workload = Workload {
    title: "W3, SWIM-like",
    unit: "message",
    sizes: &SIZES,
    quick: &QUICK,
    figures: &[
        Figure {
            head: "messages",
            key: "messages",
            // hbsim runs the complete protocol, so its rare suspicions cause additional messages.
            hbsim: Some(Column { name: "messages_sent_per_run", slack: 0.03 }),
            decimals: 0,
        },
        Figure { head: "probes", key: "probes", hbsim: None, decimals: 0 },
        Figure { head: "indirect rounds", key: "indirect_rounds", hbsim: None, decimals: 0 },
        Figure { head: "suspicions", key: "suspicions", hbsim: None, decimals: 0 },
    ],
    expected: check::expected,
    // The workload has no gossip messages. With them, one suspicion would add a tenth to all
    // messages.
    hbsim: Scenario {
        file: "w3.toml",
        settings: |_| vec!["topology.gossip_interval=0s".to_owned()],
    },
    peers: &[
        Baseline {
            name: "std BinaryHeap",
            verb: "w3-heap",
            run: |size| on_heap::run(&workload::plan(size)),
            largest: u32::MAX,
        },
        Baseline {
            name: "desque",
            verb: "w3-desque",
            run: |size| on_desque::run(&workload::plan(size)),
            largest: u32::MAX,
        },
    ],
    python: Script { name: "SimPy", file: "peers/w3_simpy.py", largest: u32::MAX },
    targets: &[
        Target::Faster { than: "SimPy", nodes: 10_000, times: 35.0 },
        Target::Faster { than: "desque", nodes: 10_000, times: 2.2 },
    ],
};
