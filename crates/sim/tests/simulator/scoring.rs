//! One fault does not change how another is counted.

use crate::observers::assert_metric;

#[test]
fn a_slow_start_long_ago_does_not_make_a_restart_a_repeated_one() {
    let scenario = "cluster = { nodes = 1, startup = '10s', heartbeats_by = 'application' }
        verdict.initial_delay = '15s'
        actions.restart.takes = '2s'
        faults = [{ kind = 'crash', nodes = 'n0', at = '10s', for = '1s' },
            { kind = 'crash', nodes = 'n0', at = '70s' }]";
    assert_metric(scenario, &[], "restarts_per_run", 1.0);
    assert_metric(scenario, &[], "repeated_restarts_per_run", 0.0);
}

#[test]
fn a_suspicion_that_ended_long_ago_is_no_cause() {
    let scenario = "topology = { kind = 'hierarchical', silent_region = 'dead' }
        verdict.confirm_after = '5s'
        faults = [{ kind = 'pause', nodes = 'n0', at = '10s', for = '4s' },
            { kind = 'crash', nodes = 'c-0-0', at = '60s', for = '10s' }]";
    assert_metric(scenario, &[], "false_positives_relay", 1.0);
}

#[test]
fn a_silence_that_goes_on_also_causes_the_next_verdict() {
    let scenario = "topology.kind = 'hierarchical'
        faults = [{ kind = 'partition', isolate = 'n0', at = '10s', for = '30s' },
            { kind = 'crash', nodes = 'g0', at = '20s', for = '1s' }]";
    assert_metric(scenario, &[], "false_positives_partition", 2.0);
}

#[test]
fn a_warm_up_does_not_make_a_right_verdict_a_false_positive() {
    let scenario = "warmup = '30s'
        verdict.probation = '25s'
        faults = [{ kind = 'crash', nodes = 'n0', at = '10s', for = '10s' },
            { kind = 'crash', nodes = 'n0', at = '40s', for = '10s' }]";
    assert_metric(scenario, &[], "false_positives", 0.0);
}

#[test]
fn a_tiny_pause_of_the_global_monitor_does_not_shorten_the_time_out_of_sight() {
    let scenario = "topology.kind = 'hierarchical'
        detector = { kind = 'timeout', timeout = '20s' }
        faults = [{ kind = 'partition', isolate = 'c-0-0', at = '10s', for = '30s' },
            { kind = 'pause', nodes = 'g0', at = '29s', for = '1ms' }]";
    for time in ["faults.1.at=29s", "faults.1.at=90s"] {
        assert_metric(scenario, &[time], "out_of_sight_s_per_run", 29.885);
    }
}

#[test]
fn a_node_is_only_stuck_down_if_an_endless_fault_can_be_the_reason() {
    let scenario = "cluster.nodes = 2
        faults = [{ kind = 'pause', nodes = 'n0', at = '80s', for = '25s' },
            { kind = 'pause', nodes = 'n0', at = '90s' }]";
    for (fault, stuck) in [
        ("kind='degrade',nodes='all',added_latency='1us'", 0.0),
        ("kind='partition',isolate='n1'", 0.0),
        ("kind='partition',isolate='n0'", 1.0),
        ("kind='pause',nodes='m0'", 1.0),
        ("kind='crash',nodes='m0'", 1.0),
        ("kind='crash',nodes='n1'", 0.0),
    ] {
        assert_metric(
            scenario,
            &[&format!("faults.1={{{fault},at='95s'}}")],
            "stuck_down_per_run",
            stuck,
        );
    }

    let one_of_three = ["topology.monitors=3", "faults.1={kind='crash',nodes='m2',at='95s'}"];
    assert_metric(scenario, &one_of_three, "stuck_down_per_run", 0.0);
}

#[test]
fn a_long_partition_splits_the_brain_even_if_loss_came_first() {
    let scenario = "cluster.nodes = 2
        topology.kind = 'pairs'
        faults = [{ kind = 'degrade', nodes = 'n0', at = '10s', for = '4s', loss = 1 },
            { kind = 'partition', isolate = 'n0', at = '14s', for = '40s' }]";
    assert_metric(scenario, &[], "split_brain_s_per_run", 40.0);
    assert_metric(scenario, &["faults.1.for=100ms"], "split_brain_s_per_run", 0.0);
}

