//! Causes and missed crashes claim no more than the runs show.

use hbsim_engine::metrics::Metric::*;

use super::{assert_within, five_nodes};

const PULL: &str = "topology={kind='pull',interval='1s'}";
const GOSSIP: &str = "topology={kind='gossip',interval='1s'}";
const LEASE: &str = "topology={kind='lease',interval='1s',renew_deadline='3s'}";

#[test]
fn the_cause_is_what_kept_away_most_heartbeats() {
    let gc = "{ kind = 'pause', nodes = 'each', mtbf = '1s', for = '50ms' }";
    let loss = "{ kind = 'degrade', nodes = 'all', loss = 0.1, at = '0s' }";
    let queue = "{ kind = 'slow', nodes = 'everybody', added_delay = '1ms', at = '0s' }";
    let blip = "{ kind = 'partition', isolate = 'n0', at = '68s', for = '1s' }";
    let pause = "{ kind = 'pause', nodes = 'n0', at = '1m', for = '7s' }";
    let long = "{ kind = 'partition', isolate = 'n0', at = '60s', for = '40s' }";
    for (guilty, innocent, change, cause) in [
        ("'pause', nodes = 'm0'", gc, "seed=1", FalsePositivesObserverPause),
        ("'pause', nodes = 'm0'", gc, PULL, FalsePositivesObserverPause),
        ("'pause', nodes = 'n0'", loss, "topology.schedule=fixed-delay", FalsePositivesPause),
        ("'pause', nodes = 'n0'", blip, PULL, FalsePositivesPause),
        ("'pause', nodes = 'n0'", blip, GOSSIP, FalsePositivesPause),
        ("'degrade', nodes = 'n0', loss = 1", blip, "seed=1", FalsePositivesLoss),
        ("'degrade', nodes = 'n0', loss = 1", blip, GOSSIP, FalsePositivesLoss),
        ("'degrade', nodes = 'n0', loss = 1", long, "detector.timeout=100s", FalsePositivesLoss),
        (
            "'degrade', links = { from = 'n0', to = 'm0' }, loss = 1",
            queue,
            PULL,
            FalsePositivesLoss,
        ),
        ("'degrade', nodes = 'n0', added_latency = '20s'", gc, "seed=1", FalsePositivesLatency),
        ("'degrade', nodes = 'n0', added_latency = '20s'", loss, PULL, FalsePositivesLatency),
        ("'degrade', nodes = 'n0', added_latency = '20s'", blip, GOSSIP, FalsePositivesLatency),
        ("'partition', isolate = 'n0'", pause, "seed=1", FalsePositivesPartition),
        ("'partition', isolate = 'n0'", loss, "network.transport=tcp", FalsePositivesPartition),
        ("'partition', isolate = 'leader'", gc, LEASE, FalsePositivesPartition),
        ("'partition', isolate = 'leader', direction = 'in'", gc, LEASE, FalsePositivesPartition),
    ] {
        let faults = format!("{{ kind = {guilty}, at = '1m', for = '2m' }}, {innocent}");
        let results = five_nodes(&faults, &["detector.timeout=10s", change]);
        let share = results.total(cause) / results.total(FalsePositives);
        assert!(share >= 0.9, "{faults} with {change}: {share}");
    }
}

#[test]
fn a_crash_is_only_missed_if_it_lasts_long_enough_to_be_detected() {
    for (monitor, crash, missed) in [
        ("'crash', at = '1m', for = '2s'", "at = '1m', for = '2s'", 0.0),
        ("'crash', at = '1m'", "at = '598s'", 0.0),
        ("'crash', at = '1m'", "at = '2m', for = '10s'", 20.0),
        ("'pause', at = '1m', for = '5m'", "at = '2m', for = '2s'", 0.0),
        ("'pause', at = '1m', for = '5m'", "at = '2m', for = '1m'", 20.0),
        ("'pause', at = '1m'", "at = '2m'", 20.0),
    ] {
        let faults = format!(
            "{{ nodes = 'm0', kind = {monitor} }}, {{ kind = 'crash', nodes = 'n0', {crash} }}"
        );
        assert_within(&five_nodes(&faults, &[]), Undetected, missed..=missed);
    }
}

