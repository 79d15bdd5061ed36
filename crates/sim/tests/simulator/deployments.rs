//! Planned leaves, joins and slow starts. All answers are derived by hand.

use hbsim_engine::metrics::RunRecord;
use hbsim_test_support::runs::{compare, first_run, read};

/// Each has a timeout of about 6 s.
const TOPOLOGIES: [&str; 11] = [
    "kind = 'centralized'",
    "kind = 'centralized', monitors = 3, quorum = 2",
    "kind = 'centralized', monitors = 2, redundancy = 'standby'",
    "kind = 'pull'",
    "kind = 'pull'\ncluster.heartbeats_by = 'host'",
    "kind = 'pull', monitors = 3, quorum = 2",
    "kind = 'hierarchical'",
    "kind = 'hierarchical', globals = 3, quorum = 2",
    "kind = 'gossip'",
    "kind = 'gossip', exchange = 'digests', verdict_by = 'majority'",
    "kind = 'swim'",
];

/// A line about the cluster can follow the keys of the topology.
fn simulate(topology: &str, rest: &str) -> RunRecord {
    let (topology, cluster) = topology.split_once('\n').unwrap_or((topology, ""));
    let detector = if topology.contains("swim") {
        ""
    } else {
        "detector = { kind = 'timeout', timeout = '6s' }"
    };
    let text = format!(
        "duration = '3m'\ncluster.nodes = 8\n{cluster}\ntopology = {{ {topology} }}\n{detector}\n\
         {rest}"
    );
    first_run(&read(&text))
}

/// The mean time until a leave is known. It must be neither a crash nor a reason for a wrong
/// opinion or a restart.
fn time_of_leaves(run: &RunRecord, expected: u64) -> f64 {
    let outcome = &run.outcome;
    let counts = run.leaves_and_joins();
    assert_eq!(
        (outcome.crashes.len(), outcome.wrong_opinions_total(), run.restarts().count),
        (0, 0, 0)
    );
    assert_eq!([counts.leaves, counts.known.count, counts.joins.count], [expected; 3]);
    counts.known.seconds_and_count().0 / expected as f64
}

#[test]
fn a_leave_is_known_long_before_the_timeout_and_the_node_stays_out_while_it_drains() {
    let rolling = "clients.rate = '80/s'\nactions = { remove = {}, restart = { takes = '5s' } }\n\
        faults = [{ kind = 'leave', nodes = 'all', at = '10s', stagger = '20s', drain = '5s', \
        for = '12s' }]";
    for topology in TOPOLOGIES {
        let run = simulate(topology, rolling);
        assert!(time_of_leaves(&run, 8) < 1.5, "{topology}");
        assert_eq!(run.clients().failed_total(), 0.0, "{topology}");
    }
}

#[test]
fn if_the_news_of_a_leave_is_lost_only_the_timeout_finds_out() {
    let lost = "faults = [{ kind = 'degrade', nodes = 'n0', loss = 1.0, at = '1m', for = '1s' }, \
                { kind = 'leave', nodes = 'n0', at = '1m', for = '1m' }]";
    for topology in TOPOLOGIES {
        assert!((4.0..10.0).contains(&time_of_leaves(&simulate(topology, lost), 1)), "{topology}");
    }
}

#[test]
fn nobody_waits_for_a_node_that_has_not_joined() {
    let growth = "clients.rate = '80/s'\n\
        faults = [{ kind = 'join', nodes = 'n4..n7', at = '1m', stagger = '50s' }]";
    for topology in TOPOLOGIES {
        let run = simulate(topology, growth);
        let counts = run.leaves_and_joins();
        assert_eq!(
            (counts.leaves, counts.joins.count),
            (0, 3),
            "{topology}: n7 comes after the end"
        );
        assert_eq!(
            (run.outcome.crashes.len(), run.outcome.wrong_opinions_total()),
            (0, 0),
            "{topology}"
        );
        assert_eq!(run.clients().failed_total(), 0.0, "{topology}");
    }
}

#[test]
fn a_node_that_joins_before_any_message_arrives_is_no_false_positive() {
    let growth = "network.latency = { kind = 'constant', value = '50ms' }\n\
                  faults = [{ kind = 'join', nodes = 'n4..n7', at = '0s', stagger = '20s' }]";
    for topology in TOPOLOGIES {
        let run = simulate(topology, growth);
        assert_eq!(
            (run.outcome.false_positives, run.leaves_and_joins().joins.count),
            (0, 4),
            "{topology}"
        );
    }
}

/// Each node gets 10 requests/s, and clients wait for 1 s. The node n0 pauses for 4 s.
/// The round trip takes 2 ms.
#[test]
fn a_request_that_waits_fails_if_its_time_runs_out_or_the_process_ends() {
    const PAUSE: &str = "{ kind = 'pause', nodes = 'n0', at = '60s', for = '4s' }";
    // The fault that follows, and the failed requests.
    for (fault, expected) in [
        ("kind = 'hang', at = '64s', for = '0.5s'", 35.02),
        ("kind = 'hang', at = '64.1s', for = '0.5s'", 30.02),
        ("kind = 'crash', at = '64s', for = '0.5s'", 45.0),
        // A member of SWIM needs longer to leave. So its process ends and starts at once, after
        // 63.1 s.
        ("kind = 'leave', at = '63s', for = '0.1s'", 31.0),
    ] {
        let rest =
            format!("clients.rate = '80/s'\nfaults = [{PAUSE}, {{ nodes = 'n0', {fault} }}]");
        let found = simulate("kind = 'swim'", &rest).clients().failed_total();
        assert!((found - expected).abs() < 1e-6, "{fault}: {found}");
    }
}

