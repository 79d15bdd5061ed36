//! Paused observers: the cause `observer-pause`.

use hbsim_engine::outcome::Cause::{ObserverPause, Pause, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 8] = [
    Case {
        name: "five heartbeats wait for a monitor that handles its timers first",
        scenario: r#"
            cluster.nodes = 1
            faults = [{ kind = "pause", nodes = "m0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start end  ending    cause          heard lost blocked waiting unsent late
            "m0   n0 14.5  14.5 corrected observer-pause 9     0    0       5       0      0",
        ]),
    },
    Case {
        name: "no wrong opinion if messages are read first or a local pause guard is set",
        scenario: r#"
            verdict.local_pause_guard = "1s"
            [[faults]]
            kind = "pause"
            nodes = "m0"
            on_resume = "messages"
            at = "9500ms"
            for = "5s"
            [[faults]]
            kind = "pause"
            nodes = "m0"
            at = "19500ms"
            for = "5s""#,
        wrong_opinions: Rows(&[]),
    },
    Case {
        name: "a paused monitor sends no probes",
        scenario: r#"
            cluster.nodes = 1
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            faults = [{ kind = "pause", nodes = "m0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start end    ending    cause          heard lost blocked waiting unsent late
            "m0   n0 14.5  14.502 corrected observer-pause 9.001 0    0       0       0      -",
        ]),
    },
    Case {
        name: "a paused peer is declared dead, and declares others dead when it resumes",
        scenario: r#"
            topology = { kind = "peers", phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Causes(&[("n0", ObserverPause), ("n1", Pause), ("n2", Pause)]),
    },
    Case {
        name: "a paused gossip member is declared dead, and declares others dead when it resumes",
        scenario: r#"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "9s" }]"#,
        wrong_opinions: Causes(&[("n0", ObserverPause), ("n1", Pause), ("n2", Pause)]),
    },
    Case {
        name: "a ping and an ack wait until both probes have failed",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned", suspicion_mult = 0, indirect_probes = 0 }
            network.latency = { kind = "constant", value = "100ms" }
            faults = [{ kind = "pause", nodes = "n0", at = "10050ms", for = "1s" }]"#,
        wrong_opinions: Causes(&[("n0", ObserverPause), ("n1", Pause)]),
    },
    Case {
        name: "a coordinator resumes, declares nodes dead and corrects that",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned" }
            faults = [{ kind = "pause", nodes = "coordinators", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Causes(&[("c-all-0", ObserverPause), ("g0", ReportedByOther)]),
    },
    Case {
        name: "a paused leader that remains the leader sends no heartbeats",
        scenario: r#"
            duration = "60s"
            topology = { kind = "leader", interval = "50ms", election_timeout = ["10s", "20s"] }
            detector = { kind = "timeout", timeout = "500ms" }
            faults = [{ kind = "pause", nodes = "leader", at = "40s", for = "2s" }]"#,
        wrong_opinions: Causes(&[("*", ObserverPause), ("*", ReportedByOther)]),
    },
];

#[test]
fn paused_observers() {
    check(&CASES);
}
