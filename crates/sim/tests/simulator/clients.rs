//! What clients experience, and what actions do. All answers are derived by hand.

use hbsim_base::units::Time;
use hbsim_engine::control::RunControl;
use hbsim_engine::history::Status;
use hbsim_engine::metrics::{Estimates, Metric};
use hbsim_engine::simulation::EngineOutput;
use hbsim_engine::truth::StopReason;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_in_detail;
use hbsim_test_support::built_in::{self, scenarios};
use hbsim_test_support::runs::{compare, first_run, read_with};

const DEEP: &str = "cluster.heartbeats_by=application";
const NO_BREAKER: &str = "clients={rate='100/s'}";
const NO_FENCE: &str = "actions={fail_over={after='1s'}}";
const CUT_OFF_LEADER: &str = "faults=[{kind='partition',isolate='leader',at='1m',for='30s'}]";

/// Five nodes get 10 writes/s for two minutes. Each fault starts after 10 s, and clients wait for
/// 1 s.
#[test]
#[ignore = "long: run by .ci/all"]
fn an_elected_leader_needs_a_majority_for_its_writes() {
    const WRITES: &str = "clients={rate='10/s'}";
    const LOCAL: &str = "clients={rate='10/s',local_share=1}";
    const ISOLATED: &str = "faults=[{kind='partition',isolate='leader',at='10s',for='30s'}]";
    compare(&[
        (
            "raft-paper",
            &[WRITES, "faults=[]", "warmup=0s", "duration=20s"],
            &[("failed_requests_per_run", 0.0)],
        ),
        (
            "raft-paper",
            &[WRITES, "faults=[{kind='crash',nodes='n1..n4',at='10s'}]"],
            &[("failed_requests_per_run", 1100.0)],
        ),
        (
            "raft-paper",
            &[WRITES, "faults=[{kind='pause',nodes='n1..n3',at='10s',for='1m'}]"],
            &[("failed_requests_per_run", 597.0)],
        ),
        (
            "raft-paper",
            &[LOCAL, ISOLATED],
            &[("failed_requests_per_run", 300.0), ("conflicting_writes_per_run", 0.0)],
        ),
        (
            "raft-paper",
            &[LOCAL, ISOLATED, "clients.async_replication=true"],
            &[("conflicting_writes_per_run", 300.0)],
        ),
    ]);
}

/// Three nodes get 10 writes/s for 40 s, and links break after 10 s.
#[test]
fn broken_links_only_matter_where_they_cost_the_leader_its_majority() {
    const THREE: [&str; 3] = ["cluster.nodes=3", "duration=40s", "clients={rate='10/s'}"];
    const LINK: &str = "faults=[{kind='partition',groups=['leader','n0'],at='10s'}]";
    const ALL_LINKS: &str = "faults=[{kind='partition',groups=['n0','n1'],at='10s'},\
        {kind='partition',groups=['n1','n2'],at='10s'},{kind='partition',groups=['n2','n0'],at='10s'}]";
    const ALL_LOST: &str = "faults=[{kind='degrade',links={from='all',to='all'},loss=1,at='10s'}]";
    const PRE_VOTE: &str = "topology.pre_vote=true";
    compare(&[
        // One follower loses its leader, also in the runs in which n0 leads.
        (
            "raft-paper",
            &[THREE[0], THREE[1], THREE[2], LINK, PRE_VOTE, "topology.check_quorum=true"],
            &[("failed_requests_per_run", 0.0), ("false_positives", 1.0)],
        ),
        // Clients reach every node, but no node reaches another.
        (
            "raft-paper",
            &[THREE[0], THREE[1], THREE[2], ALL_LINKS, PRE_VOTE],
            &[("failed_requests_per_run", 300.0)],
        ),
        // A link that loses every packet is broken, too.
        (
            "raft-paper",
            &[THREE[0], THREE[1], THREE[2], ALL_LOST, PRE_VOTE],
            &[("failed_requests_per_run", 300.0)],
        ),
        // A monitor that cannot reach a node keeps no client from it.
        (
            "circuit-breaker",
            &[NO_BREAKER, "faults=[{kind='partition',groups=['m0','n0'],at='10s',for='1m'}]"],
            &[("failed_requests_per_run", 0.0)],
        ),
    ]);
}

