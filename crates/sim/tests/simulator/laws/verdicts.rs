//! A verdict follows from those who decide now, and the first one ends the detection time.

use hbsim_engine::metrics::Estimates;
use hbsim_engine::metrics::Metric::*;
use hbsim_test_support::built_in;
use hbsim_test_support::runs::first_runs;

use super::{assert_within, five_nodes};

const RAFT: &str = "topology={kind='leader',interval='1s',election_timeout='3s'}";
const RUNS: f64 = 20.0;

#[test]
fn losing_a_voter_neither_undoes_a_detection_nor_revives_the_node() {
    for (topology, later_fault) in [
        ("pull", "{ kind = 'partition', isolate = 'm0', at = '5m', for = '30s' }"),
        ("centralized", "{ kind = 'crash', nodes = 'm2', at = '2m' }"),
    ] {
        let faults = format!("{{ kind = 'crash', nodes = 'n0', at = '1m' }}, {later_fault}");
        let topology = format!("topology={{kind='{topology}',interval='1s',monitors=3,quorum=3}}");
        let results = five_nodes(&faults, &[&topology]);
        assert_within(&results, DetectionMax, 4.0..=5.1);
        assert_within(&results, UndetectedDowntime, 4.0 * RUNS..=5.1 * RUNS);
    }
}

/// n0 is only cut off with n1, which passes on its last heartbeat when the partition heals.
#[test]
fn old_news_of_a_dead_node_adds_to_the_downtime_but_not_to_the_detection_time() {
    let faults = "{ kind = 'partition', isolate = 'n0..n1', at = '1m', for = '5m' },
        { kind = 'crash', nodes = 'n0', at = '62s' }";
    let results = five_nodes(faults, &["topology={kind='gossip',interval='1s'}"]);
    assert_within(&results, DetectionMax, 2.0..=6.0);
    assert_within(&results, UndetectedDowntime, 6.0 * RUNS..=11.0 * RUNS);
}

#[test]
fn the_detection_time_of_swim_does_not_grow_with_the_run() {
    let [short, long] = ["duration=10m", "duration=30m"].map(|duration| {
        let swim = ["topology={kind='swim'}", "network={transport='tcp',loss=0.4}", duration];
        five_nodes("{ kind = 'crash', nodes = 'n0', at = '2m' }", &swim).value(DetectedMean)
    });
    assert!(short.is_some() && short == long, "{short:?}, {long:?}");
}

/// The verdicts come at about 54.5 s, and the standby takes over just after 62 s.
#[test]
fn a_standby_ends_the_verdicts_of_a_dead_monitor() {
    let faults = "{ kind = 'pause', nodes = 'n0', at = '50s', for = '12s' },
        { kind = 'crash', nodes = 'm0', at = '60s' }";
    let results = five_nodes(faults, &["topology.monitors=2", "topology.redundancy=standby"]);
    assert_within(&results, FalseDowntime, 7.0 * RUNS..=8.0 * RUNS);
}

/// The standby takes over during the pause, and is gone when the first node works again.
#[test]
fn members_find_back_to_the_active_node() {
    for (keys, first, standby) in [
        ("'centralized',monitors=2,redundancy='standby'", "m0", "m1"),
        ("'hierarchical',groups=2,coordinators=2", "c-0-0", "c-0-1"),
    ] {
        let faults = format!(
            "{{ kind = 'pause', nodes = '{first}', at = '1m', for = '2m' }},
            {{ kind = 'crash', nodes = '{standby}', at = '2m' }}"
        );
        let topology = format!("topology={{kind={keys},interval='1s'}}");
        let results = five_nodes(&faults, &[&topology, "warmup=4m"]);
        assert_eq!(results.total(FalseDowntime), 0.0, "{keys}");
    }
}

#[test]
fn a_member_that_has_left_can_return_to_gossip_that_only_pulls() {
    let results = five_nodes(
        "{ kind = 'leave', nodes = 'n0', at = '1m', for = '1m' }",
        &["topology={kind='gossip',interval='1s',exchange='pull'}", "warmup=3m"],
    );
    assert_eq!(results.total(FalseDowntime), 0.0);
}

