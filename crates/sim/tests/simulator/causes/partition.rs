//! Partitions: the cause `partition`.

use hbsim_engine::outcome::Cause::{Partition, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 11] = [
    Case {
        name: "a partition of 5 s",
        scenario: r#"faults = [{ kind = "partition", isolate = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause     heard lost blocked waiting unsent late
            "m0   n0 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
        ]),
    },
    Case {
        name: "a partition that exists only while a heartbeat is on its way",
        scenario: r#"
            cluster.nodes = 1
            detector = { kind = "timeout", timeout = "1500ms" }
            network.latency = { kind = "constant", value = "600ms" }
            faults = [{ kind = "partition", isolate = "n0", at = "10500ms", for = "200ms" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end  ending    cause     heard lost blocked waiting unsent late
            "m0   n0 11.100000001 11.6 corrected partition 9     0    1       0       0      0.499999999",
        ]),
    },
    Case {
        name: "a partition that blocks only incoming messages does not affect heartbeats",
        scenario: r#"
            [[faults]]
            kind = "partition"
            isolate = "n0"
            direction = "in"
            at = "9500ms"
            for = "5s""#,
        wrong_opinions: Rows(&[]),
    },
    Case {
        name: "a partition that blocks only incoming messages blocks probes",
        scenario: r#"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "partition"
            isolate = "n0"
            direction = "in"
            at = "9500ms"
            for = "5s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause     heard lost blocked waiting unsent late
            "m0   n0 12.500000001 15.002 corrected partition 9.001 0    3       0       0      -",
        ]),
    },
    Case {
        name: "both sides of a partition are wrong about each other",
        scenario: r#"
            topology = { kind = "peers", phase = "aligned" }
            faults = [{ kind = "partition", groups = ["n0", "n1..n2"], at = "9500ms", for = "5s" }]"#,
        // Three heartbeats of the subject are blocked. The messages of the observer do not count.
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause     heard lost blocked waiting unsent late
            "n1   n0 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
            "n2   n0 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
            "n0   n1 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
            "n0   n2 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
        ]),
    },
    Case {
        name: "a partition blocks gossip",
        scenario: r#"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            faults = [{ kind = "partition", isolate = "n0", at = "9500ms", for = "9s" }]"#,
        wrong_opinions: Causes(&[("n0", Partition), ("n1", Partition), ("n2", Partition)]),
    },
    Case {
        name: "a partition blocks pings",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned" }
            faults = [{ kind = "partition", isolate = "n0", at = "9500ms", for = "12s" }]"#,
        wrong_opinions: Causes(&[("n0", Partition), ("n1", Partition)]),
    },
    Case {
        name: "a partition between a coordinator and a member",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            faults = [{ kind = "partition", isolate = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by    of start        end    ending    cause     heard lost blocked waiting unsent late
            "c-all-0 n0 12.501000001 15.001 corrected partition 9     0    3       0       0      -",
            "g0      n0 12.502000001 15.002 corrected relay     -     0    0       0       0      -",
        ]),
    },
    Case {
        name: "a partition isolates the leader",
        scenario: r#"
            cluster.nodes = 5
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [{ kind = "partition", isolate = "leader", at = "10s", for = "3s" }]"#,
        wrong_opinions: Causes(&[("*", Partition), ("*", ReportedByOther)]),
    },
    Case {
        name: "a partition delays a TCP connection",
        scenario: r#"
            cluster.nodes = 1
            network = { transport = "tcp", rto = "500ms" }
            faults = [{ kind = "partition", isolate = "n0", at = "9900ms", for = "3s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause     heard lost blocked waiting unsent late
            "m0   n0 12.501000001 14.001 corrected partition 9     0    3       0       0      1.499999999",
        ]),
    },
    Case {
        name: "a partition counts less than a pause that keeps away more heartbeats",
        scenario: r#"
            detector = { kind = "timeout", timeout = "4500ms" }
            [[faults]]
            kind = "degrade"
            nodes = "n0"
            loss = 1.0
            at = "9500ms"
            for = "1s"
            [[faults]]
            kind = "partition"
            isolate = "n0"
            at = "10500ms"
            for = "1s"
            [[faults]]
            kind = "pause"
            nodes = "n0"
            at = "11500ms"
            for = "3s""#,
        // Lost at 10 s, blocked at 11 s, not sent at 12 s and 13 s. The delayed heartbeat arrives
        // at 14.5 s.
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 13.501000001 14.501 corrected pause 9     1    1       0       2      -",
        ]),
    },
];

#[test]
fn partitions() {
    check(&CASES);
}
