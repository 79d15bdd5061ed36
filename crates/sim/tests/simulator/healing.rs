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
        "false_downtime_s_per_run",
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
        "false_downtime_s_per_run",
        10.0..=20.0,
    )]);
}

/// m0 never hears from n0 again, and is cut off from m1 when that withdraws its vote.
#[test]
fn a_lost_withdrawal_of_a_vote_is_repeated() {
    check_small_cluster(&[(
        &[
            "topology={kind='centralized',monitors=2,quorum=2,phase='aligned'}",
            "faults=[{kind='partition',groups=['m0','m1'],at='19s',for='3s'},\
                 {kind='degrade',links={from='n0',to='m0'},at='5s',loss=1},\
                 {kind='pause',nodes='n0',at='10s',for='10s'}]",
        ],
        "false_downtime_s_per_run",
        8.0..=13.0,
    )]);
}

/// The last vote of m1 expires after 13 s, and m0 votes after 13.7 s.
#[test]
fn an_expired_vote_completes_no_quorum() {
    check_small_cluster(&[(
        &[
            "topology={kind='centralized',monitors=2,quorum=2,phase='aligned'}",
            "faults=[{kind='degrade',links={from='n0',to='m1'},at='1s',loss=1},\
                 {kind='crash',nodes='m1',at='10.5s'},\
                 {kind='pause',nodes='n0',at='10.5s',for='20s'},\
                 {kind='degrade',links={from='n0',to='m0'},at='9.5s',added_latency='700ms'}]",
        ],
        "false_positives",
        0.0..=0.0,
    )]);
}

#[test]
fn gossip_takes_back_a_node_whose_counter_was_ahead_when_it_left() {
    check_small_cluster(&[(
        &[
            "cluster.nodes=4",
            "topology={kind='gossip',schedule='fixed-delay',jitter=[-0.5,0]}",
            "detector.timeout=10s",
            "faults=[{kind='leave',nodes='n0',at='200s',for='10s'}]",
        ],
        "wrong_opinions_per_run",
        0.0..=0.0,
    )]);
}

#[test]
fn a_connection_check_notices_gaps_but_no_steady_latency() {
    const CHECK: &str = "topology={kind='centralized',acknowledge=true,connection_check='1100ms'}";
    check_small_cluster(&[
        (&[CHECK, "network.latency=200ms"], "false_positives", 0.0..=0.0),
        (
            &[
                CHECK,
                "detector.timeout=1m",
                "faults=[{kind='partition',isolate='n0',at='10s',for='30s'}]",
            ],
            "false_positives",
            1.0..=1.0,
        ),
    ]);
}

#[test]
fn frequent_harmless_partitions_do_not_hide_the_guilty_one() {
    check_small_cluster(&[(
        &[
            "cluster.nodes=10",
            "duration=15m",
            "topology.kind=swim",
            "detector.timeout=8s",
            "faults=[{kind='partition',isolate='n0..n2',at='60s',for='7s',every='30s'},\
                 {kind='partition',isolate='n9',at='60s',for='1us',every='200ms'}]",
        ],
        "false_positives_latency",
        0.0..=0.0,
    )]);
}
