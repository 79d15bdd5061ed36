//! Packet loss: the cause `loss`.

use hbsim_engine::outcome::Cause::{Loss, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 13] = [
    Case {
        name: "three heartbeats are lost",
        scenario: r#"faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "3s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.501000001 13.001 corrected loss  9     3    0       0       0      -",
        ]),
    },
    Case {
        name: "three replies are lost",
        scenario: r#"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "degrade"
            links = { from = "n0", to = "m0" }
            loss = 1.0
            at = "9500ms"
            for = "3s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.500000001 13.002 corrected loss  9.001 3    0       0       0      -",
        ]),
    },
    Case {
        name: "three replies are lost, and the monitor is paused at the deadline",
        scenario: r#"
            cluster.nodes = 1
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "degrade"
            links = { from = "n0", to = "m0" }
            loss = 1.0
            at = "9500ms"
            for = "3s"
            [[faults]]
            kind = "pause"
            nodes = "m0"
            at = "12400ms"
            for = "200ms""#,
        wrong_opinions: Rows(&[
            // by of start end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.6  13.002 corrected loss  9.001 3    0       0       0      -",
        ]),
    },
    Case {
        name: "three replies are lost, and a peer is paused at the deadline",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "peers", direction = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "degrade"
            links = { from = "n0", to = "n1" }
            loss = 1.0
            at = "9600ms"
            for = "3s"
            [[faults]]
            kind = "pause"
            nodes = "n1"
            at = "12400ms"
            for = "200ms""#,
        wrong_opinions: Causes(&[("n0", Loss), ("n1", Loss)]),
    },
    Case {
        name: "two probes and one reply are lost",
        scenario: r#"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "degrade"
            links = { from = "m0", to = "n0" }
            loss = 1.0
            at = "9500ms"
            for = "2s"
            [[faults]]
            kind = "degrade"
            links = { from = "n0", to = "m0" }
            loss = 1.0
            at = "11500ms"
            for = "1s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.500000001 13.002 corrected loss  9.001 3    0       0       0      -",
        ]),
    },
    Case {
        name: "one of two observers receives no heartbeats",
        scenario: r#"
            topology = { kind = "peers", phase = "aligned" }
            [[faults]]
            kind = "degrade"
            links = { from = "n0", to = "n1" }
            loss = 1.0
            at = "9500ms"
            for = "3s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "n1   n0 12.501000001 13.001 corrected loss  9     3    0       0       0      -",
        ]),
    },
    Case {
        name: "all gossip from and to one node is lost",
        scenario: r#"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "9s" }]"#,
        wrong_opinions: Causes(&[("n0", Loss), ("n1", Loss), ("n2", Loss)]),
    },
    Case {
        name: "the pings between two members are lost",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned" }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "12s" }]"#,
        wrong_opinions: Causes(&[("n0", Loss), ("n1", Loss)]),
    },
    Case {
        name: "three heartbeats to a coordinator are lost, and it reports the node as dead",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "3s" }]"#,
        wrong_opinions: Rows(&[
            // by    of start        end    ending    cause heard lost blocked waiting unsent late
            "c-all-0 n0 12.501000001 13.001 corrected loss  9     3    0       0       0      -",
            "g0      n0 12.502000001 13.002 corrected relay -     0    0       0       0      -",
        ]),
    },
    Case {
        name: "all messages from and to the leader are lost",
        scenario: r#"
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [{ kind = "degrade", nodes = "leader", loss = 1.0, at = "10s", for = "3s" }]"#,
        wrong_opinions: Causes(&[("*", Loss), ("*", ReportedByOther)]),
    },
    Case {
        name: "one of two required channels loses everything",
        scenario: r#"
            cluster.nodes = 1
            network = { required_channels = 2, channels = [{ name = "one" }, { name = "two", loss = 1.0 }] }"#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause heard lost blocked waiting unsent late
            "m0   n0 3.500000001 30  run-ended loss  3     4    0       0       0      -",
        ]),
    },
    Case {
        name: "both channels lose three heartbeats",
        scenario: r#"
            cluster.nodes = 1
            network = { channels = [{ name = "one" }, { name = "two" }] }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "3s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.501000001 13.001 corrected loss  9     6    0       0       0      -",
        ]),
    },
    Case {
        name: "TCP sends a heartbeat four times in vain, and later ones wait for it",
        scenario: r#"
            cluster.nodes = 1
            network = { transport = "tcp", rto = "500ms" }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9900ms", for = "3s" }]"#,
        // Sent at 10 s, 10.5 s, 11 s, 12 s and 14 s. The heartbeats of 11 s and 12 s had to wait.
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.501000001 14.001 corrected loss  9     3    0       0       0      1.499999999",
        ]),
    },
];

#[test]
fn packet_loss() {
    check(&CASES);
}
