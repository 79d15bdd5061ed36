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
