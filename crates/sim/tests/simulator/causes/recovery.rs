//! Crashes are still detected after a pause, and by observers whose clock is fast or slow.

use hbsim_test_support::runs::all_runs;

use super::scenario;

/// A name, and a scenario with crashes. All of them must be detected.
const CASES: [(&str, &str); 9] = [
    (
        "a standby monitor is paused when it should check the active one",
        r#"
            topology = { kind = "centralized", monitors = 2, redundancy = "standby" }
            faults = [
                { kind = "pause", nodes = "m1", at = "2s", for = "8s" },
                { kind = "crash", nodes = "m0", at = "20s" },
                { kind = "crash", nodes = "n0", at = "40s" },
            ]"#,
    ),
    (
        "the active monitor is paused",
        r#"
            topology = { kind = "pull", monitors = 2, redundancy = "standby", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            faults = [
                { kind = "pause", nodes = "monitors", at = "2s", for = "8s" },
                { kind = "crash", nodes = "m0", at = "20s" },
                { kind = "crash", nodes = "n0", at = "40s" },
            ]"#,
    ),
    (
        "a standby coordinator is paused",
        r#"
            topology = { kind = "hierarchical", coordinators = 2 }
            faults = [
                { kind = "pause", nodes = "c-all-1", at = "2s", for = "8s" },
                { kind = "crash", nodes = "c-all-0", at = "20s" },
                { kind = "crash", nodes = "n0", at = "40s" },
            ]"#,
    ),
    (
        "all members are paused for longer than the timeout, and later the leader crashes",
        r#"
            topology = { kind = "leader", check_quorum = true, pre_vote = true }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [
                { kind = "pause", nodes = "all", at = "5s", for = "2s" },
                { kind = "crash", nodes = "leader", at = "20s" },
            ]"#,
    ),
    (
        "all members have fast clocks, and the leader crashes",
        r#"
            topology = { kind = "leader", check_quorum = true }
            detector = { kind = "timeout", timeout = "400ms" }
            faults = [
                { kind = "clock", nodes = "all", drift = 500000, at = "5s" },
                { kind = "crash", nodes = "leader", at = "20s" },
            ]"#,
    ),
    (
        "SWIM members with fast clocks",
        r#"
            cluster.nodes = 5
            topology = { kind = "swim" }
            faults = [
                { kind = "clock", nodes = "all", drift = 500000, at = "5s" },
                { kind = "crash", nodes = "n0", at = "20s" },
            ]"#,
    ),
    (
        "a standby coordinator with a slow clock, and global monitors with fast clocks",
        r#"
            topology = { kind = "hierarchical", coordinators = 2 }
            faults = [
                { kind = "clock", nodes = "c-all-1", drift = -300000, at = "1s" },
                { kind = "clock", nodes = "globals", drift = 9000000, at = "1s" },
                { kind = "crash", nodes = "c-all-0", at = "20s" },
                { kind = "crash", nodes = "n0", at = "40s" },
            ]"#,
    ),
    (
        "a monitor is paused for longer than the probe timeout",
        r#"
            topology = { kind = "pull", schedule = "fixed-delay", probe_timeout = "500ms" }
            detector = { kind = "misses", misses = 3 }
            faults = [
                { kind = "pause", nodes = "n0..n2", at = "4s", for = "7s" },
                { kind = "pause", nodes = "m0", at = "5s", for = "8s" },
                { kind = "crash", nodes = "n0", at = "40s" },
            ]"#,
    ),
    (
        "a monitor is paused at a deadline",
        r#"
            cluster.nodes = 1
            faults = [
                { kind = "pause", nodes = "m0", on_resume = "messages", at = "9500ms", for = "5s" },
                { kind = "crash", nodes = "n0", at = "30s" },
            ]"#,
    ),
];

#[test]
fn crashes_are_detected_after_pauses_and_with_wrong_clocks() {
    for (name, text) in CASES {
        let runs = all_runs(&scenario(&format!("duration = \"60s\"\n{text}")));
        let crashes = &runs[0].outcome.crashes;
        assert!(!crashes.is_empty(), "{name}");
        assert!(crashes.iter().all(|crash| crash.declared.is_some()), "{name}: {crashes:#?}");
    }
}