/// Four nodes get 25 requests/s each, and are degraded for 100 s. Clients wait for 300 ms, which is
/// enough to send the request or the reply again once. With a loss of one half, an attempt then
/// succeeds with 1/4 + 2/8, so half of them fail.
#[test]
fn requests_suffer_the_loss_and_the_delay_of_a_degraded_node() {
    const ONE: &str = "faults=[{kind='degrade',nodes='n0',loss=0.5,at='10s',for='100s'}]";
    const TWO: &str = "faults=[{kind='degrade',nodes='n0..n1',loss=0.5,at='10s',for='100s'}]";
    const SLOW: &str = "faults=[{kind='degrade',nodes='n0',latency_factor=30,at='10s',for='100s'}]";
    const LEADER: &str = "faults=[{kind='degrade',nodes='all',loss=0.5,at='10s',for='100s'}]";
    const ALL_LOST: &str = "faults=[{kind='degrade',nodes='all',loss=1,at='20s'}]";
    const SHORT: &str = "faults=[{kind='degrade',nodes='n0',loss=1,at='10s',for='100ms'}]";
    const CLIENTS: &str = "clients={rate='100/s',timeout='300ms'}";
    const RETRY: &str = "clients={rate='100/s',timeout='300ms',retries=1}";
    const BACKLOG: &str = "clients={rate='100/s',timeout='300ms',capacity='50/s',backlog=100}";
    const BREAKER: &str =
        "clients={rate='100/s',timeout='300ms',breaker={failures=1,open_for='700ms'}}";
    const STANDBYS: &str = "actions={fail_over={}}";
    const EXPONENTIAL: &str = "network.latency={kind='exponential',mean='10ms'}";

    for (changes, failed) in [
        (&[ONE, CLIENTS][..], 1250.0),
        (&[ONE, BACKLOG], 1250.0),
        // The retry goes to a node that works.
        (&[ONE, RETRY], 0.0),
        // Both attempts go to degraded nodes in one of six cases.
        (&[TWO, RETRY], 10_000.0 / 6.0 / 4.0),
        // With a standby, the retry goes to the same node.
        (&[LEADER, RETRY, STANDBYS], 2500.0),
        // The breaker is closed for two requests of 40 ms, and open for two trials of 1 s. In such
        // a cycle, one request and one trial fail. The last 300 ms are spared, which leaves
        // nearly 48 cycles.
        (&[ONE, BREAKER], 96.0),
        // It does not help to turn to nodes that nothing reaches, whatever the breaker does.
        (&[ALL_LOST, BREAKER], 10_000.0),
        // A request outlasts a short loss of everything.
        (&[SHORT, CLIENTS], 0.0),
        (&[SHORT, BACKLOG], 0.0),
        // The round trip is too slow if it usually takes over 10 ms, which has a chance of 2/e.
        (&[SLOW, CLIENTS, EXPONENTIAL], 2500.0 * 2.0 / std::f64::consts::E),
    ] {
        let run = first_run(&read_with(UNWATCHED, changes));
        let found = run.clients().failed_total();
        assert!((found - failed).abs() <= 0.005 * failed, "{changes:?}: {found}, not {failed}");
    }
}

/// The old leader is cut off for the last four minutes, and its local clients send it 100 writes/s.
#[test]
fn a_write_conflicts_if_it_reaches_the_old_leader() {
    let intact = ["clients.timeout=300ms", "faults.0.for=1h"];
    compare(&[("github-2018", &intact, &[("conflicting_writes_per_run", 24_000.0)])]);

    for (degradation, conflicts) in [
        // Every write times out, but is executed.
        ("latency_factor=1000", 24_000.0),
        // TCP has time to send each request twice.
        ("loss=0.5", 18_000.0),
        // A round trip of 200 ms leaves no time for that.
        ("loss=0.5,latency_factor=1000", 12_000.0),
        ("loss=1,for='3m'", 6000.0),
    ] {
        let fault = format!("faults.1={{kind='degrade',nodes='n0',at='1m',{degradation}}}");
        let changes = [&intact[..], &[fault.as_str()]].concat();
        compare(&[("github-2018", &changes, &[("conflicting_writes_per_run", conflicts)])]);
    }
}

