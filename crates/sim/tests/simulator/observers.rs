//! An observer changes its opinion when a real one would, also where several rules meet.

use hbsim_sim::{Estimates, Metric};
use hbsim_test_support::runs::{first_run, read_with};

/// Checks a metric to two decimal places. Each line of `text` sets a key, and so does each of the
/// `changes`. Otherwise, one node sends a heartbeat each full second for 100 s, to a monitor with a
/// timeout of 3 s.
#[track_caller]
pub(crate) fn assert_metric(text: &str, changes: &[&str], metric: &str, expected: f64) {
    let mut complete = text.to_owned();
    for (key, default) in [
        ("duration", "'100s'"),
        ("cluster", "{ nodes = 1 }"),
        ("topology", "{ kind = 'centralized', phase = 'aligned' }"),
        ("detector", "{ kind = 'timeout', timeout = '3s' }"),
    ] {
        if !text.lines().any(|line| line.trim_start().starts_with(key)) {
            complete += &format!("\n{key} = {default}");
        }
    }
    let run = first_run(&read_with(&complete, changes));
    let found =
        Estimates::of(&[run]).value(Metric::from_name(metric).expect(metric)).expect(metric);
    assert!((found - expected).abs() < 0.005, "{changes:?}: {metric} is {found}, not {expected}");
}

#[test]
fn a_heartbeat_is_one_success_on_any_number_of_channels() {
    let scenario = "verdict.successes = 3
        faults = [{ kind = 'partition', isolate = 'n0', at = '10.5s', for = '10s' }]";
    for network in ["network={}", "network.channels=[{name='a'},{name='b'},{name='c'}]"] {
        assert_metric(scenario, &[network], "false_downtime_s_per_run", 10.0);
    }
}

#[test]
fn a_closed_connection_ends_a_probation() {
    let scenario = "detector = { kind = 'timeout', timeout = '10s' }
        verdict.probation = '20s'
        network = { transport = 'tcp', on_disconnect = 'suspect' }
        faults = [{ kind = 'crash', nodes = 'n0', connections = 'refused', at = '10.5s', every = '5s', for = '2s' }]";
    assert_metric(scenario, &[], "detected", 1.0);
}

#[test]
fn a_leave_at_the_stall_limit_counts_even_if_a_heartbeat_is_due_then() {
    let scenario = "topology = { kind = 'centralized', phase = 'aligned', stall_limit = '5s' }
        detector = { kind = 'timeout', timeout = '30s' }
        faults = [{ kind = 'hang', nodes = 'n0', at = '10s' }]";
    assert_metric(scenario, &[], "undetected_downtime_s_per_run", 5.0);
}

#[test]
fn a_heartbeat_on_a_slow_channel_does_not_undo_a_leave() {
    let scenario = "topology = { kind = 'centralized', phase = 'aligned', stall_limit = '5s' }
        detector = { kind = 'timeout', timeout = '30s' }
        network.channels = [{ name = 'a' }, { name = 'b', latency = '200ms' }]
        faults = [{ kind = 'hang', nodes = 'n0', at = '10.1s' }]";
    assert_metric(scenario, &[], "undetected_downtime_s_per_run", 5.0);
}

#[test]
fn a_node_that_gives_up_its_connection_keeps_the_cause() {
    let scenario =
        "topology = { kind = 'centralized', acknowledge = true, connection_check = '3s' }
        detector = { kind = 'timeout', timeout = '60s' }
        network.transport = 'tcp'";
    for (fault, metric) in [
        ("kind='pause',nodes", "false_positives_pause"),
        ("kind='partition',isolate", "false_positives_partition"),
    ] {
        let faults = format!("faults=[{{{fault}='n0',at='10s',for='30s'}}]");
        assert_metric(scenario, &[&faults], metric, 1.0);
    }
}

