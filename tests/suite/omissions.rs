//! No answer claims what its preset does not simulate.

use crate::program::hbsim;
use crate::slow_nodes::metric;

/// The answer in one line, and whether all goals are met.
fn answer(command: &str) -> (String, bool) {
    let output = hbsim(&Vec::from_iter(command.split_whitespace()));
    (output.stdout.replace('\n', " "), output.code == Some(0))
}

#[test]
fn an_omission_is_named_and_keeps_goals_open_only_where_it_is_touched() {
    for (preset, change, note) in [
        ("erlang", "net_tickintensity=8", "four ticks"),
        ("jgroups", "faults.0.connections=refused", "FD_SOCK2"),
        ("jgroups", "faults=[{kind='partition',isolate='n0',at='2m',for='1s'}]", "only question"),
        ("docker-swarm", "faults=[{kind='crash',nodes='m0',at='2m'}]", "twice the timeout"),
        ("kubernetes-liveness", "cluster.startup=2m", "waits longer"),
    ] {
        let command =
            format!("run {preset} --set expect=[{{metric='false_positives',below=9999}}]");
        let (text, is_met) = answer(&command);
        assert!(is_met && !text.contains(note), "{text}");
        let (text, is_met) = answer(&format!("{command} --set {change}"));
        assert!(!is_met && text.contains(note), "{text}");
    }
}

#[test]
fn there_is_no_failover_time_where_the_cluster_must_rebalance() {
    let run = "run kafka-consumer --nodes 4 --set clients.rate=100/s";
    for (goal, can_be_met) in [("failed_requests", false), ("detection_s_mean", true)] {
        let (text, is_met) = answer(&format!("{run} --set expect=[{{metric='{goal}',below=1e9}}]"));
        assert!(text.contains("the group rebalances") && !text.contains("failover"), "{text}");
        assert_eq!(is_met, can_be_met, "{text}");
    }
}

#[test]
fn tune_cannot_tell_whether_a_goal_is_met_if_it_ignores_a_setting_that_matters() {
    for (setting, can_tell) in
        [("nodeStatusUpdateFrequency", false), ("pod-eviction-timeout", true)]
    {
        let (text, is_met) =
            answer(&format!("tune kubernetes-node --nodes 3 --detect 2m --set {setting}=60s"));
        assert!(is_met == can_tell && text.contains("cannot tell") != can_tell, "{text}");
    }
}

#[test]
fn tune_says_of_each_ignored_setting_why_it_is_ignored() {
    let tune = "tune kubernetes-node --nodes 3 --set nodeStatusUpdateFrequency=60s \
        --set pod-eviction-timeout=60s";
    let output = hbsim(&Vec::from_iter(tune.split_whitespace()));

    for setting in ["nodeStatusUpdateFrequency", "pod-eviction-timeout"] {
        assert!(output.stderr.contains(setting), "{}", output.stderr);
    }
}

#[test]
fn tune_says_where_the_handling_of_late_replies_is_unknown() {
    let (text, _) = answer("tune kubernetes-node --nodes 3 --survive slow=30s");

    assert!(text.contains("late replies were not checked"), "{text}");
}

#[test]
fn a_failover_of_sentinel_needs_a_majority_of_all_sentinels() {
    const CRASH: &str = "kind='crash',nodes=['n0','m0','m1']";
    for (sentinels, fault, failovers) in [
        (4, CRASH, 0.0),
        (5, CRASH, 1.0),
        (5, "kind='partition',isolate=['n0','m0..m2']", 0.0),
        (5, "kind='partition',isolate=['n0','m0..m1']", 1.0),
        (5, "kind='partition',isolate='m0..m1',for='1m'", 0.0),
        (5, "kind='degrade',loss=1,nodes=['n0','m0..m2'],stagger='1ms'", 0.0),
        (5, "kind='degrade',loss=1,nodes=['n0','m0..m1'],stagger='1ms'", 1.0),
    ] {
        let scenario = format!(
            "redis-sentinel --nodes 1 --set topology.monitors={sentinels}
            --set faults=[{{{fault},at='1m'}}]"
        );
        assert_eq!(metric("failovers", &scenario), failovers, "{scenario}");
        let (text, _) = answer(&format!("run {scenario}"));
        assert_eq!(text.contains("needs a majority"), failovers == 0.0, "{text}");
    }
}