/// Its timeout is too long to remove any node.
const UNWATCHED: &str = "duration = '2m'\ncluster.nodes = 4\ntopology.kind = 'centralized'\n\
    detector = { kind = 'timeout', timeout = '1h' }";

/// Both nodes are paused for 5 s. Requests fail from then on until the breakers try again, 60 s
/// after they have opened.
#[test]
fn an_open_breaker_is_no_false_positive() {
    compare(&[(
        "circuit-breaker",
        &[
            "cluster.nodes=2",
            "clients.breaker.open_for=60s",
            "faults=[{kind='pause',nodes='all',at='1m',for='5s'}]",
        ],
        &[
            ("failed_requests_pause_per_run", 6210.0),
            ("failed_requests_false_positive_per_run", 0.0),
        ],
    )]);
}

/// Each of five nodes gets 20 requests/s. A deep check needs half an interval to the next probe,
/// two more intervals, and the timeout of the last probe: 1 + 4 + 1 = 6 s.
#[test]
fn only_a_deep_check_finds_a_hung_node_and_that_is_no_false_positive() {
    compare(&[
        (
            "hung-node",
            &[],
            &[
                ("detected", 0.0),
                ("failed_requests_crash_per_run", 20.0 * 240.0),
                ("unfinished_failovers_per_run", 1.0),
                ("availability", 0.84),
            ],
        ),
        (
            "hung-node",
            &[DEEP],
            &[
                ("detection_s_mean", 6.0),
                ("false_positives", 0.0),
                ("wrong_opinions_per_run", 0.0),
                ("failed_requests_per_run", 120.0),
            ],
        ),
        (
            "hung-node",
            &[DEEP, "faults.0.for=1m"],
            &[("detected", 1.0), ("false_positives", 0.0), ("failover_s_mean", 6.0)],
        ),
        // The same without a failure is a false positive.
        (
            "hung-node",
            &[DEEP, "faults=[{kind='pause',scope='application',nodes='n0',at='1m',for='1m'}]"],
            &[("false_positives", 1.0), ("failed_requests_pause_per_run", 120.0)],
        ),
        // Requests of the last second get their reply in time.
        (
            "hung-node",
            &["faults.0.for=10s"],
            &[
                ("unnoticed", 1.0),
                ("failed_requests_per_run", 20.0 * 9.0),
                ("failover_s_mean", 10.0),
            ],
        ),
        (
            "hung-node",
            &[DEEP, "clients.learn_after=3s", "actions.remove.after=1s"],
            &[("failover_s_mean", 10.0), ("failed_requests_per_run", 200.0)],
        ),
    ]);
}

/// The hang begins at 55 s, and is detected after 5 + 20 + 1 = 26 s on average, between 76 s and
/// 86 s. Restarts follow every 30 s until 600 s, which are 18.
#[test]
fn a_restart_takes_time_and_can_become_a_loop() {
    const PATIENT: &str = "actions.restart.again_after=1m";
    const PAUSE: &str = "faults=[{kind='pause',nodes='n0',at='1m',for='5m'}]";
    const CRASH: &str = "faults=[{kind='crash',nodes='n0',at='1m'}]";
    compare(&[
        (
            "restart-loop",
            &[],
            &[
                ("restarts_per_run", 18.0),
                ("repeated_restarts_per_run", 17.0),
                ("failed_requests_per_run", 20.0 * 545.0),
                ("crashes", 1.0),
            ],
        ),
        (
            "restart-loop",
            &[PATIENT],
            &[
                ("restarts_per_run", 1.0),
                ("restart_downtime_s_per_run", 40.0),
                ("failover_s_mean", 66.0),
                ("failed_requests_crash_per_run", 20.0 * 66.0),
            ],
        ),
        ("restart-loop", &[PATIENT, "actions.restart.after=10s"], &[("failover_s_mean", 76.0)]),
        (
            "restart-loop",
            &[PATIENT, CRASH],
            &[
                ("restarts_per_run", 1.0),
                ("unnecessary_restarts_per_run", 0.0),
                ("failover_s_mean", 66.0),
            ],
        ),
        (
            "restart-loop",
            &[PATIENT, PAUSE],
            &[
                ("crashes", 0.0),
                ("unnecessary_restarts_per_run", 1.0),
                ("failed_requests_pause_per_run", 20.0 * 26.0),
                ("failed_requests_false_positive_per_run", 20.0 * 40.0),
            ],
        ),
        (
            "restart-loop",
            &[PATIENT, PAUSE, "actions.remove.after=0s"],
            &[
                ("failed_requests_false_positive_per_run", 0.0),
                ("failed_requests_per_run", 20.0 * 26.0),
            ],
        ),
    ]);
}