#[test]
fn an_alarm_ends_even_if_expiry_is_final() {
    let scenario = "cluster.nodes = 4
        topology = { kind = 'centralized', acknowledge = true, expiry_is_final = true, phase = 'aligned' }
        verdict.limit.alarm = 0.55
        faults = [{ kind = 'partition', isolate = 'm0', at = '10s', for = '5s' },
            { kind = 'crash', nodes = 'n0', at = '50s' }]";
    assert_metric(scenario, &[], "detected", 1.0);
}

#[test]
fn a_pause_guard_protects_even_if_expiry_is_final() {
    let scenario = "cluster.nodes = 4
        topology = { kind = 'centralized', acknowledge = true, expiry_is_final = true, phase = 'aligned' }
        verdict.local_pause_guard = { over = '1s', hold = '30s' }
        faults = [{ kind = 'pause', nodes = 'm0', at = '10s', for = '5s' }]";
    assert_metric(scenario, &[], "false_positives", 0.0);
}

#[test]
fn a_detector_learns_the_drift_of_its_own_clock() {
    let scenario = "warmup = '50s'
        faults = [{ kind = 'clock', nodes = 'm0', drift = 1000000, at = '0s' }]";
    for detector in ["detector={kind='phi',outages='learn'}", "detector={kind='bertier',window=10}"]
    {
        assert_metric(scenario, &[detector], "false_positives", 0.0);
    }
}

#[test]
fn a_clock_that_gains_milliseconds_does_not_end_a_timeout() {
    let scenario =
        "faults = [{ kind = 'clock', nodes = 'm0', drift = 9000000, at = '10.5s', for = '1ms' }]";
    assert_metric(scenario, &[], "false_positives", 0.0);
}

#[test]
fn a_slow_clock_only_stretches_the_rest_of_a_timeout() {
    let scenario = "detector = { kind = 'timeout', timeout = '30s' }
        faults = [{ kind = 'crash', nodes = 'n0', at = '10.5s' },
            { kind = 'clock', nodes = 'm0', drift = -500000, at = '39s' }]";
    assert_metric(scenario, &[], "detection_s_mean", 30.5);
}

#[test]
fn a_late_packet_does_not_revive_a_crashed_leader() {
    let scenario = "cluster.nodes = 3
        topology = { kind = 'leader', evict_followers = false }
        detector = { kind = 'timeout', timeout = '1s' }
        faults = [{ kind = 'degrade', nodes = 'leader', added_latency = '1s', at = '9.9s', for = '100ms' },
            { kind = 'crash', nodes = 'leader', at = '10s' }]";
    assert_metric(scenario, &[], "undetected_downtime_s_per_run", 0.03);
}

#[test]
fn gossip_beyond_the_cutoff_does_not_hide_a_timely_copy() {
    let scenario = "cluster.nodes = 3
        topology.kind = 'gossip'
        detector = { kind = 'timeout', timeout = '3s', cutoff = '100ms' }
        network.links = [{ from = 'n0', to = 'n1', latency = '150ms' }]";
    assert_metric(scenario, &[], "wrong_opinions_per_run", 0.0);
}

#[test]
fn an_observer_reads_after_a_hang_before_its_old_votes_count() {
    let scenario = "cluster = { nodes = 3, heartbeats_by = 'application' }
        topology.kind = 'peers'
        detector = { kind = 'timeout', timeout = '4s' }
        actions.restart.takes = '3s'
        faults = [{ kind = 'crash', nodes = 'n0', at = '10s' },
            { kind = 'hang', nodes = 'n1', at = '16s', for = '2s' }]";
    assert_metric(scenario, &[], "false_positives", 0.0);
}

#[test]
fn a_pause_and_a_stall_add_up_to_the_stall_limit() {
    let scenario = "topology = { kind = 'centralized', stall_limit = '30s' }
        detector = { kind = 'timeout', timeout = '45s' }
        faults = [{ kind = 'pause', nodes = 'n0', at = '10s', for = '20s' },
            { kind = 'pause', nodes = 'n0', at = '30s', for = '20s' }]";
    for stall in ["faults.0.scope=application", "faults.1.scope=application"] {
        assert_metric(scenario, &[stall], "false_positives", 1.0);
    }
}
