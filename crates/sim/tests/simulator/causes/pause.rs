//! Paused subjects: the cause `pause`.

use hbsim_engine::outcome::Cause::{Pause, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 10] = [
    Case {
        name: "a pause of 5 s",
        scenario: r#"faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.501000001 14.501 corrected pause 9     0    0       0       3      -",
        ]),
    },
    Case {
        name: "a pause that delays one heartbeat",
        scenario: r#"
            detector = { kind = "timeout", timeout = "1200ms" }
            faults = [{ kind = "pause", nodes = "n0", at = "9900ms", for = "400ms" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 10.201000001 10.301 corrected pause 9     0    0       0       1      -",
        ]),
    },
    Case {
        name: "two overlapping pauses and a lost heartbeat",
        scenario: r#"
            topology = { kind = "centralized", phase = "aligned", catch_up = "none" }
            [[faults]]
            kind = "pause"
            nodes = "n0"
            at = "9500ms"
            for = "1s"
            [[faults]]
            kind = "pause"
            nodes = "n0"
            at = "10s"
            for = "1500ms"
            [[faults]]
            kind = "degrade"
            nodes = "n0"
            loss = 1.0
            at = "11600ms"
            for = "1s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.501000001 13.001 corrected pause 9     1    0       0       2      -",
        ]),
    },
    Case {
        name: "three probes wait for a paused node",
        scenario: r#"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "5s" }]"#,
        // The reply to the probe of 14 s arrives at 14.501 s, which is too late.
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.500000001 15.002 corrected pause 9.001 0    0       0       3      -",
        ]),
    },
    Case {
        name: "three probes wait for a paused application",
        scenario: r#"
            cluster.heartbeats_by = "application"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            [[faults]]
            kind = "pause"
            scope = "application"
            nodes = "n0"
            at = "9500ms"
            for = "5s""#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "m0   n0 12.500000001 15.002 corrected pause 9.001 0    0       0       3      -",
        ]),
    },
    Case {
        name: "a paused peer reads its messages before it handles its timers",
        scenario: r#"
            topology = { kind = "peers", phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", on_resume = "messages", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause heard lost blocked waiting unsent late
            "n1   n0 12.501000001 14.501 corrected pause 9     0    0       0       3      -",
            "n2   n0 12.501000001 14.501 corrected pause 9     0    0       0       3      -",
        ]),
    },
    Case {
        name: "a paused gossip member",
        scenario: r#"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", on_resume = "messages", at = "9500ms", for = "9s" }]"#,
        wrong_opinions: Causes(&[("n1", Pause), ("n2", Pause)]),
    },
    Case {
        name: "a paused node does not reply to pings",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "12s" }]"#,
        wrong_opinions: Causes(&[("n1", Pause)]),
    },
    Case {
        name: "a coordinator reports a paused node as dead",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by    of start        end    ending    cause heard lost blocked waiting unsent late
            "c-all-0 n0 12.501000001 14.501 corrected pause 9     0    0       0       3      -",
            "g0      n0 12.502000001 14.502 corrected relay -     0    0       0       0      -",
        ]),
    },
    Case {
        name: "a node that is paused from the start does not reply to the new leader",
        scenario: r#"
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [{ kind = "pause", nodes = "n2", on_resume = "messages", at = "0s", for = "5s" }]"#,
        wrong_opinions: Causes(&[("*", Pause), ("*", ReportedByOther)]),
    },
];

#[test]
fn paused_subjects() {
    check(&CASES);
}