/// Each of four nodes gets 25 requests/s, and a crash at 60 s is detected after 26 s. Five requests
/// take 0.2 s, and time out 1 s later. Until the verdict, the breaker then tries once in 31 s.
#[test]
fn a_breaker_and_retries_hide_a_crash_and_removed_nodes_lack_capacity() {
    const REFUSED: &str = "faults.0.connections=refused";
    const TWO: &str = "faults=[{kind='crash',nodes='n0..n1',at='1m'}]";
    const NEVER_DETECTED: &str = "detector.misses=15";
    compare(&[
        (
            "circuit-breaker",
            &[],
            &[("failover_s_mean", 1.2), ("failed_requests_per_run", 30.0 + 24.8 / 31.0)],
        ),
        (
            "circuit-breaker",
            &[REFUSED],
            &[("failover_s_mean", 0.2), ("failed_requests_per_run", 5.0 + 24.8 / 30.0)],
        ),
        ("circuit-breaker", &["clients.rate=1/s"], &[("failover_s_mean", 21.0)]),
        (
            "circuit-breaker",
            &[NO_BREAKER],
            &[("failover_s_mean", 26.0), ("failed_requests_per_run", 650.0)],
        ),
        (
            "circuit-breaker",
            &["clients.retries=1"],
            &[("failed_requests_per_run", 0.0), ("retried_requests_per_run", 30.8)],
        ),
        (
            "circuit-breaker",
            &[NO_BREAKER, REFUSED, "clients.retries=1"],
            &[("failover_s_mean", 0.0), ("retried_requests_per_run", 625.0)],
        ),
        // Both attempts fail with the probability 2/4 × 1/3, for 120 s.
        (
            "circuit-breaker",
            &[NO_BREAKER, TWO, NEVER_DETECTED, "clients.retries=1"],
            &[("failed_requests_per_run", 2000.0), ("retried_requests_per_run", 4000.0)],
        ),
        // Three nodes serve 90 of the 100 requests/s, from the verdict to the end.
        (
            "circuit-breaker",
            &[NO_BREAKER, "clients.capacity=30/s"],
            &[
                ("failed_requests_crash_per_run", 650.0),
                ("failed_requests_overload_per_run", 10.0 * 94.0),
            ],
        ),
        // The breaker opens at 61.2 s, tries at 92.2 s, and closes at 123.2 s.
        (
            "circuit-breaker",
            &[NEVER_DETECTED, "faults.0.for=40s", "clients.capacity=30/s"],
            &[("failed_requests_overload_per_run", 10.0 * 62.0)],
        ),
        // A monitor that is cut off takes all nodes out of service, each after 26 s. The last one
        // goes after 29 s, and the first one is back 2 s after the outage.
        (
            "circuit-breaker",
            &[NO_BREAKER, "faults=[{kind='partition',isolate='m0',at='1m',for='100s'}]"],
            &[("failed_requests_false_positive_per_run", 100.0 * 73.0)],
        ),
    ]);
}