#[test]
fn a_small_cluster_that_will_grow_does_not_gossip_with_its_future_members() {
    for topology in ["kind = 'gossip', fanout = 1", "kind = 'swim'"] {
        let run = simulate(
            topology,
            "faults = [{ kind = 'join', nodes = 'n2..n7', at = '0s', stagger = '10m' }]",
        );
        assert_eq!(run.traffic.lost.iter().sum::<u64>(), 0, "{topology}");
        assert_eq!(run.leaves_and_joins().joins.count, 1, "{topology}");
    }
}

#[test]
fn a_failure_near_a_leave_counts_and_leads_to_a_restart() {
    const LEAVE: &str = "{ kind = 'leave', nodes = 'n0', at = '60s', for = '20s' }";
    // The fault, and the crashes, restarts and joins. The node starts from 80 s to 90 s.
    for (fault, expected) in [
        ("kind = 'crash', at = '45s'", [1, 1, 0]),
        ("kind = 'crash', at = '70s'", [1, 1, 0]),
        ("kind = 'crash', at = '70s', for = '5s'", [0, 0, 1]),
        ("kind = 'crash', at = '85s'", [1, 1, 1]),
        ("kind = 'hang', at = '85s'", [1, 0, 1]),
    ] {
        let rest = format!(
            "cluster.startup = '10s'\nactions.restart = {{ after = '30s', takes = '5s' }}\n\
             faults = [{LEAVE}, {{ nodes = 'n0', {fault} }}]"
        );
        let run = simulate("kind = 'centralized'", &rest);
        let found = [
            run.outcome.crashes.len() as u64,
            run.restarts().count,
            run.leaves_and_joins().joins.count,
        ];
        assert_eq!(found, expected, "{fault}");
    }
}

/// Each of five nodes gets 20 requests/s. A node that stops without a word is marked down after 1 +
/// 2 × 2 = 5 s.
#[test]
fn a_rolling_restart_costs_the_requests_until_clients_know_of_each_stop() {
    const SHALLOW: &str = "cluster.heartbeats_by=process";
    const OF_LEAVES: &str = "failed_requests_deployment_per_run";
    compare(&[
        (
            "rolling-restart",
            &[],
            &[
                (OF_LEAVES, 0.0),
                ("failed_requests_per_run", 500.0),
                ("leaves_per_run", 5.0),
                ("crashes", 5.0),
                ("false_positives", 0.0),
            ],
        ),
        ("rolling-restart", &["faults.0.drain=0s"], &[(OF_LEAVES, 500.0), ("leave_s_mean", 5.0)]),
        (
            "rolling-restart",
            &["faults.0.drain=1s", "topology.leave_by=message", "clients.learn_after=3s"],
            &[(OF_LEAVES, 5.0 * 20.0 * 2.0), ("leave_s_mean", 0.001)],
        ),
        // A node is in service 1 s after its process starts, and works 9 s later. That happens ten
        // times.
        ("rolling-restart", &[SHALLOW], &[(OF_LEAVES, 10.0 * 20.0 * 9.0)]),
        (
            "rolling-restart",
            &[SHALLOW, "verdict.initial_delay=10s"],
            &[(OF_LEAVES, 0.0), ("join_s_mean", 11.0)],
        ),
        // Four nodes serve 80 of 100 requests/s, until the fifth has answered a probe.
        (
            "hung-node",
            &["faults=[{kind='join',nodes='n4',at='2m'}]", "clients.capacity=20/s"],
            &[("failed_requests_overload_per_run", 20.0 * 121.0), ("joins_per_run", 1.0)],
        ),
    ]);
}

/// The hung node is killed after 81 s on average, and its process runs 1 s later. Its application
/// needs 40 s. Three probes fail within 31 s, and each round of the loop takes 30 s, because the
/// probes keep their phase.
#[test]
fn a_node_that_starts_too_slowly_for_its_check_is_killed_again_unless_the_check_waits() {
    const ONCE: &str = "actions.restart={takes='1s'}";
    const SLOW: &str = "cluster.startup=40s";
    compare(&[
        (
            "restart-loop",
            &["actions.restart.again_after=1m", "verdict.initial_delay=30s"],
            &[("restarts_per_run", 1.0)],
        ),
        (
            "restart-loop",
            &[ONCE, SLOW],
            &[("restarts_per_run", 17.8), ("unfinished_failovers_per_run", 1.0)],
        ),
        (
            "restart-loop",
            &[ONCE, SLOW, "verdict.initial_delay=30s"],
            &[
                ("restarts_per_run", 1.0),
                ("failover_s_mean", 26.0 + 1.0 + 40.0),
                ("false_positives", 0.0),
            ],
        ),
    ]);
}
