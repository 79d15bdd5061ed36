//! Late heartbeats: the cause `latency`.

use hbsim_engine::outcome::Cause::{Latency, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 14] = [
    Case {
        name: "a heartbeat takes 5 s",
        scenario: r#"
            cluster.nodes = 1
            network.latency = { kind = "constant", value = "100ms" }
            faults = [{ kind = "degrade", nodes = "n0", latency_factor = 50.0, at = "9500ms" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end ending    cause   heard lost blocked waiting unsent late
            "m0   n0 12.600000001 15  corrected latency 9     0    0       0       0      2.399999999",
        ]),
    },
    Case {
        name: "the timeout is shorter than the interval",
        scenario: r#"
            duration = "3500ms"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "800ms" }"#,
        wrong_opinions: Rows(&[
            // by of start       end   ending    cause   heard lost blocked waiting unsent late
            "m0   n0 0.801000001 1.001 corrected latency 0     0    0       0       0      -",
            "m0   n0 1.801000001 2.001 corrected latency 1     0    0       0       0      -",
            "m0   n0 2.801000001 3.001 corrected latency 2     0    0       0       0      -",
        ]),
    },
    Case {
        name: "replies take longer than the probe timeout",
        scenario: r#"
            cluster.nodes = 1
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            network.latency = { kind = "constant", value = "10ms" }
            faults = [{ kind = "degrade", nodes = "n0", latency_factor = 30.0, at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end   ending    cause   heard lost blocked waiting unsent late
            "m0   n0 12.500000001 15.02 corrected latency 9.01  0    0       0       0      -",
        ]),
    },
    Case {
        name: "a node has a slow clock",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "peers", phase = "aligned" }
            faults = [{ kind = "clock", nodes = "n0", drift = -800000, at = "9500ms" }]"#,
        wrong_opinions: Causes(&[("n1", Latency)]),
    },
    Case {
        name: "gossip takes longer than the timeout",
        scenario: r#"
            warmup = "10s"
            cluster.nodes = 8
            topology = { kind = "gossip", fanout = 1 }
            detector = { kind = "timeout", timeout = "1200ms" }"#,
        wrong_opinions: Causes(&[("*", Latency)]),
    },
    Case {
        name: "acks take longer than the probe timeout",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned", suspicion_mult = 0, indirect_probes = 0, lifeguard = false }
            network.latency = { kind = "constant", value = "600ms" }"#,
        wrong_opinions: Causes(&[("n0", Latency), ("n1", Latency)]),
    },
    Case {
        name: "the timeout of a coordinator is shorter than the interval",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            detector = { kind = "timeout", timeout = "800ms" }"#,
        wrong_opinions: Causes(&[("c-all-0", Latency), ("g0", ReportedByOther)]),
    },
    Case {
        name: "the timeout of a leader is shorter than the interval",
        scenario: r#"
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "30ms" }"#,
        wrong_opinions: Causes(&[("*", Latency), ("*", ReportedByOther)]),
    },
    Case {
        name: "one of two required channels is late",
        scenario: r#"
            cluster.nodes = 1
            [network]
            required_channels = 2
            [[network.channels]]
            name = "late"
            latency = { kind = "constant", value = "5s" }
            [[network.channels]]
            name = "prompt""#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause   heard lost blocked waiting unsent late
            "m0   n0 3.500000001 5   corrected latency 3     0    0       0       0      1.499999999",
        ]),
    },
    Case {
        name: "the latency equals the cutoff",
        scenario: r#"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "3500ms", cutoff = "100ms" }
            network.latency = { kind = "constant", value = "100ms" }"#,
        wrong_opinions: Rows(&[]),
    },
    Case {
        name: "the latency exceeds the cutoff",
        scenario: r#"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "3500ms", cutoff = "200ms" }
            network.latency = { kind = "constant", value = "100ms" }
            faults = [{ kind = "degrade", nodes = "n0", latency_factor = 5.0, at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end  ending    cause   heard lost blocked waiting unsent late
            "m0   n0 12.600000001 15.1 corrected latency 9     0    0       0       0      -",
        ]),
    },
    Case {
        name: "replies arrive within the probe timeout, but after the cutoff",
        scenario: r#"
            cluster.nodes = 1
            topology = { kind = "pull", phase = "aligned", probe_timeout = "900ms" }
            detector = { kind = "timeout", timeout = "3500ms", cutoff = "200ms" }
            network.latency = { kind = "constant", value = "10ms" }
            faults = [{ kind = "degrade", nodes = "n0", latency_factor = 30.0, at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end   ending    cause   heard lost blocked waiting unsent late
            "m0   n0 12.520000001 15.02 corrected latency 9.01  0    0       0       0      -",
        ]),
    },
    Case {
        name: "the last hop of gossip takes longer than the cutoff",
        scenario: r#"
            cluster.nodes = 8
            topology = { kind = "gossip" }
            detector = { kind = "timeout", timeout = "4s", cutoff = "200ms" }
            network.latency = { kind = "constant", value = "100ms" }
            faults = [{ kind = "degrade", nodes = "all", latency_factor = 3.0, at = "9500ms", for = "8s" }]"#,
        wrong_opinions: Causes(&[("*", Latency)]),
    },
    Case {
        name: "one of two required channels is slower than the cutoff",
        scenario: r#"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "3500ms", cutoff = "200ms" }
            [network]
            required_channels = 2
            [[network.channels]]
            name = "slow"
            latency = { kind = "constant", value = "300ms" }
            [[network.channels]]
            name = "prompt""#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause   heard lost blocked waiting unsent late
            "m0   n0 3.500000001 30  run-ended latency 3     0    0       0       0      -",
        ]),
    },
];

#[test]
fn late_heartbeats() {
    check(&CASES);
}