/// The last renewal was half an interval before the fault, so the lease of 10 s expires after
/// 9.5 s. A leader that runs tries to renew after 0.5 s, and stops 5 s later by its own clock.
#[test]
fn a_pause_or_a_slow_clock_defeats_a_lease_and_fencing_tokens_repair_that() {
    const SLOW_CLOCK: &str = "faults=[{kind='clock',nodes='all',drift=-750000,at='20s'},{kind='partition',isolate='leader',at={between=['56s','60s']},for='40s'}]";
    const LOCAL: &str = "clients.local_share=1";
    const TOKENS: &str = "clients.fencing_tokens=true";
    compare(&[
        (
            "paused-lease-holder",
            &[],
            &[
                ("conflicting_writes_per_run", 950.0),
                ("two_leaders_s_per_run", 20.5),
                ("failover_s_mean", 9.5),
                ("false_positives", 1.0),
            ],
        ),
        (
            "paused-lease-holder",
            &[TOKENS],
            &[("conflicting_writes_per_run", 0.0), ("rejected_writes_per_run", 950.0)],
        ),
        (
            "paused-lease-holder",
            &["clients.learn_after=2s"],
            &[("conflicting_writes_per_run", 1150.0), ("failed_requests_per_run", 1150.0)],
        ),
        (
            "paused-lease-holder",
            &["faults.0.for=4s"],
            &[
                ("conflicting_writes_per_run", 0.0),
                ("failed_requests_pause_per_run", 300.0),
                ("failovers_per_run", 0.0),
            ],
        ),
        (
            "paused-lease-holder",
            &[CUT_OFF_LEADER, LOCAL],
            &[
                ("conflicting_writes_per_run", 0.0),
                ("two_leaders_s_per_run", 0.0),
                ("leaderless_s_per_run", 4.0),
                ("false_positives", 1.0),
            ],
        ),
        (
            "paused-lease-holder",
            &[CUT_OFF_LEADER, LOCAL, "clients.async_replication=true"],
            &[("conflicting_writes_per_run", 550.0)],
        ),
        (
            "paused-lease-holder",
            &[CUT_OFF_LEADER, "clients.retries=3"],
            &[("failed_requests_per_run", 650.0), ("retried_requests_per_run", 300.0)],
        ),
        // At a quarter of the speed, the lease expires after 10 − 2 s, and the leader stops after
        // 2 + 20 s.
        ("paused-lease-holder", &[SLOW_CLOCK, LOCAL], &[("conflicting_writes_per_run", 1400.0)]),
        (
            "paused-lease-holder",
            &[SLOW_CLOCK, LOCAL, TOKENS],
            &[("conflicting_writes_per_run", 0.0), ("rejected_writes_per_run", 1400.0)],
        ),
        // A store that restarts keeps the leader. After a long crash, the holder has given up,
        // and gets its lease back with its next heartbeat.
        (
            "paused-lease-holder",
            &["faults=[{kind='crash',nodes='m0',at='1m',for='2s'}]"],
            &[("elections_per_run", 0.0), ("failed_requests_per_run", 0.0)],
        ),
        (
            "paused-lease-holder",
            &["faults=[{kind='crash',nodes='m0',at='1m',for='20s'}]"],
            &[
                ("elections_per_run", 1.0),
                ("two_leaders_s_per_run", 0.0),
                ("failed_requests_false_positive_per_run", 100.0 * (20.5 - 5.5)),
            ],
        ),
    ]);
}

/// The partition lasts 60 s, and 50 requests/s come from each side. The verdict follows after
/// 4.5 s, and is withdrawn 0.5 s after the partition.
#[test]
fn with_fencing_conflicting_writes_go_from_some_to_none() {
    compare(&[
        (
            "fencing",
            &[],
            &[
                ("conflicting_writes_per_run", 0.0),
                ("failover_s_mean", 7.5),
                ("failed_requests_per_run", 50.0 * (7.5 + 53.5)),
            ],
        ),
        (
            "fencing",
            &[NO_FENCE],
            &[
                ("conflicting_writes_per_run", 50.0 * 55.0),
                ("failover_s_mean", 5.5),
                ("failed_requests_per_run", 50.0 * 5.5),
            ],
        ),
        (
            "fencing",
            &[NO_FENCE, "clients.fencing_tokens=true"],
            &[("conflicting_writes_per_run", 0.0), ("rejected_writes_per_run", 50.0 * 55.0)],
        ),
        (
            "fencing",
            &[NO_FENCE, "actions.fail_over.demote_after=10s"],
            &[("conflicting_writes_per_run", 50.0 * 65.0)],
        ),
        (
            "fencing",
            &[NO_FENCE, "actions.fail_over.stop_after=3s"],
            &[("conflicting_writes_per_run", 0.0)],
        ),
        // No fence brings back what was not replicated.
        (
            "fencing",
            &["clients.async_replication=true"],
            &[("conflicting_writes_per_run", 50.0 * 6.5)],
        ),
        (
            "fencing",
            &["actions.fence.takes=20s"],
            &[
                ("restarts_per_run", 1.0),
                ("restart_downtime_s_per_run", 20.0),
                ("conflicting_writes_per_run", 0.0),
            ],
        ),
    ]);
}

