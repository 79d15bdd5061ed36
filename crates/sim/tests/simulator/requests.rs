//! Which requests fail when several things happen at once. Unless a row says otherwise, two nodes
//! get 50 requests per second each, and clients wait for 1 s.

use hbsim_test_support::runs::check_small_cluster;

const CLIENTS: &str = "clients.rate=100/s";
const BACKLOG: &str = "clients={rate='100/s',capacity='200/s',backlog=1000}";
/// No node is ever marked down.
const BLIND: &str = "detector.timeout=1h";
const BREAKER: &str = "clients.breaker={open_for='30s'}";

/// In the first row, n0 is out of service when it begins to hang.
#[test]
fn a_breaker_opens_whenever_enough_requests_fail_in_a_row() {
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                BREAKER,
                "faults=[{kind='hang',nodes='n0',at='60s'},\
                 {kind='degrade',links={from='n0',to='m0'},at='50s',for='15s',loss=1}]",
            ],
            "failed_requests_per_run",
            55.0..=65.0,
        ),
        (
            &[CLIENTS, BLIND, BREAKER, "faults=[{kind='pause',nodes='all',at='60s',for='2s'}]"],
            "failed_requests_per_run",
            3090.0..=3110.0,
        ),
    ]);
}

#[test]
fn a_breaker_stays_open_after_a_degradation_until_its_next_trial() {
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                BLIND,
                BREAKER,
                "faults=[{kind='degrade',nodes='all',at='60s',for='5s',loss=1}]",
            ],
            "failed_requests_per_run",
            3100.0..=3220.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                BREAKER,
                "cluster.nodes=1",
                "faults=[{kind='degrade',nodes='all',at='60s',for='5s',loss=0.999}]",
            ],
            "failed_requests_per_run",
            3100.0..=3220.0,
        ),
    ]);
}

#[test]
fn a_standby_hands_back_as_soon_as_its_node_is_fit() {
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                "actions.fail_over={}",
                "faults=[{kind='pause',nodes='n0',at='20s',for='10s'},\
                 {kind='crash',nodes='n0',at='60s'},\
                 {kind='degrade',nodes='n0',at='25s',for='75s',loss=0.5}]",
            ],
            "failed_requests_per_run",
            100.0..=150.0,
        ),
        (
            &[
                CLIENTS,
                "actions.fail_over={}",
                "faults=[{kind='crash',nodes='n0',at='20s',for='10s',every='30s'},\
                 {kind='degrade',nodes='all',at='0s',loss=0.01}]",
            ],
            "failovers_per_run",
            10.0..=10.0,
        ),
    ]);
}

#[test]
fn a_node_that_has_not_joined_needs_no_failover() {
    check_small_cluster(&[(
        &[CLIENTS, "actions.fail_over.after=30s", "faults=[{kind='join',nodes='n1',at='100s'}]"],
        "failed_requests_per_run",
        0.0..=0.0,
    )]);
}

#[test]
fn a_node_that_few_requests_reach_lends_no_capacity() {
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                BLIND,
                "clients.capacity=60/s",
                "clients.retries=1",
                "faults=[{kind='degrade',nodes='n0',at='60s',for='100s',loss=1}]",
            ],
            "failed_requests_per_run",
            3950.0..=4000.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "clients.capacity=60/s",
                "clients.retries=1",
                "faults=[{kind='degrade',nodes='n0',at='60s',for='100s',loss=0.999}]",
            ],
            "failed_requests_per_run",
            3950.0..=4000.0,
        ),
    ]);
}

/// The round trip leaves 200 ms, so the requests of the first 700 ms of the pause fail.
#[test]
fn the_round_trip_and_the_wait_share_one_timeout() {
    const FAR: &str = "network.latency=400ms";
    const PAUSE: &str = "faults=[{kind='pause',nodes='all',at='10s',for='900ms'}]";
    check_small_cluster(&[
        (&[CLIENTS, BLIND, FAR, PAUSE], "failed_requests_per_run", 69.0..=71.0),
        (
            &[CLIENTS, BLIND, FAR, PAUSE, BACKLOG, "clients.capacity=100000/s"],
            "failed_requests_per_run",
            65.0..=75.0,
        ),
    ]);
}

#[test]
fn a_node_that_is_cut_off_works_off_its_backlog() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            BLIND,
            "clients.capacity=60/s",
            "clients.backlog=1000",
            "faults=[{kind='pause',nodes='n0',at='60s',for='10s'},\
                 {kind='partition',isolate='n0',at='70s',for='100s'}]",
        ],
        "failed_requests_per_run",
        5440.0..=5470.0,
    )]);
}

