//! Verdicts become right again after faults that overlap.

use hbsim_test_support::runs::check_small_cluster;

#[test]
fn a_new_coordinator_reports_a_live_node_without_waiting_for_a_dead_one() {
    check_small_cluster(&[(
        &[
            "topology={kind='hierarchical',groups=1}",
            "detector.timeout=60s",
            "faults=[{kind='crash',nodes='n0',at='1s',for='80s'},\
                 {kind='crash',nodes='c-0-0',at='80s',for='2s'},\
                 {kind='crash',nodes='n1',at='1s'}]",
        ],
        "false_downtime_s",
        1.0..=4.0,
    )]);
}

#[test]
fn a_node_that_restarts_in_its_probation_finds_the_active_monitor() {
    check_small_cluster(&[(
        &[
            "topology={kind='centralized',monitors=2,redundancy='standby'}",
            "verdict.probation=10s",
            "faults=[{kind='crash',nodes='m0',at='1s'},\
                 {kind='crash',nodes='n0',at='10s',for='10s'},\
                 {kind='crash',nodes='n0',at='25s',for='2s'},\
                 {kind='partition',isolate='n0',at='26s',for='2s'}]",
        ],
        "false_downtime_s",
        10.0..=20.0,
    )]);
}