#[test]
fn a_crash_between_two_reports_is_not_missed() {
    let topology = "topology={kind='hierarchical',uplink={interval='30s',report='periodic'}}";
    let results =
        five_nodes("{ kind = 'crash', nodes = 'n0', at = '1m', for = '20s' }", &[topology]);
    assert_within(&results, Unnoticed, 1.0..=19.0);
    assert_within(&results, Undetected, 0.0..=0.0);
}

#[test]
fn a_node_is_stuck_even_if_it_is_marked_up_just_before_the_end() {
    let partition = "{ kind = 'partition', isolate = 'n0', at = '30s', for = '9m' }";
    assert_within(&five_nodes(partition, &["warmup=1m"]), StuckDown, 20.0..=20.0);
}

#[test]
fn a_node_that_is_cut_off_late_is_stuck_if_the_fault_never_ends() {
    for (timing, stuck) in [("at = '8m'", 20.0), ("at = '8m', for = '3m'", 0.0)] {
        let partition = format!("{{ kind = 'partition', isolate = 'n0', {timing} }}");
        assert_within(&five_nodes(&partition, &[]), StuckDown, stuck..=stuck);
    }
}

#[test]
fn the_start_is_counted_apart_unless_the_node_stays_down() {
    let cut_off = "{ kind = 'partition', isolate = 'all', at = '5.9s', for = '1m' }";
    let detour = "{ kind = 'degrade', nodes = 'all', added_latency = '1m', at = '0s', for = '2m' }";
    for (fault, change, apart, counted) in [
        ("", "seed=1", 100.0, 0.0),
        ("", "verdict.probation=1m", 0.0, 100.0),
        (cut_off, "seed=1", 0.0, 100.0),
        (detour, "seed=1", 0.0, 100.0),
    ] {
        let results = five_nodes(fault, &["network.latency=6s", change]);
        assert_within(&results, FalsePositivesAtStart, apart..=apart);
        assert_within(&results, FalsePositives, counted..=counted);
    }
}

/// With a fanout of 1, the first heartbeats of 100 nodes need longer to spread than these timeouts.
#[test]
fn a_pause_that_is_far_too_short_changes_neither_a_count_nor_a_cause_in_gossip() {
    let short_pauses = "{ kind = 'pause', nodes = 'each', mtbf = '10s', for = '600ms' }";
    let gossip = |changes: &[&str]| {
        let cluster = ["cluster.nodes=100", "topology={kind='gossip',fanout=1}", "duration=1m"];
        five_nodes(short_pauses, &[&cluster, changes, &["replications=3"]].concat())
    };

    let from_the_start = gossip(&["detector.timeout=4s"]);
    assert_within(&from_the_start, FalsePositivesAtStart, 100.0..=300.0);
    assert_within(&from_the_start, FalsePositives, 0.0..=0.0);

    let far_too_short = gossip(&["detector.timeout=1500ms", "warmup=20s"]);
    let all = far_too_short.total(FalsePositives);
    assert!(all > 1000.0);
    let of_latency = hbsim_sim::Metric::from_name("false_positives_latency").expect("it exists");
    assert_within(&far_too_short, of_latency, all..=all);
}

#[test]
fn the_availability_is_never_negative() {
    let nobody_is_trusted = ["network.latency=3s", "detector.timeout=0.5s", "cluster.nodes=20"];
    let clients = ["clients.rate=100/s", "replications=10"];
    let results = five_nodes("", &[nobody_is_trusted.as_slice(), &clients].concat());
    assert_within(&results, Availability, 0.0..=1e-9);
}
