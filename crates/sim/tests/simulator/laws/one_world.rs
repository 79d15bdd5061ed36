//! The network and its faults do not depend on the protocol that is measured on them.

use hbsim_engine::metrics::Metric::*;

use super::{assert_within, five_nodes};

const BURSTS: &str = "network.bursts={mean_good='90s',mean_bad='3s'}";

/// Five links have 32 bursts in ten minutes, and 19 % of them last more than 5 s.
#[test]
fn more_heartbeats_do_not_shorten_a_burst() {
    for interval in ["topology.interval=200ms", "topology.interval=20ms"] {
        assert_within(&five_nodes("", &[BURSTS, interval]), FalsePositivesPerRun, 4.5..=8.0);
    }
}

#[test]
fn the_backoff_of_tcp_does_not_prolong_a_burst() {
    let results = five_nodes("", &[BURSTS, "network.transport=tcp", "detector.timeout=60s"]);
    assert_within(&results, FalsePositives, 0.0..=0.0);
}

#[test]
fn tcp_waits_for_a_round_trip_before_it_sends_again() {
    let one_way = "network.links=[{from='m0',to='all',latency='300ms'}]";
    let detour = "{ kind = 'degrade', nodes = 'all', added_latency = '150ms', at = '0s' }";
    for (fault, latency) in [("", "network.latency=150ms"), ("", one_way), (detour, "warmup=9s")] {
        let tcp =
            ["network={transport='tcp',loss=0.05,latency='0s'}", "detector.timeout=1.9s", latency];
        let stated =
            five_nodes(fault, &[&tcp[..], &["network.rto=504ms"]].concat()).total(FalsePositives);
        assert!(stated > 10.0, "{latency}");
        assert_within(&five_nodes(fault, &tcp), FalsePositives, stated..=stated);
    }
}

/// No node is silent for more than 7 s, but each pause makes a reply late.
#[test]
fn a_late_reply_is_a_sign_of_life_unless_the_scenario_says_otherwise() {
    let pause = "{ kind = 'pause', nodes = 'n0', at = '59.9s', for = '2s' }";
    for kind in ["'pull'", "'peers',direction='pull'"] {
        let topology = format!("topology={{kind={kind},interval='5s',phase='aligned'}}");
        for (change, is_evicted) in [
            ("seed=1", false),
            ("detector={kind='chen',margin='4s'}", false),
            ("topology.probe_timeout=1s", true),
            ("detector={kind='misses',misses=1}", true),
        ] {
            let results = five_nodes(pause, &[&topology, "detector.timeout=9s", change]);
            assert_eq!(results.total(FalsePositives) > 0.0, is_evicted, "{kind}, {change}");
        }
    }
}

#[test]
fn a_machine_that_a_complete_partition_does_not_name_gets_a_side() {
    let regions = "cluster={regions={eu=3,us=4}}";
    for (groups, changes, cut_off) in [
        ("'n0..n1', 'n2..n4'", &[][..], 2.0),
        ("'n0..n2', 'n3..n4'", &["topology.kind=pull"], 2.0),
        ("'n0..n2', 'n3..n4'", &["topology.kind=gossip"], 2.0),
        ("'n0..n2', 'n3..n4'", &["topology.kind=hierarchical"], 2.0),
        ("['n0', 'g0'], 'n1..n4'", &["topology.kind=hierarchical"], 4.0),
        ("['n0', 'm1'], 'n1..n4'", &["topology.monitors=3", "topology.quorum=2"], 4.0),
        ("'n0..n1', 'n2..n6'", &[regions], 5.0),
        ("'n0', 'n1..n6'", &[regions], 1.0),
        // Each coordinator stays with most of its region, and only misses n2.
        ("'n0..n1', 'n2..n6'", &[regions, "topology.kind=hierarchical"], 1.0),
        ("'n0..n1', 'n2..n3'", &[], 0.0),
    ] {
        let fault = format!("{{ kind = 'partition', groups = [{groups}], at = '1m', for = '1m' }}");
        let results = five_nodes(&fault, &[changes, &["detector.timeout=15s"]].concat());
        assert_eq!(results.value(FalsePositivesPerRun), Some(cut_off), "{groups}, {changes:?}");
    }
}

#[test]
fn a_region_is_out_of_sight_while_too_few_global_monitors_hear_of_it() {
    let cut_off = "{ kind = 'partition', isolate = 'region:us', at = '1m', for = '30s' }";
    let and_crash =
        format!("{cut_off}, {{ kind = 'crash', nodes = 'g0', at = '70s', for = '1m' }}");
    for (faults, keys, seconds) in [
        (cut_off, "globals=1", 29.0..=31.0),
        (cut_off, "globals=2", 0.0..=0.0),
        (cut_off, "globals=2,quorum=2", 29.0..=31.0),
        (&and_crash, "globals=1", 9.0..=10.1),
        ("{ kind = 'crash', nodes = 'c-us-0', at = '1m' }", "coordinators=2", 0.0..=0.0),
        ("{ kind = 'pause', nodes = 'g0', at = '1m', for = '1m' }", "globals=1", 0.0..=0.0),
        (cut_off, "uplink={interval='15s'}", 29.0..=31.0),
    ] {
        let topology = format!("topology={{kind='hierarchical',{keys}}}");
        let results =
            five_nodes(faults, &["cluster={regions={eu=3,us=2}}", &topology, "replications=1"]);
        assert_within(&results, OutOfSight, seconds);
    }
}

/// The partition is too short for a verdict. So two of five requests fail for three seconds.
#[test]
fn monitors_do_not_draw_the_clients_to_the_smaller_side_of_a_partition() {
    let split =
        "{ kind = 'partition', groups = [['n0..n1', 'm0'], 'n2..n4'], at = '1m', for = '3s' }";
    for monitors in ["topology.monitors=1", "topology.monitors=3"] {
        let clients = "clients={rate='100/s',timeout='10ms'}";
        let results = five_nodes(split, &[monitors, clients, "replications=1"]);
        assert_within(&results, FailedRequests, 115.0..=125.0);
    }
}