fn simulate(text: &str, changes: &[&str]) -> (Scenario, EngineOutput) {
    let scenario = read_with(text, changes);
    let output =
        run_in_detail(&scenario, 0, None, &RunControl::default()).expect("nothing stops it");
    (scenario, output)
}

/// The time in which nodes were marked down, but had neither failed nor left.
fn false_downtime_nanos(output: &EngineOutput, warmup: Time) -> u128 {
    let mut nanos = 0;
    for (_, periods) in output.history.as_ref().expect("clients need a history").nodes() {
        let mut times: Vec<Time> =
            periods.iter().flat_map(|(_, period)| [period.start, period.end]).collect();
        times.iter_mut().for_each(|time| *time = (*time).clamp(warmup, output.outcome.end));
        times.sort_unstable();
        for &[start, end] in times.array_windows() {
            let has = |wanted: fn(&Status) -> bool| {
                periods.iter().any(|(status, period)| wanted(status) && period.contains(&start))
            };
            let is_draining = periods.iter().any(|(status, period)| {
                matches!(status, Status::Crashed { reason: StopReason::Left, .. })
                    && period.start == end
            });
            if has(|status| *status == Status::MarkedDown)
                && !is_draining
                && !has(|status| {
                    matches!(status, Status::Crashed { .. } | Status::Hung | Status::Starting)
                })
            {
                nanos += u128::from((end - start).nanos());
            }
        }
    }
    nanos
}

