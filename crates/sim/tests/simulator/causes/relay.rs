//! Opinions taken over from another node: the cause `relay`.

use hbsim_engine::outcome::Cause::{Loss, Pause, ReportedByOther};

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 5] = [
    Case {
        name: "two global monitors take over the opinion of a coordinator",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned", globals = 2 }
            faults = [{ kind = "degrade", nodes = "n0", loss = 1.0, at = "9500ms", for = "3s" }]"#,
        wrong_opinions: Rows(&[
            // by    of start        end    ending    cause heard lost blocked waiting unsent late
            "c-all-0 n0 12.501000001 13.001 corrected loss  9     3    0       0       0      -",
            "g0      n0 12.502000001 13.002 corrected relay -     0    0       0       0      -",
            "g1      n0 12.502000001 13.002 corrected relay -     0    0       0       0      -",
        ]),
    },
    Case {
        name: "a standby coordinator takes over the opinion of the active one",
        scenario: r#"
            topology = { kind = "hierarchical", phase = "aligned", coordinators = 2 }
            faults = [{ kind = "pause", nodes = "n0", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Causes(&[
            ("c-all-0", Pause),
            ("c-all-1", ReportedByOther),
            ("g0", ReportedByOther),
        ]),
    },
    Case {
        name: "two members lose each other's pings, and the others take over their opinions",
        scenario: r#"
            cluster.nodes = 4
            topology = { kind = "swim", phase = "aligned", suspicion_mult = 0, indirect_probes = 0 }
            faults = [{ kind = "degrade", links = { from = "n0", to = "n3" }, loss = 1.0, at = "0s", for = "20s" }]"#,
        wrong_opinions: Causes(&[
            ("n0", Loss),
            ("n3", Loss),
            ("n1", ReportedByOther),
            ("n2", ReportedByOther),
        ]),
    },
    Case {
        name: "the suspected member refutes too late",
        scenario: r#"
            cluster.nodes = 4
            topology = { kind = "swim", phase = "aligned", indirect_probes = 0, suspicion_mult = 1, suspicion_max_mult = 1 }
            faults = [{ kind = "degrade", links = { from = "n0..n2", to = "n3" }, loss = 1.0, at = "10s", for = "9s" }]"#,
        wrong_opinions: Causes(&[("*", Loss), ("*", ReportedByOther)]),
    },
    Case {
        name: "followers take over the opinion of their leader",
        scenario: r#"
            cluster.nodes = 5
            topology = { kind = "leader" }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [{ kind = "pause", nodes = "n4", on_resume = "messages", at = "0s", for = "5s" }]"#,
        wrong_opinions: Causes(&[("*", Pause), ("*", ReportedByOther)]),
    },
];

#[test]
fn opinions_of_other_nodes() {
    check(&CASES);
}