#[test]
fn dead_nodes_do_not_count_as_recovered_from_a_collapse() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            "cluster.nodes=20",
            "clients.capacity=10/s",
            "clients.backlog=100",
            "faults=[{kind='crash',nodes='n0..n17',at='4m'}]",
        ],
        "collapsed_s_per_run",
        50.0..=60.0,
    )]);
}

#[test]
fn a_removal_keeps_the_cause_of_its_verdict() {
    const LATE_CRASH: &str = "faults=[{kind='partition',isolate='m0',at='60s',for='100s'},\
        {kind='crash',nodes='all',at='70s',for='1ms'}]";
    const CRASH: &str = "faults=[{kind='crash',nodes='all',at='60s',for='20s'}]";
    const LATE_REMOVAL: &str = "actions.remove.after=30s";
    check_small_cluster(&[
        (&[CLIENTS, LATE_CRASH], "failed_requests_false_positive_per_run", 9600.0..=9850.0),
        (
            &[CLIENTS, LATE_CRASH, BACKLOG],
            "failed_requests_false_positive_per_run",
            9600.0..=9850.0,
        ),
        (&[CLIENTS, CRASH, LATE_REMOVAL], "failed_requests_false_positive_per_run", 0.0..=0.0),
        (
            &[CLIENTS, CRASH, LATE_REMOVAL, BACKLOG],
            "failed_requests_false_positive_per_run",
            0.0..=0.0,
        ),
    ]);
}

#[test]
fn a_failover_lasts_while_retries_can_be_refused_too() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            "cluster.nodes=3",
            "detector.timeout=30s",
            "clients.retries=1",
            "faults=[{kind='crash',nodes='n0..n1',at='60s',connections='refused'}]",
        ],
        "failover_s_mean",
        29.0..=30.0,
    )]);
}

#[test]
fn retries_outlast_a_short_outage_of_all_nodes() {
    const OUTAGE: &str = "faults=[{kind='partition',isolate='switch',at='60s',for='3s'}]";
    check_small_cluster(&[
        (
            &[CLIENTS, BLIND, "cluster.nodes=20", OUTAGE, "clients.retries=0"],
            "failed_requests_per_run",
            199.0..=201.0,
        ),
        (
            &[CLIENTS, BLIND, "cluster.nodes=20", OUTAGE, "clients.retries=1"],
            "failed_requests_per_run",
            99.0..=101.0,
        ),
        (
            &[CLIENTS, BLIND, "cluster.nodes=20", OUTAGE, "clients.retries=5"],
            "failed_requests_per_run",
            0.0..=0.0,
        ),
    ]);
}

/// Requests fail from 60 s to 78 s, and for the 15 s in which clients follow the outdated news of
/// the second leader.
#[test]
fn a_leader_that_is_elected_again_serves_the_clients_that_never_left_it() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            "topology.kind=lease",
            "clients.learn_after=60s",
            "faults=[{kind='crash',nodes='leader',at='60s',for='10s'},\
                 {kind='crash',nodes='leader',at='75s',for='10s'}]",
        ],
        "failed_requests_per_run",
        3100.0..=3400.0,
    )]);
}

#[test]
fn a_request_outlasts_a_short_loss_but_not_its_own_delay() {
    const LOSS: &str = "faults=[{kind='degrade',nodes='all',at='60s',for='1100ms',loss=0.999}]";
    const DELAY: &str =
        "faults=[{kind='degrade',nodes='all',at='60s',for='900ms',added_latency='5s'}]";
    check_small_cluster(&[
        (&[CLIENTS, BLIND, LOSS], "failed_requests_per_run", 9.0..=11.0),
        (&[CLIENTS, BLIND, LOSS, BACKLOG], "failed_requests_per_run", 5.0..=15.0),
        (&[CLIENTS, BLIND, DELAY], "failed_requests_per_run", 89.0..=91.0),
        (&[CLIENTS, BLIND, DELAY, BACKLOG], "failed_requests_per_run", 89.0..=91.0),
    ]);
}

/// The standby is promoted after 2 to 3 s. The writes of that time are still on their way.
#[test]
fn a_write_conflicts_if_it_arrives_after_the_promotion() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            "cluster.nodes=1",
            "actions.fail_over={}",
            "actions.fail_over.demote_after=1m",
            "faults=[{kind='degrade',nodes='n0',at='60s',for='60s',added_latency='10s'}]",
        ],
        "conflicting_writes_per_run",
        200.0..=300.0,
    )]);
}

