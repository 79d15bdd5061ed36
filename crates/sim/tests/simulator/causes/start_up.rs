//! Missing first heartbeats: the cause `start-up`.

use hbsim_engine::outcome::Cause::{Latency, ReportedByOther, StartUp};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 7] = [
    Case {
        name: "the first heartbeat takes longer than the timeout",
        scenario: r#"
            cluster.nodes = 1
            network.latency = { kind = "constant", value = "5s" }"#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause    heard lost blocked waiting unsent late
            "m0   n0 3.500000001 5   corrected start-up -     0    0       0       0      1.499999999",
        ]),
    },
    Case {
        name: "the first heartbeat after a restart is on its way",
        scenario: r#"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "1500ms" }
            network.latency = { kind = "constant", value = "1s" }
            faults = [{ kind = "crash", nodes = "n0", at = "10500ms", for = "1500ms" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end ending    cause    heard lost blocked waiting unsent late
            "m0   n0 12.500000001 13  corrected start-up 10    0    0       0       0      0.499999999",
        ]),
    },
    Case {
        name: "no reply ever arrives in time",
        scenario: r#"
            cluster.nodes = 1
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            network.latency = { kind = "constant", value = "1s" }"#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause    heard lost blocked waiting unsent late
            "m0   n0 2.500000001 30  run-ended start-up -     0    0       0       0      -",
        ]),
    },
    Case {
        name: "the first heartbeats of peers are late",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "peers", phase = "aligned" }
            network.latency = { kind = "constant", value = "5s" }"#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause    heard lost blocked waiting unsent late
            "n1   n0 3.500000001 5   corrected start-up -     0    0       0       0      1.499999999",
            "n0   n1 3.500000001 5   corrected start-up -     0    0       0       0      1.499999999",
        ]),
    },
    Case {
        name: "no gossip has arrived yet",
        scenario: r#"
            duration = "4900ms"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            network.latency = { kind = "constant", value = "5s" }"#,
        wrong_opinions: Causes(&[("n0", StartUp), ("n1", StartUp), ("n2", StartUp)]),
    },
    Case {
        name: "the first heartbeat to a coordinator is late",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            network.latency = { kind = "constant", value = "5s" }"#,
        wrong_opinions: Causes(&[("c-all-0", StartUp), ("g0", ReportedByOther)]),
    },
    Case {
        name: "the first replies to a new leader take longer than its timeout",
        scenario: r#"
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "60ms" }
            network.latency = { kind = "constant", value = "40ms" }"#,
        // The leader has already received the votes of some members.
        wrong_opinions: Causes(&[("*", StartUp), ("*", Latency)]),
    },
];

#[test]
fn first_heartbeats() {
    check(&CASES);
}