#[test]
fn a_tiny_crash_does_not_improve_the_accuracy() {
    let scenario = "faults = [{ kind = 'partition', isolate = 'n0', at = '10s' },
            { kind = 'crash', nodes = 'n0', at = '20s', for = '1ms' }]";
    assert_metric(scenario, &[], "query_accuracy", 0.12);
}

#[test]
fn gossip_blames_the_backoff_of_tcp_on_its_partition() {
    let scenario = "cluster.nodes = 3
        topology.kind = 'gossip'
        detector = { kind = 'timeout', timeout = '22s' }
        network.transport = 'tcp'
        faults = [{ kind = 'partition', isolate = 'n0', at = '10s', for = '15s' }]";
    assert_metric(scenario, &[], "false_positives_partition", 1.0);
}

#[test]
fn gossip_measures_a_fault_against_the_timeout_that_its_detector_has_learned() {
    let scenario = "cluster.nodes = 10
        topology.kind = 'gossip'
        detector = { kind = 'phi', first_estimate = '30s', window = 20 }
        faults = [{ kind = 'pause', nodes = 'n1', at = '70s', for = '15s' }]";
    assert_metric(scenario, &[], "false_positives_pause", 1.0);
    let partition = "faults.0={kind='partition',isolate='n1',at='70s',for='15s'}";
    assert_metric(scenario, &[partition], "false_positives_partition", 1.0);
}

/// No heartbeat follows the one before by more than a second.
#[test]
fn gossip_takes_the_first_heartbeat_after_each_quick_restart_for_news() {
    let scenario = "cluster.nodes = 4
        topology = { kind = 'gossip', phase = 'aligned' }
        detector = { kind = 'timeout', timeout = '1500ms' }
        faults = [{ kind = 'crash', nodes = 'n1', at = '10200ms', for = '600ms' },
            { kind = 'crash', nodes = 'n1', at = '20900ms', for = '50ms' },
            { kind = 'crash', nodes = 'n1', at = '30960ms', for = '30ms' }]";
    assert_metric(scenario, &[], "wrong_opinions_per_run", 0.0);
}

#[test]
fn a_run_ends_before_its_last_instant() {
    assert_metric("", &[], "messages_per_s", 1.0);
    let recurring = "faults = [{ kind = 'crash', nodes = 'n0', every = '50s', for = '10s' }]";
    assert_metric(recurring, &[], "crashes", 1.0);
}

#[test]
fn a_bad_link_to_all_hits_all_that_a_node_sends_in_every_topology() {
    for links in [
        "faults = [{ kind = 'degrade', links = { from = 'n0', to = 'all' }, loss = 1, at = '1m' }]",
        "faults = [{ kind = 'degrade', links = { from = 'n0' }, loss = 1, at = '1m' }]",
        "network.links = [{ from = 'n0', to = 'all', loss = 1 }]",
    ] {
        for topology in ["centralized", "pull", "gossip", "hierarchical"] {
            let scenario = format!("cluster.nodes = 4\ntopology.kind = '{topology}'\n{links}");
            assert_metric(&scenario, &[], "false_positives", 1.0);
        }
    }
}

/// The reference makes these statements, and each was once wrong there.
#[test]
fn the_reference_is_right_about_rare_cases() {
    let between_sending_and_arrival = "network.latency = '300ms'
        faults = [{ kind = 'partition', isolate = 'n0', at = '10100ms', for = '100ms' }]";
    assert_metric(between_sending_and_arrival, &[], "messages_blocked_per_run", 0.0);
    let at_arrival = ["faults.0.for=250ms"];
    assert_metric(between_sending_and_arrival, &at_arrival, "messages_blocked_per_run", 1.0);

    let probing_peers = "cluster.nodes = 2
        topology = { kind = 'peers', direction = 'pull', schedule = 'fixed-delay', phase = 'aligned' }";
    assert_metric(probing_peers, &[], "messages_per_s", 2.0);

    let full_queue = "cluster = { nodes = 3, capacity = { per_message = '10ms', queue = 2 } }
        network.transport = 'tcp'";
    assert_metric(full_queue, &[], "messages_dropped_per_run", 100.0);
}