#[test]
fn a_replayed_latency_delays_the_replies() {
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                BLIND,
                "faults=[{kind='replay',nodes='n0',period='1h',offset='0s',\
                 events=[{kind='latency',at='1m',for='1m',latency='5s'}]}]",
            ],
            "failed_requests_per_run",
            2990.0..=3010.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "faults=[{kind='replay',nodes='n0',period='1h',offset='0s',\
                 events=[{kind='latency',at='1m',for='1m',latency='900ms'}]}]",
            ],
            "failed_requests_per_run",
            0.0..=0.0,
        ),
    ]);
}

/// With a loss of 90 %, each of two followers misses nine of ten writes, until the last second.
#[test]
fn a_write_fails_if_too_few_followers_confirm_it_in_time() {
    const LEADER: &str = "topology={kind='leader',interval='1s',election_timeout=['30s','40s']}";
    check_small_cluster(&[
        (
            &[
                CLIENTS,
                BLIND,
                "cluster.nodes=3",
                LEADER,
                "faults=[{kind='degrade',links={from='all',to='all'},at='200s',for='10s',\
                 loss=1}]",
            ],
            "failed_requests_per_run",
            895.0..=905.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "cluster.nodes=3",
                LEADER,
                "faults=[{kind='degrade',links={from='all',to='all'},at='200s',for='10s',\
                 loss=0.999}]",
            ],
            "failed_requests_per_run",
            895.0..=905.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "cluster.nodes=3",
                LEADER,
                "faults=[{kind='degrade',links={from='all',to='all'},at='200s',for='10s',\
                 loss=0.9}]",
            ],
            "failed_requests_per_run",
            720.0..=820.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "cluster.nodes=3",
                LEADER,
                "faults=[{kind='degrade',links={from='all',to='all'},at='200s',for='10s',\
                 added_latency='2s'}]",
            ],
            "failed_requests_per_run",
            995.0..=1005.0,
        ),
        (
            &[
                CLIENTS,
                BLIND,
                "cluster.nodes=3",
                LEADER,
                "faults=[{kind='degrade',links={from='all',to='all'},at='200s',for='10s',\
                 added_latency='0.1s'}]",
            ],
            "failed_requests_per_run",
            0.0..=0.0,
        ),
    ]);
}

#[test]
fn a_replay_begins_in_the_middle_of_an_event() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            BLIND,
            "faults=[{kind='replay',nodes='each',period='1h',offset='29m',\
                 events=[{kind='pause',at='0s',for='30m'}]}]",
        ],
        "failed_requests_per_run",
        5890.0..=5910.0,
    )]);
}

#[test]
fn a_fenced_machine_stays_off_after_a_leave() {
    check_small_cluster(&[(
        &[
            CLIENTS,
            "actions.fence={}",
            "faults=[{kind='pause',nodes='n0',at='20s',for='10s'},\
                 {kind='leave',nodes='n0',at='60s',for='1s'}]",
        ],
        "failed_requests_per_run",
        13990.0..=14010.0,
    )]);
}

/// Each direction is bad for 3 of 93 s. Of the bursts that a packet meets, 76 % outlast its three
/// retransmissions, so 4.8 % of the 30,000 requests fail. Bursts of 3 ms act like independent loss.
#[test]
fn a_long_burst_also_loses_the_retransmissions_of_a_request() {
    const LONG: &str = "network.bursts={mean_good='90s',mean_bad='3s'}";
    const SHORT: &str = "network.bursts={mean_good='90ms',mean_bad='3ms'}";
    check_small_cluster(&[
        (&[CLIENTS, BLIND, LONG], "failed_requests_per_run", 1430.0..=1470.0),
        (&[CLIENTS, BLIND, SHORT], "failed_requests_per_run", 0.12..=0.14),
    ]);
}

#[test]
fn a_node_with_a_breaker_may_be_degraded_twice() {
    const TWICE: &str = "faults=[{kind='degrade',nodes='n0',loss=0.9,at='20s',for='9s'},\
        {kind='degrade',nodes='n0',loss=0.9,at='2m',for='9s'}]";
    check_small_cluster(&[(
        &[CLIENTS, BLIND, BREAKER, TWICE],
        "failed_requests_per_run",
        10.0..=20.0,
    )]);
}
