//! Long or full receive queues: the cause `overload`.

use hbsim_engine::outcome::Cause::{Overload, ReportedByOther};
use hbsim_test_support::runs::check_small_cluster;

use super::WrongOpinions::{Causes, Rows};
use super::{Case, check};

const CASES: [Case; 8] = [
    Case {
        name: "the queue has room for one of three heartbeats",
        scenario: r#"
            cluster.capacity = { per_message = "10ms", queue = 1 }
            topology = { kind = "centralized", phase = "aligned" }"#,
        wrong_opinions: Rows(&[
            // by of start       end ending    cause    heard lost blocked waiting unsent late
            "m0   n1 3.500000001 30  run-ended overload -     0    0       4       0      -",
            "m0   n2 3.500000001 30  run-ended overload -     0    0       4       0      -",
        ]),
    },
    Case {
        name: "each second brings 5 s of work",
        scenario: r#"
            cluster.nodes = 50
            cluster.capacity = { per_message = "100ms" }
            topology = { kind = "centralized", phase = "aligned" }
            detector = { kind = "timeout", timeout = "3500ms" }"#,
        wrong_opinions: Causes(&[("m0", Overload)]),
    },
    Case {
        name: "probes wait at a slow node",
        scenario: r#"
            topology = { kind = "pull", phase = "aligned", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            faults = [{ kind = "slow", nodes = "n0", added_delay = "800ms", at = "9500ms", for = "5s" }]"#,
        wrong_opinions: Rows(&[
            // by of start        end    ending    cause    heard lost blocked waiting unsent late
            "m0   n0 12.500000001 15.002 corrected overload 9.001 0    0       3       0      -",
        ]),
    },
    Case {
        name: "heartbeats wait at a slow observer",
        scenario: r#"
            topology = { kind = "peers", phase = "aligned" }
            faults = [{ kind = "slow", nodes = "n1", added_delay = "5s", at = "9500ms", for = "10s" }]"#,
        wrong_opinions: Causes(&[("n1", Overload)]),
    },
    Case {
        name: "gossip waits at a slow member",
        scenario: r#"
            topology = { kind = "gossip", fanout = 2, phase = "aligned" }
            faults = [{ kind = "slow", nodes = "n1", added_delay = "5s", at = "9500ms", for = "10s" }]"#,
        wrong_opinions: Causes(&[("n1", Overload)]),
    },
    Case {
        name: "pings wait at a slow member",
        scenario: r#"
            cluster.nodes = 2
            topology = { kind = "swim", phase = "aligned", suspicion_mult = 0 }
            faults = [{ kind = "slow", nodes = "n1", added_delay = "5s", at = "9500ms", for = "10s" }]"#,
        wrong_opinions: Causes(&[("n0", Overload), ("n1", Overload)]),
    },
    Case {
        name: "the queue of a coordinator has room for one heartbeat",
        scenario: r#"
            cluster.capacity = { per_message = "10ms", queue = 1 }
            topology = { kind = "hierarchical", phase = "aligned" }"#,
        wrong_opinions: Causes(&[("c-all-0", Overload), ("g0", ReportedByOther)]),
    },
    Case {
        name: "every member needs 500 ms for each heartbeat of the leader",
        scenario: r#"
            duration = "20s"
            topology = { kind = "leader", election_timeout = ["2s", "4s"] }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [{ kind = "slow", nodes = "n0..n2", added_delay = "500ms", at = "10s", for = "1s" }]"#,
        wrong_opinions: Causes(&[("*", Overload), ("*", ReportedByOther)]),
    },
];

#[test]
fn long_or_full_queues() {
    check(&CASES);
}

#[test]
fn short_waits_are_not_blamed_for_what_a_slow_link_does_to_swim() {
    const SLOW_LINK: &[&str] = &[
        "cluster={nodes=8,capacity={per_message='30ms'}}",
        "topology={kind='swim',interval='500ms',lifeguard=false}",
        "faults=[{kind='degrade',nodes='n1',added_latency='4s',at='20s',for='20s'}]",
    ];
    check_small_cluster(&[
        (SLOW_LINK, "false_positives", 1.0..=f64::INFINITY),
        (SLOW_LINK, "false_positives_overload", 0.0..=0.0),
    ]);
}
