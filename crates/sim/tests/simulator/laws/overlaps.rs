//! The condition of a node or a link follows from its active faults.

use hbsim_engine::metrics::Metric::*;

use super::{assert_within, five_nodes};

#[test]
fn a_dead_machine_refuses_no_connections() {
    let faults = "{ kind = 'crash', nodes = 'n1', at = '30s' },
        { kind = 'crash', nodes = 'n1', at = '30.1s', for = '1ms', connections = 'refused' }";
    let pull = "topology={kind='pull',interval='2s',schedule='fixed-delay',probe_timeout='5s'}";
    let results = five_nodes(faults, &[pull, "detector={kind='misses',misses=3}"]);
    // Three probes time out, with two delays between them.
    assert_within(&results, DetectionMean, 19.0..=21.0);
}

#[test]
fn a_stall_that_ends_during_a_hang_is_not_blamed_later() {
    let faults = "{ kind = 'pause', scope = 'application', nodes = 'n1', at = '30s', for = '2s' },
        { kind = 'hang', nodes = 'n1', at = '31s', for = '2s' },
        { kind = 'degrade', nodes = 'n1', loss = 1.0, at = '4m', for = '20s' }";
    let gossip = "topology={kind='gossip',interval='1s'}";
    let results =
        five_nodes(faults, &[gossip, "cluster.heartbeats_by=application", "detector.timeout=8s"]);
    assert_within(&results, FalsePositivesPause, 0.0..=0.0);
    assert_within(&results, FalsePositivesLoss, 20.0..=20.0);
}

#[test]
fn a_node_does_not_come_back_between_faults_that_touch() {
    for (first, second, metric) in [
        ("crash", "crash", Crashes),
        ("crash", "crash", Detected),
        ("crash", "leave", Detected),
        ("pause", "pause", FalsePositives),
    ] {
        let first = format!("{{ kind = '{first}', nodes = 'n0', at = '60s', for = '3s' }}");
        let second = format!("{{ kind = '{second}', nodes = 'n0', at = '63s', for = '3s' }}");
        for faults in [format!("{first}, {second}"), format!("{second}, {first}")] {
            assert_within(&five_nodes(&faults, &[]), metric, 20.0..=20.0);
        }
    }
}

/// n0 is up again when the monitor resumes, and finds all five nodes silent.
#[test]
fn all_faults_of_an_instant_end_before_any_node_acts() {
    let crash = "{ kind = 'crash', nodes = 'n0', at = '20s', for = '20s' }";
    let pause = "{ kind = 'pause', nodes = 'm0', at = '20s', for = '20s' }";
    for faults in [format!("{crash}, {pause}"), format!("{pause}, {crash}")] {
        assert_within(&five_nodes(&faults, &[]), FalsePositivesPerRun, 5.0..=5.0);
    }
}

#[test]
fn a_hang_ends_with_its_process_and_the_next_one_hits_the_new_process() {
    let faults = "{ kind = 'hang', nodes = 'n0', at = '1m', every = '5m' },
        { kind = 'crash', nodes = 'n0', at = '2m', every = '5m', for = '10s' }";
    let results = five_nodes(faults, &[]);
    assert_within(&results, Detected, 40.0..=40.0);
    assert_within(&results, DetectionMean, 64.0..=65.0);
}

#[test]
fn a_monitor_is_replaced_if_its_faults_are_long_enough_together() {
    let faults = "{ kind = 'pause', nodes = 'm0', at = '20s', for = '8s' },
        { kind = 'pause', nodes = 'm0', at = '26s', for = '8s' }";
    let results = five_nodes(faults, &["topology.replaced_after=10s"]);
    assert_within(&results, FalsePositives, 0.0..=0.0);
}

#[test]
fn a_monitor_is_replaced_even_if_its_fault_begins_with_one_of_the_switch() {
    let faults = "{ kind = 'pause', nodes = 'm0', at = '20s', for = '30s' },
        { kind = 'partition', isolate = 'switch', at = '20s', for = '1s' }";
    let results = five_nodes(faults, &["topology.replaced_after=10s"]);
    assert_within(&results, FalsePositives, 0.0..=0.0);
}

#[test]
fn a_message_passes_a_degraded_switch_once() {
    let results = five_nodes("{ kind = 'degrade', nodes = 'switch', loss = 0.1, at = '0s' }", &[]);
    let sent = results.total(MessagesSent);
    assert_within(&results, MessagesLost, 0.095 * sent..=0.105 * sent);
}

#[test]
fn a_second_fault_does_not_shorten_a_detection() {
    for second in [
        "{ kind = 'crash', nodes = 'n0', at = '64s', for = '1ms' }",
        "{ kind = 'leave', nodes = 'n0', at = '60s', for = '4s' }",
    ] {
        let faults =
            format!("{{ kind = 'crash', nodes = 'n0', at = '60s', for = '1s' }}, {second}");
        let results =
            five_nodes(&faults, &["cluster={nodes=5,startup='10s',heartbeats_by='application'}"]);
        assert_within(&results, Crashes, 20.0..=20.0);
        assert_within(&results, DetectionMean, 4.0..=5.1);
    }
}

#[test]
fn a_crash_in_the_initial_delay_is_no_restart_loop() {
    let faults = "{ kind = 'leave', nodes = 'n0', at = '10s', for = '10s' },
        { kind = 'crash', nodes = 'n0', at = '22s' }";
    let results = five_nodes(faults, &["actions.restart.takes=5s", "verdict.initial_delay=10s"]);
    assert_within(&results, Restarts, 20.0..=20.0);
    assert_within(&results, RepeatedRestarts, 0.0..=0.0);
}

#[test]
fn a_member_of_swim_only_joins_after_its_start_whether_or_not_another_leaves_later() {
    let crash = "{ kind = 'crash', nodes = 'n1', at = '30s', for = '1m' }";
    let leave = "{ kind = 'leave', nodes = 'n0', at = '9m' }";
    let settings = [
        "topology={kind='swim',interval='1s',push_pull_interval='30s'}",
        "cluster.heartbeats_by=application",
        "cluster.startup=20s",
    ];
    for faults in [crash.to_owned(), format!("{crash}, {leave}")] {
        assert_within(&five_nodes(&faults, &settings), Flaps, 0.0..=0.0);
    }
}