#[test]
fn in_scenarios_with_faults_the_history_has_the_false_downtime_and_clients_change_no_digest() {
    assert!(compare_with_and_without_clients("faults/") > 5);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn in_all_scenarios_the_history_has_the_false_downtime_and_clients_change_no_digest() {
    assert!(compare_with_and_without_clients("") > 40);
}

/// Returns how many of the scenarios in a folder have false downtime.
fn compare_with_and_without_clients(folder: &str) -> u32 {
    let mut with_downtime = 0;
    for name in scenarios().into_iter().filter(|path| path.starts_with(folder)) {
        let text = built_in::find(&name).expect("it is built in").text;
        let mut table: toml::Table = text.parse().expect("it is TOML");
        let mut text = text.to_owned();
        // Requests that wait in a backlog change the run. So it is compared without its own
        // clients.
        if table.remove("clients").is_some_and(|clients| clients.get("backlog").is_some()) {
            let (scenario, output) = simulate(&text, &[]);
            let downtime = false_downtime_nanos(&output, Time::ZERO + scenario.warmup);
            assert_eq!(downtime, output.outcome.false_downtime_nanos, "{name}");
            text = table.to_string();
        }

        let (scenario, with_clients) = simulate(&text, &["clients.rate=1/s"]);
        let (_, as_shipped) = simulate(&text, &[]);
        let expected = as_shipped.outcome.false_downtime_nanos;
        assert_eq!(
            false_downtime_nanos(&with_clients, Time::ZERO + scenario.warmup),
            expected,
            "{name}"
        );
        assert_eq!(with_clients.digest, as_shipped.digest, "{name}");
        assert_eq!(
            with_clients.counted_messages, as_shipped.counted_messages,
            "{name} keeps its fast path"
        );
        with_downtime += u32::from(expected > 0);
    }
    with_downtime
}

#[test]
fn only_actions_that_change_a_node_leave_the_fast_path() {
    for (actions, is_fast) in [
        ("remove={}", true),
        ("fail_over={}", true),
        ("restart={takes='5s'}", false),
        ("fence={}", false),
    ] {
        let text = built_in::find("hung-node").expect("it is built in").text;
        let (_, output) = simulate(text, &[&format!("actions={{{actions}}}")]);
        assert_eq!(output.counted_messages > 0, is_fast, "{actions}");
    }
}

/// Cases in which the usual order of events does not hold.
#[test]
fn clients_stay_with_what_works() {
    const LATE_PROMOTION: &str =
        "actions={fence={after='2s',takes='3s'},fail_over={after='10s',demote_after='10s'}}";
    const SLOW_NETWORK: &str = "network.latency={kind='constant',value='600ms'}";
    compare(&[
        // No node is left to turn to.
        (
            "circuit-breaker",
            &["faults.0.nodes=all"],
            &[("failovers_per_run", 0.0), ("unfinished_failovers_per_run", 4.0)],
        ),
        // The verdict is withdrawn before the standby is promoted. The fence still comes, 2 s after
        // it.
        (
            "fencing",
            &["faults=[{kind='pause',nodes='n0',at='1m',for='5.5s'}]"],
            &[
                ("failed_requests_pause_per_run", 450.0),
                ("failed_requests_false_positive_per_run", 100.0),
                ("conflicting_writes_per_run", 0.0),
            ],
        ),
        (
            "fencing",
            &[
                "actions={fail_over={after='3s'}}",
                "faults.0={kind='partition',isolate='m0',at='1m',for='6s'}",
            ],
            &[("conflicting_writes_per_run", 0.0), ("failed_requests_per_run", 0.0)],
        ),
        (
            "fencing",
            &[LATE_PROMOTION, "faults=[{kind='crash',nodes='n0',at='1m'}]"],
            &[("conflicting_writes_per_run", 0.0), ("failover_s_mean", 16.5)],
        ),
        // The clients are on the side of the only member. They wait from its fence to the promotion.
        (
            "fencing",
            &["faults.0={kind='partition',groups=['m0','n0'],at='1m',for='1m'}"],
            &[("failed_requests_per_run", 100.0)],
        ),
        (
            "fencing",
            &["faults.0={kind='partition',isolate='n0',at='1m',for='1m'}"],
            &[("failed_requests_per_run", 3050.0)],
        ),
        // Several requests for the lease are on their way at once.
        (
            "paused-lease-holder",
            &["faults=[]", SLOW_NETWORK],
            &[("leaderless_s_per_run", 0.0), ("elections_per_run", 0.0)],
        ),
        // The store forgets the lease while its holder is cut off.
        (
            "paused-lease-holder",
            &[
                "topology.demotion_takes=3s",
                "faults=[{kind='crash',nodes='m0',at='1m',for='0.2s'},{kind='partition',isolate='leader',at='59s',for='40s'}]",
            ],
            &[("two_leaders_s_per_run", 0.0), ("elections_per_run", 1.0)],
        ),
        (
            "kubernetes-leader-election",
            &["cluster.nodes=1", "faults=[{kind='crash',nodes='n0',at='3m',for='5s'}]"],
            &[("failovers_per_run", 1.0), ("unfinished_failovers_per_run", 0.0)],
        ),
        // The node runs for a second between its restarts. The hang is still their reason.
        (
            "restart-loop",
            &["actions.restart.again_after=41s"],
            &[("failed_requests_false_positive_per_run", 0.0)],
        ),
    ]);
}

/// Two ways to calculate the same chance of a failure can differ by rounding.
#[test]
fn clients_without_retries_retry_no_request() {
    for nodes in [5, 7, 30, 100] {
        let text = format!(
            "duration = '10m'\ncluster.nodes = {nodes}\nclients.rate = '1000/s'\nnetwork.loss = 0.013
            topology = {{ kind = 'centralized', interval = '1s' }}
            detector = {{ kind = 'timeout', timeout = '20s' }}
            faults = [{{ kind = 'crash', nodes = 'each', mtbf = '5m', for = '1m' }}]"
        );
        let run = first_run(&read_with(&text, &[]));
        assert_eq!(Estimates::of(&[run]).value(Metric::RetriedRequests), Some(0.0), "{nodes}");
    }
}
