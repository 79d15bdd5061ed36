//! The timeouts and heartbeats of a node follow its own clock.

use hbsim_test_support::runs::{SMALL_CLUSTER, check_small_cluster, read_with};

use crate::fast_path::compare_both_ways;

const THREE: &str = "cluster.nodes=3";
const LEADER: &str =
    "topology={kind='leader',interval='1s',election_timeout=['10s','11s'],check_quorum=true}";

#[test]
fn clocks_that_run_five_times_as_fast_shorten_all_waits() {
    const FAST: &str = "faults=[{kind='clock',nodes='everybody',at='0s',drift=4000000}]";
    check_small_cluster(&[
        (&[FAST, THREE, LEADER], "false_positives", 0.0..=0.0),
        (&[FAST, "topology.jitter=[-0.1,0.1]"], "false_positives", 0.0..=0.0),
        (
            &[FAST, THREE, LEADER, "faults.1={kind='crash',nodes='leader',at='1m'}"],
            "detection_s_mean",
            1.8..=2.3,
        ),
        (
            &[
                FAST,
                "topology={kind='centralized',monitors=2,redundancy='standby'}",
                "faults.1={kind='crash',nodes='m0',at='1m'}",
                "faults.2={kind='crash',nodes='n0',at='1m'}",
            ],
            "detection_s_mean",
            1.0..=1.3,
        ),
        (
            &[
                FAST,
                "topology={kind='hierarchical',groups=1,silent_region='dead'}",
                "faults.1={kind='crash',nodes='c-0-0',at='1m'}",
                "faults.2={kind='crash',nodes='n0',at='1m'}",
            ],
            "detection_s_mean",
            0.4..=0.6,
        ),
        // A holder that restarts waits until its own lease has expired.
        (
            &[
                FAST,
                "cluster.nodes=1",
                "topology={kind='lease',poll_every=['1s','1s']}",
                "faults.1={kind='crash',nodes='n0',at='1m',for='0.1s'}",
            ],
            "leaderless_s_per_run",
            0.7..=1.1,
        ),
    ]);
}

#[test]
fn the_fast_path_knows_the_clock_of_a_follower() {
    for node in ["n0", "n1"] {
        for drift in [-500_000, 9_000_000] {
            let fault = format!("faults=[{{kind='clock',nodes='{node}',at='1m',drift={drift}}}]");
            let scenario = read_with(SMALL_CLUSTER, &[THREE, LEADER, &fault]);
            compare_both_ways(&scenario, &fault);
        }
    }
}

/// Heartbeats are due at whole seconds, and the timeout is 3 s.
#[test]
fn a_timer_follows_each_change_of_its_clock() {
    const LOSES_2_MS: &str =
        "faults=[{kind='clock',nodes='n0',drift=-900000,at='9999ms',for='2ms'}]";
    const LOSES_4_S: &str =
        "faults=[{kind='clock',nodes='n0',drift=-900000,at='10.1s',for='4.5s'}]";
    const PERIODIC: &str = "topology={kind='centralized',phase='aligned'}";
    const DELAYED: &str = "topology={kind='centralized',phase='aligned',schedule='fixed-delay'}";
    check_small_cluster(&[
        (&[PERIODIC, LOSES_2_MS], "false_positives", 0.0..=0.0),
        (&[DELAYED, LOSES_2_MS], "false_positives", 0.0..=0.0),
        (&[PERIODIC, LOSES_4_S], "false_downtime_s_per_run", 2.04..=2.06),
        (&[DELAYED, LOSES_4_S], "false_downtime_s_per_run", 2.04..=2.06),
    ]);
}

/// No heartbeat is late here, whether the node sets the pace or its monitor.
#[test]
fn a_fast_clock_does_not_confuse_the_numbers_of_heartbeats() {
    const CHEN: &str = "detector={kind='chen',margin='200ms',window=10}";
    const FAST_NODE: &str = "faults=[{kind='clock',nodes='n0',drift=80000,at='0s'}]";
    const FAST_MONITOR: &str = "faults=[{kind='clock',nodes='m0',drift=80000,at='0s'}]";
    const PULL: &str = "topology={kind='pull'}";
    const ALL_FAST: &str = "faults=[{kind='clock',nodes='all',drift=80000,at='0s'}]";
    check_small_cluster(&[
        (&[CHEN, FAST_NODE], "false_positives", 0.0..=0.0),
        (&[CHEN, FAST_NODE, PULL], "false_positives", 0.0..=0.0),
        (
            &[CHEN, ALL_FAST, "topology={kind='gossip',fanout=1,exchange='push'}"],
            "false_positives",
            0.0..=0.0,
        ),
        (&[CHEN, FAST_MONITOR, PULL], "false_positives", 0.0..=0.0),
    ]);
}

#[test]
fn replies_that_a_pause_has_held_up_do_not_delay_a_later_detection() {
    let changes = [
        "detector={kind='chen',margin='200ms',window=100}",
        "topology={kind='pull'}",
        "faults=[{kind='pause',nodes='n0',at='30s',for='10s'},{kind='crash',nodes='n0',at='1m'}]",
    ];
    check_small_cluster(&[(&changes, "detection_s_mean", 0.3..=0.35)]);
}