#[test]
fn nobody_decides_without_a_monitor_a_global_monitor_or_a_quorum() {
    for (keys, lost) in [
        ("'centralized'", "m0"),
        ("'centralized',monitors=2,quorum=2", "m0"),
        ("'hierarchical'", "g0"),
    ] {
        let faults = format!(
            "{{ kind = 'pause', nodes = 'n1', at = '30s', for = '1m' }},
            {{ kind = 'crash', nodes = '{lost}', at = '1m' }},
            {{ kind = 'crash', nodes = 'n0', at = '2m' }}"
        );
        let results = five_nodes(&faults, &[&format!("topology={{kind={keys},interval='1s'}}")]);
        assert_eq!(results.total(Unobserved), RUNS, "{keys}");
        assert_eq!(results.total(Unmonitored), 5.0 * 540.0 * RUNS, "{keys}");
        assert_eq!(results.total(StuckDown), RUNS, "{keys}: the verdict on n1 stands");
    }
}

#[test]
fn a_crash_in_the_warm_up_has_undetected_downtime() {
    let results =
        five_nodes("{ kind = 'crash', nodes = ['m0', 'n0'], at = '20s' }", &["warmup=1m"]);
    assert_eq!(results.total(UndetectedDowntime), 540.0 * RUNS);
}

#[test]
fn a_replaced_leader_evicts_nobody() {
    let faults = "{ kind = 'partition', isolate = 'leader', at = '1m', for = '1m' }";
    let results = five_nodes(faults, &["topology={kind='leader'}", "duration=3m"]);
    assert_within(&results, FalsePositivesPerRun, 1.0..=1.0);
    assert_within(&results, TwoLeaders, 59.0 * RUNS..=61.0 * RUNS);
}

#[test]
fn no_verdict_of_a_former_leader_lasts() {
    for (topology, faults) in [
        // The replaced leader may be n1, which can then never withdraw its votes.
        (
            RAFT,
            "{ kind = 'partition', isolate = 'leader', at = '20s', for = '20s' },
            { kind = 'crash', nodes = 'n1', at = '30s' }",
        ),
        // The first reply of n4 both restores the trust of the leader and deposes it.
        (
            "topology={kind='leader'}",
            "{ kind = 'partition', isolate = 'n4', at = '30s', for = '8s' }",
        ),
    ] {
        let results =
            five_nodes(faults, &[topology, "replications=200", "warmup=1m", "duration=70s"]);
        assert_within(&results, FalseDowntime, 0.0..=0.0);
    }
}

/// A candidate is paused, and reads its votes when another node has long been elected.
#[test]
fn clients_do_not_follow_the_winner_of_a_past_term() {
    let faults = "faults=[{kind='crash',nodes='leader',at='30s',for='5s'},\
        {kind='pause',nodes='random:1',at={between=['31s','31.3s']},for='5s'}]";
    let scenario = built_in::read("etcd-raft", &["warmup=3m", "network.latency=40ms", faults]);
    assert_within(&Estimates::of(&first_runs(&scenario, 200)), FailedRequests, 0.0..=0.0);
}

#[test]
fn a_standby_sends_no_requests_to_a_node_that_has_left() {
    let faults =
        "{ kind = 'leave', nodes = 'n0', at = '10s' }, { kind = 'crash', nodes = 'm0', at = '1m' }";
    let changes =
        ["topology.monitors=2", "topology.redundancy=standby", "clients.rate=100/s", "warmup=30s"];
    assert_eq!(five_nodes(faults, &changes).total(FailedRequests), 0.0);
}

#[test]
fn a_split_brain_ends_when_one_side_hangs() {
    let faults = "{ kind = 'partition', isolate = 'n0', at = '10s' },
        { kind = 'hang', nodes = 'n0', at = '20s' }";
    let changes = ["topology={kind='peers',interval='1s'}", "cluster.heartbeats_by=application"];
    assert_within(&five_nodes(faults, &changes), SplitBrain, 5.0 * RUNS..=6.0 * RUNS);
}

/// The coordinator has just reported that n0 is back, and crashes while that report travels.
#[test]
fn the_global_monitor_marks_a_node_up_even_if_its_coordinator_is_gone() {
    let faults = "{ kind = 'pause', nodes = 'n0', at = '20s', for = '7s' },
        { kind = 'crash', nodes = 'c-0-0', at = '27400ms' }";
    let hierarchy = ["topology={kind='hierarchical',phase='aligned'}", "network.latency=300ms"];
    assert_within(&five_nodes(faults, &hierarchy), FalseDowntime, 2.99 * RUNS..=3.0 * RUNS);
}
